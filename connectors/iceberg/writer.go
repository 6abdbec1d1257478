package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// These bound the memory of a writer, however many partitions and rows a checkpoint has.
const (
	// maxOpenFiles is how many files are written at once. Each holds a row group in memory.
	maxOpenFiles = 8
	// openAtRows is how many rows of a partition wait before it gets an open file.
	openAtRows = 4 * column.BatchRows
	// maxWaiting bounds the bytes of rows that wait. Beyond it, the largest partitions are written to files of their own.
	maxWaiting = 64 << 20
	// maxKeys bounds the rows of an upsert in one snapshot. Their keys and positions are in memory.
	maxKeys = 2 << 20
)

// committable is what becomes one snapshot. Checkpoints keep it as JSON.
type committable struct {
	ID         string            `json:"id"`
	Writer     string            `json:"writer"`
	Checkpoint flow.CheckpointID `json:"checkpoint"`
	Number     int               `json:"number"` // among those of its writer
	Table      string            `json:"table"`  // its UUID
	Spec       int               `json:"spec"`
	// Series names its writer in the table's commit records; "" if it is not recorded there.
	Series string `json:"series,omitempty"`
	// Since and Sequence are the table's last update, in milliseconds, and its last sequence number, at some time before the commit.
	Since    int64      `json:"since"`
	Sequence int64      `json:"sequence,omitempty"`
	Files    []dataFile `json:"files"`
	// Global means that its equality deletes apply to all partitions.
	Global bool `json:"global,omitempty"`
	// Replace deletes all other files. Files may then be empty.
	Replace bool `json:"replace,omitempty"`
	// Overwrite deletes the other files of the partitions that Files are in.
	Overwrite bool `json:"overwrite,omitempty"`
	// Keys are equality deletes that the commit turns into position deletes.
	Keys []dataFile `json:"keys,omitempty"`
	// Steps are set in place of Files, if these are what some committables leave of an empty table (I11).
	Steps []committable `json:"steps,omitempty"`
	// Opens marks the first of a series whose numbers do not start at 0.
	Opens bool `json:"opens,omitempty"`
	// Indexed is set if the files are those of indexed writers.
	Indexed *indexedCommit `json:"indexed,omitempty"`
	// Tasks is set in place of Files.
	Tasks tasks `json:"tasks,omitzero"`
}

func (c *committable) changesRows() bool {
	return len(c.Files)+len(c.Keys)+len(c.Steps) > 0 || c.Replace || c.Indexed != nil
}

// writerState lets a job that restarts by itself notice that its table was replaced. A job that is submitted again may mean the new one.
type writerState struct {
	Run       string         `json:"run"`
	Table     string         `json:"table"` // its UUID
	Overwrite overwriteState `json:"overwrite,omitzero"`
}

// partition has the rows of one partition since the last committable.
type partition struct {
	values     [][]byte
	folder     string
	data, keys output
	replaced   []int64 // rows in data

	newRows, newKeys []int32 // of the batch that is being written
	touched          bool
}

func newPartition(spec []transform, values []types.Value) *partition {
	p := &partition{}
	for i, v := range values {
		if p.values, p.folder = append(p.values, nil), p.folder+spec[i].folder(v)+"/"; v != nil {
			p.values[i] = encodeValue(spec[i].to, v)
		}
	}
	return p
}

// place is where a row was written: its number in the data of a partition. It is the zero value after a delete.
type place struct {
	partition *partition
	row       int64
}

// usage counts the memory that the outputs of a subtask hold.
type usage struct {
	open    int // files
	waiting int // bytes
}

