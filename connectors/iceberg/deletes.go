package iceberg

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync/atomic"

	"github.com/weirstream/weir/connectors/iceberg/internal/keyindex"
	"github.com/weirstream/weir/sql/column"
)

// positionFields are the columns of a position delete file.
var positionFields = []field{
	{ID: math.MaxInt32 - 101, Name: "file_path", Required: true, Type: fieldType{kind: "string"}},
	{ID: math.MaxInt32 - 102, Name: "pos", Required: true, Type: fieldType{kind: "long"}},
}

// everywhere is the key in a deleteIndex of the deletes of an unpartitioned spec, which apply to all partitions.
const everywhere = ""

type deleteFile struct {
	path           string
	rows, sequence int64
	equalityIDs    []int64 // nil for position deletes
	// first and last bound the paths of the data files that position deletes apply to. last is "" if it is unknown.
	first, last string
	vector      *blob // nil unless it is a deletion vector
}

func (f *deleteFile) id() string { return (&dataFile{Path: f.path, blob: f.vector}).id() }

func deleteFileOf(e *entry) (deleteFile, error) {
	f := deleteFile{path: e.Path, rows: e.Rows, sequence: e.sequence}
	if e.Content == equalityDeletes {
		f.equalityIDs = slices.Sorted(slices.Values(e.EqualityIDs))
	}
	if e.Content != positionDeletes && f.equalityIDs == nil {
		return f, permanentf("%s has neither position deletes nor the columns of equality deletes", e.Path)
	}
	f.first, f.last = string(e.Lower[positionFields[0].ID]), string(e.Upper[positionFields[0].ID])
	referenced := as[string](e.referenced)
	if referenced != "" {
		f.first, f.last = referenced, referenced
	}
	if e.Format != puffinFormat || e.key != nil {
		return f, readable(&e.dataFile)
	}
	if f.vector = e.blob; f.vector == nil || referenced == "" || e.Content != positionDeletes {
		return f, permanentf("the manifest does not say where the deletion vector is in %s, or which file it applies to", e.Path)
	}
	return f, nil
}

// partitionDeletes are the delete files of one partition.
type partitionDeletes struct {
	equalities []deleteFile
	byFile     map[string][]deleteFile // position deletes of a single data file
	shared     []deleteFile            // the other position deletes
}

// deleteIndex has the delete files of a snapshot by partitionKey.
type deleteIndex map[string]partitionDeletes

func (d deleteIndex) covers(partition string) bool {
	return d[partition].byFile != nil || d[everywhere].byFile != nil
}

// deleteKey returns the key in a deleteIndex of a delete file.
func (t *table) deleteKey(specID int, e *entry, spec []transform) string {
	if !t.spec(specID).partitioned() {
		return everywhere
	}
	return partitionKey(specID, e.values(spec))
}

func (d deleteIndex) add(key string, e *entry) error {
	f, err := deleteFileOf(e)
	p := d[key]
	if p.byFile == nil {
		p.byFile = map[string][]deleteFile{}
	}
	switch {
	case f.equalityIDs != nil:
		p.equalities = append(p.equalities, f)
	case f.first == f.last && f.last != "":
		p.byFile[f.last] = append(p.byFile[f.last], f)
	default:
		p.shared = append(p.shared, f)
	}
	d[key] = p
	return err
}

// positions returns the position deletes that may apply to a data file.
func (d deleteIndex) positions(partition, path string, sequence int64) []deleteFile {
	own, global := d[partition], d[everywhere]
	return slices.DeleteFunc(slices.Concat(own.byFile[path], own.shared, global.byFile[path], global.shared), func(f deleteFile) bool {
		return f.sequence < sequence || path < f.first || f.last != "" && path > f.last
	})
}

func (t *table) deleteIndex(manifests []manifest) (deleteIndex, error) {
	index := deleteIndex{}
	for _, m := range manifests {
		if m.content == dataContent || !m.hasLiveFiles() {
			continue
		}
		if err := t.entries(&m, func(e *entry, spec []transform) error { return index.add(t.deleteKey(m.spec, e, spec), e) }); err != nil {
			return nil, err
		}
	}
	return index, nil
}

// keyMemory is how many bytes of deleted keys an equalitySet keeps in memory before it spills them.
const keyMemory = 16 << 20

// equalitySet merges the files that delete by the same columns, so that a row takes one lookup however many there are. It does not
// change once it is loaded.
type equalitySet struct {
	ids    []int64
	fields []field // one top-level field for each id
	keys   *keyindex.Index
	newest int64
	users  atomic.Int32 // a deleteCache, and the filters of open files
}

func release(sets []*equalitySet) {
	for _, s := range sets {
		if s.users.Add(-1) == 0 {
			s.keys.Close()
		}
	}
}

// accessors returns how the set's key is read from batches, whose column at[i] is the set's field i.
func (s *equalitySet) accessors(at []int) []accessor {
	all := make([]accessor, len(s.ids))
	for i, id := range s.ids {
		all[i] = accessorOf(s.fields[i:i+1], int(id))
		all[i].path[0] = at[i]
	}
	return all
}

func (t *table) newEqualitySet(ids []int64) (*equalitySet, error) {
	s := &equalitySet{ids: ids, keys: keyindex.New(keyMemory)}
	for _, id := range ids {
		fields, path := t.find(int(id))
		if path == nil || !fieldAt(fields, path).sql().Comparable() {
			return nil, permanentf("equality deletes by field %d are not supported: it is unknown, or not of a primitive type", id)
		}
		s.fields = append(s.fields, narrowed(fields, path))
	}
	s.users.Store(1)
	return s, nil
}

