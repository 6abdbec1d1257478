package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// startSource starts a database, and returns the statement that attaches it as src.
func startSource(t *testing.T, mysql bool) (_ bank, attach string) {
	b, options := bank{t: t}, "'type' = 'postgres-cdc', 'database-name' = 'postgres', 'username' = 'weir'"
	if mysql {
		b.Database = servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1")
		options = "'type' = 'mysql-cdc', 'username' = 'root'"
	} else {
		b.Database = servertest.Postgres(t)
	}
	return b, fmt.Sprintf("CREATE CATALOG src WITH (%s, 'hostname' = '127.0.0.1', 'port' = '%d')", options, b.Port)
}

// onBothDatabases runs a test with the catalog src, whose schema or database shop has the tables orders and stock.
func onBothDatabases(t *testing.T, test func(b bank, s *pgSession, mysql bool)) {
	for _, mysql := range []bool{false, true} {
		t.Run(fmt.Sprint("mysql=", mysql), func(t *testing.T) {
			b, attach := startSource(t, mysql)
			b.exec(`CREATE SCHEMA shop; CREATE TABLE shop.orders (id int PRIMARY KEY, v int); CREATE TABLE shop.stock (id int PRIMARY KEY, n int);
				INSERT INTO shop.stock VALUES (1, 0);` + orderRows(3000, 1))
			s := pgConnect(t, startPostgresNode(t, 3), "")
			s.expect(attach, "")
			s.expect("SET 'parallelism.default' = '3'", "")
			s.expect("CREATE MATERIALIZED TABLE stocked FRESHNESS = INTERVAL '0.2' SECOND AS SELECT SUM(n) AS n FROM src.shop.stock", "")
			s.expect("CREATE MATERIALIZED TABLE lines AS SELECT id, v FROM src.shop.orders", "")
			s.expect("CREATE MATERIALIZED TABLE sold AS SELECT COUNT(*) AS n, SUM(v) AS v FROM lines", "")
			s.await("TABLE sold", "3000|3000")
			test(b, s, mysql)
		})
	}
}

// orderRows inserts n orders with one value.
func orderRows(n, v int) string {
	rows := make([]string, n)
	for i := range rows {
		rows[i] = fmt.Sprintf("(%d, %d)", i, v)
	}
	return "INSERT INTO shop.orders VALUES " + strings.Join(rows, ", ")
}

func TestTruncateEmptiesTheCopy(t *testing.T) {
	onBothDatabases(t, func(b bank, s *pgSession, mysql bool) {
		jobs := s.run("SHOW JOBS")
		for v := 2; v <= 20; v++ {
			b.exec("BEGIN; INSERT INTO shop.orders VALUES (-1, 0); TRUNCATE shop.orders; " + orderRows(3000, v) + "; COMMIT")
			if !mysql { // its TRUNCATE commits
				s.expect("SELECT n, MOD(v, 3000) FROM sold", "3000|0")
			}
		}
		s.await("TABLE sold", "3000|60000")
		b.exec("TRUNCATE shop.orders")
		s.await("TABLE sold; TABLE stocked", "0| 0")
		s.expect("SHOW JOBS", jobs)

		// A new copy meets a TRUNCATE around its snapshot.
		b.exec(orderRows(3000, 1) + "; ALTER TABLE shop.orders ADD w int DEFAULT 1")
		s.expect("CREATE MATERIALIZED TABLE late AS SELECT SUM(w) AS w FROM src.shop.orders", "")
		b.exec("TRUNCATE shop.orders; INSERT INTO shop.orders VALUES (1, 5, 7)")
		s.await("TABLE late; TABLE sold", "7 1|5")
	})
}

func TestAFaultOfASourceTableStopsOnlyItsReaders(t *testing.T) {
	onBothDatabases(t, func(b bank, s *pgSession, mysql bool) {
		const recreate = "CREATE TABLE shop.orders (id int PRIMARY KEY, v int); INSERT INTO shop.orders VALUES (1, 4)"
		rows := "3000|3000"
		for i, c := range []struct{ fault, refusal, cure, rows string }{
			{
				"ALTER TABLE shop.orders DROP v; INSERT INTO shop.orders VALUES (-1)", "no column v",
				"ALTER TABLE shop.orders ADD v int DEFAULT 2", "3001|6002",
			},
			{"DROP TABLE shop.orders", "does not exist", recreate, "1|4"},
			{
				retypeOrders(mysql, "text") + "; UPDATE shop.orders SET v = 'x'", "sold cannot be planned",
				"UPDATE shop.orders SET v = '5000000000'; " + retypeOrders(mysql, "bigint"), "1|5000000000",
			},
		} {
			b.exec(c.fault)
			awaitState(s, "sold", "FAILED")
			b.exec("UPDATE shop.stock SET n = n + 1")
			s.await("TABLE stocked", fmt.Sprint(i+1))
			s.expect("SHOW MATERIALIZED TABLES", "~its source table orders has failed")
			s.expect("TABLE sold", rows)
			s.expect("ALTER MATERIALIZED TABLE lines RESUME", "!"+c.refusal)
			b.exec(c.cure)
			s.expect("ALTER MATERIALIZED TABLE lines RESUME", "")
			rows = c.rows
			s.await("TABLE sold", rows)
		}
	})
}

// retypeOrders changes the type of the column v.
func retypeOrders(mysql bool, to string) string {
	if mysql {
		return "ALTER TABLE shop.orders MODIFY v " + to
	}
	return "ALTER TABLE shop.orders ALTER v TYPE " + to + " USING v::" + to
}

