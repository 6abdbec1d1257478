package table

import (
	"fmt"
	"math"
	"strings"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

func init() { register("filesystem", newFilesystem) }

// filesystem is a table whose rows lie in files: one file, or a folder with or without folders for partitions.
type filesystem struct {
	path       string
	format     *formats.Format
	fields     []types.Field // that the files have: without partitions
	partitions []string
	null       string // what stands in a folder's name for null
	csv        csvFiles
	codec      string // within Avro and Parquet files

	read      []files.Option
	onError   onError
	monitored bool
	match     func(path string) bool // nil for all files

	write       []files.SinkOption
	parallelism int
}

// maxRecord is the longest record of a file, in bytes.
const maxRecord = 64 << 20

func newFilesystem(t *Table) (plan.Connector, error) {
	o := t.opts
	f := &filesystem{path: files.Canonical(o.required("path")), fields: without(t.physical(), t.Def.PartitionedBy), partitions: t.Def.PartitionedBy}
	f.null = o.text("partition.default-name", "__DEFAULT_PARTITION__")
	f.readOptions(o)
	f.writeOptions(o)
	var err error
	f.format, err = t.format("format", "")
	f.onError = t.onError(kafka.Cluster{})
	if f.format == nil {
		return nil, err // or done reports it
	}
	switch f.format.Name {
	case "avro-confluent", "debezium-avro-confluent":
		return nil, fmt.Errorf("the format '%s' is for messages; files take avro, csv, json, parquet, protobuf, raw and the changelogs in json", f.format.Name)
	case "csv":
		f.csv = t.csvFiles()
	case "raw":
		f.read = append(f.read, files.Charset(o.text("source.charset", framing.Binary)))
	case "avro":
		f.codec = strings.ToLower(o.text("avro.codec", "snappy"))
	case "parquet":
		f.codec = strings.ToLower(o.text("parquet.compression", "snappy"))
	}
	return f, nil
}

func (f *filesystem) readOptions(o *options) {
	f.read = []files.Option{files.Recursive(), files.AllowEmpty(), files.MaxLine(maxRecord), files.Charset(o.text("source.charset", ""))}
	if every := o.duration("source.monitor-interval", 0); every > 0 {
		f.read, f.monitored = append(f.read, files.Monitor(every)), true
	}
	if pattern := o.pattern("source.path.regex-pattern"); pattern != nil {
		f.read, f.match = append(f.read, files.Match(pattern.MatchString)), pattern.MatchString
	}
	o.ignored("source.report-statistics")
}

func (f *filesystem) writeOptions(o *options) {
	f.parallelism = int(o.int("sink.parallelism", 0, 1))
	f.write = []files.SinkOption{
		files.RollSize(o.size("sink.rolling-policy.file-size", files.DefaultRollSize)),
		files.RollAge(min(o.duration("sink.rolling-policy.rollover-interval", files.DefaultRollAge), o.duration("sink.rolling-policy.inactivity-interval", math.MaxInt64))),
		files.Compress(o.text("sink.compression", "")),
	}
	if o.bool("sink.ignore-missing-parts", false) {
		f.write = append(f.write, files.IgnoreMissingParts())
	}
	if o.bool("auto-compaction", false) { // Flink then shows the rows of each checkpoint at once
		f.write = append(f.write, files.RollOnCheckpoint())
	}
	if marker, wanted := f.marker(o); wanted && len(f.partitions) > 0 {
		f.write = append(f.write, files.MarkComplete(marker))
	}
	o.ignored("sink.rolling-policy.check-interval", "compaction.file-size", "compaction.parallelism", "sink.shuffle-by-partition.enable")
}

func (f *filesystem) changelog() plan.Changelog {
	if f.format.Changes {
		return plan.Retracts
	}
	return plan.Appends
}

func (f *filesystem) Scan() (*plan.Scan, error) {
	return &plan.Scan{Source: f.onError.guard(f.source), Filtered: f.filtered, Changelog: f.changelog()}, nil
}
