package remote

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// stalled is the Runtime of an operator whose calls stay in flight once hang is set.
type stalled struct {
	operators.Runtime
	hang bool
}

func (s *stalled) Go(work func(stop <-chan struct{}), done func()) {
	if !s.hang {
		s.Runtime.Go(work, done)
	}
}

// queueOperator is an operator that embeds a Queue.
type queueOperator interface {
	operators.Operator
	operators.WatermarkOwner
	operators.WatermarkHearer
	operators.Blocker
}

// stalling runs an operator with a stalled Runtime.
type stalling struct {
	queueOperator
	task *stalled
}

func (s stalling) Open(ctx *operators.Context) error {
	s.task.Runtime, ctx.Task = ctx.Task, s.task
	return s.queueOperator.Open(ctx)
}

var rowTypes = []types.Type{types.Of(types.BigInt), types.Of(types.BigInt)}

// countAndRemind emits (key, count) for each row (key, time), and (key, -time) when the watermark has reached that time.
func countAndRemind(c *opspec.ProcessCall) (*opspec.ProcessReply, error) {
	out, r := column.Builder{Types: rowTypes}, &opspec.ProcessReply{Watermark: flow.MinTime, States: slices.Clone(c.States)}
	for _, t := range c.Timers {
		out.Row(operators.Insert, c.Keys.Columns[0].Ints[t.Key], -int64(t.Time))
	}
	for i := 0; c.Rows != nil && i < c.Rows.N; i++ {
		k := c.RowKeys[i]
		n, _ := strconv.Atoi(r.States[k])
		r.States[k] = strconv.Itoa(n + 1)
		out.Row(operators.Insert, c.Keys.Columns[0].Ints[k], int64(n+1))
		r.Timers = append(r.Timers, opspec.ProcessTimer{Key: int(k), Time: flow.Time(c.Rows.Columns[1].Ints[i])})
	}
	for k := range r.States {
		r.Changed = append(r.Changed, int64(k))
	}
	r.Rows = out.Take()
	return r, nil
}

func newQueueOperator(kind string) queueOperator {
	if kind == "calc" {
		calc := opspec.CalcSpec{Types: rowTypes, Filters: []func(*opspec.Runtime) opspec.Filter{exectest.LessFilter(0, 1)}}
		return NewCalc(CalcSpec{Calc: calc, Input: rowTypes}).(queueOperator)
	}
	return NewProcess(opspec.ProcessSpec{
		Input: rowTypes, Output: rowTypes, Keys: []int{0}, Keyed: true,
		Open: func(*operators.Context) func(*opspec.ProcessCall) (*opspec.ProcessReply, error) {
			return countAndRemind
		},
	}).(queueOperator)
}

// feed gives each subtask the rows of its keys: three for each step, and a watermark after every second step.
func feed(hs []*ot.Harness, from, to int) {
	route := exec.Route{Form: rowdata.FormOf(rowTypes[0]), Columns: []int{0}}
	for step := from; step < to; step++ {
		for i, h := range hs {
			b := column.Builder{Types: rowTypes}
			for n := 3 * step; n < 3*step+3; n++ {
				b.Row(operators.Insert, int64(n%5), int64(n+1))
			}
			own := flow.Range(i, len(hs), flow.DefaultMaxParallelism)
			owned := route.Select(&b.Batch, func(hash uint64) bool { return own.Contains(flow.KeyGroup(hash, flow.DefaultMaxParallelism)) })
			ot.Push(h, 0, *owned.(*column.Batch), flow.MinTime)
			if step%2 == 1 {
				h.Watermark(0, flow.Time(3*step))
			}
		}
	}
}

func takeRows(hs ...*ot.Harness) (rows []string) {
	for _, h := range hs {
		for _, b := range ot.Take[column.Batch](h, 0) {
			for _, i := range b.Selected() {
				rows = append(rows, fmt.Sprint(b.Values(rowTypes, int(i))))
			}
		}
	}
	return rows
}

// A checkpoint completes while a call hangs, with rows or with timers. Each result comes once after a restore, at any parallelism.
func TestCheckpointDuringCall(t *testing.T) {
	const steps = 8
	for kind, results := range map[string]int{"calc": 3 * steps, "process": 2 * 3 * steps} {
		fresh := func() operators.Operator { return newQueueOperator(kind) }
		plain := ot.Open(t, ot.Setup{New: fresh})
		feed([]*ot.Harness{plain}, 0, steps)
		plain.End()
		want := slices.Sorted(slices.Values(takeRows(plain)))
		if len(want) != results {
			t.Fatalf("%s: %d results, want %d: %v", kind, len(want), results, want)
		}
		for cut := range steps - 2 {
			for _, parallelism := range []int{1, 2} {
				task := &stalled{}
				first := ot.Open(t, ot.Setup{New: func() operators.Operator { return stalling{newQueueOperator(kind), task} }})
				feed([]*ot.Harness{first}, 0, cut)
				task.hang = true
				if cut%2 == 1 {
					first.Watermark(0, flow.Time(3*cut-1)) // timers are in flight
				}
				feed([]*ot.Harness{first}, cut, cut+2)
				setup := ot.Setup{New: fresh, Parallelism: parallelism, Kept: parallelism == 1, Disk: cut%3 == 0}
				setup.Restore = []*ot.Snapshot{first.Snapshot()}
				var next []*ot.Harness
				for setup.Subtask = range parallelism {
					next = append(next, ot.Open(t, setup))
				}
				feed(next, cut+2, steps)
				for _, h := range next {
					h.End()
				}
				if got := slices.Sorted(slices.Values(takeRows(append(next, first)...))); !slices.Equal(got, want) {
					t.Errorf("%s, cut at %d, parallelism %d:\ngot  %v\nwant %v", kind, cut, parallelism, got, want)
				}
			}
		}
	}
}
