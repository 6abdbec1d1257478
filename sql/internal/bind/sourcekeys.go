package bind

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/collation"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// This file reproduces how a source database compares enums, and text with a collation. Each such value has a comparison key: a string
// whose bytes compare as the value does at the source. For an enum, the binder rewrites
//
//	status < 'paid'   to   ENUM_KEY(status) < ENUM_KEY('paid')
//
// sourceclauses.go does the same for joins, groups and sorts. A key has no source type, so the checks of sourcetypes.go accept the
// rewritten operations, and refuse only the others.

// mapping is a function of a string that the binder inserts. State depends on its name and its detail.
type mapping struct {
	name, detail string
	apply        func(string) (string, error)
}

// mappedCall is the first part of the name of a call of a mapping. The second is its index in typeCheck.mappings.
const mappedCall = "\x00mapped"

func isMapped(e ast.Expr) bool {
	c, ok := e.(*ast.Call)
	return ok && c.Name.Parts[0] == mappedCall
}

// mapped returns a call of m.
func (c *typeCheck) mapped(m mapping, x ast.Expr) ast.Expr {
	i := slices.IndexFunc(c.mappings, func(known mapping) bool { return known.name == m.name && known.detail == m.detail })
	if i < 0 {
		i, c.mappings = len(c.mappings), append(c.mappings, m)
	}
	return &ast.Call{Name: ast.Name{Parts: []string{mappedCall, strconv.Itoa(i)}}, Args: []ast.Expr{x}}
}

// bindMapped binds a call that mapped has created. A constant argument is converted at once.
func (c *typeCheck) bindMapped(call *ast.Call, s *expr.Scope) (expr.Expr, error) {
	i, err := strconv.Atoi(call.Name.Last())
	if err != nil || i < 0 || i >= len(c.mappings) || len(call.Args) != 1 {
		return nil, at(call, "there is no function %s", call.Name.Last())
	}
	m, t := c.mappings[i], types.Of(types.Varchar)
	x, err := expr.Bind(call.Args[0], s)
	if err != nil {
		return nil, err
	} else if !x.Type().IsText() && x.Type().Kind != types.Null {
		return nil, at(call.Args[0], "a string is needed here, and this is %v", x.Type())
	}
	t.NotNull = x.Type().NotNull
	constant, isLiteral := x.(*expr.Literal)
	if !isLiteral {
		apply := func(args []types.Value) (types.Value, error) { return m.apply(args[0].(string)) }
		return expr.NewCall(m.name, m.detail, []expr.Expr{x}, t, true, func(*expr.Env) expr.Scalar { return apply }), nil
	} else if constant.Value == nil {
		return &expr.Literal{T: t}, nil
	}
	text, err := m.apply(constant.Value.(string))
	if err != nil {
		return nil, at(call.Args[0], "%s", err)
	}
	return &expr.Literal{Value: text, T: t}, nil
}

// hasKey reports whether values of type t are compared by their keys. orders says that the comparison depends on their order, and not only
// on equality. An enum without a collation needs keys only for its order.
func (c *typeCheck) hasKey(t *contract.SourceType, orders bool) bool {
	if t == nil || !t.Restricts(c.dialect.postgres) {
		return false
	} else if t.Collation != "" {
		return collation.Find(t.Collation, t.Uncased) != nil
	}
	return orders && t.Labels != nil
}

// comparesAlike reports whether two types have the same keys.
func comparesAlike(a, b *contract.SourceType) bool {
	return a != nil && b != nil && a.Collation == b.Collation && a.Uncased == b.Uncased &&
		(a.Collation != "" || slices.Equal(a.Labels, b.Labels))
}

// keyOf returns the mapping from values of type t to their comparison keys. hasKey must be true for t.
func keyOf(t *contract.SourceType) mapping {
	if t.Collation == "" {
		return labelOrder(t)
	}
	key := collation.Find(t.Collation, t.Uncased)
	return mapping{"COLLATION_KEY", t.Collation + t.Uncased, func(text string) (string, error) { return key(text), nil }}
}

