package exec_test

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/changelog"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rank"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// A job may be restored with a time to live that it did not have, or without the one that it had. Its state then lives
// from the restore on, or for ever.
func TestTimeToLiveChangesAtARestore(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	count := exectest.AggregateOf(t, 1, aggregate.Call{Name: "COUNT", Args: ts[1:], Distinct: true})
	for name, with := range map[string]func(ttl flow.Time) operators.Operator{
		"group": func(ttl flow.Time) operators.Operator {
			return aggregation.NewGroup(opspec.GroupSpec{Types: ts, Keys: []int{0}, Aggregates: []opspec.Aggregate{count}, DueColumn: -1, TTL: ttl})
		},
		"distinct": func(ttl flow.Time) operators.Operator {
			return aggregation.NewSetOp(opspec.SetSpec{Types: ts, TTL: ttl})
		},
		"normalize": func(ttl flow.Time) operators.Operator {
			return changelog.NewNormalizer(opspec.NormalizeSpec{Types: ts, Key: []int{0}, TTL: ttl})
		},
		"last": func(ttl flow.Time) operators.Operator {
			return changelog.NewUpsertMaterializer(opspec.MaterializerSpec{Types: ts, Key: []int{0}, TTL: ttl})
		},
		"rank": func(ttl flow.Time) operators.Operator {
			return rank.NewTopN(opspec.RankSpec{
				Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 1}}, End: 1, Updating: true, DueColumn: -1, TTL: ttl,
			})
		},
	} {
		for _, ttls := range [][2]flow.Time{{0, 800}, {800, 0}} {
			t.Run(fmt.Sprint(name, ttls), func(t *testing.T) {
				setup := func(ttl flow.Time) ot.Setup {
					return ot.Setup{New: func() operators.Operator { return exectest.ByRow(with(ttl), ts, ts) }, Start: 10_000}
				}
				h := ot.Open(t, setup(ttls[0]))
				h.Do(exectest.Inserts("1 7", "2 7")...)
				h = exectest.Restart(t, h, setup(ttls[1]))
				known := func(row string) bool { // a repeated row changes no result
					h.Do(exectest.Inserts(row)...)
					return len(ot.Take[exectest.Change](h, 0)) == 0
				}
				h.Clock(10_700)
				if !known("1 7") {
					t.Error("a key was forgotten before its time")
				}
				h.Clock(11_000)
				if known("2 7") != (ttls[1] == 0) {
					t.Error("the key has not followed the new time to live")
				}
			})
		}
	}
}
