package infer_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/infer"
	st "github.com/weirstream/weir/sql/storetest"
)

func guess(t *testing.T, dir string) (string, error) {
	return infer.Statement(t.Context(), "t", map[string]string{"connector": "filesystem", "path": dir}, 100)
}

// folder writes files, which are given as names and contents in turn.
func folder(t *testing.T, files ...string) string {
	dir := t.TempDir()
	for file := range slices.Chunk(files, 2) {
		name := filepath.Join(dir, file[0])
		st.Must(t, errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, []byte(file[1]), 0o666)))
	}
	return dir
}

const utc = "SET 'table.local-time-zone' = 'UTC';\n"

// The printed statement reads the files that were sampled.
func TestText(t *testing.T) {
	for name, c := range map[string]struct{ text, columns, rows string }{
		"lines": {`{"a":1,"b":{"c":[1,null]}}` + "\n" + `{"a":1.5,"n":null}`, "a; b.c; n", "1.0|[1, NULL]|NULL 1.5|NULL|NULL"},
		"array": {"[\n {\"a\": 1},\n {\"a\": 99999999999999999999}\n]", "a + 1", "100000000000000000000 2"},
		"mixed": {`{"a":1,"e":{}}` + "\n" + `{"a":{"b":2}}`, "a; e", `1|{} {"b":2}|NULL`},
		"times": {`{"a":"2026-01-02T03:04:05+01:00","b":"2026-01-02 03:04:05.1234","c":"2026-02-30"}`, "a; b; c",
			"2026-01-02 02:04:05.000|2026-01-02 03:04:05.123400|2026-02-30"},
		"debezium": {`{"before":null,"after":{"a":1},"op":"c","source":{}}`, "a + 1", "2"},
		"csv": {"\ufeffzip,n,ok,t\r\n01234,1,true,2026-01-02T03:04:05Z\r\n99999,,FALSE,\r\n\r\n", "zip; n + 1; NOT ok; t",
			"01234|2|FALSE|2026-01-02 03:04:05.000 99999|NULL|TRUE|NULL"},
		"german":     {"Name;Preis\n\"a;\nb\";1,5\nc;2,25\n", "Preis * 2", "3.0 4.5"},
		"headerless": {"1\ta\t2026-01-02T03:04:05\n2\tb\t2026-01-02T03:04:05\n", "f0 + 1; f1; f2 IS NULL", "2|a|FALSE 3|b|FALSE"},
		"names":      {"{\"a`\\n\":{\"x\\n); --\":null},\"b\":1}", "b", "1"},
	} {
		t.Run(name, func(t *testing.T) {
			table, err := guess(t, folder(t, "data", c.text))
			st.Must(t, err)
			t.Log(table)
			if got := strings.Join(st.Select(t, utc+table, c.columns, "t"), " "); got != c.rows || strings.Contains(table, "skipped") {
				t.Errorf("got %s, want %s", got, c.rows)
			}
		})
	}
}

func TestPartitionsOfEachFormat(t *testing.T) {
	for _, options := range []string{"'parquet'", "'avro'", "'json', 'sink.compression' = 'gzip'"} {
		dir := t.TempDir()
		st.Must(t, st.Run(t, `CREATE TABLE o (d DECIMAL(5, 2), r ROW<`+"`from`"+` ARRAY<INT>>, ts TIMESTAMP(3), p STRING) PARTITIONED BY (p)
			WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = `+options+`);
			INSERT INTO o SELECT 1.25, ROW(ARRAY[1]), TIMESTAMP '2026-01-02 03:04:05.678', 'x'`))
		table, err := guess(t, dir)
		st.Must(t, err)
		st.Equal(t, st.Select(t, utc+table, "d; r; CAST(ts AS TIMESTAMP(3)); p", "t"), "1.25|([1])|2026-01-02 03:04:05.678|x")
	}
}

func TestBadInput(t *testing.T) {
	for want, files := range map[string][]string{
		"no files to sample": {"_SUCCESS", "x", "empty", ""},
		"one kind of files":  {"a", `{"a":1}`, "b", "a,b\n1,2\n"},
		"complete Parquet":   {"a", "PAR1"},
		"no JSON record":     {"a", "[1, 2]"},
		"no CSV record":      {"a", "a,b\n"},
	} {
		_, err := guess(t, folder(t, files...))
		st.Fails(t, err, want)
	}
	table, err := guess(t, folder(t, "a", "{\"a\":1}\n{\"a\n{\"b\":1}\n"))
	st.Must(t, err)
	st.Has(t, table, "skipped as malformed: 1", "`b` BIGINT")
}

func FuzzJSON(f *testing.F) {
	f.Add([]byte(`{"a":[{"b":"2026-01-02T03:04:05Z"},{}],"":1e999} [{"a":null}]`))
	f.Fuzz(func(t *testing.T, data []byte) {
		var s infer.Sample
		s.AddJSON(data)
		if table, err := s.Table("json"); err == nil && (len(table.Columns) == 0 || s.Records == 0) {
			t.Errorf("a table of nothing: %v", table)
		}
	})
}
