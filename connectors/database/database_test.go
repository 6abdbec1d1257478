package database_test

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

type stock struct {
	ID   int64
	Item string
	N    int `db:"number"`
}

const stocks = "CREATE TABLE stock (id BIGINT PRIMARY KEY, item VARCHAR(50), number INT)"

func TestUpserts(t *testing.T) {
	each(t, func(t *testing.T, s *server) {
		s.exec(stocks)
		var changes []stock
		for i := range 5000 {
			changes = append(changes, stock{int64(i % 100), fmt.Sprintf("item %d", i%100), i})
		}
		changes = append(changes, stock{ID: 7, N: -1}, stock{ID: 8, N: -1}, stock{8, "back", 1})
		job := stream.NewJob("stock")
		stream.From(job, memory.Source(changes, nil), stream.NoWatermarks[stock]()).To(database.Sink(database.SinkConfig[stock]{
			Server: s.config, Table: "stock", Key: []string{"id"}, Batch: 700, Deletes: func(v *stock) bool { return v.N < 0 },
		}))
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
		got := s.list("SELECT item, number FROM stock WHERE id < 10 ORDER BY id")
		want := []string{"item 0 4900", "item 1 4901", "item 2 4902", "item 3 4903", "item 4 4904", "item 5 4905", "item 6 4906", "back 1", "item 9 4909"}
		if !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
		testOneBatch(t, s)
		testReferences(t, s)
		testTimeAsText(t, s)
		testKeyChangesCase(t, s)
	})
}

// testOneBatch has keys behind pointers, many deletes by two columns, and a unique value that goes from a deleted row to a new one.
func testOneBatch(t *testing.T, s *server) {
	s.exec("CREATE TABLE seats (a INT, b INT, who VARCHAR(9) UNIQUE, PRIMARY KEY (a, b))")
	s.exec("INSERT INTO seats VALUES (0, 0, 'ann')")
	db, err := s.config.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	b := db.NewBatch("seats", []string{"a", "b", "who"}, []int{0, 1})
	for i := range 10_000 {
		b.Add([]any{i, 0, nil}, true)
	}
	b.Add([]any{new(1), 1, "bob"}, false)
	b.Add([]any{new(1), 1, "ann"}, false)
	err = b.Write(t.Context())
	if got := s.list("SELECT a, who FROM seats"); err != nil || !slices.Equal(got, []string{"1 ann"}) {
		t.Error(got, err)
	}
}

// line is added to a table without a key, where every repetition shows.
type line struct{ Text string }

func TestExactlyOnce(t *testing.T) {
	each(t, func(t *testing.T, s *server) {
		var records []line
		for i := range 8 {
			records = append(records, line{fmt.Sprint("line ", i)})
		}
		tables := 0
		connectortest.VerifySink(t, connectortest.SinkCase[line]{Records: records, New: func(testing.TB) (connectors.Sink[line], func() []line) {
			tables++
			table := fmt.Sprintf("lines%d", tables)
			s.exec("CREATE TABLE " + table + " (text VARCHAR(50))")
			s.exec("DROP TABLE IF EXISTS weir_commits") // the runs of the test have the same names
			return database.Sink(database.SinkConfig[line]{Server: s.config, Table: table, ExactlyOnce: true}), func() (all []line) {
				for _, l := range s.list("SELECT text, '' FROM " + table) {
					all = append(all, line{strings.TrimSpace(l)})
				}
				return all
			}
		}})
	})
}

func TestSource(t *testing.T) {
	each(t, func(t *testing.T, s *server) {
		s.exec(stocks)
		var want []stock
		var rows []string
		for i := range 5000 {
			v := stock{int64(i*i) - 50, fmt.Sprintf("item %d", i), i}
			want = append(want, v)
			rows = append(rows, fmt.Sprintf("(%d, '%s', %d)", v.ID, v.Item, v.N))
		}
		s.exec("INSERT INTO stock VALUES " + strings.Join(rows, ", "))
		got := connectortest.VerifySource(t, database.Source(database.SourceConfig[stock]{Server: s.config, Query: "SELECT * FROM stock WHERE number < 100", Range: "id", Splits: 3}), want[:100])
		if len(got.Splits) != 3 {
			t.Errorf("splits %q", got.Splits)
		}
		whole, err := connectortest.ReadAll(database.Source(database.SourceConfig[stock]{Server: s.config, Table: "stock", Range: "id", Splits: 5}))
		if err != nil || !slices.Equal(whole.Values(), want) {
			t.Errorf("%d rows, %v; want %d", len(whole.Values()), err, len(want))
		}
		s.exec("CREATE TABLE twice (id BIGINT, item VARCHAR(50), number INT)")
		s.exec("INSERT INTO twice VALUES (1, 'a', 1), (1, 'b', 2)")
		if _, err := connectortest.ReadAll(database.Source(database.SourceConfig[stock]{Server: s.config, Table: "twice", Range: "id"})); err == nil || !strings.Contains(err.Error(), "two rows have 1") {
			t.Errorf("two rows with one value of the Range column: %v", err)
		}
	})
}

