package logical

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/types"
)

// Window is the node of a window function over a time column.
func (p *Planner) Window(in *Node, op WindowOp, column int) *Node {
	spec := opspec.WindowSpec(op)
	spec.Types, spec.Rowtime = in.Types(), column
	time := in.Columns[column]
	if time.Time == Proctime {
		spec.Rowtime = -1
	}
	if time.Type.Kind == types.TimestampLtz || time.Time == Proctime {
		spec.Zone = p.zone()
	}
	n := &Node{Kind: KindWindowFunction, Inputs: []*Node{in}, Updating: in.Updating && spec.Kind != opspec.Session}
	added := spec.Columns()
	n.Columns = append(slices.Clone(in.Columns),
		Field{Name: "window_start", Type: added[0]}, Field{Name: "window_end", Type: added[1]}, Field{Name: "window_time", Type: added[2], Time: time.Time})
	k := len(in.Columns)
	n.Windows = &Windows{Start: k, End: k + 1, Time: k + 2, Zone: spec.Zone, Proctime: time.Time == Proctime}
	n.Text = fmt.Sprintf(windowText, spec.Kind.String(), time.Name)
	if spec.Kind == opspec.Session {
		n.State.Description = fmt.Sprintf(sessionState, in.TableList(), KeyNames(in, spec.Partition))
		n.State.Parameters = fmt.Sprint(spec.Size)
		n.KeyBy(spec.Partition)
	}
	n.Digest, n.Op, n.reads = windowDigest(&spec), (*WindowOp)(&spec), []int{column}
	return n
}

// A GROUP BY over a window function has a plain form: the function gives each row once for each of its windows, and these rows are
// grouped. Where it can, the planner makes one node of both, which adds a row to one pane, and merges panes to windows:
// see opspec.PaneSpec.

// byPanes says whether a call's result for a window is made of its panes.
func (c *Call) byPanes(w *WindowOp) bool {
	switch _, own := aggregate.Params(c.Signature.Name); {
	case w.Kind == opspec.Tumble: // nothing is merged
		return true
	case own || c.Signature.Remote != nil: // an aggregate of the user's cannot be merged
		return false
	case w.Kind == opspec.Session || w.Rowtime < 0:
		return true
	}
	// The accumulators of other functions grow with their rows.
	return !c.Signature.Distinct && slices.Contains([]string{"COUNT", "SUM", "AVG", "MIN", "MAX"}, c.Signature.Name)
}

// byCoverage says whether a call is one of opspec.PaneSpec.Counts.
func (p *Planner) byCoverage(c *Call, w *WindowOp) bool {
	return !p.Settings.Batch && p.Settings.StreamingVersion >= contract.StreamingV2 && c.Signature.IsDistinctCount() &&
		(w.Kind == opspec.Hop || w.Kind == opspec.Cumulate) && w.Rowtime >= 0
}

// windowBelow finds the window function whose windows a node has, if nothing in between looks at them.
func windowBelow(in *Node) *Node {
	for at := in; ; at = at.Inputs[0] {
		if OpOf[WindowOp](at) != nil {
			return at
		}
		w := at.Windows
		if at.Mapping == nil || w == nil {
			return nil
		}
		for _, c := range at.reads {
			below := at.Inputs[0].Windows
			if below == nil || c == below.Start || c == below.End || c == below.Time {
				return nil
			}
		}
	}
}

// wholeSessions says whether the groups of in by some keys are the sessions that a window function below makes.
func wholeSessions(in, function *Node, keys []int) bool {
	keys = slices.Clone(keys)
	for at := in; at != function; at = at.Inputs[0] {
		if at.IsFilter() || slices.Contains(keys, -1) {
			return false
		}
		for i, k := range keys {
			keys[i] = at.Mapping[k]
		}
	}
	slices.Sort(keys)
	return slices.Equal(keys, slices.Sorted(slices.Values(OpOf[WindowOp](function).Partition)))
}

