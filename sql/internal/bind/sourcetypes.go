package bind

import (
	"cmp"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file and sourceexpr.go follow columns with a contract.SourceType through a query, and refuse what their text is not good for.

// typeCheck is the state of that in one pass.
type typeCheck struct {
	dialect *dialect // that of the pass
	active  bool     // a table has such a column
	refusal error    // the first
}

// require refuses an operation on a value of type t, unless it is allowed.
func (c *typeCheck) require(allowed bool, t *contract.SourceType, where ast.Node, operation string) {
	if allowed || t == nil || !t.Restricts(c.dialect.postgres) || c.refusal != nil {
		return
	}
	advice := "cast the value to text, and it is treated as text"
	switch t.Class {
	case contract.UUIDClass:
		advice = "write the constant in lower case and with hyphens"
	case contract.EnumClass:
		advice = "use IN, or number its labels with CASE"
	case contract.JSONClass:
		advice = "cast the value to jsonb or to text"
	case contract.PaddedClass:
		advice = "remove its blanks with RTRIM"
	default:
	}
	c.refusal = at(where, "%s is not supported for the source's type %s, because the result could differ from the source's: %s", operation,
		t.Name, advice)
}

// noteSourceTypes marks the columns of a table.
func (p *pass) noteSourceTypes(table *contract.Relation, columns []logical.Field) {
	if p.Settings.SourceTypes == nil {
		return
	}
	known := p.Settings.SourceTypes(table)
	for i, c := range columns {
		columns[i].Source = known[c.Name]
	}
	p.typeCheck.active, p.typeCheck.dialect = p.typeCheck.active || len(known) > 0, &p.dialect
}

// checkSorted is for an item of any ORDER BY, whose value is f.
func (c *typeCheck) checkSorted(item ast.OrderItem, f logical.Field) {
	c.require(f.Source.Sorts(), f.Source, item.X, "ORDER BY")
}

// ofAggregate checks a call, and returns the type of its result.
func (c *typeCheck) ofAggregate(call *ast.Call, args []logical.Field) (result *contract.SourceType) {
	name := strings.ToUpper(call.Name.Last())
	for _, f := range args {
		t := f.Source
		c.require(!call.Distinct || t.Groups(), t, call, "DISTINCT")
		switch name {
		case "COUNT":
		case "FIRST_VALUE", "LAST_VALUE", "NTH_VALUE", "ARRAY_AGG":
			result = cmp.Or(result, t)
		case "MIN", "MAX":
			c.require(t.Sorts(), t, call, name)
			result = t
		default:
			c.require(isLabel(t), t, call, name)
		}
	}
	return result
}

// isLabel reports whether functions that take a value of a type get its text at the source too.
func isLabel(t *contract.SourceType) bool { return t.Sorts() || t.Class == contract.EnumClass }

// eitherType is the type of a value that has one of two.
func eitherType(a, b *contract.SourceType) *contract.SourceType {
	if a == nil || b == nil || *a == *b {
		return cmp.Or(a, b)
	}
	either := &contract.SourceType{Name: a.Name, Class: a.Class, Declared: a.Declared && b.Declared, Native: a.Native && b.Native}
	if a.Class != b.Class {
		either.Class = contract.OpaqueClass
	}
	return either
}

// checkEqual is for a comparison of two values that are not constants.
func (c *typeCheck) checkEqual(a, b *contract.SourceType, where ast.Node, operation string) {
	alike := a != nil && b != nil && a.Name == b.Name
	c.require(isLabel(a) || alike && a.Groups(), a, where, operation)
	c.require(isLabel(b) || alike && b.Groups(), b, where, operation)
}

// checkKeys ends the check with the columns by which the operators of a plan match rows. It returns the first refusal.
func (c *typeCheck) checkKeys(plan *logical.Node, q *ast.Query) error {
	if !c.active {
		return nil
	}
	c.dialect = &dialect{postgres: q.Postgres}
	for _, n := range logical.InputsFirst(plan) {
		join := logical.OpOf[logical.JoinOp](n)
		switch {
		case join != nil:
			for i, k := range join.Keys[0] {
				left, right := n.Inputs[0].Columns[k], n.Inputs[1].Columns[join.Keys[1][i]]
				c.checkEqual(left.Source, right.Source, q, "the join by "+left.Origin())
			}
		case n.Kind == logical.KindChangelogNormalize, n.Kind == logical.KindMaterialize, n.Kind == logical.KindClockFilter,
			logical.OpOf[logical.MirrorOp](n) != nil:
			// They find the earlier version of a row, which has the same text.
		default:
			for i, keys := range n.PartitionKeys {
				for _, f := range logical.Picked(n.Inputs[i].Columns, keys) {
					c.require(f.Source.Groups(), f.Source, q, "grouping rows by "+f.Origin())
				}
			}
		}
	}
	return c.refusal
}
