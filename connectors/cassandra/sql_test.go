package cassandra_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	_ "github.com/weirstream/weir/connectors/cassandra/table"
	st "github.com/weirstream/weir/sql/storetest"
)

func table(address, name, columns, cql string, options ...string) string {
	return fmt.Sprintf(`CREATE TABLE %s (%s) WITH (%s);`, name, columns, strings.Join(append(options, `'connector' = 'cassandra'`,
		`'hosts' = '`+address+`'`, `'username' = 'cassandra', 'password' = 'cassandra', 'keyspace' = 'shop'`, `'table' = '`+cql+`'`), ", "))
}

const keyed = ", PRIMARY KEY (k) NOT ENFORCED"

func TestSQLRefusals(t *testing.T) {
	const nowhere, copied = "127.0.0.1:1", "INSERT INTO t SELECT * FROM t"
	for script, want := range map[string]string{
		table(nowhere, "t", "k INT", "c", "'consistency' = 'SERIAL'") + copied:        "takes ONE",
		table(nowhere, "t", "k INT", "c", "'scan.partition.num' = '999999'") + copied: "number of splits",
		table(nowhere, "t", "k INT", "c", "'sink.ttl' = '1500 ms'") + copied:          "whole seconds",
		table(nowhere, "t", "k INT, m INT METADATA", "c") + copied:                    "has no metadata",
		table("cassandra://host", "t", "k INT", "c") + copied:                         "HOST:PORT",
	} {
		st.Fails(t, st.Plan(script), want)
	}
}

// CQL writes extreme values, SQL reads and copies them, and the server compares the copy. Connectors have failed on a
// NULL timestamp (apache/seatunnel#11068) and on timestamps in collections (datastax/cdc-apache-cassandra#195).
func testSQLTypes(t *testing.T, s server) {
	const cql = `(k int PRIMARY KEY, b boolean, t tinyint, l bigint, f float, d double, m decimal, n varint, s text, y blob, u uuid, ip inet,
		dt date, tm time, ts timestamp, a list<timestamp>, z set<text>, p map<int, frozen<list<varint>>>, r frozen<place>, x vector<float, 2>)`
	wide, id := "-"+strings.Repeat("9", 36)+".99", "ffffffff-0000-4000-8000-000000000001"
	s.CQL(t, "CREATE TYPE place (city text)", "CREATE TABLE types "+cql, "CREATE TABLE types2 "+cql,
		`INSERT INTO types (k, b, t, l, f, d, m, n, s, y, u, ip, dt, tm, ts, a, z, p, r, x) VALUES (1, true, -128, 9223372036854775807, 0.1,
		-Infinity, `+wide+`, -9223372036854775809, '', 0x00ff, `+id+`, '::1', '0001-01-01', '23:59:59.999', -1, [0, 253402300799999],
		{'b', '', 'é'}, {1: [127, 128, -128, -129, 0], 2: []}, {city: 'Oslo'}, [1.5, -2])`, "INSERT INTO types (k) VALUES (2)",
		"ALTER TYPE place ADD zip int", "CREATE TABLE others (k int PRIMARY KEY, pair tuple<int, text>, e int, span duration)",
		"INSERT INTO others (k, pair, e, span) VALUES (1, (7, null), blobAsInt(0x), 1d)", "INSERT INTO others (k) VALUES (2)",
		"CREATE TABLE hits (k int PRIMARY KEY, n counter)", "UPDATE hits SET n = n + 5 WHERE k = 1")
	const columns = "k INT, b BOOLEAN, t TINYINT, l BIGINT, f FLOAT, d DOUBLE, m DECIMAL(38, 2), n DECIMAL(38, 0), s STRING, y BYTES, " +
		"u STRING, ip STRING, dt DATE, tm TIME(3), ts TIMESTAMP(3), a ARRAY<TIMESTAMP_LTZ(3)>, z ARRAY<STRING>, p MAP<INT, ARRAY<BIGINT>>, " +
		"r ROW<zip INT, City STRING>, x ARRAY<FLOAT>" + keyed
	tables := "SET 'table.local-time-zone' = 'UTC';" + table(s.Address, "t", columns, "types") + table(s.Address, "u", columns, "types2") +
		table(s.Address, "o", "pair ROW<a INT, b STRING>, e INT", "others") + table(s.Address, "h", "n BIGINT", "hits")
	st.Equal(t, st.Select(t, tables, "k;b;t;l;f;d;m;n;s;u;ip;dt;ts;a;z;p;r;x", "t"),
		"1|TRUE|-128|9223372036854775807|0.1|-Infinity|"+wide+"|-9223372036854775809||"+id+"|::1|0001-01-01|1969-12-31 23:59:59.999|"+
			"[1970-01-01 00:00:00.000, 9999-12-31 23:59:59.999]|[, b, é]|{1=[127, 128, -128, -129, 0], 2=[]}|(NULL, Oslo)|[1.5, -2.0]",
		"2"+strings.Repeat("|NULL", 17))
	st.Must(t, st.Run(t, tables+"INSERT INTO u SELECT * FROM t"))
	st.Equal(t, s.CQL(t, "SELECT JSON * FROM types2"), s.CQL(t, "SELECT JSON * FROM types")...)
	st.Equal(t, st.Select(t, tables, "pair;e", "o"), "(7, NULL)|NULL", "NULL|NULL")
	st.Equal(t, st.Select(t, tables, "n", "h"), "5")
	st.Equal(t, st.Select(t, tables, "COUNT(*)", "t"), "2")
	_, err := st.TrySelect(t, table(s.Address, "t", "span STRING", "others"), "span", "t")
	st.Fails(t, err, "declare it as BYTES")
}

