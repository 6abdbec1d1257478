package over

import (
	"cmp"
	"math/big"
	"sort"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// This file computes frames with two free bounds, such as BETWEEN 2 PRECEDING AND 3 FOLLOWING. They need the rows on
// both sides of the current one, sorted. spec.Span has the bounds From and To. Each is unbounded, or an offset
// from the current row that is negative for PRECEDING. It counts rows if spec.Rows is set, and otherwise, for RANGE,
// units of the first ORDER BY column.

// rangeValues holds the first ORDER BY column of a sorted partition, for finding the bounds of a RANGE frame.
type rangeValues struct {
	values []int64 // ascending, so inverted for DESC; times are in milliseconds
	// compare replaces values for floating-point and decimal columns. It compares row k with row i plus an offset.
	compare func(k, i int, offset int64) int
	// The rows in [low, high) are not NULL.
	low, high int
}

// rangeValuesOf reads the first ORDER BY column of sorted rows.
func (o *overAggregate) rangeValuesOf(rows []rowdata.SortedRow) rangeValues {
	p := rangeValues{values: make([]int64, len(rows))}
	by := o.spec.By[0]
	isNull := func(i int) bool {
		o.load(&o.current, rows[i].Row)
		return o.current.Columns[by.Column].Null(0)
	}
	p.high = len(rows)
	for p.low < p.high && isNull(p.low) {
		p.low++
	}
	for p.high > p.low && isNull(p.high-1) {
		p.high--
	}
	normalize := func(v int64) int64 { return rowdata.FloorDiv(v, o.unit) }
	t := o.spec.Types[by.Column]
	switch {
	case t.IsWhole(): // an integer type
		normalize = func(v int64) int64 { return v }
	case t.IsNumber():
		p.compare = o.fractionalCompare(rows, t, by)
		return p
	case t.Kind == types.Date:
		normalize = func(v int64) int64 { return v * rowdata.MillisPerDay }
	}
	for i := p.low; i < p.high; i++ {
		p.values[i] = normalize(o.rowForm.Int(rows[i].Row, by.Column))
		if by.Desc {
			p.values[i] = ^p.values[i] // the lowest integer has no negation
		}
	}
	return p
}

// fractionalCompare returns rangeValues.compare for a floating-point or decimal column.
func (o *overAggregate) fractionalCompare(rows []rowdata.SortedRow, t types.Type, by rowdata.Order) func(k, i int, offset int64) int {
	values := make([]types.Value, len(rows))
	sign := 1
	for i, r := range rows {
		o.load(&o.current, r.Row)
		values[i] = o.current.Columns[by.Column].Value(t, 0)
	}
	if by.Desc {
		sign = -1
	}
	return func(k, i int, offset int64) int {
		offset *= int64(sign)
		if t.IsFloating() {
			return sign * cmp.Compare(rowdata.OrderedFloat(values[k].(float64)), rowdata.OrderedFloat(values[i].(float64)+float64(offset)))
		}
		edge := types.Pow10(t.Scale).Big() // a decimal is an integer scaled by this factor, so the offset is scaled too
		edge.Mul(edge, big.NewInt(offset)).Add(edge, values[i].(types.Int128).Big())
		return sign * values[k].(types.Int128).Big().Cmp(edge)
	}
}

// Values of the parameter after of search.
const atOrAfter, strictlyAfter = false, true

// search returns the first row whose value is at least that of row i plus offset, or greater if after is set.
func (p *rangeValues) search(i int, offset int64, after bool) int {
	if i < p.low || i >= p.high { // NULLs are peers of each other, and of nothing else
		switch {
		case i < p.low && after:
			return p.low
		case i < p.low:
			return 0
		case after:
			return len(p.values)
		}
		return p.high
	}
	v := p.values[i] + offset
	if offset > 0 && v < p.values[i] { // the sum has overflowed
		return p.high
	} else if offset < 0 && v > p.values[i] {
		return p.low
	}
	return p.low + sort.Search(p.high-p.low, func(k int) bool {
		c := cmp.Compare(p.values[p.low+k], v)
		if p.compare != nil {
			c = p.compare(p.low+k, i, offset)
		}
		return c > 0 || !after && c == 0
	})
}

// frameBounds returns a function that gives the frame of row i as the half-open range [from, to).
func (o *overAggregate) frameBounds(rows []rowdata.SortedRow) func(i int) (from, to int) {
	s, n := *o.spec.Span, len(rows)
	clip := func(i int64) int { return int(max(0, min(i, int64(n)))) }
	var p rangeValues
	if !o.spec.Rows && (s.From.Offset != 0 || s.To.Offset != 0) {
		p = o.rangeValuesOf(rows)
	}
	peers := func(i int) (from, to int) {
		from = sort.Search(n, func(k int) bool { return rows[k].SortKey >= rows[i].SortKey })
		return from, sort.Search(n, func(k int) bool { return rows[k].SortKey > rows[i].SortKey })
	}
	return func(i int) (from, to int) {
		switch {
		case o.spec.Rows:
			from, to = clip(int64(i)+s.From.Offset), clip(int64(i)+s.To.Offset+1)
		default:
			from, to = peers(i)
			if s.From.Offset != 0 {
				from = p.search(i, s.From.Offset, atOrAfter)
			}
			if s.To.Offset != 0 {
				to = p.search(i, s.To.Offset, strictlyAfter)
			}
		}
		if s.From.Unbounded {
			from = 0
		}
		if s.To.Unbounded {
			to = n
		}
		return from, to
	}
}

// advanceSpan computes the results of all sorted rows of a partition, for a frame given by spec.Span.
func (o *overAggregate) advanceSpan(rows []rowdata.SortedRow, emit func(row, result string)) {
	v := partition{accs: o.aggs.NewGroup()}
	o.results += len(rows)
	bounds := o.frameBounds(rows)
	const asInsert, asRetraction = false, true
	accumulate := func(row string, retract bool) {
		o.load(&o.current, row)
		o.aggs.AddOrRetractRow(v.accs, &o.current, 0, retract)
	}
	end, start := 0, 0 // rows[start:end] are in the accumulators
	for i, r := range rows {
		from, to := bounds(i)
		for ; end < to; end++ {
			accumulate(rows[end].Row, asInsert)
		}
		for ; start < min(from, end); start++ {
			accumulate(rows[start].Row, asRetraction)
			v.stacks.Evicted++ // resultOf drops the row from the floating-point aggregates
		}
		v.frame = rows[start:end]
		emit(r.Row, o.resultOf(&v))
	}
}
