package operators_test

import (
	"testing"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/state"
)

// offerCounter counts offers by key. It has no code for restores or snapshots.
type offerCounter struct {
	operators.Stateless
	in  operators.Input[offer]
	out operators.Output[[2]int64]
}

func (c *offerCounter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&c.in}, []operators.OutputPort{&c.out}
}

func (c *offerCounter) Open(ctx *operators.Context) error {
	key, next := mustKey[int64](), c.out.Next()
	rows, err := ctx.Rows("counts", state.KeyLayoutOf(key), state.FormOf(codec.MustFor[int64]()))
	c.in.Record = func(o *offer, t flow.Time) {
		n, _ := rows.Upsert(key.Hash(&o.Key), unsafe.Pointer(&o.Key))
		*(*int64)(n)++
		next(&[2]int64{o.Key, *(*int64)(n)}, t)
	}
	return err
}

// renaming opens the operator that it wraps with a Context of its own.
type renaming struct{ operators.Operator }

func (r renaming) Open(ctx *operators.Context) error {
	inner := *ctx
	inner.UID += "/inner"
	return r.Operator.Open(&inner)
}

func TestContextKeepsState(t *testing.T) {
	script := ot.Records(0, 1, offer{Key: 1}, offer{Key: 2}, offer{Key: 1}, offer{Key: 3}, offer{Key: 2})
	t.Run("rows", func(t *testing.T) {
		ot.Verify(t, ot.Case{New: func() operators.Operator { return new(offerCounter) }, Script: script, Routes: joinRoutes[:1]})
	})
	t.Run("wrapped operator", func(t *testing.T) {
		spec := operators.KeepFirstSpec[int64, offer]{Key: offerKey, KeyType: mustKey[int64]()}
		ot.Verify(t, ot.Case{New: func() operators.Operator { return renaming{operators.NewKeepFirst(spec)} }, Script: script, Routes: joinRoutes[:1]})
	})
}
