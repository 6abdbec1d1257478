package hdfs_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/storetest"
)

// A partitioned Parquet table is written, and read back into CSV files that Hadoop's client reads.
func testSQL(t *testing.T, c cluster) {
	const tables = `
		CREATE TABLE visits (page STRING, n BIGINT, dt STRING) PARTITIONED BY (dt) WITH ('connector' = 'filesystem',
			'path' = 'hdfs://weir/sql/visits', 'format' = 'parquet', 'sink.partition-commit.policy.kind' = 'success-file');
		CREATE TABLE copies (dt STRING, n BIGINT) WITH ('connector' = 'filesystem', 'path' = 'hdfs:///sql/copies', 'format' = 'csv');`
	for _, insert := range []string{
		`INSERT INTO visits VALUES ('a', 1, '12:00'), ('b', 2, '13:00'), ('c', 3, '13:00')`,
		`INSERT INTO copies SELECT dt, n FROM visits WHERE page <> 'b'`,
	} {
		_, err := local.Run(t.Context(), storetest.Job(tables+insert), local.Config{})
		must(t, err)
	}
	if got := slices.Sorted(strings.FieldsSeq(c.Do(t, "cat /sql/copies"))); !slices.Equal(got, []string{"12:00,1", "13:00,3"}) {
		t.Errorf("Hadoop reads %q", got)
	}
	if got := c.names(t, "/sql/visits"); !slices.Contains(got, "dt=12%3A00/_SUCCESS") {
		t.Errorf("files: %q", got)
	}
}
