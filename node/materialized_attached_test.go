package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// attachedShop is a PostgreSQL that a node has as the catalog shop. s speaks PostgreSQL's dialect.
type attachedShop struct {
	bank
	s    *pgSession
	port int
}

func attachShop(t *testing.T, schema string) attachedShop {
	b := bank{servertest.Postgres(t), t}
	b.exec(schema)
	port := startPostgresNode(t, 2)
	shop := attachedShop{b, pgConnect(t, port, "dbname=postgres"), port}
	shop.s.expect("CREATE CATALOG shop WITH ('type' = 'postgres-cdc', "+shop.login()+")", "")
	return shop
}

func (a attachedShop) login() string {
	return fmt.Sprintf("'hostname' = '127.0.0.1', 'port' = '%d', 'username' = 'weir', 'database-name' = 'postgres'", a.Port)
}

func (a attachedShop) declare(name, columns, table string) {
	a.t.Helper()
	a.s.expect(fmt.Sprintf("CREATE TABLE %s (%s) WITH ('connector' = 'postgres-cdc', %s, 'table-name' = '%s', 'slot.name' = 'declared')",
		name, columns, a.login(), table), "")
}

func (a attachedShop) create(name, query, want string) {
	a.t.Helper()
	a.s.expect("CREATE MATERIALIZED TABLE "+name+eachSecond+query, want)
}

const shopSchema = `CREATE TABLE customers (id int PRIMARY KEY, name varchar(3) NOT NULL, born date);
	CREATE TABLE orders (id int PRIMARY KEY, customer int, cents int, note text, due date);
	INSERT INTO customers VALUES (1, 'ann', 'infinity'), (2, 'bob', NULL);
	INSERT INTO orders VALUES (1, 1, 10, 'a'), (2, 1, 20, 'b'), (3, 2, 30, 'b')`

func TestAttachedPostgres(t *testing.T) {
	a := attachShop(t, shopSchema+`; CREATE TABLE log (line text); CREATE SCHEMA "Old"; CREATE TABLE "Old"."it's" ("a ""b" int PRIMARY KEY)`)
	s := a.s
	s.expect("CREATE CATALOG typo WITH ('type' = 'postgres-cdc', "+a.login()+", 'database-name' = 'sohp')", `!"sohp" does not exist`)
	s.expect("SHOW TABLES FROM shop.public", "customers log orders")
	s.expect("SELECT sum(cents) FROM shop.public.orders", "60")
	s.expect("SELECT sum(cents) FROM orders", "!did you mean shop.public.orders?")
	s.expect(`SELECT count("a ""b") FROM shop."Old"."it's"`, "0")
	a.create("m", "SELECT * FROM shop.public.ordres", "!did you mean orders")
	a.create("m", "SELECT * FROM shop.public.log", `!"log" REPLICA IDENTITY FULL`)
	s.expect("CREATE TABLE hole (id INT) WITH ('connector' = 'blackhole'); INSERT INTO hole SELECT id FROM shop.public.orders",
		"!is for materialized tables")
	s.expect("CREATE TABLE alike LIKE shop.public.orders; INSERT INTO hole SELECT id FROM alike", "!is for materialized tables")
	s.expect("CREATE TEMPORARY VIEW mine AS TABLE shop.public.orders", "")
	a.create("m", "TABLE mine", "!cannot share the replication slot")

	a.create("sold", "SELECT customer, sum(cents) AS cents, max(note) AS note FROM shop.public.orders GROUP BY customer", "")
	s.expect("ALTER CATALOG shop SET ('slot.name' = 'other')", "!cannot change while")
	s.expect("ALTER CATALOG shop SET ('hostname' = 'localhost')", "")
	a.create("names", "SELECT count(name) AS n FROM shop.public.customers", "") // born has a value that no DATE can hold
	a.create("totals",
		"SELECT name, sum(cents) AS cents FROM shop.public.orders JOIN shop.public.customers c ON c.id = customer GROUP BY name", "")
	const totals = "SELECT * FROM totals ORDER BY name"
	s.await(totals, "ann|30 bob|30")
	if slots, jobs := a.ask("SELECT string_agg(slot_name, ' ') FROM pg_replication_slots"), runningJobs(s); slots != "weir_shop" || jobs != 1 {
		t.Errorf("the slots are %s, and there are %d jobs", slots, jobs)
	}
	s.expect("DROP CATALOG shop", "!is read by")

	// The copy that totals shares stops reading note. A later reader of that column must not get its outdated values.
	s.expect("DROP MATERIALIZED TABLE sold", "")
	a.exec("UPDATE orders SET note = 'c', cents = 11 WHERE id = 1")
	s.await(totals, "ann|31 bob|30")
	a.create("notes", "SELECT max(note) AS note FROM shop.public.orders", "")
	s.await("TABLE notes", "c")
	s.expect("DROP MATERIALIZED TABLE notes", "")

	a.exec(`ALTER TABLE orders DROP note, ALTER due TYPE text, ADD tax int DEFAULT 1;
		ALTER TABLE customers ALTER name TYPE varchar(9), ALTER name DROP NOT NULL;
		UPDATE customers SET name = 'annabel' WHERE id = 1; INSERT INTO customers VALUES (3); UPDATE orders SET cents = cents + 1`)
	s.await(totals+"; TABLE names", "annabel|33 bob|31 2")
	a.create("taxes", "SELECT sum(public.orders.tax) AS tax FROM public.orders WHERE id IN (SELECT orders.id FROM orders)", "")
	s.expect("CREATE CATALOG twin WITH ('type' = 'postgres-cdc', "+a.login()+")", "")
	a.create("m", "TABLE orders", "!write its full name")
	s.await("TABLE taxes", "3")

	s.expect("DROP MATERIALIZED TABLE totals; DROP MATERIALIZED TABLE names", "")
	a.exec("DROP TABLE orders")
	s.expect("DROP MATERIALIZED TABLE taxes; DROP CATALOG shop", "")
	if slots := a.ask("SELECT count(*) FROM pg_replication_slots"); slots != "0" {
		t.Errorf("%s slots are left; notices: %s", slots, s.notices)
	}
}

