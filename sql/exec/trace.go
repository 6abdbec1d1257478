package exec

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// A traced row travels in a batch of its own. An operator that holds it for later says which of its columns the result will have. The
// operator's Out finds that result among the rows that leave, and the trace goes on with it.

// Limits of what a trace shows: rows of a batch, and bytes of a value and of a key.
const (
	shownRows  = 4
	shownValue = 4 << 10
	shownKey   = 128
)

// RowsText shows batches of these columns to people, a line of JSON for each row: operators.Step.Text.
func RowsText(names []string, ts []types.Type) func(v any) string {
	quoted := make([]string, len(names))
	for k, name := range names {
		quoted[k] = preview.JSON(name, shownValue)
	}
	return func(v any) string {
		b, ok := v.(*column.Batch)
		if !ok || len(b.Columns) < len(ts) {
			return preview.JSON(v, shownValue)
		}
		var lines []string
		for _, i := range rowsOf(b) {
			if len(lines) == shownRows {
				lines = append(lines, fmt.Sprintf("… %d rows in all", b.RowCount()))
				break
			}
			var fields []string
			if op := b.Op(int(i)); op != operators.Insert {
				fields = append(fields, `"op":"`+op.String()+`"`)
			}
			for k, t := range ts {
				fields = append(fields, quoted[k]+":"+valueText(&b.Columns[k], t, int(i)))
			}
			lines = append(lines, "{"+strings.Join(fields, ",")+"}")
		}
		return strings.Join(lines, "\n")
	}
}

// valueText is a value as JSON.
func valueText(c *column.Column, t types.Type, i int) string {
	if i >= len(c.Ints)+len(c.Floats)+len(c.Texts) || c.Null(i) { // a column that nobody reads may be left empty
		return "null"
	}
	text := types.Text(t, c.Value(t, i), time.UTC)
	if t.IsNumber() && json.Valid([]byte(text)) { // not NaN or Infinity
		return text
	}
	return preview.JSON(preview.Cut(text, shownValue), 8*shownValue)
}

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
			values = append(values, valueText(&b.Columns[at], t, int(rowsOf(b)[0])))
		}
	}
	if values == nil && len(r.Columns) > 0 {
		return valueText(&b.Columns[r.Columns[0]], r.Types[r.Columns[0]], int(rowsOf(b)[0]))
	}
	return preview.Cut(tupleText(values), shownKey)
}

func tupleText(values []string) string {
	if len(values) == 1 {
		return values[0]
	}
	return "[" + strings.Join(values, ",") + "]"
}

// TraceReader is the reader of a table whose rows may bring W3C trace contexts.
type TraceReader interface {
	// FirstTraced is asked while a batch is emitted. rows are rising numbers of its rows. at is the first place in rows whose row has a
	// sampled context, or len(rows).
	FirstTraced(rows []int32) (at int, from flow.Trace)
}

// firstTraced is for operators.Source.TraceRows.
func (s *scanned) firstTraced(b *column.Batch) (int, flow.Trace) {
	if s.traces == nil {
		return b.RowCount(), flow.Trace{}
	}
	return s.traces.FirstTraced(rowsOf(b))
}

// heldRows are the traced rows of one input that an operator holds, by their packed values in some columns of the result.
type heldRows struct {
	operators.Links[string, struct{}]
	form    Form
	columns []int
	buf     []byte
	hashes  []uint64
}

// hashedColumns bounds what each result costs while traced rows are held.
const hashedColumns = 3

// hash is a quick hash of each row, of the first whole numbers and texts among some columns. It is valid until the next call.
func (h *heldRows) hash(b *column.Batch, columns []int, rows []int32) []uint64 {
	h.hashes = sized(h.hashes, len(rows))
	hashes, taken := h.hashes[:len(rows)], 0
	clear(hashes)
	for k, p := range h.form {
		if p == types.Floats || taken == hashedColumns {
			continue
		}
		taken++
		c, factor := &b.Columns[columns[k]], uint64(taken)<<21|1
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
				hashes[n] += flow.HashString(c.Texts[i][max(0, len(c.Texts[i])-16):]) * factor
			}
		}
	}
	return hashes
}

