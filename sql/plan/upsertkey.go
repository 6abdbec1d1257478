package plan

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// upsertKeyWithin reports whether the columns contain an upsert key of n: no two rows are equal in them, and the changes of each key
// come in order, from one subtask. It sees more than uniqueBy, which must stay as it is because plans and UIDs depend on it.
func upsertKeyWithin(n *Node, columns []int) bool {
	switch {
	case uniqueBy(n, columns):
		return true
	case n.Kind == "Names" || n.drops:
		return upsertKeyWithin(n.Inputs[0], columns)
	case n.calc != nil:
		var below []int
		for _, c := range columns {
			below = append(below, losslessColumn(n.expressions[c]))
		}
		return upsertKeyWithin(n.Inputs[0], below)
	case n.Kind == "Rank" || n.Kind == "Deduplicate":
		number := len(n.Inputs[0].Columns)
		return slices.Contains(columns, number) && containsAll(columns, slices.Concat(n.keys...))
	}
	return false
}

func containsAll(all, some []int) bool {
	return !slices.ContainsFunc(some, func(c int) bool { return !slices.Contains(all, c) })
}

// losslessColumn is the column that x is, possibly under lossless casts; -1 for any other expression.
func losslessColumn(x expr.Expr) int {
	switch x := x.(type) {
	case *expr.Column:
		return x.Index
	case *expr.Call:
		if (x.Name == "CAST" || x.Name == "TRY_CAST") && lossless(x.Args[0].Type(), x.T) {
			return losslessColumn(x.Args[0])
		}
	}
	return -1
}

// integerDigits is the most decimal digits of each integer type.
var integerDigits = map[types.Kind]int{types.TinyInt: 3, types.SmallInt: 5, types.Int: 10, types.BigInt: 19}

// maxScalarText is an upper bound for the length of a boolean, a decimal, a date or a timestamp as a string.
const maxScalarText = 64

// lossless reports whether a cast maps different values to different values.
func lossless(from, to types.Type) bool {
	switch {
	case to.Kind == types.Varchar && from.IsText(), to.Kind == types.Varbinary && from.IsBytes():
		return to.Length >= from.Length
	case to.Kind == types.Varchar && from.IsWhole():
		return to.Length > integerDigits[from.Kind]
	case to.Kind == types.Varchar:
		return to.Length >= maxScalarText && slices.Contains([]types.Kind{types.Boolean, types.Decimal, types.Date, types.Timestamp}, from.Kind)
	case from.IsWhole() && to.Kind == types.Decimal:
		return to.Precision-to.Scale >= integerDigits[from.Kind]
	case from.IsWhole():
		return to.IsWhole() && from.Kind <= to.Kind || to.Kind == types.Double && from.Kind < types.BigInt
	case from.Kind != to.Kind:
		return from.Kind == types.Float && to.Kind == types.Double || from.Kind == types.Date && to.Kind == types.Timestamp
	case from.Kind == types.Decimal:
		return to.Scale >= from.Scale && to.Precision-to.Scale >= from.Precision-from.Scale
	case from.IsTimestamp() || from.Kind == types.Time:
		return to.Precision >= from.Precision
	}
	return types.Same(from, to)
}

// keyOrigin says how the key of a sink is computed from the primary key of an upsert source.
type keyOrigin struct {
	source *Node // the ChangelogNormalize, or the scan of a changelog that has a primary key and is not normalized
	// tested are the columns of such a scan, outside its key and its metadata, that the conditions read.
	tested []int
	// key and conditions read only the source's key. A row that fails a condition does not reach the sink.
	key, conditions []expr.Expr
	// filtered says that rows must also pass other conditions.
	filtered bool
	// direct says that nothing but steps, which are filters and projections from the sink down, is between the two.
	direct bool
	steps  []*Node
	// merged says that a union is in between, so the sink's key may also come from elsewhere.
	merged bool
}

// maxTraced bounds the nodes that keyOrigins visits. Views that are used repeatedly could make the paths exponentially many.
const maxTraced = 10_000

