package kafka

import (
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

const (
	// driftLook is how often a partition that is ahead looks whether the others have come nearer: it may then read on by MaxDrift.
	driftLook flow.Time = 50
	// driftQuiet is for how long a partition that is not at its end may give nothing before the others stop to wait for it.
	driftQuiet = 10 * time.Second
)

// alignments are the groups of partitions of this process that are read side by side in event time. Each subtask has a source of its
// own, so that they must meet here. The engine tells of the partitions of other processes.
var alignments = struct {
	// Mutex guards groups, and what others see of a standing.
	sync.Mutex
	groups map[alignmentKey]*alignment
}{groups: map[alignmentKey]*alignment{}}

type alignmentKey struct {
	job  flow.JobID
	name string
}

// alignment is one group.
type alignment struct {
	key alignmentKey
	all map[*standing]bool
	// first is the earliest time that a partition began with: where those are taken to stand that have given nothing yet.
	first flow.Time
}

// standing is how far a partition is.
type standing struct {
	of     *alignment
	reader *alignedReader
	split  string
	time   flow.Time // largest time of its records, or its watermark; flow.MinTime before the first
	limit  flow.Time // beyond which it has to wait; as of the last look
	empty  int64     // since when it gives nothing, by the clock; 0 for not

	// What others see.
	shown flow.Time // time
	quiet bool      // nobody waits for it
}

// alignedReader is the partitions of one subtask: a connectors.Aligned.
type alignedReader struct {
	key       alignmentKey
	max       flow.Time // how far a partition may be ahead
	others    flow.Time // the slowest partition of other processes
	splits    map[string]*standing
	watermark func(split string) flow.Time // nil where the times of records count
}

func newAlignedReader[T any](c *SourceConfig[T], ctx connectors.ReaderContext) *alignedReader {
	r := &alignedReader{key: alignmentKey{ctx.Job, "step " + ctx.UID}, max: max(1, flow.Duration(c.MaxDrift)), others: flow.MaxTime, splits: map[string]*standing{}}
	if c.DriftGroup != "" {
		r.key.name = "group " + c.DriftGroup
	}
	if c.DriftByWatermark {
		r.watermark = ctx.Watermark
	}
	if ctx.Align != nil {
		ctx.Align(r.key.name, r)
	}
	return r
}

func (r *alignedReader) Slowest() flow.Time {
	slowest := flow.MaxTime
	for _, s := range r.splits {
		if !s.quiet {
			slowest = min(slowest, s.time)
		}
	}
	return slowest
}

func (r *alignedReader) Others(slowest flow.Time) { r.others = slowest }

func (r *alignedReader) Paused(split string) bool { return r.splits[split].ahead() }

// add adds a partition to the group.
func (r *alignedReader) add(split string) *standing {
	alignments.Lock()
	defer alignments.Unlock()
	a := alignments.groups[r.key]
	if a == nil {
		a = &alignment{key: r.key, all: map[*standing]bool{}, first: flow.MaxTime}
		alignments.groups[r.key] = a
	}
	s := &standing{of: a, reader: r, split: split, time: flow.MinTime, limit: flow.MaxTime, shown: flow.MinTime}
	a.all[s], r.splits[split] = true, s
	return s
}

func (s *standing) leave() {
	delete(s.reader.splits, s.split)
	alignments.Lock()
	defer alignments.Unlock()
	if delete(s.of.all, s); len(s.of.all) == 0 {
		delete(alignments.groups, s.of.key)
	}
}

// look tells the others how far the partition is, and finds out how far it may go. The one that is the least far never has to wait.
func (s *standing) look() {
	alignments.Lock()
	defer alignments.Unlock()
	if s.shown = s.time; s.time != flow.MinTime {
		s.of.first = min(s.of.first, s.time)
	}
	s.limit = s.reader.others.Add(s.reader.max)
	for other := range s.of.all {
		at := other.shown
		if at == flow.MinTime {
			at = s.of.first
		}
		if other != s && !other.quiet {
			s.limit = min(s.limit, at.Add(s.reader.max))
		}
	}
}

// ahead reports whether the partition has to wait for others.
func (s *standing) ahead() bool { return s != nil && s.time > s.limit }

// gave notes a record.
func (s *standing) gave(t flow.Time) {
	switch {
	case s == nil || t <= s.time:
	case s.time == flow.MinTime:
		s.time = t
		s.look()
	default:
		s.time = t
	}
}

// polled notes whether a poll gave something. ended says that there was nothing more to read.
func (s *standing) polled(some, ended bool, now int64) {
	switch {
	case some:
		s.empty = 0
	case s.empty == 0:
		s.empty = max(now, 1)
	}
	quiet := !some && (ended || time.Duration(now-s.empty) >= driftQuiet)
	if quiet != s.quiet {
		alignments.Lock()
		s.quiet = quiet
		alignments.Unlock()
	}
}

// begin is called before a Poll. wait says that the partition has nothing to give until then, as it is too far ahead.
func (r *splitReader[T]) begin() (until flow.Time, wait bool) {
	if r.standing == nil {
		return 0, false
	}
	r.polledFrom = r.state.next
	if watermark := r.reader.aligned.watermark; watermark != nil {
		r.standing.time = watermark(r.standing.split)
	}
	r.standing.look()
	wait = r.standing.ahead() && r.state.next < r.state.end
	r.reader.fetcher.hold(r.lane, wait)
	return r.reader.ctx.Clock.Now().Add(driftLook), wait
}

// end is called behind a Poll that has not failed.
func (r *splitReader[T]) end() error {
	if some := r.state.next > r.polledFrom; r.standing != nil && (some || !r.standing.ahead()) {
		r.standing.polled(some, !some && r.reader.fetcher.pending(r.lane, r.state) == 0, r.reader.ctx.Clock.Nanos())
	}
	if err := r.reader.dead.arrived(); err != nil {
		return err
	}
	r.reader.polled(r.state)
	return nil
}

// gave notes the time of a record that goes out.
func (r *splitReader[T]) gave(v *T, t flow.Time) {
	if r.standing == nil || r.reader.aligned.watermark != nil {
		return
	}
	if r.reader.config.EventTime != nil {
		t = r.reader.config.EventTime(v)
	}
	r.standing.gave(t)
}

// heldEnough is how many bytes of a partition that is too far ahead may wait before no more are fetched.
const heldEnough = 1 << 20

// hold leaves a partition that has to wait out of what may be waiting, since the others need room to come nearer.
func (f *fetcher) hold(l *lane, on bool) {
	f.mu.Lock()
	if on != l.held {
		l.held = on
		if on {
			f.waiting -= l.size
			f.room.Signal()
		} else {
			f.waiting += l.size
		}
	}
	pause := on && l.size >= heldEnough
	f.mu.Unlock()
	if pause == l.paused || f.client == nil {
		return
	}
	l.paused = pause
	if part := l.part.asSet(); pause {
		f.client.PauseFetchPartitions(part)
	} else {
		f.client.ResumeFetchPartitions(part)
	}
}
