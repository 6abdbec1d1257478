package syntax

import (
	"reflect"

	"github.com/weirstream/weir/sql/ast"
)

// ReplaceRefs returns a copy of e in which f has replaced each column reference. It does not enter subqueries.
func ReplaceRefs(e ast.Expr, f func(r *ast.Ref) ast.Expr) ast.Expr {
	return Replace(e, func(e ast.Expr) ast.Expr {
		if r, ok := e.(*ast.Ref); ok {
			return f(r)
		}
		return nil
	})
}

// Replace returns a copy of e with some subexpressions replaced. f is called top-down, and returns the replacement, or
// nil to keep the subexpression and continue with its children. Subqueries are shared with e, and not entered.
func Replace(e ast.Expr, f func(e ast.Expr) ast.Expr) ast.Expr {
	if e == nil {
		return nil
	}
	if x := f(e); x != nil {
		return x
	}
	v := reflect.ValueOf(e)
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return e
	}
	c := shallowCopy(v)
	replaceIn(c.Elem(), f)
	return c.Interface().(ast.Expr)
}

// ReplaceIn is Replace for a part of a statement that contains expressions, such as a select list. pointer points to a
// variable with that part. ReplaceIn stores the rewritten copy in the variable, and does not modify the original nodes.
func ReplaceIn(pointer any, f func(e ast.Expr) ast.Expr) {
	replaceIn(reflect.ValueOf(pointer).Elem(), f)
}

// shallowCopy returns a pointer to a copy of the value that pointer points to.
func shallowCopy(pointer reflect.Value) reflect.Value {
	c := reflect.New(pointer.Type().Elem())
	c.Elem().Set(pointer.Elem())
	return c
}

var exprType = reflect.TypeFor[ast.Expr]()

// replaceIn applies Replace within v, which must be settable. Before it descends through a pointer or a slice, it
// makes v refer to a copy, so that the original tree is never written to.
func replaceIn(v reflect.Value, f func(e ast.Expr) ast.Expr) {
	switch v.Kind() {
	case reflect.Interface:
		if v.Type() == exprType && !v.IsNil() {
			v.Set(reflect.ValueOf(Replace(v.Interface().(ast.Expr), f)))
		}
	case reflect.Pointer:
		if _, query := v.Interface().(*ast.Query); !query && !v.IsNil() {
			c := shallowCopy(v)
			replaceIn(c.Elem(), f)
			v.Set(c)
		}
	case reflect.Slice:
		if v.Len() > 0 {
			c := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
			reflect.Copy(c, v)
			v.Set(c)
			for i := range c.Len() {
				replaceIn(c.Index(i), f)
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			replaceIn(v.Field(i), f)
		}
	}
}
