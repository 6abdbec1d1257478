package pipeline

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// mappedTable is a table of the source with what the sink gets of it.
type mappedTable struct {
	*replica.Table
	source    *database.TableSchema
	inputs    []types.Type
	key       []int      // the columns of the source that make up the sink's key
	transform *transform // nil for none
}

// tableOf maps the types of a table, transforms it and routes it. previous may be nil.
func (d *definition) tableOf(s, previous *database.TableSchema) (m *mappedTable, err error) {
	t := &replica.Table{ID: s.ID, Source: d.tableID(s.TableName), Key: s.Key}
	for i, c := range s.Columns {
		mapped := replica.Column{ID: c.ID, Field: types.Field{Name: c.Name, Type: d.typeOf(c.Type), Comment: c.Comment}}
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
	if at := slices.IndexFunc(d.transforms, func(r transformRule) bool { return r.source.MatchString(t.Source) }); at >= 0 {
		if m.transform, m.key, err = d.bind(&d.transforms[at], s.TableName, t); err != nil {
			return nil, err
		}
		m.inputs = m.transform.inputs
	}
	for _, at := range m.key {
		if c := s.Columns[at]; d.rounds(c.Type) {
			return nil, fmt.Errorf("column %s is in the key of %s, and different values of it may become the same double; set "+
				"debezium.decimal.handling.mode to precise or string", c.Name, t.Source)
		}
	}
	t.Targets, err = d.targets(s.TableName)
	return m, err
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
