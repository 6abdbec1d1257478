package kafka

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// readersRig has readers of one partition each. Their waves are real, but calmFetchTime passes only in calm.
type readersRig struct {
	timeservice.Wall
	t        *testing.T
	nanos    atomic.Int64
	producer *kgo.Client
	written  [3]int64
	readers  []*rigReader
}

type rigReader struct {
	*fetcher
	lane *lane
	next int64
}

func (r *readersRig) Nanos() int64 { return r.nanos.Load() }

func (r *readersRig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func newReadersRig(t *testing.T, partitions ...int32) *readersRig {
	r := &readersRig{t: t}
	b, err := embedded.Start(embedded.Config{Partitions: 3})
	r.must(err)
	t.Cleanup(b.Close)
	c := &Cluster{Brokers: []string{b.Address()}}
	r.producer, err = c.client(nil, kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	r.must(err)
	t.Cleanup(r.producer.Close)
	waves := connectors.Waves{Period: time.Millisecond, At: func(_ flow.Time, f func()) { r.AfterFunc(time.Millisecond, f) }}
	for _, n := range partitions {
		f := newFetcher(c, false, connectors.ReaderContext{
			Attempt: flow.Attempt(n), // as in a job without exchanges
			Job:     flow.JobID(t.Name()), Log: slog.Default(), Clock: r, Wake: func() {}, Pace: func() connectors.Waves { return waves },
		})
		t.Cleanup(f.close)
		r.readers = append(r.readers, &rigReader{fetcher: f, lane: f.open(partition{"in", n}, 0, topicID{})})
	}
	r.pass(r.readers...)
	r.calm()
	return r
}

func (r *readersRig) produce(n int32, bytes int) {
	r.must(r.producer.ProduceSync(r.t.Context(), &kgo.Record{Topic: "in", Partition: n, Value: make([]byte, bytes)}).FirstErr())
	r.written[n]++
}

// pass writes a message for each reader, and reads to the end. Messages may be repeated, but none may be missing.
func (r *readersRig) pass(readers ...*rigReader) {
	for _, reader := range readers {
		r.produce(reader.lane.part.n, 1)
		wait.Until(r.t, "the reader has caught up", func() bool {
			records, err := reader.take(reader.lane)
			r.must(err)
			for _, m := range records {
				if m.Offset > reader.next {
					r.t.Fatalf("%v skips from offset %d to %d", reader.lane.part, reader.next, m.Offset)
				}
				reader.next = max(reader.next, m.Offset+1)
			}
			return reader.next == r.written[reader.lane.part.n]
		})
	}
}

// calm takes two reviews, because the first reader of a group is alone in its first.
func (r *readersRig) calm() {
	for range 2 {
		r.nanos.Add(int64(calmFetchTime))
		r.pass(r.readers...)
	}
}

func (r *readersRig) wantClients(want int) {
	r.t.Helper()
	clients := map[*contact]bool{}
	for _, reader := range r.readers {
		reader.mu.Lock()
		clients[reader.contactOf(reader.lane)] = true
		reader.mu.Unlock()
	}
	if len(clients) != want {
		r.t.Fatalf("the readers fetch with %d clients, want %d", len(clients), want)
	}
}

func TestReadersShareAClientUntilTheLastIsClosed(t *testing.T) {
	r := newReadersRig(t, 0, 1, 2)
	r.wantClients(1)
	shared := r.readers[0].group.client
	r.readers[0].drop(r.readers[0].lane)
	for i, reader := range r.readers {
		reader.close()
		r.pass(r.readers[i+1:]...)
	}
	if shared.Context().Err() == nil {
		t.Error("the shared client has outlived its readers")
	}
}

func TestBackpressuredReaderIsEvicted(t *testing.T) {
	t.Run("large messages", func(t *testing.T) { testEviction(t, 900<<10) })
	t.Run("many responses", func(t *testing.T) { testEviction(t, 1) })
}

func testEviction(t *testing.T, size int) {
	r := newReadersRig(t, 0, 1, 2)
	slow := r.readers[0]
	for range 2 * maxSharedResponses {
		r.produce(0, size)
		r.pass(r.readers[1])
	}
	slow.mu.Lock()
	if slow.waiting > maxWaiting+4*size || len(slow.lane.queue) > maxSharedResponses+1 {
		t.Errorf("%d bytes of %d responses wait for a reader that takes none", slow.waiting, len(slow.lane.queue))
	}
	slow.mu.Unlock()
	r.pass(slow)
	r.wantClients(2)
	r.calm()
	r.wantClients(1)
}

func TestReadersLoseNothingWhileTheyMove(t *testing.T) {
	r := newReadersRig(t, 0, 1, 2)
	for i := range 20 {
		reader := r.readers[i%3]
		reader.mu.Lock()
		reader.recentBytes = maxWaiting
		reader.mu.Unlock()
		for n := range int32(9) {
			r.produce(n%3, 1)
		}
		r.calm()
	}
}

func TestReadersOfOnePartitionDoNotShare(t *testing.T) {
	newReadersRig(t, 0, 1, 0, 1).wantClients(2)
}

func TestErrorOfTheSharedClientEvictsItsReader(t *testing.T) {
	r := newReadersRig(t, 0, 1, 2)
	inject := func(n int32, id topicID, err error) {
		topic := kgo.FetchTopic{Topic: "in", TopicID: id, Partitions: []kgo.FetchPartition{{Partition: n, Err: err}}}
		r.readers[n].group.deliver(kgo.Fetches{{Topics: []kgo.FetchTopic{topic}}}, nil)
	}
	inject(0, topicID{}, kerr.TopicAuthorizationFailed)
	inject(1, topicID{1}, nil)
	r.calm()
	r.wantClients(3)
	lost := new(kgo.ErrDataLoss)
	inject(2, topicID{}, lost)
	if _, err := r.readers[2].take(r.readers[2].lane); !errors.Is(err, lost) {
		t.Errorf("a truncated partition has the error %v", err)
	}
}

func TestOnlyEqualClientsAreShared(t *testing.T) {
	key := func(uid, property, value string, own *tls.Config) fetchGroupKey {
		c, err := ClusterOf(map[string]string{"bootstrap.servers": "127.0.0.1", "security.protocol": "SSL", property: value})
		if err != nil {
			t.Fatal(err)
		}
		if own != nil {
			c.TLS = own
		}
		return (&fetcher{cluster: &c, pacer: new(pacer), ctx: connectors.ReaderContext{UID: uid}}).groupKey()
	}
	keys := []fetchGroupKey{
		key("a", "group.id", "a", nil), key("b", "group.id", "b", nil), key("b", "client.rack", "b", nil),
		key("a", "group.id", "a", new(tls.Config)), key("b", "group.id", "a", new(tls.Config)),
	}
	for i, want := range []int{0, 0, 2, 3, 4} {
		if got := slices.Index(keys, keys[i]); got != want {
			t.Errorf("reader %d shares with reader %d, want %d", i, got, want)
		}
	}
}
