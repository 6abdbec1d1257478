package kafka

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// WriteProblem says why the brokers would refuse messages for a topic. It is empty if they would not, or do not tell. It creates no topic.
// It is for package pipeline.
func (c *Cluster) WriteProblem(ctx context.Context, topic string) (problem string, err error) {
	err = c.administer(ctx, "describing the topic "+topic, func(ctx context.Context, admin *kadm.Client) error {
		m, err := admin.Metadata(kadm.WithAuthorizedOps(ctx), topic)
		found := m.Topics[topic]
		switch rights := found.AuthorizedOperations; {
		case errors.Is(err, kerr.TopicAuthorizationFailed), len(rights) > 0 && !slices.Contains(rights, kadm.OpWrite):
			problem = "the user may not write the topic " + topic + "; grant the right Write"
		case err != nil:
			return err
		case errors.Is(found.Err, kerr.UnknownTopicOrPartition) && len(m.Brokers) > 0 && createsNoTopics(ctx, admin, m.Brokers[0].NodeID):
			problem = "the topic " + topic + " does not exist, and the brokers create no topics; create it"
		}
		return nil
	})
	return problem, err
}

func createsNoTopics(ctx context.Context, admin *kadm.Client, broker int32) bool {
	all, _ := admin.DescribeBrokerConfigs(ctx, broker) // a producer need not have the right
	return len(all) > 0 && slices.ContainsFunc(all[0].Configs, func(c kadm.Config) bool {
		return c.Key == "auto.create.topics.enable" && c.MaybeValue() == "false"
	})
}
