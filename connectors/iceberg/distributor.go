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
	life    replica.Lifecycle[*target, []*feed]
	encoded []byte // the targets as JSON
}

// keptTables is the distributor as a replica.Tables. A source has a feed for each of its targets.
type keptTables struct{ *distributor }

func refusef(format string, args ...any) error {
	return replica.Refusal{Err: fmt.Errorf(format, args...)}
}

func (d *distributor) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&d.in}, []operators.OutputPort{&d.out}
}

func (d *distributor) Open(ctx *operators.Context) (err error) {
	d.open()
	d.owns = true // see replica.Batch
	d.ctx, d.catalog = ctx, d.sink.catalog.connect()
	d.life.Options, d.life.Tables, d.life.Changed = d.options, keptTables{d}, true
	d.in.Record = func(b *replica.Batch, t flow.Time) {
		d.changed = t
		if err := d.life.Take(b); err != nil {
			ctx.Fail(err)
		}
	}
	if d.life.Stops, err = replica.OpenStops(ctx, d.options); err != nil {
		return err
	}
	var byName map[string]*target
	err = ctx.Restore.All(ctx.UID, targetsSection, jsonFormat, func(body []byte) error { return json.Unmarshal(body, &byName) })
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		d.life.Targets = append(d.life.Targets, byName[name])
		d.sink.used.Store(byName[name].Name, nil)
	}
	return err
}

func (d *distributor) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if d.life.Changed {
		byName := map[string]*target{}
		for _, t := range d.life.Targets {
			name := t.Name.String()
			for byName[name] != nil { // a.b with c, and a with b.c
				name += "'"
			}
			byName[name] = t
		}
		d.encoded, d.life.Changed = mustJSON(byName), false
	}
	s.AddBytes(d.ctx.Section(targetsSection, state.Union, jsonFormat), d.encoded)
	d.life.Stops.Snapshot(d.ctx, s)
	for _, encoded := range d.life.PrefilledStates() {
		s.AddBytes(d.ctx.Section(replica.StopsSection, state.Union, replica.StopsFormat), encoded)
	}
	for _, t := range d.life.Targets {
		t.tallied = false
	}
	return nil
}

func (d *distributor) Close() error {
	if d.catalog != nil {
		d.catalog.close()
	}
	return nil
}

func (d *distributor) tableOf(name replica.Name) Table {
	return Table{d.sink.catalog, name.Database, name.Table}
}

// Flush does nothing, because the distributor holds no rows.
func (keptTables) Flush() error { return nil }

// Drop keeps the table: other engines may rely on its history.
func (keptTables) Drop(*target) bool { return false }

// Left keeps a copy that is under way, for the next source of the target.
func (keptTables) Left(*target) {}

func (d keptTables) Failure(name replica.Name, err error) error { return d.tableOf(name).failure(err) }
func (d *distributor) Warn(name replica.Name, text string) {
	d.ctx.Log.Warn(text, "table", name.String())
}

// Route renames no table. Package pipeline asks for a new copy of a renamed source instead.
func (d keptTables) Route(b *replica.Batch) ([]replica.Name, error) {
	source := b.Table
	var before []replica.Name
	for _, t := range d.life.TargetsOf(source.ID) {
		before = append(before, t.Name)
	}
	gone, fresh := d.life.Moves(source.ID, source.Targets)
	for _, t := range gone {
		d.life.Leave(t, source.ID)
	}
	if b.Kind != replica.Reload && len(before) > 0 && len(fresh) > 0 {
		return nil, refusef("iceberg: the earlier rows of %s are in %v, and it is now routed to %v, because it was renamed or the routes have "+
			"changed", source.Source, before, source.Targets)
	}
	for _, t := range d.life.TargetsOf(source.ID) {
		t.Names[source.ID] = source.Source
	}
	return source.Targets, nil
}

func (d keptTables) Bind(b *replica.Batch, name replica.Name) error {
	err := d.bind(b, name)
	for try := 1; errors.Is(err, errConflict) && try < editTries; try++ {
		err = d.bind(b, name)
	}
	t, known := d.life.Named(name)
	if isForbidden(err) && d.isNewBesideOthers(b.Table) && (!known || d.isMirror(t, b.Table)) {
		return refusef("%w; grant the privilege", err)
	}
	return d.refuseBroken(b, name, err)
}

func (d keptTables) Feed(source *replica.Table, targets []*target) (feeds []*feed, _ error) {
	for _, t := range targets {
		f, err := d.newFeed(t, source)
		if err != nil {
			return nil, d.Failure(t.Name, err)
		}
		feeds = append(feeds, f)
	}
	return feeds, nil
}

