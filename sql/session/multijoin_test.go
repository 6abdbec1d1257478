package session_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

const joinTables = `
	CREATE TABLE fact (a INT, b INT, s STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen');
	CREATE TABLE dim (id INT, up INT, s STRING, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'datagen');
	CREATE TABLE big (id BIGINT, s STRING, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'datagen');
	CREATE TABLE o (n BIGINT) WITH ('connector' = 'blackhole');`

// choosingEngine is planOnly for an engine whose jobs get the newest plan.
type choosingEngine struct{ *planOnly }

func (choosingEngine) ChoosesPlan() bool { return true }

func submitJoin(t *testing.T, script string) session.Job {
	t.Helper()
	engine := choosingEngine{&planOnly{}}
	if err := session.New(session.Config{Store: catalog.NewMemory(), Engine: engine}).Run(t.Context(), joinTables+script); err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	return engine.job
}

// joinsOf lists the joins of a job, each with the number of its inputs if it is a multi-way join.
func joinsOf(job *stream.Job) (all []string) {
	for _, n := range job.Graph().Nodes {
		if n.Feedback != nil {
			all = append(all, fmt.Sprint(n.Kind, n.Feedback.Input))
		} else if n.Kind == "Join" {
			all = append(all, n.Kind)
		}
	}
	return all
}

