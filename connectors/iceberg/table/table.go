package table

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	connector.Register(connector.Spec{
		Name: "iceberg", Options: tableOptions, New: newTable,
		Description: "Reads an Apache Iceberg table, and appends or upserts exactly once. See [Iceberg](connectors/iceberg.md).",
		Overview:    overview,
	})
}

var overview = connector.Overview{
	Title: "[Iceberg](iceberg.md), also as a catalog", Reads: "yes", Writes: "yes",
	Sources: []connector.SourceGuarantee{{
		Name: "Iceberg", Splits: "data files, or their row groups",
		Resumes: "after the last row, in the snapshot that it was reading", Bounded: "unless `Streaming` is set",
	}},
	Sinks: []connector.SinkGuarantee{{
		Name: "Iceberg", Delivery: "exactly once, appending or by key",
		Visible: "at the next checkpoint, as one snapshot",
	}},
}

type icebergTable struct {
	read        iceberg.SourceConfig
	write       iceberg.SinkConfig
	parallelism int
}

func newTable(t *connector.Table) (connector.Connector, error) {
	o := t.Options
	in := catalogOf(o.String("catalog-name"), o)
	table := iceberg.Table{Catalog: in, Database: o.String("catalog-database"), Name: o.String("catalog-table")}
	if n := len(t.Path); n >= 2 {
		table.Database, table.Name = cmp.Or(table.Database, t.Path[n-2]), cmp.Or(table.Name, t.Path[n-1])
	}
	c := &icebergTable{read: sourceOf(o, table), write: sinkOf(t, table), parallelism: 1}
	c.read.EventTime = eventTimeOf(t)
	var keys []string
	for _, given := range t.Def.Options {
		keys = append(keys, given.Key)
	}
	checkOthers(o, tableOptions, keys)
	if key := o.Either("write-parallelism", "sink.parallelism"); o.Has(key) {
		c.parallelism = int(o.Int(key))
	}
	if o.Failed() {
		return c, nil // connector.New reports the mistakes
	}
	return c, iceberg.RowSource(c.read, nil).Check()
}

// oneOf returns the only one of some options that is given, or "".
func oneOf(o *connector.Options, keys ...string) string {
	if keys = slices.DeleteFunc(keys, func(key string) bool { return !o.Has(key) }); len(keys) > 1 {
		o.Failf("'%s' and '%s' exclude each other: set one of them", keys[0], keys[1])
	}
	return cmp.Or(keys...)
}

func versionOf(o *connector.Options, key string) iceberg.Version {
	switch {
	case strings.HasSuffix(key, "-id"):
		return iceberg.Snapshot(o.Int(key))
	case strings.HasSuffix(key, "tag"):
		return iceberg.Tag(o.String(key))
	case key == "as-of-timestamp":
		return iceberg.AsOf(time.UnixMilli(o.Int(key)))
	case key == "start-snapshot-timestamp":
		return iceberg.Since(time.UnixMilli(o.Int(key)))
	}
	return iceberg.Version{}
}

func sourceOf(o *connector.Options, table iceberg.Table) iceberg.SourceConfig {
	at := oneOf(o, "snapshot-id", "as-of-timestamp", "tag", "end-snapshot-id", "end-tag")
	start := oneOf(o, "start-snapshot-id", "start-snapshot-timestamp", "start-tag")
	c := iceberg.SourceConfig{
		Table: table, Branch: o.String("branch"), At: versionOf(o, at), Streaming: o.Bool("streaming"), SplitSize: o.Size("split-size"),
		MonitorInterval: max(o.Duration("monitor-interval"), time.Millisecond), MaxSnapshots: int(o.Int("max-planning-snapshot-count")),
		SkipOverwrites: o.Bool("streaming-skip-overwrite-snapshots"), SkipDeletes: o.Bool("streaming-skip-delete-snapshots"),
	}
	switch strategy := o.String("starting-strategy"); {
	case strategy == fromID && start != "start-snapshot-id":
		o.Failf("'starting-strategy' = '%s' needs 'start-snapshot-id'", strategy)
	case strategy == fromTimestamp && start != "start-snapshot-timestamp":
		o.Failf("'starting-strategy' = '%s' needs 'start-snapshot-timestamp'", strategy)
	case strategy == fromID, strategy == fromTimestamp, strategy == "" && start == "start-snapshot-timestamp":
		c.Start = iceberg.From(versionOf(o, start))
	case strategy != "" && start != "":
		o.Failf("'starting-strategy' = '%s' and '%s' exclude each other: set one of them", strategy, start)
	case start != "", strategy == afterLatest:
		c.Start = iceberg.After(versionOf(o, start))
	case strategy == fromLatest:
		c.Start = iceberg.From(iceberg.Version{})
	case strategy == fromEarliest:
		c.Start = iceberg.From(iceberg.Earliest())
	}
	switch incremental := c.Start != (iceberg.Start{}); {
	case at != "" && c.Streaming:
		o.Failf("'%s' cannot be combined with 'streaming'", at)
	case at != "" && incremental != strings.HasPrefix(at, "end-"):
		o.Failf("'%s' does not fit: an incremental read has a start and may have 'end-snapshot-id' or 'end-tag'; other reads have neither", at)
	}
	return c
}

