package schemaformat

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/schemaregistry"
	"github.com/weirstream/weir/connectors/tlsconfig"
	"github.com/weirstream/weir/sql/connector"
)

// ConnectionOptions are the options that ConfigOf reads.
var ConnectionOptions = slices.Concat([]connector.Option{
	{Key: "url", Description: "URLs of the registry, separated by commas. Required."},
	{Key: "schema-registry.url", Description: "The name of `url` before Flink 1.14."},
	{Key: "auto.register.schemas", Type: connector.Bool, Default: "true",
		Description: "Register the schema. If false, it is only looked up."},
	{Key: "basic-auth.user-info", Secret: true, Description: "`user:password`."},
	{Key: "bearer-auth.token", Secret: true, Description: "A bearer token."},
	{Key: "properties.*", Description: "The same settings under the names of Confluent's client."},
}, connector.TLSOptions, connector.IgnoredBecause("TLS uses Go's defaults", "ssl.*"),
	connector.IgnoredBecause("the credentials that the table gives are used",
		"basic-auth.credentials-source", "bearer-auth.credentials-source"))

// SubjectOptions are the options that SubjectOf reads.
var SubjectOptions = []connector.Option{
	{Key: "subject", Description: "Subject of the schema. With exactly one topic, the default is its name with `-value` or `-key`."},
	{Key: "schema-registry.subject", Description: "The name of `subject` before Flink 1.14."},
}

// ConfigOf reads the options of the connection to the registry.
func ConfigOf(o *connector.Options) schemaregistry.Config {
	r := schemaregistry.Config{URL: o.List(o.Either("schema-registry.url", "url"), ",")}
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

// SubjectOf returns the subject that schemas are registered under, or "" if there is none.
func SubjectOf(t *connector.Table, o *connector.Options) string {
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