// labelOrder returns the mapping of an enum's labels to their places.
func labelOrder(t *contract.SourceType) mapping {
	keys := map[string]string{}
	for i, label := range t.Labels {
		keys[label] = string(collation.AppendWeight(nil, 'a'+rune(i)))
	}
	detail := fmt.Sprintf("%x", flow.HashString(strings.Join(t.Labels, "\x00")))
	return mapping{"ENUM_KEY", detail, func(text string) (string, error) {
		if keys[text] == "" {
			return "", fmt.Errorf("%q is no label of the source's type %s: if it was added or renamed, compute the materialized tables "+
				"with that column again with ALTER MATERIALIZED TABLE … AS", text, t.Name)
		}
		return keys[text], nil
	}}
}

// labelCheck returns the cast of text to an enum.
func labelCheck(t *contract.SourceType) mapping {
	return mapping{"ENUM_LABEL", labelOrder(t).detail, func(text string) (string, error) {
		if !slices.Contains(t.Labels, text) {
			return "", fmt.Errorf("invalid input value for enum %s: %q: if the label is new, compute the materialized tables with this cast "+
				"again with ALTER MATERIALIZED TABLE … AS", t.Name, text)
		}
		return text, nil
	}}
}

// operandPlaces returns where a comparison has its operands. It returns nil if they cannot be replaced, as when one is the result.
func operandPlaces(e ast.Expr) (places []*ast.Expr) {
	switch e := e.(type) {
	case *ast.Binary:
		return []*ast.Expr{&e.L, &e.R}
	case *ast.Between:
		return []*ast.Expr{&e.X, &e.Low, &e.High}
	case *ast.In:
		places = append(places, &e.X)
		for i := range e.List {
			places = append(places, &e.List[i])
		}
	case *ast.Case:
		places = append(places, &e.Operand)
		for i := range e.Whens {
			places = append(places, &e.Whens[i].Cond)
		}
	case *ast.Operation:
		for i := 0; e.Name == "CASE OF" && i < len(e.Args)-1; i++ {
			if i == 0 || i%2 == 1 {
				places = append(places, &e.Args[i])
			}
		}
	}
	return places
}

// castOperand returns where a cast has its operand; nil for another expression.
func castOperand(e ast.Expr) *ast.Expr {
	switch e := e.(type) {
	case *ast.Cast:
		return &e.X
	case *ast.Operation:
		if e.Name == "CAST" {
			return &e.Args[0]
		}
	}
	return nil
}

// comparesByKeys reports whether the comparison e is to compare keys, and if so adds it to byKeys. All operands must have the same kind of
// key, or be constants. The parameter all has the source type of each operand.
func (c exprCheck) comparesByKeys(e ast.Expr, operands []ast.Expr, all []*contract.SourceType, orders bool) bool {
	t := cmp.Or(all...)
	if !c.hasKey(t, orders) || operands[0] == nil || operandPlaces(e) == nil || !c.areStrings(operands) {
		return false
	}
	for i, other := range all {
		if !comparesAlike(t, other) && !isConstant(operands[i]) {
			return false
		}
	}
	c.byKeys[e] = t
	return true
}

// withKeys returns a copy of e in which the comparisons of byKeys compare keys.
func (c exprCheck) withKeys(e ast.Expr) ast.Expr {
	if _, _, computed := c.scope.knows(e); computed {
		return e
	}
	copied := syntax.Replace(e, func(part ast.Expr) ast.Expr {
		if part == e {
			return nil
		}
		return c.withKeys(part)
	})
	if c.byKeys[e] == nil {
		return copied
	}
	if operand := castOperand(copied); operand != nil {
		cast := inetText
		if t := c.byKeys[e]; t.Labels != nil {
			cast = labelCheck(t)
		}
		*operand = c.mapped(cast, *operand)
		return copied
	}
	if isPatternMatch(copied) {
		c.ignoreCase(copied.(*ast.Operation), c.byKeys[e])
		return copied
	}
	key := keyOf(c.byKeys[e])
	for _, operand := range operandPlaces(copied) {
		if _, described := (*operand).(*ast.Parameter); !described { // that has no value yet, and gets its type from the others
			*operand = c.mapped(key, *operand)
		}
	}
	return copied
}
