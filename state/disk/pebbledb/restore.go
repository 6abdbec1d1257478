package pebbledb

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/weirstream/weir/internal/writebuf"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// Adopt implements state.SharingDisk. It ingests the sstables that overlap the range, with the range as their bounds. Entries outside
// stay in the files, invisible, until a compaction drops them. It reads only what is small, unless the store cannot be read later.
func (d *database) Adopt(number int, stored state.StoredRuns, from, to []byte) error {
	dir, err := parseDirectory(stored)
	if err = cmp.Or(d.failure(), err); err != nil {
		return err
	}
	t, keys := d.table(number), keyRange{from, to}
	wanted := dir.within(keys)
	if len(wanted) == 0 {
		return nil
	}
	// Two old subtasks have the same prefix in different tables if both inherited one table of timers.
	if t.buffer != nil || slices.ContainsFunc(dir.layout, func(p part) bool { return cmp.Or(d.owners[p.prefix], t) != t }) {
		return d.copyStored(t, stored, keys)
	}
	if err := d.open(); err != nil {
		return err
	}
	fetched, err := d.fetchAll(stored.Files, wanted)
	if err != nil {
		return d.fail(err)
	}
	for i, s := range wanted {
		d.restored.Add(&fetched[i].file.stored, stored.Files[s.file], packing.Extent{Data: packing.Range{Offset: s.offset, Size: s.size}})
	}
	d.setLayout(t, t.extendedBy(dir.layout, keys))
	t.inUse, t.floor, d.direct.listing = true, nil, nil
	ingest := func() error {
		d.listing = nil
		return ingestRestored(d.db, d.files, fetched, d.prepareProbes)
	}
	if d.remoteTables.Load() > 0 {
		d.adoptLater(t, fetched, ingest)
		return nil
	}
	t.last = d.queue(ingest)
	return d.await(t.last)
}

// extendedBy is the layout of t when it gets some keys of another table. They are greater than those that t has.
func (t *table) extendedBy(other layout, keys keyRange) (l layout) {
	if t.inUse {
		l = slices.DeleteFunc(slices.Clone(t.layout), func(p part) bool { return bytes.Compare(p.from, keys.from) >= 0 })
	}
	for p, some := range other.split(keys) {
		if len(l) == 0 {
			l = layout{{prefix: p}}
		} else if l[len(l)-1].prefix != p {
			l = append(l, part{bytes.Clone(some.from), p})
		}
	}
	return l
}

func (d *database) copyStored(t *table, stored state.StoredRuns, keys keyRange) error {
	scan, err := openStored(stored)
	if err != nil {
		return err
	}
	return scan(keys.from, keys.to, func(key, value []byte) error { return d.write(t, key, writebuf.Value, value) })
}

// restoredName begins the names of external files.
const restoredName = "restored-"

func isRestored(name string) bool { return strings.HasPrefix(path.Base(name), restoredName) }

// bounds is the range of s as the database has it.
func (s slice) bounds() (lower, upper []byte) { return s.keys.under(s.prefix) }

// firstLevel is how many of the first slices ascend without overlap. They are about one level of the database that wrote them.
func firstLevel(all []slice) (n int) {
	for n = 1; n < len(all); n++ {
		_, upper := all[n-1].bounds()
		if next, _ := all[n].bounds(); bytes.Compare(upper, next) > 0 {
			break
		}
	}
	return n
}

// ingestRestored ingests slices, the oldest first, and takes over their references. Each ingestion is newer than those before it.
// prepare is database.prepareProbes, or nil.
func ingestRestored(db *pebble.DB, f *files, all []slice, prepare func(rest []slice, n int) (int, error)) (err error) {
	for n := 0; len(all) > 0; all = all[n:] {
		if n = firstLevel(all); prepare != nil {
			if n, err = prepare(all, n); err != nil {
				return err
			}
		}
		var external []pebble.ExternalFile
		for _, s := range all[:n] {
			name := fmt.Sprint(restoredName, f.engine.lastFile.Add(1))
			f.name(name, s.file)
			f.unref(s.file)
			lower, upper := s.bounds()
			external = append(external, pebble.ExternalFile{
				Locator: restoredFiles, ObjName: name, Size: uint64(s.file.size), StartKey: lower, EndKey: upper, HasPointKey: true,
			})
		}
		if _, err := db.IngestExternalFiles(context.Background(), external); err != nil {
			return err
		}
	}
	return nil
}

