package tables

import (
	"bytes"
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
	files    map[int]*checkpoint.StateFiles // by subtask
	finders  map[statePart]state.RunFinder  // by subtask; nil for a state that cannot be searched
	previous map[statePart]state.RunFinder  // closed ones
	// groups are for the states without a finder: those of the heap, and those that are small or change much.
	groups  map[statePart]map[string][]byte
	size    int
	decoded int // size, with the groups that have been dropped
}

// statePart identifies one partition of a named state: that of a subtask or of a key group.
type statePart struct {
	state  string
	number int
}

func newOpenTable() *openTable {
	return &openTable{
		files: map[int]*checkpoint.StateFiles{}, finders: map[statePart]state.RunFinder{}, previous: map[statePart]state.RunFinder{},
		groups: map[statePart]map[string][]byte{},
	}
}

func (t *openTable) close() {
	for part, finder := range t.finders {
		t.previous[part] = finder
		if finder != nil {
			_ = finder.Close() // it has only read
		}
	}
	for _, f := range t.files {
		_ = f.Close() // likewise
	}
	clear(t.files)
	clear(t.finders)
	clear(t.groups)
	t.size = 0
}

func (t *openTable) retire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retired = true
	t.close()
}

// withShared calls read with the files that the lookups of a table share. Others wait meanwhile.
func (r *Reader) withShared(v *version, read func(t *openTable) error) error {
	r.mu.Lock()
	t := r.open[v.table]
	if t == nil {
		t = newOpenTable()
		r.open[v.table] = t
	}
	t.used = true
	r.mu.Unlock()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.location != v.Location+v.format { // openState checks the format
		t.close()
		t.location = v.Location + v.format
	}
	err := read(t)
	if t.retired || err != nil && !givesUp(err) { // a file may keep its error
		t.close()
	}
	return err
}

func (r *Reader) lookUp(v *version, keys [][]byte, send func(web.TableMessage) error) error {
	keys = slices.Clone(keys)
	matview.SortAsStored(keys)
	var rows []byte
	err := r.withShared(v, func(t *openTable) error {
		for _, key := range slices.CompactFunc(keys, bytes.Equal) {
			if value, err := r.find(t, v, matview.StoreState, key); err != nil {
				return err
			} else if value != nil {
				rows = matview.AppendStoredEntry(rows, key, value)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return send(web.TableMessage{Rows: rows})
}

// find is matview.Stored's Find.
func (r *Reader) find(t *openTable, v *version, name string, key []byte) (_ []byte, err error) {
	group := statePart{name, flow.KeyGroup(flow.HashBytes(key), v.vertex.MaxParallelism)}
	subtask := statePart{name, flow.SubtaskOf(group.number, v.vertex.Parallelism, v.vertex.MaxParallelism)}
	files := t.files[subtask.number]
	if files == nil {
		i := slices.IndexFunc(v.vertex.Subtasks, func(s checkpoint.SubtaskState) bool { return s.Index == subtask.number && s.File != "" })
		if i < 0 {
			return nil, nil
		}
		if files, err = r.openState(v, v.vertex.Subtasks[i]); err != nil {
			return nil, err
		}
		t.files[subtask.number] = files
	}
	finder, opened := t.finders[subtask]
	if !opened {
		finder, err = files.Finder(v.uid, name, t.previous[subtask])
		delete(t.previous, subtask)
		if err != nil {
			return nil, err
		}
		t.finders[subtask] = finder
	}
	if finder != nil {
		return finder.Find(matview.StoredKey(key))
	}
	if t.groups[group] == nil {
		err = t.decode(files, v.uid, group)
	}
	return t.groups[group][string(key)], err
}

func (t *openTable) decode(f *checkpoint.StateFiles, uid string, group statePart) error {
	if t.size > groupBytes {
		clear(t.groups)
		t.size = 0
	}
	entries := map[string][]byte{}
	t.groups[group] = entries
	inGroup := func(g int) bool { return g == group.number }
	return f.Entries(uid, group.state, inGroup, func(_ state.Section, body []byte, _ state.Hashes) error {
		return matview.EachStoredEntry(body, func(key, value []byte) error {
			size := 2*len(key) + len(value) + entryBytes
			entries[string(key)], t.size, t.decoded = value, t.size+size, t.decoded+size
			return nil
		})
	})
}
