package table

import (
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/sql/connector"
)

type option = connector.Option

// clientProperties are passed on as they are.
var clientProperties = []option{
	{Key: "token", Secret: true, Description: "Bearer token for a REST catalog."},
	{Key: "credential", Secret: true, Description: "`client-id:secret`, which is exchanged for tokens by OAuth2."},
	{Key: "oauth2-server-uri", Description: "The token endpoint. The default is the catalog's own."},
	{Key: "scope", Description: "The OAuth2 scope. The default is `catalog`."},
	{Key: "prefix", Description: "The prefix in the paths of a REST catalog, unless the server sets one."},
	{Key: "s3.endpoint", Description: "URL of the S3 server. Without it and without a key, the node's `s3.*` settings apply."},
	{Key: "s3.access-key-id", Description: "The access key."},
	{Key: "s3.secret-access-key", Secret: true, Description: "Its secret."},
	{Key: "s3.session-token", Secret: true, Description: "The token of a temporary key."},
	{Key: "s3.path-style-access", Type: connector.Bool, Description: "Puts the bucket in the request path instead of the host name."},
	{Key: "client.region", Description: "The region of that endpoint or key."},
	{Key: "s3.region", Description: "The same."},
	{Key: "client.machine-role", Type: connector.Bool, Description: "Asks the machine's metadata service for AWS credentials."},
	{Key: roleKey, Description: "An [AWS role](../operate/clouds.md#aws-logins) to assume for S3, Glue and signed requests."},
	{Key: "client.assume-role.region", Description: "The region of those services, in place of `client.region`."},
	{Key: "client.assume-role.external-id", Description: "The external ID that the role demands."},
	{Key: "client.assume-role.session-name", Description: "The name of its sessions. The default is `weir`."},
	{Key: "client.assume-role.timeout-sec", Type: connector.Int, Description: "Their length. The default is 3600."},
	{Key: "rest.auth.type", Choices: []string{"none", "oauth2", "sigv4"}, Description: "The first two follow from `token` and `credential`."},
	{Key: "rest.purge-on-drop", Type: connector.Bool,
		Description: "`DROP TABLE` asks a REST catalog to delete the files too. S3 Tables needs it."},
	{Key: "rest.sigv4-enabled", Type: connector.Bool, Description: "Signs the requests to a REST catalog for AWS, like the type `sigv4`."},
	{Key: "rest.signing-name", Description: "The service in the signature: `s3tables`, `glue`, or by default `execute-api`."},
	{Key: "rest.signing-region", Description: "Its region. The default is `client.region`, or that of AWS's configuration."},
	{Key: "rest.access-key-id", Description: "The key that signs. The default is that of AWS's variables and files."},
	{Key: "rest.secret-access-key", Secret: true, Description: "Its secret."},
	{Key: "rest.session-token", Secret: true, Description: "The token of a temporary key."},
}

const roleKey = "client.assume-role.arn"

// catalogOptions are shared by the catalog and the connector.
var catalogOptions = slices.Concat([]option{
	{Key: "catalog-type", Choices: []string{"rest", "hadoop", "hive", "jdbc", "glue", "nessie"}, Description: "The kind of catalog."},
	{Key: "catalog-impl", Description: "In place of `catalog-type`: its Java class, such as `org.apache.iceberg.jdbc.JdbcCatalog`."},
	{Key: "uri", Description: "URL of the catalog's server: `https://…`, `thrift://…` or `jdbc:…`."},
	{Key: "warehouse", Description: "Path or URL of the tables, or the warehouse to ask a REST catalog for."},
	{Key: "base-namespace", Description: "The namespace that has the databases. Dots separate its levels."},
	{Key: "header.*", Description: "An HTTP header for the REST catalog."},
	{Key: "client.factory", Choices: []string{"org.apache.iceberg.aws.AssumeRoleAwsClientFactory"}, Description: "Optional beside a role."},
	{Key: "retry.timeout", Type: connector.Duration, Default: "1 min", Description: "How long a job retries before it fails and restarts."},
	{Key: "property-version", Choices: []string{"1"}, Description: "The version of these options."},
}, clientProperties, kindOptions, connector.TLSOptions,
	connector.IgnoredBecause(connector.ForJVM, "io-impl", "clients", "hadoop-conf-dir", "hive-conf-dir", "http-client.*"),
	connector.IgnoredBecause("tables are loaded for each statement", "cache-enabled", "cache.expiration-interval-ms"))

