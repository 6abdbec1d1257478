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
	if !in.Updating || !p.Mode.Blocking {
		return in
	}
	n := &Node{
		Kind: KindMaterialize, Inputs: []*Node{in}, Columns: in.Columns, UniqueKeys: in.UniqueKeys,
		Op: &SetOp{Kind: opspec.Remaining, Types: in.Types(), AtEnd: true}, MayBlock: true,
		State: State{Description: fmt.Sprintf(materializeState, in.TableList())},
	}
	n.KeyBy(UpTo(len(in.Columns)))
	return n
}

// Materializer creates a SinkMaterializer. It emits one row for each key, and the next one when that is retracted.
func (p *Planner) Materializer(in *Node, key []int, conflict opspec.Conflict) *Node {
	spec := opspec.MaterializerSpec{
		Types: in.Types(), Key: key, OnConflict: conflict, InsertsOnly: !in.Updating, TTL: flow.Duration(p.Settings.TTL),
	}
	n := &Node{
		Kind: KindSinkMaterializer, Text: ColumnNames(in, key), Inputs: []*Node{in}, Columns: in.Columns,
		Op: &MaterializerOp{MaterializerSpec: spec}, Updating: in.Updating, UniqueKeys: [][]int{key},
		State: State{
			TTLs:        []flow.Time{spec.TTL},
			Description: fmt.Sprintf(materializerState, in.TableList(), KeyNames(in, key)),
		},
	}
	n.KeyBy(key)
	return n
}

// InsertsOnly reports whether n retracts no row in which all required columns are non-null.
//
// An outer join of insert-only inputs retracts only rows that it has padded with nulls. If a filter downstream drops
// those, the result is insert-only, and can go to an append-only sink.
func (n *Node) InsertsOnly(required []int, seen map[*Node]bool) bool {
	if !n.Updating || seen[n] {
		return !n.Updating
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

// joinsInserts is InsertsOnly for a regular join.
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
		Kind: KindSink, Text: name, Inputs: []*Node{in}, Columns: in.Columns, Op: op, Updating: in.Updating,
		State: State{Description: fmt.Sprintf(sinkState, name)},
	}
}
