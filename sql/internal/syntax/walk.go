package syntax

import (
	"reflect"

	"github.com/weirstream/weir/sql/ast"
)

// Walk visits the nodes of a tree in preorder. It skips the children of a node for which f returns false. n is a node,
// or any slice or struct that contains nodes.
func Walk(n any, f func(n ast.Node) bool) { walkValue(reflect.ValueOf(n), f) }

// walkValue is Walk by reflection. Nodes are pointers, so f is called only in that case; the others just descend.
func walkValue(v reflect.Value, f func(n ast.Node) bool) {
	switch v.Kind() {
	case reflect.Interface:
		if !v.IsNil() {
			walkValue(v.Elem(), f)
		}
	case reflect.Pointer:
		if v.IsNil() {
			return
		}
		if n, ok := v.Interface().(ast.Node); ok && !f(n) {
			return
		}
		walkValue(v.Elem(), f)
	case reflect.Slice:
		for i := range v.Len() {
			walkValue(v.Index(i), f)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			switch v.Field(i).Kind() {
			case reflect.Interface, reflect.Pointer, reflect.Slice, reflect.Struct:
				walkValue(v.Field(i), f)
			}
		}
	}
}

// Conjuncts splits a condition at its top-level ANDs. It returns nil for nil.
func Conjuncts(e ast.Expr) []ast.Expr {
	if e == nil {
		return nil
	}
	if b, ok := e.(*ast.Binary); ok && b.Op == "AND" {
		return append(Conjuncts(b.L), Conjuncts(b.R)...)
	}
	return []ast.Expr{e}
}

// HasQuery reports whether an expression contains a subquery.
func HasQuery(e ast.Expr) (yes bool) {
	Walk(e, func(n ast.Node) bool {
		if _, ok := n.(*ast.Query); ok {
			yes = true
		}
		return !yes
	})
	return yes
}
