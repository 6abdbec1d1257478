package pipeline

import (
	"context"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/stream"
)

// sink is the parsed section "sink".
type sink interface {
	add(in stream.Stream[replica.Batch], o replica.Options)
	// wantsOldRows reports whether an update is to have its old row also if the key stays the same.
	wantsOldRows() bool
	// describe says in a few words what the job would do about a table. It changes nothing.
	describe(ctx context.Context, name replica.Name) (string, error)
}

// keepsTables reports whether the targets are tables, whose rows a new copy replaces.
func (d *definition) keepsTables() bool {
	_, keeps := d.sink.(replica.TargetReader)
	return keeps
}

func (d *definition) readSink(k *keys) {
	switch kind := k.required("type"); kind {
	case "iceberg":
		d.options.Name = k.text("name", "Iceberg")
		d.readChanges(k)
		d.readIceberg(k)
	case "kafka":
		d.options.Name = k.text("name", "Kafka")
		d.readKafka(k)
	case "jdbc":
		d.options.Name = k.text("name", "JDBC")
		d.readChanges(k)
		d.readJDBC(k)
	case "clickhouse":
		d.options.Name = k.text("name", "ClickHouse")
		d.readChanges(k)
		d.readClickHouse(k)
	case "elasticsearch":
		d.options.Name = k.text("name", "Elasticsearch")
		d.readChanges(k)
		d.readElasticsearch(k)
	case "values":
		d.options.Name = k.text("name", "Values")
		d.readValues(k)
	case "doris", "starrocks":
		k.failf("type", "the type '%s' is not supported: write to iceberg, and query that through an external catalog; or write to kafka, "+
			"and read that with Routine Load", kind)
	case "paimon":
		k.failf("type", "the type 'paimon' is not supported: write to iceberg instead; or write to kafka, and read that with Paimon's "+
			"action kafka_sync_database")
	case "":
	default:
		k.failf("type", "the type '%s' is not supported: there are iceberg, kafka, jdbc, clickhouse, elasticsearch and values", kind)
	}
}

const commentChange = "alter.table.comment"

// changesNamed returns the kinds of changes that the list of a key names. A word such as "drop" stands for all that contain it.
func changesNamed(k *keys, key string) (all []replica.Change) {
	for _, word := range connector.Split(k.text(key, ""), ",") {
		before := len(all)
		for _, c := range replica.Changes {
			if word == "all" || word == string(c) || slices.Contains(strings.Split(string(c), "."), word) || word+".type" == string(c) {
				all = append(all, c)
			}
		}
		if word == commentChange {
			k.warnf(key, "'%s': %s is ignored: no sink follows the comment of a table", key, word)
		} else if len(all) == before {
			k.failf(key, "'%s': there is no schema change '%s', only %v", key, word, replica.Changes)
		}
	}
	return all
}

func (d *definition) readChanges(k *keys) {
	const includeKey, excludeKey = "include.schema.changes", "exclude.schema.changes"
	included, excluded := changesNamed(k, includeKey), changesNamed(k, excludeKey)
	if _, given := k.settings[excludeKey]; !given && d.options.Behavior == replica.Lenient {
		excluded = []replica.Change{replica.TruncateTable, replica.DropTable}
		if slices.Contains(included, replica.TruncateTable) || slices.Contains(included, replica.DropTable) {
			k.warnf(includeKey, "as in Flink CDC, lenient excludes %v even if they are included; to apply them, set '%s' to []",
				excluded, excludeKey)
		}
	}
	for _, c := range replica.Changes {
		if k.settings[includeKey].value != "" && !slices.Contains(included, c) && c != replica.CreateTable {
			excluded = append(excluded, c)
		}
	}
	d.options.Excluded, d.options.Recopy = excluded, d.recopy
}
