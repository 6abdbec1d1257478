package clickhouse_test

import (
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/clickhouse"
	"github.com/weirstream/weir/connectors/clickhouse/internal/testserver"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/sql/storetest"
	"github.com/weirstream/weir/timeservice"
)

type item struct {
	ID    int
	Count int  `ch:"n"`
	Gone  bool `ch:"-"`
}

func items(url, table string) clickhouse.SinkConfig[item] {
	return clickhouse.SinkConfig[item]{Server: clickhouse.Server{URL: url}, Table: table}
}

func upserts(url, table string) clickhouse.SinkConfig[item] {
	c := items(url, table)
	c.Key, c.Deletes = []string{"id"}, func(v *item) bool { return v.Gone }
	return c
}

func open[T any](c clickhouse.SinkConfig[T]) error {
	_, err := clickhouse.Sink(c).Writer(connectors.WriterContext{Clock: timeservice.Wall{}}, nil)
	return err
}

func TestCheck(t *testing.T) {
	for url, want := range map[string]string{
		"clickhouse://db/shop": "http://db:8123", "jdbc:ch://db?ssl=true&password=p": "https://db:8443", "https://u:p@db": "https://db",
		"jdbc:clickhouse:https://db:1": "https://db:1", "tcp://u:p@db:9000": "ClickHouse", "clickhouse://a:1,b:1": "ClickHouse",
		"http://db?compress=1": "ClickHouse",
	} {
		c := items(url, "t")
		if got, err := fmt.Sprintf("%#v", c.Server), clickhouse.Sink(c).Check(); got != want || (err != nil) != (want == "ClickHouse") {
			t.Errorf("%s: %s, %v", url, got, err)
		}
	}
	c := upserts("http://db", "t")
	c.Key = []string{"count"}
	storetest.Fails(t, clickhouse.Sink(c).Check(), `"count" is not among the columns`)
	c.Key = nil
	storetest.Fails(t, clickhouse.Sink(c).Check(), "needs a Key")
	storetest.Fails(t, clickhouse.Sink(clickhouse.SinkConfig[int]{Server: c.Server}).Check(), "set Columns and Values")
}

// A real server cannot be made to fail one chosen request, so this one is a fake.
func TestRetryKeepsToken(t *testing.T) {
	inserts := make(chan string, 10)
	fake := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch text := string(body); {
		case strings.Contains(text, "version()"):
			fmt.Fprint(w, `{"_weir_value":"UTC 25.8.1.1"}`)
		case strings.Contains(text, "system.columns"):
			fmt.Fprint(w, `{"name":"id","type":"Int8","sorts":1} {"name":"n","type":"Int8","sorts":0}`)
		case strings.Contains(text, "system.tables"):
			fmt.Fprint(w, `{"engine_full":"MergeTree ORDER BY id","sorting_key":"id"}`)
		default:
			inserts <- r.URL.Query().Get("insert_deduplication_token") + text
			switch len(inserts) {
			case 1:
				http.Error(w, "Code: 252. DB::Exception: Too many parts", http.StatusInternalServerError)
			case 2:
				fmt.Fprint(w, "Code: 241. DB::Exception: Memory limit exceeded") // after the status 200
			case 5:
				http.Error(w, "Code: 469. DB::Exception: Constraint is violated", http.StatusInternalServerError)
			}
		}
	}))
	defer fake.Close()
	w := storetest.NewWriter(t, clickhouse.Sink(items(fake.URL, "t")))
	storetest.Must(t, w.Put(item{ID: 1}))
	storetest.Must(t, w.Put(item{ID: 1}))
	storetest.FailsPermanently(t, w.Put(item{ID: 2}), "Constraint")
	if a, b, c, d := <-inserts, <-inserts, <-inserts, <-inserts; a != b || a != c || a == d {
		t.Errorf("the tokens and rows are %q", []string{a, b, c, d})
	}
}

