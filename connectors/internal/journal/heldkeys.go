package journal

import (
	"github.com/weirstream/weir/sql/column"
)

// freedKeys are the keys that held rows delete from merged targets. The rows of each source become a step of their own, so
// those deletes must be flushed before another source takes such a key.
type freedKeys struct{ by map[targetKey]*feed }

// targetKey has a key as text, because the sources of a target may have different types.
type targetKey struct {
	target *target
	key    string
}

// note adds the keys that some rows of f delete.
func (k *freedKeys) note(f *feed, rows *column.Batch) {
	f.eachMergedKey(rows, true, func(key targetKey) {
		if k.by == nil {
			k.by = map[targetKey]*feed{}
		}
		k.by[key] = f
	})
}

// takenBy reports whether some rows of f write a key that another source has freed.
func (k *freedKeys) takenBy(f *feed, rows *column.Batch) (taken bool) {
	if k.by != nil {
		f.eachMergedKey(rows, false, func(key targetKey) { taken = taken || k.by[key] != nil && k.by[key] != f })
	}
	return taken
}

// eachMergedKey visits the keys that the deletes among rows, or else the others, have in the merged targets of f.
func (f *feed) eachMergedKey(rows *column.Batch, deletes bool, visit func(targetKey)) {
	for _, t := range f.targets {
		if !t.Merged || len(t.Key) == 0 {
			continue
		}
		for _, row := range rows.Selected() {
			if rows.Op(int(row)).Retracts() == deletes {
				visit(targetKey{t, f.keyIn(t, rows, int(row))})
			}
		}
	}
}

func (f *feed) keyIn(t *target, rows *column.Batch, row int) (key string) {
	for _, id := range t.Key {
		if at := t.Sources[f.source].ColumnOf(id); at >= 0 && !rows.Columns[at].Null(row) { // the committer refuses the others
			key += Text(f.types[at], rows.Columns[at].Value(f.types[at], row)) + "\x00"
		}
	}
	return key
}
