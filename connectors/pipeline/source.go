package pipeline

import (
	"cmp"
	"context"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/dbtypes"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// source is the parsed section "source". Every kind of source emits database.Event, with values as text.
type source struct {
	sourceName string
	// capture says what is read. MongoDB has no Server, and uses Filter, SkipSnapshot, SnapshotOnly and Recopies.
	capture      database.CaptureConfig
	system       system
	database     string   // that of PostgreSQL. In the other systems, the Schema of each table is its database.
	withDatabase bool     // the ids of tables begin with it
	metadata     []string // the further names that transforms may use
}

// system is what differs between the kinds of sources.
type system interface {
	events(database.CaptureConfig) connectors.Source[database.Event]
	describe(context.Context, database.CaptureConfig) (database.CapturePlan, error)
	// read has the contract of database.ReadRows.
	read(ctx context.Context, c database.CaptureConfig, table database.TableName, keys [][]string, emit func(*database.Event) error) error
	// mark has the contract of database.Mark.
	mark(context.Context, database.CaptureConfig) (reached func(split []byte) bool, _ error)
	// typeOf maps a ColumnSchema.Type, whose values parseValue then reads.
	typeOf(declared string) types.Type
	// rounds reports whether typeOf may map different values of a type to the same.
	rounds(declared string) bool
}

func (d *definition) events() connectors.Source[database.Event] {
	c := d.capture
	applies, err := d.options.Applies(replica.TruncateTable, "")
	c.IgnoresTruncate = !applies && err == nil
	c.Overwrites = c.IgnoresTruncate && d.keepsTables()
	c.NeedsOldRows = func(s *database.TableSchema) bool {
		rule, _ := d.ruleFor(s.TableName) // the error stops the table
		return rule != nil && d.keepsTables() && (rule.softDelete && len(s.Key)+len(rule.key) > 0 || c.Overwrites && len(rule.key) > 0)
	}
	return d.system.events(c)
}

// describeSource checks the server, and lists the selected tables. It changes nothing.
func (s *source) describeSource(ctx context.Context) (database.CapturePlan, error) {
	return s.system.describe(ctx, s.capture)
}

// readRows emits the schema of a table and then its present rows: those with one of keys, or all for nil.
func (s *source) readRows(ctx context.Context, table database.TableName, keys [][]string, emit func(*database.Event) error) error {
	return s.system.read(ctx, s.capture, table, keys, emit)
}

func (s *source) typeOf(declared string) types.Type { return s.system.typeOf(declared) }

func (s *source) rounds(declared string) bool { return s.system.rounds(declared) }

// emitsOnce reports whether the source honours CaptureConfig.Log. MongoDB's replays changes over its snapshots.
func (s *source) emitsOnce() bool { return s.capture.Server.URL != "" }

// databaseOf is the metadata database_name.
func (s *source) databaseOf(name database.TableName) string { return cmp.Or(s.database, name.Schema) }

func (d *definition) readSource(k *keys) {
	switch kind := k.required("type"); kind {
	case "postgres":
		d.readPostgres(k)
	case "mysql":
		d.readMySQL(k)
	case "mongodb":
		d.readMongoDB(k)
	case "":
	default:
		k.failf("type", "the type '%s' is not supported: there are postgres, mysql and mongodb", kind)
	}
}

// relational has what PostgreSQL and MySQL share.
type relational struct{ mapper dbtypes.Mapper }

func (relational) events(c database.CaptureConfig) connectors.Source[database.Event] {
	return database.Capture(c)
}

func (relational) describe(ctx context.Context, c database.CaptureConfig) (database.CapturePlan, error) {
	return database.DescribeCapture(ctx, c)
}

func (relational) read(
	ctx context.Context, c database.CaptureConfig, table database.TableName, keys [][]string, emit func(*database.Event) error,
) error {
	return database.ReadRows(ctx, c, table, keys, emit)
}

func (relational) mark(ctx context.Context, c database.CaptureConfig) (func(split []byte) bool, error) {
	return database.Mark(ctx, c)
}

// readSchemaChanges reads the key with which a source of Flink CDC keeps schema changes from the sink.
func (d *definition) readSchemaChanges(k *keys) {
	const key = "schema-change.enabled"
	if k.choice(key, "", "true", "false") == "false" && d.options.Behavior != replica.Ignore {
		d.options.Behavior = replica.Ignore
		k.warnf(key, "'%s' is false, so schema.change.behavior is ignore", key)
	}
}

// readRelational reads the keys that PostgreSQL and MySQL share, and decides about Debezium's.
func readRelational(k *keys) relational {
	k.ignore("the job's restart strategy bounds the retries", "connect.max-retries")
	k.ignore("the position advances with each checkpoint, also while the tables are idle",
		"heartbeat.interval", "heartbeat.interval.ms", "debezium.heartbeat.*")
	k.ignore("timestamps are copied as they are stored, and instants are read in UTC, so no time zone applies", "server-time-zone")
	k.ignore("it tunes Debezium, which Weir does not use",
		"debezium.max.*", "debezium.min.row.count.to.stream.results", "debezium.poll.interval.ms", "debezium.connect.*",
		"debezium.snapshot.fetch.size", "debezium.snapshot.lock*", "debezium.snapshot.delay.ms", "debezium.snapshot.max.threads",
		"debezium.query.fetch.size", "debezium.database.history*", "debezium.schema.history.*", "debezium.offset.*",
		"debezium.database.server.name", "debezium.topic.prefix", "debezium.tombstones.on.delete", "debezium.include.schema.*",
		"debezium.database.tcpKeepAlive", "debezium.status.update.interval.ms", "debezium.slot.max.retries",
		"debezium.slot.retry.delay.ms", "debezium.binlog.buffer.size", "debezium.retriable.restart.connector.wait.ms")
	k.ignore("it tunes a JDBC driver, which Weir does not use", "jdbc.properties.*")
	return relational{dbtypes.Mapper{Pipeline: true, Decimals: k.choice("debezium.decimal.handling.mode", "", "precise", "string", "double")}}
}

// sourceRefusals has the keys that would change what is copied, or how the connection is secured.
var sourceRefusals = []refusal{
	{[]string{"debezium.*"}, "Weir does not use Debezium, and the key may change what is copied; select columns and rows with a transform"},
	{[]string{
		"jdbc.properties.ssl*", "jdbc.properties.trust*", "jdbc.properties.client*", "jdbc.properties.gss*", "jdbc.properties.tls*",
		"jdbc.properties.enabled*", "jdbc.properties.channelBinding", "jdbc.properties.options", "jdbc.properties.sessionVariables",
	}, "Weir uses no JDBC driver, and the key may secure or change the connection; the manual lists the keys for TLS"},
}

func (d *definition) readMetadata(k *keys) {
	d.metadata = splitList(k.text("metadata.list", ""))
	for _, name := range d.metadata {
		if !slices.Contains([]string{"op_ts", "database_name", "schema_name", "table_name"}, name) {
			k.failf("metadata.list", "'metadata.list' has %s, and takes op_ts, database_name, schema_name and table_name", name)
		}
	}
}

// readAddress returns HOST:PORT.
func readAddress(k *keys, defaultPort string) string {
	port := k.text("port", defaultPort)
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		k.failf("port", "'port' takes an integer from 1 to 65535")
	}
	return net.JoinHostPort(k.required("hostname"), port)
}

