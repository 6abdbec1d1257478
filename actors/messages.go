package actors

import (
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// The messages between actors. All that pass between a JobManager and its TaskManagers are plain data: names, numbers and
// bytes (wire.go lists them). docs/internals/actors.md says what follows if one is lost. Those that belong to an attempt carry
// it, and later attempts ignore them; those that tell a TaskManager what to do carry the term of their JobManager, and a
// TaskManager that has heard of a later one ignores them. Requests and reports are repeated by the asker until they are
// answered or stale.

// Ref says where an actor is: the address of its process, and its name there.
type Ref struct{ Address, ID string }

// TaskManager → JobManager.
type (
	// registerTaskManager says that a TaskManager has slots to give. It is its heartbeat as well, repeated every
	// heartbeatInterval. Slots that it has already are listed, so that a new JobManager can take them over.
	registerTaskManager struct {
		TaskManager scheduler.TaskManager
		Actor       Ref
		Term        flow.Term // of the JobManager that it follows
		Held        []heldSlot
		Readings    []JobReadings // of the subtasks in its process
		Usage       Usage
		Leaving     bool // it wants to go as soon as its slots are not needed
	}
	// taskManagerStopped says that all slots of a TaskManager are stopped for good.
	taskManagerStopped struct{ ID scheduler.TaskManagerID }
)

type heldSlot struct {
	Job flow.JobID
	scheduler.HeldSlot
}

// JobManager → TaskManager.
type (
	// registered is the heartbeat's answer.
	registered struct{ Term flow.Term }
	// reportSlots asks for a registration at once, and says who is the JobManager from now on.
	reportSlots struct {
		Term       flow.Term
		JobManager Ref
	}
	// unknownTaskManager says that the JobManager gave the TaskManager up: it must stop its slots and start anew.
	unknownTaskManager struct {
		Term flow.Term
		ID   scheduler.TaskManagerID
	}
)

// seekMaster is a slot, by its TaskManager, asking the JobManager who the master of its job is: the one that it knows does not
// answer.
type seekMaster struct {
	Job   flow.JobID
	Slot  scheduler.SlotID
	Place scheduler.Place
}

// vacated says that a TaskManager that is leaving has no slots left, and is not counted on any more.
type vacated struct {
	Term flow.Term
	ID   scheduler.TaskManagerID
}

// Job → TaskManager.
type (
	// fence ends the process of a TaskManager: a slot there does not stop.
	fence struct {
		Term  flow.Term
		Job   flow.JobID
		Place scheduler.Place
		Text  string
	}
	startSlot struct {
		Term   flow.Term
		Job    flow.JobID
		Master Ref // of the job
		Slot   scheduler.SlotID
		Place  scheduler.Place
		// Program is the digest of the executable that runs the slot; "" is the TaskManager's own.
		Program string
		// Cause is why the incarnation before ended, if it was in a process that is gone.
		Cause string
	}
	releaseSlot struct {
		Term   flow.Term
		Job    flow.JobID
		Master Ref // of the job
		Slot   scheduler.SlotID
		Place  scheduler.Place
	}
	restartSlot struct {
		Term        flow.Term
		Job         flow.JobID
		Master      Ref
		Slot        scheduler.SlotID
		Place       scheduler.Place
		Incarnation int64
	}
)

// Slot or TaskManager → job.
type (
	// pullDeployment asks what to run. The answer is deploy.
	pullDeployment struct {
		scheduler.PullDeployment
		// At is the slot's actor: it may be in a worker process of the TaskManager. The zero value is the one of that name beside it.
		At Ref
	}
	slotReady  struct{ scheduler.SlotReady }
	slotFailed struct {
		Slot    scheduler.SlotID
		Attempt flow.Attempt
		Subtask string // the actor that failed first
		Cause   string
		Stack   string // of a panic
		Site    string // as in scheduler.SlotFailed
		// Asked: the slot was told to fail, with its region.
		Asked bool
		// Damaged is the checkpoint that could not be read, if that is the cause.
		Damaged flow.CheckpointID
		// Permanent: another attempt would fail as well.
		Permanent bool
		// Unreadable: the store with the checkpoint could not be read.
		Unreadable bool
	}
	slotStopped struct {
		scheduler.SlotStopped
		// Readings are the last of the job's subtasks in that process, when this was its last slot there.
		Readings []JobReadings
	}
	// workerFailed says that no process can be started that runs the job's slots.
	workerFailed struct {
		Job   flow.JobID
		Cause string
	}
)

// Job → slot.
type (
	deploy struct {
		Incarnation int64
		Master      Ref // who deploys
		Code        Code
		Run         string
		Dir         string // of the job in the checkpoint store
		// CheckpointInterval is 0 where only the last checkpoint is taken.
		CheckpointInterval flow.Time
		scheduler.Deployment
		// AllowNonRestored lets state be dropped that no function declares any more.
		AllowNonRestored bool
		// Backend is JobSpec.Backend.
		Backend string
		// Slots are the actors of the slots in Peers, in their order. Peers are those that have channels from or to this one.
		Slots []Ref
		// Restore says what each of Subtasks reads in the store, in their order; nil for a fresh start.
		Restore []checkpoint.Part
	}
	// start says that all slots of the region are ready.
	start struct{ Attempt flow.Attempt }
	// triggerCheckpoint goes to source subtasks.
	triggerCheckpoint struct {
		Attempt flow.Attempt
		Barrier flow.Barrier
	}
	// endInput goes to source subtasks: their input ends here.
	endInput struct{ Attempt flow.Attempt }
	// closeSlot says that the job's last checkpoint is complete. Repeated until the subtasks are closed.
	closeSlot struct {
		Attempt    flow.Attempt
		Checkpoint flow.CheckpointID
	}
	checkpointCompleted struct {
		Attempt flow.Attempt
		ID      flow.CheckpointID
	}
	checkpointAborted struct {
		Attempt flow.Attempt
		ID      flow.CheckpointID
	}
	// assignSplits answers requestSplits, or deals splits out unasked (Request 0).
	assignSplits struct {
		Attempt flow.Attempt
		Subtask flow.SubtaskID
		Request int64
		Splits  []connectors.Split
		NoMore  bool
		// NoneYet: the request waits, as there is nothing to read for now.
		NoneYet bool
		// With NoneYet, the reader goes on to Watermark, or turns idle if Spare: see sourceMaster.tellWaiting.
		Watermark flow.Time
		Spare     bool
		// Report asks the reader to tell its watermark while it reads: other readers may follow it.
		Report bool
		// More may be found later for a reader that has splits already: it is to ask again at once.
		More bool
	}
)

// Subtask → slot: it is restored and takes frames.
type subtaskReady struct{ Subtask flow.SubtaskID }

// Subtask → job.
type (
	acknowledge    struct{ checkpoint.Ack }
	decline        struct{ checkpoint.Decline }
	subtaskDrained struct{ scheduler.SubtaskDrained }
	subtaskClosed  struct{ scheduler.SubtaskClosed }
	requestSplits  struct {
		Subtask   flow.SubtaskID
		UID       string
		Attempt   flow.Attempt
		Request   int64     // 0 asks for nothing, and only reports Watermark; see also alignRequest
		Watermark flow.Time // the reader's
	}
)

// Job → JobManager, and back.
type (
	requestSlots struct {
		Job   flow.JobID
		Wants []scheduler.Want
	}
	freeSlots struct {
		Job    flow.JobID
		Places []scheduler.Place
	}
	// slotEvent is a scheduler event that the JobManager has for a job.
	slotEvent struct{ Event scheduler.Event }
	jobEnded  struct{ Job flow.JobID }
)

// Whoever follows the gossip → JobManager.
type (
	// memberJoined says that a process with TaskManagers is there.
	memberJoined struct{ TaskManagers []Ref }
	// memberLost says that a process is gone: the one whose root actor is Node.
	memberLost struct {
		Node  Ref
		Cause string
	}
)

// Whoever runs jobs → JobManager.
type (
	submitJob  struct{ Job flow.JobID }
	recoverJob struct{ Job flow.JobID }
	// StopJob asks to end a job with a checkpoint to go on from. With Drain all sources end first, and windows and timers fire;
	// with Savepoint, a directory in the store, there is a savepoint too. Jobs.Answer has the answer to Request, unless that
	// is empty.
	StopJob struct {
		Job       flow.JobID
		Drain     bool
		Savepoint string
		Request   string
	}
	// SavepointJob asks for a savepoint below the directory Target, or for a checkpoint if that is empty.
	SavepointJob struct {
		Job             flow.JobID
		Target, Request string
	}
	// RescaleJob asks to go on with another parallelism: of the steps that do not set their own, or of all. What needs more
	// slots than the job could have now is refused.
	RescaleJob struct {
		Job         flow.JobID
		Parallelism int
		All         bool
		// Operators and KeepVertices are the arguments of JobGraph.RescaleOperators. With Operators, Parallelism may be 0.
		Operators    map[string]int
		KeepVertices bool
		Request      string
		// Params replace or add parameters of the job, and must not change its graph. The caller has recorded them for the next leader.
		// With Params, Parallelism may be 0.
		Params []Param
		// The JobManager fills these in: the slots that the job has or could have, and scheduler.SlotPool.Mixed.
		room  int
		mixed bool
	}
	// CancelJob asks to end a job at once.
	CancelJob struct{ Job flow.JobID }
)

// leave makes a TaskManager hand back its slots; left is called when it has none.
type leave struct{ left func() }

// What a subtask's mailbox and helper goroutines tell the subtask itself.
type (
	resume struct{}               // go on with what is pending
	poll   struct{}               // let the source emit
	idle   struct{}               // nothing to do: flush
	wake   struct{}               // the source's reader has something
	alarm  struct{ at flow.Time } // processing time has come
	async  struct{ done func() }  // work on another goroutine is done
	// channelBroken says that a channel to or from another process can carry nothing any more.
	channelBroken struct{ err error }
)

// Inject makes an actor fail on its own goroutine, as a fault of its own would: for chaos tests and `actors kill`.
type Inject struct {
	Reason string
	// Hang is how long the actor does nothing instead; 0 is a panic. A subtask hangs no longer than until it is stopped, all
	// others are deaf to that too. It blocks the goroutine of the actor, so nobody who has a dispatcher of his own, such as
	// the simulator, can use it.
	Hang time.Duration
}