// fetchAll makes the sstables of wanted readable: by a link, by a download, or where they lie. Each has one reference.
func (d *database) fetchAll(from []state.RunFile, wanted []storedSlice) (fetched []slice, err error) {
	var size int64 // of those that cannot be linked
	for _, s := range wanted {
		t := d.link(from[s.file].Path, s)
		if t == nil {
			t, size = d.remoteTable(from[s.file], s), size+s.size
		}
		fetched = append(fetched, slice{t, s.prefix, s.keys})
	}
	small := d.eager+size <= d.engine.Memory()/d.engine.sizes.eagerShare
	if small {
		d.eager += size
	}
	eager := d.engine.EagerRestore && d.engine.hasRoomFor(size)
	var now []int
	needed := make([]bool, len(fetched)) // even if the disk has no room
	for i, s := range fetched {
		if !s.file.remote.Load() {
			continue
		}
		at := d.sourceOf(s.file)
		_, suspect := d.engine.suspects.Load(at)
		suspect = suspect || slices.Contains(d.store.Suspects, at.run())
		needed[i] = small || suspect || d.store.Open == nil || from[wanted[i].file].Copied
		if needed[i] || eager {
			now = append(now, i)
		}
	}
	err = together(len(now), parallelDownloads, func(i int) error {
		s := wanted[now[i]]
		if !needed[now[i]] && !d.engine.hasRoomFor(s.size) { // other subtasks have taken it meanwhile
			return nil
		}
		return d.fail(d.downloadNow(fetched[now[i]].file, from[s.file], s.offset))
	})
	var later []*tableFile
	for i, s := range fetched {
		if !needed[i] && s.file.remote.Load() {
			later = append(later, s.file)
		}
	}
	if err == nil && len(later) > 0 {
		d.downloadLater(later)
	}
	return fetched, err
}

// link makes a hard link to the checkpoint file at origin, which keeps the sstable when the checkpoint is deleted. It returns nil if
// the file is on another file system, or was damaged before.
func (d *database) link(origin string, s storedSlice) *tableFile {
	if _, suspect := d.engine.suspects.Load(origin); suspect || origin == "" {
		return nil
	}
	t := d.newTable()
	t.origin, t.offset, t.size, t.sum = origin, s.offset, s.size, s.sum
	if d.engine.FS.Link(origin, t.path) != nil {
		return nil
	}
	d.ref(t)
	return t
}

// remoteTable returns the sstable of s without a local copy.
func (d *database) remoteTable(from state.RunFile, s storedSlice) *tableFile {
	t := d.newTable()
	if t.size, t.sum = s.size, s.sum; d.store.Open != nil {
		t.sources, t.confirmed = []source{{from.Name, from.Shared.Name, s.offset}}, true
	}
	d.setRemote(t)
	d.ref(t)
	return t
}

// downloadNow copies an sstable that begins at an offset of a file of the restore, and checks it. It does not try again: the
// restore does.
func (d *database) downloadNow(t *tableFile, from state.RunFile, start int64) error {
	t.moving.Lock()
	defer t.moving.Unlock()
	err := d.download(t, func(_ *tableFile, buf []byte, offset int64) error {
		select {
		case <-d.store.Stopped:
			return errEnded
		default:
		}
		if n, err := from.Reader.ReadAt(buf, start+offset); n < len(buf) {
			return fmt.Errorf("read %d bytes at byte %d of %s: %w", len(buf), start+offset, from.Name, err)
		}
		return nil
	})
	if errors.Is(err, errChecksum) {
		return fmt.Errorf("%s: %w: the checksum of the sstable at byte %d does not match", from.Name, state.ErrDamaged, start)
	}
	return err
}

// inStore is the sstable of s, read where the checkpoint store has it.
func (s *storedSlice) inStore(f state.RunFile) *tableFile {
	return &tableFile{path: f.Name, reader: f.Reader, offset: s.offset, size: s.size, sum: s.sum}
}
