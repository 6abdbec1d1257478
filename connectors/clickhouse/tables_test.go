package clickhouse_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/connectors/clickhouse"
	"github.com/weirstream/weir/connectors/clickhouse/internal/testserver"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/storetest"
)

func newTarget(t *testing.T, c testserver.ClickHouse) jt.Target {
	server, err := clickhouse.Tables(clickhouse.Server{URL: c.URL})
	storetest.Must(t, err)
	return jt.Target{
		Server: server,
		Tables: func(t *testing.T) []string {
			return c.Query(t, "SELECT name FROM system.tables WHERE database = 'lake'")
		},
		Staged: func(t *testing.T) int {
			return len(c.Query(t, "SELECT id FROM weir_pipelines WHERE id LIKE 'staged/%'"))
		},
		Read: func(t *testing.T, table string) (all []map[string]string) {
			for _, line := range c.Query(t, "SELECT * FROM lake.`"+table+"` FINAL FORMAT JSONEachRow") {
				var fields map[string]json.RawMessage
				storetest.Must(t, json.Unmarshal([]byte(line), &fields))
				row := map[string]string{}
				for name, v := range fields {
					if string(v) != "null" && !strings.HasPrefix(name, "_weir_") {
						row[name] = strings.Trim(string(v), `"`)
					}
				}
				all = append(all, row)
			}
			return all
		},
	}
}

