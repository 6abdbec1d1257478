package table

import (
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/sql/connector"
)

func init() {
	connector.Register(connector.Spec{
		Name: "filesystem", New: newFilesystem,
		Description: "Reads and writes one file or a directory, with or without partitions. Output is exactly once.",
		Options:     slices.Concat(tableOptions, connector.OnErrorOptions, sinkOptions, formatOptions, ignoredOptions),
		Metadata: []connector.MetadataColumn{
			{Key: "file.path", Type: "STRING", Description: "Path or URL of the row's file."},
			{Key: "file.name", Type: "STRING", Description: "Its name."},
			{Key: "file.size", Type: "BIGINT", Description: "Its size in bytes."},
			{Key: "file.modification-time", Type: "TIMESTAMP_LTZ(3)", Description: "When it was last changed."},
		},
		Overview: overview,
	})
	connector.RegisterDeadLetters(connector.DeadLetterSpec{
		Key:     "scan.dead-letter.path",
		Options: []connector.Option{{Key: "scan.dead-letter.path", Description: "A directory that gets dead letters as JSON lines."}},
		New: func(t *connector.Table) connectors.Sink[deadletter.Letter] {
			return files.JSONSink[deadletter.Letter](t.Options.String("scan.dead-letter.path"))
		},
	})
}

var overview = connector.Overview{
	Title: "[Files](files.md), on a disk, in [S3](s3.md), [GCS](gcs.md), [Azure](azure.md) or [HDFS](hdfs.md)",
	Reads: "yes", Writes: "yes",
	Sources: []connector.SourceGuarantee{{
		Name: "files", Splits: "byte ranges or row groups; one split for a CSV or compressed file",
		Resumes: "after the last record of the checkpoint", Bounded: "unless it watches for new files",
	}},
	Sinks: []connector.SinkGuarantee{{
		Name: "files", Delivery: "exactly once", Visible: "when a part file is finished and its checkpoint is complete",
		Requires: "a directory that all nodes share, or a bucket",
	}},
}

var tableOptions = []connector.Option{
	{Key: "path", Required: true, Description: "A file or directory that all nodes have, or the URL of a [file system](#file-systems)."},
	{Key: "format", Required: true, Description: "The [format](#formats) of the files."},
	{Key: "partition.default-name", Default: "__DEFAULT_PARTITION__", Description: "Stands for NULL in the name of a partition's directory."},
	{Key: "source.monitor-interval", Type: connector.Duration, Description: "How often to look for new files. Without it the source ends."},
	{Key: "source.path.regex-pattern", Type: connector.Pattern, Description: "Read only the files whose whole path matches."},
	{Key: "source.max-record-size", Type: connector.Size, Default: "64 mb", Description: "A longer line is a bad record. Not in Flink."},
	{Key: "source.allow-missing-path", Type: connector.Bool, Default: "false", Description: "Read a URL without objects as an empty table."},
	{Key: "source.charset", Description: "Encoding of text files, such as `windows-1252`."},
}

const (
	commit    = "sink.partition-commit."
	extractor = "partition.time-extractor."
)

var sinkOptions = []connector.Option{
	connector.Parallelism,
	{
		Key: "sink.rolling-policy.file-size", Type: connector.Size, Default: fmt.Sprintf("%d MB", files.DefaultRollSize>>20),
		Description: "Size at which a file is finished.",
	},
	{
		Key: "sink.rolling-policy.rollover-interval", Type: connector.Duration, Default: fmt.Sprintf("%d s", files.DefaultRollAge/time.Second),
		Description: "Age at which a file is finished.",
	},
	{Key: "sink.rolling-policy.inactivity-interval", Type: connector.Duration, Description: "A second limit on that age."},
	{Key: "sink.compression", Description: "Compression of text files, such as `gzip` or `zstd`."},
	{Key: "auto-compaction", Type: connector.Bool, Default: "false", Description: "Finish files at every checkpoint. They are not merged."},
	{Key: "sink.ignore-missing-parts", Type: connector.Bool, Default: "false", Description: "Continue if an upload to be committed is lost."},
	{Key: commit + "policy.kind", Description: "`success-file` marks complete partitions. `metastore` has no effect."},
	{Key: commit + "success-file.name", Description: "Name of the marker. The default is `_SUCCESS`."},
	{Key: commit + "trigger", Choices: []string{"process-time", "partition-time"}, Default: "process-time", Description: "Which time completes a partition."},
	{Key: commit + "delay", Type: connector.Duration, Description: "How long after that time the partition is complete."},
	{Key: commit + "watermark-time-zone", Default: "UTC", Description: "Time zone of the partitions' values."},
	{Key: extractor + "kind", Choices: []string{"default"}, Default: "default", Description: "How a partition's time is found."},
	{Key: extractor + "timestamp-pattern", Description: "Builds that time of partition columns, as in `$dt $hour:00:00`."},
	{Key: extractor + "timestamp-formatter", Description: "Its date pattern. The default is `yyyy-MM-dd HH:mm:ss`."},
}

// formatOptions are options of formats that only files have.
var formatOptions = []connector.Option{
	{
		Key: "csv.header", Conditional: true, Choices: []string{"auto", "true", "false"}, Default: "auto",
		Description: "Whether the first line names the columns. `auto` detects a header that could not be a row.",
	},
	{Key: "csv.ignore-first-line", Conditional: true, Type: connector.Bool, Default: "false", Description: "Skip the first line."},
	{
		Key: "csv.decimal-separator", Conditional: true, Choices: []string{".", ","},
		Description: "For files with a header. By default it is inferred.",
	},
	{Key: "csv.timestamp-pattern", Conditional: true, Description: "Patterns of Java's DateTimeFormatter, separated by `;`."},
	{Key: "avro.codec", Conditional: true, Default: "snappy", Description: "Compression within Avro files."},
	{Key: "parquet.compression", Conditional: true, Default: "snappy", Description: "Compression within Parquet files."},
	{Key: "parquet.utc-timezone", Conditional: true, Type: connector.Bool, Default: "true",
		Description: "If false, Parquet timestamps are converted between UTC and the session's time zone. Flink's default is false."},
}

var ignoredOptions = slices.Concat(
	connector.IgnoredBecause("the planner needs no statistics", "source.report-statistics"),
	connector.IgnoredBecause("the age of files is checked at each checkpoint", "sink.rolling-policy.check-interval"),
	connector.IgnoredBecause("files are not merged", "compaction.file-size", "compaction.parallelism"),
	connector.IgnoredBecause("each subtask writes its own files in every partition", "sink.shuffle-by-partition.enable"),
	connector.IgnoredBecause("they apply to the kind `custom`, which is refused", commit+"policy.class", commit+"policy.class.parameters",
		extractor+"class"),
)
