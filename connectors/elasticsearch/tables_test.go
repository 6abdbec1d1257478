package elasticsearch_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	es "github.com/weirstream/weir/connectors/elasticsearch"
	"github.com/weirstream/weir/connectors/elasticsearch/internal/testserver"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
)

type searchTarget struct {
	jt.Target
	testserver.Search
}

func (x searchTarget) call(t *testing.T, method, path, body string) string {
	t.Helper()
	req, _ := http.NewRequest(method, "http://"+x.Address+path, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	if resp.StatusCode/100 != 2 {
		t.Fatalf("%s: %s", path, text)
	}
	return string(text)
}

func newSearchTarget(t *testing.T) (x searchTarget) {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("make test-pipeline-sinks runs this with OpenSearch")
	}
	x.Search, x.NeedsKeys = testserver.OpenSearch(t), true
	var err error
	if x.Target.Server, err = es.Tables(es.Cluster{Hosts: []string{"http://" + x.Address}}, es.Batching{}, 1<<20); err != nil {
		t.Fatal(err)
	}
	x.Read = func(t *testing.T, table string) (all []map[string]string) {
		x.call(t, "GET", "/lake."+table, "")
		for _, d := range x.Documents("lake." + table) {
			var fields map[string]json.RawMessage
			json.Unmarshal(d.Source, &fields)
			row := map[string]string{}
			for name, v := range fields {
				if string(v) != "null" {
					row[name] = strings.Trim(string(v), `"`)
				}
			}
			all = append(all, row)
		}
		return all
	}
	x.Staged = func(t *testing.T) int {
		x.call(t, "POST", "/weir_pipelines/_refresh", "")
		return strings.Count(x.call(t, "GET", "/weir_pipelines/_search?_source=key&size=1000", ""), "staged/")
	}
	x.Tables = func(t *testing.T) (names []string) {
		var indexes map[string]struct{ Aliases map[string]any }
		json.Unmarshal([]byte(x.call(t, "GET", "/lake.*/_alias", "")), &indexes)
		for name, index := range indexes {
			for alias := range index.Aliases {
				name = alias
			}
			names = append(names, strings.TrimPrefix(name, "lake."))
		}
		return names
	}
	return x
}

