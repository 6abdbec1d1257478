package dataplane

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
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
)

// blank is the place of a header that is not written yet.
var blank [headerBytes]byte

// buffer is one message that waits to be written, or several small ones.
type buffer struct{ b []byte }

// writer queues messages, and writes what has gathered with one call. What is queued is bounded by credit (I5).
type writer struct {
	// mu guards queue, spare and closed.
	mu     sync.Mutex
	queue  []*buffer
	spare  []*buffer
	closed bool
	ready  chan struct{} // has a token when the queue may not be empty
	sent   atomic.Int64  // bytes
}

func newWriter() *writer { return &writer{ready: make(chan struct{}, 1)} }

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
func (w *writer) send(b *buffer) {
	w.mu.Lock()
	first := false
	if last := w.tail(len(b.b)); last != nil {
		last.b = append(last.b, b.b...)
		w.keep(b)
	} else {
		first = w.push(b)
	}
	w.mu.Unlock()
	if first {
		w.wake()
	}
}

// push reports whether the queue was empty.
func (w *writer) push(b *buffer) bool {
	if w.closed {
		return false
	}
	w.queue = append(w.queue, b)
	return len(w.queue) == 1
}

func (w *writer) wake() {
	select {
	case w.ready <- struct{}{}:
	default:
	}
}

// control queues a message without a batch, behind all that is queued.
func (w *writer) control(h header, payload []byte) {
	h.length = len(payload)
	w.mu.Lock()
	first := false
	b := w.tail(headerBytes + len(payload))
	if b == nil {
		b = w.empty()
		first = w.push(b)
	}
	at := len(b.b)
	b.b = append(b.b, blank[:]...)
	h.put(b.b[at:])
	b.b = append(b.b, payload...)
	w.mu.Unlock()
	if first {
		w.wake()
	}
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
				n, err := all.WriteTo(dst)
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
	w.queue = written[:0]
	return full
}
