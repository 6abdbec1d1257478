package bind

import (
	"errors"
	"strings"
	"unicode"

	"github.com/weirstream/weir/internal/collation"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
)

// This file has what is particular to PostgreSQL's citext, apart from its comparison keys (sourcekeys.go): LIKE and regular expressions
// ignore case if the matched value is a citext, whatever the type of the pattern.

// unknownCitext is the type of a cast to citext in a query that reads no such column. Only a column tells how its database converts to
// lower case, so these values cannot be compared.
var unknownCitext = &contract.SourceType{Name: "citext", Class: contract.OpaqueClass}

func isCitext(t *contract.SourceType) bool { return t != nil && t.Name == unknownCitext.Name }

// isPatternMatch reports whether e is LIKE, ILIKE or the match of a regular expression, in PostgreSQL's dialect.
func isPatternMatch(e ast.Expr) bool {
	o, ok := e.(*ast.Operation)
	return ok && strings.Contains(o.Name, "~") && strings.Trim(o.Name, "!~*") == ""
}

// match checks a pattern match. If it must ignore case, match adds it to byKeys.
func (c exprCheck) match(o *ast.Operation) {
	for i, a := range o.Args {
		t := c.typeOf(a)
		switch {
		case i == 0 && isCitext(t) && c.hasKey(t, false) && hasUncasedEscape(o):
			c.byKeys[o] = t
		case i == 0 || !isCitext(t):
			c.require(isLabel(t), t, o, o.Name)
		}
	}
}

// hasUncasedEscape reports whether the escape character of a LIKE is the same after its pattern is converted to lower case.
func hasUncasedEscape(o *ast.Operation) bool {
	if len(o.Args) < 3 {
		return true
	}
	escape, isConstant := stringConstant(o.Args[2])
	return isConstant && !strings.ContainsFunc(escape, unicode.IsLetter)
}

// ignoreCase rewrites a pattern match of a citext of type t in place.
func (c exprCheck) ignoreCase(o *ast.Operation, t *contract.SourceType) {
	apply := func(m mapping, i int) {
		if _, described := o.Args[i].(*ast.Parameter); !described { // that has no value yet
			o.Args[i] = c.mapped(m, o.Args[i])
		}
	}
	o.Name = strings.TrimSuffix(o.Name, "*")
	if strings.HasSuffix(o.Name, "~~") {
		apply(keyOf(t), 0)
		apply(keyOf(t), 1)
		return
	}
	o.Name += "*"
	if t.Collation == collation.LowerASCII {
		apply(asciiPattern, 1)
	}
}

// asciiPattern refuses a regular expression in which ~* would ignore the case of a letter that the locale C does not convert.
var asciiPattern = mapping{"ASCII_PATTERN", "", func(pattern string) (string, error) {
	if strings.ContainsFunc(pattern, func(r rune) bool { return r > unicode.MaxASCII }) {
		return "", errors.New("a regular expression outside ASCII is not supported for citext in a database with the locale C")
	}
	return pattern, nil
}}

// ofCitext checks the argument of an aggregate such as public.min(x), and returns its type.
func (c exprCheck) ofCitext(o *ast.Operation) *contract.SourceType {
	t := c.typeOf(o.Args[0])
	if !isCitext(t) && c.refusal == nil && c.pass.knowsSourceTypes() {
		c.refusal = at(o, "min and max of another schema than pg_catalog are supported only for citext: user-defined aggregates are not")
	}
	return t
}
