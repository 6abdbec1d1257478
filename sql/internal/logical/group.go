package logical

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// Call is a call of an aggregate function, with its arguments as columns.
type Call struct {
	Spec      opspec.Aggregate
	Field     Field
	Text      string
	Signature aggregate.Call
	// Lag is the offset of LAG or LEAD. LagRequired says that its default is not null.
	Lag         int
	LagRequired bool
}

// NeverRetracts switches to the smaller accumulator for append-only input, where that gives the same values. The name,
// which identifies the state, stays. An OVER of changing input replays rows instead of retracting them, and stores no
// accumulators.
func (c *Call) NeverRetracts() {
	call := c.Signature
	if !call.Retract || !slices.Contains([]string{"MIN", "MAX", "FIRST_VALUE", "LAST_VALUE", "COUNT", "SUM", "AVG"}, call.Name) {
		return
	}
	call.Retract = false
	if f, err := aggregate.Bind(call); err == nil { // otherwise the retracting variant stays, which is right too
		c.Spec.Func = f
	}
}

var orderless = strings.Fields("COUNT SUM AVG MIN MAX STDDEV STDDEV_POP STDDEV_SAMP VARIANCE VAR_POP VAR_SAMP")

// IgnoresOrder reports whether the function is known not to depend on the order of rows.
func (c Call) IgnoresOrder() bool { return slices.Contains(orderless, c.Signature.Name) }

// Mergeable reports whether the call can run in two phases: it ignores the order of rows, and its accumulator is small.
func (c Call) Mergeable() bool { return c.IgnoresOrder() && !c.Signature.Distinct }

// Phases splits a mergeable aggregate in two. The second phase reads the accumulators of the first from a column.
func (c Call) Phases(column int) (partial, final Call) {
	partial, final = c, c
	partial.Spec.Func, final.Spec.Func = c.Spec.Func.Partial(), c.Spec.Func.Final()
	partial.Spec.Type, partial.Field.Type = partial.Spec.Func.Result, partial.Spec.Func.Result
	final.Spec.Args, final.Spec.Filter = []int{column}, -1
	return partial, final
}

// groupNode returns an aggregation without its Op. Its columns are the keys, then the aggregates.
func groupNode(kind Kind, in *Node, keys []int, calls []Call) (n *Node, aggregates []opspec.Aggregate) {
	n = &Node{Kind: kind, Inputs: []*Node{in}, Calls: calls, Digest: fmt.Sprint(keys), Distributions: [][]int{UpTo(len(keys))}}
	for _, k := range keys {
		n.Columns = append(n.Columns, in.Columns[k])
	}
	n.Columns = WithoutTimeAttributes(n.Columns)
	var names []string
	var same strings.Builder
	for _, c := range calls {
		aggregates = append(aggregates, c.Spec)
		// Otherwise the aggregate would start empty beside the state of a release that ignored its ORDER BY.
		n.State.Revised = n.State.Revised || c.Signature.Ordered
		n.Columns, names, n.State.Parts = append(n.Columns, c.Field), append(names, c.Text), append(n.State.Parts, c.Spec.Name)
		fmt.Fprintf(&same, " %q%v%d ", c.Spec.Name, c.Spec.Args, c.Spec.Filter)
	}
	n.Digest += same.String()
	for _, k := range keys {
		n.ShownKeys = append(n.ShownKeys, in.Columns[k].Name)
	}
	n.Text = fmt.Sprintf(groupText, ColumnNames(in, keys), strings.Join(names, ", "))
	n.State.Description = fmt.Sprintf(groupState, in.TableList(), KeyNames(in, keys))
	n.KeyBy(keys)
	return n, aggregates
}

