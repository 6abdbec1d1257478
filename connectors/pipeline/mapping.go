package pipeline

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// mappedTable is a table of the source with what the sink gets of it.
type mappedTable struct {
	*replica.Table
	source    *database.TableSchema
	inputs    []types.Type
	key       []int      // the columns of the source that the sink's key reads
	transform *transform // nil for none
}

// tableOf maps the types of a table, transforms it and routes it. previous may be nil.
func (d *definition) tableOf(s, previous *database.TableSchema) (m *mappedTable, err error) {
	t := &replica.Table{ID: s.ID, Source: d.tableID(s.TableName), Key: s.Key}
	for i, c := range s.Columns {
		mapped := replica.Column{ID: c.ID, Field: types.Field{Name: c.Name, Type: d.typeOf(c.Type), Comment: c.Comment}}
		mapped.Native = d.nativeType(c.Type)
		mapped.Type.NotNull = c.NotNull && slices.Contains(s.Key, i) // the log may have NULLs from before the constraint
		isOld := func(old database.ColumnSchema) bool { return old.ID == c.ID }
		if c.Initial != nil && previous != nil && !slices.ContainsFunc(previous.Columns, isOld) {
			if mapped.Initial, err = encodeInitial(mapped.Type, *c.Initial); err != nil {
				return nil, fmt.Errorf("the default of column %s of %s: %w", c.Name, t.Source, err)
			}
		}
		t.Columns = append(t.Columns, mapped)
	}
	m = &mappedTable{Table: t, source: s, inputs: t.Types(), key: s.Key}
	rule, err := d.ruleFor(s.TableName)
	if err == nil && rule != nil {
		m.transform, m.key, err = d.bind(rule, s.TableName, t)
	}
	if err == nil && previous != nil {
		err = d.checkOlderRows(m, previous)
	}
	if err != nil {
		return nil, err
	}
	if m.transform != nil {
		m.inputs, t.SoftDeletes = m.transform.inputs, rule.softDelete
	}
	for _, at := range m.key {
		if c := s.Columns[at]; d.rounds(c.Type) {
			return nil, fmt.Errorf("column %s is in the key of %s, and different values of it may become the same double; set "+
				"debezium.decimal.handling.mode to precise or string", c.Name, t.Source)
		}
	}
	t.Targets, err = d.targets(s.TableName)
	t.Owner = d.ownerOf(s.TableName, rule, t.Targets)
	return m, err
}

// ruleFor returns the transform of a table, or nil.
func (d *definition) ruleFor(name database.TableName) (*transformRule, error) {
	for i, rule := range d.transforms {
		matches, err := rule.source.Match(d.tableID(name))
		if err != nil {
			return nil, fmt.Errorf("matching %s with the transform for %s: %w", d.tableID(name), rule.source.text, err)
		}
		if matches {
			return &d.transforms[i], nil
		}
	}
	return nil, nil
}

// checkOlderRows returns an error if a schema change gives the transform another meaning, so that the sink's rows are out of date.
func (d *definition) checkOlderRows(m *mappedTable, previous *database.TableSchema) error {
	before, err := d.ruleFor(previous.TableName)
	x := m.transform
	switch {
	case err != nil || x == nil && before == nil:
		return err
	case x == nil || x.rule != before:
		return fmt.Errorf("%s was renamed to %s, and another transform now applies to it", d.tableID(previous.TableName), m.Source)
	}
	old := replica.Table{Source: m.Source, Key: m.source.Key}
	for _, c := range m.source.Columns {
		old.Columns = append(old.Columns, replica.Column{ID: c.ID, Field: types.Field{Name: c.Name, Type: x.inputs[len(old.Columns)]}})
	}
	if previous.TableName != m.source.TableName {
		y, _, err := d.bind(before, previous.TableName, &old)
		if err != nil || fmt.Sprint(y.outputs, y.filter) != fmt.Sprint(x.outputs, x.filter) {
			return fmt.Errorf("%s was renamed to %s, and its transform uses the name", d.tableID(previous.TableName), m.Source)
		}
	}
	for i, e := range append(slices.Clip(x.outputs), x.filter) {
		if e == nil || i < len(x.outputs) && m.Columns[i].ID >= 0 { // the sink follows a column that is copied under its own name
			continue
		}
		for _, at := range x.sourceColumns(e) {
			c := m.source.Columns[at]
			if !slices.ContainsFunc(previous.Columns, func(p database.ColumnSchema) bool { return p.ID == c.ID && p.Name == c.Name }) {
				return fmt.Errorf("the transform of %s uses the column %s, and that name now stands for another column", m.Source, c.Name)
			}
		}
	}
	return nil
}

// keySpace identifies the keys of a target that the rows of a table can have. Merged tables may share one.
type keySpace struct {
	target    replica.Name
	constants string
}

// keySpaces has an entry for each target.
func (m *mappedTable) keySpaces() (all []keySpace) {
	for _, target := range m.Targets {
		all = append(all, keySpace{target, m.keyConstants()})
	}
	return all
}

// keyConstants returns the constants in the table's key, such as its name.
func (m *mappedTable) keyConstants() (all string) {
	for i := 0; m.transform != nil && i < len(m.Key); i++ {
		expr.Walk(m.transform.outputs[m.Key[i]], func(e expr.Expr) bool {
			if _, constant := e.(*expr.Literal); constant {
				all += e.String()
			}
			return true
		})
	}
	return all
}

func encodeInitial(t types.Type, printed string) ([]byte, error) {
	v, err := parseValue(t, printed)
	if err != nil {
		return nil, err
	}
	b := column.Builder{Types: []types.Type{t}}
	b.Row(operators.Insert, v)
	return column.Codec{}.Append(nil, new(b.Take()))
}
