package exec

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func TestUnnestOfEachCollection(t *testing.T) {
	type list = []types.Value
	text, number := types.Of(types.Varchar), types.Of(types.BigInt)
	numbers := types.Type{Kind: types.Array, Elem: &number}
	row := types.Type{Kind: types.Row, Fields: []types.Field{{Type: numbers}, {Type: types.Of(types.Double)}}}
	fields, one := []types.Type{numbers, row.Fields[1].Type}, list{list{int64(7)}, 0.5}
	for _, c := range []struct {
		of    types.Type
		added []types.Type
		value types.Value
		want  string
	}{
		{numbers, []types.Type{number}, list{nil, int64(-300)}, "[<nil> 1][-300 2]"},
		{numbers, []types.Type{number}, nil, "[<nil> <nil>]"},
		{types.Type{Kind: types.Array, Elem: &row}, fields, list{nil, one}, "[<nil> <nil> 1][[7] 0.5 2]"},
		{types.Type{Kind: types.Map, Key: &text, Elem: &row}, []types.Type{text, row},
			[]types.Entry{{Value: one}, {Key: "k"}}, "[<nil> [[7] 0.5] 1][k <nil> 2]"},
		{types.Type{Kind: types.Multiset, Elem: &row}, fields,
			[]types.Entry{{Value: int64(1)}, {Key: one, Value: int64(2)}}, "[<nil> <nil> 1][[7] 0.5 2][[7] 0.5 3]"},
		{types.Type{Kind: types.Multiset, Elem: &text}, []types.Type{text}, []types.Entry{{Key: "k", Value: int64(0)}}, "[<nil> <nil>]"},
	} {
		in, got := column.Builder{Types: []types.Type{c.of}}, ""
		in.Row(operators.Insert, c.value)
		o := NewUnnest(opspec.UnnestSpec{Types: in.Types, Of: c.of, Added: append(c.added, number), Outer: true, Ordinality: true}).(*unnest)
		err := o.out.Attach(&operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) {
			for i := range b.N {
				got += fmt.Sprint(b.Values(slices.Concat(in.Types, o.spec.Added), i)[1:])
			}
		}})
		if err = cmp.Or(err, o.Open(nil)); err != nil {
			t.Fatal(err)
		}
		if o.in.Record(&in.Batch, 0); got != c.want {
			t.Errorf("%s: got %s, want %s", c.of, got, c.want)
		}
	}
}
