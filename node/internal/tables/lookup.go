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
	of       [3]string                      // the location, the UID and the format
	files    map[int]*checkpoint.StateFiles // by subtask
	finders  map[statePart]state.RunFinder  // by subtask; nil for a state that cannot be searched
	previous map[statePart]state.RunFinder  // closed ones
	// groups are for the states without a finder: those of the heap, and those that are small or change much.
	groups  map[statePart]map[string][]byte
	size    int
	decoded int // size, with the groups that have been dropped

	last   searchedPart // sorted keys stay with one subtask for long
	nodes  matview.NodeCache
	recent [recentEntries]recentEntry // by the hashes of their keys
	key    []byte                     // scratch memory
	// uncached is how many of the next lookups bypass recent, because their batch would displace much of it.
	uncached int
}

// recentEntries of a table, each of up to recentBytes, are kept for the next lookups in the same checkpoint.
const recentEntries, recentBytes = 256, 1 << 10

// recentEntry is unused if its state is empty.
type recentEntry struct {
	state      string
	key, value []byte
}

func (e *recentEntry) is(state string, key []byte) bool {
	return e.state == state && bytes.Equal(e.key, key)
}

// statePart identifies one partition of a named state: that of a subtask or of a key group.
type statePart struct {
	state  string
	number int
}

// searchedPart is one state of one subtask. files is nil if the subtask has none, and finder if they cannot be searched.
type searchedPart struct {
	statePart
	files  *checkpoint.StateFiles
	finder state.RunFinder
}

// fewKeys are not worth announcing to a finder.
const fewKeys = 2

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
	for i := range t.recent {
		t.recent[i].state = ""
	}
	t.size, t.nodes, t.last = 0, matview.NodeCache{}, searchedPart{}
}

func (t *openTable) retire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retired = true
	t.close()
}

// withShared calls read with the files that the lookups of a table share. Others wait meanwhile.
func (r *Reader) withShared(v *version, read func(t *openTable) error) error {
	if host, ok := r.records.(Host); ok {
		host.NoteLookup()
	}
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
	if of := [...]string{v.Location, v.uid, v.format}; t.of != of { // openState checks the format
		t.close()
		t.of = of
	}
	err := read(t)
	if t.retired || err != nil && !givesUp(err) { // a file may keep its error
		t.close()
	}
	return err
}

// lookUp sends the rows of some keys. Other lookups get their turn after each part.
func (r *Reader) lookUp(v *version, keys [][]byte, send func(web.TableMessage) error) error {
	keys = slices.Clone(keys)
	matview.SortAsStored(keys)
	keys = slices.CompactFunc(keys, bytes.Equal)
	for rows := []byte(nil); ; rows = rows[:0] {
		err := r.withShared(v, func(t *openTable) error {
			for n := 0; len(keys) > 0 && len(rows) < smallRead.Bytes; n, keys = n+1, keys[1:] {
				if n%state.MaxExpected == 0 {
					if err := r.expect(t, v, keys); err != nil {
						return err
					}
				}
				if value, err := r.find(t, v, matview.StoreState, keys[0]); err != nil {
					return err
				} else if value != nil {
					rows = matview.AppendStoredEntry(rows, keys[0], value)
				}
			}
			return nil
		})
		if err == nil {
			err = send(web.TableMessage{Rows: rows})
		}
		if err != nil || len(keys) == 0 {
			return err
		}
	}
}

// find is matview.Stored's Find.
func (r *Reader) find(t *openTable, v *version, name string, key []byte) ([]byte, error) {
	hash := flow.HashBytes(key)
	if t.uncached > 0 {
		t.uncached--
		return r.findStored(t, v, name, key, hash)
	}
	e := &t.recent[hash%recentEntries]
	if e.is(name, key) {
		return e.value, nil
	}
	value, err := r.findStored(t, v, name, key, hash)
	if err == nil && value != nil && len(key)+len(value) <= recentBytes {
		*e = recentEntry{name, append(e.key[:0], key...), append(e.value[:0], value...)}
	}
	return value, err
}

// expect is matview.Stored's Expect.
func (r *Reader) expect(t *openTable, v *version, keys [][]byte) error {
	if len(keys) <= fewKeys {
		return nil
	}
	keys, t.uncached = keys[:min(len(keys), state.MaxExpected)], 0
	if len(keys) > recentEntries/4 {
		t.uncached = len(keys)
	}
	for _, key := range keys {
		hash := flow.HashBytes(key)
		if t.uncached == 0 && t.recent[hash%recentEntries].is(matview.StoreState, key) {
			continue
		}
		s, err := r.searched(t, v, matview.StoreState, hash)
		if err != nil {
			return err
		}
		if finder, ok := s.finder.(state.BatchFinder); ok {
			t.key = matview.AppendStoredKey(t.key[:0], hash, key)
			if err := finder.Expect(t.key); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Reader) findStored(t *openTable, v *version, name string, key []byte, hash uint64) ([]byte, error) {
	s, err := r.searched(t, v, name, hash)
	if err != nil || s.files == nil {
		return nil, err
	}
	if s.finder != nil {
		t.key = matview.AppendStoredKey(t.key[:0], hash, key)
		return s.finder.Find(t.key)
	}
	group := statePart{name, flow.KeyGroup(hash, v.vertex.MaxParallelism)}
	if t.groups[group] == nil {
		err = t.decode(s.files, v.uid, group)
	}
	return t.groups[group][string(key)], err
}

// searched opens the part of a state that has a hash. The result is valid until the next call.
func (r *Reader) searched(t *openTable, v *version, name string, hash uint64) (_ *searchedPart, err error) {
	groups := v.vertex.MaxParallelism
	subtask := statePart{name, flow.SubtaskOf(flow.KeyGroup(hash, groups), v.vertex.Parallelism, groups)}
	if t.last.statePart == subtask {
		return &t.last, nil
	}
	files := t.files[subtask.number]
	if files == nil {
		i := slices.IndexFunc(v.vertex.Subtasks, func(s checkpoint.SubtaskState) bool { return s.Index == subtask.number && s.File != "" })
		if i < 0 {
			return &searchedPart{}, nil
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
	t.last = searchedPart{subtask, files, finder}
	return &t.last, nil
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
