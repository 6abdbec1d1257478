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

// Dataflow builds one job that maintains several stored tables. The job consists of parts. A part either computes one
// materialized table, or copies the captured tables of one replication slot. Each part has a plan of its own, so its
// operators and their UIDs do not depend on the other parts. A part reads the tables of earlier parts as changelogs.
//
// The session adds one part at a time:
//
//  1. It sets Scope, Captures and Revision.
//  2. It plans the part into Job. That calls Sink for each table written, and Changes for each stored table read.
//  3. It calls EndPart. Only then may it call Basis, HideCopy or Changes for the tables of the part.
//
// For example, the table totals has the scope "a/". The table top reads totals, and has the scope "b/" and revision 1.
// These operators store their rows, where the digest is that of the table's full name:
//
//	totals  a/MaterializedTable-<digest>     sends its changes to the part "b/" on output 0
//	top     b/r1-MaterializedTable-<digest>  inherits the state of b/MaterializedTable-<digest>
type Dataflow struct {
	Job *stream.Job
	// Released says that release 0.5 has started the job. It keeps its operators, with which a TRUNCATE does not reach a copy.
	Released bool

	// The next four fields describe the current part.

	// Scope is the prefix of the part's UIDs.
	Scope string
	// Captures says that the part copies the tables of a replication slot.
	Captures bool
	// Revision counts how often the part's query was replaced while its state was kept. See catalog.Member.Revision.
	Revision     int
	currentTable string // the full name of the table that the part writes; unused if Captures is set

	stored  map[string]*stored // the tables of all parts so far, by alias (see Sink)
	planned int                // the number of operators in earlier parts
}

// stored is a table that a part writes.
type stored struct {
	fullName    string         // catalog.database.table, from which the UID is derived
	scope       string         // the Scope of the part that writes the table
	displayName string         // the table's name in the titles of the operators that read it
	node        *jobgraph.Node // the operator that stores the rows; nil until EndPart
	columns     []types.Field
	key         []int
	// readers has the scopes of the parts that read the table. Output i of node goes to readers[i].
	readers []string
	assumed bool // see Assume
}

// NewDataflow returns a dataflow without parts.
func NewDataflow(name string) *Dataflow {
	return &Dataflow{Job: stream.NewJob(name), stored: map[string]*stored{}}
}

// Sink registers a table that the current part writes, and returns its connector. name is catalog.Entry.StoredName.
// Later parts pass alias to Changes to read it. The alias of a materialized table is its full name, and that of a copy
// is its name without catalog and database.
func (d *Dataflow) Sink(name, alias string, columns []types.Field, sink Sink) Sink {
	if d.stored[alias] == nil { // the planner asks repeatedly
		d.stored[alias] = &stored{fullName: name, displayName: shortName(alias), scope: d.Scope, columns: columns, key: sink.Key}
	}
	d.currentTable = alias
	// The sink gets a pointer because the list is still empty: feed fills it while later parts are planned.
	sink.readers = &d.stored[alias].readers
	sink.truncates = d.Captures && !d.Released
	return sink
}

// Assume registers a table that no part writes, so that one of its readers can be planned alone. The job then cannot run.
func (d *Dataflow) Assume(alias string, columns []types.Field, key []int) {
	d.stored[alias] = &stored{displayName: shortName(alias), columns: columns, key: key, node: &jobgraph.Node{}, assumed: true}
}

// EndPart makes the tables that the current part has written available to later ones.
func (d *Dataflow) EndPart() {
	nodes := d.Job.Graph().Nodes
	for _, n := range nodes[d.planned:] {
		if !d.Captures {
			n.Name += Label(d.currentTable)
			n.About.Part = shortName(d.currentTable)
			if n.About.Writes != "" { // it may have been renamed
				n.About.Writes = d.currentTable
			}
		}
	}
	for _, t := range d.stored {
		if t.node != nil {
			continue
		}
		uid := t.scope + matview.StoreUID(t.fullName)
		if i := slices.IndexFunc(nodes[d.planned:], func(n *jobgraph.Node) bool { return n.UID == uid }); i >= 0 {
			t.node = nodes[d.planned+i]
			t.revise(d.Revision)
		}
	}
	d.planned = len(nodes)
}