// The tests that follow Verify try faults that were reported for the sinks of Flink CDC, Kafka Connect, Vector and others.
func TestTables(t *testing.T) {
	x := newSearchTarget(t)
	x.Verify(t)
	t.Run("many rows", x.ManyRows)
	t.Run("foreign fields", func(t *testing.T) {
		x.ForeignColumns(t, func(t *testing.T, table string) {
			for _, d := range x.Documents("lake." + table) {
				if strings.Contains(string(d.Source), `"v":1`) {
					x.call(t, "POST", "/lake."+table+"/_update/"+d.ID, `{"doc":{"note":5}}`)
				}
			}
		})
	})
	finds := func(t *testing.T, index, query string, n int) {
		t.Helper()
		x.call(t, "POST", "/"+index+"/_refresh", "")
		if got := x.call(t, "POST", "/"+index+"/_count", `{"query":`+query+`}`); !strings.HasPrefix(got, fmt.Sprintf(`{"count":%d,`, n)) {
			t.Errorf("%s: %s", query, got)
		}
	}
	t.Run("a closed or read-only index delays no other", func(t *testing.T) {
		call := func(method, path, body string) func() { return func() { x.call(t, method, path, body) } }
		x.Blocked(t, "closed", "lake.closed is closed", call("POST", "/lake.closed/_close", ""), call("POST", "/lake.closed/_open", ""))
		x.Blocked(t, "frozen", "cluster_block", call("PUT", "/lake.frozen/_settings", `{"index.blocks.write":true}`),
			call("PUT", "/lake.frozen/_settings", `{"index.blocks.write":null}`))
	})
	t.Run("a document passes the ingest pipeline once", func(t *testing.T) {
		j := x.Start(t, replica.Evolve)
		j.Commit(jt.Rows(jt.Table(1, "ingested", "id:int*", "v:int"), "+1|1"))
		x.call(t, "PUT", "/lake.ingested/_settings", `{"default_pipeline":"absent"}`) // it would refuse any document
		j.Commit(jt.Event(replica.Schema, jt.Table(1, "ingested", "id:int*", "w:int")))
		x.Has(t, "ingested", "id=1 w=1")
	})
	t.Run("a column named _id", func(t *testing.T) {
		j, rows := x.Start(t, replica.Evolve), jt.Rows(jt.Table(1, "mongo", "_id:text*", "v:int"), "+a_b|1")
		j.Commit(rows)
		j.ReadsBack(rows)
		finds(t, "lake.mongo", `{"ids":{"values":["a_b"]}}`, 1)
		j.Stops("_id must be the key", jt.Rows(jt.Table(2, "mongo2", "id:int*", "_id:text"), "+1|a"))
	})
	t.Run("names that no index can have", func(t *testing.T) {
		x.Start(t, replica.Evolve).Commit(jt.Rows(jt.Table(1, "Order Items*", "id:int*"), "+1"))
		x.Has(t, "order_items_", "id=1")
	})
	t.Run("types are not guessed from the first value", func(t *testing.T) {
		table := jt.Table(1, "guessed", "id:int*", "s:text", "at:timestamp", "price:money", "f:double")
		x.Start(t, replica.Evolve).Commit(jt.Rows(table, "+1|2024-01-01|2021-08-11 16:53:19.67|9.50|1",
			"+2|soon|infinity|10.00|NaN", "+3||null|1|1.5"))
		finds(t, "lake.guessed", `{"range":{"at":{"gt":"2021-08-11T16:53:19.669Z"}}}`, 1)
		finds(t, "lake.guessed", `{"range":{"price":{"gt":9.6}}}`, 1)
		finds(t, "lake.guessed", `{"term":{"f":1.5}}`, 1)
		x.Has(t, "guessed", "at=2021-08-11 16:53:19.670000 f=1.0 id=1 price=9.50 s=2024-01-01", "at=infinity f=NaN id=2 price=10.00 s=soon",
			"f=1.5 id=3 price=1.00 s=")
	})
	t.Run("NULL replaces a value, and a document that someone deletes returns", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "nulled", "id:int*", "v:int")
		j.Commit(jt.Rows(table, "+1|1", "+2|2"))
		x.call(t, "DELETE", "/lake.nulled/_doc/2", "")
		j.Commit(jt.Rows(table, "+1|null", "+2|3"))
		x.Has(t, "nulled", "id=1", "id=2 v=3")
	})
	t.Run("mappings, settings and aliases outlast a change", func(t *testing.T) {
		x.call(t, "PUT", "/lake.own", `{"settings":{"number_of_shards":2},"aliases":{"shop":{}},"mappings":{"properties":{"ip":{"type":"ip"}}}}`)
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "own", "id:int*", "address:text")
		j.Commit(jt.Rows(jt.Table(1, "own", "id:int*", "ip:text"), "+1|10.0.0.1"), jt.Event(replica.Schema, table))
		table = jt.Table(1, "own", "id:text*", "address:text")
		j.Commit(jt.Event(replica.Reload, table), jt.Rows(table, "+b|10.0.0.2"), jt.Event(replica.SnapshotEnd, table))
		finds(t, "shop", `{"term":{"address":"10.0.0.0/8"}}`, 1)
		if got := x.call(t, "GET", "/lake.own/_settings", ""); !strings.Contains(got, `"number_of_shards":"2"`) {
			t.Error(got)
		}
		j.Stops("mapper_parsing_exception", jt.Rows(table, "+3|nowhere"))
	})
	t.Run("an index that someone deletes is not filled in part", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "lost", "id:int*")
		j.Commit(jt.Rows(table, "+1"))
		x.call(t, "DELETE", "/lake.lost", "")
		j.Stops("does not exist", jt.Rows(table, "+2"))
	})
	t.Run("documents without _source are not copied or compared", func(t *testing.T) {
		x.call(t, "PUT", "/lake.bare", `{"mappings":{"_source":{"enabled":false}}}`)
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "bare", "id:int*", "v:int")
		j.Stops("restricts _source", jt.Rows(table, "+1|1"), jt.Event(replica.Schema, jt.Table(1, "bare", "id:int*")))
		err := j.Sink.ReadTarget(t.Context(), table, table.Targets[0], func(*column.Batch) error { return nil })
		if err == nil || !strings.Contains(err.Error(), "restricts _source") {
			t.Error(err)
		}
	})
	t.Run("a delete without a key", func(t *testing.T) {
		x.Start(t, replica.Evolve).Stops("set primary-keys", jt.Rows(jt.Table(1, "log", "a:int"), "+1", "-1"))
	})
	t.Run("a document that is too large", func(t *testing.T) {
		x.Start(t, replica.Evolve).Stops("record.size.max.bytes",
			jt.Rows(jt.Table(1, "big", "id:int*", "s:text"), "+1|"+strings.Repeat("x", 1<<20)))
	})
}