func TestCurrentEngine(t *testing.T) {
	c := testserver.Current(t)
	t.Run("upserts", func(t *testing.T) { testUpserts(t, c, "ReplacingMergeTree(v, is_deleted)") })
	t.Run("types", func(t *testing.T) { testTypes(t, c) })
	t.Run("exactly once", func(t *testing.T) {
		c.Query(t, "CREATE TABLE once (id Int32, n Int32) ENGINE = MergeTree PARTITION BY id % 2 ORDER BY id")
		config := items(c.URL, "once")
		config.ExactlyOnce = true
		storetest.FailsPermanently(t, open(config), "MODIFY SETTING non_replicated_deduplication_window")
		connectortest.VerifySink(t, connectortest.SinkCase[item]{
			Records: []item{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}, {ID: 5}},
			New: func(t testing.TB) (connectors.Sink[item], func() []item) {
				c.Query(t, "CREATE OR REPLACE TABLE once (id Int32, n Int32) ENGINE = MergeTree PARTITION BY id % 2 ORDER BY id "+
					"SETTINGS non_replicated_deduplication_window = 100")
				return clickhouse.Sink(config), func() (all []item) {
					for _, line := range c.Query(t, "SELECT id FROM once") {
						id, _ := strconv.Atoi(line)
						all = append(all, item{ID: id})
					}
					return all
				}
			},
		})
	})
	t.Run("deletes and updates reach the partition of their row", func(t *testing.T) { testScattered(t, c) })
	t.Run("the last of two writers wins", func(t *testing.T) {
		c.Query(t, "CREATE TABLE two (id Int32, n Int32, v UInt64, gone UInt8) ENGINE = ReplacingMergeTree(v, gone) ORDER BY id")
		sink := clickhouse.Sink(upserts(c.URL, "two"))
		first := storetest.NewWriter(t, sink)
		storetest.Must(t, first.Put(item{1, 1, false}))
		storetest.Must(t, storetest.NewWriter(t, sink).Put(item{1, 2, false}, item{1, 3, false}))
		storetest.Equal(t, c.Query(t, "SELECT n FROM two FINAL"), "3")
		storetest.Must(t, first.Put(item{1, 4, false}))
		storetest.Equal(t, c.Query(t, "SELECT n FROM two FINAL"), "4")
	})
	t.Run("equal batches are no retry", func(t *testing.T) {
		c.Query(t, "CREATE TABLE twice (id Int32, n Int32) ENGINE = MergeTree ORDER BY id SETTINGS non_replicated_deduplication_window = 100")
		w := storetest.NewWriter(t, clickhouse.Sink(items(c.URL, "twice")))
		storetest.Must(t, w.Put(item{ID: 1}))
		storetest.Must(t, w.Put(item{ID: 1}))
		storetest.Equal(t, c.Query(t, "SELECT count() FROM twice"), "2")
		c.Query(t, "ALTER TABLE twice MODIFY COLUMN n Float32")
		storetest.Fails(t, w.Put(item{ID: 2, Count: 1}), "Float32")
	})
}

func TestOldServer(t *testing.T) {
	c := testserver.Old(t)
	t.Run("upserts", func(t *testing.T) { testUpserts(t, c, "ReplacingMergeTree(v)") })
	c.Query(t, "CREATE TABLE plain (id Int32, n Int32) ENGINE = MergeTree ORDER BY id")
	config := items(c.URL, "plain")
	config.Server.User, config.Server.Password = "ann", "wrong"
	storetest.FailsPermanently(t, open(config), "Wrong password")
	config.Server.Password, config.ExactlyOnce = "right", true
	storetest.FailsPermanently(t, open(config), "needs ClickHouse 22.2")

	config.ExactlyOnce = false
	w := storetest.NewWriter(t, clickhouse.Sink(config))
	storetest.Must(t, w.Put(item{ID: 1}))
	c.Kill()
	done := make(chan error)
	go func() { done <- w.Put(item{ID: 2}) }()
	c.Start()
	storetest.Must(t, <-done)
	storetest.Equal(t, c.Query(t, "SELECT id FROM plain ORDER BY id"), "1", "2")
}

