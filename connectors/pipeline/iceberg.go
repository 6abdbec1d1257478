package pipeline

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors/iceberg"
	_ "github.com/weirstream/weir/connectors/iceberg/table" // the options of catalogs
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/stream"
)

type icebergSink struct {
	replica.TargetReader
	config iceberg.SinkConfig
}

func (s icebergSink) add(in stream.Stream[replica.Batch], o replica.Options) {
	iceberg.WriteTables(in, s.config, o)
}

func (icebergSink) usesTableOptions() {}

func (icebergSink) copiesRenamed(t *replica.Table, before []replica.Name) bool {
	return !slices.Equal(before, t.Targets)
}

func (s icebergSink) describe(ctx context.Context, name replica.Name) (string, error) {
	def, err := iceberg.Table{Catalog: s.config.Table.Catalog, Database: name.Database, Name: name.Table}.Describe(ctx)
	if errors.Is(err, iceberg.ErrNotExist) {
		return "to be created", nil
	}
	if warning := iceberg.GrowthWarning(def.Properties, s.config.Properties); err == nil && warning != "" {
		return "exists; warning: " + warning, nil
	}
	return "exists", err
}

const compactionKey, intervalKey = "sink.compaction.enabled", "sink.compaction.commit.interval"

var icebergSpec = connectorSpec{
	name: "iceberg", title: "Iceberg", kind: target.Mirror, read: (*definition).readIceberg,
	description: "Writes [Iceberg tables](../connectors/pipeline-iceberg.md).",
	options: slices.Concat([]connector.Option{
		{Key: "catalog.properties.*", Description: "The options of an [Iceberg catalog](../connectors/iceberg.md#catalogs), also for TLS. " +
			"`type` is its `catalog-type`."},
		{Key: "catalog.properties.name", Default: "cdc-iceberg-catalog", Description: "The name of a JDBC catalog."},
		advised(choice("catalog.properties.io-impl", "Has no effect, because the scheme of a path selects the file system.",
			"org.apache.iceberg.io.ResolvingFileIO", "org.apache.iceberg.aws.s3.S3FileIO", "org.apache.iceberg.hadoop.HadoopFileIO",
			"org.apache.iceberg.gcp.gcs.GCSFileIO", "org.apache.iceberg.azure.adlsv2.ADLSFileIO"), "Weir has file systems of its own"),
		{Key: "table.properties.*", Description: "Properties of new tables. For this job they also override those of existing ones."},
		choice("table.properties.format-version", "The format version of new tables.", "2", "3"),
		{Key: "partition.key", Description: "Partitions new tables, as in `shop.orders:day(placed),region;shop.users:bucket[8](id)`."},
		{Key: compactionKey, Type: connector.Bool, Description: "Whether tables are compacted. By default only the new ones are."},
		{Key: intervalKey, Type: connector.Int, Min: 1, Default: "10", Description: "After how many commits a table is compacted."},
		flagOption("sink.skip-lost-commits", false, "Lets a restored job pass commits that it can no longer apply."),
		choice("sink.uncertain-commits", "What a restored job does with a commit that may have been applied.", "fail", "skip", "repeat"),
	}, hadoopOptions(),
		connector.IgnoredBecause("the committer compacts one table at a time", "sink.compaction.commit.parallelism"),
		connector.IgnoredBecause("each commit has an id of its own", "job.id.prefix"),
		connector.IgnoredBecause("it selects or tunes a file system of Hadoop, which Weir does not use", hadoopS3+"impl",
			hadoopS3+"connection.maximum", hadoopS3+"connection.timeout", hadoopS3+"threads.*", hadoopS3+"fast.upload*",
			hadoopS3+"multipart.*", hadoopS3+"attempts.maximum"),
		connector.RefusedBecause("set catalog.properties.s3.*, or configure the file system on the nodes", "hadoop.conf.*"),
	),
}

