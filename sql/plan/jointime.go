package plan

import (
	"math"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
)

// windowJoin makes spec one of rows of equal windows, if it is.
func (p *planner) windowJoin(spec *exec.JoinSpec, l, r *Node, leftKeys, rightKeys []int) bool {
	a, b := l.windows, r.windows
	if !a.complete() || !b.complete() || a.clock || b.clock || l.changes || r.changes {
		return false
	}
	if p.spillsAll() && !l.hasWatermarks() && !r.hasWatermarks() { // a hash join does the same, and spills
		return false
	}
	paired := func(x, y int) bool {
		for i, k := range leftKeys {
			if l.copies(k, x) && r.copies(rightKeys[i], y) {
				return true
			}
		}
		return false
	}
	if !paired(a.start, b.start) || !paired(a.end, b.end) {
		return false
	}
	spec.Interval, spec.Windows = true, true
	spec.Left.Unique, spec.Right.Unique = l.groupedBy(leftKeys), r.groupedBy(rightKeys)
	spec.Left.Rowtime, spec.Left.Keep, spec.Left.ToEpoch = a.end, -1, toEpoch(a.zone)
	spec.Right.Rowtime, spec.Right.Keep, spec.Right.ToEpoch = b.end, -1, toEpoch(b.zone)
	return true
}

// groupedBy says whether the rows are groups of windows, no two of which have the same key. A declared primary key does not count: it is not enforced.
func (n *Node) groupedBy(key []int) bool {
	below := n
	for below.through != nil {
		below = below.Inputs[0]
	}
	return strings.HasSuffix(below.Kind, "WindowAggregate") && uniqueBy(n, key)
}

// interval makes spec one of rows whose times are near each other, if the conditions say so.
func (p *planner) interval(spec *exec.JoinSpec, l, r *Node, on []ast.Expr, both *scope, n int) bool {
	if l.changes || r.changes || p.settings.Batch { // which has no watermarks
		return false
	}
	left, right, low, high, ok := p.timeBounds(on, both, n, func(a, b Field) bool { return a.Time != NoTime && a.Time == b.Time })
	if !ok {
		return false
	}
	spec.Interval, spec.Clock = true, l.Columns[left].Time == Proctime
	// One millisecond more: as in Flink, a row still matches whose time is just that of the watermark.
	spec.Left.Rowtime, spec.Left.Keep = left, flow.Time(1-low)
	spec.Right.Rowtime, spec.Right.Keep = right, flow.Time(1+high)
	return true
}

// band finds two timestamps whose distance the conditions bound, whether or not they are time attributes; nil if there are none.
func (p *planner) band(on []ast.Expr, both *scope, n int) *exec.Band {
	left, right, low, high, ok := p.timeBounds(on, both, n, func(a, b Field) bool {
		return a.Type.IsTimestamp() && a.Type.Kind == b.Type.Kind && !a.clock && !b.clock && a.Time != Proctime && b.Time != Proctime
	})
	if !ok {
		return nil
	}
	slack := int64(2) // milliseconds: either side of a comparison may be rounded to the precision of its type
	if min(both.fields[left].Type.Precision, both.fields[n+right].Type.Precision) < 3 {
		slack = 2000
	}
	return &exec.Band{Columns: [2]int{left, right}, Low: low - slack, High: high + slack}
}

// timeBounds finds a column of each side of a join such that the conditions imply low ≤ left - right ≤ high, in milliseconds.
// The left side has the first n columns of both. fit says which pairs of columns count.
func (p *planner) timeBounds(on []ast.Expr, both *scope, n int, fit func(a, b Field) bool) (left, right int, low, high int64, ok bool) {
	low, high = math.MinInt64, math.MaxInt64
	left, right = -1, -1
	note := func(a, b ast.Expr, op string) {
		x, i, ok := p.timeTerm(a, both)
		y, k, also := p.timeTerm(b, both)
		if !ok || !also || (i < n) == (k < n) || !fit(both.fields[i], both.fields[k]) {
			return
		}
		if i >= n { // turn it round: the left's time first
			x, i, y, k = y, k, x, i
			op = mirrored[op]
		}
		if left >= 0 && (left != i || right != k-n) {
			return
		}
		left, right = i, k-n
		if op == "=" || op == "<" || op == "<=" {
			high = min(high, y-x)
		}
		if op == "=" || op == ">" || op == ">=" {
			low = max(low, y-x)
		}
	}
	for _, c := range on {
		switch c := c.(type) {
		case *ast.Binary:
			if strings.ContainsAny(c.Op, "<>=") && c.Op != "<>" {
				note(c.L, c.R, c.Op)
			}
		case *ast.Between:
			if !c.Not && !c.Symmetric {
				note(c.X, c.Low, ">=")
				note(c.X, c.High, "<=")
			}
		}
	}
	return left, right, low, high, low != math.MinInt64 && high != math.MaxInt64
}

// timeTerm is a column and milliseconds added to it.
func (p *planner) timeTerm(e ast.Expr, sc *scope) (ms int64, column int, ok bool) {
	switch e := e.(type) {
	case *ast.Ref:
		f, ok, err := sc.lookup(e.Name)
		return 0, f.column, ok && err == nil && len(f.rest) == 0
	case *ast.Call:
		if !strings.EqualFold(e.Name.Last(), "TIMESTAMPADD") || len(e.Args) != 3 {
			return 0, 0, false
		}
		add, fixed := p.addedMillis(e.Args[0], e.Args[1])
		ms, column, ok = p.timeTerm(e.Args[2], sc)
		return ms + add, column, ok && fixed
	case *ast.Binary:
		if e.Op != "+" && e.Op != "-" {
			return 0, 0, false
		}
		x, by := e.L, e.R
		if _, is := x.(*ast.IntervalLiteral); is && e.Op == "+" {
			x, by = by, x
		}
		add, err := p.milliseconds(by)
		if err != nil {
			return 0, 0, false
		}
		if e.Op == "-" {
			add = -add
		}
		ms, column, ok = p.timeTerm(x, sc)
		return ms + add, column, ok
	}
	return 0, 0, false
}

// addedMillis is what TIMESTAMPADD adds, if that is the same for all rows.
func (p *planner) addedMillis(unit, count ast.Expr) (int64, bool) {
	word, ok := unit.(*ast.Symbol)
	b, err := p.bind(count, &scope{})
	if !ok || err != nil || !expr.IsConstant(b.x) {
		return 0, false
	}
	v, _ := expr.Evaluate(b.x, p.env(nil))
	n, ok := v.(int64)
	each := map[string]time.Duration{"SECOND": time.Second, "MINUTE": time.Minute, "HOUR": time.Hour, "DAY": 24 * time.Hour}[word.Word]
	return n * each.Milliseconds(), ok && each > 0
}

// kindDelay is the kind of a step that makes watermarks of its own, and so begins a chain.
const kindDelay = "WatermarkDelay"

// delayed holds the watermarks back behind a join with an interval of event time, for as long as it keeps rows. Its results would be
// late for the next window or join otherwise.
func (p *planner) delayed(join *Node, spec *exec.JoinSpec) *Node {
	if !spec.Interval || spec.Windows || spec.Clock {
		return join
	}
	by := max(spec.Left.Keep, spec.Right.Keep, 0)
	return &Node{
		Kind: kindDelay, Text: (time.Duration(by) * time.Millisecond).String(), Inputs: []*Node{join}, Columns: join.Columns,
		make: func() operators.Operator { return exec.NewDelay(join.types(), by) },
	}
}
