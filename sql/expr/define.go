package expr

import (
	"sort"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// definition is one way to call a function. Several of one name are its overloads.
type definition struct {
	name   string
	params []param
	// least is how many arguments must be there; the last parameter stands for any number of them when rest is set.
	least  int
	rest   bool
	result func(args []Expr) types.Type
	// f is one of the forms in function.go, or a prepared.
	f        any
	sees     bool // nulls, too
	volatile bool
	sig      string
	// patterns are the places of the arguments that are regular expressions.
	patterns []int
}

// prepared makes one of the forms for each kernel: for functions that keep something between rows, or need their types.
type prepared func(c *Call, env *Env) any

// param is a kind of argument: to is the type that an argument becomes.
type param struct {
	name string
	to   func(t types.Type) (types.Type, bool)
}

func becomes(k types.Kind, fits func(types.Type) bool) func(types.Type) (types.Type, bool) {
	return func(t types.Type) (types.Type, bool) { return types.Of(k), t.Kind == types.Null || fits(t) }
}

func stays(k types.Kind, fits func(types.Type) bool) func(types.Type) (types.Type, bool) {
	return func(t types.Type) (types.Type, bool) {
		if t.Kind == types.Null {
			return types.Of(k), true
		}
		return t, fits(t)
	}
}

func isKind(k types.Kind) func(types.Type) bool {
	return func(t types.Type) bool { return t.Kind == k }
}

// params are the kinds that signatures name.
var params = map[string]func(types.Type) (types.Type, bool){
	"text":     stays(types.Varchar, types.Type.IsText),
	"bytes":    stays(types.Varbinary, types.Type.IsBytes),
	"string":   stays(types.Varchar, func(t types.Type) bool { return t.IsText() || t.IsBytes() }),
	"int":      becomes(types.Int, types.Type.IsWhole),
	"bigint":   becomes(types.BigInt, types.Type.IsWhole),
	"whole":    stays(types.Int, types.Type.IsWhole),
	"double":   becomes(types.Double, types.Type.IsNumber),
	"number":   stays(types.Int, types.Type.IsNumber),
	"bool":     stays(types.Boolean, isKind(types.Boolean)),
	"time":     stays(types.Timestamp, types.Type.IsTemporal),
	"any":      stays(types.Varchar, func(types.Type) bool { return true }),
	"array":    stays(types.Null, isKind(types.Array)),
	"map":      stays(types.Null, isKind(types.Map)),
	"multiset": stays(types.Null, isKind(types.Multiset)),
	"texts":    stays(types.Null, func(t types.Type) bool { return t.Kind == types.Array && t.Elem.IsText() }),
	"sortable": stays(types.Null, func(t types.Type) bool {
		return t.Kind == types.Array && (t.Elem.Comparable() || t.Elem.Kind == types.Null)
	}),
	"scalar": stays(types.Int, func(t types.Type) bool {
		return t.IsText() || t.IsNumber() || t.IsTemporal() || t.Kind == types.Boolean
	}),
	"word": stays(types.Symbol, isKind(types.Symbol)),
}

// results are the types that signatures name. A "?" behind one says that it is always nullable, a "!" that it never is; otherwise
// it is nullable when an argument is.
var results = map[string]func(args []Expr) types.Type{
	"text":    func([]Expr) types.Type { return types.Of(types.Varchar) },
	"bytes":   func([]Expr) types.Type { return types.Of(types.Varbinary) },
	"int":     func([]Expr) types.Type { return types.Of(types.Int) },
	"bigint":  func([]Expr) types.Type { return types.Of(types.BigInt) },
	"double":  func([]Expr) types.Type { return types.Of(types.Double) },
	"bool":    func([]Expr) types.Type { return types.Of(types.Boolean) },
	"date":    func([]Expr) types.Type { return types.Of(types.Date) },
	"texts":   func([]Expr) types.Type { return arrayOf(types.Of(types.Varchar)) },
	"first":   func(args []Expr) types.Type { return args[0].Type() },
	"varying": func(args []Expr) types.Type { return varying(args[0].Type()) },
}

func arrayOf(elem types.Type) types.Type { return types.Type{Kind: types.Array, Elem: &elem} }

// varying is VARCHAR for CHAR, and VARBINARY for BINARY.
func varying(t types.Type) types.Type {
	switch t.Kind {
	case types.Char:
		t.Kind = types.Varchar
	case types.Binary:
		t.Kind = types.Varbinary
	}
	return t
}

var functions = map[string][]*definition{}

// option changes a definition.
type option func(*definition)

func seesNulls(d *definition)  { d.sees = true }
func isVolatile(d *definition) { d.volatile = true }
func returns(f func(args []Expr) types.Type) option {
	return func(d *definition) { d.result = f }
}

// define adds a function. sig is such as "LPAD(text, int, text) text?", with [, int] for what may be left out and … for more of the
// same.
func define(sig string, f any, options ...option) {
	open, end := strings.IndexByte(sig, '('), strings.LastIndexByte(sig, ')')
	d := &definition{name: sig[:open], f: f, sig: sig[:end+1]}
	needed, optional, _ := strings.Cut(sig[open+1:end], "[")
	if d.rest = strings.HasSuffix(needed, "…"); d.rest {
		needed = strings.TrimSuffix(needed, "…")
	}
	add := func(list string) {
		for _, name := range strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' || r == ']' || r == '[' }) {
			to := params[name]
			if to == nil {
				panic("sql/expr: no such kind of argument: " + name)
			}
			d.params = append(d.params, param{name, to})
		}
	}
	add(needed)
	d.least = len(d.params)
	add(optional)
	if result := strings.TrimSpace(sig[end+1:]); result != "" {
		d.result = resultOf(result)
	}
	for _, o := range options {
		o(d)
	}
	functions[d.name] = append(functions[d.name], d)
}

