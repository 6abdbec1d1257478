package iceberg

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

const (
	targetsSection = "targets"
	// flushBytes bounds the rows that wait in the exchange, which counts a piece as one record.
	flushBytes = 1 << 20
)

// distributor is the operator that maps the tables of a source to their targets, and sends each row to the writer of its key.
type distributor struct {
	operators.Stateless
	sink    *tablesSink
	options replica.Options
	in      operators.Input[replica.Batch]
	out     exchangeOutput
	emit    operators.Next[piece]

	ctx       *operators.Context
	catalog   backend
	targets   map[string]*target // by name; they are its state
	feeds     map[uint64][]*feed // by the ID of the source table
	encoded   []byte             // targets as JSON; nil after a change
	buffer    keyBuffer
	unflushed int // bytes
}

// exchangeOutput learns how many writers there are. It has no exchange if the only writer is chained to it.
type exchangeOutput struct {
	operators.Output[piece]
	exchange        operators.Partition
	writers, groups int
}

func (o *exchangeOutput) Partition(spec operators.PartitionSpec, ship operators.Shipper) (_ operators.Partition, err error) {
	o.writers, o.groups = spec.Channels, spec.MaxParallelism
	o.exchange, err = o.Output.Partition(spec, ship)
	return o.exchange, err
}

func (d *distributor) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&d.in}, []operators.OutputPort{&d.out}
}

func (d *distributor) Open(ctx *operators.Context) error {
	d.ctx, d.emit, d.catalog, d.out.writers = ctx, d.out.Next(), d.sink.catalog.connect(), max(1, d.out.writers)
	d.targets, d.feeds = map[string]*target{}, map[uint64][]*feed{}
	d.in.Record = func(b *replica.Batch, _ flow.Time) {
		if err := d.take(b); err != nil {
			ctx.Fail(err)
		}
	}
	return ctx.Restore.All(ctx.UID, targetsSection, jsonFormat, func(body []byte) error { return json.Unmarshal(body, &d.targets) })
}

func (d *distributor) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if d.encoded == nil {
		d.encoded = mustJSON(d.targets)
	}
	s.AddBytes(d.ctx.Section(targetsSection, state.Union, jsonFormat), d.encoded)
	return nil
}

func (d *distributor) Close() error {
	if d.catalog != nil {
		d.catalog.close()
	}
	return nil
}

func (d *distributor) take(b *replica.Batch) error {
	if b.Kind == replica.Schema {
		return d.announce(b.Table)
	}
	if d.feeds[b.Table.ID] == nil { // a restored source may report a change before it announces the table
		if err := d.announce(b.Table); err != nil {
			return err
		}
	}
	for _, f := range d.feeds[b.Table.ID] {
		var err error
		switch b.Kind {
		case replica.Rows:
			err = d.distribute(f, &b.Rows)
		case replica.Drop:
			err = d.drop(f, b.Table)
		case replica.Truncate, replica.Reload:
			err = d.truncate(f, b)
		}
		if err != nil {
			return d.tableOf(f.target.Name).failure(err)
		}
	}
	if b.Kind == replica.Drop {
		delete(d.feeds, b.Table.ID)
	}
	return nil
}

func (d *distributor) tableOf(name replica.Name) Table {
	return Table{d.sink.catalog, name.Database, name.Table}
}

// announce binds a source table to its targets, and alters those.
func (d *distributor) announce(source *replica.Table) error {
	var before []string
	for name, t := range d.targets {
		if t.Sources[source.ID] != nil {
			before = append(before, name)
		}
	}
	now := make([]string, len(source.Targets))
	for i, name := range source.Targets {
		now[i] = name.String()
	}
	slices.Sort(before)
	if len(before) > 0 && slices.ContainsFunc(now, func(name string) bool { return !slices.Contains(before, name) }) {
		return permanentf("iceberg: the earlier rows of %s are in %v, and it is now routed to %v, because it was renamed or the routes have "+
			"changed; add a route to the old tables, and resume from the last checkpoint", source.Source, before, now)
	}
	for _, name := range before {
		if !slices.Contains(now, name) {
			delete(d.targets[name].Sources, source.ID)
		}
	}
	d.feeds[source.ID], d.encoded = nil, nil
	for _, name := range source.Targets {
		f, err := d.bind(source, name)
		if err != nil {
			return d.tableOf(name).failure(err)
		}
		d.feeds[source.ID] = append(d.feeds[source.ID], f)
	}
	return nil
}

