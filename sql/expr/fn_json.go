package expr

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/numtext"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	is := func(what string, fits func(v any) bool) {
		define("IS "+what+"(text) bool!", boolFunc(func(r *row) bool {
			if r.isNull(0) {
				return false
			}
			v, err := jsontext.Outline(r.document())
			return err == nil && fits(v)
		}), seesNulls)
	}
	object := func(v any) bool { _, ok := v.(map[string]any); return ok }
	array := func(v any) bool { _, ok := v.([]any); return ok }
	is("JSON", func(any) bool { return true })
	is("JSON VALUE", func(any) bool { return true })
	is("JSON OBJECT", object)
	is("JSON ARRAY", array)
	is("JSON SCALAR", isScalar)
	define("JSON_QUOTE(text) text", textFunc(quote))
	define("JSON_UNQUOTE(text) text", textFunc(func(r *row) string { return unquote(r, r.text(0)) }))
	define("JSON_STRING(any) text", prepared(func(c *Call, _ *Env) any {
		return textFunc(func(r *row) string { return r.finish(r.appendJSON(r.buffer(), 0, nested(c.Args[0]))) })
	}))
	define("JSON(text) text?", textFunc(func(r *row) string {
		if strings.Trim(r.text(0), " \t\r\n") == "" {
			r.setNull()
			return ""
		}
		v, err := jsontext.Parse(r.document())
		if err != nil {
			r.call.fail("", "'%s' is not valid JSON", shorten(r.text(0)))
		}
		return string(jsontext.Append(nil, v))
	}))
}

// quoteGrowth is the most bytes that JSON_QUOTE adds for one that is not ASCII, or is a slash.
const quoteGrowth = 2

func quote(r *row) string {
	s := r.text(0)
	if len(s) > maxBuffer {
		n := jsontext.Size(s, MaxRowBytes)
		for i := range len(s) {
			n += quoteGrowth * bit(s[i] >= utf8.RuneSelf || s[i] == '/')
		}
		r.reserve(n)
	}
	return jsontext.Quote(s)
}

func isScalar(v any) bool {
	switch v.(type) {
	case map[string]any, []any:
		return false
	}
	return true
}

// json is argument i for jsontext.Append.
func (r *row) json(i int) any {
	t := r.typeOf(i)
	v, ok := jsontext.Of(t, r.value(i))
	if !ok {
		r.call.fail("map keys must be strings", "%s cannot be represented in JSON", kindOf(t))
	}
	return v
}

// unquote is what a JSON text between quotes says; what is no JSON stays as it is.
func unquote(r *row, s string) string {
	if len(s) < 2 || s[0] != '"' || s[len(s)-1] != '"' {
		return s
	}
	if _, err := jsontext.Parse(s); err != nil { // JSON_UNQUOTE is defined so
		return s
	}
	var out strings.Builder
	for in := s[1 : len(s)-1]; in != ""; {
		if in[0] != '\\' || len(in) == 1 {
			out.WriteByte(in[0])
			in = in[1:]
			continue
		}
		n := 2
		if in[1] == 'u' {
			for n = min(6, len(in)); len(in) >= n+6 && in[n] == '\\' && in[n+1] == 'u'; {
				n += 6 // two of them may be one character
			}
		}
		var part string
		if json.Unmarshal([]byte(`"`+in[:n]+`"`), &part) != nil {
			r.call.fail("", "'%s' has an invalid JSON escape", shorten(s))
		}
		out.WriteString(part)
		in = in[n:]
	}
	return out.String()
}

// clauses are what was written behind the arguments; never nil.
func clauses(e *ast.Call) *ast.JSONClauses {
	if e.JSON == nil {
		return &ast.JSONClauses{}
	}
	return e.JSON
}

