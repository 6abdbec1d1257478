package kafka_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// tuned is a cluster with the settings of Kafka's own clients, given as NAME=VALUE.
func tuned(t *testing.T, c kafka.Cluster, settings ...string) kafka.Cluster {
	t.Helper()
	properties := map[string]string{"bootstrap.servers": strings.Join(c.Brokers, ",")}
	for _, s := range settings {
		name, value, _ := strings.Cut(s, "=")
		properties[name] = value
	}
	c, err := kafka.ClusterOf(properties)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// noise returns n strings that do not compress.
func noise(n, size int) (all []string) {
	random := rand.New(rand.NewPCG(1, 2))
	for range n {
		b := make([]byte, size)
		for i := range b {
			b[i] = byte('!' + random.IntN(90))
		}
		all = append(all, string(b))
	}
	return all
}

func createWithLimit(t *testing.T, c kafka.Cluster, topic, limit string) {
	t.Helper()
	if _, err := admin(t, c).CreateTopic(t.Context(), 1, 1, map[string]*string{"max.message.bytes": &limit}, topic); err != nil {
		t.Fatal(err)
	}
}

// The long linger gives batches time to grow, as load does.
func TestBatchesFitTheirTopic(t *testing.T) {
	t.Parallel()
	each(t, 1, func(t *testing.T, s server) {
		const tenMB = "max.request.size=10485760"
		for i, c := range []struct {
			name, limit, setting string
			values               []string
			exactlyOnce          bool
		}{
			{name: "small messages with a large max.request.size", setting: tenMB, values: noise(12000, 208)},
			{name: "small messages to a topic with a low limit", limit: "65536", values: noise(2000, 208)},
			{name: "the same in a transaction", limit: "65536", values: noise(2000, 208), exactlyOnce: true},
			{name: "a topic with the default of old brokers", limit: "1000012", values: noise(6000, 208)},
			{name: "a message just below the default limit", values: noise(1, 1_048_400)},
			{name: "large among small", limit: "3000000", setting: tenMB, values: slices.Concat(noise(9, 9), noise(2, 2_000_000), noise(9, 10))},
			{name: "a message that fits once it is compressed", limit: "65536", setting: "compression.type=snappy",
				values: []string{"a", strings.Repeat("x", 500_000), "b"}},
		} {
			topic := fmt.Sprint("out", i)
			if c.limit != "" {
				createWithLimit(t, s.cluster(), topic, c.limit)
			}
			job := stream.NewJob("write")
			stream.From(job, memory.Source(c.values, nil), stream.NoWatermarks[string]()).To(kafka.Sink(kafka.SinkConfig[string]{
				Cluster: tuned(t, s.cluster(), "linger.ms=300", c.setting), Topic: topic, Format: format.Text(), ExactlyOnce: c.exactlyOnce,
			}))
			if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 1}); err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
			var got []string
			wait.Until(t, c.name, func() bool { // the marker of a commit is written a moment later
				got = readCommitted(t, s.cluster(), topic)
				return len(got) > 0
			})
			if !slices.Equal(got, c.values) {
				t.Errorf("%s: %d messages arrived of %d, or in another order", c.name, len(got), len(c.values))
			}
		}
		createWithLimit(t, s.cluster(), "narrow", "65536")
		for advice, size := range map[string]int{"raise the topic's max.message.bytes": 100_000, "raise max.request.size": 2_000_000} {
			err := send(s.cluster(), "narrow", noise(1, size)[0])
			if says(t, err, advice); !connectors.IsPermanent(err) {
				t.Errorf("a message of %d bytes would be tried again", size)
			}
		}
	})
}

