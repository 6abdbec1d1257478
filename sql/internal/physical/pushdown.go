package physical

import (
	"math"
	"slices"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// This file does filter, projection and limit pushdown. It computes, from the sinks towards the sources, what the readers
// of each node use of its rows. Sources then read less, and projections do not fail for values that are never used.
// No node is moved or removed, so UIDs do not change.

// demand is what the readers of a node use.
type demand struct {
	// anyOf has the conditions of each reader. A row is used if it passes all conditions of one reader.
	anyOf [][]expr.Expr
	// columns says of each column whether it is used; nil stands for all.
	columns []bool
	// early are the columns that may be computed with before anyOf has dropped a row.
	early []int
	// limit is how many rows are enough; 0 stands for all.
	limit int
	// passing is how many rows that pass anyOf are enough. It is 0 if anyOf lacks a condition.
	passing int
	// top is passing for a reader that sorts the rows.
	top contract.Top
	// downstream summarizes the operators between the node and the sinks.
	downstream downstream
	// watermarks says that an operator downstream uses watermarks. Rows that a filter drops advance them too.
	watermarks bool
}

// These limits keep planning linear. Conditions beyond them are not pushed down.
const (
	maxReaders    = 16
	maxConditions = 32 // of one reader
)

// everyRow is anyOf of a reader without conditions.
var everyRow = [][]expr.Expr{nil}

// pushDown works out what is used of each node, and lets the sources read no more than that.
func (p *Plan) pushDown() {
	demands := map[*logical.Node]demand{}
	for _, s := range p.sinks {
		demands[s] = demand{anyOf: everyRow}
	}
	for _, n := range slices.Backward(logical.InputsFirst(p.sinks...)) {
		c := p.of(n)
		c.used = demands[n]
		if p.maySkip(n) {
			c.used.limit, c.used.passing, c.used.top = 0, 0, contract.Top{}
		}
		switch op := n.Op.(type) {
		case *logical.ScanOp:
			c.scan, c.notes = p.scanSpec(n, c.used)
		case *contract.Step:
			p.filterStep(op, c.used)
		case *logical.ValuesOp:
			c.scan = &opspec.ScanSpec{Source: exec.Values(n.Types(), op.Batch), Calc: *p.calcSpec(n)}
			if n.IsClockTable() {
				c.scan.Source = exec.ClockTable{Differs: op.Differs}
			}
		}
		for _, in := range n.Inputs {
			d := demandOn(n, in, c.used)
			d.downstream = p.downstreamOfInputs(n, c.used.downstream)
			if other, shared := demands[in]; shared {
				d = d.or(other)
			}
			demands[in] = d
		}
	}
}

func (p *Plan) filterStep(step *contract.Step, d demand) {
	if step.PushFilter != nil {
		step.PushFilter(contract.NewFilter(d.anyOf, p.planner.Env()).Comparisons(), d.watermarks)
	}
}

// or returns what two readers use together.
func (d demand) or(other demand) demand {
	both := demand{anyOf: slices.Concat(d.anyOf, other.anyOf), watermarks: d.watermarks || other.watermarks}
	if len(both.anyOf) > maxReaders {
		both.anyOf = everyRow
	}
	both.downstream, both.early = d.downstream.merge(other.downstream), union(d.early, other.early)
	if d.limit > 0 && other.limit > 0 {
		both.limit = max(d.limit, other.limit)
	}
	if d.columns != nil && other.columns != nil {
		for i, used := range d.columns {
			both.columns = append(both.columns, used || other.columns[i])
		}
	}
	return both
}

// filters says whether there may be rows that no reader uses.
func (d demand) filters() bool {
	return !slices.ContainsFunc(d.anyOf, func(all []expr.Expr) bool { return len(all) == 0 })
}

// demandOn returns what n uses of its input in, given that its own readers use d.
func demandOn(n *logical.Node, in *logical.Node, d demand) demand {
	switch {
	case n.Op == nil: // a union or an alias
		return d
	case n.IsFilter():
		return d.beforeFilter(n.Expressions)
	case n.Kind == logical.KindCalc:
		return d.beforeProjection(n.Expressions, len(in.Columns))
	case countsRows(n):
		return demand{anyOf: everyRow, columns: make([]bool, len(in.Columns)), watermarks: d.watermarks}
	}
	return demand{anyOf: everyRow, limit: n.Limit, passing: n.Limit, top: topOf(n), watermarks: d.watermarks || !ignoresWatermarks(n)}
}

// topOf returns the rows that an ORDER BY with a LIMIT uses; the zero Top for any other node.
func topOf(n *logical.Node) contract.Top {
	switch op := n.Op.(type) {
	case *logical.SortOp:
		if op.Limit > 0 && op.Skip+op.Limit > 0 { // the sum may overflow
			return contract.Top{By: op.By, Rows: op.Skip + op.Limit}
		}
	case *logical.RankOp:
		if n.Kind == logical.KindRank && len(op.Partition) == 0 {
			return contract.Top{By: op.By, Rows: max(op.End, 0)}
		}
	}
	return contract.Top{}
}

// topBeforeProjection keeps the leading keys of an order that a projection only copies.
func topBeforeProjection(top contract.Top, columns []expr.Expr) contract.Top {
	in := contract.Top{Rows: top.Rows, Partial: top.Partial}
	for _, o := range top.By {
		c, copied := columns[o.Column].(*expr.Column)
		if !copied {
			in.Partial = true
			break
		}
		o.Column = c.Index
		in.By = append(in.By, o)
	}
	return in
}

// countsRows reports whether n is an aggregation that reads no column, such as COUNT(*). Other aggregations follow a
// projection of the columns that they read.
func countsRows(n *logical.Node) bool {
	reads := func(c logical.Call) bool { return len(c.Spec.Args) > 0 || c.Spec.Filter >= 0 }
	return n.Kind == logical.KindGroupAggregate && len(n.Columns) == len(n.Calls) && !slices.ContainsFunc(n.Calls, reads)
}

// ignoresWatermarks reports whether a node gives the same rows whatever the watermarks are.
func ignoresWatermarks(n *logical.Node) bool {
	switch n.Kind {
	case logical.KindGroupAggregate, logical.KindDistinct, logical.KindJoin, logical.KindLookupJoin, logical.KindRank,
		logical.KindExpand, logical.KindCorrelate, logical.KindSingleValue, logical.KindSinkMaterializer,
		logical.KindChangelogNormalize, logical.KindMaterialize, logical.KindClockFilter:
		return true
	}
	return n.Kind == logical.KindSink && !logical.OpOf[logical.SinkOp](n).Partitioned && !feedsSteps(n)
}

// beforeFilter is the demand on the input of a filter.
func (d demand) beforeFilter(conditions []expr.Expr) demand {
	in := demand{columns: slices.Clone(d.columns), watermarks: d.watermarks}
	if d.filters() {
		in.early = d.early
	}
	var own []expr.Expr
	for _, c := range conditions {
		in.use(c)
		in.early = union(in.early, expr.Columns(c))
		own = append(own, expr.Conjuncts(c)...)
	}
	if len(d.anyOf) == 1 && len(own)+len(d.anyOf[0]) <= maxConditions && !slices.ContainsFunc(own, unpushable) {
		in.passing, in.top = d.passing, d.top
	}
	own = slices.DeleteFunc(own, unpushable)
	for _, above := range d.anyOf {
		all := slices.Concat(own, above)
		in.anyOf = append(in.anyOf, all[:min(len(all), maxConditions)])
	}
	return in
}

// unpushable is logical.Unpushable, but lets an IN pass whose constants a source could look up.
func unpushable(condition expr.Expr) bool {
	c, ok := condition.(*expr.Call)
	if ok && c.Name == "IN" && len(c.Args)-1 <= contract.MaxKeys {
		return logical.Unpushable(c.Args[0])
	}
	return logical.Unpushable(condition)
}

// beforeProjection is the demand on the input of a projection. That input has width columns.
func (d demand) beforeProjection(columns []expr.Expr, width int) demand {
	in := demand{columns: make([]bool, width), limit: d.limit, passing: d.passing, watermarks: d.watermarks}
	in.top = topBeforeProjection(d.top, columns)
	for i, x := range columns {
		if d.columns == nil || d.columns[i] {
			in.use(x)
		}
		if _, copied := x.(*expr.Column); d.filters() && (!copied || slices.Contains(d.early, i)) {
			in.early = union(in.early, expr.Columns(x))
		}
	}
	for _, above := range d.anyOf {
		all := make([]expr.Expr, len(above))
		for i, c := range above {
			all[i] = expr.Over(c, columns)
		}
		if slices.ContainsFunc(all, unpushable) {
			in.passing, in.top = 0, contract.Top{}
		}
		in.anyOf = append(in.anyOf, slices.DeleteFunc(all, unpushable))
	}
	return in
}

// use adds what an expression reads.
func (d *demand) use(x expr.Expr) {
	expr.Walk(x, func(x expr.Expr) bool {
		if c, ok := x.(*expr.Column); ok && d.columns != nil {
			d.columns[c.Index] = true
		}
		return true
	})
	d.watermarks = d.watermarks || logical.ReadsWatermark([]expr.Expr{x})
}

// prunedProjection returns a projection that computes only the rows and columns that are used, or nil if all are.
// Unused columns are null.
func (p *Plan) prunedProjection(columns []expr.Expr, width int, ts []types.Type, d demand) *opspec.CalcSpec {
	computes := slices.ContainsFunc(columns, func(x expr.Expr) bool { _, call := x.(*expr.Call); return call })
	if !computes || !d.filters() && !slices.Contains(d.columns, false) {
		return nil
	}
	spec := &opspec.CalcSpec{Types: ts}
	for i, x := range columns {
		if d.columns != nil && !d.columns[i] {
			x = &expr.Literal{T: ts[i].Nullable()}
		}
		spec.Columns = append(spec.Columns, p.kernel(x))
	}
	if in := d.beforeProjection(columns, width); in.filters() {
		spec.Filters = append(spec.Filters, p.usedRows(in))
	}
	return spec
}

// usedRows is the filter that passes the rows which a reader uses.
func (p *Plan) usedRows(d demand) func(*opspec.Runtime) opspec.Filter {
	used := expr.And(d.anyOf[0]...)
	for _, all := range d.anyOf[1:] {
		used = expr.Or(used, expr.And(all...))
	}
	return exec.Lenient(p.filter(used))
}

// usedRanks finds a rank that all readers of an OVER bound from above; nil if there is none. The calls have the columns from
// first on.
func usedRanks(d demand, calls []logical.Call, first int) *opspec.OverTop {
	for i, c := range calls {
		if name := c.Signature.Name; c.Spec.Func != nil || name != "RANK" && name != "DENSE_RANK" && name != "ROW_NUMBER" {
			continue
		}
		last := int64(0)
		for _, conditions := range d.anyOf {
			last = max(last, upperBound(conditions, first+i))
		}
		if last < math.MaxInt64 && len(d.anyOf) > 0 {
			return &opspec.OverTop{Aggregate: i, Last: last}
		}
	}
	return nil
}

// upperBound is a value that an integer column does not exceed in rows that pass all conditions; math.MaxInt64 if none is known.
func upperBound(conditions []expr.Expr, column int) int64 {
	bound := int64(math.MaxInt64)
	for _, x := range conditions {
		c, _ := contract.ComparisonOf(x)
		if n, ok := c.Value.(int64); ok && c.Column == column && (c.Op == "=" || c.Op == "<" || c.Op == "<=") {
			bound = min(bound, n)
		}
	}
	return bound
}
