package exec

import (
	"math"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// scanSplit wraps the reader of one split, and generates its watermarks. Each split has its own: a partition that is
// read ahead of the others must not make their rows late.
//
// All methods pass rows and watermarks to one function, emit(b, t), which emits the rows of b and then the watermark t.
// b may be empty, and t is flow.MinTime for no watermark. A watermark is emitted in two cases:
//
//   - between rows, when event time has advanced by more than WatermarkInterval. The batch is cut into pieces there.
//   - periodically, when it has advanced at all and WatermarkInterval of processing time has passed.
//
// With coalescing (ScanSpec.Coalesce), a watermark of the first kind is not emitted at once. It stays pending until the
// poll ends or a row arrives that it makes late. The same rows are late, but most batches stay whole.
type scanSplit struct {
	connectors.SplitReader[column.Batch]
	reader    *scanReader // has the compiled expressions and options, which all splits of the subtask share
	highest   flow.Time   // the largest watermark that a row has produced
	current   flow.Time   // the watermark that decides which of the next rows are late
	pending   bool        // current has not been emitted yet; false between polls
	emittedAt flow.Time   // the processing time of the last watermark; 0 before the first poll has ended
}

// Poll implements connectors.SplitReader. After the rows, it emits a pending watermark, and the periodic one if that is
// due.
func (s *scanSplit) Poll(max int, emit func(b *column.Batch, t flow.Time)) (connectors.Status, flow.Time, error) {
	r := s.reader
	if r.limit > 0 && r.emitted >= r.limit { // a LIMIT that was pushed into the scan is reached
		return connectors.SplitDone, flow.MaxTime, nil
	}
	if r.beforePoll != nil {
		r.beforePoll()
	}
	status, next, err := s.SplitReader.Poll(min(max, batchesPerPoll), func(b *column.Batch, _ flow.Time) {
		s.process(b, emit)
	})
	if err != nil || r.watermark == nil { // without a watermark expression, the scan generates none
		return status, next, err
	}
	if s.pending {
		s.emitWithWatermark(nil, emit)
	}
	now := r.clock.Now()
	due, alarm := nextPeriodic(s.emittedAt, r.waves)
	switch {
	case s.emittedAt == 0: // the first period begins
		s.emittedAt = now
	case s.highest <= s.current: // the watermark has not advanced
	case now >= due:
		s.current, s.emittedAt = s.highest, now
		emit(&column.Batch{Columns: r.piece.Columns}, s.highest) // no rows, but the watermark
	case status == connectors.Idle: // be polled again in time for the periodic watermark
		next = min(next, alarm)
	}
	return status, next, nil
}

// nextPeriodic returns from when a poll emits the periodic watermark, and when to poll for it if no rows come.
//
// A watermark between two waves costs as much as a wave. So the splits of a reader with waves all have their watermarks due at the
// same times, and the alarm lets the rows of the next wave go first, unless waves are far apart.
func nextPeriodic(emittedAt flow.Time, waves connectors.Waves) (due, alarm flow.Time) {
	due = emittedAt.Add(WatermarkInterval)
	period := flow.Duration(waves.Period)
	if period == 0 {
		return due, due
	}
	due = (due + WatermarkInterval/2) / WatermarkInterval * WatermarkInterval
	if period > WatermarkInterval/2 {
		return due, due
	}
	return due, waves.Next(due-1) + period
}

// process applies the scan's filters, projection and watermark expression to a batch of the split, and emits the
// result. The Guard of the reader does the work. If the scan generates watermarks, it calls back emitInPieces with the
// result.
func (s *scanSplit) process(b *column.Batch, emit func(b *column.Batch, t flow.Time)) {
	r := s.reader
	r.rowsRead += int64(b.RowCount())
	r.split, r.emit = s, emit
	r.guard.Run(b)
}

// emitInPieces emits rows of the current batch, with the watermarks between them. It skips ahead to each row that is
// late for the pending watermark, which must be emitted before that row, or that advances the watermark.
func (s *scanSplit) emitInPieces(b *column.Batch, rows []int32, emit func(b *column.Batch, t flow.Time)) {
	r := s.reader
	// marks has the watermark expression of each row, and times its event time. r.unit of their units are a millisecond.
	marks, times := r.rowWatermarks, &b.Columns[r.rowtime]
	coalesces := r.coalesce && times.Nulls == nil && len(rows) >= minCoalescedRows
	r.piece = *b // a view of b, whose Rows are set for each piece
	if s.pending && !coalesces {
		s.emitWithWatermark(nil, emit)
	}
	from := 0                              // rows[:from] are emitted
	highestInBatch := int64(math.MinInt64) // the largest value of marks so far
	for k := 0; ; k++ {
		// onTime is the earliest event time for which it makes no difference whether the pending watermark was emitted.
		// It is 2 ms after the watermark, because a row 1 ms after it could still extend a session that the watermark closes.
		onTime := int64(math.MinInt64)
		if s.pending {
			onTime = rowdata.FromMillis(s.current.Add(2), r.unit)
		}
		k = nextAdvancingOrLate(marks.Ints, times.Ints, rows, k, highestInBatch, onTime)
		if k == len(rows) {
			break
		}
		i := rows[k]
		if times.Ints[i] < onTime { // the row is late, so the pending watermark must precede it
			s.emitWithWatermark(rows[from:k], emit)
			from = k
		}
		if marks.Ints[i] <= highestInBatch || marks.Null(int(i)) {
			continue
		}
		highestInBatch = marks.Ints[i]
		s.highest = max(s.highest, flow.Time(rowdata.ToMillis(highestInBatch, r.unit))-r.delay)
		if s.highest-s.current <= WatermarkInterval { // a small advance is left to the periodic watermark
			continue
		}
		s.current, s.pending = s.highest, true
		if !coalesces {
			s.emitWithWatermark(rows[from:k+1], emit)
			from = k + 1
		}
	}
	if from < len(rows) {
		r.piece.Rows = rows[from:]
		emit(&r.piece, flow.MinTime)
	}
}

// emitWithWatermark emits some rows of the current batch, which may be none, and then the current watermark.
func (s *scanSplit) emitWithWatermark(rows []int32, emit func(b *column.Batch, t flow.Time)) {
	r := s.reader
	s.pending = false
	s.emittedAt = r.clock.Now()
	r.piece.Rows = rows
	if len(rows) == 0 {
		emit(&column.Batch{Columns: r.piece.Columns}, s.current)
		return
	}
	emit(&r.piece, s.current)
}

// nextAdvancingOrLate returns the first index in rows, from k on, whose watermark is above highest or whose event time
// is before onTime. It returns len(rows) if there is none.
func nextAdvancingOrLate(marks, times []int64, rows []int32, k int, highest, onTime int64) int {
	for k < len(rows) && marks[rows[k]] <= highest && times[rows[k]] >= onTime {
		k++
	}
	return k
}
