package node

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
)

// typedColumn is a column of the source's tables, with the values that it gets. Each query has the columns of graphShapes.
type typedColumn struct {
	name, definition string
	values, queries  []string
}

// floatShape is exact unless a group has an extreme value. The server's own sum would then depend on the order of its rows.
const floatShape = "SELECT k, CAST(CASE WHEN SUM(f) BETWEEN 0 AND 1000 THEN SUM(f) ELSE -1 END AS DECIMAL(9, 2)) AS v FROM %[1]s GROUP BY k"

func joinOn(column string) string {
	return "SELECT x.k, COUNT(*) AS v FROM %[1]s x JOIN %[2]s y ON x." + column + " = y." + column + " GROUP BY x.k"
}

func rowsWhere(condition string) string { return "SELECT k, v FROM %[1]s WHERE " + condition }

func perKey(aggregate string) string { return "SELECT k, " + aggregate + " AS v FROM %[1]s GROUP BY k" }

const someUUID = "'0f8fad5b-d9cb-469f-a165-70867728950e'"

var postgresColumns = []typedColumn{
	{"f", "float8", []string{"1.5", "2.25", "0.5", "4", "1e18", "1e300", "'NaN'", "'Infinity'", "'-Infinity'"}, []string{floatShape}},
	{"c", "char(5)", []string{"'paid'", "'paid '", "'due'", "''"}, []string{rowsWhere("c = 'paid'"), perKey("SUM(length(c))"), joinOn("c")}},
	{
		"e", "urgency", []string{"'low'", "'medium'", "'high'"},
		[]string{rowsWhere("e IN ('low', 'high')"), rowsWhere("e >= 'medium'"), joinOn("e")},
	},
	{"u", "uuid", []string{someUUID, strings.ToUpper(someUUID), "md5('x')::uuid"}, []string{rowsWhere("u = " + someUUID), joinOn("u")}},
	{"d", "positive", []string{"1", "7"}, []string{perKey("SUM(d / 2)")}},
	{"n", "numeric", []string{"1.5", "1.50", "-0.01", "123456789012"}, []string{perKey("SUM(n)"), perKey("COUNT(DISTINCT n)")}},
	{
		"j", "jsonb", []string{`'{"a": 1, "b": 1}'`, `'{"b": 1.0, "a": 1}'`, `'{"a": null}'`, "'[]'"},
		[]string{rowsWhere(`j @> '{"b": 1}'`), perKey("SUM((j ->> 'a')::int)")},
	},
	{
		"r", "int[]", []string{"'{}'", "'{1, 2, 2}'", "'{NULL, 3}'"},
		[]string{rowsWhere("k = ANY (r)"), "SELECT k, item AS v FROM %[1]s, unnest(r) items (item)"},
	},
}

var mysqlColumns = []typedColumn{
	{"f", "double", []string{"1.5", "2.25", "0.5", "4", "1e18", "1e300"}, []string{floatShape}},
	{"c", "char(5) COLLATE utf8mb4_nopad_bin", []string{"'paid'", "'paid '", "'Paid'", "''"}, []string{rowsWhere("c = 'paid'"), joinOn("c")}},
	{"e", "enum('low', 'high') COLLATE utf8mb4_nopad_bin", []string{"'low'", "'high'"}, []string{rowsWhere("e = 'low'"), joinOn("e")}},
	{"w", "varchar(5) COLLATE utf8mb4_general_ci", []string{"'ann'", "'ANN '", "'bob'"}, []string{rowsWhere("w = 'Ann'"), joinOn("w")}},
	{"d", "int unsigned", []string{"1", "4294967295"}, []string{perKey("SUM(d)")}},
	{"n", "decimal(14, 2)", []string{"1.5", "-0.01", "123456789012"}, []string{perKey("SUM(n)"), perKey("COUNT(DISTINCT n)")}},
	{"j", "json", []string{`'{"a": 1}'`, "'[]'"}, []string{perKey("COUNT(j)")}},
}

// attachedGraph is a set of materialized tables t0, t1 and so on, over the tables a and b of an attached database. The first ones
// read a typedColumn each.
type attachedGraph struct {
	bank
	s       *pgSession
	mysql   bool
	random  *rand.Rand
	columns []typedColumn
	queries []string
	tick    int
}

func (g *attachedGraph) pick(all ...string) string { return all[g.random.IntN(len(all))] }

