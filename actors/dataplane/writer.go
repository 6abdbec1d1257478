package dataplane

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/internal/rawconn"
	"github.com/weirstream/weir/timeservice"
)

const (
	// spareBuffers is how many used buffers a connection keeps: more than are under way at once.
	spareBuffers = 32
	// keptBytes is the largest buffer that is kept.
	keptBytes = 256 << 10
	// smallBytes is the initial size of a buffer. A message up to that size is appended to the previous buffer, if it has capacity.
	smallBytes = 16 << 10
	// vectorBuffers is how many buffers are written with one call; the system takes no more than 1,024.
	vectorBuffers = 256
	// linger is how long a message may wait for those of other channels, to share a system call with them. Only channels that work off a
	// backlog and are limited by their consumer allow that: they have far more work than this in flight.
	linger = 4 * time.Millisecond
	// lingeringBuffers is how many queued buffers end the wait.
	lingeringBuffers = 8
)

// blank is the place of a header that is not written yet.
var blank [headerBytes]byte

// buffer is one message that waits to be written, or several small ones.
type buffer struct{ b []byte }

// writer queues messages, and writes what has gathered with one call. What is queued is bounded by credit (I5).
type writer struct {
	clock timeservice.Clock
	// mu guards queue, spare, woken, armed and closed.
	mu           sync.Mutex
	queue        []*buffer
	spare        []*buffer
	woken, armed bool // for the current queue: run was woken, or will be after linger
	closed       bool
	ready        chan struct{} // has a token when the queue may not be empty
	sent         atomic.Int64  // bytes
}

func newWriter(clock timeservice.Clock) *writer {
	return &writer{clock: clock, ready: make(chan struct{}, 1)}
}

// take returns an empty buffer for a batch.
func (w *writer) take() *buffer {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.empty()
}

func (w *writer) empty() *buffer {
	if n := len(w.spare); n > 0 {
		b := w.spare[n-1]
		w.spare = w.spare[:n-1]
		return b
	}
	return &buffer{make([]byte, 0, smallBytes)}
}

// keep takes a buffer back.
func (w *writer) keep(b *buffer) {
	if !w.closed && len(w.spare) < spareBuffers && cap(b.b) <= keptBytes {
		b.b = b.b[:0]
		w.spare = append(w.spare, b)
	}
}

// tail is the last queued buffer, if a message of n bytes is to be copied there; else nil.
func (w *writer) tail(n int) *buffer {
	if len(w.queue) == 0 || n > smallBytes {
		return nil
	}
	if b := w.queue[len(w.queue)-1]; n <= cap(b.b)-len(b.b) {
		return b
	}
	return nil
}

// send queues one message.
func (w *writer) send(b *buffer, mayLinger bool) {
	w.mu.Lock()
	if last := w.tail(len(b.b)); last != nil {
		last.b = append(last.b, b.b...)
		w.keep(b)
	} else {
		w.push(b)
	}
	w.unlockAndSchedule(mayLinger)
}

func (w *writer) push(b *buffer) {
	if !w.closed {
		w.queue = append(w.queue, b)
	}
}

// unlockAndSchedule has the queue written, now or after linger.
func (w *writer) unlockAndSchedule(mayLinger bool) {
	wake := !w.woken && (!mayLinger || len(w.queue) >= lingeringBuffers)
	arm := !w.woken && !wake && !w.armed
	w.woken, w.armed = w.woken || wake, w.armed || arm
	w.mu.Unlock()
	if wake {
		w.wake()
	} else if arm {
		w.clock.AfterFunc(linger, w.wake)
	}
}

func (w *writer) wake() {
	select {
	case w.ready <- struct{}{}:
	default:
	}
}

// control queues a message without a batch, behind all that is queued.
func (w *writer) control(h header, payload []byte) { w.queueControl(h, payload, false) }

func (w *writer) queueControl(h header, payload []byte, mayLinger bool) {
	h.length = len(payload)
	w.mu.Lock()
	b := w.tail(headerBytes + len(payload))
	if b == nil {
		b = w.empty()
		w.push(b)
	}
	at := len(b.b)
	b.b = append(b.b, blank[:]...)
	h.put(b.b[at:])
	b.b = append(b.b, payload...)
	w.unlockAndSchedule(mayLinger)
}

// ping queues a PING unless something else is on its way.
func (w *writer) ping() {
	w.mu.Lock()
	quiet := len(w.queue) == 0
	w.mu.Unlock()
	if quiet {
		w.control(header{kind: ping}, nil)
	}
}

// close drops what is queued, and all that will be.
func (w *writer) close() {
	w.mu.Lock()
	w.closed, w.queue, w.spare = true, nil, nil
	w.mu.Unlock()
}

// run writes to dst until that fails or dead is closed.
func (w *writer) run(dst io.Writer, dead <-chan struct{}) error {
	var full []*buffer
	var vector net.Buffers
	for {
		select {
		case <-w.ready:
		case <-dead:
			return nil
		}
		for {
			full = w.swap(full)
			if len(full) == 0 {
				break
			}
			for at := 0; at < len(full); at += vectorBuffers {
				all := vector[:0]
				for _, b := range full[at:min(at+vectorBuffers, len(full))] {
					all = append(all, b.b)
				}
				vector = all
				n, err := rawconn.WriteBuffers(dst, &all)
				if err != nil {
					return err
				}
				w.sent.Add(n)
			}
		}
	}
}

// swap takes the queue and gives back buffers that are written.
func (w *writer) swap(written []*buffer) []*buffer {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, b := range written {
		written[i] = nil
		w.keep(b)
	}
	full := w.queue
	w.queue, w.woken, w.armed = written[:0], false, false
	return full
}

// isLimited reports whether a window of so many frames lets a channel linger. Consumers set one if they are slow, or have many producers.
func isLimited(frames int) bool { return frames <= 4 }
