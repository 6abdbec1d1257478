package kafka_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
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
		s := &embeddedServer{t: t, dir: t.TempDir(), partitions: partitions}
		s.start()
		t.Cleanup(s.kill)
		test(t, s)
	})
	t.Run("apache", func(t *testing.T) {
		jars := os.Getenv("WEIR_TEST_KAFKA_JARS")
		if jars == "" {
			t.Skip("make test-all runs this with Apache Kafka, from its jars")
		}
		s := newApache(t, jars, partitions)
		s.start()
		t.Cleanup(s.kill)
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
	s.broker, s.address = b, b.Address()
}

func (s *embeddedServer) kill() { s.broker.Close() }

// apache is a broker of Apache Kafka in a process of its own.
type apache struct {
	t          testing.TB
	jars       string
	config     string
	address    string
	withTokens string // the address that wants OAUTHBEARER
	command    *exec.Cmd
}

func newApache(t testing.TB, jars string, partitions int) *apache {
	dir, port := t.TempDir(), 23100+3*rand.N(260)
	s := &apache{t: t, jars: jars, config: filepath.Join(dir, "server.properties"), address: fmt.Sprintf("127.0.0.1:%d", port)}
	s.withTokens = fmt.Sprintf("127.0.0.1:%d", port+2)
	// Records have the times of a test's clock, which are far in the past: with retention the broker would delete them.
	config := fmt.Sprintf(`process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:%[2]d
listeners=PLAINTEXT://127.0.0.1:%[1]d,CONTROLLER://127.0.0.1:%[2]d,SASL_PLAINTEXT://%[5]s
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
sasl.enabled.mechanisms=OAUTHBEARER
listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;
controller.listener.names=CONTROLLER
log.dirs=%[3]s
num.partitions=%[4]d
offsets.topic.replication.factor=1
offsets.topic.num.partitions=3
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=3
transaction.abort.timed.out.transaction.cleanup.interval.ms=500
group.initial.rebalance.delay.ms=0
log.retention.ms=-1
`, port, port+1, filepath.Join(dir, "data"), partitions, s.withTokens)
	if err := os.WriteFile(s.config, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := s.java(t.Context(), "kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", s.config).CombinedOutput(); err != nil {
		t.Fatalf("format: %v\n%s", err, out)
	}
	return s
}

func (s *apache) java(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "java", append([]string{"-Xmx384m", "-XX:TieredStopAtLevel=1", "-cp", filepath.Join(s.jars, "*")}, args...)...)
}

func (s *apache) cluster() kafka.Cluster { return kafka.Cluster{Brokers: []string{s.address}} }

func (s *apache) start() {
	s.command = s.java(context.Background(), "kafka.Kafka", s.config)
	s.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := s.command.Start(); err != nil {
		s.t.Fatal(err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(s.address))
	if err != nil {
		s.t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	for client.Ping(ctx) != nil {
		if ctx.Err() != nil {
			s.t.Fatal("Apache Kafka does not answer")
		}
	}
}

func (s *apache) kill() {
	_ = s.command.Process.Kill()
	_ = s.command.Wait()
}
