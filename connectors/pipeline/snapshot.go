package pipeline

import (
	"math"
	"strconv"

	"github.com/weirstream/weir/sql/connector"
)

var snapshotRefusals = []refusal{
	{[]string{"debezium.snapshot.select.statement.overrides*"}, "select rows and columns with a transform, which also applies to changes"},
}

// The keys that say how the existing rows are read.
const (
	readersKey        = "scan.snapshot.readers"
	poolKey           = "connection.pool.size"
	chunkRowsKey      = "scan.incremental.snapshot.chunk.size"
	rowsPerSecondKey  = "scan.snapshot.max-rows-per-second"
	bytesPerSecondKey = "scan.snapshot.max-bytes-per-second"
)

// readSnapshot reads the keys of the section "source" that say whether and how the existing rows are copied.
func (d *definition) readSnapshot(k *keys) {
	mode := k.choice("scan.startup.mode", "", "initial", "latest-offset", "snapshot")
	snapshots := k.choice("debezium.snapshot.mode", "", "initial", "never")
	d.capture.SkipSnapshot = mode == "latest-offset" || snapshots == "never"
	d.capture.SnapshotOnly = mode == "snapshot"
	if d.capture.SnapshotOnly && d.capture.SkipSnapshot {
		k.failf("debezium.snapshot.mode", "'debezium.snapshot.mode' cannot be 'never' if 'scan.startup.mode' is 'snapshot'")
	}
	d.options.Snapshots, d.capture.Interleaves = !d.capture.SkipSnapshot, true

	k.ignore("chunks are ranges of the whole primary key with equal numbers of rows", "scan.incremental.snapshot.chunk.key-column",
		"chunk-key.even-distribution.*", "split-key.even-distribution.*", "scan.incremental.snapshot.unbounded-chunk-first.enabled",
		"scan.incremental.snapshot.chunk.size.mb", "scan.incremental.snapshot.chunk.samples")
	k.ignore("the position of a snapshot is one key, and no list of chunks is kept", "chunk-meta.group.size")
	k.ignore("the rows of a chunk are streamed", "scan.snapshot.fetch.size")
	k.ignore("snapshots are always read in chunks, and the changes meanwhile follow them",
		"scan.incremental.snapshot.enabled", "scan.incremental.snapshot.backfill.skip")
	k.ignore("the connections of readers are closed after each table", "scan.incremental.close-idle-reader.enabled")
	d.readSnapshotLoad(k)
}

// readSnapshotLoad reads how many rows are read at once, and how fast.
func (d *definition) readSnapshotLoad(k *keys) {
	count := func(key string, fallback int) int {
		n, err := strconv.ParseInt(k.text(key, strconv.Itoa(fallback)), 10, 32)
		if _, given := k.settings[key]; given && (err != nil || n < 1) {
			k.failf(key, "'%s' takes an integer from 1 to %d", key, math.MaxInt32)
		}
		return int(n)
	}
	s := &d.capture.Snapshot
	s.Readers = max(1, min(count(readersKey, d.parallelism), count(poolKey, math.MaxInt32)-1)) // one connection finds the chunks
	s.ChunkRows, s.RowsPerSecond, s.Batches = count(chunkRowsKey, 0), count(rowsPerSecondKey, 0), d.newBatchBuilder
	if size := k.text(bytesPerSecondKey, ""); size != "" {
		n, err := connector.ParseSize(size)
		if err != nil || n < 1 {
			k.failf(bytesPerSecondKey, "'%s' takes a size above 0, such as 20mb", bytesPerSecondKey)
		}
		s.BytesPerSecond = int(n)
	}
}
