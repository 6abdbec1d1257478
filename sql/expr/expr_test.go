package expr

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func ref(name string) ast.Expr                     { return &ast.Ref{Name: ast.Name{Parts: []string{name}}} }
func num(text string) ast.Expr                     { return &ast.Literal{Kind: ast.Number, Text: text} }
func op(l ast.Expr, o string, r ast.Expr) ast.Expr { return &ast.Binary{Op: o, L: l, R: r} }

// table has columns i INT, d DOUBLE and s STRING, with a null in each.
func table() (*Scope, *column.Batch) {
	ts := []types.Type{types.Of(types.Int), types.Of(types.Double), types.Of(types.Varchar)}
	b := column.Builder{Types: ts}
	b.Row(0, int64(1), 1.5, "a")
	b.Row(0, int64(0), nil, "b")
	b.Row(0, nil, 0.0, nil)
	b.Row(0, int64(4), -2.0, "d")
	batch := b.Take()
	return &Scope{Columns: []Name{{Column: "i", Type: ts[0]}, {Column: "d", Type: ts[1]}, {Column: "s", Type: ts[2]}}}, &batch
}

func TestKernelsOverColumns(t *testing.T) {
	scope, batch := table()
	i := ref("i")
	for _, c := range []struct {
		e    ast.Expr
		want []types.Value
	}{
		{op(i, "+", num("1")), []types.Value{int64(2), int64(1), nil, int64(5)}},
		{op(i, "*", ref("d")), []types.Value{1.5, nil, nil, -8.0}},
		{op(i, ">", num("0")), []types.Value{true, false, nil, true}},
		{op(op(i, ">", num("0")), "AND", op(ref("d"), ">", num("0"))), []types.Value{true, false, false, false}},
		{op(op(i, ">", num("0")), "OR", op(ref("d"), "=", num("0"))), []types.Value{true, nil, true, true}},
		{&ast.Case{Whens: []ast.When{{Cond: op(i, "<>", num("0")), Then: op(num("12"), "/", i)}}}, []types.Value{int64(12), nil, nil, int64(3)}},
		{&ast.Cast{X: i, To: types.Of(types.Varchar)}, []types.Value{"1", "0", nil, "4"}},
	} {
		e, err := Bind(c.e, scope)
		if err != nil {
			t.Fatal(err)
		}
		got := Compile(e, nil)(batch, batch.Selected())
		for r, want := range c.want {
			if v := got.Value(e.Type(), r); v != want {
				t.Errorf("%s, row %d: %v, not %v", e, r, v, want)
			}
		}
	}
}

func TestDivisionByZeroNamesTheExpression(t *testing.T) {
	scope, batch := table()
	e, err := Bind(op(num("1"), "/", ref("i")), scope)
	if err != nil {
		t.Fatal(err)
	}
	func() {
		defer Recover(&err)
		Compile(e, nil)(batch, batch.Selected())
	}()
	if want := "1 / i: division by zero; write NULLIF(divisor, 0) to get NULL instead"; err == nil || err.Error() != want {
		t.Fatalf("%v, not %s", err, want)
	}
}

// TestNestingCostsNoMoreThanItsLength has forms that read their first argument more than once, 300 deep.
func TestNestingCostsNoMoreThanItsLength(t *testing.T) {
	scope, batch := table()
	e := op(ref("i"), "+", num("1"))
	for range 300 {
		e = call("NULLIF", op(e, "+", num("0")), num("7"))
	}
	bound, err := Bind(e, scope)
	if err != nil {
		t.Fatal(err)
	}
	if got := Compile(bound, nil)(batch, batch.Selected()).Value(bound.Type(), 0); got != int64(2) {
		t.Fatal(got)
	}
}

// FuzzLike holds LIKE against a regular expression.
func FuzzLike(f *testing.F) {
	f.Add("a%b_c", "axxbyc")
	f.Add("%a%a%", "banana")
	f.Add(`\%\_\\`, `%_\`)
	f.Fuzz(func(t *testing.T, like, s string) {
		if !utf8.ValidString(like) || !utf8.ValidString(s) || strings.ContainsRune(like+s, anyRune) || len(like) > 30 {
			return
		}
		var re strings.Builder
		re.WriteString("(?s)^")
		for in := []rune(like); len(in) > 0; in = in[1:] {
			switch {
			case in[0] == '\\' && len(in) > 1 && strings.ContainsRune(`%_\`, in[1]):
				in = in[1:]
				re.WriteString(regexp.QuoteMeta(string(in[0])))
			case in[0] == '%':
				re.WriteString(".*")
			case in[0] == '_':
				re.WriteString("[^" + lineEnds + "]")
			default:
				re.WriteString(regexp.QuoteMeta(string(in[0])))
			}
		}
		want := regexp.MustCompile(re.String() + "$").MatchString(s)
		if got := likeMatcher(&Call{Name: "LIKE"}, like, "")(s); got != want {
			t.Fatalf("%q LIKE %q: %v", s, like, got)
		}
	})
}
