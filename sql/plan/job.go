package plan

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/stream"
)

// Job is one or several queries that run together. What they have in common runs once.
type Job struct {
	catalog  Catalog
	settings Settings
	planner  *planner
	inserts  []*ast.Insert
	sinks    []*Node // of the inserts, then of the queries that were sent somewhere
	// statistics has an entry for each table that the optimizer has asked about; nil if there are none.
	statistics map[string]*Statistics
	meters     map[*Node]*meter // see Analyze

	// Names are other UIDs for steps that have some: those whose state they take over. See Changes.
	Names map[string]string
	// Scope is put in front of all UIDs: it tells the steps of this query from those of others in the same job.
	Scope string
}

// NewJob starts a job whose queries read and write the tables of a catalog.
func NewJob(c Catalog, s Settings) *Job {
	j := &Job{catalog: c, settings: s, statistics: map[string]*Statistics{}}
	j.again(needs{})
	return j
}

// again has all be planned anew, with the columns that are known to be needed.
func (j *Job) again(n needs) {
	j.planner = &planner{catalog: j.catalog, settings: j.settings, scans: map[string]*Node{}, planned: map[string]*result{}, needs: n}
	j.planner.needDomain, j.planner.failures = map[*ast.Query]bool{}, map[*ast.Query]int{}
	j.planner.revised = map[*ast.Query]bool{}
}

// Query is a planned query.
type Query struct {
	Columns []Field
	// Changes says that the result has more ops than inserts.
	Changes bool
	node    *Node
	job     *Job
}

// Query plans a query, whose rows go nowhere yet.
func (j *Job) Query(q *ast.Query) (*Query, error) {
	j.planner.needs.of(q, true)
	var r *result
	err := j.plan(func() (err error) {
		r, err = j.planner.query(q, nil, true)
		return err
	})
	if err != nil { // with all columns the error can say more
		j.again(needs{all: true, history: j.planner.needs.history})
		j.planner.complete = true
		r, err = j.planner.query(q, nil, true)
	}
	if err != nil {
		return nil, err
	}
	n := j.planner.whole(r)
	return &Query{n.Columns, n.changes, n, j}, nil
}

// own is a result without the columns that were for ORDER BY only.
func (p *planner) own(r *result) *Node {
	n := r.fields + r.hidden
	if len(r.node.Columns) == n {
		return r.node
	}
	return p.project(r.node, p.all(r.node)[:n], r.node.Columns[:n])
}

// whole is the result of a query: of one that ends and is run as such, the rows that are left in the end.
func (p *planner) whole(r *result) *Node {
	in := p.own(r)
	if !p.settings.Batch || !in.changes {
		return in
	}
	spec := exec.SortSpec{Types: in.types(), Rowtime: -1, Limit: -1}
	return &Node{
		Kind: "Final", Inputs: []*Node{in}, Columns: in.Columns, single: true, meaning: "result of " + strings.Join(in.tables(), ", "),
		make: func() operators.Operator { return exec.NewSort(spec) },
	}
}

// To sends the rows of a query to a sink, which has one subtask: their order is kept.
func (j *Job) To(q *Query, name string, sink connectors.Sink[column.Batch]) {
	j.sinks = append(j.sinks, &Node{
		Kind: "Sink", Text: name, Inputs: []*Node{q.node}, Columns: q.Columns, changes: q.Changes, single: true, meaning: "output to " + name,
		make: func() operators.Operator { return exec.NewSink(exec.SinkSpec{Sink: sink}) },
	})
}

// Insert plans INSERT INTO.
func (j *Job) Insert(i *ast.Insert) error {
	all := append(slices.Clone(j.inserts), i)
	j.planner.needs.of(i.Query, true)
	var sinks []*Node
	err := j.plan(func() (err error) {
		sinks, err = j.planner.inserts(all)
		return err
	})
	if err != nil {
		j.again(needs{all: true, history: j.planner.needs.history})
		j.planner.complete = true
		sinks, err = j.planner.inserts(all)
	}
	if err != nil {
		return err
	}
	j.sinks = append(sinks, j.sinks[len(j.inserts):]...)
	j.inserts = all
	return nil
}

// plan calls once, and again if views have turned out to need more columns of a table that was read without them: it is read once.
func (j *Job) plan(once func() error) error {
	for {
		n := j.planner.needs
		whole, known := n.all, len(n.names)
		j.again(n)
		err := once()
		if now := j.planner.needs; now.history == n.history && (err != nil || now.all == whole && len(now.names) == known) {
			return err
		}
	}
}

// inserts plans several INSERTs, which share what they have in common.
func (p *planner) inserts(all []*ast.Insert) (sinks []*Node, err error) {
	for _, i := range all {
		n, err := p.insert(i)
		if err != nil {
			return nil, err
		}
		sinks = append(sinks, n)
	}
	return sinks, nil
}

// Explain is the plan of all queries: see Node.Explain.
func (j *Job) Explain(changelog bool) string {
	var all []string
	for _, s := range j.physical(j.sinks) {
		all = append(all, j.explain(s, changelog))
	}
	return strings.Join(all, "\n")
}

