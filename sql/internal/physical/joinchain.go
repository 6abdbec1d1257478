package physical

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// This file decides whether a chain of joins can run as one multi-way join, and whether that pays.

// joinChain is a sequence of regular joins, each of which has the previous one as its left input. Positions count the
// columns of all inputs, in their order.
type joinChain struct {
	joins  []*logical.Node
	inputs []*logical.Node
	specs  []opspec.MultiJoinInput
	// columns has the position of each column of the node that the chain ends with.
	columns []int
	// conditions are those of the inner joins beside their keys, and those of the filters between the joins. They read positions.
	conditions []expr.Expr
	// manyToMany says that some join has a unique key on neither side.
	manyToMany bool
}

// maxChainInputs bounds the inputs of a multi-way join, whose plan grows with their square.
const maxChainInputs = 32

// The reasons why a join does not become part of a multi-way join, for EXPLAIN and for the warning about a hint.
const (
	byHint             = "switched off"
	hasOtherKind       = "only inner and left joins qualify"
	hasTimeToLive      = "its state has a time to live"
	hasOwnTTL          = "the previous result has another time to live than its tables"
	hasExpiringMatches = "its left join has a time to live, and no unique key on the right"
	hasNoKey           = "it has no equality that excludes NULL"
	hasVolatile        = "a column or a condition is not deterministic"
	hasOuterFilter     = "its left join has a condition beside the keys"
	hasSplitKey        = "its keys come from several tables"
	hasComputed        = "a column is computed between the joins"
	hasOtherReader     = "the previous join has other readers"
	hasManyInputs      = "too many inputs"
	inProgram          = "the job has operators of a program"
	hasFewInputs       = "it needs at least three inputs"
	needsOrder         = "an operator downstream depends on the order of rows"
	savesLittle        = "the previous result is small"
	isSlower           = "changes would visit rows that an earlier join or condition drops"
)

// obstacle says why a join cannot be part of any multi-way join; empty if it can.
func (p *Plan) obstacle(n *logical.Node) string {
	const right = logical.RightSide
	op := n.Join()
	switch {
	case op.MultiJoin == logical.NeverMultiJoin:
		return byHint
	case op.Kind != opspec.Inner && op.Kind != opspec.LeftOuter:
		return hasOtherKind
	case hasTTL(n) && p.planner.Settings.StreamingVersion < contract.StreamingV4:
		return hasTimeToLive
	case op.Kind == opspec.LeftOuter && n.State.TTLs[right] > 0 && !isUnique(n.Inputs[right], op.Keys[right]):
		return hasExpiringMatches
	case len(op.NullSafe) == 0 || slices.Contains(op.NullSafe, true):
		return hasNoKey
	case len(p.of(n).feeds) > 0 || slices.ContainsFunc(op.Conditions, logical.Unpushable):
		return hasVolatile
	case op.Kind == opspec.LeftOuter && len(op.Conditions) > 0:
		return hasOuterFilter
	}
	return ""
}

// newChain returns the chain of a single join, which has no obstacle.
func newChain(n *logical.Node) *joinChain {
	left, keys := n.Inputs[logical.LeftSide], n.Join().Keys[logical.LeftSide]
	c := &joinChain{
		inputs: []*logical.Node{left}, columns: logical.UpTo(len(left.Columns)),
		specs: []opspec.MultiJoinInput{{Types: left.Types(), Parent: opspec.NoParent, Keys: keys, Unique: isUnique(left, keys)}},
	}
	c.specs[0].TTL = n.State.TTLs[logical.LeftSide]
	c, _ = c.extended(n) // all keys are from the one input
	return c
}

// resultTTL returns the time to live of a result in a multi-way join: the shortest of the rows that it needs, or 0 if they have none.
func (c *joinChain) resultTTL() (shortest flow.Time) {
	for _, spec := range c.specs {
		if spec.TTL > 0 && !spec.Outer && (shortest == 0 || spec.TTL < shortest) {
			shortest = spec.TTL
		}
	}
	return shortest
}

// locate returns the input and its column at a position.
func (c *joinChain) locate(position int) (input, column int) {
	for position >= len(c.specs[input].Types) {
		position -= len(c.specs[input].Types)
		input++
	}
	return input, position
}

// fields returns the columns of all inputs.
func (c *joinChain) fields() (all []logical.Field) {
	for _, in := range c.inputs {
		all = append(all, in.Columns...)
	}
	return all
}

// through returns the chain that ends with n, a filter, a projection or an alias of this one; nil if n computes a column.
func (c *joinChain) through(n *logical.Node) *joinChain {
	next := *c
	if n.IsFilter() {
		next.conditions = slices.Concat(c.conditions, logical.MovedAll(n.Expressions, func(k int) int { return c.columns[k] }))
		if slices.ContainsFunc(n.Expressions, logical.Unpushable) {
			return nil
		}
		return &next
	}
	next.columns = nil
	for _, x := range n.Projection() {
		k := copiedColumn(x)
		if k < 0 {
			return nil
		}
		next.columns = append(next.columns, c.columns[k])
	}
	return &next
}

// copiedColumn returns the column whose stored value x has, or -1. That includes the casts by which keys get a common type.
func copiedColumn(x expr.Expr) int {
	k := logical.LosslessColumn(x)
	if call, ok := x.(*expr.Call); ok && k >= 0 {
		from, to := call.Args[0].Type(), call.T
		if !(from.IsWhole() && to.IsWhole() || from.Kind == types.Varchar && to.Kind == types.Varchar) {
			return -1
		}
		return copiedColumn(call.Args[0])
	}
	return k
}

