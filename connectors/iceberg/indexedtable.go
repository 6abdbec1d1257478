package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
)

// maxCheckpoint takes the place of the checkpoint in indexedFile.pending, until the barrier that follows the file's rows.
const maxCheckpoint = 1<<40 - 1

// indexedTable writes one table in one subtask of an indexedWriter.
type indexedTable struct {
	writer
	operator  *indexedWriter
	index     string // see piece.Table
	uuid      string
	prefix    string
	started   int64  // the table's last update before this writer's first row, in milliseconds
	text      string // of binding
	binding   pieceLayout
	keyFields []field

	stage int
	marks []indexMark
	files map[uint64]*indexedFile // by fileID; nil until the table is first loaded
	// copying means that the rows are held back (I11). files then has only theirs.
	copying bool
	// retracted means that it has had a delete without a key in this attempt.
	retracted bool
	// abandoned means that it has reported a fault, and ignores the pieces before the next copy.
	abandoned bool

	// Since the last barrier:
	active    bool
	sealed    []committable // of earlier stages
	change    *schemaChange
	truncated bool
	ambiguous bool
	ends      bool // a copy has
	deleted   deletedRows
	done      []dataFile // data files and position deletes
	doneKeys  []dataFile
}

// begin prepares for the rows of a piece.
func (t *indexedTable) begin(ctx context.Context, text string) error {
	if t.active && text == t.text {
		return nil
	}
	if err := t.closeFiles(); err != nil {
		return err
	}
	if text != t.text {
		t.text, t.binding = text, pieceLayout{}
		if err := json.Unmarshal([]byte(text), &t.binding); err != nil {
			return err
		}
		t.Table.Database, t.Table.Name = t.binding.Database, t.binding.Name
		t.tables.name = t.Table
		t.operator.sink.used.LoadOrStore(replica.Name{Database: t.Table.Database, Table: t.Table.Name}, nil)
	}
	if t.active {
		if t.files == nil { // a table without a key may get one, once it is truncated
			t.files = map[uint64]*indexedFile{}
		}
		return t.bindPieces(t.table)
	}
	loaded, err := t.tables.get(ctx) // it may be from the last barrier, which only makes the mark older
	if err != nil {
		return err
	}
	t.settings, err = indexedSettingsOf(loaded, t.Properties, !t.binding.Appends)
	if err = cmp.Or(sameTable(loaded, t.uuid), err); err != nil {
		return err
	}
	t.active, t.started = true, cmp.Or(t.started, loaded.LastUpdated)
	if err := t.bindPieces(loaded); err != nil || t.key == nil || t.copying {
		return err
	}
	if t.binding.Partial {
		t.marks = []indexMark{nothingIndexed} // so each commit scans the files of others
		if t.files == nil {
			t.files = map[uint64]*indexedFile{}
		}
		return nil
	}
	if t.catchUp(ctx) == nil {
		return nil
	}
	// Its snapshot may have expired since the table was loaded. Any other failure happens again.
	if loaded, err = t.tables.reload(ctx); err != nil {
		return err
	}
	if err := cmp.Or(sameTable(loaded, t.uuid), t.bindPieces(loaded)); err != nil {
		return err
	}
	return t.catchUp(ctx)
}

// indexedSettingsOf returns the settings of a table, unless indexed writers cannot write it.
func indexedSettingsOf(t *table, job map[string]string, deletes bool) (writeSettings, error) {
	s, err := writeSettingsOf(t.Properties, job)
	switch {
	case err != nil:
	case t.Version < positionsVersion && deletes:
		err = permanentf("changes need format version 2 or 3, and the table has version 1")
	case !s.record:
		err = permanentf("'commit.record-in-properties' cannot be 'false': the writers need to know which checkpoints are committed. " +
			"Remove the property; in SQL, it can instead be an option of the table")
	}
	return s, err
}

func (t *indexedTable) bindPieces(loaded *table) error {
	fields := t.binding.Fields
	if err := t.bindFields(loaded, fields); err != nil {
		return permanentf("%w", err)
	}
	t.keyFields, t.data.validText = nil, t.binding.ValidText
	for _, at := range t.binding.Key {
		t.keyFields, t.key = append(t.keyFields, fields[at]), append(t.key, accessorOf(fields, fields[at].ID))
	}
	t.keyColumns = t.binding.Key
	metrics := t.settings.metrics // the bounds of keys spare the committer files
	if t.key == nil && !t.binding.Appends {
		t.keyFields, metrics = fields, func(string) metricsMode { return metricsMode{} }
		for at := range fields {
			t.keyColumns = append(t.keyColumns, at)
		}
	}
	stored := t.keyFields
	if t.ordersChanges() {
		stored = append(slices.Clip(stored), insertedField)
	}
	t.keys = newLayout(equalityDeletes, stored, metrics)
	return nil
}

// write applies the rows of a batch, which has the types of the binding's fields.
func (t *indexedTable) write(b column.Batch) error {
	if t.key == nil {
		return t.writeKeyless(b)
	}
	if err := t.upsert(&b); err != nil {
		return err
	}
	if err := t.addRows(&b); err != nil || t.deleted.count < maxKeys {
		return err
	}
	return t.writeDeleted()
}

