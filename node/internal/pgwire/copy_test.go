package pgwire

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
)

func TestArraysAreReadAsByPostgres(t *testing.T) {
	for text, want := range map[string]string{
		`{"r", "v" }`: "[r v]", ` { a b , NULL,"NULL", c\,\  } `: "[a b <nil> NULL c, ]", "{ }": "[]",
		"{a,}": "", "{{1}}": "", `{a"b"}`: "", "{1} x": "", "{1": "", "1": "",
	} {
		if got, ok := pgcatalog.ParseArray(text); ok != (want != "") || ok && fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, %v; want %s", text, got, ok, want)
		}
	}
}

func FuzzWrappedStatements(f *testing.F) {
	for _, seed := range []string{
		"(SELECT (1)) TO STDOUT (FORMAT csv, FORCE_QUOTE (a, b), HEADER)", "t (a) TO STDOUT CSV FORCE QUOTE a, b NULL AS 'x'",
		"c BINARY CURSOR FOR SELECT 1", "FORWARD 2 FROM c", `{"a\"", b}`, "(", "t TO STDOUT (",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, format, err := parseCopy(text); err == nil && len(format.appendRow(nil, row{nil, []byte(text)}, []bool{true, false})) == 0 {
			t.Error("a row has no bytes")
		}
		tokens, _ := pgcatalog.Scan(nil, text)
		if fetch, err := parseFetch(tokens); err == nil && fetch.count < 0 {
			t.Errorf("it fetches %d rows", fetch.count)
		}
		parseDeclare(text)
		pgcatalog.ParseArray(text)
	})
}
