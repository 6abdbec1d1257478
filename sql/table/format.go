package table

import (
	"errors"
	"fmt"
	"strings"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/sql/formats"
)

// format makes the format that key names, whose options begin with prefix and the format's name.
func (t *Table) format(key, prefix string) (*formats.Format, error) {
	name := t.opts.required(key)
	if name == "" {
		return nil, nil // done reports it
	}
	return t.formatNamed(name, prefix+name+".")
}

func (t *Table) formatNamed(name, p string) (*formats.Format, error) {
	o := t.opts
	switch name {
	case "json":
		return formats.JSON(t.jsonOptions(p)), nil
	case "csv":
		return formats.CSV(t.csvOptions(p)), nil
	case "raw":
		little := o.oneOf(p+"endianness", "big-endian", "big-endian", "little-endian") == "little-endian"
		if charset := o.text(p+"charset", "UTF-8"); !strings.EqualFold(charset, "UTF-8") && !strings.EqualFold(charset, "UTF8") {
			o.fail("the option '%scharset' is '%s', and only UTF-8 is known", p, charset)
		}
		return formats.Raw(little), nil
	case "debezium-json":
		o.ignored(p+"map-null-key.mode", p+"map-null-key.literal")
		return formats.Changes(formats.Debezium, t.jsonOptions(p), o.bool(p+"schema-include", false)), nil
	case "canal-json":
		f := formats.Changes(formats.Canal, t.jsonOptions(p), false)
		for _, key := range []string{"database", "table"} {
			if pattern := o.pattern(p + key + ".include"); pattern != nil {
				f = formats.Only(f, key, pattern)
			}
		}
		return f, nil
	case "maxwell-json":
		return formats.Changes(formats.Maxwell, t.jsonOptions(p), false), nil
	case "ogg-json":
		return formats.Changes(formats.Ogg, t.jsonOptions(p), false), nil
	case "avro":
		if encoding := o.text(p+"encoding", "binary"); encoding != "binary" {
			o.fail("the option '%sencoding' is '%s', and only binary is known", p, encoding)
		}
		o.ignored(p+"codec", p+"timestamp_mapping.legacy")
		return formats.Avro(), nil
	case "protobuf":
		return t.protobuf(p)
	case "parquet":
		o.below(p)
		return &formats.Format{Name: name, Decoder: func(formats.Schema) (formats.Decoder, error) {
			return nil, errors.New("the format 'parquet' is only for files")
		}}, nil
	case "avro-confluent", "debezium-avro-confluent":
		registry, subject := t.registry(p)
		if name == "avro-confluent" {
			return formats.Registered(registry, subject, o.text(p+"schema", "")), nil
		}
		return formats.RegisteredChanges(registry, subject, o.text(p+"schema", "")), nil
	}
	return nil, fmt.Errorf("there is no format '%s'; there are json, csv, raw, avro, protobuf, parquet, avro-confluent, debezium-json, debezium-avro-confluent, canal-json, maxwell-json, ogg-json", name)
}

func (t *Table) jsonOptions(p string) formats.JSONOptions {
	o := t.opts
	standard := o.oneOf(p+"timestamp-format.standard", "SQL", "SQL", "ISO-8601", "RFC-3339")
	j := formats.JSONOptions{
		FailOnMissingField: o.bool(p+"fail-on-missing-field", false),
		IgnoreParseErrors:  o.bool(p+"ignore-parse-errors", false),
		ISO8601:            standard != "SQL",
		RFC3339:            standard == "RFC-3339",
		MapNullKey:         o.oneOf(p+"map-null-key.mode", "FAIL", "FAIL", "DROP", "LITERAL"),
		MapNullLiteral:     o.text(p+"map-null-key.literal", "null"),
		IgnoreNullFields:   o.bool(p+"encode.ignore-null-fields", false),
		PlainDecimals:      o.bool(p+"encode.decimal-as-plain-number", false),
	}
	o.ignored(p + "decode.json-parser.enabled")
	if j.FailOnMissingField && j.IgnoreParseErrors {
		o.fail("'%sfail-on-missing-field' and '%signore-parse-errors' exclude each other: set one of them", p, p)
	}
	return j
}

func (t *Table) csvOptions(p string) formats.CSVOptions {
	o := t.opts
	c := formats.CSVDefaults()
	c.Delimiter = o.char(p+"field-delimiter", c.Delimiter)
	c.Quote = o.char(p+"quote-character", c.Quote)
	c.Escape = o.char(p+"escape-character", 0)
	c.ArrayDelimiter = o.text(p+"array-element-delimiter", c.ArrayDelimiter)
	c.AllowComments = o.bool(p+"allow-comments", false)
	c.IgnoreParseErrors = o.bool(p+"ignore-parse-errors", false)
	c.TrimSpaces = o.bool(p+"trim-spaces", false)
	c.EmptyStringAsNull = o.bool(p+"empty-string-as-null", false)
	c.IgnoreTrailingUnmappable = o.bool(p+"ignore-trailing-unmappable", false)
	c.RefuseTrailingComma = !o.bool(p+"allow-trailing-comma", true)
	c.FailOnMissingColumns = o.bool(p+"fail-on-missing-columns", false)
	o.ignored(p + "write-bigdecimal-in-scientific-notation")
	if o.bool(p+"disable-quote-character", false) {
		if o.has(p + "quote-character") {
			o.fail("'%squote-character' and '%sdisable-quote-character' exclude each other: set one of them", p, p)
		}
		c.Quote = 0
	}
	if o.has(p + "null-literal") {
		null := o.values[p+"null-literal"]
		c.NullLiteral = &null
	}
	return c
}

// registry reads where schemas are, and under which subject that of this table is.
func (t *Table) registry(p string) (avro.Registry, string) {
	o := t.opts
	r := avro.Registry{}
	for _, key := range []string{"url", "schema-registry.url"} { // the second is of Flink before 1.14
		if o.has(p + key) {
			r.URL = list(o.values[p+key], ",")
		}
	}
	if len(r.URL) == 0 {
		o.required(p + "url")
	}
	part := "-value"
	if strings.HasPrefix(p, "key.") {
		part = "-key"
	}
	subject := o.text(p+"subject", o.text(p+"schema-registry.subject", o.values["topic"]+part))
	properties := o.below(p + "properties.") // those of Confluent's client
	if info := o.text(p+"basic-auth.user-info", properties["basic.auth.user.info"]); info != "" {
		r.User, r.Password, _ = strings.Cut(info, ":")
	}
	r.Token = o.text(p+"bearer-auth.token", properties["bearer.auth.token"])
	r.LookUp = !o.bool(p+"auto.register.schemas", o.bool(p+"properties.auto.register.schemas", true))
	o.ignored(p+"basic-auth.credentials-source", p+"bearer-auth.credentials-source")
	ssl := o.below(p + "properties.schema.registry.")
	for key, value := range o.below(p + "ssl.") {
		ssl["ssl."+key] = value
	}
	if len(ssl) > 0 {
		var err error
		if r.Client, err = kafka.HTTPClientOf(ssl); err != nil {
			o.fail("'%sssl.*': %v", p, err)
		}
	}
	return r, subject
}
