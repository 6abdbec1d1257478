package node

import (
	"strings"
	"testing"
)

// dbtModel has the usual form of a model of dbt, which begins and ends with a star.
const dbtModel = `WITH orders AS (SELECT * FROM shop.public.orders), named AS (SELECT * FROM names),
	final AS (SELECT name, sum(cents) AS cents FROM orders JOIN named ON named.id = customer GROUP BY name)
	SELECT * FROM final`

func TestAModelDependsOnlyOnTheColumnsThatItReads(t *testing.T) {
	a := attachShop(t, shopSchema)
	const run = "CREATE OR ALTER MATERIALIZED TABLE totals" + eachSecond + dbtModel
	a.s.expect("CREATE VIEW names AS SELECT id, name, born FROM shop.public.customers;"+run, "") // born has a value that no DATE can hold
	a.s.await("SELECT * FROM totals ORDER BY name", "ann|30 bob|30")
	jobs := a.s.run("SHOW JOBS")
	a.exec("ALTER TABLE orders DROP note, ADD tax int; UPDATE orders SET cents = cents + 1")
	a.s.await("SELECT * FROM totals ORDER BY name", "ann|32 bob|31")
	a.s.expect(run+"; SHOW JOBS", jobs)

	a.exec("ALTER TABLE orders ALTER due TYPE text")
	a.create("whole", "WITH orders AS (SELECT * FROM shop.public.orders) SELECT * FROM orders", "")
	a.s.await("SELECT * FROM whole WHERE id = 1", a.ask("SELECT concat(id, '|', customer, '|', cents, '||') FROM orders WHERE id = 1"))
}

func TestAnArrayWithOtherSubscriptsIsAnError(t *testing.T) {
	a := attachShop(t, "CREATE TABLE t (id int PRIMARY KEY, a int[]); INSERT INTO t VALUES (1, '[0:1]={7,8}')")
	a.s.expect("SELECT a[1] FROM shop.public.t", "!do not begin at 1")
	a.s.expect("SELECT id FROM shop.public.t", "1")
}

func TestARefusalNamesAllTablesThatCannotBeCaptured(t *testing.T) {
	a := attachShop(t, "CREATE TABLE x (n int); CREATE TABLE y (n int); CREATE TABLE z (n int)")
	a.create("m", "SELECT count(*) FROM x JOIN y USING (n) JOIN z USING (n)", "!these tables cannot be captured either: y, z")
}

func TestEachTableGetsTheWarningsOfItsQuery(t *testing.T) {
	a := attachShop(t, shopSchema)
	for _, name := range []string{"first", "second"} {
		a.s.notices = ""
		a.create(name+"_ages", "SELECT id, current_date - due AS age FROM orders", "")
		if !strings.Contains(a.s.notices, "is joined with the clock") {
			t.Errorf("the %s table has the notices %q", name, a.s.notices)
		}
	}
}
