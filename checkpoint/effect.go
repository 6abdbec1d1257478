package checkpoint

import (
	"fmt"

	"github.com/weirstream/weir/flow"
)

// Effect is something that the coordinator wants done: one of the types below. Effects are carried out in their order;
// those that have an answer get it as an Event later.
type Effect interface {
	effect()
	String() string
}

// SendTrigger asks to snapshot the enumerators (answer: EnumeratorsSaved, unless the plan has no sources), then to send
// barriers through the sources, and to repeat that to subtasks which do not answer. Answers: Ack or Decline of each
// subtask.
type SendTrigger struct {
	ID   flow.CheckpointID
	Kind flow.BarrierKind
	// Elsewhere is the directory that the state files go to; "" for that of the checkpoint.
	Elsewhere string
	// Since is the checkpoint that this one may build on, or itself if only later ones may build on it; 0 for a whole one by itself.
	Since flow.CheckpointID
}

// WriteManifest asks to create the manifest (the function CreateManifest). It must be answered, whatever happens, by
// ManifestWritten or ManifestFailed: until then it is not known which checkpoint is the last.
type WriteManifest struct {
	Manifest *Manifest
	// Savepoint, if not "", is the directory in which the state files lie, with a manifest: they are to be copied first (the function
	// Adopt). A store that has no room for them is no reason to fail: the job can be restored from there.
	Savepoint string
}

// WriteSavepoint asks to copy the state files and to create the manifest in directory Dir (the function CreateSavepoint).
// Answer: SavepointWritten or SavepointFailed. It may take long and holds up no other checkpoint unless the job stops.
type WriteSavepoint struct {
	Manifest *Manifest
	Dir      string
	// There: the subtasks have written the state files to Dir themselves, and only the manifest is missing.
	There bool
}

// DiscardSavepoint asks to remove a savepoint, or what there is of it, that was given up (the function RemoveSavepoint).
type DiscardSavepoint struct{ Dir string }

// NotifyComplete tells all subtasks that a checkpoint is complete, so that sinks commit. It may get lost: completing an id
// completes all before it.
type NotifyComplete struct {
	ID   flow.CheckpointID
	Kind flow.BarrierKind
}

// NotifyAborted tells all subtasks to forget a checkpoint. Sources that saw a Stop barrier stay silent all the same: Stop
// is tried again, or the job restarts.
type NotifyAborted struct {
	ID     flow.CheckpointID
	Kind   flow.BarrierKind
	Reason string
}

// Delete asks to remove all files of a checkpoint (the function Remove). Answer: FilesDeleted.
type Delete struct {
	ID  flow.CheckpointID
	Why string
}

// ScheduleTick asks for a Tick at the time At. It replaces the one before.
type ScheduleTick struct{ At flow.Time }

// Answer is the one reply to a Trigger: Err is empty when checkpoint ID is complete.
type Answer struct {
	Requester string
	ID        flow.CheckpointID
	// Savepoint is the directory of the savepoint, for those that asked for one.
	Savepoint string
	Err       string
}

// FailJob asks to fail the job, as a failing region would: too many checkpoints failed in a row, a Stop did, or another
// JobManager has taken over. The coordinator is suspended from here on.
type FailJob struct{ Reason string }

// Settled says, while suspended or closed, that no manifest is in doubt any more: the job is to be restored from Restore
// (0: a fresh start).
type Settled struct{ Restore flow.CheckpointID }

// Report is the story of one checkpoint, for log, metrics and web.
type Report struct{ Stats Stats }

// Stats says how one checkpoint went.
type Stats struct {
	ID             flow.CheckpointID
	Kind           flow.BarrierKind
	Started, Ended flow.Time
	// Acked of Subtasks subtasks, with Bytes of state in all.
	Acked, Subtasks int
	Bytes           int64
	// Shared is how many bytes more it has in files of earlier checkpoints.
	Shared    int64
	Completed bool
	// Unaligned says that barriers were allowed to overtake records. InFlight is the size of these, before compression.
	Unaligned bool
	InFlight  int64
	// Savepoint is the directory of the savepoint; "" for a mere checkpoint.
	Savepoint string
	// Reason why it was aborted.
	Reason string
	// Failures in a row, this one included.
	Failures int
	// Vertices in the order of the plan.
	Vertices []VertexStats
}