func sinkOf(t *connector.Table, table iceberg.Table) iceberg.SinkConfig {
	o := t.Options
	c := iceberg.SinkConfig{
		Table: table, Create: true, Branch: o.String("branch"), Properties: map[string]string{}, Summary: o.WithPrefix("snapshot-property."),
		Partitioning: slices.Concat(t.Def.PartitionedBy, terms(o.String("partitioning"))), SkipLostCommits: o.Bool("sink.skip-lost-commits"),
		UncertainCommits: uncertainCommits[o.String("sink.uncertain-commits")], ReplaceAll: o.Bool(replaceAll),
	}
	if t.Def.PrimaryKey != nil {
		c.Key = t.Def.PrimaryKey.Columns
	}
	for _, prefix := range []string{"write.", "commit."} {
		for key, value := range o.WithPrefix(prefix) {
			key = prefix + key
			if c.Properties[key] = value; !slices.ContainsFunc(honoured, func(h string) bool { return strings.HasPrefix(key, h) }) {
				o.Ignore(key, "it is a table property for other engines")
			}
		}
	}
	for _, d := range maintenanceOptions {
		if o.Has(d.Key) {
			c.Properties[d.Key] = strings.TrimSpace(o.Peek(d.Key))
		}
	}
	for _, alias := range append([][2]string{{"format-version", "format-version"}, {"location", "location"}}, writeAliases...) {
		if o.Has(alias[0]) {
			c.Properties[alias[1]] = strings.TrimSpace(o.Peek(alias[0]))
		}
	}
	return c
}

func (c *icebergTable) source(columns []plan.Column, filters ...iceberg.Filter) (connectors.Source[column.Batch], error) {
	fields, err := connector.FieldsOf(columns)
	return iceberg.RowSource(c.read, fields, filters...), err
}

func (c *icebergTable) Scan() (*plan.Scan, error) {
	return &plan.Scan{
		Source:   func(columns []plan.Column) (connectors.Source[column.Batch], error) { return c.source(columns) },
		Filtered: c.filtered,
	}, nil
}

// filtered is plan.Scan.Filtered.
func (c *icebergTable) filtered(columns []plan.Column, filter plan.Filter) (_ connectors.Source[column.Batch], by []int) {
	var filters []iceberg.Filter
	for _, comparison := range filter.Comparisons() {
		if f, ok := iceberg.Compare(comparison.Column, comparison.Op, comparison.Value); ok {
			filters = append(filters, f)
		}
	}
	for _, test := range filter.RangeTests() {
		filters = append(filters, iceberg.Filter{Column: test.Column, MayHold: test.MayHold})
	}
	for i := range columns { // any condition on one column can be evaluated for a file that has one value there
		if part, ok := filter.On([]int{i}); ok && columns[i].Type.Comparable() {
			passes := func(v types.Value) bool {
				row := make([]types.Value, len(columns))
				row[i] = v
				return part.MayPass(row)
			}
			mayHold := func(low, high types.Value) bool { return low != high || passes(low) }
			filters = append(filters, iceberg.Filter{Column: i, MayHold: mayHold, Nulls: columns[i].Type.NotNull || passes(nil)})
		}
	}
	for _, f := range filters {
		by = append(by, f.Column)
	}
	if source, err := c.source(columns, filters...); err == nil && len(filters) > 0 { // the scan without filters reports the error
		return source, by
	}
	return nil, nil
}

func (c *icebergTable) Write(w plan.Write) (*plan.Sink, error) {
	switch {
	case w.Overwrite && !w.Bounded:
		return nil, errors.New("INSERT OVERWRITE needs a query that ends; SET 'execution.runtime-mode' = 'batch'")
	case w.Overwrite && c.parallelism > 1:
		return nil, errors.New("INSERT OVERWRITE has one writer; add /*+ OPTIONS('write-parallelism' = '1') */")
	}
	fields, err := connector.FieldsOf(w.Columns)
	config, out := c.write, &plan.Sink{Parallelism: c.parallelism}
	config.Create = !config.ReplaceAll // a refresh that is under way must not bring a dropped table back
	if len(w.Key) > 0 && w.Changelog != plan.Appends {
		config.Upsert, out.Changelog, out.KeyDeletes = true, plan.Upserts, true
	}
	config.Overwrite, config.PositionDeletes = w.Overwrite, w.Batch
	out.Sink = iceberg.RowSink(config, fields)
	onMain, recorded := cmp.Or(config.Branch, "main") == "main", !strings.EqualFold(config.Properties["commit.record-in-properties"], "false")
	if (len(w.Key) > 0 || c.parallelism > 1) && onMain && recorded && !config.ReplaceAll && !config.Overwrite {
		out.Operators = iceberg.NewIndexedSink(config, fields, c.parallelism, w.Bounded)
	}
	return out, err
}

const replaceAll = "sink.replace-all"

// ReplaceOptions implements connector.MaterializingCatalog.
func (*catalog) ReplaceOptions() []ast.Option { return []ast.Option{{Key: replaceAll, Value: "true"}} }
