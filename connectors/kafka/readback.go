package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors/internal/readback"
)

// This file lets a pipeline read back the messages of the topics that it writes, to compare them with a new copy of a table. An extent is a
// range of offsets in one partition.

// Drainer is implemented by the writers of Sink.
type Drainer interface {
	// Drain waits until the brokers have all messages that were written. It commits nothing.
	Drain() error
}

// Drain implements Drainer.
func (w *writer[T]) Drain() error { return w.drain(context.Background()) }

// Drain implements Drainer. A transaction begins only once the messages of the previous one have arrived.
func (w *transactional[T]) Drain() error {
	if w.now != nil {
		return w.now.out.empty(w.stopped)
	} else if n := len(w.sent); n > 0 {
		return w.sent[n-1].out.empty(w.stopped)
	}
	return nil
}

// Contents describes some topics. One that does not exist is empty.
func (c *Cluster) Contents(ctx context.Context, topics ...string) (all map[string]readback.Contents, err error) {
	all = map[string]readback.Contents{}
	err = c.administer(ctx, "listing the offsets of topics", func(ctx context.Context, admin *kadm.Client) error {
		for _, topic := range topics {
			found, err := contentsOf(ctx, admin, topic)
			if errors.Is(err, kerr.TopicAuthorizationFailed) {
				found.Incomplete = "the user lacks the right Describe or DescribeConfigs for it"
			} else if err != nil {
				return fmt.Errorf("%s: %w", topic, err)
			}
			all[topic] = found
		}
		return nil
	})
	return all, err
}

func contentsOf(ctx context.Context, admin *kadm.Client, topic string) (c readback.Contents, _ error) {
	starts, err := admin.ListStartOffsets(ctx, topic)
	err = cmp.Or(err, starts.Error())
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return c, nil
	}
	ends, errEnds := admin.ListEndOffsets(ctx, topic)
	if err := cmp.Or(err, errEnds, ends.Error()); err != nil {
		return c, err
	}
	for p, end := range ends[topic] {
		start := starts[topic][p].Offset
		if start > 0 {
			c.Incomplete = "its first messages have been deleted"
		}
		if start < end.Offset {
			c.Extents = append(c.Extents, readback.Extent{Topic: topic, Partition: p, From: start, To: end.Offset})
		}
	}
	if c.Extents == nil {
		return c, nil
	}
	configs, err := admin.DescribeTopicConfigs(ctx, topic)
	own, missing := configs.On(topic, nil)
	c.Compacted = slices.ContainsFunc(own.Configs, func(c kadm.Config) bool {
		return c.Key == "cleanup.policy" && strings.Contains(c.MaybeValue(), "compact")
	})
	return c, cmp.Or(err, missing, own.Err)
}

// ReadExtents calls each with the committed messages of some extents, in pages, and with the rest of their extent. It waits for open
// transactions to end, and joins no consumer group.
func (c *Cluster) ReadExtents(ctx context.Context, extents []readback.Extent, each func([]readback.Message, readback.Extent)) error {
	const pageMessages, fetchBytes = 1024, 4 << 20
	type place struct {
		topic     string
		partition int32
	}
	unread, from := map[place]readback.Extent{}, map[string]map[int32]kgo.Offset{}
	for _, e := range extents {
		if e.From >= e.To {
			continue
		} else if from[e.Topic] == nil {
			from[e.Topic] = map[int32]kgo.Offset{}
		}
		unread[place{e.Topic, e.Partition}], from[e.Topic][e.Partition] = e, kgo.NewOffset().At(e.From)
	}
	if len(unread) == 0 {
		return nil
	}
	client, err := c.client(nil, kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchMaxBytes(fetchBytes), kgo.FetchMaxWait(lookAgain))
	if err != nil {
		return err
	}
	defer client.Close()
	for len(unread) > 0 && err == nil {
		fetches := client.PollRecords(ctx, pageMessages)
		fetches.EachPartition(func(p kgo.FetchTopicPartition) {
			at := place{p.Topic, p.Partition}
			rest, open := unread[at]
			if errors.As(p.Err, new(*kerr.Error)) {
				err = &readback.UnreadableError{Topic: p.Topic, Err: p.Err}
			} else if p.Err != nil {
				err = fmt.Errorf("kafka: reading topic %s back: %w", p.Topic, p.Err)
			}
			if !open || len(p.Records) == 0 {
				return
			}
			rest.From = p.Records[len(p.Records)-1].Offset + 1
			unread[at] = rest
			each(messagesBefore(rest.To, p.Records), rest)
			if rest.From >= rest.To {
				delete(unread, at)
				client.PauseFetchPartitions(map[string][]int32{p.Topic: {p.Partition}})
			}
		})
	}
	return err
}

func messagesBefore(offset int64, records []*kgo.Record) (all []readback.Message) {
	for _, r := range records {
		if r.Offset < offset && !r.Attrs.IsControl() {
			m := readback.Message{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Key: r.Key, Value: r.Value}
			for _, h := range r.Headers {
				if h.Key == readback.SourceHeader {
					m.Source = string(h.Value)
				}
			}
			all = append(all, m)
		}
	}
	return all
}
