package session_test

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

const newestStreaming = "SET 'execution.runtime-mode' = 'streaming'; SET 'table.optimizer.streaming-plan-version' = '3';"

// The keys are in the order of EXPLAIN, which has the last operator first.
func TestOrderOfStreamingJoins(t *testing.T) {
	const (
		product  = "COUNT(*) FROM dim x, big y, fact f WHERE f.a = x.id AND f.b = y.id"
		filtered = "COUNT(*) FROM fact f JOIN dim x ON f.a = x.id JOIN big y ON f.b = y.id WHERE y.s = 'rare'"
		written  = "id, id = a, b;  = "
		binary   = "SET 'table.optimizer.multi-join.enabled' = 'false';"
		sizes    = `SET 'table.optimizer.statistics' = '{"fact": {"rows": 100000}, "dim": {"rows": 100}, "big": {"rows": 100}}';`
	)
	for _, c := range []struct{ set, query, want string }{
		{"", product, "id = a; b = id"},
		{"", "COUNT(*) FROM dim x JOIN dim y ON x.up = y.up JOIN fact f ON f.a = x.id AND f.b = y.id", "up, b = up, id; id = a"},
		{"", "COUNT(*) FROM fact f, dim x WHERE f.a = x.id AND x.up = 1 OR f.a = x.id AND f.b = 2", "a = id"},
		{"", "COUNT(*) FROM fact WHERE a = (SELECT MAX(up) AS m FROM dim)", "a = m"},
		{"", "COUNT(*) FROM fact f JOIN dim x ON f.a = x.id WHERE x.id IN (SELECT up FROM dim)", "id = a; id = up"},
		{sizes + binary, filtered, "a = id; b = id"},

		// These stay as they are written.
		{binary, filtered, "b = id; a = id"},
		{"", "/*+ NO_MULTI_JOIN */ " + product, written},
		{"", strings.Replace(product, "COUNT(*)", "LAST_VALUE(y.id)", 1), written},
		{"", "COUNT(*) FROM (SELECT " + strings.Replace(product, "COUNT(*)", "x.up + f.a + f.b AS s", 1) + ") WHERE s = 0" +
			strings.Repeat(" OR s = 1", 150), written},
		{"", product + " AND CAST(x.s AS INT) < y.id", written},
		{"SET 'table.exec.state.ttl' = '1 d';", product, written},
		{"SET 'table.optimizer.join-reorder-enabled' = 'false';", product, written},
		{"SET 'table.optimizer.streaming-plan-version' = '2';", product, written},
	} {
		_, got := collecting(t, engine{t}, joinTables+newestStreaming+c.set+"EXPLAIN SELECT "+c.query)
		var keys []string
		for _, m := range regexp.MustCompile(`keys=\[(.*?)\]`).FindAllStringSubmatch(strings.Join(got.Lines(true), "\n"), -1) {
			keys = append(keys, m[1])
		}
		if strings.Join(keys, "; ") != c.want {
			t.Errorf("%s%s joins by %q, want %q", c.set, c.query, keys, c.want)
		}
	}
}