// Confirm loads a restored target before the writers get its rows.
func (d keptTables) Confirm(t *target, b *replica.Batch) error {
	if t.confirmed {
		return nil
	}
	ctx, cancel := stopping(d.ctx)
	defer cancel()
	_, _, err := d.load(ctx, b, t.Name)
	return d.refuseBroken(b, t.Name, err)
}

func (d keptTables) Write(feeds []*feed, b *replica.Batch) error {
	for _, f := range feeds {
		if slices.Contains(b.Spared, f.target.Name) {
			continue
		}
		rows, err := f.convert(&b.Rows)
		if err != nil {
			return d.Failure(f.target.Name, replica.Refusal{Err: err})
		}
		if f.target.NoteRows() {
			d.life.Changed = true
		}
		d.advanceTally(f)
		d.deal(&f.route, &rows, flow.HashString(f.target.UUID))
	}
	return nil
}

func (d keptTables) Truncate(feeds []*feed, t *target) {
	t.Prefilled = t.Prefilled && t.Copying != nil
	d.broadcast(&feeds[indexOfFeed(feeds, t)].route, piece{Kind: truncatePiece})
}

func (d keptTables) Publish(feeds []*feed, t *target, grouped bool) {
	if f := feeds[indexOfFeed(feeds, t)]; t.Copying != nil && (grouped || *t.Copying == f.source.ID) {
		t.Copying, t.Prefilled = nil, false
		d.broadcast(&f.route, piece{Kind: endPiece})
	}
}

func indexOfFeed(feeds []*feed, t *target) int {
	return slices.IndexFunc(feeds, func(f *feed) bool { return f.target == t })
}

// bind is one attempt of Bind.
func (d *distributor) bind(b *replica.Batch, name replica.Name) error {
	source := b.Table
	ctx, cancel := stopping(d.ctx)
	defer cancel()
	loaded, t, err := d.load(ctx, b, name)
	if err == nil {
		err = d.evictNamesakes(t, source)
	}
	if err != nil {
		return err
	}
	layout, start, err := d.life.Start(t, b)
	if err != nil {
		return replica.Refusal{Err: err}
	}
	if start == replica.CopiesRows && !b.Requested() && len(t.Awaited) == 0 {
		if err := t.checkForeign(ctx, loaded); err != nil {
			return err
		}
	}
	next := *t
	next.Layout, next.Names = *layout, maps.Clone(t.Names)
	next.Names[source.ID] = source.Source
	if f, ended := d.sink.faults.ending(t.UUID, t.Epoch); ended && start == replica.CopiesRows { // no barrier has come since the fault
		next.Epoch, next.Fault = f.Epoch+1, f.Reason
	}
	replaces := d.piecesOf(start, &next, source)
	if replaces != nil {
		next.Prefilled = next.Prefilled && next.Copying != nil
		next.Tally, next.tallied = tally{newUUID(), t.Tally.Round, t.Tally.Complete || start == replica.CopiesRows}, false
	}
	change, err := next.follow(loaded, source, d.options.Policy, d.life.Warner(t))
	if err != nil {
		return replica.Refusal{Err: err}
	}
	if next.Fault != "" {
		change, err = next.resume(loaded, start)
		if err != nil {
			return err
		}
	}
	f, err := d.newFeed(&next, source)
	if err == nil && change != nil && len(change.Add) > 0 {
		err = d.reserve(ctx, loaded, &next)
	}
	if err != nil {
		return err
	}
	*t = next
	if _, known := d.life.Named(name); !known {
		d.life.Targets = append(d.life.Targets, t)
		d.sink.used.Store(name, nil)
	}
	for _, kind := range replaces {
		d.broadcast(&f.route, piece{Kind: kind})
	}
	if change != nil {
		d.broadcast(&f.route, piece{Kind: schemaPiece, Change: string(mustJSON(change))})
	}
	for _, id := range slices.Sorted(maps.Keys(t.Sources)) { // the other sources of the target
		feeds := d.life.FeedOf(id)
		if at := indexOfFeed(feeds, t); at >= 0 && !slices.Contains(t.Due, id) {
			renewed, err := d.newFeed(t, feeds[at].source)
			if err != nil {
				return err
			}
			feeds[at] = renewed
		}
	}
	return nil
}

// evictNamesakes stops the other source of a target that last had the name of this one. It was renamed or dropped unnoticed, as while it
// was stopped, and the two must not be taken for tables that are merged.
func (d *distributor) evictNamesakes(t *target, source *replica.Table) error {
	for id, name := range t.Names {
		if id != source.ID && name == source.Source {
			d.life.Leave(t, id)
			return d.life.Stop(&replica.Table{ID: id, Source: name}, fmt.Errorf("iceberg: another table now has the name %s, and its target", name))
		}
	}
	return nil
}

