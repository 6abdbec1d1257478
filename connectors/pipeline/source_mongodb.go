package pipeline

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/mongodb"
	"github.com/weirstream/weir/sql/types"
)

// documents is the system of the source type mongodb. Flink CDC has none, so its keys are those of SQL's mongodb-cdc.
type documents struct{ mongodb.Capture }

func (d *definition) readMongoDB(k *keys) {
	d.sourceName = k.text("name", "MongoDB")
	var s documents
	scheme, hosts := k.choice("scheme", "", "mongodb", "mongodb+srv"), strings.Join(splitList(k.required("hosts")), ",")
	s.Server = mongodb.Server{
		URI: scheme + "://" + hosts + "/?" + k.text("connection.options", ""), User: k.text("username", ""), Password: k.text("password", ""),
	}
	d.readTables(k, "database.collection")
	s.Database = onlyDatabase(k.text("tables", ""))
	_, s.Since = readStartMode(k, "timestamp")
	d.readSnapshot(k)
	d.readMetadata(k)
	s.PostImages = k.flag("scan.full-changelog")
	size, err := strconv.ParseInt(k.text("batch.size", strconv.Itoa(mongodb.DefaultFetchSize)), 10, 32)
	if err != nil || size < 1 {
		k.failf("batch.size", "'batch.size' takes an integer from 1")
	}
	s.FetchSize, d.system = int(size), s
	k.ignore("the position advances with each checkpoint, also while the collections are idle", "heartbeat.interval.ms", "poll.*")
	k.finish(snapshotRefusals...)
}

// onlyDatabase returns the database of all patterns of a list, if they name one literally.
func onlyDatabase(list string) string {
	var names []string
	for _, pattern := range splitList(list) {
		names = append(names, splitPattern(pattern)[0])
	}
	names = slices.Compact(names)
	if len(names) == 1 && regexp.QuoteMeta(names[0]) == names[0] {
		return names[0]
	}
	return ""
}

func (s documents) with(c database.CaptureConfig) *mongodb.Capture {
	s.Filter, s.SkipSnapshot, s.SnapshotOnly, s.Recopies, s.Snapshot = c.Filter, c.SkipSnapshot, c.SnapshotOnly, c.Recopies, c.Snapshot
	s.Log, s.Origins, s.Interleaves, s.LostAdvice = c.Log, c.Origins, c.Interleaves, c.LostAdvice
	return &s.Capture
}

func (s documents) events(c database.CaptureConfig) connectors.Source[database.Event] {
	return s.with(c)
}

func (s documents) describe(ctx context.Context, c database.CaptureConfig) (database.CapturePlan, error) {
	return s.with(c).Describe(ctx)
}

func (s documents) read(
	ctx context.Context, c database.CaptureConfig, table database.TableName, keys [][]string, emit func(*database.Event) error,
) error {
	return s.with(c).ReadRows(ctx, table, keys, emit)
}

func (s documents) mark(ctx context.Context, c database.CaptureConfig) (func(split []byte) bool, error) {
	return s.with(c).Mark(ctx)
}

func (documents) typeOf(string) types.Type { return text }

func (documents) rounds(string) bool { return false }