// Aggregate creates a GROUP BY. Its columns are the keys, then the aggregates. ttl applies unless the groups are windows.
func (p *Planner) Aggregate(in *Node, keys []int, calls []Call, global bool, ttl flow.Time) *Node {
	byClock := false
	if in.Windows.within(keys) && in.Windows.Proctime {
		in, byClock = p.endByWatermarks(in)
	}
	in, keys, calls = p.narrowGroups(in, keys, calls)
	n, aggregates := groupNode(KindGroupAggregate, in, keys, calls)
	spec := &GroupOp{GroupSpec: opspec.GroupSpec{
		Types: in.Types(), Keys: keys, Aggregates: aggregates, Updating: in.Updating, DueColumn: -1, TTL: ttl, MiniBatch: p.Settings.MiniBatch,
	}}
	n.Op, n.Updating, n.MayBlock = spec, true, p.Mode.Blocking
	w := in.Windows
	switch {
	case w.within(keys):
		p.ignoreTTL(ttl)
		n.Kind, n.Updating = KindWindowAggregate, false
		spec.DueColumn, spec.Early, spec.ProcessingTime, spec.TTL = w.End, 1, byClock, 0
		spec.Zone = w.Zone
		if w.Proctime && !byClock {
			n.markClocked()
		}
		n.Windows = &Windows{slices.Index(keys, w.Start), slices.Index(keys, w.End), slices.Index(keys, w.Time), w.Zone, w.Proctime}
		if t := n.Windows.Time; t >= 0 {
			n.Columns[t].Time = in.Columns[w.Time].Time
		}
	case p.Settings.Batch:
		n.Updating, spec.AtEnd, spec.EmitIfEmpty = false, true, global
	}
	n.UniqueKeys, n.State.TTLs = [][]int{UpTo(len(keys))}, []flow.Time{spec.TTL}
	n.Digest += fmt.Sprint(spec.DueColumn, spec.ProcessingTime, spec.AtEnd, spec.EmitIfEmpty, spec.TTL)
	if p.offloadsGroups(calls) {
		return p.offloadedGroups(n, spec)
	}
	return n
}

// narrowGroups prunes the columns that a GROUP BY does not read, so that its exchange does not carry them. It returns
// the new input, and the keys and calls rewritten for it.
func (p *Planner) narrowGroups(in *Node, keys []int, calls []Call) (*Node, []int, []Call) {
	read := slices.Clone(keys)
	for _, c := range calls {
		read = append(read, c.Spec.Args...)
		if c.Spec.Filter >= 0 {
			read = append(read, c.Spec.Filter)
		}
	}
	slices.Sort(read)
	read = slices.Compact(read)
	if len(read) == 0 || len(read) == len(in.Columns) {
		return in, keys, calls
	}
	calls = slices.Clone(calls)
	for i := range calls {
		s := &calls[i].Spec
		s.Args, s.Filter = MapColumnSets(read, [][]int{s.Args})[0], MapColumn(read, s.Filter)
	}
	return p.Pick(in, read), MapColumnSets(read, [][]int{keys})[0], calls
}

// LocalGroups is the first phase of an aggregation. Each subtask aggregates its own rows, so there is no exchange.
func LocalGroups(in *Node, keys []int, calls []Call) *Node {
	n, aggregates := groupNode(KindLocalGroupAggregate, in, keys, calls)
	n.PartitionKeys, n.Singleton, n.Distributions, n.State.Description = nil, false, nil, ""
	n.Op, n.MayBlock = &LocalGroupOp{Types: in.Types(), Keys: keys, Aggregates: aggregates}, true
	return n
}

// Distinct removes duplicate rows. It remembers a row for ttl.
func (p *Planner) Distinct(in *Node, ttl flow.Time) *Node {
	if in.Windows.complete() { // the state of a window is dropped when it ends
		return p.Aggregate(in, UpTo(len(in.Columns)), nil, false, 0)
	}
	n := &Node{
		Kind: KindDistinct, Inputs: []*Node{in}, Columns: in.Columns, Updating: in.Updating,
		Op: &SetOp{Kind: opspec.Distinct, Types: in.Types(), TTL: ttl}, MayBlock: p.Mode.Blocking,
		State: State{
			TTLs:        []flow.Time{ttl},
			Description: fmt.Sprintf(distinctState, KeyNames(in, UpTo(len(in.Columns))), in.TableList()),
		},
	}
	n.KeyBy(UpTo(len(in.Columns)))
	n.UniqueKeys = [][]int{UpTo(len(in.Columns))}
	return n
}

// NewExpand repeats each row for every grouping set.
func NewExpand(in *Node, spec ExpandOp, columns []Field) *Node {
	return &Node{
		Kind: KindExpand, Text: fmt.Sprintf(expandText, len(spec.Sets)), Inputs: []*Node{in}, Updating: in.Updating, Columns: columns,
		Op: &spec,
	}
}

// AggregatesWholePartitions reports whether n is a streaming OVER that corrects its results, and whose frame is the whole partition.
func (n *Node) AggregatesWholePartitions() bool {
	op := OpOf[OverOp](n)
	switch {
	case op == nil || op.Time != opspec.OnEveryChange:
		return false
	case op.Span != nil:
		return op.Span.From.Unbounded && op.Span.To.Unbounded
	}
	return len(op.By) == 0 && !op.Rows && op.Preceding < 0
}