func TestLookup(t *testing.T) {
	each(t, func(t *testing.T, s *server) {
		s.exec(stocks)
		s.exec("INSERT INTO stock VALUES (1, 'hat', 3), (2, 'hat', 4), (3, 'shoe', 5)")
		l, err := database.NewLookup[string, stock](database.LookupConfig{Server: s.config, Table: "stock", Key: "item"})
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		var all sync.WaitGroup
		for i := range 200 {
			all.Go(func() {
				key, n := []string{"hat", "shoe", "sock"}[i%3], []int{2, 1, 0}[i%3]
				if rows, err := l.Find(context.Background(), key); err != nil || len(rows) != n {
					t.Errorf("%s: %v, %v", key, rows, err)
				}
			})
		}
		all.Wait()
		s.exec("DELETE FROM stock")
		rows, err := l.Find(t.Context(), "hat")
		slices.SortFunc(rows, func(a, b stock) int { return cmp.Compare(a.ID, b.ID) })
		if err != nil || !slices.Equal(rows, []stock{{1, "hat", 3}, {2, "hat", 4}}) {
			t.Errorf("from the cache: %v, %v", rows, err)
		}
	})
}

// A server that is killed while a job writes is waited for.
func TestServerComesBack(t *testing.T) {
	each(t, func(t *testing.T, s *server) {
		s.exec(stocks)
		sink := database.Sink(database.SinkConfig[stock]{Server: s.config, Table: "stock", Key: []string{"id"}})
		w, err := sink.Writer(connectors.WriterContext{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer w.Close()
		for i := range 3 {
			if err := w.Write(&stock{int64(i), "x", i}, 0); err != nil {
				t.Fatal(err)
			}
			var back sync.WaitGroup
			if i == 1 {
				s.Kill()
				back.Go(s.Start)
			}
			_, err := w.Prepare(1, false)
			back.Wait()
			if err != nil {
				t.Fatal(err)
			}
		}
		if got := s.list("SELECT item, number FROM stock ORDER BY id"); !slices.Equal(got, []string{"x 0", "x 1", "x 2"}) {
			t.Errorf("%q", got)
		}
	})
}

func TestMistakes(t *testing.T) {
	server := database.Server{URL: "postgres://weir:secret@127.0.0.1:1/x"}
	for want, c := range map[string]database.SinkConfig[stock]{
		"no Table":                {Server: server},
		`key column "nr"`:         {Server: server, Table: "a", Key: []string{"nr"}},
		"Deletes needs a Key":     {Server: server, Table: "a", Deletes: func(*stock) bool { return false }},
		`URL scheme "oracle"`:     {Server: database.Server{URL: "oracle://a/b"}, Table: "a"},
		"the server's URL is not": {Table: "a"},
	} {
		if err := database.Sink(c).Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if s := fmt.Sprintf("%v %+v %#v", server, server, server); strings.Contains(s, "secret") {
		t.Errorf("the password is printed: %s", s)
	}
}

// The connection is cut, also while the answer to a commit is on its way. Rows that do not fit are rejects.
func TestCutOffAndBadRows(t *testing.T) {
	each(t, func(t *testing.T, s *server) {
		u, _ := url.Parse(s.config.URL)
		link := connectortest.NewLink(t, u.Host)
		u.Host = link.Addr().String()
		linked, records := database.Server{URL: u.String()}, []stock{{1, "a", 1}, {2, "b", 2}, {4, "c", 3}, {5, "d", 4}}
		source := database.Source(database.SourceConfig[stock]{Server: linked, Table: "stock", Range: "id", Splits: 2})
		connectortest.VerifySinkOutages(t, link, connectortest.SinkCase[stock]{Records: records, New: func(t testing.TB) (connectors.Sink[stock], func() []stock) {
			s.exec("DROP TABLE IF EXISTS stock, weir_commits")
			s.exec(stocks)
			return database.Sink(database.SinkConfig[stock]{Server: linked, Table: "stock", ExactlyOnce: true}), func() (all []stock) {
				for _, row := range s.list("SELECT id, CONCAT(item, ' ', number) FROM stock") {
					var v stock
					fmt.Sscan(row, &v.ID, &v.Item, &v.N)
					all = append(all, v)
				}
				return all
			}
		}})
		connectortest.VerifySourceOutages(t, link, source, records)

		s.exec("INSERT INTO stock VALUES (3, NULL, 7)")
		if got := connectortest.VerifySource(t, source, records).Rejects; len(got) != 1 || got[0].Data != `{"id":"3","item":null,"number":"7"}` {
			t.Errorf("%+v", got)
		}
	})
}
