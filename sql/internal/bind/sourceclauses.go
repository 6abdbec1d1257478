package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/types"
)

// This file makes joins, groups and sorts use the comparison keys of sourcekeys.go, and makes groups use those of jsonb and intervals.
// Operators compare bytes, so the binder gives them a column with the key in place of the value. A key cannot be turned back into its
// value, so aggregations also carry the value along.

// isKeyed reports whether the column f is compared by keys: for its order if orders is set, and otherwise for equality. An array has the
// source type of its elements, but no key.
func (p *pass) isKeyed(f logical.Field, orders bool) bool {
	return f.Type.IsText() && p.typeCheck.hasKey(f.Source, orders)
}

// groupsByKey reports whether equal values of f may have different bytes, and so are grouped by a key.
func (p *pass) groupsByKey(f logical.Field) bool {
	return p.isKeyed(f, false) || p.dialect.postgres && postgres.NeedsKey(f.Type) || postgres.IsSpelled(f.Type)
}

// computedColumn appends the result of f for a column of n.
func (p *pass) computedColumn(n *logical.Node, column int, f func(expr.Expr) expr.Expr) (*logical.Node, int) {
	return p.WithColumn(n, p.ofExpr(f(n.Column(column)), numbered(ast.At{}, column), &scope{fields: n.Columns}))
}

// mappedColumn appends the result of m for a column of n.
func (p *pass) mappedColumn(n *logical.Node, column int, m mapping) (*logical.Node, int) {
	n, column, _ = p.extend(n, &scope{}, p.typeCheck.mapped(m, numbered(ast.At{}, column))) // a column of strings cannot fail
	return n, column
}

// groupingColumn returns the column to group by in place of the given one. That is the same column, unless its values need comparison
// keys, which are then appended to n.
func (p *pass) groupingColumn(n *logical.Node, column int) (*logical.Node, int) {
	switch f := n.Columns[column]; {
	case p.isKeyed(f, false):
		return p.mappedColumn(n, column, keyOf(f.Source))
	case postgres.IsSpelled(f.Type):
		return p.computedColumn(n, column, postgres.Unspelled)
	case p.groupsByKey(f):
		return p.computedColumn(n, column, func(x expr.Expr) expr.Expr {
			key, _ := postgres.SortKey(x) // only json has none
			return key
		})
	}
	return n, column
}

// partitionColumn binds an item of PARTITION BY, and returns the column with its value, or with its comparison key if it needs one.
func (p *pass) partitionColumn(r rel, e ast.Expr) (*logical.Node, int, error) {
	n, column, err := p.extend(r.node, r.scope, e)
	if err == nil {
		n, column = p.floatKey(p.groupingColumn(n, column))
	}
	return n, column, err
}

// sortingKey returns the mapping by which ORDER BY sorts values of type t. An enum sorts in the order of its labels, even with a
// collation.
func (p *pass) sortingKey(t *contract.SourceType) mapping {
	p.typeCheck.noteOrder(t)
	if t.Labels != nil {
		return labelOrder(t)
	}
	return keyOf(t)
}

// keyedEquation rewrites a join's equality between the columns a and b to compare their keys, and reports whether it has done so. An
// equality that the planner has added for a correlated subquery is left alone, because it must match identical text.
func (p *pass) keyedEquation(e equal, a, b logical.Field) (_ equal, ok bool) {
	added := e.nullSafe && isNumbered(e.l) && isNumbered(e.r)
	if added || !p.isKeyed(a, false) || !p.isKeyed(b, false) || !comparesAlike(a.Source, b.Source) {
		return e, false
	}
	e.l, e.r = p.typeCheck.mapped(keyOf(a.Source), e.l), p.typeCheck.mapped(keyOf(b.Source), e.r)
	return e, true
}

