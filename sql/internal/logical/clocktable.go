package logical

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/types"
)

// This file maintains expressions such as current_date under Settings.JoinsClock. They read the time from a table with one row, so when
// that row is replaced, an ordinary join retracts all results and computes them again.
//
// The source of that table, exec.ClockTable, looks at the time once a minute. So only expressions that are constant
// within each minute can use it (postgres.TruncatesClock).
//
// Replacing the row is expensive, so it is replaced only when a watched expression changes. Those are the largest parts
// of the query's expressions that depend on the time alone. For date_trunc('day', now()), the row is replaced once a
// day.
//
// A result column such as now() - placed changes all the time. It keeps reading the real clock, so that a new row never has a negative age,
// and the join only computes it again each minute (expr.Ticking). A column that depends on the clock alone, such as now() AS loaded, is a
// stamp: it tells when its row was computed, and is left as it is unless the query combines it with the values of a row.

var clockField = Field{Name: "$clock", Type: types.Type{Kind: types.BigInt, NotNull: true}}

// JoinsClock reports whether Settings.JoinsClock applies.
func (p *Planner) JoinsClock() bool { return p.Settings.JoinsClock && !p.Settings.Batch }

// joinClock joins in with the clock table, which adds a column with the time. It returns that join, and the expressions
// rewritten to read the column wherever that gives the same value as the clock. If no expression can be rewritten, it
// returns its arguments. areColumns says that the expressions are those of a projection.
func (p *Planner) joinClock(in *Node, all []Bound, areColumns bool) (*Node, []Bound) {
	if !p.JoinsClock() || slices.ContainsFunc(in.Columns, func(f Field) bool { return f.Time != NoTime }) { // a join ends time attributes
		return in, all
	}
	fields, now := append(slices.Clone(in.Columns), clockField), Plain(len(in.Columns), clockField).X
	joined := slices.Clone(all)
	var watched []expr.Expr
	for i, b := range all {
		x := expr.Rewrite(b.X, func(x expr.Expr) expr.Expr {
			if postgres.TruncatesClock(x) || postgres.IsCalendar(x) { // both ends of a calendar need the same time
				return expr.AtTime(x, now)
			}
			return nil
		})
		if areColumns && (p.TicksStamps || len(expr.Columns(b.X)) > 0) {
			x = expr.Ticking(x, now)
		}
		if x != b.X {
			joined[i], watched = boundOver(fields, x)[0], append(watched, functionsOf(now, x)...)
		}
	}
	if watched == nil {
		return in, all
	}
	return p.Join(in, p.clockTable(now, withoutRepeats(watched)), JoinOp{Kind: Inner}, make([]flow.Time, 2)), joined
}

// Ages reports whether a plan computes a column that becomes outdated as time passes, and is not a stamp.
func Ages(top *Node) bool {
	derived := map[*Node][]string{}
	return slices.ContainsFunc(InputsFirst(top), func(n *Node) bool {
		var in []string
		for _, input := range n.Inputs {
			in = append(in, derived[input]...)
		}
		derived[n] = clockColumns(n, in)
		return n.IsProjection() && slices.ContainsFunc(n.Projection(), func(x expr.Expr) bool {
			readsRow := slices.ContainsFunc(expr.Columns(x), func(c int) bool { return in[c] == "" })
			return readsRow && ClockIn(x, in) != "" || !expr.Walk(x, func(x expr.Expr) bool { return !postgres.TruncatesClock(x) })
		})
	})
}

// functionsOf returns the largest parts of x that depend on the column only, and on nothing else.
func functionsOf(only, x expr.Expr) (parts []expr.Expr) {
	reads := false
	alone := expr.Walk(x, func(x expr.Expr) bool {
		reads = reads || x == only
		switch part := x.(type) {
		case *expr.Column:
			return x == only
		case *expr.Call:
			return len(part.Args) > 0 && !part.Volatile
		}
		return true
	})
	if alone && reads {
		return []expr.Expr{x}
	}
	if call, ok := x.(*expr.Call); ok {
		for _, a := range call.Args {
			parts = append(parts, functionsOf(only, a)...)
		}
	}
	return parts
}

// clockTable has a row with the time, which is replaced whenever a watched function of the column now changes.
func (p *Planner) clockTable(now expr.Expr, watched []expr.Expr) *Node {
	zone := p.zone()
	valueAt := func(x expr.Expr, t flow.Time) (types.Value, error) {
		return expr.Evaluate(expr.Rewrite(x, func(x expr.Expr) expr.Expr {
			if x == now {
				return &expr.Literal{Value: int64(t), T: clockField.Type}
			}
			return nil
		}), &expr.Env{Zone: zone})
	}
	n := NewValues([]Field{clockField}, [][]*column.Column{{{Ints: []int64{0}}}})
	n.Text, n.Updating = "clock", true
	n.State.Description = "the clock " + ShortHash(fmt.Sprint(watched))
	OpOf[ValuesOp](n).Differs = func(a, b flow.Time) bool {
		return slices.ContainsFunc(watched, func(x expr.Expr) bool {
			before, errBefore := valueAt(x, a)
			after, errAfter := valueAt(x, b)
			return errBefore != nil || errAfter != nil || !reflect.DeepEqual(before, after)
		})
	}
	return n
}

// IsClockTable reports whether n is the source of the time for Settings.JoinsClock.
func (n *Node) IsClockTable() bool {
	values := OpOf[ValuesOp](n)
	return values != nil && values.Differs != nil
}

// trendOf returns whether x rises or falls as time passes. It looks through AT TIME ZONE and CASE only under JoinsClock, because released
// jobs must keep their plans.
func (p *Planner) trendOf(x expr.Expr) expr.Trend {
	if p.JoinsClock() {
		x = withoutCases(postgres.WithoutZones(x))
	}
	return expr.TrendOf(x)
}

// withoutCases replaces each CASE whose choice does not depend on the clock by an OR of its results, which has the same trend.
func withoutCases(x expr.Expr) expr.Expr {
	return expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		c, ok := x.(*expr.Call)
		if !ok || c.Name != "CASE" {
			return nil
		}
		results := c.Args[len(c.Args)-1]
		for i := 0; i+1 < len(c.Args); i += 2 {
			if expr.ReadsClock(c.Args[i]) {
				return c
			}
			results = expr.Or(results, c.Args[i+1])
		}
		return withoutCases(results)
	})
}
