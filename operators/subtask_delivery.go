package operators

import (
	"sync/atomic"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// This file measures how long records wait until a sink has committed them. A sink measures from when it takes a record
// until its commit. A source of changes measures from the commit in its database until a checkpoint completes, so the
// delay also shows when no record reaches the sink.
//
// Only the time of the oldest record between two barriers is kept. The operator calls uncommitted.note for its records,
// cut at a barrier, and settle when a checkpoint or a commit completes. These publish the oldest remaining time in a
// Delivery, which other goroutines read. For a sink:
//
//	time  event                        Oldest  Due
//	10    a record arrives             10      0
//	12    barrier 1                    10      0
//	13    a record arrives             10      0
//	14    checkpoint 1 completes       10      14
//	15    its commit succeeds          13      0

// ChangeTimed marks a type of record whose timestamp is the commit time of the oldest change in it, or flow.MinTime. A sink measures the
// age of such a record from that time. The method has a pointer receiver, and is never called.
type ChangeTimed interface{ ChangeTimed() }

// Delivery is the part of Counters that says what a source or a sink has not yet seen committed. Any goroutine may read it, also while the
// subtask is blocked or is being restarted.
type Delivery struct {
	waiting  atomic.Pointer[waitingSince]
	barrier  atomic.Int64 // the last that the operator has passed or restored
	failure  atomic.Pointer[string]
	retained atomic.Pointer[int64]
}

// DeliveryReading is a Delivery at one moment.
type DeliveryReading struct {
	// Oldest is the time of the oldest record that is not committed, and 0 if there is none.
	Oldest flow.Time `json:"o,omitempty"`
	// Due is when the checkpoint of a sink's oldest open commit has completed, and 0 if no commit is open.
	Due flow.Time `json:"d,omitempty"`
	// Error is the last error of a sink. It is empty once the sink has succeeded again.
	Error string `json:"e,omitempty"`
	// Retained is how many bytes of log the server of a source keeps for it. It is nil if that is not measured.
	Retained *int64 `json:"r,omitempty"`
}

// Read returns the present values.
func (d *Delivery) Read() DeliveryReading {
	r := DeliveryReading{Retained: d.retained.Load()}
	if w := d.waiting.Load(); w != nil {
		r.Oldest, r.Due = w.oldest, w.due
	}
	if text := d.failure.Load(); text != nil {
		r.Error = *text
	}
	return r
}

func (d *Delivery) noteError(err error) { d.failure.Store(new(err.Error())) }

func (d *Delivery) noteRetained(bytes int64) { d.retained.Store(&bytes) }

// waitingSince describes the records between two barriers. checkpoint is that of the second barrier, or 0 if that barrier has not arrived
// yet. oldest and due are as in DeliveryReading.
type waitingSince struct {
	checkpoint  flow.CheckpointID
	oldest, due flow.Time
}

// uncommitted keeps the Delivery of one attempt of an operator current.
type uncommitted struct {
	to    *Delivery // nil in a job without periodic checkpoints, where output rightly waits for the end
	clock timeservice.Clock
	// open is the time of the oldest record since the last barrier. blank says that there is none, and that the next one is to be noted.
	// closed has the earlier intervals between barriers whose records are not committed yet, the oldest first.
	open   flow.Time
	blank  bool
	closed []waitingSince
}

// start begins an attempt. restored is the time of the oldest committable in the restored checkpoint, or 0.
//
// A Delivery outlives the attempts within one process, so start can keep a restart from resetting the delay. If the
// oldest record of the previous attempt came after the restored checkpoint, it will be replayed, and keeps its age. If
// it is among the restored committables, their commit keeps the time since which it is due.
func (u *uncommitted) start(ctx *Context, restored flow.Time) {
	if ctx.CheckpointInterval == 0 {
		return
	}
	*u = uncommitted{to: &ctx.Counters.Delivery, clock: ctx.Clock, blank: true}
	if restored != 0 {
		u.closed = []waitingSince{{ctx.RestoredCheckpoint, restored, ctx.Clock.Now()}}
	}
	last := flow.CheckpointID(u.to.barrier.Swap(int64(ctx.RestoredCheckpoint)))
	if w := u.to.waiting.Load(); w != nil && last >= ctx.RestoredCheckpoint { // otherwise another process has run the subtask since
		if w.checkpoint == 0 || w.checkpoint > ctx.RestoredCheckpoint {
			u.open, u.blank = w.oldest, false
		} else if restored != 0 && w.due != 0 {
			u.closed[0].due = w.due
		}
	}
	u.publish()
}

// note records that a record with the time t awaits its commit. If t is unknown or in the future, the present time is used.
func (u *uncommitted) note(t flow.Time) {
	if u.to == nil || !u.blank && (t <= 0 || t >= u.open) {
		return
	}
	if now := u.clock.Now(); t <= 0 || t > now {
		t = now
	}
	u.open, u.blank = t, false
	u.publish()
}

// cut assigns the records since the last barrier to a checkpoint.
func (u *uncommitted) cut(id flow.CheckpointID) {
	if u.to == nil {
		return
	}
	u.to.barrier.Store(int64(id))
	if !u.blank {
		u.closed, u.blank = append(u.closed, waitingSince{checkpoint: id, oldest: u.open}), true
		u.publish()
	}
}

// settle forgets the records of the checkpoints up to completed. It stops at the first checkpoint for which
// awaitsCommit reports true, and marks the remaining completed ones as due. awaitsCommit is nil for a source.
func (u *uncommitted) settle(completed flow.CheckpointID, awaitsCommit func(flow.CheckpointID) bool) {
	if len(u.closed) == 0 {
		return
	}
	for len(u.closed) > 0 && u.closed[0].checkpoint <= completed && (awaitsCommit == nil || !awaitsCommit(u.closed[0].checkpoint)) {
		u.closed = u.closed[1:]
	}
	for i := range u.closed {
		if w := &u.closed[i]; w.checkpoint <= completed && w.due == 0 {
			w.due = u.clock.Now()
		}
	}
	u.publish()
}

// since returns the time of the oldest uncommitted record that belongs to the checkpoint first or a later one, or 0. A
// sink stores it with its pending committables, and passes it to start after a restore.
func (u *uncommitted) since(first flow.CheckpointID) flow.Time {
	for _, w := range u.closed {
		if w.checkpoint >= first {
			return w.oldest
		}
	}
	return 0
}

func (u *uncommitted) publish() {
	switch {
	case len(u.closed) > 0:
		u.to.waiting.Store(new(u.closed[0]))
	case !u.blank:
		u.to.waiting.Store(&waitingSince{oldest: u.open})
	default:
		u.to.waiting.Store(nil)
	}
}
