package session_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/internal/joinedit"
)

// In each script, {old|new} is an edit of a table's definition or of a setting. DIR is a directory.
func TestEditsOfTimesAndLocations(t *testing.T) {
	const (
		berlin  = "{|SET 'table.local-time-zone' = 'Europe/Berlin';}"
		columns = "CREATE TABLE s (k INT, v INT, ms BIGINT, ts TIMESTAMP(3), ts2 TIMESTAMP(3), "
		files   = ") WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = 'DIR', 'source.monitor-interval' = '1 s');"
		plain   = columns + "WATERMARK FOR ts AS ts" + files
		instant = columns + "at AS TO_TIMESTAMP_LTZ(ms, 3), WATERMARK FOR `at` AS `at`" + files
		out     = "CREATE TABLE w (k BIGINT, v BIGINT) WITH ('connector' = 'filesystem', 'format' = 'debezium-json', 'path' = 'DIR/o');"
		insert  = out + "INSERT INTO w "
		windows = insert + "SELECT k, SUM(v) FROM TABLE(TUMBLE(TABLE s, DESCRIPTOR(TIME), INTERVAL '1' HOUR)) " +
			"GROUP BY k, window_start, window_end"
		hinted = "SELECT k, v FROM s /*+ OPTIONS('source.monitor-interval' = '9 s') */"
	)
	windowsBy := func(column string) string { return strings.Replace(windows, "(TIME)", "("+column+")", 1) }
	dir := t.TempDir()
	for _, name := range []string{"a", "b"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct{ script, state, says string }{
		"a watermark below OVER": {
			columns + "n INT {|, WATERMARK FOR ts AS ts}" + files + insert + "SELECT k, SUM(v) OVER (PARTITION BY k ORDER BY ts) FROM s",
			"lost", "reset",
		},
		"the zone of windows": {berlin + instant + windowsBy("`at`"), "lost", "reset"},
		"the zone of plain windows": {
			berlin + instant + strings.Replace(windowsBy("`at`"), "SUM(v)", "SUM(v) + GROUPING(k)", 1), "lost", "reset",
		},
		"the zone of a key":         {berlin + instant + insert + "SELECT 1, SUM(v) FROM s GROUP BY CAST(`at` AS DATE)", "lost", "reset"},
		"a zone that nothing reads": {berlin + instant + insert + "SELECT k, COUNT(*) FROM s GROUP BY k, `at`", "kept", ""},
		"the zone of local windows": {berlin + plain + windowsBy("ts"), "kept", ""},
		"another delay":             {columns + "WATERMARK FOR ts AS ts {|- INTERVAL '1' SECOND}" + files + windowsBy("ts"), "kept", ""},
		"another time column": {
			columns + "WATERMARK FOR {ts AS ts|ts2 AS ts2}" + files + windowsBy("{ts|ts2}"), "mismatched", "the watermark of s.ts is kept",
		},
		"a corrected time": {
			columns + "t AS ts {|- INTERVAL '1' HOUR}, WATERMARK FOR t AS t" + files + windowsBy("t"), "mismatched", "would be late",
		},
		"a time that nothing reads": {columns + "WATERMARK FOR {ts AS ts|ts2 AS ts2}" + files + insert + "SELECT k, v FROM s", "kept", ""},
		"a repaired time": {
			columns + "x STRING, t AS {CAST(x AS TIMESTAMP(3))|COALESCE(TRY_CAST(x AS TIMESTAMP(3)), ts)}, WATERMARK FOR t AS t" + files +
				windowsBy("t"), "kept", "",
		},
		"another name of the zone": {"SET 'table.local-time-zone' = 'Asia/{Calcutta|Kolkata}';" + instant + windowsBy("`at`"), "kept", ""},
		"summer time":              {"SET 'table.local-time-zone' = '{UTC|Europe/London}';" + instant + windowsBy("`at`"), "lost", "reset"},
		"a wider column in the target": {
			plain + strings.Replace(insert, "k BIGINT, v BIGINT", "{k INT, v INT|v BIGINT, k INT}", 1) +
				"SELECT {k, MAX(v)|MAX(v), k} FROM s GROUP BY k",
			"kept", "",
		},
		"a wider interval": {
			plain + insert + "SELECT l.k, r.v FROM s l JOIN s r ON l.k = r.v AND r.ts BETWEEN l.ts AND l.ts + INTERVAL '{1|5}' SECOND",
			"kept", "only within the old interval",
		},
		"deletes before Top-N": {
			strings.Replace(plain, "'json'", "'{|debezium-}json'", 1) + insert + "SELECT k, v FROM s ORDER BY v LIMIT 2",
			"unsound", "had only inserts",
		},
		"another bounded input": {
			"CREATE TABLE s (k INT, v INT) WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = 'DIR/{a|b}');" + insert + "TABLE s",
			"mismatched", "another 'path'",
		},
		"another connector": {
			"CREATE TABLE s (k INT, v INT{) WITH ('connector' = 'datagen');|" + files + "}" + insert + "TABLE s", "lost", "reset",
		},
		"another target": {
			plain + strings.Replace(insert, "DIR/o", "DIR/{o|p}", 1) + "SELECT k, SUM(v) FROM s GROUP BY k", "kept", "lacks the earlier rows",
		},
		"another value in the target": {
			plain + insert + "SELECT k, SUM(v) {|* 100} FROM s GROUP BY k", "kept", "earlier rows keep the values of",
		},
	} {
		t.Run(name, func(t *testing.T) {
			script := strings.NewReplacer("DIR", dir, " at AS", " `at` AS").Replace(c.script)
			changes := compareScripts(t, chooseVersion(script, 0), chooseVersion(script, 1))
			text := changes.String()
			if stateAfter(changes) != c.state || !strings.Contains(text, c.says) || c.says == "" && strings.Contains(text, "  earlier") {
				t.Errorf("the state is %s, want %s and %q:\n%s", stateAfter(changes), c.state, c.says, changes)
			}
		})
	}

	script := strings.ReplaceAll(plain+insert+"{"+hinted+" UNION ALL|} SELECT k, v FROM s {|UNION ALL "+hinted+"}", "DIR", dir)
	changes := compareScripts(t, chooseVersion(script, 0), chooseVersion(script, 1))
	if stateAfter(changes) != "kept" || len(changes.Names) != 2 {
		t.Errorf("two scans have swapped their places, and have the names %v:\n%s", changes.Names, changes)
	}
}

// The Kubernetes operator stores these descriptions, and a later release compares its own with them.
func TestOriginsChangeOnlyWithTheirVersion(t *testing.T) {
	all := sha256.New()
	for _, query := range []string{
		"keyed SELECT a.k, SUM(b.x) FROM a LEFT JOIN b ON a.k = b.id WHERE a.x > 1 GROUP BY a.k",
		"SELECT k, COUNT(*) FROM TABLE(TUMBLE(TABLE e, DESCRIPTOR(ts), INTERVAL '1' HOUR)) GROUP BY k, window_start, window_end",
		"SELECT l.k, SUM(r.x) OVER (ORDER BY l.ts) FROM e l JOIN e r ON l.k = r.id AND r.ts BETWEEN l.ts AND l.ts + INTERVAL '1' SECOND",
		"SELECT k, x FROM (SELECT k, x FROM a UNION ALL SELECT k, c FROM e) ORDER BY x LIMIT 3",
	} {
		d, err := describeScript(submitJoin(t, editedScript(query, 0)).Script, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range d.Nodes {
			fmt.Fprintln(all, n.StoredInputs)
		}
	}
	if got := fmt.Sprintf("%d %.6x", joinedit.OriginsVersion, all.Sum(nil)); got != "2 64f5e918c510" {
		t.Errorf("the version and the hash are %s: if the strings have changed, raise joinedit.OriginsVersion", got)
	}
}

func TestAComputedKeyAfterAFilterIsPlanned(t *testing.T) {
	job := submitJoin(t, editedScript("keyed SELECT k % 2, s FROM (SELECT k, SUM(x) + 1 AS s FROM e GROUP BY k) WHERE s > 1", 0))
	d, err := describeScript(job.Script, nil)
	if err != nil || !strings.Contains(d.String(), "SinkMaterializer") {
		t.Errorf("several groups have one key of the sink, and the plan is %v, %v", d, err)
	}
}
