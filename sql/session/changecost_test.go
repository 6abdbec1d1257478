package session_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const netChanges = `SET 'execution.runtime-mode' = 'streaming'; SET 'table.optimizer.streaming-plan-version' = '4';
	SET 'table.exec.mini-batch.enabled' = 'true';`

// changingShops writes random changelogs with NULLs and sums that overflow, and returns the statements that declare them.
func changingShops(t *testing.T, options string) (script string) {
	r := rand.New(rand.NewPCG(1, 2))
	value := func(n, factor int) any {
		if r.IntN(6) == 0 {
			return "null"
		}
		return r.IntN(n) * factor
	}
	for i, name := range []string{"regions", "shops", "orders"} {
		var log strings.Builder
		rows, path := slices.Repeat([]string{"null"}, []int{8, 20, 80}[i]), filepath.Join(t.TempDir(), name)
		for range 5 * len(rows) {
			id, op := r.IntN(len(rows)), "u"
			row := fmt.Sprintf(`{"id":%d,"up":%v,"v":%v,"n":%v,"f":%v,"d":%v}`, id, value(5*i+3, i), value(3, 1), value(4, 700_000_001),
				r.Float64(), value(99, 1))
			if rows[id] == "null" {
				op = "c"
			} else if r.IntN(5) == 0 {
				op, row = "d", "null"
			}
			fmt.Fprintf(&log, `{"op":%q,"before":%s,"after":%s}`+"\n", op, rows[id], row)
			rows[id] = row
		}
		if err := os.WriteFile(path, []byte(log.String()), 0o666); err != nil {
			t.Fatal(err)
		}
		script += fmt.Sprintf(`CREATE TABLE %s (id INT PRIMARY KEY NOT ENFORCED, up INT, v INT, n INT, f DOUBLE, d DECIMAL(9, 2))
			WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'debezium-json'%s);`, name, path, options)
	}
	return script
}

func TestAggregationBeforeAJoin(t *testing.T) {
	const (
		sums    = "COUNT(*), COUNT(o.n), SUM(o.n), SUM(o.d * 2), MIN(o.n), MAX(o.f), COUNT(*) FILTER (WHERE o.v > 0)"
		unsplit = "AVG(o.n), AVG(o.d), COUNT(DISTINCT o.v), SUM(DISTINCT o.n), ROUND(SUM(o.f), 9), ROUND(AVG(o.f), 9)"
		all     = "INNER LEFT RIGHT FULL"
	)
	tables := changingShops(t, "") + csvTable(t, t.TempDir(), "sales", "up INT, n INT", "0,1\n0,2\n2,-\n-,3\n4,4\n99,5\n")
	batch, want := collecting(t, engine{t}, tables)
	streaming, got := collecting(t, engine{t}, tables+netChanges+"SET 'parallelism.default' = '2';")
	for _, c := range []struct{ keys, calls, facts, rest, splitFor string }{
		{"s.v", sums, "orders", "", all},
		{"s.v + 1, o.v", sums, "orders", "", all},
		{"s.v", "COUNT(*), MAX(o.n), SUM(o.n)", "sales", "", all},
		{"s.v", "COUNT(*)", "orders", "AND s.v > 0 WHERE s.n > 0 OR o.up IS NULL", all},
		{"r.v", sums, "orders", "LEFT JOIN regions r ON s.up = r.id", all},
		{"s.id, s.v", unsplit, "orders", "", "INNER LEFT"},
		{"s.v", "SUM(COALESCE(o.v, 1))", "orders", "", "INNER RIGHT"},
		{"s.v", "ROUND(SUM(o.f), 9)", "orders", "", ""},
		{"s.v", "COUNT(DISTINCT o.v)", "orders", "", ""},
		{"s.v", "SUM(CAST(o.d AS DECIMAL(38, 2)))", "orders", "", ""},
		{"s.v", "SUM(10 / (o.v + 1))", "orders", "", ""},
		{"s.v", "SUM(o.n * s.n), SUM(s.v * o.v), SUM(o.v * o.n), COUNT(*)", "orders", "", all},
		{"o.v", "SUM(s.d * o.n), SUM(o.d * s.d), SUM(o.d * (s.n + 1)) FILTER (WHERE o.n > 0)", "orders", "", all},
		{"s.v", "SUM(CAST(s.n AS BIGINT) * o.n * r.n)", "orders", "LEFT JOIN regions r ON s.up = r.id", ""},
		{"s.v", "SUM(o.n * (CAST(s.n AS BIGINT) * r.n))", "orders", "LEFT JOIN regions r ON s.up = r.id", all},
		{"s.v", "SUM(o.d * CAST(s.n AS BIGINT))", "orders", "", ""},
		{"s.v", "SUM(DISTINCT o.v * s.v)", "orders", "", ""},
		{"s.v", "ROUND(SUM(o.f * s.f), 9)", "orders", "", ""},
		{"s.v", "SUM(o.v + s.v)", "orders", "", ""},
		{"s.v", sums, "orders", "AND o.n > s.n", ""},
		{"s.id", sums, "orders", "", ""},
	} {
		for kind := range strings.FieldsSeq(all) {
			query := fmt.Sprintf("SELECT %s, %s FROM shops s %s JOIN %s o ON o.up = s.id %s GROUP BY %[1]s", c.keys, c.calls, kind, c.facts, c.rest)
			if err := streaming.Run(t.Context(), "EXPLAIN "+query); err != nil {
				t.Fatal(err)
			}
			plan := strings.Join(got.Lines(true), "\n")
			isSplit := strings.Count(plan, "GroupAggregate") == 2
			if isSplit != strings.Contains(c.splitFor, kind) {
				t.Errorf("%s has the plan\n%s", query, plan)
			}
			if !isSplit {
				continue
			}
			if err := errors.Join(streaming.Run(t.Context(), query), batch.Run(t.Context(), query)); err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(got.Lines(false), want.Lines(false)) {
				t.Errorf("%s\n got %s\nwant %s", query, got.Lines(false), want.Lines(false))
			}
		}
	}
}

