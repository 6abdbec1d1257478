package pebbledb

import (
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// task is work that runs in the background, after the task that was queued before it.
type task struct {
	done chan struct{}
	// For a task that flushes a buffer.
	table  *table
	buffer *buffer
}

func (t *task) finished() bool {
	select {
	case <-t.done:
		return true
	default:
		return false
	}
}

// after runs work when all queued tasks are done.
func (d *database) after(work func()) *task {
	before, t := d.last, &task{done: make(chan struct{})}
	d.last = t
	// It ends with its work, and the engine waits for the last task of each database.
	go func() {
		defer close(t.done)
		if before != nil {
			<-before.done
		}
		work()
	}()
	return t
}

// queue is after for work on the database. It is skipped if the database has failed, and fails it with its error.
func (d *database) queue(work func() error) *task {
	return d.after(func() {
		if d.failure() == nil {
			_ = d.fail(work()) // the next call of the subtask returns it
		}
	})
}

// await waits for t, which may be nil. Any goroutine may call it.
func (d *database) await(t *task) error {
	if t == nil || t.finished() {
		return d.failure()
	}
	d.hurryAdoptions()
	if !d.awaitProgress(t.done, d.failed) {
		return d.fail(fmt.Errorf("the disk of %s has stalled: no write has completed for %v", d.engine.Dir, d.engine.sizes.stall))
	}
	return d.failure()
}

// awaitProgress waits until one of two channels is closed. It gives up and returns false if the disk stops making progress.
func (d *database) awaitProgress(done, failed <-chan struct{}) bool {
	const ticks = 12 // counting them tolerates a process that was suspended
	tick := make(chan struct{}, 1)
	for idle, seen := 0, d.progress.Load(); idle < ticks; idle++ {
		alarm := d.engine.Clock.AfterFunc(d.engine.sizes.stall/ticks, func() { tick <- struct{}{} })
		select {
		case <-done:
			alarm.Stop()
			return true
		case <-failed:
			alarm.Stop()
			return true
		case <-tick:
		}
		if now := d.progress.Load(); now != seen {
			idle, seen = -1, now
		}
	}
	return false
}

// reap frees the buffers that have been flushed.
func (d *database) reap() {
	for len(d.flushes) > 0 && d.flushes[0].finished() && d.failure() == nil {
		f := d.flushes[0]
		d.flushes[0], d.flushes = nil, d.flushes[1:]
		f.table.flushing = slices.DeleteFunc(f.table.flushing, func(b *buffer) bool { return b == f.buffer })
		d.found.forget(f.table)
		d.direct.listing = nil
		d.flushing -= f.buffer.Size()
		f.buffer.Release()
		d.releasePending(f.buffer.pending)
	}
}

func (d *database) setMemtables(bytes int64) {
	d.engine.memtables.Add(bytes - d.memtables)
	d.memtables = bytes
}

// listener tells d what Pebble does in the background.
func (d *database) listener() *pebble.EventListener {
	l := d.files.listener()
	l.FlushEnd = func(pebble.FlushInfo) { d.memtableFlushes.Add(1); d.version.Add(1) }
	l.CompactionEnd = func(pebble.CompactionInfo) { d.sublevels.Store(0); d.version.Add(1) }
	l.TableIngested = func(pebble.TableIngestInfo) { d.version.Add(1) }
	return l
}

// listener has the events that concern files and errors.
func (f *files) listener() *pebble.EventListener {
	return &pebble.EventListener{
		BackgroundError: func(err error) { _ = f.fail(err) }, // the next call of the subtask returns it
		DataCorruption: func(info pebble.DataCorruptionInfo) {
			t := f.find(info.Path)
			if t == nil {
				t = &tableFile{path: info.Path}
			}
			_ = f.damaged(t, fmt.Errorf("%w: %s", errChecksum, info.Details.Error())) // the next call of the subtask returns it
		},
		TableCreated: func(info pebble.TableCreateInfo) {
			if isRestored(info.Path) {
				f.attached(uint64(info.FileNum), info.Path)
			}
		},
		TableDeleted: func(info pebble.TableDeleteInfo) { f.detached(uint64(info.FileNum)) },
	}
}
