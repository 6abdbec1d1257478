package clockfilter

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

var (
	columnTypes = []types.Type{exectest.Integer, exectest.Datetime}
	zone        = time.FixedZone("", 5*3600+1800)
)

func bind(t *testing.T, condition string) expr.Expr {
	parsed, err := parser.Expr(condition)
	if err != nil {
		t.Fatal(err)
	}
	x, err := expr.BindCondition(parsed, &expr.Scope{
		Columns: []expr.Name{{Column: "k", Type: columnTypes[0]}, {Column: "ts", Type: columnTypes[1]}}, Env: &expr.Env{Zone: zone},
	})
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func operatorOf(t *testing.T, condition string, updating bool) func() operators.Operator {
	byTrend := map[expr.Trend][]expr.Expr{}
	for _, x := range expr.ClockConjuncts(bind(t, condition)) {
		byTrend[expr.TrendOf(x)] = append(byTrend[expr.TrendOf(x)], expr.AtTime(x, &expr.Column{Index: 2, T: exectest.Integer}))
	}
	if byTrend[expr.Unknown] != nil || byTrend[expr.Steady] != nil {
		t.Fatalf("%s has the parts %v", condition, byTrend)
	}
	compile := func(all []expr.Expr) func(*opspec.Runtime) opspec.Filter {
		if all == nil {
			return nil
		}
		return func(*opspec.Runtime) opspec.Filter {
			return expr.CompileFilter(expr.And(all...), &expr.Env{Zone: zone})
		}
	}
	return func() operators.Operator {
		return New(opspec.ClockFilterSpec{
			Types: columnTypes, Key: []int{0}, Updating: updating, Enter: compile(byTrend[expr.Rising]), Stay: compile(byTrend[expr.Falling]),
		})
	}
}

// At every moment the result must be what the condition selects of all rows then.
func TestResultFollowsTheClock(t *testing.T) {
	const second, hour = 1000, 3600_000
	for condition, step := range map[string]int{
		"ts > NOW() - INTERVAL '8' SECOND":                          second,
		"ts <= LOCALTIMESTAMP":                                      second,
		"ts IS NULL OR NOT ts < NOW()":                              second,
		"TIMESTAMPDIFF(SECOND, ts, LOCALTIMESTAMP) BETWEEN 2 AND 5": second,
		"NOW() BETWEEN ts AND TIMESTAMPADD(MINUTE, 90, ts)":         hour,
		"CAST(ts AS DATE) = CURRENT_DATE":                           12 * hour,
		"ts >= FLOOR(LOCALTIMESTAMP TO HOUR)":                       hour,
		"UNIX_TIMESTAMP() / 2 - k < 900000010":                      second,
	} {
		for seed := range uint64(4) {
			t.Run(fmt.Sprint(condition, " ", seed), func(t *testing.T) { followClock(t, condition, step, seed) })
		}
	}
}

func followClock(t *testing.T, condition string, step int, seed uint64) {
	rng, updating, now := rand.New(rand.NewPCG(seed, 1)), seed%2 == 1, flow.Time(1_800_000_000_000)
	op := operatorOf(t, condition, updating)
	setup := ot.Setup{New: func() operators.Operator { return exectest.ByRow(op(), columnTypes, columnTypes) }, Start: now}
	h := ot.Open(t, setup)
	selects := expr.CompileFilter(bind(t, condition), &expr.Env{Zone: zone, Now: func() time.Time { return now.Std() }})
	var rows []string
	got := map[string]int{}
	for range 300 {
		switch choice := rng.IntN(10); {
		case choice < 4:
			row := fmt.Sprint(rng.IntN(20), " ", int(now)+5*3600_000+1800_000+(rng.IntN(24)-12)*step)
			if choice == 0 && len(rows) > 0 {
				row = rows[len(rows)-1]
			} else if rng.IntN(20) == 0 {
				row = "3 -"
			}
			rows = append(rows, row)
			h.Do(exectest.Inserts(row)...)
		case choice < 6 && updating && len(rows) > 0:
			at := max(0, len(rows)-1-rng.IntN(8))
			h.Do(exectest.Retraction(rows[at]))
			rows = slices.Delete(rows, at, at+1)
		case choice < 9: // often to the very millisecond of a change, or the previous millisecond
			now += flow.Time([]int{step - 1, 1, step, rng.IntN(3) * step}[rng.IntN(4)])
			h.Clock(now)
		}
		for _, c := range ot.Take[exectest.Change](h, 0) {
			if c.Op.Retracts() {
				got[c.Row] -= 2
			}
			got[c.Row]++
			if got[c.Row] < 0 {
				t.Fatalf("%v retracts a row that is not there", c)
			}
		}
		want := map[string]int{}
		for _, row := range rows {
			want[row] += len(selects(exectest.BatchOf(columnTypes, exectest.Inserted(row)), []int32{0}))
		}
		for _, counts := range []map[string]int{got, want} {
			maps.DeleteFunc(counts, func(_ string, n int) bool { return n == 0 })
		}
		if !maps.Equal(got, want) {
			t.Fatalf("at %d the result is %v, want %v", now, got, want)
		}
		if rng.IntN(20) == 0 {
			setup.Start = now
			h = exectest.Restart(t, h, setup)
		}
	}
}

func TestRestoresAndRescales(t *testing.T) {
	const local = 5*3600_000 + 1800_000 // of the epoch
	row := func(k, at int) string { return fmt.Sprint(k, " ", local+at) }
	exectest.VerifyByKey(t, operatorOf(t, "NOW() BETWEEN ts AND ts + INTERVAL '2' SECOND", true), columnTypes, columnTypes, ot.Script(
		exectest.Inserts(row(1, 9_000), row(2, 12_000), row(2, 12_000), row(3, 5_000), row(4, 12_500), row(5, 20_000)),
		ot.Clock(12_000), exectest.Retraction(row(1, 9_000)), exectest.Retraction(row(4, 12_500)), ot.Clock(13_000),
	), map[string]int{row(2, 12_000): 2})
}

func TestConditionsThatMayChangeRepeatedly(t *testing.T) {
	for _, condition := range []string{
		"CAST(ts AS TIME) < CURRENT_TIME", "k < HOUR(NOW())", "ts <> NOW()", "ts > NOW() OR ts < NOW() - INTERVAL '1' DAY",
		"k < UNIX_TIMESTAMP() * k", "k < UNIX_TIMESTAMP() * -1", "k < MOD(UNIX_TIMESTAMP(), 60)", "CAST(NOW() AS STRING) > '3'",
		"ts NOT BETWEEN NOW() AND NOW() + INTERVAL '1' DAY", "CAST(NOW() AS TIME) > CAST(ts AS TIME)",
	} {
		if trend := expr.TrendOf(expr.And(expr.ClockConjuncts(bind(t, condition))...)); trend != expr.Unknown {
			t.Errorf("%s has the trend %d", condition, trend)
		}
	}
}
