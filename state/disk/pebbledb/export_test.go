package pebbledb

import (
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/timeservice"
)

// tinySizes are so small that a few hundred entries need many blocks, files and levels.
var tinySizes = sizes{
	block: 128, file: 2 << 10, baseLevel: 4 << 10, stripe: 2 << 10, ingest: 512, rows: 1 << 10, lookupsPerFlush: 4,
	minBuffers: 2 << 10, maxBuffers: 2 << 10, minMemtable: 16 << 10, maxMemtable: 16 << 10, stall: time.Minute,
	request: 1 << 10, eagerShare: 4096, retry: time.Millisecond, downloadDelay: 5 * time.Millisecond, earlyCheckpoint: 4 << 10,
}

// Tiny returns an engine with tinySizes in a directory of fs. When the test ends, all disks must be closed, and the engine must
// have given back its files and its memory.
func Tiny(t testing.TB, fs vfs.FS, dir string) disk.Engine { return tiny(t, fs, dir) }

// TinyWithin is Tiny with a limit of the disk in bytes.
func TinyWithin(t testing.TB, fs vfs.FS, dir string, limit int64) disk.Engine {
	e := tiny(t, fs, dir)
	e.DiskLimit = func() int64 { return limit }
	return e
}

func tiny(t testing.TB, fs vfs.FS, dir string) *engine {
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	memory := func() int64 { return disk.MinBudget }
	e := newEngine(disk.Resources{Dir: dir, Memory: memory, Budget: state.NewBudget(0), Clock: timeservice.Wall{}}, fs, tinySizes)
	t.Cleanup(func() {
		e.Close()
		left, _ := fs.List(dir)
		if !t.Failed() && (len(left) > 0 || e.Budget.Used() != 0 || e.databases.Load() != 0 || e.used()+e.indexes.Load() != 0) {
			t.Errorf("left are %d databases, %d bytes of the budget, and the files %q", e.databases.Load(), e.Budget.Used(), left)
		}
	})
	return e
}
