package files

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// largestPoll reads a source with one split, and returns the most records of one Poll, and those of all.
func largestPoll[T any](t *testing.T, src connectors.Source[T]) (most, all int) {
	t.Helper()
	splits, err := connectortest.Splits(src)
	if err != nil {
		t.Fatal(err)
	}
	reader, err := src.Reader(connectors.ReaderContext{Clock: timeservice.Wall{}})
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	split, err := reader.Open(splits[0])
	if err != nil {
		t.Fatal(err)
	}
	defer split.Close()
	for status := connectors.More; status != connectors.SplitDone; {
		n := 0
		if status, _, err = split.Poll(1024, func(*T, flow.Time) { n++ }); err != nil {
			t.Fatal(err)
		}
		most, all = max(most, n), all+n
	}
	return most, all
}

func TestAPollOfWideRecordsIsBoundedByBytes(t *testing.T) {
	type wide struct{ Text string }
	var texts []string
	var rows []wide
	for _, letter := range "abc" {
		texts = append(texts, strings.Repeat(string(letter), maxContainerPollBytes+1))
		rows = append(rows, wide{texts[len(texts)-1]})
	}
	for name, read := range map[string]func(dir string) (int, int){
		"Avro": func(dir string) (int, int) {
			writeAll(t, AvroSink[wide](dir, Compress("snappy")), rows)
			return largestPoll(t, Avro[wide](dir))
		},
		"Parquet": func(dir string) (int, int) {
			writeAll(t, ParquetSink[wide](dir), rows)
			return largestPoll(t, Parquet[wide](dir))
		},
		"Protobuf": func(dir string) (int, int) {
			writeAll(t, ProtobufSink(dir, format.Text()), texts)
			return largestPoll(t, Protobuf(dir, format.Text()))
		},
	} {
		if most, all := read(t.TempDir()); most != 1 || all != len(rows) {
			t.Errorf("%s: %d of %d records in one poll", name, most, all)
		}
	}
}
