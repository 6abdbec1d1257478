package parquet

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// TypeTag is the struct tag that says how errors call a field's type. SQL sets it to the declared type of a column.
const TypeTag = "parquet-type"

// typeName returns what errors call the type of a field.
func typeName(f reflect.StructField) string {
	return cmp.Or(f.Tag.Get(TypeTag), fmt.Sprintf("a Go field of type %v", f.Type))
}

// mismatch is the error of a column whose type cannot be read as the wanted one.
func mismatch(at *parquet.Column, wanted string) error {
	return fmt.Errorf("column %s is %.500s in the file, and cannot be read as %s; change the type or leave the column out",
		strings.Join(at.Path(), "."), describe(at, false), wanted)
}

// outOfRange is the error of a setter whose type cannot hold the value that it names.
type outOfRange string

func (e outOfRange) Error() string { return string(e) + " is out of range" }

// spelling says how a type is written.
type spelling struct {
	name func(string) string
	leaf func(parquet.Type) string
}

// describe returns the type of a column for an error.
func describe(c *parquet.Column, item bool) string {
	return spelling{func(name string) string { return name }, describeLeaf}.describe(c, item)
}

// describe returns the SQL type that can hold a column. item says that its repetition was accounted for.
func (s spelling) describe(c *parquet.Column, item bool) string {
	children := c.Columns()
	switch {
	case c.Repeated() && !item:
		return "ARRAY<" + s.describe(c, true) + ">"
	case c.Leaf():
		return s.leaf(c.Type())
	case len(children) == 1 && children[0].Repeated():
		inner := children[0].Columns()
		switch logical(c.Type()).(type) {
		case *format.MapType:
			if len(inner) == 2 {
				return "MAP<" + s.describe(inner[0], false) + ", " + s.describe(inner[1], false) + ">"
			}
		case *format.ListType:
			element := elementOf(c, children[0])
			return "ARRAY<" + s.describe(element, element == children[0]) + ">"
		}
	}
	fields := make([]string, len(children))
	for i, child := range children {
		fields[i] = s.name(child.Name()) + " " + s.describe(child, false)
	}
	return "ROW<" + strings.Join(fields, ", ") + ">"
}

func describeLeaf(t parquet.Type) string {
	switch l := logical(t).(type) {
	case *format.StringType, *format.EnumType, *format.JsonType, *format.UUIDType:
		return "STRING"
	case *format.DecimalType:
		return fmt.Sprintf("DECIMAL(%d, %d)", l.Precision, l.Scale)
	case *format.DateType:
		return "DATE"
	case *format.TimeType:
		return "TIME"
	case *format.TimestampType:
		return "TIMESTAMP"
	case *format.Float16Type:
		return "FLOAT"
	}
	return cmp.Or(map[parquet.Kind]string{
		parquet.Boolean: "BOOLEAN", parquet.Int32: "INT", parquet.Int64: "BIGINT", parquet.Int96: "TIMESTAMP",
		parquet.Float: "FLOAT", parquet.Double: "DOUBLE",
	}[t.Kind()], "BYTES")
}
