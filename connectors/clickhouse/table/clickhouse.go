package table

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/clickhouse"
	"github.com/weirstream/weir/connectors/clickhouse/internal/rowbinary"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/connectors/tlsconfig"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

var inserts = connector.Batching{
	RowsKey: "sink.batch-size", IntervalKey: "sink.flush-interval", MinRows: 1,
	Default: connector.Batch{Rows: clickhouse.DefaultRows, Bytes: clickhouse.DefaultBytes, Interval: clickhouse.DefaultInterval},
}

func init() {
	connector.Register(connector.Spec{
		Name: "clickhouse", New: newTable, Unpartitioned: true,
		Description: "Writes rows to a table of ClickHouse. With a primary key they are upserts and deletes in a `ReplacingMergeTree`.",
		Options: slices.Concat([]connector.Option{
			{Key: "url", Required: true, Description: "The HTTP interface: `clickhouse://HOST:8123`, `jdbc:ch://…`, `http://…` or `https://…`."},
			{Key: "database-name", Description: "The database. Without it, that of the URL, or `default`."},
			{Key: "table-name", Required: true, Description: "The table, which must exist."},
			{Key: "username", Description: "The user; `default` without it."},
			{Key: "password", Secret: true, Description: "The user's password."},
			{
				Key: "sink.delivery-guarantee", Choices: []string{"at-least-once", "exactly-once"}, Default: "at-least-once",
				Description: "`exactly-once` inserts the rows of a checkpoint when it is complete, with deduplication tokens.",
			},
			{Key: "sink.ignore-delete", Type: connector.Bool, Default: "false", Description: "Skips deletes, so their rows stay."},
			{
				Key: "sink.update-strategy", Choices: []string{"update", "insert"}, Default: "insert",
				Description: "Both insert a new version of the row.",
			},
			{Key: "use-local", Choices: []string{"false"}, Description: "The server forwards the rows of a `Distributed` table."},
			{Key: "retry.timeout", Type: connector.Duration, Default: "1 min", Description: "How long a request is retried before the job fails."},
			connector.Parallelism,
		}, inserts.Options(), connector.TLSOptions,
			connector.IgnoredBecause("requests are retried for `retry.timeout`", "sink.max-retries"),
			connector.IgnoredBecause("the server shards the rows of a `Distributed` table", "sink.partition-strategy", "sink.partition-key",
				"sink.sharding.use-table-definition"),
			connector.IgnoredBecause("they are for the JDBC driver, which Weir does not use", "properties.*")),
		Overview: connector.Overview{
			Title: "[ClickHouse](clickhouse.md)", Writes: "yes",
			Sinks: []connector.SinkGuarantee{
				{Name: "ClickHouse", Delivery: "at least once; idempotent with a key", Visible: "when a batch is sent"},
				{Name: "ClickHouse, with `ExactlyOnce`", Delivery: "exactly once", Visible: "at the next checkpoint"},
			},
		},
	})
}

// row is a row of a batch, which is borrowed.
type row struct {
	batch *column.Batch
	index int
}

// clickhouseTable is a table of ClickHouse.
type clickhouseTable struct {
	connector.SinkOnly
	config       clickhouse.SinkConfig[row]
	ignoreDelete bool
	parallelism  int
}

func newTable(t *connector.Table) (plan.Connector, error) {
	o := t.Options
	batch := inserts.Read(o)
	c := &clickhouseTable{
		SinkOnly: connector.SinkOnly{Name: t.Connector}, ignoreDelete: o.Bool("sink.ignore-delete"), parallelism: int(o.Int("sink.parallelism")),
	}
	c.config = clickhouse.SinkConfig[row]{
		Server: clickhouse.Server{
			URL: o.Require("url"), Database: o.String("database-name"), User: o.String("username"), Password: o.String("password"),
			GiveUp: o.Duration("retry.timeout"),
		},
		Table: o.Require("table-name"), ExactlyOnce: o.String("sink.delivery-guarantee") == "exactly-once",
		Batching: kit.Batching{Rows: batch.Rows, Bytes: batch.Bytes, Interval: max(batch.Interval, 1)}, // 0 would take the default
	}
	o.String("sink.update-strategy") // its values, and that of use-local, describe what the sink always does
	o.String("use-local")
	if config := o.TLS(); config != nil {
		c.config.Server.Client = tlsconfig.HTTPClient(config)
	}
	if o.Failed() {
		return c, nil // connector.New reports the mistakes
	}
	probe := c.config
	probe.Columns, probe.Values = []string{"any"}, func(values []any, _ *row) []any { return values }
	return c, clickhouse.Sink(probe).Check()
}

func (c *clickhouseTable) Write(w plan.Write) (*plan.Sink, error) {
	if w.Overwrite {
		return nil, errors.New("INSERT OVERWRITE is not supported; write INSERT INTO")
	}
	fields, err := connector.FieldsOf(w.Columns)
	if err != nil {
		return nil, err
	}
	config := c.config
	var written []int // the others get the server's defaults
	for i, f := range fields {
		if f.Type.Kind == types.Raw {
			return nil, fmt.Errorf("column %s: the connector does not support %s", f.Name, f.Type)
		}
		if w.Listed == nil || slices.Contains(w.Listed, i) || slices.Contains(w.Key, i) {
			written, config.Columns = append(written, i), append(config.Columns, f.Name)
		}
	}
	config.Values = func(values []any, r *row) []any {
		for _, i := range written {
			values = append(values, rowbinary.OfSQL(&fields[i].Type, r.batch.Columns[i].Value(fields[i].Type, r.index)))
		}
		return values
	}
	out := &plan.Sink{Parallelism: c.parallelism}
	for _, i := range w.Key {
		config.Key = append(config.Key, fields[i].Name)
		config.Deletes = func(r *row) bool { return r.batch.Op(r.index).Retracts() }
		out.Changelog, out.KeyDeletes = plan.Upserts, true
	}
	out.Sink = batchSink{clickhouse.Sink(config), c.ignoreDelete}
	return out, nil
}

// batchSink writes the rows of batches one by one.
type batchSink struct {
	connectors.Sink[row]
	ignoreDelete bool
}

func (s batchSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	inner, err := s.Sink.Writer(ctx, states)
	if err != nil {
		return nil, err
	}
	return &batchWriter{WrappedWriter: connectors.WrappedWriter[row]{Writer: inner}, ignoreDelete: s.ignoreDelete}, nil
}

type batchWriter struct {
	connectors.WrappedWriter[row]
	ignoreDelete bool
	row          row
}

func (w *batchWriter) Write(b *column.Batch, t flow.Time) error {
	for _, i := range b.Selected() {
		if w.ignoreDelete && b.Op(int(i)).Retracts() {
			continue
		}
		w.row = row{b, int(i)}
		if err := w.Writer.Write(&w.row, t); err != nil {
			return err
		}
	}
	return nil
}