// candidates appends the places of those rows of a batch of results that may belong to a held row.
func (h *heldRows) candidates(places []int, b *column.Batch) []int {
	if !h.Any() {
		return places
	}
	for n, hash := range h.hash(b, h.columns, rowsOf(b)) {
		if h.MayHave(hash) {
			places = append(places, n)
		}
	}
	return places
}

// take returns the traces of the held rows that row i of a batch of results belongs to.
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

// hold has the trace of a batch go on with the first result that has the batch's values of some columns, from column first on.
func (o *Out) hold(t *operators.Tracer, input int, v any, columns []int, first int, waitsFor string) {
	b := v.(*column.Batch)
	if b.RowCount() == 0 || first+len(columns) > len(o.Form) {
		return
	}
	t.IfHeld(func() {
		h := &o.held[input]
		h.form, h.columns = o.Form[first:first+len(columns)], upTo(first + len(columns))[first:]
		h.KeepHashed(t, string(h.form.Append(nil, b, columns, int(rowsOf(b)[0]))), h.hash(b, columns, rowsOf(b))[0], struct{}{}, waitsFor)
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
	done, places := 0, o.held[1].candidates(o.held[0].candidates(make([]int, 0, 64), b), b)
	slices.Sort(places)
	for _, k := range places {
		var from []flow.Trace
		var by *heldRows
		for input := range o.held {
			if taken := o.held[input].take(b, rowsOf(b)[k]); taken != nil {
				from, by = append(from, taken...), &o.held[input]
			}
		}
		if by != nil {
			emit(done, k)
			by.Resume(from, "result", "", func() { emit(k, k+1) })
			done = k + 1
		}
	}
	if done == 0 {
		o.Emit(b, t)
		return
	}
	emit(done, b.RowCount())
}

// What a traced row waits for.
const (
	forWindow    = "for the end of its window"
	forWatermark = "for the watermark"
	forEnd       = "for the end of the input"
	forMatch     = "for a match"
)

// Trace implements operators.Traceable.
func (g *group) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	b := v.(*column.Batch)
	switch {
	case b.RowCount() == 0:
		return
	case g.spec.Due >= 0:
		g.out.hold(t, 0, v, g.spec.Keys, 0, forWindow)
	case g.spec.AtEnd:
		g.out.hold(t, 0, v, g.spec.Keys, 0, forEnd)
	}
	key := string(g.key.Append(nil, b, g.spec.Keys, int(rowsOf(b)[0])))
	t.ShowState(func(show showFunc) {
		var results any
		if kept := g.table.find(key); kept != nil && kept.head().n > 0 {
			results = g.aggs.shown(kept.memo, g.spec.Aggregates)
		}
		show("aggregates", results)
	})
}

// Trace implements operators.Traceable.
func (j *join) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	j.out.hold(t, input, v, upTo(len(j.side[input].Types)), input*len(j.spec.Left.Types), forMatch)
	showKey(t, j.table, v, j.side[input].Types, j.side[input].Keys, func(kept *joined, show showFunc) {
		for s, name := range []string{"left", "right"} {
			show(name, j.side[s].rows.shown(j.side[s].rows.plain(&kept.sides[s]), j.side[s].Types))
		}
	})
}

// Trace implements operators.Traceable.
func (o *temporal) Trace(t *operators.Tracer, input int, v any, _ flow.Time) {
	if input == 1 {
		o.out.hold(t, 1, v, o.all[1], len(o.spec.Left.Types), forMatch)
	} else if !o.spec.Now {
		o.out.hold(t, 0, v, o.all[0], 0, forWatermark)
	}
	side := []*Side{&o.spec.Left, &o.spec.Right}[input]
	showKey(t, o.table, v, side.Types, side.Keys, func(kept *versions, show showFunc) {
		waiting := kept.waiting.all()
		show("waiting", shownPacked(len(waiting), o.spec.Left.Types, func(i int) string { return waiting[i].row }))
		show("versions", shownPacked(len(kept.known), o.spec.Right.Types, func(i int) string { return kept.known[i].row }))
	})
}

