package kafka

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/internal/backoff"
)

// Brokers refuse a batch that is larger than its topic's max.message.bytes after compression. The client has one limit
// for both a batch and a single message, before compression. So that limit is as large as messages may be, and where a
// topic takes less, the writer flushes before a batch can outgrow it.

// Sizes, in bytes.
const (
	// defaultTopicLimit is Kafka's default of max.message.bytes since 2.5, and oldTopicLimit the earlier default.
	defaultTopicLimit = 1<<20 + 12
	oldTopicLimit     = 1_000_012
	// batchOverhead, recordOverhead and headerOverhead are upper bounds of what the wire format adds.
	batchOverhead  = 65
	recordOverhead = 36
	headerOverhead = 10
)

const (
	// describeWithin bounds how long the first message to a topic waits to learn the topic's limit.
	describeWithin = 5 * time.Second
	// describeAgain is the pause between two questions about a topic that is being created, and describeTries their number.
	describeAgain = 50 * time.Millisecond
	describeTries = 40
)

// topicLimit is the largest batch that a topic takes.
type topicLimit struct {
	bytes int
	// withheld means that the brokers would not tell, so bytes is Kafka's default, and asking again will not help.
	withheld bool
}

// topicLimits remembers the topicLimit of each topic for all clients of one writer. The zero value is ready for use.
type topicLimits struct {
	// known is read by the clients' goroutines, too.
	known sync.Map
}

func (l *topicLimits) of(topic string) (topicLimit, bool) {
	if limit, ok := l.known.Load(topic); ok {
		return limit.(topicLimit), true
	}
	return topicLimit{bytes: defaultTopicLimit}, false
}

// clientLimit is the client's limit for a topic: max.request.size, or else about 1 MB.
func (o *outbox) clientLimit(topic string) int32 {
	limit, _ := o.limits.of(topic)
	return producerLimit(o.maxRequest, limit.bytes)
}

func producerLimit(maxRequest int32, ofTopic int) int32 {
	if maxRequest > 0 {
		return maxRequest
	}
	return int32(min(max(ofTopic, oldTopicLimit), defaultTopicLimit))
}

// describe returns the limit of a topic, or Kafka's default if the brokers do not answer in time.
func (o *outbox) describe(topic string) topicLimit {
	ctx, cancel := context.WithTimeout(o.client.Context(), min(describeWithin, o.giveUp))
	defer cancel()
	answer := make(chan topicLimit, 1)
	// Ends at the latest with the client, which does not watch ctx while it connects.
	go func() { answer <- o.askLimit(ctx, topic) }()
	select {
	case limit := <-answer:
		return limit
	case <-ctx.Done():
		return topicLimit{bytes: defaultTopicLimit}
	}
}

// askLimit asks for the limit of a topic, which it creates where writing would.
func (o *outbox) askLimit(ctx context.Context, topic string) topicLimit {
	for try := 0; try < describeTries && o.contact.lost(0) == nil; try++ {
		configs, err := kadm.NewClient(o.client).DescribeTopicConfigs(ctx, topic)
		if err != nil {
			return topicLimit{bytes: defaultTopicLimit, withheld: ctx.Err() == nil && !unreachable(err, 0)}
		}
		config, err := configs.On(topic, nil)
		if err == nil {
			err = config.Err
		}
		if !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return limitIn(config)
		}
		create := kmsg.NewPtrMetadataRequest()
		create.AllowAutoTopicCreation, create.Topics = true, []kmsg.MetadataRequestTopic{{Topic: &topic}}
		if _, err := create.RequestWith(ctx, o.client); err != nil || try > 0 && !backoff.Sleep(ctx, describeAgain) {
			break
		}
	}
	return topicLimit{bytes: defaultTopicLimit}
}

func limitIn(topic kadm.ResourceConfig) topicLimit {
	for _, c := range topic.Configs {
		if n, err := strconv.Atoi(c.MaybeValue()); c.Key == "max.message.bytes" && err == nil { // otherwise the limit counts as withheld
			return topicLimit{bytes: n}
		}
	}
	return topicLimit{bytes: defaultTopicLimit, withheld: true}
}

// topicBudget counts what was written to a topic since the last flush.
type topicBudget struct {
	topic string
	limit int // 0 if the client keeps batches small enough by itself
	used  int
}

// makeRoom flushes if r could otherwise end up in a batch that its topic refuses.
func (o *outbox) makeRoom(r *kgo.Record) error {
	if o.budget == nil || o.budget.topic != r.Topic {
		o.budget = o.budgetOf(r.Topic)
	}
	b := o.budget
	if b.limit == 0 {
		return nil
	}
	size := wireSize(r)
	if b.used += size; batchOverhead+b.used <= b.limit {
		return nil
	}
	b.used = size
	return o.empty(context.Background())
}

func (o *outbox) budgetOf(topic string) *topicBudget {
	if b := o.budgets[topic]; b != nil {
		return b
	}
	limit, known := o.limits.of(topic)
	if !known {
		limit = o.describe(topic)
		o.limits.known.Store(topic, limit)
	}
	b := &topicBudget{topic: topic}
	if limit.bytes < int(o.clientLimit(topic)) {
		b.limit = max(limit.bytes, 1)
	}
	o.budgets[topic] = b
	return b
}

// wireSize is an upper bound of what a record adds to a batch.
func wireSize(r *kgo.Record) int {
	n := recordOverhead + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += headerOverhead + len(h.Key) + len(h.Value)
	}
	return n
}

// tooLarge says what to do about a record that was refused for its size, and whether a new attempt would fail as well.
func (o *outbox) tooLarge(r *kgo.Record) (advice string, permanent bool) {
	limit, _ := o.limits.of(r.Topic)
	switch size := batchOverhead + wireSize(r); {
	case size > int(o.clientLimit(r.Topic)):
		return "raise max.request.size ('properties.max.request.size' in SQL), and if necessary the topic's max.message.bytes", true
	case size > limit.bytes:
		return "raise the topic's max.message.bytes", true
	case limit.withheld:
		return "the topic's max.message.bytes cannot be read: allow DESCRIBE_CONFIGS on it, or set max.request.size to that value", true
	}
	return "the topic's max.message.bytes is lower than it seemed, and the next attempt reads it again", false
}
