package iceberg

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
)

// indexedCommit holds the data, other than files, for a commit of indexed writers.
type indexedCommit struct {
	Database string `json:"database"`
	Name     string `json:"name"`
	// Stage counts the schema changes that the series has made. Change is the last of them, if the rows are the first to follow it.
	Stage  int           `json:"stage,omitempty"`
	Change *schemaChange `json:"change,omitempty"`
	// Key has the ids of the key's fields. If Keyless is set, these are all fields, and each row of Deleted removes one equal row.
	Key     []int64     `json:"key,omitempty"`
	Keyless bool        `json:"keyless,omitempty"`
	Marks   []indexMark `json:"marks,omitempty"`
	Tally   tally       `json:"tally,omitzero"`
	// Epoch is that of the target. Fault is set in place of all other fields, if a writer ends that epoch (I12).
	Epoch int    `json:"epoch,omitempty"`
	Fault string `json:"fault,omitempty"`
	// Mirror is as in pieceLayout.
	Mirror bool `json:"mirror,omitempty"`
	// Ambiguous means that a replaced key has several rows, which only a scan of all files finds.
	Ambiguous bool `json:"ambiguous,omitempty"`
	// Copy means that the rows belong to a new copy of the table, and Ends that they are its last.
	Copy bool `json:"copy,omitempty"`
	Ends bool `json:"ends,omitempty"`
	// Deleted are files with the keys of the deletes, and Truncated those whose rows a truncation has removed. Neither become part of the
	// table, and they are removed after the commit.
	Deleted   []dataFile `json:"deleted,omitempty"`
	Truncated []dataFile `json:"truncated,omitempty"`
}

// commitNumber orders the commits of a series to one table.
func commitNumber(stage int, id flow.CheckpointID) int { return stage<<40 | int(id) }

// resolve sets c.resolved to the deletes that depend on the snapshot that the commit builds on (I8, I10). It returns the delete files
// that they replace.
func (c *commit) resolve(ctx context.Context, w *writer, parent *snapshot) (superseded removal, err error) {
	c.resolved = nil
	switch indexed := c.committable.Indexed; {
	case indexed != nil && indexed.Keyless:
		err = c.deleteEqual(ctx, w)
	case indexed != nil:
		err = c.deleteUnindexed(ctx, w)
	case len(c.committable.Keys) > 0 && parent != nil && !c.committable.Replace:
		var files []liveFile
		if files, _, err = w.table.liveFiles(parent); err == nil {
			err = c.deleteReplaced(ctx, w, files, c.committable.Keys[0].EqualityIDs, c.committable.Keys)
		}
	}
	deletes := slices.DeleteFunc(slices.Concat(c.committable.Files, c.resolved), func(f dataFile) bool { return !w.table.becomesVector(f) })
	if err != nil || len(deletes) == 0 {
		return superseded, err
	}
	files, err := c.filesAfterCommit(w.table)
	if err != nil {
		return superseded, err
	}
	vectors, ids, err := w.mergeVectors(ctx, files, deletes)
	for _, f := range c.resolved {
		w.table.files.discard(f.Path)
	}
	c.resolved = vectors
	return removalOf(files, func(id string) bool { return ids[id] }), err
}

// keepKeysIfUnreadable makes equality deletes of the committable's Keys if the table has a file in which their rows cannot be found.
func (c *commit) keepKeysIfUnreadable(t *table, parent *snapshot) error {
	own := c.committable
	if len(own.Keys) == 0 || parent == nil || own.Replace {
		return nil
	}
	files, _, err := t.liveFiles(parent)
	at := slices.IndexFunc(files, func(f liveFile) bool {
		return f.blob == nil && readable(&f.dataFile) != nil || f.Content == dataContent && !t.knowsSpec(f.spec)
	})
	if err == nil && at >= 0 {
		c.ctx.Log.Warn("writing equality deletes, because the format or the partitioning of a file is not supported",
			"table", c.Table.String(), "file", files[at].Path)
		own.Files, own.Keys, c.added = append(own.Files, own.Keys...), nil, nil
	}
	return err
}

// filesAfterCommit returns the files of the snapshot that the commit builds on, and the committable's data files, the oldest first.
func (c *commit) filesAfterCommit(t *table) (files []liveFile, err error) {
	if parent := c.parentIn(t); parent != nil && !c.committable.Replace {
		files, _, err = t.liveFiles(parent)
	}
	for _, f := range c.committable.Files {
		if f.Content == dataContent {
			files = append(files, liveFile{entry: &entry{dataFile: f}, spec: *cmp.Or(f.Spec, &c.committable.Spec)})
		}
	}
	return files, err
}