// reserve reserves the ids of a target's new fields.
func (d *distributor) reserve(ctx context.Context, loaded *table, t *target) error {
	t.LastID++
	err := reserveIDs(ctx, d.catalog, loaded, t.LastID)
	if connectors.IsPermanent(err) {
		d.life.Warner(t)(fmt.Sprintf("cannot reserve the ids of new columns, so no other engine may add one until they are committed: %v", err))
		return nil
	}
	return err
}

// piecesOf returns the pieces that tell the writers how a source starts in a target, and records a copy that begins or ends.
func (d *distributor) piecesOf(start replica.Start, t *target, source *replica.Table) []pieceKind {
	switch {
	case start == replica.CopiesRows:
		t.Copying = &source.ID
		return []pieceKind{copyPiece}
	case t.Sources[source.ID] == nil && t.Copying != nil && t.Sources[*t.Copying] == nil && len(t.Awaited) == 0:
		d.life.Warner(t)("the source of a new copy was dropped before its end; the rows of " + source.Source + " replace those of the table")
		t.Copying = nil
		return []pieceKind{truncatePiece, endPiece}
	case start == replica.DeletesRows:
		return []pieceKind{truncatePiece}
	}
	return nil
}

// load returns a target with its table. If the job has not written it yet, or for a Reload, it may create it.
func (d *distributor) load(ctx context.Context, b *replica.Batch, name replica.Name) (*table, *target, error) {
	to := d.tableOf(name)
	t, _ := d.life.Named(name) // nil if it is new
	loaded, err := to.load(ctx, d.catalog)
	absent := errors.Is(err, ErrNotExist)
	switch {
	case err != nil && !absent:
		return nil, nil, refusedName(err, b.Table)
	case t == nil:
	case !absent && loaded.UUID == t.UUID:
		if !t.confirmed {
			d.warnOfGrowth(loaded, name)
			err = t.checkTally(loaded, b)
		}
		t.confirmed = err == nil
		return loaded, t, err
	case absent && !b.Requested() && d.mayReturn(ctx, t, b.Table):
		return nil, nil, err
	case b.Kind != replica.Reload:
		return nil, nil, refusef("it was dropped or replaced")
	default: // only the source that is copied again has its rows in the new table
		if err := d.life.StopSources(t, fmt.Errorf("iceberg: table %s was dropped or replaced", name), b.Table.ID); err != nil {
			return nil, nil, err
		}
		d.life.Remove(t)
	}
	if absent {
		if loaded, err = d.create(ctx, b.Table, name); err != nil {
			return nil, nil, err
		}
	}
	if _, err := indexedSettingsOf(loaded, d.options.Properties, true); err != nil {
		return nil, nil, replica.Refusal{Err: err}
	}
	loaded.files.report(d.ctx.Log, to)
	d.warnOfGrowth(loaded, name)
	t, err = d.adopt(ctx, b, name, loaded)
	return loaded, t, err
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
		return nil, replica.Refusal{Err: err}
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

// feed converts the rows of one source table for one target. They get all the fields that are in use there.
type feed struct {
	route
	layout     pieceLayout // of route
	target     *target
	source     *replica.Table
	columns    []int // for each field of the binding, its column in the source, or -1
	conversion *conversion
}

func (d *distributor) newFeed(t *target, source *replica.Table) (*feed, error) {
	f, b := &feed{target: t, source: source}, pieceLayout{Database: t.Name.Database, Name: t.Name.Table, ValidText: true, Epoch: t.Epoch}
	b.Mirror = d.isMirror(t, source)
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
	if f.conversion, err = feedConversion(b.Fields, columns); err != nil {
		return nil, refusef("%s: %w; let schema.change.behavior apply %s", source.Source, err, replica.AlterColumnType)
	}
	f.route, f.layout = newRoute(t.UUID, b), b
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
		err = cmp.Or(f.checkKey(in), f.checkTexts(in))
	}
	if err != nil {
		return out, fmt.Errorf("%s: %w", f.source.Source, err)
	}
	return out, nil
}

// checkKey finds a NULL in a required field of the key before a writer does, which could only fail the whole job.
func (f *feed) checkKey(in *column.Batch) error {
	for _, at := range f.source.Key {
		c, values := &f.source.Columns[at], &in.Columns[at]
		if c.Type.NotNull && slices.ContainsFunc(in.Selected(), func(row int32) bool { return values.Null(int(row)) }) {
			return fmt.Errorf("column %s is in the key, and a row has NULL in it", c.Name)
		}
	}
	return nil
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