// keyedAggregate binds an aggregate call whose argument may need comparison keys. COUNT(DISTINCT) then counts the keys. MIN and MAX get
// each value with its key as a prefix, which the caller must remove from their result with the returned function.
func (p *pass) keyedAggregate(r rel, c *ast.Call, rows rowsOf) (*logical.Node, logical.Call, unkeying, error) {
	name, keyed := strings.ToUpper(c.Name.Last()), *c
	extreme := name == "MIN" || name == "MAX"
	unkey := func(n *logical.Node, column int) (*logical.Node, int) { return n, column }
	if (p.typeCheck.active || p.dialect.postgres) && len(c.Args) == 1 && (extreme || name == "COUNT" && c.Distinct) {
		x := c.Args[0]
		if o, ok := x.(*ast.Operation); ok && o.Name == "EXTREME" {
			x = o.Args[0]
		}
		r.scope.fields = r.node.Columns
		switch arg, err := p.bind(x, r.scope); {
		case err != nil: // aggregate reports it
		case p.isKeyed(arg.Field, extreme):
			m := keyOf(arg.Field.Source)
			if extreme {
				m, unkey = withValue(m), p.withoutKey(derived(arg.Field.Source))
				p.typeCheck.noteOrder(derived(arg.Field.Source))
			}
			keyed.Args = []ast.Expr{p.typeCheck.mapped(m, c.Args[0])}
		case extreme && p.dialect.postgres && arg.Field.Type.Mark() == types.PostgresInterval:
			keyed.Args = []ast.Expr{&ast.Operation{At: c.At, Name: "WITH SPAN", Args: []ast.Expr{x}}}
			unkey = func(n *logical.Node, column int) (*logical.Node, int) {
				return p.computedColumn(n, column, postgres.WithoutSpan)
			}
		case !extreme && p.groupsByKey(arg.Field):
			var column int
			r.node, column = p.groupingColumn(p.WithColumn(r.node, arg))
			keyed.Args = []ast.Expr{numbered(c.At, column)}
		}
	}
	n, call, err := p.aggregate(r.node, r.scope, &keyed, rows)
	return n, call, unkey, err
}

// unkeying returns the column with the value of an aggregate, given the one with its result. It may append that column to n.
type unkeying func(n *logical.Node, column int) (*logical.Node, int)

// withValue returns a mapping whose result is the key, a zero byte, and the original value.
func withValue(key mapping) mapping {
	return mapping{key.name + "_AND_VALUE", key.detail, func(text string) (string, error) {
		first, err := key.apply(text)
		return first + "\x00" + text, err
	}}
}

// withoutKey reverses withValue for values of type t.
func (p *pass) withoutKey(t *contract.SourceType) unkeying {
	return func(n *logical.Node, column int) (*logical.Node, int) {
		n, column = p.mappedColumn(n, column, mapping{"WITHOUT_KEY", "", func(text string) (string, error) {
			_, value, _ := strings.Cut(text, "\x00")
			return value, nil
		}})
		n.Columns[column].Source = t
		return n, column
	}
}

// groupByKeys replaces, in columns, each grouping column that needs comparison keys by a column with those keys. A group may then have
// several spellings of its value, such as 'a' and 'A'. The source shows any of them, and a MIN that is added to calls picks the lowest.
// shown has the position of each grouping value in the result of the aggregation. A marked column for which determined is set stays as it
// is, because a group has only one text of it.
func (p *pass) groupByKeys(n *logical.Node, columns []int, determined []bool, calls []logical.Call) (
	_ *logical.Node, _ []logical.Call, shown []int, _ error) {
	shown = logical.UpTo(len(columns))
	for i, column := range columns {
		f := n.Columns[column]
		text := numbered(ast.At{}, column)
		switch {
		case p.isKeyed(f, false):
			text = p.typeCheck.mapped(mapping{"TEXT", "", func(text string) (string, error) { return text, nil }}, text)
		case postgres.IsSpelled(f.Type):
			text = spelledColumn(text)
		case !p.groupsByKey(f), i < len(determined) && determined[i]:
			continue
		}
		lowest := &ast.Call{Name: ast.Name{Parts: []string{"MIN"}}, Args: []ast.Expr{text}}
		next, call, err := p.aggregate(n, &scope{}, lowest, rowsOf{retract: n.Updating, some: true})
		if err != nil {
			return nil, nil, nil, err
		}
		call.Field.Name, call.Field.Source = f.Name, f.Source
		shown[i], calls = len(columns)+len(calls), append(calls, call)
		n, columns[i] = p.groupingColumn(next, column)
	}
	return n, calls, shown, nil
}

// distinct removes duplicate rows. Columns that need comparison keys are compared by those keys. The columns from own on are values of an
// outer query, for which a join later looks for identical text.
func (p *pass) distinct(in *logical.Node, own int, ttl flow.Time) (*logical.Node, error) {
	keys := logical.UpTo(len(in.Columns))
	in = p.withFloatKeys(in, keys)
	exact := slices.Concat(make([]bool, own), slices.Repeat([]bool{true}, len(keys)-own))
	n, calls, shown, err := p.groupByKeys(in, keys, exact, nil)
	if err != nil {
		return nil, err
	} else if calls == nil {
		return p.Distinct(in, ttl), nil
	}
	n = p.Aggregate(n, keys, calls, false, ttl)
	fields := logical.Picked(n.Columns, shown)
	for i := range fields {
		fields[i].Name = in.Columns[i].Name
	}
	return p.Project(n, logical.Picked(p.Columns(n), shown), fields), nil
}
