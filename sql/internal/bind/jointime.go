package bind

import (
	"math"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// interval describes a join whose conditions bound the distance of the rows' times. It returns nil for other joins.
func (p *pass) interval(l, r *logical.Node, on []ast.Expr, both *scope, n int) *logical.JoinTime {
	if l.Updating || r.Updating || p.Settings.Batch { // which has no watermarks
		return nil
	}
	left, right, low, high, ok := p.timeBounds(on, both, n, func(a, b logical.Field) bool {
		return a.Time != logical.NoTime && a.Time == b.Time
	})
	if !ok {
		return nil
	}
	// One millisecond more: as in Flink, a row still matches whose time is just that of the watermark.
	keep := [2]flow.Time{flow.Time(1 - low), flow.Time(1 + high)}
	return &logical.JoinTime{Proctime: l.Columns[left].Time == logical.Proctime, Rowtime: [2]int{left, right}, Keep: keep}
}

// band finds two timestamps whose distance the conditions bound, whether or not they are time attributes; nil if there are none.
func (p *pass) band(on []ast.Expr, both *scope, n int) *logical.Band {
	left, right, low, high, ok := p.timeBounds(on, both, n, func(a, b logical.Field) bool {
		return a.Type.IsTimestamp() && a.Type.Kind == b.Type.Kind && !a.FromProctime && !b.FromProctime && a.Time != logical.Proctime &&
			b.Time != logical.Proctime
	})
	if !ok {
		return nil
	}
	slack := int64(2) // milliseconds: either side of a comparison may be rounded to the precision of its type
	if min(both.fields[left].Type.Precision, both.fields[n+right].Type.Precision) < 3 {
		slack = 2000
	}
	return &logical.Band{Columns: [2]int{left, right}, Low: low - slack, High: high + slack}
}

// timeBounds finds a column of each side of a join such that the conditions imply low ≤ left - right ≤ high, in milliseconds.
// The left side has the first n columns of both. fit says which pairs of columns count.
func (p *pass) timeBounds(
	on []ast.Expr, both *scope, n int, fit func(a, b logical.Field) bool,
) (left, right int, low, high int64, ok bool) {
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
			op = contract.Mirrored[op]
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
func (p *pass) timeTerm(e ast.Expr, sc *scope) (ms int64, column int, ok bool) {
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
func (p *pass) addedMillis(unit, count ast.Expr) (int64, bool) {
	word, ok := unit.(*ast.Symbol)
	b, err := p.bind(count, &scope{})
	if !ok || err != nil || !expr.IsConstant(b.X) {
		return 0, false
	}
	v, _ := expr.Evaluate(b.X, p.Env()) // then it is no bound, and stays an ordinary condition
	n, ok := v.(int64)
	each := map[string]time.Duration{"SECOND": time.Second, "MINUTE": time.Minute, "HOUR": time.Hour, "DAY": 24 * time.Hour}[word.Word]
	return n * each.Milliseconds(), ok && each > 0
}
