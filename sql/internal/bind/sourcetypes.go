package bind

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// Some types of a source database, such as enums, UUIDs and text with a collation, arrive as strings, but do not compare as strings in
// that database. A contract.SourceType describes such a column. The binder follows these types through a query, and refuses any operation
// whose result could differ from the source's.
//
// noteSourceTypes marks the columns of each table, and sourceexpr.go checks expressions. Where the source's comparison can be reproduced,
// sourcekeys.go and sourceclauses.go rewrite the operation instead. The checks only record the first refusal, which checkKeys returns at
// the end. A nil SourceType stands for an ordinary column.

// typeCheck is the state of the check of source types during one pass.
type typeCheck struct {
	dialect *dialect // that of the pass
	active  bool     // a table has such a column
	refusal error    // the first
	warn    func(text string)

	tables   []string                          // the full names of all that the pass has met, in that order
	columns  []map[string]*contract.SourceType // of each of those, the ones that are read and are no plain text
	mappings []mapping                         // see sourcekeys.go
	casts    bool                              // the query has a cast to a type of the source, or an operator of one
	varchars bool                              // it compares a varchar with a char(n): see varchars.go

	currentEnums []*contract.SourceType // those whose labels have just come from their source
	lacksLabel   func(t *contract.SourceType, label string) (lacks, known bool)

	inserted []*logical.Node // the result of the query of each INSERT

	// determined has grouping.determined of each aggregation. A group has only one text of such a key, whatever its type.
	determined map[*logical.Node][]bool
}

const castOutsideUTC = "a cast in another time zone than UTC"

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
	if operation == castOutsideUTC {
		advice = "SET TIME ZONE 'UTC'"
	}
	c.refusal = at(where, "%s is not supported for the source's type %s, because the result could differ from the source's: %s", operation,
		t.Name, advice)
}

// enableTypeCheck starts the check for an expression that has a source type of its own.
func (p *pass) enableTypeCheck() { p.typeCheck.active, p.typeCheck.dialect = true, &p.dialect }

// noteSourceTypes marks the columns of a table.
func (p *pass) noteSourceTypes(table *contract.Relation, columns []logical.Field) {
	if p.Settings.SourceTypes == nil && p.Settings.StoredTypes == nil {
		return
	}
	c, name := &p.typeCheck, strings.Join(table.Path, ".")
	if !slices.Contains(c.tables, name) {
		c.tables, c.columns = append(c.tables, name), append(c.columns, map[string]*contract.SourceType{})
	}
	place := slices.Index(c.tables, name)
	var known map[string]*contract.SourceType
	if p.Settings.SourceTypes != nil {
		known = p.Settings.SourceTypes(table)
		c.noteLabels(table, known)
	} else if place < len(p.Settings.StoredTypes) { // see checkStoredTypes
		known = p.Settings.StoredTypes[place]
		for name, t := range known {
			if strings.HasPrefix(name, enumKey) {
				c.columns[place][name] = t
			}
		}
	}
	for i, f := range columns {
		columns[i].Source = known[f.Name]
		if !known[f.Name].IsText() || known[f.Name].IsVarchar() {
			c.columns[place][f.Name] = known[f.Name]
		}
	}
	c.active, c.dialect, c.warn = c.active || len(known) > 0, &p.dialect, p.Settings.WarnOfSource
	c.lacksLabel = p.Settings.LacksLabel
}

// StoredTypes returns the contract.Settings.StoredTypes of the latest plan; nil if that does not depend on them.
func (b *Binder) StoredTypes() []map[string]*contract.SourceType {
	c := &b.last.typeCheck
	if c.mappings == nil && !c.casts && !c.varchars {
		return nil
	}
	stored := slices.Clone(c.columns)
	for i, columns := range c.columns {
		stored[i] = maps.Clone(columns)
		maps.DeleteFunc(stored[i], func(_ string, t *contract.SourceType) bool { return t.IsVarchar() && !c.varchars })
	}
	return stored
}

