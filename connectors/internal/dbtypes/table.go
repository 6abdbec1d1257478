package dbtypes

import "github.com/weirstream/weir/sql/types"

// rule returns the type of SQL for a type of a database.
type rule func(declared) types.Type

// mapping is a row of a table. A type that has no row becomes its text.
//
// The catalog follows Flink's JDBC catalog, so that queries written for Flink get the same types, and a query may cast. A pipeline
// creates tables that must keep every value, also after the source's type has changed.
type mapping struct {
	catalog  rule
	pipeline rule // nil if it is the same
	decimal  bool // Mapper.Decimals applies
}

var postgres = map[string]mapping{
	"boolean":          {catalog: is(types.Boolean)},
	"smallint":         {catalog: is(types.SmallInt)},
	"integer":          {catalog: is(types.Int)},
	"bigint":           {catalog: is(types.BigInt)},
	"real":             {catalog: is(types.Float)},
	"double precision": {catalog: is(types.Double)},
	"date":             {catalog: is(types.Date)},
	"bytea":            {catalog: is(types.Varbinary)},

	// A query needs a number to compute with, so the catalog takes DECIMAL(38, 18) for a numeric without a precision. That would round
	// some values, so a pipeline copies their text. It also has a DECIMAL for a scale that is negative or above the precision.
	"numeric": {catalog: numericOfCatalog, pipeline: numericOfPipeline, decimal: true},

	// Without lengths and precisions, a pipeline's targets need no change when the source raises those.
	"character":                   {catalog: length(types.Char, types.Varchar), pipeline: is(types.Varchar)},
	"character varying":           {catalog: length(types.Varchar, types.Varchar), pipeline: is(types.Varchar)},
	"time without time zone":      {catalog: precision(types.Time, 6), pipeline: microseconds(types.Time)},
	"timestamp without time zone": {catalog: precision(types.Timestamp, 6), pipeline: microseconds(types.Timestamp)},
	"timestamp with time zone":    {catalog: precision(types.TimestampLtz, 6), pipeline: microseconds(types.TimestampLtz)},

	// The catalog reads as text what Flink's has no type for. Pipelines have the types of Flink CDC.
	"oid": {catalog: is(types.Varchar), pipeline: is(types.BigInt)},
	"bit": {catalog: is(types.Varchar), pipeline: booleanIfSingle},
}

var mysql = map[string]mapping{
	"tinyint":    {catalog: integer(types.Of(types.TinyInt), types.Of(types.SmallInt))},
	"smallint":   {catalog: integer(types.Of(types.SmallInt), types.Of(types.Int))},
	"mediumint":  {catalog: is(types.Int)},
	"int":        {catalog: integer(types.Of(types.Int), types.Of(types.BigInt))},
	"bigint":     {catalog: integer(types.Of(types.BigInt), types.DecimalOf(20, 0))},
	"year":       {catalog: is(types.Int)},
	"double":     {catalog: is(types.Double)},
	"decimal":    {catalog: decimal, decimal: true},
	"char":       {catalog: length(types.Char, types.Varchar)},
	"varchar":    {catalog: length(types.Varchar, types.Varchar)},
	"date":       {catalog: is(types.Date)},
	"time":       {catalog: precision(types.Time, 0)},
	"datetime":   {catalog: precision(types.Timestamp, 0)},
	"tinyblob":   {catalog: is(types.Varbinary)},
	"blob":       {catalog: is(types.Varbinary)},
	"mediumblob": {catalog: is(types.Varbinary)},
	"longblob":   {catalog: is(types.Varbinary)},

	// A query gets the local time that the server prints for its session. The binary log has the instant.
	"timestamp": {catalog: precision(types.Timestamp, 0), pipeline: precision(types.TimestampLtz, 0)},

	// Pipelines have the types of Flink CDC: DOUBLE for a FLOAT(p, s), and lengths for binary strings and bits.
	"float":     {catalog: is(types.Float), pipeline: doubleIfSized},
	"binary":    {catalog: is(types.Varbinary), pipeline: length(types.Binary, types.Varbinary)},
	"varbinary": {catalog: is(types.Varbinary), pipeline: length(types.Varbinary, types.Varbinary)},
	"bit":       {catalog: is(types.Varbinary), pipeline: bytesOfBits},

	"geometry": opaque, "point": opaque, "linestring": opaque, "polygon": opaque, "multipoint": opaque, "multilinestring": opaque,
	"multipolygon": opaque, "geometrycollection": opaque, "geomcollection": opaque, "vector": opaque,
}

// opaque is for the types of which a query gets the server's internal bytes, and which change capture turns into text.
var opaque = mapping{catalog: is(types.Varbinary), pipeline: is(types.Varchar)}

func is(k types.Kind) rule { return func(declared) types.Type { return types.Of(k) } }

func integer(signed, unsigned types.Type) rule {
	return func(d declared) types.Type {
		if d.unsigned {
			return unsigned
		}
		return signed
	}
}

// length keeps the declared length. Without one, or with 0, the type is unbounded.
func length(k, unbounded types.Kind) rule {
	return func(d declared) types.Type {
		if d.size <= 0 {
			return types.Of(unbounded)
		}
		return types.Type{Kind: k, Length: d.size}
	}
}

// precision keeps the declared number of fractional digits.
func precision(k types.Kind, fallback int) rule {
	return func(d declared) types.Type {
		if d.size < 0 {
			d.size = fallback
		}
		return types.Type{Kind: k, Precision: d.size}
	}
}

func microseconds(k types.Kind) rule {
	return func(declared) types.Type { return types.Type{Kind: k, Precision: 6} }
}

// decimal falls back to STRING, which keeps all digits.
func decimal(d declared) types.Type {
	if d.size > types.MaxDigits || d.scale < 0 || d.scale > d.size {
		return types.Of(types.Varchar)
	}
	return types.DecimalOf(d.size, d.scale)
}

func numericOfCatalog(d declared) types.Type {
	if d.size < 0 {
		return types.DecimalOf(38, 18)
	}
	return decimal(d)
}

func numericOfPipeline(d declared) types.Type {
	if d.size >= 0 {
		d.size, d.scale = max(d.size, d.scale, d.size-d.scale), max(0, d.scale)
	}
	return decimal(d)
}

func booleanIfSingle(d declared) types.Type {
	if d.size == 1 {
		return types.Of(types.Boolean)
	}
	return types.Of(types.Varchar)
}

func doubleIfSized(d declared) types.Type {
	if d.size > 0 {
		return types.Of(types.Double)
	}
	return types.Of(types.Float)
}

func bytesOfBits(d declared) types.Type {
	return types.Type{Kind: types.Binary, Length: (d.size + 7) / 8}
}
