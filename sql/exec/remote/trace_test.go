package remote

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
)

// withheld is a Runtime whose calls begin only with release, so that rows queue up.
type withheld struct {
	operators.Runtime
	queueOperator
	hold    bool
	release func()
}

func (w *withheld) Go(work func(stop <-chan struct{}), done func()) {
	w.release = func() { w.Runtime.Go(work, done) }
	if !w.hold {
		w.release()
	}
}

func (w *withheld) Open(ctx *operators.Context) error {
	w.Runtime, ctx.Task = ctx.Task, w
	return w.queueOperator.Open(ctx)
}

func (w *withheld) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	w.queueOperator.(operators.Traceable).Trace(t, input, v, at)
}

func (*withheld) OutputText(v any) string { return exec.RowsText([]string{"k", "v"}, rowTypes)(v) }

// The trace of a row in the middle of the queue continues with its own result only.
func TestTraceOfAQueuedRow(t *testing.T) {
	for kind, want := range map[string]string{"calc": `{"k":4,"v":100}`, "process": `{"k":4,"v":1}`} {
		var got []string
		op, id := &withheld{queueOperator: newQueueOperator(kind)}, uint64(0)
		h := ot.Open(t, ot.Setup{New: func() operators.Operator { return op }, Tracer: &operators.Tracer{
			Wall: func() int64 { return 1 }, Random: func() uint64 { id++; return id },
			Report: func(s flow.Span) { got = append(got, string(s.Outcome)+s.Out) },
		}})
		op.hold = true
		for k := range int64(7) {
			if k == 4 {
				h.Trace(0)
			}
			b := column.Builder{Types: rowTypes}
			b.Row(operators.Insert, k, int64(100))
			ot.Push(h, 0, b.Take(), flow.MinTime)
		}
		op.hold = false
		op.release()
		h.Watermark(0, 1)
		rows := 0
		for _, b := range ot.Take[column.Batch](h, 0) {
			rows += b.N
		}
		if rows != 7 || !slices.Equal(got, []string{"waiting", "emitted" + want}) {
			t.Errorf("%s: rows %v, spans %q", kind, rows, got)
		}
	}
}
