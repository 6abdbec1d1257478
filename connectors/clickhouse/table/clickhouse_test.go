package table_test

import (
	"testing"

	"github.com/weirstream/weir/connectors/clickhouse/internal/testserver"
	_ "github.com/weirstream/weir/connectors/clickhouse/table"
	"github.com/weirstream/weir/sql/storetest"
)

func with(url, table, more string) string {
	return " WITH ('connector' = 'clickhouse', 'url' = '" + url + "', 'table-name' = '" + table + "'" + more + ");"
}

func TestMistakes(t *testing.T) {
	for options, want := range map[string]string{
		with("tcp://db:9000", "t", "") + "INSERT INTO t VALUES (1)":                                 "http://HOST:8123",
		with("http://db", "t", ", 'sink.update-strategy' = 'discard'") + "INSERT INTO t VALUES (1)": "sink.update-strategy",
		with("http://db", "t", ", 'use-local' = 'true'") + "INSERT INTO t VALUES (1)":               "use-local",
		with("http://db", "t", "") + "INSERT OVERWRITE t VALUES (1)":                                "OVERWRITE",
	} {
		storetest.Fails(t, storetest.Plan("CREATE TABLE t (a INT)"+options), want)
	}
}

func TestCurrentEngine(t *testing.T) {
	c := testserver.Current(t)
	testChanges(t, c, "ReplacingMergeTree(v, is_deleted)")
	c.Query(t, `CREATE TABLE typed (a Decimal(20, 3), b DateTime64(3, 'Asia/Tokyo'), c DateTime('UTC'), d Date, e String,
		f Map(String, Array(Int8)), g Tuple(Int8, Nullable(String)), h UInt8, i String DEFAULT 'kept')
		ENGINE = MergeTree ORDER BY tuple() SETTINGS non_replicated_deduplication_window = 10`)
	storetest.Must(t, storetest.Run(t, `CREATE TABLE t (a DECIMAL(5, 2), b TIMESTAMP(3), c TIMESTAMP_LTZ(3), d DATE, e TIME,
		f MAP<STRING, ARRAY<INT>>, g ROW<x INT, y STRING>, h BOOLEAN, i STRING)`+
		with(c.URL, "typed", ", 'sink.delivery-guarantee' = 'exactly-once'")+`
		INSERT INTO t (a, b, c, d, e, f, g, h) VALUES (-1.25, TIMESTAMP '2024-01-02 03:04:05.678', TO_TIMESTAMP_LTZ(60000, 3), DATE '2024-02-29',
			TIME '10:00:00', MAP['k', ARRAY[1, 2]], ROW(1, CAST(NULL AS STRING)), TRUE)`))
	storetest.Equal(t, c.Query(t, "SELECT * FROM typed"),
		"-1.25\t2024-01-02 03:04:05.678\t1970-01-01 00:01:00\t2024-02-29\t10:00:00\t{'k':[1,2]}\t(1,NULL)\t1\tkept")
}

func TestOldServer(t *testing.T) { testChanges(t, testserver.Old(t), "ReplacingMergeTree(v)") }

func testChanges(t *testing.T, c testserver.ClickHouse, engine string) {
	for more, want := range map[string][]string{"": {"b\t2"}, ", 'sink.ignore-delete' = 'true'": {"a\t2", "b\t2"}} {
		c.Query(t, "DROP TABLE IF EXISTS counts")
		c.Query(t, "CREATE TABLE counts (word String, n UInt32, v UInt64, is_deleted UInt8) ENGINE = "+engine+" ORDER BY word")
		storetest.Must(t, storetest.Run(t, "CREATE TABLE t (word STRING, n BIGINT, PRIMARY KEY (word) NOT ENFORCED)"+with(c.URL, "counts", more)+`
			INSERT INTO t SELECT w, COUNT(*) FROM (VALUES ('a'), ('b'), ('a'), ('b'), ('a')) AS v(w) GROUP BY w HAVING COUNT(*) < 3`))
		storetest.Equal(t, c.Query(t, "SELECT word, n FROM counts FINAL WHERE is_deleted = 0 ORDER BY word"), want...)
	}
}
