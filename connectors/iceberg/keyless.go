package iceberg

import (
	"context"
	"crypto/sha256"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
)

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
	wanted, missing := map[[sha256.Size]byte]int{}, 0
	for _, f := range indexed.Deleted {
		if err := t.readDeletes(ctx, deleteFile{path: f.Path, rows: f.Rows}, scan.key, func(b *column.Batch) error {
			for _, row := range b.Selected() {
				wanted[digest(b, row)]++
			}
			missing += b.N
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
				if d := digest(b, row); wanted[d] > 0 {
					wanted[d]--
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
	if missing > 0 {
		c.ctx.Log.Warn("the table has no row that equals some deleted ones", "table", c.Table.String(), "rows", missing)
	}
	c.resolved, err = found.write(w)
	return err
}
