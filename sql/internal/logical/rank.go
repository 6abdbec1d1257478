package logical

import (
	"fmt"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Sort orders all rows in one subtask. op is a *SortOp or a *StreamSortOp.
func (p *Planner) Sort(kind Kind, in *Node, by []rowdata.Order, op Op) *Node {
	return &Node{
		Kind: kind, Inputs: []*Node{in}, Columns: in.Columns, Op: op, Singleton: true, MayBlock: p.Mode.Blocking,
		State: State{Description: fmt.Sprintf(sortState, in.TableList()), Parameters: fmt.Sprint(by)},
	}
}

// Rank is Top-N: the rows with ranks offset < n ≤ end of each partition.
func (p *Planner) Rank(in *Node, partition []int, by []rowdata.Order, offset, end int, number bool) *Node {
	spec := &RankOp{RankSpec: opspec.RankSpec{
		Types: in.Types(), Partition: partition, By: by, Offset: offset, End: end, Number: number, Updating: in.Updating, DueColumn: -1,
		TTL: flow.Duration(p.Settings.TTL), MiniBatch: p.Settings.MiniBatch,
	}}
	n := &Node{
		Kind: KindRank, Inputs: []*Node{in}, Columns: slices.Clone(in.Columns), Op: spec, Updating: true, MayBlock: p.Mode.Blocking,
		Text: RankText(in, partition, by, offset, end), ShownKeys: orderNames(in, by),
		State: State{Description: fmt.Sprintf(rankState, in.TableList(), KeyNames(in, partition))},
	}
	n.State.Parameters = n.Text
	time := NoTime
	if len(by) == 1 {
		time = in.Columns[by[0].Column].Time
	}
	w := in.Windows
	switch {
	case len(by) == 0 && !in.Updating:
		n.Updating = false // the first rows to arrive are final
		if len(partition) == 0 && end < math.MaxInt {
			n.Limit = max(end, 1)
		}
	case w.within(partition) && !w.Proctime && !in.Updating:
		spec.DueColumn, spec.Early, spec.Zone, spec.TTL = w.End, 1, w.Zone, 0
		n.Updating, n.Kind = false, KindWindowRank
	case time != NoTime && end == 1 && !in.Updating:
		n.Kind = KindDeduplicate
		spec.NewestFirst = by[0].Desc
		n.Updating = by[0].Desc
		if !by[0].Desc && time == Rowtime {
			spec.DueColumn, spec.MarkEmitted = by[0].Column, true
		}
	}
	if end == 1 {
		n.UniqueKeys = [][]int{partition}
	}
	if number {
		n.Columns = append(n.Columns, Field{Name: "$n", Type: types.Type{Kind: types.BigInt, NotNull: true}})
	}
	switch {
	case !n.Updating: // otherwise a row may be retracted after its window has ended
		n.Windows = w
	case p.Mode.Blocking:
		spec.AtEnd = true
		n.EmitAtEnd()
	}
	n.KeyBy(partition)
	n.State.TTLs = []flow.Time{spec.TTL}
	n.Distributions = [][]int{partition}
	return n
}