func TestDeclarationsAreCheckedAgainstTheSource(t *testing.T) {
	a := attachShop(t, shopSchema)
	s := a.s
	const id = "id INT PRIMARY KEY NOT ENFORCED"
	a.declare("orders", id+", customer INT, cents BIGINT, due DATE", "orders")
	a.create("sold", "SELECT customer, sum(cents) AS cents FROM orders GROUP BY customer", "")
	a.create("total", "SELECT sum(cents) AS cents FROM sold", "")
	s.await("TABLE total", "60")
	jobs := s.run("SHOW JOBS")
	for i, c := range []struct{ columns, table, want string }{
		{id + ", title STRING", "customers", "has no column title"},
		{id + ", name INT", "customers", "has values that are no INT"},
		{"name STRING PRIMARY KEY NOT ENFORCED", "customers", "identifies its rows by"},
		{id, "costumers", "does not exist"},
	} {
		name := fmt.Sprint("wrong", i)
		a.declare(name, c.columns, c.table)
		a.create("m", "SELECT count(*) FROM "+name, "!"+c.want)
	}
	s.expect("SHOW JOBS", jobs)
	s.expect("CREATE VIEW staged AS SELECT id FROM orders; SELECT count(*) FROM staged", "3")

	s.expect("ALTER TABLE orders DROP due", "")
	a.exec("ALTER TABLE orders DROP due; UPDATE orders SET cents = cents + 1")
	s.await("TABLE total", "63")
	s.expect("ALTER MATERIALIZED TABLE sold AS SELECT customer, coalesce(sum(cents), 0) AS cents FROM orders GROUP BY customer", "")
	s.expect("ALTER TABLE orders DROP cents", "")
	if !strings.Contains(s.notices, "still read the dropped columns of orders") {
		t.Errorf("notices: %s", s.notices)
	}
	a.exec("UPDATE orders SET cents = cents + 1")
	s.await("TABLE total", "66")
}

