package pipeline

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/testing/servertest"
	st "github.com/weirstream/weir/sql/storetest"
	"github.com/weirstream/weir/sql/types"
)

func sourceFile(kind string, lines ...string) string {
	first := "hostname: 127.0.0.1\n  username: root"
	if kind == "mongodb" {
		first = "hosts: 127.0.0.1:1, 127.0.0.1:2"
	}
	return fmt.Sprintf("sink: {type: values}\nsource:\n  type: %s\n  %s\n  %s\n", kind, first, strings.Join(lines, "\n  "))
}

const shopTables = `tables: shop.\.*`

func TestMySQLKeys(t *testing.T) {
	file := sourceFile("mysql", `tables: adb.\.*, bdb.user_table_[0-9]+, (app|web).order_\.*`, `tables.exclude: adb.tmp`, "password: a@b",
		"server-id: 5401-5404", "server-time-zone: UTC", "jdbc.properties.useSSL: true", "jdbc.properties.rewriteBatchedStatements: true",
		"debezium.snapshot.locking.mode: none", "scan.newly-added-table.enabled: true", "include-comments.enabled: false")
	d := define(t, file)
	if want := "mysql://root:a%40b@127.0.0.1:3306/?timeout=30s&tls=preferred"; d.capture.Server.URL != want {
		t.Errorf("got %s, want %s", d.capture.Server.URL, want)
	}
	for name, want := range map[string]bool{"adb.x": true, "adb.tmp": false, "bdb.user_table_1": true, "web.order_": true, "bdb.x": false} {
		if db, table, _ := strings.Cut(name, "."); d.capture.Filter(database.TableName{Schema: db, Name: table}) != want {
			t.Errorf("%s is selected: %v", name, !want)
		}
	}
	p, err := Parse("p.yaml", file)
	if st.Must(t, err); len(p.Ignored()) != 5 {
		t.Errorf("ignored are %q", p.Ignored())
	}
	const mode, offset = "scan.startup.mode: ", "\n  scan.startup.specific-offset."
	for lines, want := range map[string]database.BinlogStart{
		mode + "latest-offset": {}, "debezium.snapshot.mode: schema_only": {}, mode + "earliest-offset": {Time: time.Unix(0, 0)},
		mode + "timestamp\n  scan.startup.timestamp-millis: 1500":             {Time: time.UnixMilli(1500)},
		mode + "specific-offset" + offset + "file: log.3" + offset + "pos: 4": {File: "log.3", Offset: 4},
		mode + "specific-offset" + offset + "gtid-set: 0-1-7":                 {GTIDs: "0-1-7"},
	} {
		if c := define(t, sourceFile("mysql", shopTables, lines)).capture; c.Start != want || !c.SkipSnapshot {
			t.Errorf("%s: starts at %v, without a snapshot: %v", lines, c.Start, c.SkipSnapshot)
		}
	}
}

func TestMistakesOfSources(t *testing.T) {
	for file, want := range map[string]string{
		sourceFile("mysql", "tables: a.b.c"):                                     "must be database.table",
		sourceFile("mysql", shopTables, "scan.startup.mode: timestamp"):          "'scan.startup.timestamp-millis' is missing",
		sourceFile("mysql", shopTables, "scan.startup.mode: specific-offset"):    "line 7: source: specific-offset needs",
		sourceFile("mysql", shopTables, "debezium.column.exclude.list: a"):       "may change what is copied",
		sourceFile("mysql", shopTables, "jdbc.properties.sslMode: verify"):       "verify_identity",
		sourceFile("mysql", shopTables, "jdbc.properties.trustCertificate: a"):   "may secure",
		sourceFile("mysql", shopTables, "treat-as-string.types: int"):            "takes time, date",
		sourceFile("mongodb", shopTables, "scan.startup.mode: earliest-offset"):  "takes initial, latest-offset, snapshot, timestamp",
		sourceFile("mongodb", shopTables, "connection.options: a", "hostname: "): "there is no key 'hostname'",
	} {
		_, err := Parse("p.yaml", file)
		st.Fails(t, err, want)
	}
}

