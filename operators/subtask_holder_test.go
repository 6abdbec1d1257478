package operators_test

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
)

// holder is far ahead of its input, and emits the watermarks that it has heard when it finishes.
type holder struct {
	operators.Stateless
	in    operators.Input[flow.Time]
	out   operators.Output[flow.Time]
	ctx   *operators.Context
	heard []flow.Time
}

func (h *holder) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&h.in}, []operators.OutputPort{&h.out}
}

func (h *holder) Open(ctx *operators.Context) error {
	h.ctx, h.in.Record = ctx, h.out.Next()
	return nil
}

func (h *holder) OwnsWatermarks()  {}
func (h *holder) HoldsWatermarks() {}

func (h *holder) HearWatermark(w flow.Watermark) {
	if w.Time < flow.MaxTime {
		h.heard = append(h.heard, w.Time)
		h.ctx.Task.EmitWatermark(flow.Watermark{Time: 1000})
	}
}

func (h *holder) Finish() bool {
	for _, t := range h.heard {
		h.out.Emit(&t, 2000)
	}
	return true
}

func TestWatermarkHolderHearsItsInputAfterARestoreAndFinishesBeforeMaxTime(t *testing.T) {
	setup := operatortest.Setup{New: func() operators.Operator { return new(holder) }}
	first := operatortest.Open(t, setup)
	first.Watermark(0, 1)
	setup.Restore = []*operatortest.Snapshot{first.Snapshot()}
	second := operatortest.Open(t, setup)
	second.Watermark(0, 2)
	second.End()
	got := slices.DeleteFunc(second.TakeAll(0), func(o operatortest.Output) bool { return o.Time == 1000 })
	if len(got) != 3 || got[1].Value == nil || got[2].Time != flow.MaxTime { // the harness repeats the first watermark
		t.Errorf("got %v, want two records and then the last watermark", got)
	}
}
