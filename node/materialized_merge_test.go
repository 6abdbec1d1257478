package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

// Under a backlog, the readers of a table get its net changes. Each checkpoint still shows all tables after the same rows.
func TestBulkUpdatesAreMerged(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		// A checkpoint just after merging has begun turns it off for most of a file, so the count must cover several.
		const keys, files, rows = 2000, 8, 30_000
		r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=2")
		s := r.session()
		s.expect("SET 'parallelism.default' = '2'", "")
		for _, table := range [][2]string{
			{"sums", "SELECT g, SUM(n) AS n FROM feed GROUP BY g"},
			{"keyed", "SELECT g, n + 1 AS n FROM sums"},
			{"keyless", "SELECT CHAR_LENGTH(g) AS size, MOD(n, 1000000) AS n, MOD(HASH_CODE(g), 700) AS h FROM keyed"},
			{"total", "SELECT COUNT(*) AS groups_seen, SUM(n - 1) AS n FROM keyless"},
		} {
			s.expect("CREATE MATERIALIZED TABLE "+table[0]+eachSecond+table[1], "")
		}
		s.await("TABLE total", "1|1")
		var file strings.Builder
		for i := range rows {
			fmt.Fprintf(&file, "k%d,1\n", i*7%keys)
		}
		for i := 1; i <= files; i++ {
			addInput(t, r.feed, fmt.Sprint("bulk", i), file.String())
			if i == 2 { // what is held back must not be lost, or published twice
				s.expect("CREATE MATERIALIZED TABLE late"+eachSecond+"SELECT SUM(n - 1) AS n FROM keyless", "")
			}
			s.expect("SELECT n - (SELECT SUM(n) FROM sums) FROM total", "0")
			s.await("TABLE total", fmt.Sprintf("%d|%d", keys+1, i*rows+1))
		}
		s.expect("TABLE late", fmt.Sprint(files*rows+1))

		j, err := r.last().Job(t.Context(), jobOfTable(s, "total"))
		if err != nil {
			t.Fatal(err)
		}
		var taken int64
		for _, v := range j.Vertices {
			for _, subtask := range v.Subtasks {
				if strings.HasPrefix(v.Name, "StreamScan") && strings.Contains(v.Name, "keyed]") {
					taken += subtask.RecordsIn
				}
			}
		}
		if unmerged := int64(2 * (files - 2) * rows); taken == 0 || taken > unmerged/2 {
			t.Errorf("the reader of sums has taken %d rows, and would take %d or more unmerged", taken, unmerged)
		}
	})
}
