package settings

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/internal/jobconfig"
)

const backendKey = jobconfig.StateBackend

// JobBackend is the state backend that was given to ForJob; "" if none was.
func (s *Settings) JobBackend() Backend {
	if s.sources[backendKey] != ofJob {
		return ""
	}
	return s.StateBackend
}

var ofJob = Source{FromJob, "of the job"}

// OfJob reports whether a job may have a setting of its own.
func OfJob(key string) bool {
	if s := jobconfig.Lookup(key); s.Scope != 0 {
		return s.In(jobconfig.Node | jobconfig.Job)
	}
	return hasPrefix(key, autoscalerPrefix, restartPrefix, jobconfig.CheckpointPrefix)
}

// ForJob returns a copy of s with one job's overrides applied: its state backend, restart strategy and checkpointing
// settings. It checks the keys of IsModeKey, which Modes reads.
func (s *Settings) ForJob(own map[string]string) (*Settings, error) {
	if len(own) == 0 {
		return s, nil
	}
	c := *s
	c.sources, c.restart = maps.Clone(s.sources), maps.Clone(s.restart)
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(own)) {
		g := given{key, own[key], ofJob}
		switch r := rowOf(key); {
		case IsModeKey(key):
			if err := checkMode(key, own[key]); err != nil {
				errs = append(errs, err)
			}
		case r == nil:
			errs = append(errs, unknown(g))
		case !OfJob(key):
			errs = append(errs, fmt.Errorf("%s is a setting of nodes: a job can only override restart-strategy.*, state.backend.type "+
				"and execution.checkpointing.*, except the directories, the runtime mode, the buffer timeout, and the settings of "+
				"rescaling and autoscaling", key))
		default:
			c.sources[key] = g.source
			if err := c.assign(r, g); err != nil {
				errs = append(errs, err)
			}
		}
	}
	if err := checkModes(own); err != nil {
		errs = append(errs, err)
	}
	if len(errs) == 0 {
		errs = append(c.readRestart(), c.located(c.Checkpointing.Validate())...)
		errs = append(errs, c.checkScaling()...)
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	c.noteUnset()
	return &c, nil
}
