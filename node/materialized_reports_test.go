package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

// Each case follows a bug that was reported for the materialized views of another system. The input arrives in two checkpoints.
func TestMaterializedBugsOfOtherSystems(t *testing.T) {
	bubble.Test(t, testMaterializedBugsOfOtherSystems)
}

func testMaterializedBugsOfOtherSystems(t *testing.T) {
	const day = "TIMESTAMP '2026-03-01 00:00:00'"
	cases := []struct{ report, definition, query, want string }{
		{"risingwave 3323", "AS SELECT COUNT(DISTINCT shop) AS c FROM sales", "* FROM @", "3"},
		{"risingwave 181", "AS SELECT shop FROM sales", "COUNT(*) FROM @", "5"},
		{"risingwave 8329", "AS SELECT 'x' AS x, item FROM sales GROUP BY shop, item", "x FROM @ WHERE item = 'tea'", "x x"},
		{"risingwave 26747", "AS SELECT n FROM sales ORDER BY n, n LIMIT 1", "* FROM @ WHERE n = -9", "-9"},
		{"doris 62598", "AS SELECT shop, item, n FROM sales", "* FROM @ ORDER BY n DESC LIMIT 1", "3|jam|7"},
		{"carbondata 3690", "AS SELECT shop, shop, SUM(n) AS n FROM sales GROUP BY shop", "* FROM @ WHERE shop = 1", "1|1|-1"},
		{"ksql 6405", "AS SELECT shop FROM sales GROUP BY shop HAVING SUM(n) > 0", "* FROM @ ORDER BY 1", "2 3"},
		{"ksql 7312", "AS SELECT shop, SUM(n) * 2 AS n FROM sales WHERE shop = 2 GROUP BY shop", "n FROM @ WHERE shop = 2", "8"},
		{
			"ksql 8255", "AS SELECT SUM(n) AS n, UPPER(item) AS item, shop FROM sales GROUP BY shop, UPPER(item)",
			"n FROM @ WHERE item = 'TEA' AND shop = 1", "-4",
		},
		{
			"ksql 8228", "(PRIMARY KEY (item, shop) NOT ENFORCED) AS SELECT shop, item, COUNT(*) AS c FROM sales GROUP BY shop, item",
			"c FROM @ WHERE shop = 1 AND item = 'tea'", "2",
		},
		{
			"ksql 4015", "AS SELECT window_start, CAST(window_start AS DATE) AS d, COUNT(*) AS c " +
				"FROM TABLE(TUMBLE(TABLE sales, DESCRIPTOR(ts), INTERVAL '1' DAY)) GROUP BY window_start, window_end",
			"d, c FROM @ WHERE window_start = " + day, "2026-03-01|3",
		},
		{
			"a key that changes", "(PRIMARY KEY (shop, c) NOT ENFORCED) AS SELECT shop, COUNT(*) AS c FROM sales GROUP BY shop",
			"c FROM @ WHERE shop = 1", "3",
		},
	}
	s, dir := pgConnect(t, startPostgresNode(t, 2*len(cases)), ""), t.TempDir()
	addInput(t, dir, "1", "1,tea,5,0\n1,jam,3,0\n2,tea,4,0\n")
	s.expect(`CREATE TABLE sales (shop INT NOT NULL, item STRING NOT NULL, n INT, days INT,
		ts AS CAST(TIMESTAMPADD(DAY, days, `+day+`) AS TIMESTAMP(3)), WATERMARK FOR ts AS ts)
		WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = 'csv', 'source.monitor-interval' = '50 ms');
		SET 'parallelism.default' = '2'; SET 'table.exec.source.idle-timeout' = '100 ms'`, "")
	for i, c := range cases {
		definition := strings.Replace(c.definition, "AS", "FRESHNESS = INTERVAL '1' SECOND AS", 1)
		s.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE t%d %s", i, definition), "")
	}
	s.await(fmt.Sprintf("SELECT SUM(c) FROM t%d", len(cases)-1), "3")
	addInput(t, dir, "2", "1,tea,-9,2\n3,jam,7,2\n")
	for i, c := range cases {
		t.Log(c.report)
		s.await("SELECT "+strings.Replace(c.query, "@", fmt.Sprint("t", i), 1), c.want)
	}
}
