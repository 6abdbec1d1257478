package pipeline

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/internal/dialect"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// The input of a transform has the source's columns, and then these.
const (
	eventTypeColumn = iota
	timeColumn
	wholeColumn // not NULL for an old row that has all the columns that are read
)

// transform is a rule that is bound to the columns of a table.
type transform struct {
	rule      *transformRule
	width     int   // of the source's rows
	sourceKey []int // the columns that every old row has
	inputs    []types.Type
	reads     []bool // by input; other values are not parsed, so they cannot stop the table
	names     []string
	outputs   []expr.Expr
	filter    expr.Expr // nil for none
}

var eventTypes = map[operators.Op]string{
	operators.Insert: "+I", operators.UpdateBefore: "-U", operators.UpdateAfter: "+U", operators.Delete: "-D",
}

// setMetadata completes the last of rows, which is from e.
func (x *transform) setMetadata(rows *formats.Rows, op operators.Op, e *database.Event) {
	if op == operators.UpdateAfter && e.Kind != database.EventUpdate { // an insert that may replace a row
		op = operators.Insert
	}
	rows.SetText(x.width+eventTypeColumn, eventTypes[op])
	rows.SetInt(x.width+timeColumn, int64(e.Time))
	if op.Retracts() && (e.Whole || len(x.sourceKey) == 0 || x.hasInputs(e.Before)) {
		rows.SetInt(x.width+wholeColumn, 1)
	}
}

// hasInputs reports whether a row has a value in each column that is read.
func (x *transform) hasInputs(row []*string) bool {
	for i, v := range row {
		if v == nil && x.reads[i] {
			return false
		}
	}
	return true
}

// sourceColumns returns the columns of the source that an expression reads.
func (x *transform) sourceColumns(e expr.Expr) []int {
	return slices.DeleteFunc(expr.Columns(e), func(at int) bool { return at >= x.width })
}

// needsOnlyKey reports whether an expression can be computed for every old row.
func (x *transform) needsOnlyKey(e expr.Expr) bool {
	return !slices.ContainsFunc(x.sourceColumns(e), func(at int) bool { return !slices.Contains(x.sourceKey, at) })
}

// repeatable reports whether an expression gives the same result for a deleted row as when it was inserted.
func (x *transform) repeatable(e expr.Expr) bool {
	return expr.IsDeterministic(e) && len(x.sourceColumns(e)) == len(expr.Columns(e))
}

// volatile returns the columns of the result that the source's present rows do not determine, and whether that also holds for the set of
// its rows.
func (x *transform) volatile() (columns []int, filter bool) {
	for i, e := range x.outputs {
		if !x.repeatable(e) {
			columns = append(columns, i)
		}
	}
	return columns, x.rule.softDelete || x.filter != nil && !x.repeatable(x.filter)
}

// scopeOf returns what the expressions of a table may refer to, and its metadata by name.
func (d *definition) scopeOf(name database.TableName, t *replica.Table) (*expr.Scope, map[string]expr.Expr) {
	var columns []expr.Name
	for _, c := range t.Columns {
		columns = append(columns, expr.Name{Column: c.Name, Type: c.Type})
	}
	constant := func(value string) expr.Expr { return &expr.Literal{Value: value, T: text.Required()} }
	metadata := map[string]expr.Expr{
		"database_name": constant(d.databaseOf(name)), "schema_name": constant(name.Schema), "table_name": constant(name.Name),
		"op_ts": &expr.Column{Index: len(columns) + timeColumn, Name: "op_ts", T: types.Of(types.BigInt).Required()},
	}
	named := map[string]expr.Expr{
		"__namespace_name__": constant(d.database), "__schema_name__": metadata["schema_name"], "__table_name__": metadata["table_name"],
		"__data_event_type__": &expr.Column{Index: len(columns) + eventTypeColumn, Name: "__data_event_type__", T: text.Required()},
	}
	for _, key := range d.metadata {
		if !slices.ContainsFunc(t.Columns, func(c replica.Column) bool { return c.Name == key }) {
			named[key] = metadata[key]
		}
	}
	return dialect.NewScope(columns, named, d.zone), named
}

