package pebbledb

import "time"

// When flushes, compactions or checkpoints fall behind, the subtask is slowed down by short pauses between batches. Each
// written byte adds to a delay, which grows with the backlog. Writes stop altogether only if that is not enough.

const (
	// From slowSublevels in L0 on writes are delayed, and from maxSublevels on they wait for compactions. A look-up asks
	// a filter in each sublevel.
	slowSublevels, maxSublevels = 12, 48
	// sublevelDelay is the delay of a byte, for the square of the sublevels in excess.
	sublevelDelay = 2 * time.Nanosecond
	// overLimitDelay is the delay of a byte when the disk has twice its limit: 5 MB a second.
	overLimitDelay = 200 * time.Nanosecond
	// maxPause bounds one pause, and maxDelay the sum of those that are due.
	maxPause, maxDelay = 15 * time.Millisecond, time.Second
	// minPause is the shortest pause that is worth a timer.
	minPause = time.Millisecond
)

// throttle is called by tasks before they write. It measures the backlog of compactions, and waits while that is too large.
func (d *database) throttle() {
	for wait := d.throttled != d.version.Load(); wait && d.failure() == nil; {
		d.throttled = d.version.Load()
		m := d.db.Metrics()
		d.setMemtables(int64(m.MemTable.Size + m.MemTable.ZombieSize))
		sublevels := int64(m.Levels[0].Sublevels) * min(m.Compact.NumInProgress, 1)
		d.sublevels.Store(sublevels)
		if wait = sublevels >= maxSublevels; wait {
			d.pause(maxPause, nil)
		}
	}
}

// byteDelay returns the current delay per written byte.
func (d *database) byteDelay() time.Duration {
	excess := time.Duration(max(d.sublevels.Load()-slowSublevels, 0))
	delay := excess * excess * sublevelDelay
	if d.incremental && d.wantsCheckpoint.Load() {
		over := float64(d.engine.used())/float64(d.engine.limit()) - 1
		delay = max(delay, time.Duration(min(over, 1)*float64(overLimitDelay)))
	}
	return delay
}

// charge notes that the subtask has written so many bytes.
func (d *database) charge(bytes int64) {
	d.delay = min(d.delay+time.Duration(bytes)*d.byteDelay(), maxDelay)
}

// pace takes the next pause, if one is due.
func (d *database) pace() {
	switch {
	case d.delay >= minPause && d.byteDelay() == 0:
		d.delay = 0
	case d.delay >= minPause:
		pause := min(d.delay, maxPause)
		d.pause(pause, nil)
		d.delay -= pause
	case d.buffered > 0 && d.flushing >= d.engine.bufferLimit()/2: // the next rotation would wait for a whole flush
		d.pause(maxPause, d.flushes[0].done)
	}
}

// idle reports whether all tasks are done. It gives them a moment.
func (d *database) idle() bool {
	return d.last == nil || d.last.finished() || d.pause(minPause, d.last.done)
}

// pause waits for so long, or until done is closed, which it reports. Any goroutine may call it.
func (d *database) pause(most time.Duration, done <-chan struct{}) bool {
	over := make(chan struct{})
	defer d.engine.Clock.AfterFunc(most, func() { close(over) }).Stop()
	select {
	case <-done:
		return true
	case <-over:
	case <-d.failed:
	}
	return false
}