func TestMongoDBKeys(t *testing.T) {
	for tables, want := range map[string]string{`shop.a, shop.b\.*`: "shop", "shop.a, bank.a": "", `shop\.*.a`: ""} {
		d := define(t, sourceFile("mongodb", "tables: "+tables, "connection.options: replicaSet=a"))
		c := d.system.(documents).with(d.capture)
		if c.Database != want || c.Server.URI != "mongodb://127.0.0.1:1,127.0.0.1:2/?replicaSet=a" || c.Check() != nil {
			t.Errorf("%s: %q at %s, %v", tables, c.Database, c.Server.URI, c.Check())
		}
	}
}

// mysqlValues has a column, a literal, the type that it is mapped to, and the value or a part of the error.
var mysqlValues = [][4]string{
	{"BOOL", "1", "BOOLEAN", "true"}, {"TINYINT(1)", "2", "BOOLEAN", booleansKey}, {"BIT", "0", "BOOLEAN", "false"},
	{"TINYINT", "-1", "TINYINT", "-1"},                                           // Flink CDC wrote 65535 to Iceberg
	{"INT UNSIGNED ZEROFILL", "8", "BIGINT", "8"},                                // it refused the type
	{"BIGINT UNSIGNED", "~0", "DECIMAL(20, 0)", "18446744073709551615"},          // it had bytes
	{"BIT(17)", "65537", "BINARY(3)", "\x01\x00\x01"},                            // it had another length
	{"DATETIME", "'0002-11-30 08:05:43'", "TIMESTAMP(0)", "0002-11-30 08:05:43"}, // it had the year 2002
	{"ENUM('a', 'b) unsigned')", "2", "STRING", "b) unsigned"},                   // PeerDB had the number in changes
	{"TINYINT(1) UNSIGNED", "200", "SMALLINT", "200"}, {"MEDIUMINT UNSIGNED", "16000000", "INT", "16000000"}, {"YEAR", "0", "INT", "0"},
	{"DECIMAL(6, 2) ZEROFILL", "1.5", "DECIMAL(6, 2)", "1.50"}, {"DECIMAL(65, 1)", "1e40", "STRING", "1" + strings.Repeat("0", 40) + ".0"},
	{"FLOAT", "0.5", "FLOAT", "0.5"}, {"FLOAT(7, 2)", "1.1", "DOUBLE", "1.1"}, {"DOUBLE UNSIGNED", "1e300", "DOUBLE", "1e+300"},
	{"DATE", "'0000-00-00'", "DATE", "<nil>"}, {"DATE", "'2020-02-00'", "DATE", asTextKey}, {"TIME", "'-838:59:59'", "TIME(0)", asTextKey},
	{"TIME", "'25:00:00'", "TIME(0)", asTextKey}, {"TIME(6)", "'01:02:03.000004'", "TIME(6)", "01:02:03.000004"},
	{"TIMESTAMP(3) NULL", "FROM_UNIXTIME(1.5)", "TIMESTAMP_LTZ(3)", "1970-01-01 00:00:01.500"},
	{"CHAR(3)", "'a'", "CHAR(3)", "a"}, {"VARCHAR(3)", "'a '", "VARCHAR(3)", "a "}, {"BINARY(2)", "'1'", "BINARY(2)", "1\x00"},
	{"VARBINARY(4)", "'12'", "VARBINARY(4)", "12"}, {"LONGBLOB", "''", "BYTES", ""}, {"SET('a', 'b')", "3", "STRING", "a,b"},
	{"JSON", `'{"a": [1, null]}'`, "STRING", `{"a": [1, null]}`},
	{"POINT", "POINT(1, 1.5)", "STRING", `{"coordinates":[1,1.5],"type":"Point","srid":0}`},
	{"GEOMETRY", "ST_GeomFromText('MULTIPOLYGON(((0 0, 1 0, 1 1, 0 0)))')", "STRING",
		`{"coordinates":[[[[0,0],[1,0],[1,1],[0,0]]]],"type":"MultiPolygon","srid":0}`},
	{"GEOMETRYCOLLECTION", "ST_GeomFromText('GEOMETRYCOLLECTION(LINESTRING(1 2, 3 4))')", "STRING",
		`{"geometries":[{"coordinates":[[1,2],[3,4]],"type":"LineString"}],"type":"GeometryCollection","srid":0}`},
}

