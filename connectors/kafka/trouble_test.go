package kafka_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

func says(t testing.TB, err error, words ...string) {
	t.Helper()
	if err == nil || !slices.ContainsFunc(words, func(w string) bool { return strings.Contains(err.Error(), w) }) {
		t.Errorf("%v; it should say one of %q", err, words)
	}
}

func textsOf(c kafka.Cluster, topic string, to kafka.Position) connectors.Source[string] {
	return kafka.Source(kafka.SourceConfig[string]{Cluster: c, Topics: []string{topic}, Format: format.Text(), To: to, Discovery: 10 * time.Millisecond})
}

// send writes one message, and waits for it.
func send(c kafka.Cluster, topic, value string) error {
	w, err := kafka.Sink(kafka.SinkConfig[string]{Cluster: c, Topic: topic, Format: format.Text()}).Writer(connectors.WriterContext{}, nil)
	if err != nil {
		return err
	}
	defer w.Close()
	if err = w.Write(&value, flow.MinTime); err == nil {
		_, err = w.Prepare(1, true)
	}
	return err
}

// readUntilError reads the first split that finder finds with src, and calls each for its records.
func readUntilError[T any](t *testing.T, finder connectors.Source[string], src connectors.Source[T], each func()) error {
	e, _ := finder.Enumerator()
	splits, _, err := e.Discover(t.Context())
	if e.Close(); err != nil {
		t.Fatal(err)
	}
	r, _ := src.Reader(connectors.ReaderContext{Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler), Wake: func() {},
		Reject: func(r connectors.Reject) error { t.Error("rejected:", r); return errors.New("rejected") }})
	defer r.Close()
	open, err := r.Open(splits[0])
	wait.Until(t, "the source fails", func() bool {
		if err == nil {
			_, _, err = open.Poll(1, func(*T, flow.Time) { each() })
		}
		return err != nil
	})
	return err
}

// closable is a broker's port that can turn all clients away, and stays ours meanwhile.
type closable struct {
	net.Listener
	refuse atomic.Int64 // so many connections
	conns  sync.Map
	as     net.Addr // what the broker tells clients to connect to
}

func (l *closable) Addr() net.Addr { return l.as }

func (l *closable) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if l.conns.Store(c, nil); l.refuse.Add(-1) < 0 {
			return c, nil
		}
		c.Close()
	}
}

func (l *closable) goAway() {
	l.refuse.Store(math.MaxInt64)
	for c := range l.conns.Range {
		c.(net.Conn).Close()
	}
}

// linked starts an embedded broker that is reached through a link.
func linked(t *testing.T) (kafka.Cluster, *closable, *connectortest.Link) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	link := connectortest.NewLink(t, ln.Addr().String())
	port := &closable{Listener: ln, as: link.Addr()}
	b, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(1),
		kfake.ListenFn(func(string, string) (net.Listener, error) { return port, nil }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return kafka.Cluster{Brokers: []string{link.Addr().String()}}, port, link
}

// waitsMuch marks a test that spends its time in the pauses of the client.
func waitsMuch(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for retries: make test-all runs it")
	}
	t.Parallel()
}

func TestBrokerAway(t *testing.T) {
	waitsMuch(t)
	cluster, port, _ := linked(t)
	write(t, cluster, "in", "a")
	port.refuse.Store(5)
	if got := readCommitted(t, cluster, "in"); len(got) != 1 {
		t.Errorf("from a broker that comes late: %q", got)
	}
	hasty := cluster
	hasty.GiveUp = 300 * time.Millisecond
	says(t, readUntilError(t, textsOf(cluster, "in", kafka.Position{}), textsOf(hasty, "in", kafka.Position{}), port.goAway), "no broker has answered for 300ms: ", "closed the connection")
	_, err := connectortest.Splits(textsOf(hasty, "in", kafka.Latest()))
	says(t, err, "no broker has answered for 300ms: ", "closed the connection")
	says(t, send(hasty, "in", "b"), "accepted no message for 300ms: ", "was not accepted")
}

func TestSourceOutages(t *testing.T) {
	waitsMuch(t)
	cluster, _, link := linked(t)
	write(t, cluster, "in", "a", "b", "c")
	connectortest.VerifySourceOutages(t, link, textsOf(cluster, "in", kafka.Latest()), []string{"a", "b", "c"})
}

func testSinkOutages(t *testing.T) {
	waitsMuch(t)
	cluster, _, link := linked(t)
	runs := 0
	connectortest.VerifySinkOutages(t, link, connectortest.SinkCase[string]{Records: strings.Fields("a b c d e"), New: func(t testing.TB) (connectors.Sink[string], func() []string) {
		runs++
		topic := fmt.Sprint("out", runs)
		return kafka.Sink(kafka.SinkConfig[string]{Cluster: cluster, Topic: topic, Format: format.Text(), ExactlyOnce: true, TransactionalID: topic}),
			func() []string { return committed(t, cluster, topic) }
	}})
}

