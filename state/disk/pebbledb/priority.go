package pebbledb

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// After a restore, remote look-ups and the download may compete for the processor, the network or the store. A row then costs a request
// now, and almost nothing once the download has ended. So a job with a backlog catches up soonest if a short download has priority.
//
// The engine measures the download's speed with and without look-ups in flight, and pauses batches until the download has made up for
// them. Look-ups that do not slow it down lose only the time of the measurement. A long download has no priority, because the job would
// fall behind for as long.

const (
	// shortDownload is the longest download that has priority. It bounds for how long a job that could keep up falls behind.
	shortDownload = time.Minute
	// toleratedLoss is the share of its speed that such a download may lose. Look-ups save about as much after it.
	toleratedLoss = 0.03
	// aloneShare is the least share of the time in which it runs alone, so that its speed is known.
	aloneShare = 0.1
	// firstResults is for how long no batch is paused, so that a restored job still answers at once.
	firstResults = 500 * time.Millisecond
	// maxYield bounds the pause of one batch. It exceeds the default target of buffer debloating, so that batches shrink until they
	// cost the download little. Until then, a barrier waits for one pause for each frame that is ahead of it.
	maxYield = 250 * time.Millisecond
	// speedWindow is the time over which speeds are averaged. It is short, because they change with the sizes of the sstables.
	speedWindow = 2 * time.Second
)

// transfer is the progress of downloads over some periods. Both sums decay over speedWindow.
type transfer struct{ bytes, nanos float64 }

// downloadMeter measures the downloads of an engine. Times are readings of Clock.Nanos.
type downloadMeter struct {
	fetched atomic.Int64 // bytes since the last call of advance

	// mu guards what follows.
	mu            sync.Mutex
	began, now    int64
	batches       int // of remote look-ups, which are in flight
	alone, beside transfer
}

// reset begins the measurement of a new download.
func (m *downloadMeter) reset(now int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fetched.Store(0)
	m.began, m.now, m.alone, m.beside = now, now, transfer{}, transfer{}
}

// addBatches notes that so many batches begin, or end if n is negative.
func (m *downloadMeter) addBatches(now int64, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance(now)
	m.batches += n
}

func (m *downloadMeter) advance(now int64) {
	passed := max(now-m.now, 0) // another subtask may have read the clock later
	m.now += passed
	keep := math.Exp(-float64(passed) / float64(speedWindow))
	m.alone = transfer{m.alone.bytes * keep, m.alone.nanos * keep}
	m.beside = transfer{m.beside.bytes * keep, m.beside.nanos * keep}
	current := &m.alone
	if m.batches > 0 {
		current = &m.beside
	}
	current.bytes += float64(m.fetched.Swap(0))
	current.nanos += float64(passed)
}

// yield is how long the next batch should wait while so many bytes remain to be downloaded.
func (m *downloadMeter) yield(now, remaining int64) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.advance(now)
	elapsed, all := float64(now-m.began), m.alone.nanos+m.beside.nanos
	if elapsed < float64(firstResults) {
		return 0
	}
	pause := aloneShare*all - m.alone.nanos
	if bytes := m.alone.bytes + m.beside.bytes; bytes > 0 {
		// speed is that of the download alone. Look-ups cannot raise it, so a higher average is the better estimate.
		speed := max(m.alone.bytes/max(m.alone.nanos, 1), bytes/all)
		if elapsed+float64(remaining)/speed > float64(shortDownload) {
			return 0
		}
		// lost is the time that look-ups have cost. After the pause, it is toleratedLoss of all time.
		lost := m.beside.nanos - m.beside.bytes/speed
		pause = max(pause, lost/toleratedLoss-all)
	}
	return time.Duration(min(max(pause, 0), float64(maxYield)))
}

// yieldToDownloads may pause before a batch of remote look-ups. Call the returned function when the batch ends. The pause is not part
// of RemoteWait, so buffer debloating answers it with smaller batches.
func (f *files) yieldToDownloads() (end func()) {
	e := f.engine
	f.mu.Lock()
	done := f.downloaded
	f.mu.Unlock()
	if done == nil || len(e.limiter.downloads) == 0 {
		return func() {}
	}
	if pause := e.downloadMeter.yield(e.Clock.Nanos(), e.queuedBytes()); pause >= minPause {
		f.pause(pause, done)
	}
	e.downloadMeter.addBatches(e.Clock.Nanos(), 1)
	return func() { e.downloadMeter.addBatches(e.Clock.Nanos(), -1) }
}

// queuedBytes is about how much the downloads in the background have yet to fetch. They skip what the disk has no room for.
func (e *engine) queuedBytes() (bytes int64) {
	for _, f := range e.limiter.list() {
		bytes += f.queuedBytes.Load()
	}
	return min(bytes, max(e.downloadRoom(), 0))
}
