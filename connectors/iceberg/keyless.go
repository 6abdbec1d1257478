package iceberg

import (
	"context"
	"crypto/sha256"
	"math"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
)

// insertedField is a further column in the files of indexedCommit.Deleted, if those also have inserts. It is 1 for these. Its id is in the
// range that Iceberg reserves, so no table has it.
var insertedField = field{ID: math.MaxInt32 - 150, Name: "_weir_inserted", Required: true, Type: positionFields[1].Type}

// ordersChanges reports whether the table may lack a deleted row. The commit then needs the inserts that follow a delete, to spare them.
func (t *indexedTable) ordersChanges() bool {
	return t.binding.Tally.ID != "" && !t.binding.Tally.Complete
}

// writeKeyless is write for a table without a key.
func (t *indexedTable) writeKeyless(b column.Batch) error {
	var inserted []column.Column
	if t.ordersChanges() {
		inserted = []column.Column{{Ints: make([]int64, b.N)}}
	}
	for _, row := range b.Selected() {
		if b.Op(int(row)).Retracts() {
			t.retracted = true
		} else {
			p := t.partitionOf(&b, int(row))
			p.newRows = append(p.newRows, row)
			if inserted == nil || !t.retracted {
				continue
			}
			inserted[0].Ints[row] = 1
		}
		all := t.touch(nil, nil)
		all.newKeys = append(all.newKeys, row)
	}
	return t.addRows(&b, inserted...)
}

// equalRows counts the deletes of equal rows in a commit. spared is how many inserts have followed one, and were not deleted afterwards.
type equalRows struct{ deleted, spared int }

// deleteEqual adds to c.resolved the deletes of a table without a key: for each deleted row, that of one equal row. Such a table has no
// index, so it scans the files, the newest first, until it has found them all.
func (c *commit) deleteEqual(ctx context.Context, w *writer) error {
	t, indexed := w.table, c.committable.Indexed
	if len(indexed.Deleted) == 0 {
		return nil
	}
	scan := keyScan{table: t}
	defer scan.deletes.close()
	for _, id := range indexed.Key {
		if fields, path := t.find(int(id)); path != nil {
			scan.key = append(scan.key, *fieldAt(fields, path))
		}
	}
	var buffer []byte
	ts, columns := sqlTypes(scan.key), make([]int, len(scan.key))
	for i := range columns {
		ts[i], columns[i] = ts[i].Nullable(), i
	}
	digest := func(b *column.Batch, row int32) [sha256.Size]byte {
		buffer = replica.AppendRow(buffer[:0], b, ts, columns, int(row))
		return sha256.Sum256(buffer)
	}
	wanted, missing := map[[sha256.Size]byte]equalRows{}, 0
	for _, f := range indexed.Deleted {
		fields, hasInserts := scan.key, slices.Contains(f.EqualityIDs, int64(insertedField.ID))
		if hasInserts {
			fields = append(slices.Clip(fields), insertedField)
		}
		if err := t.readDeletes(ctx, deleteFile{path: f.Path, rows: f.Rows}, fields, func(b *column.Batch) error {
			for _, row := range b.Selected() {
				d := digest(b, row)
				switch n := wanted[d]; {
				case !hasInserts || b.Columns[len(scan.key)].Ints[row] == 0:
					wanted[d] = equalRows{n.deleted + 1, max(0, n.spared-1)}
					missing++
				case n.deleted > 0:
					wanted[d] = equalRows{n.deleted, n.spared + 1}
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	files, err := c.filesAfterCommit(t)
	files = slices.DeleteFunc(files, func(f liveFile) bool { return f.Content != dataContent })
	var found deletedRows
	for i := len(files) - 1; i >= 0 && err == nil && missing > 0; i-- {
		file := indexedFileOf(files[i])
		err = scan.each(ctx, files[i], func(b *column.Batch, first int64) error {
			for _, row := range b.Selected() {
				d := digest(b, row)
				switch n := wanted[d]; {
				case n.spared > 0:
					wanted[d] = equalRows{n.deleted, n.spared - 1}
				case n.deleted > 0:
					wanted[d] = equalRows{deleted: n.deleted - 1}
					missing--
					found.add(file, first+int64(row))
				}
			}
			return nil
		})
	}
	if err != nil {
		return err
	}
	c.unmatched = missing
	if missing > 0 {
		c.ctx.Log.Warn("the table has no row that equals some deleted ones", "table", c.Table.String(), "rows", missing)
	}
	c.resolved, err = found.write(w)
	return err
}
