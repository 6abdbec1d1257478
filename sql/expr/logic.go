package expr

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// logic is l AND r, or l OR r.
func logic(op string, l, r Expr) *Call {
	return &Call{Name: op, Args: []Expr{l, r}, T: types.Type{Kind: types.Boolean, NotNull: l.Type().NotNull && r.Type().NotNull},
		compile: func(c *Call, args []Kernel, _ *Env) Kernel { return compileLogic(args, c.Name == "OR") }}
}

// compileLogic works out the right side only for rows that the left side leaves open.
func compileLogic(args []Kernel, or bool) Kernel {
	out, decided := &result{}, bit(or)
	var open []int32
	return func(b *column.Batch, rows []int32) *column.Column {
		x := args[0](b, rows)
		to := out.ints(b.N)
		out.Nulls = nil
		open = sized(open, len(rows))
		n := 0
		for _, r := range rows {
			to[r] = x.Ints[r]
			open[n] = r
			n += int(bit(x.Ints[r] != decided) | bit(x.Null(int(r)))) // no branch that depends on the value
		}
		if n == 0 {
			return &out.Column
		}
		y := args[1](b, open[:n])
		if x.Nulls == nil && y.Nulls == nil {
			for _, r := range open[:n] {
				to[r] = y.Ints[r]
			}
			return &out.Column
		}
		out.noNulls(b.N)
		for _, r := range open[:n] {
			nullX, nullY := x.Null(int(r)), y.Null(int(r))
			to[r] = y.Ints[r]
			if nullY || nullX && y.Ints[r] != decided {
				out.SetNull(int(r))
			}
		}
		return &out.Column
	}
}

// not is NOT x.
func not(x Expr) *Call {
	return &Call{Name: "NOT", Args: []Expr{x}, T: x.Type(), compile: func(_ *Call, args []Kernel, _ *Env) Kernel {
		out := &result{}
		return func(b *column.Batch, rows []int32) *column.Column {
			x := args[0](b, rows)
			to := out.ints(b.N)
			for _, r := range rows {
				to[r] = x.Ints[r] ^ 1
			}
			out.Nulls = x.Nulls
			return &out.Column
		}
	}}
}

// is is x IS what: NULL, TRUE, FALSE or UNKNOWN, or its opposite.
func is(x Expr, what string, opposite bool) *Call {
	name := "IS " + what
	if opposite {
		name = "IS NOT " + what
	}
	return &Call{Name: name, Args: []Expr{x}, T: types.Type{Kind: types.Boolean, NotNull: true},
		compile: func(_ *Call, args []Kernel, _ *Env) Kernel {
			out, flip, want := &result{}, bit(opposite), bit(what == "TRUE")
			onlyNull := what == "NULL" || what == "UNKNOWN"
			return func(b *column.Batch, rows []int32) *column.Column {
				x := args[0](b, rows)
				to := out.ints(b.N)
				for _, r := range rows {
					null := x.Null(int(r))
					if onlyNull {
						to[r] = bit(null) ^ flip
					} else {
						to[r] = bit(!null && x.Ints[r] == want) ^ flip
					}
				}
				return &out.Column
			}
		}}
}

// choose is CASE WHEN args[0] THEN args[1] WHEN args[2] THEN args[3] … ELSE the last one END, all of the type t.
func choose(t types.Type, args []Expr) *Call {
	return &Call{Name: "CASE", Args: args, T: t}
}

// compileCase gives every branch the rows that are its own, and no others.
func compileCase(c *Call, env *Env) Kernel {
	whens, args := make([]Filter, 0, len(c.Args)/2), make([]Kernel, len(c.Args))
	for i, a := range c.Args {
		if i%2 == 0 && i+1 < len(args) {
			whens = append(whens, condition(a, env))
		} else {
			args[i] = Compile(a, env)
		}
	}
	out, form := env.Budget.newResult(), c.T.Physical()
	var left []int32
	var taken []bool
	return func(b *column.Batch, rows []int32) *column.Column {
		out.room(form, b.N)
		out.Nulls = nil
		left = append(left[:0], rows...)
		if len(taken) < b.N {
			taken = make([]bool, max(b.N, column.BatchRows))
		}
		rest := left
		for i, when := range whens {
			if len(rest) == 0 {
				break
			}
			mine := when(b, rest)
			if len(mine) == 0 {
				continue
			}
			out.put(form, args[2*i+1](b, mine), mine, b.N)
			for _, r := range mine {
				taken[r] = true
			}
			n := 0
			for _, r := range rest {
				if rest[n] = r; !taken[r] {
					n++
				}
				taken[r] = false
			}
			rest = rest[:n]
		}
		if len(rest) > 0 {
			out.put(form, args[len(args)-1](b, rest), rest, b.N)
		}
		return &out.Column
	}
}

// put copies rows of from to the same places.
func (o *result) put(form types.Physical, from *column.Column, rows []int32, n int) {
	switch form {
	case types.Ints:
		for _, r := range rows {
			o.Ints[r] = from.Ints[r]
		}
	case types.Floats:
		for _, r := range rows {
			o.Floats[r] = from.Floats[r]
		}
	case types.Texts:
		for _, r := range rows {
			o.Texts[r] = from.Texts[r]
		}
	}
	if from.Nulls == nil {
		return
	}
	for _, r := range rows {
		if from.Null(int(r)) {
			if o.Nulls == nil {
				o.noNulls(n)
			}
			o.SetNull(int(r))
		}
	}
}

// coalesce is the first of args that is not null, all of the type t. Later ones are worked out only where they are needed.
func coalesce(t types.Type, args []Expr) *Call {
	return &Call{Name: "COALESCE", Args: args, T: t, compile: func(c *Call, args []Kernel, _ *Env) Kernel {
		out, form := c.budget.newResult(), c.T.Physical()
		var left []int32
		return func(b *column.Batch, rows []int32) *column.Column {
			out.room(form, b.N)
			out.Nulls = nil
			rest := append(left[:0], rows...)
			left = rest
			for i, a := range args {
				x := a(b, rest)
				if i == len(args)-1 {
					out.put(form, x, rest, b.N)
					break
				}
				n := 0
				for _, r := range rest {
					if rest[n] = r; x.Null(int(r)) {
						n++
						continue
					}
					switch form {
					case types.Ints:
						out.Ints[r] = x.Ints[r]
					case types.Floats:
						out.Floats[r] = x.Floats[r]
					case types.Texts:
						out.Texts[r] = x.Texts[r]
					}
				}
				if rest = rest[:n]; n == 0 {
					break
				}
			}
			return &out.Column
		}
	}}
}

// OrElse returns COALESCE(x, instead), for a value of the type of x that is not NULL.
func OrElse(x Expr, instead types.Value) Expr {
	t := x.Type()
	t.NotNull = true
	return coalesce(t, []Expr{x, &Literal{Value: instead, T: t}})
}