// Each value is the same in the snapshot and in the log.
func TestSourceMySQLValues(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sources runs this")
	}
	s := servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1", "--sql-mode=", "--default-time-zone=+05:30")
	create, insert := "CREATE DATABASE shop; CREATE TABLE shop.t (id SERIAL PRIMARY KEY", "INSERT INTO shop.t VALUES (NULL"
	for i, c := range mysqlValues {
		create, insert = fmt.Sprintf("%s, c%d %s", create, i, c[0]), insert+", "+c[1]
	}
	_, err := s.DB.Exec(create + "); " + insert + ")")
	st.Must(t, err)
	const user = " weir@'127.0.0.1'"
	_, err = s.DB.Exec("CREATE USER" + user + " IDENTIFIED BY 'p@ss/?'; GRANT SELECT ON shop.* TO" + user)
	st.Must(t, err)
	file := strings.Replace(sourceFile("mysql", shopTables, fmt.Sprint("port: ", s.Port), "password: p@ss/?"), "root", "weir", 1)
	p, err := Parse("p.yaml", file)
	st.Must(t, err)
	var out strings.Builder
	st.Fails(t, p.Check(t.Context(), &out), "REPLICATION CLIENT")
	_, err = s.DB.Exec("GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO" + user)
	st.Must(t, err)
	st.Must(t, p.Check(t.Context(), &out))
	st.Has(t, out.String(), "shop.t -> shop.t", "DECIMAL(20, 0) NOT NULL, key")
	d := define(t, file)
	r := st.Open(t, d.system.events(database.CaptureConfig{Server: d.capture.Server, Filter: d.capture.Filter}), nil)
	for _, kind := range []database.EventKind{database.EventRead, database.EventInsert} {
		e := r.Read(1)[0]
		for e.Kind != kind {
			e = r.Read(1)[0]
		}
		for i, c := range mysqlValues {
			mapped := d.typeOf(e.Table.Columns[i+1].Type)
			v, err := parseValue(mapped, *e.Values[i+1])
			got := fmt.Sprint(v)
			if n, isInteger := v.(int64); isInteger && mapped.Kind == types.Time {
				got = types.TimeText(n, mapped.Precision)
			} else if isInteger || mapped.Kind == types.Decimal {
				got = types.Text(mapped, v, time.UTC)
			}
			if mapped.String() != c[2] || err == nil && got != c[3] || err != nil && (c[3] == "" || !strings.Contains(err.Error(), c[3])) {
				t.Errorf("%s %s, event %d: %s %q, %v; want %s %q", c[0], c[1], kind, mapped, got, err, c[2], c[3])
			}
		}
		_, err = s.DB.Exec(insert + ")")
		st.Must(t, err)
	}
}

func TestMongoDBMirrorLeavesLookUpsToTheServer(t *testing.T) {
	const evolve = "pipeline: {schema.change.behavior: evolve}\n"
	for rest, archives := range map[string]bool{"": true, evolve: false, evolve + softDeleted: true} {
		d := define(t, "source: {type: mongodb, hosts: 127.0.0.1, tables: src.t}\nsink: {type: values}\n"+rest)
		st.Equal(t, []bool{d.system.(documents).with(d.capture).Archives != nil}, archives)
	}
}