func TestTablesWithDefaultSlotsCanBeJoined(t *testing.T) {
	a := attachShop(t, shopSchema)
	for _, table := range []string{"orders", "customers"} {
		a.declare(table, "id INT PRIMARY KEY NOT ENFORCED", table)
		a.s.expect("ALTER TABLE "+table+" RESET ('slot.name')", "")
		a.create("all_"+table, "TABLE "+table, "")
	}
	a.create("joined", "SELECT count(*) FROM orders JOIN customers USING (id)", "")
	a.s.await("TABLE joined", "2")
	a.exec("DELETE FROM orders WHERE id = 1")
	a.s.await("TABLE joined; SELECT count(*) FROM all_orders", "1 2")
	a.s.expect("DROP MATERIALIZED TABLE all_orders; DROP MATERIALIZED TABLE all_customers; DROP MATERIALIZED TABLE joined", "")
	if slots := a.ask("SELECT count(*) FROM pg_replication_slots"); slots != "0" {
		t.Errorf("%s slots are left; notices: %s", slots, a.s.notices)
	}
}

// The cases follow public reports about the sources of other systems.
func TestAttachedTablesThatOthersGotWrong(t *testing.T) {
	a := attachShop(t, "CREATE SCHEMA a; CREATE SCHEMA b; CREATE DOMAIN small AS int")
	cases := []struct{ report, schema, query, change string }{
		{
			"https://github.com/risingwavelabs/risingwave/issues/27163",
			"CREATE TABLE a.t1 (x int, y int, v int, PRIMARY KEY (y, x) INCLUDE (v)); INSERT INTO a.t1 VALUES (1, 2, 3)",
			"SELECT sum(v) FROM a.t1", "UPDATE a.t1 SET v = 4",
		},
		{
			"https://github.com/risingwavelabs/risingwave/issues/26846",
			"CREATE TABLE a.t2 (x int, unread int, y int, PRIMARY KEY (y, x)); INSERT INTO a.t2 SELECT i, 0, -i FROM generate_series(1, 30000) i",
			"SELECT sum(x) FROM a.t2", "UPDATE a.t2 SET x = 0 WHERE y > -9",
		},
		{
			"https://github.com/risingwavelabs/risingwave/pull/22200",
			"CREATE TABLE a.t3 (id int PRIMARY KEY, v small[]); INSERT INTO a.t3 VALUES (1, '{1, NULL}')",
			"SELECT count(x) FROM a.t3, unnest(v) u (x)", "UPDATE a.t3 SET v = '{1, 2, 3}'",
		},
		{
			"https://github.com/risingwavelabs/risingwave/issues/20356",
			"CREATE TABLE a.t4 (g int GENERATED ALWAYS AS (x * 2) STORED, id int PRIMARY KEY, x int); INSERT INTO a.t4 (id, x) VALUES (1, 1)",
			"SELECT sum(g) FROM a.t4", "UPDATE a.t4 SET x = 5; INSERT INTO a.t4 (id, x) VALUES (2, 2); DELETE FROM a.t4 WHERE id = 2",
		},
		{
			"https://github.com/MaterializeInc/materialize/pull/37423",
			"CREATE TABLE a.t5 (id int PRIMARY KEY, u int NOT NULL UNIQUE, v int); INSERT INTO a.t5 VALUES (1, 1, 1)",
			"SELECT sum(v) FROM a.t5", "INSERT INTO a.t5 VALUES (2, 2, 2); ALTER TABLE a.t5 DROP u; INSERT INTO a.t5 VALUES (3, 3)",
		},
		{
			"https://github.com/apache/flink/pull/19741",
			`CREATE TABLE a.t (x int PRIMARY KEY, y int); CREATE TABLE b.t (x int, y int PRIMARY KEY); CREATE TABLE b."T" (x int PRIMARY KEY)`,
			`SELECT count(*) FROM a.t p JOIN b.t q USING (x) JOIN b."T" r USING (x)`,
			`INSERT INTO a.t VALUES (1, 1); INSERT INTO b.t VALUES (1, 1), (1, 2); INSERT INTO b."T" VALUES (1)`,
		},
	}
	for i, c := range cases {
		t.Log(c.report)
		a.exec(c.schema)
		a.s.expect(fmt.Sprintf("CREATE MATERIALIZED VIEW m%d WITH (freshness = '200 ms') AS %s", i, c.query), "")
		for _, change := range []string{"SELECT", c.change} {
			a.exec(change)
			a.s.await(fmt.Sprint("TABLE m", i), a.ask(c.query))
		}
	}
}

