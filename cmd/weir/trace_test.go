//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// tracedShop is a node that exports to Jaeger, and a database with three tables.
func tracedShop(t *testing.T) (*pipelineScene, *jaeger) {
	j, s := startJaeger(t), newPostgresUser(t)
	s.sql(`CREATE TABLE customers (id int PRIMARY KEY, name text); INSERT INTO customers VALUES (1, 'ann');
		CREATE TABLE products (id int PRIMARY KEY, title text); INSERT INTO products VALUES (1, 'pen');
		CREATE TABLE orders (id serial PRIMARY KEY, customer int, product int, cents int); INSERT INTO orders VALUES (0, 1, 1, 1)`)
	s.background(s.env, "weir start --slots 6 --data-dir node -D execution.checkpointing.interval=500ms "+
		"-D traces.reporter.jaeger.exporter.endpoint="+j.Endpoint)
	s.until("weir list && echo ready", "ready")
	return s, j
}

// traceOrder inserts orders of an amount until weir trace has followed one to its end, and returns the trace's ID.
func (s *pipelineScene) traceOrder(job string, cents int) string {
	s.t.Helper()
	out := s.shell(fmt.Sprintf(`while sleep 0.5; do psql -Xqc 'INSERT INTO orders VALUES (DEFAULT, 1, 1, %d)'; done &
		weir trace %s --where 'cents = %[1]d'`, cents, job))
	s.t.Log(out)
	found := regexp.MustCompile(`(?m)^trace (\w+)$`).FindStringSubmatch(out)
	if found == nil || strings.Contains(out, "--wait") {
		s.t.Fatal("the trace is not complete")
	}
	return found[1]
}

func TestTraceThroughTables(t *testing.T) {
	s, j := tracedShop(t)
	run := func(script string) { s.shell(`weir sql --node "$WEIR_NODE" -e "` + script + `"`) }
	script := "SET 'parallelism.default' = '2';"
	for table, columns := range map[string]string{
		"customers": "name STRING", "products": "title STRING", "orders": "customer INT, product INT, cents INT",
	} {
		script += fmt.Sprintf(`CREATE TABLE %s (id INT, %s, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'postgres-cdc',
			'hostname' = '127.0.0.1', 'port' = '%d', 'username' = 'weir', 'password' = 'unchecked', 'database-name' = 'postgres',
			'schema-name' = 'public', 'table-name' = '%[1]s', 'slot.name' = 'shop');`, table, columns, s.db.Port)
	}
	run(script + `CREATE MATERIALIZED TABLE sales FRESHNESS = INTERVAL '1' SECOND AS SELECT o.id, name, title, cents
			FROM orders o JOIN customers c ON customer = c.id JOIN products p ON product = p.id WHERE cents > 0;
		CREATE MATERIALIZED TABLE totals FRESHNESS = INTERVAL '1' SECOND AS SELECT name, SUM(cents) AS total FROM sales GROUP BY name`)
	var list struct{ Jobs []struct{ ID, Status string } }
	job := ""
	s.patiently("the job of the tables runs", func() error {
		err := json.Unmarshal([]byte(s.rest("GET", "/jobs", nil)), &list)
		for _, listed := range list.Jobs {
			if listed.Status == "RUNNING" {
				job = listed.ID
			}
		}
		return cmp.Or(err, unless(job != ""))
	})
	run(`SET 'pipeline.name' = 'reader'; CREATE TABLE elsewhere (id INT, cents INT) WITH ('connector' = 'blackhole');
		INSERT INTO elsewhere SELECT id, cents FROM sales`)
	j.await(t, s.traceOrder("reader", 5), `"title":"pen","cents":5`, "elsewhere", "|written|")

	const captured = `"customer":1,"product":1,"cents":700,"table":"orders"`
	const joined, visible = `"name":"ann","title":"pen"`, "|committed||in the table since"
	trace := s.traceOrder(job, 700)
	j.await(t, trace, captured, joined, "sales", visible)
	j.await(t, trace, captured, joined, "sales", "totals", visible)
	j.await(t, trace, captured, joined, "sales", "elsewhere", "|written|")
	j.await(t, s.traceOrder(job, -1), "|filtered||filtered by ", "cents > 0")
}

func TestTraceThroughPipeline(t *testing.T) {
	for name, sink := range map[string]func(*pipelineScene) string{
		"jdbc": (*pipelineScene).postgresSink,
		"iceberg": func(s *pipelineScene) string {
			return "type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: " + s.dir + "/lake"
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, j := tracedShop(t)
			s.writePipeline(s.postgresSource(), sink(s), "evolve",
				"transform: [{source-table: public.orders, projection: 'id, cents * 2 AS twice', filter: cents > 0}]")
			s.shell("weir run pipeline.yaml --detached")
			s.until("weir pipeline status bank", "following")
			j.await(t, s.traceOrder("bank", 700), `"cents":700,"table":"orders","op":"insert"`, `"twice":1400`, "|committed|", "checkpoint")
			j.await(t, s.traceOrder("bank", -1), "|filtered||filtered by cents > 0")
		})
	}
}
