package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/testing/wait"
)

// committedWords returns the words in the committed files of a folder, sorted.
func committedWords(t *testing.T, dir string) (words []string) {
	files, _ := filepath.Glob(filepath.Join(dir, "part*")) // the pattern is valid
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		words = append(words, strings.Fields(string(text))...)
	}
	slices.Sort(words)
	return words
}

// No source is read twice, so the rows of each version come from the state of the join.
func TestAJoinSurvivesEdits(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	t.Parallel()
	n, out, dirs := startNode(t, nil, "taskmanager.numberOfTaskSlots=2").leads(2), t.TempDir(), map[string]string{}
	script := fmt.Sprintf(`SET 'pipeline.name' = 'joined'; SET 'execution.checkpointing.interval' = '200 ms'; SET 'parallelism.default' = '2';
		CREATE TEMPORARY TABLE o (v STRING) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv',
		'sink.rolling-policy.rollover-interval' = '1 ms');`, out)
	for _, name := range []string{"a", "b", "c", "d"} {
		dirs[name] = t.TempDir()
		addInput(t, dirs[name], "1", fmt.Sprintf("1,2,%s1\n2,3,%[1]s2\n", name))
		script += fmt.Sprintf(`CREATE TEMPORARY TABLE %s (id INT PRIMARY KEY NOT ENFORCED, up INT NOT NULL, s STRING) WITH
			('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv', 'source.monitor-interval' = '100 ms');`, name, dirs[name])
	}
	run := func(query, says string, flags ...string) {
		t.Helper()
		args := []string{"sql", "--data-dir", n.dir, "-e", script + "INSERT INTO o SELECT " + query}
		if _, text, errOut := node(t, nil, append(args, flags...)...); !strings.Contains(text+errOut, says) {
			t.Fatalf("%s does not say %q: %s%s", query, says, text, errOut)
		}
	}
	var want []string
	writes := func(rows ...string) {
		t.Helper()
		want = slices.Sorted(slices.Values(append(want, rows...)))
		wait.Until(t, fmt.Sprint("the sink has ", want), func() bool { return len(committedWords(t, out)) >= len(want) })
		if got := committedWords(t, out); !slices.Equal(got, want) {
			t.Fatalf("the sink has %v, want %v", got, want)
		}
	}
	const three, done, upgrade = " FROM a JOIN b ON a.id = b.id JOIN c ON b.up = c.id", "runs in its place", "--upgrade=joined"
	const four = three + " JOIN d ON a.id = d.id"
	run("a.s || b.s || c.s"+three, "job")
	writes("a1b1c2")
	run("a.s || b.s || c.s || d.s"+four, "would write its whole result again", upgrade)
	run("a.s || b.s || c.s || d.s"+four, done, upgrade, "--allow-non-restored-state")
	writes("a1b1c2d1")
	script += "SET 'table.exec.state.ttl' = '1 d';"
	run("a.s || c.s || d.s"+four, done, upgrade)
	addInput(t, dirs["c"], "2", "3,4,c3\n")
	writes("a2c3d2")
	run("a.s || c.s"+three, "state would be dropped: rows of d", upgrade)
	run("a.s || c.s"+three, done, upgrade, "--allow-non-restored-state")
	writes("a1c2", "a2c3")

	n.p.Peers.Update(func(m *cluster.Meta) { m.KnowsChanges, m.Roles = false, cluster.TaskManager })
	wait.Until(t, "gossip has it", func() bool { return !n.p.Peers.Members()[0].KnowsChanges })
	run("c.s || a.s"+three, "cannot read this job's joins", upgrade)
	script += "RESET 'table.exec.state.ttl';"
	run("a.s"+three, "cannot read this job's joins", upgrade)
}

func TestATableAggregatesBeforeItsJoin(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 2), "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\na,2\nb,2\n")
	const from = " AS total FROM (SELECT g, MAX(n) AS top FROM feed GROUP BY g) m JOIN feed f ON f.g = m.g GROUP BY top"
	s.expect("CREATE MATERIALIZED TABLE cheap"+eachSecond+"SELECT top, SUM(n)"+from, "")
	s.await("TABLE cheap", "2|5")
	s.expect("ALTER MATERIALIZED TABLE cheap SUSPEND; ALTER MATERIALIZED TABLE cheap RESUME", "")
	addInput(t, dir, "2", "a,3\nb,3\n")
	s.await("TABLE cheap", "3|11")
	ofCheap := s.notices
	s.expect("CREATE MATERIALIZED TABLE costly"+eachSecond+"SELECT top, SUM(n + top)"+from, "")
	if strings.Contains(ofCheap, "costly changes") || !strings.Contains(s.notices, "costly changes") {
		t.Errorf("notices: %s", s.notices)
	}
}
