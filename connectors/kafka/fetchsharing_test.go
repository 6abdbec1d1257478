package kafka

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// loanRig has readers of one partition each. Their waves are real, but quietAfter passes only by way of nanos.
type loanRig struct {
	timeservice.Wall
	t        *testing.T
	nanos    atomic.Int64
	fake     *kfake.Cluster // nil for Apache Kafka
	cluster  *Cluster
	topic    string
	producer *kgo.Client
	written  [3][]int64 // the offsets of the committed messages, by partition
	readers  []*rigReader
}

type rigReader struct {
	*fetcher
	lane *lane
	read []int64
}

func (r *loanRig) Nanos() int64 { return r.nanos.Load() }

func (r *loanRig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// fakeLoanRig has the fake brokers of franz-go, which can inject faults. All partitions begin on broker 0.
func fakeLoanRig(t *testing.T, partitions ...int32) *loanRig {
	r := &loanRig{t: t, topic: "in", fake: kfake.MustCluster(kfake.NumBrokers(2), kfake.SeedTopics(3, "in"))}
	t.Cleanup(r.fake.Close)
	for n := range int32(3) {
		r.must(r.fake.MoveTopicPartition(r.topic, n, 0))
	}
	return r.start(r.fake.ListenAddrs(), partitions...)
}

func (r *loanRig) client(opts ...kgo.Opt) *kgo.Client {
	opts = append(opts, kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DefaultProduceTopic(r.topic), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.UnknownTopicRetries(-1)) // at that pace, the default ones are over before a broker has created the topic
	c, err := r.cluster.client(nil, opts...)
	r.must(err)
	r.t.Cleanup(c.Close)
	return c
}

func (r *loanRig) start(brokers []string, partitions ...int32) *loanRig {
	r.cluster = &Cluster{Brokers: brokers}
	r.producer = r.client(kgo.ProducerBatchCompression(kgo.NoCompression()))
	waves := connectors.Waves{Period: time.Millisecond, At: func(_ flow.Time, f func()) { r.AfterFunc(time.Millisecond, f) }}
	for _, n := range partitions {
		f := newFetcher(r.cluster, false, connectors.ReaderContext{
			Job: "job", Log: slog.New(slog.DiscardHandler), Clock: r, Wake: func() {}, Pace: func() connectors.Waves { return waves },
		})
		r.t.Cleanup(f.close)
		r.readers = append(r.readers, &rigReader{fetcher: f, lane: f.open(partition{r.topic, n}, 0, topicID{})})
	}
	r.lend(r.readers...)
	return r
}

func (r *loanRig) produce(with *kgo.Client, n int32, bytes int) {
	m, err := with.ProduceSync(r.t.Context(), &kgo.Record{Partition: n, Value: make([]byte, bytes)}).First()
	r.must(err)
	r.written[n] = append(r.written[n], m.Offset)
}

// pass writes a message for each reader, and reads to the end. It skips repeated messages, as a split reader does.
func (r *loanRig) pass(readers ...*rigReader) {
	for _, reader := range readers {
		r.produce(r.producer, reader.lane.part.n, 1)
		want := r.written[reader.lane.part.n]
		wait.Until(r.t, "the reader has caught up", func() bool {
			records, err := reader.take(reader.lane)
			r.must(err)
			for _, m := range records {
				if !m.Attrs.IsControl() && (len(reader.read) == 0 || m.Offset > slices.Max(reader.read)) {
					reader.read = append(reader.read, m.Offset)
				}
			}
			return slices.Contains(reader.read, slices.Max(want))
		})
		if !slices.Equal(reader.read, want) {
			r.t.Fatalf("%v has delivered the offsets %v, want %v", reader.lane.part, reader.read, want)
		}
	}
}

// group is nil unless only a group fetches for the reader.
func (r *rigReader) group() *fetchGroup {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lane.loan == nil || !r.lane.idle {
		return nil
	}
	return r.lane.loan.group
}

func (r *loanRig) lend(readers ...*rigReader) {
	wait.Until(r.t, "the partitions are lent", func() bool {
		r.pass(readers...)
		return !slices.ContainsFunc(readers, func(r *rigReader) bool { return r.group() == nil })
	})
}

func (r *loanRig) awaitReturn(reader *rigReader) {
	wait.Until(r.t, "the partition has returned", func() bool { return reader.group() == nil })
}

func (r *loanRig) awaitError(reader *rigReader) (err error) {
	wait.Until(r.t, "the reader fails", func() bool {
		_, err = reader.take(reader.lane)
		return err != nil
	})
	return err
}

// loanCases need no injected fault. Each has readers of the partitions 0 and 1. The comments name reports about other clients.
var loanCases = map[string]func(r *loanRig){
	// librdkafka#2119
	"closing": func(r *loanRig) {
		g := r.readers[0].group()
		if g != r.readers[1].group() {
			r.t.Error("the readers have separate groups")
		}
		r.readers[0].drop(r.readers[0].lane)
		r.pass(r.readers[1])
		r.readers[1].close()
		fetchGroups.Lock()
		defer fetchGroups.Unlock()
		if fetchGroups.all[g.key] != nil {
			r.t.Error("the group has outlived its readers")
		}
	},
	// kafkajs#1732, ruby-kafka#787
	"backpressure": func(r *loanRig) {
		for _, size := range []int{1, 900 << 10} {
			for i := 0; r.readers[0].group() != nil; i++ {
				if i > 2*min(maxSharedResponses, maxWaiting/size) {
					r.t.Fatalf("the group has fetched %d messages of %d bytes for a reader that takes none", i, size)
				}
				r.produce(r.producer, 0, size)
				r.pass(r.readers[1])
			}
			r.lend(r.readers...)
		}
	},
	// kafka-python#2011, librdkafka#2593 and #3471
	"moving": func(r *loanRig) {
		for i := range 6 {
			reader := r.readers[i%2]
			for range i {
				r.produce(r.producer, reader.lane.part.n, 1)
			}
			reader.mu.Lock()
			reader.endLoan(reader.lane)
			reader.mu.Unlock()
			r.lend(r.readers...)
		}
	},
	// confluent-kafka-dotnet#672: the offset at which the reader's own client has paused is gone.
	"retention": func(r *loanRig) {
		r.pass(r.readers[0], r.readers[0], r.readers[0])
		var end kadm.Offsets
		end.AddOffset(r.topic, 0, slices.Max(r.written[0])+1, -1)
		deleted, err := kadm.NewClient(r.producer).DeleteRecords(r.t.Context(), end)
		r.must(errors.Join(err, deleted.Error()))
		r.nanos.Add(int64(2 * quietAfter))
		r.pass(r.readers[1])
		r.awaitReturn(r.readers[0])
		r.pass(r.readers...)
	},
	// pinot#12318, kafkajs#403, librdkafka#1623
	"transactions": func(r *loanRig) {
		c := r.client(kgo.TransactionalID(r.topic), kgo.ProducerBatchCompression(kgo.SnappyCompression()))
		for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryAbort, kgo.TryCommit} {
			before := r.written[0]
			r.must(c.BeginTransaction())
			r.produce(c, 0, 1000)
			r.pass(r.readers[1])
			r.must(c.EndTransaction(r.t.Context(), end))
			if end == kgo.TryAbort {
				r.written[0] = before
			}
		}
		r.pass(r.readers...)
		if r.readers[0].group() == nil {
			r.t.Error("the transactions have ended the loan")
		}
	},
}

