package database_test

import (
	"flag"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
	"github.com/weirstream/weir/timeservice"
)

var flatRows = flag.Int("flat.rows", 1_000_000, "the rows of the transaction and of the table in TestFlatMemory")

// One transaction fills a table, which is then copied. The live heap stays below a bound that does not depend on the number of rows.
func TestFlatMemory(t *testing.T) {
	needsSnapshotSuite(t)
	const bound = 64 << 20 // the text of 320,000 rows
	test := func(c *changeCase) {
		config := database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects}
		fill := func() { c.exec("INSERT INTO t SELECT 1 + i, i, repeat('x', 200) FROM " + c.numbers(*flatRows)) }
		changes := peakHeap(c.t, config, fill, database.EventInsert)
		config.SnapshotOnly, config.Snapshot = true, chunked(2, 0)
		snapshot := peakHeap(c.t, config, func() {}, database.EventRead)
		c.t.Logf("%d rows: the heap has grown by %d MiB in the transaction, and by %d MiB in the snapshot", *flatRows, changes>>20, snapshot>>20)
		if max(changes, snapshot) > bound {
			c.t.Errorf("that is more than %d MiB", bound>>20)
		}
	}
	t.Run("postgres", func(t *testing.T) { test(newChangeCase(t, postgres(t), "flat")) })
	t.Run("mariadb", func(t *testing.T) { test(newChangeCase(t, loggingServer(t, 1), "flat")) })
}

// peakHeap reads flatRows rows of a kind, and returns the largest growth of the live heap. It calls consistent at that event.
func peakHeap(t *testing.T, config database.CaptureConfig, consistent func(), kind database.EventKind) (peak int64) {
	live := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before, source := live(), database.Capture(config)
	splits, err := connectortest.Splits(source)
	st.Must(t, err)
	reader, err := source.Reader(connectors.ReaderContext{Wake: func() {}, Clock: timeservice.Wall{}, CheckpointInterval: time.Second})
	st.Must(t, err)
	open, err := reader.Open(splits[0])
	st.Must(t, err)
	defer open.Close()
	rows, measured := 0, 0
	count := func(e *database.Event, _ flow.Time) {
		switch {
		case e.Kind == database.EventConsistent:
			consistent()
		case e.Kind == kind && e.Batch != nil:
			rows += e.Batch.N
		case e.Kind == kind:
			rows++
		}
	}
	st.Must(t, wait.Within(time.Hour, func() error {
		for rows < *flatRows {
			status, _, err := open.Poll(1024, count)
			st.Must(t, err)
			if rows >= measured+*flatRows/20 {
				wait.Elapse(100 * time.Millisecond) // backpressure lets the source fill all its buffers
				peak, measured = max(peak, live()-before), rows
			}
			if status == connectors.Idle {
				return fmt.Errorf("only %d rows have come", rows)
			}
		}
		return nil
	}))
	return peak
}
