package kafka_test

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// server is a broker that can be killed.
type server interface {
	cluster() kafka.Cluster
	kill()
	start()
}

// each runs a test against the embedded broker, and against Apache Kafka where WEIR_TEST_KAFKA_JARS names the folder of its jars.
func each(t *testing.T, partitions int, test func(t *testing.T, s server)) {
	t.Run("embedded", func(t *testing.T) {
		s := &embeddedServer{t: t, dir: t.TempDir(), partitions: partitions, address: servertest.Address(servertest.Ports(t))}
		s.start()
		t.Cleanup(s.kill)
		test(t, s)
	})
	t.Run("apache", func(t *testing.T) {
		s := &apache{t: t}
		s.Server, s.withTokens = servertest.Kafka(t, partitions)
		s.await()
		test(t, s)
	})
}

type embeddedServer struct {
	t          testing.TB
	dir        string
	partitions int
	broker     *embedded.Broker
	address    string
}

func (s *embeddedServer) cluster() kafka.Cluster { return kafka.Cluster{Brokers: []string{s.address}} }

func (s *embeddedServer) start() {
	b, err := embedded.Start(embedded.Config{Address: s.address, Dir: s.dir, Partitions: s.partitions})
	if err != nil {
		s.t.Fatal(err)
	}
	s.broker = b
}

func (s *embeddedServer) kill() { s.broker.Close() }

// apache is a broker of Apache Kafka in a process of its own.
type apache struct {
	t testing.TB
	*servertest.Server
	withTokens string // the address that wants OAUTHBEARER
}

func (s *apache) cluster() kafka.Cluster { return kafka.Cluster{Brokers: []string{s.Address}} }

func (s *apache) start() {
	s.Start()
	s.await()
}

func (s *apache) await() {
	client, err := kgo.NewClient(kgo.SeedBrokers(s.Address))
	if err != nil {
		s.t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	wait.For(s.t, "Apache Kafka answers", func() error { return client.Ping(ctx) })
}

func (s *apache) kill() { s.Kill() }