// paneFunction is the window function below a GROUP BY that can go by panes, and the keys that are not of the window; nil for none.
func (p *Planner) paneFunction(in *Node, keys []int, calls []Call) (function *Node, others []int) {
	w := in.Windows
	if !w.within(keys) {
		return nil, nil
	}
	function = windowBelow(in)
	if function == nil || function.Inputs[0].Updating {
		return nil, nil
	}
	ofWindow := func(k int) bool { // also a second copy of such a column
		for at := in; at != function && k >= 0; at = at.Inputs[0] {
			k = at.Mapping[k]
		}
		return k >= function.Windows.Start
	}
	others = slices.DeleteFunc(slices.Clone(keys), func(k int) bool { return k == w.Start || k == w.End || k == w.Time })
	switch spec := OpOf[WindowOp](function); {
	case spec.Kind == opspec.Tumble && !w.Proctime, // the plain form does no more
		spec.Kind == opspec.Hop && spec.Size%spec.Step != 0,
		spec.Kind == opspec.Session && !wholeSessions(in, function, others),
		slices.ContainsFunc(others, ofWindow),
		slices.ContainsFunc(calls, func(c Call) bool {
			return !c.byPanes(spec) && !p.byCoverage(&c, spec) || slices.ContainsFunc(c.Spec.Args, ofWindow)
		}):
		return nil, nil
	}
	return function, others
}

// AggregatePanes is Aggregate by way of panes. ok is false if that is not possible.
func (p *Planner) AggregatePanes(in *Node, keys []int, calls []Call) (n *Node, ok bool) {
	function, others := p.paneFunction(in, keys, calls)
	if function == nil || p.offloadsGroups(calls) {
		return nil, false
	}
	// A TUMBLE in place of the function leaves all columns where they are. Its window_start says which pane a row is in.
	w, window, k := in.Windows, opspec.WindowSpec(*OpOf[WindowOp](function)), len(others)
	step := WindowOp{Kind: opspec.Tumble, Size: max(1, window.Step), Offset: window.Offset}
	rows := p.Rebase(in, function, p.Window(function.Inputs[0], step, function.reads[0]))
	rows, read, calls := p.narrowGroups(rows, append(slices.Clone(others), w.Start), calls)
	window.Types, window.Partition = nil, nil
	if !w.Proctime {
		window.Rowtime = read[k]
	}
	spec := &PaneOp{Types: rows.Types(), Keys: read[:k], Window: window}
	var counts, rest []int // of calls; the counts come first in the result
	for i := range calls {
		if p.byCoverage(&calls[i], OpOf[WindowOp](function)) {
			counts, p.UsedVersion = append(counts, i), contract.StreamingV2
		} else {
			rest = append(rest, i)
		}
	}
	order, ordered := append(counts, rest...), make([]Call, len(calls))
	columns := MapColumnSets(append(others, w.Start, w.End, w.Time), [][]int{keys})[0]
	for i := range calls {
		ordered[i], columns = calls[order[i]], append(columns, k+3+slices.Index(order, i))
	}
	n, aggregates := groupNode(KindPaneWindowAggregate, rows, spec.Keys, ordered)
	spec.Counts, spec.Aggregates = aggregates[:len(counts)], aggregates[len(counts):]
	n.Columns = slices.Insert(n.Columns, k, function.Columns[function.Windows.Start:]...)
	n.Windows, n.UniqueKeys = &Windows{k, k + 1, k + 2, w.Zone, w.Proctime}, [][]int{UpTo(k + 2)}
	n.Op = spec
	n.State.Parameters = fmt.Sprint(window.Kind, window.Size, window.Step, window.Offset, w.Proctime)
	n.Text, n.Digest = fmt.Sprintf(paneText, function.Text, n.Text), n.Digest+windowDigest(&window)
	return p.Pick(n, columns), true
}
