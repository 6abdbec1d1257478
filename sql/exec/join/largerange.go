package join

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file evaluates the operands of an opspec.Range, and turns them into spans of an index.
//
// A range has one or two comparisons, called bounds. Each compares an expression of the left side with one of the
// right, and those expressions are its operands. A paged side is indexed by its operand of the first bound. For
//
//	e.time >= s.opened AND e.time < s.closed
//
// the side e has the same operand in both bounds. So a row of s selects exactly its matches, as the span from opened up
// to closed. The side s has two operands, and is indexed only by opened. A row of e selects the span of opened from
// time - widest through time, where widest is the greatest closed - opened that the side has had. The condition then
// rejects the rows that have closed earlier.

// operands has a row's value for each comparison, in a form whose bytes sort as the values do.
type operands [2]string

// The first byte of an operand. A row with a NULL or NaN matches nothing. One whose operand fails is a candidate for every row, so
// that the condition reports the error. Both have only this byte, as their first operand.
const nullOperand, validOperand, failedOperand = "\x00", "\x01", "\x02"

// operandEvaluator computes the operands of one side.
type operandEvaluator struct {
	layout  *rowstore.Layout
	bounds  []opspec.RangeBound
	kernels []opspec.Kernel
	rows    *rowstore.Output
	results []operands
	buf     []byte // the memory of results
}

func (j *symmetricJoin) evaluator(s int) *operandEvaluator {
	side := &j.side[s]
	if side.operands == nil {
		e := &operandEvaluator{layout: side.layout, bounds: j.spec.Range.Bounds}
		for _, b := range e.bounds {
			e.kernels = append(e.kernels, b.Operands[s](opspec.NewRuntime(j.ctx)))
		}
		e.rows = rowstore.NewOutput(side.layout.Form, func(b *column.Batch) { e.addAll(b, rowdata.RowsOf(b)) })
		side.operands = e
	}
	return side.operands
}

// evaluate returns the operands of rows, which are valid until the next call.
func (e *operandEvaluator) evaluate(rows []storedRow) []operands {
	e.results, e.buf = reusable(e.results), reusable(e.buf)
	for _, r := range rows {
		e.rows.Put(0, e.layout, r.Row)
		e.rows.EndRow(operators.Insert)
	}
	e.rows.Flush()
	return e.results
}

// addAll appends the operands of some rows to e.results. It halves the rows to find those that fail.
func (e *operandEvaluator) addAll(b *column.Batch, rows []int32) {
	switch columns, err := e.compute(b, rows); {
	case err == nil:
		for _, r := range rows {
			e.results = append(e.results, e.encode(columns, int(r)))
		}
	case len(rows) == 1:
		e.results = append(e.results, operands{failedOperand})
	default:
		e.addAll(b, rows[:len(rows)/2])
		e.addAll(b, rows[len(rows)/2:])
	}
}

func (e *operandEvaluator) compute(b *column.Batch, rows []int32) (columns [2]*column.Column, err error) {
	defer expr.Recover(&err)
	for i, kernel := range e.kernels {
		columns[i] = kernel(b, rows)
	}
	return columns, nil
}

func (e *operandEvaluator) encode(columns [2]*column.Column, row int) (values operands) {
	for i, b := range e.bounds {
		c, start := columns[i], len(e.buf)
		e.buf = append(e.buf, validOperand...)
		switch {
		case c.Null(row) || b.Form == types.Floats && math.IsNaN(c.Floats[row]):
			return operands{nullOperand}
		case b.Form == types.Ints:
			e.buf = appendOrderedInt(e.buf, c.Ints[row])
		case b.Form == types.Floats:
			e.buf = binary.BigEndian.AppendUint64(e.buf, rowdata.OrderedFloat(c.Floats[row]))
		default:
			e.buf = rowdata.AppendOrdered(e.buf, c.Texts[row])
		}
		values[i] = rowdata.View(e.buf[start:])
	}
	return values
}

// operandsOf returns the operands of a row of this side, if it is indexed by them.
func (p pagedSide) operandsOf(row rowstore.Row) operands {
	if p.indexes[0].kind != byOperand {
		return operands{}
	}
	return p.j.evaluator(p.s).evaluate([]storedRow{{Row: row}})[0]
}

// isBelow reports whether a bound requires this side's operand to be below the other side's.
func (p pagedSide) isBelow(b opspec.RangeBound) bool { return (b.Op[0] == '<') == (p.s == 0) }

