package operators

import (
	"io"
	"log/slog"
	"time"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/timeservice"
)

// This file is the seam to the state backend: no other file of the operators knows whether there is a disk (a house rule).

// Context is what the surrounding subtask offers an operator. It is valid until Close.
type Context struct {
	Job            flow.JobID
	Attempt        flow.Attempt
	Vertex         string // name of the vertex
	UID            string // of the operator; state is found by it
	Name           string // of the operator; for people
	PlanName       string // of the operator, for programs: unlike the Name of a SQL operator, it is the same in each release
	Subtask        int
	Parallelism    int
	MaxParallelism int
	Groups         flow.KeyGroupRange
	Clock          timeservice.Clock
	// Restore is the state to start from; nil for a fresh start.
	Restore *state.Restore
	// RestoredCheckpoint is the checkpoint that Restore was taken from; 0 for a fresh start.
	RestoredCheckpoint flow.CheckpointID
	// RestoredWatermark is where event time stood at that checkpoint; flow.MinTime for a fresh start.
	RestoredWatermark flow.Time
	// Cold is where tables put what memory has no room for; nil keeps all in memory. Operators use State instead.
	Cold *state.Cold
	// Scratch is the memory budget and spill directory of batch operators; nil has no limit. Operators use OpenScratch instead.
	Scratch *scratch.Pool
	// Stopped is closed when the subtask is told to stop; nil where long calls cannot be interrupted.
	Stopped <-chan struct{}
	// Lease is connectors.WriterContext.Lease.
	Lease func() error
	// AllowNonRestoredState drops restored state that the operator no longer declares. Without it, such state is an error.
	AllowNonRestoredState bool
	Counters              *Counters
	// Log is for what people should know of; never called per record.
	Log *slog.Logger
	// Run is the same for all attempts and restores of one submission of the job.
	Run string
	// CheckpointInterval is the pause between two checkpoints; 0 where only the last one is taken.
	CheckpointInterval time.Duration
	// Wait blocks until done is closed. Close uses it to wait for work of Task.Go. It is nil where one goroutine runs everything, as in the
	// simulator.
	Wait func(done <-chan struct{})
	// Wake makes a source's subtask poll again; any goroutine may call it.
	Wake func()
	// Pace is connectors.ReaderContext.Pace; nil where nothing waits for waves.
	Pace func() connectors.Waves
	// Task is the surrounding subtask.
	Task Runtime
	// Tracer follows single records; nil where none is traced.
	Tracer *Tracer
	// Supervise makes a process a child of the subtask: each fails with the other. It is nil where there are no actors.
	Supervise func(name string, p ChildProcess)
	// Children are the operator's supervised processes, by a key of its choice. It is nil until the operator sets it.
	Children map[string]ChildProcess
	// Fetch copies a file that was uploaded with the job; nil outside a node.
	Fetch func(digest string, size int64, to io.Writer) error
	// Coordinator is nil unless the job has one.
	Coordinator CoordinatorLink

	step  int          // the operator's place in its chain
	store *keyed.Store // made by State
	// replays says that the subtask has restored in-flight records, which may be as old as RestoredWatermark.
	replays bool
	owner   *Context // of store: a copy of the Context gets a store of its own

	flushes *[]Flush // of OnFlush; nil outside a chain

	debloat *debloater // the subtask's; nil for none
	standby *standby   // nil unless the subtask was opened as a standby
}

// State is where the operator opens its keyed containers. They are restored, kept within the memory budget and added to each snapshot.
//
// The chain adds them after the operator's Snapshot. An operator that may be given another Context than the chain's, as one that is wrapped
// may, calls the Store's Snapshot itself.
func (c *Context) State() *keyed.Store {
	if c.owner != c {
		c.owner, c.store = c, keyed.NewStore(keyed.Config{
			Operator: c.UID, Name: c.Name, Groups: c.Groups, MaxGroups: c.MaxParallelism,
			Restore: c.Restore, Watermark: c.RestoredWatermark, Cold: c.Cold, Fail: c.Fail,
		})
	}
	return c.store
}

// Rows opens a table of State with one value for each key. keyed.OpenTable is the same with types.
func (c *Context) Rows(name string, keys *state.KeyLayout, value state.ValueLayout) (*state.RawTable, error) {
	return c.State().Rows(name, keys, value)
}

// NewKeyTimers makes empty timers by key, which are kept within the memory budget and are in no snapshot. name is for the readings of state.
func NewKeyTimers[K comparable](ctx *Context, name string, key codec.Key[K]) *timeservice.Timers[K, struct{}] {
	return keyed.NewTimers(ctx.State(), name, key)
}

// DerivedTimers is the state of timers that follow from other state of the operator.
//
// Deprecated: use keyed.DerivedTimers.
func DerivedTimers[K comparable](ctx *Context, name string, ts *timeservice.Timers[K, struct{}], key codec.Key[K]) state.TimerState[K, struct{}] {
	return keyed.DerivedTimers(ctx.State(), name, ts, key)
}

// subtaskState is what the runner does to the state of all its operators.
type subtaskState struct{ cold *state.Cold }

func subtaskStateOf(c *Context) subtaskState {
	if c.Cold != nil {
		c.Cold.Periodic = c.CheckpointInterval > 0
	}
	return subtaskState{c.Cold}
}

// trim brings the state back within its budget. No operator may be in a call. It reports whether the backend has
// paused, which ends the turn.
func (s subtaskState) trim() (paused bool) {
	if s.cold == nil {
		return false
	}
	s.cold.MakeRoom()
	return s.cold.Paused()
}

// budgeted reports whether the state has a memory budget.
func (s subtaskState) budgeted() bool { return s.cold != nil }

// noteInput tells budgeted state about the bytes of the records that the subtask has consumed.
func (s subtaskState) noteInput(bytes int64) { s.cold.NoteInput(bytes) }

// remoteWait is for how many nanoseconds look-ups have waited for the checkpoint store so far.
func (s subtaskState) remoteWait() int64 {
	if s.cold == nil {
		return 0
	}
	return s.cold.RemoteWait()
}

// nativeHost is a Host that tells checkpoints from savepoints.
type nativeHost interface {
	// Native reports whether the snapshot for b may be in the backend's own format.
	Native(b flow.Barrier) bool
}

// newSnapshot begins the snapshot for a barrier: an incremental or a native one, if that is allowed and the backend can.
func (s subtaskState) newSnapshot(host Host, b flow.Barrier, watermark flow.Time) *state.Snapshot {
	snap := &state.Snapshot{Watermark: watermark}
	switch h, ok := host.(nativeHost); {
	case s.cold == nil:
	case b.Since != 0:
		s.cold.Share(snap, b.Checkpoint, b.Since)
		s.cold.Replaces(snap)
	case ok && h.Native(b):
		s.cold.Native(snap)
		s.cold.Replaces(snap)
	}
	return snap
}
