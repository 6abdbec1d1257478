package physical

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/multijoin"
	"github.com/weirstream/weir/sql/exec/remote"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// GraphOptions say how a plan becomes part of a job graph.
type GraphOptions struct {
	// Scope precedes all UIDs. Renamed replaces some UIDs by those of the operators whose state they take over.
	Scope   string
	Renamed map[string]string
	// Meters, unless it is nil, gets a meter for each operator.
	Meters Meters
}

// builder adds the operators of a plan to a graph.
type builder struct {
	*naming
	GraphOptions
	graph   *jobgraph.Graph
	ports   map[*logical.Node][]int // the graph's nodes whose first outputs have a node's rows
	names   map[string]int
	uids    map[string]int
	runs    map[*logical.Node]bool
	filters runtimeFilters
	lineage *lineage
	sources map[*scanGroup]int // the graph's nodes of shared sources
}

// AddTo adds the operators of the plan to a graph, which may have others.
func (p *Plan) AddTo(g *jobgraph.Graph, o GraphOptions) {
	b := &builder{
		naming: newNaming(p), GraphOptions: o, graph: g, runs: p.runningNodes(), lineage: newLineage(p.planner.Settings.Zone),
		ports: map[*logical.Node][]int{}, sources: map[*scanGroup]int{},
		names: make(map[string]int, len(g.Nodes)), uids: make(map[string]int, len(g.Nodes)),
	}
	for _, n := range g.Nodes {
		b.names[n.Name], b.uids[n.UID] = 1, 1
	}
	settings := &p.planner.Settings
	g.Staged = g.Staged || settings.Batch && settings.Blocking
	if !g.Staged && !settings.NoRuntimeFilters {
		b.filters = p.planRuntimeFilters()
	}
	for _, s := range p.sinks {
		b.addSink(s)
	}
}

// add adds a node and all below it, and returns where its rows come out.
func (b *builder) add(n *logical.Node) []int {
	n = b.replaced(n)
	if at, ok := b.ports[n]; ok {
		return at
	}
	c := b.of(n)
	if c.group != nil {
		b.ports[n] = b.addSharedScan(n)
		return b.ports[n]
	}
	ins := make([][]int, len(n.Inputs))
	for i, in := range n.Inputs {
		ins[i] = b.filtered(inputOf{n, i}, b.add(in))
	}
	for _, added := range append(b.running(n), c.deletes...) {
		b.add(added)
	}
	if n.Op == nil { // a union
		var all []int
		for _, in := range ins {
			all = append(all, in...)
		}
		b.ports[n] = all
		return all
	}
	if n.PartitionKeys == nil && !n.IsSource() && len(ins) > 0 && !slices.ContainsFunc(ins, func(from []int) bool { return !b.single(from) }) {
		n.Singleton = true // more subtasks would only bring rows out of order
	}
	uid := b.unique(b.uids, b.Scope+b.uid(n), "-")
	if other := b.Renamed[uid]; other != "" {
		uid = other
	}
	step := b.graph.AddNode(&jobgraph.Node{
		Kind: kindOf(n), Name: b.unique(b.names, nameOf(n), " "), UID: uid,
		New: b.measured(n), Source: b.source(n), Check: func() error { return nil }, Format: b.format(n), Text: rowsText(n),
		NoChainBefore: n.Async != nil, Revision: b.revision(n), Collects: collects(n, c), About: about(n),
		CountsFailedRows: c.retractsErrors,
	})
	if n.Singleton {
		step.Parallelism, step.Fixed = 1, true
	}
	for i, from := range ins {
		for _, f := range from {
			e := b.edge(n, i, f, step.ID)
			if join := c.hashJoin; join != nil && join.Broadcast && i == join.BuildInput() {
				e.Auto, e.Tied, e.Strategy = false, false, operators.Broadcast
			}
			if c.feeds[i] != nil {
				e.Revision = jobgraph.Removed
			} else if step.Revision != jobgraph.Stateless {
				e.Revision = step.Revision
			}
			b.graph.AddEdge(e)
		}
	}
	b.addRevisedEdges(n, step.ID)
	step.StoredInputs = b.storedInputs(n)
	planned := step.Name
	configure(step, n.Op)
	if step.Name != planned { // the user's program has named it
		step.About.Title, step.About.Minor = "", false
	}
	if sink := logical.OpOf[logical.SinkOp](n); sink != nil && sink.Operators != nil {
		sink.Operators.Extend(b.graph, step)
	}
	if logical.OpOf[logical.MirrorOp](n) != nil {
		b.graph.Nodes[ins[0][0]].Text = matview.BucketsText(n.Types(), step.Text)
	}
	if n.Kind == logical.KindMultiJoin {
		step.Feedback = multijoin.Feedback(len(n.Inputs))
		b.inheritRows(n, step)
	}
	b.ports[n] = []int{step.ID}
	return b.ports[n]
}

