package statebounds

import (
	"bytes"
	"cmp"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	_ "github.com/weirstream/weir/state/disk/pebbledb"
	"github.com/weirstream/weir/timeservice"
)

const (
	heap = "heap"
	// diskMemory is so small that the state of every case goes to the disk, timers too.
	diskMemory = 2 << 10
	keyGroups  = 2
)

// scenario is one job of the property test.
type scenario struct {
	name string
	// build makes the job, whose sources read in.
	build func(t *testing.T, in *input) *jobgraph.Graph
	// grows says that nothing bounds the state. drains says that time alone removes all of it.
	grows, drains bool
	noWatermarks  bool
	// result gets the changes of the materialized table "stored". It may be nil.
	result operators.InputPort
	// interval is that of checkpoints, and memory replaces diskMemory. Both may be 0.
	interval time.Duration
	memory   int64
}

// rig runs all operators of a job but its sinks on the test's goroutine, as one subtask. Unlike operatortest.Harness it
// takes whole jobs and real disks, and keeps no output, which would hide the size of the state on the heap.
type rig struct {
	scenario
	t     *testing.T
	in    input
	clock *timeservice.Manual
	tasks []*task
	work  []func() // of Task.Go
	store *disk.Store
	cold  *state.Cold // nil on the heap
	dir   string
	last  flow.CheckpointID

	emitted int // rows of all operators, if the scenario has a result
}

// task is one operator with its operators.Runtime.
type task struct {
	rig           *rig
	op            operators.Operator
	chain         *operators.Chain // of op alone
	ctx           *operators.Context
	inputs        []*task
	seen, emitted flow.Time // watermarks
	wake          flow.Time
}

func (k *task) Fail(err error)                 { k.rig.t.Fatalf("%s: %v", k.ctx.Name, err) }
func (k *task) WakeAt(t flow.Time)             { k.wake = min(k.wake, t) }
func (k *task) EmitWatermark(w flow.Watermark) { k.emitted = max(k.emitted, w.Time) }
func (k *task) Full() bool                     { return false }

func (k *task) Go(work func(stop <-chan struct{}), done func()) {
	k.rig.work = append(k.rig.work, func() {
		work(nil)
		done()
	})
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// start opens a scenario after some rounds, whose checkpoint is given unless there were none.
func start(t *testing.T, s scenario, backend string, rounds int, checkpoint []byte) *rig {
	r := &rig{scenario: s, t: t, clock: timeservice.NewManual(startTime + flow.Time(rounds)*roundTime)}
	r.in.to = int64(rounds) * rowsPerRound
	if backend != heap {
		var err error
		r.dir = filepath.Join(t.TempDir(), "state")
		r.store, err = disk.Open(r.dir, disk.MinBudget)
		r.must(err)
		r.store.Budget().SetLimit(cmp.Or(s.memory, diskMemory))
		r.cold, err = r.store.SubtaskOn(backend)
		r.must(err)
		r.cold.FileCost = 0 // no state is too small for an incremental checkpoint
	}
	t.Cleanup(r.close)
	r.wire(s.build(t, &r.in))
	for _, k := range slices.Backward(r.tasks) {
		if checkpoint != nil {
			f, err := state.OpenSnapshot("checkpoint", bytes.NewReader(checkpoint), int64(len(checkpoint)))
			r.must(err)
			k.ctx.RestoredWatermark = r.watermark()
			k.ctx.Restore = &state.Restore{Files: []*state.SnapshotFile{f}, Kept: true, Own: f, Watermark: r.watermark()}
		}
		r.must(k.chain.Open(func(operators.Step) *operators.Context { return k.ctx }))
		if head, ok := k.op.(operators.SourceHead); ok {
			r.must(head.Assign(theSplit, true))
		}
	}
	return r
}

// wire makes the operators, and attaches their inputs to their outputs.
func (r *rig) wire(g *jobgraph.Graph) {
	tasks := map[int]*task{}
	for _, n := range g.Nodes {
		if n.Kind == "sink" && n.UID != matview.StoreUID("stored") && n.UID != matview.StoreUID("totals") || n.Revision == jobgraph.Removed {
			continue
		}
		chain, err := operators.NewChain([]operators.Step{{UID: n.UID, Name: n.Name, New: n.New}}, nil)
		r.must(err)
		k := &task{rig: r, op: chain.Head(), chain: chain, seen: flow.MinTime, emitted: flow.MinTime, wake: flow.MaxTime}
		k.ctx = &operators.Context{
			UID: n.UID, Name: n.Name, Attempt: 1, Parallelism: 1, MaxParallelism: keyGroups, Groups: flow.KeyGroupRange{To: keyGroups},
			Clock: r.clock, RestoredWatermark: flow.MinTime, Cold: r.cold, Counters: &operators.Counters{}, Task: k,
			Log: slog.New(slog.DiscardHandler), Wake: func() {}, CheckpointInterval: r.interval,
		}
		if _, outputs := k.op.Ports(); r.result != nil && n.UID == matview.StoreUID("stored") {
			r.must(outputs[0].Attach(r.result))
		} else if r.result != nil {
			r.must(outputs[0].Attach(&operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) { r.emitted += b.RowCount() }}))
		}
		tasks[n.ID], r.tasks = k, append(r.tasks, k)
	}
	for _, e := range g.Edges {
		if from, to := tasks[e.From], tasks[e.To]; from != nil && to != nil && e.Revision != jobgraph.Removed {
			_, outputs := from.op.Ports()
			inputs, _ := to.op.Ports()
			r.must(outputs[e.Output].Attach(inputs[e.Input]))
			to.inputs = append(to.inputs, from)
		}
	}
}

