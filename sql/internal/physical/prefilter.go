package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/prefilter"
)

// prefilterOf returns the prefilter of a scan of which d is used, or nil.
func prefilterOf(n *logical.Node, d demand) *prefilter.Filter {
	op := n.Scan()
	if op.WatermarkExpr != nil {
		d.early = union(d.early, append(expr.Columns(op.WatermarkExpr), op.Rowtime))
	}
	if n.Updating { // a delete that has only its key bypasses the filters before an upsert sink
		d.early = union(d.early, slices.Concat(n.UniqueKeys...))
	}
	d = d.beforeProjection(n.Expressions, len(op.Read))
	var readers []prefilter.Test
	for _, conditions := range d.anyOf {
		readers = append(readers, prefilter.And(testsOf(conditions)))
	}
	f := &prefilter.Filter{Test: prefilter.Or(readers)}
	for i := range op.Read {
		f.Deferred = append(f.Deferred, !slices.Contains(d.early, i))
	}
	if f.Test == nil || !slices.Contains(f.Deferred, true) {
		return nil
	}
	return f
}

func testsOf(conditions []expr.Expr) (tests []prefilter.Test) {
	for _, x := range conditions {
		tests = append(tests, testOf(x))
	}
	return tests
}

// testOf returns a test that passes at least the rows for which x is true.
func testOf(x expr.Expr) prefilter.Test {
	if c, ok := contract.ComparisonOf(x); ok {
		return prefilter.Compare(c.Column, c.Op, c.Value)
	}
	switch c, ok := x.(*expr.Call); {
	case ok && c.Name == "AND":
		return prefilter.And(testsOf(c.Args))
	case ok && c.Name == "OR":
		return prefilter.Or(testsOf(c.Args))
	case ok && c.Name == "IN" && !logical.Unpushable(c): // a long list is faster in the hash table of the filter
		var tests []prefilter.Test
		for _, item := range c.Args[1:] {
			tests = append(tests, testOf(&expr.Call{Name: "=", Args: []expr.Expr{c.Args[0], item}}))
		}
		return prefilter.Or(tests)
	}
	return nil
}

func union(a, b []int) []int {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
