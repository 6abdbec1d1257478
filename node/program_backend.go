package node

import (
	"context"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/settings"
)

// backendIn returns the name by which a program knows the state backend b. A program of an earlier release has the
// engine runs under the name pebble, and would keep all state on the heap if it were given any other name.
func backendIn(program programs.Hello, b settings.Backend) settings.Backend {
	if b == settings.Runs && !program.HasRuns {
		return settings.Pebble
	}
	return b
}

// jobBackend returns the name to record for a job's own state backend. digest is the job's program, or "".
func (p *process) jobBackend(id flow.JobID, digest string, b settings.Backend) (settings.Backend, error) {
	if digest == "" || b != settings.Runs {
		return b, nil
	}
	m, release := p.host.use(id)
	defer release()
	ctx, cancel := context.WithTimeout(p.ctx, wiringTime)
	defer cancel()
	proc, err := p.host.masterProcessOf(ctx, m, id, digest)
	if err != nil {
		return "", fmt.Errorf("in the program: %w", err)
	}
	return backendIn(proc.Hello, b), nil
}
