package scheduler

import "github.com/weirstream/weir/flow"

const (
	// RepeatInterval is how long a request to a TaskManager may go unanswered before it is sent again, in milliseconds: a
	// few network round trips and a short stop.
	RepeatInterval flow.Time = 1000
	// CheckpointRetry is the pause before a final or stop checkpoint is asked for again, and before the store is that could not be
	// read, in milliseconds.
	CheckpointRetry flow.Time = 1000
	// DefaultSlotTimeout is slot.request.timeout in milliseconds: long enough for a machine to be started.
	DefaultSlotTimeout flow.Time = 5 * 60 * 1000
	// WaitForever as SlotTimeout lets a job wait for slots for as long as it takes.
	WaitForever flow.Time = flow.MaxTime
	// DefaultCancelTimeout is task.cancellation.timeout in milliseconds, as in Flink: far longer than any honest stop.
	DefaultCancelTimeout flow.Time = 3 * 60 * 1000
	// DefaultLeaveTimeout is how long a TaskManager that leaves is kept for a checkpoint, in milliseconds. With what else its process has
	// to do it ends within 15 s.
	DefaultLeaveTimeout flow.Time = 8 * 1000
)

// Config is how a job wants to be run.
type Config struct {
	// Restart says what happens after a failure: restart-strategy.*.
	Restart RestartConfig
	// Rand gives numbers in [0,1) for the jitter of restarts.
	Rand func() float64
	// SlotTimeout is how long a job that has never run waits for slots before it fails: slot.request.timeout, in
	// milliseconds. 0 is DefaultSlotTimeout, WaitForever is no end.
	SlotTimeout flow.Time
	// CancelTimeout is how long a slot may take to stop before its process is ended: task.cancellation.timeout, in
	// milliseconds. 0 is DefaultCancelTimeout.
	CancelTimeout flow.Time
	// LeaveTimeout is how long regions on a TaskManager that leaves wait for a checkpoint before they move, in
	// milliseconds. 0 is DefaultLeaveTimeout.
	LeaveTimeout flow.Time
	// OnDamage says what happens when the checkpoint to restore turns out to be damaged.
	OnDamage DamagePolicy
	// TolerableCheckpointFailures is how many checkpoints may fail in a row before the job restarts:
	// execution.checkpointing.tolerable-failed-checkpoints.
	TolerableCheckpointFailures int
}

// DamagePolicy says what happens when a completed checkpoint is found to be damaged: execution.checkpointing.on-damage.
//
// A completed checkpoint's output may have been committed, and what comes after an older one is made once more then, so
// that output which cannot be recognised as the same is there twice. Flink does not go back for that reason.
type DamagePolicy uint8

const (
	// FallBack resumes from the previous checkpoint, and warns that output may be duplicated.
	FallBack DamagePolicy = 0
	// FailOnDamage ends the job: people decide. Nothing is there twice.
	FailOnDamage DamagePolicy = 1
)