func testUpserts(t *testing.T, c testserver.ClickHouse, engine string) {
	c.Query(t, "CREATE TABLE stock (id Int32, n Int32, v UInt64, is_deleted UInt8) ENGINE = "+engine+" ORDER BY id")
	c.Query(t, "INSERT INTO stock SELECT 1, 9, 9000000000000000000, 0") // from a machine whose clock is ahead
	sink := clickhouse.Sink(upserts(c.URL, "stock"))
	storetest.Must(t, storetest.NewWriter(t, sink).Put(item{1, 1, false}, item{2, 1, false}, item{2, 2, false}, item{3, 1, false}))
	storetest.Must(t, storetest.NewWriter(t, sink).Put(item{3, 0, true}, item{4, 0, true}, item{4, 4, false}))
	storetest.Equal(t, c.Query(t, "SELECT id, n FROM stock FINAL WHERE is_deleted = 0 ORDER BY id"), "1\t1", "2\t2", "4\t4")

	c.Query(t, "CREATE TABLE a (id Int32, n Int32) ENGINE = MergeTree ORDER BY id")
	storetest.FailsPermanently(t, open(upserts(c.URL, "a")), "its engine is MergeTree")
	c.Query(t, "CREATE TABLE b (id Int32, n Int32) ENGINE = ReplacingMergeTree ORDER BY (id, n)")
	storetest.FailsPermanently(t, open(upserts(c.URL, "b")), "make them the same")
	c.Query(t, "CREATE TABLE d (id Int32, n Int32) ENGINE = ReplacingMergeTree ORDER BY intDiv(id, 10)")
	storetest.FailsPermanently(t, open(upserts(c.URL, "d")), "make them the same")
	c.Query(t, "CREATE TABLE c (id Int32, n Int32) ENGINE = ReplacingMergeTree ORDER BY id")
	storetest.FailsPermanently(t, storetest.NewWriter(t, clickhouse.Sink(upserts(c.URL, "c"))).Put(item{Gone: true}), "is deleted")
	storetest.FailsPermanently(t, open(items(c.URL, "absent")), "does not exist")
}

// The partitions and the TTL go by the column n, as days after 2080. A delete has no value for it.
func testScattered(t *testing.T, c testserver.ClickHouse) {
	const create = "CREATE OR REPLACE TABLE scattered (id Int32, n Int32, v UInt64, gone UInt8) ENGINE = ReplacingMergeTree(v, gone) " +
		"PARTITION BY n ORDER BY id TTL toDate(if(n = 0, '1971-01-01', '2080-01-01')) + n"
	batches := [][]item{
		{{1, 1, false}, {2, 1, false}, {3, 1, false}, {4, 1, false}, {5, 1, false}},
		{{1, 0, true}, {2, 2, false}, {3, 3, false}, {3, 0, true}, {4, 0, true}, {4, 1, false}},
		{{5, 0, true}},
	}
	check := func() {
		t.Helper()
		for _, separately := range []string{"0", "1"} {
			storetest.Equal(t, c.Query(t, "SELECT id, n FROM scattered FINAL ORDER BY id "+
				"SETTINGS do_not_merge_across_partitions_select_final = "+separately), "2\t2", "4\t1")
		}
	}
	config := upserts(c.URL, "scattered")
	c.Query(t, create)
	w := storetest.NewWriter(t, clickhouse.Sink(config))
	for _, batch := range batches {
		storetest.Must(t, w.Put(batch...))
	}
	check()

	c.Query(t, create)
	config.ExactlyOnce = true
	sink, ctx := clickhouse.Sink(config), connectors.WriterContext{Clock: timeservice.Wall{}}
	preparing, err := sink.Writer(ctx, nil)
	storetest.Must(t, err)
	var blocks [][]byte
	for _, batch := range batches {
		for _, v := range batch {
			storetest.Must(t, preparing.Write(&v, 0))
		}
		prepared, err := preparing.Prepare(1, false)
		storetest.Must(t, err)
		blocks = append(blocks, prepared...)
	}
	for _, share := range [][][]byte{blocks[1:], blocks[:1]} { // after a rescale, the subtask with the later blocks is the faster one
		committer, err := sink.Committer(ctx)
		storetest.Must(t, err)
		storetest.Must(t, committer.(connectors.Recoverer).Recover(t.Context(), connectors.Recovery{Committables: blocks}))
		storetest.Must(t, committer.Commit(t.Context(), share))
		check()
	}
}

