package sqlengine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	sql "github.com/weirstream/weir/sql/session"
)

func TestLateRowsAreReported(t *testing.T) {
	path := filepath.Join(t.TempDir(), "in.csv")
	if err := os.WriteFile(path, []byte("2026-01-01 10:00:00\n2026-01-01 12:00:00\n2026-01-01 10:00:01\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const query = "SELECT CAST(COUNT(*) AS INT) FROM TABLE(TUMBLE(TABLE f, DESCRIPTOR(ts), INTERVAL '1' HOUR)) " +
		"GROUP BY window_start, window_end"
	for _, statement := range []string{query, "INSERT INTO hole " + query} {
		for delay, late := range map[string]bool{"1": true, "3": false} {
			got := transcript(t, sql.Config{}, "CREATE TABLE f (ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '"+delay+"' HOUR) "+
				"WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '"+path+"'); SET 'parallelism.default' = '1';"+statement)
			if strings.Contains(got, "dropped 1 late row: 1 in aggregate windows") != late {
				t.Errorf("%s, with a delay of %s h: %s", statement, delay, got)
			}
		}
	}
}
