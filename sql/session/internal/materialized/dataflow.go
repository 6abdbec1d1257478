package materialized

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/stream"
)

// Dataflow is the job of several stored tables, while it is planned. Each table is a part with a plan of its own, so its
// operators and their UIDs do not depend on the others. A part reads the tables of earlier parts as their changes.
type Dataflow struct {
	Job *stream.Job
	// Scope precedes the UIDs of the current part. Captures says that it copies the tables of a replication slot.
	Scope    string
	Captures bool
	// Revision is catalog.Member.Revision of the current part.
	Revision int
	stored   map[string]*stored
	table    string // the full name of the table that the current part writes
	planned  int    // the number of operators in earlier parts
}

// stored is a table that a part writes.
type stored struct {
	name, scope string
	shown       string         // its name in the titles of its readers
	node        *jobgraph.Node // set by EndPart
	columns     []types.Field
	key         []int
	readers     []string // their scopes
}

// NewDataflow returns a dataflow without parts.
func NewDataflow(name string) *Dataflow {
	return &Dataflow{Job: stream.NewJob(name), stored: map[string]*stored{}}
}

// Sink returns the connector by which the current part writes the table with a full name. Later parts read it by alias.
func (d *Dataflow) Sink(name, alias string, columns []types.Field, sink Sink) Sink {
	if d.stored[alias] == nil { // the planner asks repeatedly
		d.stored[alias] = &stored{name: name, shown: shortName(name), scope: d.Scope, columns: columns, key: sink.Key}
	}
	d.table = name
	sink.readers = &d.stored[alias].readers
	return sink
}

// EndPart makes the tables that the current part has written available to later ones.
func (d *Dataflow) EndPart() {
	nodes := d.Job.Graph().Nodes
	for _, n := range nodes[d.planned:] {
		if !d.Captures {
			n.Name += Label(d.table)
		}
	}
	for _, t := range d.stored {
		if t.node != nil {
			continue
		}
		uid := t.scope + matview.StoreUID(t.name)
		if i := slices.IndexFunc(nodes[d.planned:], func(n *jobgraph.Node) bool { return n.UID == uid }); i >= 0 {
			t.node = nodes[d.planned+i]
			t.revise(d.Revision)
		}
	}
	d.planned = len(nodes)
}

// revise gives the operator of a table the UID of a revision, and the state of the earlier ones.
func (t *stored) revise(revision int) {
	n, create := t.node, t.node.New
	for r := 1; r <= revision; r++ {
		n.Inner = append(n.Inner, n.UID)
		n.UID = catalog.Member{Scope: t.scope, Revision: r}.RowsScope() + matview.StoreUID(t.name)
	}
	n.New = func() operators.Operator {
		op := create()
		if r, ok := op.(aggregation.Revisable); ok {
			r.Inherit(n.Inner)
		}
		return op
	}
}

// Basis is that of aggregation.Revisable for a table that has been planned; "" if its operator is another.
func (d *Dataflow) Basis(table string) string {
	if r, ok := d.stored[table].node.New().(aggregation.Revisable); ok {
		return r.Basis()
	}
	return ""
}

// Label ends the names of a table's operators. No chain has operators of two tables, so a failure names its table.
func Label(table string) string { return " [" + shortName(table) + "]" }

func shortName(table string) string {
	return strings.TrimPrefix(table, "default_catalog.default_database.")
}

// IsTaskOf reports whether a subtask with a title such as "Calc [totals] (1/2)" computes the table with a full name.
func IsTaskOf(title, table string) bool {
	return strings.HasSuffix(title[:max(strings.LastIndex(title, " ("), 0)], Label(table))
}

// HideCopy marks the table with an alias as the copy of a captured one. Its UID is then that of no materialized table, so
// no query can read it, and lineage shows the table under its own name.
func (d *Dataflow) HideCopy(alias, source, captured string) {
	t := d.stored[alias]
	t.node.UID, t.node.About = t.scope+matview.CopyUID(t.name), jobgraph.About{Title: "copy of " + shortName(captured)}
	t.shown = shortName(captured)
	for _, n := range d.Job.Graph().Nodes {
		if n.About.Reads == source {
			n.About.Reads = captured
		}
	}
}

// Changes returns the connector by which the current part reads a table of an earlier one.
func (d *Dataflow) Changes(alias string) (plan.Connector, error) {
	if d == nil || d.stored[alias] == nil || d.stored[alias].node == nil {
		return nil, fmt.Errorf("the job does not keep %s", alias)
	}
	return changes{d.stored[alias], d.Job.Graph(), d.Scope}, nil
}

// changes is a stored table of the same job, as a changelog.
type changes struct {
	*stored
	graph  *jobgraph.Graph
	reader string
}

// Write implements plan.Connector.
func (changes) Write(plan.Write) (*plan.Sink, error) {
	return nil, errors.New("only its own query writes it")
}

// Scan implements plan.Connector.
func (c changes) Scan() (*plan.Scan, error) {
	return &plan.Scan{Changelog: plan.Retracts, Step: c.step}, nil
}

func (c changes) step(columns []plan.Column) (*plan.Step, error) {
	var picked, key []int
	var ts []types.Type
	for _, want := range columns {
		i := slices.IndexFunc(c.columns, func(f types.Field) bool { return f.Name == want.Name })
		if i < 0 || c.columns[i].Type.Physical() != want.Type.Physical() {
			return nil, fmt.Errorf("it has no column %s of type %v", want.Name, want.Type)
		}
		picked, ts = append(picked, i), append(ts, want.Type)
	}
	for _, k := range c.key {
		key = append(key, slices.Index(picked, k))
	}
	if slices.Contains(key, -1) {
		key = nil
	}
	create := func() operators.Operator { return matview.NewSubscriber(ts, picked) }
	return &plan.Step{Make: create, Feed: c.feed, Rowtime: -1, FromSQL: true, Single: c.node.Fixed, Key: key}, nil
}

// feed connects an operator to the reader's output of the table. The changes of a key stay in their subtask, and so in order.
func (c changes) feed(to *jobgraph.Node) {
	if !slices.Contains(c.readers, c.reader) {
		c.readers = append(c.readers, c.reader)
	}
	c.node.NoChainBefore = true // only the head of a chain may pause a backfill
	to.NoChainBefore = true     // see Label
	to.About.Title = "read " + c.shown
	var ts []types.Type
	for _, f := range c.columns {
		ts = append(ts, f.Type)
	}
	output := slices.Index(c.readers, c.reader)
	c.graph.AddEdge(&jobgraph.Edge{From: c.node.ID, Output: output, To: to.ID, Auto: true, Tied: true, Record: plan.RecordOf(ts)})
}
