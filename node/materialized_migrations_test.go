package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// onBothDatabases runs a test with the catalog src, whose schema or database shop has the tables orders and stock.
func onBothDatabases(t *testing.T, test func(b bank, s *pgSession, mysql bool)) {
	for _, mysql := range []bool{false, true} {
		t.Run(fmt.Sprint("mysql=", mysql), func(t *testing.T) {
			b, options := bank{t: t}, "'type' = 'postgres-cdc', 'database-name' = 'postgres', 'username' = 'weir'"
			if mysql {
				b.Database = servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1")
				options = "'type' = 'mysql-cdc', 'username' = 'root'"
			} else {
				b.Database = servertest.Postgres(t)
			}
			b.exec(`CREATE SCHEMA shop; CREATE TABLE shop.orders (id int PRIMARY KEY, v int); CREATE TABLE shop.stock (id int PRIMARY KEY, n int);
				INSERT INTO shop.stock VALUES (1, 0);` + orderRows(3000, 1))
			s := pgConnect(t, startPostgresNode(t, 3), "")
			s.expect(fmt.Sprintf("CREATE CATALOG src WITH (%s, 'hostname' = '127.0.0.1', 'port' = '%d')", options, b.Port), "")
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
		widen := "ALTER TABLE shop.orders ALTER v TYPE bigint"
		if mysql {
			widen = "ALTER TABLE shop.orders MODIFY v bigint"
		}
		rows := "3000|3000"
		for i, c := range []struct{ fault, refusal, cure, rows string }{
			{
				"ALTER TABLE shop.orders DROP v; INSERT INTO shop.orders VALUES (-1)", "no column v",
				"ALTER TABLE shop.orders ADD v int DEFAULT 2", "3001|6002",
			},
			{"DROP TABLE shop.orders", "does not exist", recreate, "1|4"},
			{widen + "; UPDATE shop.orders SET v = 5000000000", "", "UPDATE shop.orders SET v = 5", "1|5"},
		} {
			b.exec(c.fault)
			awaitState(s, "sold", "FAILED")
			b.exec("UPDATE shop.stock SET n = n + 1")
			s.await("TABLE stocked", fmt.Sprint(i+1))
			s.expect("SHOW MATERIALIZED TABLES", "~its source table orders has failed")
			if c.refusal != "" {
				s.expect("TABLE sold", rows)
				s.expect("ALTER MATERIALIZED TABLE lines RESUME", "!"+c.refusal)
			}
			b.exec(c.cure)
			s.expect("ALTER MATERIALIZED TABLE lines RESUME", "")
			rows = c.rows
			s.await("TABLE sold", rows)
		}
	})
}