func catalogOf(name string, o *connector.Options) iceberg.Catalog {
	c := iceberg.Catalog{
		Warehouse: o.String("warehouse"), Namespace: o.List("base-namespace", "."), Properties: map[string]string{}, TLS: o.TLS(),
		Name: name, RetryTimeout: o.Duration("retry.timeout"),
	}
	readKind(o, &c)
	if o.String("client.factory") != "" {
		o.Require(roleKey)
	}
	copyProperties(o, &c, clientProperties)
	if !strings.EqualFold(o.Peek("rest.sigv4-enabled"), "true") && !strings.EqualFold(o.Peek("rest.auth.type"), "sigv4") {
		for _, name := range []string{"signing-name", "signing-region", "access-key-id", "secret-access-key", "session-token"} {
			o.Ignore("rest."+name, "it needs 'rest.sigv4-enabled'")
		}
	}
	if c.Type != "" || c.URI == "" {
		o.Ignore("rest.purge-on-drop", "it applies only to a REST catalog")
	}
	for name, value := range o.WithPrefix("header.") {
		c.Properties["header."+name] = value
	}
	return c
}

const (
	scanThenFollow = "TABLE_SCAN_THEN_INCREMENTAL"
	fromLatest     = "INCREMENTAL_FROM_LATEST_SNAPSHOT"
	afterLatest    = "INCREMENTAL_FROM_LATEST_SNAPSHOT_EXCLUSIVE"
	fromEarliest   = "INCREMENTAL_FROM_EARLIEST_SNAPSHOT"
	fromID         = "INCREMENTAL_FROM_SNAPSHOT_ID"
	fromTimestamp  = "INCREMENTAL_FROM_SNAPSHOT_TIMESTAMP"
)

var readOptions = []option{
	{Key: "snapshot-id", Type: connector.Int, Min: 1, Description: "Reads this snapshot."},
	{Key: "as-of-timestamp", Type: connector.Int, Description: "Reads the snapshot that was the newest then, in milliseconds since 1970."},
	{Key: "tag", Description: "Reads the snapshot of this tag."},
	{Key: "branch", Description: "The branch to read or write. The default is `main`."},
	{Key: "streaming", Type: connector.Bool, Default: "false", Description: "Keeps reading new appends."},
	{Key: "monitor-interval", Type: connector.Duration, Default: "60 s", Description: "Time between checks for new snapshots."},
	{Key: "starting-strategy", Choices: []string{scanThenFollow, fromLatest, afterLatest, fromEarliest, fromID, fromTimestamp},
		Description: "Where an incremental read starts. The default is the whole table, unless another option gives a start."},
	{Key: "start-snapshot-id", Type: connector.Int, Min: 1,
		Description: "Reads the appends after this snapshot. `" + fromID + "` includes it."},
	{Key: "start-snapshot-timestamp", Type: connector.Int, Description: "Reads the appends since then, in milliseconds since 1970."},
	{Key: "start-tag", Description: "Reads the appends after the snapshot of this tag."},
	{Key: "end-snapshot-id", Type: connector.Int, Min: 1, Description: "The last snapshot whose appends are read."},
	{Key: "end-tag", Description: "The same, by its tag."},
	{Key: "max-planning-snapshot-count", Type: connector.Int, Min: 1, Description: "The most snapshots that one check takes on."},
	{Key: "streaming-skip-overwrite-snapshots", Type: connector.Bool, Default: "false",
		Description: "An incremental read ignores snapshots that replace rows, as Flink does, instead of failing."},
	{Key: "streaming-skip-delete-snapshots", Type: connector.Bool, Default: "false", Description: "The same for snapshots that delete rows."},
	{Key: "split-size", Type: connector.Size, Default: "128 MB", Description: "Larger files are read in several splits."},
	{Key: watermarkColumn, Description: "The column whose lower bounds in unread files hold the watermark back. The default is the " +
		"column that the `WATERMARK` clause is computed from."},
	{Key: watermarkUnit, Choices: slices.Sorted(maps.Keys(timeUnits)), Default: "MICROSECONDS",
		Description: "The unit of a `watermark-column` that is an integer."},
}

// writeAliases are the options of a job that override a property of the table.
var writeAliases = [][2]string{
	{"upsert-enabled", iceberg.UpsertProperty}, {"write-format", "write.format.default"},
	{"target-file-size-bytes", "write.target-file-size-bytes"}, {"compression-codec", "write.parquet.compression-codec"},
	{"compaction-enabled", iceberg.RewriteProperty},
}

var writeOptions = []option{
	{Key: "partitioning", Description: "Partitions a new table by transforms, as in `region, day(ts), bucket(16, id)`."},
	{Key: "format-version", Type: connector.Int, Min: 1, Description: "The format version of a new table: 1, 2 (the default) or 3."},
	{Key: "location", Description: "The directory of a new table in a REST catalog."},
	{Key: "write.*", Description: "A [table property](connectors/iceberg.md#table-properties). It overrides the table's own."},
	{Key: "commit.*", Description: "The same."},
	{Key: "upsert-enabled", Type: connector.Bool, Description: "Overrides `write.upsert.enabled`."},
	{Key: "write-format", Description: "Overrides `write.format.default`."},
	{Key: "target-file-size-bytes", Type: connector.Int, Min: 1, Description: "Overrides `write.target-file-size-bytes`."},
	{Key: "compression-codec", Description: "Overrides `write.parquet.compression-codec`."},
	{Key: "compaction-enabled", Type: connector.Bool, Description: "Overrides `" + iceberg.RewriteProperty + "`."},
	{Key: "snapshot-property.*", Description: "An entry for the summary of each snapshot."},
	{Key: "write-parallelism", Type: connector.Int, Min: 1, Default: "1",
		Description: "How many subtasks write files."},
	{Key: "sink.parallelism", Type: connector.Int, Min: 1, Description: "The same."},
	{Key: replaceAll, Type: connector.Bool, Default: "false",
		Description: "The first commit of a job that restores no state deletes all earlier rows."},
	{Key: "sink.skip-lost-commits", Type: connector.Bool, Default: "false",
		Description: "Drops a restored commit whose files no longer exist, instead of failing."},
	{Key: "sink.uncertain-commits", Choices: []string{"fail", "skip", "repeat"}, Default: "fail",
		Description: "What to do with a restored commit if the table cannot tell whether it was made."},
}

