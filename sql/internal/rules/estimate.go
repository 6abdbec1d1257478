package rules

import (
	"math"
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// Cardinality estimation. It assumes that values are uniform and conditions independent, and that a join follows a foreign key.

// Guesses for what statistics do not say.
const (
	defaultRows      = 1e6
	equalShare       = 0.1 // of rows that pass column = constant
	rangeShare       = 1.0 / 3
	otherShare       = 0.25
	havingShare      = 0.1 // of groups that pass a comparison of an aggregate with a constant
	leastAntiShare   = 0.2
	unnestedElements = 4
	// maxRows keeps the products of many cross joins finite.
	maxRows = 1e30
)

// estimate describes the expected output of a node.
type estimate struct {
	rows    float64
	columns []spread
}

// spread estimates the values of a column.
type spread struct {
	// distinct is the number of values here, and domain the number before filters on other columns.
	distinct, domain float64
	// tableRows is the size of the table that the column comes from.
	tableRows float64
	// known says that domain derives from statistics. Otherwise it is the size of the table.
	known bool
	// unique says that the column may be a key of its table.
	unique bool
	// aggregate says that the column is the result of an aggregate function.
	aggregate bool
	nulls     float64 // as a share
	// low and high bound the values if ranged is set. step is the distance of neighboring ones; 0 for floats.
	low, high, step float64
	ranged          bool
}

func unknownSpread(rows float64) spread {
	return spread{distinct: rows, domain: rows, tableRows: rows, unique: true}
}

// estimator caches the estimates of one plan.
type estimator struct {
	rewriter *Rewriter
	cache    map[*logical.Node]*estimate
}

func newEstimator(w *Rewriter) estimator { return estimator{w, map[*logical.Node]*estimate{}} }

func (s estimator) estimate(n *logical.Node) *estimate {
	if e := s.cache[n]; e != nil {
		return e
	}
	e := s.derive(n)
	e.rows = min(max(1, e.rows), maxRows)
	e.columns = slices.Clone(e.columns[:min(len(e.columns), len(n.Columns))])
	for len(e.columns) < len(n.Columns) {
		e.columns = append(e.columns, unknownSpread(e.rows))
	}
	for i := range e.columns {
		c := &e.columns[i]
		c.domain = max(1, c.domain)
		c.distinct = max(1, min(c.distinct, c.domain, e.rows))
	}
	s.cache[n] = &e
	return &e
}

// bytes estimates the size of the output of n.
func (s estimator) bytes(n *logical.Node) float64 {
	const fixed, text = 8, 40
	width := 0.0
	for _, c := range n.Columns {
		width += fixed
		if c.Type.Physical() == types.Texts {
			width += text
		}
	}
	return s.estimate(n).rows * max(fixed, width)
}

func (s estimator) derive(n *logical.Node) estimate {
	switch {
	case n.Scan() != nil:
		return s.scan(n)
	case n.Kind == logical.KindValues:
		return estimate{rows: float64(logical.OpOf[logical.ValuesOp](n).Rows)}
	case len(n.Inputs) == 0:
		return estimate{rows: defaultRows}
	}
	in := *s.estimate(n.Inputs[0])
	switch {
	case n.IsFilter():
		columns := slices.Clone(in.columns)
		return estimate{in.rows * selectivity(expr.And(n.Expressions...), columns), columns}
	case n.IsProjection():
		e := estimate{rows: in.rows}
		for _, x := range n.Projection() {
			e.columns = append(e.columns, spreadOf(x, in.columns, in.rows))
		}
		return e
	case n.Join() != nil:
		return joinEstimate(n.Join(), &in, s.estimate(n.Inputs[1]))
	case n.Group() != nil:
		return groupEstimate(&in, n.Group().Keys, len(n.Calls))
	case n.Kind == logical.KindLocalGroupAggregate:
		return groupEstimate(&in, logical.OpOf[logical.LocalGroupOp](n).Keys, len(n.Calls))
	case n.Kind == logical.KindDistinct:
		return groupEstimate(&in, logical.UpTo(len(n.Columns)), 0)
	case n.Kind == logical.KindUnion:
		return unionEstimate(&in, s.estimate(n.Inputs[1]))
	case n.Expand() != nil:
		e := estimate{in.rows * float64(len(n.Expand().Sets)), slices.Concat(in.columns, logical.Picked(in.columns, n.Expand().Keys))}
		for range n.Expand().Sets[0].IDs {
			e.columns = append(e.columns, unknownSpread(float64(len(n.Expand().Sets))))
		}
		return e
	case n.Sort() != nil && n.Sort().Limit >= 0:
		in.rows = min(in.rows, float64(n.Sort().Limit))
	case len(n.UniqueKeys) > 0 && (n.Kind == logical.KindSingleValue || n.Kind == logical.KindRank):
		in.rows = groupEstimate(&in, n.UniqueKeys[0], 0).rows
	case n.Kind == logical.KindRank:
		in.rows *= rangeShare
	case n.Kind == logical.KindCorrelate:
		in.rows *= unnestedElements
	case n.Kind.RestoresParts():
		return estimate{rows: in.rows * otherShare}
	}
	return in
}

func (s estimator) scan(n *logical.Node) estimate {
	stats := s.rewriter.statisticsOf(n.Scan())
	if stats == nil {
		return estimate{rows: defaultRows}
	}
	e := estimate{rows: max(1, float64(stats.Rows))}
	for _, f := range n.Columns {
		c, v := stats.Columns[f.Name], unknownSpread(e.rows)
		v.nulls = min(1, float64(c.Nulls)/e.rows)
		if f.Type.IsExact() || f.Type.Kind == types.Date {
			v.step = math.Pow10(-f.Type.Scale)
		}
		v.ranged = c.Range != nil && (v.step > 0 || f.Type.IsFloating())
		if v.ranged {
			v.low, v.high = c.Range[0], c.Range[1]
			if v.step > 0 {
				v.domain, v.known = min(v.domain, (v.high-v.low)/v.step+1), true
			}
		}
		if c.Distinct > 0 {
			v.domain, v.known = min(e.rows, float64(c.Distinct)), true
		}
		const nearly = 0.9
		v.distinct, v.unique = v.domain, v.domain >= nearly*e.rows
		e.columns = append(e.columns, v)
	}
	return e
}

// spreadOf estimates the values of an expression.
func spreadOf(x expr.Expr, columns []spread, rows float64) spread {
	if c, ok := x.(*expr.Call); ok && c.Name == "CAST" && c.T.IsNumber() && c.Args[0].Type().IsNumber() {
		x = c.Args[0]
	}
	if c := logical.ColumnOf(x); c >= 0 {
		return columns[c]
	}
	v := spread{distinct: 1, domain: 1, known: true}
	for _, c := range logical.Picked(columns, expr.Columns(x)) {
		v.distinct, v.domain, v.tableRows = min(v.distinct*c.distinct, rows), v.domain*c.domain, max(v.tableRows, c.tableRows)
		v.domain, v.known, v.aggregate = min(v.domain, v.tableRows), false, v.aggregate || c.aggregate
	}
	if x.Type().Kind == types.Boolean {
		v.domain = min(v.domain, 2)
	}
	return v
}

// selectivity estimates the share of rows that pass a condition, and narrows columns to the values that pass.
func selectivity(x expr.Expr, columns []spread) float64 {
	c, ok := x.(*expr.Call)
	if !ok {
		switch {
		case isConstant(x, true):
			return 1
		case isConstant(x, false):
			return 0
		}
		return 0.5
	}
	switch c.Name {
	case "AND":
		return selectivity(c.Args[0], columns) * selectivity(c.Args[1], columns)
	case "OR":
		l, r := selectivity(c.Args[0], slices.Clone(columns)), selectivity(c.Args[1], slices.Clone(columns))
		return l + r - l*r
	case "NOT":
		return 1 - min(1-equalShare, selectivity(c.Args[0], slices.Clone(columns)))
	case "IS NULL":
		return max(spreadOf(c.Args[0], columns, maxRows).nulls, equalShare)
	case "IS NOT NULL":
		return 1 - spreadOf(c.Args[0], columns, maxRows).nulls
	case "<>", "IS DISTINCT FROM":
		return 1 - equalShare
	case "LIKE":
		return equalShare
	case "IN":
		return compared(c.Args[0], columns, func(v *spread) float64 { return v.oneOf(float64(len(c.Args) - 1)) })
	}
	if contract.Mirrored[c.Name] == "" {
		return otherShare
	}
	l, op, r := c.Args[0], c.Name, c.Args[1]
	if _, ok := l.(*expr.Literal); ok {
		l, op, r = r, contract.Mirrored[op], l
	}
	constant, ok := r.(*expr.Literal)
	switch {
	case op == "=" && ok:
		return compared(l, columns, func(v *spread) float64 { return v.oneOf(1) })
	case op == "=":
		return equalShare
	case ok:
		return compared(l, columns, func(v *spread) float64 { return v.bounded(op, logical.Numeric(constant)) })
	}
	return rangeShare
}

// joinSelectivity is selectivity for a condition of a join. It has a floor, because what the condition implies for each side has
// been counted there already.
func joinSelectivity(x expr.Expr, columns []spread) float64 {
	return max(equalShare, selectivity(x, slices.Clone(columns)))
}

// compared applies narrow to the values of x, and returns the share that it leaves.
func compared(x expr.Expr, columns []spread, narrow func(v *spread) float64) float64 {
	v := spreadOf(x, columns, maxRows)
	share := narrow(&v)
	v.distinct, v.domain = v.distinct*share, v.domain*share
	present := 1 - v.nulls
	v.nulls = 0
	if logical.ColumnOf(x) >= 0 {
		columns[logical.ColumnOf(x)] = v
	}
	return share * present
}

// oneOf returns the share of the values that n constants make up.
func (v *spread) oneOf(n float64) float64 {
	if v.known {
		return min(1, n/max(1, v.domain))
	}
	return min(0.5, n*equalShare)
}

// bounded narrows the range by a comparison with a constant, and returns the share of the values that is left.
func (v *spread) bounded(op string, limit float64) float64 {
	switch {
	case v.aggregate:
		return havingShare
	case !v.ranged || v.high-v.low+v.step <= 0 || math.IsNaN(limit):
		return rangeShare
	}
	before := v.high - v.low + v.step
	switch op {
	case "<":
		v.high = min(v.high, limit-v.step)
	case "<=":
		v.high = min(v.high, limit)
	case ">":
		v.low = max(v.low, limit+v.step)
	case ">=":
		v.low = max(v.low, limit)
	}
	return max(0, v.high-v.low+v.step) / before
}

// keyPair has the values of a join key on the left and on the right.
type keyPair [2]spread

// joinRows estimates the rows of a join. others is the selectivity of its conditions that are no keys.
func joinRows(kind logical.JoinKind, left, right float64, keys []keyPair, others float64) float64 {
	// values is the number of key values from which both sides draw. matching is the share of them that the right has.
	values, widest, matching := 1.0, 1.0, 1.0
	tables := [2]float64{1, 1}
	for _, k := range keys {
		l, r := k[0], k[1]
		n := min(l.domain, r.domain)
		switch { // a key may have more values than the columns that refer to it
		case l.unique && (!r.unique || l.domain <= r.domain):
			n = max(n, min(l.distinct, left))
		case r.unique:
			n = max(n, min(r.distinct, right))
		}
		values, widest = values*n, max(widest, n)
		matching *= min(1, min(r.distinct, right)/max(l.domain, r.domain))
		tables = [2]float64{max(tables[0], l.tableRows), max(tables[1], r.tableRows)}
	}
	values = min(values, max(widest, min(tables[0], tables[1]))) // the parts of a composite key are not independent
	inner := min(maxRows, left*right/values*others)
	switch kind {
	case logical.Semi:
		return max(1, min(inner, left*matching*max(others, 0.5)))
	case logical.Anti:
		return max(1, left*max(leastAntiShare, 1-matching))
	case logical.LeftOuter:
		return max(inner, left)
	case logical.RightOuter:
		return max(inner, right)
	case logical.FullOuter:
		return max(inner, left, right)
	}
	return max(1, inner)
}

func joinEstimate(op *logical.JoinOp, l, r *estimate) estimate {
	columns, keys := slices.Concat(l.columns, r.columns), make([]keyPair, len(op.NullSafe))
	for k := range keys {
		at := [2]int{op.Keys[0][k], len(l.columns) + op.Keys[1][k]}
		keys[k] = keyPair{columns[at[0]], columns[at[1]]}
		for side, c := range at {
			if v, other := &columns[c], keys[k][1-side]; !op.Keeps(side) {
				v.unique = v.unique && v.domain <= other.domain
				v.distinct, v.domain = min(v.distinct, other.distinct), min(v.domain, other.domain)
			}
		}
	}
	others := 1.0
	for _, c := range op.Conditions {
		others *= joinSelectivity(c, columns)
	}
	return estimate{joinRows(op.Kind, l.rows, r.rows, keys, others), columns}
}

func groupEstimate(in *estimate, keys []int, calls int) estimate {
	e := estimate{rows: 1, columns: logical.Picked(in.columns, keys)}
	for i := range e.columns {
		c := &e.columns[i]
		e.rows = min(e.rows*c.distinct, in.rows)
		c.unique = c.unique || len(keys) == 1
	}
	for range calls {
		e.columns = append(e.columns, spread{distinct: e.rows, domain: e.rows, tableRows: e.rows, aggregate: true})
	}
	return e
}

func unionEstimate(a, b *estimate) estimate {
	e := estimate{a.rows + b.rows, slices.Clone(a.columns)}
	for i, other := range b.columns {
		c := &e.columns[i]
		if c.domain == 1 || other.domain == 1 { // a constant that tells the branches apart
			c.distinct, c.domain = c.distinct+other.distinct, c.domain+other.domain
		}
		c.distinct, c.domain, c.tableRows = max(c.distinct, other.distinct), max(c.domain, other.domain), c.tableRows+other.tableRows
		c.low, c.high, c.ranged = min(c.low, other.low), max(c.high, other.high), c.ranged && other.ranged
		c.known, c.unique = c.known && other.known, false
	}
	return e
}

// Estimates returns a function that estimates the number of rows of a node.
func (w *Rewriter) Estimates() func(n *logical.Node) float64 {
	s := newEstimator(w)
	return func(n *logical.Node) float64 { return s.estimate(n).rows }
}
