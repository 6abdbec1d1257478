package sqlengine

import (
	"strconv"
	"strings"
	"testing"

	sql "github.com/weirstream/weir/sql/session"
)

const clockedRows = 60_000

// Four subtasks generate the rows within about 0.6 s, so that several windows end while rows are in flight.
var clockedTable = `SET 'parallelism.default' = '4';
	CREATE TABLE g (id INT, k AS MOD(id, 3), j AS MOD(id, 2), pt AS PROCTIME()) WITH ('connector' = 'datagen', 'rows-per-second' = '100000',
		'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '` + strconv.Itoa(clockedRows) + `');`

func TestAWindowInProcessingTimeHasOneResult(t *testing.T) {
	const tumble = "TABLE(TUMBLE(TABLE g, DESCRIPTOR(pt), INTERVAL '0.005' SECOND))"
	const session = "TABLE(SESSION(TABLE g PARTITION BY k, DESCRIPTOR(pt), INTERVAL '0.1' SECOND))"
	const window = "window_start, window_end"
	for name, c := range map[string]struct {
		from, keys, count string
		copies            int
	}{
		"sessions by another key": {session, "j", "COUNT(*)", 1},
		"filtered sessions":       {session + " WHERE window_start < window_end", "k", "COUNT(*)", 1},
		"rollup":                  {tumble, "ROLLUP (k)", "COUNT(*)", 2},
		"filtered windows":        {tumble + " WHERE window_start > TIMESTAMP '2000-01-01 00:00:00'", "k", "COUNT(*)", 1},
		"union":                   {"(SELECT * FROM " + tumble + " UNION ALL SELECT * FROM " + tumble + ")", "k", "COUNT(*)", 2},
		"two levels": {
			"(SELECT k, " + window + ", COUNT(*) AS n FROM " + tumble + " GROUP BY k, MOD(id, 64), " + window + ")", "k", "SUM(n)", 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			key := strings.Trim(strings.TrimPrefix(c.keys, "ROLLUP"), " ()")
			out := transcript(t, sql.Config{}, clockedTable+
				"SELECT "+c.count+" AS n, "+key+", "+window+" FROM "+c.from+" GROUP BY "+window+", "+c.keys)
			groups, rows := map[string]bool{}, 0
			for _, line := range strings.Split(strings.TrimSpace(out), "\n")[1:] {
				count, group, _ := strings.Cut(line, ",")
				n, err := strconv.Atoi(count)
				if err != nil || groups[group] {
					t.Fatalf("%q is not the first result of a window: %.300s", line, out)
				}
				groups[group], rows = true, rows+n
			}
			if rows != c.copies*clockedRows {
				t.Errorf("the windows have %d rows, want %d: %.300s", rows, c.copies*clockedRows, out)
			}
		})
	}
}

func TestAnOlderPlanWarnsOfPartialWindows(t *testing.T) {
	out := transcript(t, sql.Config{}, clockedTable+`SET 'table.optimizer.streaming-plan-version' = '3';
		SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE g, DESCRIPTOR(pt), INTERVAL '1' HOUR)) GROUP BY window_start, window_end, ROLLUP (k)`)
	if !strings.Contains(out, "several partial results") {
		t.Errorf("no warning: %s", out)
	}
}

// The event times are in 1970, so the watermark of a clock would make all rows late.
func TestEventTimeBelowAGroupOfProcessingTime(t *testing.T) {
	const table = `CREATE TABLE e (id INT, ts AS TO_TIMESTAMP_LTZ(CAST(id AS BIGINT) * 1000, 3), pt AS PROCTIME(),
		WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) WITH ('connector' = 'datagen', 'rows-per-second' = '200',
		'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '60');`
	const windows = "TABLE(TUMBLE(TABLE e, DESCRIPTOR(pt), INTERVAL '0.1' SECOND))"
	for _, from := range []string{
		"(SELECT *, SUM(id) OVER (ORDER BY ts) AS s FROM " + windows + ") WHERE s > 0",
		windows + " WHERE window_start < window_end AND (CURRENT_WATERMARK(ts) IS NULL OR ts > CURRENT_WATERMARK(ts))",
	} {
		out := transcript(t, sql.Config{}, table+"SELECT SUM(n) FROM (SELECT COUNT(*) AS n FROM "+from+" GROUP BY window_start, window_end)")
		if !strings.HasSuffix(out, "\n60\n") {
			t.Errorf("%s does not count 60 rows: %s", from, out)
		}
	}
}