func TestNoRowReplacesAnotherAfterTheKeyHasChanged(t *testing.T) {
	a := attachShop(t, "SELECT")
	const duplicate, wider = "; INSERT INTO t VALUES (1, 2, 100)", "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, g)"
	const undo = "; DELETE FROM t WHERE g = 2; ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id)"
	for _, c := range []struct{ identity, migration string }{
		{"DEFAULT", wider + duplicate},
		{"DEFAULT", wider + "; TRUNCATE t; INSERT INTO t VALUES (1, 1, 10)" + duplicate + undo},
		{"FULL", wider + duplicate},
		{"DEFAULT", "ALTER TABLE t DROP CONSTRAINT t_pkey" + duplicate},
		{"DEFAULT", wider + duplicate + undo},
	} {
		a.exec("CREATE TABLE t (id int PRIMARY KEY, g int, v int); INSERT INTO t VALUES (1, 1, 10); ALTER TABLE t REPLICA IDENTITY " + c.identity)
		a.s.expect("CREATE MATERIALIZED TABLE m FRESHNESS = INTERVAL '0.1' SECOND AS SELECT sum(v) AS v FROM shop.public.t; TABLE m", "10")
		a.exec(c.migration)
		awaitState(a.s, "m", "FAILED")
		a.s.expect("TABLE m; DROP MATERIALIZED TABLE m", "10")
		a.exec("DROP TABLE t")
	}
}

