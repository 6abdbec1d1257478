package pebbledb

import (
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	testwait "github.com/weirstream/weir/internal/testing/wait"
)

// simulateDownload runs batches of look-ups beside a download that takes so long by itself. While a batch is in flight, the download
// keeps that share of its speed. It returns the download's duration, and for how much of it batches were in flight.
func simulateDownload(alone time.Duration, share float64) (took, lookups time.Duration) {
	const batch = 20 * time.Millisecond
	var m downloadMeter
	m.reset(0)
	remaining := int64(alone) // a byte in each nanosecond
	pass := func(d time.Duration, speed float64) {
		bytes := int64(float64(d) * speed)
		m.fetched.Add(bytes)
		remaining, took = remaining-bytes, took+d
	}
	for remaining > 0 && took < 10*alone {
		pass(m.yield(int64(took), remaining), 1)
		m.addBatches(int64(took), 1)
		pass(batch, share)
		m.addBatches(int64(took), -1)
		lookups += batch
	}
	return took, lookups
}

func TestPriorityOfDownloads(t *testing.T) {
	for _, c := range []struct {
		name                   string
		alone                  time.Duration
		share                  float64
		mostTime, leastLookups float64 // as shares of alone
	}{
		{"look-ups compete", 20 * time.Second, 0.4, 1.08, 0.02},
		{"look-ups stop the download", 20 * time.Second, 0, 1.12, 0.02},
		{"look-ups cost it nothing", 20 * time.Second, 1, 1.01, 0.85},
		{"the download is long", 10 * shortDownload, 0.5, 2.01, 1.99},
	} {
		took, lookups := simulateDownload(c.alone, c.share)
		if took.Seconds() > c.mostTime*c.alone.Seconds() || lookups.Seconds() < c.leastLookups*c.alone.Seconds() {
			t.Errorf("%s: a download of %v takes %v, with look-ups for %v", c.name, c.alone, took, lookups)
		}
	}
}

func TestFirstResultsDoNotYield(t *testing.T) {
	var m downloadMeter
	m.reset(0)
	m.addBatches(0, 1)
	m.fetched.Add(1 << 20)
	m.addBatches(int64(firstResults/2), -1)
	if pause := m.yield(int64(firstResults/2), 1<<20); pause != 0 {
		t.Errorf("an early batch waits for %v", pause)
	}
	m.addBatches(int64(firstResults/2), 1)
	m.addBatches(int64(firstResults), -1)
	if pause := m.yield(int64(firstResults), 1<<20); pause == 0 {
		t.Error("a later batch does not wait, although the download has never run alone")
	}
}

// Downloads that make no progress delay a batch by one pause, which does not count as a wait for the store.
func TestBatchYieldsToDownloads(t *testing.T) {
	store, s, m := stored(t, 5000)
	e := lazy(t, vfs.NewMem(), "state")
	e.sizes.downloadDelay = 0
	for range parallelDownloads { // as if other subtasks were downloading
		e.limiter.downloads <- struct{}{}
	}
	release := sync.OnceFunc(func() {
		for range parallelDownloads {
			<-e.limiter.downloads
		}
	})
	defer release()
	d := open(t, e)
	d.ReadFrom(store.Remote(nil))
	must(t, d.Adopt(0, s.table(0), nil, nil))

	d.measure()
	testwait.Until(t, "the downloads wait for their turn", func() bool { return d.downloadsSoon(d.adoptions[0].slices[0].file) })
	if queued := e.queuedBytes(); queued == 0 || queued != d.RemoteBytes(0) {
		t.Errorf("%d bytes are queued, and %d are remote", queued, d.RemoteBytes(0))
	}

	// They were fast by themselves, and have then stood still beside look-ups.
	now, meter := e.Clock.Nanos(), &e.downloadMeter
	meter.reset(now - int64(2*time.Second))
	meter.fetched.Add(1 << 30)
	meter.addBatches(now-int64(time.Second), 1)
	meter.addBatches(now, -1)

	d.ReadAhead(10, func(i int) []byte { return keyOf(0, i*199) })
	if paused := time.Duration(e.Clock.Nanos() - now - d.RemoteWait()); paused < maxYield {
		t.Errorf("the batch has paused for %v", paused)
	}
	for i := range 10 {
		expectKey(t, d, m, i*199)
	}
	release()
	testwait.Until(t, "all is downloaded", func() bool { return d.remoteTables.Load() == 0 && e.queuedBytes() == 0 })
}
