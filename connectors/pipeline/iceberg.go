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

func (icebergSink) wantsOldRows() bool { return false }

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

func (d *definition) readIceberg(k *keys) {
	c := iceberg.SinkConfig{Table: iceberg.Table{Catalog: readCatalog(k)}, SkipLostCommits: k.flag("sink.skip-lost-commits")}
	choices := map[string]iceberg.UncertainCommits{"skip": iceberg.SkipUncertain, "repeat": iceberg.RepeatUncertain}
	c.UncertainCommits = choices[k.choice("sink.uncertain-commits", "", "fail", "skip", "repeat")]
	d.options.Properties, d.options.NewProperties = k.withPrefix("table.properties."), iceberg.BoundedProperties()
	c.Properties = d.options.Properties
	d.sink, d.twoParts = icebergSink{iceberg.ReadTables(c.Table.Catalog), c}, true
	if _, given := d.options.Properties["location"]; given {
		k.failf("table.properties.location", "'table.properties.location' would give all tables one directory; set the catalog's warehouse")
	}
	k.choice("table.properties.format-version", "", "2", "3")
	for _, name := range slices.Sorted(maps.Keys(d.options.Properties)) {
		config := iceberg.SinkConfig{Properties: map[string]string{name: d.options.Properties[name]}}
		config.Table = iceberg.Table{Catalog: iceberg.Catalog{Warehouse: "/"}, Database: "any", Name: "table"} // only the property is checked
		if err := iceberg.RowSink(config, nil).Check(); err != nil {
			k.failf("table.properties."+name, "%v", errors.Unwrap(err))
		}
	}
	const interval = "sink.compaction.commit.interval"
	commits := k.text(interval, "10")
	if n, err := strconv.Atoi(commits); err != nil || n < 1 {
		k.failf(interval, "'%s' takes an integer from 1", interval)
	}
	const enabled, count = "sink.compaction.enabled", "flink-maintenance.rewrite.schedule.commit-count"
	d.options.NewProperties[count] = commits
	if k.flag(enabled) {
		d.options.Properties[iceberg.RewriteProperty], d.options.Properties[count] = "true", commits
	} else if _, given := k.settings[enabled]; given {
		delete(d.options.NewProperties, iceberg.RewriteProperty)
	}
	d.options.Partitioning = readPartitioning(k)
	k.ignore("the committer compacts one table at a time", "sink.compaction.commit.parallelism")
	k.ignore("each commit has an id of its own", "job.id.prefix")
	k.ignore("it selects or tunes a file system of Hadoop, which Weir does not use", hadoopS3+"impl", hadoopS3+"connection.maximum",
		hadoopS3+"connection.timeout", hadoopS3+"threads.*", hadoopS3+"fast.upload*", hadoopS3+"multipart.*", hadoopS3+"attempts.maximum")
	k.finish(refusal{[]string{"hadoop.conf.*"}, "set catalog.properties.s3.*, or configure the file system on the nodes"})
}

const hadoopS3 = "hadoop.conf.fs.s3a."

// hadoopKeys has the keys after hadoopS3 that mean the same as a property of the catalog.
var hadoopKeys = map[string]string{
	"s3.endpoint": "endpoint", "s3.access-key-id": "access.key", "s3.secret-access-key": "secret.key", "s3.session-token": "session.token",
	"s3.path-style-access": "path.style.access", "client.region": "endpoint.region",
}

// addHadoopKeys completes the properties of a catalog.
func addHadoopKeys(k *keys, properties map[string]string) {
	for _, property := range slices.Sorted(maps.Keys(hadoopKeys)) {
		key := hadoopS3 + hadoopKeys[property]
		if _, given := properties[property]; given {
			k.ignoreNow(key, "catalog.properties."+property+" takes precedence")
		} else if value := k.text(key, ""); value != "" {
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
	given := k.withPrefix(prefix)
	addHadoopKeys(k, given)
	keyOf := func(option string) string { return prefix + strings.Replace(option, "catalog-type", "type", 1) }
	if _, ok := given["io-impl"]; ok { // the scheme of a path selects the same
		k.choice(prefix+"io-impl", "Weir has file systems of its own", "org.apache.iceberg.io.ResolvingFileIO",
			"org.apache.iceberg.aws.s3.S3FileIO", "org.apache.iceberg.hadoop.HadoopFileIO", "org.apache.iceberg.gcp.gcs.GCSFileIO",
			"org.apache.iceberg.azure.adlsv2.ADLSFileIO")
	}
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
	made, err := connector.NewCatalog(k.text(prefix+"name", "cdc-iceberg-catalog"), options)
	if err != nil {
		k.report(err, keyOf)
		return iceberg.Catalog{}
	}
	catalog, ignored := made.(interface {
		Configured() (iceberg.Catalog, map[string]string)
	}).Configured()
	for _, option := range slices.Sorted(maps.Keys(ignored)) {
		k.ignoreNow(keyOf(option), ignored[option])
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
	for _, entry := range connector.Split(k.text("partition.key", ""), ";") {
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
