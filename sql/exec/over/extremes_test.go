package over

import (
	"slices"
	"testing"

	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// resultsAfter inserts rows one at a time, and returns the final results.
func resultsAfter(t *testing.T, spec opspec.OverSpec, rows ...string) []string {
	var script []ot.Event
	for _, row := range rows {
		script = append(script, exectest.OneRow(0, row))
	}
	spec.Time = opspec.OnEveryChange
	out, _ := exectest.Play(t, overByRow(spec), script, len(script))
	return tableOf(t, out, nil)
}

func TestBothZerosHaveOneRank(t *testing.T) {
	ts := []types.Type{types.Of(types.Double)}
	for dense, last := range map[bool]string{false: "1 4", true: "1 2"} {
		rank := []opspec.Aggregate{orderedOf(NewRanking(ts, dense), 0)}
		spec := opspec.OverSpec{Types: ts, By: []rowdata.Order{{}}, Preceding: -1, Rows: true, Aggregates: rank}
		if got, want := resultsAfter(t, spec, "0", "-0", "1", "0"), []string{"-0 1", "0 1", "0 1", last}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRangeAtTheEndsOfBigint(t *testing.T) {
	const lowest, low, highest = "-9223372036854775808 1", "-9223372036854775807 2", "9223372036854775807 4"
	before := &opspec.Span{From: opspec.Edge{Offset: -3}, To: opspec.Edge{Offset: -1}}
	after := &opspec.Span{From: opspec.Edge{Offset: 1}, To: opspec.Edge{Offset: 3}}
	for _, c := range []struct {
		span *opspec.Span
		desc bool
		want []string
	}{
		{before, false, []string{low + " 1", lowest + " -", highest + " -"}},
		{after, false, []string{low + " -", lowest + " 2", highest + " -"}},
		{before, true, []string{low + " -", lowest + " 2", highest + " -"}},
		{after, true, []string{low + " 1", lowest + " -", highest + " -"}},
	} {
		spec := opspec.OverSpec{
			Types: []types.Type{types.Of(types.BigInt), exectest.Integer}, By: []rowdata.Order{{Desc: c.desc}}, Preceding: -1, Span: c.span,
			Aggregates: []opspec.Aggregate{aggregateOf("SUM", true)},
		}
		if got := resultsAfter(t, spec, lowest, low, highest); !slices.Equal(got, c.want) {
			t.Errorf("%+v, descending %v: got %q, want %q", *c.span, c.desc, got, c.want)
		}
	}
}
