package physical

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/changelog"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file plans the path of changes to an upsert sink. It never adds or removes a node of the plan, because UIDs derive from the plan
// and running jobs find their state by them. It only changes which operators the builder makes of the nodes, and the
// builder marks each difference as a jobgraph.Revision, which keeps the fingerprint.

// running are the nodes whose rows the operator of n gets.
func (p *Plan) running(n *logical.Node) []*logical.Node {
	if r := p.of(n).replacement; r != nil {
		return []*logical.Node{r}
	}
	all := slices.Clone(n.Inputs)
	for i, feed := range p.of(n).feeds {
		all[i] = feed
	}
	return all
}

// planUpserts decides, for a whole job, how deletes reach the upsert sinks and which state that takes.
func (p *Plan) planUpserts() {
	nodes := logical.InputsFirst(p.sinks...)
	volatile := logical.VolatileColumns(nodes)
	for _, n := range nodes {
		p.of(n).volatile = volatile[n]
		if len(n.Inputs) > 0 {
			p.of(n).volatile = volatile[n.Inputs[0]]
		}
		if last := p.of(n).last; last != nil {
			last.Volatile = volatile[n.Inputs[0]]
		} else if n.Kind == logical.KindJoin || n.Kind == logical.KindRank || n.Kind == logical.KindClockFilter {
			p.stabilize(n, volatile)
		}
	}
	stateless := map[*logical.Node]bool{} // the feeds that can do without the state of their ChangelogNormalize
	for _, s := range p.sinks {
		if op := logical.OpOf[logical.SinkOp](s); op != nil && op.KeyDeletes && !op.Truncates {
			p.deliverDeletes(s, volatile, stateless)
		}
	}
	readers := p.normalizeReaders()
	for _, n := range nodes {
		c := p.of(n)
		if c.normalize != nil {
			needsState := slices.ContainsFunc(readers[n], func(r *logical.Node) bool { return !stateless[r] })
			c.retired = c.normalize.Upserts && len(readers[n]) > 0 && !needsState
		}
		for _, r := range readers[n] {
			c.normalize.Outputs[p.of(r).output] = true
			if c.retired {
				p.of(r).output = 0
			}
		}
		if c.retired {
			c.notes = []string{"state=[none]"}
		}
	}
}

// runningNodes are the nodes that get an operator: those of the plan that no feed replaces, and the feeds.
func (p *Plan) runningNodes() map[*logical.Node]bool {
	runs := map[*logical.Node]bool{}
	var visit func(all []*logical.Node)
	visit = func(all []*logical.Node) {
		for _, n := range all {
			if !runs[n] {
				runs[n] = true
				visit(append(p.running(n), p.of(n).deletes...))
			}
		}
	}
	visit(p.sinks)
	return runs
}

// normalizeReaders has the operators that read each ChangelogNormalize, in no order.
func (p *Plan) normalizeReaders() map[*logical.Node][]*logical.Node {
	readers := map[*logical.Node][]*logical.Node{}
	for n := range p.runningNodes() {
		for _, in := range p.running(n) {
			if p.of(in).normalize != nil {
				readers[in] = append(readers[in], n)
			}
		}
	}
	return readers
}

// deliverDeletes makes a delete of an upsert source reach the sink even if the job's state has no row of that key.
//
// If only filters and projections are in between, one operator replaces them and computes the sink's key from the source's. Otherwise
// the keys take a path of their own to the SinkMaterializer, which deletes a key only if it has no row for it. So it does not matter
// whether a key overtakes the rows, or the rows overtake it. A plan that has no SinkMaterializer with state gets one as a feed.
func (p *Plan) deliverDeletes(sink *logical.Node, volatile map[*logical.Node][]bool, stateless map[*logical.Node]bool) {
	op, reader := logical.OpOf[logical.SinkOp](sink), sink
	if p.of(sink.Inputs[0]).last != nil {
		reader = sink.Inputs[0]
	}
	in, last, feeds := reader.Inputs[0], reader, p.of(reader).feeds
	if p.of(reader).last == nil || p.of(reader).retired {
		last = nil
	}
	for _, o := range keyOrigins(in, op.Upserts) {
		normalize := p.of(o.source).normalize
		if normalize == nil {
			p.of(o.source).scan.SkipNullRetractions = false
			if last == nil && o.direct && o.injective() {
				feeds[0] = p.upsertFeed(sink, in, &o, false)
			}
			continue
		}
		// A restored job starts such a feed empty. That is harmless only if each delete of the source ends its key in the sink.
		if last == nil && !o.direct && !o.merged && o.injective() {
			last = p.planner.Materializer(in, op.Upserts, opspec.KeepNewest)
			last.State.Parameters += p.identity(sink)
			p.of(last).last.Upserts, p.of(last).last.Volatile, feeds[0] = true, volatile[in], last
		}
		switch {
		case last != nil && (last == reader || !o.merged && o.injective()):
			keys := &logical.Node{
				Kind: logical.KindCalc, Text: fmt.Sprintf(logical.DeletedKeysText, o.source.Inputs[0].Text), Inputs: []*logical.Node{o.source},
				Columns: logical.Picked(in.Columns, op.Upserts), Updating: true, Op: creating(exec.NewCalc, p.keySpec(&o)),
			}
			c := p.of(last)
			c.deletes, c.last.Deletes, p.of(keys).output = append(c.deletes, keys), true, opspec.DeletesOutput
		case o.direct && o.injective():
			feed := p.upsertFeed(sink, in, &o, slices.ContainsFunc(o.steps, func(step *logical.Node) bool {
				return step.IsFilter() && logical.IsVolatile(expr.And(step.Expressions...), volatile[step.Inputs[0]])
			}))
			feeds[0], p.of(feed).output, stateless[feed] = feed, opspec.UpsertsOutput, !o.filtered && !op.WholeDeletes
			normalize.Filtered = normalize.Filtered || o.filtered && !op.WholeDeletes
		}
	}
}

