package iceberg

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// OutsideCI skips a test unless its own target runs it.
func OutsideCI(t *testing.T) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipelines-iceberg runs it")
	}
}

func TestTablesInRESTCatalog(t *testing.T) {
	OutsideCI(t)
	server := testserver.IcebergREST(t)
	var requests atomic.Int64
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Address})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	open := func(t *testing.T, version int) (c reportCase, java func(command ...string) []string) {
		c = newReportCase(t, version)
		c.sink.catalog = Catalog{URI: proxy.URL}
		c.start(2, false)
		t.Cleanup(func() { check(t, Table{c.sink.catalog, "db", "t"}.Drop(context.Background())) })
		return c, func(command ...string) []string { return server.Do(t, append([]string{"rest", "db.t"}, command...)...) }
	}
	t.Run("columns", func(t *testing.T) {
		c, java := open(t, 2)
		addColumnsAtOnce(c, func(name string) { java("add", name, "string") })
		if got := slices.Sorted(slices.Values(java("read"))); !slices.Equal(got, []string{"1|a|null|null|null", "2|b|null|null|x"}) {
			t.Errorf("Java reads %q", got)
		}
		before := requests.Load()
		for range 3 {
			c.commitAll()
		}
		c.start(1, false)
		c.announce(sourceTable(1, "t", "1 id long", "2 v string", "3 own string"))
		c.commitAll()
		if n := requests.Load() - before; n != 0 {
			t.Errorf("an idle table has caused %d requests", n)
		}
	})
	for _, version := range []int{2, 3} {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) {
			c, java := open(t, version)
			testOtherReaders(c, server, java)
		})
	}
}

func testOtherReaders(c reportCase, server *testserver.Iceberg, java func(command ...string) []string) {
	sameRows := func(reader string, got, want []string) {
		c.t.Helper()
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			c.t.Fatalf("%s reads %.500q, want %q", reader, fmt.Sprint(got), want)
		}
	}
	allRead := func(want ...string) {
		c.t.Helper()
		metadata := java("metadata")[0]
		scan := " FROM iceberg_scan('" + strings.TrimPrefix(metadata, "file:") + "')"
		sameRows("Java", java("read"), want)
		sameRows("PyIceberg", server.PyIceberg(c.t, metadata), want)
		if c.load("t").Version < vectorsVersion {
			sameRows("DuckDB", server.DuckDB(c.t, "SELECT *"+scan), want)
			return
		}
		var rows, lineage, own []string
		for _, line := range server.DuckDB(c.t, "SELECT id, v, _row_id, _last_updated_sequence_number"+scan) {
			v := strings.Split(line, "|")
			rows, lineage = append(rows, v[0]+"|"+v[1]), append(lineage, fmt.Sprint([]string{v[0], v[2], v[3]}))
		}
		for _, row := range c.lineage("t") {
			own = append(own, fmt.Sprint(row))
		}
		sameRows("DuckDB", rows, want)
		sameRows("DuckDB", lineage, own)
	}
	c.commit(1, 20_000, "a")
	c.commit(6, 19_999, "") // a bit set in each writer's file
	c.commit(1, 1, "b")
	allRead("1|b", "2|a", "3|a", "4|a", "5|a", "20000|a")
	c.put(2, 2, "c")
	c.barrier(false)
	java("compact")
	java("expire")
	c.commitOldest()
	c.commit(3, 3, "")
	sameRows("Java", java("read"), []string{"1|b", "2|c", "4|a", "5|a", "20000|a"})
	c.compact("t", true)
	c.commit(4, 4, "d")
	allRead("1|b", "2|c", "4|d", "5|a", "20000|a")
	next := sourceTable(1, "t", "1 id long", "3 v string")
	c.source = next
	c.send(replica.Reload, next, column.Batch{})
	c.commit(7, 9, "e")
	c.commit(8, 8, "")
	sameRows("Java", java("read"), []string{"1|b", "2|c", "4|d", "5|a", "20000|a"})
	c.send(replica.SnapshotEnd, next, column.Batch{})
	c.commitAll()
	java("expire")
	allRead("7|e", "9|e")
}

// wideTable has 14 columns.
func wideTable(id uint64) *replica.Table {
	columns := []string{"1 id long"}
	for i, kind := range strings.Fields("long int int double double string string string string boolean timestamp timestamptz date") {
		columns = append(columns, fmt.Sprint(i+2, " c", i, " ", kind))
	}
	return sourceTable(id, fmt.Sprint("t", id), columns...)
}

func wideRows(source *replica.Table, first, n int64) column.Batch {
	b := column.Builder{Types: source.Types()}
	for id := first; id < first+n; id++ {
		mixed := id * 2654435761 % (1 << 32)
		b.Row(operators.Insert, []types.Value{
			id, mixed, mixed % 1000, id % 7, float64(mixed) / 100, float64(id%100) / 4, fmt.Sprint("customer-", mixed%100_000),
			fmt.Sprintf("%x@example.com", mixed), []string{"new", "paid", "shipped"}[mixed%3], fmt.Sprint("a note about order ", id),
			id%2 == 0, 1.7e15 + id*1000, 1.7e15 + mixed, 19_000 + id%365,
		}...)
	}
	return b.Take()
}

// newChainedJob has one writer, which gets the pieces directly: a harness would keep them.
func newChainedJob(t testing.TB) *tablesJob {
	j := newTablesJob(t, replica.Evolve)
	j.options.Properties = nil
	j.start(1, false)
	j.own.emit = func(p *piece, _ flow.Time) { j.operators[len(j.operators)-1].take(p) }
	return j
}

func TestThousandTables(t *testing.T) {
	OutsideCI(t)
	j := newChainedJob(t)
	var peak uint64
	measure := func() {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		peak = max(peak, m.HeapAlloc)
	}
	for id := range uint64(1000) {
		source := wideTable(id)
		check(t, j.own.life.Take(&replica.Batch{Table: source, Rows: wideRows(source, 0, 500)}))
	}
	measure()
	j.barrier(false)
	measure()
	j.commitOldest()
	measure()
	t.Logf("the live heap has reached %d MB", peak>>20)
	if peak > 250<<20 { // the collector lets it double
		t.Error("that is too much")
	}
	if rows := len(j.lines("t999")) - 1; rows != 500 {
		t.Errorf("the last table has %d rows", rows)
	}
}

// BenchmarkTablesSnapshot has a row for each iteration.
func BenchmarkTablesSnapshot(b *testing.B) {
	source := wideTable(1)
	var batches []column.Batch
	for i := range int64(200) {
		batches = append(batches, wideRows(source, i*column.BatchRows, column.BatchRows))
	}
	j := newChainedJob(b)
	b.ResetTimer()
	for i := 0; i*column.BatchRows < b.N; i++ {
		rows := &batches[i%len(batches)]
		for row := range rows.N {
			rows.Columns[0].Ints[row] = int64(i*column.BatchRows + row)
		}
		check(b, j.own.life.Take(&replica.Batch{Table: source, Rows: *rows}))
	}
	j.commitAll()
}
