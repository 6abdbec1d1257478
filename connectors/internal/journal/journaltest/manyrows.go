package journaltest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
)

// ManyRows fills tables in one checkpoint with more rows than a step holds, and deletes half of them in the next.
func (x Target) ManyRows(t *testing.T) {
	t.Run("narrow", func(t *testing.T) {
		x.fillAndHalve(t, Table(1, "many_keys", "id:int*"), 80_000, func(i int) string { return fmt.Sprint(i) })
	})
	if x.NeedsKeys {
		return
	}
	t.Run("without a key", func(t *testing.T) {
		// The last rows repeat the first ones, so deleting the second half must remove only some copies of those rows.
		const rows, repeated = 80_000, 20
		x.fillAndHalve(t, Table(1, "many_equal", "n:int", "s:text"), rows, func(i int) string {
			return fmt.Sprint(i%(rows-repeated)/4, "|", []string{"a", "a", "A", "null"}[i%4])
		})
	})
	for kind, pair := range closeValues {
		t.Run("close values of "+kind, func(t *testing.T) {
			const half = 1200 // above 1,000 values, MariaDB turns a list into a join
			table := Table(1, "many_"+kind, "n:int", "v:"+kind)
			x.fillAndHalve(t, table, 2*half, func(i int) string { return fmt.Sprint(i%half, "|", pair[i/half]) })
		})
	}
}

// closeValues has, by type, two values that an inexact comparison takes for equal.
var closeValues = map[string][2]string{
	"bigint": {"9223372036854775806", "9223372036854775807"}, "huge": {"12345678901234567890.0000000001", "12345678901234567890.0000000002"},
	"float": {"0.1", "0.10000001"}, "double": {"0.1", "0.10000000000000002"}, "text": {"é", "é "}, "bytes": {"YQ==", "YQA="},
	"instant": {"2024-01-01 00:00:00.000001", "2024-01-01 00:00:00.000002"}, "time": {"01:02:03.000001", "01:02:03.000002"},
	"date": {"2024-01-01", "2024-01-02"}, "bool": {"true", "false"},
}

// fillAndHalve inserts n rows, and deletes the second half.
func (x Target) fillAndHalve(t *testing.T, table *replica.Table, n int, row func(int) string) {
	var inserts, deletes []string
	for i := range n {
		inserts, deletes = append(inserts, "+"+row(i)), append(deletes, "-"+row(i))
	}
	j := x.Start(t, replica.Evolve)
	for _, rows := range [][]string{inserts, deletes[n/2:]} {
		var batches []replica.Batch
		for part := range slices.Chunk(rows, column.BatchRows) {
			batches = append(batches, Rows(table, part...))
		}
		j.Commit(batches...)
	}
	j.ReadsBack(Rows(table, inserts[:n/2]...))
}
