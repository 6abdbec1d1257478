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
	// Ambiguous means that a replaced key has several rows, which only a scan of all files finds.
	Ambiguous bool `json:"ambiguous,omitempty"`
	// Deleted are files with the keys of the deletes, and Truncated those whose rows a truncation has removed. Neither become part of the
	// table, and they are removed after the commit.
	Deleted   []dataFile `json:"deleted,omitempty"`
	Truncated []dataFile `json:"truncated,omitempty"`
}

// commitNumber orders the commits of a series to one table.
func commitNumber(stage int, id flow.CheckpointID) int { return stage<<40 | int(id) }

// resolve applies I8: it writes position deletes for the replaced rows in files that the writers did not know. It returns their
// manifests, and the paths of all that it has written.
func (c *commit) resolve(ctx context.Context, t *table, settings writeSettings) (manifests []manifest, written []string, err error) {
	switch indexed := c.committable.Indexed; {
	case indexed == nil:
		return nil, nil, nil
	case indexed.Keyless:
		err = c.deleteEqual(ctx, c.fileWriter(t, settings))
	default:
		err = c.deleteReplaced(ctx, c.fileWriter(t, settings))
	}
	out := manifestSet{table: t, snapshot: c.snapshotID}
	for _, f := range c.resolved {
		written = append(written, f.Path)
		err = cmp.Or(err, out.add(*f.Spec, &entry{status: added, snapshot: c.snapshotID, dataFile: f}))
	}
	if err == nil {
		manifests, err = out.save()
	}
	for _, m := range manifests {
		written = append(written, m.path)
	}
	return manifests, written, err
}

// replacedKeys returns the keys that the committable writes or deletes. The caller releases the set.
func (c *commit) replacedKeys(ctx context.Context, t *table) (*equalitySet, error) {
	set, err := t.newEqualitySet(c.committable.Indexed.Key)
	if err != nil {
		return nil, err
	}
	for _, f := range slices.Concat(c.committable.Files, c.committable.Indexed.Deleted) {
		if f.Content != positionDeletes && err == nil {
			err = set.load(ctx, t, deleteFile{path: f.Path, rows: f.Rows, sequence: 1})
		}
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

// deleteReplaced adds to c.resolved the deletes of the rows in unindexed files whose keys the committable replaces.
func (c *commit) deleteReplaced(ctx context.Context, w *writer) error {
	files, err := c.unindexedFiles(w.table)
	if err != nil || len(files) == 0 {
		return err
	}
	set, err := c.replacedKeys(ctx, w.table)
	if err != nil {
		return err
	}
	defer release([]*equalitySet{set})
	scan := keyScan{table: w.table, key: set.fields}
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
