package mongodb_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/mongodb/internal/testserver"
	_ "github.com/weirstream/weir/connectors/mongodb/table"
	"github.com/weirstream/weir/internal/testing/servertest"
	st "github.com/weirstream/weir/sql/storetest"
)

func (s server) table(name, columns, collection string, options ...string) string {
	return fmt.Sprintf(`CREATE TABLE %s (%s) WITH (%s);`, name, columns, strings.Join(append(options, `'connector' = 'mongodb'`,
		`'uri' = 'mongodb://`+s.Address+`'`, `'database' = 'shop'`, `'collection' = '`+collection+`'`), ", "))
}

func (s server) cdc(columns, options string) string {
	return `CREATE TABLE t (` + columns + `, PRIMARY KEY (_id) NOT ENFORCED)
		WITH ('connector' = 'mongodb-cdc', 'hosts' = '` + s.Address + `', ` + options + `);`
}

func TestSQLRefusals(t *testing.T) {
	s := server{Mongo: &testserver.Mongo{Server: &servertest.Server{Address: "127.0.0.1:1"}}}
	const insert = "INSERT INTO t SELECT * FROM t"
	const read = "CREATE TABLE b WITH ('connector' = 'blackhole') AS SELECT * FROM t"
	for script, want := range map[string]string{
		s.table("t", "_id STRING, a INT", "c") + insert:                                        "must be the whole primary key",
		s.table("t", "m MAP<INT, INT>", "c") + insert:                                          "must be strings",
		s.table("t", "x TIME", "c") + insert:                                                   "no type for TIME",
		s.table("t", "`a.b` INT", "c") + insert:                                                "for a path",
		s.table("t", "a INT", "c", "'sink.delivery-guarantee' = 'exactly-once'") + insert:      "takes at-least-once, none",
		s.cdc("_id INT", "'scan.startup.mode' = 'timestamp'") + read:                           "'scan.startup.timestamp-millis' is missing",
		s.cdc("_id INT", "'collection' = '('") + read:                                          "missing closing )",
		s.cdc("_id INT, m INT METADATA FROM 'x'", "'collection' = 'c'") + read:                 "no metadata 'x'",
		strings.Replace(s.cdc("_id INT, a INT", "'database' = 'd'"), "(_id)", "(a)", 1) + read: "PRIMARY KEY (_id)",
	} {
		st.Fails(t, st.Plan(script), want)
	}
}

// PyMongo writes extreme values, SQL reads and copies them, and PyMongo compares the copy.
func testSQLTypes(t *testing.T, s server) {
	s.Python(t, `db.types.insert_many([
	{"_id": ObjectId("ab" * 12), "b": True, "i": -2**31, "l": Int64(2**63 - 1), "d": float("-inf"), "m": Decimal128("-" + "9" * 30 + ".9999"),
	 "s": "é\0😀", "y": b"\0\xff", "ts": datetime(1, 1, 1), "tz": datetime(9999, 12, 31, 23, 59, 59, 999000), "day": datetime(1969, 12, 31),
	 "a": [[1, None], []], "p": {"a.b": "x", "": None}, "r": {"n": 1, "at": datetime(1969, 12, 31, 23, 59, 59, 999000)}},
	{"_id": 7, "b": None, "i": None, "l": None, "d": None, "m": None, "s": {"k": [Int64(1), uuid.UUID(int=1)], "q": 'a":,'}, "y": None,
	 "ts": None, "tz": None, "day": None, "a": None, "p": None, "r": None}])
db.loose.insert_one({"_id": 1, "i": 3.0, "l": Decimal128("4.00"), "d": 5, "m": 0.1, "tz": Timestamp(60, 1)})`)
	const columns = "_id STRING, b BOOLEAN, i INT, l BIGINT, d DOUBLE, m DECIMAL(34, 4), s STRING, y BYTES, ts TIMESTAMP(3), " +
		"tz TIMESTAMP_LTZ(3), `day` DATE, a ARRAY<ARRAY<INT>>, p MAP<STRING, STRING>, r ROW<n INT, `at` TIMESTAMP(3)>, " +
		"PRIMARY KEY (_id) NOT ENFORCED"
	tables := "SET 'table.local-time-zone' = 'UTC';" + s.table("t", columns, "types") + s.table("u", columns, "types2") +
		s.table("loose", columns, "loose")
	st.Equal(t, st.Select(t, tables, "_id;i;l;d;m;s;ts;tz;`day`;a;p;r", "t"),
		"abababababababababababab|-2147483648|9223372036854775807|-Infinity|-999999999999999999999999999999.9999|é\x00😀|"+
			"0001-01-01 00:00:00.000|9999-12-31 23:59:59.999|1969-12-31|[[1, NULL], []]|{a.b=x, =NULL}|(1, 1969-12-31 23:59:59.999)",
		`{"_value": {"$numberInt": "7"}}|NULL|NULL|NULL|NULL|{"_value": {"k": [{"$numberLong": "1"}, {"$binary": `+
			`{"base64": "AAAAAAAAAAAAAAAAAAAAAQ==", "subType": "04"}}], "q": "a\":,"}}|NULL|NULL|NULL|NULL|NULL|NULL`)
	st.Equal(t, st.Select(t, tables, "b;i;l;d;m;tz", "loose"), "NULL|3|4|5.0|0.1000|1970-01-01 00:01:00.000")
	st.Must(t, st.Run(t, tables+"INSERT INTO u SELECT * FROM t"))
	canonical := `for d in db.%s.find().sort("_id"):
	print(dumps(d, json_options=CANONICAL_JSON_OPTIONS.with_options(uuid_representation=4), sort_keys=True))`
	st.Equal(t, s.Python(t, fmt.Sprintf(canonical, "types2")), s.Python(t, fmt.Sprintf(canonical, "types"))...)

	for where, want := range map[string]string{
		"t WHERE _id = 'abababababababababababab' AND i < 0 AND b": "-2147483648", `t WHERE _id = '{"_value": {"$numberInt": "7"}}'`: "NULL",
		"loose WHERE i = 3 AND l >= 4 AND tz > TO_TIMESTAMP_LTZ(0, 3)": "3",
	} {
		st.Equal(t, st.Select(t, tables, "i", where), want)
	}
	st.Equal(t, st.Select(t, "SET 'table.local-time-zone' = 'Asia/Tokyo';"+s.table("t", "tz TIMESTAMP(3)", "loose"), "tz", "t"),
		"1970-01-01 09:01:00.000")
}

