package redis_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	_ "github.com/weirstream/weir/connectors/redis/table"
	st "github.com/weirstream/weir/sql/storetest"
)

func table(address, name, columns string, options ...string) string {
	return fmt.Sprintf(`CREATE TABLE %s (%s) WITH (%s);`, name, columns,
		strings.Join(append(options, `'connector' = 'redis'`, `'uri' = 'redis://`+address+`'`), ", "))
}

const (
	keyed   = ", PRIMARY KEY (k) NOT ENFORCED"
	bounded = "'scan.bounded.mode' = 'latest-offset'"
	join    = "v LEFT JOIN t FOR SYSTEM_TIME AS OF v.p ON "
)

func view(values, columns string) string {
	return "CREATE VIEW v AS SELECT *, PROCTIME() AS p FROM (VALUES " + values + ") AS v (" + columns + ");"
}

func TestSQLRefusals(t *testing.T) {
	const nowhere, copied = "127.0.0.1:1", "INSERT INTO t SELECT * FROM t"
	for script, want := range map[string]string{
		table(nowhere, "t", "k INT") + copied:                                    "declare PRIMARY KEY",
		table(nowhere, "t", "k INT"+keyed) + copied:                              "are not scanned",
		table(nowhere, "t", "k DOUBLE"+keyed) + copied:                           "floating-point",
		table(nowhere, "t", "k INT, a ARRAY<INT>"+keyed) + copied:                "set a 'format'",
		table(nowhere, "t", "k INT"+keyed, "'format' = 'canal-json'") + copied:   "not for the values of keys",
		table(nowhere, "t", "k INT"+keyed, "'redis-mode' = 'sentinel'") + copied: "'master.name' is missing",
		table(nowhere, "t", "k INT", "'stream' = 'a;b'") + copied:                "writes to one",
		table("me:hunter2@host:port", "t", "k INT"+keyed) + copied:               "'uri' must be",

		table(nowhere, "t", "k INT, a INT"+keyed) + view("(1)", "n") + "INSERT INTO t SELECT n, k FROM " + join + "t.a = v.n": "condition for k",
	} {
		err := st.Plan(script)
		if st.Fails(t, err, want); strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%v shows the password", err)
		}
	}
}

// A NULL has crashed sinks (apache/pulsar#11192), and must not leave the field's old value behind.
func testSQLHashes(t *testing.T, s server) {
	s.Python(t, `r.hset("h:2", mapping={"s": "old", "extra": "kept"})`)
	tables := "SET 'table.local-time-zone' = 'Asia/Tokyo';" + table(s.Address, "t", "k INT, b BOOLEAN, l BIGINT, f FLOAT, d DOUBLE, "+
		"m DECIMAL(38, 2), s STRING, y BYTES, dt DATE, tm TIME(3), ts TIMESTAMP(9), tz TIMESTAMP_LTZ(3)"+keyed, "'key-prefix' = 'h:'")
	wide := strings.Repeat("9", 36) + ".99"
	st.Must(t, st.Run(t, tables+`INSERT INTO t VALUES (1, TRUE, -9223372036854775807 - 1, CAST(0.1 AS FLOAT), CAST('-Infinity' AS DOUBLE),
		`+wide+`, '', x'0041', DATE '0001-01-01', TIME '23:59:59.999',
		TIMESTAMP '1969-12-31 23:59:59.999999999', TO_TIMESTAMP_LTZ(1, 3));
		INSERT INTO t (k, l) VALUES (2, 7)`))
	st.Equal(t, s.Python(t, `for k in "h:1", "h:2": print(*(f"{f}={v}" for f, v in sorted(r.hgetall(k).items())))`),
		"b=true d=-Infinity dt=0001-01-01 f=0.1 k=1 l=-9223372036854775808 m="+wide+" s= tm=23:59:59.999 "+
			"ts=1969-12-31 23:59:59.999999999 tz=1970-01-01T00:00:00.001Z y=\x00A", "extra=kept k=2 l=7")
	st.Equal(t, st.Select(t, tables+view("(1), (2), (3), (CAST(NULL AS INT))", "n"), "k;b;l;f;d;m;s;dt;ts;tz", join+"t.k = v.n"),
		"1|TRUE|-9223372036854775808|0.1|-Infinity|"+wide+"||0001-01-01|1969-12-31 23:59:59.999999999|1970-01-01 09:00:00.001",
		"2|NULL|7"+strings.Repeat("|NULL", 7), "NULL"+strings.Repeat("|NULL", 9), "NULL"+strings.Repeat("|NULL", 9))
	st.Equal(t, st.Select(t, tables+view("(2, 7), (2, 8)", "n, x"), "x;k", join+"t.k = v.n AND t.l = v.x"), "7|2", "8|NULL")
}