var uncertainCommits = map[string]iceberg.UncertainCommits{"skip": iceberg.SkipUncertain, "repeat": iceberg.RepeatUncertain}

const rewritePrefix, expirePrefix = "flink-maintenance.rewrite.", "flink-maintenance.expire-snapshots."

// maintenanceOptions are also table properties, so they declare no defaults.
var maintenanceOptions = []option{
	{Key: iceberg.RewriteProperty, Type: connector.Bool,
		Description: "The sink combines small files and removes equality deletes. See [maintenance](connectors/iceberg.md#maintenance)."},
	{Key: rewritePrefix + "schedule.commit-count", Type: connector.Int, Min: 1, Description: "After this many commits. The default is 10."},
	{Key: rewritePrefix + "schedule.interval-second", Type: connector.Int, Description: "Or after this many seconds. The default is 600."},
	{Key: rewritePrefix + "min-input-files", Type: connector.Int, Min: 1,
		Description: "How many small files of a partition are worth combining. The default is 5."},
	{Key: rewritePrefix + "target-file-size-bytes", Type: connector.Int, Min: 1,
		Description: "The default is `write.target-file-size-bytes`."},
	{Key: iceberg.ExpireProperty, Type: connector.Bool, Description: "The sink removes old snapshots, and the files that only they refer to."},
	{Key: expirePrefix + "schedule.commit-count", Type: connector.Int, Min: 1, Description: "After this many commits. The default is 10."},
	{Key: expirePrefix + "schedule.interval-second", Type: connector.Int, Description: "Or after this many seconds. The default is 3600."},
	{Key: expirePrefix + "max-snapshot-age-seconds", Type: connector.Int,
		Description: "Younger snapshots stay. The default is the table's `history.expire.max-snapshot-age-ms`, or 5 days."},
	{Key: expirePrefix + "retain-last", Type: connector.Int, Min: 1,
		Description: "This many snapshots of each branch stay. The default is the table's `history.expire.min-snapshots-to-keep`, or 1."},
}

// honoured are the prefixes of the table properties that the sink reads.
var honoured = []string{
	iceberg.UpsertProperty, "write.format.default", "write.target-file-size-bytes", "write.parquet.compression-codec",
	"write.parquet.row-group-size-bytes", "write.data.path", "write.metadata.", "commit.manifest", "commit.record-in-properties",
}

var tableOptions = slices.Concat([]option{
	{Key: "catalog-name", Description: "The name of the catalog. A JDBC catalog registers its tables under it."},
	{Key: "catalog-database", Description: "The database in the catalog. The default is that of the SQL table."},
	{Key: "catalog-table", Description: "The table in the catalog. The default is the SQL table's name."},
	otherOptions,
}, catalogOptions, readOptions, writeOptions, maintenanceOptions,
	connector.IgnoredBecause(connector.NoEquivalent, "flink-maintenance.*"),
	connector.IgnoredBecause("Weir never deletes a file only because no snapshot refers to it", "flink-maintenance.delete-orphan-files.*"),
	connector.IgnoredBecause("it is a table property for other engines", "read.*", "engine.hive.enabled"),
	connector.IgnoredBecause("it applies only as a property of the Iceberg table", "history.*"),
	connector.IgnoredBecause("rows are not shuffled by partition before they are written", "distribution-mode"),
	connector.IgnoredBecause("each codec has one level", "compression-level"),
	connector.IgnoredBecause("small files are not combined into splits", "split-lookback", "split-file-open-cost"),
	connector.IgnoredBecause("the source loads the statistics that it needs", "include-column-stats"),
	connector.IgnoredBecause("a name that no column has exactly matches regardless of case", "case-sensitive"),
	connector.IgnoredBecause("'retry.timeout' bounds the retries", "max-allowed-planning-failures"))

// terms splits a list at the commas that are not in parentheses.
func terms(list string) (all []string) {
	depth, from := 0, 0
	for i, c := range list + "," {
		switch {
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == ',' && (depth == 0 || i == len(list)):
			if term := strings.TrimSpace(list[from:i]); term != "" {
				all = append(all, term)
			}
			from = i + 1
		}
	}
	return all
}