// Trace implements operators.Traceable.
func (o *sessions) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.hold(t, 0, v, upTo(len(o.spec.Types)), 0, forWindow)
	showKey(t, o.table, v, o.spec.Types, o.spec.Partition, func(kept *openSessions, show showFunc) {
		show("sessions", operators.ListState(len(kept.all), func(i int) string {
			s := &kept.all[i]
			return windowText(s.start, s.end, "rows", o.rows.shown(o.rows.plain(&s.rows), o.spec.Types))
		}))
	})
}

// Trace implements operators.Traceable. The trace goes on with the next window of the row's key.
func (o *panes) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.hold(t, 0, v, o.spec.Keys, 0, forWindow)
	showKey(t, o.table, v, o.spec.Types, o.spec.Keys, func(kept *keyPanes, show showFunc) {
		show("panes", operators.ListState(len(kept.all), func(i int) string {
			p := &kept.all[i]
			return windowText(p.start, p.end, "aggregates", o.aggs.shown(p.memo, o.spec.Aggregates))
		}))
	})
}

// Trace implements operators.Traceable.
func (o *over) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.hold(t, 0, v, o.all, 0, forWatermark)
	showKey(t, o.table, v, o.spec.Types, o.spec.Partition, func(kept *partition, show showFunc) {
		show("waiting", shownRanked(kept.pending(), o.spec.Types))
		show("aggregates", o.aggs.shown(kept.accs, o.spec.Aggregates))
	})
}

// Trace implements operators.Traceable.
func (o *sorter) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	o.out.hold(t, 0, v, o.all, 0, "for its turn in the order")
	t.ShowState(func(show showFunc) {
		show("waiting", shownRanked(o.rows.all(), o.spec.Types))
		show("retracted", len(o.gone)) // these leave the list later, all at once
	})
}

// Trace implements operators.Traceable. The state is how often each input has the row.
func (o *setop) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	showKey(t, o.table, v, o.spec.Types, o.all, func(kept *setCounts, show showFunc) {
		if o.spec.Kind == Distinct {
			show("rows", kept.n[0])
			return
		}
		show("left", kept.n[0])
		show("right", kept.n[1])
	})
}

// Trace implements operators.Traceable.
func (r *rank) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	if r.spec.Due >= 0 {
		r.out.hold(t, 0, v, upTo(len(r.spec.Types)), 0, "for a place among the first rows, which the watermark decides")
	}
	showKey(t, r.table, v, r.spec.Types, r.spec.Partition, func(kept *ranked, show showFunc) {
		show("top", r.rows.shown(r.rows.plain(&kept.rows), r.spec.Types))
	})
}

// Trace implements operators.Traceable.
func (o *last) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	showKey(t, o.table, v, o.spec.Types, o.spec.Key, func(kept *rivals, show showFunc) {
		show("kept", shownPacked(len(kept.rows), o.spec.Types, func(i int) string { return kept.rows[i] }))
	})
}

// Trace implements operators.Traceable.
func (o *normalize) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	showKey(t, o.table, v, o.spec.Types, o.spec.Key, func(kept *lastRow, show showFunc) {
		show("kept", shownPacked(min(1, len(kept.row)), o.spec.Types, func(int) string { return kept.row }))
	})
}

// Trace implements operators.Traceable.
func (m *match) Trace(t *operators.Tracer, _ int, v any, _ flow.Time) {
	m.out.hold(t, 0, v, m.spec.Partition, 0, "for the next match of its partition")
	showKey(t, m.table, v, m.spec.Types, m.spec.Partition, func(kept *pending, show showFunc) {
		show("waiting", shownRanked(rankedOf(kept.waiting.all()), m.spec.Types))
		show("matching", shownRanked(rankedOf(kept.open.Rows), m.spec.Types))
	})
}
