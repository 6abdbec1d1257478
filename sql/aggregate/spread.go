package aggregate

import (
	"math"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Spread is the accumulator of the variances: Squares is the sum of the squared distances from Mean, by Welford's method.
type Spread struct {
	N             int64
	Mean, Squares float64
}

func (a *Spread) add(x float64, n int64) {
	if n < 0 && a.N == 1 {
		*a = Spread{}
		return
	}
	a.N += n
	before := x - a.Mean
	a.Mean += float64(n) * before / float64(a.N)
	a.Squares += float64(n) * before * (x - a.Mean)
}

// whole is Squares of whole numbers as Flink has them in OVER: the sum of the squares, less the square of the sum by N, which is cut to a whole
// number.
func (a *Spread) whole() float64 {
	if near := math.Round(a.Squares); math.Abs(a.Squares-near) < 0.5/float64(a.N) { // another distance is 1/N at least
		return max(near, 0)
	}
	return math.Ceil(a.Squares)
}

func (a *Spread) merge(other *Spread) {
	n := a.N + other.N
	if other.N == 0 || n == 0 {
		return
	}
	d := other.Mean - a.Mean
	a.Squares += other.Squares + d*d*float64(a.N)*float64(other.N)/float64(n)
	a.Mean += d * float64(other.N) / float64(n)
	a.N = n
}

// floatOf is the number in a row of a column of the type t.
func floatOf(t types.Type) func(c *column.Column, r int) float64 {
	switch {
	case t.IsFloating():
		return func(c *column.Column, r int) float64 { return c.Floats[r] }
	case t.Kind == types.Decimal:
		return func(c *column.Column, r int) float64 { return c.Value(t, r).(types.Int128).Float(t.Scale) }
	}
	return func(c *column.Column, r int) float64 { return float64(c.Ints[r]) }
}

// ofFloat is a result as the type t has it: whole numbers are cut.
func ofFloat(t types.Type, f float64) types.Value {
	switch {
	case t.IsWhole():
		return wrap(t.Kind, int64(f))
	case t.Kind == types.Decimal:
		x, ok, fits := types.ParseDecimal(types.FloatText(f, 64), t.Scale, t.Precision)
		if !ok || !fits {
			return nil
		}
		return x
	}
	return shorten(t, f)
}

func bindSpread(c Call) (*Function, error) {
	t := c.Args[0].Nullable()
	if !t.IsNumber() {
		return nil, c.wrongType("a number")
	}
	result := t
	if t.Kind == types.Decimal {
		result.Precision, result.Scale = types.MaxDigits, max(6, t.Scale)
	}
	population, root := strings.HasSuffix(c.Name, "_POP"), strings.HasPrefix(c.Name, "STDDEV")
	get := floatOf(t)
	value := func(a Spread) types.Value {
		n := a.N
		if !population {
			n--
		}
		if n <= 0 {
			return nil
		}
		squares, divisor := max(a.Squares, 0), float64(n)
		if c.Over && t.IsWhole() {
			squares = a.whole()
		} else if scaled := squares * float64(a.N); c.Batch && t.IsWhole() && scaled < 1<<53 {
			// That product is an integer. The result is truncated, so a small rounding error could lower it by 1.
			squares, divisor = math.Round(scaled), divisor*float64(a.N)
		}
		v := squares / divisor
		if root {
			v = math.Sqrt(v)
		}
		return ofFloat(result, v)
	}
	if c.Exact {
		return parts[exactSpread]{
			result: result, merge: (*exactSpread).merge, codec: exactSpreadCodec{},
			add:   func(a *exactSpread, args []*column.Column, r int, n int64) { a.add(get(args[0], r), n) },
			value: func(a *exactSpread) types.Value { return value(a.rounded()) },
		}.make(), nil
	}
	return parts[Spread]{
		result: result, merge: (*Spread).merge, codec: roundedSpreadCodec,
		add:   func(a *Spread, args []*column.Column, r int, n int64) { a.add(get(args[0], r), n) },
		value: func(a *Spread) types.Value { return value(*a) },
	}.make(), nil
}

// numberCounts is the stored part of PERCENTILE: how often each number is there, as ordered has it, and the shares that are asked for.
type numberCounts struct {
	Counts map[int64]int64
	Shares []float64
}

// bindPercentile takes one share, or an array of them, from any of its rows: they are the same in all.
func bindPercentile(c Call) (*Function, error) {
	t, share := c.Args[0], c.Args[1]
	many := share.Kind == types.Array
	if !t.IsNumber() || !many && !share.IsNumber() || many && !share.Elem.IsNumber() || len(c.Args) == 3 && !c.Args[2].IsWhole() {
		return nil, c.wrongType("a number, and a share from 0 to 1 or an array of them")
	}
	get := floatOf(t)
	result := types.Of(types.Double)
	if many {
		elem := result
		result = types.Type{Kind: types.Array, Elem: &elem}
	}
	f := parts[percentile]{result: result, codec: percentileCodec, add: func(a *percentile, args []*column.Column, r int, n int64) {
		if a.Counts == nil {
			a.Counts, a.Shares = map[int64]int64{}, sharesOf(share, args[1], r)
		}
		if len(args) == 3 {
			n *= max(args[2].Ints[r], 0)
		}
		a.add(ordered(get(args[0], r)), n)
	}, merge: func(a, other *percentile) {
		if a.paged == nil {
			a.index = nil
		}
		if a.Counts == nil && other.Counts != nil { // one that has had only NULLs does not know the shares
			a.Counts, a.Shares = map[int64]int64{}, other.Shares
		}
		for v, n := range other.Counts {
			a.add(v, n)
		}
	}, value: func(a *percentile) types.Value {
		if n, _ := a.Size(); n == 0 {
			return nil
		}
		all := a.results()
		if !many {
			return all[0]
		}
		return all
	}}.make()
	f.Pageable = func(acc unsafe.Pointer) Pageable { return (*percentile)(acc) }
	return f, nil
}

func addCount[K comparable](counts map[K]int64, v K, n int64) {
	if counts[v] += n; counts[v] == 0 {
		delete(counts, v)
	}
}

func sharesOf(t types.Type, c *column.Column, r int) []float64 {
	if t.Kind != types.Array {
		return []float64{floatOf(t)(c, r)}
	}
	var out []float64
	for _, v := range c.Value(t, r).([]types.Value) {
		switch v := v.(type) {
		case float64:
			out = append(out, v)
		case int64:
			out = append(out, float64(v))
		case types.Int128:
			out = append(out, v.Float(t.Elem.Scale))
		}
	}
	return out
}

// percentiles are the numbers at the shares, with the two nearest mixed where a share lies between them.
func (a *numberCounts) percentiles() []types.Value {
	values, total := make([]int64, 0, len(a.Counts)), int64(0)
	for v, n := range a.Counts {
		values, total = append(values, v), total+max(n, 0)
	}
	slices.Sort(values)
	at := func(i int64) float64 {
		for _, v := range values {
			if i -= max(a.Counts[v], 0); i < 0 {
				return unordered(v)
			}
		}
		return unordered(values[len(values)-1])
	}
	out := make([]types.Value, len(a.Shares))
	for i, share := range a.Shares {
		place := share * float64(total-1)
		out[i] = interpolate(at(int64(math.Floor(place))), at(int64(math.Ceil(place))), place)
	}
	return out
}
