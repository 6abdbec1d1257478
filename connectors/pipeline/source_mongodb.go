package pipeline

import (
	"context"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/mongodb"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

// documents is the system of the source type mongodb. Flink CDC has none, so its keys are those of SQL's mongodb-cdc.
type documents struct {
	mongodb.Capture
	// mayArchive is a function, because the sink and the rules are read after the source.
	mayArchive func() bool
}

var mongoDBSpec = connectorSpec{
	name: "mongodb", title: "MongoDB", read: (*definition).readMongoDB,
	description: "Reads [MongoDB](../connectors/pipeline-sources.md#mongodb).",
	options: slices.Concat(tableOptions("database.collection"), []connector.Option{
		{Key: "hosts", Required: true, Description: "List of the servers, each as `HOST:PORT`."},
		choice("scheme", "The scheme of the connection string.", "mongodb", "mongodb+srv"),
		{Key: "connection.options", Description: "The parameters of the connection string, also for TLS, separated by `&`."},
	}, loginOptions, []connector.Option{
		flagOption("scan.full-changelog", false, "Reads the documents that the server has kept from before and after each change."),
		{
			Key: "batch.size", Type: connector.Int, Min: 1, Max: math.MaxInt32, Default: strconv.Itoa(mongodb.DefaultFetchSize),
			Description: "Most documents in one response.",
		},
	}, startOptions("timestamp"), snapshotOptions(),
		connector.IgnoredBecause("the position advances with each checkpoint, also while the collections are idle",
			"heartbeat.interval.ms", "poll.*"),
	),
}

func (d *definition) readMongoDB(k *keys) {
	var s documents
	scheme, hosts := k.String("scheme"), strings.Join(splitList(k.String("hosts")), ",")
	s.Server = mongodb.Server{
		URI: scheme + "://" + hosts + "/?" + k.String("connection.options"), User: k.String("username"), Password: k.String("password"),
	}
	d.readTables(k, "database.collection")
	s.Database = onlyDatabase(k.String("tables"))
	_, s.Since = readStartMode(k)
	d.readSnapshot(k)
	d.readMetadata(k)
	s.PostImages = k.Bool("scan.full-changelog")
	s.StopsTables = d.options.Behavior != replica.Exception
	s.mayArchive = func() bool { return d.archivesAll() || d.deletesSoftly() }
	s.Archives = func(name database.TableName) bool {
		targets, _ := d.targets(name) // the error stops the table
		return d.kindOf(name, targets) == target.Archive
	}
	s.FetchSize = int(k.Int("batch.size"))
	d.system, d.hosts = s, hosts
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
	if !s.mayArchive() { // the server then looks up the documents for mirrors
		s.Archives = nil
	}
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