// revise gives the table's operator the UID of a revision, so that the rows of two revisions can be told apart. A
// checkpoint may still have the state under the UID of any earlier revision. Those UIDs go into Node.Inner, which lists
// the further UIDs whose state belongs to an operator.
func (t *stored) revise(revision int) {
	n, create := t.node, t.node.New
	for r := 1; r <= revision; r++ {
		n.Inner = append(n.Inner, n.UID)
		n.UID = catalog.Member{Scope: t.scope, Revision: r}.RowsScope() + matview.StoreUID(t.fullName)
	}
	n.New = func() operators.Operator {
		op := create()
		if r, ok := op.(aggregation.Revisable); ok {
			r.Inherit(n.Inner)
		}
		return op
	}
}

// Basis identifies the groups and accumulators of a planned table. A new query can keep the state of the table only if
// it has the same basis. The result is "" if the operator of the table is not an aggregation.Revisable.
func (d *Dataflow) Basis(table string) string {
	if r, ok := d.stored[table].node.New().(aggregation.Revisable); ok {
		return r.Basis()
	}
	return ""
}

// Label ends the plan names of a table's operators. No chain has operators of two tables, so a failure names its table.
func Label(table string) string { return " [" + shortName(table) + "]" }

func shortName(table string) string {
	return strings.TrimPrefix(table, "default_catalog.default_database.")
}

// IsTaskOf reports whether a subtask with a title such as "Calc [totals] (1/2)" computes the table with a full name.
func IsTaskOf(title, table string) bool {
	return strings.HasSuffix(title[:max(strings.LastIndex(title, " ("), 0)], Label(table))
}

// HideCopy marks the table with an alias as the copy of a captured table. The copy gets a UID that no materialized
// table has, so no query can read it. source is the full name of the internal table from which the copy is filled.
// captured is the name by which the user knows that table, and replaces source in the lineage and in titles.
func (d *Dataflow) HideCopy(alias, source, captured string) {
	t := d.stored[alias]
	t.node.UID, t.node.About = t.scope+matview.CopyUID(t.fullName), jobgraph.About{Title: "copy of " + shortName(captured)}
	t.displayName = shortName(captured)
	for _, n := range d.Job.Graph().Nodes {
		n.About.Title = strings.ReplaceAll(n.About.Title, shortName(source), t.displayName)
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
	reader string // the Scope of the part that reads
}

// Write implements plan.Connector.
func (changes) Write(plan.Write) (*plan.Sink, error) {
	return nil, errors.New("only its own query writes it")
}

// Scan implements plan.Connector.
func (c changes) Scan() (*plan.Scan, error) {
	return &plan.Scan{Changelog: plan.Retracts, Step: c.step}, nil
}

// step plans the operator that receives the table's changes and projects them to columns. Its output has a key only if
// columns include the whole key of the table.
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
	// FromSQL keeps multi-way joins available: the planner disables them if a program's operators supply rows. Single
	// gives the reader one subtask if the table is fixed to one, because feed needs equal parallelism.
	return &plan.Step{Make: create, Feed: c.feed, Rowtime: -1, FromSQL: true, Single: c.node.Fixed, Key: key}, nil
}

// feed connects an operator to the reader's output of the table. The changes of a key stay in their subtask, and so in order.
func (c changes) feed(to *jobgraph.Node) {
	to.About.Title = "read " + c.displayName
	if c.assumed {
		return
	}
	if !slices.Contains(c.readers, c.reader) {
		c.readers = append(c.readers, c.reader)
	}
	c.node.NoChainBefore = true // only the head of a chain may pause a backfill
	to.NoChainBefore = true     // see Label
	var ts []types.Type
	for _, f := range c.columns {
		ts = append(ts, f.Type)
	}
	output := slices.Index(c.readers, c.reader)
	// Auto makes this a forward edge at equal parallelism, and Tied keeps it so when single operators are rescaled.
	c.graph.AddEdge(&jobgraph.Edge{From: c.node.ID, Output: output, To: to.ID, Auto: true, Tied: true, Record: plan.RecordOf(ts)})
}