// configure applies what only some kinds of operators need to their node in the graph.
func configure(node *jobgraph.Node, op logical.Op) {
	switch op := op.(type) {
	case *contract.Step:
		op.Feed(node)
	case *logical.LookupJoinOp:
		if table, ok := op.Table.(contract.JobLookup); ok {
			table.Added(node)
		}
	case *logical.RecordsOp:
		op.Options(node)
	case *logical.ClockOp, *logical.DelayOp, *logical.WatermarkOp: // they make watermarks of their own
		node.NoChainBefore = true
	case *logical.ProcessOp:
		node.NoChainBefore = true
		if op.Parallelism > 1 {
			node.Parallelism = op.Parallelism
		}
	case *logical.SinkOp:
		if op.Step != nil {
			op.Step.Added(node)
		}
		if !op.Table || op.Step != nil {
			break
		}
		node.CleanUp = connectors.CleanUpOf(op.Sink)
		if o, ok := op.Sink.(connectors.Owner); ok {
			node.Place = o.Place()
		}
	}
}

// collects is jobgraph.Node.Collects: the inputs that a batch operator reads to their end before it emits.
func collects(n *logical.Node, c *choice) []int {
	switch {
	case c.hashJoin != nil:
		return []int{c.hashJoin.BuildInput()}
	case c.batch:
		return logical.UpTo(len(n.Inputs))
	}
	return nil
}

// single says whether all of some nodes have one subtask.
func (b *builder) single(nodes []int) bool {
	return !slices.ContainsFunc(nodes, func(id int) bool { return !b.graph.Nodes[id].Fixed })
}

func (b *builder) edge(n *logical.Node, input, from, to int) *jobgraph.Edge {
	ts := n.Inputs[input].Types()
	e := &jobgraph.Edge{From: from, Output: b.of(n).output, To: to, Input: input, Auto: true, Record: RecordOf(ts)}
	var keys []int
	combining := b.combining(n)
	switch {
	case n.Singleton:
		if combining != nil {
			e.Route = &exec.Route{Types: ts, Combining: combining}
		}
	case len(n.PartitionKeys) == 1 && isPartitionedBy(n.Inputs[0], n.PartitionKeys[0]) && !b.isRepartitioned(n.Inputs[0]):
		e.Auto, e.Strategy = false, operators.Forward // each row is in the subtask of its key already
		b.tie(from)
	case n.PartitionKeys != nil:
		keys = n.PartitionKeys[input]
	case feedsSteps(n): // whose order stays as it is
		e.Record.Changes = n.Inputs[input].Updating
	case n.Inputs[input].Updating && (b.graph.Nodes[from].Fixed || n.Kind == logical.KindSink):
		keys = logical.UpTo(len(ts)) // a retraction must not overtake its row
	}
	if keys != nil {
		form := make(rowdata.Form, len(keys))
		for i, k := range keys {
			form[i] = ts[k].Physical()
		}
		e.Auto, e.Strategy = false, operators.Hash
		e.Route = &exec.Route{Form: form, Columns: keys, Types: ts, Combining: combining, Truncates: truncates(n)}
	}
	e.Tied = e.Auto && !n.Singleton && n.Inputs[input].Updating && !b.graph.Nodes[from].Fixed
	return e
}