func testSQLMisfits(t *testing.T, s server) {
	s.Python(t, `db.misfits.insert_one({"_id": 1, "big": Int64(2**31), "half": 0.5, "huge": 2.0**63, "vast": 1e300, "text": "1",
	"nan": Decimal128("NaN"), "wide": Decimal128("1000"), "far": DatetimeMS(2**62), "old": datetime(1500, 1, 1), "list": [1, "x"]})
db.misfits.insert_one({"_id": 2})`)
	for _, column := range []string{"big INT", "half BIGINT", "huge BIGINT", "vast FLOAT", "text INT", "nan DECIMAL(5, 0)",
		"wide DECIMAL(5, 2)", "far TIMESTAMP(3)", "`old` TIMESTAMP_LTZ(9)", "list ARRAY<INT>", "text BOOLEAN", "missing INT NOT NULL"} {
		name := strings.Fields(column)[0]
		_, err := st.TrySelect(t, s.table("t", column, "misfits"), name, "t")
		st.Fails(t, err, "column "+strings.Trim(name, "`"))
	}
	dir := t.TempDir()
	st.Equal(t, st.Select(t, s.table("t", "_id INT, big INT", "misfits", "'scan.dead-letter.path' = '"+dir+"'"), "_id;big", "t"), "2|NULL")
	names, _ := filepath.Glob(filepath.Join(dir, "part-*"))
	if len(names) != 1 {
		t.Fatalf("dead letters: %v", names)
	}
	if letter, err := os.ReadFile(names[0]); !strings.Contains(string(letter), "2147483648") || !strings.Contains(string(letter), "vast") {
		t.Errorf("%s, %v", letter, err)
	}
	st.Fails(t, st.Run(t, s.table("t", "m DECIMAL(38, 0)", "misfits2")+"INSERT INTO t VALUES ("+strings.Repeat("9", 38)+")"),
		"34 significant digits")
}

func testSQLWrites(t *testing.T, s server) {
	s.Python(t, `db.counts.insert_one({"_id": 1, "note": "kept"})`) // an int32, where the table has a BIGINT
	const words = "(VALUES ('a', 1), ('b', 1), ('a', 1), ('c', 2), ('c', 2), ('c', 2)) AS v (w, g)"
	st.Must(t, st.Run(t, s.table("counts", "g BIGINT, n BIGINT, PRIMARY KEY (g) NOT ENFORCED", "counts")+
		s.table("rare", "w STRING, g INT, n BIGINT, PRIMARY KEY (w, g) NOT ENFORCED", "rare")+
		s.table("ids", "_id STRING, PRIMARY KEY (_id) NOT ENFORCED", "ids")+s.table("log", "w STRING", "log")+`
		INSERT INTO counts SELECT g, COUNT(*) FROM `+words+` GROUP BY g;
		INSERT INTO rare SELECT w, g, COUNT(*) FROM `+words+` GROUP BY w, g HAVING COUNT(*) < 3;
		INSERT INTO ids VALUES ('abababababababababababab'), ('ABABABABABABABABABABABAB'), ('{"_value": 1, "more": 2}');
		INSERT INTO log VALUES ('$x'), ('$x')`))
	st.Equal(t, s.dump(t, "counts"), `{"_id": 1, "note": "kept", "g": 1, "n": 3}`, `{"_id": 2, "g": 2, "n": 3}`)
	st.Equal(t, s.dump(t, "rare"),
		`{"_id": {"w": "a", "g": 1}, "g": 1, "n": 2, "w": "a"}`, `{"_id": {"w": "b", "g": 1}, "g": 1, "n": 1, "w": "b"}`)
	st.Equal(t, s.dump(t, "ids"),
		`{"_id": "ABABABABABABABABABABABAB"}`, `{"_id": "{\"_value\": 1, \"more\": 2}"}`, `{"_id": {"$oid": "abababababababababababab"}}`)
	st.Equal(t, s.Python(t, `for d in db.log.find(): print(d["w"])`), "$x", "$x")
}