// jsonArgs checks that there are a text and a path, and reads the path when it is constant.
func jsonArgs(e *ast.Call, args []Expr) ([]Expr, error) {
	name := strings.ToUpper(e.Name.Last())
	if err := need(e, args, 2, 2, name+"(json, '$.path')"); err != nil {
		return nil, err
	}
	out := make([]Expr, 2)
	for i, a := range args {
		if t := a.Type(); !t.IsText() && t.Kind != types.Null {
			return nil, wrong(e, name+" needs strings, not "+kindOf(t), castHint(a, "STRING"))
		}
		if out[i] = a; a.Type().Kind == types.Null {
			out[i] = cast(a, types.Of(types.Varchar))
		}
	}
	return out, nil
}

// jsonPaths finds the path of a call. It keeps the last one.
type jsonPaths struct {
	text string
	last *jsontext.Path
	err  error
	some bool
	scan func(r *row) jsontext.Found // of a constant path
}

func newJSONPaths(c *Call, env *Env) *jsonPaths {
	paths := &jsonPaths{last: constantPath(c.Args[1])}
	if paths.last != nil {
		paths.scan = env.finder(c.Args[0], paths.last)
	}
	return paths
}

// find is what the path in argument 1 finds in argument 0. A lax path finds nothing in a text that is no JSON.
func (c *jsonPaths) find(r *row) (v any, lax bool, err error) {
	if c.scan != nil {
		v, err = c.last.Value(r.document(), c.scan(r))
		return v, c.last.Lax, err
	}
	if !c.some || c.text != r.text(1) {
		c.text, c.some = r.text(1), true
		c.last, c.err = jsontext.ParsePath(c.text)
	}
	if c.err != nil {
		return nil, false, c.err
	}
	v, err = c.last.Value(r.document(), c.last.Scan(r.text(0)))
	return v, c.last.Lax, err
}

func bindJSONExists(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	args, err := jsonArgs(e, args)
	if err != nil {
		return nil, err
	}
	onError := clauses(e).OnError
	return &Call{Name: "JSON_EXISTS", Args: args, T: types.Type{Kind: types.Boolean}, Detail: onError,
		compile: func(c *Call, kernels []Kernel, env *Env) Kernel {
			paths := newJSONPaths(c, env)
			return rowByRow(c, kernels, boolFunc(func(r *row) bool {
				v, _, err := paths.find(r)
				if err == nil {
					return v != nil
				}
				switch onError {
				case "TRUE":
					return true
				case "UNKNOWN":
					r.setNull()
				case "ERROR":
					c.fail("", "%v", err)
				}
				return false
			}), true)
		}}, nil
}

// bindJSONValue adds the values of DEFAULT … ON EMPTY and DEFAULT … ON ERROR as arguments 2 and 3.
func bindJSONValue(b *binder, e *ast.Call, args []Expr) (Expr, error) {
	args, err := jsonArgs(e, args)
	if err != nil {
		return nil, err
	}
	cl := clauses(e)
	t := types.Of(types.Varchar)
	if cl.Returning != nil {
		t = cl.Returning.Nullable()
	}
	if !t.IsText() && !t.IsNumber() && t.Kind != types.Boolean {
		return nil, wrong(e, "JSON_VALUE does not return "+kindOf(t), "write RETURNING STRING, and CAST its result")
	}
	for _, d := range []ast.Expr{cl.DefaultOnEmpty, cl.DefaultError} {
		var x Expr = &Literal{T: t}
		if d != nil {
			if x, err = b.bind(d); err != nil {
				return nil, err
			}
			if !CanCast(x.Type(), t) {
				return nil, wrong(d, "the DEFAULT is "+kindOf(x.Type())+", and not "+kindOf(t), "")
			}
		}
		args = append(args, cast(x, t))
	}
	detail := " RETURNING " + t.String() + " " + cl.OnEmpty + " " + cl.OnError
	return &Call{Name: "JSON_VALUE", Args: args, T: t, Detail: detail, compile: func(c *Call, kernels []Kernel, env *Env) Kernel {
		paths := newJSONPaths(c, env)
		padding := valueBytes(t, "", true)
		if paths.scan != nil && t.IsText() && givesNull(cl.OnEmpty) && givesNull(cl.OnError) {
			return rowByRow(c, kernels[:1], textFunc(func(r *row) string {
				s, ok := paths.last.Text(r.text(0), paths.scan(r))
				r.null = !ok
				r.reserve(padding)
				return fit(t, s, " ")
			}), true)
		}
		general := func(r *row) types.Value {
			if r.isNull(0) || r.isNull(1) {
				return nil
			}
			v, lax, err := paths.find(r)
			switch {
			case err != nil:
			case v == nil || lax && !isScalar(v):
				return r.instead(cl.OnEmpty, 2, "the path finds nothing")
			case isScalar(v):
				r.reserve(padding)
				return ofJSON(c, t, v)
			}
			msg := "the path finds no single value"
			if err != nil {
				msg = err.Error()
			}
			return r.instead(cl.OnError, 3, msg)
		}
		if paths.scan != nil && t.IsWhole() {
			return rowByRow(c, kernels, jsonInteger(t.Kind, paths.scan, general), false)
		}
		return rowByRow(c, kernels, valueFunc(general), false)
	}}, nil
}