func (r *rig) close() {
	for _, k := range r.tasks {
		r.must(k.op.Close())
	}
	if r.cold != nil {
		r.must(r.cold.Close())
		r.must(r.store.Close())
	}
	r.tasks, r.cold = nil, nil
}

// watermark is that of all sources.
func (r *rig) watermark() flow.Time {
	if r.noWatermarks {
		return flow.MinTime
	}
	return r.clock.Now() - 1
}

// round has the sources emit their next rows, and lets the time of those pass.
func (r *rig) round() {
	r.in = input{r.in.to, r.in.to + rowsPerRound}
	for _, k := range r.tasks {
		if head, ok := k.op.(operators.SourceHead); ok {
			head.Poll(2 * rowsPerRound)
			r.settle()
		}
	}
	r.pass(roundTime)
}

// pass advances the clock and the watermark.
func (r *rig) pass(d flow.Time) {
	r.clock.Set(r.clock.Now() + d)
	for _, k := range r.tasks {
		k.advance()
		for k.wake <= r.clock.Now() {
			for k.wake = flow.MaxTime; !k.chain.ProcessingTime(r.clock.Now()); {
				r.settle()
			}
			r.settle()
		}
	}
}

// advance gives an operator the watermark of its inputs.
func (k *task) advance() {
	if len(k.inputs) == 0 {
		k.emitted = k.rig.watermark()
		return
	}
	w := flow.Watermark{Time: flow.MaxTime}
	for _, in := range k.inputs {
		w.Time = min(w.Time, in.emitted)
	}
	if w.Time <= k.seen || k.rig.noWatermarks {
		return
	}
	k.seen = w.Time
	if h, ok := k.op.(operators.WatermarkHearer); ok {
		h.HearWatermark(w)
	} else {
		for !k.op.Watermark(w) {
			k.rig.settle()
		}
		k.emitted = w.Time
	}
	k.rig.settle()
}

// settle does what a subtask does between two calls of its operators.
func (r *rig) settle() {
	for len(r.work) > 0 {
		next := r.work[0]
		r.work = r.work[1:]
		next()
	}
	for _, k := range r.tasks {
		for head, ok := k.op.(operators.Iterator); ok && head.Ready(); {
			head.Work()
		}
	}
	if r.cold != nil {
		r.cold.MakeRoom()
	}
}

// checkpoint returns all files of a checkpoint as one. An incremental one has state as the disk has it, with all
// garbage.
func (r *rig) checkpoint(incremental bool) []byte { return r.checkpointSince(incremental, r.last+1) }

// checkpointSince returns the new file of a checkpoint that may build on an earlier one.
func (r *rig) checkpointSince(incremental bool, since flow.CheckpointID) []byte {
	r.last++
	for _, k := range r.tasks { // a barrier of this kind only makes operators emit what they hold back
		if op, ok := k.op.(operators.Deferrer); ok {
			op.EmitDeferred()
		}
		r.must(k.chain.Snapshot(new(state.Snapshot), flow.Barrier{Kind: flow.Commit}))
		r.settle()
	}
	snap := &state.Snapshot{Watermark: r.watermark()}
	shared := incremental && r.cold != nil && r.cold.Share(snap, r.last, since)
	for _, k := range r.tasks {
		r.must(k.op.Snapshot(snap, flow.Barrier{Checkpoint: r.last}))
		r.must(k.ctx.State().Snapshot(snap))
	}
	var file bytes.Buffer
	size, _, err := snap.WriteFile(&file)
	r.must(err)
	if shared && snap.Shared() {
		r.cold.Wrote(r.last, snap.Lineage(r.last.String(), size, 0))
	}
	return file.Bytes()
}

// files counts the files of the state.
func (r *rig) files() (n int64) {
	_ = filepath.WalkDir(r.dir, func(_ string, e fs.DirEntry, err error) error { // compactions delete files meanwhile
		if err == nil && !e.IsDir() {
			n++
		}
		return nil
	})
	return n
}