func (g *attachedGraph) createSource() {
	g.columns = mysqlColumns
	if !g.mysql {
		g.columns = postgresColumns
		g.exec("CREATE TYPE urgency AS ENUM ('low', 'medium', 'high'); CREATE DOMAIN positive AS int CHECK (VALUE > 0)")
	}
	columns := "id int PRIMARY KEY, unread int, k int, v int"
	for _, c := range g.columns {
		columns += ", " + c.name + " " + c.definition
	}
	g.exec(fmt.Sprintf(`CREATE SCHEMA shop; CREATE TABLE shop.a (%s); CREATE TABLE shop.b (%[1]s);
		CREATE TABLE shop.tick (id int PRIMARY KEY, v int); INSERT INTO shop.tick VALUES (0, 0)`, columns))
}

// transact commits random changes of both tables. The server rounds v to its present type.
func (g *attachedGraph) transact() {
	g.tick++
	script := "BEGIN; UPDATE shop.tick SET v = v + 1;"
	for range 20 {
		table, id := g.pick("shop.a", "shop.b"), g.random.IntN(20)
		names, values := []string{"k", "v"}, []string{g.pick("0", "1", "2", "3", "NULL"), g.pick("0", "1", "2", "2.25", "3.0625", "NULL")}
		for _, c := range g.columns {
			names, values = append(names, c.name), append(values, g.pick(append([]string{"NULL"}, c.values...)...))
		}
		at, remove := g.random.IntN(len(names)), fmt.Sprintf("DELETE FROM %s WHERE id = %d;", table, id)
		replace := remove + fmt.Sprintf("INSERT INTO %s (id, %s) VALUES (%d, %s);", table, strings.Join(names, ", "), id,
			strings.Join(values, ", "))
		script += g.pick(remove, replace, replace, fmt.Sprintf("UPDATE %s SET %s = %s WHERE id %% 7 = %d;", table, names[at], values[at], id%7))
	}
	g.exec(script + "COMMIT")
}

// migrate runs one of the kinds of migrations.
func (g *attachedGraph) migrate(kind int) {
	table, retype := g.pick("shop.a", "shop.b"), " ALTER %s TYPE %s"
	if g.mysql {
		retype = " MODIFY %s %s"
	}
	alter, types := "ALTER TABLE "+table, []string{"decimal(12, 2)", "decimal(14, 4)", "bigint", "int"}
	migrations := []string{
		"TRUNCATE " + table,
		alter + fmt.Sprintf(retype, "v", types[kind/3%len(types)]),
		g.pick(alter+" DROP unread; "+alter+" ADD unread int DEFAULT 1", alter+fmt.Sprintf(retype, "unread", "text")),
	}
	g.t.Log(migrations[kind%len(migrations)])
	g.exec(migrations[kind%len(migrations)])
}

// define gives table i a random query.
func (g *attachedGraph) define(i int) {
	shapes, inputs := graphShapes, []string{"src.shop.a", "src.shop.b"}
	if i < len(g.columns) {
		shapes = g.columns[i].queries
	} else {
		for k := range i {
			inputs = append(inputs, fmt.Sprint("t", k))
		}
	}
	g.queries[i] = strings.NewReplacer("%[1]s", g.pick(inputs...), "%[2]s", g.pick(inputs...)).Replace(g.pick(shapes...))
	g.run(fmt.Sprintf("CREATE OR ALTER MATERIALIZED TABLE t%d AS %s", i, g.queries[i]))
}

func (g *attachedGraph) run(statement string) {
	g.t.Log(statement)
	if got := g.s.run(statement); got != "" {
		g.t.Fatal(got)
	}
}

// trailingZeros end a number with a fraction.
var trailingZeros = regexp.MustCompile(`(?:\.0*|(\.\d*[1-9])0*)(\||$)`)

func sortedRows(text string) []string {
	rows := strings.Fields(text)
	for i, row := range rows {
		rows[i] = trailingZeros.ReplaceAllString(row, "$1$2")
	}
	slices.Sort(rows)
	return rows
}

// answer returns the server's rows for a query of the tables, whose columns are t, k and v.
func (g *attachedGraph) answer(query string) []string {
	with, all := "WITH clock AS (SELECT id AS k, v FROM shop.tick)", "string_agg(concat(t, '|', k, '|', v), ' ')"
	for i, query := range g.queries {
		with += fmt.Sprintf(", t%d AS (%s)", i, strings.ReplaceAll(query, "src.", ""))
	}
	if g.mysql {
		all = "group_concat(concat(t, '|', k, '|', v) SEPARATOR ' ')"
	}
	return sortedRows(g.ask(with + " SELECT COALESCE(" + all + ", '') FROM (" + query + ") x"))
}

