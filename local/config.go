package local

import (
	"cmp"
	"fmt"
	"log/slog"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
)

// Config configures a local run. The zero value suits a short job: parallelism 1, only a final checkpoint, and no
// restart after a failure. Where a field corresponds to a setting of a node, its comment names the key.
type Config struct {
	// Parallelism is the number of subtasks of operators that do not set their own; 0 means 1 (parallelism.default).
	Parallelism int
	// TaskManagers is the number of TaskManagers that share the job's slots; 0 means 1. With several, one can fail
	// independently of the others.
	TaskManagers int
	// Slots is the number of slots of each TaskManager; 0 means enough for all subtasks at once. Only a job with blocking
	// shuffles runs in fewer (taskmanager.numberOfTaskSlots).
	Slots int
	// CheckpointDir is the checkpoint directory: a path, or a URL of a file system that the program imports. If it is
	// empty, checkpoints are kept in memory, for this run only (execution.checkpointing.dir).
	CheckpointDir string
	// CheckpointInterval is the time between checkpoints; 0 takes only the final one
	// (execution.checkpointing.interval).
	CheckpointInterval time.Duration
	// UnalignedCheckpoints lets barriers overtake in-flight records, so that backpressure does not delay checkpoints
	// (execution.checkpointing.unaligned.enabled). Checkpointing has the related settings.
	UnalignedCheckpoints bool
	// Checkpointing, if not nil, overrides all other checkpoint settings.
	Checkpointing *checkpoint.Config
	// Restart is the restart strategy. If it is nil, a job with periodic checkpoints restarts indefinitely with growing
	// delays, and any other job fails (restart-strategy).
	Restart *scheduler.RestartConfig
	// Restore is the checkpoint to resume from: "latest" or an id such as "chk-7" in CheckpointDir, or the absolute
	// path of a checkpoint or savepoint. If it is empty, the job starts from scratch.
	Restore string
	// AllowNonRestoredState drops state in Restore that the job no longer uses, instead of refusing to start
	// (execution.state-recovery.ignore-unclaimed-state).
	AllowNonRestoredState bool
	// FailOnDamage fails the job if its latest checkpoint is damaged. Otherwise it goes back to the previous one, which may
	// duplicate output (execution.checkpointing.on-damage).
	FailOnDamage bool
	// StateDir is a directory to which state spills once it exceeds StateMemory bytes; a StateMemory of 0 means 512
	// MiB. If StateDir is empty, all state stays in memory. The files are deleted when the run ends.
	StateDir    string
	StateMemory int64
	// SpillDir is the directory to which batch operators spill once they exceed StateMemory bytes. The default is StateDir, or
	// else the system's temporary directory.
	SpillDir string
	// Scratch replaces SpillDir and its budget, unless it is nil. A node sets it for the queries that it runs.
	Scratch *scratch.Pool
	// StateBackend is the backend that uses StateDir: "runs", which is the default, or "pebble" (state.backend.type).
	StateBackend string
	// EncryptionKeyFile encrypts the checkpoints in CheckpointDir, decrypts Restore, and implies EncryptTemporaryFiles. The command
	// "secret new" writes such a file (weir.encryption.key.file).
	EncryptionKeyFile string
	// EncryptTemporaryFiles encrypts the files in StateDir and SpillDir, with keys that exist only in memory.
	EncryptTemporaryFiles bool
	// DisableChaining runs every operator in its own subtasks (pipeline.operator-chaining.enabled).
	DisableChaining bool
	// BufferTimeout is the latency that the job may add, once, to save CPU while it keeps up with unbounded sources; 0 means
	// 100 ms. With NoBufferTimeout, no record waits (execution.buffer-timeout.interval).
	BufferTimeout time.Duration
	// Debloat limits the data in flight to each subtask, in time; the zero value allows 200 ms
	// (taskmanager.network.memory.buffer-debloat.*).
	Debloat operators.Debloat
	// Log receives the job's log; nil discards it.
	Log *slog.Logger
	// Events, if not nil, is called with each job event, from any goroutine.
	Events func(actors.Event)
	// Tracing selects the records to trace and receives their spans; nil disables tracing.
	Tracing actors.Tracing
}

// NoBufferTimeout is the BufferTimeout of a job that passes each record on at once. Any negative value means the same.
const NoBufferTimeout time.Duration = -1

// Limits of Config.
const (
	// defaultStateMemory, in bytes, matches a node's default.
	defaultStateMemory = 512 << 20

	maxParallelism  = 1024
	maxTaskManagers = 64
	// retainedCheckpoints keeps one older checkpoint as a fallback, in case the latest is damaged.
	retainedCheckpoints = 2
	// tolerableFailures allows for transient checkpoint failures.
	tolerableFailures = 10
	// Restarts in one process are cheap, so the delay, in milliseconds, starts short and grows with consecutive
	// failures.
	firstBackoff, maxBackoff, resetBackoff flow.Time = 50, 5_000, 10_000
)

func (c *Config) check() error {
	if c.Parallelism < 0 || c.Parallelism > maxParallelism {
		return fmt.Errorf("parallelism %d is not within 1 to %d", c.Parallelism, maxParallelism)
	}
	if c.TaskManagers < 0 || c.TaskManagers > maxTaskManagers {
		return fmt.Errorf("%d TaskManagers are not within 1 to %d", c.TaskManagers, maxTaskManagers)
	}
	if c.CheckpointInterval < 0 {
		return fmt.Errorf("checkpoint interval %v is negative", c.CheckpointInterval)
	}
	if c.Restore != "" && c.CheckpointDir == "" && !checkpoint.Outside(c.Restore) {
		return fmt.Errorf("restore %q needs the directory of the checkpoints", c.Restore)
	}
	return nil
}

func (c *Config) checkpointing() checkpoint.Config {
	if c.Checkpointing != nil {
		return *c.Checkpointing
	}
	cfg := checkpoint.DefaultConfig()
	cfg.Interval = checkpointInterval(c.CheckpointInterval)
	cfg.Unaligned = c.UnalignedCheckpoints
	cfg.Retained, cfg.Tolerable = retainedCheckpoints, tolerableFailures
	if c.CheckpointDir == "" {
		cfg.OnCancel = checkpoint.DeleteOnCancel // nobody could go on from them
	}
	return cfg
}

func (c *Config) bufferTimeout() time.Duration {
	return max(0, cmp.Or(c.BufferTimeout, actors.DefaultBufferTimeout))
}

func (c *Config) restart() scheduler.RestartConfig {
	if c.Restart != nil {
		return *c.Restart
	}
	r := scheduler.DefaultRestartConfig()
	if c.CheckpointInterval == 0 && c.Checkpointing == nil {
		r.Type = scheduler.NoRestart
	}
	r.InitialBackoff, r.MaxBackoff, r.ResetThreshold = firstBackoff, maxBackoff, resetBackoff
	return r
}
