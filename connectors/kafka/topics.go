package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/internal/backoff"
)

// Topic describes a topic.
type Topic struct {
	Name string
	// Partitions and Replicas are the broker's defaults if they are 0 in a new topic.
	Partitions, Replicas int
	// Configs are settings such as cleanup.policy.
	Configs map[string]string
}

// adminTimeout bounds one operation on topics.
const adminTimeout = 30 * time.Second

// administer runs f with a client of its own. what names the operation in errors.
func (c *Cluster) administer(ctx context.Context, what string, f func(context.Context, *kadm.Client) error) error {
	if err := c.check(); err != nil {
		return err
	}
	client, err := c.client(nil)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, adminTimeout)
	defer cancel()
	if err := f(ctx, kadm.NewClient(client)); err != nil {
		return fmt.Errorf("kafka: %s at %s: %w", what, strings.Join(c.Brokers, ","), err)
	}
	return nil
}

func withMessage(err error, message string) error {
	if err == nil || message == "" {
		return err
	}
	return fmt.Errorf("%w (%s)", err, message)
}

// Topics returns the names of the topics in order, without Kafka's internal ones.
func (c *Cluster) Topics(ctx context.Context) (names []string, err error) {
	err = c.administer(ctx, "listing topics", func(ctx context.Context, admin *kadm.Client) error {
		all, err := admin.ListTopics(ctx)
		names = all.Names()
		return err
	})
	return names, err
}

// Topic describes a topic, or returns nil if it does not exist. It needs the rights Describe and DescribeConfigs.
func (c *Cluster) Topic(ctx context.Context, name string) (t *Topic, err error) {
	err = c.administer(ctx, "describing topic "+name, func(ctx context.Context, admin *kadm.Client) error {
		all, err := admin.ListTopics(ctx, name)
		found, listed := all[name]
		if err = cmp.Or(err, found.Err); errors.Is(err, kerr.UnknownTopicOrPartition) || errors.Is(err, kerr.InvalidTopicException) {
			return nil
		} else if err != nil || !listed {
			return err
		}
		configs, err := admin.DescribeTopicConfigs(ctx, name)
		own, missing := configs.On(name, nil)
		if err = cmp.Or(err, missing, own.Err); errors.Is(err, kerr.UnknownTopicOrPartition) {
			return nil
		} else if err != nil {
			return fmt.Errorf("its settings, which need the right DescribeConfigs: %w", err)
		}
		t = &Topic{Name: name, Partitions: len(found.Partitions), Replicas: found.Partitions.NumReplicas(), Configs: map[string]string{}}
		for _, config := range own.Configs {
			t.Configs[config.Key] = config.MaybeValue()
		}
		return nil
	})
	return t, err
}

// CreateTopic creates a topic, and waits until a broker lists it.
func (c *Cluster) CreateTopic(ctx context.Context, t Topic) error {
	return c.administer(ctx, "creating topic "+t.Name, func(ctx context.Context, admin *kadm.Client) error {
		if t.Partitions > math.MaxInt32 || t.Replicas > math.MaxInt16 {
			return errors.New("the number of partitions or replicas is too large")
		}
		configs := map[string]*string{}
		for key, value := range t.Configs {
			configs[key] = &value
		}
		if r, err := admin.CreateTopic(ctx, int32(cmp.Or(t.Partitions, -1)), int16(cmp.Or(t.Replicas, -1)), configs, t.Name); err != nil {
			return withMessage(err, r.ErrMessage)
		}
		return c.awaitTopic(ctx, t.Name, true)
	})
}

// DeleteTopic deletes a topic with its messages, and waits until a broker no longer lists it.
func (c *Cluster) DeleteTopic(ctx context.Context, name string) error {
	return c.administer(ctx, "deleting topic "+name, func(ctx context.Context, admin *kadm.Client) error {
		if r, err := admin.DeleteTopic(ctx, name); err != nil {
			return withMessage(err, r.ErrMessage)
		}
		return c.awaitTopic(ctx, name, false)
	})
}

// awaitTopic waits for a change that the controller has acknowledged to reach the brokers.
func (c *Cluster) awaitTopic(ctx context.Context, name string, exists bool) error {
	const pause = 100 * time.Millisecond
	for {
		if t, err := c.Topic(ctx, name); err == nil && (t != nil) == exists || err != nil && !kerr.IsRetriable(err) {
			return err
		}
		if !backoff.Sleep(ctx, pause) {
			return ctx.Err()
		}
	}
}

// ConfigureTopic changes settings of a topic, and resets others to the broker's defaults.
func (c *Cluster) ConfigureTopic(ctx context.Context, name string, set map[string]string, reset ...string) error {
	return c.administer(ctx, "configuring topic "+name, func(ctx context.Context, admin *kadm.Client) error {
		var changes []kadm.AlterConfig
		for _, key := range slices.Sorted(maps.Keys(set)) {
			changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: key, Value: new(set[key])})
		}
		for _, key := range reset {
			changes = append(changes, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
		}
		all, err := admin.AlterTopicConfigs(ctx, changes, name)
		r, missing := all.On(name, nil)
		return withMessage(cmp.Or(err, missing, r.Err), r.ErrMessage)
	})
}

// maxSampleBytes ends a sample of large messages early.
const maxSampleBytes = 64 << 20

// Sample returns the values of a topic's newest committed messages: about n, evenly from the partitions that have any.
// It skips tombstones, and joins no consumer group.
func (c *Cluster) Sample(ctx context.Context, topic string, n int) (values [][]byte, err error) {
	err = c.administer(ctx, "sampling topic "+topic, func(ctx context.Context, admin *kadm.Client) error {
		starts, err := admin.ListStartOffsets(ctx, topic)
		if err = cmp.Or(err, starts.Error()); err != nil {
			return err
		}
		listed, err := admin.ListCommittedOffsets(ctx, topic)
		if err = cmp.Or(err, listed.Error()); err != nil {
			return err
		}
		ends, from := listed[topic], map[int32]kgo.Offset{}
		maps.DeleteFunc(ends, func(p int32, end kadm.ListedOffset) bool { return end.Offset <= starts[topic][p].Offset })
		for p, end := range ends { // the last offset may be a transaction's marker
			from[p] = kgo.NewOffset().At(max(starts[topic][p].Offset, end.Offset-int64(max(2, n/len(ends)))))
		}
		client, err := c.client(nil, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: from}),
			kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
		if err != nil {
			return err
		}
		defer client.Close()
		byPartition := map[int32][][]byte{}
		for size := 0; len(ends) > 0 && size < maxSampleBytes; {
			fetches := client.PollFetches(ctx)
			if ctx.Err() != nil && size > 0 { // compaction may have removed the last offset
				break
			} else if err := fetches.Err(); err != nil {
				return err
			}
			fetches.EachRecord(func(r *kgo.Record) {
				end, open := ends[r.Partition]
				if open && r.Value != nil && !r.Attrs.IsControl() {
					byPartition[r.Partition], size = append(byPartition[r.Partition], r.Value), size+len(r.Value)
				}
				if r.Offset+1 >= end.Offset {
					delete(ends, r.Partition)
				}
			})
		}
		for _, p := range slices.Sorted(maps.Keys(byPartition)) {
			values = append(values, byPartition[p]...)
		}
		return nil
	})
	return values, err
}