func testTopicTrouble(t *testing.T) {
	waitsMuch(t)
	each(t, 2, func(t *testing.T, s server) {
		cluster := s.cluster()
		write(t, cluster, "in", "a")
		_, err := connectortest.Splits(textsOf(cluster, "none", kafka.Latest()))
		says(t, err, "there is no topic none")

		err = send(cluster, "in", strings.Repeat("x", 2<<20))
		if says(t, err, "a value of 2097152 bytes was not accepted: MESSAGE_TOO_LARGE"); !connectors.IsPermanent(err) {
			t.Error("a message that is too large would be tried again")
		}
		if real, ok := s.(*apache); ok {
			testToken(t, real)
		}

		e, _ := textsOf(cluster, "in", kafka.Position{}).Enumerator()
		defer e.Close()
		if splits, _, err := e.Discover(t.Context()); len(splits) != 2 {
			t.Fatal(splits, err)
		}
		notices := func(words string) {
			var err error
			wait.For(t, "discovery reports "+words, func() error {
				_, _, err = e.Discover(t.Context())
				if err == nil || !strings.Contains(err.Error(), words) {
					return fmt.Errorf("it reports %w", err)
				}
				return nil
			})
			says(t, err, words)
		}
		if _, err := admin(t, cluster).DeleteTopic(t.Context(), "in"); err != nil {
			t.Fatal(err)
		}
		notices("topic in was deleted")
		if err := create(t.Context(), cluster, "in", 1); err != nil {
			t.Fatal(err)
		}
		notices("has 1 partitions, and had 2")
	})
}

// testToken logs in with the unsigned tokens that a broker takes unless it is given an issuer.
func testToken(t *testing.T, s *apache) {
	with := func(expires time.Time) connectors.Source[string] {
		part := func(s string) string { return base64.RawURLEncoding.EncodeToString([]byte(s)) + "." }
		token := part(`{"alg":"none"}`) + part(fmt.Sprintf(`{"sub":"ann","iat":1,"exp":%d}`, expires.Unix()))
		login := &kafka.SASL{Mechanism: "OAUTHBEARER", Token: func(context.Context) (string, error) { return token, nil }}
		return textsOf(kafka.Cluster{Brokers: []string{s.withTokens}, SASL: login}, "in", kafka.Latest())
	}
	if splits, err := connectortest.Splits(with(time.Now().Add(time.Hour))); len(splits) != 2 {
		t.Error(splits, err)
	}
	_, err := connectortest.Splits(with(time.Unix(2, 0)))
	says(t, err, "oauth", "invalid_token")
	testTokenProperties(t, s)
	wrong := kafka.Cluster{Brokers: []string{s.withTokens}, SASL: &kafka.SASL{Mechanism: "PLAIN", User: "ann", Password: "x"}, GiveUp: time.Hour}
	says(t, send(wrong, "in", "a"), "UNSUPPORTED_SASL_MECHANISM")
}

// testTokenProperties gets tokens in the three ways of Kafka's own clients. The identity provider is a fake.
func testTokenProperties(t *testing.T, s *apache) {
	logIn := func(endpoint, jaas string) (kafka.Cluster, error) {
		c, err := kafka.ClusterOf(map[string]string{
			"bootstrap.servers": s.withTokens, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
			"sasl.oauthbearer.token.endpoint.url": endpoint, "sasl.jaas.config": "a.OAuthBearerLoginModule required " + jaas + ";",
		})
		if err == nil {
			_, err = connectortest.Splits(textsOf(c, "in", kafka.Latest()))
		}
		return c, err
	}
	c, err := logIn("", `unsecuredLoginStringClaim_sub="ann"`)
	if err != nil {
		t.Fatal(err)
	}
	token, _ := c.SASL.Token(t.Context())
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := logIn("file://"+file, ""); err != nil {
		t.Error(err)
	}
	var issued atomic.Int32
	fakeProvider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); id+secret+r.FormValue("scope") != "annrightread" {
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
			return
		}
		issued.Add(1)
		fmt.Fprintf(w, `{"access_token":%q,"expires_in":3600}`, token)
	}))
	defer fakeProvider.Close()
	if _, err := logIn(fakeProvider.URL, `clientId="ann" clientSecret="right" scope="read" extension_pool="p"`); err != nil || issued.Load() != 1 {
		t.Errorf("%d tokens: %v", issued.Load(), err)
	}
	_, err = logIn(fakeProvider.URL, `clientId="ann" clientSecret="wrong"`)
	says(t, err, "gives client ann no token", "invalid_client")
}

// Messages wait for a registry that is away. They are no rejects.
func TestRegistryAway(t *testing.T) {
	cluster := broker(t, embedded.Config{Partitions: 1})
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer registry.Close()
	write(t, cluster, "in", "\x00\x00\x00\x00\x01\x00\x00")
	hasty := cluster
	hasty.GiveUp = 100 * time.Millisecond
	src := kafka.Source(kafka.SourceConfig[sale]{Cluster: hasty, Topics: []string{"in"}, Format: avro.Registered[sale](avro.Registry{URL: []string{registry.URL}}, "")})
	err := readUntilError(t, textsOf(cluster, "in", kafka.Latest()), src, func() { t.Error("a record without its schema") })
	if says(t, err, "registry"); connectors.IsPermanent(err) {
		t.Error("the job would not be tried again")
	}
}

// At least once, too, it is the checkpoint that waits for the brokers, and not the subtask. The next checkpoint waits for the same messages.
func TestPrepareDoesNotWait(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	cluster := kafka.Cluster{Brokers: []string{silent.Addr().String()}, GiveUp: time.Millisecond}
	w, err := kafka.Sink(kafka.SinkConfig[string]{Cluster: cluster, Topic: "out", Format: format.Text()}).Writer(connectors.WriterContext{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	defer silent.Close()
	var wait func() error
	for id := range flow.CheckpointID(3) {
		if id == 1 {
			w.Write(new("a"), flow.MinTime)
		}
		if _, err := w.Prepare(id, false); err != nil {
			t.Fatal(err)
		}
		wait = w.(connectors.Settler).Settle()
	}
	says(t, wait(), "have accepted no message")
	_, err = w.Prepare(3, false)
	says(t, err, "have accepted no message")
}