// upsert updates the index, and notes the position deletes of the rows that are replaced. Of several changes of a key
// in the batch, only the last is written.
func (t *indexedTable) upsert(b *column.Batch) (err error) {
	o, rows := t.operator, b.Selected()
	o.buffer.fill(t.prefix, t.key, b, rows)
	var p *partition
	var next location // of the first new row of p
	var gone []int
	locations := o.lookUp(len(rows))
	for i, at := range locations { // the rows of one key share their location
		if f := t.files[at.File]; f != nil { // otherwise the row is gone, or in a file that the committer scans
			t.deleted.add(f, at.Row)
		}
		t.ambiguous = t.ambiguous || *at == severalRows
		*at = location{Row: int64(i)} // marks the key's last change for the loop below
	}
	for i, at := range locations {
		if at.Row != int64(i) {
			continue
		}
		row := rows[i]
		if b.Op(int(row)).Retracts() {
			all := t.touch(nil, nil)
			all.newKeys, *at, gone = append(all.newKeys, row), location{}, append(gone, i)
			continue
		}
		if p == nil || len(t.spec) > 0 {
			if of := t.partitionOf(b, int(row)); of != p {
				if next, err = t.nextLocation(of); err != nil {
					return err
				}
				p = of
			}
		}
		*at, p.newRows = location{next.File, next.Row + int64(len(p.newRows))}, append(p.newRows, row)
	}
	for _, i := range gone {
		o.index.Delete(o.buffer.hashes[i], &o.buffer.keys[i])
	}
	return nil
}

// nextLocation returns where the next rows of a partition go.
func (t *indexedTable) nextLocation(p *partition) (at location, err error) {
	path, row := p.data.next()
	at = location{fileID(path), row}
	if f := t.files[at.File]; f == nil || f.path != path {
		f = &indexedFile{path: path, spec: t.table.DefaultSpec, partition: p.values, pending: commitNumber(t.stage, maxCheckpoint)}
		t.operator.unsealed = append(t.operator.unsealed, f)
		_, err = t.addFile(f)
	}
	return at, err
}

func (t *indexedTable) writeDeleted() error {
	files, err := t.deleted.write(&t.writer)
	t.done = append(t.done, files...)
	return err
}

// closeFiles completes the files of all partitions.
func (t *indexedTable) closeFiles() error {
	for _, p := range t.order {
		if err := cmp.Or(p.data.finish(), p.keys.finish()); err != nil {
			return err
		}
	}
	t.collect()
	return nil
}

// collect takes the complete files from the partitions, and forgets those.
func (t *indexedTable) collect() {
	for _, p := range t.order {
		for _, f := range p.data.done {
			f.Spec = new(t.table.DefaultSpec)
			t.done = append(t.done, f)
		}
		t.doneKeys = append(t.doneKeys, p.keys.done...)
	}
	t.partitions, t.order, t.touched = map[string]*partition{}, nil, nil
}

// discard deletes what was written since the last barrier.
func (t *indexedTable) discard() {
	for _, p := range t.order {
		p.data.discard()
		p.keys.discard()
	}
	t.collect()
	for _, f := range slices.Concat(t.done, t.doneKeys) {
		t.tables.table.files.discard(f.Path)
	}
	t.done, t.doneKeys, t.deleted = nil, nil, deletedRows{}
}

// truncate deletes all rows. Their entries in the index then refer to unknown files.
func (t *indexedTable) truncate() {
	t.discard()
	clear(t.files)
	t.truncated = true
}

// seal completes the files of the current stage, and adds them to t.sealed as this subtask's part of a commit.
func (t *indexedTable) seal() error {
	if err := t.closeFiles(); err != nil {
		return err
	}
	if err := t.writeDeleted(); err != nil {
		return err
	}
	c := committable{
		Table: t.uuid, Spec: t.table.DefaultSpec, Series: t.series, Since: t.table.LastUpdated, Sequence: t.table.LastSequence,
		Files: t.done, Replace: t.truncated,
		Indexed: &indexedCommit{
			Database: t.Table.Database, Name: t.Table.Name, Stage: t.stage, Change: t.change, Keyless: t.key == nil, Marks: t.marks,
			Ambiguous: t.ambiguous, Deleted: t.doneKeys, Copy: t.copying || t.ends, Ends: t.ends, Tally: t.binding.Tally, Epoch: t.binding.Epoch,
			Mirror: t.binding.Mirror,
		},
	}
	for _, f := range t.keyFields {
		c.Indexed.Key = append(c.Indexed.Key, int64(f.ID))
	}
	if len(t.done)+len(t.doneKeys) > 0 || t.truncated || t.change != nil || t.ends {
		t.sealed = append(t.sealed, c)
	}
	t.truncated, t.ambiguous, t.ends, t.change, t.done, t.doneKeys = false, false, false, nil, nil, nil
	return nil
}
