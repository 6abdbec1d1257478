package types

import (
	"math"
	"strconv"
	"strings"
)

var names = map[Kind]string{Null: "NULL", Boolean: "BOOLEAN", TinyInt: "TINYINT", SmallInt: "SMALLINT", Int: "INT", BigInt: "BIGINT",
	Float: "FLOAT", Double: "DOUBLE", Decimal: "DECIMAL", Char: "CHAR", Varchar: "VARCHAR", Binary: "BINARY", Varbinary: "VARBINARY",
	Date: "DATE", Time: "TIME", Timestamp: "TIMESTAMP", TimestampLtz: "TIMESTAMP_LTZ", IntervalMonths: "INTERVAL YEAR TO MONTH",
	IntervalSeconds: "INTERVAL DAY TO SECOND", Array: "ARRAY", Map: "MAP", Multiset: "MULTISET", Row: "ROW", Raw: "RAW", Symbol: "SYMBOL",
	Variant: "VARIANT"}

// String is the name of a kind.
func (k Kind) String() string { return names[k] }

// String is the type as DESCRIBE shows it: STRING, DECIMAL(10, 2), ROW<`a` INT NOT NULL> NOT NULL.
func (t Type) String() string { return t.text(false) }

// Full is the type with STRING, BYTES and TIMESTAMP_LTZ written out: VARCHAR(2147483647).
func (t Type) Full() string { return t.text(true) }

func (t Type) text(full bool) string {
	s := names[t.Kind]
	length := func(n int) string { return s + "(" + strconv.Itoa(n) + ")" }
	switch t.Kind {
	case Char, Binary:
		s = length(t.Length)
	case Varchar, Varbinary:
		switch {
		case t.Mark() != "":
			s = t.Mark()
			if s == PostgresChar && t.Length != MaxLength {
				s = length(t.Length)
			}
		case full || t.Length != MaxLength:
			s = length(t.Length)
		case t.Kind == Varchar:
			s = "STRING"
		default:
			s = "BYTES"
		}
	case Decimal:
		s += "(" + strconv.Itoa(t.Precision) + ", " + strconv.Itoa(t.Scale) + ")"
	case Time, Timestamp:
		s = length(t.Precision)
	case TimestampLtz:
		if s = length(t.Precision); full {
			s = "TIMESTAMP(" + strconv.Itoa(t.Precision) + ") WITH LOCAL TIME ZONE"
		}
	case IntervalMonths, IntervalSeconds:
		if t.Interval != "" {
			s = "INTERVAL " + t.Interval
		}
	case Array, Multiset:
		s += "<" + t.Elem.text(full) + ">"
	case Map:
		s += "<" + t.Key.text(full) + ", " + t.Elem.text(full) + ">"
	case Row:
		fields := make([]string, len(t.Fields))
		for i, f := range t.Fields {
			fields[i] = "`" + strings.ReplaceAll(f.Name, "`", "``") + "` " + f.Type.text(full)
			if f.Comment != "" {
				fields[i] += " '" + strings.ReplaceAll(f.Comment, "'", "''") + "'"
			}
		}
		s += "<" + strings.Join(fields, ", ") + ">"
	}
	if t.NotNull {
		s += " NOT NULL"
	}
	return s
}

func itoa(v int64) string { return strconv.FormatInt(v, 10) }

// FloatText is a FLOAT or DOUBLE as SQL writes it: 1.0, 1.0E7, 1.0E-4, NaN, Infinity. Bits is 32 for FLOAT, 64 for DOUBLE.
func FloatText(f float64, bits int) string {
	switch {
	case f != f:
		return "NaN"
	case math.IsInf(f, 1):
		return "Infinity"
	case math.IsInf(f, -1):
		return "-Infinity"
	case f == 0 && math.Signbit(f):
		return "-0.0"
	case f == 0:
		return "0.0"
	}
	if a := math.Abs(f); a >= 1e-3 && a < 1e7 {
		s := strconv.FormatFloat(f, 'f', -1, bits)
		if !strings.Contains(s, ".") {
			s += ".0"
		}
		return s
	}
	s := strconv.FormatFloat(f, 'E', -1, bits)
	digits, exp, _ := strings.Cut(s, "E")
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	n, _ := strconv.Atoi(exp) // FormatFloat has written it
	return digits + "E" + strconv.Itoa(n)
}