func readConnectTimeout(k *keys) time.Duration {
	timeout, err := types.ParseDuration(k.text("connect.timeout", "30s"))
	if err != nil || timeout <= 0 {
		k.failf("connect.timeout", "'connect.timeout' takes a duration, such as 30s")
	}
	return timeout
}

// selector matches tables by their schema, or outside of PostgreSQL their database.
type selector struct{ schema, table *regexp.Regexp }

// readTables sets the filter. form names the parts of a pattern. If there are three, the first sets the database.
func (d *definition) readTables(k *keys, form string) {
	include := d.selectors(k, "tables", k.required("tables"), form)
	exclude := d.selectors(k, "tables.exclude", k.text("tables.exclude", ""), form)
	d.capture.Filter = func(name database.TableName) bool {
		matches := func(s selector) bool { return s.schema.MatchString(name.Schema) && s.table.MatchString(name.Name) }
		return slices.ContainsFunc(include, matches) && !slices.ContainsFunc(exclude, matches)
	}
}

// selectors reads a list of patterns such as app.public.\.*.
func (d *definition) selectors(k *keys, key, list, form string) (all []selector) {
	for _, pattern := range splitList(list) {
		parts := splitPattern(pattern)
		if len(parts) != strings.Count(form, ".")+1 {
			k.failf(key, `'%s': %s must be %s; a dot separates these, and \. matches any character`, key, pattern, form)
			continue
		}
		if len(parts) == 3 {
			d.database = cmp.Or(d.database, parts[0])
			if parts[0] != d.database || strings.ContainsAny(parts[0], `.*+?[]|()\`) {
				k.failf(key, "'%s': all tables must be in one database, whose name is no pattern; %s is not", key, pattern)
			}
			parts = parts[1:]
		}
		schema, err := regexp.Compile("(?i)^(?:" + parts[0] + ")$")
		table, err2 := regexp.Compile("(?i)^(?:" + parts[1] + ")$")
		if err = cmp.Or(err, err2); err != nil {
			k.failf(key, "'%s': %s: %v", key, pattern, err)
			continue
		}
		all = append(all, selector{schema, table})
	}
	return all
}
