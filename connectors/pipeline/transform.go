package pipeline

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// transformRule is a rule of the section "transform".
type transformRule struct {
	source            *regexp.Regexp
	projection        []ast.SelectItem
	filter            ast.Expr // nil for none
	key, partitioning []string
	properties        map[string]string
}

func (d *definition) readTransform(k *keys) {
	rule := transformRule{
		source: d.readPattern(k), key: connector.Split(k.text("primary-keys", ""), ","),
		partitioning: partitionTerms(k.text("partition-keys", "")), properties: map[string]string{},
	}
	var err error
	if rule.projection, err = parseProjection(cmp.Or(k.text("projection", ""), "*")); err != nil {
		k.failf("projection", "'projection': %v", messageOf(err))
	}
	if filter := k.text("filter", ""); filter != "" {
		if rule.filter, err = parser.Expr(filter); err != nil {
			k.failf("filter", "'filter': %v", messageOf(err))
		}
	}
	for _, option := range connector.Split(k.text("table-options", ""), cmp.Or(k.text("table-options.delimiter", ""), ",")) {
		key, value, ok := strings.Cut(option, "=")
		rule.properties[strings.TrimSpace(key)] = strings.TrimSpace(value)
		if !ok {
			k.failf("table-options", "'table-options' takes a list of key=value")
		}
	}
	if _, creates := d.sink.(icebergSink); !creates && d.sink != nil {
		for _, key := range []string{"partition-keys", "table-options"} {
			if k.settings[key].value != "" {
				k.failf(key, "the key '%s' is not supported: the sink creates no tables", key)
			}
		}
	}
	k.text("description", "") // it is for readers of the file
	k.finish(refusal{[]string{"converter-after-transform"}, "a deleted row may have only its key, so it cannot be kept"})
	d.transforms = append(d.transforms, rule)
}

func parseProjection(text string) ([]ast.SelectItem, error) {
	if strings.HasPrefix(text, `\*`) { // YAML would take a bare * for an alias
		text = text[1:]
	}
	q, err := parser.Query("SELECT " + text)
	if err != nil {
		return nil, err
	}
	s, ok := q.Body.(*ast.Select)
	if !ok || !reflect.DeepEqual(*q, ast.Query{At: q.At, Body: s}) || !reflect.DeepEqual(*s, ast.Select{At: s.At, Items: s.Items}) {
		return nil, errors.New("it takes only a list of expressions")
	}
	return s.Items, nil
}

// messageOf leaves out the position of an error in SQL, which would not be that in the file.
func messageOf(err error) error {
	if e, ok := errors.AsType[*ast.Error](err); ok {
		return errors.New(e.Message)
	}
	return err
}

// The input of a transform has the source's columns, and then these.
const (
	eventTypeColumn = iota
	timeColumn
)

// transform is a rule that is bound to the columns of a table.
type transform struct {
	inputs  []types.Type
	reads   []bool // by input; other values are not parsed, so they cannot fail the job
	outputs []expr.Expr
	filter  expr.Expr // nil for none
	// repeatable means that a deleted row gives the same result as when it was inserted.
	repeatable bool
}

// scopeOf returns what the expressions of a table may refer to.
func (d *definition) scopeOf(name database.TableName, t *replica.Table) (*expr.Scope, map[string]expr.Expr) {
	scope, n := &expr.Scope{Env: &expr.Env{Zone: d.zone}}, len(t.Columns)
	for _, c := range t.Columns {
		scope.Columns = append(scope.Columns, expr.Name{Column: c.Name, Type: c.Type})
	}
	constant := func(value string) expr.Expr { return &expr.Literal{Value: value, T: text.Required()} }
	metadata := map[string]expr.Expr{
		"database_name": constant(d.database), "schema_name": constant(name.Schema), "table_name": constant(name.Name),
		"op_ts": &expr.Column{Index: n + timeColumn, Name: "op_ts", T: types.Of(types.BigInt).Required()},
	}
	named := map[string]expr.Expr{
		"__namespace_name__": metadata["database_name"], "__schema_name__": metadata["schema_name"], "__table_name__": metadata["table_name"],
		"__data_event_type__": &expr.Column{Index: n + eventTypeColumn, Name: "__data_event_type__", T: text.Required()},
	}
	for _, key := range d.metadata {
		if !slices.ContainsFunc(t.Columns, func(c replica.Column) bool { return c.Name == key }) {
			named[key] = metadata[key]
		}
	}
	scope.Replace = func(e ast.Expr) (expr.Expr, error) {
		if ref, ok := e.(*ast.Ref); ok && len(ref.Name.Parts) == 1 {
			return named[ref.Name.Last()], nil
		}
		return nil, nil
	}
	return scope, named
}

