package aggregation

import (
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// In a busy group, a value that has not occurred for the time to live stays counted, and is counted again when it
// returns.
func TestDistinctValuesExpire(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Text}
	for _, retract := range []bool{false, true} {
		count := func(column int) opspec.Aggregate {
			return exectest.AggregateOf(t, column, aggregate.Call{Name: "COUNT", Args: ts[column : column+1], Distinct: true, Retract: retract})
		}
		spec := opspec.GroupSpec{
			Types: ts, Keys: []int{0}, Aggregates: []opspec.Aggregate{count(1), count(2)}, DueColumn: -1, TTL: 800, Updating: retract,
		}
		result := []types.Type{exectest.Integer, exectest.Integer, exectest.Integer}
		exectest.VerifyByKey(t, func() operators.Operator { return NewGroup(spec) }, ts, result, ot.Script(
			exectest.Inserts("1 1 a", "1 2 b", "1 3 c", "1 - -"), ot.Clock(10_500), exectest.Inserts("1 1 a"), ot.Clock(10_790),
			exectest.Inserts("1 3 c"),
			ot.Clock(11_000), exectest.Inserts("1 1 a", "1 3 c", "1 2 b", "1 2 b", "1 - -"),
		), map[string]int{"1 4 4": 1})
	}
}

// The result of MAX outlives its time to live. Other values expire, and do not return when it is retracted.
func TestExtremeValuesExpire(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	maximum := exectest.AggregateOf(t, 1, aggregate.Call{Name: "MAX", Args: ts[1:], Retract: true})
	spec := opspec.GroupSpec{Types: ts, Keys: []int{0}, Aggregates: []opspec.Aggregate{maximum}, DueColumn: -1, TTL: 800, Updating: true}
	exectest.VerifyByKey(t, func() operators.Operator { return NewGroup(spec) }, ts, ts, ot.Script(
		exectest.Inserts("1 9", "1 8", "2 9", "2 8"), ot.Clock(10_500), exectest.Inserts("1 5", "2 5"), ot.Clock(11_000),
		exectest.Inserts("1 1", "2 1"), exectest.Retraction("2 9"),
	), map[string]int{"1 9": 1, "2 5": 1})
}

// The retraction of an expired value does not cancel a later row with that value.
func TestExpiredExtremeValueIsRetracted(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	maximum := exectest.AggregateOf(t, 1, aggregate.Call{Name: "MAX", Args: ts[1:], Retract: true})
	spec := opspec.GroupSpec{Types: ts, Keys: []int{0}, Aggregates: []opspec.Aggregate{maximum}, DueColumn: -1, TTL: 800, Updating: true}
	for _, spec.MiniBatch = range []bool{false, true} {
		exectest.VerifyByKey(t, func() operators.Operator { return NewGroup(spec) }, ts, ts, ot.Script(
			exectest.Inserts("1 9", "1 8", "2 9"), ot.Clock(10_500), exectest.Inserts("1 5", "2 5"), ot.Clock(11_000),
			exectest.Retraction("1 8"), exectest.Inserts("1 8"), exectest.Retraction("1 9"),
			// Nothing has expired for this key, so the first retraction has overtaken its row.
			exectest.Retraction("2 8"), exectest.Inserts("2 8"), exectest.Retraction("2 9"),
		), map[string]int{"1 8": 1, "2 5": 1})
	}
}

// A group that has had a row while the job had no time to live is not as old as its last row before that.
func TestATimeToLiveIsRemovedAndAddedAgain(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	spec := opspec.GroupSpec{Types: ts, Keys: []int{0}, Aggregates: []opspec.Aggregate{exectest.SumOf(1, false)}, DueColumn: -1}
	s := ot.Setup{New: func() operators.Operator { return exectest.ByRow(NewGroup(spec), ts, ts) }, Start: 10_000}
	var out []exectest.Change
	for _, spec.TTL = range []flow.Time{800, 0, 800} {
		h := ot.Open(t, s)
		h.Do(ot.Clock(s.Start+1), ot.Record(0, exectest.Inserted("1 1"), 0))
		s.Restore, s.Start = []*ot.Snapshot{h.Snapshot()}, s.Start+600
		out = ot.Take[exectest.Change](h, 0)
	}
	if got := out[len(out)-1].Row; got != "1 3" {
		t.Errorf("the result is %s", got)
	}
}
