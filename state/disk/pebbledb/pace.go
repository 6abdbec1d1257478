package pebbledb

import "time"

// When flushes, compactions or checkpoints fall behind, the subtask is slowed down by short pauses between batches. Each
// written byte adds to a delay, which grows with the backlog. Writes stop altogether only if that is not enough.

const (
	// From slowSublevels in L0 on writes are delayed, and from maxSublevels on they wait for compactions. A look-up asks
	// a filter in each sublevel.
	slowSublevels, maxSublevels = 12, 48
	// compactedSublevels is from how many on Pebble compacts L0.
	compactedSublevels = 4
	// blockShare is which part of the memory for state the blocks of further sublevels may take: see tooDeep.
	blockShare = 16
	// sublevelDelay is the delay of a byte, for the square of the sublevels in excess.
	sublevelDelay = 2 * time.Nanosecond
	// overLimitDelay is the delay of a byte when the disk has twice its limit: 5 MB a second.
	overLimitDelay = 200 * time.Nanosecond
	// maxPause bounds one pause, and maxDelay the sum of those that are due.
	maxPause, maxDelay = 15 * time.Millisecond, time.Second
	// minPause is the shortest pause that is worth a timer.
	minPause = time.Millisecond
)

// throttle is called by tasks before they write, and by drain. It measures the backlog of compactions, and waits while that is too large.
func (d *database) throttle() {
	for wait := d.throttled != d.version.Load(); wait && d.failure() == nil; {
		d.throttled = d.version.Load()
		m := d.db.Metrics()
		d.setMemtables(int64(m.MemTable.Size + m.MemTable.ZombieSize))
		sublevels := int64(m.Levels[0].Sublevels) * min(m.Compact.NumInProgress, 1)
		d.sublevels.Store(sublevels)
		if sublevels < compactedSublevels {
			d.widest = 0
		}
		wait = d.tooDeep(sublevels)
		d.stalled.Store(wait)
		if wait {
			d.pause(maxPause, nil)
		}
	}
}

// tooDeep reports whether L0 must not get another sublevel. A compaction or a scan holds one decompressed block of each, and
// a block is as large as its largest value.
func (d *database) tooDeep(sublevels int64) bool {
	return sublevels >= maxSublevels || sublevels*int64(d.widest) > d.engine.Memory()/blockShare/max(d.engine.databases.Load(), 1)
}

// byteDelay returns the current delay per written byte.
func (d *database) byteDelay() time.Duration {
	excess := time.Duration(max(d.sublevels.Load()-slowSublevels, 0))
	return max(excess*excess*sublevelDelay, d.limitDelay())
}

// limitDelay is the delay per written byte while the disk is above its limit, and a checkpoint is going to help.
func (f *files) limitDelay() time.Duration {
	if !f.incremental.Load() || !f.wantsCheckpoint.Load() {
		return 0
	}
	over := float64(f.engine.used())/float64(f.engine.limit()) - 1
	return time.Duration(min(max(over, 0), 1) * float64(overLimitDelay))
}

// paceCompaction is called before a compaction begins an sstable. It may fill the disk far faster than the subtask.
// It is not delayed while tasks wait for it, because the checkpoint is among them.
func (f *files) paceCompaction() {
	const weight = 8 // its sstables are up to so many times as large as sizes.file
	for waited := time.Duration(0); f.failure() == nil && !f.stalled.Load(); waited += maxPause {
		due := weight*time.Duration(f.engine.sizes.file)*f.limitDelay() - waited
		if due < minPause {
			return
		}
		f.pause(min(due, maxPause), nil)
	}
}

// charge notes that the subtask has written so many bytes.
func (d *database) charge(bytes int64) {
	d.delay = min(d.delay+time.Duration(bytes)*d.byteDelay(), maxDelay)
}

// pace takes the next pause, if one is due. A turn has only one, unless the delay has reached its bound.
func (d *database) pace() {
	switch {
	case d.delay >= minPause && d.byteDelay() == 0:
		d.delay = 0
	case d.paused && d.delay < maxDelay:
	case d.delay >= minPause:
		pause := min(d.delay, maxPause)
		d.pause(pause, nil)
		d.delay, d.paused = d.delay-pause, true
	case d.buffered > 0 && d.flushing >= d.engine.bufferLimit()/2: // soon a write would wait for a whole flush
		d.hurryAdoptions()
		d.pause(maxPause, d.flushes[0].done)
		d.paused = true
	}
}

// Paused implements state.PacedDisk.
func (d *database) Paused() (paused bool) {
	paused, d.paused = d.paused, false
	return paused
}

// pause waits for so long, or until done is closed. Any goroutine may call it.
func (f *files) pause(most time.Duration, done <-chan struct{}) {
	over := make(chan struct{})
	defer f.engine.Clock.AfterFunc(most, func() { close(over) }).Stop()
	select {
	case <-done:
	case <-over:
	case <-f.failed:
	}
}
