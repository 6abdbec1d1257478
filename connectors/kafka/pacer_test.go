package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// pacedRig is a fetcher of one partition, whose time passes only in wave.
type pacedRig struct {
	timeservice.Wall
	t        *testing.T
	fetcher  *fetcher
	lane     *lane
	producer *kgo.Client
	now      atomic.Int64
	alarm    atomic.Pointer[func()]
	fetches  atomic.Int64 // responses
}

func (r *pacedRig) Now() flow.Time { return flow.Time(r.now.Load()) }

func (r *pacedRig) OnBrokerRead(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == 1 {
		r.fetches.Add(1)
	}
}

func newPacedRig(t *testing.T, opts ...kgo.Opt) *pacedRig {
	b, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	r, cluster := &pacedRig{t: t}, &Cluster{Brokers: []string{b.Address()}}
	if r.producer, err = cluster.client(nil, kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(0)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.producer.Close)
	cluster.tuning.reading = append(opts, kgo.WithHooks(r))
	waves := connectors.Waves{Period: time.Second, At: func(at flow.Time, f func()) {
		fire := func() {
			r.now.Store(int64(at))
			f()
		}
		r.alarm.Store(&fire)
	}}
	r.fetcher = newFetcher(cluster, false, connectors.ReaderContext{
		Log: slog.Default(), Clock: r, Wake: func() {}, Pace: func() connectors.Waves { return waves },
	})
	t.Cleanup(r.fetcher.close)
	r.lane = r.fetcher.open(partition{"in", 0}, 0, topicID{})
	return r
}

// produce writes each message in a batch of its own.
func (r *pacedRig) produce(n int) {
	for range n {
		if err := r.producer.ProduceSync(r.t.Context(), &kgo.Record{Topic: "in", Value: make([]byte, 100)}).FirstErr(); err != nil {
			r.t.Fatal(err)
		}
	}
}

func (r *pacedRig) read(n int) {
	wait.Until(r.t, "the messages have come", func() bool {
		records, err := r.fetcher.take(r.lane)
		if n -= len(records); err != nil || n < 0 {
			r.t.Fatalf("%d messages too many, error %v", -n, err)
		}
		return n == 0
	})
}

func (r *pacedRig) awaitKept() {
	wait.Until(r.t, "a request waits for the next wave", func() bool { return r.alarm.Load() != nil })
}

func (r *pacedRig) wave() { (*r.alarm.Swap(nil))() }

func TestOneFetchForEachWave(t *testing.T) {
	r := newPacedRig(t)
	r.produce(1)
	r.read(1)
	for range 3 {
		r.awaitKept()
		before := r.fetches.Load()
		r.produce(20)
		r.wave()
		r.read(20)
		if n := r.fetches.Load() - before; n != 1 {
			t.Errorf("the messages of one wave took %d fetches", n)
		}
	}
	r.awaitKept()
	r.wave() // it finds nothing, so the next message needs no wave
	r.produce(1)
	r.read(1)
	r.awaitKept() // nor does closing
}

func TestBacklogWaitsForNoWave(t *testing.T) {
	r := newPacedRig(t, kgo.FetchMaxPartitionBytes(300))
	r.produce(30)
	r.read(30)
	if n := r.fetches.Load(); n < 10 {
		t.Errorf("the backlog took only %d fetches", n)
	}
	wait.Until(t, "the reader has caught up, and waits for waves again", func() bool {
		r.produce(1)
		r.fetcher.pacer.mu.Lock()
		defer r.fetcher.pacer.mu.Unlock()
		return len(r.fetcher.pacer.waiting) > 0
	})
}

func TestPacerVerifiesCertificates(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	trusted := x509.NewCertPool()
	trusted.AddCert(server.Certificate())
	for config, valid := range map[*tls.Config]bool{
		{RootCAs: trusted}: true, {RootCAs: x509.NewCertPool()}: false, {RootCAs: trusted, ServerName: "other.invalid"}: false,
	} {
		conn, err := new(pacer).dialer(&Cluster{TLS: config})(t.Context(), "tcp", server.Listener.Addr().String())
		if err == nil {
			defer conn.Close()
		}
		if valid && err != nil || !valid && !errors.As(err, new(*tls.CertificateVerificationError)) {
			t.Errorf("a certificate that is valid: %v; the error is %v", valid, err)
		}
	}
}
