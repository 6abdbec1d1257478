package scheduler

import (
	"fmt"

	"github.com/weirstream/weir/flow"
)

// Event is something that has happened and that a Job is told of.
type Event interface {
	event()
	fmt.Stringer
}

// Submitted starts a job for the first time.
type Submitted struct {
	// Retained are the checkpoints to start from, oldest first; usually none, or one savepoint.
	Retained []flow.CheckpointID
}

// Recovered starts a job that has run before under a master that is gone.
type Recovered struct {
	// Retained are the completed checkpoints, oldest first.
	Retained []flow.CheckpointID
	// Last says that the newest of them was the job's last: Final or Stop. Periodic otherwise.
	Last flow.BarrierKind
	// AttemptFloor is at least the highest attempt that was ever deployed.
	AttemptFloor flow.Attempt
	// Held are the slot actors that are known to exist. They are restarted and keep their places.
	Held []HeldSlot
	// Fence is how long a slot actor that is not in Held may live on without a master, in milliseconds: TaskManagers that
	// lose their lease stop their slots. A region waits for it unless all its slots are held and run an attempt, which
	// shows that no older one is live elsewhere.
	Fence flow.Time
	// NeverRan says that the job was still waiting for its first slots, so that Config.SlotTimeout applies.
	NeverRan bool
	// Placed are places without slot actors, which a predecessor has yielded or reserved.
	Placed []Grant
	// Sealed are the stages of a staged job for which SealStage was carried out.
	Sealed []flow.VertexID
}

// HeldSlot is a slot actor that outlived its master. Attempt is what it runs, 0 for nothing.
type HeldSlot struct {
	Slot        SlotID
	Place       Place
	Incarnation int64
	Attempt     flow.Attempt
}

// SlotsGranted hands over places that were asked for by AllocateSlots.
type SlotsGranted struct{ Grants []Grant }

// SlotsLacking says that the request for slots has to wait. The numbers are those of the TaskManagers that run one build of the
// binary with each other and with what the job has; Others names the rest, and says what to do about them: "" for none.
type SlotsLacking struct {
	Free, Total, TaskManagers int
	Others                    string
}

// SlotsElsewhere says that the job cannot get what it lacks beside what it has, because other TaskManagers run another build, and that
// those have room for all of it: the job gives back what it has, and asks for all anew.
type SlotsElsewhere struct{}

// TaskManagerLost says that all slots of a TaskManager are stopped, or will be before anything that they do can count.
type TaskManagerLost struct {
	TaskManager TaskManagerID
	Cause       string
}

// PullDeployment is a new incarnation of a slot actor asking what to run. Its older incarnations are fully stopped. It is
// repeated until a Deploy for this incarnation has come.
type PullDeployment struct {
	Slot        SlotID
	Place       Place
	Incarnation int64
	// Cause is why the incarnation before ended, if it failed: SlotFailed may have been lost.
	Cause string
}

// SlotReady says that all subtasks of a slot were restored. It is repeated until Go has come.
type SlotReady struct {
	Slot    SlotID
	Attempt flow.Attempt
}

// SlotFailed is the first failure of an attempt in a slot. The TaskManager restarts the slot actor by itself.
type SlotFailed struct {
	Slot    SlotID
	Attempt flow.Attempt
	Cause   string
	// Permanent: another attempt would fail as well, so the restart strategy is not asked.
	Permanent bool
	// Site is set when a function of the user's has failed by itself, and not by trouble outside. Failures of one site count as the same.
	Site string
	// Unreadable: the checkpoint store could not be read, so that nothing was restored. It is no failure of the job: the strategy is not
	// asked, and the store is tried again.
	Unreadable bool
}

// RestoreFailed is a SlotFailed because a checkpoint is damaged (checkpoint.IsDamage). A store that cannot be read just now
// is a plain SlotFailed: the same checkpoint is tried again.
type RestoreFailed struct {
	Slot       SlotID
	Attempt    flow.Attempt
	Checkpoint flow.CheckpointID
	Cause      string
}