// jsonInteger is JSON_VALUE for an integer type. It leaves all but valid integers to general.
func jsonInteger(kind types.Kind, scan func(*row) jsontext.Found, general valueFunc) intFunc {
	return func(r *row) int64 {
		if !r.isNull(0) {
			if n, ok := scan(r).Int(); ok && wrap(kind, n) == n {
				return n
			}
		}
		n, ok := general(r).(int64)
		r.null = !ok
		return n
	}
}

// constantPath is nil unless e is a constant and valid path.
func constantPath(e Expr) *jsontext.Path {
	if text, ok := constantText(e); ok {
		if path, err := jsontext.ParsePath(text); err == nil { // find parses it again, and applies ON ERROR
			return path
		}
	}
	return nil
}

func givesNull(how string) bool { return how != "DEFAULT" && how != "ERROR" }

// instead is NULL, the DEFAULT in argument i, or an error.
func (r *row) instead(how string, i int, msg string) types.Value {
	switch how {
	case "DEFAULT":
		return r.value(i)
	case "ERROR":
		r.call.fail("omit ERROR ON … to get NULL instead", "%s", msg)
	}
	return nil
}

// ofJSON is a scalar as a value of the type t. A number in quotes is no number, as in Flink.
func ofJSON(c *Call, t types.Type, v any) types.Value {
	if t.IsText() {
		s, _ := jsontext.ScalarText(v)
		return fit(t, s, " ")
	}
	if t.Kind == types.Boolean {
		if b, ok := v.(bool); ok {
			return b
		}
	} else if n, ok := v.(json.Number); ok {
		out, msg := convert(types.Of(types.Varchar), t, nil)(string(n))
		if msg != "" {
			c.fail("", "%s", msg)
		}
		return out
	}
	c.fail("omit RETURNING, and use TRY_CAST", "%s is not a valid %s", shorten(string(jsontext.Append(nil, v))), kindOf(t))
	return nil
}

