package dbtypes

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// Mapper maps the column types of a database to SQL types. Its zero value maps them as the JDBC catalog does, with TINYINT(1) as an
// integer.
type Mapper struct {
	// Pipeline selects the mappings of pipelines.
	Pipeline bool
	// Booleans maps MySQL's TINYINT(1) to BOOLEAN.
	Booleans bool
	// Decimals is "string" or "double" if a pipeline gives all decimal columns that type.
	Decimals string
	// AsText has the names of MySQL's types that become STRING.
	AsText []string
}

// declared is a parsed type of a column.
type declared struct {
	name        string
	size, scale int // the numbers in parentheses; size is -1 if there are none
	unsigned    bool
}

var (
	modifiers = regexp.MustCompile(`\((\d+)(?:,(-?\d+))?\)`)
	// mysqlType matches a type as information_schema has it: its name, its numbers, and the rest.
	mysqlType = regexp.MustCompile(`(?s)^(\w+)(\([\d,]+\))?(.*)`)
)

// parsePostgres takes the numbers out of a type, as in "timestamp(3) with time zone".
func parsePostgres(text string) declared {
	m := modifiers.FindStringSubmatch(text)
	if m == nil {
		return declared{name: text, size: -1}
	}
	size, _ := strconv.Atoi(m[1])  // the pattern allows only digits
	scale, _ := strconv.Atoi(m[2]) // 0 if absent
	return declared{name: strings.Replace(text, m[0], "", 1), size: size, scale: scale}
}

// parseMySQL omits zerofill, and the comment with which MariaDB marks old and compressed formats.
func parseMySQL(text string) declared {
	m := mysqlType.FindStringSubmatch(text)
	if m == nil {
		return declared{name: text, size: -1}
	}
	d := parsePostgres(m[1] + m[2])
	d.unsigned = strings.HasPrefix(m[3], " unsigned")
	return d
}

// Postgres maps a type as format_type prints it.
func (m Mapper) Postgres(text string) types.Type {
	element, isArray := strings.CutSuffix(text, "[]")
	switch {
	case !isArray:
		return m.find(postgres, parsePostgres(text))
	case m.Pipeline && element == "box": // a pipeline splits arrays at commas, and these elements are separated by semicolons
		return types.Of(types.Varchar)
	}
	return types.Type{Kind: types.Array, Elem: new(m.Postgres(element))}
}

// MySQL maps a type as information_schema has it.
func (m Mapper) MySQL(text string) types.Type {
	switch d := parseMySQL(text); {
	case slices.Contains(m.AsText, d.name):
		return types.Of(types.Varchar)
	case d.size == 1 && (d.name == "bit" || d.name == "tinyint" && !d.unsigned && m.Booleans):
		return types.Of(types.Boolean)
	default:
		return m.find(mysql, d)
	}
}

func (m Mapper) find(table map[string]mapping, d declared) types.Type {
	switch row, found := table[d.name]; {
	case !found, row.decimal && m.Decimals == "string":
		return types.Of(types.Varchar)
	case row.decimal && m.Decimals == "double":
		return types.Of(types.Double)
	case m.Pipeline && row.pipeline != nil:
		return row.pipeline(d)
	default:
		return row.catalog(d)
	}
}

// doubleDigits is how many decimal digits a double always keeps.
const doubleDigits = 15

// RoundsPostgres reports whether Postgres may map different values of a type to the same.
func (m Mapper) RoundsPostgres(text string) bool { return m.rounds(postgres, parsePostgres(text)) }

// RoundsMySQL reports whether MySQL may map different values of a type to the same.
func (m Mapper) RoundsMySQL(text string) bool { return m.rounds(mysql, parseMySQL(text)) }

func (m Mapper) rounds(table map[string]mapping, d declared) bool {
	return m.Decimals == "double" && table[d.name].decimal && (d.size < 0 || d.size > doubleDigits)
}

// nativeTypes are the built-in types of PostgreSQL whose text means the same on each server, unlike that of money or regclass.
var nativeTypes = []string{
	"uuid", "json", "jsonb", "jsonpath", "xml", "inet", "cidr", "macaddr", "macaddr8", "time with time zone", "bit varying", "tsvector",
	"tsquery", "pg_lsn", "point", "line", "lseg", "box", "path", "polygon", "circle",
	"int4range", "int8range", "numrange", "daterange", "tsrange", "tstzrange",
	"int4multirange", "int8multirange", "nummultirange", "datemultirange", "tsmultirange", "tstzmultirange",
}

// Native returns the type that a column should get in a PostgreSQL target although the pipeline carries its values as strings, such as
// uuid. It returns "" if there is no such type. The result omits a maximum length or precision, so that the source can raise those.
func (m Mapper) Native(text string) string {
	element, _ := strings.CutSuffix(text, "[]")
	switch name := parsePostgres(element).name; {
	case slices.Contains(nativeTypes, name):
		return name + text[len(element):]
	case name == "interval", strings.HasPrefix(name, "interval "):
		return "interval" + text[len(element):]
	case name == "bit" && parsePostgres(element).size > 1:
		return text
	case name == "numeric" && m.Decimals != "string" && m.Postgres(element).IsText(): // without a precision it takes every value
		return name + text[len(element):]
	}
	return ""
}
