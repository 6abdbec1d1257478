package sqlengine

import (
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/stream"
)

const (
	// channelBytes is about the memory of an empty channel. An exchange has as many as the square of the parallelism.
	channelBytes = 8 << 10
	// statePart is the divisor for the memory of a query's state backend on disk.
	statePart = 4
)

// startRun starts a job. If it is that of a node's query, it runs within the node's budget, which a session's settings can only
// lower. q is nil for any other job.
func startRun(q *queries.Query, job *stream.Job, cfg local.Config) (*local.Execution, error) {
	if q == nil {
		return local.Start(job, cfg)
	}
	cfg.Scratch = q.Pool()
	if p := int64(cfg.Parallelism); p > 1 {
		if err := cfg.Scratch.Holder()(p * p * channelBytes); err != nil {
			return nil, err
		}
	}
	memory := max(cfg.Scratch.SharedBudget()/statePart, disk.MinBudget)
	if cfg.StateMemory > 0 {
		cfg.Scratch.SetBudget(cfg.StateMemory)
		memory = min(memory, cfg.StateMemory)
	}
	if cfg.StateDir != "" {
		cfg.StateDir, cfg.StateMemory = q.StateDir(), memory
	}
	x, err := local.Start(job, cfg)
	if err == nil {
		q.Measure(x.Heap())
	}
	return x, err
}
