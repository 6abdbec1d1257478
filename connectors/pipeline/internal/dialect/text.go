package dialect

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/javaregexp"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

func (b *binder) concat(left, right ast.Expr) (expr.Expr, error) {
	args, err := b.all(left, right)
	if err != nil {
		return nil, err
	}
	return b.join(args)
}

// join concatenates the texts of values, in which NULL is "null". Binary strings are left to SQL.
func (b *binder) join(args []expr.Expr) (expr.Expr, error) {
	if len(args) == 0 || slices.ContainsFunc(args, func(a expr.Expr) bool { return a.Type().IsBytes() }) {
		return nil, nil
	}
	var joined expr.Expr
	for _, a := range args {
		x, err := b.toText(a)
		if err == nil && !x.Type().NotNull {
			x, err = b.sql("COALESCE(a, 'null')", x)
		}
		if err == nil && joined != nil {
			x, err = b.sql("CONCAT(a, b)", joined, x)
		}
		if err != nil {
			return nil, err
		}
		joined = x
	}
	return joined, nil
}

// trim is TRIM(x), which also removes control characters.
func trim(args []expr.Expr) (expr.Expr, error) {
	if len(args) == 2 && word(args[0]) == "BOTH" {
		args = args[1:]
	}
	if len(args) != 1 || !areText(args...) {
		return nil, nil
	}
	return function("trim", text, stateless(func(v []types.Value) (types.Value, error) {
		return strings.TrimFunc(v[0].(string), func(r rune) bool { return r <= ' ' }), nil
	}), args...), nil
}

// word returns a constant string or symbol in upper case, or "".
func word(x expr.Expr) string {
	if l, ok := x.(*expr.Literal); ok {
		s, _ := l.Value.(string) // any other value is no word
		return strings.ToUpper(s)
	}
	return ""
}

// like searches for a regular expression. With ESCAPE it is SQL's.
func (b *binder) like(e *ast.Like) (expr.Expr, error) {
	if e.Similar || e.Escape != nil {
		return nil, nil
	}
	args, err := b.all(e.X, e.Pattern)
	if err != nil || !areText(args...) {
		return nil, err
	}
	if l, ok := args[1].(*expr.Literal); ok && l.Value != nil {
		if _, err := javaregexp.Compile(l.Value.(string)); err != nil {
			return nil, ast.Errorf(e, "LIKE without ESCAPE takes a regular expression: %v", err)
		}
	}
	return function("like", types.Of(types.Boolean), func() rowFunc {
		var pattern string
		var matcher *javaregexp.Matcher
		return func(v []types.Value) (types.Value, error) {
			if matcher == nil || pattern != v[1] {
				re, err := javaregexp.Compile(v[1].(string))
				if err != nil {
					return nil, err
				}
				pattern, matcher = re.String(), re.Matcher()
			}
			match, err := matcher.Find(v[0].(string))
			return (match != nil) != e.Not, err
		}
	}, args...), nil
}

// index is x[i] for a VARIANT, and for an array with a constant index below 1.
func (b *binder) index(e *ast.Index) (expr.Expr, error) {
	args, err := b.all(e.X, e.Index)
	if err != nil {
		return nil, err
	}
	t, index := args[0].Type(), args[1].Type()
	if l, ok := args[1].(*expr.Literal); ok && t.Kind == types.Array && index.IsWhole() && l.Value != nil && l.Value.(int64) < 1 {
		return &expr.Literal{T: t.Elem.Nullable()}, nil
	}
	if t.Kind != types.Variant || !index.IsWhole() && !index.IsText() {
		return nil, nil
	}
	return function("item", t, stateless(func(v []types.Value) (types.Value, error) {
		return element(v[0].(string), v[1]), nil
	}), args...), nil
}

// element returns a member of an object, or an element of an array, or nil.
func element(document string, index types.Value) types.Value {
	var found json.RawMessage
	switch index := index.(type) {
	case string:
		var object map[string]json.RawMessage
		if json.Unmarshal([]byte(document), &object) == nil {
			found = object[index]
		}
	case int64:
		var array []json.RawMessage
		if json.Unmarshal([]byte(document), &array) == nil && index >= 1 && index <= int64(len(array)) {
			found = array[index-1]
		}
	}
	if found == nil {
		return nil
	}
	return string(found)
}
