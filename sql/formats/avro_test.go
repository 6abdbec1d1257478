package formats

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/format/avro"
)

// registry answers as Confluent's does, as far as one schema needs it.
func registry(t *testing.T, schema string) avro.Registry {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/vnd.schemaregistry.v1+json")
		switch {
		case r.URL.Path == "/schemas/ids/7":
			_ = json.NewEncoder(w).Encode(map[string]string{"schema": schema})
		case strings.HasSuffix(r.URL.Path, "/versions") && r.Method == http.MethodGet:
			fmt.Fprint(w, `[{"subject":"s","version":1}]`)
		case r.Method == http.MethodPost:
			var body struct{ Schema string }
			_ = json.NewDecoder(r.Body).Decode(&body)
			schema = body.Schema
			fmt.Fprint(w, `{"id":7,"version":1,"subject":"s"}`)
		default:
			fmt.Fprint(w, `{"id":7,"version":1,"subject":"s","schema":`+string(must(json.Marshal(schema)))+`}`)
		}
	}))
	t.Cleanup(s.Close)
	return avro.Registry{URL: []string{s.URL}}
}

func must(b []byte, _ error) []byte { return b }

// TestRegisteredSchemaOfOthers reads what another program has written: with other names of records, fields in another order, more of
// them, and logical types.
func TestRegisteredSchemaOfOthers(t *testing.T) {
	r := registry(t, `{"type":"record","name":"Order","namespace":"com.example","fields":[{"name":"extra","type":"string"},
		{"name":"ts","type":{"type":"long","logicalType":"timestamp-millis"}},{"name":"sub","type":{"type":"record","name":"Inner","fields":[{"name":"x","type":"int"}]}},
		{"name":"id","type":"int"}]}`)
	data := append([]byte{0, 0, 0, 0, 7}, 2, 'e', 0xe8, 0x07, 4, 10) // "e", 500 ms, 2, 5
	rows, err := read(t, Registered(r, "s", ""), schemaOf(t, "id BIGINT, ts TIMESTAMP(3), sub ROW<x INT>, missing STRING"), string(data))
	if want := "+I 5|1970-01-01 00:00:00.500|(2)|NULL"; err != nil || len(rows) != 1 || rows[0] != want {
		t.Errorf("got %q %v, want %s", rows, err, want)
	}
	if got := transcode(t, JSON(JSONOptions{}), Registered(r, "s", ""), schemaOf(t, "a INT"), []byte(`{"a":1}`)); len(got) != 7 || got[4] != 7 {
		t.Errorf("written as % x", got)
	}
}

func TestAvroWithSomeColumnsWanted(t *testing.T) {
	s := schemaOf(t, "a INT, b INT, c STRING")
	data := transcode(t, JSON(JSONOptions{}), Avro(), s, []byte(`{"a":1,"b":2,"c":"x"}`))
	s.Wanted = []int{2, 1}
	if rows, err := read(t, Avro(), s, string(data)); fmt.Sprint(rows) != "[+I x|2]" {
		t.Error(rows, err)
	}
}

func TestRegisteredChanges(t *testing.T) {
	f, s := RegisteredChanges(registry(t, ""), "s", ""), schemaOf(t, "a INT")
	data := transcode(t, Changes(Debezium, JSONOptions{}, false), f, s, []byte(`{"op":"d","before":{"a":1}}`))
	if rows, err := read(t, f, s, string(data)); fmt.Sprint(rows) != "[-D 1]" {
		t.Error(rows, err)
	}
}

func TestGivenSchema(t *testing.T) {
	r := registry(t, `{"type":"record","name":"R","fields":[{"name":"old","type":"int"}]}`)
	f := Registered(r, "s", `{"type":"record","name":"R","fields":[{"name":"n","aliases":["old"],"type":"int"},
		{"name":"ts","type":{"type":"long","logicalType":"timestamp-micros"},"default":1000}]}`)
	s := schemaOf(t, "n INT, ts TIMESTAMP(3)")
	if rows, err := read(t, f, s, "\x00\x00\x00\x00\x07\x02"); fmt.Sprint(rows) != "[+I 1|1970-01-01 00:00:00.001]" {
		t.Error(rows, err)
	}
	if _, err := f.Encoder(s); err == nil || !strings.Contains(err.Error(), "field ts: timestamp-millis is not timestamp-micros") {
		t.Error(err)
	}
}
