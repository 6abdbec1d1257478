package iceberg_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/iceberg"
	_ "github.com/weirstream/weir/connectors/iceberg/table"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/storetest"
)

// engine runs each job of a session to its end, from its script, as a cluster's nodes do.
type engine struct{ session.Engine }

func (e engine) Start(ctx context.Context, j session.Job) (session.Execution, error) {
	job, err := session.Replay(j.Name, j.Script, nil)
	if err == nil {
		_, err = local.Run(ctx, job, local.Config{Parallelism: 2})
	}
	return e, err
}

func (engine) ID() string                 { return "" }
func (engine) Wait(context.Context) error { return nil }

func execute(script string) error {
	return session.New(session.Config{Store: catalog.NewMemory(), Engine: engine{}}).Run(context.Background(), script)
}

// query returns the rows of a query as Server.java does. Semicolons separate its columns.
func query(script, columns, from string) (rows []string, err error) {
	var parts []string
	for _, c := range strings.Split(columns, "; ") {
		parts = append(parts, "COALESCE(CAST("+c+" AS STRING), 'null')")
	}
	job, out := storetest.Query(script, "SELECT CONCAT_WS('|', "+strings.Join(parts, ", ")+") FROM "+from)
	_, err = local.Run(context.Background(), job, local.Config{Parallelism: 2})
	return out.Rows(), err
}

func expect(t *testing.T, script, columns, from string, want ...string) {
	t.Helper()
	got, err := query(script, columns, from)
	must(t, err)
	same(t, got, want...)
}

func hadoopCatalog(warehouse string) string {
	return `CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = 'file://` + warehouse + `',
		'property-version' = '1'); USE CATALOG lake;`
}

// connectorTable defines the SQL table t on a table of a Hadoop catalog. options is empty, or begins with a comma.
func connectorTable(table iceberg.Table, columns, options string) string {
	return "CREATE TABLE t (" + columns + ") WITH ('connector' = 'iceberg', 'catalog-type' = 'hadoop', 'catalog-database' = 'db', " +
		"'warehouse' = '" + table.Catalog.Warehouse + "'" + options + ");"
}

func TestSQL(t *testing.T) { testSQL(t, hadoopCatalog(t.TempDir())) }

func TestS3(t *testing.T) {
	lake := `CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = 's3a://` + s3test.Bucket + `/warehouse',
		'io-impl' = 'org.apache.iceberg.aws.s3.S3FileIO', 's3.endpoint' = '` + s3test.Endpoint(t) + `', 's3.path-style-access' = 'true',
		's3.access-key-id' = '` + s3test.Key + `', 's3.secret-access-key' = '` + s3test.Secret + `', 'client.region' = 'us-east-1');
		USE CATALOG lake;`
	testSQL(t, lake)
	wantError(t, execute(strings.Replace(lake, s3test.Secret, "hunter2", 1)), "SignatureDoesNotMatch")
}