func TestATypeOfTheSourceFlowsToTheReaders(t *testing.T) {
	onBothDatabases(t, func(b bank, s *pgSession, mysql bool) {
		s.expect("CREATE MATERIALIZED TABLE most"+eachSecond+"SELECT MAX(v) AS v FROM src.shop.orders; TABLE most", "1")
		b.exec(retypeOrders(mysql, "bigint") + "; UPDATE shop.orders SET v = 5000000001 WHERE id = 1")
		s.await("TABLE sold; TABLE most", "3000|5000003000 5000000001")

		s.expect("DROP MATERIALIZED TABLE lines CASCADE; DROP MATERIALIZED TABLE stocked", "")
		b.exec(retypeOrders(mysql, "decimal(30, 1)") + "; UPDATE shop.orders SET v = 100000000000000000000.5 WHERE id = 1")
		s.await("TABLE most", "100000000000000000000.5")
	})
}

func TestSourceTablesAreRenamedAndSwapped(t *testing.T) {
	onBothDatabases(t, func(b bank, s *pgSession, mysql bool) {
		b.exec("CREATE TABLE shop.fresh (id int PRIMARY KEY, v int); INSERT INTO shop.fresh VALUES (1, 7)")
		swap := `BEGIN; ALTER TABLE shop.orders RENAME TO old; ALTER TABLE shop.fresh RENAME TO orders; ALTER TABLE shop.old RENAME TO fresh;
			COMMIT`
		away, back := "ALTER TABLE shop.orders RENAME TO old", "ALTER TABLE shop.old RENAME TO orders"
		if mysql {
			swap = "RENAME TABLE shop.orders TO shop.old, shop.fresh TO shop.orders, shop.old TO shop.fresh"
			away, back = "RENAME TABLE shop.orders TO shop.old", "RENAME TABLE shop.old TO shop.orders"
		}
		for i, migration := range []string{
			swap, swap + "; INSERT INTO shop.orders VALUES (-1, 100)", swap + "; INSERT INTO shop.fresh VALUES (-2, 1000)",
			away + "; UPDATE shop.old SET v = v + 1; " + back,
		} {
			const query = "SELECT concat(count(*), '|', sum(v)) FROM shop.orders"
			before := b.ask(query)
			b.exec(migration + "; UPDATE shop.stock SET n = n + 1")
			after := b.ask(query)
			wait.Until(t, "sold follows "+migration, func() bool {
				if strings.Contains(s.run("SHOW MATERIALIZED TABLES LIKE 'lines'"), "its source table orders has failed") {
					s.expect("ALTER MATERIALIZED TABLE lines RESUME", "")
				}
				got := s.run("TABLE sold")
				if got != before && got != after {
					t.Fatalf("after %s, sold has %s; want %s or %s", migration, got, before, after)
				}
				return got == after
			})
			s.await("TABLE stocked", fmt.Sprint(i+1))
		}

		// Without another table, the whole job fails.
		s.expect("DROP MATERIALIZED TABLE stocked", "")
		b.exec(swap)
		awaitState(s, "lines", "FAILED")
		s.expect("ALTER MATERIALIZED TABLE lines RESUME", "")
		s.await("TABLE sold", "3002|4100")
	})
}

func TestATypeFlowsToTheReaders(t *testing.T) { bubble.Test(t, testATypeFlowsToTheReaders) }

func testATypeFlowsToTheReaders(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 2), "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,150\nb,250\n")
	const create = "CREATE OR ALTER MATERIALIZED TABLE "
	const sums, total = create + "sums AS SELECT g, SUM(n) AS n FROM staged GROUP BY g", create + "total AS SELECT SUM(n) AS n FROM lifted"
	s.expect("SET 'parallelism.default' = '1'; "+create+"bag"+eachSecond+"TABLE feed", "")
	s.expect("CREATE VIEW staged AS SELECT g, n / 100 AS n FROM bag; "+sums, "")
	s.expect("CREATE VIEW between_them AS TABLE sums; "+create+"lifted (n, g) AS TABLE between_them; CREATE INDEX ON lifted (n); "+total, "")
	s.expect(create+"typed (k DECIMAL(5, 2)) AS SELECT MAX(n) AS k, MIN(n) AS n FROM sums; "+create+"paused AS TABLE total", "")
	s.await("TABLE paused; TABLE typed", "3 2.00|1")
	s.expect("ALTER MATERIALIZED TABLE paused SUSPEND; ALTER VIEW staged AS SELECT g, CAST(n / 100.0 AS DECIMAL(9, 1)) AS n FROM bag", "")
	s.expect(sums+"; TABLE total; TABLE typed; TABLE paused; SELECT g FROM lifted WHERE n = 1.5", "4.0 2.50|1.5 3 a")
	s.expect("ALTER MATERIALIZED TABLE paused RESUME; TABLE paused", "4.0")
	jobs := s.run("SHOW JOBS")
	s.expect(total, "")
	s.expect(create+"sums AS SELECT g, SUM(n) > 0 AS n FROM staged GROUP BY g", "!total cannot be planned")
	s.expect("SHOW JOBS", jobs)

	// The readers lose their key with it.
	s.expect(create+"sums AS TABLE bag", "")
	addInput(t, dir, "2", "a,1\n")
	s.await("SELECT COUNT(*) FROM lifted; TABLE total", "3 401")

	s.expect(create+"outside"+eachSecond+"SELECT n FROM total UNION ALL SELECT n FROM feed", "")
	s.expect(sums, "!total is read by outside from another job")
}
