package kafka_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// broker starts an embedded broker for a test.
func broker(t testing.TB, c embedded.Config) kafka.Cluster {
	t.Helper()
	b, err := embedded.Start(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return kafka.Cluster{Brokers: []string{b.Address()}}
}

type sale struct {
	Item string `json:"item"`
	N    int    `json:"n"`
}

func run(t testing.TB, job *stream.Job) {
	t.Helper()
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 2}); err != nil {
		t.Fatal(err)
	}
}

// write runs a job that writes values, as messages of the same texts.
func write(t testing.TB, c kafka.Cluster, topic string, values ...string) {
	t.Helper()
	job := stream.NewJob("write")
	stream.From(job, memory.Source(values, nil), stream.NoWatermarks[string]()).To(
		kafka.Sink(kafka.SinkConfig[string]{Cluster: c, Topic: topic, Format: format.Text()}))
	run(t, job)
}

func TestThroughTopics(t *testing.T) {
	cluster := broker(t, embedded.Config{})
	var sales []sale
	for i := range 1000 {
		sales = append(sales, sale{fmt.Sprintf("item %d", i%7), i})
	}
	job := stream.NewJob("write")
	stream.From(job, memory.Source(sales, nil, memory.Splits(3)), stream.NoWatermarks[sale]()).To(kafka.Sink(kafka.SinkConfig[sale]{
		Cluster: cluster, Topic: "sales", Format: format.JSON[sale](), Key: func(v *sale) []byte { return []byte(v.Item) },
	}))
	run(t, job)

	got := memory.Collect[sale]()
	job = stream.NewJob("read")
	stream.From(job, kafka.Source(kafka.SourceConfig[sale]{
		Cluster: cluster, Topics: []string{"sales"}, Format: format.JSON[sale](), To: kafka.Latest(),
	}), stream.NoWatermarks[sale]()).To(got)
	run(t, job)
	all := got.Values()
	slices.SortFunc(all, func(a, b sale) int { return a.N - b.N })
	if !slices.Equal(all, sales) {
		t.Errorf("%d sales came back, want %d: %.300v", len(all), len(sales), all)
	}
}

func TestSourceRestores(t *testing.T) {
	cluster := broker(t, embedded.Config{Partitions: 1})
	write(t, cluster, "numbers", "1", "2", "x", "3", "4", "5")
	one := connectortest.VerifySource(t, kafka.Source(kafka.SourceConfig[int]{
		Cluster: cluster, Topics: []string{"numbers"}, Format: format.JSON[int](), To: kafka.Latest(),
	}), []int{1, 2, 3, 4, 5})
	if len(one.Rejects) != 1 || one.Rejects[0].Offset != 2 || one.Rejects[0].Data != "x" || !strings.Contains(one.Rejects[0].Reason, "invalid character") {
		t.Errorf("rejects: %+v", one.Rejects)
	}
	if at := one.Records[0].Time; at <= 0 {
		t.Errorf("the first record has the time %v, not that of its message", at)
	}
	// A number n stands for n records.
	connectortest.VerifySource(t, kafka.Source(kafka.SourceConfig[int]{
		Cluster: cluster, Topics: []string{"numbers"}, To: kafka.Latest(),
		DecodeAll: func() func(*kafka.Message, func(*int)) error {
			return func(m *kafka.Message, emit func(*int)) error {
				n, err := strconv.Atoi(string(m.Value))
				if err != nil {
					return err
				}
				for range n {
					emit(&n)
				}
				return nil
			}
		},
	}), []int{1, 2, 2, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5, 5})
}

func TestDeadLetters(t *testing.T) {
	cluster := broker(t, embedded.Config{Partitions: 1})
	write(t, cluster, "in", "1", "x", "2", "y")
	connectortest.VerifySource(t, kafka.Source(kafka.SourceConfig[int]{
		Cluster: cluster, Topics: []string{"in"}, Format: format.JSON[int](), To: kafka.Latest(), DeadLetters: "dead",
	}), []int{1, 2})
	var letters []string
	err := kafka.Tail(t.Context(), cluster, []string{"dead"}, false, func(m *kafka.Message) bool {
		letters = append(letters, fmt.Sprintf("%s from %s-%s, %s: %s", m.Value, m.Headers[0].Value, m.Headers[1].Value, m.Headers[2].Value, m.Headers[3].Value))
		return len(letters) < 2
	})
	want := []string{"x from in-0, 1: invalid character 'x' looking for beginning of value", "y from in-0, 3: invalid character 'y' looking for beginning of value"}
	if err != nil || !slices.Equal(letters, want) {
		t.Errorf("%q, %v; want %q", letters, err, want)
	}
}

func TestCheck(t *testing.T) {
	ok := kafka.Cluster{Brokers: []string{"127.0.0.1:9092"}}
	for want, source := range map[string]kafka.SourceConfig[string]{
		"no Brokers were given":    {Topics: []string{"a"}, Format: format.Text()},
		`broker "a/b"`:             {Cluster: kafka.Cluster{Brokers: []string{"a/b"}}, Topics: []string{"a"}, Format: format.Text()},
		"set Topics or":            {Cluster: ok, Format: format.Text()},
		"error parsing regexp":     {Cluster: ok, Pattern: "(", Format: format.Text()},
		"one of Format":            {Cluster: ok, Topics: []string{"a"}},
		"name of a consumer group": {Cluster: ok, Topics: []string{"a"}, Format: format.Text(), From: kafka.Committed("", kafka.Latest())},
	} {
		if err := kafka.Source(source).Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check: %v, want %q", err, want)
		}
	}
	sink := kafka.Sink(kafka.SinkConfig[string]{Cluster: ok, Topic: "a"})
	if err := sink.Check(); err == nil || !strings.Contains(err.Error(), "one of Format and Encode") {
		t.Errorf("Check: %v", err)
	}
}
