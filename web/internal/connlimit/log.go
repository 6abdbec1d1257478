package connlimit

import (
	"log/slog"
	"strings"
	"sync"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// logInterval is the least time between two lines, in milliseconds.
const logInterval flow.Time = 1000

// Log is a rate-limited log, for warnings that any client can cause.
type Log struct {
	log   *slog.Logger
	clock timeservice.Clock

	mu      sync.Mutex // guards all below
	last    flow.Time  // when the last line was written
	dropped int        // the number of lines that were dropped since then
}

// NewLog returns a Log that writes to log.
func NewLog(log *slog.Logger, clock timeservice.Clock) *Log { return &Log{log: log, clock: clock} }

// Warn logs a warning, or drops it if the previous line is less than a second old.
func (l *Log) Warn(text string, args ...any) {
	l.mu.Lock()
	now := l.clock.Now()
	// last is 0 before the first line. If the clock was set back, the line is written, so that the log does not fall
	// silent.
	if l.last != 0 && now >= l.last && now < l.last.Add(logInterval) {
		l.dropped++
		l.mu.Unlock()
		return
	}
	if l.dropped > 0 {
		args = append(args, "left-out", l.dropped)
	}
	l.last, l.dropped = now, 0
	l.mu.Unlock()
	l.log.Warn(text, args...)
}

// Write logs b as a warning. It makes Log an io.Writer for the error log of net/http, which reports events such as
// failed TLS handshakes.
func (l *Log) Write(b []byte) (int, error) {
	l.Warn(strings.TrimSpace(string(b)))
	return len(b), nil
}