func bindJSONQuery(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	args, err := jsonArgs(e, args)
	if err != nil {
		return nil, err
	}
	cl := clauses(e)
	t := types.Of(types.Varchar)
	if cl.Returning != nil {
		t = cl.Returning.Nullable()
	}
	list := t.Kind == types.Array
	if list && !t.Elem.IsText() || !list && !t.IsText() {
		return nil, wrong(e, "JSON_QUERY does not return "+kindOf(t), "write RETURNING ARRAY<STRING>, or leave it out")
	}
	if list && (cl.OnEmpty == "EMPTY OBJECT" || cl.OnError == "EMPTY OBJECT") {
		return nil, wrong(e, "an ARRAY cannot be an EMPTY OBJECT", "write EMPTY ARRAY")
	}
	instead := func(r *row, how, msg string) types.Value {
		switch how {
		case "EMPTY ARRAY":
			if list {
				return []types.Value{}
			}
			return "[]"
		case "EMPTY OBJECT":
			return "{}"
		}
		return r.instead(how, 0, msg)
	}
	detail := " RETURNING " + t.String() + " " + cl.Wrapper + " " + cl.OnEmpty + " " + cl.OnError
	return &Call{Name: "JSON_QUERY", Args: args, T: t, Detail: detail, compile: func(c *Call, kernels []Kernel, env *Env) Kernel {
		paths := newJSONPaths(c, env)
		return rowByRow(c, kernels, valueFunc(func(r *row) types.Value {
			v, lax, err := paths.find(r)
			if err != nil {
				return instead(r, cl.OnError, err.Error())
			}
			if _, isList := v.([]any); v != nil && (strings.Contains(cl.Wrapper, "UNCONDITIONAL") || strings.Contains(cl.Wrapper, "CONDITIONAL") && !isList) {
				v = []any{v}
			}
			switch {
			case v == nil || lax && isScalar(v):
				return instead(r, cl.OnEmpty, "the path finds nothing")
			case isScalar(v):
				return instead(r, cl.OnError, "the path finds neither a list nor an object")
			case !list:
				return string(r.appendTree(nil, v))
			}
			r.reserve(jsontext.Size(v, MaxRowBytes))
			items, isList := v.([]any)
			if !isList {
				return instead(r, cl.OnError, "the path finds no list")
			}
			return textsOf(items)
		}), true)
	}}, nil
}

func textsOf(items []any) []types.Value {
	out := make([]types.Value, len(items))
	for i, item := range items {
		switch item := item.(type) {
		case nil:
		case string:
			out[i] = item
		default:
			out[i] = string(jsontext.Append(nil, item))
		}
	}
	return out
}

// nested says whether an argument is JSON already, and not a text that needs quotes.
func nested(e Expr) bool {
	c, ok := e.(*Call)
	return ok && (c.Name == "JSON_OBJECT" || c.Name == "JSON_ARRAY" || c.Name == "JSON")
}

// appendJSON appends argument i. raw says that it is JSON already.
func (r *row) appendJSON(b []byte, i int, raw bool) []byte {
	switch t := &r.types[i]; {
	case r.isNull(i):
		return append(b, "null"...)
	case raw:
		r.reserve(int64(len(b) + len(r.text(i))))
		return append(b, r.text(i)...)
	case t.Kind == types.Varchar, t.Kind == types.Char:
		return r.appendQuoted(b, r.text(i))
	case t.IsWhole():
		return numtext.AppendInt(b, r.int(i))
	}
	if out, ok := r.appendUnboxedJSON(b, i); ok {
		r.reserve(int64(len(out)))
		return out
	}
	return r.appendTree(b, r.json(i))
}

// appendUnboxedJSON is the fast path of appendJSON. It leaves rare values and all errors to the tree.
func (r *row) appendUnboxedJSON(b []byte, i int) ([]byte, bool) {
	switch t := &r.types[i]; t.Kind {
	case types.Float, types.Double:
		return numtext.AppendDouble(b, r.float(i))
	case types.Decimal:
		return jsontext.AppendDecimal(b, r.decimal(i), t.Scale)
	case types.Array, types.Map, types.Row:
		for k := len(r.writers); k <= i; k++ {
			r.writers = append(r.writers, jsontext.NewWriter(&r.types[k]))
		}
		return r.writers[i].Append(b, r.text(i))
	}
	return b, false
}

// rawArgs says for each argument whether it is JSON already. It looks at what was written, as constants are worked out by now.
func rawArgs(e *ast.Call, args []Expr) []bool {
	raw := make([]bool, len(args))
	for i, a := range args {
		raw[i] = nested(a)
		if c, ok := e.Args[i].(*ast.Call); ok {
			switch strings.ToUpper(c.Name.Last()) {
			case "JSON_OBJECT", "JSON_ARRAY", "JSON":
				raw[i] = true
			}
		}
	}
	return raw
}

