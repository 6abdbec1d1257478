package tables

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/web"
)

// groupBytes bounds the key groups of one table that are kept decoded. An entry takes entryBytes beside its data.
const groupBytes, entryBytes = 128 << 20, 64

// openTable is the open files of one checkpoint of a table.
type openTable struct {
	used bool // since Run has looked; Reader.mu guards it

	mu       sync.Mutex // guards what follows, during a whole lookup
	retired  bool
	location string
	subtasks map[int]*openSubtask
	previous map[int]state.RunFinder // closed ones, by subtask
	// groups are for the subtasks without a finder: those of the heap, and those whose state is small or changes much.
	groups map[int]map[string][]byte
	size   int
}

type openSubtask struct {
	files  *checkpoint.StateFiles
	finder state.RunFinder
}

func (t *openTable) close() {
	for i, s := range t.subtasks {
		if t.previous[i] = s.finder; s.finder != nil {
			_ = s.finder.Close() // it has only read
		}
		_ = s.files.Close() // likewise
	}
	t.subtasks, t.groups, t.size = map[int]*openSubtask{}, map[int]map[string][]byte{}, 0
}

func (t *openTable) retire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retired = true
	t.close()
}

func (r *Reader) lookUp(_ context.Context, v *version, q web.TableQuery, send func(web.TableMessage) error) error {
	r.mu.Lock()
	t := r.open[v.table]
	if t == nil {
		t = &openTable{previous: map[int]state.RunFinder{}}
		r.open[v.table] = t
	}
	t.used = true
	r.mu.Unlock()
	keys := slices.Clone(q.Keys)
	slices.SortFunc(keys, bytes.Compare)
	rows, err := r.rowsOf(t, v, slices.CompactFunc(keys, bytes.Equal))
	if err != nil {
		return err
	}
	return send(web.TableMessage{Rows: rows})
}

func (r *Reader) rowsOf(t *openTable, v *version, keys [][]byte) (rows []byte, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.location != v.Location+v.format { // openState checks the format
		t.close()
		t.location = v.Location + v.format
	}
	if t.retired {
		defer t.close()
	}
	for _, key := range keys {
		value, err := r.find(t, v, key)
		if err != nil {
			t.close() // a file may keep its error
			return nil, err
		} else if value != nil {
			rows = matview.AppendStoredEntry(rows, key, value)
		}
	}
	return rows, nil
}

func (r *Reader) find(t *openTable, v *version, key []byte) (_ []byte, err error) {
	group := flow.KeyGroup(flow.HashBytes(key), v.vertex.MaxParallelism)
	index := flow.SubtaskOf(group, v.vertex.Parallelism, v.vertex.MaxParallelism)
	s := t.subtasks[index]
	if s == nil {
		i := slices.IndexFunc(v.vertex.Subtasks, func(s checkpoint.SubtaskState) bool { return s.Index == index && s.File != "" })
		if i < 0 {
			return nil, nil
		}
		s = &openSubtask{}
		if s.files, err = r.openState(v, v.vertex.Subtasks[i]); err != nil {
			return nil, err
		}
		t.subtasks[index] = s
		s.finder, err = s.files.Finder(v.uid, matview.StoreState, t.previous[index])
		if delete(t.previous, index); err != nil {
			return nil, err
		}
	}
	if s.finder != nil {
		return s.finder.Find(matview.StoredKey(key))
	}
	if t.groups[group] == nil {
		err = t.decode(s.files, v.uid, group)
	}
	return t.groups[group][string(key)], err
}

func (t *openTable) decode(f *checkpoint.StateFiles, uid string, group int) error {
	if t.size > groupBytes {
		t.groups, t.size = map[int]map[string][]byte{}, 0
	}
	entries := map[string][]byte{}
	t.groups[group] = entries
	inGroup := func(g int) bool { return g == group }
	return f.Entries(uid, matview.StoreState, inGroup, func(_ state.Section, body []byte, _ state.Hashes) error {
		return matview.EachStoredEntry(body, func(key, value []byte) error {
			entries[string(key)], t.size = value, t.size+2*len(key)+len(value)+entryBytes
			return nil
		})
	})
}