// checkStoredTypes fails unless the stored types are those of the tables that were met.
func (p *pass) checkStoredTypes() error {
	if p.Settings.StoredTypes == nil || len(p.Settings.StoredTypes) == len(p.typeCheck.tables) {
		return nil
	}
	return errors.New("the query reads other tables than those whose source types were stored with it: compute it again with " +
		"ALTER MATERIALIZED TABLE … AS")
}

// noteOrder warns if the source sorts values of type t by a locale that Weir does not apply. Operations that depend on order call it.
func (c *typeCheck) noteOrder(t *contract.SourceType) {
	if t != nil && t.Locale != "" && c.warn != nil && (c.dialect.postgres || !t.Declared) {
		c.warn("the source sorts " + t.Locale + ", but Weir sorts text by its bytes, so ORDER BY, <, MIN and MAX may have other results: " +
			`sort in the client, or give the column COLLATE "C" at the source`)
	}
}

// checkSorted refuses an item of ORDER BY if its value f does not sort as its text does.
func (c *typeCheck) checkSorted(item ast.OrderItem, f logical.Field) {
	c.require(f.Source.Sorts(), f.Source, item.X, "ORDER BY")
	c.noteOrder(f.Source)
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
			result = cmp.Or(result, derived(t))
		case "MIN", "MAX":
			c.require(t.Sorts(), t, call, name)
			c.noteOrder(t)
			result = t
		default:
			c.require(isLabel(t), t, call, name)
		}
	}
	return result
}

// isLabel reports whether a value of type t may be passed to a function as its text. That holds for ordinary text, UUIDs and enums.
func isLabel(t *contract.SourceType) bool { return t.Sorts() || t.Class == contract.EnumClass }

// eitherType returns the source type of a value that may come from type a or type b, such as the result of COALESCE.
func eitherType(a, b *contract.SourceType) *contract.SourceType {
	switch {
	case a.IsText() && b.IsText():
		return cmp.Or(a, b)
	case a.IsText():
		return eitherType(b, a)
	case a == computedUUID && (b == a || b.IsText()):
		return b
	case b.IsText(): // the source may compare the result as either
		return &contract.SourceType{Name: a.Name, Class: a.Class, Declared: a.Declared, Native: a.Native, Locale: a.Locale}
	}
	either := &contract.SourceType{Name: a.Name, Class: a.Class, Declared: a.Declared && b.Declared, Native: a.Native && b.Native}
	if a.Class != b.Class {
		either.Class = contract.OpaqueClass
	} else if comparesAlike(a, b) {
		either.Collation, either.Uncased, either.Labels, either.Locale = a.Collation, a.Uncased, derived(a).Labels, cmp.Or(a.Locale, b.Locale)
	}
	return either
}

// derived is the type of a value that was computed from one of type t. MySQL makes a string of an enum.
func derived(t *contract.SourceType) *contract.SourceType {
	if t == nil || t.Collation == "" || t.Labels == nil {
		return t
	}
	text := *t
	text.Labels = nil
	return &text
}

// checkEqual refuses an equality between values of the types a and b, unless comparing their texts gives the source's result.
func (c *typeCheck) checkEqual(a, b *contract.SourceType, where ast.Node, operation string) {
	alike := a != nil && b != nil && a.Name == b.Name
	c.require(isLabel(a) || alike && a.Groups(), a, where, operation)
	c.require(isLabel(b) || alike && b.Groups(), b, where, operation)
}

// noteDetermined records which keys of an aggregation follow from a primary key among the others.
func (c *typeCheck) noteDetermined(n *logical.Node, keys []bool) {
	if c.determined == nil {
		c.determined = map[*logical.Node][]bool{}
	}
	c.determined[n] = keys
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
				for k, f := range logical.Picked(n.Inputs[i].Columns, keys) {
					determined := k < len(c.determined[n]) && c.determined[n][k]
					c.require(determined || f.Source.Groups(), f.Source, q, "grouping rows by "+f.Origin())
				}
			}
		}
	}
	return c.refusal
}
