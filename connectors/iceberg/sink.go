package iceberg

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// UpsertProperty is the table property that makes a row replace the one with the same key.
const UpsertProperty = "write.upsert.enabled"

// SinkConfig configures a sink.
type SinkConfig struct {
	Table Table
	// Create creates the table if it is absent when a job starts without a checkpoint. It gets the sink's columns, Key, Partitioning
	// and Properties. A RowSink that resumes also adds those of its nullable columns that the table has never had.
	Create bool
	// Key names the columns that identify a row in an upsert. The default is the table's identifier columns.
	Key []string
	// Partitioning is as in Definition. An existing table keeps its own.
	Partitioning []string
	// Upsert makes each row replace the one with the same key, and allows deletes. So does the table's UpsertProperty. The rows of a key
	// must reach one subtask.
	Upsert bool
	// ReplaceAll makes the first commit of a job delete all rows that the table had, unless the job starts from a
	// checkpoint or a savepoint. The sink must have one subtask.
	ReplaceAll bool
	// Overwrite commits once, at the end of the input. That replaces the partitions which the job has rows for, or all rows of a table
	// without partitions. The sink must have one subtask.
	Overwrite bool
	// PositionDeletes makes upserts write position deletes or deletion vectors in place of equality deletes, which some engines cannot
	// read. Each commit then reads the keys of all files whose bounds overlap its own, which suits jobs with few commits. A table with
	// files that cannot be read, such as ORC, still gets equality deletes.
	PositionDeletes bool
	// Branch is the branch to commit to; "" is main. A new one starts from main.
	Branch string
	// Properties override the table's for this job.
	Properties map[string]string
	// Summary is added to the summary of each snapshot.
	Summary map[string]string
	// SkipLostCommits drops a restored commit whose files no longer exist, with a warning. By default the job fails.
	SkipLostCommits bool
	// UncertainCommits applies to a restored commit if the table cannot tell whether it was made.
	UncertainCommits UncertainCommits
}

// writeSettings are the properties that a sink honours.
type writeSettings struct {
	upsert, record      bool
	codec               string
	fileSize, groupSize int64
	dataPath            string
	merge               bool
	mergeCount          int
	manifestSize        int64
	metrics             func(column string) metricsMode
	maintenance         maintenanceSettings
}

// metricsMode says which statistics of a column go into manifests.
type metricsMode struct {
	counts bool
	length int // of the bounds of strings; 0 for no bounds
}

const defaultBoundLength, wholeBounds = 16, types.MaxLength

func parseMetricsMode(text string) (m metricsMode, ok bool) {
	switch text = strings.ToLower(text); text {
	case "none", "counts":
		return metricsMode{counts: text == "counts"}, true
	case "full":
		return metricsMode{true, wholeBounds}, true
	}
	m.counts = true
	return m, scans(text, "truncate(%d)", &m.length) && m.length > 0
}

func writeSettingsOf(table, job map[string]string) (writeSettings, error) {
	const metrics = "write.metadata.metrics."
	s := &settings{table: table, job: job}
	w := writeSettings{
		upsert: s.flag(UpsertProperty, false), codec: strings.ToLower(s.text("write.parquet.compression-codec", "zstd")),
		fileSize: s.number("write.target-file-size-bytes", 512<<20, 1), groupSize: s.number("write.parquet.row-group-size-bytes", 32<<20, 1),
		dataPath: s.text("write.data.path", ""), merge: s.flag("commit.manifest-merge.enabled", true),
		record:       s.flag("commit.record-in-properties", true),
		mergeCount:   int(s.number("commit.manifest.min-count-to-merge", 100, 0)),
		manifestSize: s.number("commit.manifest.target-size-bytes", 8<<20, 1),
		metrics: func(column string) metricsMode {
			m, _ := parseMetricsMode(s.text(metrics+"column."+column, s.text(metrics+"default", "truncate("+strconv.Itoa(defaultBoundLength)+")")))
			return m
		},
	}
	for _, key := range slices.Sorted(maps.Keys(merged(table, job))) {
		if _, ok := parseMetricsMode(s.text(key, "")); !ok && (key == metrics+"default" || strings.HasPrefix(key, metrics+"column.")) {
			return w, permanentf("the property '%s' is '%s', and takes none, counts, truncate(n) or full", key, s.text(key, ""))
		}
	}
	switch format := s.text("write.format.default", parquetFormat); {
	case !strings.EqualFold(format, parquetFormat):
		return w, permanentf("'write.format.default' is '%s', and only Parquet is supported; set it to 'parquet' for the job", format)
	case !slices.Contains([]string{"zstd", "snappy", "gzip", "lz4", "lz4_raw", "uncompressed"}, w.codec):
		return w, permanentf("'write.parquet.compression-codec' is '%s', and takes zstd, snappy, gzip, lz4 or uncompressed", w.codec)
	case s.text("encryption.key-id", "") != "":
		return w, permanentf("encrypted tables are not supported")
	}
	var err error
	w.maintenance, err = maintenanceSettingsOf(s, w.fileSize)
	return w, cmp.Or(s.err, err)
}

func checkProperties(properties map[string]string) error {
	_, err := writeSettingsOf(nil, properties)
	return err
}

// RowSink returns a sink for batches with the given columns, which are matched to the table's by name. See Sink for its guarantees.
func RowSink(c SinkConfig, columns []types.Field) connectors.Sink[column.Batch] {
	return &rowSink{destination{SinkConfig: c, columns: columns}}
}

// destination is the common part of the sinks of rows and of Go values.
type destination struct {
	SinkConfig
	columns []types.Field
	typed   bool // the columns are those of a Go type
}

func (d *destination) definition() Definition {
	def := Definition{Columns: d.columns, Key: d.Key, Partitioning: d.Partitioning, Properties: merged(d.Properties)}
	if d.Upsert && d.typed {
		def.Properties[UpsertProperty] = "true"
	}
	return def
}

func (d *destination) Check() error {
	err := checkProperties(d.Properties)
	if d.Create && err == nil {
		_, err = d.definition().draft()
	}
	for _, key := range []string{"operation", commitIDKey} {
		if _, reserved := d.Summary[key]; reserved {
			err = errors.New("the summary of a snapshot cannot be given the key " + key)
		}
	}
	if d.Overwrite && d.ReplaceAll {
		err = errors.New("a sink cannot both overwrite partitions and replace all rows")
	}
	return cmp.Or(d.Table.check(), d.Table.failure(err))
}

func (d *destination) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	return &committer{destination: d, ctx: ctx, catalog: d.Table.Catalog.connect(), writer: writerID(ctx)}, nil
}

// writerID is unique among the writers of all jobs, and is the same for a writer and its committer.
func writerID(ctx connectors.WriterContext) string {
	return fmt.Sprintf("%s/%s/%s/%d/%d", ctx.Job, ctx.Run, ctx.UID, ctx.Subtask, ctx.Attempt)
}

type rowSink struct{ destination }

func (s *rowSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[column.Batch], error) {
	w, err := s.newWriter(ctx, states)
	if err != nil {
		return nil, err
	}
	return w, nil
}
