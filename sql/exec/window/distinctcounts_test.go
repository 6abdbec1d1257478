package window

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func distinctCount(name string, args ...int) opspec.Aggregate {
	return opspec.Aggregate{Args: args, Filter: -1, Type: exectest.Integer, Name: name}
}

// The counts are those of a set for each window, with late rows, gaps in time, and a restore or rescale at any point.
func TestPaneCounts(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer, exectest.Datetime}
	windows := []opspec.WindowSpec{{Kind: opspec.Hop, Size: 30, Step: 10}, {Kind: opspec.Cumulate, Size: 40, Step: 10, Offset: 3}}
	for _, window := range windows {
		t.Run(window.Kind.String(), func(t *testing.T) {
			type group struct{ key, start, end int64 }
			rng, watermark := rand.New(rand.NewPCG(1, 1)), int64(-1000)
			var script []ot.Event
			sets, sums := map[group]map[int]bool{}, map[group]int{}
			for _, now := range []int64{0, 10, 15, 40, 50, 200, 209} {
				for range 25 {
					key, n, ms := rng.Int64N(3), rng.IntN(6), now+rng.Int64N(150)-60
					script = append(script, ot.Record(0, exectest.Inserted(fmt.Sprint(key, n, ms)), 0))
					window.EachWindow(ms, func(start, end int64) {
						g := group{key, start, end}
						if end-1 > watermark {
							if sets[g] == nil {
								sets[g] = map[int]bool{}
							}
							sets[g][n] = true
							sums[g] = sums[g] + n
						}
					})
				}
				watermark = now
				script = append(script, ot.Watermark(0, flow.Time(now)))
			}
			want := map[string]int{}
			for g, set := range sets {
				want[fmt.Sprint(g.key, g.start, g.end, g.end-1, len(set), sums[g])] = 1
			}
			window.Rowtime = 2
			spec := opspec.PaneSpec{
				Types: ts, Keys: []int{0}, Window: window, Counts: []opspec.Aggregate{distinctCount("n", 1)},
				Aggregates: []opspec.Aggregate{exectest.SumOf(1, false)},
			}
			result := []types.Type{exectest.Text, exectest.Datetime, exectest.Datetime, exectest.Datetime, exectest.Integer, exectest.Integer}
			op := func() operators.Operator {
				return exectest.ByRow(NewAggregate(spec), result, ts)
			}
			exectest.Check(t, ot.Verify(t, ot.Case{New: op, Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true})[0], want)
		})
	}
}

// A changed query finds the counts that it still has, by name.
func TestPaneCountsOfAChangedQuery(t *testing.T) {
	counts := func(names ...string) *distinctCounts {
		spec := &opspec.PaneSpec{Types: []types.Type{exectest.Integer}}
		for _, name := range names {
			spec.Counts = append(spec.Counts, distinctCount(name, 0))
		}
		return new(newDistinctCounts(spec))
	}
	var stored keyPanes
	old := counts("one", "two")
	if _, err := old.coverages(&stored)[1].Read([]byte("\x01\x01a\x14\x06\x01\x01b\x00\x06\x00")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		from  *keyPanes
		names []string
		want  string
	}{{&stored, []string{"two", "three"}, "[2 0]"}, {&stored, nil, "[]"}, {&keyPanes{}, []string{"two"}, "[0]"}} {
		var v keyPanes
		d, now := rowdata.Decoder{Buf: rowdata.AppendInt(old.encode(nil, c.from), 42)}, counts(c.names...)
		now.decode(&d, &v)
		if got := fmt.Sprint(now.closeWindow(nil, &v, 10)); got != c.want || d.Int() != 42 {
			t.Errorf("%v: counts %s, want %s; or what follows them is misread", c.names, got, c.want)
		}
	}
}