// Each query is run on the source's table, and on a materialized table two levels above it.
func TestSourceTypesGiveTheSourcesResultOrARefusal(t *testing.T) {
	a := attachShop(t, `CREATE EXTENSION citext; CREATE TYPE urgency AS ENUM ('low', 'medium', 'high');
		CREATE DOMAIN email AS citext; CREATE DOMAIN login AS email;
		CREATE TABLE t (id uuid PRIMARY KEY, u urgency, mail login, span interval, ip inet, r int4range, tags citext[],
			moods urgency[] DEFAULT '{low, high}', bits bit(3) DEFAULT '101', state char(5) DEFAULT 'paid', doc jsonb DEFAULT '{"a": 1.0}');
		INSERT INTO t VALUES ('0f8fad5b-d9cb-469f-a165-70867728950e', 'low', 'Ann', '1 day', '10.0.0.9', '[1,2)', '{A}'),
			('1f8fad5b-d9cb-469f-a165-70867728950e', 'high', 'ann', '24 hours', '10.0.0.10', '[1,2)', '{a}')`)
	a.create("base", "SELECT * FROM shop.public.t", "")
	a.create("t", "SELECT * FROM base", "")
	a.s.expect("CREATE INDEX ON t (u)", "")
	const count = "SELECT count(*) FROM %[1]s "
	accepted := []string{
		count + "WHERE u = 'low' OR u IN ('medium')", count + "WHERE mail IS NOT NULL", count + "WHERE mail::text = 'ann'",
		count + "a JOIN %[1]s b USING (u, ip, id)", "SELECT count(DISTINCT u) + count(span) FROM %s",
		"SELECT count(*) FROM (SELECT mail::text FROM %s GROUP BY 1) g", "SELECT max(u::text) FROM %s", "SELECT mail FROM %s ORDER BY id LIMIT 1",
		"SELECT u FROM %s WHERE id = '0f8fad5b-d9cb-469f-a165-70867728950e'", "SELECT max(CASE u WHEN 'low' THEN 1 ELSE 3 END) FROM %s",
		"SELECT span FROM %s ORDER BY u::text LIMIT 1", count + "WHERE state = 'paid'", count + `WHERE doc = '{"a":1}'`,
		"SELECT max(doc ->> 'a') FROM %s", "SELECT u FROM %s WHERE id = '0f8fad5bd9cb469fa16570867728950e'::uuid",
		"SELECT json_agg(json_build_object('u', u, 'd', doc) ORDER BY id)::text FROM %s",
		"SELECT jsonb_agg(e)::text FROM %s, jsonb_array_elements('[[1, 2], [3, 4]]') o, jsonb_array_elements(o) e WHERE u = 'low'",
		count + `WHERE doc @> '{"a": 1}' AND NOT doc @> '{"a": 10}'`,
		count + "WHERE u >= 'medium'", "SELECT id FROM %s WHERE u BETWEEN 'low' AND 'medium'", "SELECT id FROM %s ORDER BY u LIMIT 1",
		"SELECT max(coalesce(u, 'low')) FROM %s", "SELECT rank() OVER (ORDER BY u) FROM %s ORDER BY id LIMIT 1",
		"SELECT max(u) FROM (SELECT u FROM %s GROUP BY u) g", "SELECT max(p) FROM (SELECT lag(u) OVER (ORDER BY id) AS p FROM %s) w",
		"SELECT max((SELECT u FROM %[1]s b WHERE b.id = a.id)) FROM %[1]s a", count + "WHERE mail = 'ANN'", count + "GROUP BY mail",
		count + "a JOIN %[1]s b ON a.mail = b.mail", "SELECT count(*) OVER (PARTITION BY mail) FROM %s LIMIT 1",
		"SELECT max(x) FROM %s, unnest(moods) m (x)", "SELECT max(x) FROM (SELECT unnest(moods) x FROM %s) m",
		"SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY u) FROM %s",
		"SELECT max(m) FROM (SELECT mode() WITHIN GROUP (ORDER BY u) AS m FROM %s GROUP BY id) g",
		"SELECT count(*) FROM (SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY u) AS m FROM %s GROUP BY id) g WHERE m >= 'medium'",
		"SELECT max(x) FROM %s, unnest(array_remove(moods, 'medium')) m (x)",
		"SELECT min(ip::text) FROM %s", count + "WHERE ip::text = '10.0.0.9/32'", "SELECT ip::varchar FROM %s GROUP BY ip ORDER BY 1 LIMIT 1",
		"SELECT DISTINCT span FROM %s", "SELECT count(DISTINCT span) FROM %s", "SELECT sum(span) FROM %s WHERE span > '23 hours'",
		"SELECT span FROM %s GROUP BY id ORDER BY id LIMIT 1", "SELECT span FROM %s GROUP BY id, span ORDER BY id LIMIT 1",
		count + "WHERE mail LIKE 'a_n'", "SELECT max(x) FROM %s, unnest(moods[1:2]) m (x)", "SELECT min(lower(r)) FROM %s",
	}
	refused := []string{
		"SELECT array_agg(id ORDER BY ip) FROM %s", "SELECT 'low' AS u UNION ALL SELECT u FROM %s ORDER BY u",
		"SELECT greatest(u, 'medium') FROM %s", count + "WHERE strpos(mail, 'a') = 1", count + "GROUP BY ROLLUP (mail)",
		count + "WHERE 'ANN' IN (SELECT mail FROM %[1]s)", count + "WHERE 'a' = ANY (tags)", count + "WHERE mail = 'ANN'::text",
		count + "WHERE coalesce(mail, u::text) = 'ANN'", count + "a JOIN %[1]s b ON a.tags = b.tags", "SELECT max(u) OVER () FROM %s",
		count + "WHERE ip = '10.0.0.9/32'", "SELECT min(r) FROM %s",
		"SELECT u FROM %s WHERE id = '0F8FAD5B-D9CB-469F-A165-70867728950E'", "SELECT bits::int FROM %s",
		"SELECT max(moods[1]) FROM %s", count + "WHERE 'a' = ANY (tags[:1])",
	}
	for _, table := range []string{"shop.public.t", "t"} {
		for _, query := range accepted {
			a.s.expect(fmt.Sprintf(query, table), a.ask(fmt.Sprintf(query, "t")))
		}
		for _, query := range refused {
			a.s.expect(fmt.Sprintf(query, table), "!for the source's type")
		}
		a.create("m", "SELECT greatest(u, 'low') FROM "+table, "!for the source's type urgency")
	}
	a.declare("declared", "id STRING PRIMARY KEY NOT ENFORCED, u STRING", "t")
	a.create("m", "SELECT greatest(u, 'low') FROM declared", "!for the source's type urgency")
	flink := pgConnect(t, a.port, "")
	flink.expect("SELECT MAX(u) FROM declared", "low")
	a.s.expect("CREATE FUNCTION n() RETURNS bigint RETURN (SELECT count(*) FROM t)", "!needs its schema")
	flink.expect("CREATE VIEW paid AS SELECT id FROM t WHERE state = 'paid'", "")
	a.s.expect("TABLE paid", "!for the source's type bpchar")
	a.s.expect("CREATE MATERIALIZED VIEW m AS SELECT count(*) FROM shop.public.t WHERE state = 'paid'; TABLE m", "2")
	flink.expect("SELECT MAX(u) FROM t", "high")
	for _, value := range []string{
		"ARRAY_SORT(moods)", "ARRAY_MAX(moods)", "ARRAY_MIN(ARRAY_DISTINCT(moods))", "ARRAY_REVERSE(moods)[1] > 'low'",
		"ARRAY[u][1] > 'low'", "MAP['a', u]['a'] > 'low'", "r.EXPR$0 > 'low'",
	} {
		flink.expect("EXPLAIN ANALYZE SELECT "+value+" FROM (SELECT u, moods, ROW(u, 1) AS r FROM t)", "!for the source's type")
	}
	flink.expect("SELECT COUNT(*) FROM t WHERE ARRAY[u][1] = 'low' AND ARRAY_JOIN(ARRAY[u], ',') > 'a' AND UPPER(u) > 'A'", "1")
}

