package pipeline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
)

func TestSnapshotKeys(t *testing.T) {
	for lines, want := range map[string]string{
		"name: a":                  "2 readers, 0 rows, 0 and 0 a second, 0 ignored",
		"scan.snapshot.readers: 8": "8 readers",
		"scan.snapshot.readers: 8\n  connection.pool.size: 4":                                "3 readers",
		"connection.pool.size: 1\n  scan.incremental.snapshot.chunk.size: 100":               "1 readers, 100 rows",
		"scan.snapshot.max-rows-per-second: 500\n  scan.snapshot.max-bytes-per-second: 1mb":  "500 and 1048576 a second",
		"scan.snapshot.fetch.size: 9\n  chunk-key.even-distribution.factor.upper-bound: 9.5": "2 ignored",
		"scan.snapshot.readers: 0":                 "takes an integer from 1",
		"scan.snapshot.max-bytes-per-second: fast": "takes a size above 0",
		"scan.incremental.snapshot.chunk.sise: 5":  "there is no key",
	} {
		p, err := Parse("p.yaml", with("source", lines))
		got := fmt.Sprint(err)
		if err == nil {
			s := define(t, with("source", lines)).capture.Snapshot
			got = fmt.Sprintf("%d readers, %d rows, %d and %d a second, %d ignored",
				s.Readers, s.ChunkRows, s.RowsPerSecond, s.BytesPerSecond, len(p.Ignored()))
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", lines, got, want)
		}
	}
}

// The sink gets the same rows whether a reader or the converter has converted them.
func TestBatchesEqualRows(t *testing.T) {
	table := &database.TableSchema{TableName: database.TableName{Schema: "public", Name: "t"}, Key: []int{0}}
	for i, name := range []string{
		"integer", "text", "numeric(8,2)", "numeric(30,2)", "date", "timestamp with time zone", "bytea", "text[]", "smallint", "real",
	} {
		table.Columns = append(table.Columns, database.ColumnSchema{ID: i + 1, Name: fmt.Sprint("c", i), Type: name})
	}
	rows := []string{
		`1|a|1.50|-12345678901234567890.25|2024-02-29|2024-02-29 12:00:00.5+00|\x00ff|{a,"b c"}|-7|1.5`,
		`2||null|null|infinity|0044-03-15 12:00:00+00 BC|\x|{}|null|NaN`,
		`3|null|0.00|0.00|0044-03-15 BC|null|null|null|0|null`,
	}
	const transform = `transform: [{source-table: public.t, projection: 'c0, c4, __data_event_type__ AS op', filter: c0 <> 2}]`
	for _, rule := range []string{"", transform} {
		d := define(t, onlySource+"sink: {type: values}\n"+rule)
		builder, buffer := d.newBatchBuilder(table), make([]byte, 0, 1024)
		add := func(row string) bool { // from memory that the next row overwrites
			var values [][]byte
			buffer = buffer[:0]
			for v := range strings.SplitSeq(row, "|") {
				buffer = append(buffer, v...)
				values = append(values, map[bool][]byte{true: buffer[len(buffer)-len(v):]}[v != "null"])
			}
			return builder.Add(values)
		}
		var single []database.Event
		for _, row := range rows {
			if !add(row) || add(`9|overwrites the others|1|1|no date|null|\x0000000000000000000000000000000000000000000000|{zzzzzzzzzzzzzzzz}|1|1`) {
				t.Fatalf("%s was refused, or the invalid row after it was not", row)
			}
			e := database.Event{Kind: database.EventRead, Table: table}
			for v := range strings.SplitSeq(row, "|") {
				e.Values = append(e.Values, map[bool]*string{true: &v}[v != "null"])
			}
			single = append(single, e)
		}
		got := printedEvents(t, d, database.Event{Kind: database.EventRead, Table: table, Batch: builder.Take()})
		want := printedEvents(t, d, single...)
		if got != want || strings.Count(want, "INSERT") < 2 {
			t.Errorf("from a batch:\n%sfrom rows:\n%s", got, want)
		}
	}
}

func printedEvents(t *testing.T, d *definition, events ...database.Event) string {
	h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return &converter{definition: d} }})
	for _, e := range events {
		operatortest.Push(h, 0, e, flow.MinTime)
	}
	h.Snapshot()
	var out strings.Builder
	w, _ := valuesSink{out: &out}.Writer(connectors.WriterContext{}, nil)
	for _, b := range operatortest.Take[replica.Batch](h, 0) {
		w.Write(&b, flow.MinTime)
	}
	w.Close()
	return out.String()
}