func TestChoiceOfMultiJoins(t *testing.T) {
	const (
		star     = " FROM fact f JOIN dim x ON f.a = x.id JOIN dim y ON f.b = y.id"
		manyMany = " FROM fact f JOIN fact g ON f.a = g.a JOIN fact h ON g.b = h.b"
		ttl      = "SET 'table.exec.state.ttl' = '1 d';"
		version3 = "SET 'table.optimizer.streaming-plan-version' = '3';"
		off, on  = "SET 'table.optimizer.multi-join.enabled' = 'false';", "SET 'table.optimizer.multi-join.enabled' = 'true';"
	)
	for _, c := range []struct{ set, hint, from, want, warning string }{
		{from: star, want: "MultiJoin3"},
		{from: star + " LEFT JOIN big z ON y.up = z.id", set: ttl, want: "MultiJoin4"},
		{from: star + " LEFT JOIN big z ON y.up = z.id", want: "MultiJoin4"},
		{from: " FROM fact f, dim x, dim y WHERE f.a = x.id AND x.up = y.id AND f.b > 0", want: "MultiJoin3"},
		{from: " FROM dim x JOIN dim y ON y.up = x.id JOIN fact f ON f.a = y.id WHERE x.s = 'a' AND y.s < f.s", want: "MultiJoin3"},
		{from: " FROM fact f JOIN dim x ON f.a = x.id JOIN dim y ON f.a = y.id WHERE x.s = 'rare'", want: "MultiJoin3"},
		{from: strings.ReplaceAll(manyMany, "JOIN", "LEFT JOIN"), want: "MultiJoin3"},
		{from: star + " FULL JOIN big z ON y.up = z.id", want: "MultiJoin3 Join"},

		// It would be slower, unless the user knows better.
		{from: manyMany, want: "Join Join"},
		{from: " FROM dim x JOIN dim y ON y.up = x.id JOIN fact f ON f.a = y.id", want: "Join Join"},
		{from: " FROM fact f JOIN fact g ON f.a = g.a JOIN fact h ON g.a = h.a", want: "Join Join"},
		{from: star + " WHERE x.s = 'rare'", want: "Join Join"},
		{from: manyMany, hint: "MULTI_JOIN(f, g, h)", want: "MultiJoin3"},
		{from: manyMany, set: on, want: "MultiJoin3"},

		// The user does not want it.
		{from: star, hint: "NO_MULTI_JOIN", want: "Join Join"},
		{from: star, set: off, want: "Join Join"},
		{from: star, set: off, hint: "MULTI_JOIN", want: "MultiJoin3"},
		{from: star + " JOIN big z ON y.up = z.id", hint: "NO_MULTI_JOIN(z), MULTI_JOIN", want: "MultiJoin3 Join"},
		{from: star, hint: "NO_MULTI_JOIN(nobody)", want: "MultiJoin3", warning: "names no table"},

		// It would be wrong, or is not available.
		{from: star, set: ttl + version3, hint: "MULTI_JOIN", want: "Join Join", warning: "time to live"},
		{from: star, hint: "STATE_TTL('f' = '1d')", want: "Join Join"},
		{from: strings.ReplaceAll(manyMany, "JOIN", "LEFT JOIN"), set: ttl, want: "Join Join"},
		{from: star, set: "SET 'table.optimizer.streaming-plan-version' = '2';", hint: "MULTI_JOIN", want: "Join Join", warning: "version 3"},
		{from: star + " AND x.up = y.up", hint: "MULTI_JOIN", want: "Join Join", warning: "keys come from several tables"},
		{from: star + " AND RAND() < f.a + y.up", hint: "MULTI_JOIN", want: "Join Join", warning: "not deterministic"},
		{from: " FROM fact f JOIN dim x ON f.a = x.id", hint: "MULTI_JOIN", want: "Join", warning: "at least three"},
		{from: " FROM fact f JOIN dim x ON f.a = x.id JOIN dim y ON x.up + 1 = y.id", want: "Join Join"},
		{from: " FROM fact f JOIN dim x ON f.a = x.id LEFT JOIN dim y ON f.b = y.id AND f.s < y.s", want: "Join Join"},
		{from: " FROM fact f LEFT JOIN dim x ON f.a = x.id JOIN dim y ON x.up IS NOT DISTINCT FROM y.id", want: "Join Join"},
	} {
		if c.hint != "" {
			c.hint = "/*+ " + c.hint + " */"
		}
		script := c.set + "INSERT INTO o SELECT " + c.hint + " COUNT(*)" + c.from
		job := submitJoin(t, script)
		replayed, err := session.Replay("job", job.Script, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := joinsOf(job.Graph); strings.Join(got, " ") != c.want || !slices.Equal(got, joinsOf(replayed)) {
			t.Errorf("%s has %v, and %v on a node; want %s", script, got, joinsOf(replayed), c.want)
		}
		warnings := regexp.MustCompile(`ignored hint.*`).FindAllString(strings.Join(job.Graph.Graph().Warnings, "\n"), -1)
		if len(warnings) != min(len(c.warning), 1) || !strings.Contains(fmt.Sprint(warnings), c.warning) {
			t.Errorf("%s has the warnings %q, want %q", script, warnings, c.warning)
		}
	}
}

// A job that every plan version has changed offers the plan of each release to its savepoint, in a session and on a node alike.
func TestOlderPlansOfAMultiJoin(t *testing.T) {
	job := submitJoin(t, `SET 'execution.savepoint.path' = 'savepoint';
		INSERT INTO o SELECT CHAR_LENGTH(LISTAGG(x.s ORDER BY y.s)) FROM
		(SELECT COUNT(DISTINCT a) AS n FROM TABLE(HOP(TABLE fact, DESCRIPTOR(ts), INTERVAL '1' HOUR, INTERVAL '2' HOUR))
		GROUP BY window_start, window_end) w JOIN big x ON w.n = x.id JOIN big y ON w.n = y.id`)
	uids := func(job *stream.Job) (all []string) {
		for _, n := range job.Graph().Nodes {
			all = append(all, n.UID)
		}
		return all
	}
	plans, script, seen := append([]*stream.Job{job.Graph, job.Older}, job.Oldest...), job.Script, map[string]bool{}
	for i, planned := range plans {
		replayed, err := session.Replay("job", script, nil)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(uids(planned), uids(replayed)) || slices.Contains(joinsOf(planned), "MultiJoin3") != (i == 0) {
			t.Errorf("plan %d has %v, and %v on a node", i, uids(planned), uids(replayed))
		}
		if session.HasCorrectedPlan(script) != (i == 1) {
			t.Errorf("plan %d is wrong about the results of the next", i)
		}
		seen[fmt.Sprint(uids(planned))] = true
		script, _ = session.OlderScript(script)
	}
	if len(seen) != 4 {
		t.Errorf("%d different plans, want 4", len(seen))
	}
}

// Only joins of two inputs emit the partners of a late or changed row in the order of their arrival.
func TestMultiJoinsAreAvoidedWhereOrderDecides(t *testing.T) {
	const (
		sink = "CREATE TABLE latest (k INT, v INT, PRIMARY KEY (k) NOT ENFORCED) WITH ('connector' = 'print');"
		from = " FROM dim f JOIN dim x ON f.up = x.id LEFT JOIN dim y ON x.up = y.id"
	)
	for insert, want := range map[string]string{
		"INSERT INTO latest SELECT f.id, y.up" + from + " ON CONFLICT DO DEDUPLICATE":                            "MultiJoin3",
		"INSERT INTO latest SELECT x.id, f.id" + from + " ON CONFLICT DO DEDUPLICATE":                            "Join Join",
		"INSERT INTO latest SELECT /*+ MULTI_JOIN(f, x, y) */ x.id, f.id" + from + " ON CONFLICT DO DEDUPLICATE": "MultiJoin3",
		"INSERT INTO latest SELECT x.id, MAX(f.id)" + from + " GROUP BY x.id":                                    "MultiJoin3",
		"INSERT INTO latest SELECT x.id, LAST_VALUE(f.id)" + from + " GROUP BY x.id":                             "Join Join",
	} {
		if got := strings.Join(joinsOf(submitJoin(t, sink+insert).Graph), " "); got != want {
			t.Errorf("%s has %s, want %s", insert, got, want)
		}
	}
}

func TestAReleasedJobWithATimeToLiveKeepsItsJoins(t *testing.T) {
	job := submitJoin(t, `SET 'execution.savepoint.path' = 'savepoint'; SET 'table.exec.state.ttl' = '1 d';
		INSERT INTO o SELECT f.a FROM fact f JOIN dim x ON f.a = x.id JOIN dim y ON f.b = y.id`)
	script, _ := session.OlderScript(job.Script)
	released, err := session.Replay("job", script, nil)
	if err != nil {
		t.Fatal(err)
	}
	saved := map[string]bool{}
	for _, n := range released.Graph().Nodes {
		saved[n.UID] = true
	}
	got := fmt.Sprint(joinsOf(job.Graph), joinsOf(job.Older), joinsOf(released))
	isSaved := func(uid string) bool { return saved[uid] }
	if got != "[MultiJoin3] [Join Join] [Join Join]" || !session.NeedsOlder(job.Graph, job.Older, isSaved) {
		t.Errorf("the plans have %s, or the savepoint selects the first", got)
	}
}