func TestLoans(t *testing.T) {
	for name, test := range loanCases {
		t.Run(name, func(t *testing.T) { test(fakeLoanRig(t, 0, 1)) })
	}
	t.Run("apache", func(t *testing.T) {
		server, _ := servertest.Kafka(t, 3)
		for name, test := range loanCases {
			t.Run(name, func(t *testing.T) { test((&loanRig{t: t, topic: name}).start([]string{server.Address}, 0, 1)) })
		}
	})
}

func TestReadersOfOnePartitionHaveSeparateGroups(t *testing.T) {
	r := fakeLoanRig(t, 0, 0)
	if r.readers[0].group() == r.readers[1].group() {
		t.Error("one request names a partition twice")
	}
}

// As librdkafka#843 and #4492, and KAFKA-20507. The reader's own client may hear of the leader before or after the group does.
func TestNewLeaderDuringALoan(t *testing.T) {
	for name, c := range map[string]struct{ knows, truncated bool }{
		"unknown": {}, "known": {knows: true}, "unknown and truncated": {truncated: true}, "known and truncated": {true, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := fakeLoanRig(t, 0)
			reader := r.readers[0]
			r.pass(reader, reader, reader)
			if c.truncated {
				r.endEpochAt(slices.Max(r.written[0]))
			}
			r.must(r.fake.MoveTopicPartition(r.topic, 0, 1))
			wait.Until(t, "the client knows the leader, if it is to", func() bool {
				if c.knows {
					reader.client.ForceMetadataRefresh()
				}
				leader, _, err := reader.client.PartitionLeader(r.topic, 0)
				return !c.knows || err == nil && leader == 1
			})
			if !c.truncated {
				r.pass(reader)
			} else if err := r.awaitError(reader); !errors.As(err, new(*kgo.ErrDataLoss)) {
				t.Errorf("a truncated partition has the error %v", err)
			}
		})
	}
}

