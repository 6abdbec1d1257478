package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"unicode/utf8"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

const targetsSection = "targets"

// distributor is the operator that maps the tables of a source to their targets, and sends each row to the writer of its key.
type distributor struct {
	operators.Stateless
	dealer
	sink    *tablesSink
	options replica.Options
	in      operators.Input[replica.Batch]

	ctx     *operators.Context
	catalog backend
	stops   *replica.Stops
	targets map[string]*target // by name; they are its state
	feeds   map[uint64][]*feed // by the ID of the source table
	encoded []byte             // targets as JSON; nil after a change
}

// refusal is an error that stops one source table: its target cannot take it.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

func refusef(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

func (d *distributor) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&d.in}, []operators.OutputPort{&d.out}
}

func (d *distributor) Open(ctx *operators.Context) (err error) {
	d.open()
	d.owns = true // see replica.Batch
	d.ctx, d.catalog, d.targets, d.feeds = ctx, d.sink.catalog.connect(), map[string]*target{}, map[uint64][]*feed{}
	d.in.Record = func(b *replica.Batch, t flow.Time) {
		d.changed = t
		if !d.stops.Admit(b) {
			return
		}
		err := d.take(b)
		if errors.As(err, &refusal{}) {
			err = d.stop(b.Table, err)
		} else if err == nil && b.Kind != replica.Rows {
			err = d.stopBroken()
		}
		if err != nil {
			ctx.Fail(err)
		}
	}
	if d.stops, err = replica.OpenStops(ctx, d.options); err != nil {
		return err
	}
	return ctx.Restore.All(ctx.UID, targetsSection, jsonFormat, func(body []byte) error { return json.Unmarshal(body, &d.targets) })
}

func (d *distributor) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if d.encoded == nil {
		d.encoded = mustJSON(d.targets)
	}
	s.AddBytes(d.ctx.Section(targetsSection, state.Union, jsonFormat), d.encoded)
	d.stops.Snapshot(d.ctx, s)
	return nil
}

func (d *distributor) Close() error {
	if d.catalog != nil {
		d.catalog.close()
	}
	return nil
}

func (d *distributor) stop(source *replica.Table, reason error) error {
	delete(d.feeds, source.ID)
	if err := d.stops.Stop(source, reason); err != nil {
		return err
	}
	d.abandon(source)
	return d.stopBroken()
}

func (d *distributor) abandon(source *replica.Table) {
	for _, t := range d.targets {
		t.Abandon(source)
	}
	d.encoded = nil
}

// stopBroken stops the sources of the targets whose new copies cannot be completed.
func (d *distributor) stopBroken() error {
	for _, t := range d.targets {
		if t.Broken == "" {
			continue
		}
		for id, name := range t.Names {
			if !d.stops.Stopped(id) { // stop goes on with the others
				return d.stop(&replica.Table{ID: id, Source: name}, d.tableOf(t.Name).failure(errors.New(t.Broken)))
			}
		}
	}
	return nil
}

func (d *distributor) take(b *replica.Batch) error {
	switch {
	case b.Kind == replica.Drop:
		return d.drop(b.Table)
	case b.Kind == replica.Halt:
		d.abandon(b.Table)
		return nil
	case b.Kind == replica.Schema, b.Kind == replica.Reload:
		return d.announce(b)
	case d.feeds[b.Table.ID] == nil: // a restored source may report a change before it announces the table
		if err := d.announce(b); err != nil {
			return err
		}
	}
	for _, f := range d.feeds[b.Table.ID] {
		if err := cmp.Or(f.target.Writable(f.target.Names), f.target.CheckDeletes(b.Table, &b.Rows)); err != nil {
			return d.tableOf(f.target.Name).failure(refusal{err})
		}
		err := d.confirm(f.target, b)
		switch t := f.target; {
		case err != nil, slices.Contains(b.Spared, t.Name):
		case b.Kind == replica.Rows:
			err = d.distribute(f, &b.Rows)
		case b.Kind == replica.Truncate:
			err = d.truncate(f, b)
		case b.Kind == replica.SnapshotEnd:
			d.endSnapshot(f)
		}
		if err != nil {
			return d.tableOf(f.target.Name).failure(err)
		}
	}
	return nil
}

// endSnapshot publishes the new copy of a target, unless that awaits another source.
func (d *distributor) endSnapshot(f *feed) {
	t := f.target
	grouped := len(t.Awaited) > 0
	complete := t.SnapshotEnded(f.source.ID)
	d.encoded = nil
	if t.Copying != nil && complete && (grouped || *t.Copying == f.source.ID) {
		t.Copying = nil
		d.broadcast(&f.route, piece{Kind: endPiece})
	}
}

