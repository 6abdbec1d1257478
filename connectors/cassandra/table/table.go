package table

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/cassandra"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

type cqlTable struct {
	scan        cassandra.SourceConfig[cassandra.Row]
	sink        cassandra.SinkConfig[written]
	fields      []types.Field
	cache       connector.LookupCache
	onError     connector.OnError
	zone        *time.Location
	parallelism int
}

func keep(r, v *cassandra.Row) error {
	*v = *r
	return nil
}

func namesOf(fields []types.Field) []string {
	names := make([]string, len(fields))
	for i, f := range fields {
		names[i] = f.Name
	}
	return names
}

// mapping converts the rows of one subtask. It learns the types of the table's columns from the first row.
type mapping struct {
	fields     []types.Field
	zone       *time.Location
	converters []converter
}

func (m *mapping) bind(columns []cassandra.Column) error {
	if m.converters != nil {
		return nil
	}
	all := make([]converter, len(m.fields))
	for i, f := range m.fields {
		var err error
		if all[i], err = newConverter(f.Type, columns[i].Type, m.zone); err != nil {
			return fmt.Errorf("column %s: %w", f.Name, err)
		}
	}
	m.converters = all
	return nil
}

// add appends a row. After an error, rows is as it was.
func (m *mapping) add(rows *formats.Rows, r *cassandra.Row) error {
	if err := m.bind(r.Columns); err != nil {
		return err
	}
	rows.Begin(operators.Insert)
	for i := range m.converters {
		c, data := &m.converters[i], r.Values[i]
		if c.verbatim && data != nil {
			rows.SetBytes(i, data)
			continue
		}
		v, err := c.read(data)
		if err != nil {
			rows.Undo(rows.Len() - 1)
			return fmt.Errorf("column %s: %w", m.fields[i].Name, err)
		}
		rows.SetValue(i, v)
	}
	return nil
}

func (c *cqlTable) Scan() (*connector.Scan, error) {
	return &connector.Scan{Source: c.onError.Guard(c.source), Lookup: c.lookup}, nil
}

func (c *cqlTable) source(columns []connector.Column) (connectors.Source[column.Batch], error) {
	fields, err := connector.FieldsOf(columns)
	if err != nil {
		return nil, err
	}
	config := c.scan
	config.Columns = namesOf(fields)
	for _, f := range c.fields {
		if c.onError.KeepsLetters() && !slices.Contains(config.Columns, f.Name) { // a dead letter has the whole row
			config.Columns = append(config.Columns, f.Name)
		}
	}
	config.Accept = func(columns []cassandra.Column) error { return (&mapping{fields: fields, zone: c.zone}).bind(columns) }
	return connector.Gather[cassandra.Row]{
		Types:  connector.TypesOf(fields),
		Letter: func(r *cassandra.Row) connectors.DeadLetter { return r.Letter(config.Keyspace + "." + config.Table) },
		Start: func(_ connectors.ReaderContext, rows *formats.Rows) (connectors.Source[cassandra.Row], func(*cassandra.Row) error, error) {
			m := &mapping{fields: fields, zone: c.zone}
			return cassandra.Source(config), func(r *cassandra.Row) error { return m.add(rows, r) }, nil
		},
	}.Source()
}

// written is a row of a batch, with the mapping of its writer.
type written struct {
	mapping *mapping
	batch   *column.Batch
	row     int
}

func (w *written) deletes() bool {
	op := w.batch.Op(w.row)
	return op == operators.Delete || op == operators.UpdateBefore
}

func (c *cqlTable) Write(w connector.Write) (*connector.Sink, error) {
	fields, err := connector.FieldsOf(w.Columns)
	if err != nil {
		return nil, err
	}
	if w.Overwrite {
		return nil, errors.New("a table of Cassandra cannot be overwritten; write INSERT INTO")
	}
	config := c.sink
	config.Columns, config.Delete = namesOf(fields), (*written).deletes
	config.Accept = func(columns []cassandra.Column, key []int) error {
		if len(w.Key) > 0 && !slices.Equal(slices.Sorted(slices.Values(key)), slices.Sorted(slices.Values(w.Key))) {
			var names []string
			for _, at := range key {
				names = append(names, fields[at].Name)
			}
			return fmt.Errorf("its primary key is (%s), and the SQL table must declare the same columns", strings.Join(names, ", "))
		}
		return (&mapping{fields: fields, zone: c.zone}).bind(columns)
	}
	config.Encode = func(v *written, r *cassandra.Row) error {
		err := v.mapping.bind(r.Columns)
		for i := 0; i < len(fields) && err == nil; i++ {
			if v.deletes() && !slices.Contains(w.Key, i) {
				continue
			}
			if r.Values[i], err = v.mapping.converters[i].write(v.batch.Columns[i].Value(fields[i].Type, v.row)); err != nil {
				return fmt.Errorf("column %s: %w", fields[i].Name, err)
			}
		}
		return err
	}
	sink, out := cassandra.Sink(config), &connector.Sink{Parallelism: c.parallelism}
	out.Sink = connector.Scatter(sink, func(connectors.WriterContext) (connector.RowEncoder[written], error) {
		m := &mapping{fields: fields, zone: c.zone}
		return func(b *column.Batch, row int, v *written) error { *v = written{m, b, row}; return nil }, nil
	})
	if len(w.Key) > 0 {
		out.Changelog, out.KeyDeletes = plan.Upserts, true
	}
	return out, sink.Check()
}
