package settings

import (
	"strings"
	"time"

	"github.com/weirstream/weir/internal/jobconfig"
)

// BufferTimeout holds execution.buffer-timeout.*.
type BufferTimeout struct {
	Enabled bool
	// Interval is the timeout. Flink's value -1, for no limit, is stored as the constant never.
	Interval time.Duration
}

// defaultBufferTimeout is Flink's.
const defaultBufferTimeout = 100 * time.Millisecond

// Budget is the latency that a job may add. Flink sends only full buffers if its timeout is off, so there is no limit then.
func (b BufferTimeout) Budget() time.Duration {
	if !b.Enabled {
		return never
	}
	return b.Interval
}

// BudgetAtCheckpoints returns the latency budget of a job whose results appear only with its checkpoints. Sources collect records and pass
// them on periodically, in waves. Unless a timeout was given, such a job can afford a period of up to a tenth of its checkpoint interval.
// The period divides a second, so that all windows of processing time get the same number of waves.
func (s *Settings) BudgetAtCheckpoints() time.Duration {
	given := s.isGiven(jobconfig.BufferTimeout) || !s.BufferTimeout.Enabled
	for _, period := range []time.Duration{500 * time.Millisecond, 200 * time.Millisecond} {
		if !given && time.Duration(s.Checkpointing.Interval)*time.Millisecond >= 10*period {
			return (period * 4 / 3).Round(time.Millisecond) // waves take three quarters of a budget
		}
	}
	return s.BufferTimeout.Budget()
}

func latencyFields() map[string]field {
	interval := duration(0, never, func(s *Settings) *time.Duration { return &s.BufferTimeout.Interval })
	interval.allowed = "a duration such as 100 ms or 0, or -1 for no limit"
	set, show := interval.set, interval.show
	interval.set = func(s *Settings, v string) bool {
		if rest, negative := strings.CutPrefix(strings.TrimSpace(v), "-"); negative {
			s.BufferTimeout.Interval = never
			d, err := ParseDuration(rest)
			return err == nil && d == time.Millisecond
		}
		return set(s, v)
	}
	interval.show = func(s *Settings) string {
		if s.BufferTimeout.Interval == never {
			return "-1"
		}
		return show(s)
	}
	return map[string]field{
		jobconfig.BufferTimeout:   interval,
		jobconfig.BufferTimeoutOn: boolean(func(s *Settings) *bool { return &s.BufferTimeout.Enabled }),
	}
}
