package pebbledb

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// storedTable reads a table in a checkpoint without a disk, for other backends and for tools.
type storedTable struct {
	directory
	files []state.RunFile
	reads *readCache
}

func openStored(s state.StoredRuns) (state.RunScanner, error) {
	dir, err := parseDirectory(s)
	return (&storedTable{dir, s.Files, new(readCache)}).scan, err
}

// open ingests the sstables with some of keys into a database in memory, which merges them; nil if there are none.
// Pebble reads them in place, and only on the caller's goroutine.
func (t *storedTable) open(fs *files, keys keyRange, cacheBytes int64) (*pebble.DB, error) {
	var wanted []slice
	for _, s := range t.within(keys) {
		file := s.inStore(t.files[s.file])
		if t.reads != nil {
			file.reader = cachedFile{t.reads, file.reader, s.file, s.offset + s.size}
		}
		fs.ref(file)
		wanted = append(wanted, slice{file, s.prefix, s.keys})
	}
	if len(wanted) == 0 {
		return nil, nil
	}
	o := newOptions(fs, defaultSizes)
	o.DisableAutomaticCompactions, o.DisableTableStats, o.EventListener = true, true, fs.listener()
	o.CacheSize, o.MemTableSize, o.Experimental.FileCacheShards = cacheBytes, 16<<10, 1
	db, err := pebble.Open(databaseDir, o)
	if err != nil {
		return nil, err
	}
	if err := ingestRestored(db, fs, wanted, nil); err != nil {
		defer db.Close() // it has written nothing
		return nil, t.explain(fs.fail(err))
	}
	return db, nil
}

// scan implements state.RunScanner.
func (t *storedTable) scan(from, to []byte, visit func(key, value []byte) error) error {
	keys, fs := keyRange{from, to}, newFiles(new(engine))
	db, err := t.open(fs, keys, 256<<10)
	if db == nil {
		return err
	}
	defer db.Close() // it has written nothing
	it, err := db.NewIter(nil)
	if err != nil {
		return err
	}
	defer it.Close() // scan has returned its error
	stopped, err := scan(it, t.layout, keys, nil, visit)
	return cmp.Or(stopped, t.explain(fs.fail(err)))
}

// explain marks damage as that of the checkpoint.
func (t *storedTable) explain(err error) error {
	if errors.Is(err, errChecksum) || pebble.IsCorruptionError(err) {
		return fmt.Errorf("%w: %w", state.ErrDamaged, err)
	}
	return err
}

const (
	// cachedBytes is how much is read from the checkpoint store at once. An sstable block is far too small for a request.
	cachedBytes = 256 << 10
	// cachedPieces is enough for the data and the index of an sstable in each level.
	cachedPieces = 32
)

// readCache has the pieces of checkpoint files that were read last, the latest first.
type readCache struct{ pieces []piece }

type piece struct {
	file int
	packing.Piece
}

// cachedFile reads one sstable, which ends at byte end of a file, through a readCache.
type cachedFile struct {
	cache *readCache
	from  io.ReaderAt
	file  int
	end   int64
}

// ReadAt implements io.ReaderAt.
func (f cachedFile) ReadAt(into []byte, offset int64) (int, error) {
	if len(into) >= cachedBytes {
		return f.from.ReadAt(into, offset)
	}
	c, part := f.cache, packing.Range{Offset: offset, Size: int64(len(into))}
	i := slices.IndexFunc(c.pieces, func(p piece) bool { return p.file == f.file && p.Has(part) })
	if i < 0 {
		p := piece{file: f.file}
		if err := p.Fetch(f.from, packing.Range{Offset: offset, Size: min(cachedBytes, f.end-offset)}); err != nil {
			return 0, err
		}
		c.pieces = append(c.pieces[:min(len(c.pieces), cachedPieces-1)], p)
		i = len(c.pieces) - 1
	}
	p := c.pieces[i]
	copy(c.pieces[1:i+1], c.pieces)
	c.pieces[0] = p
	return p.ReadAt(into, offset)
}

// SSTables visits the sstables that a state file of a checkpoint refers to, including those in older files. Each is a complete file
// in Pebble's format, and is visited once. Its keys begin with four bytes that identify the table.
func SSTables(f *state.SnapshotFile, visit func(content *io.SectionReader) error) error {
	seen := map[[2]int64]bool{}
	for _, stored := range f.SSTables() {
		dir, err := parseDirectory(stored)
		if err != nil {
			return err
		}
		for _, s := range dir.slices {
			if id := [2]int64{int64(s.file), s.offset}; !seen[id] {
				seen[id] = true
				if err := visit(io.NewSectionReader(stored.Files[s.file].Reader, s.offset, s.size)); err != nil {
					return err
				}
			}
		}
	}
	return nil
}