// upsertFeed returns the node that replaces the steps of a direct path, which end with top.
func (p *Plan) upsertFeed(sink, top *logical.Node, o *keyOrigin, retractByKey bool) *logical.Node {
	spec := exec.UpsertCalcSpec{
		Types: top.Types(), Key: p.keySpec(o), KeyColumns: logical.OpOf[logical.SinkOp](sink).Upserts, FilteredColumns: o.tested,
		RetractByKey: retractByKey, OnError: p.errorPolicy(o.source.Columns), DeleteSkipped: !logical.OpOf[logical.SinkOp](sink).WholeDeletes,
	}
	for _, step := range slices.Backward(o.steps) {
		spec.Steps = append(spec.Steps, p.calcSpec(step))
	}
	if !spec.DeleteSkipped {
		spec.OnError.Unsound = func(f *expr.Failure, op operators.Op) (why string) {
			for _, step := range spec.Steps {
				why = cmp.Or(why, step.OnError.Unsound(f, op))
			}
			return why
		}
	}
	n := &logical.Node{
		Kind: logical.KindCalc, Text: fmt.Sprintf(logical.UpsertsText, sink.Text),
		Inputs: []*logical.Node{o.source}, Columns: top.Columns, Updating: true,
	}
	n.Offload(o.steps...)
	n.Op = creating(exec.NewUpsertCalc, spec)
	if n.Async != nil {
		n.Op = remoteCalc(n, opspec.CalcSpec{Types: spec.Types}, &spec)
	}
	return n
}

// revision says how the operator of n differs from the plan.
func (b *builder) revision(n *logical.Node) jobgraph.Revision {
	switch _, planned := b.sinksOf[n]; {
	case !planned:
		return jobgraph.Added
	case !b.runs[n]:
		return jobgraph.Removed
	case b.of(n).retired:
		return jobgraph.Stateless
	}
	return jobgraph.Unrevised
}

// addRevisedEdges connects the feeds and the deletes of n to its operator.
func (b *builder) addRevisedEdges(n *logical.Node, to int) {
	add := func(e *jobgraph.Edge, input int) {
		e.Input, e.Revision = input, jobgraph.Added
		b.graph.AddEdge(e)
	}
	for i := range n.Inputs {
		if feed := b.of(n).feeds[i]; feed != nil {
			add(b.edge(n, i, b.ports[feed][0], to), i)
		}
	}
	for _, keys := range b.of(n).deletes {
		byKey := &logical.Node{Inputs: []*logical.Node{keys}, PartitionKeys: [][]int{logical.UpTo(len(keys.Columns))}}
		add(b.edge(byKey, 0, b.ports[keys][0], to), 1)
	}
}

// stabilize feeds each input of n that has volatile columns through an operator that retracts rows as they were inserted. That operator
// has the keys of n, so rows stay in their order.
func (p *Plan) stabilize(n *logical.Node, volatile map[*logical.Node][]bool) {
	for i, in := range n.Inputs {
		spec := opspec.MaterializerSpec{Types: in.Types(), Volatile: volatile[in]}
		if n.PartitionKeys != nil {
			spec.Key = n.PartitionKeys[i]
		}
		if spec.Volatile == nil || slices.ContainsFunc(spec.Key, func(c int) bool { return spec.Volatile[c] }) {
			continue
		}
		if i < len(n.State.TTLs) {
			spec.TTL = n.State.TTLs[i]
		}
		feed := &logical.Node{
			Kind: logical.KindStabilize, Inputs: []*logical.Node{in}, Columns: in.Columns, Updating: true,
			Op: creating(changelog.NewStabilizer, spec),
			State: logical.State{
				Parameters:  fmt.Sprintln(p.identity(n), i),
				Description: fmt.Sprintf(logical.StabilizeState, in.TableList(), logical.KeyNames(in, spec.Key)),
			},
		}
		feed.KeyBy(spec.Key)
		p.of(n).feeds[i] = feed
	}
}
