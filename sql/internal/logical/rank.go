package logical

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Sort orders all rows in one subtask. op is a *SortOp or a *StreamSortOp.
func (p *Planner) Sort(kind string, in *Node, by []rowdata.Order, op Op) *Node {
	return &Node{
		Kind: kind, Inputs: []*Node{in}, Columns: in.Columns, Op: op, Single: true, MayBlock: p.Mode.Blocking,
		State: State{Meaning: "order of " + strings.Join(in.Tables(), ", "), How: fmt.Sprint(by)},
	}
}

// Rank is Top-N: the rows in places offset < n ≤ end of each partition.
func (p *Planner) Rank(in *Node, partition []int, by []rowdata.Order, offset, end int, number bool) *Node {
	spec := &RankOp{RankSpec: opspec.RankSpec{
		Types: in.Types(), Partition: partition, By: by, Offset: offset, End: end, Number: number, Changes: in.Changes, Due: -1,
		TTL: flow.Duration(p.Settings.TTL), MiniBatch: p.Settings.MiniBatch,
	}}
	n := &Node{
		Kind: "Rank", Inputs: []*Node{in}, Columns: slices.Clone(in.Columns), Op: spec, Changes: true, MayBlock: p.Mode.Blocking,
		Text:  RankText(in, partition, by, offset, end),
		State: State{Meaning: fmt.Sprintf("first of %s by %s", strings.Join(in.Tables(), ", "), KeyNames(in, partition))},
	}
	n.How = n.Text
	time := NoTime
	if len(by) == 1 {
		time = in.Columns[by[0].Column].Time
	}
	w := in.Windows
	switch {
	case len(by) == 0 && !in.Changes:
		n.Changes = false // those that come first stay
		if len(partition) == 0 && end < math.MaxInt {
			n.Limit = max(end, 1)
		}
	case w.complete() && slices.Contains(partition, w.Start) && slices.Contains(partition, w.End) && !w.Clock && !in.Changes:
		spec.Due, spec.Early, spec.Zone, spec.TTL = w.End, 1, w.Zone, 0
		n.Changes, n.Kind = false, "WindowRank"
	case time != NoTime && end == 1 && !in.Changes:
		n.Kind = "Deduplicate"
		spec.NewestFirst = by[0].Desc
		n.Changes = by[0].Desc
		if !by[0].Desc && time == Rowtime {
			spec.Due, spec.Remember = by[0].Column, true
		}
	}
	if end == 1 {
		n.Unique = [][]int{partition}
	}
	if number {
		n.Columns = append(n.Columns, Field{Name: "$n", Type: types.Type{Kind: types.BigInt, NotNull: true}})
	}
	if !n.Changes { // else a row may go when its window has ended
		n.Windows = w
	} else if spec.AtEnd = p.Mode.Blocking; spec.AtEnd {
		n.EmitAtEnd()
	}
	n.KeyBy(partition)
	n.TTLs = []flow.Time{spec.TTL}
	n.Hashed = [][]int{partition}
	return n
}

// RankText is Node.Text of a Top-N or an OVER.
func RankText(in *Node, partition []int, by []rowdata.Order, offset, end int) string {
	var b strings.Builder
	if len(partition) > 0 {
		fmt.Fprintf(&b, "partitionBy=[%s], ", ColumnNames(in, partition))
	}
	b.WriteString("orderBy=[")
	for i, o := range by {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(in.Columns[o.Column].Name)
		if o.Desc {
			b.WriteString(" DESC")
		}
	}
	fmt.Fprintf(&b, "], rows=[%d", offset+1)
	if end < math.MaxInt {
		fmt.Fprintf(&b, "..%d", end)
	}
	b.WriteString("]")
	return b.String()
}
