package over

import (
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// partition is the state of one OVER partition.
type partition struct {
	// waiting has the rows that have no result yet. waiting.Recent is the part of them that is a plain slice.
	waiting   rowstore.SortBuffer[rowdata.SortedRow]
	retracted *retractions // retractions not yet applied to waiting; nil for none

	frame []rowdata.SortedRow // the rows in the frame of the last result, if the frame is bounded
	// accs points to the accumulators of that frame, a struct whose type is built at run time. The tag lets heap
	// measurement follow the pointer.
	accs   unsafe.Pointer  `heap:"typed"`
	stacks accum.TwoStacks // computes floating-point aggregates without subtracting

	// The mode OnEveryChange keeps all rows with their emitted results, to correct those later. After decoding, the rows
	// are in frame, and results[i] belongs to frame[i]; it is empty if none was emitted. The first change moves both into
	// history, which supports inserts at any position.
	results []string
	history *history

	lastSortKey string    // with a bounded frame, the sort key of the last row emitted; rows up to it are late
	lastAccess  flow.Time // for the time to live
	// round numbers the watermark, or the step of one, for which the partition was last visited. Each waiting row has a
	// timer, and all but the first of a round are skipped.
	round      uint64
	rangeTimer opstate.SingleTimer // drops the partition when the watermark has passed its RANGE of time
}

func (v *partition) empty() bool {
	return v.accs == nil && v.history == nil && v.waiting.Len()+len(v.frame) == 0
}

// size returns the number of rows in the mode OnEveryChange.
func (v *partition) size() int {
	switch {
	case v.history == nil:
		return len(v.frame)
	case v.isPaged():
		return v.history.paged.count
	}
	return v.history.rows.Len()
}

func (v *partition) isPaged() bool { return v.history != nil && v.history.paged != nil }

// pending returns the rows that have no result yet, read-only.
func (v *partition) pending() []rowdata.SortedRow { return v.retracted.applied(v.waiting.All()) }

// retract removes a waiting row. Retractions are collected until they amount to half of the rows.
//
// Only the mode AtTheEnd retracts waiting rows. No watermark takes rows from it before the end, so all are in
// waiting.Recent, in the order of arrival. Positions there are therefore also those in waiting.All, which pending uses.
func (v *partition) retract(row string) {
	if v.retracted == nil {
		v.retracted = &retractions{}
	}
	v.retracted.add(row, len(v.waiting.Recent))
	if 2*v.retracted.n >= len(v.waiting.Recent) {
		v.applyRetractions()
	}
}

// applyRetractions removes the retracted rows from waiting.
func (v *partition) applyRetractions() {
	if v.retracted != nil {
		v.waiting.Recent = v.retracted.applied(v.waiting.Recent)
		v.waiting.Sorted = 0 // no prefix is known to be sorted any more
		v.retracted = nil
	}
}

// codec encodes a partition as its last access time, its waiting rows, its frame, lastSortKey, its results, and a byte
// that says whether accumulators follow. A paged one has its last access time, pagedMarker, its serial number and its pagedRows.
func (o *overAggregate) codec() opstate.Codec[partition] {
	return opstate.Codec[partition]{
		Name: "over2:" + o.rowForm.Fingerprint() + o.aggs.Fingerprint(),
		Encode: func(buf []byte, v *partition) []byte {
			if v.isPaged() {
				return appendPaged(append(rowdata.AppendInt(buf, int64(v.lastAccess)), pagedMarker), v.history)
			}
			frame, results := v.frame, v.results
			if v.history != nil {
				frame, results = v.history.flatten()
			}
			buf = rowdata.AppendSortedRows(rowdata.AppendSortedRows(rowdata.AppendInt(buf, int64(v.lastAccess)), v.pending()), frame)
			buf = rowdata.AppendInt(rowdata.AppendText(buf, v.lastSortKey), int64(len(results)))
			for _, r := range results {
				buf = rowdata.AppendText(buf, r)
			}
			if v.accs == nil {
				return append(buf, 0)
			}
			return o.aggs.Append(append(buf, 1), v.accs)
		},
		Decode: func(d *rowdata.Decoder, v *partition) {
			*v = partition{lastAccess: flow.Time(d.Int())}
			if len(d.Buf) > 0 && d.Buf[0] == pagedMarker && o.spec.Time == opspec.OnEveryChange {
				d.Buf = d.Buf[1:]
				v.history = &history{serial: d.Int(), paged: &pagedRows{count: int(d.Int()), indexed: d.Int() != 0, basis: d.Int()}}
				return
			}
			v.waiting.Recent = rowdata.ReadSortedRows(d)
			v.frame = rowdata.ReadSortedRows(d)
			v.lastSortKey = d.Text()
			for range d.Count() {
				v.results = append(v.results, d.Text())
			}
			if len(d.Buf) == 0 {
				d.Damaged = true
				return
			}
			hasAccs := d.Buf[0] != 0
			d.Buf = d.Buf[1:]
			if hasAccs {
				v.accs = o.aggs.Read(d)
			}
		},
	}
}

func appendPaged(buf []byte, h *history) []byte {
	var indexed int64
	if h.paged.indexed {
		indexed = 1
	}
	for _, n := range []int64{h.serial, int64(h.paged.count), indexed, h.paged.basis} {
		buf = rowdata.AppendInt(buf, n)
	}
	return buf
}
