package disk

import (
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

func init() { state.RegisterFinder(false, openFinder) }

// finder implements state.BatchFinder. It keeps the indexes and filters that it has needed, so a lookup reads one page.
type finder struct {
	stored state.StoredRuns
	files  []*foundFile
	tree   tree
	// unread has the directory's list of runs for each partition of tree, and nil once the partition has these runs.
	unread  [][]byte
	lookups lookups
	cursor  cursor
}

// foundFile is a file with the runs that were needed of it, by their offsets. It passes from each checkpoint's finder to the next.
type foundFile struct {
	*segment
	runs map[int64]*run
}

func openFinder(s state.StoredRuns, previous state.RunFinder) (state.RunFinder, error) {
	f := &finder{stored: s}
	err := eachSpan(s, func(from, runs []byte) error {
		if len(f.unread) > 0 {
			f.tree.starts = append(f.tree.starts, abbreviate(from))
		}
		f.tree.partitions, f.unread = append(f.tree.partitions, &partition{span: span{from: from}}), append(f.unread, runs)
		return nil
	})
	if err != nil {
		return nil, err
	}
	known := map[string]*foundFile{}
	if old, ok := previous.(*finder); ok {
		for _, file := range old.files {
			known[file.name] = file
		}
	}
	for _, stored := range s.Files {
		file := known[stored.Name]
		if file == nil {
			file = &foundFile{inStore(stored), map[int64]*run{}}
		}
		file.reader, f.files = stored.Reader, append(f.files, file)
	}
	return f, nil
}

// Expect implements state.BatchFinder.
func (f *finder) Expect(key []byte) error {
	if len(f.unread) == 0 {
		return nil
	}
	if f.lookups.next > 0 || len(f.lookups.all) >= state.MaxExpected {
		f.lookups.reset()
	}
	err := f.load(f.tree.search(key))
	if err == nil {
		f.lookups.add(&f.tree, key)
	}
	return err
}

// Find implements state.RunFinder.
func (f *finder) Find(key []byte) ([]byte, error) {
	if len(f.unread) == 0 {
		return nil, nil
	}
	if err := f.load(f.tree.search(key)); err != nil {
		return nil, err
	}
	for l := f.lookups.take(&f.tree, key); l.run < len(l.partition.runs); l.aim() {
		switch v, err := f.cursor.get(l.partition.runs[l.run], l.page, key); {
		case err != nil || v != nil && v.Deleted():
			return nil, err
		case v != nil:
			return v.Value(), nil
		}
		l.run++
	}
	return nil, nil
}

// load gives a partition its runs.
func (f *finder) load(partition int) error {
	if f.unread[partition] == nil {
		return nil
	}
	extents, err := parseExtents(f.stored, f.unread[partition])
	if err != nil {
		return err
	}
	runs := make([]*run, len(extents))
	for i, e := range extents {
		if runs[i], err = f.files[e.File].run(e); err != nil {
			return err
		}
	}
	f.tree.partitions[partition].runs, f.unread[partition] = runs, nil
	return nil
}

func (f *foundFile) run(e packing.Extent) (_ *run, err error) {
	if r := f.runs[e.Data.Offset]; r != nil {
		return r, nil
	}
	index := make([]byte, e.Index.Size)
	if err := f.read(index, e.Index.Offset); err != nil {
		return nil, err
	}
	f.runs[e.Data.Offset], err = parseIndex(f.segment, e, index, true)
	return f.runs[e.Data.Offset], err
}

// Close implements state.RunFinder.
func (f *finder) Close() error { return nil }
