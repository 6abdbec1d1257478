package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/batch"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// joinSpec describes the operator of a join, apart from its condition.
func joinSpec(n *logical.Node) opspec.JoinSpec {
	op := logical.OpOf[logical.JoinOp](n)
	spec := opspec.JoinSpec{Kind: op.Kind, NullSafe: op.NullSafe, Band: op.Band, AtEnd: op.AtEnd}
	for i, side := range []*opspec.Side{&spec.Left, &spec.Right} {
		side.Types, side.Keys = logical.TypesOf(op.Fields[i]), op.Keys[i]
		if t := op.Time; t != nil {
			spec.Interval, spec.Windows, spec.ProcessingTime = true, t.Windows, t.Proctime
			side.Rowtime, side.Keep, side.Unique, side.ToEpoch = t.Rowtime[i], t.Keep[i], t.Unique[i], toEpoch(t.Zones[i])
		} else {
			side.TTL = n.State.TTLs[i]
		}
	}
	spec.Right.AppendOnly = !n.Inputs[logical.RightSide].Updating
	fields, width := slices.Concat(op.Fields[:]...), len(op.Fields[logical.LeftSide])
	spec.AnyOf = anyOf(op.Conditions, fields, width, false)
	if spec.AnyOf == nil && op.Kind >= opspec.Semi && spec.Right.AppendOnly { // a range has many rows, but one match is enough here
		spec.AnyOf = anyOf(op.Conditions, fields, width, true)
	}
	return spec
}

func (p *Plan) compiledJoin(n *logical.Node) opspec.JoinSpec {
	spec := joinSpec(n)
	op := logical.OpOf[logical.JoinOp](n)
	spec.Consolidates, spec.Rewrites = p.of(n).consolidates, p.of(n).rewrites
	spec.Condition = p.joinCondition(n, op.Conditions, slices.Concat(op.Fields[:]...))
	return spec
}

// chooseHashJoin runs a join as a hash join. It builds on the right input unless a rule has chosen otherwise.
func (p *Plan) chooseHashJoin(n *logical.Node) {
	c, op := p.of(n), n.Join()
	c.hashJoin = &batch.HashJoinSpec{JoinSpec: p.compiledJoin(n), BuildLeft: op.BuildLeft, Broadcast: op.Broadcast}
	c.notes = []string{"build=[" + [2]string{"left", "right"}[c.hashJoin.BuildInput()] + "]"}
	if op.Broadcast {
		c.notes = append(c.notes, "broadcast=[true]")
	}
}

// maxComparisons bounds the indexes that a join keeps for one side of a key.
const maxComparisons = 4

// anyOf finds comparisons of columns of which at least one holds wherever the conditions of a join do; nil if there are none.
// The join can index its rows by them, which leaves its state as it is. The left side has the first n columns of both. Without
// ranges only equalities count.
func anyOf(conditions []expr.Expr, both []logical.Field, n int, ranges bool) []opspec.Comparison {
next:
	for _, c := range conditions {
		pairs, nulls, ok := alternatives(c, both, n, ranges)
		if !ok || len(pairs) > maxComparisons {
			continue
		}
		for _, column := range nulls { // as in NOT IN: l = r OR l IS NULL OR r IS NULL
			k := slices.IndexFunc(pairs, func(e opspec.Comparison) bool { return e.Columns[0] == column || n+e.Columns[1] == column })
			if k < 0 {
				continue next
			}
			pairs[k].OrNull = true
		}
		return pairs
	}
	return nil
}

// alternatives returns comparisons and columns such that, where e is true, a comparison holds or a column is NULL.
func alternatives(e expr.Expr, both []logical.Field, n int, ranges bool) (pairs []opspec.Comparison, nulls []int, ok bool) {
	column := func(x expr.Expr) (int, bool) {
		k := logical.ColumnOf(x)
		return k, k >= 0 && !both[k].FromProctime && both[k].Time != logical.Proctime
	}
	c, isCall := e.(*expr.Call)
	switch {
	case !isCall:
	case c.Name == "IS NULL":
		k, ok := column(c.Args[0])
		return nil, []int{k}, ok
	case c.Name == "AND":
		pairs, nulls, ok = alternatives(c.Args[0], both, n, ranges)
		if ok && len(pairs) > 0 {
			return pairs, nulls, true
		}
		return alternatives(c.Args[1], both, n, ranges)
	case c.Name == "OR":
		pairs, nulls, ok = alternatives(c.Args[0], both, n, ranges)
		if !ok {
			break
		}
		more, moreNulls, ok := alternatives(c.Args[1], both, n, ranges)
		more = slices.DeleteFunc(more, func(e opspec.Comparison) bool { return slices.Contains(pairs, e) })
		return append(pairs, more...), append(nulls, moreNulls...), ok
	case c.Name == "=" || ranges && c.Name != "<>" && contract.Mirrored[c.Name] != "":
		l, isColumn := column(c.Args[0])
		r, also := column(c.Args[1])
		op := c.Name
		if l >= n {
			l, r, op = r, l, contract.Mirrored[op]
		}
		if isColumn && also && l < n && r >= n && equalAsStored(both[l].Type, both[r].Type) &&
			(op == "=" || both[l].Type.Physical() == types.Ints) {
			return []opspec.Comparison{{Columns: [2]int{l, r - n}, Op: op}}, nil, true
		}
	}
	return nil, nil, false
}

// equalAsStored reports whether values of two types are equal only if their stored forms are.
func equalAsStored(x, y types.Type) bool {
	switch {
	case x.IsTimestamp():
		return x.Kind == y.Kind && x.Precision == y.Precision
	case x.IsExact(), x.Kind == types.Date, x.Kind == types.Varchar && y.Kind == types.Varchar:
		return logical.SameForm(x, y)
	}
	return false
}