func resultOf(name string) func(args []Expr) types.Type {
	base := results[strings.TrimRight(name, "?!")]
	if base == nil {
		panic("sql/expr: no such type of a result: " + name)
	}
	return func(args []Expr) types.Type {
		t := base(args)
		switch name[len(name)-1] {
		case '?':
			t.NotNull = false
		case '!':
			t.NotNull = true
		default:
			t.NotNull = allNotNull(args)
		}
		return t
	}
}

func allNotNull(args []Expr) bool {
	for _, a := range args {
		if !a.Type().NotNull {
			return false
		}
	}
	return true
}

// alias gives a function a second name.
func alias(name, of string) { functions[name] = functions[of] }

// fits is args as the parameters want them; nil when they do not fit.
func (d *definition) fits(args []Expr) []Expr {
	if len(args) < d.least || len(args) > len(d.params) && !d.rest {
		return nil
	}
	out := make([]Expr, len(args))
	for i, a := range args {
		t, ok := d.params[min(i, len(d.params)-1)].to(a.Type())
		if !ok {
			return nil
		}
		if t.Kind != types.Null {
			a = cast(a, t)
		}
		out[i] = a
	}
	return out
}

func (d *definition) call(args []Expr) *Call {
	c := &Call{Name: d.name, Args: args, Volatile: d.volatile}
	if d.result != nil {
		c.T = d.result(args)
	}
	c.compile = func(c *Call, kernels []Kernel, env *Env) Kernel {
		f := d.f
		if p, ok := f.(prepared); ok {
			f = p(c, env)
		}
		return rowByRow(c, kernels, f, !d.sees)
	}
	return c
}

// function finds the overload that takes args.
func (b *binder) function(e ast.Node, name string, args []Expr) (Expr, error) {
	all := functions[name]
	for _, d := range all {
		fitting := d.fits(args)
		if fitting == nil {
			continue
		}
		c := d.call(fitting)
		for _, i := range d.patterns {
			if err := b.checkPattern(e, c, i); err != nil {
				return nil, err
			}
		}
		return c, nil
	}
	if all == nil {
		return nil, unknownFunction(e, name)
	}
	var sigs []string
	for _, d := range all {
		sigs = append(sigs, d.sig)
	}
	ts := make([]types.Type, len(args))
	for i, a := range args {
		ts[i] = a.Type()
	}
	return nil, wrong(e, name+" does not take ("+list(ts)+")", "it is "+strings.Join(sigs, " or "))
}

func unknownFunction(e ast.Node, name string) error {
	hint := ""
	if near := Near(name, Functions()); near != "" {
		hint = "did you mean " + near + "?"
	}
	return wrong(e, "function "+name+" not found", hint)
}

// Functions are the names of all functions that Bind knows, in order.
func Functions() []string {
	var names []string
	for n := range functions {
		if n[0] >= 'A' && n[0] <= 'Z' && !strings.Contains(n, " ") {
			names = append(names, n)
		}
	}
	for n := range forms {
		if functions[n] == nil {
			names = append(names, n)
		}
	}
	names = append(names, UserFunctions()...)
	sort.Strings(names)
	return names
}

// text is a constant argument, and whether it is one.
func constantText(e Expr) (string, bool) {
	l, ok := e.(*Literal)
	if !ok || l.Value == nil {
		return "", false
	}
	s, ok := l.Value.(string)
	return s, ok
}