// SlotStopped answers ReleaseSlot: the slot actor does not exist at that place (any more). It answers RestartSlot too when
// there is none to be restarted, because the master before had released it.
type SlotStopped struct {
	Slot  SlotID
	Place Place
	// Incarnation is the last one, or the one that was to be restarted; 0 if the slot actor was not there.
	Incarnation int64
}

// SubtaskDrained says that a subtask has come to the end of its input. It lives on and takes part in checkpoints. It is
// repeated until the subtask is told of its last checkpoint.
type SubtaskDrained struct {
	Subtask flow.SubtaskID
	Attempt flow.Attempt
}

// SubtaskClosed says that all that a subtask had to commit for the last checkpoint was committed. It is repeated until
// the slot is released.
type SubtaskClosed struct {
	Subtask flow.SubtaskID
	Attempt flow.Attempt
}

// CheckpointCompleted says that a checkpoint has its manifest.
type CheckpointCompleted struct {
	ID   flow.CheckpointID
	Kind flow.BarrierKind
	// Retained are all checkpoints that can be restored from, oldest first, ID among them.
	Retained []flow.CheckpointID
	// Stalled says that the sources have read nothing since the checkpoint before.
	Stalled bool
}

// CheckpointDeleted says that a completed checkpoint is no longer retained, so that the job cannot fall back to it.
type CheckpointDeleted struct{ ID flow.CheckpointID }

// CheckpointFailed says that a checkpoint was declined, has expired or could not be written. Checkpoints that were given
// up because a region failed may be reported too, and do not raise InARow.
type CheckpointFailed struct {
	ID    flow.CheckpointID
	Kind  flow.BarrierKind
	Cause string
	// InARow is the coordinator's count of failures. Both must give up a stop at the same failure, so the job keeps no count of its own.
	InARow int
}

// CheckpointsSettled answers RegionFailed: no checkpoint begun before that failure can complete any more, and those that
// have completed were reported. It comes at once unless a manifest is just being written.
type CheckpointsSettled struct{ Attempt flow.Attempt }

// MasterFailed says that something of the whole job has failed beside the master: a split enumerator. All regions restart.
type MasterFailed struct {
	Cause string
	// Permanent: another attempt would fail as well, so the job does.
	Permanent bool
	// Site is as in SlotFailed.
	Site string
}

// TaskManagerLeaving says that a TaskManager wants to go: what runs there moves away once a checkpoint is complete, and its
// places are given back. SlotPool.Leave names the jobs to tell.
type TaskManagerLeaving struct{ TaskManager TaskManagerID }

// StopRequested asks to end the job with a checkpoint to go on from later.
type StopRequested struct {
	// Drain ends all sources first, so that all windows and timers fire as at the end of the input. The job is Finished
	// then, and not meant to go on.
	Drain bool
	// Savepoint is the directory to write a savepoint to; "" for none.
	Savepoint string
	// Requester is who is answered, by the coordinator or by StopRefused; "" for nobody.
	Requester string
}

// CancelRequested asks to end the job at once.
type CancelRequested struct{}

// Timer names what a SetTimer is for. A job has one alarm of each.
type Timer uint8

const (
	// SlotTimer ends the wait for slots.
	SlotTimer Timer = iota
	// RestartTimer ends the delay before a restart.
	RestartTimer
	// RepeatTimer repeats requests that were not answered.
	RepeatTimer
	// CheckpointTimer asks again for a final or stop checkpoint that has failed.
	CheckpointTimer
	// MoveTimer ends the wait for a checkpoint before regions move away from a TaskManager that leaves.
	MoveTimer
	// CancelTimer ends the wait for a slot to stop.
	CancelTimer
	timers
)

func (t Timer) String() string {
	return [...]string{"slot", "restart", "repeat", "checkpoint", "move", "cancel"}[t]
}

// TimerFired says that the time of a SetTimer has come. It may come early, late or more than once.
type TimerFired struct{ Timer Timer }