func (d *distributor) bind(source *replica.Table, name replica.Name) (*feed, error) {
	t := d.targets[name.String()]
	if t != nil && t.Sources[source.ID].matches(source) {
		return newFeed(t, source)
	}
	ctx, cancel := stopping(d.ctx)
	defer cancel()
	loaded, err := d.load(ctx, source, name, t == nil)
	if err != nil {
		return nil, err
	}
	if t == nil {
		if t, err = d.adopt(loaded, source, name); err != nil {
			return nil, err
		}
	}
	if err := sameTable(loaded, t.UUID); err != nil {
		return nil, err
	}
	wasMerged := t.Merged
	emptied, err := d.join(t, source)
	if err != nil {
		return nil, err
	}
	change, err := t.follow(loaded, source, d.options.Policy, func(text string) { d.warn(t, text) })
	if err != nil {
		return nil, connectors.Permanent(err)
	}
	if t.Merged && !wasMerged && len(t.Key) > 0 {
		d.warn(t, source.Source+" shares the Iceberg table with other tables; their rows replace and delete each other if their keys are equal")
	}
	d.targets[name.String()] = t
	f, err := newFeed(t, source)
	if err != nil || change == nil {
		return f, err
	}
	d.broadcast(piece{Kind: schemaPiece, Table: t.UUID, Binding: f.binding, Change: string(mustJSON(change))})
	if emptied {
		d.broadcast(piece{Kind: truncatePiece, Table: t.UUID, Binding: f.binding})
	}
	for id, feeds := range d.feeds { // the other sources of the target
		for i, other := range feeds {
			if other.target == t && id != source.ID {
				if feeds[i], err = newFeed(t, other.source); err != nil {
					return nil, err
				}
			}
		}
	}
	return f, nil
}

func (d *distributor) warn(t *target, text string) { d.ctx.Log.Warn(text, "table", t.Name.String()) }

// join accounts for the rows that dropped tables have left in the target of a new source. If the source has the name of such a table, its
// snapshot takes the place of those rows, and join reports whether they are to be deleted.
func (d *distributor) join(t *target, source *replica.Table) (bool, error) {
	if t.Sources[source.ID] != nil {
		return false, nil
	}
	id, returns := t.Left[source.Source]
	delete(t.Left, source.Source)
	t.Merged = t.Merged || len(t.Left) > 0
	switch {
	case !returns:
		return false, nil
	case id == source.ID:
		return d.empty(t, replica.Reload, source.Source+" is selected and copied again")
	}
	return d.empty(t, replica.Truncate, source.Source+" was dropped and created again")
}

// load loads a target. If the job has not written it yet, it may create it.
func (d *distributor) load(ctx context.Context, source *replica.Table, name replica.Name, mayCreate bool) (*table, error) {
	to := d.tableOf(name)
	loaded, err := to.load(ctx, d.catalog)
	if !errors.Is(err, ErrNotExist) || !mayCreate {
		return loaded, err
	}
	if slices.Contains(d.options.Excluded, replica.CreateTable) {
		return nil, permanentf("it does not exist, and %s is excluded; create it for %s", replica.CreateTable, source.Source)
	}
	def := Definition{Partitioning: d.options.Partitioning[name], Properties: merged(d.options.Properties, source.Properties)}
	if source.Partitioning != nil {
		def.Partitioning = source.Partitioning
	}
	for _, c := range source.Columns {
		def.Columns = append(def.Columns, c.Field)
	}
	if !slices.ContainsFunc(source.Key, func(at int) bool { return !isIdentifier(source.Columns[at].Type) }) {
		for _, at := range source.Key {
			def.Key = append(def.Key, source.Columns[at].Name)
		}
	}
	if err := to.create(ctx, d.catalog, def); err != nil && !errors.Is(err, ErrExist) {
		return nil, err
	}
	return to.load(ctx, d.catalog)
}

// isIdentifier reports whether Iceberg allows an identifier field to have a type.
func isIdentifier(t types.Type) bool { return t.NotNull && t.Comparable() && !t.IsFloating() }

// adopt begins the state of a target.
func (d *distributor) adopt(loaded *table, source *replica.Table, name replica.Name) (*target, error) {
	if _, err := indexedSettingsOf(loaded, d.options.Properties); err != nil {
		return nil, err
	}
	loaded.files.report(d.ctx.Log, d.tableOf(name))
	if head := loaded.head(mainBranch); head != nil && head.Summary["total-records"] != "0" && d.options.Snapshots {
		if len(source.Key) == 0 {
			return nil, permanentf("it has rows already, and %s has no key, so its snapshot would add them again; resume the earlier job "+
				"from its checkpoint, or drop the Iceberg table", source.Source)
		}
		d.ctx.Log.Warn("the table has rows: the snapshot replaces them by key, and those that the source lacks stay", "table", name.String())
	}
	return &target{Name: name, UUID: loaded.UUID, Sources: map[uint64]*mapping{}}, nil
}

func (d *distributor) truncate(f *feed, b *replica.Batch) error {
	what := b.Table.Source + " is copied again"
	if b.Kind == replica.Truncate {
		what = b.Table.Source + " was truncated"
	}
	emptied, err := d.empty(f.target, b.Kind, what)
	if emptied {
		d.broadcast(piece{Kind: truncatePiece, Table: f.target.UUID, Binding: f.binding})
	}
	return err
}