func testSQL(t *testing.T, lake string) {
	must(t, execute(lake+`CREATE DATABASE shop; CREATE DATABASE IF NOT EXISTS shop; USE shop;
		CREATE TABLE visits (page STRING COMMENT 'it''s', n TINYINT, seen TIMESTAMP(3)) COMMENT 'all' WITH ('partitioning' = 'page, day(seen)');
		INSERT INTO visits VALUES ('a/b', 1, TIMESTAMP '2026-01-01 10:00:00.123'), ('a/b', 2, TIMESTAMP '2026-01-02 10:00:00'),
			('c', 5, TIMESTAMP '2026-01-02 11:00:00'), (CAST(NULL AS STRING), 7, CAST(NULL AS TIMESTAMP(3)));
		CREATE TABLE totals (page STRING, n INT, PRIMARY KEY (page) NOT ENFORCED) PARTITIONED BY (page);
		INSERT INTO totals SELECT page, SUM(n) FROM visits WHERE page IS NOT NULL GROUP BY page;
		ALTER TABLE totals SET ('write.upsert.enabled' = 'true');
		INSERT INTO totals VALUES ('c', 6);
		CREATE TABLE few AS SELECT n FROM visits WHERE n < 3;
		CREATE TABLE alike LIKE totals;
		INSERT INTO alike /*+ OPTIONS('branch' = 'trial') */ VALUES ('x', 1), ('x', 1);`))
	lake += "USE shop;"
	expect(t, lake, "page; n", "totals", "a/b|3", "c|6")
	expect(t, lake, "n", "few", "1", "2")
	expect(t, lake, "n", "alike")
	expect(t, lake, "n", "alike /*+ OPTIONS('branch' = 'trial') */", "1")
	expect(t, lake, "1", "visits", "1", "1", "1", "1")
	expect(t, lake, "seen", "visits WHERE n = 1", "2026-01-01 10:00:00.123000")
	expect(t, lake, "n", "visits WHERE page IS NULL", "7")
	expect(t, lake, "n", "visits WHERE page IN ('c', 'd') OR page IS NULL", "5", "7")
	expect(t, lake, "n", "visits WHERE seen > TIMESTAMP '2026-01-02 10:00:00'", "5")
	const replace = "INSERT INTO totals /*+ OPTIONS('sink.replace-all' = 'true') */ SELECT page, n FROM visits WHERE n = "
	must(t, execute(lake+replace+"5"))
	expect(t, lake, "page; n", "totals", "c|5")
	must(t, execute(lake+replace+"0"))
	expect(t, lake, "n", "totals")
	for statement, want := range map[string]string{
		"CREATE TABLE few (n INT)":                                      "already exists",
		"CREATE DATABASE shop":                                          "already exists",
		"DROP DATABASE shop":                                            "is not empty",
		"CREATE TABLE k (n INT) WITH ('connector' = 'datagen')":         "CREATE TEMPORARY TABLE",
		"CREATE TABLE k (n INT, m AS n + 1)":                            "no computed or metadata columns",
		"CREATE TABLE k (n INT) WITH ('partitioning' = 'day(n)')":       "cannot partition a column of type int",
		"CREATE TABLE k (n INT) WITH ('format-version' = '4')":          "takes 1 to 3",
		"CREATE TABLE k (n INT) WITH ('write.format.default' = 'orc')":  "only Parquet",
		"CREATE TABLE k (n INT) WITH ('streaming' = 'true')":            "not a table property",
		"CREATE VIEW v AS SELECT 1":                                     "CREATE TEMPORARY VIEW",
		"ALTER TABLE few ADD m INT NOT NULL":                            "must be nullable",
		"INSERT INTO few SELECT 1 FROM `few$snapshots`":                 "metadata tables are not supported",
		"INSERT INTO few SELECT n FROM few /*+ OPTIONS('tag' = 'x') */": "there is no tag x",
	} {
		wantError(t, execute(lake+statement), want)
	}
	_, err := query(lake+"CREATE TABLE few (n INT); DROP TABLE few;", "n", "few")
	wantError(t, err, "run again on each node")
	must(t, execute(lake+"DROP TABLE few; DROP TABLE IF EXISTS few; DROP DATABASE shop CASCADE"))
	wantError(t, execute(lake), "there is no database lake.shop")
}

// A table of the connector creates its Iceberg table, and a query opens only the files that it needs.
func TestSQLConnector(t *testing.T) {
	table := newTable(t)
	define := `CREATE TABLE t (id BIGINT, seen TIMESTAMP(3), tags MULTISET<STRING>) WITH ('connector' = 'iceberg', 'catalog-name' = 'c',
		'catalog-type' = 'hadoop', 'warehouse' = '` + table.Catalog.Warehouse + `', 'catalog-database' = 'db', 'partitioning' = 'year(seen)');`
	must(t, execute(define+`INSERT INTO t (id, seen) VALUES (1, TIMESTAMP '2020-01-01 00:00:00'), (2, TIMESTAMP '2026-01-01 00:00:00.5')`))
	must(t, os.Remove(filesOf(table, "data/seen_year=2020/*")[0]))
	for _, where := range []string{"id = 2", "id IN (2, 3)", "seen >= TIMESTAMP '2021-01-01 00:00:00'"} {
		expect(t, define, "id; seen", "t WHERE "+where, "2|2026-01-01 00:00:00.500")
	}
	_, err := query(define, "id", "t")
	wantError(t, err, "may have expired")
	for options, want := range map[string]string{
		"'catalog-type' = 'none'":                           "kind 'none' are not supported",
		"'catalog-type' = 'rest', 'uri' = 'host:8181'":      "the URI must be like",
		"'warehouse' = 'ftp://host/x'":                      "there is no file system ftp://",
		"'streaming' = 'true', 'snapshot-id' = '1'":         "cannot be combined with 'streaming'",
		"'snapshot-id' = '1', 'tag' = 'x'":                  "exclude each other",
		"'end-snapshot-id' = '1'":                           "an incremental read has a start",
		"'s3.secret-access-key' = 'hunter2'":                "belong together",
		"'as-of-timestamp' = '5'":                           "there is no snapshot as of 1970",
		"'starting-strategy' = 'incremental_from_whenever'": "and takes TABLE_SCAN",
	} {
		_, err := query(define, "id", "t /*+ OPTIONS("+options+") */")
		wantError(t, err, want)
	}
}