func TestAddedCascadeFailsItsReaders(t *testing.T) {
	f := followSource(t, true, "")
	f.exec(`CREATE TABLE d.parents (id int PRIMARY KEY); CREATE TABLE d.children (id int PRIMARY KEY, parent int);
		INSERT INTO d.parents VALUES (1), (2), (3); INSERT INTO d.children VALUES (1, 1), (2, 2), (3, 3)`)
	parents, children := f.follow("SELECT * FROM d.parents"), f.follow("SELECT * FROM d.children")
	f.after("ALTER TABLE d.children ADD CONSTRAINT plain FOREIGN KEY (parent) REFERENCES d.parents (id)",
		"INSERT INTO d.children VALUES (4, 3)")
	f.exec(`ALTER TABLE d.children DROP FOREIGN KEY plain,
		ADD CONSTRAINT owner FOREIGN KEY (parent) REFERENCES d.parents (id) ON DELETE CASCADE;
		DELETE FROM d.parents WHERE id = 1`)
	awaitState(f.s, children, "FAILED")
	f.s.expect("SHOW MATERIALIZED TABLES", "~the foreign key owner of d.children cascades")
	f.s.await("SELECT count(*) FROM "+parents, "2")
	f.s.expect("SELECT count(*) FROM src.d.children", "3")
	resume := "ALTER MATERIALIZED TABLE " + children + " RESUME"
	f.s.expect(resume, "!'scan.cascades' = 'warn'")
	f.s.expect("ALTER CATALOG src SET ('scan.cascades' = 'warn');"+resume, "")
	f.after("ALTER TABLE d.children ADD CONSTRAINT positive CHECK (id > 0)", "INSERT INTO d.children VALUES (5, 3)")

	f.s.expect("DROP MATERIALIZED TABLE m0; DROP MATERIALIZED TABLE m1; ALTER CATALOG src SET ('scan.cascades' = 'fail')", "")
	f.s.expect("CREATE TABLE hole (id INT) WITH ('connector' = 'blackhole'); SET 'table.dml-sync' = 'true'", "")
	f.s.expect("SET 'execution.runtime-mode' = 'streaming'; INSERT INTO hole SELECT id FROM src.d.children", "!of d.children cascades")
}