// keyOrigins finds the upsert sources whose whole primary key, and nothing else, some columns of n are computed from.
func keyOrigins(n *Node, columns []int) []keyOrigin {
	o, t := keyOrigin{direct: true}, keyTracer{}
	for _, c := range columns {
		o.key = append(o.key, plain(c, n.Columns[c]).x)
	}
	t.trace(n, o)
	return t.found
}

type keyTracer struct {
	found   []keyOrigin
	visited int
}

// trace follows o, whose expressions are over the columns of n, towards the sources.
func (t *keyTracer) trace(n *Node, o keyOrigin) {
	if t.visited++; t.visited > maxTraced || slices.ContainsFunc(o.key, staysAbove) {
		return
	}
	switch {
	case n.normalize != nil:
		key := n.normalize.Key
		o.source = n
		if o.restrict(func(c int) int { return indexIf(slices.Contains(key, c), c) }) && containsAll(o.reads(), key) {
			t.found = append(t.found, o)
		}
	case n.source != nil && n.changes && n.unique != nil:
		known := func(c int) bool { return slices.Contains(n.unique[0], c) || n.unstable[c] }
		for _, x := range o.conditions {
			o.tested = append(o.tested, slices.DeleteFunc(expr.Columns(x), known)...)
		}
		if o.source = n; o.tested != nil && o.restrict(func(c int) int { return indexIf(known(c), c) }) {
			t.found = append(t.found, o)
		}
	case n.drops:
		o.steps, o.conditions = append(slices.Clip(o.steps), n), slices.Concat(o.conditions, expr.Conjuncts(expr.And(n.expressions...)))
		t.trace(n.Inputs[0], o)
	case n.calc != nil:
		o.steps = append(slices.Clip(o.steps), n)
		o.keepConditions(staysAbove)
		o.rewrite(func(x expr.Expr) expr.Expr { return expr.Over(x, n.expressions) })
		t.trace(n.Inputs[0], o)
	default:
		o.direct, o.merged = o.direct && n.Kind == "Names", o.merged || n.Kind == "Union"
		for i, in := range n.Inputs {
			if below := o; below.restrict(func(c int) int { return n.inputColumn(i, c) }) {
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
func (n *Node) inputColumn(input, c int) int {
	width := len(n.Inputs[0].Columns)
	switch n.Kind {
	case "Names", "Union":
		return c
	case "Rank", "Distinct", "OverAggregate", "LookupJoin", "TemporalJoin", "Correlate":
		return indexIf(input == 0 && c < width, c)
	case "GroupAggregate":
		if n.keys != nil && c < len(n.keys[0]) {
			return n.keys[0][c]
		}
	case "Join":
		side := min(c/max(width, 1), 1)
		if c -= side * width; side == input {
			return c
		}
		if n.keys != nil && strings.HasPrefix(n.how, exec.Inner.String()) && slices.Contains(n.keys[side], c) {
			return n.keys[input][slices.Index(n.keys[side], c)]
		}
	}
	return -1
}

// restrict moves the expressions to other columns, and drops the conditions that read one for which to is -1. It reports whether the key
// could be moved.
func (o *keyOrigin) restrict(to func(c int) int) bool {
	lost := func(x expr.Expr) bool {
		return staysAbove(x) || slices.ContainsFunc(expr.Columns(x), func(c int) bool { return to(c) < 0 })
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
		kept = append(kept, losslessColumn(x))
	}
	return containsAll(kept, o.source.unique[0])
}

// keySpec computes the sink's key from rows of the source that may have nothing but their key.
func (o *keyOrigin) keySpec(p *planner) (spec exec.CalcSpec) {
	for _, x := range o.conditions {
		spec.Filters = append(spec.Filters, func(r *exec.Runtime) exec.Filter { return expr.CompileFilter(x, p.env(r)) })
	}
	slices.Reverse(spec.Filters) // a condition near the source may guard those downstream of it
	for _, x := range o.key {
		spec.Types = append(spec.Types, x.Type())
		spec.Columns = append(spec.Columns, func(r *exec.Runtime) exec.Kernel { return expr.Compile(x, p.env(r)) })
	}
	return spec
}
