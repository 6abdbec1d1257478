package session_test

import (
	"bytes"
	"maps"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// Sessions that share a catalog run the same script, or a changed one, without disturbing each other.
func TestScriptRunsAgain(t *testing.T) {
	store := catalog.NewMemory()
	run := func(script string) string {
		var out bytes.Buffer
		s := session.New(session.Config{
			Store: store, Engine: engine{t}, Out: &out, Unused: func(text string) { out.WriteString("note: " + text + "\n") },
			Output: func(session.Settings, bool) (results.Output, error) {
				return results.New("json", &out, results.Options{})
			},
		})
		if err := s.Run(t.Context(), script); err != nil {
			out.WriteString("error: " + err.Error())
		}
		return out.String()
	}
	upTo := func(create, end string) string {
		return create + " g (n INT) WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', " +
			"'fields.n.end' = '" + end + "');"
	}
	const (
		places = "CREATE CATALOG c WITH ('type' = 'generic_in_memory'); CREATE DATABASE c.d; USE c.d;"
		view   = "CREATE VIEW v AS SELECT MAX(n) AS m FROM g;"
		query  = "SELECT m FROM v;"
		copied = "CREATE TABLE copied WITH ('connector' = 'print') AS SELECT n * 111 AS n FROM g;"
	)
	first := places + upTo("CREATE TABLE", "3") + view + query + copied
	if out := run(first); !strings.Contains(out, `{"m":3}`) || !strings.Contains(out, "333") {
		t.Fatal(out)
	}
	stored, _ := store.Load("")
	stored = maps.Clone(stored)
	for name, c := range map[string]struct {
		script string
		want   []string
	}{
		"the same script":    {first, []string{`{"m":3}`, "333"}},
		"another table":      {places + upTo("CREATE TABLE", "5") + view + query + copied, []string{`{"m":5}`, "555", "note: the catalog has a"}},
		"another view":       {places + "CREATE VIEW v AS SELECT MIN(n) AS m FROM g;" + query, []string{`{"m":1}`, "note: the catalog has a"}},
		"if not exists":      {places + upTo("CREATE TABLE IF NOT EXISTS", "5") + query, []string{`{"m":3}`, "note: g exists with a different"}},
		"the same, if not":   {places + upTo("CREATE TABLE IF NOT EXISTS", "3") + query, []string{`{"m":3}`}},
		"twice in a session": {places + upTo("CREATE TABLE", "3") + upTo("CREATE TABLE", "5"), []string{"error: ", "c.d.g already exists"}},
		"another catalog":    {"CREATE CATALOG c WITH ('type' = 'generic_in_memory', 'a' = 'b');", []string{"error: ", "c already exists"}},
		"a database twice":   {places + "CREATE DATABASE c.d;", []string{"error: ", "c.d already exists"}},
		"altered and dropped": {
			places + upTo("CREATE TABLE", "5") + "ALTER TABLE g SET ('fields.n.end' = '7');" + query + "DROP TABLE g;" + query,
			[]string{`{"m":7}`, `{"m":3}`, "note: this session's definition of g is dropped"},
		},
	} {
		out := run(c.script)
		for _, want := range c.want {
			if !strings.Contains(out, want) {
				t.Errorf("%s: no %q in\n%s", name, want, out)
			}
		}
		for _, word := range []string{"note: ", "error: "} {
			if strings.Contains(out, word) && !strings.Contains(strings.Join(c.want, "\n"), word) {
				t.Errorf("%s:\n%s", name, out)
			}
		}
		if now, _ := store.Load(""); !maps.Equal(now, stored) {
			t.Fatalf("%s: the stored definitions have changed: %q", name, now)
		}
	}
	run(places + "DROP TABLE g;" + upTo("CREATE TABLE", "9"))
	if out := run(places + query); out != `{"m":9}`+"\n" {
		t.Errorf("after DROP and CREATE: %s", out)
	}
}