// flood writes small messages that fill batches. between is called after the first.
func flood(t *testing.T, c kafka.Cluster, topic string, between func()) error {
	t.Helper()
	w, err := kafka.Sink(kafka.SinkConfig[string]{Cluster: c, Topic: topic, Format: format.Text()}).Writer(connectors.WriterContext{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for i, v := range noise(1000, 208) {
		if err := w.Write(&v, flow.MinTime); err != nil {
			return err
		}
		if i == 0 {
			between()
		}
	}
	_, err = w.Prepare(1, true)
	return err
}

func TestTopicLimitIsLoweredOrWithheld(t *testing.T) {
	fake, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	plain := kafka.Cluster{Brokers: fake.ListenAddrs()}
	cluster := tuned(t, plain, "linger.ms=60000")
	createWithLimit(t, cluster, "out", "1048588")
	err = flood(t, cluster, "out", func() {
		lower := []kadm.AlterConfig{{Name: "max.message.bytes", Value: new("10000")}}
		if _, err := admin(t, cluster).AlterTopicConfigs(t.Context(), lower, "out"); err != nil {
			t.Fatal(err)
		}
	})
	if says(t, err, "the next attempt reads it again"); connectors.IsPermanent(err) {
		t.Error("the job would not be restarted")
	}
	if err := flood(t, cluster, "out", func() {}); err != nil {
		t.Errorf("the next attempt: %v", err)
	}

	fake.ControlKey(kmsg.DescribeConfigs.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.DescribeConfigsResponse)
		resp.Resources = []kmsg.DescribeConfigsResponseResource{
			{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "out", ErrorCode: kerr.TopicAuthorizationFailed.Code},
		}
		return resp, nil, true
	})
	err = flood(t, cluster, "out", func() {})
	if says(t, err, "allow DESCRIBE_CONFIGS on it, or set max.request.size"); !connectors.IsPermanent(err) {
		t.Error("the job would be restarted for ever")
	}
	if err := flood(t, tuned(t, plain, "linger.ms=60000", "max.request.size=10000"), "out", func() {}); err != nil {
		t.Errorf("after following the advice: %v", err)
	}
}

// Each setting is at an end of what Kafka's own clients allow.
func TestExtremeClientSettings(t *testing.T) {
	const maxInt, maxLong = "2147483647", "9223372036854775807"
	cluster := broker(t, embedded.Config{Partitions: 1})
	settings := map[string][]string{
		"connections.max.idle.ms": {"-1", "0", "3600000", maxLong}, "metadata.max.age.ms": {"0", "2000", maxLong},
		"fetch.max.bytes": {"0", "209715200", maxInt}, "max.partition.fetch.bytes": {"0", maxInt}, "fetch.min.bytes": {"0"},
		"fetch.max.wait.ms": {"0", maxInt}, "max.request.size": {"100", "209715200", maxInt}, "linger.ms": {"0", maxLong},
		"socket.connection.setup.timeout.ms": {maxLong}, "delivery.timeout.ms": {maxInt},
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		for i, value := range settings[name] {
			c, topic := tuned(t, cluster, name+"="+value), fmt.Sprint(name, i)
			if err := send(c, topic, "a"); err != nil {
				t.Fatalf("%s = %s: %v", name, value, err)
			}
			config := kafka.SourceConfig[string]{Cluster: c, Topics: []string{topic}, Format: format.Text()}
			if got, _, err := resume(t, config, firstSplit(t, config), "a"); got != "a" || err != nil {
				t.Errorf("%s = %s: %q, %v", name, value, got, err)
			}
		}
	}
}

// The program creates topics, and makes the calls with which Flink's source finds its partitions and offsets.
func TestJavaAdminClient(t *testing.T) {
	jars := os.Getenv("WEIR_TEST_KAFKA_JARS")
	if jars == "" {
		t.Skip("make test-all runs this with Apache Kafka's client, whose jars WEIR_TEST_KAFKA_JARS names")
	}
	cluster := broker(t, embedded.Config{Partitions: 1})
	sendAll(t, cluster, "in", "a b")
	out, err := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-cp", filepath.Join(jars, "*"),
		filepath.Join("testdata", "Describe.java"), cluster.Brokers[0], "in").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "in-0 ends at 2, committed null") {
		t.Errorf("%v\n%s", err, out)
	}
}
