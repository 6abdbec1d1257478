package pipeline

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/weirstream/weir/sql/connector"
)

// The keys that say whether and how the existing rows are read.
const (
	startModeKey      = "scan.startup.mode"
	startTimeKey      = "scan.startup.timestamp-millis"
	snapshotModeKey   = "debezium.snapshot.mode"
	readersKey        = "scan.snapshot.readers"
	poolKey           = "connection.pool.size"
	chunkRowsKey      = "scan.incremental.snapshot.chunk.size"
	rowsPerSecondKey  = "scan.snapshot.max-rows-per-second"
	bytesPerSecondKey = "scan.snapshot.max-bytes-per-second"
)

// startOptions declares the startup mode. earlier are the modes with which a source replays its log; if it has any, timestamp is one.
func startOptions(earlier ...string) []connector.Option {
	all := []connector.Option{choice(startModeKey, "`initial` copies the existing rows and follows the log, and `snapshot` only copies "+
		"them. The other modes omit them.", append([]string{"initial", "latest-offset", "snapshot"}, earlier...)...)}
	if earlier != nil {
		all = append(all, connector.Option{Key: startTimeKey, Description: "For `timestamp`: the time, in milliseconds since 1970."})
	}
	return all
}

// snapshotOptions declares the keys that readSnapshot reads besides the startup mode. never has further names of Debezium's mode never.
func snapshotOptions(never ...string) []connector.Option {
	count := func(key, description string) connector.Option {
		return connector.Option{Key: key, Type: connector.Int, Min: 1, Max: math.MaxInt32, Description: description}
	}
	return slices.Concat([]connector.Option{
		choice(snapshotModeKey, "Any mode but `initial` omits the existing rows.", append([]string{"initial", "never"}, never...)...),
		count(readersKey, "The connections that read a table in parallel. The default is the pipeline's `parallelism`."),
		count(poolKey, "Limits the readers to one less."),
		count(chunkRowsKey, "Most rows in one query of a snapshot. The default is 8192."),
		count(rowsPerSecondKey, "Limits the rate of a snapshot, for all readers together."),
		{Key: bytesPerSecondKey, Type: connector.Size, Min: 1, Description: "The same, in bytes of the values."},
	},
		connector.IgnoredBecause("chunks are ranges of the whole primary key with equal numbers of rows",
			"scan.incremental.snapshot.chunk.key-column", "chunk-key.even-distribution.*", "split-key.even-distribution.*",
			"scan.incremental.snapshot.unbounded-chunk-first.enabled", "scan.incremental.snapshot.chunk.size.mb",
			"scan.incremental.snapshot.chunk.samples"),
		connector.IgnoredBecause("the position of a snapshot is one key, and no list of chunks is kept", "chunk-meta.group.size"),
		connector.IgnoredBecause("the rows of a chunk are streamed", "scan.snapshot.fetch.size"),
		connector.IgnoredBecause("snapshots are always read in chunks, and the changes meanwhile follow them",
			"scan.incremental.snapshot.enabled", "scan.incremental.snapshot.backfill.skip"),
		connector.IgnoredBecause("the connections of readers are closed after each table", "scan.incremental.close-idle-reader.enabled"),
		connector.RefusedBecause("select rows and columns with a transform, which also applies to changes",
			"debezium.snapshot.select.statement.overrides*"),
	)
}

// readStartMode returns the startup mode of a source that can start at a time.
func readStartMode(k *keys) (mode string, at time.Time) {
	mode = k.String(startModeKey)
	if mode != "timestamp" {
		k.Ignore(startTimeKey, "'"+startModeKey+"' is not timestamp")
		return mode, at
	}
	text := k.Require(startTimeKey)
	millis, err := strconv.ParseInt(text, 10, 64)
	if text != "" && (err != nil || millis < 0) {
		k.failf(startTimeKey, "'%s' takes milliseconds since 1970", startTimeKey)
	}
	return mode, time.UnixMilli(millis)
}

// readSnapshot reads the keys of the section "source" that say whether and how the existing rows are copied.
func (d *definition) readSnapshot(k *keys) {
	mode, snapshots := k.String(startModeKey), k.String(snapshotModeKey)
	d.capture.SnapshotOnly = mode == "snapshot"
	d.capture.SkipSnapshot = mode != "initial" && mode != "snapshot" || snapshots != "initial"
	if d.capture.SnapshotOnly && d.capture.SkipSnapshot {
		k.failf(snapshotModeKey, "'%s' cannot be 'never' if '%s' is 'snapshot'", snapshotModeKey, startModeKey)
	}
	d.options.Snapshots, d.capture.Interleaves = !d.capture.SkipSnapshot, true
	d.capture.Merges = d.shareTarget

	s := &d.capture.Snapshot
	readers, pool := cmp.Or(int(k.Int(readersKey)), d.parallelism), cmp.Or(int(k.Int(poolKey)), math.MaxInt32)
	s.Readers = max(1, min(readers, pool-1)) // one connection finds the chunks
	s.ChunkRows, s.RowsPerSecond, s.Batches = int(k.Int(chunkRowsKey)), int(k.Int(rowsPerSecondKey)), d.newBatchBuilder
	if k.filled(bytesPerSecondKey) {
		s.BytesPerSecond = int(k.Size(bytesPerSecondKey))
	}
}