func TestColumnsThatJoinsStore(t *testing.T) {
	const exists = "f.b FROM fact f WHERE f.s > 'a' AND NOT EXISTS (SELECT * FROM dim x WHERE x.up = f.a AND x.s = 'b')"
	for _, c := range []struct{ set, query, want string }{
		{"", exists, "a b id up"},
		{"SET 'table.exec.state.ttl' = '1 d';", exists, "a b id up"},
		{"", "f.b FROM fact f WHERE EXISTS (SELECT * FROM dim x WHERE x.id = f.a AND x.up <> f.b AND x.s = 'b')", "a b id up"},
		{"", "x.up FROM fact f LEFT JOIN dim x ON f.a = x.id AND x.s LIKE 'a%'", "a id up"},
		{"SET 'table.optimizer.streaming-plan-version' = '2';", exists, "a b s ts id up s up"},
	} {
		var got []string
		for _, n := range submitJoin(t, c.set+"INSERT INTO o SELECT "+c.query).Graph.Graph().Nodes {
			if n.Kind != "Join" {
				continue
			}
			for _, column := range strings.Split(n.Format, "\n")[2:] {
				got = append(got, strings.Fields(column)[0])
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s%s stores %q, want %q", c.set, c.query, got, c.want)
		}
	}
}

func TestSavepointSelectsItsJoins(t *testing.T) {
	checkSavepointSelectsItsPlan(t, "fact f, dim x WHERE f.a = x.id AND x.up = 1 OR f.a = x.id AND f.b = 2")
	checkSavepointSelectsItsPlan(t, "fact f WHERE EXISTS (SELECT * FROM dim x WHERE x.id = f.a AND x.s = 'b')")
}

func checkSavepointSelectsItsPlan(t *testing.T, from string) {
	job := submitJoin(t, "SET 'execution.savepoint.path' = 'savepoint'; INSERT INTO o SELECT COUNT(*) FROM "+from)
	older, _ := session.OlderScript(job.Script)
	for script, want := range map[string]*stream.Job{job.Script: job.Graph, older: job.Older} {
		saved, err := session.Replay("job", script, nil)
		if err != nil || want == nil {
			t.Fatal(want, err)
		}
		uids := map[string]bool{}
		for _, n := range saved.Graph().Nodes {
			uids[n.UID] = true
		}
		if session.NeedsOlder(job.Graph, job.Older, func(uid string) bool { return uids[uid] }) != (want == job.Older) {
			t.Errorf("the savepoint selects the other plan:\n%s", script)
		}
	}
}

// The written joins leave their rows partitioned by the groups' key, and the reordered ones do not.
func TestGroupsAfterReorderedJoins(t *testing.T) {
	_, got := collecting(t, engine{t}, newestStreaming+`SET 'parallelism.default' = '3';`+
		csvTable(t, t.TempDir(), "t", "id INT, k INT", "1,1\n2,1\n3,1\n4,1\n5,1\n6,1\n")+`
		SELECT k, SUM(n) AS n FROM (SELECT c.k, a.id / b.id AS n FROM t a JOIN t b ON a.id < 9 JOIN t c ON a.k = c.k
			AND (c.id = b.id AND a.id = b.id OR c.id = b.id AND a.id > 6)) GROUP BY k`)
	if lines := got.Lines(false); len(lines) != 1 || !strings.Contains(lines[0], "6") {
		t.Errorf("got %s, want one group of 6 rows", lines)
	}
}

// changeTable is csvTable for a change log in Debezium's JSON.
func changeTable(t *testing.T, name, columns, log string) string {
	return strings.Replace(csvTable(t, t.TempDir(), name, columns, log), "'csv', 'csv.null-literal' = '-'", "'debezium-json'", 1)
}

// Random joins of change logs, reordered by keys and by wrong sizes, equal those of the final rows in SQLite.
func TestStreamingJoinsKeepResults(t *testing.T) {
	seeds, queries := *seeds, 10
	if testing.Short() {
		seeds, queries = 1, 3
	}
	for seed := range seeds {
		q, script := &querier{Rand: rand.New(rand.NewPCG(seed, 4))}, newestStreaming
		db, err := sql.Open("sqlite", ":memory:")
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		db.SetMaxOpenConns(1)
		for _, name := range []string{"t", "u", "v"} {
			log, insert := "", "CREATE TABLE "+name+" (c0 BIGINT, c1 TEXT, c2 BIGINT);"
			key := q.pick("", ", PRIMARY KEY (c0) NOT ENFORCED")
			for id := range 6 {
				c0, c1, c2, before := fmt.Sprint(id), "", "", "null"
				if key == "" {
					c0 = q.pick("0", "1", "2", "3", "null")
				}
				for _, op := range "cuu"[:1+q.IntN(3)] {
					c1, c2 = q.pick(`"a"`, `"b"`, `"ab"`, "null"), q.pick("0", "1", "2", "3", "1", "null")
					after := fmt.Sprintf(`{"c0": %s, "c1": %s, "c2": %s}`, c0, c1, c2)
					log, before = log+fmt.Sprintf(`{"op": "%c", "before": %s, "after": %s}`+"\n", op, before, after), after
				}
				insert += fmt.Sprintf("INSERT INTO %s VALUES (%s, %s, %s);", name, c0, strings.ReplaceAll(c1, `"`, "'"), c2)
			}
			if _, err := db.Exec(insert); err != nil {
				t.Fatal(err)
			}
			script += changeTable(t, name, "c0 BIGINT, c1 STRING, c2 BIGINT"+key, log)
		}
		s, got := collecting(t, engine{t}, script)
		for range queries {
			query := strings.NewReplacer("COUNT(*) OVER (PARTITION BY c0)", "c2", "FULL JOIN", "JOIN").Replace(q.joinQuery(2+q.IntN(4), 1))
			query = q.pick(query, query+" AND 1 < (SELECT MAX(c2) FROM u)", "SELECT c0, COUNT(*) AS n FROM ("+query+") AS w GROUP BY c0",
				"SELECT * FROM ("+query+") AS w WHERE c2"+q.pick(" = ", " < ")+"(SELECT MAX(c2) FROM u)")
			want, err := lite(db, query)
			if err != nil {
				t.Fatalf("seed %d: SQLite: %v\n%s", seed, err, query)
			}
			s.Settings["table.optimizer.statistics"], s.Settings["parallelism.default"] = q.madeUpStatistics(), q.pick("1", "3")
			s.Settings["table.exec.mini-batch.enabled"] = q.pick("true", "true", "false")
			if err := s.Run(t.Context(), query); err != nil || !slices.Equal(got.Lines(false), want) {
				t.Errorf("seed %d, %v: %s: %v\n got %s\nwant %s", seed, s.Settings, query, err, got.Lines(false), want)
			}
		}
	}
}

// A left join emits a change for each row that it processes, whenever its other input arrives.
func TestWhereJoinsCancelChanges(t *testing.T) {
	const miniBatch = "SET 'table.exec.mini-batch.enabled' = 'true';"
	tables := newestStreaming + changeTable(t, "nobody", "id INT", "") + changeTable(t, "t", "id INT, unused INT",
		`{"op": "c", "after": {"id": 1, "unused": 1}}`+"\n"+`{"op": "u", "before": {"id": 1, "unused": 1}, "after": {"id": 1, "unused": 2}}`)
	for _, c := range []struct {
		set, column string
		changes     int
	}{
		{miniBatch, "t.id", 1},
		{"", "t.id", 3},
		{miniBatch, "t.id + RAND()", 3},
		{miniBatch, "LAST_VALUE(t.id)", 3},
		{miniBatch + "SET 'table.exec.state.ttl' = '1 d';", "t.id", 3},
	} {
		_, got := collecting(t, engine{t}, tables+c.set+"EXPLAIN ANALYZE SELECT "+c.column+" FROM t LEFT JOIN nobody n ON t.id = n.id")
		plan := strings.Join(got.Lines(true), "\n")
		if !regexp.MustCompile(fmt.Sprintf(`Join\(.*?\) rows=\[%d\]`, c.changes)).MatchString(plan) {
			t.Errorf("%s%s: want %d changes of the join:\n%s", c.set, c.column, c.changes, plan)
		}
	}
}
