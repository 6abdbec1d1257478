package deadletter_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/timeservice"
)

func ExampleTo() {
	dir, _ := os.MkdirTemp("", "letters")
	defer os.RemoveAll(dir)
	os.WriteFile(dir+"/in.jsonl", []byte("1\ntwo\n3\n"), 0o666)

	job, numbers := stream.NewJob("numbers"), memory.Collect[int]()
	source := deadletter.To(files.JSON[int](dir+"/in.jsonl"), files.JSONSink[deadletter.Letter](dir+"/dead"))
	stream.From(job, source, stream.NoWatermarks[int]()).To(numbers)
	result, err := local.Run(context.Background(), job, local.Config{})
	fmt.Println(numbers.Values(), result.Rejected, err)

	letters, _ := connectortest.ReadAll(files.JSON[deadletter.Letter](dir + "/dead"))
	for _, l := range letters.Values() {
		fmt.Printf("line %d: %s\n", l.Line, l.Value)
	}
	// Output:
	// [1 3] 1 <nil>
	// line 2: two
}

func TestLettersAreWholeAndBeforeTheCheckpoint(t *testing.T) {
	dir := t.TempDir()
	bad := []string{strings.Repeat("long", 5000), "\xff\x00\xfe"}
	os.WriteFile(dir+"/in", []byte(strings.Join(bad, "\n")+"\n1\nx\n2\n3\n"), 0o666)
	src := deadletter.To(files.JSON[int](dir+"/in"), files.JSONSink[deadletter.Letter](dir+"/dead"))
	splits, err := connectortest.Splits(src)
	if err != nil {
		t.Fatal(err)
	}
	var flush func() error
	r, _ := src.Reader(connectors.ReaderContext{
		Parallelism: 1, Clock: timeservice.NewManual(0), Reject: func(connectors.Reject) error { return nil }, BeforeCheckpoint: func(f func() error) { flush = f },
	})
	open, _ := r.Open(splits[0])
	defer open.Close()
	open.Poll(1, func(*int, flow.Time) {})
	if err := flush(); err != nil {
		t.Fatal(err)
	}
	got, err := connectortest.ReadAll(files.JSON[deadletter.Letter](dir + "/dead"))
	if !slices.EqualFunc(got.Values(), bad, func(l deadletter.Letter, s string) bool { return string(l.Value) == s }) {
		t.Errorf("%.20v, %v", got, err)
	}

	os.RemoveAll(dir + "/dead")
	os.WriteFile(dir+"/dead", nil, 0o666)
	open.Poll(1, func(*int, flow.Time) {})
	if err := flush(); err == nil || !strings.Contains(err.Error(), "dead letters") {
		t.Errorf("a checkpoint behind a letter that cannot be written: %v", err)
	}
}
