package logging

import (
	"bytes"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxQueued, in bytes, bounds what waits for a destination: minutes of a busy log.
	maxQueued = 4 << 20
	// maxWrite, in bytes, bounds one write, so that a slow destination still shows progress.
	maxWrite = 16 << 10
	// stallTime is how long a destination may take nothing before nobody waits for it any more.
	stallTime = 2 * time.Second
)

var dropped atomic.Int64

// Dropped counts the lines that all Outlets of this process have dropped.
func Dropped() int64 { return dropped.Load() }

// Outlet decouples writers from a destination that may block or fail, such as a pipe that nobody reads. It queues whole
// lines, and drops and counts those that do not fit or cannot be written. Any goroutine may use it.
type Outlet struct {
	to      io.Writer
	resumed func(lines int64)

	mu       sync.Mutex // guards what follows
	queue    []byte
	writing  bool          // the goroutine that drains the queue runs
	progress chan struct{} // is closed and replaced after each write
	stalled  bool          // the current write has taken stallTime
	lost     int64         // lines that resumed has not been told of
}

// NewOutlet returns an Outlet to a destination. When that works again after lines were dropped, resumed gets their number.
// It may write to the Outlet.
func NewOutlet(to io.Writer, resumed func(lines int64)) *Outlet {
	return &Outlet{to: to, resumed: resumed, progress: make(chan struct{})}
}

// Write queues or drops lines. It never blocks and never fails.
func (o *Outlet) Write(lines []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.queue) > 0 && len(o.queue)+len(lines) > maxQueued {
		o.drop(lines)
		return len(lines), nil
	}
	o.queue = append(o.queue, lines...)
	if !o.writing {
		o.writing = true
		go o.drain() // ends when the queue is empty
	}
	return len(lines), nil
}

// drop counts lines as lost. The caller holds o.mu.
func (o *Outlet) drop(lines []byte) {
	n := int64(bytes.Count(lines, []byte{'\n'}))
	o.lost += n
	dropped.Add(n)
}

func (o *Outlet) drain() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.queue) > 0 {
		piece := wholeLines(o.queue[:min(len(o.queue), maxWrite)])
		o.mu.Unlock()
		n, err := o.to.Write(piece)
		o.mu.Lock()
		o.drop(piece[n:])
		o.queue, o.stalled = o.queue[len(piece):], false
		close(o.progress)
		o.progress = make(chan struct{})
		if lost := o.lost; err == nil && lost > 0 && len(o.queue) == 0 {
			o.lost = 0
			o.mu.Unlock()
			o.resumed(lost)
			o.mu.Lock()
		}
	}
	o.queue, o.writing = nil, false
}

// wholeLines cuts text after its last line, unless it has no line end.
func wholeLines(text []byte) []byte {
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 {
		return text[:end+1]
	}
	return text
}

// Flush waits until the queue is empty, and reports whether it is. It gives up when the
// destination stalls, and then returns at once until that takes something again.
func (o *Outlet) Flush() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.queue) > 0 && !o.stalled {
		progress := o.progress
		o.mu.Unlock()
		select {
		case <-progress:
		case <-time.After(stallTime):
		}
		o.mu.Lock()
		o.stalled = progress == o.progress
	}
	return !o.stalled
}

// Relay passes on the lines of r until it ends. It waits for a destination that is slow, but not for one that has stalled.
func (o *Outlet) Relay(r io.Reader) {
	buf := make([]byte, 0, 4*maxWrite)
	for {
		n, err := r.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		ready := buf[:bytes.LastIndexByte(buf, '\n')+1]
		if err != nil || len(ready) == 0 && len(buf) == cap(buf) {
			ready = buf
		}
		_, _ = o.Write(ready) // it never fails
		buf = buf[:copy(buf, buf[len(ready):])]
		o.Flush()
		if err != nil {
			return
		}
	}
}
