package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

func TestWatermarkInTheFuture(t *testing.T) { bubble.Test(t, testWatermarkInTheFuture) }

func testWatermarkInTheFuture(t *testing.T) {
	if testing.Short() {
		t.Skip("its virtual time takes much CPU")
	}
	n := startNode(t, nil, "taskmanager.numberOfTaskSlots=2").leads(2)
	submit := func(watermark string) string {
		return n.submit("sql", 1, map[string]string{"script": `
			CREATE TEMPORARY TABLE src (n INT, ts AS CASE WHEN n = 3 THEN TIMESTAMP '9999-01-01 00:00:00.000' ELSE LOCALTIMESTAMP END,
				WATERMARK FOR ts AS ` + watermark + `) WITH ('connector' = 'datagen', 'rows-per-second' = '20', 'fields.n.kind' = 'sequence',
				'fields.n.start' = '1', 'fields.n.end' = '1000000');
			CREATE TEMPORARY TABLE dst (n BIGINT) WITH ('connector' = 'blackhole');
			INSERT INTO dst SELECT COUNT(*) FROM TUMBLE(TABLE src, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY window_start, window_end`})
	}
	guarded := submit("CASE WHEN ts > LOCALTIMESTAMP + INTERVAL '1' HOUR THEN CAST(NULL AS TIMESTAMP(3)) ELSE ts END")
	id := submit("ts")
	n.why(id, `timestamp 7\d\d\d years in the future`)
	n.says("a watermark is far in the future", "job="+id, " years")
	for line := range strings.Lines(n.log.String()) {
		if strings.Contains(line, "far in the future") && strings.Contains(line, guarded) {
			t.Errorf("the guard of the manual does not work: %s", line)
		}
	}
}
