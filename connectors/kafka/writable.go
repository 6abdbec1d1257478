package kafka

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors/internal/readback"
)

// This file tells package pipeline in advance which messages the brokers would refuse, so that it can stop one table
// and let the others continue. WriteAccess checks a topic's existence, rights and size limit, and SizeProblem checks
// one message against the limits. No request here creates a topic.

// WriteAccess reports whether the user may write to a topic, and how large its messages may be. It is for package
// pipeline. A transactional writer needs the right Read too, because each transaction also commits an offset (I3). A
// refusal is returned in Access.Problem, and not as an error.
func (c *Cluster) WriteAccess(ctx context.Context, topic string, transactional bool) (a readback.Access, err error) {
	err = c.administer(ctx, "describing the topic "+topic, func(ctx context.Context, admin *kadm.Client) error {
		m, err := admin.Metadata(kadm.WithAuthorizedOps(ctx), topic)
		found := m.Topics[topic]
		a.Identity = identityOf(m.Cluster, topicID(found.ID), found.Err)
		a.Granted = slices.Contains(found.AuthorizedOperations, kadm.OpWrite)
		switch rights := found.AuthorizedOperations; {
		case errors.Is(err, kerr.TopicAuthorizationFailed), len(rights) > 0 && !a.Granted:
			a.Problem = "the user may not write the topic " + topic + "; grant the right Write"
		case err != nil:
			return err
		case len(m.Brokers) == 0: // the broker has no metadata yet
			return kerr.BrokerNotAvailable
		case transactional && len(rights) > 0 && !slices.Contains(rights, kadm.OpRead):
			a.Problem = "the user may not read the topic " + topic + ", which exactly-once needs; grant the right Read"
		case !a.Identity.Absent:
			configs, _ := admin.DescribeTopicConfigs(ctx, topic) // a producer need not have the right
			if len(configs) > 0 && !limitIn(configs[0]).withheld {
				a.MaxBytes = limitIn(configs[0]).bytes
			}
		case createsNoTopics(ctx, admin, m.Brokers[0].NodeID):
			a.Problem = "the topic " + topic + " does not exist, and the brokers create no topics; create it"
		}
		return nil
	})
	return a, err
}

// refusedRecord is the error of a message that was not accepted.
type refusedRecord struct {
	record *kgo.Record
	err    error
}

func (e *refusedRecord) Error() string { return e.err.Error() }
func (e *refusedRecord) Unwrap() error { return e.err }

// HidesCause is for package pipeline, which calls it after a message was refused for its size or for a missing right.
// It reports true if WriteAccess and SizeProblem do not show the cause, so that a restarted job would pass its checks
// and fail again. It reports false if they do show it, if the right has been granted since, or if the brokers cannot be
// asked.
func (c *Cluster) HidesCause(ctx context.Context, refusal error, transactional bool) bool {
	e, ok := errors.AsType[*refusedRecord](refusal)
	if !ok {
		return false
	}
	a, err := c.WriteAccess(ctx, e.record.Topic, transactional)
	if err != nil || a.Problem != "" {
		return false
	}
	if !errors.Is(refusal, kerr.MessageTooLarge) {
		return a.Identity.Absent || !a.Granted // otherwise the right has returned
	}
	m := Message{Key: e.record.Key, Value: e.record.Value}
	for _, h := range e.record.Headers {
		m.Headers = append(m.Headers, Header{Key: h.Key, Value: h.Value})
	}
	return c.SizeProblem(&m, a.MaxBytes) == ""
}

func createsNoTopics(ctx context.Context, admin *kadm.Client, broker int32) bool {
	all, _ := admin.DescribeBrokerConfigs(ctx, broker) // a producer need not have the right
	return len(all) > 0 && slices.ContainsFunc(all[0].Configs, func(c kadm.Config) bool {
		return c.Key == "auto.create.topics.enable" && c.MaybeValue() == "false"
	})
}

func identityOf(cluster string, id topicID, err error) readback.Identity {
	found := readback.Identity{Cluster: cluster, Absent: errors.Is(err, kerr.UnknownTopicOrPartition)}
	if id != (topicID{}) {
		found.ID = id.String()
	}
	return found
}

// Identities identifies some topics with one request. It is for package pipeline.
func (c *Cluster) Identities(ctx context.Context, topics []string) (map[string]readback.Identity, error) {
	client, err := c.client(nil)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	request := kmsg.NewPtrMetadataRequest() // package kadm fails if one of the topics is forbidden
	for _, topic := range topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, fmt.Errorf("kafka: describing topics: %w", err)
	}
	all := map[string]readback.Identity{}
	for _, t := range response.Topics {
		if t.Topic != nil && response.ClusterID != nil {
			all[*t.Topic] = identityOf(*response.ClusterID, t.TopicID, kerr.ErrorForCode(t.ErrorCode))
		}
	}
	return all, nil
}

// SizeProblem says why a message is too large for the producer, or for a topic whose limit is maxBytes. It is empty if the message fits.
// It is for package pipeline.
func (c *Cluster) SizeProblem(m *Message, maxBytes int) string {
	size := batchOverhead + recordOverhead + len(m.Key) + len(m.Value)
	for _, h := range m.Headers {
		size += headerOverhead + len(h.Key) + len(h.Value)
	}
	const tooLarge = "a message of %d bytes for the topic %s exceeds the %s limit of %d; raise %s, or leave the large column out"
	switch limit := int(producerLimit(c.tuning.maxRequest, cmp.Or(maxBytes, defaultTopicLimit))); {
	case size > limit:
		return fmt.Sprintf(tooLarge, size, m.Topic, "producer's", limit, "properties.max.request.size and the topic's max.message.bytes")
	case maxBytes > 0 && size > maxBytes && size-c.savedByCompression(m.Value) > maxBytes:
		return fmt.Sprintf(tooLarge, size, m.Topic, "topic's", maxBytes, "its max.message.bytes")
	}
	return ""
}

// savedByCompression returns by how many bytes the producer's codec shrinks a value. A topic's limit applies to the
// compressed size.
func (c *Cluster) savedByCompression(value []byte) int {
	compressor, _ := kgo.DefaultCompressor(*cmp.Or(c.tuning.codec, new(kgo.SnappyCompression()))) // the codec has been checked
	if compressor == nil {
		return 0
	}
	compressed, _ := compressor.Compress(new(bytes.Buffer), value)
	return len(value) - len(compressed)
}