// endEpochAt makes the brokers say that partition 0 has lost its messages from an offset on.
func (r *loanRig) endEpochAt(offset int64) {
	r.fake.ControlKey(kmsg.OffsetForLeaderEpoch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		r.fake.KeepControl()
		epoch := req.(*kmsg.OffsetForLeaderEpochRequest).Topics[0].Partitions[0].LeaderEpoch
		resp := req.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
		resp.Topics = []kmsg.OffsetForLeaderEpochResponseTopic{{
			Topic: r.topic, Partitions: []kmsg.OffsetForLeaderEpochResponseTopicPartition{{LeaderEpoch: epoch, EndOffset: offset}},
		}}
		return resp, nil, true
	})
}

// As confluent-kafka-javascript#363. Here the broker keeps the request for the quiet partition for longer than the test waits.
func TestReturnedPartitionDoesNotWaitForAQuietOne(t *testing.T) {
	r := fakeLoanRig(t, 0)
	reader := r.readers[0]
	kept := r.fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Observe: true, Count: -1, When: func(req kmsg.Request) bool {
		fetch := req.(*kmsg.FetchRequest)
		own := fetch.MaxBytes == maxWaiting
		if own {
			fetch.MaxWaitMillis = int32(time.Hour.Milliseconds())
		}
		return own
	}})
	reader.open(partition{r.topic, 2}, 0, topicID{})
	r.pass(reader)
	r.must(kept.Wait(t.Context(), 1))
	r.nanos.Add(int64(2 * quietAfter))
	r.awaitReturn(reader)
	r.pass(reader)
}

// As sarama#1383: a broker that enforces a quota responds without partitions.
func TestThrottledGroupReturnsItsPartitions(t *testing.T) {
	r := fakeLoanRig(t, 0, 1)
	r.fake.ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		return req.ResponseKind(), nil, req.(*kmsg.FetchRequest).MaxBytes == sharedResponseBytes
	})
	r.awaitReturn(r.readers[0])
	r.pass(r.readers...)
}

func TestForbiddenPartitionFailsOnlyItsReader(t *testing.T) {
	r := fakeLoanRig(t, 0, 1)
	r.fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Partitions: []int32{0}, Err: kerr.TopicAuthorizationFailed, Count: -1})
	if err := r.awaitError(r.readers[0]); !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the error is %v", err)
	}
	r.pass(r.readers[1])
	if r.readers[1].group() == nil {
		t.Error("the other loan has ended")
	}
}

func TestCredentialsAreNotShared(t *testing.T) {
	key := func(job flow.JobID, uid string, c Cluster) fetchGroupKey {
		return (&fetcher{cluster: &c, pacer: new(pacer), ctx: connectors.ReaderContext{Job: job, UID: uid}}).groupKey(0)
	}
	secured := Cluster{TLS: new(tls.Config)}
	keys := []fetchGroupKey{
		key("a", "a", Cluster{}), key("b", "b", Cluster{}), key("a", "a", Cluster{ClientID: "other"}), key("a", "a", secured),
		key("a", "a", secured), key("a", "b", secured), key("b", "a", secured), key("c", "a", Cluster{SASL: new(SASL)}),
	}
	for i, want := range []int{0, 0, 2, 3, 3, 5, 6, 7} {
		if got := slices.Index(keys, keys[i]); got != want {
			t.Errorf("reader %d shares with reader %d, want %d", i, got, want)
		}
	}
}
