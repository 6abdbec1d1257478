package table

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
)

func init() {
	connector.RegisterFormat(connector.FormatSpec{
		Name: "avro", Description: "Avro records whose schema follows from the columns. Files are Avro container files.", New: newAvro,
		Options: append(connector.IgnoredBecause("it applies only to files", "codec"),
			connector.Option{Key: "timestamp_mapping.legacy", Type: connector.Bool, Default: "true",
				Description: "If false, files declare a `TIMESTAMP` as `local-timestamp-*`. The bytes of a message are the same."},
			connector.Option{Key: "encoding", Default: "binary", Description: "Only `binary` is supported."}),
	})
	connector.RegisterFormat(connector.FormatSpec{
		Name: "avro-confluent", Description: "Avro records whose schemas are in a Confluent schema registry.",
		MessagesOnly: true, Options: registryOptions,
		New: func(t *connector.Table, o *connector.Options) (*formats.Format, error) {
			return registered(formats.Registered, t, o), nil
		},
	})
	connector.RegisterFormat(connector.FormatSpec{
		Name: "debezium-avro-confluent", Description: "Debezium's change events in `avro-confluent`.",
		MessagesOnly: true, Options: registryOptions,
		New: func(t *connector.Table, o *connector.Options) (*formats.Format, error) {
			return registered(formats.RegisteredChanges, t, o), nil
		},
	})
}

func newAvro(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
	if encoding := o.String("encoding"); encoding != "binary" {
		o.Failf("the option '%s' is '%s', but only 'binary' is supported", o.Key("encoding"), encoding)
	}
	return formats.Avro(), nil
}

var registryOptions = slices.Concat(schemaformat.ConnectionOptions, schemaformat.SubjectOptions, []connector.Option{
	{Key: "schema", Description: "The schema to write with. By default it follows from the columns."},
})

// registered makes a format that uses a registry. Without a subject it can only be read.
func registered(of func(r avro.Registry, subject, schema string) *formats.Format, t *connector.Table, o *connector.Options) *formats.Format {
	subject := schemaformat.SubjectOf(t, o)
	f := of(avro.Registry(schemaformat.ConfigOf(o)), subject, o.String("schema"))
	if subject == "" {
		f.Encoder = func(formats.Schema) (formats.Encoder, error) {
			return nil, fmt.Errorf("writing needs the option '%s'; it has a default only if 'topic' names exactly one topic", o.Key("subject"))
		}
	}
	return f
}
