package kafka

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
)

// This file aborts the transactions that a dead run of the job has left open, because they block the readers of their topics.
//
// A run that dies before its first checkpoint is unknown to the next run, which restores the same checkpoint. Both have the same origin:
// the first run from whose state they descend. But so does a live copy of the job that writes elsewhere. So a transaction of such a run,
// a sibling, is aborted only if it shares a topic with this run. A sink that chooses a topic for each message does not know its topics at
// the start. It remembers the siblings, and decides after it has written messages.

// offsetsTopic is in every transaction, which marks its commit there.
const offsetsTopic = "__consumer_offsets"

// sibling is an open transaction of another run of the same origin.
type sibling struct {
	began  int64 // as the brokers report it, which tells it from later transactions with its id
	topics kadm.TopicsSet
}

// noteSibling reports whether the sibling with a transactional id has messages in the sink's configured topic. If not, it remembers the
// sibling for abortReplaced.
func (c *committer) noteSibling(ctx context.Context, id string) (replaced bool, _ error) {
	all, err := c.brokers.admin().DescribeTransactions(ctx, id)
	if err != nil {
		return false, fmt.Errorf("kafka: transaction %s: %w", id, err)
	}
	if len(all[id].Topics[c.topic]) > 0 {
		return true, nil
	}
	c.siblings[id] = sibling{all[id].StartTimestamp, all[id].Topics}
	return false, nil
}

// abortReplaced aborts the siblings that are still open, and share a topic with an open transaction of this run.
func (c *committer) abortReplaced(ctx context.Context) error {
	open, err := c.brokers.open(ctx, c.self.prefix+"/")
	if err != nil {
		return err
	}
	maps.DeleteFunc(c.siblings, func(id string, _ sibling) bool { return !slices.Contains(open, id) })
	if len(c.siblings) == 0 {
		return nil
	}
	all, err := c.brokers.admin().DescribeTransactions(ctx, open...)
	if err != nil {
		return err
	}
	own := map[string]bool{}
	for id, t := range all {
		if a, _, ours := parseName(c.self.prefix, id); ours && a.run == c.self.run {
			for topic := range t.Topics {
				own[topic] = topic != offsetsTopic
			}
		}
	}
	for id, s := range c.siblings {
		if all[id].StartTimestamp != s.began {
			delete(c.siblings, id)
		} else if slices.ContainsFunc(s.topics.Topics(), func(topic string) bool { return own[topic] }) {
			if err := c.brokers.abort(ctx, id); err != nil {
				return err
			}
			c.log.Info("aborted a transaction that a lost attempt left open", "transaction", id)
			delete(c.siblings, id)
		}
	}
	return nil
}