// Explain is the query's plan: see Node.Explain.
func (q *Query) Explain(changelog bool) string {
	sink := &Node{Kind: "Output", Inputs: []*Node{q.node}, Columns: q.Columns, changes: q.Changes}
	return q.job.explain(q.job.physical([]*Node{sink})[0].Inputs[0], changelog)
}

// Build makes a job that runs as any other.
func (j *Job) Build(name string) (*stream.Job, error) {
	if len(j.sinks) == 0 {
		return nil, errors.New("the job has no query that writes anything")
	}
	job := stream.NewJob(name)
	j.AddTo(job)
	return job, nil
}

// AddTo adds the steps of all queries to a job that has others, too.
func (j *Job) AddTo(job *stream.Job) {
	b := newBuilder(job.Graph(), j.physical(j.sinks))
	b.renamed, b.scope, b.meters = j.Names, j.Scope, j.meters
	b.graph.Staged = b.graph.Staged || j.settings.Batch && j.settings.Blocking
	if !b.graph.Staged && !j.settings.NoRuntimeFilters {
		b.filters = planRuntimeFilters(j.sinks)
	}
	for _, s := range j.sinks {
		b.add(s)
	}
}

// insert plans the query of an INSERT, and what makes its rows those of the table.
func (p *planner) insert(i *ast.Insert) (*Node, error) {
	t, err := p.catalog.Relation(i.Table, i.Hints)
	if err != nil {
		return nil, at(i.Table, "%s", err)
	}
	name := strings.Join(t.Path, ".")
	if t.View != nil {
		return nil, at(i.Table, "%s is a view: rows are written to tables", name)
	}
	if t.Connector == nil {
		return nil, at(i.Table, "table %s cannot be written: it has no connector", name)
	}
	p.mine = &needs{}
	p.mine.of(i.Query, true)
	r, err := p.query(i.Query, nil, true)
	p.mine = nil
	if err != nil {
		return nil, err
	}
	n := p.whole(r)
	w := Write{Overwrite: i.Overwrite, Bounded: n.bounded()}
	w.Columns, w.Key = writable(t.Table)
	if n, err = p.sinkColumns(i, name, n, w.Columns); err != nil {
		return nil, err
	}
	if n.changes && len(w.Key) == 0 && n.insertsOnly(nil, map[*Node]bool{}) {
		n = p.alias(n, n.Columns)
		n.changes = false
	}
	if n.changes {
		w.Changelog = Retracts
		if _, ok := t.Connector.(QueryKeyed); ok && len(w.Key) == 0 && len(n.unique) > 0 {
			w.Key = n.unique[0]
		}
	}
	sink, err := t.Connector.Write(w)
	if err == nil {
		err = sink.Sink.Check()
	}
	if err != nil {
		return nil, at(i.Table, "table %s cannot be written: %s", name, err)
	}
	spec := exec.SinkSpec{Sink: sink.Sink, Types: n.types(), Names: columnsOf(w.Columns), DropNulls: p.settings.DropNulls}
	conflict := conflicts[i.OnConflict]
	if conflict != exec.KeepNewest && len(w.Key) == 0 {
		return nil, at(i.Table, "ON CONFLICT needs a primary key, and table %s has none: declare PRIMARY KEY (…) NOT ENFORCED", name)
	}
	if conflict != exec.KeepNewest && !uniqueBy(n, w.Key) {
		n = p.lastOf(n, w.Key, conflict)
	}
	var upserts *upsertSink
	switch {
	case n.changes && sink.Changelog == Appends:
		return nil, at(i.Table, "table %s takes inserts only, and the query changes its rows: %s. Write to a table that takes changes "+
			"(upsert-kafka, jdbc with a primary key, a debezium format), or group by windows, whose results are final", name, n.whyChanges())
	case n.changes && sink.Changelog == Upserts:
		if len(w.Key) == 0 {
			return nil, at(i.Table, "table %s takes changes by primary key, and has none: declare PRIMARY KEY (…) NOT ENFORCED", name)
		}
		n, upserts = p.upsertInto(n, w, sink, &spec)
	}
	if sink.Changelog == Upserts && (sink.FlushRows > 0 || sink.FlushInterval > 0) {
		spec.Upserts, spec.FlushRows, spec.FlushInterval = w.Key, sink.FlushRows, flow.Duration(sink.FlushInterval)
	}
	out := &Node{Kind: "Sink", Text: name, Inputs: []*Node{n}, Columns: n.Columns, changes: n.changes, meaning: "output to " + name}
	if n.changes && len(w.Key) > 0 {
		out.keyed(w.Key)
	}
	out.partitioned, out.sink = len(t.Table.PartitionedBy) > 0, upserts
	out.single = out.single || sink.Parallelism == 1
	if o, ok := sink.Sink.(connectors.Owner); ok {
		out.place = o.Place()
	}
	out.cleanUp = connectors.CleanUpOf(sink.Sink)
	out.make = func() operators.Operator { return exec.NewSink(spec) }
	return out, nil
}