// check waits for the first read that has the last transaction and no warning. That must be the server's result.
func (g *attachedGraph) check() {
	query, last := allRows(len(g.queries)), ""
	var got []string
	wait.Until(g.t, "the tables have the last transaction", func() bool {
		g.s.notices = ""
		text := g.s.run(query)
		if strings.HasPrefix(text, "!") {
			g.s.notices = text
		}
		if notice, _, _ := strings.Cut(g.s.notices, "\n"); notice != last {
			last = notice
			g.t.Log(notice)
		}
		got = sortedRows(text)
		return g.s.notices == "" && slices.Contains(got, fmt.Sprint("-1|0|", g.tick))
	})
	if want := g.answer(query); !slices.Equal(got, want) {
		g.t.Fatalf("after transaction %d:\n got %s\nwant %s", g.tick, got, want)
	}
	g.checkRatios()
}

// divisor is zero for some group after about half of the transactions, and within most of them. Its other values divide 60.
const divisor, ratiosInput = "MOD(SUM(id) + COUNT(v), 7)", "shop.a GROUP BY k"

// checkRatios expects the error of a table and of its reader exactly while the source has a zero divisor.
func (g *attachedGraph) checkRatios() {
	divisors := "(SELECT " + divisor + " AS n FROM " + ratiosInput + ") x"
	const zeroDivisor = "division by zero"
	want := zeroDivisor
	if g.ask("SELECT COUNT(*) FROM "+divisors+" WHERE n = 0") == "0" {
		want = g.ask("SELECT CAST(COALESCE(SUM(60 / n), 0) AS INTEGER) FROM " + divisors)
	}
	g.t.Log("the ratios give", want)
	for _, table := range []string{"ratios", "above_ratios"} {
		var got string
		// A table that fails while it is filled again keeps its previous rows, with the error as a warning, until the leader has switched.
		wait.Until(g.t, table+" has its new rows, or their error", func() bool {
			g.s.notices = ""
			got = g.s.run("SELECT CAST(COALESCE(SUM(v), 0) AS INTEGER) FROM " + table)
			if want == zeroDivisor && strings.Contains(got+g.s.notices, zeroDivisor) {
				got = zeroDivisor
			}
			return got == zeroDivisor || g.s.notices == ""
		})
		if got != want {
			g.t.Errorf("%s gives %s, want %s", table, got, want)
		}
	}
}

// TestRandomMigrations is part of make test-tables. Each round migrates a source table, and gives a materialized table another query or
// renames it and back. On three nodes, every other round kills one after the migration.
func TestRandomMigrations(t *testing.T) {
	skipUnlessTables(t)
	for _, database := range []string{"postgres", "mysql"} {
		for _, nodes := range []int{1, 3} {
			t.Run(fmt.Sprint(database, "-", nodes), func(t *testing.T) { testRandomMigrations(t, database == "mysql", nodes) })
		}
	}
}

func testRandomMigrations(t *testing.T, mysql bool, size int) {
	b, attach := startSource(t, mysql)
	g := &attachedGraph{bank: b, mysql: mysql, random: rand.New(rand.NewPCG(*transferSeed, uint64(size)))}
	g.createSource()
	var nodes []*nodeProcess
	var port int
	if size == 1 {
		port = startPostgresNode(t, 2)
	} else {
		var urls []string
		nodes, urls, _ = startTableCluster(t)
		wait.For(t, "the cluster answers", func() error { _, err := pgQuery(t, urls[0], "SHOW TABLES"); return err })
		_, _ = fmt.Sscanf(urls[0], "postgres://weir@127.0.0.1:%d", &port) // weirURL has made it
	}
	g.s = pgConnect(t, port, map[bool]string{false: "dbname=postgres"}[mysql])
	g.run(attach + "; SET 'parallelism.default' = '2'")
	g.run("CREATE MATERIALIZED TABLE clock" + eachSecond + "SELECT id AS k, v FROM src.shop.tick")
	g.run("CREATE MATERIALIZED TABLE ratios AS SELECT k, 60 / " + divisor + " AS v FROM src." + ratiosInput)
	g.run("CREATE MATERIALIZED TABLE above_ratios AS SELECT SUM(v) AS v FROM ratios")
	g.queries = make([]string, len(g.columns)+4)
	for i := range g.queries {
		g.transact()
		g.define(i)
	}
	g.check()
	for round := range *transferKills {
		g.transact()
		g.migrate(round)
		g.transact()
		if nodes != nil && round%2 == 1 {
			victim := nodes[1+g.random.IntN(2)] // the first has the session
			victim.kill()
			victim.again(t)
		}
		g.check()
		i := g.random.IntN(len(g.queries))
		if round%4 == 2 {
			g.run(fmt.Sprintf("%st%d RENAME TO away", alterTable, i))
			g.transact()
			g.run(fmt.Sprintf("%saway RENAME TO t%d", alterTable, i))
		} else {
			g.define(i)
		}
		g.transact()
		g.check()
	}
}
