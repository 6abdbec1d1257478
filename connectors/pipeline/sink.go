package pipeline

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/stream"
)

// sink is the parsed section "sink".
type sink interface {
	add(in stream.Stream[replica.Batch], o replica.Options)
	// describe says in a few words what the job would do about a table. It changes nothing.
	describe(ctx context.Context, name replica.Name) (string, error)
}

// A sink may implement these interfaces too.
type (
	// targetChecker adds the problems of all targets to a check.
	targetChecker interface {
		checkTargets(ctx context.Context, c *checked, targets []replica.Name)
	}
	// tableCreator honours a transform's partition-keys and table-options.
	tableCreator interface{ usesTableOptions() }
	// compactor is a log of which some targets keep only the last message of each key.
	compactor interface {
		compacts(name replica.Name, log *slog.Logger) (bool, error)
	}
	// renameCopier renames no targets. It reports whether a renamed table, which had other targets before, must be copied again.
	renameCopier interface {
		copiesRenamed(t *replica.Table, before []replica.Name) bool
	}
)

// keepsTables reports whether the targets are tables, whose rows a new copy replaces. Otherwise they are logs, which get the old row of
// an update also if its key stays the same.
func (d *definition) keepsTables() bool { return d.kind != target.Log }

// unsupportedSinks has the sinks of Flink CDC that Weir lacks, with the way to reach their systems.
var unsupportedSinks = map[string]string{
	"doris": throughCatalog, "starrocks": throughCatalog,
	"paimon": "write to iceberg instead; or write to kafka, and read that with Paimon's action kafka_sync_database",
}

const throughCatalog = "write to iceberg, and query that through an external catalog; or write to kafka, and read that with Routine Load"

const includeKey, excludeKey = "include.schema.changes", "exclude.schema.changes"

// sinkOptions belong to every sink, besides type and name.
var sinkOptions = []connector.Option{
	{Key: includeKey, Description: "List of the schema changes that are applied. The default is all."},
	{Key: excludeKey, Description: "List of those that are ignored. With `lenient`, the default is `[truncate.table, drop.table]`."},
}

func (d *definition) readSink(k *keys) {
	spec, found := k.typeAmong(&sinks, unsupportedSinks)
	if !found {
		return
	}
	k.declare(sinkOptions)
	d.options.Name, d.kind = k.String("name"), spec.kind
	d.readChanges(k)
	spec.read(d, k)
}

const commentChange = "alter.table.comment"

// changesNamed returns the kinds of changes that the list of a key names. A word such as "drop" stands for all that contain it.
func changesNamed(k *keys, key string) (all []replica.Change) {
	for _, word := range connector.Split(k.String(key), ",") {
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
	included, excluded := changesNamed(k, includeKey), changesNamed(k, excludeKey)
	if _, given := k.settings[excludeKey]; !given && d.options.Behavior == replica.Lenient {
		excluded = []replica.Change{replica.TruncateTable, replica.DropTable}
		if slices.Contains(included, replica.TruncateTable) || slices.Contains(included, replica.DropTable) {
			k.warnf(includeKey, "as in Flink CDC, lenient excludes %v even if they are included; to apply them, set '%s' to []",
				excluded, excludeKey)
		}
	}
	for _, c := range replica.Changes {
		if slices.Contains(connector.Split(k.String(includeKey), ","), string(c)) {
			d.options.Explicit = append(d.options.Explicit, c)
		}
		if k.settings[includeKey].value != "" && !slices.Contains(included, c) && c != replica.CreateTable {
			excluded = append(excluded, c)
		}
	}
	if removals := []replica.Change{replica.TruncateTable, replica.DropTable}; d.kind == target.Archive {
		asked := func(c replica.Change) bool { return slices.Contains(included, c) && !slices.Contains(excluded, c) }
		if slices.ContainsFunc(removals, asked) {
			k.warnf(includeKey, "the targets of this sink are archives, so %v are ignored even if they are included", removals)
		}
		excluded = append(excluded, removals...)
	}
	d.options.Excluded, d.options.Recopy = excluded, d.recopy
}