// isUnique is logical.UniqueBy that also sees through lossless casts.
func isUnique(n *logical.Node, key []int) bool {
	if logical.UniqueBy(n, key) {
		return true
	}
	if !n.IsProjection() {
		return false
	}
	var below []int
	for _, x := range logical.Picked(n.Projection(), key) {
		if k := logical.LosslessColumn(x); k >= 0 {
			below = append(below, k)
		}
	}
	return isUnique(n.Inputs[0], below)
}

// extended returns the chain with one more join, whose left input is this chain. ok is false if the left keys of that
// join are not all from one input.
func (c *joinChain) extended(n *logical.Node) (next *joinChain, ok bool) {
	op, right := n.Join(), n.Inputs[logical.RightSide]
	spec := opspec.MultiJoinInput{Types: right.Types(), Keys: op.Keys[logical.RightSide], Outer: op.Kind == opspec.LeftOuter}
	spec.Unique, spec.TTL = isUnique(right, spec.Keys), n.State.TTLs[logical.RightSide]
	for i, k := range op.Keys[logical.LeftSide] {
		input, column := c.locate(c.columns[k])
		if i > 0 && input != spec.Parent {
			return nil, false
		}
		spec.Parent, spec.ParentKeys = input, append(spec.ParentKeys, column)
	}
	next = &joinChain{
		joins: append(slices.Clip(c.joins), n), inputs: append(slices.Clip(c.inputs), right), specs: append(slices.Clone(c.specs), spec),
		columns: slices.Clone(c.columns), manyToMany: c.manyToMany || !spec.Unique && !isUnique(c.inputs[spec.Parent], spec.ParentKeys),
	}
	// An inner join drops the rows in which its key is padding, so the left joins that lead to that key are inner joins too.
	for i := spec.Parent; !spec.Outer && i > 0; i = next.specs[i].Parent {
		next.specs[i].Outer = false
	}
	first := len(c.fields())
	for k := range right.Columns {
		next.columns = append(next.columns, first+k)
	}
	next.conditions = slices.Concat(c.conditions, logical.MovedAll(op.Conditions, func(k int) int { return next.columns[k] }))
	return next, true
}

// pays reports whether the last join of next, which extends c, costs about as much in a multi-way join as by itself.
//
// By itself, a change of its right input visits the stored results of c. In a multi-way join it visits the rows of the parent,
// and finds out only then whether they are part of those results. That is much worse if they are many, and most are not.
func (c *joinChain) pays(next *joinChain) bool {
	last, op := next.specs[len(c.specs)], next.joins[len(c.joins)].Join()
	if op.Band != nil || joinSpec(next.joins[len(c.joins)]).AnyOf != nil { // by itself, the join has an index for its condition
		return false
	}
	if len(c.conditions) > 0 && (c.manyToMany || !last.Unique) { // they would be tested only after all joins
		return false
	}
	if isUnique(c.inputs[last.Parent], last.ParentKeys) || last.Unique && c.hasOneKey(last) {
		return true
	}
	drops, selective := false, len(c.conditions) > 0
	// A filter on the fact table of a star or snowflake is harmless: a change visits no more than the rows of its dimensions in vain.
	isStar := !slices.ContainsFunc(c.specs[1:], func(s opspec.MultiJoinInput) bool { return !s.Unique })
	for i, spec := range c.specs {
		drops = drops || i > 0 && !spec.Outer
		selective = selective || i != last.Parent && (i > 0 || !isStar) && !spec.Outer && isFiltered(c.inputs[i])
	}
	return !selective && (last.Unique || !drops)
}

// isSmallBefore reports whether c is a single join whose result is cheaper to store than to look up again for each change of the
// next input. That holds if it has no strings, and the next input has the details of its rows, as lines are those of orders.
func (c *joinChain) isSmallBefore(next *joinChain) bool {
	last, join := next.specs[len(c.specs)], next.joins[len(c.joins)]
	left := join.Inputs[logical.LeftSide]
	isWide := slices.ContainsFunc(left.Types(), func(t types.Type) bool { return t.Physical() == types.Texts })
	return len(c.joins) == 1 && !isWide && !last.Unique && !last.Outer && IsKeyOf(left, join.Join().Keys[logical.LeftSide])
}

// hasOneKey reports whether all joins of the chain, and one more, are on the same key.
func (c *joinChain) hasOneKey(more opspec.MultiJoinInput) bool {
	return !slices.ContainsFunc(append(slices.Clone(c.specs[1:]), more), func(s opspec.MultiJoinInput) bool {
		return !slices.Equal(s.ParentKeys, c.specs[s.Parent].Keys)
	})
}

// rooted returns the inputs with the root from which most joins lead to a unique key. A row is found fastest by the key of the
// join with its parent, so that is the fact table, wherever the query has it.
func (c *joinChain) rooted() (best []opspec.MultiJoinInput) {
	most := -1
	for root, spec := range c.specs {
		if spec.Outer {
			continue
		}
		all, unique := opspec.Rerooted(c.specs, root), 0
		for i := range all {
			all[i].Unique, all[i].Distinct = isUnique(c.inputs[i], all[i].Keys), c.inputs[i].UniqueKeys != nil
			if all[i].Unique && i != root {
				unique++
			}
		}
		if unique > most {
			best, most = all, unique
		}
	}
	return best
}

// isFiltered reports whether the rows of n have passed a filter since the last operator with several inputs.
func isFiltered(n *logical.Node) bool {
	for !n.IsFilter() && len(n.Inputs) == 1 {
		n = n.Inputs[0]
	}
	return n.IsFilter()
}