func TestAttachedMySQL(t *testing.T) {
	b := bank{servertest.MariaDB(t, "--log-bin=log", "--binlog-format=ROW", "--server-id=1"), t}
	b.exec(`CREATE DATABASE bank; CREATE TABLE bank.a (id int PRIMARY KEY, v int, name varchar(9), unread date);
		CREATE TABLE bank.b LIKE bank.a; INSERT INTO bank.a VALUES (1, 0, 'Ann', NULL); INSERT INTO bank.b SELECT * FROM bank.a`)
	s := pgConnect(t, startPostgresNode(t, 1), "")
	s.expect(fmt.Sprintf("CREATE CATALOG my WITH ('type' = 'mysql-cdc', 'hostname' = '127.0.0.1', 'port' = '%d', 'username' = 'root')",
		b.Port), "")
	s.expect("SHOW TABLES FROM my.bank; SELECT name FROM my.bank.a", "a b Ann")
	s.expect("SELECT id FROM my.bank.a WHERE name LIKE 'a%'", "!type varchar COLLATE")
	s.expect("CREATE MATERIALIZED TABLE whole FRESHNESS = INTERVAL '0.1' SECOND AS SELECT * FROM my.bank.a; SELECT name FROM whole", "Ann")
	for _, table := range []string{"a", "b"} {
		s.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE %s FRESHNESS = INTERVAL '0.1' SECOND AS SELECT SUM(v) AS v FROM my.bank.%[1]s",
			table), "")
		s.await("TABLE "+table, "0")
	}
	s.expect("DROP MATERIALIZED TABLE whole", "")
	b.exec("ALTER TABLE bank.a DROP unread")
	for range 50 {
		b.exec("BEGIN; UPDATE bank.a SET v = v + 1; UPDATE bank.b SET v = v - 1; COMMIT")
		s.expect("SELECT a.v + b.v FROM a, b", "0")
	}
	s.await("SELECT * FROM a, b", "50|-50")
	b.exec("CREATE TABLE bank.c (id int PRIMARY KEY, a int, FOREIGN KEY (a) REFERENCES bank.a (id) ON DELETE CASCADE)")
	const overCascade = "CREATE MATERIALIZED TABLE c AS SELECT COUNT(*) AS n FROM my.bank.c"
	s.expect(overCascade, "!'scan.cascades' = 'warn'")
	s.expect("ALTER CATALOG my SET ('scan.cascades' = 'warn');"+overCascade+"; DROP MATERIALIZED TABLE c", "")
	s.expect("DROP MATERIALIZED TABLE a; DROP MATERIALIZED TABLE b", "")
	if !strings.Contains(s.notices, "can become stale") || strings.Contains(s.notices, "replication slot") {
		t.Errorf("notices: %s", s.notices)
	}
}

func TestAttachedNamesAreNoPatterns(t *testing.T) {
	onEachSource(t, "", func(f *followedSource, mysql bool) {
		quoted := strings.NewReplacer("`", `"`).Replace
		if mysql {
			quoted = strings.Clone
		}
		f.exec(quoted("CREATE SCHEMA `e.f+`; CREATE TABLE d.axb (k int PRIMARY KEY, v text); INSERT INTO d.axb VALUES (9, 'other')"))
		for i, name := range []string{"d.`a.b`", "d.`sales (eu) [*]$`", "`e.f+`.`g.h`"} {
			name = quoted(name)
			f.exec("CREATE TABLE " + name + " (k int PRIMARY KEY, v text); INSERT INTO " + name + " VALUES (1, 'a')")
			f.s.expect("SELECT k, v FROM src."+name, "1|a")
			table := fmt.Sprint("n", i)
			f.s.expect("CREATE MATERIALIZED TABLE "+table+eachSecond+"SELECT k, v FROM src."+name, "")
			f.s.await("SELECT * FROM "+table, "1|a")
			f.exec("TRUNCATE " + name + "; INSERT INTO " + name + " VALUES (2, 'b'); INSERT INTO d.axb VALUES (" + fmt.Sprint(i) + ", 'c')")
			f.s.await("SELECT * FROM "+table, "2|b")
		}
	})
}