// confirm loads a restored target before the writers do, which cannot stop a table if it was dropped meanwhile.
func (d *distributor) confirm(t *target, b *replica.Batch) error {
	if t.confirmed {
		return nil
	}
	ctx, cancel := stopping(d.ctx)
	defer cancel()
	_, _, err := d.load(ctx, b, t.Name)
	return err
}

func (d *distributor) tableOf(name replica.Name) Table {
	return Table{d.sink.catalog, name.Database, name.Table}
}

// targetsOf returns the names of the targets that a source has fed so far.
func (d *distributor) targetsOf(id uint64) (names []string) {
	for name, t := range d.targets {
		if t.Sources[id] != nil {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// leave ends the rows of a source in a target, which keeps those that it has.
func (d *distributor) leave(t *target, id uint64) {
	t.Leave(&replica.Table{ID: id, Source: t.Names[id]})
	delete(t.Names, id)
	d.encoded = nil
}

// announce binds the source table of a batch to its targets, and alters those.
func (d *distributor) announce(b *replica.Batch) error {
	source := b.Table
	before, now := d.targetsOf(source.ID), make([]string, len(source.Targets))
	for i, name := range source.Targets {
		now[i] = name.String()
	}
	for _, name := range before {
		if !slices.Contains(now, name) {
			d.leave(d.targets[name], source.ID)
		}
	}
	isNew := func(name string) bool { return !slices.Contains(before, name) }
	if b.Kind != replica.Reload && len(before) > 0 && slices.ContainsFunc(now, isNew) {
		return refusef("iceberg: the earlier rows of %s are in %v, and it is now routed to %v, because it was renamed or the routes have "+
			"changed", source.Source, before, now)
	}
	d.feeds[source.ID] = nil
	for _, name := range source.Targets {
		f, err := d.bind(b, name)
		for try := 1; errors.Is(err, errConflict) && try < editTries; try++ {
			f, err = d.bind(b, name)
		}
		if err != nil {
			return d.tableOf(name).failure(err)
		}
		d.feeds[source.ID] = append(d.feeds[source.ID], f)
	}
	return nil
}

// bind lets a target follow the source table of a batch, and begins a new copy for a Reload. After an error the target is as it was.
func (d *distributor) bind(b *replica.Batch, name replica.Name) (*feed, error) {
	source, reload, t := b.Table, b.Kind == replica.Reload, d.targets[name.String()]
	if t != nil && !reload && t.Sources[source.ID].Matches(source) && !t.Sources[source.ID].Behind(d.options.Policy) {
		if t.Names[source.ID] != source.Source {
			t.Names[source.ID], d.encoded = source.Source, nil
		}
		return newFeed(t, source)
	}
	ctx, cancel := stopping(d.ctx)
	defer cancel()
	loaded, t, err := d.load(ctx, b, name)
	if err == nil {
		err = d.evictNamesakes(t, source)
	}
	if err != nil {
		return nil, err
	}
	next := *t
	next.Layout, next.Names = *t.Clone(), maps.Clone(t.Names)
	next.Names[source.ID] = source.Source
	replaces, err := d.join(&next, b)
	var change *schemaChange
	if err == nil {
		change, err = next.follow(loaded, source, d.options.Policy, d.warner(t))
	}
	if err != nil {
		return nil, refusal{err}
	}
	f, err := newFeed(&next, source)
	if err == nil && change != nil && len(change.Add) > 0 {
		err = d.reserve(ctx, loaded, &next)
	}
	if err != nil {
		return nil, err
	}
	*t, f.target, d.targets[name.String()], d.encoded = next, t, t, nil
	for _, kind := range replaces {
		d.broadcast(&f.route, piece{Kind: kind})
	}
	if change != nil {
		d.broadcast(&f.route, piece{Kind: schemaPiece, Change: string(mustJSON(change))})
	}
	for _, id := range slices.Sorted(maps.Keys(t.Sources)) { // the other sources of the target
		at := slices.IndexFunc(d.feeds[id], func(other *feed) bool { return other.target == t })
		if at >= 0 && id != source.ID && !slices.Contains(t.Due, id) {
			if d.feeds[id][at], err = newFeed(t, d.feeds[id][at].source); err != nil {
				return nil, err
			}
		}
	}
	return f, nil
}

// evictNamesakes stops the other source of a target that last had the name of this one. It was renamed or dropped unnoticed, as while it
// was stopped, and the two must not be taken for tables that are merged.
func (d *distributor) evictNamesakes(t *target, source *replica.Table) error {
	for id, name := range t.Names {
		if id != source.ID && name == source.Source {
			d.leave(t, id)
			return d.stop(&replica.Table{ID: id, Source: name}, fmt.Errorf("iceberg: another table now has the name %s, and its target", name))
		}
	}
	return nil
}

// reserve reserves the ids of a target's new fields.
func (d *distributor) reserve(ctx context.Context, loaded *table, t *target) error {
	t.LastID++
	err := reserveIDs(ctx, d.catalog, loaded, t.LastID)
	if connectors.IsPermanent(err) {
		d.warner(t)(fmt.Sprintf("cannot reserve the ids of new columns, so no other engine may add one until they are committed: %v", err))
		return nil
	}
	return err
}

func (d *distributor) warner(t *target) func(string) {
	return func(text string) { d.ctx.Log.Warn(text, "table", t.Name.String()) }
}

// join decides whether the rows that follow a batch take the place of those that its target has. It returns the pieces that say so.
func (d *distributor) join(t *target, b *replica.Batch) (pieces []pieceKind, err error) {
	source, warn := b.Table, d.warner(t)
	switch begins, joins, err := t.Regroup(b, warn); {
	case err != nil, joins:
		return nil, err
	case begins:
		t.Copying = &source.ID
		return []pieceKind{copyPiece}, nil
	}
	isNew, copied := t.Sources[source.ID] == nil, b.Kind == replica.Reload
	var emptied bool
	left, returns := t.Left[source.Source]
	if copied && isNew {
		delete(t.Left, source.Source)
		t.Merged = t.Merged || len(t.Left)+len(t.Sources) > 0
		copied = !t.Merged || returns
		t.Inherited = t.Inherited || returns && left != source.ID && slices.Contains(d.options.Excluded, replica.DropTable)
	} else if isNew {
		emptied, err = t.Join(source, d.options.Policy, warn)
		copied = emptied && left == source.ID && d.options.Snapshots
	}
	if copied && !emptied {
		copied, err = t.Empty(b, d.options.Policy, warn)
	}
	switch {
	case err != nil:
		return nil, err
	case copied:
		t.Copying = &source.ID
		return []pieceKind{copyPiece}, nil
	case isNew && t.Copying != nil && t.Sources[*t.Copying] == nil && len(t.Awaited) == 0:
		warn("the source of a new copy was dropped before its end; the rows of " + source.Source + " replace those of the table")
		t.Copying = nil
		return []pieceKind{truncatePiece, endPiece}, nil
	case emptied:
		return []pieceKind{truncatePiece}, nil
	}
	return nil, nil
}

// load returns a target with its table. If the job has not written it yet, or for a Reload, it may create it.
func (d *distributor) load(ctx context.Context, b *replica.Batch, name replica.Name) (*table, *target, error) {
	to, t := d.tableOf(name), d.targets[name.String()]
	loaded, err := to.load(ctx, d.catalog)
	absent := errors.Is(err, ErrNotExist)
	switch {
	case err != nil && !absent:
		return nil, nil, refusedName(err, b.Table)
	case t == nil:
	case !absent && loaded.UUID == t.UUID:
		if !t.confirmed {
			d.warnOfGrowth(loaded, name)
		}
		t.confirmed = true
		return loaded, t, nil
	case b.Kind != replica.Reload:
		return nil, nil, refusef("it was dropped or replaced")
	default:
		if err := d.forget(t, b.Table); err != nil {
			return nil, nil, err
		}
	}
	if absent {
		if loaded, err = d.create(ctx, b.Table, name); err != nil {
			return nil, nil, err
		}
	}
	if _, err := indexedSettingsOf(loaded, d.options.Properties, true); err != nil {
		return nil, nil, refusal{err}
	}
	loaded.files.report(d.ctx.Log, to)
	d.warnOfGrowth(loaded, name)
	head := loaded.head(mainBranch)
	replaces := b.Requested() || b.Kind == replica.Reload && !d.options.Archives(b.Table)
	t = &target{Name: name, UUID: loaded.UUID, Names: map[uint64]string{}, confirmed: true}
	if head == nil || head.Summary["total-records"] == "0" {
		t.Archive = replica.NewArchive(d.options)
	} else if d.options.Snapshots && !replaces {
		if len(b.Table.Key) == 0 {
			return nil, nil, refusef("it has rows already, and %s has no key, so its snapshot would add them again", b.Table.Source)
		}
		d.ctx.Log.Warn("the table has rows: the snapshot replaces them by key, and those that the source lacks stay", "table", name.String())
	}
	return loaded, t, nil
}

// forget ends the record of a table that was dropped. It stops its sources, except for the one that is copied again.
func (d *distributor) forget(t *target, copied *replica.Table) error {
	for _, id := range slices.Sorted(maps.Keys(t.Sources)) {
		if id == copied.ID {
			continue
		}
		reason := fmt.Errorf("iceberg: table %s was dropped or replaced", t.Name)
		if err := d.stop(&replica.Table{ID: id, Source: t.Names[id]}, reason); err != nil {
			return err
		}
	}
	delete(d.targets, t.Name.String())
	d.encoded = nil
	return nil
}

func (d *distributor) create(ctx context.Context, source *replica.Table, name replica.Name) (*table, error) {
	if slices.Contains(d.options.Excluded, replica.CreateTable) {
		return nil, refusef("it does not exist, and %s is excluded; create it for %s", replica.CreateTable, source.Source)
	}
	def := Definition{Partitioning: d.options.Partitioning[name], Properties: d.newProperties(source)}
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
	if _, err := def.draft(); err != nil {
		return nil, refusal{err}
	}
	to := d.tableOf(name)
	if err := to.create(ctx, d.catalog, def); err != nil && !errors.Is(err, ErrExist) {
		return nil, refusedName(err, source)
	}
	return d.loadNew(ctx, to, source)
}

// refusedName makes a refusal of an error by which a catalog rejects the name or the definition of one table.
func refusedName(err error, source *replica.Table) error {
	var status *statusError
	if errors.Is(err, errFolderName) || errors.As(err, &status) && status.status == http.StatusBadRequest {
		return refusef("%w; add a route or a transform for %s", err, source.Source)
	}
	return err
}

// isIdentifier reports whether Iceberg allows an identifier field to have a type.
func isIdentifier(t types.Type) bool { return t.NotNull && t.Comparable() && !t.IsFloating() }

func (d *distributor) truncate(f *feed, b *replica.Batch) error {
	emptied, err := f.target.Empty(b, d.options.Policy, d.warner(f.target))
	if err != nil {
		return refusal{err}
	}
	if emptied {
		d.encoded = nil
		d.broadcast(&f.route, piece{Kind: truncatePiece})
	}
	return nil
}

// drop uses only the ID and the name of the source.
func (d *distributor) drop(source *replica.Table) error {
	what := source.Source + " was dropped, or is no longer selected"
	if _, err := d.options.Applies(replica.DropTable, what); err != nil {
		return err
	}
	for _, name := range d.targetsOf(source.ID) {
		d.warner(d.targets[name])(what + "; the Iceberg table is kept")
		d.leave(d.targets[name], source.ID)
	}
	delete(d.feeds, source.ID)
	return nil
}

func (d *distributor) distribute(f *feed, in *column.Batch) error {
	b, err := f.convert(in)
	if err != nil {
		return refusal{err}
	}
	if f.target.NoteRows() {
		d.encoded = nil
	}
	d.deal(&f.route, &b, flow.HashString(f.target.UUID))
	return nil
}

// feed converts the rows of one source table for one target. They get all the fields that are in use there.
type feed struct {
	route
	target     *target
	source     *replica.Table
	columns    []int // for each field of the binding, its column in the source, or -1
	conversion *conversion
}

func newFeed(t *target, source *replica.Table) (*feed, error) {
	f, b := &feed{target: t, source: source}, pieceLayout{Database: t.Name.Database, Name: t.Name.Table, ValidText: true}
	var columns []types.Field
	for _, field := range t.Stored {
		if !t.InUse(field.ID) {
			continue
		}
		at := t.Sources[source.ID].ColumnOf(field.ID)
		b.Fields, f.columns, columns = append(b.Fields, field), append(f.columns, at), append(columns, types.Field{Type: field.sql()})
		if at >= 0 {
			columns[len(columns)-1] = source.Columns[at].Field
		}
	}
	for _, id := range t.Key {
		b.Key = append(b.Key, pathTo(b.Fields, id)[0])
	}
	var err error
	if f.conversion, err = conversionOf(b.Fields, columns, true, false); err != nil {
		return nil, refusef("%s: %w; let schema.change.behavior apply %s", source.Source, err, replica.AlterColumnType)
	}
	f.route = newRoute(t.UUID, b)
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
	if err == nil {
		err = f.checkTexts(in)
	}
	if err != nil {
		return out, fmt.Errorf("%s: %w", f.source.Source, err)
	}
	return out, nil
}

// checkTexts finds a string that is not valid UTF-8 before a writer does, which could only fail the whole job.
func (f *feed) checkTexts(in *column.Batch) error {
	for _, at := range f.columns {
		if at < 0 || !f.source.Columns[at].Type.IsText() {
			continue
		}
		c, identifies := &in.Columns[at], len(f.source.Key) == 0 || slices.Contains(f.source.Key, at)
		for _, row := range in.Selected() {
			if !c.Null(int(row)) && !utf8.ValidString(c.Texts[row]) && (identifies || !in.Op(int(row)).Retracts()) {
				return errNotUTF8(f.source.Columns[at].Name, c.Texts[row])
			}
		}
	}
	return nil
}