// empty reports whether a Truncate or a Reload deletes the rows of a target. If so, the caller must tell the writers.
func (d *distributor) empty(t *target, kind replica.Kind, what string) (bool, error) {
	applies, err := d.options.Applies(replica.TruncateTable, what)
	switch {
	case kind == replica.Truncate && err != nil:
		return false, err
	case kind == replica.Truncate && !applies:
		d.warn(t, what+"; the Iceberg table keeps its rows, because "+string(replica.TruncateTable)+" is not applied")
		return false, nil
	case t.Merged:
		return false, permanentf("%s, and its rows cannot be told from those of the other tables that are routed here; drop the Iceberg "+
			"table, and start the pipeline without its checkpoint", what)
	case !applies:
		d.warn(t, what+"; the Iceberg table is emptied first, and loses the rows that the source no longer has")
	}
	t.Emptied, d.encoded = true, nil
	return true, nil
}

func (d *distributor) drop(f *feed, source *replica.Table) error {
	what := source.Source + " was dropped, or is no longer selected"
	applies, err := d.options.Applies(replica.DropTable, what)
	if applies && d.options.Behavior == replica.Evolve {
		err = permanentf("%s, and the sink does not drop tables; list %s in exclude.schema.changes to keep the Iceberg table, and resume from "+
			"the last checkpoint", what, replica.DropTable)
	}
	if err != nil {
		return err
	}
	t := f.target
	d.warn(t, what+"; the Iceberg table is kept")
	delete(t.Sources, source.ID)
	if t.Left == nil {
		t.Left = map[string]uint64{}
	}
	t.Left[source.Source], d.encoded = source.ID, nil
	return nil
}

func (d *distributor) broadcast(p piece) {
	for p.Subtask = range d.out.writers {
		d.send(&p)
	}
}

func (d *distributor) send(p *piece) {
	p.Parallelism = d.out.writers
	d.emit(p, flow.MinTime)
	d.unflushed += len(p.Binding) + p.Rows.RowCount()*rowBytes(&p.Rows)
	if d.unflushed >= flushBytes && d.out.exchange != nil {
		d.out.exchange.Flush()
		d.unflushed = 0
	}
}

// distribute sends copies of the rows, because the batch is borrowed.
func (d *distributor) distribute(f *feed, in *column.Batch) error {
	if f.target.Emptied {
		f.target.Emptied, d.encoded = false, nil
	}
	b, err := f.convert(in)
	if err != nil {
		return connectors.Permanent(err)
	}
	rows := make([][]int32, d.out.writers)
	if f.key == nil || d.out.writers == 1 {
		rows[flow.HashString(f.target.UUID)%uint64(len(rows))] = b.Selected()
	} else {
		d.buffer.fill(tablePrefix(f.target.UUID), f.key, &b, b.Selected())
		for i, row := range b.Selected() {
			to := flow.SubtaskOf(flow.KeyGroup(d.buffer.hashes[i], d.out.groups), d.out.writers, d.out.groups)
			rows[to] = append(rows[to], row)
		}
	}
	for to := range rows {
		if len(rows[to]) > 0 {
			p := piece{Subtask: to, Table: f.target.UUID, Binding: f.binding}
			p.Rows.Gather(f.forms, &b, rows[to])
			d.send(&p)
		}
	}
	return nil
}

// feed converts the rows of one source table for one target. They get all the fields that any source of the target has.
type feed struct {
	target     *target
	source     *replica.Table
	binding    string
	columns    []int // for each field of the binding, its column in the source, or -1
	forms      []types.Physical
	conversion *conversion
	key        []accessor
}

func newFeed(t *target, source *replica.Table) (*feed, error) {
	f, b := &feed{target: t, source: source}, pieceLayout{Database: t.Name.Database, Name: t.Name.Table}
	var columns []types.Field
	for _, field := range t.Fields {
		if !t.isFed(field.ID) {
			continue
		}
		at := slices.IndexFunc(t.Sources[source.ID].Columns, func(c mappedColumn) bool { return c.Field == field.ID })
		b.Fields, f.columns, columns = append(b.Fields, field), append(f.columns, at), append(columns, types.Field{Type: field.sql()})
		if at >= 0 {
			columns[len(columns)-1] = source.Columns[at].Field
		}
	}
	for _, id := range t.Key {
		b.Key, f.key = append(b.Key, pathTo(b.Fields, id)[0]), append(f.key, accessorOf(b.Fields, id))
	}
	var err error
	if f.conversion, err = conversionOf(b.Fields, columns, true, false); err != nil {
		return nil, permanentf("%s: %w; let schema.change.behavior apply %s", source.Source, err, replica.AlterColumnType)
	}
	f.binding, f.forms = string(mustJSON(b)), column.Forms(sqlTypes(b.Fields))
	return f, nil
}

func (f *feed) convert(in *column.Batch) (column.Batch, error) {
	b := *in
	b.Columns = make([]column.Column, len(f.columns))
	for i, at := range f.columns {
		if at >= 0 {
			b.Columns[i] = in.Columns[at]
			continue
		}
		b.Columns[i].Grow(f.forms[i], b.N)
		for row := range b.N {
			b.Columns[i].SetNull(row)
		}
	}
	out, err := f.conversion.apply(&b)
	if err != nil {
		return out, fmt.Errorf("%s: %w", f.source.Source, err)
	}
	return out, nil
}
