package table_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	st "github.com/weirstream/weir/sql/storetest"

	"github.com/weirstream/weir/connectors/elasticsearch/internal/testserver"
	_ "github.com/weirstream/weir/connectors/elasticsearch/table"
)

type object = map[string]any

// merge applies a partial update as the server does: objects are merged, and other values replaced.
func merge(stored, update object) {
	for name, v := range update {
		old, wasObject := stored[name].(object)
		if fields, isObject := v.(object); isObject && wasObject {
			merge(old, fields)
		} else {
			stored[name] = v
		}
	}
}

// fakeServer is a fake of the bulk API. documents returns those of an index as JSON.
func fakeServer(t *testing.T) (url string, documents func(index string) []string) {
	var mu sync.Mutex // guards indexes
	indexes := map[string]map[string]object{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		var items []object
		for d := json.NewDecoder(r.Body); d.More(); {
			var action map[string]map[string]string
			_ = d.Decode(&action)
			op, status, body := slices.Collect(maps.Keys(action))[0], http.StatusOK, object{}
			index, id := action[op]["_index"], action[op]["_id"]
			if indexes[index] == nil {
				indexes[index] = map[string]object{}
			}
			if op != "delete" {
				_ = d.Decode(&body)
			}
			switch docs := indexes[index]; {
			case op == "delete":
				delete(docs, id)
			case op == "index":
				docs[fmt.Sprint(len(docs))] = body
			case docs[id] != nil:
				merge(docs[id], body["doc"].(object))
			case body["doc_as_upsert"] == true:
				docs[id] = body["doc"].(object)
			default:
				status = http.StatusNotFound
			}
			items = append(items, object{op: object{"status": status}})
		}
		_ = json.NewEncoder(w).Encode(object{"items": items})
	}))
	t.Cleanup(server.Close)
	return server.URL, func(index string) (all []string) {
		mu.Lock()
		defer mu.Unlock()
		for _, doc := range indexes[index] {
			all = append(all, canonical(doc))
		}
		return all
	}
}

func canonical(doc object) string {
	text, _ := json.Marshal(doc)
	return strings.ReplaceAll(string(text), `"`, "")
}

func TestChanges(t *testing.T) {
	url, documents := fakeServer(t)
	testChanges(t, url, documents)
}

func TestRealChanges(t *testing.T) {
	server := testserver.OpenSearch(t)
	testChanges(t, "http://"+server.Address, func(index string) (all []string) {
		for _, d := range server.Documents(index) {
			var doc object
			st.Must(t, json.Unmarshal(d.Source, &doc))
			all = append(all, canonical(doc))
		}
		return all
	})
	t.Run("IDs and indexes", func(t *testing.T) { testIDsAndIndexes(t, server) })
	t.Run("legacy options", func(t *testing.T) {
		st.Must(t, st.Run(t, `CREATE TABLE t (n INT) WITH ('connector.type' = 'elasticsearch', 'connector.version' = '7',
			'connector.hosts' = 'http://`+server.Address+`', 'connector.index' = 'old', 'connector.document-type' = 'd',
			'connector.bulk-flush.max-actions' = '1', 'format.type' = 'json', 'update-mode' = 'append');
			INSERT INTO t VALUES (1), (1)`))
		if got := server.Documents("old"); len(got) != 2 || string(got[0].Source) != `{"n":1}` {
			t.Errorf("%s", got)
		}
	})
}

func testIDsAndIndexes(t *testing.T, server testserver.Search) {
	file := filepath.Join(t.TempDir(), "changes.json")
	st.Must(t, os.WriteFile(file, []byte(`{"op":"c","after":{"a":"x","ts":"2025-01-02 03:04:00","n":1}}
{"op":"c","after":{"a":"y","ts":"2025-01-02 03:04:00","n":1}}
{"op":"c","after":{"a":"x","ts":"2025-01-02 03:04:00"}}
{"op":"d","before":{"a":"y","ts":"2025-01-02 03:04:00"}}
`), 0o600))
	const columns = "(a STRING, ts TIMESTAMP(3), n INT, PRIMARY KEY (a, ts) NOT ENFORCED)"
	st.Must(t, st.Run(t, `CREATE TABLE src `+columns+` WITH ('connector' = 'filesystem', 'path' = '`+file+`', 'format' = 'debezium-json');
		CREATE TABLE t `+columns+` WITH ('connector' = 'elasticsearch-7', 'hosts' = 'http://`+server.Address+`',
			'index' = 'sales-{ts|yyyy.MM}');
		INSERT INTO t SELECT * FROM src`))
	const want = `[{x_2025-01-02T03:04 {"a":"x","ts":"2025-01-02 03:04:00","n":null}}]`
	if got := fmt.Sprintf("%s", server.Documents("sales-2025.01")); got != want {
		t.Error(got)
	}
}

