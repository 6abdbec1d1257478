package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/weirstream/weir/internal/backoff"
)

// prepared is a transaction that waits for its checkpoint to be complete.
type prepared struct {
	id         string // transactional id
	producer   int64
	epoch      int16
	use        int64 // how often the id was used, this time included
	topic      string
	checkpoint int64
	messages   int64
	at         int64 // when it was begun, in milliseconds of Unix time
}

func (p prepared) encode() []byte {
	b := appendString([]byte{formatVersion}, p.id)
	b = binary.AppendUvarint(b, uint64(p.producer))
	b = binary.AppendUvarint(b, uint64(p.epoch))
	b = binary.AppendUvarint(b, uint64(p.use))
	b = appendString(b, p.topic)
	for _, n := range []int64{p.checkpoint, p.messages, p.at} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

func decodePrepared(b []byte) (prepared, error) {
	d := decoder{b: b}
	d.version()
	p := prepared{id: d.string(), producer: d.upTo(math.MaxInt64), epoch: int16(d.upTo(math.MaxInt16)), use: d.upTo(math.MaxInt64), topic: d.string(),
		checkpoint: d.upTo(math.MaxInt64), messages: d.upTo(math.MaxInt64), at: d.upTo(math.MaxInt64)}
	if d.finish(); d.err == nil && (p.id == "" || p.topic == "") {
		d.fail()
	}
	return p, d.err
}

// coordinator speaks with the brokers about transactions that no client of its own has begun.
type coordinator struct {
	cluster *Cluster
	log     *slog.Logger

	// mu guards what is below until it is set.
	mu     sync.Mutex
	client *kgo.Client
	// second is whether producers are fenced after every transaction: the cluster's transaction.version is 2 or more.
	second bool
}

// admin is no field, because the linker would then keep all methods of kadm.Client in the binary.
func (c *coordinator) admin() *kadm.Client { return kadm.NewClient(c.client) }

// connect must have succeeded before any other method is called.
func (c *coordinator) connect(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client != nil {
		return nil
	}
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.TxnOffsetCommit), 5) // the next has ids for topics, where we have names
	client, err := c.cluster.client(c.log, kgo.MaxVersions(versions))
	if err != nil {
		return err
	}
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, client)
	if err != nil {
		client.Close()
		return fmt.Errorf("kafka: no broker answers: %w", err)
	}
	for _, f := range resp.FinalizedFeatures {
		c.second = c.second || f.Name == "transaction.version" && f.MaxVersionLevel >= 2
	}
	if c.second {
		c.client = client
		return nil
	}
	client.Close()
	// Newer requests would ask for what the cluster has not agreed on.
	versions.SetMaxKeyVersion(int16(kmsg.EndTxn), 4)
	versions.SetMaxKeyVersion(int16(kmsg.TxnOffsetCommit), 4)
	if client, err = c.cluster.client(c.log, kgo.MaxVersions(versions)); err != nil {
		return err
	}
	c.client = client
	return nil
}

func (c *coordinator) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client != nil {
		c.client.Close()
	}
}

// mark puts into a transaction that it was committed: an offset of a consumer group that has the name of the transactional id.
// It becomes visible with the transaction, and stays when the id has long been used again.
func (c *coordinator) mark(ctx context.Context, p prepared) error {
	if err := c.connect(ctx); err != nil {
		return err
	}
	if !c.second {
		add := kmsg.NewPtrAddOffsetsToTxnRequest()
		add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = p.id, p.producer, p.epoch, p.id
		resp, err := add.RequestWith(ctx, c.client)
		if err == nil {
			err = kerr.ErrorForCode(resp.ErrorCode)
		}
		if err != nil {
			return fmt.Errorf("kafka: transaction %s: %w", p.id, err)
		}
	}
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Group = p.id, p.producer, p.epoch, p.id
	topic, part := kmsg.NewTxnOffsetCommitRequestTopic(), kmsg.NewTxnOffsetCommitRequestTopicPartition()
	part.Offset = p.use
	topic.Topic, topic.Partitions = p.topic, append(topic.Partitions, part)
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, c.client)
	if err != nil {
		return fmt.Errorf("kafka: transaction %s: %w", p.id, err)
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	if err != nil {
		return fmt.Errorf("kafka: transaction %s cannot be marked: its producer must be allowed to read the consumer group of that name: %w", p.id, err)
	}
	return nil
}

// marked reports whether a transaction was committed, by what mark left.
func (c *coordinator) marked(ctx context.Context, p prepared) (bool, error) {
	offsets, err := c.admin().FetchOffsetsForTopics(ctx, p.id, p.topic)
	if errors.Is(err, kerr.GroupIDNotFound) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("kafka: whether transaction %s was committed: %w", p.id, err)
	}
	o, ok := offsets.Lookup(p.topic, 0)
	if ok && o.Err != nil {
		return false, fmt.Errorf("kafka: whether transaction %s was committed: %w", p.id, o.Err)
	}
	return ok && o.At >= p.use, nil
}

// commit ends a transaction, whoever began it.
func (c *coordinator) commit(ctx context.Context, p prepared) error {
	req := kmsg.NewPtrEndTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = p.id, p.producer, p.epoch, true
	return settled(ctx, func() error {
		resp, err := req.RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
}

// Markers of a transaction's end take the brokers some milliseconds, and longer while one is away.
const (
	markerPause = 20 * time.Millisecond
	markerLooks = 500
)

// settled asks again while the brokers are still busy with the end of the transaction before.
func settled(ctx context.Context, ask func() error) error {
	for look := 1; ; look++ {
		err := ask()
		if !errors.Is(err, kerr.ConcurrentTransactions) || look == markerLooks {
			return err
		}
		if !backoff.Sleep(ctx, markerPause) {
			return ctx.Err()
		}
	}
}

// over reports whether err says that a transaction cannot be committed any more: because it was already, or because it was aborted.
func over(err error) bool {
	for _, e := range []error{
		kerr.InvalidProducerEpoch, kerr.ProducerFenced, kerr.InvalidProducerIDMapping, kerr.InvalidTxnState, kerr.TransactionalIDNotFound, kerr.UnknownProducerID,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// usedAgain reports whether the transaction that is open under the id of p is a later one: then p has ended.
func (c *coordinator) usedAgain(ctx context.Context, p prepared) (bool, error) {
	all, err := c.admin().DescribeTransactions(ctx, p.id)
	if err != nil {
		return false, fmt.Errorf("kafka: transaction %s: %w", p.id, err)
	}
	now, ok := all[p.id]
	if !ok || now.Err != nil {
		return false, now.Err
	}
	if now.ProducerID != p.producer || now.ProducerEpoch != p.epoch {
		return true, nil
	}
	return c.marked(ctx, p) // before transaction.version 2 a producer keeps its epoch
}

// abort takes a transactional id away from whoever uses it, and with it aborts its transaction.
func (c *coordinator) abort(ctx context.Context, id string) error {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &id, int32(time.Minute.Milliseconds())
	return settled(ctx, func() error {
		resp, err := req.RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(resp.ErrorCode)
	})
}
