package observe

import (
	"slices"
	"sync/atomic"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/web"
)

// diskReadingLasts is for how many milliseconds a reading of a disk is used again.
const diskReadingLasts = flow.Time(1000)

// DiskWatch has the free space of a node's directories. Any goroutine may use it.
type DiskWatch struct {
	*proc.Scope
	// Announce tells the other nodes whether the disk of the data directory is full.
	Announce func(full bool)

	data, checkpoints diskMeter
	announced         atomic.Bool
}

// check starts the next readings, which log a full disk, and announces a change.
func (w *DiskWatch) check() {
	full := slices.ContainsFunc(w.Disks(), func(d web.Disk) bool { return d.Use == "data" && d.Full() })
	if w.announced.Swap(full) != full {
		w.Announce(full)
	}
}

// Disks implements web.DiskWatcher.
func (w *DiskWatch) Disks() (all []web.Disk) {
	for _, d := range []*web.Disk{
		w.data.read(w.Scope, "data", w.Set.DataDir), w.checkpoints.read(w.Scope, "checkpoint", w.Set.CheckpointDir),
	} {
		if d != nil {
			all = append(all, *d)
		}
	}
	return all
}

// diskMeter has the free space of one directory.
type diskMeter struct {
	last    atomic.Pointer[web.Disk]
	due     atomic.Int64
	reading atomic.Bool
}

// read returns the last reading, or nil, and starts the next one if it is due. A network file system may hang, so
// nobody waits for that.
func (m *diskMeter) read(p *proc.Scope, use, path string) *web.Disk {
	if now := p.Clock.Now(); int64(now) >= m.due.Load() && !filesystem.IsURL(path) && m.reading.CompareAndSwap(false, true) {
		m.due.Store(int64(now + diskReadingLasts))
		go func() { // ends when the file system answers
			defer m.reading.Store(false)
			available, total := diskSpace(path)
			if total == 0 {
				m.last.Store(nil)
				return
			}
			d := &web.Disk{Use: use, Path: path, Available: available, Total: total}
			if old := m.last.Swap(d); d.Full() && (old == nil || !old.Full()) && p.Ctx.Err() == nil {
				p.Log.Warn("a disk is full: free some space, or enlarge it", "directory", path, "use", use, "available", available)
			}
		}()
	}
	return m.last.Load()
}