// isPartitionedBy reports whether the output of n is already hash-partitioned by exactly these columns.
func isPartitionedBy(n *logical.Node, keys []int) bool {
	return slices.ContainsFunc(n.Distributions, func(by []int) bool { return slices.Equal(by, keys) })
}

// tie keeps the rows that reach a node in the subtasks to which the last hash exchange has sent them.
func (b *builder) tie(node int) {
	for _, e := range b.graph.Edges {
		if e.To == node && e.Auto && !b.graph.Nodes[node].Fixed {
			e.Tied = true
			b.tie(e.From)
		}
	}
}

// kindSink is the kind by which package stream knows sinks.
const kindSink = "sink"

func kindOf(n *logical.Node) string {
	switch {
	case n.IsSource():
		return "source"
	case n.Kind == logical.KindSink:
		return kindSink
	}
	return n.Kind.String()
}

// maxName is the most bytes of a node's name.
const maxName = 60

func nameOf(n *logical.Node) string {
	name := n.Kind.String()
	if n.Text != "" {
		name += "(" + n.Text + ")"
	}
	if len(name) > maxName {
		name = name[:maxName-3] + "..."
	}
	return name
}

// unique is name, or name with the next number that is free.
func (b *builder) unique(taken map[string]int, name, by string) string {
	next := name
	for taken[next] > 0 {
		taken[name]++
		next = fmt.Sprintf("%s%s%d", name, by, taken[name])
	}
	taken[next]++
	return next
}

// RecordOf is what travels on an edge: a batch of these types.
func RecordOf(ts []types.Type) jobgraph.Record {
	c := column.ChannelCodec{}
	names := make(jobgraph.Layout, len(ts))
	for i, t := range ts {
		names[i].Name = t.String()
	}
	return jobgraph.Record{Layout: names, Batches: codec.BatchOf[column.Batch](c), Format: c.Fingerprint()}
}

// rowsText is how traces show the rows of a node.
func rowsText(n *logical.Node) func(v any) string {
	names := make([]string, len(n.Columns))
	for i, c := range n.Columns {
		names[i] = c.Name
	}
	return exec.RowsText(names, n.Types())
}

// described is Plan.factory, with operators that name the columns of their state in snapshots.
func (p *Plan) described(n *logical.Node) factory {
	create := p.factory(n)
	if plain := create; p.drains(n) {
		create = func() operators.Operator { return remote.Draining(plain()) }
	}
	if p.of(n).retired {
		return func() operators.Operator { return exec.NewRetired(create(), n.Types()) }
	}
	if !n.StoresRows() && !n.Kind.RestoresParts() || n.Kind == logical.KindLookupJoin {
		return create
	}
	d := descriptionOf(n)
	return func() operators.Operator { return exec.Describe(create(), d) }
}

// descriptionOf names the keys, rows and aggregates in the state of a node.
func descriptionOf(n *logical.Node) (d exec.Description) {
	if n.PartitionKeys != nil {
		d.Key = namedColumns(n.Inputs[0], n.PartitionKeys[0])
	}
	for _, in := range n.Inputs {
		if n.StoresRows() {
			d.Rows = append(d.Rows, namedColumns(in, logical.UpTo(len(in.Columns))))
		}
	}
	for _, c := range n.Calls {
		a := exec.NamedAggregate{Text: cmp.Or(c.Spec.Name, c.Text), Call: c.Signature}
		for _, t := range c.Signature.Args {
			a.Args = append(a.Args, exec.NameOf("", t))
		}
		a.Call.Args = nil
		d.Aggregates = append(d.Aggregates, a)
	}
	return d
}

// namedColumns gives some columns of a node names of their own. One without a name is called by what it is made of.
func namedColumns(n *logical.Node, columns []int) (all []exec.Named) {
	fields := make([]logical.Field, len(columns))
	for i, c := range columns {
		fields[i] = logical.Field{Name: logical.KeyNames(n, []int{c}), Type: n.Columns[c].Type}
	}
	for _, f := range logical.UniqueNames(fields) {
		all = append(all, exec.NameOf(f.Name, f.Type))
	}
	return all
}