func (Submitted) event()           {}
func (Recovered) event()           {}
func (SlotsGranted) event()        {}
func (SlotsLacking) event()        {}
func (SlotsElsewhere) event()      {}
func (TaskManagerLost) event()     {}
func (PullDeployment) event()      {}
func (SlotReady) event()           {}
func (SlotFailed) event()          {}
func (RestoreFailed) event()       {}
func (SlotStopped) event()         {}
func (SubtaskDrained) event()      {}
func (SubtaskClosed) event()       {}
func (CheckpointCompleted) event() {}
func (CheckpointDeleted) event()   {}
func (CheckpointFailed) event()    {}
func (CheckpointsSettled) event()  {}
func (MasterFailed) event()        {}
func (TaskManagerLeaving) event()  {}
func (StopRequested) event()       {}
func (CancelRequested) event()     {}
func (TimerFired) event()          {}

func (e Submitted) String() string { return fmt.Sprintf("submitted, checkpoints %v", e.Retained) }
func (e Recovered) String() string {
	return fmt.Sprintf("recovered, checkpoints %v, attempts above %d, %d slots held", e.Retained, e.AttemptFloor, len(e.Held))
}
func (e SlotsGranted) String() string { return fmt.Sprintf("slots granted %v", e.Grants) }
func (e SlotsLacking) String() string {
	return fmt.Sprintf("slots lacking: %d of %d free on %d TaskManagers%s", e.Free, e.Total, e.TaskManagers, e.Others)
}
func (SlotsElsewhere) String() string { return "slots elsewhere" }
func (e TaskManagerLost) String() string {
	return fmt.Sprintf("TaskManager %s lost: %s", e.TaskManager, e.Cause)
}
func (e PullDeployment) String() string {
	return fmt.Sprintf("slot %d at %v pulls, incarnation %d", e.Slot, e.Place, e.Incarnation)
}
func (e SlotReady) String() string {
	return fmt.Sprintf("slot %d ready, attempt %d", e.Slot, e.Attempt)
}
func (e SlotFailed) String() string {
	return fmt.Sprintf("slot %d failed, attempt %d: %s", e.Slot, e.Attempt, e.Cause)
}
func (e RestoreFailed) String() string {
	return fmt.Sprintf("slot %d could not restore %v, attempt %d: %s", e.Slot, e.Checkpoint, e.Attempt, e.Cause)
}
func (e SlotStopped) String() string { return fmt.Sprintf("slot %d at %v stopped", e.Slot, e.Place) }
func (e SubtaskDrained) String() string {
	return fmt.Sprintf("subtask %v drained, attempt %d", e.Subtask, e.Attempt)
}
func (e SubtaskClosed) String() string {
	return fmt.Sprintf("subtask %v closed, attempt %d", e.Subtask, e.Attempt)
}
func (e CheckpointCompleted) String() string {
	return fmt.Sprintf("%v (%v) completed, retained %v", e.ID, e.Kind, e.Retained)
}
func (e CheckpointDeleted) String() string { return fmt.Sprintf("%v is deleted", e.ID) }
func (e CheckpointFailed) String() string {
	return fmt.Sprintf("%v (%v) failed: %s", e.ID, e.Kind, e.Cause)
}
func (e CheckpointsSettled) String() string {
	return fmt.Sprintf("checkpoints settled for attempt %d", e.Attempt)
}
func (e MasterFailed) String() string { return "master failed: " + e.Cause }
func (e TaskManagerLeaving) String() string {
	return fmt.Sprintf("TaskManager %s is leaving", e.TaskManager)
}
func (e StopRequested) String() string {
	s := "stop requested"
	if e.Drain {
		s += ", drained"
	}
	if e.Savepoint != "" {
		s += ", savepoint in " + e.Savepoint
	}
	return s
}
func (CancelRequested) String() string { return "cancel requested" }
func (e TimerFired) String() string    { return e.Timer.String() + " timer fired" }
