package kafka

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
)

// This file ends the transactions of a job that has no process left, without the job's program.

// Transaction is an open transaction of a sink.
type Transaction struct {
	ID string
	// Run identifies the job submission that began it; see connectors.WriterContext.Run.
	Run string
	// Topics are the topics whose consumers it blocks.
	Topics []string
	// Began is when it was opened, and Expires is when the brokers will abort it.
	Began, Expires time.Time
}

// anyName matches what author.name makes, with any prefix. Its group is the lineage.
var anyName = regexp.MustCompile(`/([^/]+)/\d+/\d+/\d+$`)

// OpenTransactions lists the open transactions of all Weir sinks, sorted by id. It needs Kafka 3.0 or newer.
func OpenTransactions(ctx context.Context, c Cluster) ([]Transaction, error) {
	brokers := &coordinator{cluster: &c}
	defer brokers.close()
	return brokers.describeOpen(ctx)
}

func (c *coordinator) describeOpen(ctx context.Context) (all []Transaction, err error) {
	if err := c.cluster.check(); err != nil {
		return nil, err
	}
	if err := c.connect(ctx); err != nil {
		return nil, err
	}
	ids, err := c.open(ctx, "")
	if err != nil {
		return nil, fmt.Errorf("kafka: the open transactions: %w", err)
	}
	if ids = slices.DeleteFunc(ids, func(id string) bool { return !anyName.MatchString(id) }); len(ids) == 0 {
		return nil, nil
	}
	described, err := c.admin().DescribeTransactions(ctx, ids...)
	if err != nil {
		return nil, fmt.Errorf("kafka: the open transactions: %w", err)
	}
	for _, id := range ids {
		d := described[id]
		if d.Err != nil {
			return nil, fmt.Errorf("kafka: transaction %s: %w", id, d.Err)
		}
		if d.State != "Ongoing" { // it has ended since the listing
			continue
		}
		topics := slices.DeleteFunc(d.Topics.Topics(), func(topic string) bool { return topic == offsetsTopic })
		slices.Sort(topics)
		all = append(all, Transaction{
			ID: id, Run: parseLineage(anyName.FindStringSubmatch(id)[1]).run, Topics: topics,
			Began: time.UnixMilli(d.StartTimestamp), Expires: time.UnixMilli(d.StartTimestamp + int64(d.TimeoutMillis)),
		})
	}
	return all, nil
}

// IsTransactional reports whether r is the checkpointed state of a sink of this package that has ExactlyOnce set.
func IsTransactional(r connectors.Recovery) bool {
	if len(r.States) == 0 {
		return false
	}
	_, err := decodeState(r.States[0])
	return err == nil
}

// Leftovers lists the open transactions of a run that has no running process. committables are those of all its Kafka
// sinks in its latest checkpoint. Their transactions are marked to be committed, and the others to be aborted.
func Leftovers(ctx context.Context, c Cluster, run string, committables [][]byte) (all []connectors.Leftover, err error) {
	k := &committer{brokers: &coordinator{cluster: &c}}
	defer k.brokers.close()
	if err := k.spare(committables); err != nil {
		return nil, err
	}
	open, err := k.brokers.describeOpen(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range open {
		p, commit := k.keep[t.ID]
		if commit {
			again, err := k.brokers.usedAgain(ctx, p)
			if err != nil {
				return nil, err
			}
			commit = !again
		}
		if !commit && t.Run != run {
			continue
		}
		all = append(all, connectors.Leftover{Name: "transaction " + t.ID, Commit: commit, End: func(ctx context.Context) error {
			brokers := &coordinator{cluster: &c}
			defer brokers.close()
			if err := brokers.connect(ctx); err != nil {
				return err
			}
			if commit {
				return brokers.commit(ctx, p)
			}
			return brokers.abort(ctx, t.ID)
		}})
	}
	return all, nil
}
