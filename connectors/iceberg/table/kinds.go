package table

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/connector"
)

var implementations = map[string]string{
	"org.apache.iceberg.rest.RESTCatalog": "rest", "org.apache.iceberg.hadoop.HadoopCatalog": "hadoop",
	"org.apache.iceberg.hive.HiveCatalog": "hive", "org.apache.iceberg.jdbc.JdbcCatalog": "jdbc",
	"org.apache.iceberg.aws.glue.GlueCatalog": "glue", "org.apache.iceberg.nessie.NessieCatalog": "nessie",
}

const kinds = "'rest', 'hadoop', 'hive', 'jdbc', 'glue' or 'nessie'"

var jdbcProperties = []option{
	{Key: "jdbc.user", Description: "The user of a JDBC catalog."},
	{Key: "jdbc.password", Secret: true, Description: "Its password."},
	{Key: "jdbc.init-catalog-tables", Type: connector.Bool, Default: "true", Description: "Creates the catalog's two tables if necessary."},
}

var glueProperties = []option{
	{Key: "glue.id", Description: "The account of a Glue catalog, if it is another one."},
	{Key: "glue.region", Description: "Its region. The default is `client.region`, or that of AWS's configuration."},
	{Key: "glue.endpoint", Description: "Its URL, in place of AWS's. Needs `glue.access-key-id`."},
	{Key: "glue.access-key-id", Description: "The key for Glue. The default is that of AWS's variables and files."},
	{Key: "glue.secret-access-key", Secret: true, Description: "Its secret."},
	{Key: "glue.session-token", Secret: true, Description: "The token of a temporary key."},
	{Key: "glue.machine-role", Type: connector.Bool, Default: "false", Description: "Asks the machine's metadata service for its role."},
	{Key: "glue.skip-archive", Type: connector.Bool, Default: "true", Description: "Glue keeps no version of the table for each commit."},
}

// kindOptions apply to one kind of catalog each.
var kindOptions = slices.Concat(jdbcProperties, glueProperties, []option{
	{Key: "jdbc.*", Description: "A further parameter of the JDBC URL, such as `jdbc.sslmode`."},
	{Key: "jdbc.schema-version", Ignored: true, Description: "both versions of the catalog's tables are detected"},
	{Key: "ref", Description: "The branch or tag of a Nessie catalog."},
	{Key: "authentication.type", Description: "For Nessie: `NONE` or `BEARER`."},
	{Key: "authentication.token", Secret: true, Description: "Its bearer token."},
})

func copyProperties(o *connector.Options, c *iceberg.Catalog, declared []option) {
	for _, d := range declared {
		if o.Has(d.Key) {
			c.Properties[d.Key] = o.Peek(d.Key)
		}
	}
}

// readKind reads the options that depend on the kind of catalog.
func readKind(o *connector.Options, c *iceberg.Catalog) {
	class := o.String("catalog-impl")
	switch kind := cmp.Or(implementations[class], class, o.String("catalog-type"), o.Peek("catalog-type")); {
	case class != "" && o.Has("catalog-type"):
		o.Failf("'catalog-type' and 'catalog-impl' exclude each other: set one of them")
	case kind == "rest":
		c.URI = o.Require("uri")
	case kind == "hadoop":
		o.Require("warehouse")
		o.Ignore("uri", "a Hadoop catalog has no server")
	case kind == "hive", kind == "" && strings.HasPrefix(o.Peek("uri"), "thrift:"):
		c.Type, c.URI = iceberg.Hive, o.Require("uri")
	case kind == "jdbc":
		readJDBC(o, c)
	case kind == "glue":
		c.Type = iceberg.Glue
		copyProperties(o, c, glueProperties)
	case kind == "nessie":
		readNessie(o, c)
	case kind == "":
		o.Failf("the option 'catalog-type' is missing, and takes %s", kinds)
	default:
		o.Failf("Iceberg catalogs of the kind '%s' are not supported: set 'catalog-type' to %s. Many catalog servers also "+
			"speak the REST protocol", kind, kinds)
	}
}

func readJDBC(o *connector.Options, c *iceberg.Catalog) {
	c.Type, c.URI = iceberg.JDBC, o.Require("uri")
	copyProperties(o, c, jdbcProperties)
	given := o.WithPrefix("jdbc.")
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if slices.ContainsFunc(kindOptions, func(d option) bool { return d.Key == "jdbc."+name }) {
			continue
		}
		separator := "?"
		if strings.Contains(c.URI, "?") {
			separator = "&"
		}
		c.URI += separator + url.Values{name: {given[name]}}.Encode()
	}
	for _, name := range (&jdbc.Config{URL: c.URI}).IgnoredParameters() {
		o.Ignore("jdbc."+name, connector.ForJVM)
	}
}

var nessieAPI = regexp.MustCompile(`(/api(/v[12])?|/iceberg)?/?$`)

// readNessie turns the options of Nessie's own client into those of the server's Iceberg REST endpoint.
func readNessie(o *connector.Options, c *iceberg.Catalog) {
	if c.URI = nessieAPI.ReplaceAllString(o.Require("uri"), "") + "/iceberg"; o.Has("ref") {
		c.URI += "/" + url.PathEscape(o.String("ref"))
	}
	switch kind := strings.ToUpper(o.String("authentication.type")); {
	case kind == "BEARER", kind == "" && o.Has("authentication.token"):
		c.Properties["token"] = o.Require("authentication.token")
	case kind != "" && kind != "NONE":
		o.Failf("'authentication.type' takes NONE or BEARER; for OAuth2, set 'credential' and 'oauth2-server-uri'")
	}
	if o.Peek("ref.hash") != "" {
		o.Failf("'ref.hash' is not supported: give that commit a tag, and name it in 'ref'")
	}
}
