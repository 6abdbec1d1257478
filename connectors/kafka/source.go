package kafka

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
)

// SourceConfig configures a source.
type SourceConfig[T any] struct {
	Cluster Cluster
	// Topics are the topics to read. Each partition is a split with its own watermark. Partitions that are added while
	// the job runs are discovered, and read from their beginning.
	Topics []string
	// Pattern is a regular expression that must match whole topic names. Matching topics are read too, including those
	// created later.
	Pattern string
	// AutoCreate asks the broker to create missing Topics, if its configuration allows that.
	AutoCreate bool

	// Format decodes the message values, for example format.JSON. Tombstones are skipped, and a message that cannot be
	// decoded is rejected. A record gets the timestamp of its message.
	Format format.Format[T]
	// Decode replaces Format, and sees the whole message. It decodes m into v, which is zeroed before the call, or
	// returns ErrSkip. Any other error rejects the message. Subtasks call Decode concurrently. m is valid only during
	// the call; its slices may be kept, but must never be modified.
	Decode func(m *Message, v *T) error
	// DecodeAll replaces Format and Decode, for messages that hold any number of records and for stateful decoders. It
	// returns the decoder of one subtask, which calls emit for each record.
	DecodeAll func() func(m *Message, emit func(v *T)) error

	// From is the start position in partitions that exist when the job starts. The default is Earliest. Partitions that
	// are added later are read from their beginning.
	From Position
	// To makes the source bounded: reading ends after the last message before that position. By default the source is
	// unbounded.
	To Position
	// Reset, which is Earliest or Latest, is where to continue if the brokers have deleted the next message of a
	// partition, or if a start offset is past its end. A warning is logged. By default the job fails. A recreated topic
	// also fails the job by default; with either value of Reset it is read from its beginning.
	Reset Position
	// IgnoreTopicID keeps the job's offsets even if a topic's ID has changed, as with a replica in another cluster.
	IgnoreTopicID bool
	// Group is a consumer group to which offsets are committed after each completed checkpoint, for monitoring. The job
	// reads all partitions regardless of the group's other members, and resumes from its own checkpoints.
	Group string
	// NoCheckpointCommit stops checkpoints from committing offsets to Group.
	NoCheckpointCommit bool
	// AutoCommit is the interval at which offsets are committed to Group if periodic checkpoints do not commit them; 0
	// disables it.
	AutoCommit time.Duration
	// DeadLetters is a topic that receives the messages that cannot be decoded, unchanged and ready for replay. Added
	// headers give their origin and the reason. They still count as rejected.
	DeadLetters string
	// MaxDrift enables watermark alignment. It limits how far a partition may be ahead of the slowest one in event
	// time, across all subtasks and processes, so that windows need less state. 0 reads each partition as fast as
	// possible. A partition that was read to its end, or has been silent for 10 s, is not waited for. A backlog is read
	// at no more than about ten times MaxDrift of event time per second.
	MaxDrift time.Duration
	// DriftGroup aligns all sources of the job that have the same group name. By default a source is aligned only with
	// itself.
	DriftGroup string
	// EventTime returns the timestamp of a record that MaxDrift uses. The default is the message's timestamp.
	EventTime func(v *T) flow.Time
	// DriftByWatermark makes MaxDrift use each partition's watermark, as Flink does, instead of its records'
	// timestamps. A partition may then be ahead by one more batch.
	DriftByWatermark bool
	// Discovery is the interval between checks for new topics and partitions; 0 means DefaultDiscovery.
	Discovery time.Duration
	// NoDiscovery reads only the topics and partitions that exist when the job starts or is restored.
	NoDiscovery bool
	// Uncommitted also reads the messages of open and aborted transactions.
	Uncommitted bool
}

// Source returns a source that reads topics. Each partition is read by one subtask, in order.
func Source[T any](c SourceConfig[T]) connectors.Source[T] { return &source[T]{SourceConfig: c} }

type source[T any] struct{ SourceConfig[T] }

func (s *source[T]) Check() error {
	if err := s.Cluster.check(); err != nil {
		return err
	}
	if len(s.Topics) == 0 && s.Pattern == "" {
		return errors.New("kafka: set Topics or a Pattern to read")
	}
	if slices.Contains(s.Topics, "") {
		return errors.New("kafka: a topic's name is empty")
	}
	if _, err := s.pattern(); err != nil {
		return err
	}
	if err := errors.Join(s.From.check(), s.To.check(), s.Reset.check()); err != nil {
		return err
	}
	if s.MaxDrift < 0 {
		return fmt.Errorf("kafka: MaxDrift %v is negative", s.MaxDrift)
	}
	if s.MaxDrift == 0 && (s.DriftGroup != "" || s.EventTime != nil) {
		return errors.New("kafka: DriftGroup and EventTime are for MaxDrift, which says how far partitions may be apart")
	}
	if s.Discovery < 0 {
		return fmt.Errorf("kafka: Discovery %v is negative", s.Discovery)
	}
	if s.AutoCommit < 0 {
		return fmt.Errorf("kafka: AutoCommit %v is negative", s.AutoCommit)
	}
	ways := 0
	for _, is := range []bool{s.Format != nil, s.Decode != nil, s.DecodeAll != nil} {
		if is {
			ways++
		}
	}
	if ways != 1 {
		return errors.New("kafka: set exactly one of Format, Decode and DecodeAll, for example Format: format.JSON")
	}
	if s.Format == nil {
		return nil
	}
	return s.Format.Check()
}

// pattern is nil for none.
func (s *source[T]) pattern() (*regexp.Regexp, error) {
	if s.Pattern == "" {
		return nil, nil
	}
	re, err := regexp.Compile("^(?:" + s.Pattern + ")$")
	if err != nil {
		return nil, fmt.Errorf("kafka: the Pattern of topics: %w", err)
	}
	return re, nil
}

func (s *source[T]) Bounded() bool { return s.To.kind != unset }

func (s *source[T]) Enumerator() (connectors.Enumerator, error) {
	pattern, err := s.pattern()
	if err != nil {
		return nil, err
	}
	every := s.Discovery
	if every == 0 {
		every = DefaultDiscovery
	}
	contact := newContact()
	client, err := s.Cluster.client(nil, kgo.MetadataMinAge(knownFor), kgo.WithHooks(contact))
	if err != nil {
		return nil, err
	}
	return &enumerator{contact: contact, client: client, scan: scan{
		topics: s.Topics, pattern: pattern, autoCreate: s.AutoCreate, committed: !s.Uncommitted, from: s.From, to: s.To, reset: s.Reset, every: every, giveUp: s.Cluster.giveUp(),
		fixed: s.NoDiscovery,
	}}, nil
}

func (s *source[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[T], error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	r := &reader[T]{ctx: ctx, config: &s.SourceConfig, dead: deadLetters{topic: s.DeadLetters}, fetcher: newFetcher(&s.Cluster, s.Uncommitted, ctx)}
	r.fetcher.ignoreTopicID, r.auto = s.IgnoreTopicID, r.newAutoCommit()
	if s.MaxDrift > 0 {
		r.fetcher.drift, r.aligned = true, newAlignedReader(&s.SourceConfig, ctx)
	}
	s.Cluster.tuning.tell(ctx.Log, ctx.Subtask)
	var err error
	switch r.decode = s.Decode; {
	case s.Format != nil:
		r.decode, err = decodeValue(s.Format)
	case s.DecodeAll != nil:
		r.decodeAll = s.DecodeAll()
	}
	if err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	if ctx.Acknowledge != nil && s.Group != "" {
		ctx.Acknowledge(r)
	}
	return r, nil
}
