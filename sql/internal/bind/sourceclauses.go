package bind

import (
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// This file makes joins, groups and sorts use the comparison keys of sourcekeys.go. Operators compare bytes, so the binder gives them a
// column with the key in place of the value. A key cannot be turned back into its value, so aggregations also carry the value along.

// isKeyed reports whether the column f is compared by keys: for its order if orders is set, and otherwise for equality. An array has the
// source type of its elements, but no key.
func (p *pass) isKeyed(f logical.Field, orders bool) bool {
	return f.Type.IsText() && p.typeCheck.hasKey(f.Source, orders)
}

// mappedColumn appends the result of m for a column of n.
func (p *pass) mappedColumn(n *logical.Node, column int, m mapping) (*logical.Node, int) {
	n, column, _ = p.extend(n, &scope{}, p.typeCheck.mapped(m, numbered(ast.At{}, column))) // a column of strings cannot fail
	return n, column
}

// groupingColumn returns the column to group by in place of the given one. That is the same column, unless its values need comparison
// keys, which are then appended to n.
func (p *pass) groupingColumn(n *logical.Node, column int) (*logical.Node, int) {
	if !p.isKeyed(n.Columns[column], false) {
		return n, column
	}
	return p.mappedColumn(n, column, keyOf(n.Columns[column].Source))
}

// partitionColumn binds an item of PARTITION BY, and returns the column with its value, or with its comparison key if it needs one.
func (p *pass) partitionColumn(r rel, e ast.Expr) (*logical.Node, int, error) {
	n, column, err := p.extend(r.node, r.scope, e)
	if err == nil {
		n, column = p.groupingColumn(n, column)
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
// each value with its key as a prefix. In that case t is the value's source type, and the caller must remove the prefix with withoutKey.
func (p *pass) keyedAggregate(r rel, c *ast.Call, rows rowsOf) (_ *logical.Node, _ logical.Call, t *contract.SourceType, _ error) {
	name := strings.ToUpper(c.Name.Last())
	extreme := name == "MIN" || name == "MAX"
	if p.typeCheck.active && len(c.Args) == 1 && (extreme || name == "COUNT" && c.Distinct) {
		r.scope.fields = r.node.Columns
		arg, err := p.bind(c.Args[0], r.scope)
		if err == nil && p.isKeyed(arg.Field, extreme) { // aggregate reports the error
			m := keyOf(arg.Field.Source)
			if extreme {
				m, t = withValue(m), derived(arg.Field.Source)
				p.typeCheck.noteOrder(t)
			}
			c = new(*c)
			c.Args = []ast.Expr{p.typeCheck.mapped(m, c.Args[0])}
		}
	}
	n, call, err := p.aggregate(r.node, r.scope, c, rows)
	return n, call, t, err
}

// withValue returns a mapping whose result is the key, a zero byte, and the original value.
func withValue(key mapping) mapping {
	return mapping{key.name + "_AND_VALUE", key.detail, func(text string) (string, error) {
		first, err := key.apply(text)
		return first + "\x00" + text, err
	}}
}

// withoutKey appends the value of a column that withValue has computed for type t. It does nothing if t is nil.
func (p *pass) withoutKey(n *logical.Node, column int, t *contract.SourceType) (*logical.Node, int) {
	if t == nil {
		return n, column
	}
	n, column = p.mappedColumn(n, column, mapping{"WITHOUT_KEY", "", func(text string) (string, error) {
		_, value, _ := strings.Cut(text, "\x00")
		return value, nil
	}})
	n.Columns[column].Source = t
	return n, column
}

// groupByKeys replaces, in columns, each grouping column that needs comparison keys by a column with those keys. A group may then have
// several spellings of its value, such as 'a' and 'A'. The source shows any of them, and a MIN that is added to calls picks the lowest.
// shown has the position of each grouping value in the result of the aggregation.
func (p *pass) groupByKeys(n *logical.Node, columns []int, calls []logical.Call) (_ *logical.Node, _ []logical.Call, shown []int, _ error) {
	shown = logical.UpTo(len(columns))
	for i, column := range columns {
		f := n.Columns[column]
		if !p.isKeyed(f, false) {
			continue
		}
		text := p.typeCheck.mapped(mapping{"TEXT", "", func(text string) (string, error) { return text, nil }}, numbered(ast.At{}, column))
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

// distinct removes duplicate rows. Columns that need comparison keys are compared by those keys.
func (p *pass) distinct(in *logical.Node, ttl flow.Time) (*logical.Node, error) {
	keys := logical.UpTo(len(in.Columns))
	n, calls, shown, err := p.groupByKeys(in, keys, nil)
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