// The tests that follow Verify try faults that were reported for PeerDB and for the sink connectors of Altinity and ClickHouse.
func TestTables(t *testing.T) {
	c := testserver.Current(t)
	x := newTarget(t, c)
	x.Verify(t)
	t.Run("many rows", x.ManyRows)
	t.Run("NULL stays NULL, also beside a default", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "nulls", "id:int*", "at:instant", "price:money=1.5")
		j.Commit(jt.Rows(jt.Table(1, "nulls", "id:int*", "at:instant"), "+1|null"),
			jt.Event(replica.Schema, table), jt.Rows(table, "+2|null|null"))
		c.Query(t, "OPTIMIZE TABLE lake.nulls FINAL")
		x.Has(t, "nulls", "id=1 price=1.5", "id=2")
	})
	t.Run("a changed key leaves no row, also after a merge", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "moved", "id:int*", "_version:int")
		j.Commit(jt.Rows(table, "+1|9", "-1|null", "+2|1", "-3|null", "+3|1"))
		c.Query(t, "OPTIMIZE TABLE lake.moved FINAL")
		j.Restart()
		x.Has(t, "moved", "_version=1 id=2", "_version=1 id=3")
	})
	t.Run("equal rows without a key do not collapse", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "equal", "a:int")
		j.Commit(jt.Rows(table, "+1", "+1", "+1", "+null"), jt.Rows(table, "-1"))
		c.Query(t, "OPTIMIZE TABLE lake.equal FINAL")
		x.Has(t, "equal", "a=1", "a=1", "")
	})
	t.Run("a date out of range is not clamped", func(t *testing.T) {
		x.Start(t, replica.Evolve).Stops("from 1900-01-01 to 2299-12-31", jt.Rows(jt.Table(1, "far", "id:int*", "d:date"), "+1|9999-12-31"))
		x.Start(t, replica.Evolve).Stops("out of range", jt.Rows(jt.Table(1, "endless", "id:int*", "at:instant"), "+1|infinity"))
	})
	t.Run("NaN, arrays and odd names", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "it's 100%", "id:int*", "a`\\b:double", "c:int[]")
		rows := jt.Rows(table, "+1|NaN|[1,null]", "+2|-Infinity|null")
		j.Commit(rows)
		j.ReadsBack(rows)
		storetest.Equal(t, c.Query(t, "SELECT c FROM lake.`it's 100%` ORDER BY id"), "[1,NULL]", "[]")
	})
	t.Run("a table with its own names, partitions and types", func(t *testing.T) {
		c.Query(t, "CREATE TABLE lake.own (id UInt16, day Date, v UInt64, gone UInt8) ENGINE = ReplacingMergeTree(v, gone) "+
			"PARTITION BY day ORDER BY id COMMENT 'mine'")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "own", "id:int*", "day:date")
		j.Commit(jt.Event(replica.Reload, table), jt.Rows(table, "+1|2024-01-01", "+2|2024-01-01"), jt.Event(replica.SnapshotEnd, table))
		j.Commit(jt.Rows(table, "+1|2024-01-02", "-2|null"))
		storetest.Equal(t, c.Query(t, "SELECT id, day FROM lake.own FINAL"), "1\t2024-01-02")
		storetest.Equal(t, c.Query(t, "SELECT partition_key, comment FROM system.tables WHERE name = 'own'"), "day\tmine")
		j.Stops("out of range", jt.Rows(table, "+70000|2024-01-01"))
	})
	t.Run("a new copy and a wider key change only what the source has changed", func(t *testing.T) {
		c.Query(t, "CREATE TABLE lake.tuned (id Int32, n Int32 CODEC(ZSTD), old UInt8, gone Int32, note String DEFAULT 'kept', v UInt64, "+
			"d UInt8, INDEX by_note note TYPE minmax) ENGINE = ReplacingMergeTree(v, d) PARTITION BY id % 2 ORDER BY id COMMENT 'mine'")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "tuned", "id:int*", "n:int", "old:int", "gone:int")
		next, wider := jt.Table(1, "tuned", "id:int*", "n:text", "renamed:bigint"), jt.Table(1, "tuned", "id:bigint*", "n:text", "renamed:bigint")
		j.Commit(jt.Rows(table, "+1|1|1|1"), jt.Event(replica.Reload, table), jt.Event(replica.Schema, next), jt.Rows(next, "+2|b|2"),
			jt.Event(replica.SnapshotEnd, next), jt.Event(replica.Schema, wider), jt.Rows(wider, "+5000000000|c|3"))
		storetest.Equal(t, c.Query(t, "SELECT id, n, renamed, note FROM lake.tuned FINAL ORDER BY id"), "2\tb\t2\tkept", "5000000000\tc\t3\tkept")
		got := c.Query(t, "SELECT create_table_query FROM system.tables WHERE name = 'tuned'")[0]
		for _, want := range []string{"`id` Int64, `n` String CODEC(ZSTD(1)), `renamed` UInt8, `note`", "INDEX by_note", "BY id % 2", "mine"} {
			if !strings.Contains(got, want) {
				t.Errorf("%s lacks %s", got, want)
			}
		}
		rekeyed := jt.Table(1, "tuned", "id:bigint", "n:text*", "renamed:bigint")
		j.Stops("would lose the columns, types or partitions", jt.Event(replica.Reload, wider), jt.Event(replica.Schema, rekeyed))
	})
	t.Run("deletes and updates reach the partition of their row", func(t *testing.T) {
		c.Query(t, "CREATE TABLE lake.monthly (id Int32, day Date, v UInt64, d UInt8) ENGINE = ReplacingMergeTree(v, d) "+
			"PARTITION BY toYYYYMM(day) ORDER BY id TTL day + INTERVAL 1 YEAR")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "monthly", "id:int*", "day:date")
		var rows []string
		for i := range 110 { // more partitions than one INSERT may have by default
			rows = append(rows, fmt.Sprintf("+%d|%d-%02d-01", i, 2080+i/12, 1+i%12))
		}
		j.Commit(jt.Rows(table, rows...))
		j.Commit(jt.Rows(table, "-0|null", "+1|2079-01-01", "+2|2078-01-01", "-2|null", "-3|null", "+3|2080-04-02"))
		j.Restart()
		for _, separately := range []string{"0", "1"} {
			storetest.Equal(t, c.Query(t, "SELECT id, day FROM lake.monthly FINAL WHERE id < 5 ORDER BY id "+
				"SETTINGS do_not_merge_across_partitions_select_final = "+separately), "1\t2079-01-01", "3\t2080-04-02", "4\t2080-05-01")
		}
	})
	t.Run("limits of the server", func(t *testing.T) { limits(t, c) })
	t.Run("a table with higher versions", func(t *testing.T) {
		c.Query(t, "CREATE TABLE lake.ahead (id Int32, n Int32, v UInt64, gone UInt8) ENGINE = ReplacingMergeTree(v, gone) ORDER BY id")
		c.Query(t, "INSERT INTO lake.ahead VALUES (1, 1, 4611686018427387904, 0)")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "ahead", "id:int*", "n:int")
		j.Stops("the version 4611686018427387904", jt.Rows(table, "+1|2"))
		j.Commit(jt.Requested(table), jt.Rows(table, "+1|2"), jt.Event(replica.SnapshotEnd, table))
		storetest.Equal(t, c.Query(t, "SELECT id, n FROM lake.ahead FINAL"), "1\t2")
	})
	t.Run("a table of a pipeline that has started later", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "later", "id:int*", "n:int")
		j.Commit(jt.Rows(jt.Table(2, "earlier", "id:int*"), "+1"))
		x.Start(t, replica.Evolve).Commit(jt.Rows(table, "+1|1"))
		j.Stops("another writer", jt.Rows(table, "+1|2"))
	})
	t.Run("a second writer that comes later", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "second", "id:int*", "n:int")
		j.Commit(jt.Rows(table, "+1|1"))
		j.Commit(jt.Rows(table, "+1|2"))
		other := x.Start(t, replica.Evolve) // the parts of its copy have the names of those that j has checked
		other.Commit(jt.Event(replica.Reload, table), jt.Rows(table, "+1|3"), jt.Event(replica.SnapshotEnd, table))
		j.Stops("another writer", jt.Rows(table, "+1|4"))
		other.Commit(jt.Rows(table, "+1|5"))
		c.Query(t, "INSERT INTO lake.second VALUES (1, 6, 4611686018427387904, 0)")
		other.Stops("the version 4611686018427387904", jt.Rows(table, "+1|7"))
	})
	t.Run("a table with times as versions", func(t *testing.T) {
		c.Query(t, "CREATE TABLE lake.timed (id Int32, v DateTime, gone UInt8) ENGINE = ReplacingMergeTree(v, gone) ORDER BY id")
		c.Query(t, "INSERT INTO lake.timed VALUES (1, '2024-01-01 00:00:00', 0)")
		x.Start(t, replica.Evolve).Stops("make it UInt64", jt.Rows(jt.Table(1, "timed", "id:int*"), "+1"))
	})
	t.Run("a narrower column does not cut", func(t *testing.T) {
		c.Query(t, "CREATE TABLE lake.cuts (id Int32, at DateTime('UTC'), v UInt64, gone UInt8) ENGINE = ReplacingMergeTree(v, gone) ORDER BY id")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "cuts", "id:int*", "at:timestamp")
		j.Commit(jt.Rows(table, "+1|2024-01-01 10:00:00"))
		j.Stops("would round", jt.Rows(table, "+2|2024-01-01 10:00:00.5"))
	})
	t.Run("a table that cannot delete", func(t *testing.T) {
		c.Query(t, "CREATE TABLE lake.plain (id Int32) ENGINE = ReplacingMergeTree ORDER BY id")
		x.Start(t, replica.Evolve).Stops("ReplacingMergeTree(version, is_deleted)", jt.Rows(jt.Table(1, "plain", "id:int*"), "+1"))
	})
}

