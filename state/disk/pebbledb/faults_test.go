package pebbledb

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/weirstream/weir/state"
)

// onWrites is a file system in memory that calls hook before each creation of a file and each write.
func onWrites(hook func() error) vfs.FS {
	return errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpFileWrite {
			return hook()
		}
		return nil
	}))
}

// work writes through ingestion and through the memtable, takes checkpoints, and reads, until there is an error.
func work(t *testing.T, d *database) error {
	m := plain{}
	for round := range 1000 {
		err := errors.Join(tryFill(d, m, 0, round%3*100, round%3*100+200, string(rune('a'+round%26))), tryFill(d, m, 1, round, round+3, "b"))
		if err == nil {
			_, err = trySave(d, "checkpoint", []int{0, 1})
		}
		if err != nil {
			return err
		}
		if got, err := get(d, keyOf(0, 150)); err != nil {
			return err
		} else if got != m[string(keyOf(0, 150))] {
			t.Fatalf("round %d reads %q", round, got)
		}
	}
	return nil
}

// The disk fills up during an ingestion, a flush or a compaction. The subtask fails, and the process and the cleanup go on.
func TestFullDisk(t *testing.T) {
	for room := int64(0); room < 60; room += 5 {
		var writes atomic.Int64
		e := tiny(t, onWrites(func() error {
			if writes.Add(1) > room {
				return syscall.ENOSPC
			}
			return nil
		}), "/data/state")
		d := open(t, e)
		if err := work(t, d); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), "/data/state") {
			t.Errorf("with room for %d writes: %v", room, err)
		}
		if _, err := get(d, keyOf(0, 0)); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("a read after the failure: %v", err)
		}
	}
}

func TestStalledDisk(t *testing.T) {
	resume := make(chan struct{})
	defer close(resume)
	e := tiny(t, onWrites(func() error { <-resume; return nil }), "/data/state")
	e.sizes.stall = 24 * time.Millisecond
	t.Cleanup(func() { e.sizes.stall = time.Minute }) // before the engine is closed
	d := open(t, e)
	if err := work(t, d); err == nil || !strings.Contains(err.Error(), "the disk of /data/state has stalled") {
		t.Error(err)
	}
	must(t, d.Close()) // it does not wait for the disk
}

// A flipped bit in a table file is an error for reads and for checkpoints.
func TestDamagedTableFile(t *testing.T) {
	for name, use := range map[string]func(d *database) error{
		"get":  func(d *database) error { _, err := get(d, keyOf(0, 0)); return err },
		"scan": func(d *database) error { _, err := entriesOf(d.Scan, first, firstEnd); return err },
		"batch": func(d *database) error {
			d.ReadAhead(10, func(i int) []byte { return keyOf(0, i) })
			return d.Work()
		},
		"checkpoint": func(d *database) error { _, err := trySave(d, "1", []int{0}); return err },
	} {
		dir := t.TempDir()
		d := open(t, tiny(t, vfs.Default, dir))
		fill(t, d, plain{}, 0, 0, 500, "a")
		settle(t, d)
		defer d.engine.cache.Reserve(1 << 30)() // it evicts all blocks
		d.mu.Lock()
		for f := range d.all {
			flip(t, f.path, 20)
		}
		d.mu.Unlock()
		if err := use(d); err == nil || !strings.Contains(err.Error(), "is damaged: check the disk") || !strings.Contains(err.Error(), dir) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func flip(t *testing.T, path string, at int64) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	var b [1]byte
	_, err = f.ReadAt(b[:], at)
	must(t, err)
	b[0] ^= 4
	_, err = f.WriteAt(b[:], at)
	must(t, errors.Join(err, f.Close()))
}

// A damaged link fails the subtask. The next restore reads the store, which decides whether the checkpoint is damaged.
func TestDamagedLink(t *testing.T) {
	e, m := tiny(t, vfs.Default, t.TempDir()), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, 500, "a")
	settle(t, d)
	s := onDisk(t, save(t, d, "1", []int{0}))
	flip(t, s.files[0].Path, 20)
	d = open(t, e)
	err := d.Adopt(0, s.table(0), nil, nil)
	if err == nil {
		_, err = entriesOf(d.Scan, first, firstEnd)
	}
	if err == nil || !strings.Contains(err.Error(), s.files[0].Path+" is damaged") {
		t.Error(err)
	}
	d = open(t, e)
	must(t, d.Adopt(0, s.table(0), nil, nil))
	expect(t, d.Scan, m, first, firstEnd)
}

// Whichever byte of a checkpoint is flipped, a restore refuses it, and a reader gets the right entries or ErrDamaged.
func TestDamagedCheckpoint(t *testing.T) {
	e := tiny(t, vfs.NewMem(), "state")
	d := open(t, e)
	fill(t, d, plain{}, 0, 0, 40, "a")
	s := save(t, d, "1", []int{0})
	read := func() ([]string, error) {
		scan, err := openStored(s.table(0))
		must(t, err)
		return entriesOf(scanner(scan), nil, nil)
	}
	want, err := read()
	must(t, err)
	for at := len(s.data) - 1; at >= 0; at -= 1 + (len(s.data)-at)/16 { // the footer and the index closely
		bad := bytes.Clone(s.data)
		bad[at] ^= 0x10
		s.files[0].Reader = bytes.NewReader(bad)
		if got, err := read(); err == nil && !slices.Equal(got, want) || err != nil && !errors.Is(err, state.ErrDamaged) {
			t.Errorf("byte %d of %d: %d entries, %v", at, len(bad), len(got), err)
		}
		if err := open(t, e).Adopt(0, s.table(0), nil, nil); !errors.Is(err, state.ErrDamaged) {
			t.Errorf("byte %d of %d: restored: %v", at, len(bad), err)
		}
	}
}
