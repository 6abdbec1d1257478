package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// count is how many events a user has in the second from Start on.
type count struct{ Start, User, N int64 }

func (c count) digest() int64 { return c.Start + c.User*c.N }

func measureKafka(dir string) {
	address := *brokers
	if address == "" {
		child := exec.Command(must(os.Executable()), "-serve")
		defer must(child.StdinPipe()).Close()
		out := must(child.StdoutPipe())
		check(child.Start())
		must(fmt.Fscan(out, &address))
	}
	cluster, topic, n := kafka.Cluster{Brokers: []string{address}}, "bench-"+rand.Text(), 8**records
	fill := stream.NewJob("fill")
	stream.From(fill, generator.New(int64(n), func(i int64, e *event) flow.Time { *e = eventOf(i); return flow.Time(e.Time) }, generator.Splits(1)), stream.NoWatermarks[event]()).
		To(kafka.Sink(kafka.SinkConfig[event]{Cluster: cluster, Topic: topic, Format: format.JSON[event](), Key: func(*event) []byte { return []byte("one partition") }}))
	must(local.Run(context.Background(), fill, local.Config{Parallelism: 1}))
	compare("Kafka", n, way{"franz-go loop", func() int64 { return loop(address, topic, n) }},
		way{"Weir, at least once", func() int64 { return countJob(cluster, topic, dir, false) }},
		way{"Weir, exactly once", func() int64 { return countJob(cluster, topic, dir, true) }})
}

// loop counts by hand, without transactions or checkpoints.
func loop(address, topic string, n int) (sum int64) {
	ctx := context.Background()
	client := must(kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.AllowAutoTopicCreation()))
	defer client.Close()
	decode, encode := must(format.JSON[event]().Decoder()), must(format.JSON[count]().Encoder())
	counts, start := map[int64]int64{}, int64(0)
	fire := func() {
		for user, n := range counts {
			c := count{start, user, n}
			sum += c.digest()
			client.Produce(ctx, &kgo.Record{Topic: topic + "-out", Value: must(encode(nil, &c))}, func(_ *kgo.Record, err error) { check(err) })
		}
		clear(counts)
	}
	var e event
	for n > 0 {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		fetches.EachRecord(func(r *kgo.Record) {
			e = event{}
			must(decode(r.Value, &e))
			if e.Time >= start+1000 {
				fire()
				start = e.Time - e.Time%1000
			}
			counts[e.User]++
			n--
		})
	}
	fire()
	check(client.Flush(ctx))
	return sum
}

func countJob(cluster kafka.Cluster, topic, dir string, exactlyOnce bool) (sum int64) {
	job := stream.NewJob("count")
	all := stream.From(job, kafka.Source(kafka.SourceConfig[event]{Cluster: cluster, Topics: []string{topic}, Format: format.JSON[event](), To: kafka.Latest()}),
		stream.BoundedOutOfOrderness[event](time.Millisecond))
	stream.AggregateWindow(stream.KeyBy(all, func(e *event) int64 { return e.User }).Window(stream.TumblingWindow(time.Second)),
		stream.Aggregate[event, int64]{Add: func(n *int64, _ *event) { *n++ }, Merge: func(n, other *int64) { *n += *other }},
		func(w *stream.WindowResult[int64], n *int64) count {
			c := count{int64(w.Window.Start), w.Key, *n}
			sum += c.digest() // there is one subtask
			return c
		}).To(kafka.Sink(kafka.SinkConfig[count]{Cluster: cluster, Topic: topic + "-out", Format: format.JSON[count](), ExactlyOnce: exactlyOnce}))
	must(local.Run(context.Background(), job, local.Config{Parallelism: 1, CheckpointInterval: time.Second, CheckpointDir: must(os.MkdirTemp(dir, "checkpoints"))}))
	return sum
}
