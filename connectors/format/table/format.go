package table

import (
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
)

func init() {
	connector.RegisterFormat(connector.FormatSpec{
		Name: "json", Description: "A JSON object for each row.", Options: jsonOptions,
		New: func(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
			return formats.JSON(readJSON(o)), nil
		},
	})
	connector.RegisterFormat(connector.FormatSpec{
		Name: "csv", Description: "A line of values for each row, in the order of the columns.", Options: csvOptions,
		New: func(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
			return formats.CSV(ReadCSV(o)), nil
		},
	})
	connector.RegisterFormat(connector.FormatSpec{Name: "raw", Description: "The bytes are the value of the only column.", Options: rawOptions, New: newRaw})
	connector.RegisterFormat(connector.FormatSpec{
		Name: "debezium-json", Description: "Debezium's change events.",
		Options: append(slices.Clip(jsonOptions), connector.Option{
			Key: "schema-include", Type: connector.Bool, Default: "false", Description: "Each event is wrapped in Kafka Connect's `schema` and `payload`.",
		}),
		New: func(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
			return formats.Changes(formats.Debezium, readJSON(o), o.Bool("schema-include")), nil
		},
	})
	connector.RegisterFormat(connector.FormatSpec{
		Name: "canal-json", Description: "Canal's change events.", New: newCanal,
		Options: append(slices.Clip(jsonOptions),
			connector.Option{Key: "database.include", Type: connector.Pattern, Description: "Read only the events of these databases."},
			connector.Option{Key: "table.include", Type: connector.Pattern, Description: "Read only the events of these tables."}),
	})
	connector.RegisterFormat(connector.FormatSpec{
		Name: "maxwell-json", Description: "Maxwell's change events.", Options: jsonOptions,
		New: func(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
			return formats.Changes(formats.Maxwell, readJSON(o), false), nil
		},
	})
	connector.RegisterFormat(connector.FormatSpec{
		Name: "ogg-json", Description: "Oracle GoldenGate's change events.", Options: jsonOptions,
		New: func(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
			return formats.Changes(formats.Ogg, readJSON(o), false), nil
		},
	})
}

var rawOptions = []connector.Option{
	{Key: "endianness", Choices: []string{"big-endian", "little-endian"}, Default: "big-endian", Description: "Byte order of a number."},
	{Key: "charset", Default: "UTF-8", Description: "Encoding of a string. Only UTF-8 is supported."},
}

func newRaw(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
	if charset := o.String("charset"); !strings.EqualFold(charset, "UTF-8") && !strings.EqualFold(charset, "UTF8") {
		o.Failf("the option '%s' is '%s', and only UTF-8 is known", o.Key("charset"), charset)
	}
	return formats.Raw(o.String("endianness") == "little-endian"), nil
}

func newCanal(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
	f := formats.Changes(formats.Canal, readJSON(o), false)
	for _, key := range []string{"database", "table"} {
		if pattern := o.Pattern(key + ".include"); pattern != nil {
			f = formats.Only(f, key, pattern)
		}
	}
	return f, nil
}

// flag declares a boolean that is false by default.
func flag(key, description string) connector.Option {
	return connector.Option{Key: key, Type: connector.Bool, Default: "false", Description: description}
}

var jsonOptions = []connector.Option{
	flag("fail-on-missing-field", "A missing field is an error instead of NULL."),
	flag("ignore-parse-errors", "A value that cannot be parsed is NULL, and malformed input is skipped."),
	{Key: "timestamp-format.standard", Choices: []string{"SQL", "ISO-8601", "RFC-3339"}, Default: "SQL", Description: "How timestamps are written."},
	{
		Key: "timestamp-unit", Choices: []string{"seconds", "milliseconds", "microseconds", "nanoseconds"},
		Description: "The unit of times that are read as numbers since 1970. By default 10, 13, 16 or 19 digits tell it. Not in Flink.",
	},
	{Key: "map-null-key.mode", Choices: []string{"FAIL", "DROP", "LITERAL"}, Default: "FAIL", Description: "How a NULL key of a map is written."},
	{Key: "map-null-key.literal", Default: "null", Description: "The key that mode `LITERAL` writes."},
	flag("encode.ignore-null-fields", "Omit fields that are NULL."),
	flag("encode.decimal-as-plain-number", "Write decimals with all digits of their scale, and without an exponent."),
	{Key: "decode.json-parser.enabled", Ignored: true, Description: connector.ForJVM},
}

