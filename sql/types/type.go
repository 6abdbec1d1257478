package types

// Kind is the root of a type.
type Kind uint8

// The kinds of types, as Flink has them.
const (
	Null            Kind = 0 // of a bare NULL
	Boolean         Kind = 1
	TinyInt         Kind = 2
	SmallInt        Kind = 3
	Int             Kind = 4
	BigInt          Kind = 5
	Float           Kind = 6
	Double          Kind = 7
	Decimal         Kind = 8
	Char            Kind = 9
	Varchar         Kind = 10
	Binary          Kind = 11
	Varbinary       Kind = 12
	Date            Kind = 13
	Time            Kind = 14
	Timestamp       Kind = 15
	TimestampLtz    Kind = 16
	IntervalMonths  Kind = 17 // INTERVAL YEAR TO MONTH
	IntervalSeconds Kind = 18 // INTERVAL DAY TO SECOND
	Array           Kind = 19
	Map             Kind = 20
	Multiset        Kind = 21
	Row             Kind = 22
	Raw             Kind = 23
	Symbol          Kind = 24 // a word that a function takes, such as DAY
	Variant         Kind = 25 // any JSON value; it lies in a column as its text
)

// MaxLength is that of STRING and BYTES, which are VARCHAR and VARBINARY of it.
const MaxLength = 1<<31 - 1

// MaxTimePrecision is that of TIME: as in Flink, TIME(6) is TIME(3).
const MaxTimePrecision = 3

// Type is a data type. The zero Type is that of a bare NULL.
type Type struct {
	Kind Kind `json:"Kind"`
	// NotNull says that no value is null.
	NotNull bool `json:"NotNull"`
	// Length is that of CHAR, VARCHAR, BINARY and VARBINARY.
	Length int `json:"Length"`
	// Precision is that of DECIMAL, TIME, TIMESTAMP and TIMESTAMP_LTZ; Scale is DECIMAL's.
	Precision int `json:"Precision"`
	Scale     int `json:"Scale"`
	// Elem is that of ARRAY and MULTISET, and the value of MAP; Key is MAP's.
	Elem *Type `json:"Elem"`
	Key  *Type `json:"Key"`
	// Fields are those of ROW.
	Fields []Field `json:"Fields"`
	// Interval is the range that an interval was written with, such as "DAY TO SECOND(3)"; for its text only.
	Interval string `json:"Interval"`
}

// Field is one of ROW, or a column of a table.
type Field struct {
	Name string `json:"Name"`
	Type Type   `json:"Type"`
	// Comment is what CREATE TABLE says of it.
	Comment string `json:"Comment"`
}

// Physical is the form that values of a type have in a column.
type Physical uint8

// The forms. Every type has exactly one.
const (
	// Ints: BOOLEAN (0, 1), whole numbers, DATE (days since 1970), TIME (nanoseconds of the day), TIMESTAMP and TIMESTAMP_LTZ
	// (since 1970: microseconds up to precision 6, nanoseconds above), intervals (months, or milliseconds) and DECIMAL of up to
	// 18 digits (without its point).
	Ints Physical = 0
	// Floats: FLOAT (rounded to 32 bits) and DOUBLE.
	Floats Physical = 1
	// Texts: CHAR, VARCHAR, BINARY, VARBINARY as they are; longer DECIMAL, ARRAY, MAP, MULTISET, ROW and RAW packed, so that
	// equal values have equal bytes.
	Texts Physical = 2
)

// SmallDecimal is the most digits of a DECIMAL that lies in Ints.
const SmallDecimal = 18

// Physical is the form of t's values.
func (t Type) Physical() Physical {
	switch t.Kind {
	case Float, Double:
		return Floats
	case Char, Varchar, Binary, Varbinary, Array, Map, Multiset, Row, Raw, Symbol, Variant:
		return Texts
	case Decimal:
		if t.Precision > SmallDecimal {
			return Texts
		}
	}
	return Ints
}

// Nullable is t with nulls.
func (t Type) Nullable() Type {
	t.NotNull = false
	return t
}

// Required is t without nulls.
func (t Type) Required() Type {
	t.NotNull = true
	return t
}
