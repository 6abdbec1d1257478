package kafka

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

type stoppedClock struct {
	timeservice.Wall
	nanos int64
}

func (c *stoppedClock) Nanos() int64 { return c.nanos }

// A probe downloads messages, so a bounded reader must not send one each time that it has to wait for its broker.
func TestProbesPause(t *testing.T) {
	b, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	f, clock := newFetcher(&Cluster{}, false, connectors.ReaderContext{Log: slog.Default(), Wake: func() {}}), &stoppedClock{}
	if f.client, err = kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.AllowAutoTopicCreation()); err != nil {
		t.Fatal(err)
	}
	defer f.client.Close()
	if err := f.client.ProduceSync(t.Context(), &kgo.Record{Topic: "in", Value: []byte("x")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	f.contact.clock = clock
	l, pause := f.open(partition{"in", 0}, 0, topicID{}), int64(probePause)
	for _, step := range []struct{ now, lastProbe int64 }{{0, 0}, {pause - 1, 0}, {pause, pause}} {
		clock.nanos = step.now
		f.skip(l, 0)
		wait.Until(t, "the probe has ended", func() bool {
			f.mu.Lock()
			defer f.mu.Unlock()
			return !l.probing
		})
		if got := l.probeAt - pause; got != step.lastProbe {
			t.Errorf("at %d the last probe was at %d, want %d", step.now, got, step.lastProbe)
		}
	}
}

func TestAPanicOfTheFetchLoopFailsTheReader(t *testing.T) {
	b, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	producer, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "in", Value: []byte("x")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	woken, panicked := make(chan struct{}), false
	wake := func() {
		if !panicked {
			panicked = true
			panic("in the loop")
		}
		close(woken)
	}
	f := newFetcher(&Cluster{Brokers: []string{b.Address()}}, false, connectors.ReaderContext{Log: slog.Default(), Wake: wake})
	defer f.close()
	l := f.open(partition{"in", 0}, 0, topicID{})
	if err := f.begin(); err != nil {
		t.Fatal(err)
	}
	<-woken
	if _, err := f.take(l); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "panic: in the loop") {
		t.Error(err)
	}
}
