package table

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// connect makes the connector of a CREATE TABLE.
func connect(t testing.TB, create string) (*ast.CreateTable, plan.Connector, error) {
	t.Helper()
	parsed, err := parser.Parse(create)
	if err != nil {
		t.Fatal(err)
	}
	def := parsed[0].Statement.(*ast.CreateTable)
	c, err := New([]string{"default_catalog", "default_database", "t"}, def, Env{})
	return def, c, err
}

// rowsOf reads a table to its end, and shows its rows, sorted.
func rowsOf(t testing.TB, create string) []string {
	t.Helper()
	rows, err := tryRows(t, create)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func tryRows(t testing.TB, create string) ([]string, error) {
	def, c, err := connect(t, create)
	if err != nil {
		return nil, err
	}
	scan, err := c.Scan()
	if err != nil {
		return nil, err
	}
	var columns []plan.Column
	var ts []types.Type
	for _, d := range def.Columns {
		columns = append(columns, plan.Column{Name: d.Name, Type: d.Type, Metadata: d.MetadataKey})
		ts = append(ts, d.Type)
	}
	source, err := scan.Source(columns)
	if err != nil {
		return nil, err
	}
	all, err := connectortest.ReadAll(source)
	if err != nil {
		return nil, err
	}
	var rows []string
	for _, b := range all.Values() {
		for _, i := range b.Selected() {
			var cells []string
			for n, v := range b.Values(ts, int(i)) {
				cells = append(cells, types.Text(ts[n], v, nil))
			}
			rows = append(rows, strings.Join(cells, "|"))
		}
	}
	slices.Sort(rows)
	return rows, nil
}

func write(t testing.TB, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
}

func want(t testing.TB, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestFolderWithPartitionsAndMetadata(t *testing.T) {
	dir := t.TempDir()
	write(t, dir+"/dt=2025-01-01/hr=7/a.jsonl", `{"id":1}`+"\n"+`{"id":2}`+"\n\n")
	write(t, dir+"/dt=__DEFAULT_PARTITION__/hr=8/b.jsonl", "\ufeff"+`{"id":3}`) // no line end
	write(t, dir+"/dt=2025-01-01/hr=7/_SUCCESS", "")
	write(t, dir+"/dt=2025-01-01/hr=7/.part", "nonsense")
	got := rowsOf(t, `CREATE TABLE t (id INT, hr INT, dt DATE, `+"`file.name`"+` STRING METADATA, size BIGINT METADATA FROM 'file.size')
		PARTITIONED BY (dt, hr) WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = 'json')`)
	want(t, got, "1|7|2025-01-01|a.jsonl|19", "2|7|2025-01-01|a.jsonl|19", "3|8|NULL|b.jsonl|11")
}

func TestLongRecordsAndManySplits(t *testing.T) {
	long := strings.Repeat("x", 768<<10)
	path := t.TempDir() + "/a.csv"
	write(t, path, "1,\""+long+"\n\"\r\n2,y")
	got := rowsOf(t, `CREATE TABLE t (id INT, s STRING) WITH ('connector' = 'filesystem', 'path' = '`+path+`', 'format' = 'csv')`)
	want(t, got, "1|"+long+"\n", "2|y")
}

func TestPartitionsAreWritten(t *testing.T) {
	dir := t.TempDir()
	create := `CREATE TABLE t (id INT, dt STRING) PARTITIONED BY (dt) WITH ('connector' = 'filesystem', 'path' = '` + dir + `', 'format' = 'csv',
		'sink.partition-commit.policy.kind' = 'success-file')`
	_, c, err := connect(t, create)
	if err != nil {
		t.Fatal(err)
	}
	ts := []types.Type{types.Of(types.Int), types.Of(types.Varchar)}
	sink, err := c.Write(plan.Write{Columns: []plan.Column{{Name: "id", Type: ts[0]}, {Name: "dt", Type: ts[1]}}})
	if err != nil {
		t.Fatal(err)
	}
	rows := column.Builder{Types: ts}
	rows.Row(operators.Insert, int64(1), "a/b")
	rows.Row(operators.Insert, int64(2), nil)
	rows.Row(operators.Insert, int64(3), "a/b")
	writeAll(t, sink.Sink, rows.Take())
	want(t, rowsOf(t, create), "1|a/b", "2|NULL", "3|a/b")
	if _, err := os.Stat(dir + "/dt=a%2Fb/_SUCCESS"); err != nil {
		t.Error(err)
	}
}

// writeAll writes batches as a job with one checkpoint does.
func writeAll(t testing.TB, sink connectors.Sink[column.Batch], batches ...column.Batch) {
	t.Helper()
	ctx := connectors.WriterContext{Job: "j", UID: "u", Run: "r", Parallelism: 1, Fresh: true, Clock: timeservice.Wall{}}
	w, err := sink.Writer(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := range batches {
		if err := w.Write(&batches[i], flow.MinTime); err != nil {
			t.Fatal(err)
		}
	}
	done, err := w.Prepare(1, true)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Snapshot(); err != nil {
		t.Fatal(err)
	}
	c, err := sink.Committer(ctx)
	if err == nil && c != nil {
		err = c.Commit(context.Background(), done)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestGeneratedRows(t *testing.T) {
	got := rowsOf(t, `CREATE TABLE t (a INT, b BIGINT, c STRING, d DECIMAL(5,2), e ARRAY<DOUBLE>, f BOOLEAN) WITH ('connector' = 'datagen',
		'rows-per-second' = '1000000', 'fields.a.kind' = 'sequence', 'fields.a.start' = '5', 'fields.a.end' = '7',
		'fields.b.min' = '3', 'fields.b.max' = '3', 'fields.c.length' = '4', 'fields.d.null-rate' = '1', 'fields.e.length' = '2')`)
	if len(got) != 3 || !strings.HasPrefix(got[0], "5|3|") || !strings.HasPrefix(got[2], "7|3|") || !strings.Contains(got[1], "|NULL|[") {
		t.Errorf("got %q", got)
	}
}

func TestOptionsThatAreWrong(t *testing.T) {
	for options, want := range map[string]string{
		"":                     "it has no option 'connector'",
		"'connector' = 'kafk'": "there is no connector 'kafk'",
		"'connector' = 'filesystem', 'format' = 'json'":                                                     "the option 'path' is missing",
		"'connector' = 'filesystem', 'path' = '/x', 'format' = 'json', 'json.ignore-parse-error' = 'true'":  "did you mean 'json.ignore-parse-errors'?",
		"'connector' = 'filesystem', 'path' = '/x', 'format' = 'json', 'json.ignore-parse-errors' = 'yes'":  "takes 'true' or 'false'",
		"'connector' = 'filesystem', 'path' = '/x', 'format' = 'csv', 'csv.field-delimiter' = 'ab'":         "takes one ASCII character",
		"'connector' = 'filesystem', 'path' = '/x', 'format' = 'xml'":                                       "there is no format 'xml'",
		"'connector' = 'datagen', 'fields.a.kind' = 'sequence', 'fields.a.start' = '1'":                     "the option 'fields.a.end' is missing",
		"'connector' = 'datagen', 'rows-per-second' = '-1'":                                                 "takes an integer from 1",
		"'connector' = 'datagen', 'fields.b.min' = '1'":                                                     "has no option 'fields.b.min'",
		"'connector' = 'filesystem', 'path' = '/x', 'format' = 'json', 'source.monitor-interval' = '10 oz'": `"oz" is not a unit of time`,
	} {
		create := "CREATE TABLE t (a INT)"
		if options != "" {
			create += " WITH (" + options + ")"
		}
		if _, _, err := connect(t, create); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", options, err, want)
		}
	}
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]string{"10 s": "10s", "5min": "5m0s", "1 h": "1h0m0s", "500": "500ms", "2 d": "48h0m0s", "3 ms": "3ms", "1 MINUTES": "1m0s"} {
		if got, err := types.ParseDuration(text); err != nil || got.String() != want {
			t.Errorf("%s: %v, %v, want %s", text, got, err, want)
		}
	}
}

func TestFakedRows(t *testing.T) {
	got := rowsOf(t, `CREATE TABLE t (a STRING, b INT, c TIMESTAMP(3), d ROW<x STRING>, e STRING, f ARRAY<STRING>) WITH ('connector' = 'faker', 'number-of-rows' = '20',
		'fields.a.expression' = '#{Options.option ''x'',''y''}-#{regexify ''(p|q){2}[0-9]''}', 'fields.b.expression' = '#{number.numberBetween ''3'',''5''}',
		'fields.c.expression' = '#{date.past ''15'',''SECONDS''}', 'fields.d.x.expression' = '#{Name.fullName}', 'fields.e.expression' = '#{harry_potter.character}',
		'fields.f.expression' = '#{Address.city}', 'fields.f.length' = '2')`)
	form := regexp.MustCompile(`^[xy]-[pq]{2}[0-9]\|[34]\|1970-\d\d-\d\d \d\d:\d\d:\d\d\.\d{3}\|` +
		`\(\S+ \S+\)\|\w+ \w+\|\[[\w ./-]+, [\w ./-]+\]$`)
	if len(got) != 20 {
		t.Errorf("%d rows", len(got))
	}
	for _, row := range got {
		if !form.MatchString(row) {
			t.Errorf("got %s", row)
		}
	}
}

func TestWholeFiles(t *testing.T) {
	for _, format := range []string{"avro", "parquet"} {
		t.Run(format, func(t *testing.T) {
			create := `CREATE TABLE t (id INT, s STRING, moment TIMESTAMP(3), price DECIMAL(8, 2), d DATE, x DOUBLE, b BOOLEAN, data BYTES)
				WITH ('connector' = 'filesystem', 'path' = '` + t.TempDir() + `', 'format' = '` + format + `')`
			table, c, err := connect(t, create)
			if err != nil {
				t.Fatal(err)
			}
			var columns []plan.Column
			var ts []types.Type
			for _, c := range table.Columns {
				columns = append(columns, plan.Column{Name: c.Name, Type: c.Type})
				ts = append(ts, c.Type)
			}
			sink, err := c.Write(plan.Write{Columns: columns})
			if err != nil {
				t.Fatal(err)
			}
			rows := column.Builder{Types: ts}
			rows.Row(operators.Insert, int64(1), "a", int64(1_700_000_000_123), int64(1250), int64(20_000), 2.5, true, "\x00\xff")
			rows.Row(operators.Insert, nil, nil, nil, nil, nil, nil, nil, nil)
			writeAll(t, sink.Sink, rows.Take())
			want(t, rowsOf(t, create), "1|a|1970-01-20 16:13:20.000|12.50|2024-10-04|2.5|TRUE|\x00\xff", "NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL")
		})
	}
}
