package opstate

import (
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// oneValue is an operator that keeps its last record under one key, and counts how often that is encoded.
type oneValue struct {
	operators.Stateless
	in      operators.Input[string]
	store   *keyed.Store
	encoded int
}

func (o *oneValue) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, nil
}

func (o *oneValue) Open(ctx *operators.Context) error {
	o.store = ctx.State()
	table, err := OpenTable(ctx, "value", Codec[string]{
		Name:   "text",
		Encode: func(buf []byte, v *string) []byte { o.encoded++; return rowdata.AppendText(buf, *v) },
		Decode: func(d *rowdata.Decoder, v *string) { *v = d.Text() },
	})
	o.in.Record = func(record *string, _ flow.Time) {
		v, _ := table.GetOrCreate("key")
		*v = *record
	}
	return err
}

func (o *oneValue) Snapshot(s *state.Snapshot, _ flow.Barrier) error { return o.store.Snapshot(s) }

func TestCheckpointsDoNotEncodeAnIdleValue(t *testing.T) {
	o := &oneValue{}
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return o }, Disk: true, Incremental: true, Memory: 1 << 20})
	h.Do(ot.Record(0, "value", 0))
	for i := range 6 {
		if i == 3 { // the first ones write the value, and hand it to the disk
			o.encoded = 0
		}
		h.Snapshot()
	}
	if o.encoded > 0 {
		t.Errorf("three checkpoints have encoded an unchanged value %d times", o.encoded)
	}
}