// bind changes t to the result of a rule. It returns the indexes of the source's columns that make up the result's key.
func (d *definition) bind(rule *transformRule, name database.TableName, t *replica.Table) (_ *transform, key []int, err error) {
	scope, named := d.scopeOf(name, t)
	source, x := t.Columns, &transform{inputs: append(t.Types(), text, types.Of(types.BigInt)), repeatable: true}
	if t.Columns, x.outputs, err = project(rule.projection, scope, source); err != nil {
		return nil, nil, fmt.Errorf("the projection of %s: %w", t.Source, messageOf(err))
	}
	if rule.filter != nil {
		for i, c := range t.Columns {
			named[c.Name] = x.outputs[i]
		}
		if x.filter, err = expr.BindCondition(rule.filter, scope); err != nil {
			return nil, nil, fmt.Errorf("the filter of %s: %w", t.Source, messageOf(err))
		}
	}
	x.reads = make([]bool, len(x.inputs))
	for _, e := range append(slices.Clip(x.outputs), x.filter) {
		if e == nil {
			continue
		}
		x.repeatable = x.repeatable && expr.IsDeterministic(e)
		for _, at := range expr.Columns(e) {
			x.reads[at], x.repeatable = true, x.repeatable && at < len(source)
		}
	}
	t.Partitioning, t.Properties = rule.partitioning, rule.properties
	key, err = x.bindKey(rule.key, source, t)
	return x, key, err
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
		c := replica.Column{ID: -int(flow.HashString(name)>>33) - 1, Field: types.Field{Type: e.Type().Nullable()}}
		if at := sourceColumn(e, len(source)); at >= 0 {
			id := c.ID
			c = source[at]
			if c.Name != name { // it may be there twice
				c.ID = id
			}
		}
		c.Name = name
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
		if item.Alias == "" {
			return nil, nil, fmt.Errorf("%s needs a name: add AS", e)
		}
		add(item.Alias, e)
	}
	return columns, outputs, nil
}

// bindKey sets the key of the result, which is the source's unless names has another.
func (x *transform) bindKey(names []string, source []replica.Column, t *replica.Table) (inSource []int, err error) {
	var key []int
	for _, at := range t.Key {
		i := slices.IndexFunc(x.outputs, func(e expr.Expr) bool { return sourceColumn(e, len(source)) == at })
		key = append(key, i)
		if i < 0 && names == nil {
			return nil, fmt.Errorf("the projection of %s lacks the column %s of its key: add it, or set primary-keys", t.Source, source[at].Name)
		}
	}
	if names != nil {
		key = nil
	}
	for _, name := range names {
		i := slices.IndexFunc(t.Columns, func(c replica.Column) bool { return c.Name == name })
		if i < 0 || sourceColumn(x.outputs[i], len(source)) < 0 {
			return nil, fmt.Errorf("primary-keys of %s: %s must be a column of the source that the projection copies", t.Source, name)
		}
		key, t.Columns[i].Type.NotNull = append(key, i), true
	}
	t.Key = key
	for _, i := range key {
		inSource = append(inSource, sourceColumn(x.outputs[i], len(source)))
	}
	return inSource, nil
}
