package rules

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// This file splits the aggregate functions for streamaggregate.go. The partial call is the original function, applied
// to the facts before their join. The final call combines the partial results after the join:
//
//	original and partial               final
//	SUM, COUNT                         SUM
//	MIN                                MIN
//	MAX                                MAX
//	AVG; SUM or COUNT with DISTINCT    MAX, which only passes the one partial result on
//
// The last line needs each final group to have a single partial group, and so does a SUM that rounds: see maySplit.

// maxSplitDigits is the precision of the widest decimals whose sum is split. A partial sum that overflows is NULL, which the final sum
// would skip. With these digits that takes a trillion rows of one key.
const maxSplitDigits = types.MaxDigits - 12

// maySplit reports whether a split call has the same result. onePerGroup says that no final group has several partial groups.
// Sums of integers wrap around in the same way in any order, whereas each partial sum of floats is rounded.
func maySplit(c aggregate.Call, onePerGroup bool) bool {
	switch c.Name {
	case "MIN", "MAX":
		return true
	case "COUNT":
		return onePerGroup || !c.Distinct
	case "SUM", "AVG":
		isWide := c.Args[0].Kind == types.Decimal && c.Args[0].Precision > maxSplitDigits
		return !isWide && c.Rounds() == c.Exact && (onePerGroup || c.Name == "SUM" && !c.Distinct && !c.Rounds())
	}
	return false
}

// orderByName returns the positions of the calls, sorted by the names of their state.
func orderByName(calls []logical.Call) []int {
	order := logical.UpTo(len(calls))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(calls[a].Spec.Name, calls[b].Spec.Name) })
	return order
}

// columnsOfCall returns the arguments of a call, and then its filter if it has one.
func columnsOfCall(c logical.Call) []int {
	if c.Spec.Filter < 0 {
		return slices.Clone(c.Spec.Args)
	}
	return append(slices.Clone(c.Spec.Args), c.Spec.Filter)
}

// withValue returns a node that has the columns of n and one for x, and the position of that.
func (o *optimizer) withValue(n *logical.Node, x expr.Expr) (*logical.Node, int) {
	return o.WithColumn(n, logical.NewBound(x, func(c int) (logical.Field, bool) { return n.Columns[c], true }))
}

// partialCall returns the call c as it applies to the facts, and the facts with further columns for its arguments and
// its filter. values is groupDemand.values for the facts. ok is false if the function cannot be bound there, or depends
// on the order of rows.
func (o *optimizer) partialCall(c logical.Call, facts *logical.Node, values []expr.Expr) (_ *logical.Node, _ logical.Call, ok bool) {
	columns := columnsOfCall(c)
	for i, k := range columns {
		facts, columns[i] = o.withValue(facts, values[k])
	}
	c.Spec.Args = columns[:len(c.Spec.Args)]
	if c.Spec.Filter >= 0 {
		c.Spec.Filter = columns[len(c.Spec.Args)]
	}
	if !facts.Updating {
		c.Signature.Retract, c.Spec.Name = false, c.Spec.Name+logical.InsertOnlyPartSuffix
	}
	var err error
	c.Spec.Func, err = aggregate.Bind(c.Signature)
	return facts, c, err == nil && !c.Signature.Ordered
}

// finalCall returns the call that combines the partial results of c, which are in a column of rows. It also returns
// rows, with a further column if the call needs one.
//
// padded says that an outer join may have put NULL in place of a partial result. That stands for one padded row, which
// counts as 1 for COUNT(*) without a filter, and as 0 for any other COUNT.
func (o *optimizer) finalCall(c logical.Call, rows *logical.Node, column int, padded bool) (_ *logical.Node, _ logical.Call, ok bool) {
	name := c.Signature.Name
	switch {
	case name == "MIN":
	case name == "AVG" || c.Signature.Distinct: // the group has one partial result, which a violated primary key may repeat
		name = "MAX"
	case name == "COUNT":
		name = "SUM"
	}
	if padded && c.Signature.Name == "COUNT" {
		var ofPadding int64
		if len(columnsOfCall(c)) == 0 {
			ofPadding = 1
		}
		rows, column = o.withValue(rows, expr.OrElse(rows.Column(column), ofPadding))
	}
	partial := rows.Columns[column]
	c.Signature = aggregate.Call{Name: name, Args: []types.Type{partial.Type}, Retract: true, Exact: c.Signature.Exact && name == "SUM"}
	c.Text, c.Spec.Args, c.Spec.Filter = name+"("+c.Text+")", []int{column}, -1
	c.Spec.Name = logical.PartName(c.Signature, []string{c.Spec.Name}, "")
	var err error
	c.Spec.Func, err = aggregate.Bind(c.Signature)
	return rows, c, err == nil
}