func TestWholePartitionsAreJoinedWithTheirGroups(t *testing.T) {
	tables := changingShops(t, "")
	batch, want := collecting(t, engine{t}, tables)
	streaming, got := collecting(t, engine{t}, tables+netChanges+"SET 'parallelism.default' = '2';")
	for _, c := range []struct {
		overs int // that remain
		query string
	}{
		{0, "id, MAX(n) OVER w, MIN(f) OVER w, COUNT(*) OVER w, SUM(n) OVER w, AVG(d) OVER w FROM orders WINDOW w AS (PARTITION BY up)"},
		{0, "v, COUNT(DISTINCT n) OVER (PARTITION BY up, v + 1), MAX(id) OVER () FROM orders"},
		{0, "COUNT(*) OVER () FROM orders"},
		{0, "id FROM (SELECT id, d, AVG(d) OVER (PARTITION BY v) AS mean FROM orders) WHERE d > mean"},
		{0, "most, COUNT(*) FROM (SELECT MAX(d) OVER (PARTITION BY up) AS most FROM orders) GROUP BY most"},
		{0, "up, v, SUM(COUNT(*)) OVER (PARTITION BY v) FROM orders GROUP BY up, v"},
		{0, "o.id, MAX(s.n) OVER (PARTITION BY o.v) FROM orders o LEFT JOIN shops s ON o.up = s.id"},
		{1, "id, ROW_NUMBER() OVER (PARTITION BY v ORDER BY id), MAX(n) OVER (PARTITION BY v) FROM orders"},
		{2, "id, MAX(n) OVER (PARTITION BY v), ROW_NUMBER() OVER (PARTITION BY v ORDER BY id) FROM orders"},
		{1, "id, 100 / (MAX(id) OVER (PARTITION BY v) - id + 1) FROM orders"},
		{1, "id, ROUND(SUM(f) OVER (PARTITION BY v), 9) FROM orders"},
		{1, "id, MAX(n) OVER (PARTITION BY f) FROM orders"},
	} {
		query, overs := "SELECT "+c.query, c.overs
		if err := streaming.Run(t.Context(), "EXPLAIN "+query); err != nil {
			t.Fatal(err)
		}
		if plan := strings.Join(got.Lines(true), "\n"); strings.Count(plan, "OverAggregate") != overs {
			t.Errorf("%s has the plan\n%s", query, plan)
		}
		if err := errors.Join(streaming.Run(t.Context(), query), batch.Run(t.Context(), query)); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(got.Lines(false), want.Lines(false)) {
			t.Errorf("%s\n got %s\nwant %s", query, got.Lines(false), want.Lines(false))
		}
	}
}

