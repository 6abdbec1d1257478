package subprocess

import (
	"cmp"
	"io"
	"os"
	"strings"
	"sync"
)

// TailBytes of a worker's standard error go into a failure.
const TailBytes = 4 << 10

// Tail passes a worker's standard error on, and keeps its end.
type Tail struct {
	// To is nil for the standard error of this process.
	To io.Writer

	// mu guards last.
	mu   sync.Mutex
	last []byte
}

// Write implements io.Writer.
func (t *Tail) Write(b []byte) (int, error) {
	_, _ = cmp.Or[io.Writer](t.To, os.Stderr).Write(b) // the worker must not fail because nobody reads this
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last = append(t.last, b...)
	t.last = t.last[max(0, len(t.last)-TailBytes):]
	return len(b), nil
}

// Text returns lines to append to the message of a failure; "" if nothing was written.
func (t *Tail) Text() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.last) == 0 {
		return ""
	}
	return "\nIts standard error ends with:\n" + strings.TrimSpace(strings.ToValidUTF8(string(t.last), ""))
}