// loadKeys returns the values of some fields in some files. The caller releases the set.
func (t *table) loadKeys(ctx context.Context, ids []int64, files []dataFile) (*equalitySet, error) {
	set, err := t.newEqualitySet(ids)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(files) && err == nil; i++ {
		err = set.load(ctx, t, deleteFile{path: files[i].Path, rows: files[i].Rows, sequence: 1})
	}
	if err == nil {
		err = set.keys.Seal(ctx)
	}
	if err != nil {
		release([]*equalitySet{set})
		return nil, err
	}
	return set, nil
}

// unindexedFiles returns the files that may have replaced rows which the writers have not deleted.
func (c *commit) unindexedFiles(t *table) ([]liveFile, error) {
	indexed, head := c.committable.Indexed, t.head(mainBranch)
	g := t.gapSince(indexed.Marks, c.committable.Series)
	g.all = g.all || indexed.Ambiguous
	if head == nil || c.committable.Replace || !g.foreign && !g.all || len(c.committable.Files)+len(indexed.Deleted) == 0 {
		return nil, nil
	}
	files, _, err := t.liveFiles(head)
	return slices.DeleteFunc(files, func(f liveFile) bool { return !g.has(f) }), err
}

// deleteUnindexed applies I8.
func (c *commit) deleteUnindexed(ctx context.Context, w *writer) error {
	files, err := c.unindexedFiles(w.table)
	if err != nil {
		return err
	}
	indexed := c.committable.Indexed
	keys := slices.DeleteFunc(slices.Clone(c.committable.Files), func(f dataFile) bool { return f.Content != dataContent })
	return c.deleteReplaced(ctx, w, files, indexed.Key, append(keys, indexed.Deleted...))
}

// deleteReplaced adds to c.resolved the deletes of those rows of some files that equal a row of keys in the fields with some ids.
func (c *commit) deleteReplaced(ctx context.Context, w *writer, files []liveFile, ids []int64, keys []dataFile) error {
	files = slices.DeleteFunc(files, func(f liveFile) bool {
		return f.Content != dataContent || !slices.ContainsFunc(keys, func(k dataFile) bool { return w.table.mayShare(ids, &k, &f.dataFile) })
	})
	if len(files) == 0 {
		return nil
	}
	set, err := w.table.loadKeys(ctx, ids, keys)
	if err != nil {
		return err
	}
	defer release([]*equalitySet{set})
	scan := keyScan{table: w.table, head: c.parentIn(w.table), key: set.fields}
	defer scan.deletes.close()
	var key []byte
	var found deletedRows
	accessors := accessorsOf(set.fields)
	for i, f := range files {
		file := indexedFileOf(f)
		if err := scan.each(ctx, f, func(b *column.Batch, first int64) error {
			for _, row := range b.Selected() {
				key = rowKey(key[:0], accessors, b, int(row))
				if sequence, err := set.keys.Lookup(key); err != nil {
					return err
				} else if sequence > 0 {
					found.add(file, first+int64(row))
				}
			}
			return nil
		}); err != nil {
			return err
		}
		if found.count >= maxKeys || i == len(files)-1 {
			done, err := found.write(w)
			c.resolved = append(c.resolved, done...)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// deletedRows collects position deletes.
type deletedRows struct {
	rows  map[*indexedFile][]int64
	count int
}

func (d *deletedRows) add(f *indexedFile, row int64) {
	if d.rows == nil {
		d.rows = map[*indexedFile][]int64{}
	}
	d.rows[f] = append(d.rows[f], row)
	d.count++
}

// write writes a file for each partition, and empties d. It returns the files that are complete, also with an error.
func (d *deletedRows) write(w *writer) (done []dataFile, err error) {
	groups := map[string][]*indexedFile{}
	for f := range d.rows {
		key := fmt.Sprint(f.spec, string(mustJSON(f.partition)))
		groups[key] = append(groups[key], f)
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		files, err := d.writePartition(w, groups[key])
		done = append(done, files...)
		if err != nil {
			return done, err
		}
	}
	*d = deletedRows{}
	return done, nil
}

func (d *deletedRows) writePartition(w *writer, files []*indexedFile) ([]dataFile, error) {
	id := files[0].spec
	spec, err := w.table.transforms(id)
	if err != nil {
		return nil, err
	}
	if !w.table.knowsSpec(id) {
		return nil, permanentf("partition spec %d has a transform that is not supported", id)
	}
	o := output{writer: w, partition: newPartition(spec, (&dataFile{Partition: files[0].partition}).values(spec)), layout: positionLayout()}
	defer o.abort()
	slices.SortFunc(files, func(a, b *indexedFile) int { return strings.Compare(a.path, b.path) })
	for _, f := range files {
		rows := d.rows[f]
		slices.Sort(rows)
		for i := 0; i < len(rows) && err == nil; i++ {
			err = o.addPosition(f.path, rows[i])
		}
	}
	if err == nil {
		err = o.finish()
	}
	for i := range o.done {
		o.done[i].Spec = &id
	}
	return o.done, err
}
