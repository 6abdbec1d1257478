package table

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/tlsconfig"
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

var registryOptions = slices.Concat([]connector.Option{
	{Key: "url", Description: "URLs of the registry, separated by commas. Required."},
	{Key: "schema-registry.url", Description: "The name of `url` before Flink 1.14."},
	{Key: "subject", Description: "Subject of the schema. With exactly one topic, the default is its name with `-value` or `-key`."},
	{Key: "schema-registry.subject", Description: "The name of `subject` before Flink 1.14."},
	{Key: "schema", Description: "The schema to write with. By default it follows from the columns."},
	{Key: "auto.register.schemas", Type: connector.Bool, Default: "true", Description: "Register the schema. If false, it is only looked up."},
	{Key: "basic-auth.user-info", Secret: true, Description: "`user:password`."},
	{Key: "bearer-auth.token", Secret: true, Description: "A bearer token."},
	{Key: "properties.*", Description: "The same settings under the names of Confluent's client."},
}, connector.TLSOptions, connector.IgnoredBecause("TLS uses Go's defaults", "ssl.*"),
	connector.IgnoredBecause("the credentials that the table gives are used",
		"basic-auth.credentials-source", "bearer-auth.credentials-source"))

// registryOf reads the options of the connection to the registry.
func registryOf(o *connector.Options) avro.Registry {
	r := avro.Registry{URL: o.List(o.Either("schema-registry.url", "url"), ",")}
	if len(r.URL) == 0 {
		o.Require("url")
	}
	if info := o.String(o.Either("basic-auth.user-info", "properties.basic.auth.user.info")); info != "" {
		r.User, r.Password, _ = strings.Cut(info, ":")
	}
	r.Token = o.String(o.Either("bearer-auth.token", "properties.bearer.auth.token"))
	r.LookUp = !o.Bool(o.Either("auto.register.schemas", "properties.auto.register.schemas"))
	ssl := o.WithPrefix("properties.schema.registry.")
	for key, value := range o.WithPrefix("ssl.") {
		ssl["ssl."+key] = value
	}
	if len(ssl) > 0 {
		c, err := tlsconfig.FromProperties(ssl)
		if err != nil {
			o.Failf("'%s': %w", o.Key("ssl.*"), err)
		}
		r.Client = tlsconfig.HTTPClient(c)
	}
	return r
}

// registered makes a format that uses a registry. Without a subject it can only be read.
func registered(of func(r avro.Registry, subject, schema string) *formats.Format, t *connector.Table, o *connector.Options) *formats.Format {
	subject := subjectOf(t, o)
	f := of(registryOf(o), subject, o.String("schema"))
	if subject == "" {
		f.Encoder = func(formats.Schema) (formats.Encoder, error) {
			return nil, fmt.Errorf("writing needs the option '%s'; it has a default only if 'topic' names exactly one topic", o.Key("subject"))
		}
	}
	return f
}

// subjectOf returns the subject that schemas are registered under, or "" if there is none.
func subjectOf(t *connector.Table, o *connector.Options) string {
	if key := o.Either("subject", "schema-registry.subject"); o.Has(key) {
		return o.String(key)
	}
	topics := connector.Split(t.Options.Peek("topic"), ";")
	switch {
	case len(topics) != 1:
		return ""
	case strings.HasPrefix(o.Key(""), "key."):
		return topics[0] + "-key"
	}
	return topics[0] + "-value"
}