func testSQLMisfits(t *testing.T, s server) {
	s.CQL(t, `CREATE TABLE misfits (k int PRIMARY KEY, big bigint, half decimal, vast decimal, huge varint, far timestamp, early timestamp,
		missing int, small tinyint, u uuid, a list<int>)`, `INSERT INTO misfits (k, big, half, vast, huge, far, early)
		VALUES (1, 2147483648, 0.5, blobAsDecimal(0x88ca6c0001), 9223372036854775808, 9223372036854775807, '1500-01-01')`, // 1e2000000000
		"INSERT INTO misfits (k) VALUES (2)")
	for _, column := range []string{"big INT", "half BIGINT", "vast DECIMAL(38, 0)", "huge BIGINT", "far TIMESTAMP_LTZ(3)",
		"early TIMESTAMP(9)", "missing INT NOT NULL"} {
		name := strings.Fields(column)[0]
		_, err := st.TrySelect(t, table(s.Address, "t", column, "misfits", "'scan.partition.num' = '1'"), name, "t")
		st.Fails(t, err, "column "+name)
	}
	// A wrong declaration is no bad row.
	_, err := st.TrySelect(t, table(s.Address, "t", "big STRING", "misfits", "'scan.on-error' = 'skip'"), "big", "t")
	st.Fails(t, err, "declare it as BIGINT")

	dir := t.TempDir()
	st.Equal(t, st.Select(t, table(s.Address, "t", "k INT, big INT, huge DECIMAL(38, 0)", "misfits", "'scan.dead-letter.path' = '"+dir+"'"),
		"k;big", "t"), "2|NULL")
	names, _ := filepath.Glob(filepath.Join(dir, "part-*"))
	if len(names) != 1 {
		t.Fatalf("dead letters: %v", names)
	}
	if letter, err := os.ReadFile(names[0]); !strings.Contains(string(letter), "9223372036854775808") {
		t.Errorf("%s, %v", letter, err)
	}
	for column, value := range map[string]string{"small INT": "128", "u STRING": "'no uuid'", "a ARRAY<INT>": "ARRAY[1, CAST(NULL AS INT)]",
		"huge DECIMAL(5, 1)": "1.5"} {
		st.Fails(t, st.Run(t, table(s.Address, "t", "k INT, "+column, "misfits")+"INSERT INTO t VALUES (3, "+value+")"),
			"column "+strings.Fields(column)[0])
	}
}

// A delete must match a key with milliseconds (TablePlus/TablePlus#799), and must not remove the whole partition.
func testSQLWrites(t *testing.T, s server) {
	s.CQL(t, "CREATE TABLE counts (k text, ts timestamp, n bigint, note text, PRIMARY KEY (k, ts))",
		"INSERT INTO counts (k, ts, note) VALUES ('a', 1001, 'old')")
	const insert = `INSERT INTO t SELECT k, TO_TIMESTAMP_LTZ(ms, 3), COUNT(*), CAST(NULL AS STRING) FROM
		(VALUES ('a', 1001), ('a', 1002), ('a', 1001), ('a', 1002), ('a', 1002)) AS v (k, ms) GROUP BY k, ms HAVING COUNT(*) < 3`
	const columns, shown = "k STRING, ts TIMESTAMP_LTZ(3), n BIGINT, note STRING", "SELECT k, toUnixTimestamp(ts), n, note FROM counts"
	const key = ", PRIMARY KEY (ts, k) NOT ENFORCED"
	st.Must(t, st.Run(t, table(s.Address, "t", columns+key, "counts", "'sink.ignore-nulls' = 'true'")+insert))
	st.Equal(t, s.CQL(t, shown), "a|1001|2|old")
	st.Must(t, st.Run(t, table(s.Address, "t", columns+key, "counts")+insert))
	st.Equal(t, s.CQL(t, shown), "a|1001|2|None")
	st.Fails(t, st.Run(t, table(s.Address, "t", columns+keyed, "counts")+insert), "its primary key is (k, ts)")
}

func testSQLLookup(t *testing.T, s server) {
	const id = "00000000-0000-4000-8000-00000000000a"
	s.CQL(t, "CREATE TABLE people (team uuid, n tinyint, name text, PRIMARY KEY (team, n))",
		"INSERT INTO people (team, n, name) VALUES ("+id+", 1, 'Ada')", "INSERT INTO people (team, n, name) VALUES ("+id+", 2, 'Bo')")
	tables := table(s.Address, "t", "team STRING, n INT, name STRING", "people", "'lookup.cache' = 'PARTIAL'") +
		`CREATE VIEW v AS SELECT *, PROCTIME() AS p FROM
		(VALUES ('` + id + `', 1, 'Bo'), ('` + id + `', 257, 'Ada'), ('x', 1, 'Ada')) AS v (a, b, c);`
	const join = "v LEFT JOIN t FOR SYSTEM_TIME AS OF v.p ON "
	st.Equal(t, st.Select(t, tables, "name", join+"t.team = v.a"), "Ada", "Ada", "Bo", "Bo", "NULL")
	st.Equal(t, st.Select(t, tables, "name", join+"t.n = v.b AND t.team = v.a"), "Ada", "NULL", "NULL")
	st.Equal(t, st.Select(t, tables, "n", join+"t.team = v.a AND t.name = v.c"), "1", "2", "NULL")
	_, err := st.TrySelect(t, tables, "name", join+"t.n = v.b")
	st.Fails(t, err, "add a condition for team")
}
