package matview

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Position names the rows of a table at one checkpoint. Digest is the sum of those of the subtasks' logs. So a position of
// another table, or of a history that a restored backup has undone, is not taken for one of this log.
type Position struct {
	Checkpoint flow.CheckpointID
	Digest     uint64
}

func (p Position) String() string { return fmt.Sprintf("%d-%016x", int64(p.Checkpoint), p.Digest) }

// ParsePosition reads the result of Position.String.
func ParsePosition(text string) (Position, error) {
	before, after, _ := strings.Cut(text, "-")
	checkpoint, badCheckpoint := strconv.ParseInt(before, 10, 64)
	digest, badDigest := strconv.ParseUint(after, 16, 64)
	p := Position{flow.CheckpointID(checkpoint), digest}
	if badCheckpoint != nil || badDigest != nil || p.String() != text {
		return Position{}, fmt.Errorf("%.64q is not a position: give the weir_position of a PROGRESS row", text)
	}
	return p, nil
}

// ErrGap says that a log lacks some of the changes after a position.
var ErrGap = errors.New("the change log does not reach back to that position")

// LogReader reads the change log in one checkpoint.
type LogReader struct {
	// End is the position of that checkpoint.
	End     Position
	stored  Stored
	headers []logHeader // by subtask; nil without a log
	traces  []byte      // of all headers
}

// OpenLog returns the reader of a checkpoint. location tells it from others if it has no log, as those of release 0.4.
func OpenLog(s Stored, location string) (*LogReader, error) {
	r := &LogReader{End: Position{Checkpoint: s.Checkpoint}, stored: s, headers: make([]logHeader, s.Parallelism)}
	for i := range r.headers {
		page, err := s.page(logState, i, headerPage)
		if page == "" {
			r.End.Digest, r.headers = flow.HashString(location), nil
			return r, err
		}
		r.traces = append(r.traces, cutInts(page, r.headers[i].fields()...)...)
		r.End.Digest += uint64(r.headers[i].digest)
	}
	return r, nil
}

// ReadAfter visits the changes between a position and End. Those of one key are in order. It returns ErrGap before it visits any.
func (r *LogReader) ReadAfter(p Position, visit func(changes string) error) error {
	if p.Digest == r.End.Digest {
		return nil
	}
	starts, sum := make([]int64, len(r.headers)), uint64(0)
	for i := range r.headers {
		start, digest, err := r.seek(i, p.Checkpoint)
		if err != nil {
			return err
		}
		starts[i], sum = start, sum+uint64(digest)
	}
	if sum != p.Digest || r.headers == nil {
		return ErrGap
	}
	for i, start := range starts {
		for id := start; id < r.headers[i].next; id++ {
			page, err := r.stored.page(logState, i, id)
			if err == nil {
				err = visit(cutInts(page, new(logPage).fields()...))
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// seek returns the first page of a subtask that follows a checkpoint, and the digest before it. Most readers are close to
// the end, so it steps back by doubling distances before it bisects.
func (r *LogReader) seek(subtask int, after flow.CheckpointID) (id, digest int64, _ error) {
	h := r.headers[subtask]
	low, high, digest := h.first, h.next, h.digest
	for step := int64(1); low < high; step = min(2*step, high) {
		probe := max(high-step, (low+high)/2)
		page, err := r.stored.page(logState, subtask, probe)
		if err != nil {
			return 0, 0, err
		}
		var head logPage
		cutInts(page, head.fields()...)
		if head.since >= int64(after) {
			high, digest = probe, head.digest
		} else {
			low = probe + 1
		}
	}
	return high, digest, nil
}

// EachChange visits the packed rows of changes that a LogReader has returned.
func EachChange(changes []byte, visit func(op operators.Op, row string)) {
	for d := (rowdata.Decoder{Buf: changes}); len(d.Buf) > 0 && !d.Damaged; {
		before, after := readStoredRow(&d), readStoredRow(&d)
		emitChange(before, after, visit)
	}
}

// EachRow visits the packed rows of stored rows, as insertions.
func EachRow(rows []byte, visit func(op operators.Op, row string)) {
	for d := (rowdata.Decoder{Buf: rows}); len(d.Buf) > 0 && !d.Damaged; {
		emitChange(storedRow{}, readStoredRow(&d), visit)
	}
}

// emitChange emits what turns the row of a key into another. One without copies does not exist.
func emitChange(before, after storedRow, emit func(op operators.Op, row string)) {
	if before.copies > 0 && after.copies > 0 && before.row != after.row { // only with a primary key, where a row has one copy
		emit(operators.UpdateBefore, before.row)
		emit(operators.UpdateAfter, after.row)
	}
	for range after.copies - before.copies {
		emit(operators.Insert, after.row)
	}
	for range before.copies - after.copies {
		emit(operators.Delete, before.row)
	}
}
