package iceberg_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/testing/servertest"
)

// shared is a catalog that Weir and PyIceberg both use.
type shared struct {
	iceberg.Catalog
	address string            // of its server
	options map[string]string // for SQL, besides the catalog's own
	python  map[string]string // for PyIceberg, likewise
}

func (c shared) table(name string) iceberg.Table {
	return iceberg.Table{Catalog: c.Catalog, Database: "db", Name: name}
}

func (c shared) with(more map[string]string) map[string]string {
	all := map[string]string{"uri": c.URI, "warehouse": c.Warehouse}
	maps.Copy(all, c.Properties)
	maps.Copy(all, more)
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

func (c shared) script() string {
	text := "CREATE CATALOG lake WITH ('type' = 'iceberg'"
	for key, value := range c.with(c.options) {
		text += ", '" + key + "' = '" + value + "'"
	}
	return text + "); USE CATALOG lake;"
}

func (c shared) pyIceberg(t *testing.T, program string) []string {
	properties, _ := json.Marshal(c.with(c.python))
	return servertest.Python(t, testserver.Python(t), fmt.Sprintf(`import pyarrow as pa
from pyiceberg.catalog import load_catalog
catalog = load_catalog("lake", **%s)
%s`, properties, program))
}

func (c shared) test(t *testing.T) {
	t.Run("sql", func(t *testing.T) { testSQL(t, c.script()) })
	t.Run("pyiceberg", c.testPyIceberg)
	t.Run("outages", c.testOutages)
	t.Run("concurrent", c.testConcurrent)
	t.Run("rename", func(t *testing.T) {
		err := execute(c.script() + "CREATE TABLE db.a AS SELECT 1 n, MAP['k', ARRAY[ROW(1.5, x'00')]] m; ALTER TABLE db.a RENAME TO db.b")
		if c.Type == iceberg.Glue {
			wantError(t, err, "cannot rename")
			return
		}
		must(t, err)
		must(t, execute(c.script()+"INSERT INTO db.b (n, m) SELECT 2, m FROM db.b; CREATE TABLE db.a AS SELECT 3 n"))
		wantError(t, execute(c.script()+"ALTER TABLE db.a RENAME TO db.b"), "already exists")
		must(t, execute(c.script()+"DROP TABLE db.a"))
		expect(t, c.script(), "n", "db.b", "1", "2")
	})
}

// Each side lists, reads and appends to a table of the other.
func (c shared) testPyIceberg(t *testing.T) {
	own := startOn(t, c.table("ours"))
	own.write(items(0, 1)...)
	pending := own.prepare(items(2, 3)...)
	same(t, c.pyIceberg(t, `ours = catalog.load_table("db.ours")
rows = pa.Table.from_pylist([dict(zip(ours.schema().column_names, [1, "n1"]))], ours.schema().as_arrow())
ours.append(rows)
catalog.create_table("db.theirs", ours.schema()).append(rows)
print(*sorted(name for _, name in catalog.list_tables("db")))`), "ours theirs")
	own.commit(pending, pending)
	startOn(t, c.table("theirs")).write(item{0, "n0"}, item{2, "n2"})
	names, err := c.Tables(t.Context(), "db")
	must(t, err)
	same(t, names, "ours", "theirs")
	want := lines(items(0, 3))
	for _, name := range names {
		same(t, read(t, iceberg.SourceConfig{Table: c.table(name)}), want...)
	}
	same(t, c.pyIceberg(t, `for name in ("db.ours", "db.theirs"):
    for row in catalog.load_table(name).scan().to_arrow().to_pylist():
        print(*row.values(), sep="|")`), slices.Concat(want, want)...)
}

// ClickHouse/ClickHouse 112102: a commit overwrote that of another writer.
func (c shared) testConcurrent(t *testing.T) {
	if c.Type == iceberg.Glue {
		t.Skip("moto does not compare versions atomically; see TestGlueCommits")
	}
	table := c.table("contended")
	s := startOn(t, table)
	var writers sync.WaitGroup
	for i := range 6 {
		writers.Go(func() {
			if err := table.SetProperties(t.Context(), map[string]string{fmt.Sprint("writer", i): "done"}); err != nil {
				t.Error(err)
			}
		})
	}
	restored := s.prepare(items(0, 1)...)
	s.commit(restored)
	s.write(items(1, 2)...)
	writers.Wait()
	startOn(t, table).commit(restored)
	d, err := table.Describe(t.Context())
	if must(t, err); strings.Count(fmt.Sprint(d.Properties), "done") != 6 {
		t.Errorf("a change was lost: %v", d.Properties)
	}
	same(t, read(t, iceberg.SourceConfig{Table: table}), lines(items(0, 2))...)
}

// apache/iceberg 9618 and 11814: the metadata file of a commit was deleted because its response was lost.
func (c shared) testOutages(t *testing.T) {
	link, linked := connectortest.NewLink(t, c.address), c.Catalog
	linked.URI, linked.Properties = strings.Replace(c.URI, c.address, link.Addr().String(), 1), maps.Clone(c.Properties)
	if c.Type == iceberg.Glue {
		linked.Properties["glue.endpoint"] = "http://" + link.Addr().String()
	}
	verifyOutages(t, link, linked, c.table)
}

func TestRealCatalogJDBC(t *testing.T) {
	testserver.Python(t)
	test := func(t *testing.T, d *servertest.Database, kind, driver, user, name string) {
		c := shared{
			iceberg.Catalog{
				Type: iceberg.JDBC, Name: "lake", URI: "jdbc:" + kind + "://" + d.Address + "/" + name, Warehouse: "file://" + t.TempDir(),
				Properties: map[string]string{"jdbc.user": user},
			}, d.Address, map[string]string{"catalog-impl": "org.apache.iceberg.jdbc.JdbcCatalog"},
			map[string]string{"type": "sql", "uri": kind + "+" + driver + "://" + user + "@" + d.Address + "/" + name},
		}
		c.test(t)
		_, err := d.DB.Exec("INSERT INTO iceberg_tables VALUES ('lake', 'shown', 'v', 'x', NULL, 'VIEW')")
		must(t, err)
		wantError(t, execute(c.script()+"DROP DATABASE shown CASCADE"), "it has v")
		_, err = d.DB.Exec("ALTER TABLE iceberg_tables DROP COLUMN iceberg_type") // as Java creates it by default
		must(t, err)
		must(t, execute(c.script()+"CREATE TABLE db.c AS SELECT n FROM db.b"))
		expect(t, c.script(), "n", "db.c", "1", "2")
		c.Name = "other"
		_, err = c.table("c").Describe(t.Context())
		wantError(t, err, "under the catalog name other")
		c.Properties = map[string]string{"jdbc.user": "nobody", "jdbc.password": "hunter2"}
		wantError(t, execute(c.script()), "nobody")
	}
	t.Run("postgres", func(t *testing.T) { test(t, servertest.Postgres(t), "postgresql", "psycopg2", "weir", "postgres") })
	t.Run("mariadb", func(t *testing.T) { test(t, servertest.MariaDB(t), "mysql", "pymysql", "root", "mysql") })
}

func TestRealCatalogHive(t *testing.T) {
	server := testserver.Hive(t)
	c := shared{iceberg.Catalog{Type: iceberg.Hive, URI: "thrift://" + server.Address, Warehouse: t.TempDir()}, server.Address, nil, nil}
	c.test(t)
	other := httptest.NewUnstartedServer(nil)
	other.Config.ConnState = func(conn net.Conn, _ http.ConnState) { conn.Close() }
	other.Start()
	defer other.Close()
	c.URI = "thrift://" + other.Listener.Addr().String()
	wantError(t, execute(c.script()), "does not answer as a metastore")
	c.URI += ",thrift://" + server.Address
	expect(t, c.script(), "n", "db.b", "1", "2")
}

func glueAt(t *testing.T, address string) shared {
	return shared{iceberg.Catalog{Type: iceberg.Glue, Warehouse: "file://" + t.TempDir(), Properties: map[string]string{
		"glue.endpoint": "http://" + address, "glue.region": "eu-west-1", "glue.access-key-id": "test", "glue.secret-access-key": "hunter2",
	}}, address, map[string]string{"catalog-impl": "org.apache.iceberg.aws.glue.GlueCatalog"}, map[string]string{"type": "glue"}}
}

func TestRealCatalogClientWithFakeGlue(t *testing.T) {
	glueAt(t, testserver.FakeGlue(t).Address).test(t)
}

func TestRealCatalogNessie(t *testing.T) {
	testserver.Python(t)
	warehouse, endpoint := "s3://"+s3test.Bucket+"/nessie", s3test.Endpoint(t)
	server := testserver.Nessie(t, warehouse, endpoint, s3test.Key, s3test.Secret)
	api := "http://" + server.Address + "/api/"
	c := shared{iceberg.Catalog{URI: "http://" + server.Address + "/iceberg/main", Warehouse: warehouse, Properties: map[string]string{
		"s3.endpoint": endpoint, "s3.access-key-id": s3test.Key, "s3.secret-access-key": s3test.Secret, "s3.region": "us-east-1",
	}}, server.Address, map[string]string{"catalog-impl": "org.apache.iceberg.nessie.NessieCatalog", "uri": api + "v1", "ref": "main"}, nil}
	t.Run("outages", c.testOutages)
	t.Run("concurrent", c.testConcurrent)
	must(t, execute(c.script()+`CREATE DATABASE IF NOT EXISTS db; CREATE TABLE db.a AS SELECT 1 n; ALTER TABLE db.a RENAME TO db.b;
		INSERT INTO db.b VALUES (2)`))
	wantError(t, execute(c.script()+"INSERT INTO db.b /*+ OPTIONS('branch' = 'trial') */ VALUES (3)"), "no branches of single tables")
	_, err := query(c.script(), "n", "db.b /*+ OPTIONS('streaming' = 'true') */")
	wantError(t, err, "would miss rows")
	// PyIceberg only reads here: the S3 server refuses its multipart uploads.
	same(t, c.pyIceberg(t, `print(*sorted(catalog.load_table("db.b").scan().to_arrow()["n"].to_pylist()))`), "1 2")
}
