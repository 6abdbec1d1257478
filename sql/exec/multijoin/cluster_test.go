package multijoin

import (
	"bytes"
	"cmp"
	"log/slog"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/timeservice"
)

const keyGroups = 8

// cluster runs the subtasks of a join in the engine's TaskRunner, on one goroutine. A seed chooses which subtask takes which
// lane next.
type cluster struct {
	t        testing.TB
	random   *rand.Rand
	spec     opspec.MultiJoinSpec
	clock    *timeservice.Manual
	subtasks []*subtask
	// emitted is called for each element of the output. For a batch it is called with each exectest.Change.
	emitted func(subtask int, element any)
	// output, if it is set, gets the output instead.
	output operators.Shipper
	// predecessor may be nil.
	predecessor *opspec.Predecessor
}

func (c *cluster) uid() string {
	if c.predecessor != nil {
		return "edited"
	}
	return "join"
}

// subtask is the operators.Host of one runner.
type subtask struct {
	*cluster
	index     int
	op        *operator
	runner    *operators.TaskRunner
	lanes     [][]flow.Element // one for each input, and then one for each subtask
	held      []bool
	paused    int
	wake      flow.Time
	full      bool
	drained   bool
	aborts    []flow.CheckpointID // not yet delivered
	snapshots map[flow.CheckpointID][]byte
}

func (s *subtask) Fail(err error)                   { s.t.Fatal(err) }
func (s *subtask) WakeAt(t flow.Time)               { s.wake = min(s.wake, t) }
func (s *subtask) EmitWatermark(flow.Watermark)     {}
func (s *subtask) Go(func(<-chan struct{}), func()) {}
func (s *subtask) Full() bool                       { return s.full }
func (s *subtask) Hold(lane int)                    { s.held[lane] = true }
func (s *subtask) Release()                         { clear(s.held) }
func (s *subtask) PauseLanes(n int)                 { s.paused = n }
func (s *subtask) Decline(flow.Barrier, string)     {}
func (s *subtask) Drained()                         { s.drained = true }
func (s *subtask) Closed()                          {}
func (s *subtask) Recycle(*flow.Frame)              {}

func (s *subtask) Acknowledge(b flow.Barrier, snapshot *state.Snapshot, _ *operators.Positions) {
	var file bytes.Buffer
	if _, _, err := snapshot.WriteFile(&file); err != nil {
		s.t.Fatal(err)
	}
	s.snapshots[b.Checkpoint] = file.Bytes()
}

// output is the Shipper of the join's results.
type output struct{ *subtask }

func (output) Empty(int) flow.Batch { return nil }

func (o output) Ship(_ int, e flow.Element) {
	batches, ok := e.(*flow.Records[column.Batch])
	if !ok {
		o.emitted(o.index, e)
		return
	}
	for i := range batches.Values {
		for _, c := range exectest.ChangesOf(&batches.Values[i], resultTypes(o.spec)) {
			o.emitted(o.index, c)
		}
	}
	for _, mark := range batches.Watermarks() {
		o.emitted(o.index, flow.Watermark{Time: mark.Time})
	}
}

func resultTypes(spec opspec.MultiJoinSpec) (all []types.Type) {
	for _, in := range spec.Inputs {
		all = append(all, in.Types...)
	}
	return all
}

// feedback is the FeedbackShipper. Every other subtask is on another node, and gets its messages through their codec.
type feedback struct{ *subtask }

func (feedback) Empty(int) flow.Batch { return nil }
func (feedback) Full() bool           { return false }

func (f feedback) Ship(to int, e flow.Element) {
	if batch, ok := e.(flow.Batch); ok && to%2 != f.index%2 {
		c := Feedback(0).Record.Batches
		data, err := c.Append(nil, batch)
		if err == nil {
			batch, err = c.Decode(data, nil)
		}
		if err != nil {
			f.t.Fatal(err)
		}
		e = batch
	}
	lane := &f.subtasks[to].lanes[len(f.spec.Inputs)+f.index]
	*lane = append(*lane, e)
}

