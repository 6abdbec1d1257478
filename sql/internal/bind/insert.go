package bind

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// insert plans the query of an INSERT, and what makes its rows those of the table.
func (p *pass) insert(i *ast.Insert) (*logical.Node, error) {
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
	p.insertNeeds = &needs{}
	p.insertNeeds.of(i.Query, true)
	r, err := p.query(i.Query, nil, orderOfFinal)
	p.insertNeeds = nil
	if err != nil {
		return nil, err
	}
	n := p.whole(r)
	p.typeCheck.inserted = append(p.typeCheck.inserted, n)
	w := contract.Write{Overwrite: i.Overwrite, Bounded: n.Bounded(), Batch: p.Settings.Batch, Partition: map[string]string{}}
	for _, static := range i.Partition {
		w.Partition[static.Key] = static.Value
	}
	w.Columns, w.Key = writable(t.Table)
	if n, err = p.sinkColumns(i, name, n, w.Columns); err != nil {
		return nil, err
	}
	for _, c := range i.Columns {
		w.Listed = append(w.Listed, slices.Index(columnsOf(w.Columns), c.Last()))
	}
	if n.Updating && len(w.Key) == 0 && n.InsertsOnly(nil, map[*logical.Node]bool{}) {
		n = p.Alias(n, n.Columns)
		n.Updating = false
	}
	if n.Updating {
		w.Changelog = contract.Retracts
		if _, ok := t.Connector.(contract.QueryKeyed); ok && len(w.Key) == 0 && len(n.UniqueKeys) > 0 {
			w.Key = n.UniqueKeys[0]
		}
	}
	sink, err := t.Connector.Write(w)
	if err == nil && !sink.Stored && sink.Step == nil {
		err = sink.Sink.Check()
	}
	if err != nil {
		return nil, at(i.Table, "table %s cannot be written: %s", name, err)
	}
	spec := &logical.SinkOp{Table: true, Partitioned: len(t.Table.PartitionedBy) > 0, Key: w.Key, Step: sink.Step, Options: t.Table.Options}
	spec.Sink, spec.Types, spec.Names, spec.DropNulls = sink.Sink, n.Types(), columnsOf(w.Columns), p.Settings.DropNulls
	if sink.Stored {
		return p.store(n, name, sink, spec), nil
	}
	conflict := conflicts[i.OnConflict]
	if conflict != logical.KeepNewest && len(w.Key) == 0 {
		return nil, at(i.Table, "ON CONFLICT needs a primary key, and table %s has none: declare PRIMARY KEY (…) NOT ENFORCED", name)
	}
	if conflict != logical.KeepNewest && !logical.UniqueBy(n, w.Key) {
		n = p.Materializer(n, w.Key, conflict)
	}
	switch {
	case n.Updating && sink.Changelog == contract.Appends:
		return nil, at(i.Table, "table %s takes inserts only, and the query changes its rows: %s. Write to a table that takes changes "+
			"(upsert-kafka, jdbc with a primary key, a debezium format), or group by windows, whose results are final", name, n.RetractingNode())
	case n.Updating && sink.Changelog == contract.Upserts:
		if len(w.Key) == 0 {
			return nil, at(i.Table, "table %s takes changes by primary key, and has none: declare PRIMARY KEY (…) NOT ENFORCED", name)
		}
		n = p.upsertInto(n, w, sink, spec)
	}
	if sink.Changelog == contract.Upserts && (sink.FlushRows > 0 || sink.FlushInterval > 0) {
		spec.Upserts, spec.FlushRows, spec.FlushInterval = w.Key, sink.FlushRows, flow.Duration(sink.FlushInterval)
	}
	out := logical.NewSink(n, name, spec)
	if sink.Operators != nil && !p.Settings.Batch && p.Settings.StreamingVersion >= contract.StreamingV3 {
		spec.Operators, p.HasSinkOperators = sink.Operators, true
		out.State.Description += ", in stages" // another UID, so that the savepoint of an older plan selects that
	}
	if n.Updating && len(w.Key) > 0 {
		out.KeyBy(w.Key)
	}
	out.Singleton = out.Singleton || sink.Parallelism == 1
	return out, nil
}

// store returns the sink of a materialized table. Its rows are partitioned as they are stored, so a reader finds a key.
func (p *pass) store(n *logical.Node, name string, sink *contract.Sink, spec *logical.SinkOp) *logical.Node {
	key := sink.StoredBy
	scan := sharedUpserts(n)
	if sink.Truncates && scan != nil {
		n, spec.KeyDeletes, spec.Truncates, spec.Copy = scan, key != nil, true, name
	} else if key != nil && n.Updating {
		n = p.upsertInto(n, contract.Write{Key: key}, &contract.Sink{KeyDeletes: sink.KeyDeletes}, spec)
	}
	spec.Stored, spec.Upserts, spec.Readers, spec.Serving = true, key, sink.Readers, sink.Serving
	if key == nil {
		key = logical.UpTo(len(n.Columns))
	}
	out := logical.NewSink(n, name, spec)
	out.KeyBy(key)
	return out
}

// sharedUpserts returns the scan of a shared source if n only normalizes its upserts, or is that of a table without a key. Otherwise it
// returns nil.
func sharedUpserts(n *logical.Node) *logical.Node {
	n = n.SkipAliases()
	if op := n.Scan(); op != nil && op.From.Shared != nil && op.From.Changelog == contract.Retracts {
		return n
	} else if n.Kind != logical.KindChangelogNormalize {
		return nil
	}
	op := n.Inputs[0].Scan()
	if op == nil || op.From.Shared == nil || op.From.Changelog != contract.Upserts {
		return nil
	}
	return n.Inputs[0]
}