func testSQLLookup(t *testing.T, s server) {
	s.Python(t, `db.people.insert_many([{"_id": ObjectId("ab" * 12), "team": 1, "name": "Ada"}, {"_id": "b", "team": 1.0, "name": "Bo"},
	{"_id": "c", "team": None, "name": "Cy"}, {"_id": "d", "team": Int64(2), "name": "Di"}])`)
	for _, cache := range []string{"NONE", "PARTIAL"} {
		tables := s.table("people", "_id STRING, team INT, name STRING", "people", "'lookup.cache' = '"+cache+"'") +
			`CREATE VIEW v AS SELECT *, PROCTIME() AS p FROM
			(VALUES ('abababababababababababab', 1), ('d', 2), ('d', 1), ('x', CAST(NULL AS INT))) AS v (id, team);`
		const join = "v LEFT JOIN people FOR SYSTEM_TIME AS OF v.p AS o ON "
		st.Equal(t, st.Select(t, tables, "name", join+"o._id = v.id"), "Ada", "Di", "Di", "NULL")
		st.Equal(t, st.Select(t, tables, "name", join+"o.team = v.team"), "Ada", "Ada", "Bo", "Bo", "Di", "NULL")
		st.Equal(t, st.Select(t, tables, "name", join+"o.team = v.team AND o._id = v.id"), "Ada", "Di", "NULL", "NULL")
	}
}

// A pattern must cover collections that appear later (apache/flink-cdc#1864), and a date may be read as STRING (#1267).
func testSQLChanges(t *testing.T, s server) {
	s.Python(t, `client.eu.orders_1.insert_many([{"_id": 1, "n": 1, "at": datetime(2025, 1, 2, 3, 4, 5)}, {"_id": 2, "n": 2}])
client.eu.orders_x.insert_one({"_id": 1, "n": 100})`)
	tables := "SET 'table.local-time-zone' = 'UTC';" + s.cdc("_id STRING, n INT NOT NULL, `at` STRING, "+
		"db STRING METADATA FROM 'database_name' VIRTUAL, op TIMESTAMP_LTZ(3) METADATA FROM 'op_ts' VIRTUAL",
		`'database' = 'eu|us', 'collection' = '\w+\.orders_\d+', 'heartbeat.interval.ms' = '1000'`)
	rows, sum := st.Follow(t, tables, "db;_id;n;`at`;YEAR(op) > 1970", "t"), st.Follow(t, tables, "SUM(n)", "t")
	rows.Becomes("eu|1|1|2025-01-02T03:04:05Z|FALSE", "eu|2|2|NULL|FALSE")
	s.Python(t, `client.us.orders_2.insert_one({"_id": 1, "n": 10})
client.asia.orders_2.insert_one({"_id": 1, "n": 1000})
client.eu.orders_x.drop()
client.eu.orders_1.update_one({"_id": 1}, {"$set": {"n": 5}, "$unset": {"at": 1}})
client.eu.orders_1.delete_one({"_id": 2})`)
	rows.Becomes("eu|1|5|NULL|TRUE", "us|1|10|NULL|TRUE")
	sum.Becomes("15")
}

// Upserts need the shard key (FLINK-35616), and a chunk migration is no change (yougov/mongo-connector#80).
func TestRealSharded(t *testing.T) {
	s := server{Mongo: testserver.MongoSharded(t)}
	s.Python(t, `client.admin.command("enableSharding", "shop", primaryShard="config")
client.admin.command("shardCollection", "shop.c", key={"region": 1})
client.admin.command("split", "shop.c", middle={"region": 1})
db.c.insert_many({"_id": i, "region": i % 2, "v": "old"} for i in range(4))`)
	const columns = "_id INT, region INT, v STRING"
	changes := st.Follow(t, s.cdc(columns, `'database' = 'shop', 'collection' = 'c'`), "_id;v", "t")
	s.Python(t, `client.admin.command("moveChunk", "shop.c", find={"region": 1}, to="second")`)
	table := s.table("t", columns+", PRIMARY KEY (_id) NOT ENFORCED", "c", "'scan.partition.record-size' = '2'")
	st.Must(t, st.Run(t, strings.Replace(table, ") WITH", ") PARTITIONED BY (region) WITH", 1)+
		"INSERT INTO t VALUES (0, 0, 'new'), (1, 1, 'new'), (5, 1, 'new')"))
	s.Python(t, `db.c.delete_one({"_id": 3})`)
	want := []string{"0|new", "1|new", "2|old", "5|new"}
	changes.Becomes(want...)
	st.Equal(t, st.Select(t, table, "_id;v", "t"), want...)
}
