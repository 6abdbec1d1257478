package local_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// TestRejectsAndLateRecordsAreTold: a job whose input was no good ends well, and its result and its log say why there is no output.
func TestRejectsAndLateRecordsAreTold(t *testing.T) {
	type order struct {
		Item string
		N    int
		At   stream.Time
	}
	path := filepath.Join(t.TempDir(), "orders.csv")
	text := "Item,N,At\nbook,many,1000\npen,few,2000\nink,1,90000\ncap,1,1000\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	job := stream.NewJob("orders")
	at := func(o *order) stream.Time { return o.At }
	orders := stream.From(job, files.CSV[order](path), stream.Monotonous[order]().WithTimestamp(at).EveryRecord())
	out := memory.Collect[order]()
	stream.KeyBy(orders, func(o *order) string { return o.Item }).Window(stream.TumblingWindow(time.Second)).Reduce(func(sum, o *order) { sum.N += o.N }).To(out)
	var log strings.Builder
	r, err := local.Run(context.Background(), job, local.Config{Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	if r.Rejected != 2 || len(r.RejectReasons) != 1 || !strings.Contains(r.RejectReasons[0], "orders.csv, line 2: ") {
		t.Errorf("%d rejected: %q", r.Rejected, r.RejectReasons)
	}
	if !strings.Contains(log.String(), "malformed input was rejected") || !strings.Contains(log.String(), "line 2") {
		t.Errorf("the log:\n%s", log.String())
	}
	if r.Late != 1 || !strings.Contains(log.String(), "late records were dropped") {
		t.Errorf("%d late; the log:\n%s", r.Late, log.String())
	}
}

// TestLateAtAnyParallelism: with one split, a source of one subtask and a watermark behind each record, the same record is late in each run,
// however many subtasks come behind.
func TestLateAtAnyParallelism(t *testing.T) {
	type order struct {
		Item string
		At   stream.Time
	}
	path := filepath.Join(t.TempDir(), "orders.csv")
	text := "Item,At\nbook,1000\npen,2000\nink,3000\ncap,4000\nmap,9000\nbag,1500\npin,9500\nbox,9900\ncup,12000\n" // bag is late
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for run := range 12 {
		job := stream.NewJob("orders")
		at := func(o *order) stream.Time { return o.At }
		orders := stream.From(job, files.CSV[order](path), stream.Monotonous[order]().WithTimestamp(at).EveryRecord(), stream.Parallelism(1))
		out := memory.Collect[order]()
		stream.KeyBy(orders, func(o *order) string { return o.Item }).Window(stream.TumblingWindow(time.Second)).Reduce(func(*order, *order) {}).To(out)
		parallelism := 1 + run%4
		r, err := local.Run(context.Background(), job, local.Config{Parallelism: parallelism})
		if err != nil || r.Late != 1 || len(out.Values()) != 8 {
			t.Errorf("parallelism %d: %d late, %d results, %v", parallelism, r.Late, len(out.Values()), err)
		}
	}
}
