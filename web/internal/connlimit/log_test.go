package connlimit

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/weirstream/weir/timeservice"
)

// The log has at most one line a second, and counts the lines that it drops.
func TestLogIsRateLimited(t *testing.T) {
	const start = 1_700_000_000_000
	var out strings.Builder
	log := NewLog(slog.New(slog.NewTextHandler(&out, nil)), timeservice.NewManual(start))
	for range 3 {
		log.Warn("x")
	}
	log.clock = timeservice.NewManual(start + logInterval)
	log.Warn("y")
	log.clock = timeservice.NewManual(start - 5) // a clock that was set back must not silence the log
	log.Warn("z")
	if got := out.String(); strings.Count(got, "\n") != 3 || !strings.Contains(got, "msg=y left-out=2") {
		t.Errorf("logged %s", got)
	}
}
