package avro

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// maxTypes bounds the result of SQLType. A short schema that uses each record twice in the next has billions.
const maxTypes = 100_000

// SQLType returns the SQL type of the last of schemas. Those before it define the types that it refers to. The result
// is nullable at every level. approximate says that a STRING stands for a union, a recursive or empty record, or a
// decimal beyond SQL's range.
func SQLType(schemas ...string) (t types.Type, approximate bool, err error) {
	root, err := parseTree(schemas...)
	if err != nil || root == nil {
		return t, false, cmp.Or(err, errors.New("no Avro schema was given"))
	}
	return root.sqlType()
}

// SQLType is the function of that name for the schema of the file.
func (c *Container[T]) SQLType() (t types.Type, approximate bool, err error) {
	return c.writer.sqlType()
}

func (n *node) sqlType() (t types.Type, approximate bool, err error) {
	m := typeMapper{open: map[*node]bool{}}
	if t = m.typeOf(n); m.count > maxTypes {
		return t, false, fmt.Errorf("the schema expands to more than %d fields; declare the columns that you need in CREATE TABLE", maxTypes)
	}
	return t, m.approximate, nil
}

type typeMapper struct {
	open        map[*node]bool // the records around the current type
	count       int
	approximate bool
}

var sqlKinds = map[kind]types.Kind{
	nullKind: types.Varchar, booleanKind: types.Boolean, intKind: types.Int, longKind: types.BigInt, floatKind: types.Float,
	doubleKind: types.Double, bytesKind: types.Varbinary, stringKind: types.Varchar, fixedKind: types.Varbinary, enumKind: types.Varchar,
}

func (m *typeMapper) text() types.Type {
	m.approximate = true
	return types.Of(types.Varchar)
}

func (m *typeMapper) typeOf(n *node) types.Type {
	m.count++
	switch {
	case m.count > maxTypes, m.open[n], n.kind == recordKind && len(n.fields) == 0:
		return m.text()
	case n.kind == unionKind:
		only := n.notNull()
		if only == n || slices.ContainsFunc(n.branches, func(b *node) bool { return b != only && b.kind != nullKind }) {
			return m.text()
		}
		return m.typeOf(only)
	case n.kind == arrayKind:
		return types.Type{Kind: types.Array, Elem: new(m.typeOf(n.elem))}
	case n.kind == mapKind:
		return types.Type{Kind: types.Map, Key: new(types.Of(types.Varchar)), Elem: new(m.typeOf(n.elem))}
	case n.kind == recordKind:
		m.open[n] = true
		defer delete(m.open, n)
		row := types.Of(types.Row)
		for _, f := range n.fields {
			row.Fields = append(row.Fields, types.Field{Name: f.name, Type: m.typeOf(f.of)})
		}
		return row
	case n.unit != 0 || n.connect != 0:
		return n.temporalType()
	case n.logical == "decimal" && n.scale >= 0 && n.digits >= max(n.scale, 1) && n.digits <= types.MaxDigits:
		return types.DecimalOf(n.digits, n.scale)
	case n.logical == "decimal", n.logical == "big-decimal":
		return m.text()
	}
	return types.Of(sqlKinds[n.kind])
}

func (n *node) temporalType() types.Type {
	const digitsPerUnit = 3
	switch unit := cmp.Or(n.unit, n.connect); {
	case unit == Days:
		return types.Of(types.Date)
	case unit <= TimeNanos:
		return types.Type{Kind: types.Time, Precision: digitsPerUnit * int(unit-TimeMillis+1)}
	case strings.HasPrefix(n.logical, "timestamp"):
		return types.Type{Kind: types.TimestampLtz, Precision: digitsPerUnit * int(unit-TimestampMillis+1)}
	default:
		return types.Type{Kind: types.Timestamp, Precision: digitsPerUnit * int(unit-TimestampMillis+1)}
	}
}
