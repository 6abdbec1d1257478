package cassandra

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/weirstream/weir/connectors"
)

// Raw is a value in the encoding of Cassandra's protocol, which gocql.Unmarshal reads and gocql.Marshal writes. nil is
// NULL.
type Raw []byte

// MarshalCQL implements gocql.Marshaler.
func (r Raw) MarshalCQL(gocql.TypeInfo) ([]byte, error) { return r, nil }

// Row has a value for each column.
type Row struct {
	Columns []Column
	Values  []Raw
}

// Letter describes a row that cannot be decoded. Its headers have the encoded values, and its value shows them as text.
func (r *Row) Letter(table string) connectors.DeadLetter {
	l, shown := connectors.DeadLetter{Source: table}, map[string]any{}
	for i, c := range r.Columns {
		l.Headers = append(l.Headers, connectors.LetterHeader{Key: c.Name, Value: connectors.Payload(r.Values[i])})
		shown[c.Name] = show(c.Type, r.Values[i])
	}
	l.Value, _ = json.Marshal(shown) // strings cannot fail
	return l
}

// show returns nil or a string.
func show(t gocql.TypeInfo, value Raw) any {
	if value == nil {
		return nil
	}
	var v any
	if t.Type() == gocql.TypeDecimal || gocql.Unmarshal(t, value, &v) != nil { // a decimal's text may have billions of zeros
		return fmt.Sprintf("0x%x", []byte(value))
	}
	return fmt.Sprint(v)
}

// detach replaces values with copies in one new allocation, and returns its size.
func detach(values []Raw) (size int) {
	for _, v := range values {
		size += len(v)
	}
	copies := make([]byte, 0, size)
	for i, v := range values {
		if start := len(copies); v != nil {
			copies = append(copies, v...)
			values[i] = copies[start:len(copies):len(copies)]
		}
	}
	return size
}

// cell receives a value without decoding it.
type cell struct{ value []byte }

func (c *cell) UnmarshalCQL(_ gocql.TypeInfo, data []byte) error {
	c.value = data
	return nil
}

// scanner reads the rows of queries that select the same columns.
type scanner struct {
	cells   [][]cell // the driver splits a tuple into its elements
	tuples  []bool
	targets []any
}

// newScanner also reads the columns after these into more.
func newScanner(columns []Column, more ...any) *scanner {
	s := &scanner{}
	for _, c := range columns {
		tuple, ok := c.Type.(gocql.TupleTypeInfo)
		cells := make([]cell, max(1, len(tuple.Elems)))
		s.cells, s.tuples = append(s.cells, cells), append(s.tuples, ok)
		for i := range cells {
			s.targets = append(s.targets, &cells[i])
		}
	}
	s.targets = append(s.targets, more...)
	return s
}

// next returns nil at the end, or after an error.
func (s *scanner) next(rows *gocql.Iter) (values []Raw, size int) {
	if !rows.Scan(s.targets...) {
		return nil, 0
	}
	values = make([]Raw, len(s.cells))
	for i, cells := range s.cells {
		if s.tuples[i] {
			values[i] = joinTuple(cells)
		} else {
			values[i] = cells[0].value
		}
	}
	return values, detach(values)
}

func joinTuple(cells []cell) (tuple Raw) {
	if !slices.ContainsFunc(cells, func(c cell) bool { return c.value != nil }) {
		return nil
	}
	for _, c := range cells {
		tuple = AppendElement(tuple, c.value)
	}
	return tuple
}

// AppendElement appends an element of a collection, a tuple or a user-defined type, with its length.
func AppendElement(to, value Raw) Raw {
	length := int32(len(value))
	if value == nil {
		length = -1
	}
	return append(binary.BigEndian.AppendUint32(to, uint32(length)), value...)
}

// structColumns maps the fields of a struct to columns.
type structColumns struct {
	names  []string
	fields []int
}

func columnsOf[T any]() (s structColumns, _ error) {
	t := reflect.TypeFor[T]()
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		if f := t.Field(i); f.IsExported() && f.Tag.Get("cql") != "-" {
			s.names, s.fields = append(s.names, cmp.Or(f.Tag.Get("cql"), f.Name)), append(s.fields, i)
		}
	}
	if s.names == nil {
		return s, fmt.Errorf("cassandra: %v is not a struct with exported fields: set Columns and a function that converts them", t)
	}
	return s, nil
}

// decoding returns the columns to read and the function that decodes them: the given ones, or else those of the struct.
func decoding[T any](columns []string, decode func(r *Row, v *T) error) ([]string, func(r *Row, v *T) error, error) {
	if decode != nil {
		return columns, decode, nil
	} else if columns != nil {
		return nil, nil, errors.New("cassandra: Columns needs Decode")
	}
	s, err := columnsOf[T]()
	return s.names, func(r *Row, v *T) error {
		record := reflect.ValueOf(v).Elem()
		for i, field := range s.fields {
			if err := gocql.Unmarshal(r.Columns[i].Type, r.Values[i], record.Field(field).Addr().Interface()); err != nil {
				return fmt.Errorf("column %s: %w", r.Columns[i].Name, err)
			}
		}
		return nil
	}, err
}