// limits puts a proxy before the server, which refuses to drop tables by default, and refuses inserts on demand.
func limits(t *testing.T, c testserver.ClickHouse) {
	var code atomic.Int32
	removal := regexp.MustCompile("^(DROP|TRUNCATE) TABLE `")
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: c.Address})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		switch q := r.URL.Query(); {
		case removal.Match(body) && q.Get("max_table_size_to_drop") != "0":
			http.Error(w, "Code: 359. DB::Exception: Table was not dropped", http.StatusInternalServerError)
		case strings.Contains(q.Get("query"), "limited") && code.Load() != 0:
			http.Error(w, fmt.Sprintf("Code: %d. DB::Exception", code.Swap(0)), http.StatusInternalServerError)
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	defer proxy.Close()
	x := newTarget(t, testserver.ClickHouse{Server: c.Server, URL: proxy.URL})
	j, table := x.Start(t, replica.Evolve), jt.Table(1, "limited", "id:int*")
	j.Commit(jt.Rows(table, "+1"), jt.Requested(table), jt.Rows(table, "+2"), jt.Event(replica.SnapshotEnd, table))
	code.Store(745) // the server is overloaded
	j.Commit(jt.Rows(table, "+3"))
	code.Store(497) // the user lacks a privilege
	j.Postpones("Code: 497", jt.Rows(table, "+5"))
	j.CatchUp()
	x.Has(t, "limited", "id=2", "id=3", "id=5")
	j.Commit(jt.Rows(table, "-5"))
	code.Store(12345)
	storetest.FailsPermanently(t, j.Try(jt.Rows(table, "+4")), "Code: 12345")
	j.Restart()
	x.Has(t, "limited", "id=2", "id=3", "id=4")
	j.Commit(jt.Event(replica.Truncate, table))
	x.Has(t, "limited")
	j.Commit(jt.Event(replica.Drop, table))
	if slices.Contains(x.Tables(t), "limited") {
		t.Error("the table is not dropped")
	}
}