func (d *definition) readIceberg(k *keys) {
	c := iceberg.SinkConfig{Table: iceberg.Table{Catalog: readCatalog(k)}, SkipLostCommits: k.Bool("sink.skip-lost-commits")}
	choices := map[string]iceberg.UncertainCommits{"skip": iceberg.SkipUncertain, "repeat": iceberg.RepeatUncertain}
	c.UncertainCommits = choices[k.String("sink.uncertain-commits")]
	d.options.Properties, d.options.NewProperties = k.WithPrefix("table.properties."), iceberg.BoundedProperties()
	c.Properties = d.options.Properties
	d.sink, d.twoParts = icebergSink{iceberg.ReadTables(c.Table.Catalog), c}, true
	if _, given := d.options.Properties["location"]; given {
		k.failf("table.properties.location", "'table.properties.location' would give all tables one directory; set the catalog's warehouse")
	}
	k.String("table.properties.format-version") // the declaration checks it
	for _, name := range slices.Sorted(maps.Keys(d.options.Properties)) {
		config := iceberg.SinkConfig{Properties: map[string]string{name: d.options.Properties[name]}}
		config.Table = iceberg.Table{Catalog: iceberg.Catalog{Warehouse: "/"}, Database: "any", Name: "table"} // only the property is checked
		if err := iceberg.RowSink(config, nil).Check(); err != nil {
			k.failf("table.properties."+name, "%v", errors.Unwrap(err))
		}
	}
	const count = "flink-maintenance.rewrite.schedule.commit-count"
	commits := strconv.FormatInt(k.Int(intervalKey), 10)
	d.options.NewProperties[count] = commits
	if k.Bool(compactionKey) {
		d.options.Properties[iceberg.RewriteProperty], d.options.Properties[count] = "true", commits
	} else if k.Has(compactionKey) {
		delete(d.options.NewProperties, iceberg.RewriteProperty)
	}
	d.options.Partitioning = readPartitioning(k)
}

const hadoopS3 = "hadoop.conf.fs.s3a."

// hadoopKeys has the keys after hadoopS3 that mean the same as a property of the catalog.
var hadoopKeys = map[string]string{
	"s3.endpoint": "endpoint", "s3.access-key-id": "access.key", "s3.secret-access-key": "secret.key", "s3.session-token": "session.token",
	"s3.path-style-access": "path.style.access", "client.region": "endpoint.region",
}

func hadoopOptions() (all []connector.Option) {
	for _, property := range slices.Sorted(maps.Keys(hadoopKeys)) {
		all = append(all, connector.Option{
			Key: hadoopS3 + hadoopKeys[property], Secret: property == "s3.secret-access-key" || property == "s3.session-token",
			Description: "Stands for `catalog.properties." + property + "`.",
		})
	}
	return all
}

// addHadoopKeys completes the properties of a catalog.
func addHadoopKeys(k *keys, properties map[string]string) {
	for _, property := range slices.Sorted(maps.Keys(hadoopKeys)) {
		key := hadoopS3 + hadoopKeys[property]
		if _, given := properties[property]; given {
			k.Ignore(key, "catalog.properties."+property+" takes precedence")
		} else if value := k.String(key); value != "" {
			if property == "s3.endpoint" && !strings.Contains(value, "://") {
				value = "https://" + value
			}
			properties[property] = value
		}
	}
}

// readCatalog passes the catalog's properties to SQL's catalog, which has them under the same names.
func readCatalog(k *keys) iceberg.Catalog {
	const prefix = "catalog.properties."
	given := k.WithPrefix(prefix)
	addHadoopKeys(k, given)
	keyOf := func(option string) string { return prefix + strings.Replace(option, "catalog-type", "type", 1) }
	k.String(prefix + "io-impl") // the declaration checks it
	options := []ast.Option{{Key: "type", Value: "iceberg"}}
	for _, key := range slices.Sorted(maps.Keys(given)) {
		switch key {
		case "io-impl", "name":
		case "type":
			options = append(options, ast.Option{Key: "catalog-type", Value: given[key]})
		default:
			options = append(options, ast.Option{Key: key, Value: given[key]})
		}
	}
	made, err := connector.NewCatalog(k.String(prefix+"name"), options)
	if err != nil {
		k.report(err, keyOf)
		return iceberg.Catalog{}
	}
	catalog, ignored := made.(interface {
		Configured() (iceberg.Catalog, map[string]string)
	}).Configured()
	for _, option := range slices.Sorted(maps.Keys(ignored)) {
		k.Ignore(keyOf(option), ignored[option])
	}
	return catalog
}

var sizedTransform = regexp.MustCompile(`^(\w+)\[(\d+)\]\((.*)\)$`)

// partitionTerms converts a list of columns and transforms to those of iceberg.Definition.
func partitionTerms(list string) []string {
	terms := splitList(list)
	for i, term := range terms {
		terms[i] = sizedTransform.ReplaceAllString(term, "$1($2, $3)")
	}
	return terms
}

// readPartitioning reads a list such as "db.a:day(at),region;db.b:bucket[8](id)".
func readPartitioning(k *keys) map[replica.Name][]string {
	all := map[replica.Name][]string{}
	for _, entry := range connector.Split(k.String("partition.key"), ";") {
		table, terms, _ := strings.Cut(entry, ":")
		var name replica.Name
		name.Database, name.Table, _ = strings.Cut(strings.TrimSpace(table), ".")
		all[name] = partitionTerms(terms)
		if name.Table == "" || all[name] == nil {
			k.failf("partition.key", "'partition.key': %s must be database.table:column,column", entry)
		}
	}
	return all
}
