package main

import (
	"context"
	"flag"
	"log"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

type event struct {
	ID      string `json:"id"`
	Account int32  `json:"account"`
	URL     string `json:"url"`
	Cents   int32  `json:"cents"`
}

func main() {
	config := local.Config{CheckpointInterval: 10 * time.Second}
	broker := flag.String("broker", "", "the address of Kafka")
	prefix := flag.String("prefix", "", "the job reads the topic PREFIX-events, and writes PREFIX-clean")
	flag.StringVar(&config.CheckpointDir, "checkpoints", "", "the checkpoint directory")
	flag.IntVar(&config.Parallelism, "parallelism", 1, "the number of subtasks")
	flag.DurationVar(&config.BufferTimeout, "buffer-timeout", 0, "the latency budget; negative for none")
	flag.Parse()
	heapgoal.Set() // as a node does
	if err := run(*broker, *prefix, config); err != nil {
		log.Fatal(err)
	}
}

func run(broker, prefix string, config local.Config) error {
	cluster, err := kafka.ClusterOf(map[string]string{"bootstrap.servers": broker})
	if err != nil {
		return err
	}
	job := stream.NewJob("steady")
	events := stream.From(job, kafka.Source(kafka.SourceConfig[event]{
		Cluster: cluster, Topics: []string{prefix + "-events"}, Group: prefix, Format: format.JSON[event](),
	}), stream.NoWatermarks[event]())
	clean := stream.ProcessKeyed(stream.KeyBy(events, func(e *event) string { return e.ID }), firstOfEachKey)
	clean.To(kafka.Sink(kafka.SinkConfig[event]{Cluster: cluster, Topic: prefix + "-clean", Format: format.JSON[event]()}))
	_, err = local.Run(context.Background(), job, config)
	return err
}

func firstOfEachKey() stream.KeyedProcessSpec[string, event, event] {
	var seen stream.ValueState[bool]
	return stream.KeyedProcessSpec[string, event, event]{
		Open: func(o *stream.OpenContext) error {
			seen = stream.NewValueState[bool](o, "seen", stream.WithTTL(stream.TTL{Duration: time.Minute}))
			return nil
		},
		Process: func(c *stream.KeyedContext[string, event], e *event) {
			if !seen.Get(c) {
				seen.Set(c, true)
				c.Emit(event{e.ID, e.Account, strings.ToLower(e.URL), e.Cents})
			}
		},
	}
}