type writer struct {
	*destination
	*usage
	ctx        connectors.WriterContext
	tables     tableCache
	table      *table  // as of the last call of bind
	schema     *schema // that has the names of fields
	fields     []field // by column
	settings   writeSettings
	conversion *conversion
	spec       []transform
	sources    []accessor // of the spec's fields
	key        []accessor // nil unless it upserts
	keyColumns []int
	global     bool // the key does not determine the partition
	// The layouts of the three kinds of files.
	data, keys, positions *layout

	partitions map[string]*partition
	// latest has the place of each key since the last committable. These keys have an equality delete already.
	latest  map[string]place
	order   []*partition
	touched []*partition
	values  []types.Value
	buffer  []byte
	upserts int // rows since the last committable
	sealed  []committable
	series  string
	tag     string // is part of the names of its files
	number  int
	idle    bool // the last checkpoint had no rows, and none has come since

	overwrite overwriteState
	ended     bool // the input has
}

func (d *destination) newWriter(ctx connectors.WriterContext, states [][]byte) (*writer, error) {
	if d.ReplaceAll && ctx.Parallelism > 1 {
		return nil, d.Table.failure(permanentf("a sink that replaces all rows must have one subtask, and this has %d", ctx.Parallelism))
	}
	if d.Overwrite && ctx.Parallelism > 1 {
		return nil, d.Table.failure(permanentf("a sink that overwrites must have one subtask, and this has %d", ctx.Parallelism))
	}
	w := &writer{destination: d, usage: &usage{}, ctx: ctx, partitions: map[string]*partition{}, latest: map[string]place{}}
	w.tables = tableCache{name: d.Table, catalog: d.Table.Catalog.connect()}
	t, err := w.tables.get(context.Background())
	if errors.Is(err, ErrNotExist) && d.Create && ctx.Fresh {
		if err = d.Table.create(context.Background(), w.tables.catalog, d.definition()); err == nil || errors.Is(err, ErrExist) {
			t, err = w.tables.get(context.Background())
		}
	}
	if err == nil && d.Create && !d.typed && !ctx.Fresh {
		t, err = w.addNewColumns(t)
	}
	if err == nil {
		err = w.start(t, states)
	}
	if err != nil {
		w.tables.catalog.close()
		return nil, d.Table.failure(err)
	}
	ctx.DescribeWriter(connectors.WriterInfo{Destination: "Iceberg table " + d.Table.String()})
	return w, nil
}

func (w *writer) start(t *table, states [][]byte) (err error) {
	for _, data := range states {
		var s writerState
		if json.Unmarshal(data, &s) == nil && s.Run == w.ctx.Run {
			err = cmp.Or(err, sameTable(t, s.Table))
		}
		w.overwrite.Steps, w.overwrite.Done = append(w.overwrite.Steps, s.Overwrite.Steps...), w.overwrite.Done || s.Overwrite.Done
	}
	if err != nil {
		return err
	}
	if len(w.overwrite.Steps) > 0 && !w.Overwrite {
		return permanentf("the checkpoint has rows that are to overwrite the table, and the job no longer overwrites it")
	}
	if w.settings, err = writeSettingsOf(t.Properties, w.Properties); err != nil {
		return err
	}
	if w.settings.record {
		w.series = strconv.FormatInt(newSnapshotID(), 16)
	}
	for _, s := range []*schedule{&w.settings.maintenance.rewrite, &w.settings.maintenance.expire} {
		if s.since = (timeservice.Wall{}).Nanos(); !w.ctx.Fresh {
			s.pending = 1 // the previous attempt may have committed
		}
	}
	t.files.report(w.ctx.Log, w.Table)
	if err := w.bind(t); err != nil {
		return connectors.Permanent(err)
	}
	return nil
}

// refresh loads the table, and follows changes of its schema and its partition spec. No file may be open.
func (w *writer) refresh() error {
	t, err := w.tables.reload(context.Background())
	if err != nil {
		return err
	}
	if err := sameTable(t, w.table.UUID); err != nil {
		return err
	}
	if t.CurrentSchema == w.table.CurrentSchema && t.DefaultSpec == w.table.DefaultSpec {
		return nil
	}
	if err := w.bind(t); err != nil {
		return permanentf("the table has changed: %w", err)
	}
	return nil
}

