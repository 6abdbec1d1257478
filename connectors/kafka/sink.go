package kafka

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
)

// SinkConfig configures a sink.
type SinkConfig[T any] struct {
	Cluster Cluster
	// Topic is the destination. If it is empty, Encode must set a topic for each message.
	Topic string
	// Format encodes the message values, for example format.JSON. A message gets the timestamp of its record.
	Format format.Format[T]
	// Key returns the message key when Format is used; nil writes messages without keys. Messages with the same key go
	// to the same partition, in order.
	Key func(v *T) []byte
	// Encode replaces Format and Key, and controls the whole message. It fills in m from a record and its timestamp, or
	// returns ErrSkip. On entry m has Topic, Partition -1, and the record's timestamp if that is a valid date. Unless
	// Encode sets a partition, it is chosen by key as in Kafka's Java client. Data that Encode puts into m must not be
	// modified afterwards. Subtasks call Encode concurrently.
	Encode func(v *T, t flow.Time, m *Message) error

	// ExactlyOnce writes the messages of each subtask and checkpoint in a transaction, which is committed when the
	// checkpoint completes. Consumers with read_committed isolation then see each result once, after the next
	// checkpoint. By default messages are visible at once, and those since the last checkpoint are written again after
	// a failure.
	ExactlyOnce bool
	// TransactionalID is the prefix of the transactional ids. The default is "weir/" followed by the operator's UID.
	// The Kafka user needs permission to write with transactional ids, and to read consumer groups, that have this
	// prefix.
	//
	// An explicit prefix must be used by only one running job. When a job starts, even without a checkpoint, it aborts
	// all transactions that an earlier job left open under the prefix.
	TransactionalID string
	// TransactionTimeout is the time after which the brokers abort an uncommitted transaction; 0 means
	// DefaultTransactionTimeout. It is how long the job can be down after a checkpoint without losing output, and how
	// long a job that never returns blocks consumers. It must not exceed the brokers' transaction.max.timeout.ms, and
	// must be much longer than the checkpoint interval.
	TransactionTimeout time.Duration
	// AcceptLost lets the job continue, and log an error, if the brokers have aborted a transaction that should have
	// been committed. By default the job fails and reports what is missing.
	AcceptLost bool
}

// DefaultTransactionTimeout is the maximum that brokers allow by default.
const DefaultTransactionTimeout = 15 * time.Minute

// Sink returns a sink that writes messages at least once, or exactly once if ExactlyOnce is set.
func Sink[T any](c SinkConfig[T]) connectors.Sink[T] { return &sink[T]{SinkConfig: c} }

type sink[T any] struct{ SinkConfig[T] }

func (s *sink[T]) Check() error {
	if err := s.Cluster.check(); err != nil {
		return err
	}
	if strings.ContainsAny(s.Topic, " \t\n/\\") {
		return errors.New("kafka: Topic " + s.Topic + " is not a valid topic name")
	}
	if s.TransactionTimeout < 0 || s.TransactionTimeout > math.MaxInt32*time.Millisecond {
		return fmt.Errorf("kafka: TransactionTimeout %v must be from 0 to 24 days", s.TransactionTimeout)
	}
	if !s.ExactlyOnce && (s.TransactionalID != "" || s.TransactionTimeout != 0 || s.AcceptLost) {
		return errors.New("kafka: TransactionalID, TransactionTimeout and AcceptLost are for ExactlyOnce")
	}
	if len(s.TransactionalID) > maxPrefix {
		return fmt.Errorf("kafka: TransactionalID has %d bytes, more than %d", len(s.TransactionalID), maxPrefix)
	}
	if (s.Format == nil) == (s.Encode == nil) {
		return errors.New("kafka: set exactly one of Format and Encode, for example Format: format.JSON")
	}
	if s.Format == nil {
		return nil
	}
	return s.Format.Check()
}

func (s *sink[T]) Writer(ctx connectors.WriterContext, _ [][]byte) (connectors.Writer[T], error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	if ctx.Log == nil {
		ctx.Log = slog.New(slog.DiscardHandler)
	}
	s.Cluster.tuning.tell(ctx.Log, ctx.Subtask)
	encoder, err := newEncoder(&s.SinkConfig)
	if err != nil {
		return nil, err
	}
	encoder.span = ctx.Span
	ctx.DescribeWriter(connectors.WriterInfo{Destination: s.destination()})
	if s.ExactlyOnce {
		return newTransactional(&s.SinkConfig, encoder, authorOf(s.TransactionalID, ctx), ctx, producing()), nil
	}
	out, err := s.Cluster.outbox(ctx.Log, new(atomic.Pointer[error]), &topicLimits{}, producing()...)
	if err != nil {
		return nil, err
	}
	return &writer[T]{encoder: encoder, out: out, sharing: joinWriters(&s.Cluster, s.Topic, &ctx, out)}, nil
}

// maxPrefix bounds TransactionalID, in bytes, so that the whole names stay short.
const maxPrefix = 1 << 10

func (c *SinkConfig[T]) transactionTimeout() time.Duration {
	if c.TransactionTimeout == 0 {
		return DefaultTransactionTimeout
	}
	return c.TransactionTimeout
}

func (s *sink[T]) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	if !s.ExactlyOnce {
		return nil, nil
	}
	return s.committer(ctx), nil
}

// CleanUp implements connectors.Cleaner, so that no reader waits for a job that was cancelled or has failed.
func (s *sink[T]) CleanUp() connectors.CleanUp {
	if !s.ExactlyOnce {
		return nil
	}
	return func(ctx context.Context, w connectors.WriterContext, r connectors.Remains) error {
		if r.Resumed { // the new job's Recover does it
			return nil
		}
		c := s.committer(w)
		return errors.Join(c.cleanUp(ctx, r), c.Close())
	}
}

func (s *sink[T]) committer(ctx connectors.WriterContext) *committer {
	if ctx.Log == nil {
		ctx.Log = slog.New(slog.DiscardHandler)
	}
	return &committer{
		self: authorOf(s.TransactionalID, ctx), topic: s.Topic, adopt: s.TransactionalID != "", fresh: ctx.Fresh,
		timeout: s.transactionTimeout(), interval: ctx.CheckpointInterval, acceptLost: s.AcceptLost, parts: ctx.Parallelism,
		log: ctx.Log, clock: ctx.Clock, brokers: &coordinator{cluster: &s.Cluster, log: ctx.Log},
	}
}

// partitioner takes the partition that a message names, and one by the key for others.
type partitioner struct{ byKey kgo.Partitioner }

func (p partitioner) ForTopic(topic string) kgo.TopicPartitioner {
	t := p.byKey.ForTopic(topic)
	batch, _ := t.(kgo.TopicPartitionerOnNewBatch)
	return &topicPartitioner{t, batch}
}

type topicPartitioner struct {
	kgo.TopicPartitioner
	batch kgo.TopicPartitionerOnNewBatch
}

func (p *topicPartitioner) RequiresConsistency(r *kgo.Record) bool {
	return r.Partition != -1 || p.TopicPartitioner.RequiresConsistency(r)
}

func (p *topicPartitioner) Partition(r *kgo.Record, n int) int {
	if r.Partition >= 0 {
		return int(r.Partition)
	}
	if r.Partition < -1 { // of Modulo
		return int(-2-r.Partition) % n
	}
	return p.TopicPartitioner.Partition(r, n)
}

func (p *topicPartitioner) OnNewBatch() {
	if p.batch != nil {
		p.batch.OnNewBatch()
	}
}
