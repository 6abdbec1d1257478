package table_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/storetest"
)

type visit struct {
	Seen   time.Time `parquet:"seen"`
	Millis int64     `parquet:"millis"`
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeHour writes a file with a row for each minute of an hour.
func writeHour(t *testing.T, name string, from time.Time) {
	w, err := parquet.NewWriter[visit]("none")
	must(t, err)
	var data []byte
	for i := range time.Duration(60) {
		at := from.Add(i * time.Minute)
		data, err = w.Append(data, &visit{at, at.UnixMilli()})
		must(t, err)
	}
	data, err = w.End(data)
	must(t, err)
	must(t, os.MkdirAll(filepath.Dir(name), 0o777))
	must(t, os.WriteFile(name, data, 0o666))
}

// Each of three partitions spans the same two hours.
func TestWindowsHaveAllPartitions(t *testing.T) {
	dir := t.TempDir()
	for i := range 6 {
		writeHour(t, fmt.Sprintf("%s/region=%d/%d.parquet", dir, i/2, i%2), time.Date(2026, 1, 1, i%2, 0, 0, 0, time.UTC))
	}
	for _, c := range []struct{ time, zone, options string }{
		{"CAST(seen AS TIMESTAMP(3))", "UTC", ""},
		{"CAST(seen AS TIMESTAMP(0))", "America/New_York", ", 'parquet.utc-timezone' = 'false'"},
		{"CAST(seen AS TIMESTAMP_LTZ(3))", "Asia/Tokyo", ""},
		{"TO_TIMESTAMP_LTZ(millis, 3)", "UTC", ""},
		{"TO_TIMESTAMP(FROM_UNIXTIME(millis / 1000))", "America/New_York", ""},
	} {
		for _, parallelism := range []int{1, 2} {
			tables := fmt.Sprintf(`SET 'table.local-time-zone' = '%s';
				CREATE TABLE t (region INT, seen TIMESTAMP(6), millis BIGINT, ts AS %s, WATERMARK FOR ts AS ts) PARTITIONED BY (region)
				WITH ('connector' = 'filesystem', 'format' = 'parquet', 'path' = '%s'%s)`, c.zone, c.time, dir, c.options)
			job, out := storetest.Query(tables, `SELECT CAST(COUNT(*) AS STRING)
				FROM TABLE(TUMBLE(TABLE t, DESCRIPTOR(ts), INTERVAL '30' MINUTE))
				GROUP BY window_start, window_end`)
			_, err := local.Run(t.Context(), job, local.Config{Parallelism: parallelism})
			must(t, err)
			if got := out.Rows(); !slices.Equal(got, slices.Repeat([]string{"90"}, 4)) {
				t.Errorf("%v at parallelism %d: %v", c, parallelism, got)
			}
		}
	}
}
