package actors

import (
	"sync"
	"time"
)

// Rates are what goes through a subtask in a second: the mean of the last minute, as Flink's meters have it.
type Rates struct {
	RecordsIn, RecordsOut, BytesIn, BytesOut float64
	// Read is the records of a source, before its chain drops or copies any.
	Read float64
}

// Rates are measured over rateNanos, between looks that are rateStep apart at least.
const (
	rateNanos = int64(time.Minute)
	rateStep  = int64(5 * time.Second)
	// recentStep is the shortest span that a rate says something about.
	recentStep = int64(2 * time.Second)
)

// rateMeter remembers totals of the last minute. Nothing is done for it per record: whoever reads a subtask's numbers feeds
// it. The zero value is ready.
type rateMeter struct {
	mu    sync.Mutex // guards all below
	looks []totals   // the oldest first; all but the first are younger than rateNanos
}

type totals struct {
	at                               int64 // nanoseconds
	in, out, bytesIn, bytesOut, read int64
}

// read takes the totals of now and returns the rates up to them: over the last minute, and over the last seconds.
func (m *rateMeter) read(now totals) (minute, recent Rates) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(m.looks) > 1 && now.at-m.looks[1].at >= rateNanos {
		m.looks = append(m.looks[:0], m.looks[1:]...)
	}
	n := len(m.looks)
	if n == 0 || now.at-m.looks[n-1].at >= rateStep {
		m.looks = append(m.looks, now)
	}
	if n == 0 {
		return Rates{}, Rates{}
	}
	near := m.looks[n-1]
	if n > 1 && now.at-near.at < recentStep {
		near = m.looks[n-2]
	}
	return between(m.looks[0], now), between(near, now)
}

// between are the rates from one look to another.
func between(from, now totals) Rates {
	seconds := float64(now.at-from.at) / float64(time.Second)
	if seconds <= 0 {
		return Rates{}
	}
	per := func(from, to int64) float64 { return max(0, float64(to-from)/seconds) }
	return Rates{per(from.in, now.in), per(from.out, now.out), per(from.bytesIn, now.bytesIn), per(from.bytesOut, now.bytesOut), per(from.read, now.read)}
}
