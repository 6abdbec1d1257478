package multijoin

import (
	"errors"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// operator is one subtask of a multi-way join.
type operator struct {
	spec     opspec.MultiJoinSpec
	inputs   []*input
	indexes  []*index
	sides    []*side
	pairs    []*pair
	messages operators.Input[message]
	out      exec.Out
	ctx      *operators.Context
	store    *keyed.Store
	result   result
	traces   traces
	rewrites bool // spec.Rewrites applies

	inheritance *inheritance // nil once all subtasks have taken over the rows of the predecessor
	expiring    []*input     // those with a time to live
	sweepDue    bool         // some of their rows may have expired

	subtaskOfGroup []uint16
	ownHash        uint32 // a hash whose bucket this subtask owns

	// The plan. The arrays are indexed by sign, and the paths then by their input.
	rowPaths, paddingPaths                [2][]*path
	transientPaths, transientPaddingPaths []*path
	levels                                [2][]level
	stages                                []*stage

	// The input for the next round.
	memory                    arena
	pendingRows, pendingBytes int
	roundRows                 int // at which the subtask is saturated
	received, processed       int64
	stop                      inputStop
	pausing                   bool // a round has ended, and pauseEnd may not have come
	pauseEnd                  flow.Time

	// waiting has the sides at which some subtask may have waiting rows, and checked those at which changed rows are checked.
	waiting, checked sideSet
	// tolerance is how many more dead ends the subtask accepts before it evicts rows.
	tolerance int64
	// stuck says that the last round had dead ends that no eviction could prevent, mostly because their rows had just changed.
	stuck  bool
	visits int64 // accesses of state since the subtask has opened

	// The current round.
	phase         phase
	now           flow.Time // when it began
	peers         []peer
	heard         int       // peers with a message in their inbox
	own           status    // after the last step
	agreed        inputStop // of all subtasks, at the end of the last round
	blockedSince  int64     // when the last step ended, if the outputs were full then
	queuedMoves   int
	releases      []release
	knowsArrivals bool // the announcements of all subtasks have come
	hasPins       bool // some table has pinned buckets

	// The current step.
	budget   int
	sent     [2]bool // by sign: tuples have left for other subtasks
	moved    bool    // moves have left that need another step, or releases remain
	unsent   bool    // the messages wait for Send
	accesses int     // of state, since it was last trimmed

	// Scratch memory.
	free     []*tuples
	buf      []byte
	value    keyValue
	selected []indexUpdate
	slots    []int32
	net      []netChange
	tables   []*buckets
	group    pageGroup
}

// New returns a multi-way join. Its node in the job graph needs the edge of Feedback.
func New(spec opspec.MultiJoinSpec) operators.Operator {
	o := &operator{spec: spec, roundRows: minRoundRows, tolerance: firstTolerance}
	o.inputs, o.indexes = newInputs(spec.Inputs)
	o.pairs, o.sides = newPairs(o.inputs, newSides(o.inputs))
	o.waiting = math.MaxUint64 // until the first step has told the subtasks what the others have restored
	for _, in := range spec.Inputs {
		o.result.form = slices.Concat(o.result.form, rowdata.FormOf(in.Types...))
	}
	o.out.Form = rowdata.Project(o.result.form, spec.Output)
	return o
}

// Ports implements operators.Operator.
func (o *operator) Ports() (inputs []operators.InputPort, outputs []operators.OutputPort) {
	for _, in := range o.inputs {
		inputs = append(inputs, &in.port)
	}
	return append(inputs, &o.messages), []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *operator) Open(ctx *operators.Context) error {
	o.ctx, o.store, o.peers = ctx, ctx.State(), make([]peer, ctx.Parallelism)
	groups := uint64(ctx.MaxParallelism)
	o.ownHash = uint32((uint64(ctx.Groups.From)<<32 + groups - 1) / groups)
	for g := range ctx.MaxParallelism {
		o.subtaskOfGroup = append(o.subtaskOfGroup, uint16(flow.SubtaskOf(g, ctx.Parallelism, ctx.MaxParallelism)))
	}
	o.rewrites = o.spec.Rewrites.In(ctx)
	o.planPaths()
	r := &o.result
	r.output, r.emit, r.judge = o.spec.Output, o.emitResults, o.judge
	o.traces.next = o.out.Emitter()
	r.all.Columns, r.picked.Columns = make([]column.Column, len(r.form)), make([]column.Column, len(r.output))
	if o.spec.Condition != nil {
		r.condition = o.spec.Condition(opspec.NewRuntime(ctx))
	}
	o.messages.Record = o.receive
	for _, in := range o.inputs {
		in.port.Record = func(b *column.Batch, _ flow.Time) { o.collect(in, b) }
		if err := in.open(ctx, in.number == len(o.inputs)-1); err != nil {
			return err
		}
	}
	o.openPairs()
	return errors.Join(o.openExpiry(), o.openPredecessor())
}

// collect keeps the rows of a batch for the next round.
func (o *operator) collect(in *input, b *column.Batch) {
	had := len(in.pending)
	if rows := b.RowCount(); had+rows > cap(in.pending) { // append would grow a long slice in many small steps
		in.pending = slices.Grow(in.pending, had+rows)
	}
	for _, i := range rowdata.RowsOf(b) {
		buf := in.format.encode(o.buf[:0], b, int(i))
		if cap(buf) > cap(o.buf) {
			o.buf = buf
		}
		if hasNull(rowdata.View(buf), in.required) {
			continue
		}
		row, s := o.memory.add(buf), insertion
		if b.Op(int(i)).Retracts() {
			s = retraction
		}
		in.pending = append(in.pending, change{row, in.format.hash(row, in.key), s, 1})
		o.pendingBytes += len(row)
	}
	o.pendingRows, o.received = o.pendingRows+len(in.pending)-had, o.received+int64(len(in.pending)-had)
	o.awaitPause()
}

// Watermark implements operators.Operator. The engine passes a watermark only after the results of the rows before it.
func (o *operator) Watermark(flow.Watermark) bool { return true }

// Finish implements operators.Operator.
func (o *operator) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *operator) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if o.phase != idle || o.pendingRows > 0 || o.inheritance != nil {
		return errors.New("a multi-way join cannot take a snapshot while it has rows to process")
	}
	mayHaveKeys := func(s *side) bool { return o.store.MayHaveKeys(s.active().table.Rows) || s.mayHaveWaiting() }
	if o.out.Description != nil && slices.ContainsFunc(o.sides, mayHaveKeys) {
		s.AddBytes(o.ctx.Section(exec.DescriptionState, state.Task, exec.DescriptionFormat), o.out.Description)
	}
	// An empty table writes no section, but fencedRowsFormat must be in each snapshot that has waiting rows or times of arrival.
	needsFence := o.expiring != nil || slices.ContainsFunc(o.sides, (*side).mayHaveWaiting)
	if last := o.inputs[len(o.inputs)-1]; last.rows.table.Rows.Len() == 0 && needsFence {
		fence := o.ctx.Section(last.stateName("rows"), state.Keyed, last.rows.table.Rows.Format())
		fence.KeyGroup = o.ctx.Groups.From
		s.AddBytes(fence, make([]byte, 4)) // the number of entries
	}
	o.snapshotExpiry(s)
	return o.store.Snapshot(s)
}

// Close implements operators.Operator.
func (o *operator) Close() error { return nil }

// Retention implements exec.Retainer.
func (o *operator) Retention() exec.Retention {
	shortest, keeps := flow.MaxTime, "every row of all its inputs"
	for _, in := range o.inputs {
		shortest = min(shortest, in.TTL)
		if in.TTL > 0 {
			keeps = "every row of its inputs without a time to live"
		}
	}
	return exec.RetainedByTTL(shortest, keeps, exec.AdviceTTL+", or join within a time interval")
}

// Visits returns how often the subtask has accessed its state.
func (o *operator) Visits() int { return int(o.visits) }