// writable are the columns of a table that an INSERT gives values, and the primary key among them.
func writable(t *ast.CreateTable) (columns []Column, key []int) {
	for _, c := range t.Columns {
		if c.As == nil && !(c.Metadata && c.Virtual) {
			columns = append(columns, connectorColumn(c))
		}
	}
	if t.PrimaryKey != nil {
		for _, k := range t.PrimaryKey.Columns {
			key = append(key, slices.IndexFunc(columns, func(c Column) bool { return c.Name == k }))
		}
	}
	return columns, key
}

// connectorColumn is a physical or a metadata column as connectors see it.
func connectorColumn(c ast.ColumnDef) Column {
	if c.Metadata {
		return Column{Name: c.Name, Type: c.Type, Metadata: cmp.Or(c.MetadataKey, c.Name)}
	}
	return Column{Name: c.Name, Type: c.Type}
}

func columnsOf(columns []Column) (names []string) {
	for _, c := range columns {
		names = append(names, c.Name)
	}
	return names
}

// bounded says whether the input of all sources below ends.
func (n *Node) bounded() bool {
	ends := true
	n.each(map[*Node]bool{}, func(n *Node) {
		ends = ends && (n.source == nil || n.source.Bounded) && (n.step == nil || n.step.Bounded)
	})
	return ends
}

// whyChanges names the step that begins to take rows away.
func (n *Node) whyChanges() string {
	for {
		below := slices.IndexFunc(n.Inputs, func(in *Node) bool { return in.changes })
		if below < 0 {
			return n.Kind + " " + n.Text
		}
		n = n.Inputs[below]
	}
}

// conflicts are the choices of ON CONFLICT DO, but for DEDUPLICATE, which is the default.
var conflicts = map[string]exec.Conflict{"NOTHING": exec.KeepOldest, "ERROR": exec.Refuse}

// lastOf shows one row of each key, and the next one when that is taken away.
func (p *planner) lastOf(in *Node, key []int, conflict exec.Conflict) *Node {
	spec := exec.LastSpec{Types: in.types(), Key: key, OnConflict: conflict, InsertsOnly: !in.changes, TTL: flow.Duration(p.settings.TTL)}
	n := &Node{Kind: "SinkMaterializer", Text: columnNames(in, key), Inputs: []*Node{in}, Columns: in.Columns, changes: in.changes, unique: [][]int{key},
		lives: []flow.Time{spec.TTL}, meaning: "last row of " + strings.Join(in.tables(), ", ") + " by " + keyNames(in, key)}
	n.keyed(key)
	n.last = &spec
	n.make = func() operators.Operator { return exec.NewLast(spec) }
	return n
}

// sinkColumns has the rows of a query as the table wants them: in its order, of its types, null for what is not given.
func (p *planner) sinkColumns(i *ast.Insert, name string, n *Node, want []Column) (*Node, error) {
	type origin struct {
		e     ast.Expr
		given bool
	}
	from := make([]origin, len(want))
	find := func(column string) int {
		return slices.IndexFunc(want, func(c Column) bool { return c.Name == column })
	}
	static := 0
	for _, s := range i.Partition {
		k := find(s.Key)
		if k < 0 {
			return nil, at(s, "PARTITION (%s): table %s has no such column", s.Key, name)
		}
		from[k] = origin{&ast.Cast{X: &ast.Literal{At: s.At, Kind: ast.String, Text: s.Value}, To: want[k].Type.Nullable()}, true}
		static++
	}
	place := 0
	take := func(k int) {
		from[k] = origin{numbered(i.At, place), true}
		place++
	}
	if i.Columns != nil {
		for _, c := range i.Columns {
			k := find(c.Last())
			if k < 0 {
				return nil, at(c, "table %s has no column %s that can be written: there are %s", name, c.Last(), strings.Join(columnsOf(want), ", "))
			}
			if from[k].given {
				return nil, at(c, "column %s is given twice", c.Last())
			}
			take(k)
		}
	} else {
		for k := range want {
			if !from[k].given {
				take(k)
			}
		}
	}
	if place != len(n.Columns) {
		return nil, at(i, "table %s takes %d columns here (%s), and the query has %d (%s)", name, place, strings.Join(columnsOf(want), ", "), len(n.Columns),
			columnNames(n, upTo(len(n.Columns))))
	}
	sc := &scope{fields: n.Columns}
	columns, fields := make([]bound, len(want)), make([]Field, len(want))
	for k, c := range want {
		e := from[k].e
		if !from[k].given {
			if c.Type.NotNull {
				return nil, at(i, "column %s of table %s is NOT NULL, and the INSERT gives it no value", c.Name, name)
			}
			e = &ast.Cast{At: i.At, X: &ast.Literal{At: i.At, Kind: ast.Null}, To: c.Type}
		}
		b, err := p.assign(e, sc, c, name)
		if err != nil {
			return nil, err
		}
		columns[k], fields[k] = b, Field{Name: c.Name, Type: c.Type, Time: b.field.Time}
	}
	return p.project(n, columns, fields), nil
}