func canBeJSON(e *ast.Call, args []Expr) error {
	for i, a := range args {
		if k := a.Type().Kind; k == types.Raw || k == types.Symbol {
			return wrong(e.Args[i], kindOf(a.Type())+" cannot be represented in JSON", "CAST it to STRING")
		}
	}
	return nil
}

// bindJSONObject has keys and values in turns.
func bindJSONObject(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	if len(args)%2 != 0 {
		return nil, wrong(e, "JSON_OBJECT has a key without a value", "it is JSON_OBJECT(KEY 'name' VALUE value, …)")
	}
	if err := canBeJSON(e, args); err != nil {
		return nil, err
	}
	for i := 0; i < len(args); i += 2 {
		if !args[i].Type().IsText() {
			return nil, wrong(e.Args[i], "a key must be a string, not "+kindOf(args[i].Type()), castHint(args[i], "STRING"))
		}
	}
	absent, raw := clauses(e).OnNull == "ABSENT", rawArgs(e, args)
	return &Call{Name: "JSON_OBJECT", Args: args, T: jsonResult(), Detail: clauses(e).OnNull, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
		if f := fixedObject(c.Args, raw, absent); f != nil {
			return rowByRow(c, kernels, f, false)
		}
		var keys []int // their arguments
		return rowByRow(c, kernels, textFunc(func(r *row) string {
			keys = keys[:0]
			for i := 0; i < len(args); i += 2 {
				if r.isNull(i) {
					c.fail("", "a key is NULL")
				}
				if !absent || !r.isNull(i+1) {
					keys = append(keys, i)
				}
			}
			slices.SortStableFunc(keys, func(a, b int) int { return strings.Compare(r.text(a), r.text(b)) })
			b := append(r.buffer(), '{')
			for n, i := range keys {
				if n+1 < len(keys) && r.text(keys[n+1]) == r.text(i) {
					continue // of a repeated key the last one counts
				}
				b = r.appendJSON(append(r.appendQuoted(separated(b), r.text(i)), ':'), i+1, raw[i+1])
			}
			return r.finish(append(b, '}'))
		}), false)
	}}, nil
}

// fixedObject is JSON_OBJECT with keys that are sorted and quoted once. It is nil unless they are distinct constants.
func fixedObject(args []Expr, raw []bool, absent bool) textFunc {
	type member struct {
		key, label string
		value      int // the argument
	}
	var members []member
	for i := 0; i < len(args); i += 2 {
		key, constant := constantText(args[i])
		at, repeated := slices.BinarySearchFunc(members, key, func(m member, key string) int { return strings.Compare(m.key, key) })
		if !constant || repeated {
			return nil
		}
		members = slices.Insert(members, at, member{key, string(jsontext.AppendString(nil, key)) + ":", i + 1})
	}
	return func(r *row) string {
		b := append(r.buffer(), '{')
		for _, m := range members {
			if !absent || !r.isNull(m.value) {
				b = r.appendJSON(append(separated(b), m.label...), m.value, raw[m.value])
			}
		}
		return r.finish(append(b, '}'))
	}
}

// separated appends a comma, unless b has only the opening bracket.
func separated(b []byte) []byte {
	if len(b) > 1 {
		return append(b, ',')
	}
	return b
}

func jsonResult() types.Type {
	return types.Type{Kind: types.Varchar, Length: types.MaxLength, NotNull: true}
}

func bindJSONArray(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	if err := canBeJSON(e, args); err != nil {
		return nil, err
	}
	null, raw := clauses(e).OnNull == "NULL", rawArgs(e, args)
	return &Call{Name: "JSON_ARRAY", Args: args, T: jsonResult(), Detail: clauses(e).OnNull, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
		return rowByRow(c, kernels, textFunc(func(r *row) string {
			b := append(r.buffer(), '[')
			for i := range args {
				if null || !r.isNull(i) {
					b = r.appendJSON(separated(b), i, raw[i])
				}
			}
			return r.finish(append(b, ']'))
		}), false)
	}}, nil
}