var timeUnits = map[string]time.Duration{
	"seconds": time.Second, "milliseconds": time.Millisecond, "microseconds": time.Microsecond, "nanoseconds": time.Nanosecond,
}

func readJSON(o *connector.Options) formats.JSONOptions {
	standard := o.String("timestamp-format.standard")
	j := formats.JSONOptions{
		FailOnMissingField: o.Bool("fail-on-missing-field"),
		IgnoreParseErrors:  o.Bool("ignore-parse-errors"),
		ISO8601:            standard != "SQL",
		RFC3339:            standard == "RFC-3339",
		TimestampUnit:      timeUnits[o.String("timestamp-unit")],
		MapNullKey:         o.String("map-null-key.mode"),
		MapNullLiteral:     o.String("map-null-key.literal"),
		IgnoreNullFields:   o.Bool("encode.ignore-null-fields"),
		PlainDecimals:      o.Bool("encode.decimal-as-plain-number"),
	}
	if j.FailOnMissingField && j.IgnoreParseErrors {
		o.Failf("'%s' and '%s' exclude each other: set one of them", o.Key("fail-on-missing-field"), o.Key("ignore-parse-errors"))
	}
	return j
}

var csvOptions = []connector.Option{
	{Key: "field-delimiter", Type: connector.Char, Default: ",", Description: "Separates values."},
	{Key: "quote-character", Type: connector.Char, Default: `"`, Description: "Encloses a value."},
	flag("disable-quote-character", "Quotes have no special meaning."),
	{Key: "escape-character", Type: connector.Char, Description: "Escapes the next character."},
	{Key: "array-element-delimiter", Default: ";", Description: "Separates the elements of an array and the fields of a row."},
	{Key: "null-literal", Description: "The text that stands for NULL."},
	flag("no-formulas", "Write a `'` before a string that a spreadsheet would run as a formula. Not in Flink."),
	flag("allow-comments", "Skip lines that begin with `#`."),
	flag("ignore-parse-errors", "A value that cannot be parsed is NULL, and a malformed line is skipped."),
	flag("trim-spaces", "Remove the spaces around a value."),
	flag("empty-string-as-null", "An empty value is NULL."),
	flag("ignore-trailing-unmappable", "Drop values after the last column."),
	{Key: "allow-trailing-comma", Type: connector.Bool, Default: "true", Description: "Accept a delimiter after the last value."},
	flag("fail-on-missing-columns", "A line with too few values is an error."),
	{
		Key: "write-bigdecimal-in-scientific-notation", Type: connector.Bool,
		Description: "Write a decimal as `1E+2`, or with `false` as `100.00`. The default is `100`, and `1E+2` in keys.",
	},
}

// ReadCSV reads the options of the format csv, to which o is scoped. The connector of files needs them for headers.
func ReadCSV(o *connector.Options) formats.CSVOptions {
	c := formats.CSVOptions{
		Delimiter:                o.Char("field-delimiter"),
		Quote:                    o.Char("quote-character"),
		Escape:                   o.Char("escape-character"),
		ArrayDelimiter:           o.String("array-element-delimiter"),
		NoFormulas:               o.Bool("no-formulas"),
		AllowComments:            o.Bool("allow-comments"),
		IgnoreParseErrors:        o.Bool("ignore-parse-errors"),
		TrimSpaces:               o.Bool("trim-spaces"),
		EmptyStringAsNull:        o.Bool("empty-string-as-null"),
		IgnoreTrailingUnmappable: o.Bool("ignore-trailing-unmappable"),
		RefuseTrailingComma:      !o.Bool("allow-trailing-comma"),
		FailOnMissingColumns:     o.Bool("fail-on-missing-columns"),
	}
	if o.Bool("disable-quote-character") {
		if o.Has("quote-character") {
			o.Failf("'%s' and '%s' exclude each other: set one of them", o.Key("quote-character"), o.Key("disable-quote-character"))
		}
		c.Quote = 0
	}
	if key := "write-bigdecimal-in-scientific-notation"; o.Has(key) {
		c.Scientific = new(o.Bool(key))
	}
	if o.Has("null-literal") {
		c.NullLiteral = new(o.String("null-literal"))
	}
	return c
}