// bind changes t to the result of a rule. It returns the indexes of the source's columns that the result's key reads.
func (d *definition) bind(rule *transformRule, name database.TableName, t *replica.Table) (_ *transform, key []int, err error) {
	scope, named := d.scopeOf(name, t)
	source := t.Columns
	x := &transform{
		rule: rule, width: len(source), sourceKey: t.Key, inputs: append(t.Types(), text, types.Of(types.BigInt), types.Of(types.Boolean)),
	}
	if t.Columns, x.outputs, err = project(rule.projection, scope, source); err != nil {
		return nil, nil, fmt.Errorf("the projection of %s: %w", t.Source, messageOf(err))
	}
	for i, c := range t.Columns {
		x.names, named[c.Name] = append(x.names, c.Name), x.outputs[i]
	}
	if rule.filter != nil {
		if x.filter, err = expr.BindCondition(rule.filter, scope); err != nil {
			return nil, nil, fmt.Errorf("the filter of %s: %w", t.Source, messageOf(err))
		}
	}
	x.reads = make([]bool, len(x.inputs))
	for _, e := range append(slices.Clip(x.outputs), expr.And(x.conditions()...)) {
		for _, at := range expr.Columns(e) {
			x.reads[at] = true
		}
	}
	t.Partitioning, t.Properties = rule.partitioning, rule.properties
	key, err = x.bindKey(source, t)
	return x, key, err
}

// conditions returns the parts of the filter, all of which a row must pass.
func (x *transform) conditions() []expr.Expr {
	if x.filter == nil {
		return nil
	}
	return expr.Conjuncts(x.filter)
}

// sourceColumn returns the index of the column that an expression only copies, or -1.
func sourceColumn(e expr.Expr, columns int) int {
	if c, ok := e.(*expr.Column); ok && c.Index < columns {
		return c.Index
	}
	return -1
}

// project binds a projection. An item replaces an earlier one of the same name.
func project(items []ast.SelectItem, scope *expr.Scope, source []replica.Column) ([]replica.Column, []expr.Expr, error) {
	var columns []replica.Column
	var outputs []expr.Expr
	add := func(name string, e expr.Expr) {
		c := replica.Column{ID: -int(flow.HashString(name)>>33) - 1, Field: types.Field{Type: e.Type()}}
		if at := sourceColumn(e, len(source)); at >= 0 {
			id := c.ID
			c = source[at]
			if c.Name != name { // it may be there twice
				c.ID = id
			}
		} else if c.Type.IsText() { // the length of a constant would differ between the tables of one target
			c.Type = text
		}
		c.Name, c.Type.NotNull = name, false
		if at := slices.IndexFunc(columns, func(other replica.Column) bool { return other.Name == name }); at >= 0 {
			columns[at], outputs[at] = c, e
		} else {
			columns, outputs = append(columns, c), append(outputs, e)
		}
	}
	for _, item := range items {
		if star, ok := item.X.(*ast.Star); ok && star.Table == nil {
			for i, c := range source {
				add(c.Name, &expr.Column{Index: i, Name: c.Name, T: c.Type})
			}
			continue
		}
		e, err := expr.Bind(item.X, scope)
		if err != nil {
			return nil, nil, err
		}
		if ref, ok := item.X.(*ast.Ref); ok && item.Alias == "" {
			item.Alias = ref.Name.Last()
		}
		switch t := e.Type(); {
		case item.Alias == "":
			return nil, nil, fmt.Errorf("an expression of type %s needs a name: add AS", t.Nullable())
		case t.Kind == types.Null || t.IsInterval():
			return nil, nil, fmt.Errorf("%s has the type %s, which no column can have: add a CAST", item.Alias, t.Nullable())
		}
		add(item.Alias, e)
	}
	return columns, outputs, nil
}

// bindKey sets the key of the result. Without primary-keys, each column of the source's key is replaced by the column of its name, if that
// is computed from it, or else by its copy.
func (x *transform) bindKey(source []replica.Column, t *replica.Table) (inSource []int, err error) {
	t.Key = nil
	for _, name := range x.rule.key {
		if !slices.Contains(x.names, name) {
			return nil, fmt.Errorf("primary-keys of %s: the projection has no column %s", t.Source, name)
		}
		t.Key = append(t.Key, slices.Index(x.names, name))
	}
	for i := 0; len(x.rule.key) == 0 && i < len(x.sourceKey); i++ {
		at := x.sourceKey[i]
		named := slices.Index(x.names, source[at].Name)
		if named < 0 || !slices.Contains(x.sourceColumns(x.outputs[named]), at) {
			named = slices.IndexFunc(x.outputs, func(e expr.Expr) bool { return sourceColumn(e, x.width) == at })
		}
		if named < 0 {
			return nil, fmt.Errorf("the projection of %s lacks the column %s of its key: add it, or set primary-keys", t.Source, source[at].Name)
		}
		t.Key = append(t.Key, named)
	}
	for _, i := range t.Key {
		if e := x.outputs[i]; !expr.IsDeterministic(e) || !x.repeatable(e) && !x.rule.softDelete {
			return nil, fmt.Errorf("column %s is in the key of %s, and uses the time, metadata of the change, or random values, so a delete "+
				"would not find its row", x.names[i], t.Source)
		}
		t.Columns[i].Type.NotNull, inSource = true, append(inSource, x.sourceColumns(x.outputs[i])...)
	}
	return inSource, nil
}
