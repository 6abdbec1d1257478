package over

import (
	"cmp"
	"math"
	"math/big"
	"sort"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// place is where the rows of a partition stand in the order, as numbers that go up.
type place struct {
	values []int64
	// compare, for numbers with fractions, compares row k with row i and an offset, in place of values.
	compare func(k, i int, offset int64) int
	// low and high are the rows between the nulls, which have no number.
	low, high int
}

// places reads the first column of the order.
func (o *overAggregate) places(rows []rowdata.SortedRow) place {
	p := place{values: make([]int64, len(rows))}
	by := o.spec.By[0]
	null := func(i int) bool {
		o.load(&o.current, rows[i].Row)
		return o.current.Columns[by.Column].Null(0)
	}
	for p.high = len(rows); p.low < p.high && null(p.low); {
		p.low++
	}
	for p.high > p.low && null(p.high-1) {
		p.high--
	}
	number := func(v int64) int64 { return rowdata.FloorDiv(v, o.unit) }
	switch t := o.spec.Types[by.Column]; {
	case t.IsWhole():
		number = func(v int64) int64 { return v }
	case t.IsNumber():
		p.compare = o.fractions(rows, t, by)
		return p
	case t.Kind == types.Date:
		number = func(v int64) int64 { return v * rowdata.MillisPerDay }
	}
	for i := p.low; i < p.high; i++ {
		p.values[i] = number(o.rows.Int(rows[i].Row, by.Column))
		if by.Desc {
			p.values[i] = -p.values[i]
		}
	}
	return p
}

// fractions makes place.compare.
func (o *overAggregate) fractions(rows []rowdata.SortedRow, t types.Type, by rowdata.Order) func(k, i int, offset int64) int {
	values, sign := make([]types.Value, len(rows)), 1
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
		edge := types.Pow10(t.Scale).Big()
		edge.Mul(edge, big.NewInt(offset)).Add(edge, values[i].(types.Int128).Big())
		return sign * values[k].(types.Int128).Big().Cmp(edge)
	}
}

// first is the first row that is not before row i and an offset; behind says that it must be behind it.
func (p *place) first(i int, offset int64, behind bool) int {
	if i < p.low || i >= p.high { // nulls are with each other
		switch {
		case i < p.low && behind:
			return p.low
		case i < p.low:
			return 0
		case behind:
			return len(p.values)
		}
		return p.high
	}
	v := p.values[i] + offset
	if offset > 0 && v < p.values[i] {
		v = math.MaxInt64
	} else if offset < 0 && v > p.values[i] {
		v = math.MinInt64
	}
	return p.low + sort.Search(p.high-p.low, func(k int) bool {
		c := cmp.Compare(p.values[p.low+k], v)
		if p.compare != nil {
			c = p.compare(p.low+k, i, offset)
		}
		return c > 0 || !behind && c == 0
	})
}

// reach is a function that says which rows are in the span of row i: from, and up to but not with, to.
func (o *overAggregate) reach(rows []rowdata.SortedRow) func(i int) (from, to int) {
	s, n := *o.spec.Span, len(rows)
	clip := func(i int64) int { return int(max(0, min(i, int64(n)))) }
	var p place
	if !o.spec.Rows && (s.From.Offset != 0 || s.To.Offset != 0) {
		p = o.places(rows)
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
				from = p.first(i, s.From.Offset, false)
			}
			if s.To.Offset != 0 {
				to = p.first(i, s.To.Offset, true)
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

// spanned gives the sorted rows of a partition their results.
func (o *overAggregate) spanned(rows []rowdata.SortedRow, give func(row, result string)) {
	v := partition{accs: o.aggs.NewGroup()}
	reach := o.reach(rows)
	turn := func(row string, goes bool) {
		o.load(&o.current, row)
		o.aggs.AddOne(v.accs, &o.current, 0, goes)
	}
	in, out := 0, 0 // those from out up to in are in the aggregates
	for i, r := range rows {
		from, to := reach(i)
		for ; in < to; in++ {
			turn(rows[in].Row, false)
		}
		for ; out < min(from, in); out++ {
			turn(rows[out].Row, true)
			v.stacks.Left++
		}
		v.frame = rows[out:in]
		give(r.Row, o.resultOf(&v))
	}
}
