package iceberg

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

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
}

// deleteIndex has the delete files of a snapshot by partitionKey.
type deleteIndex map[string][]deleteFile

func (d deleteIndex) covers(partition string) bool {
	return d[partition] != nil || d[everywhere] != nil
}

func (t *table) deleteIndex(manifests []manifest) (deleteIndex, error) {
	index := deleteIndex{}
	for _, m := range manifests {
		if m.content == dataContent || !m.hasLiveFiles() {
			continue
		}
		if err := t.entries(&m, func(e *entry, spec []transform) error {
			key, f := everywhere, deleteFile{path: e.Path, rows: e.Rows, sequence: e.sequence}
			if t.spec(m.spec).partitioned() {
				key = partitionKey(m.spec, e.values(spec))
			}
			if e.Content == equalityDeletes {
				f.equalityIDs = slices.Sorted(slices.Values(e.EqualityIDs))
			}
			if e.Content != positionDeletes && f.equalityIDs == nil {
				return permanentf("%s has neither position deletes nor the columns of equality deletes", e.Path)
			}
			index[key] = append(index[key], f)
			return readable(&e.dataFile)
		}); err != nil {
			return nil, err
		}
	}
	return index, nil
}

// deleteSet holds the contents of some delete files. It does not change once it is loaded.
type deleteSet struct {
	positions  map[string][]position // by data file
	equalities []*equalitySet
}

type position struct{ row, sequence int64 }

// equalitySet merges the files that delete by the same columns, so that a row takes one lookup however many there are.
type equalitySet struct {
	ids    []int64
	fields []field          // one top-level field for each id
	keys   map[string]int64 // to the highest sequence number that deletes the key
	newest int64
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

func (d *deleteSet) equalitySet(t *table, ids []int64) (*equalitySet, error) {
	if i := slices.IndexFunc(d.equalities, func(s *equalitySet) bool { return slices.Equal(s.ids, ids) }); i >= 0 {
		return d.equalities[i], nil
	}
	s := &equalitySet{ids: ids, keys: map[string]int64{}}
	for _, id := range ids {
		fields, path := t.find(int(id))
		if path == nil || !fieldAt(fields, path).sql().Comparable() {
			return nil, permanentf("equality deletes by field %d are not supported: it is unknown, or not of a primitive type", id)
		}
		s.fields = append(s.fields, narrowed(fields, path))
	}
	d.equalities = append(d.equalities, s)
	return s, nil
}

func (t *table) loadDeletes(ctx context.Context, files []deleteFile) (*deleteSet, error) {
	d := &deleteSet{positions: map[string][]position{}}
	var key []byte
	for _, f := range files {
		fields, visit := positionFields, func(b *column.Batch) {
			for i, path := range b.Columns[0].Texts[:b.N] {
				d.positions[path] = append(d.positions[path], position{b.Columns[1].Ints[i], f.sequence})
			}
		}
		if f.equalityIDs != nil {
			s, err := d.equalitySet(t, f.equalityIDs)
			if err != nil {
				return nil, err
			}
			at := make([]int, len(s.ids))
			for i := range at {
				at[i] = i
			}
			accessors := s.accessors(at)
			s.newest, fields, visit = max(s.newest, f.sequence), s.fields, func(b *column.Batch) {
				for i := range b.N {
					if key = rowKey(key[:0], accessors, b, i); s.keys[string(key)] < f.sequence {
						s.keys[string(key)] = f.sequence
					}
				}
			}
		}
		if err := t.readDeletes(ctx, f, fields, visit); err != nil {
			return nil, err
		}
	}
	return d, nil
}

func (t *table) readDeletes(ctx context.Context, f deleteFile, fields []field, visit func(*column.Batch)) error {
	r, err := t.openFile(f.path, f.rows, fields, nil, true)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		b, err := r.read(column.BatchRows)
		if err == io.EOF { // a wrapped one is a failure
			return r.close()
		} else if err != nil {
			return errors.Join(err, r.close())
		}
		visit(&b)
	}
	return errors.Join(ctx.Err(), r.close())
}

// deleteFilter removes the deleted rows from the batches of one data file.
type deleteFilter struct {
	sequence  int64
	positions []int64 // sorted
	sets      []*equalitySet
	accessors [][]accessor // by set
	key       []byte
}

// newDeleteFilter also returns the fields to read: the given ones, and those that equality deletes need.
func newDeleteFilter(s *splitState, fields []field, sets []*deleteSet) (*deleteFilter, []field) {
	f := &deleteFilter{sequence: s.Sequence}
	fields = slices.Clone(fields)
	for _, d := range sets {
		for _, p := range d.positions[s.Path] {
			if p.sequence >= s.Sequence {
				f.positions = append(f.positions, p.row)
			}
		}
		for _, set := range d.equalities {
			if set.newest <= s.Sequence { // I2
				continue
			}
			at := make([]int, len(set.fields))
			for i, need := range set.fields {
				at[i] = slices.IndexFunc(fields, func(f field) bool { return f.ID == need.ID && f.Type.children == nil })
				if at[i] < 0 {
					at[i], fields = len(fields), append(fields, need)
				}
			}
			f.sets, f.accessors = append(f.sets, set), append(f.accessors, set.accessors(at))
		}
	}
	slices.Sort(f.positions)
	return f, fields
}

// apply sets b.Rows. first is the position of b in its file; batches must come in order.
func (f *deleteFilter) apply(b *column.Batch, first int64) {
	if len(f.sets) == 0 && (len(f.positions) == 0 || f.positions[0] >= first+int64(b.N)) {
		return
	}
	b.Rows = make([]int32, 0, b.N)
	for i := range b.N {
		for len(f.positions) > 0 && f.positions[0] < first+int64(i) {
			f.positions = f.positions[1:]
		}
		gone := len(f.positions) > 0 && f.positions[0] == first+int64(i)
		for n := 0; n < len(f.sets) && !gone; n++ {
			f.key = rowKey(f.key[:0], f.accessors[n], b, i)
			gone = f.sets[n].keys[string(f.key)] > f.sequence
		}
		if !gone {
			b.Rows = append(b.Rows, int32(i))
		}
	}
}
