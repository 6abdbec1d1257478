package pipeline

import (
	"cmp"
	"context"
	"math"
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
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

// source is the parsed section "source". Every kind of source emits database.Event, with values as text.
type source struct {
	sourceName string
	// capture says what is read. MongoDB has no Server, and uses Filter, SkipSnapshot, SnapshotOnly and Recopies.
	capture      database.CaptureConfig
	system       system
	hosts        string   // those of MongoDB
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
	c.Overwrites = d.keepsTables() && d.archivesAll()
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
	if spec, found := k.typeAmong(&sources, nil); found {
		d.sourceName = k.String("name")
		spec.read(d, k)
	}
}

// tableOptions declares the keys that readTables and readMetadata read. form names the parts of a pattern.
func tableOptions(form string) []connector.Option {
	return []connector.Option{
		{Key: "tables", Required: true, Description: "List of `" + form + "`. The last two parts are regular expressions."},
		{Key: "tables.exclude", Description: "List of the tables that are omitted, in the same form."},
		{Key: "metadata.list", Description: "List of `op_ts`, `database_name`, `schema_name` and `table_name`, for transforms."},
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
	if !k.Bool(key) && d.options.Behavior != replica.Ignore {
		d.options.Behavior = replica.Ignore
		k.warnf(key, "'%s' is false, so schema.change.behavior is ignore", key)
	}
}

// relationalOptions declares the keys that PostgreSQL and MySQL share, and decides about Debezium's.
func relationalOptions(port string) []connector.Option {
	return slices.Concat([]connector.Option{
		{Key: "hostname", Required: true, Description: "The server."},
		{Key: "port", Type: connector.Int, Min: 1, Max: math.MaxUint16, Default: port, Description: "Its port."},
		{Key: "username", Required: true, Description: "The user."},
		{Key: "password", Secret: true, Description: "The user's password."},
		{Key: "connect.timeout", Type: connector.Duration, Default: "30s", Description: "How long a new connection may take."},
		flagOption("schema-change.enabled", true, "`false` sets `schema.change.behavior` to `ignore`."),
		choice("debezium.decimal.handling.mode", "The type of all decimal columns.", "precise", "string", "double"),
	},
		connector.IgnoredBecause("the job's restart strategy bounds the retries", "connect.max-retries"),
		connector.IgnoredBecause("the position advances with each checkpoint, also while the tables are idle",
			"heartbeat.interval", "heartbeat.interval.ms", "debezium.heartbeat.*"),
		connector.IgnoredBecause("timestamps are copied as they are stored, and instants are read in UTC, so no time zone applies",
			"server-time-zone"),
		connector.IgnoredBecause("it tunes Debezium, which Weir does not use",
			"debezium.max.*", "debezium.min.row.count.to.stream.results", "debezium.poll.interval.ms", "debezium.connect.*",
			"debezium.snapshot.fetch.size", "debezium.snapshot.lock*", "debezium.snapshot.delay.ms", "debezium.snapshot.max.threads",
			"debezium.query.fetch.size", "debezium.database.history*", "debezium.schema.history.*", "debezium.offset.*",
			"debezium.database.server.name", "debezium.topic.prefix", "debezium.tombstones.on.delete", "debezium.include.schema.*",
			"debezium.database.tcpKeepAlive", "debezium.status.update.interval.ms", "debezium.slot.max.retries",
			"debezium.slot.retry.delay.ms", "debezium.binlog.buffer.size", "debezium.retriable.restart.connector.wait.ms"),
		connector.IgnoredBecause("it tunes a JDBC driver, which Weir does not use", "jdbc.properties.*"),
		connector.RefusedBecause("Weir does not use Debezium, and the key may change what is copied; select columns and rows with a transform",
			"debezium.*"),
		connector.RefusedBecause("Weir uses no JDBC driver, and the key may secure or change the connection; the manual lists the keys for TLS",
			"jdbc.properties.ssl*", "jdbc.properties.trust*", "jdbc.properties.client*", "jdbc.properties.gss*", "jdbc.properties.tls*",
			"jdbc.properties.enabled*", "jdbc.properties.channelBinding", "jdbc.properties.options", "jdbc.properties.sessionVariables"),
	)
}

// columnsRead is CaptureConfig.Reads.
func (d *definition) columnsRead(s *database.TableSchema) []bool {
	t, err := d.tableOf(s, nil)
	switch {
	case err != nil: // the converter reports it, and takes no rows
		return make([]bool, len(s.Columns))
	case t.transform == nil:
		return nil
	}
	return t.transform.reads[:len(s.Columns)]
}

func readRelational(k *keys) relational {
	return relational{dbtypes.Mapper{Pipeline: true, Decimals: k.String("debezium.decimal.handling.mode")}}
}

func (d *definition) readMetadata(k *keys) {
	d.metadata = splitList(k.String("metadata.list"))
	for _, name := range d.metadata {
		if !slices.Contains([]string{"op_ts", "database_name", "schema_name", "table_name"}, name) {
			k.failf("metadata.list", "'metadata.list' has %s, and takes op_ts, database_name, schema_name and table_name", name)
		}
	}
}

// readAddress returns HOST:PORT.
func readAddress(k *keys) string {
	return net.JoinHostPort(k.String("hostname"), strconv.FormatInt(k.Int("port"), 10))
}

func readConnectTimeout(k *keys) time.Duration {
	timeout := k.Duration("connect.timeout")
	if timeout <= 0 {
		k.failf("connect.timeout", "'connect.timeout' %s", takesDuration)
	}
	return timeout
}

// selector matches tables by their schema, or outside of PostgreSQL their database.
type selector struct{ schema, table *regexp.Regexp }

// readTables sets the filter. form names the parts of a pattern. If there are three, the first sets the database.
func (d *definition) readTables(k *keys, form string) {
	include := d.selectors(k, "tables", k.String("tables"), form)
	exclude := d.selectors(k, "tables.exclude", k.String("tables.exclude"), form)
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
		if slices.Contains(parts, "*") {
			k.failf(key, `'%s': %s: write \.* to match any name`, key, pattern)
			continue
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