func testTypes(t *testing.T, c testserver.ClickHouse) {
	at := time.Date(2024, 7, 1, 23, 30, 0, 123456789, time.UTC)
	cases := []struct {
		declared string
		value    any
		want     string
	}{
		{"UInt64", uint64(1<<64 - 1), "18446744073709551615"}, {"Int8", int8(-128), "-128"}, {"Bool", true, "true"},
		{"Int256", new(big.Int).Lsh(big.NewInt(-1), 100), "-1267650600228229401496703205376"}, {"UInt128", 1, "1"},
		{"Nullable(Decimal(9, 2))", (*float64)(nil), `\N`}, {"Decimal(18, 4)", 0.3333, "0.3333"}, {"Decimal(50, 3)", "-1.5", "-1.5"},
		{"Float32", float32(0.1), "0.1"}, {"Float64", 0.30000000000000004, "0.30000000000000004"},
		{"LowCardinality(Nullable(String))", new("ü"), "ü"}, {"FixedString(3)", []byte("ab"), `ab\0`},
		{"UUID", "00112233-4455-6677-8899-aabbccddeeff", "00112233-4455-6677-8899-aabbccddeeff"},
		{"IPv4", netip.MustParseAddr("10.0.0.1"), "10.0.0.1"}, {"IPv6", "2001:db8::1", "2001:db8::1"},
		{`Enum8('a,b)' = -1, 'it\'s = 2' = 2)`, "it's = 2", `it\'s = 2`}, {"Date", at, "2024-07-01"},
		{"Date32", at.AddDate(-100, 0, 0), "1924-07-01"},
		{"DateTime('Asia/Tokyo')", at, "2024-07-02 08:30:00"}, {"DateTime64(3)", at.AddDate(-100, 0, 0), "1924-07-01 23:30:00.123"},
		{"Array(Array(Nullable(Int16)))", [][]any{{1, nil}, {}}, "[[1,NULL],[]]"},
		{"Map(String, UInt8)", map[string]int{"b": 2, "a": 1}, "{'a':1,'b':2}"},
		{"Tuple(x Int8, `y z` String)", struct{ X, Y any }{1, "s"}, "(1,'s')"}, {"JSON", `{"a":"b"}`, `{"a":"b"}`},
		{"SimpleAggregateFunction(sum, Int64)", 7, "7"},
	}
	config := clickhouse.SinkConfig[int]{Server: clickhouse.Server{URL: c.URL}, Table: "types"}
	var columns, want []string
	var values []any
	for i, one := range cases {
		config.Columns = append(config.Columns, fmt.Sprint("c", i))
		columns, want, values = append(columns, fmt.Sprint("c", i, " ", one.declared)), append(want, one.want), append(values, one.value)
	}
	config.Values = func([]any, *int) []any { return values }
	c.Query(t, "CREATE TABLE types ("+strings.Join(columns, ", ")+", d Int8 DEFAULT 5) ENGINE = MergeTree ORDER BY tuple()")
	storetest.Must(t, storetest.NewWriter(t, clickhouse.Sink(config)).Put(0))
	storetest.Equal(t, c.Query(t, "SELECT * FROM types"), strings.Join(want, "\t")+"\t5")
}
