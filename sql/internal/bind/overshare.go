package bind

import (
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// share is a function of OVER that puts a row in proportion to its partition: it is worked out from others, such as RANK and COUNT.
type share struct {
	call    *ast.Call
	instead ast.Expr
}

// shares takes CUME_DIST, PERCENT_RANK and NTILE out of calls, and adds those that they are made of.
func (p *pass) shares(s *ast.Select, calls []*ast.Call, sc *scope) (made []share, rest []*ast.Call, err error) {
	seen := map[string]bool{}
	need := func(c *ast.Call) *ast.Call {
		if d := sc.digest(c); !seen[d] {
			seen[d], rest = true, append(rest, c)
		}
		return c
	}
	for _, c := range calls {
		name := strings.ToUpper(c.Name.Last())
		if name != "CUME_DIST" && name != "PERCENT_RANK" && name != "NTILE" {
			need(c)
			continue
		}
		if !p.looksAhead() {
			return nil, nil, at(c, "%s needs all rows of the partition: SET 'execution.runtime-mode' = 'batch'", name)
		}
		m := maker{c.At}
		all := *c.Over
		all.Frame = &ast.Frame{At: c.At, Rows: true, Start: ast.Bound{Unbounded: true}, End: ast.Bound{Unbounded: true, Following: true}}
		count := func(o *ast.Over) *ast.Call {
			return need(&ast.Call{At: c.At, Name: m.name("COUNT"), Star: true, Over: o})
		}
		place := func(name string) *ast.Call { return need(&ast.Call{At: c.At, Name: m.name(name), Over: c.Over}) }
		var x ast.Expr
		switch name {
		case "CUME_DIST":
			peers := c.Over
			if o, err := resolved(s, *c.Over); err == nil && o.Frame != nil && p.Corrects("CUME_DIST with a frame") { // none applies
				o.Window, o.Frame, peers = "", nil, &o
			}
			x = m.op(m.cast(count(peers), types.Double), "/", count(&all))
		case "PERCENT_RANK":
			n := count(&all)
			x = m.either(m.op(n, "=", m.number(1)), m.cast(m.number(0), types.Double),
				m.op(m.cast(m.op(place("RANK"), "-", m.number(1)), types.Double), "/", m.op(n, "-", m.number(1))))
		default:
			var i, n ast.Expr = place("ROW_NUMBER"), count(&all)
			if !p.Settings.Batch { // the two are updated in turn, and a number above the count would divide by zero
				n = m.either(m.op(i, ">", n), i, n)
			}
			if x, err = m.ntile(p.withFoldedArguments(c), i, n); err != nil {
				return nil, nil, err
			}
		}
		made = append(made, share{c, x})
	}
	return made, rest, nil
}

// learnShares adds the shares, when what they are made of is there.
func (p *pass) learnShares(r rel, made []share) (rel, error) {
	for _, s := range made {
		n, k, err := p.extend(r.node, r.scope, s.instead)
		if err != nil {
			return r, err
		}
		r.node, r.scope = n, r.scope.clone()
		r.scope.learn(s.call, k, n.Columns[k])
	}
	return r, nil
}

// maker writes expressions at one place in the text.
type maker struct{ at ast.At }

func (m maker) name(s string) ast.Name { return ast.Name{At: m.at, Parts: []string{s}} }
func (m maker) number(n int) ast.Expr {
	return &ast.Literal{At: m.at, Kind: ast.Number, Text: strconv.Itoa(n)}
}
func (m maker) truth(b bool) ast.Expr {
	return &ast.Literal{At: m.at, Kind: ast.Bool, Text: strings.ToUpper(strconv.FormatBool(b))}
}
func (m maker) op(l ast.Expr, op string, r ast.Expr) ast.Expr {
	return &ast.Binary{At: m.at, Op: op, L: l, R: r}
}
func (m maker) cast(x ast.Expr, k types.Kind) ast.Expr {
	return &ast.Cast{At: m.at, X: x, To: types.Of(k)}
}
func (m maker) either(cond, then, other ast.Expr) ast.Expr {
	return &ast.Case{At: m.at, Whens: []ast.When{{Cond: cond, Then: then}}, Else: other}
}

// ntile is the bucket of row number i of n: the first n % buckets of them have one row more than the others.
func (m maker) ntile(c *ast.Call, i, n ast.Expr) (ast.Expr, error) {
	buckets := 0
	if len(c.Args) == 1 {
		if l, ok := c.Args[0].(*ast.Literal); ok {
			buckets, _ = strconv.Atoi(l.Text) // 0 is refused below; too large a number gives the same buckets as the largest
		}
	}
	if buckets < 1 {
		return nil, at(c, "NTILE takes the number of buckets: an integer above 0")
	}
	size, larger := m.op(n, "/", m.number(buckets)), m.op(n, "%", m.cast(m.number(buckets), types.BigInt))
	before := m.op(i, "-", m.number(1))
	inLarger := m.op(larger, "*", m.op(size, "+", m.number(1)))
	return m.op(m.number(1), "+", m.either(m.op(before, "<", inLarger),
		m.op(before, "/", m.op(size, "+", m.number(1))),
		m.op(larger, "+", m.op(m.op(before, "-", inLarger), "/", size)))), nil
}

// setSpan sets the bounds of a frame for which all rows of the partition are there.
func (f *frame) setSpan(by *ast.Frame, offset func(ast.Expr) (int64, error)) error {
	s := logical.Span{}
	for _, e := range []struct {
		of *ast.Bound
		to *logical.Edge
	}{{&by.Start, &s.From}, {&by.End, &s.To}} {
		switch {
		case e.of.Unbounded:
			e.to.Unbounded = true
		case e.of.Offset != nil:
			n, err := offset(e.of.Offset)
			if err != nil {
				return err
			}
			e.to.Offset = -n
			if e.of.Following {
				e.to.Offset = n
			}
		}
	}
	if !s.From.Unbounded || s.To != (logical.Edge{}) {
		f.span = &s
	}
	return nil
}

// offset is so many rows, or a step of the order: a whole number, or an interval.
func (p *pass) offset(f *frame, e ast.Expr) (int64, error) {
	if l, ok := e.(*ast.Literal); ok && l.Kind == ast.Number {
		if n, err := strconv.ParseInt(l.Text, 10, 64); err == nil { // other numbers are refused below
			return n, nil
		}
	}
	if f.rows {
		return 0, at(e, "ROWS takes an integer")
	}
	if _, ok := e.(*ast.Literal); ok {
		return 0, at(e, "RANGE takes an integer, or an interval of days or less")
	}
	return p.milliseconds(e)
}
