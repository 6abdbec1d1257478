package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/postgres"
)

// This file has the uses of source types that PostgreSQL's dialect computes from their text.

// constructedRange returns the type of a call such as daterange(a, b). It is that of a source's column of this type.
func constructedRange(name string) *contract.SourceType {
	if strings.HasPrefix(name, "ts") {
		return &contract.SourceType{Name: name, Class: contract.OpaqueClass}
	}
	return &contract.SourceType{Name: name, Class: contract.CanonicalClass}
}

// readsRange reports whether package postgres takes an operand of o for a range, and if so checks the operands.
func (c exprCheck) readsRange(o *ast.Operation) bool {
	isRange := func(e ast.Expr) bool {
		call, isCall := e.(*ast.Operation)
		t := columnSource(e, c.scope)
		return isCall && postgres.IsRange(call.Name) || t != nil && postgres.IsRange(t.Name)
	}
	if !postgres.ReadsRange(o.Name) || !slices.ContainsFunc(o.Args, isRange) {
		return false
	}
	c.call(o, "IS", o.Args...)
	return true
}

// printsValues matches the operations that use only the text in which PostgreSQL shows their arguments, in upper case.
var printsValues = regexp.MustCompile(`^(JSONB?_BUILD_(OBJECT|ARRAY)|TO_JSONB?|ARRAY_TO_JSON|JSON (ROW|ENTRY)|CONCAT(_WS)?|FORMAT)$`)

// shownAsCarried are the source types whose values arrive in that text, whatever the settings of a session.
var shownAsCarried = strings.Fields("inet cidr macaddr macaddr8 ltree citext daterange int4range int8range")

// readsAsShown reports whether an operation of PostgreSQL's dialect has the source's result for the text of a value of type t.
func readsAsShown(e ast.Expr, upper string, t *contract.SourceType) bool {
	_, lowered := e.(*ast.Operation)
	return lowered && (printsValues.MatchString(upper) && slices.Contains(shownAsCarried, t.Name) ||
		upper == "HOST" && (t.Name == "inet" || t.Name == "cidr"))
}
