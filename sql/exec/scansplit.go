package exec

import (
	"math"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// scanSplit generates the watermarks of one split. Each split has its own: a partition that is read ahead of the others
// must not make their rows late.
//
// A watermark is emitted as the time of the batch that precedes it, which may be empty. So a batch is cut into pieces
// wherever the watermark advances by more than WatermarkInterval. With ScanSpec.Coalesce, such a watermark stays
// pending until the poll ends or a row arrives that it makes late, so most batches stay whole.
type scanSplit struct {
	connectors.SplitReader[column.Batch]
	reader    *scanReader
	highest   flow.Time // the largest watermark that a row has produced
	current   flow.Time // the watermark that decides which of the next rows are late
	pending   bool      // current has not been emitted yet; false between polls
	emittedAt flow.Time // when a watermark was last emitted, in processing time
}

// Poll implements connectors.SplitReader. After the rows, it emits a pending watermark, and the periodic one if that is
// due.
func (s *scanSplit) Poll(max int, emit func(b *column.Batch, t flow.Time)) (connectors.Status, flow.Time, error) {
	r := s.reader
	if r.limit > 0 && r.emitted >= r.limit {
		return connectors.SplitDone, flow.MaxTime, nil
	}
	if r.beforePoll != nil {
		r.beforePoll()
	}
	status, next, err := s.SplitReader.Poll(min(max, batchesPerPoll), func(b *column.Batch, _ flow.Time) {
		s.process(b, emit)
	})
	if err != nil || r.watermark == nil {
		return status, next, err
	}
	if s.pending {
		s.emitWithWatermark(nil, emit)
	}
	now := r.clock.Now()
	due := s.emittedAt.Add(WatermarkInterval)
	switch {
	case s.highest <= s.current || s.emittedAt == 0:
		if s.emittedAt == 0 {
			s.emittedAt = now
		}
	case now >= due:
		s.current, s.emittedAt = s.highest, now
		emit(&column.Batch{Columns: r.piece.Columns}, s.highest) // no rows, but the watermark
	case status == connectors.Idle:
		next = min(next, due)
	}
	return status, next, nil
}

// process computes a batch of the split, and emits the result.
func (s *scanSplit) process(b *column.Batch, emit func(b *column.Batch, t flow.Time)) {
	r := s.reader
	r.rowsRead += int64(b.RowCount())
	r.split, r.emit = s, emit
	r.guard.Run(b)
}

// emitInPieces emits rows of the current batch, with the watermarks between them.
func (s *scanSplit) emitInPieces(b *column.Batch, rows []int32, emit func(b *column.Batch, t flow.Time)) {
	r := s.reader
	marks, times := r.marks, &b.Columns[r.rowtime]
	coalesces := r.coalesce && times.Nulls == nil && len(rows) >= minCoalescedRows
	r.piece = *b
	if s.pending && !coalesces {
		s.emitWithWatermark(nil, emit)
	}
	from := 0                              // rows[:from] are emitted
	highestInBatch := int64(math.MinInt64) // of marks so far
	for k := 0; ; k++ {
		onTime := int64(math.MinInt64) // the earliest rowtime that the pending watermark does not affect
		if s.pending {                 // a row one millisecond after a watermark still touches the session that this closes
			onTime = rowdata.FromMillis(s.current.Add(2), r.unit)
		}
		k = nextAdvancingOrLate(marks.Ints, times.Ints, rows, k, highestInBatch, onTime)
		if k == len(rows) {
			break
		}
		i := rows[k]
		if times.Ints[i] < onTime {
			s.emitWithWatermark(rows[from:k], emit)
			from = k
		}
		if marks.Ints[i] <= highestInBatch || marks.Null(int(i)) {
			continue
		}
		highestInBatch = marks.Ints[i]
		s.highest = max(s.highest, flow.Time(rowdata.ToMillis(highestInBatch, r.unit))-r.delay)
		if s.highest-s.current <= WatermarkInterval {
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

// nextAdvancingOrLate returns the first index in rows, from k on, whose mark is above highest or whose time is before
// onTime. It returns len(rows) if there is none.
func nextAdvancingOrLate(marks, times []int64, rows []int32, k int, highest, onTime int64) int {
	for k < len(rows) && marks[rows[k]] <= highest && times[rows[k]] >= onTime {
		k++
	}
	return k
}
