package physical

import (
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// onlyRises reports whether the rows of a Top-N are never deleted, and never move down or to another partition. That holds for
// groups of an append-only input, ordered by their keys, by descending counts or maxima, or by ascending minima.
func onlyRises(n *logical.Node, spec *opspec.RankSpec) bool {
	in, origin := beforeProjections(n.Inputs[0])
	group := logical.OpOf[logical.GroupOp](in)
	if group == nil || group.Updating || group.TTL > 0 || spec.TTL > 0 || !spec.Updating {
		return false
	}
	varies := func(c int) bool { return origin[c] < 0 || origin[c] >= len(group.Keys) }
	mayFall := func(o rowdata.Order) bool {
		c := origin[o.Column]
		return varies(o.Column) && (c < 0 || !rises(in.Calls[c-len(group.Keys)], o))
	}
	return !slices.ContainsFunc(spec.Partition, varies) && !slices.ContainsFunc(spec.By, mayFall)
}

// rises reports whether a further row can only move the result of a call towards the front of an order.
func rises(c logical.Call, o rowdata.Order) bool {
	t := c.Field.Type
	switch name := c.Signature.Name; name {
	case "COUNT":
		return o.Desc
	case "MIN", "MAX":
		return o.Desc == (name == "MAX") && (o.NullsLast || t.NotNull) && (t.Physical() == types.Ints || t.Kind == types.Decimal)
	}
	return false
}

// beforeProjections returns the first node from n upstream that is no synchronous projection, and the column of that node that each
// column of n copies, or -1.
func beforeProjections(n *logical.Node) (_ *logical.Node, origin []int) {
	origin = logical.UpTo(len(n.Columns))
	for n = n.SkipAliases(); n.IsCalc() && !n.IsFilter() && n.Async == nil && n.Mapping != nil; n = n.Inputs[0].SkipAliases() {
		for i, c := range origin {
			if c >= 0 {
				origin[i] = n.Mapping[c]
			}
		}
	}
	return n, origin
}
