package sqlengine

import (
	"strings"
	"testing"

	sql "github.com/weirstream/weir/sql/session"
)

// Each of four subtasks generates every key, so rows often arrive after others with a later PROCTIME().
func TestFirstRowInProcessingTimeIsFinal(t *testing.T) {
	out := transcript(t, sql.Config{}, `SET 'parallelism.default' = '4';
		CREATE TABLE g (id INT, pt AS PROCTIME()) WITH ('connector' = 'datagen', 'rows-per-second' = '100000000',
			'fields.id.kind' = 'sequence', 'fields.id.start' = '0', 'fields.id.end' = '199999');
		SELECT k, id FROM (SELECT k, id, ROW_NUMBER() OVER (PARTITION BY k ORDER BY pt) AS n FROM (SELECT id / 4 AS k, id, pt FROM g))
		WHERE n = 1`)
	if rows := strings.Count(out, "\n") - 1; rows != 50_000 {
		t.Errorf("got %d rows for 50000 keys: %.200s", rows, out)
	}
}
