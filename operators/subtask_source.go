package operators

import (
	"fmt"
	"math"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// SourceHead is the operator at the head of a source's chain. It has no inputs: the subtask polls it.
type SourceHead interface {
	Operator
	WatermarkOwner
	// Poll emits up to max records. It reports when to be called again (flow.MinTime: at once; flow.MaxTime: when woken or
	// given a split), and whether the input of this subtask has ended.
	Poll(max int) (next flow.Time, ended bool)
	// Assign adds splits; noMore says that these were the last.
	Assign(splits []connectors.Split, noMore bool) error
	// Wants reports whether the reader has nothing to read and could take a split.
	Wants() bool
	// NoneYet says that there is no split for this reader for now. A reader without any takes w as its watermark.
	NoneYet(w flow.Watermark)
	// Positions is where the splits stand, for checkpoint id.
	Positions(id flow.CheckpointID) Positions
	// Splits says how the splits being read stand, for people.
	Splits() []SplitView
	// Needs is what the reader waits for from the job's master.
	Needs() *ReaderNeeds
	// Read is how many records were emitted.
	Read() int64
}

// Positions are a source subtask's part of a checkpoint. They go into its manifest, not into the subtask's snapshot, so
// that the master can deal splits out anew.
type Positions struct {
	// Splits are those being read, as they stand.
	Splits []connectors.Split
	// Finished are the splits read to their end since the last completed checkpoint.
	Finished []string
}

// ErrorPolicy says what becomes of input that is no record.
type ErrorPolicy uint8

const (
	// Divert counts it and emits it on the rejects output.
	Divert ErrorPolicy = iota
	// FailJob fails the job.
	FailJob
)

// Source reads splits and gives their records times and watermarks. Output 0 has the records, output 1 the rejects.
type Source[T any] struct {
	Stateless
	waiting uncommitted // the changes that the reader has reported

	src      connectors.Source[T]
	strategy timeservice.WatermarkStrategy[T]
	policy   ErrorPolicy

	ctx       *Context
	out       Output[T]
	rejects   Output[connectors.Reject]
	flushes   []func() error // of the reader, for each checkpoint
	reader    connectors.Reader[T]
	watermark *timeservice.SplitWatermarks
	splits    []*sourceSplit[T]
	turn      int
	finished  []finishedSplit
	hears     connectors.Acknowledged // nil for nobody
	reported  []report                // for hears
	progress  map[string]func() connectors.Progress
	marks     map[string]*timeservice.SplitWatermark // of the open splits
	aligned   connectors.Aligned                     // nil for nobody
	group     string                                 // of aligned
	needs     ReaderNeeds
	noMore    bool
	emit      Next[T]
	watched   Next[T] // watch, made once
	current   *timeservice.SplitWatermark
	emitted   int
	bulk      bulk // nil if watermarks come between the records of a batch
	sampler   sampler[T]
	counter   RowCounter   // nil if each record is one row
	left      int          // rows that remain of the current split's turn; 0 between turns
	rowLimit  atomic.Int64 // connectors.ReaderContext.RowLimit

	direct, probed Next[T]                         // what emit is: probed while a probe times the chain
	infos          map[string]connectors.SplitInfo // of the open splits
	assigned       bool                            // Assign was called
	polling        *sourceSplit[T]                 // during its poll, and after a panic in it
	filling        int                             // records of a PollBatch that are being passed on
}

// RowCounter is implemented by a reader of Bundles, so that buffer debloating can measure its source in rows.
type RowCounter interface {
	// RowsRead is the number of rows read so far, including those that were filtered out.
	RowsRead() int64
}

type sourceSplit[T any] struct {
	id     string
	reader connectors.SplitReader[T]
	marks  *timeservice.SplitWatermark
	next   flow.Time // when to poll it again
	pace   pace
}

type finishedSplit struct {
	id string
	in flow.CheckpointID // first checkpoint that reported it; 0 for none yet
	// end is where it ended, for a reader that is Acknowledged.
	end []byte
}

// report is what was reported of the open splits for a checkpoint.
type report struct {
	id     flow.CheckpointID
	splits []connectors.Split
}

// maxReports bounds the reports that wait for their checkpoint to be complete. Only failing checkpoints make them many, and the
// newest matter then.
const maxReports = 16

// NewSource returns a source operator.
func NewSource[T any](src connectors.Source[T], strategy timeservice.WatermarkStrategy[T], policy ErrorPolicy) *Source[T] {
	return &Source[T]{src: src, strategy: strategy, policy: policy}
}

func (s *Source[T]) OwnsWatermarks() {}

func (s *Source[T]) Ports() ([]InputPort, []OutputPort) {
	return nil, []OutputPort{&s.out, &s.rejects}
}

func (s *Source[T]) Open(ctx *Context) error {
	s.ctx, s.progress = ctx, map[string]func() connectors.Progress{}
	s.watermark = timeservice.NewSplitWatermarks(s.strategy, ctx.RestoredWatermark, ctx.Clock.Now())
	s.marks = map[string]*timeservice.SplitWatermark{}
	s.sampler.open()
	s.watched = s.watch
	s.out.Next()
	next, rejects, strategy := s.out.next, s.rejects.Next(), s.strategy // traced records take another way: watchOne
	s.emit = func(v *T, t flow.Time) {
		if strategy.Timestamp != nil {
			t = strategy.Timestamp(v)
		}
		next(v, t)
		s.emitted++
		if w, ok := s.current.Record(unsafe.Pointer(v), t); ok {
			ctx.Task.EmitWatermark(flow.Watermark{Time: w})
		}
	}
	if strategy.Periodic() {
		s.bulk = s.out.bulk()
		if strategy.Timestamp == nil {
			s.emit = func(v *T, t flow.Time) { // the same, with less to ask
				next(v, t)
				s.emitted++
				s.current.Saw(t)
			}
		}
	}
	s.direct, s.probed, s.infos = s.emit, s.emitProbed, map[string]connectors.SplitInfo{}
	s.rowLimit.Store(int64(ctx.debloat.pollRows()))
	return ctx.connect(func() error { return s.openReader(ctx, rejects) })
}

func (s *Source[T]) openReader(ctx *Context, rejects Next[connectors.Reject]) (err error) {
	s.waiting.start(ctx, 0)
	s.reader, err = s.src.Reader(connectors.ReaderContext{
		Job: ctx.Job, UID: ctx.UID, Name: ctx.Name, Subtask: ctx.Subtask, Parallelism: ctx.Parallelism, Clock: ctx.Clock, Log: ctx.Log, Wake: ctx.Wake,
		Attempt: ctx.Attempt,
		Reject: func(r connectors.Reject) error {
			if s.policy == FailJob {
				return connectors.Permanent(fmt.Errorf("%s: line %d, byte %d: %s", r.Source, r.Line, r.Offset, r.Reason))
			}
			if ctx.Counters.Rejected.Add(1) == 1 {
				ctx.Counters.FirstReject.Store(&r)
				ctx.Log.Warn("malformed input was rejected: this is the first occurrence, later ones "+
					"are only counted", "operator", ctx.Name, "reject", r.String())
			}
			rejects(&r, ctx.Clock.Now())
			return nil
		},
		Measure:     func(split string, progress func() connectors.Progress) { s.progress[split] = progress },
		Acknowledge: func(a connectors.Acknowledged) { s.hears = a },
		Align:       func(group string, a connectors.Aligned) { s.group, s.aligned = group, a },
		Watermark:   s.watermarkOf,
		Describe:    func(split string, info connectors.SplitInfo) { s.infos[split] = info },
		RowLimit:    func() int { return int(s.rowLimit.Load()) },
		Pace:        s.waves,

		CheckpointInterval: ctx.CheckpointInterval,
		HoldWatermark:      s.watermark.Hold,

		BeforeCheckpoint: func(flush func() error) { s.flushes = append(s.flushes, flush) },

		RequestCheckpoint: s.needs.requestCheckpoint,
		HoldCheckpoint:    s.needs.holdCheckpoint,
		Await:             s.needs.await,

		Changed:  s.waiting.note,
		Retained: ctx.Counters.Delivery.noteRetained,
	})
	if a, ok := s.reader.(connectors.Acknowledged); ok && s.hears == nil {
		s.hears = a
	}
	s.counter, _ = s.reader.(RowCounter)
	return err
}

// wavesPerIdleness is the least number of waves within the idleness of a source. A split whose records only wait for the next
// wave must not turn idle, because they could be late then.
const wavesPerIdleness = 4

// waves are those of a reader that paces its input.
func (s *Source[T]) waves() (w connectors.Waves) {
	if s.ctx.Pace != nil {
		w = s.ctx.Pace()
	}
	if idleness := time.Duration(s.strategy.Idleness) * time.Millisecond; idleness > 0 {
		w.Period = min(w.Period, idleness/wavesPerIdleness)
	}
	return w
}

// emitProbed is emit by way of the output's current function.
func (s *Source[T]) emitProbed(v *T, t flow.Time) {
	t = s.strategy.Time(v, t)
	s.out.Emit(v, t)
	s.emitted++
	if w, ok := s.current.Record(unsafe.Pointer(v), t); ok {
		s.ctx.Task.EmitWatermark(flow.Watermark{Time: w})
	}
}

func (s *Source[T]) watermarkOf(split string) flow.Time {
	if m := s.marks[split]; m != nil {
		return m.Watermark()
	}
	return flow.MinTime
}

// Aligned is what the reader has given to ReaderContext.Align; a is nil if it has not called that.
func (s *Source[T]) Aligned() (group string, a connectors.Aligned) { return s.group, s.aligned }

func (s *Source[T]) Assign(splits []connectors.Split, noMore bool) error {
	now := s.ctx.Clock.Now()
	for _, split := range splits {
		r, err := s.reader.Open(split)
		if err != nil {
			return splitError(s.ctx.Name, split.ID, err)
		}
		s.marks[split.ID] = s.watermark.Open(split.Watermark, now)
		s.splits = append(s.splits, &sourceSplit[T]{id: split.ID, reader: r, marks: s.marks[split.ID], next: flow.MinTime})
	}
	s.noMore, s.assigned = noMore, true
	return nil
}

func (s *Source[T]) Wants() bool { return len(s.splits) == 0 && !s.noMore }

// NoneYet implements SourceHead.
func (s *Source[T]) NoneYet(w flow.Watermark) {
	s.watermark.Vacate(w)
	s.advance()
}

// Poll polls the split that has its turn. Buffer debloating may spread a turn of max records over several calls. The split keeps its
// turn meanwhile and the watermark waits, so that the order of records and watermarks does not depend on the measured rate.
func (s *Source[T]) Poll(max int) (next flow.Time, ended bool) {
	now := s.ctx.Clock.Now()
	if len(s.splits) == 0 {
		if s.noMore {
			return flow.MaxTime, true
		}
		next = s.watermark.CheckIdle(now)
		s.advance()
		return next, false
	}
	next = flow.MaxTime
	for range s.splits {
		if s.left == 0 {
			s.turn = (s.turn + 1) % len(s.splits)
		}
		split := s.splits[s.turn]
		if split.next > now {
			next = min(next, split.next)
			continue
		}
		if s.pollWithinLimit(split, max, now); s.left > 0 {
			return flow.MinTime, false
		}
		next = flow.MinTime
		break
	}
	s.keepPausedActive(now)
	s.keepWaitingActive(now)
	idle := s.watermark.CheckIdle(now)
	s.advance()
	if next != flow.MinTime {
		next = min(next, idle)
	}
	return next, false
}

// keepPausedActive counts a split that waits for slower ones as one that gives records, so that it does not turn idle.
func (s *Source[T]) keepPausedActive(now flow.Time) {
	if s.aligned == nil || s.strategy.Idleness <= 0 {
		return
	}
	for _, split := range s.splits {
		if s.aligned.Paused(split.id) {
			split.marks.Polled(1, now)
		}
	}
}

// pollWithinLimit polls a split for as much of its turn as buffer debloating allows, and sets left to the rest.
func (s *Source[T]) pollWithinLimit(split *sourceSplit[T], turn int, now flow.Time) {
	most, rowLimit := turn, math.MaxInt
	if limit := s.ctx.debloat.pollRows(); limit < turn || s.left > 0 {
		if s.left > 0 {
			turn = s.left
		}
		most = min(turn, limit)
		rowLimit = most
	}
	if s.rowLimit.Load() != int64(rowLimit) {
		s.rowLimit.Store(int64(rowLimit))
	}
	var before int64
	if s.counter != nil {
		before = s.counter.RowsRead()
	}
	status := s.poll(split, most, now)
	rows := s.emitted
	if s.counter != nil {
		rows = int(s.counter.RowsRead() - before)
	}
	s.ctx.debloat.processed(rows)
	if s.left = 0; status == connectors.More && rows >= most {
		s.left = max(0, turn-rows)
	}
}

func (s *Source[T]) poll(split *sourceSplit[T], max int, now flow.Time) connectors.Status {
	s.current, s.emitted, s.polling = split.marks, 0, split
	if s.emit = s.direct; s.out.probe.timed() {
		s.emit = s.probed
	}
	read := s.sampler.read
	max, watch := s.sampler.plan(s.ctx.Tracer, max, now)
	var (
		status connectors.Status
		next   flow.Time
		err    error
	)
	if batches, ok := split.reader.(connectors.BatchReader[T]); watch {
		status, next, err = split.reader.Poll(max, s.watched)
	} else if ok && s.bulk != nil {
		status, next, err = s.pollBatches(batches, max)
	} else {
		status, next, err = split.reader.Poll(max, s.emit)
	}
	if !watch {
		s.sampler.read += int64(s.emitted)
	}
	if s.polling = nil; s.sampler.read > read {
		s.out.probe.note()
	}
	split.marks.Polled(s.emitted, now)
	if err != nil {
		s.ctx.Fail(splitError(s.ctx.Name, split.id, err))
	}
	switch status {
	case connectors.More:
		split.next = flow.MinTime
	case connectors.Idle:
		split.next = next
	case connectors.SplitDone:
		s.close(split, now)
	}
	return status
}

// pollBatches is Poll by way of PollBatch.
func (s *Source[T]) pollBatches(r connectors.BatchReader[T], most int) (status connectors.Status, next flow.Time, err error) {
	for s.emitted < most {
		first, times := s.bulk.room()
		n := min(len(times), most-s.emitted)
		values, times := unsafe.Slice((*T)(first), n), times[:n]
		n, status, next, err = r.PollBatch(values, times)
		if stamp := s.strategy.Timestamp; stamp != nil {
			for i := range values[:n] {
				times[i] = stamp(&values[i])
			}
		}
		newest := flow.MinTime
		for _, t := range times[:n] {
			newest = max(newest, t)
		}
		s.current.Saw(newest)
		s.filling = n
		s.bulk.filled(n)
		s.filling = 0
		s.emitted += n
		if err != nil || status != connectors.More || n == 0 {
			break
		}
	}
	return status, next, err
}

func (s *Source[T]) close(split *sourceSplit[T], now flow.Time) {
	s.advance() // what the split's last records brought, before it is out of the reckoning
	s.watermark.Close(split.marks, now)
	ended := finishedSplit{id: split.id}
	if s.hears != nil {
		ended.end = split.reader.Position()
	}
	if err := split.reader.Close(); err != nil {
		s.ctx.Fail(splitError(s.ctx.Name, split.id, err))
	}
	delete(s.progress, split.id)
	delete(s.marks, split.id)
	delete(s.infos, split.id)
	s.finished = append(s.finished, ended)
	for i := range s.splits {
		if s.splits[i] == split {
			s.splits = append(s.splits[:i], s.splits[i+1:]...)
			break
		}
	}
	s.turn = 0
}

func (s *Source[T]) advance() {
	if w, changed := s.watermark.Advanced(); changed {
		s.ctx.Task.EmitWatermark(w)
	}
}

// Woken makes all splits due: the reader has said that there is something.
func (s *Source[T]) Woken() {
	for _, split := range s.splits {
		split.next = flow.MinTime
	}
}

func (s *Source[T]) Positions(id flow.CheckpointID) Positions {
	var p Positions
	s.needs.barrier(id)
	for _, split := range s.splits {
		p.Splits = append(p.Splits, connectors.Split{ID: split.id, State: split.reader.Position(), Watermark: split.marks.Watermark()})
	}
	for i := range s.finished {
		f := &s.finished[i]
		if f.in == 0 {
			f.in = id
		}
		p.Finished = append(p.Finished, f.id)
	}
	if s.hears != nil {
		s.report(id, p.Splits)
	}
	return p
}

// report remembers what a checkpoint has of the open splits, and of those that have ended since the last one.
func (s *Source[T]) report(id flow.CheckpointID, open []connectors.Split) {
	splits := open[:len(open):len(open)]
	for _, f := range s.finished {
		if f.in == id {
			splits = append(splits, connectors.Split{ID: f.id, State: f.end})
		}
	}
	if len(s.reported) == maxReports {
		s.reported = append(s.reported[:0], s.reported[1:]...)
	}
	s.reported = append(s.reported, report{id, splits})
}

// CheckpointCompleted forgets the finished splits that the completed checkpoint knows of, and tells a reader that wants to know.
func (s *Source[T]) CheckpointCompleted(id flow.CheckpointID) {
	s.needs.completed(id)
	s.waiting.settle(id, nil)
	for len(s.reported) > 0 && s.reported[0].id <= id {
		if s.reported[0].id == id {
			s.hears.Completed(id, s.reported[0].splits)
		}
		s.reported = s.reported[1:]
	}
	kept := s.finished[:0]
	for _, f := range s.finished {
		if f.in == 0 || f.in > id {
			kept = append(kept, f)
		}
	}
	s.finished = kept
}

func (s *Source[T]) Snapshot(_ *state.Snapshot, b flow.Barrier) error {
	s.waiting.cut(b.Checkpoint)
	for _, flush := range s.flushes {
		if err := flush(); err != nil {
			return err
		}
	}
	return nil
}

func (s *Source[T]) Close() error {
	if s.reader == nil {
		return nil
	}
	var first error
	for _, split := range s.splits {
		if err := split.reader.Close(); err != nil && first == nil {
			first = err
		}
	}
	if err := s.reader.Close(); err != nil && first == nil {
		first = err
	}
	return first
}