// start replaces the subtasks by new ones, which restore the snapshots. With onDisk, they have no memory for state.
func (c *cluster) start(parallelism int, snapshots [][]byte, onDisk bool) {
	c.subtasks = nil
	for i := range parallelism {
		lanes := len(c.spec.Inputs) + parallelism
		s := &subtask{
			cluster: c, index: i, op: New(c.spec).(*operator), lanes: make([][]flow.Element, lanes), held: make([]bool, lanes),
			wake: flow.MaxTime, snapshots: map[flow.CheckpointID][]byte{},
		}
		if c.predecessor != nil {
			Inheriting(s.op, *c.predecessor)
		}
		exit := operators.Exit{Spec: operators.PartitionSpec{Strategy: operators.Forward, Channels: 1, MaxParallelism: keyGroups}}
		spec := operators.TaskSpec{
			Steps: []operators.Step{{UID: c.uid(), Name: "join", New: func() operators.Operator { return s.op }, Exits: []operators.Exit{exit}}},
			Ships: []operators.Shipper{cmp.Or[operators.Shipper](c.output, output{s})}, Feedback: feedback{s}, Counters: []*operators.Counters{{}},
			Context: operators.Context{
				Attempt: 1, Subtask: i, Parallelism: parallelism, MaxParallelism: keyGroups, Groups: flow.Range(i, parallelism, keyGroups),
				Clock: c.clock, Log: slog.New(slog.DiscardHandler),
			},
		}
		for lane := range lanes {
			spec.Lanes = append(spec.Lanes, min(lane, len(c.spec.Inputs)))
		}
		if onDisk {
			spec.Context.Cold = disk.InMemory(state.NewBudget(1))
		}
		if snapshots != nil {
			spec.Context.Restore = &state.Restore{Files: c.open(snapshots)}
		}
		var err error
		if s.runner, err = operators.NewTaskRunner(spec, s); err != nil {
			c.t.Fatal(err)
		}
		c.subtasks = append(c.subtasks, s)
	}
}

func (c *cluster) open(snapshots [][]byte) (files []*state.SnapshotFile) {
	for _, data := range snapshots {
		f, err := state.OpenSnapshot("snapshot", bytes.NewReader(data), int64(len(data)))
		if err != nil {
			c.t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

// subtaskOf returns where a hash exchange sends a row.
func (c *cluster) subtaskOf(row exectest.Change, ts []types.Type, key []int) int {
	packed := rowdata.Project(rowdata.FormOf(ts...), key).Append(nil, exectest.BatchOf(ts, row), key, 0)
	return flow.SubtaskOf(flow.KeyGroup(flow.HashBytes(packed), keyGroups), len(c.subtasks), keyGroups)
}

// send puts changes of an input into the lanes of their keys.
func (c *cluster) send(input int, changes ...exectest.Change) {
	in, bySubtask := c.spec.Inputs[input], make([][]exectest.Change, len(c.subtasks))
	for _, change := range changes {
		i := c.subtaskOf(change, in.Types, in.Keys)
		bySubtask[i] = append(bySubtask[i], change)
	}
	for i, s := range c.subtasks {
		if bySubtask[i] != nil {
			frame := new(flow.Records[column.Batch])
			frame.Append(exectest.BatchOf(in.Types, bySubtask[i]...), flow.MinTime)
			s.lanes[input] = append(s.lanes[input], frame)
		}
	}
}

// broadcast puts an element into all lanes of all inputs.
func (c *cluster) broadcast(e flow.Element) {
	for _, s := range c.subtasks {
		for input := range c.spec.Inputs {
			s.lanes[input] = append(s.lanes[input], e)
		}
	}
}

// actions lists what a subtask could do next.
func (s *subtask) actions() (all []func()) {
	if s.runner.Pending() {
		return []func(){s.runner.Resume}
	}
	if len(s.aborts) > 0 {
		all = append(all, func() { s.runner.Abort(s.aborts[0]); s.aborts = s.aborts[1:] })
	}
	if s.wake <= s.clock.Now().Add(flow.Duration(maxPause)) { // later alarms are those of a time to live
		all = append(all, func() {
			s.clock.Set(max(s.clock.Now(), s.wake))
			s.wake = flow.MaxTime
			s.runner.ProcessingTime(s.clock.Now())
		})
	}
	if s.runner.CanIterate() {
		all = append(all, s.runner.Iterate)
	}
	for i, lane := range s.lanes {
		if len(lane) > 0 && !s.held[i] && i >= s.paused {
			all = append(all, func() {
				s.lanes[i] = lane[1:]
				s.runner.Frame(&flow.Frame{Lane: i, Element: lane[0], Origin: s})
			})
		}
	}
	return all
}

// step does one random action, and reports whether there was any.
func (c *cluster) step() bool {
	first := c.random.IntN(len(c.subtasks))
	for i := range c.subtasks {
		s := c.subtasks[(first+i)%len(c.subtasks)]
		if actions := s.actions(); actions != nil {
			s.full = c.random.IntN(10) == 0
			actions[c.random.IntN(len(actions))]()
			s.runner.Idle()
			return true
		}
	}
	return false
}

// settle runs until nothing is left to do.
func (c *cluster) settle() {
	for c.step() {
	}
}

// checkpoint runs until all subtasks have a snapshot for a barrier that has been sent, and returns the snapshots.
func (c *cluster) checkpoint(id flow.CheckpointID) (snapshots [][]byte) {
	for _, s := range c.subtasks {
		for s.snapshots[id] == nil {
			if !c.step() {
				c.t.Fatalf("checkpoint %d is stuck", id)
			}
		}
		snapshots = append(snapshots, s.snapshots[id])
	}
	return snapshots
}
