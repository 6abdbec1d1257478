package exec

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// RowsText is rowdata.RowsText.
func RowsText(names []string, ts []types.Type) func(v any) string { return rowdata.RowsText(names, ts) }

// isWindowBound reports whether a type is that of window_start, window_end and window_time.
func isWindowBound(t types.Type) bool { return t.IsTimestamp() && t.NotNull && t.Precision == 3 }

// KeyText implements operators.KeyTexter. The bounds of a window are left out, so that a key stays the same from window to window.
func (r *Route) KeyText(v any) string {
	b := v.(*column.Batch)
	if r.Types == nil || r.Columns == nil || b.RowCount() == 0 {
		return ""
	}
	var values []string
	for _, at := range r.Columns {
		if t := r.Types[at]; !isWindowBound(t) {
			values = append(values, rowdata.ValueText(&b.Columns[at], t, int(rowdata.RowsOf(b)[0])))
		}
	}
	if values == nil && len(r.Columns) > 0 {
		return rowdata.ValueText(&b.Columns[r.Columns[0]], r.Types[r.Columns[0]], int(rowdata.RowsOf(b)[0]))
	}
	return preview.Cut(rowdata.TupleText(values), rowdata.MaxShownKey)
}

// heldRows has the traces of the rows of one input that an operator has stored and not yet emitted.
//
// A traced row travels in a batch of its own. An operator that stores it calls Out.HoldTrace with the columns that the
// result will repeat. Out looks for these values among the emitted rows, and resumes the trace with the first row that
// has them.
type heldRows struct {
	operators.Links[string, struct{}]
	form    rowdata.Form // of columns
	columns []int        // the columns of the result that identify a held row
	buf     []byte
	hashes  []uint64
}

// hashedColumns bounds the cost of each emitted row while traced rows are held.
const hashedColumns = 3

// hash returns a fast hash of each row, over the first integer and string columns among columns. The result is valid
// until the next call.
func (h *heldRows) hash(b *column.Batch, columns []int, rows []int32) []uint64 {
	h.hashes = rowdata.Resize(h.hashes, len(rows))
	hashes, hashed := h.hashes[:len(rows)], 0
	clear(hashes)
	for k, p := range h.form {
		if p == types.Floats || hashed == hashedColumns {
			continue
		}
		hashed++
		c, factor := &b.Columns[columns[k]], uint64(hashed)<<21|1 // an odd factor that differs by column
		if values := c.Ints; p == types.Ints && c.Nulls == nil {
			for n, i := range rows {
				hashes[n] += uint64(values[i]) * factor
			}
			continue
		}
		for n, i := range rows {
			switch {
			case c.Null(int(i)):
			case p == types.Ints:
				hashes[n] += uint64(c.Ints[i]) * factor
			default:
				hashes[n] += flow.HashString(c.Texts[i][max(0, len(c.Texts[i])-16):]) * factor // only the last 16 bytes
			}
		}
	}
	return hashes
}

// candidates appends the positions of those rows of an emitted batch whose hash may be that of a held row.
func (h *heldRows) candidates(positions []int, b *column.Batch) []int {
	if !h.Any() {
		return positions
	}
	for n, hash := range h.hash(b, h.columns, rowdata.RowsOf(b)) {
		if h.MayHave(hash) {
			positions = append(positions, n)
		}
	}
	return positions
}

// take removes and returns the traces of the held rows that row i of an emitted batch is the result of.
func (h *heldRows) take(b *column.Batch, i int32) []flow.Trace {
	if !h.Any() {
		return nil
	}
	h.buf = h.form.Append(h.buf[:0], b, h.columns, int(i))
	if !h.Has(unsafe.String(unsafe.SliceData(h.buf), len(h.buf))) {
		return nil
	}
	return h.Take(string(h.buf), nil)
}

// What a traced row waits for.
const (
	WaitsForWindow    = "for the end of its window"
	WaitsForWatermark = "for the watermark"
	WaitsForEnd       = "for the end of the input"
	WaitsForMatch     = "for a match"
)

// TracedRow returns the row of a traced batch that the trace follows if the rows part: the first that is no retraction, or else the
// first. b must have rows.
func TracedRow(b *column.Batch) int {
	rows := rowdata.RowsOf(b)
	return int(rows[max(0, slices.IndexFunc(rows, func(i int32) bool { return !b.Op(int(i)).Retracts() }))])
}

// HoldTrace suspends the trace of the TracedRow of v, which has arrived at the given input. The trace resumes with the
// first emitted row whose columns, from index first on, have the values of the given columns of v. waitsFor is one of
// the WaitsFor constants.
func (o *Out) HoldTrace(t *operators.Tracer, input int, v any, columns []int, first int, waitsFor string) {
	b := v.(*column.Batch)
	if b.RowCount() == 0 || first+len(columns) > len(o.Form) {
		return
	}
	t.IfHeld(func() {
		h := &o.held[input]
		h.form, h.columns = o.Form[first:first+len(columns)], rowdata.UpTo(first + len(columns))[first:]
		row := TracedRow(b)
		key := string(h.form.Append(nil, b, columns, row))
		h.KeepHashed(t, key, h.hash(b, columns, []int32{int32(row)})[0], struct{}{}, waitsFor)
	})
}

// Next is operators.Output.Next. It also finds the results of traced rows.
func (o *Out) Next() operators.Next[column.Batch] {
	next := o.Output.Next()
	return func(b *column.Batch, t flow.Time) {
		if o.held[0].Any() || o.held[1].Any() {
			o.emitTraced(b, t)
			return
		}
		next(b, t)
	}
}

// emitTraced emits a batch in pieces, so that each result of a traced row is alone.
func (o *Out) emitTraced(b *column.Batch, t flow.Time) {
	emit := func(from, to int) {
		if from < to {
			o.Emit(b.Cut(from, to).(*column.Batch), t)
		}
	}
	done := 0 // how many rows are emitted
	positions := o.held[0].candidates(make([]int, 0, 64), b)
	positions = o.held[1].candidates(positions, b)
	slices.Sort(positions)
	for _, k := range positions {
		if k < done {
			continue
		}
		var from []flow.Trace
		var by *heldRows
		for input := range o.held {
			if found := o.held[input].take(b, rowdata.RowsOf(b)[k]); found != nil {
				from, by = append(from, found...), &o.held[input]
			}
		}
		if by != nil && by.InExportedSpan() {
			// The batch continues another trace. In pieces, only the first on each channel would pass that on to a sink.
			by.Resume(from, "result", "", func() {})
		} else if by != nil {
			first, end := operators.TracedRows(b, k)
			first = max(first, done)
			emit(done, first)
			by.Resume(from, "result", "", func() { emit(first, end) })
			done = end
		}
	}
	if done == 0 {
		o.Emit(b, t)
		return
	}
	emit(done, b.RowCount())
}