func TestExplainShowsCostlyChanges(t *testing.T) {
	const (
		join    = " FROM orders o JOIN shops s ON o.up = s.id"
		revenue = "s.v, SUM(o.n)" + join + " GROUP BY s.v"
		exists  = "id FROM orders o WHERE EXISTS (SELECT 1 FROM shops s WHERE o.up = s.id AND "

		aboveAverage = "id FROM orders WHERE n > (SELECT AVG(n) * 1.9 FROM orders)"
		clicks       = "CREATE TABLE clicks (k INT, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen');"
		inAMinute    = "a.n FROM clicks a JOIN clicks b ON a.k = b.k AND a.ts BETWEEN b.ts AND b.ts + INTERVAL '1' MINUTE"
	)
	tables, costly := changingShops(t, ", 'source.monitor-interval' = '1 s'"), regexp.MustCompile(`(\w+)\([^\\]*changeCost=`)
	for _, c := range []struct{ set, query, want string }{
		{"", revenue, ""},
		{"SET 'table.exec.mini-batch.enabled' = 'false';", revenue, "GroupAggregate"},
		{"SET 'table.exec.state.ttl' = '1 d';", revenue, "GroupAggregate"},
		{"SET 'table.optimizer.streaming-plan-version' = '3';", revenue, "GroupAggregate"},
		{"SET 'table.optimizer.agg-phase-strategy' = 'ONE_PHASE';", revenue, "GroupAggregate"},
		{"", "s.v, SUM(o.n * s.n)" + join + " GROUP BY s.v", ""},
		{"", "s.v, SUM(o.n + s.n)" + join + " GROUP BY s.v", "GroupAggregate"},
		{"", "o.id" + join + " AND o.n > s.n AND o.v > s.v", "Join"},
		{"", exists + "o.n > s.n)", ""},
		{"", exists + "o.n <> s.n)", "Join"},
		{"", exists + "o.n BETWEEN s.v AND s.n)", "Join"},
		{"SET 'table.exec.state.ttl' = '1 d';", exists + "o.n > s.n)", "Join"},
		{"SET 'table.exec.mini-batch.enabled' = 'false';", aboveAverage, "Join"},
		{"SET 'table.exec.state.ttl' = '1 d';", aboveAverage, "Calc"},
		{clicks, inAMinute, ""},
		{clicks, inAMinute + " AND a.n > b.n", "IntervalJoin"},
		{"", "o.id" + join + " AND o.n > s.n", ""},
		{"", "o.id" + join + " AND ABS(o.n - s.n) < 5", "Join"},
		{"", "o.id" + join + " JOIN regions r ON s.up = r.id AND r.n > o.n", "MultiJoin"},
		{"", aboveAverage, ""},
		{"", "o.id FROM orders o LEFT JOIN shops s ON o.up = s.id WHERE COALESCE(o.n - s.n, 0) = 0", "Calc"},
		{"", "up, ARRAY_AGG(n) FROM orders GROUP BY up", "GroupAggregate"},
		{"", "up, PERCENTILE(n, 0.5) FROM orders GROUP BY up", ""},
		{"", "MAX(n) OVER (PARTITION BY up ORDER BY id) FROM orders", ""},
		{"", "COUNT(DISTINCT n) OVER (PARTITION BY up ORDER BY id) FROM orders", "OverAggregate"},
		{"", "MAX(n) OVER (PARTITION BY up) FROM orders", ""},
		{"SET 'table.exec.mini-batch.enabled' = 'false';", "MAX(n) OVER (PARTITION BY up) FROM orders", "OverAggregate"},
		{"SET 'table.optimizer.streaming-plan-version' = '3';", "MAX(n) OVER (PARTITION BY up) FROM orders", "OverAggregate"},
	} {
		_, got := collecting(t, engine{t}, tables+netChanges+c.set+"EXPLAIN SELECT "+c.query)
		plan, operators := strings.Join(got.Lines(true), "\n"), ""
		for _, m := range costly.FindAllStringSubmatch(plan, -1) {
			operators += m[1]
		}
		if operators != c.want {
			t.Errorf("%s%s has the plan\n%s", c.set, c.query, plan)
		}
	}
}
