package iceberg

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
)

// This file keeps the index of a table's keys up to date with what others commit (I7).

// location is where the row of a key is. The index has it in keyed state. The zero value stands for no row.
type location struct {
	File uint64 // see fileID
	Row  int64
}

// severalRows is the location of a key that has more than one row, which only another writer can cause.
var severalRows = location{Row: -1}

// fileID identifies a data file in the index, without any state that maps paths to numbers. It is never 0.
func fileID(path string) uint64 { return max(1, flow.HashString(path)) }

// indexedFile is a data file that the index may refer to.
type indexedFile struct {
	path      string
	spec      int
	partition [][]byte
	// pending is the commitNumber of the file, if this writer has made it and has not seen it committed; else 0.
	pending int
}

func indexedFileOf(f liveFile) *indexedFile {
	return &indexedFile{path: f.Path, spec: f.spec, partition: f.Partition}
}

// tablePrefixSize is the length of tablePrefix.
const tablePrefixSize = 8

// tablePrefix begins the keys of a table in the index.
func tablePrefix(uuid string) string {
	return string(binary.BigEndian.AppendUint64(nil, flow.HashString(uuid)))
}

// keyBuffer computes the index keys of batches.
type keyBuffer struct {
	bytes  []byte
	ends   []int
	keys   []string
	hashes []uint64
}

// fill sets keys and hashes, with an element for each of rows.
func (k *keyBuffer) fill(prefix string, key []accessor, b *column.Batch, rows []int32) {
	k.bytes, k.ends, k.keys, k.hashes = k.bytes[:0], k.ends[:0], k.keys[:0], k.hashes[:0]
	for _, row := range rows {
		k.bytes = rowKey(append(k.bytes, prefix...), key, b, int(row))
		k.ends = append(k.ends, len(k.bytes))
	}
	all, from := string(k.bytes), 0
	for _, end := range k.ends {
		k.keys, k.hashes = append(k.keys, all[from:end]), append(k.hashes, flow.HashString(all[from:end]))
		from = end
	}
}

func (t *indexedTable) addFile(f *indexedFile) (uint64, error) {
	id := fileID(f.path)
	if other := t.files[id]; other != nil && other.path != f.path {
		return 0, fmt.Errorf("the paths %s and %s have the same hash; compact the table", f.path, other.path)
	}
	t.files[id] = f
	return id, nil
}

// catchUp adds the rows that others have committed to the index. No row of the current checkpoint may have been written yet: its
// deletes would refer to files from before the new mark.
func (t *indexedTable) catchUp(ctx context.Context) error {
	g := t.table.gapSince(t.marks, t.series)
	if g.all {
		t.ctx.Log.Warn("the table was rolled back; the job does not write the lost rows again", "table", t.Table.String())
	}
	if g.foreign || t.files == nil {
		unknown := t.files == nil
		if err := t.reindex(ctx, g); err != nil {
			if unknown { // the next try must list them again, or it would delete no older row
				t.files = nil
			}
			return err
		}
	}
	t.marks = []indexMark{t.table.mark()}
	return nil
}

// keepPending forgets all files but those of this writer that are not committed yet.
func (t *indexedTable) keepPending() error {
	record, ok := t.table.commitRecord(recordPrefix + t.series)
	// Without a valid property, the table has forgotten no record.
	if forgotten, err := t.table.forgottenUntil(); !ok && len(t.files) > 0 && err == nil && forgotten > t.started {
		// After a restart all files are those of another series.
		return fmt.Errorf("the table has forgotten which checkpoints this job has committed: it keeps those of %d writers", maxRecords)
	}
	pending := map[uint64]*indexedFile{}
	for id, f := range t.files {
		if f.pending > record.number {
			pending[id] = f
		}
	}
	t.files = pending
	return nil
}

func (t *indexedTable) reindex(ctx context.Context, g gap) error {
	if err := t.keepPending(); err != nil {
		return err
	}
	head := t.table.head(mainBranch)
	if head == nil {
		return nil
	}
	files, _, err := t.table.liveFiles(head)
	if err != nil {
		return err
	}
	r := &reindexing{indexedTable: t, live: map[uint64]liveFile{}, scan: keyScan{table: t.table, key: t.keyFields}}
	defer r.scan.deletes.close()
	for _, f := range files {
		if f.Content == dataContent {
			id, err := t.addFile(indexedFileOf(f))
			r.live[id] = f
			if err != nil {
				return err
			}
		}
	}
	for _, f := range files {
		if g.has(f) {
			if err := r.add(ctx, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// reindexing adds files of one snapshot to the index.
type reindexing struct {
	*indexedTable
	scan    keyScan
	live    map[uint64]liveFile
	deleted map[uint64]*rowSet // by file; a cache for isLive
}

// add indexes the rows of a file whose keys belong to this subtask.
func (r *reindexing) add(ctx context.Context, f liveFile) error {
	id, accessors, o := fileID(f.Path), accessorsOf(r.keyFields), r.operator
	var own []int32
	return r.scan.each(ctx, f, func(b *column.Batch, first int64) error {
		o.buffer.fill(r.prefix, accessors, b, b.Selected())
		own = own[:0]
		for i, row := range b.Selected() {
			if k := &o.buffer; o.ctx.Groups.Contains(flow.KeyGroup(k.hashes[i], o.ctx.MaxParallelism)) {
				k.keys[len(own)], k.hashes[len(own)] = k.keys[i], k.hashes[i]
				own = append(own, row)
			}
		}
		for i, at := range o.lookUp(len(own)) {
			found := location{id, first + int64(own[i])}
			if old := r.files[at.File]; *at == found || *at == severalRows || old != nil && old.pending != 0 {
				continue // the commit of a pending row deletes this one
			}
			live, err := r.isLive(ctx, *at)
			if err != nil {
				return err
			}
			*at = found
			if live {
				*at = severalRows
			}
		}
		o.ctx.State().Trim()
		return nil
	})
}

// isLive reports whether the snapshot may have the row at a location. It ignores equality deletes.
func (r *reindexing) isLive(ctx context.Context, at location) (bool, error) {
	f, ok := r.live[at.File]
	if !ok {
		return false, nil
	}
	if r.deleted[at.File] == nil {
		set, err := r.table.deletedPositions(ctx, f.Path, f.Rows, r.scan.deletes.index.positions(f.partition, f.Path, f.sequence))
		if err != nil {
			return false, err
		}
		if r.deleted == nil {
			r.deleted = map[uint64]*rowSet{}
		}
		r.deleted[at.File] = set
	}
	return !r.deleted[at.File].has(at.Row), nil
}