// refreshAfterRows is refresh, once rows are written and before they are committed. A later change comes after all of these rows, so it
// applies to them as to the table's older rows.
func (w *writer) refreshAfterRows() error {
	written := w.fields
	if err := w.refresh(); err != nil {
		return err
	}
	if name := replaced(written, w.fields); name != "" { // not permanent: after a restart the rows go into the new column
		return fmt.Errorf("column %s was dropped and added again while rows were written; they must be written again", name)
	}
	return nil
}

func (w *writer) bind(t *table) error {
	fields, names, err := t.follow(w.columns, w.schema, true)
	if err != nil {
		return err
	}
	w.schema = names
	if w.conversion, err = conversionOf(fields, w.columns, true, w.typed); err != nil {
		return err
	}
	if err := w.bindFields(t, fields); err != nil || !w.Upsert && !w.settings.upsert {
		return err
	}
	return w.bindKey(t.schema(t.CurrentSchema), fields)
}

// bindFields prepares w for rows that have the given fields, without a key.
func (w *writer) bindFields(t *table, fields []field) (err error) {
	w.table, w.fields = t, fields
	w.sources, w.values, w.key, w.keyColumns = nil, nil, nil, nil
	if w.spec, err = t.transforms(t.DefaultSpec); err != nil {
		return err
	}
	for _, f := range w.spec {
		if !f.known {
			return fmt.Errorf("the partition transform %s of %s is not supported", f.Transform, f.Name)
		}
		w.sources, w.values = append(w.sources, accessorOf(fields, f.Source)), append(w.values, nil)
	}
	for _, f := range t.schema(t.CurrentSchema).Fields { // readers give a column that a file lacks its initial default
		if t.Version >= vectorsVersion && fieldWithID(fields, f.ID) == nil && !slices.Equal(f.Default, f.Initial) {
			return fmt.Errorf("column %s has a default value for writers, which is not supported; write the column", f.Name)
		}
	}
	w.data = newLayout(dataContent, fields, w.settings.metrics)
	return nil
}

func (w *writer) bindKey(s *schema, fields []field) error {
	ids := s.Identifier
	if len(w.Key) > 0 {
		ids = nil
		for _, name := range w.Key {
			i := indexByName(fields, name)
			if i < 0 {
				return fmt.Errorf("the key names %s, which is not written", name)
			}
			ids = append(ids, fields[i].ID)
		}
	}
	switch {
	case w.table.Version == 1:
		return errors.New("an upsert needs format version 2, and the table has version 1")
	case len(ids) == 0:
		return errors.New("an upsert needs a primary key, and the table has none")
	}
	var key []field
	for _, id := range ids {
		path := pathTo(fields, id)
		if len(path) != 1 || !fields[path[0]].sql().Comparable() || fields[path[0]].sql().IsFloating() {
			return errors.New("the key of an upsert must consist of top-level columns that are neither nested nor floating-point numbers")
		}
		key, w.key, w.keyColumns = append(key, fields[path[0]]), append(w.key, accessorOf(fields, id)), append(w.keyColumns, path[0])
	}
	w.global = slices.ContainsFunc(w.spec, func(f transform) bool { return f.name != void && !slices.Contains(ids, f.Source) })
	if w.global && w.Overwrite {
		return errors.New("cannot overwrite partitions with upserts, because the table is partitioned by a column outside the key")
	}
	w.keys, w.positions = newLayout(equalityDeletes, key, w.settings.metrics), positionLayout()
	return nil
}

func (w *writer) partitionOf(b *column.Batch, row int) *partition {
	w.buffer = w.buffer[:0]
	for i := range w.spec {
		w.values[i] = w.spec[i].apply(w.sources[i].value(b, row))
		w.buffer = appendKey(w.buffer, w.values[i])
	}
	return w.touch(w.buffer, w.values)
}

// touch returns the partition with a key and its values, for the batch that is being written.
func (w *writer) touch(key []byte, values []types.Value) *partition {
	p := w.partitions[string(key)]
	if p == nil {
		p = newPartition(w.spec, values)
		p.data, p.keys = output{writer: w, partition: p, layout: w.data}, output{writer: w, partition: p, layout: w.keys}
		w.partitions[string(key)], w.order = p, append(w.order, p)
	}
	if !p.touched {
		p.touched, w.touched = true, append(w.touched, p)
	}
	return p
}