func testChanges(t *testing.T, url string, documents func(index string) []string) {
	table := func(name, columns, index string) string {
		return fmt.Sprintf(`CREATE TABLE %s (%s) WITH ('connector' = 'opensearch', 'hosts' = '%s', 'index' = '%s');`, name, columns, url, index)
	}
	has := func(index string, want ...string) {
		t.Helper()
		st.Equal(t, slices.Sorted(slices.Values(documents(index))), want...)
	}
	const key = ", PRIMARY KEY (id) NOT ENFORCED"

	// An update changes the column that selects the index.
	file := filepath.Join(t.TempDir(), "changes.json")
	st.Must(t, os.WriteFile(file, []byte(`{"op":"c","after":{"id":1,"state":"open"}}
{"op":"c","after":{"id":2,"state":"open"}}
{"op":"u","before":{"id":1,"state":"open"},"after":{"id":1,"state":"paid"}}
{"op":"u","before":{"id":2,"state":"open"},"after":{"id":2,"state":"paid"}}
{"op":"d","before":{"id":2,"state":"paid"}}
`), 0o600))
	const orders = "id INT, state STRING"
	source := `CREATE TABLE src (` + orders + key + `) WITH ('connector' = 'filesystem', 'path' = '` + file + `', 'format' = 'debezium-json');`
	for name, query := range map[string]string{
		"copy": "SELECT * FROM src", "other-key": "SELECT id + 0, state FROM src", "groups": "SELECT id, MAX(state) FROM src GROUP BY id",
		"join": "SELECT id, state FROM src LEFT JOIN (VALUES (1), (2)) AS v (n) ON id = n",
	} {
		st.Must(t, st.Run(t, source+table("t", orders+key, name+"-{state}")+"INSERT INTO t "+query))
		has(name + "-open")
		has(name+"-paid", "{id:1,state:paid}")
	}

	// A delete that has only its key fails the filter. Its key must be decoded all the same.
	named := filepath.Join(t.TempDir(), "named.json")
	st.Must(t, os.WriteFile(named, []byte(`{"op":"c","after":{"id":"a","state":"open"}}
{"op":"c","after":{"id":"b","state":"open"}}
{"op":"d","before":{"id":"a","state":null}}
`), 0o600))
	byName := strings.NewReplacer("id INT", "id STRING", file, named).Replace(source + table("t", orders+key, "filtered"))
	st.Must(t, st.Run(t, byName+"INSERT INTO t SELECT * FROM src WHERE state = 'open'"))
	has("filtered", "{id:b,state:open}")

	// Maps are replaced, and the fields that another table has written stay.
	tables := table("t", "id INT, m MAP<STRING, INT>, r ROW<m MAP<STRING, INT>>"+key, "maps") + table("u", "id INT, n INT"+key, "maps")
	for _, rows := range []string{
		"t VALUES (1, MAP['red', 1], ROW(MAP['a', 1]))", "u VALUES (1, 7)", "t VALUES (1, MAP['blue', 2], ROW(MAP['b', 2]))",
	} {
		st.Must(t, st.Run(t, tables+"INSERT INTO "+rows))
	}
	has("maps", "{id:1,m:{blue:2},n:7,r:{m:{b:2}}}")

	// Without a primary key, each version of a row is a document. A delete has none to remove.
	counts := table("t", "word STRING, n BIGINT", "counts")
	st.Must(t, st.Run(t, counts+"INSERT INTO t SELECT w, COUNT(*) FROM (VALUES ('a'), ('b'), ('a')) AS v (w) GROUP BY w"))
	if got := documents("counts"); !slices.Contains(got, "{n:2,word:a}") || !slices.Contains(got, "{n:1,word:b}") || len(got) > 3 {
		t.Errorf("the documents are %v", got)
	}
	st.Fails(t, st.Run(t, source+counts+"INSERT INTO t SELECT state, id FROM src"), "without a primary key its document cannot be found")
}
