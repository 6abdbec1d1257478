package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// keyOrigin says how the key of a sink is computed from the primary key of an upsert source.
type keyOrigin struct {
	source *logical.Node // the ChangelogNormalize, or the scan of a changelog that has a primary key and is not normalized
	// tested are the columns of such a scan, outside its key and its metadata, that the conditions read.
	tested []int
	// key and conditions read only the source's key. A row that fails a condition does not reach the sink.
	key, conditions []expr.Expr
	// filtered says that rows must also pass other conditions.
	filtered bool
	// direct says that nothing but steps, which are filters and projections from the sink down, is between the two.
	direct bool
	steps  []*logical.Node
	// merged says that a union is in between, so the sink's key may also come from elsewhere.
	merged bool
}

// maxTraced bounds the nodes that keyOrigins visits. Views that are used repeatedly could make the paths exponentially many.
const maxTraced = 10_000

// keyOrigins finds the upsert sources whose whole primary key, and nothing else, some columns of n are computed from.
func keyOrigins(n *logical.Node, columns []int) []keyOrigin {
	o, t := keyOrigin{direct: true}, keyTracer{}
	for _, c := range columns {
		o.key = append(o.key, logical.Plain(c, n.Columns[c]).X)
	}
	t.trace(n, o)
	return t.found
}

type keyTracer struct {
	found   []keyOrigin
	visited int
}

// trace follows o, whose expressions are over the columns of n, towards the sources.
func (t *keyTracer) trace(n *logical.Node, o keyOrigin) {
	t.visited++
	if t.visited > maxTraced || slices.ContainsFunc(o.key, logical.Unpushable) {
		return
	}
	switch {
	case logical.OpOf[logical.NormalizeOp](n) != nil:
		key := logical.OpOf[logical.NormalizeOp](n).Key
		o.source = n
		if o.restrict(func(c int) int { return indexIf(slices.Contains(key, c), c) }) && logical.ContainsAll(o.reads(), key) {
			t.found = append(t.found, o)
		}
	case n.Scan() != nil && n.Updating && n.UniqueKeys != nil:
		known := func(c int) bool { return slices.Contains(n.UniqueKeys[0], c) || n.Scan().Unstable[c] }
		for _, x := range o.conditions {
			o.tested = append(o.tested, slices.DeleteFunc(expr.Columns(x), known)...)
		}
		o.source = n
		if o.tested != nil && o.restrict(func(c int) int { return indexIf(known(c), c) }) {
			t.found = append(t.found, o)
		}
	case n.IsFilter():
		o.steps, o.conditions = append(slices.Clip(o.steps), n), slices.Concat(o.conditions, expr.Conjuncts(expr.And(n.Expressions...)))
		t.trace(n.Inputs[0], o)
	case n.IsCalc():
		o.steps = append(slices.Clip(o.steps), n)
		o.keepConditions(logical.Unpushable)
		o.rewrite(func(x expr.Expr) expr.Expr { return expr.Over(x, n.Expressions) })
		t.trace(n.Inputs[0], o)
	default:
		o.direct, o.merged = o.direct && n.Kind == logical.KindAlias, o.merged || n.Kind == logical.KindUnion
		for i, in := range n.Inputs {
			if below := o; below.restrict(func(c int) int { return inputColumn(n, i, c) }) {
				t.trace(in, below)
			}
		}
	}
}

func indexIf(ok bool, c int) int {
	if ok {
		return c
	}
	return -1
}

// inputColumn is the column of an input whose value column c of n has; -1 for none.
func inputColumn(n *logical.Node, input, c int) int {
	width := len(n.Inputs[0].Columns)
	switch n.Kind {
	case logical.KindAlias, logical.KindUnion, logical.KindClockFilter:
		return c
	case logical.KindRank, logical.KindDistinct, logical.KindOverAggregate,
		logical.KindLookupJoin, logical.KindTemporalJoin, logical.KindCorrelate:
		return indexIf(input == 0 && c < width, c)
	case logical.KindGroupAggregate:
		if n.PartitionKeys != nil && c < len(n.PartitionKeys[0]) {
			return n.PartitionKeys[0][c]
		}
	case logical.KindJoin:
		side := min(c/max(width, 1), 1)
		c -= side * width
		if side == input {
			return c
		}
		if n.PartitionKeys != nil && n.Join().Kind == opspec.Inner && slices.Contains(n.PartitionKeys[side], c) {
			return n.PartitionKeys[input][slices.Index(n.PartitionKeys[side], c)]
		}
	}
	return -1
}

// restrict moves the expressions to other columns, and drops the conditions that read one for which to is -1. It reports whether the key
// could be moved.
func (o *keyOrigin) restrict(to func(c int) int) bool {
	lost := func(x expr.Expr) bool {
		return logical.Unpushable(x) || slices.ContainsFunc(expr.Columns(x), func(c int) bool { return to(c) < 0 })
	}
	if slices.ContainsFunc(o.key, lost) {
		return false
	}
	o.keepConditions(lost)
	o.rewrite(func(x expr.Expr) expr.Expr { return expr.Move(x, to) })
	return true
}

// keepConditions keeps those for which drop is false.
func (o *keyOrigin) keepConditions(drop func(expr.Expr) bool) {
	kept := slices.DeleteFunc(slices.Clone(o.conditions), drop)
	o.conditions, o.filtered = kept, o.filtered || len(kept) < len(o.conditions)
}

func (o *keyOrigin) rewrite(f func(expr.Expr) expr.Expr) {
	o.key, o.conditions = slices.Clone(o.key), slices.Clone(o.conditions)
	for _, all := range [][]expr.Expr{o.key, o.conditions} {
		for i, x := range all {
			all[i] = f(x)
		}
	}
}

// reads are the columns that the key is computed from.
func (o *keyOrigin) reads() (columns []int) {
	for _, x := range o.key {
		columns = append(columns, expr.Columns(x)...)
	}
	return columns
}

// injective reports whether different keys of the source give different keys of the sink.
func (o *keyOrigin) injective() bool {
	var kept []int
	for _, x := range o.key {
		kept = append(kept, logical.LosslessColumn(x))
	}
	return logical.ContainsAll(kept, o.source.UniqueKeys[0])
}

// keySpec computes the sink's key from rows of the source that may have nothing but their key.
func (p *Plan) keySpec(o *keyOrigin) (spec opspec.CalcSpec) {
	spec.OnError = p.errorPolicy(o.source.Columns)
	for _, x := range o.conditions {
		spec.Filters = append(spec.Filters, p.filter(x))
	}
	slices.Reverse(spec.Filters) // a condition near the source may guard those downstream of it
	for _, x := range o.key {
		spec.Types = append(spec.Types, x.Type())
		spec.Columns = append(spec.Columns, p.kernel(x))
	}
	return spec
}