// The tests' engine has no users, so a proxy answers as a server does for a table without grants: the catalog lacks it, and each
// statement on it is denied.
func TestTablesWaitForAHiddenTable(t *testing.T) {
	c := testserver.Current(t)
	var hides atomic.Bool
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: c.Address})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the server rejects a truncated one
		text := string(body)
		if hides.Load() && strings.Contains(r.URL.Query().Get("query")+text, "`lake`.`hidden`") {
			http.Error(w, "Code: 497. DB::Exception: Not enough privileges", http.StatusInternalServerError)
			return
		} else if hides.Load() {
			text = strings.ReplaceAll(text, "'hidden'", "'absent'")
		}
		r.Body = io.NopCloser(strings.NewReader(text))
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	x := newTarget(t, testserver.ClickHouse{Server: c.Server, URL: proxy.URL})
	x.Blocked(t, "hidden", "Code: 497", func() { hides.Store(true) }, func() { hides.Store(false) })
}

func TestTablesKeepForeignColumns(t *testing.T) {
	c := testserver.Current(t)
	x := newTarget(t, c)
	x.ForeignColumns(t, func(t *testing.T, table string) {
		c.Query(t, "ALTER TABLE lake."+table+" ADD COLUMN note Nullable(Int32)")
		c.Query(t, "ALTER TABLE lake."+table+" UPDATE note = 5 WHERE v = 1 SETTINGS mutations_sync = 2")
	})
	t.Run("defaults are computed again", func(t *testing.T) {
		for name, id := range map[string]string{"derived": "id:int*", "keyless": "id:int"} {
			j, table := x.Start(t, replica.Evolve), jt.Table(1, name, id, "v:int", "ahead:int=3")
			j.Commit(jt.Rows(jt.Table(1, name, id, "v:int"), "+1|1"))
			c.Query(t, "ALTER TABLE lake."+name+" ADD COLUMN mine Int32 DEFAULT 7, ADD COLUMN twice Nullable(Int32) DEFAULT 2 * v, "+
				"ADD COLUMN ahead Int32, ADD COLUMN tag LowCardinality(String), ADD COLUMN at DateTime64 MATERIALIZED now64()")
			j.Commit(jt.Event(replica.Schema, table), jt.Event(replica.Reload, table), jt.Rows(table, "+1|2|3"),
				jt.Event(replica.SnapshotEnd, table))
			x.Has(t, name, "ahead=3 id=1 mine=7 tag= twice=4 v=2")
		}
	})
}

func TestTablesNeedANewServer(t *testing.T) {
	j := newTarget(t, testserver.Old(t)).Start(t, replica.Evolve)
	storetest.FailsPermanently(t, j.Try(jt.Rows(jt.Table(1, "t", "id:int*"), "+1")), "needs ClickHouse 23.2, and the server has 18.16")
}
