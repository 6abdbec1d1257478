package node

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
)

const growingTables = `
CREATE TEMPORARY TABLE source (id BIGINT, s STRING, p AS PROCTIME(), ts AS TO_TIMESTAMP_LTZ(0, 3),
  WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)
  WITH ('connector' = 'datagen', 'rows-per-second' = '20000', 'number-of-rows' = '150000', 'fields.s.length' = '20');
CREATE TEMPORARY VIEW g AS SELECT id, REPEAT(s, 400) AS s, p, ts FROM source;
CREATE TEMPORARY TABLE b (s STRING) WITH ('connector' = 'blackhole');
`

// growingQueries keep every row, each in another operator. The key is a part of the operator's name.
var growingQueries = [][2]string{
	{"distinct", `SELECT DISTINCT s FROM g`},
	{"aggregate", `SELECT MAX(s) FROM g GROUP BY id`},
	{"aggregate", `SELECT CAST(COUNT(DISTINCT s) AS STRING) FROM g`},
	{"join", `SELECT l.s || r.s FROM g l JOIN g r ON l.id = r.id + 1`},
	{"rank", `SELECT s FROM (SELECT s, ROW_NUMBER() OVER (PARTITION BY id ORDER BY s) AS n FROM g) WHERE n <= 3`},
	{"deduplicate", `SELECT s FROM (SELECT s, ROW_NUMBER() OVER (PARTITION BY id ORDER BY p DESC) AS n FROM g) WHERE n = 1`},
	{"windows", `SELECT MAX(s) FROM TABLE(TUMBLE(TABLE g, DESCRIPTOR(ts), INTERVAL '1' DAY)) GROUP BY window_start, window_end, id`},
	{"windows", `SELECT LISTAGG(s) FROM TABLE(HOP(TABLE g, DESCRIPTOR(ts), INTERVAL '1' HOUR, INTERVAL '1' DAY))
		GROUP BY window_start, window_end, id % 1000`},
	{"windows", `SELECT MAX(s) FROM g GROUP BY id, SESSION(ts, INTERVAL '1' HOUR)`},
	{"OVER", `SELECT MAX(s) OVER (PARTITION BY id % 10 ORDER BY ts) FROM g`},
	{"sort", `SELECT s FROM g ORDER BY ts`},
	{"match", `SELECT x FROM g MATCH_RECOGNIZE (PARTITION BY id ORDER BY p MEASURES A.s AS x PATTERN (A B) DEFINE B AS B.s > A.s)`},
}

var heldMiB = regexp.MustCompile(`operator \\?"(.*?)\\?" holds about ([0-9.]+) ([MG])iB`)

func stateIn(info string) string {
	var job struct{ State string }
	_ = json.Unmarshal([]byte(info), &job) // no state is a wrong state
	return job.State
}

// Each query fails by itself and names its operator. The node and its other job go on undisturbed.
func TestGrowingStateFailsOnlyItsJob(t *testing.T) {
	if testing.Short() {
		t.Skip("fills the memory of a node process a dozen times")
	}
	t.Parallel()
	const limit = 160 // MiB
	n := startNodeProcess(t, []string{"GOMEMLIMIT=" + strconv.Itoa(limit) + "MiB"},
		"taskmanager.numberOfTaskSlots=2", "state.backend.type=heap")
	command := func(args ...string) string {
		t.Helper()
		code, out, errOut := node(t, nil, append(args, "--data-dir", n.dir)...)
		if code != 0 {
			t.Fatalf("%v: status %d: %s%s", args, code, out, errOut)
		}
		return out
	}
	submit := func(query string) string {
		var started map[string]string
		if out := command("sql", "--output", "json", "-e", growingTables+"INSERT INTO b "+query); json.Unmarshal([]byte(out), &started) != nil {
			t.Fatalf("no job id: %s", out)
		}
		return started["job id"]
	}
	small := submit(`SELECT MAX(s) FROM source /*+ OPTIONS('rows-per-second' = '10') */ GROUP BY id % 10`)
	for _, q := range growingQueries {
		// The size in the message is the last one sampled, which lags on a busy machine. State that is not counted is low every time.
		for tries := 3; tries > 0; tries-- {
			id, status := submit(q[1]), ""
			wait.Until(t, "the job fails: "+q[1], func() bool {
				status = command("info", "--json", id)
				return stateIn(status) == "FAILED" || stateIn(status) == "FINISHED"
			})
			m := heldMiB.FindStringSubmatch(status)
			if m == nil || !strings.Contains(m[1], q[0]) {
				t.Errorf("%s: no failure that names %s: %v in %.300s", q[1], q[0], m, status)
				break
			}
			t.Log(m[0])
			if held, _ := strconv.ParseFloat(m[2], 64); m[3] != "M" || held >= limit/5 {
				break
			}
			if tries == 1 {
				t.Errorf("%s: %s, of a heap of %d MiB", q[1], m[0], limit)
			}
		}
	}
	log := n.log.String()
	if status := command("info", "--json", small); stateIn(status) != "RUNNING" || strings.Contains(log, `has failed" job=`+small) {
		t.Errorf("the other job was disturbed: %s", status)
	}
}
