package guide

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/savepoint"
	"github.com/weirstream/weir/sql"
	"github.com/weirstream/weir/stream"
)

func at(minute, second int) time.Time { return time.Date(2026, 1, 1, 12, minute, second, 0, time.UTC) }

func TestTotals(t *testing.T) {
	source := memory.Source([]Order{
		{"1", "ann", 500, at(0, 10)},
		{"2", "ann", 100, at(1, 2)},
		{"3", "ann", 300, at(0, 58)}, // out of order, but within the bound
	}, nil)
	sink := memory.Collect[Total]()

	if _, err := local.Run(t.Context(), Totals(source, sink), local.Config{Parallelism: 2}); err != nil {
		t.Fatal(err)
	}

	got := sink.Sorted(func(a, b Total) int { return a.Since.Compare(b.Since) })
	want := []Total{{"ann", at(0, 0), 800}, {"ann", at(1, 0), 100}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

var orders = []Order{{"1", "ann", 500, at(0, 10)}, {"2", "ann", 100, at(30, 0)}, {"3", "", 1, at(100, 0)}, {"4", "ann", 700, at(110, 0)}}

// check runs what build makes of the orders, and compares the output in order.
func check[T comparable](t *testing.T, build func(*stream.Job, stream.Stream[Order]) stream.Stream[T], want ...T) {
	t.Helper()
	job, sink := stream.NewJob("guide"), memory.Collect[T]()
	build(job, stream.From(job, memory.Source(orders, nil), OrderTime().EveryRecord())).To(sink)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	if got := sink.Values(); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStateAndTimers(t *testing.T) {
	check(t, func(_ *stream.Job, s stream.Stream[Order]) stream.Stream[Order] { return Records(s) }, orders[0], orders[2], orders[3])
	check(t, func(_ *stream.Job, s stream.Stream[Order]) stream.Stream[string] { return Inactive(s) }, "ann", "", "ann")
}

func TestSideOutput(t *testing.T) {
	check(t, func(_ *stream.Job, s stream.Stream[Order]) stream.Stream[Order] {
		valid, invalid := Validate(s)
		valid.To(memory.Collect[Order]())
		return invalid
	}, orders[2])
}

func TestJoin(t *testing.T) {
	check(t, func(job *stream.Job, s stream.Stream[Order]) stream.Stream[Paid] {
		times := stream.Monotonous[Payment]().WithTimestamp(func(p *Payment) stream.Time { return stream.Time(p.Time.UnixMilli()) })
		return PaidWithinAnHour(s, stream.From(job, memory.Source([]Payment{{"1", at(5, 10)}, {"2", at(91, 0)}}, nil), times))
	}, Paid{"1", 5 * time.Minute})
}

func TestAsyncRetries(t *testing.T) {
	var failed atomic.Bool
	risk := func(_ context.Context, customer string) (float64, error) {
		if !failed.Swap(true) {
			return 0, errors.New("unavailable")
		}
		return float64(len(customer)), nil
	}
	check(t, func(_ *stream.Job, s stream.Stream[Order]) stream.Stream[Scored] { return Score(s, risk) },
		Scored{orders[0], 3}, Scored{orders[1], 3}, Scored{orders[2], 0}, Scored{orders[3], 3})
}

var registerOnce = sync.OnceValue(RegisterFunctions)

func TestSQL(t *testing.T) {
	for _, perHour := range []func(*stream.Job, stream.Stream[Order]) stream.Stream[Total]{PerHour, PerHourTable} {
		check(t, func(job *stream.Job, s stream.Stream[Order]) stream.Stream[int64] {
			totals := perHour(job, s).Filter(func(t *Total) bool { return t.Customer == "ann" })
			return stream.Map(totals, func(t *Total) int64 { return t.Cents })
		}, 600, 700)
	}

	if err := registerOnce(); err != nil {
		t.Fatal(err)
	}
	check(t, func(job *stream.Job, s stream.Stream[Order]) stream.Stream[float64] {
		env := sql.NewEnvironment(job)
		sql.Table(env, "orders", s)
		changes := sql.QueryChanges[float64](env, `SELECT total_length(domain(word)) + hypot(3, 4)
			FROM orders, LATERAL TABLE(words(customer || '@example.com')) AS w (word) WHERE id = '1' GROUP BY id`)
		return stream.Map(changes, func(c *stream.Change[float64]) float64 { return c.Value })
	}, 16)
}

// The job goes from topic to topic, and its last input closes the first two windows.
func TestKafka(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a broker")
	}
	broker, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	cluster := kafka.Cluster{Brokers: []string{broker.Address()}}
	fill := stream.NewJob("fill")
	stream.From(fill, memory.Source([]Order{orders[0], orders[1], orders[3]}, nil), stream.NoWatermarks[Order]()).
		To(kafka.Sink(kafka.SinkConfig[Order]{Cluster: cluster, Topic: "orders", Format: format.JSON[Order]()}))
	if _, err := local.Run(t.Context(), fill, local.Config{}); err != nil {
		t.Fatal(err)
	}

	job, err := TotalsJob.Build(map[string]string{"brokers": broker.Address()})
	if err != nil {
		t.Fatal(err)
	}
	read, sink := stream.NewJob("read"), memory.Collect[Total]()
	source := kafka.SourceConfig[Total]{Cluster: cluster, Topics: []string{"totals"}, AutoCreate: true, Format: format.JSON[Total]()}
	stream.From(read, kafka.Source(source), stream.NoWatermarks[Total]()).To(sink)
	for _, j := range []*stream.Job{job, read} {
		x, err := local.Start(j, local.Config{CheckpointInterval: 100 * time.Millisecond})
		if err != nil {
			t.Fatal(err)
		}
		defer x.Close()
	}
	wait.Until(t, "the topic has two totals", func() bool { return len(sink.Values()) >= 2 })
	if got := sink.Sorted(func(a, b Total) int { return cmp.Compare(b.Cents, a.Cents) }); got[0].Cents != 500 || got[1].Cents != 100 {
		t.Errorf("got %v", got)
	}
}

// After the conversion ann's record is 600, so only her order of 700 beats it.
func TestConvert(t *testing.T) {
	from, to := filepath.Join(t.TempDir(), "from"), filepath.Join(t.TempDir(), "to")
	s := savepoint.New("guide")
	fill := savepoint.Fill(s, "records", "largest", savepoint.Value, maps.All(map[string]int64{"ann": 300, "": 1}))
	if err := errors.Join(fill, s.Write(from), Convert(from, to, 2)); err != nil {
		t.Fatal(err)
	}
	job, sink := stream.NewJob("guide"), memory.Collect[Order]()
	Records(stream.From(job, memory.Source(orders, nil), OrderTime())).To(sink)
	if _, err := local.Run(t.Context(), job, local.Config{Restore: to}); err != nil {
		t.Fatal(err)
	}
	if got := sink.Values(); !slices.Equal(got, orders[3:]) {
		t.Errorf("got %v", got)
	}
}