func (w *writer) Write(in *column.Batch, _ flow.Time) error { return w.Table.failure(w.write(in)) }

func (w *writer) write(in *column.Batch) error {
	if in.RowCount() == 0 {
		return nil
	}
	if w.idle {
		if err := w.refresh(); err != nil {
			return err
		}
		w.idle = false
	}
	b, err := w.conversion.apply(in)
	if err != nil {
		return connectors.Permanent(err)
	}
	var p *partition
	for _, row := range b.Selected() {
		if p == nil || len(w.spec) > 0 {
			p = w.partitionOf(&b, int(row))
		}
		switch op := b.Op(int(row)); {
		case w.key == nil && op.Retracts():
			return permanentf("a row is deleted, and the sink only appends; enable upserts")
		case w.key == nil:
			p.newRows = append(p.newRows, row)
		case op != operators.UpdateBefore: // the row that replaces it follows
			w.upsert(p, &b, row, op.Retracts())
		}
	}
	if err := w.addRows(&b); err != nil {
		return err
	}
	if w.upserts >= maxKeys {
		return w.seal()
	}
	return w.spill(slices.Values(w.order))
}

// addRows passes the new rows and keys of the touched partitions to their outputs.
// The keys get the columns more after their own.
func (w *writer) addRows(b *column.Batch, more ...column.Column) error {
	b.Ops, b.Times = nil, nil
	keys := column.Batch{N: b.N}
	for _, c := range w.keyColumns {
		keys.Columns = append(keys.Columns, b.Columns[c])
	}
	keys.Columns = append(keys.Columns, more...)
	width, keyWidth := rowBytes(b), rowBytes(&keys)
	for _, p := range w.touched {
		if err := cmp.Or(p.data.add(b, p.newRows, width), p.keys.add(&keys, p.newKeys, keyWidth)); err != nil {
			return err
		}
		p.newRows, p.newKeys, p.touched = p.newRows[:0], p.newKeys[:0], false
	}
	w.touched = w.touched[:0]
	return nil
}

// rowBytes estimates the memory of a row.
func rowBytes(b *column.Batch) int {
	const cell = 16
	if b.RowCount() == 0 {
		return 0
	}
	return cell*len(b.Columns) + b.TextBytesPerRow()
}

// upsert applies I2.
func (w *writer) upsert(p *partition, b *column.Batch, row int32, deletes bool) {
	w.buffer = rowKey(w.buffer[:0], w.key, b, int(row))
	switch old, seen := w.latest[string(w.buffer)]; {
	case !seen && w.global:
		all := w.touch(nil, nil)
		all.newKeys = append(all.newKeys, row)
	case !seen:
		p.newKeys = append(p.newKeys, row)
	case old.partition != nil:
		old.partition.replaced = append(old.partition.replaced, old.row)
	}
	var at place
	if !deletes {
		at, p.newRows = place{p, p.data.rows + int64(len(p.newRows))}, append(p.newRows, row)
	}
	w.latest[string(w.buffer)] = at
	w.upserts++
}

// spill writes out the largest partitions if too many rows wait.
func (u *usage) spill(partitions iter.Seq[*partition]) error {
	if u.waiting <= maxWaiting {
		return nil
	}
	var all []*output
	for p := range partitions {
		all = append(all, &p.data, &p.keys)
	}
	slices.SortStableFunc(all, func(a, b *output) int { return b.bytes - a.bytes })
	for i := 0; u.waiting > maxWaiting/2; i++ {
		if err := all[i].finish(); err != nil {
			return &spillError{err, all[i].writer}
		}
	}
	return nil
}

// spillError says which of the writers that share a usage has failed.
type spillError struct {
	error
	writer *writer
}

func (e *spillError) Unwrap() error { return e.error }

