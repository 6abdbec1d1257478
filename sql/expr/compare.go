package expr

import (
	"cmp"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// comparison is l op r, both of the same type: = <> < <= > >=.
func comparison(op string, l, r Expr) *Call {
	return &Call{Name: op, Args: []Expr{l, r}, T: types.Type{Kind: types.Boolean, NotNull: l.Type().NotNull && r.Type().NotNull},
		compile: compileComparison}
}

// truth are the comparisons' answers for less, equal and greater.
func truth(op string) (less, equal, greater bool) {
	switch op {
	case "=":
		return false, true, false
	case "<>":
		return true, false, true
	case "<":
		return true, false, false
	case "<=":
		return true, true, false
	case ">":
		return false, false, true
	}
	return false, true, true
}

func compileComparison(c *Call, args []Kernel, _ *Env) Kernel {
	t := c.Args[0].Type()
	out := &result{}
	var loop func(to []int64, x, y *column.Column, rows []int32)
	switch {
	case t.Physical() == types.Ints:
		f := answers[int64](c.Name)
		loop = func(to []int64, x, y *column.Column, rows []int32) { f(to, x.Ints, y.Ints, rows) }
	case t.Physical() == types.Floats:
		f := answers[float64](c.Name)
		loop = func(to []int64, x, y *column.Column, rows []int32) { f(to, x.Floats, y.Floats, rows) }
	case t.Kind == types.Decimal || t.IsText() || t.IsBytes():
		f := answers[string](c.Name)
		loop = func(to []int64, x, y *column.Column, rows []int32) { f(to, x.Texts, y.Texts, rows) }
	default: // lists, maps and rows
		less, equal, greater := truth(c.Name)
		return rowByRow(c, args, boolFunc(func(r *row) bool {
			if r.text(0) == r.text(1) {
				return equal
			}
			x, y := r.value(0), r.value(1)
			if c.Name == "=" || c.Name == "<>" {
				return types.Equal(t, x, y) == equal
			}
			if types.Compare(t, x, y) < 0 {
				return less
			}
			return greater
		}), true)
	}
	return func(b *column.Batch, rows []int32) *column.Column {
		x, y := args[0](b, rows), args[1](b, rows)
		loop(out.ints(b.N), x, y, rows)
		out.nullWhere(x, y)
		return &out.Column
	}
}

// compileEqualLists has (a, b) = (c, d) mean a = c AND b = d, which a null may leave unknown.
func compileEqualLists(c *Call, args []Kernel, _ *Env) Kernel {
	return rowByRow(c, args, boolFunc(func(r *row) bool {
		x, y, unknown := r.value(0).([]types.Value), r.value(1).([]types.Value), false
		for i, f := range r.typeOf(0).Fields {
			if x[i] == nil || y[i] == nil {
				unknown = true
			} else if !types.Equal(f.Type, x[i], y[i]) {
				return false
			}
		}
		r.null = unknown
		return !unknown
	}), true)
}

// answers is one loop for each comparison and type. NaN is equal to nothing here, as in Java.
func answers[T cmp.Ordered](op string) func(to []int64, a, b []T, rows []int32) {
	switch op {
	case "=":
		return func(to []int64, a, b []T, rows []int32) {
			for _, r := range rows {
				to[r] = bit(a[r] == b[r])
			}
		}
	case "<>":
		return func(to []int64, a, b []T, rows []int32) {
			for _, r := range rows {
				to[r] = bit(a[r] != b[r])
			}
		}
	case "<":
		return func(to []int64, a, b []T, rows []int32) {
			for _, r := range rows {
				to[r] = bit(a[r] < b[r])
			}
		}
	case "<=":
		return func(to []int64, a, b []T, rows []int32) {
			for _, r := range rows {
				to[r] = bit(a[r] <= b[r])
			}
		}
	case ">":
		return func(to []int64, a, b []T, rows []int32) {
			for _, r := range rows {
				to[r] = bit(a[r] > b[r])
			}
		}
	}
	return func(to []int64, a, b []T, rows []int32) {
		for _, r := range rows {
			to[r] = bit(a[r] >= b[r])
		}
	}
}

// compareFilter is a filter for a comparison with a constant or of two columns, without a column of answers between; nil when e is
// another expression.
func compareFilter(e Expr, env *Env) Filter {
	c, ok := e.(*Call)
	if !ok || len(c.Args) != 2 {
		return nil
	}
	switch c.Name {
	case "=", "<>", "<", "<=", ">", ">=":
	default:
		return nil
	}
	t := c.Args[0].Type()
	if !t.Comparable() {
		return nil
	}
	x, y := Compile(c.Args[0], env), Compile(c.Args[1], env)
	var pick func(x, y *column.Column, rows, kept []int32) int
	right, constant := c.Args[1].(*Literal)
	constant = constant && right.Value != nil
	switch t.Physical() {
	case types.Ints:
		if constant {
			f := pickConstant[int64](c.Name)
			if c.Name == "=" {
				f = pickEqual(f)
			}
			pick = func(x, y *column.Column, rows, kept []int32) int { return f(x.Ints, y.Ints[rows[0]], rows, kept) }
		} else {
			f := pickPairs[int64](c.Name)
			pick = func(x, y *column.Column, rows, kept []int32) int { return f(x.Ints, y.Ints, rows, kept) }
		}
	case types.Floats:
		if constant {
			f := pickConstant[float64](c.Name)
			pick = func(x, y *column.Column, rows, kept []int32) int { return f(x.Floats, y.Floats[rows[0]], rows, kept) }
		} else {
			f := pickPairs[float64](c.Name)
			pick = func(x, y *column.Column, rows, kept []int32) int { return f(x.Floats, y.Floats, rows, kept) }
		}
	case types.Texts:
		if constant {
			f := pickConstant[string](c.Name)
			pick = func(x, y *column.Column, rows, kept []int32) int { return f(x.Texts, y.Texts[rows[0]], rows, kept) }
		} else {
			f := pickPairs[string](c.Name)
			pick = func(x, y *column.Column, rows, kept []int32) int { return f(x.Texts, y.Texts, rows, kept) }
		}
	}
	var kept []int32
	return func(b *column.Batch, rows []int32) []int32 {
		if len(rows) == 0 {
			return rows
		}
		a, d := x(b, rows), y(b, rows)
		kept = sized(kept, len(rows))
		return notNull(d, notNull(a, kept[:pick(a, d, rows, kept)]))
	}
}

// pickConstant writes to kept the rows whose value compares so with v, and returns how many. No branch depends on the data.
func pickConstant[T cmp.Ordered](op string) func(a []T, v T, rows, kept []int32) int {
	switch op {
	case "=":
		return func(a []T, v T, rows, kept []int32) (n int) {
			for _, r := range rows {
				if kept[n] = r; a[r] == v {
					n++
				}
			}
			return n
		}
	case "<>":
		return func(a []T, v T, rows, kept []int32) (n int) {
			for _, r := range rows {
				if kept[n] = r; a[r] != v {
					n++
				}
			}
			return n
		}
	case "<":
		return func(a []T, v T, rows, kept []int32) (n int) {
			for _, r := range rows {
				if kept[n] = r; a[r] < v {
					n++
				}
			}
			return n
		}
	case "<=":
		return func(a []T, v T, rows, kept []int32) (n int) {
			for _, r := range rows {
				if kept[n] = r; a[r] <= v {
					n++
				}
			}
			return n
		}
	case ">":
		return func(a []T, v T, rows, kept []int32) (n int) {
			for _, r := range rows {
				if kept[n] = r; a[r] > v {
					n++
				}
			}
			return n
		}
	}
	return func(a []T, v T, rows, kept []int32) (n int) {
		for _, r := range rows {
			if kept[n] = r; a[r] >= v {
				n++
			}
		}
		return n
	}
}

// pickEqual is for a value that few rows may have. While that is so, it passes over the rows of a whole batch four at a time.
func pickEqual(usual func(a []int64, v int64, rows, kept []int32) int) func(a []int64, v int64, rows, kept []int32) int {
	const rarity = 12 // one row of so many, at most
	rare := false
	return func(a []int64, v int64, rows, kept []int32) (n int) {
		i := 0
		if rare && int(rows[len(rows)-1]) == len(rows)-1 { // rows are in order, so these are all
			for a := a[:len(rows)]; i+4 <= len(a); i += 4 {
				if x := (*[4]int64)(a[i:]); x[0] == v || x[1] == v || x[2] == v || x[3] == v {
					n += usual(a, v, rows[i:i+4], kept[n:])
				}
			}
		}
		n += usual(a, v, rows[i:], kept[n:])
		rare = n*rarity <= len(rows)
		return n
	}
}

// pickPairs is pickConstant for two columns.
func pickPairs[T cmp.Ordered](op string) func(a, b []T, rows, kept []int32) int {
	answer := answers[T](op)
	var truths []int64
	return func(a, b []T, rows, kept []int32) (n int) {
		truths = sized(truths, len(a))
		answer(truths, a, b, rows)
		for _, r := range rows {
			kept[n] = r
			n += int(truths[r])
		}
		return n
	}
}

// distinct is IS DISTINCT FROM, or IS NOT DISTINCT FROM: nulls are equal to each other.
func distinct(l, r Expr, not bool) *Call {
	name := "IS DISTINCT FROM"
	if not {
		name = "IS NOT DISTINCT FROM"
	}
	return &Call{Name: name, Args: []Expr{l, r}, T: types.Type{Kind: types.Boolean, NotNull: true},
		compile: func(c *Call, args []Kernel, _ *Env) Kernel {
			t := c.Args[0].Type()
			return rowByRow(c, args, boolFunc(func(r *row) bool {
				if r.isNull(0) || r.isNull(1) {
					return (r.isNull(0) && r.isNull(1)) == not
				}
				return types.Equal(t, r.value(0), r.value(1)) == not
			}), false)
		}}
}
