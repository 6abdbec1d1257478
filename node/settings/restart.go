package settings

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

const restartType = "restart-strategy.type"

// restartRow is a key of package scheduler, which reads and checks it; all that were given are read together (readRestart).
// byDefault is what the scheduler's default is, as a text.
func restartRow(name, kind, allowed, byDefault, doc string) row {
	key := "restart-strategy." + name
	return row{name: key, doc: doc, field: field{
		kind: kind, allowed: allowed,
		set: func(s *Settings, v string) bool {
			var ok bool
			switch kind {
			case "duration":
				_, err := ParseDuration(v)
				ok = err == nil
			case "integer":
				n, err := strconv.Atoi(v)
				ok = err == nil && n >= 0
			case "number":
				_, err := strconv.ParseFloat(v, 64)
				ok = err == nil
			default: // a name: checked here by itself, so that a mistake is told like those in other names
				_, err := scheduler.ReadRestartConfig(scheduler.DefaultRestartConfig(), map[string]string{key: v}, restartDuration)
				ok = err == nil
			}
			s.restart[key] = v
			return ok
		},
		show: func(s *Settings) string {
			v, given := s.restart[key]
			if !given {
				return byDefault
			}
			if d, err := ParseDuration(v); err == nil && kind == "duration" {
				return formatDuration(d)
			}
			return v
		},
	}}
}

func restartRows() []row {
	attempts := "an integer, 0 or more"
	delay := "a duration such as 10 s, up to 24 h"
	return []row{
		restartRow("type", "choice", "one of none, fixed-delay, failure-rate, exponential-delay", "exponential-delay", "Restart "+
			"strategy after a failure."),
		restartRow("exponential-delay.initial-backoff", "duration", delay, "50 ms", "Delay before the first restart."),
		restartRow("exponential-delay.backoff-multiplier", "number", "a number, 1 or more", "1.5", "Factor by which the delay grows "+
			"with each failure."),
		restartRow("exponential-delay.max-backoff", "duration", delay, "30 s", "Maximum delay."),
		restartRow("exponential-delay.reset-backoff-threshold", "duration", "a duration such as 1 h, above 0", "1 min", "After this "+
			"long without a failure, the delay is reset to the initial backoff."),
		restartRow("exponential-delay.jitter-factor", "number", "a number from 0 to 1", "0.1", "Fraction of the delay that is randomly "+
			"added or subtracted."),
		restartRow("exponential-delay.attempts-before-reset-backoff", "integer", attempts, "0", "Maximum number of restarts until "+
			"the backoff is reset; 0 means unlimited."),
		restartRow("fixed-delay.attempts", "integer", attempts, "1", "Maximum number of restarts."),
		restartRow("fixed-delay.delay", "duration", delay, "1 s", "Delay before each restart."),
		restartRow("failure-rate.max-failures-per-interval", "integer", "an integer from 1 to 10000", "1", "Maximum number of "+
			"restarts within the interval."),
		restartRow("failure-rate.failure-rate-interval", "duration", "a duration such as 1 min, above 0", "1 min", "Interval over "+
			"which failures are counted."),
		restartRow("failure-rate.delay", "duration", delay, "1 s", "Delay before each restart."),
	}
}

// readRestart makes the configuration of what was given. Options of strategies that are not chosen have no effect: two of
// them share a field.
func (s *Settings) readRestart() []error {
	chosen := s.restart[restartType]
	c, err := scheduler.ReadRestartConfig(scheduler.DefaultRestartConfig(), map[string]string{restartType: firstOf(chosen, string(scheduler.ExponentialDelay))}, restartDuration)
	if err == nil {
		prefix := "restart-strategy." + string(c.Type) + "."
		used := map[string]string{}
		for k, v := range s.restart {
			if strings.HasPrefix(k, prefix) {
				used[k] = v
			}
		}
		c, err = scheduler.ReadRestartConfig(c, used, restartDuration)
	}
	if chosen == "" { // nobody has asked for a strategy
		c.SameFailures = scheduler.DefaultRestartConfig().SameFailures
	}
	s.Restart = c
	return s.located(err)
}

func restartDuration(v string) (flow.Time, error) {
	d, err := ParseDuration(v)
	return flow.Duration(d), err
}

func firstOf(a, b string) string {
	if a != "" {
		return a
	}
	return b
}

// located lists what err is joined of; each that begins with a key is told what the key is set to and where.
func (s *Settings) located(err error) []error {
	if err == nil {
		return nil
	}
	all := []error{err}
	if j, ok := err.(interface{ Unwrap() []error }); ok {
		all = j.Unwrap()
	}
	for i, e := range all {
		if r := rowOf(strings.TrimSuffix(strings.SplitN(e.Error(), " ", 2)[0], ":")); r != nil {
			all[i] = fmt.Errorf("%w; it is %q (%s)", e, r.field.show(s), s.source(r.name))
		}
	}
	return all
}
