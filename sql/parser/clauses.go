package parser

import (
	"reflect"

	"github.com/weirstream/weir/sql/ast"
)

// IgnoredClause is a clause that has no effect, and leaves no trace in the tree.
type IgnoredClause struct{ Clause, Reason string }

// Definition is the statement of a table or a view in a catalog.
type Definition struct {
	// Stored has no places, as that of the function Stored. Placed has those in the text.
	Stored, Placed ast.Statement
	// Refused is about the first clause that Parse refuses; nil for none. The trees lack that clause.
	Refused error
}

// ReadDefinition reads one statement. It tolerates the clauses that older releases accepted and ignored.
func ReadDefinition(src string) (d Definition, _ error) {
	for _, tree := range []*ast.Statement{&d.Stored, &d.Placed} {
		p := newParser(src)
		p.placeless, p.tolerant = tree == &d.Stored, true
		one, _, err := p.statementOrEnd()
		if err != nil {
			return d, err
		}
		*tree, d.Refused = one.Statement, one.Refused
	}
	return d, nil
}

// refuse fails at a clause that older releases ignored, although it changes the result. It returns only to a tolerant parser.
func (p *parser) refuse(t token, format string, args ...any) {
	p.refuseNode(ast.At{Start: t.start, End: t.end}, format, args...)
}

func (p *parser) refuseNode(n ast.Node, format string, args ...any) {
	if !p.tolerant {
		panic(ast.Errorf(n, format, args...))
	}
	if p.refused == nil {
		p.refused = ast.Errorf(n, format, args...)
	}
}

// once refuses the clause that begins with t, if it contradicts an earlier one.
func (p *parser) once(contradicts bool, t token, clause string) {
	if contradicts {
		p.refuse(t, "%s is given twice", clause)
	}
}

// ignore records that a clause of the statement has no effect.
func (p *parser) ignore(clause, reason string) {
	p.ignored = append(p.ignored, IgnoredClause{clause, reason})
}

// replaces reports whether there is an earlier clause, and the later one differs from it in more than its place.
func replaces[T any](earlier, later T) bool {
	a, b := reflect.ValueOf(&earlier).Elem(), reflect.ValueOf(&later).Elem()
	return !a.IsZero() && !sameTree(a, b)
}

func sameTree(a, b reflect.Value) bool {
	if !a.IsValid() || !b.IsValid() || a.Type() != b.Type() {
		return !a.IsValid() && !b.IsValid()
	}
	switch a.Kind() {
	case reflect.Pointer, reflect.Interface:
		return sameTree(a.Elem(), b.Elem())
	case reflect.Slice:
		same := a.Len() == b.Len()
		for i := 0; same && i < a.Len(); i++ {
			same = sameTree(a.Index(i), b.Index(i))
		}
		return same
	case reflect.Struct:
		same := true
		for i := 0; same && i < a.NumField(); i++ {
			same = a.Type() == reflect.TypeFor[ast.At]() || sameTree(a.Field(i), b.Field(i))
		}
		return same
	}
	return a.Comparable() && a.Equal(b)
}