// VertexStats is the part of one vertex in a checkpoint.
type VertexStats struct {
	ID              flow.VertexID
	Acked, Subtasks int
	Bytes           int64
	InFlight        int64
	LastAck         flow.Time // of those that have acknowledged; 0 for none
	// Parts are those that have acknowledged, by index; of many only the last ones.
	Parts []SubtaskStats
}

// SubtaskStats is the part of one subtask.
type SubtaskStats struct {
	Index int
	Bytes int64
	// Acked is when the acknowledgement came.
	Acked flow.Time
	// Aligned is for how long lanes were held until the barrier had come on all, Wrote how long the upload took, in milliseconds.
	Aligned, Wrote flow.Time
	// Unaligned and InFlight are as in Stats.
	Unaligned bool
	InFlight  int64
}

// MaxParts bounds VertexStats.Parts: what a screen shows of a vertex.
const MaxParts = 64

// RestorePoint reports whether a restart of the job may go back to it: it is complete and no mere savepoint.
func (s Stats) RestorePoint() bool { return s.Completed && (s.Savepoint == "" || s.Kind >= flow.Stop) }

func (s Stats) String() string {
	how := "completed"
	if !s.Completed {
		how = "aborted (" + s.Reason + ")"
	}
	if s.Savepoint != "" {
		how += " as " + s.Savepoint
	}
	shared := ""
	if s.Shared > 0 {
		shared = fmt.Sprintf(" and %d of earlier checkpoints", s.Shared)
	}
	if s.Unaligned {
		shared += fmt.Sprintf(", unaligned with %d bytes in flight", s.InFlight)
	}
	return fmt.Sprintf("%v %v %s after %d ms: %d of %d subtasks, %d bytes%s, failures in a row %d",
		s.ID, s.Kind, how, s.Ended-s.Started, s.Acked, s.Subtasks, s.Bytes, shared, s.Failures)
}

func (SendTrigger) effect()      {}
func (WriteManifest) effect()    {}
func (WriteSavepoint) effect()   {}
func (DiscardSavepoint) effect() {}
func (NotifyComplete) effect()   {}
func (NotifyAborted) effect()    {}
func (Delete) effect()           {}
func (ScheduleTick) effect()     {}
func (Answer) effect()           {}
func (FailJob) effect()          {}
func (Settled) effect()          {}
func (Report) effect()           {}

func (e SendTrigger) String() string {
	s := fmt.Sprintf("send trigger %v %v", e.ID, e.Kind)
	switch {
	case e.Elsewhere != "":
		s += ", state to " + e.Elsewhere
	case e.Since == e.ID:
		s += ", to be built on"
	case e.Since != 0:
		s += fmt.Sprintf(", built on %v", e.Since)
	}
	return s
}
func (e WriteManifest) String() string {
	s := fmt.Sprintf("write manifest %v %v, %d vertices", e.Manifest.ID, e.Manifest.Kind, len(e.Manifest.Vertices))
	if e.Savepoint != "" {
		s += ", state from " + e.Savepoint
	}
	return s
}
func (e WriteSavepoint) String() string {
	if e.There {
		return fmt.Sprintf("finish savepoint %v in %s", e.Manifest.ID, e.Dir)
	}
	return fmt.Sprintf("write savepoint %v to %s", e.Manifest.ID, e.Dir)
}
func (e DiscardSavepoint) String() string { return "discard savepoint " + e.Dir }
func (e NotifyComplete) String() string   { return fmt.Sprintf("notify complete %v %v", e.ID, e.Kind) }
func (e NotifyAborted) String() string {
	return fmt.Sprintf("notify aborted %v %v: %s", e.ID, e.Kind, e.Reason)
}
func (e Delete) String() string       { return fmt.Sprintf("delete %v: %s", e.ID, e.Why) }
func (e ScheduleTick) String() string { return fmt.Sprintf("schedule tick at %d", int64(e.At)) }
func (e Answer) String() string {
	if e.Err != "" {
		return fmt.Sprintf("answer %s: %s", e.Requester, e.Err)
	}
	if e.Savepoint != "" {
		return fmt.Sprintf("answer %s: %v in %s", e.Requester, e.ID, e.Savepoint)
	}
	return fmt.Sprintf("answer %s: %v", e.Requester, e.ID)
}
func (e FailJob) String() string { return "fail job: " + e.Reason }
func (e Settled) String() string {
	if e.Restore == 0 {
		return "settled, restore from nothing"
	}
	return fmt.Sprintf("settled, restore from %v", e.Restore)
}
func (e Report) String() string { return "report " + e.Stats.String() }
