package records

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Record is how values of a Go type are rows.
type Record struct {
	// Columns are those of the exported fields of a struct, named as in JSON. Another type has one, which is called f0.
	Columns []types.Field
	parts   []part
	of      reflect.Type
}

// part is a column's place in a value.
type part struct {
	offset uintptr
	field  string // in Go
	form   form
}

// Single is the name of the column of a type that is no struct.
const Single = "f0"

// maxDepth is how deep types may lie within each other: they may refer to themselves.
const maxDepth = 20

// Of compiles a type. The error names the field that is no value of SQL, and says what is.
func Of(t reflect.Type) (*Record, error) {
	r := &Record{of: t}
	if !isRow(t) {
		f, err := formOf(t, 0)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", t, err)
		}
		r.Columns, r.parts = []types.Field{{Name: Single, Type: f.t}}, []part{{form: f}}
		return r, nil
	}
	parts, columns, err := partsOf(t, 0, 0)
	if err != nil {
		return nil, fmt.Errorf("%v: %w", t, err)
	}
	r.parts, r.Columns = parts, columns
	return r, nil
}

// isRow says whether a type has columns: times are single values.
func isRow(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t != reflect.TypeFor[time.Time]()
}

// partsOf are the columns of a struct that begins at offset.
func partsOf(t reflect.Type, offset uintptr, depth int) (parts []part, columns []types.Field, err error) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous && name == "" && isRow(f.Type) { // its fields are the struct's own
			inner, fields, err := partsOf(f.Type, offset+f.Offset, depth)
			if err != nil {
				return nil, nil, err
			}
			parts, columns = append(parts, inner...), append(columns, fields...)
			continue
		}
		if !f.IsExported() || f.Tag.Get("json") == "-" {
			continue
		}
		if name == "" {
			name = f.Name
		}
		form, err := formOf(f.Type, depth)
		if err != nil {
			return nil, nil, fmt.Errorf("field %s: %w", f.Name, err)
		}
		if slices.ContainsFunc(columns, func(c types.Field) bool { return c.Name == name }) {
			return nil, nil, fmt.Errorf("field %s: another one is called %s, too: give one of them a json tag", f.Name, name)
		}
		parts, columns = append(parts, part{offset + f.Offset, f.Name, form}), append(columns, types.Field{Name: name, Type: form.t})
	}
	return parts, columns, nil
}

// Struct says whether the columns are fields.
func (r *Record) Struct() bool { return isRow(r.of) }

// Describe names the place of column k in Go, for errors.
func (r *Record) Describe(k int) string {
	if r.parts[k].field == "" {
		return r.of.String()
	}
	return fmt.Sprintf("field %s of %v", r.parts[k].field, r.of)
}

// Put writes column k of n values, which lie size bytes apart from first on, to the rows of c from row at on. c has room for them.
func (r *Record) Put(k int, c *column.Column, at int, first unsafe.Pointer, size uintptr, n int) {
	r.parts[k].form.put(c, at, unsafe.Add(first, r.parts[k].offset), size, n)
}

// Get reads row i of c into column k of the value at v. The error says why it does not fit.
func (r *Record) Get(k int, c *column.Column, i int, v unsafe.Pointer) error {
	p := &r.parts[k]
	if !c.Null(i) {
		return p.form.get(unsafe.Add(v, p.offset), c, i)
	}
	if p.form.clear == nil {
		return fmt.Errorf("column %s is NULL in a row, and %s cannot hold it: make it a pointer, or write COALESCE(%[1]s, …)",
			r.Columns[k].Name, r.Describe(k))
	}
	p.form.clear(unsafe.Add(v, p.offset))
	return nil
}

// EventTime makes column k hold the time of records instead of what is in them. It is TIMESTAMP_LTZ(3) then.
func (r *Record) EventTime(name string) (k int, err error) {
	t := types.Type{Kind: types.TimestampLtz, Precision: 3, NotNull: true}
	k = slices.IndexFunc(r.Columns, func(c types.Field) bool { return c.Name == name })
	if k < 0 {
		r.Columns, r.parts = append(r.Columns, types.Field{Name: name, Type: t}), append(r.parts, part{})
		return len(r.Columns) - 1, nil
	}
	if !r.Columns[k].Type.IsTimestamp() {
		return 0, fmt.Errorf("%s is %v, and event time is a time.Time or a stream.Time: name a column that does not exist yet", r.Describe(k),
			r.parts[k].form.of)
	}
	r.Columns[k].Type = t
	return k, nil
}

// Millis is a time in the unit of TIMESTAMP_LTZ(3). ok is false for none.
func Millis(t flow.Time) (v int64, ok bool) {
	return int64(t) * perMilli, t > -maxMillis && t < maxMillis
}

const (
	perMilli            = 1000
	maxMillis flow.Time = 1 << 53 // some 285,000 years
)

// Value compiles a type as one column, which is a ROW for a struct.
func Value(t reflect.Type) (*Record, error) {
	f, err := formOf(t, 0)
	if err != nil {
		return nil, err
	}
	return &Record{of: t, Columns: []types.Field{{Name: Single, Type: f.t}}, parts: []part{{form: f}}}, nil
}

// Params are the columns as those of a function, which has no name for a single one.
func (r *Record) Params() []types.Field {
	if r.Struct() {
		return r.Columns
	}
	return []types.Field{{Type: r.Columns[0].Type}}
}
