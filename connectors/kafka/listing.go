package kafka

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionLog is the internal topic in which the brokers keep transactions. The leader of a partition coordinates
// the transactional ids that hash to it.
const transactionLog = "__transaction_state"

// defaultLogPartitions is the brokers' default for transaction.state.log.num.partitions. It is assumed when the user may
// not describe the topic.
const defaultLogPartitions = 50

// open lists the ongoing transactions whose ids begin with prefix.
//
// A broker lists only what it coordinates at that moment. It reports no error for a partition of the transaction log
// that has no coordinator, as during a restart or an election. So open first makes sure that each partition has one.
func (c *coordinator) open(ctx context.Context, prefix string) ([]string, error) {
	if err := c.checkCoordinators(ctx, prefix); err != nil {
		return nil, fmt.Errorf("checking the transaction coordinators: %w", err)
	}
	listed, err := c.admin().ListTransactions(ctx, nil, []string{"Ongoing"})
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, t := range listed.Sorted() {
		if t.State == "Ongoing" && strings.HasPrefix(t.TxnID, prefix) {
			ids = append(ids, t.TxnID)
		}
	}
	return ids, nil
}

// checkCoordinators describes one unused id for each partition of the transaction log. Unlike a listing, that fails
// unless the partition's coordinator has loaded it. The ids begin with prefix, so that the sink's ACLs cover them.
func (c *coordinator) checkCoordinators(ctx context.Context, prefix string) error {
	partitions, err := c.logPartitions(ctx)
	if err != nil || partitions == 0 {
		return err
	}
	req := kmsg.NewPtrDescribeTransactionsRequest()
	req.TransactionalIDs = probeIDs(prefix, partitions)
	for _, shard := range c.client.RequestSharded(ctx, req) {
		if shard.Err != nil {
			if !expectedOfProbe(shard.Err) {
				return shard.Err
			}
			continue
		}
		for _, t := range shard.Resp.(*kmsg.DescribeTransactionsResponse).TransactionStates {
			err := kerr.ErrorForCode(t.ErrorCode)
			if err != nil && !expectedOfProbe(err) {
				return err
			}
		}
	}
	return nil
}

// expectedOfProbe reports whether err says that an id is unused, or that the user may not ask. In the second case the
// listing is the best that can be had.
func expectedOfProbe(err error) bool {
	return errors.Is(err, kerr.TransactionalIDNotFound) || errors.Is(err, kerr.TransactionalIDAuthorizationFailed)
}

// logPartitions returns the number of partitions of the transaction log. It is 0 before the cluster's first transaction.
func (c *coordinator) logPartitions(ctx context.Context) (int, error) {
	req, topic := kmsg.NewPtrMetadataRequest(), kmsg.NewMetadataRequestTopic()
	topic.Topic = kmsg.StringPtr(transactionLog)
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return 0, err
	}
	if len(resp.Brokers) == 0 {
		return 0, kerr.BrokerNotAvailable
	}
	for _, t := range resp.Topics {
		if t.ErrorCode == kerr.TopicAuthorizationFailed.Code {
			return defaultLogPartitions, nil
		}
		if len(t.Partitions) > 0 {
			return len(t.Partitions), nil
		}
	}
	return 0, nil
}

// probeIDs returns transactional ids that fall on all n partitions of the transaction log. The brokers take Java's
// String.hashCode modulo n, and these ids end in a counter of base 31, so their hashes are consecutive.
func probeIDs(prefix string, n int) []string {
	const base, zero = 31, 'A'
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf("%sprobe-%c%c%c", prefix, zero+i/(base*base), zero+i/base%base, zero+i%base)
	}
	return ids
}
