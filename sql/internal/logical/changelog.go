package logical

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
)

// Materialize returns the rows that remain of a changelog, if operators block; otherwise it returns in.
func (p *Planner) Materialize(in *Node) *Node {
	if !in.Changes || !p.Mode.Blocking {
		return in
	}
	n := &Node{
		Kind: KindMaterialize, Inputs: []*Node{in}, Columns: in.Columns, Unique: in.Unique,
		Op: &SetOp{Kind: opspec.Remaining, Types: in.Types(), AtEnd: true}, MayBlock: true,
		State: State{Meaning: fmt.Sprintf(materializeState, in.TableList())},
	}
	n.KeyBy(UpTo(len(in.Columns)))
	return n
}

// Materializer shows one row of each key, and the next one when that is taken away.
func (p *Planner) Materializer(in *Node, key []int, conflict opspec.Conflict) *Node {
	spec := opspec.MaterializerSpec{
		Types: in.Types(), Key: key, OnConflict: conflict, InsertsOnly: !in.Changes, TTL: flow.Duration(p.Settings.TTL),
	}
	n := &Node{
		Kind: KindSinkMaterializer, Text: ColumnNames(in, key), Inputs: []*Node{in}, Columns: in.Columns,
		Op: &MaterializerOp{MaterializerSpec: spec}, Changes: in.Changes, Unique: [][]int{key},
		State: State{
			TTLs:    []flow.Time{spec.TTL},
			Meaning: fmt.Sprintf(materializerState, in.TableList(), KeyNames(in, key)),
		},
	}
	n.KeyBy(key)
	return n
}

// An outer join of inserts takes back only rows that it has filled with nulls. If a condition above drops those, inserts are all that is
// left, and a sink for inserts can take them.

// InsertsOnly says whether a node takes back no row that has values in all of the required columns.
func (n *Node) InsertsOnly(required []int, seen map[*Node]bool) bool {
	if !n.Changes || seen[n] {
		return !n.Changes
	}
	seen[n] = true
	var below []int
	switch {
	case n.Op == nil:
		below = required
	case n.IsFilter():
		below = slices.Concat(required, RequiredBy(expr.And(n.Expressions...)))
	case n.Kind == KindCalc:
		for _, c := range required {
			below = append(below, nullWith(n.Expressions[c])...)
		}
	case n.Kind == KindJoin:
		return n.joinsInserts(required, seen)
	default:
		return false
	}
	below = slices.Compact(slices.Sorted(slices.Values(below)))
	return !slices.ContainsFunc(n.Inputs, func(in *Node) bool { return !in.InsertsOnly(below, seen) })
}

// joinsInserts is insertsOnly of a join.
func (n *Node) joinsInserts(required []int, seen map[*Node]bool) bool {
	var left, right []int
	for _, c := range required {
		if width := len(n.Inputs[0].Columns); c < width {
			left = append(left, c)
		} else {
			right = append(right, c-width)
		}
	}
	kind := n.Join().Kind
	padsLeft, padsRight := kind == RightOuter || kind == FullOuter, kind == LeftOuter || kind == FullOuter
	if kind == Anti || left == nil && padsLeft || right == nil && padsRight {
		return false
	}
	return n.Inputs[0].InsertsOnly(left, seen) && n.Inputs[1].InsertsOnly(right, seen)
}

// NewSink writes the rows of in to the table, or other destination, of a name.
func NewSink(in *Node, name string, op *SinkOp) *Node {
	return &Node{
		Kind: KindSink, Text: name, Inputs: []*Node{in}, Columns: in.Columns, Op: op, Changes: in.Changes,
		State: State{Meaning: fmt.Sprintf(sinkState, name)},
	}
}
