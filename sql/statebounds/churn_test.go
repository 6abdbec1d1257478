package statebounds

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state/disk"
)

// oddOrders gives each order values that are hard to sort: x has NULL, NaN, infinities and both zeros, i has the ends of BIGINT, and s has
// a long common prefix and zero bytes.
const oddOrders = `WITH o AS (SELECT id, shop, cents, CAST(cents % 4000 AS DECIMAL(9, 0)) * 0.25 AS d,
	CASE cents % 40 WHEN 0 THEN NULL WHEN 1 THEN CAST('NaN' AS DOUBLE) WHEN 2 THEN CAST('Infinity' AS DOUBLE)
		WHEN 3 THEN CAST('-Infinity' AS DOUBLE) WHEN 4 THEN CAST(cents % 3 - 1 AS DOUBLE) * 0 ELSE CAST(cents % 5000 - 2500 AS DOUBLE) END AS x,
	CASE cents % 30 WHEN 0 THEN NULL WHEN 1 THEN 9223372036854775807 - cents % 7 WHEN 2 THEN -9223372036854775807 - 1 + cents % 7
		ELSE cents % 3000 END AS i,
	REPEAT('a', 20) || REPEAT(CHR(0), CAST(cents % 3 AS INT)) || CAST(NULLIF(cents % 2000, 0) AS STRING) AS s FROM orders) `

var churnQueries = map[string]string{
	"outer join":  "SELECT s.id, s.sold, o.id FROM shops s LEFT JOIN o ON o.shop = s.id AND (o.cents + s.sold) % 50 = 0",
	"scalar":      "SELECT id FROM o WHERE x >= (SELECT MIN(ABS(x)) FROM o WHERE id % 7 = 0)",
	"decimals":    "SELECT id FROM o WHERE d * 0.5 > (SELECT AVG(d) * 0.999 FROM o p WHERE p.shop = o.shop)",
	"not exists":  "SELECT id FROM o WHERE NOT EXISTS (SELECT 1 FROM o p WHERE p.shop = o.shop AND p.s > o.s AND p.id % 100 = 1)",
	"not in":      "SELECT id FROM o WHERE i NOT IN (SELECT i FROM o WHERE id % 50 = 0 AND i IS NOT NULL)",
	"ranks":       "SELECT id, RANK() OVER w, DENSE_RANK() OVER w FROM o WINDOW w AS (PARTITION BY shop ORDER BY x)",
	"duplicates":  "SELECT s FROM o ORDER BY s DESC OFFSET 5 ROWS",
	"aggregates":  "SELECT shop, PERCENTILE(x, 0.3), COUNT(DISTINCT s), MIN(i), LAST_VALUE(d ORDER BY s, id) FROM o GROUP BY shop",
	"before join": "SELECT s.sold, COUNT(*), COUNT(o.id), SUM(o.cents) FROM shops s LEFT JOIN orders o ON o.shop = s.id GROUP BY s.sold",
}

// The keys of two shops grow until they are paged, change, become empty, and grow again. Each phase is restored on another backend.
func TestLargeKeysEqualBatchMode(t *testing.T) {
	if testing.Short() {
		t.Skip("it changes thousands of rows for each query")
	}
	for name, text := range churnQueries {
		t.Run(name, func(t *testing.T) {
			d := newShopDatabase(smallTable, 2)
			m := &maintained{db: d, text: oddOrders + text, rows: multiset{}, changes: multiset{}}
			s := scenario{
				build: m.build, noWatermarks: true, interval: 200 * time.Millisecond, memory: 256 << 20,
				result: &operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) { m.changes.addBatch(b, d.resultTypes) }},
			}
			var saved []byte
			for i, phase := range []struct {
				backend string
				orders  int64
			}{{disk.Runs, smallTable}, {heap, smallTable - 100}, {disk.Pebble, 0}, {heap, smallTable}, {disk.Runs, smallTable + 100}} {
				m.rig = start(t, s, phase.backend, 0, saved)
				d.resize(phase.orders)
				m.step()
				for range 4 {
					d.change(d.orders)
					m.step()
				}
				saved = m.rig.checkpoint(true)
				m.rig.close()
				if want := m.inBatchMode(t); !maps.Equal(m.rows, want) {
					t.Fatalf("after phase %d, the %d rows differ from the %d of batch mode", i, len(m.rows), len(want))
				}
			}
		})
	}
}

// resize deletes the orders from an id on, and inserts the missing ones below it.
func (d *shopDatabase) resize(orders int64) {
	for _, id := range slices.Sorted(maps.Keys(d.rows["orders"])) {
		if id >= orders {
			d.pending["orders"] = append(d.pending["orders"], rowChange{operators.Delete, d.rows["orders"][id]})
			delete(d.rows["orders"], id)
		}
	}
	for id := range orders {
		if d.rows["orders"][id] == nil {
			d.putOrder(id)
		}
	}
	d.orders = max(d.orders, orders)
}