// hasIntervals reports whether the side has two different numeric operands, as in x BETWEEN low AND high. The index has only the
// first, but a bound of the second also bounds the first, if it is widened by largeSide.widest.
func (p pagedSide) hasIntervals() bool {
	r := p.j.spec.Range
	return !r.OneOperand[p.s] && r.Bounds[0].Form != types.Texts && r.Bounds[1].Form != types.Texts
}

func numberIn(operand string) uint64 {
	return binary.BigEndian.Uint64([]byte(operand[len(validOperand):]))
}

// noteOperands updates what largeSide says about the operands of all rows.
func (p pagedSide) noteOperands(values operands) {
	if values[0] == failedOperand {
		p.flags |= failuresFlag
	}
	if values[1] == "" || !p.hasIntervals() {
		return
	}
	low, high := numberIn(values[0]), numberIn(values[1])
	if p.isBelow(p.j.spec.Range.Bounds[1]) {
		low, high = high, low
	}
	p.widest = int64(max(uint64(p.widest), high-min(low, high)))
}

// rangeFor returns the span for a row of the other side, which is empty if an operand of that row is NULL or NaN. It
// returns false if an operand fails.
func (p pagedSide) rangeFor(row rowstore.Row) (span, bool) {
	values := p.j.evaluator(1 - p.s).evaluate([]storedRow{{Row: row}})[0]
	if values[0] == nullOperand || values[0] == failedOperand {
		return span{}, values[0] == nullOperand
	}
	return p.rangeOf(values), true
}

// rangeOf returns the span for valid operands of the other side. If this side has one operand, the span has exactly the rows that
// satisfy the comparisons.
func (p pagedSide) rangeOf(values operands) span {
	r, in := p.j.spec.Range, span{from: validOperand, to: failedOperand}
	for i, b := range r.Bounds {
		value := values[i]
		if i == 1 && p.hasIntervals() {
			n := numberIn(value)
			if p.isBelow(b) {
				n, b.Op = n+min(^n, uint64(p.widest)), b.Op[:1]+"="
			} else {
				n, b.Op = n-min(n, uint64(p.widest)), b.Op[:1]+"="
			}
			value = string(binary.BigEndian.AppendUint64([]byte(validOperand), n))
		} else if i == 1 && !r.OneOperand[p.s] {
			break
		}
		after := value + afterAll
		before, strict := after[:len(value)], len(b.Op) == 1
		switch {
		case b.Op == "=":
			in.from, in.to = before, after
		case p.isBelow(b) && strict:
			in.to = before
		case p.isBelow(b):
			in.to = after
		case strict:
			in.from = after
		default:
			in.from = before
		}
	}
	in.to = max(in.from, in.to)
	return in
}

// withFailures adds the span of the rows whose operands have failed, if the side has had any.
func (p pagedSide) withFailures(spans ...span) []span {
	if p.flags&failuresFlag != 0 {
		return append(spans, span{from: failedOperand, to: afterAll})
	}
	return spans
}

// spansForUpdate narrows the rows that an update of a row of the other side must visit: see opspec.Updates. For the
// rows outside the returned spans, no reader of the join can tell that the row has changed from before to after. It
// returns nil if it cannot narrow the spans of spansFor.
//
// For example, take the condition price > threshold, where nothing else reads the threshold. If that changes from 10 to
// 12, only the prices above 10 and up to 12 are visited.
func (p pagedSide) spansForUpdate(before, after rowstore.Row) []span {
	r, other := p.j.spec.Range, &p.j.side[1-p.s]
	same := !slices.ContainsFunc(p.j.spec.Updates.Read[1-p.s], func(c int) bool { return !other.layout.EqualIn(c, before, after) })
	if r == nil && same {
		return []span{}
	} else if r == nil {
		return nil
	}
	a, validBefore := p.rangeFor(before)
	b, validAfter := p.rangeFor(after)
	switch {
	case !validBefore || !validAfter:
	case same && r.OneOperand[p.s]: // the rows that are in exactly one of the spans
		ends := []string{a.from, a.to, b.from, b.to}
		slices.Sort(ends)
		return p.withFailures(span{from: ends[0], to: ends[1]}, span{from: ends[2], to: ends[3]})
	case r.Downstream:
		return p.withFailures(a, b)
	}
	return nil
}
