package batch

import (
	"encoding/binary"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// traces follows traced records through an operator that stores its input in scratch space, and reads it back later.
//
// A traced record gets a number, its mark, under which held keeps the trace. Each stored record begins with its mark as
// a varint, which is 0 if the record is not traced. When a marked record is read back, its trace moves to read. The
// next result that the operator emits continues all traces in read (resume). If the group ends without another result,
// the traces end there (endGroup).
type traces struct {
	held     operators.Links[uint64, struct{}] // by mark
	last     uint64                            // the newest mark
	arriving uint64                            // the mark of the record that is about to be stored
	read     []flow.Trace                      // of the records that were read back since the last result
}

// Trace implements operators.Traceable.
func (t *traces) Trace(tracer *operators.Tracer, _ int, _ any, _ flow.Time) {
	t.last++
	t.arriving = t.last
	t.held.Keep(tracer, t.last, struct{}{}, "for the end of the input")
}

// takeMark returns the mark of the record that has just arrived.
func (t *traces) takeMark() (mark uint64) {
	mark, t.arriving = t.arriving, 0
	return mark
}

func (t *traces) appendMark(buf []byte) []byte { return binary.AppendUvarint(buf, t.takeMark()) }

// cutMark notes that a stored record is read back, and returns it without its mark.
func (t *traces) cutMark(record []byte) []byte {
	if record[0] == 0 {
		return record[1:]
	}
	mark, size := binary.Uvarint(record)
	t.noteRead(mark)
	return record[size:]
}

func (t *traces) noteRead(mark uint64) { t.read = append(t.read, t.held.Take(mark, nil)...) }

// resume calls emit. The records that it emits continue the traces of those that were read back since the last result.
func (t *traces) resume(what string, emit func()) {
	from := t.read
	t.read = nil
	t.held.Resume(from, what, "", emit)
}

// endGroup ends the traces of the records that were read after the last result of their group or partition.
func (t *traces) endGroup() {
	for i := range t.read {
		t.held.Resume(t.read[i:i+1], "no result", "", func() {})
	}
	t.read = nil
}