// writable are the columns of a table that an INSERT gives values, and the primary key among them.
func writable(t *ast.CreateTable) (columns []contract.Column, key []int) {
	for _, c := range t.Columns {
		if c.As == nil && !(c.Metadata && c.Virtual) {
			columns = append(columns, connectorColumn(c))
		}
	}
	if t.PrimaryKey != nil {
		for _, k := range t.PrimaryKey.Columns {
			key = append(key, slices.IndexFunc(columns, func(c contract.Column) bool { return c.Name == k }))
		}
	}
	return columns, key
}

// connectorColumn is a physical or a metadata column as connectors see it.
func connectorColumn(c ast.ColumnDef) contract.Column {
	if c.Metadata {
		return contract.Column{Name: c.Name, Type: c.Type, Metadata: cmp.Or(c.MetadataKey, c.Name)}
	}
	return contract.Column{Name: c.Name, Type: c.Type}
}

func columnsOf(columns []contract.Column) (names []string) {
	for _, c := range columns {
		names = append(names, c.Name)
	}
	return names
}

// conflicts are the choices of ON CONFLICT DO, but for DEDUPLICATE, which is the default.
var conflicts = map[string]logical.Conflict{"NOTHING": logical.KeepOldest, "ERROR": logical.Refuse}

// sinkColumns has the rows of a query as the table wants them: in its order, of its types, null for what is not given.
func (p *pass) sinkColumns(i *ast.Insert, name string, n *logical.Node, want []contract.Column) (*logical.Node, error) {
	type origin struct {
		e     ast.Expr
		given bool
	}
	from := make([]origin, len(want))
	find := func(column string) int {
		return slices.IndexFunc(want, func(c contract.Column) bool { return c.Name == column })
	}
	static := 0
	for _, s := range i.Partition {
		k := find(s.Key)
		if k < 0 {
			return nil, at(s, "PARTITION (%s): table %s has no such column", s.Key, name)
		}
		if from[k].given {
			return nil, at(s, "column %s is given twice", s.Key)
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
			if k < 0 || len(c.Parts) > 1 && c.Parts[len(c.Parts)-2] != i.Table.Last() { // not a field of a ROW
				return nil, at(c, "table %s has no column %s that can be written: there are %s", name, strings.Join(c.Parts, "."),
					strings.Join(columnsOf(want), ", "))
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
			logical.ColumnNames(n, logical.UpTo(len(n.Columns))))
	}
	sc := &scope{fields: n.Columns}
	columns, fields := make([]logical.Bound, len(want)), make([]logical.Field, len(want))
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
		columns[k], fields[k] = b, logical.Field{Name: c.Name, Type: c.Type, Time: b.Field.Time}
	}
	return p.Project(n, columns, fields), nil
}

// defaultDeleteDelay is several times the time for which exchanges buffer rows.
const defaultDeleteDelay = 500 * time.Millisecond

// upsertInto returns the input of an upsert sink, and completes its Op.
func (p *pass) upsertInto(n *logical.Node, w contract.Write, sink *contract.Sink, spec *logical.SinkOp) *logical.Node {
	spec.Upserts, spec.KeyDeletes, spec.Mover = w.Key, sink.KeyDeletes, sink.Mover
	spec.WholeDeletes = p.Settings.DropNulls || slices.ContainsFunc(w.Columns, func(c contract.Column) bool { return c.Metadata != "" })
	if !logical.UniqueBy(n, w.Key) { // rows of one key may come from several places
		n = p.Materializer(n, w.Key, logical.KeepNewest)
		logical.OpOf[logical.MaterializerOp](n).Retired = upsertKeyWithin(n.Inputs[0], w.Key)
	}
	if last := logical.OpOf[logical.MaterializerOp](n); last != nil {
		last.Upserts = true
	}
	if splitsUpdates(n) && sink.Mover == nil { // a new row would cancel the delete of one that is stored elsewhere
		spec.DeleteDelay = flow.Duration(defaultDeleteDelay)
		if d := p.Settings.DeleteDelay; d != nil {
			spec.DeleteDelay = flow.Duration(*d)
		}
	}
	return n
}

// splitsUpdates reports whether a key that stays in the result may be deleted and inserted again by one change of the input.
func splitsUpdates(top *logical.Node) bool {
	return slices.ContainsFunc(logical.InputsFirst(top), func(n *logical.Node) bool {
		switch last := logical.OpOf[logical.MaterializerOp](n); {
		case !n.Updating || n.Op == nil || n.IsCalc() || logical.OpOf[logical.NormalizeOp](n) != nil:
			return false
		case last != nil:
			return !last.Retired
		case n.Kind == logical.KindJoin:
			return true
		}
		return slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return in.Updating })
	})
}

// upsertKeyWithin reports whether the columns contain an upsert key of n: no two rows are equal in them, and the changes of each key
// come in order, from one subtask. It sees more than UniqueBy, which must stay as it is because plans and UIDs depend
// on it.
func upsertKeyWithin(n *logical.Node, columns []int) bool {
	switch {
	case logical.UniqueBy(n, columns):
		return true
	case n.Kind == logical.KindAlias || n.IsFilter():
		return upsertKeyWithin(n.Inputs[0], columns)
	case n.IsCalc():
		var below []int
		for _, c := range columns {
			if source := logical.LosslessColumn(n.Expressions[c]); source >= 0 {
				below = append(below, source)
			}
		}
		return upsertKeyWithin(n.Inputs[0], below)
	case n.Kind == logical.KindRank || n.Kind == logical.KindDeduplicate:
		number := len(n.Inputs[0].Columns)
		return slices.Contains(columns, number) && logical.ContainsAll(columns, slices.Concat(n.PartitionKeys...))
	}
	return false
}
