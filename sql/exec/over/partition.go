package over

import (
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// partition is the state of one OVER partition.
type partition struct {
	waiting     rowstore.SortBuffer[rowdata.SortedRow] // the rows that have no result yet
	retracted   *retractions                           // retractions not yet applied to waiting.Recent; nil for none
	frame       []rowdata.SortedRow                    // the rows in the frame of the last result, if the frame is bounded
	accs        unsafe.Pointer                         `heap:"typed"` // the accumulators of that frame
	stacks      accum.TwoStacks                        // computes floating-point aggregates without subtracting
	results     []string                               // with OnEveryChange, the result for each row of frame; empty if it was not emitted
	history     *history                               // with OnEveryChange, replaces frame and results at the first change
	lastSortKey string                                 // with a bounded frame, the sort key of the last row emitted
	lastAccess  flow.Time
	round       uint64              // the last round that visited the partition: see opstate.VisitRounds
	rangeTimer  opstate.SingleTimer // the timer of expireRange
}

func (v *partition) empty() bool {
	return v.accs == nil && v.history == nil && v.waiting.Len()+len(v.frame) == 0
}

// pending returns the rows that have no result yet, read-only.
func (v *partition) pending() []rowdata.SortedRow { return v.retracted.applied(v.waiting.All()) }

// retract removes a waiting row. Retractions are collected until they amount to half of the rows.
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
		v.waiting.Sorted = 0
		v.retracted = nil
	}
}

func (o *overAggregate) codec() opstate.Codec[partition] {
	return opstate.Codec[partition]{
		Name: "over2:" + o.rows.Fingerprint() + o.aggs.Fingerprint(),
		Encode: func(buf []byte, v *partition) []byte {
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