func testSQLStrings(t *testing.T, s server) {
	const words = `(VALUES ('a:b', 'c'), ('a', 'b:c'), ('a', 'b:c'), ('x', 'y'), ('x', 'y'), ('x', 'y')) AS w (a, b)`
	for name, want := range map[string][]string{
		"json": {`a:b:c {"n":2}`, `a\:b:c {"n":1}`}, "csv": {`a:b:c 2`, `a\:b:c 1`}, "avro": {"a:b:c \x02\x04", `a\:b:c ` + "\x02\x02"},
	} {
		tables := table(s.Address, "t", "a STRING, b STRING, n BIGINT, PRIMARY KEY (a, b) NOT ENFORCED", "'format' = '"+name+"'",
			"'key-prefix' = '"+name+"/'", "'value.fields-include' = 'EXCEPT_KEY'", "'lookup.cache' = 'PARTIAL'")
		st.Must(t, st.Run(t, tables+"INSERT INTO t SELECT a, b, COUNT(*) FROM "+words+" GROUP BY a, b HAVING COUNT(*) < 3"))
		st.Equal(t, s.Python(t, `for k in sorted(r.keys("`+name+`/*")): print(k.split("/")[1], r.get(k))`), want...)
		st.Equal(t, st.Select(t, tables+view("('a:b', 'c'), ('a', 'b:c'), ('x', 'y')", "x, y"), "a;n", join+"t.b = v.y AND t.a = v.x"),
			"NULL|NULL", "a:b|1", "a|2")
	}
	s.Python(t, `r.set("raw/gone", "old")`)
	tables := table(s.Address, "t", "k STRING, s STRING"+keyed, "'format' = 'raw'", "'key-prefix' = 'raw/'",
		"'value.fields-include' = 'EXCEPT_KEY'", "'sink.ttl' = '1 h'")
	st.Must(t, st.Run(t, tables+"INSERT INTO t VALUES ('gone', CAST(NULL AS STRING)), ('empty', '')"))
	st.Equal(t, s.Python(t, `for k in r.keys("raw/*"): print(k, r.ttl(k) > 0)`), "raw/empty True")
	st.Equal(t, st.Select(t, tables+view("('gone'), ('empty')", "x"), "x;s", join+"t.k = v.x"), "empty|", "gone|NULL")
}

func testSQLStreams(t *testing.T, s server) {
	tables := table(s.Address, "f", "n INT, s STRING, id STRING METADATA VIRTUAL", "'stream' = 'fields'", bounded) +
		table(s.Address, "j", "a ARRAY<INT>, name STRING METADATA FROM 'stream' VIRTUAL", "'stream' = 'json'", "'format' = 'json'", bounded) +
		table(s.Address, "c", "n BIGINT", "'stream' = 'changes'", "'format' = 'debezium-json'", "'stream.field' = 'body'", bounded)
	st.Must(t, st.Run(t, tables+`INSERT INTO f VALUES (1, 'a'), (2, CAST(NULL AS STRING)), (CAST(NULL AS INT), CAST(NULL AS STRING));
		INSERT INTO j VALUES (ARRAY[1, 2]); INSERT INTO c SELECT COUNT(*) FROM (VALUES (1), (2), (3))`))
	st.Equal(t, s.Python(t, `print(*sorted(str(e) for k in ("fields", "json") for _, e in r.xrange(k)))`),
		`{'': ''} {'n': '1', 's': 'a'} {'n': '2'} {'value': '{"a":[1,2]}'}`)
	st.Equal(t, st.Select(t, tables, "n;s;id LIKE '1%-%'", "f"), "1|a|TRUE", "2|NULL|TRUE", "NULL|NULL|TRUE")
	st.Equal(t, st.Select(t, tables, "a;name", "j"), "[1, 2]|json")
	st.Equal(t, st.Select(t, tables, "n", "c"), "3")

	s.add(t, "one", 0, 2)
	live := st.Follow(t, "SET 'table.local-time-zone' = 'UTC';"+
		table(s.Address, "t", "`value` INT, ts TIMESTAMP_LTZ(3) METADATA FROM 'timestamp'",
			"'stream' = 'one;two'", "'scan.startup.mode' = 'specific-offset'", "'scan.startup.specific-offset' = '2-0'"),
		"`value`;ts", "t")
	s.add(t, "two", 5, 6)
	live.Becomes("1|1970-01-01 00:00:00.002", "5|1970-01-01 00:00:00.006")
}

func testSQLMisfits(t *testing.T, s server) {
	s.Python(t, `e = {"big": 2**31, "half": 0.5, "empty": "", "vast": "1e300", "wide": 1000, "feb": "2025-02-30",
	"local": "2025-01-01 10:00:00", "early": "1500-01-01 00:00:00"}
r.xadd("misfits", e); r.xadd("misfits", {"big": 1}); r.hset("misfit:1", mapping=e)`)
	for _, column := range []string{"big INT", "half BIGINT", "`empty` INT", "vast FLOAT", "wide DECIMAL(5, 2)", "feb DATE",
		"`local` TIMESTAMP_LTZ(3)", "early TIMESTAMP(9)", "half BOOLEAN", "missing INT NOT NULL"} {
		name := strings.Fields(column)[0]
		_, err := st.TrySelect(t, table(s.Address, "t", column, "'stream' = 'misfits'", bounded), name, "t")
		st.Fails(t, err, "column "+strings.Trim(name, "`"))
		_, err = st.TrySelect(t, table(s.Address, "t", "k INT, "+column+keyed, "'key-prefix' = 'misfit:'")+view("(1)", "n"),
			name, join+"t.k = v.n")
		st.Fails(t, err, `"misfit:1": column `+strings.Trim(name, "`"))
	}
	dir := t.TempDir()
	lenient := table(s.Address, "t", "big INT", "'stream' = 'misfits'", bounded, "'scan.dead-letter.path' = '"+dir+"'")
	st.Equal(t, st.Select(t, lenient, "big", "t"), "1")
	names, _ := filepath.Glob(filepath.Join(dir, "part-*"))
	if len(names) != 1 {
		t.Fatalf("dead letters: %v", names)
	}
	if letter, err := os.ReadFile(names[0]); !strings.Contains(string(letter), "2025-02-30") {
		t.Errorf("%s, %v", letter, err)
	}
}