func (w *writer) newCommittable() committable {
	return committable{
		ID: newUUID(), Writer: writerID(w.ctx), Series: w.series, Number: w.number, Table: w.table.UUID, Spec: w.table.DefaultSpec,
		Global: w.global, Replace: w.ReplaceAll && w.ctx.Fresh && w.number == 0,
	}
}

// seal completes all files, and makes a committable of them.
func (w *writer) seal() error {
	c := w.newCommittable()
	for _, p := range w.order {
		if err := cmp.Or(p.data.finish(), p.keys.finish()); err != nil {
			return err
		}
		positions, err := w.writePositions(p)
		if err != nil {
			return err
		}
		keys := p.keys.done
		if w.PositionDeletes || w.Overwrite {
			c.Keys, keys = append(c.Keys, keys...), nil
		}
		c.Files = append(append(append(c.Files, p.data.done...), keys...), positions...)
	}
	if c.changesRows() {
		if err := w.refreshAfterRows(); err != nil {
			return err
		}
		c.Since, c.Sequence = w.tables.table.LastUpdated, w.tables.table.LastSequence
		w.sealed, w.number = append(w.sealed, c), w.number+1
	}
	w.partitions, w.latest, w.order, w.upserts = map[string]*partition{}, map[string]place{}, nil, 0
	return nil
}

// writePositions writes the position deletes of a partition, sorted by file and row as the specification asks.
func (w *writer) writePositions(p *partition) ([]dataFile, error) {
	if len(p.replaced) == 0 {
		return nil, nil
	}
	slices.Sort(p.replaced)
	type run struct {
		path  string
		first int64
		rows  []int64
	}
	var runs []run
	first, rest := int64(0), p.replaced
	for _, f := range p.data.done {
		n, _ := slices.BinarySearch(rest, first+f.Rows)
		runs, first, rest = append(runs, run{f.Path, first, rest[:n]}), first+f.Rows, rest[n:]
	}
	slices.SortFunc(runs, func(a, b run) int { return strings.Compare(a.path, b.path) })
	o := output{writer: w, partition: p, layout: w.positions}
	defer o.abort()
	for _, r := range runs {
		for _, row := range r.rows {
			if err := o.addPosition(r.path, row-r.first); err != nil {
				return nil, err
			}
		}
	}
	err := o.finish()
	return o.done, err
}

func (w *writer) Flush() error { return nil }

// Watermark implements connectors.WatermarkHearer.
func (w *writer) Watermark(mark flow.Watermark) { w.ended = mark.Time == flow.MaxTime }

func (w *writer) Snapshot() ([][]byte, error) {
	return [][]byte{mustJSON(writerState{w.ctx.Run, w.table.UUID, w.overwrite})}, nil
}

func (w *writer) Prepare(id flow.CheckpointID, last bool) (out [][]byte, err error) {
	err = w.seal()
	idle := len(w.sealed) == 0
	if err == nil && w.Overwrite {
		err = w.holdUntilEnd(last)
	}
	if err != nil {
		return nil, w.Table.failure(err)
	}
	for _, c := range w.sealed {
		c.Checkpoint = id
		out = append(out, mustJSON(c))
	}
	m, now := &w.settings.maintenance, timeservice.Wall{}.Nanos()
	if due := (tasks{m.rewrite.due(len(w.sealed), last, now), m.expire.due(len(w.sealed), last, now), last}); due.Rewrite || due.Expire {
		out = append(out, mustJSON(committable{ID: newUUID(), Checkpoint: id, Table: w.table.UUID, Tasks: due}))
	}
	w.sealed, w.idle = nil, idle
	return out, nil
}

// Close deletes the files that no checkpoint has.
func (w *writer) Close() error {
	var files []dataFile
	for _, c := range w.sealed {
		files = slices.Concat(files, c.Files, c.Keys)
	}
	for _, p := range w.order {
		p.data.abort()
		p.keys.abort()
		files = append(append(files, p.data.done...), p.keys.done...)
	}
	for _, f := range files {
		w.tables.table.files.discard(f.Path)
	}
	w.tables.catalog.close()
	return nil
}