func (s *equalitySet) load(ctx context.Context, t *table, f deleteFile) error {
	at := make([]int, len(s.ids))
	for i := range at {
		at[i] = i
	}
	var key []byte
	accessors := s.accessors(at)
	s.newest = max(s.newest, f.sequence)
	return t.readDeletes(ctx, f, s.fields, func(b *column.Batch) (err error) {
		for i := 0; i < b.N && err == nil; i++ {
			key = rowKey(key[:0], accessors, b, i)
			err = s.keys.Add(key, f.sequence)
		}
		return err
	})
}

// loadEqualities reads equality delete files. The caller releases the sets.
func (t *table) loadEqualities(ctx context.Context, files []deleteFile) (sets []*equalitySet, err error) {
	for i := 0; i < len(files) && err == nil; i++ {
		at := slices.IndexFunc(sets, func(s *equalitySet) bool { return slices.Equal(s.ids, files[i].equalityIDs) })
		if at < 0 {
			var s *equalitySet
			if s, err = t.newEqualitySet(files[i].equalityIDs); err != nil {
				break
			}
			at, sets = len(sets), append(sets, s)
		}
		err = sets[at].load(ctx, t, files[i])
	}
	for i := 0; i < len(sets) && err == nil; i++ {
		err = sets[i].keys.Seal(ctx)
	}
	if err != nil {
		release(sets)
		return nil, err
	}
	return sets, nil
}

func (t *table) readDeletes(ctx context.Context, f deleteFile, fields []field, visit func(*column.Batch) error) error {
	r, err := t.openFile(f.path, f.rows, fields, nil, true)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		b, err := r.read(column.BatchRows)
		if err == io.EOF { // a wrapped one is a failure
			return r.close()
		}
		if err == nil {
			err = visit(&b)
		}
		if err != nil {
			return errors.Join(err, r.close())
		}
	}
	return errors.Join(ctx.Err(), r.close())
}

// deleteCache keeps the equality deletes of one snapshot that apply to the partition being read.
type deleteCache struct {
	list          string // the manifest list that index is of
	index         deleteIndex
	partition     string // that local is of; everywhere for none
	global, local []*equalitySet
}

func (c *deleteCache) close() {
	release(c.global)
	release(c.local)
	*c = deleteCache{}
}

// load moves the cache to the snapshot with a manifest list, and to a partition.
func (c *deleteCache) load(ctx context.Context, t *table, list, partition string) (err error) {
	if c.list != list {
		c.close()
		manifests, err := t.manifests(list)
		if err == nil {
			c.index, err = t.deleteIndex(manifests)
		}
		if err == nil {
			c.global, err = t.loadEqualities(ctx, c.index[everywhere].equalities)
		}
		if err != nil {
			return err
		}
		c.list = list
	}
	if c.partition == partition {
		return nil
	}
	release(c.local)
	c.partition, c.local = everywhere, nil // its memory is free meanwhile
	if c.local, err = t.loadEqualities(ctx, c.index[partition].equalities); err == nil {
		c.partition = partition
	}
	return err
}

// filter returns the filter of a split's file, which the caller closes.
func (c *deleteCache) filter(ctx context.Context, t *table, s *splitState, spec []transform) (f *deleteFilter, err error) {
	f = &deleteFilter{sequence: s.Sequence, positions: &rowSet{}}
	if s.Deletes == "" {
		return f, nil
	}
	partition := partitionKey(s.Spec, (&dataFile{Partition: s.Partition}).values(spec))
	if err := c.load(ctx, t, s.Deletes, partition); err != nil {
		return nil, err
	}
	if f.positions, err = t.deletedPositions(ctx, s.Path, s.Rows, c.index.positions(partition, s.Path, s.Sequence)); err != nil {
		return nil, err
	}
	for _, set := range slices.Concat(c.global, c.local) {
		if set.newest > s.Sequence { // I2
			set.users.Add(1)
			f.sets = append(f.sets, set)
		}
	}
	return f, nil
}

// deleteFilter removes the deleted rows from the batches of one data file.
type deleteFilter struct {
	sequence  int64
	positions *rowSet
	sets      []*equalitySet
	accessors [][]accessor // by set
	key       []byte
}

func (f *deleteFilter) close() { release(f.sets) }

// extend returns the fields to read: the given ones, and those that equality deletes need.
func (f *deleteFilter) extend(fields []field) []field {
	fields, f.accessors = slices.Clone(fields), nil
	for _, set := range f.sets {
		at := make([]int, len(set.fields))
		for i, need := range set.fields {
			at[i] = slices.IndexFunc(fields, func(f field) bool { return f.ID == need.ID && f.Type.children == nil })
			if at[i] < 0 {
				at[i], fields = len(fields), append(fields, need)
			}
		}
		f.accessors = append(f.accessors, set.accessors(at))
	}
	return fields
}

// apply sets b.Rows. b has the fields of extend, and first is its position in the file.
func (f *deleteFilter) apply(b *column.Batch, first int64) error {
	if len(f.sets) == 0 && len(f.positions.words) == 0 {
		return nil
	}
	b.Rows = make([]int32, 0, b.N)
	for i := range b.N {
		gone := f.positions.has(first + int64(i))
		for n := 0; n < len(f.sets) && !gone; n++ {
			f.key = rowKey(f.key[:0], f.accessors[n], b, i)
			sequence, err := f.sets[n].keys.Lookup(f.key)
			if err != nil {
				return err
			}
			gone = sequence > f.sequence
		}
		if !gone {
			b.Rows = append(b.Rows, int32(i))
		}
	}
	return nil
}
