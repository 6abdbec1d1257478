package expr

import (
	"math"
	"math/big"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// arithmetic is l op r of numbers: + - * / %.
func arithmetic(op string, l, r Expr) *Call {
	t := types.Arithmetic(op, l.Type(), r.Type())
	t.NotNull = l.Type().NotNull && r.Type().NotNull
	if t.Kind == types.Decimal {
		return &Call{Name: op, Args: []Expr{l, r}, T: t, compile: decimals}
	}
	in := t
	if op == "%" { // has the type of its right side, but is worked out in the wider one
		if in, _ = types.Common(l.Type(), r.Type()); in.Kind == types.Decimal {
			return newCast(&Call{Name: op, Args: []Expr{l, r}, T: in, compile: decimals}, t, false)
		}
	}
	return &Call{Name: op, Args: []Expr{cast(l, in), cast(r, in)}, T: t, compile: numbers}
}

// Product returns l * r, for two numbers.
func Product(l, r Expr) Expr { return arithmetic("*", l, r) }

// numbers is for whole numbers, which wrap round, and for FLOAT and DOUBLE.
func numbers(c *Call, args []Kernel, _ *Env) Kernel {
	in := c.Args[0].Type()
	if in.IsFloating() {
		return floats(c, args, in.Kind == types.Float)
	}
	var loop func(to, a, b []int64, rows []int32)
	switch c.Name {
	case "/", "%":
		return quotients(c, args)
	default:
		switch in.Kind {
		case types.TinyInt:
			loop = wholes[int8](c.Name)
		case types.SmallInt:
			loop = wholes[int16](c.Name)
		case types.Int:
			loop = wholes[int32](c.Name)
		default:
			loop = wholes[int64](c.Name)
		}
	}
	out := &result{}
	return func(b *column.Batch, rows []int32) *column.Column {
		x, y := args[0](b, rows), args[1](b, rows)
		loop(out.ints(b.N), x.Ints, y.Ints, rows)
		out.nullWhere(x, y)
		return &out.Column
	}
}

func wholes[T int8 | int16 | int32 | int64](op string) func(to, a, b []int64, rows []int32) {
	switch op {
	case "+":
		return func(to, a, b []int64, rows []int32) {
			for _, r := range rows {
				to[r] = int64(T(a[r] + b[r]))
			}
		}
	case "-":
		return func(to, a, b []int64, rows []int32) {
			for _, r := range rows {
				to[r] = int64(T(a[r] - b[r]))
			}
		}
	}
	return func(to, a, b []int64, rows []int32) {
		for _, r := range rows {
			to[r] = int64(T(a[r] * b[r]))
		}
	}
}

// quotients checks for 0, and that a null has no say in it.
func quotients(c *Call, args []Kernel) Kernel {
	out, t, divide := &result{}, c.T, c.Name == "/"
	largest := uint64(math.MaxInt32)
	if t.Kind == types.TinyInt || t.Kind == types.SmallInt {
		largest = math.MaxInt8
	}
	return func(b *column.Batch, rows []int32) *column.Column {
		x, y := args[0](b, rows), args[1](b, rows)
		to := out.ints(b.N)
		out.nullWhere(x, y)
		xs, ys := x.Ints, y.Ints
		for _, r := range rows {
			n, d := xs[r], ys[r]
			if d > 0 && uint64(n|d) <= largest { // dividing 32 bits is faster, and the result fits its type
				if divide {
					to[r] = int64(uint32(n) / uint32(d))
				} else {
					to[r] = int64(uint32(n) % uint32(d))
				}
				continue
			}
			if d == 0 {
				if !out.Null(int(r)) {
					c.fail("write NULLIF(divisor, 0) to get NULL instead", "division by zero")
				}
				to[r] = 0
				continue
			}
			if divide {
				to[r] = wrap(t.Kind, n/d)
			} else {
				to[r] = wrap(t.Kind, n%d)
			}
		}
		return &out.Column
	}
}

// wrap cuts v to the bits that a whole number of a kind has.
func wrap(k types.Kind, v int64) int64 {
	switch k {
	case types.TinyInt:
		return int64(int8(v))
	case types.SmallInt:
		return int64(int16(v))
	case types.Int:
		return int64(int32(v))
	}
	return v
}

func floats(c *Call, args []Kernel, short bool) Kernel {
	var loop func(to, a, b []float64, rows []int32)
	switch c.Name {
	case "+":
		loop = func(to, a, b []float64, rows []int32) {
			for _, r := range rows {
				to[r] = a[r] + b[r]
			}
		}
	case "-":
		loop = func(to, a, b []float64, rows []int32) {
			for _, r := range rows {
				to[r] = a[r] - b[r]
			}
		}
	case "*":
		loop = func(to, a, b []float64, rows []int32) {
			for _, r := range rows {
				to[r] = a[r] * b[r]
			}
		}
	case "/":
		loop = func(to, a, b []float64, rows []int32) {
			for _, r := range rows {
				to[r] = a[r] / b[r]
			}
		}
	default:
		loop = func(to, a, b []float64, rows []int32) {
			for _, r := range rows {
				to[r] = math.Mod(a[r], b[r])
			}
		}
	}
	out := &result{}
	return func(b *column.Batch, rows []int32) *column.Column {
		x, y := args[0](b, rows), args[1](b, rows)
		to := out.floats(b.N)
		loop(to, x.Floats, y.Floats, rows)
		if short {
			for _, r := range rows {
				to[r] = float64(float32(to[r]))
			}
		}
		out.nullWhere(x, y)
		return &out.Column
	}
}

// decimals works with what the arguments are as DECIMAL. Where their types leave room for it, all is done in 64 bits.
func decimals(c *Call, args []Kernel, _ *Env) Kernel {
	a, b := c.Args[0].Type().AsDecimal(), c.Args[1].Type().AsDecimal()
	s := c.T.Scale
	small := a.Precision <= types.SmallDecimal && b.Precision <= types.SmallDecimal && c.T.Precision <= types.SmallDecimal
	switch {
	case small && (c.Name == "+" || c.Name == "-") && s == max(a.Scale, b.Scale):
		return smallSum(args, int64(types.Pow10(s-a.Scale).Lo), int64(types.Pow10(s-b.Scale).Lo), c.Name == "-")
	case small && c.Name == "*" && s == a.Scale+b.Scale:
		loop, out := wholes[int64]("*"), &result{}
		return func(b *column.Batch, rows []int32) *column.Column {
			x, y := args[0](b, rows), args[1](b, rows)
			loop(out.ints(b.N), x.Ints, y.Ints, rows)
			out.nullWhere(x, y)
			return &out.Column
		}
	case c.Name == "*" && s == a.Scale+b.Scale && c.T.Precision >= a.Precision+b.Precision && c.T.Physical() == types.Texts &&
		c.Args[0].Type().Physical() == types.Ints && c.Args[1].Type().Physical() == types.Ints:
		return products(args)
	}
	return wideDecimals(c, args)
}

// products are those of numbers of 64 bits, which always have room.
func products(args []Kernel) Kernel {
	out := &result{}
	var packer types.DecimalPacker
	return func(b *column.Batch, rows []int32) *column.Column {
		x, y := args[0](b, rows), args[1](b, rows)
		to := out.texts(b.N)
		for _, r := range rows {
			to[r] = packer.Pack(types.Product(x.Ints[r], y.Ints[r]))
		}
		out.nullWhere(x, y)
		return &out.Column
	}
}

func smallSum(args []Kernel, fa, fb int64, minus bool) Kernel {
	if minus {
		fb = -fb
	}
	out := &result{}
	return func(b *column.Batch, rows []int32) *column.Column {
		x, y := args[0](b, rows), args[1](b, rows)
		to := out.ints(b.N)
		xs, ys, fa, fb := x.Ints, y.Ints, fa, fb
		for _, r := range rows {
			to[r] = xs[r]*fa + ys[r]*fb
		}
		out.nullWhere(x, y)
		return &out.Column
	}
}

// decimal is x op y at the call's scale, and whether it has room in the call's type.
func decimal(c *Call, x, y types.Int128, sx, sy int) (types.Int128, bool) {
	digits, scale := c.T.Precision, c.T.Scale
	if (c.Name == "/" || c.Name == "%") && y.Sign() == 0 {
		c.fail("write NULLIF(divisor, 0) to get NULL instead", "division by zero")
	}
	if c.Name == "+" || c.Name == "-" {
		if c.Name == "-" {
			y = y.Neg()
		}
		s := max(sx, sy)
		a, ok1 := x.Rescale(sx, s, types.MaxDigits)
		b, ok2 := y.Rescale(sy, s, types.MaxDigits)
		if ok1 && ok2 {
			return a.Add(b).Rescale(s, scale, digits)
		}
	}
	a, b := x.Big(), y.Big()
	at := sx + sy // the scale of the result so far
	switch c.Name {
	case "+", "-":
		at = max(sx, sy)
		a.Mul(a, pow10(at-sx)).Add(a, b.Mul(b, pow10(at-sy)))
	case "*":
		a.Mul(a, b)
	case "/": // one rounding, at the scale of the result
		if up := scale + sy - sx; up >= 0 {
			a.Mul(a, pow10(up))
		} else {
			b.Mul(b, pow10(-up))
		}
		return types.OfBig(types.DivHalfUp(a, b), digits)
	case "%":
		at = max(sx, sy)
		a.Mul(a, pow10(at-sx))
		a.Rem(a, b.Mul(b, pow10(at-sy)))
	}
	if at > scale {
		a = types.DivHalfUp(a, pow10(at-scale))
	} else {
		a.Mul(a, pow10(scale-at))
	}
	return types.OfBig(a, digits)
}

func pow10(n int) *big.Int {
	if n >= 0 && n <= types.MaxDigits {
		return types.Pow10(n).Big()
	}
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil)
}

// negative is -x.
func negative(x Expr) *Call {
	return &Call{Name: "-", Args: []Expr{x}, T: x.Type(), compile: func(c *Call, args []Kernel, _ *Env) Kernel {
		out, t := &result{}, c.T
		switch t.Physical() {
		case types.Texts:
			return rowByRow(c, args, decimalFunc(func(r *row) types.Int128 { return r.decimal(0).Neg() }), true)
		case types.Floats:
			return func(b *column.Batch, rows []int32) *column.Column {
				x := args[0](b, rows)
				to := out.floats(b.N)
				for _, r := range rows {
					to[r] = -x.Floats[r]
				}
				out.Nulls = x.Nulls
				return &out.Column
			}
		}
		return func(b *column.Batch, rows []int32) *column.Column {
			x := args[0](b, rows)
			to := out.ints(b.N)
			for _, r := range rows {
				to[r] = wrap(t.Kind, -x.Ints[r])
			}
			out.Nulls = x.Nulls
			return &out.Column
		}
	}}
}
