package kafka

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// tuning is what the settings of Kafka's own clients ask of ours.
type tuning struct {
	all, reading, writing []kgo.Opt
	giveUp                time.Duration
	dialTimeout           time.Duration // 0 if it was not given
	maxRequest            int32         // max.request.size, in bytes; 0 if it was not given
	// codec is not among the options above, because each client that takes the option writes to it. nil is the default
	// of franz-go.
	codec *kgo.CompressionCodec
	// ignored are settings without an equal.
	ignored []string
}

// The limits of franz-go. Kafka's own clients take values beyond them, which become the nearest possible one.
const (
	minIdle, maxIdle = 100 * time.Millisecond, 15 * time.Minute
	maxMetadataAge   = time.Hour
	minFetchWait     = 10 * time.Millisecond
	maxLinger        = time.Minute
	// defaultDialTimeout is the client's own.
	defaultDialTimeout = 10 * time.Second
	// maxWireDuration is the longest duration on the wire.
	maxWireDuration = math.MaxInt32 * time.Millisecond
	// minBatch, defaultFrame and maxFrame are in bytes. A frame is one request or answer.
	minBatch, defaultFrame, maxFrame = 512, 100 << 20, 1 << 30
	// maxPayload, in bytes, leaves room in a frame for headers.
	maxPayload = maxFrame - 1<<20
)

// tunings are the settings that have an equal here, apart from those that say how brokers are reached.
var tunings = map[string]func(t *tuning, value string) error{
	"client.rack":                        text(func(t *tuning, v string) { t.reading = append(t.reading, kgo.Rack(v)) }),
	"metadata.max.age.ms":                millis(metadataAge),
	"connections.max.idle.ms":            idleTime,
	"socket.connection.setup.timeout.ms": millis(dialTimeout),
	"fetch.max.wait.ms": millis(func(t *tuning, d time.Duration) {
		t.reading = append(t.reading, kgo.FetchMaxWait(max(d, minFetchWait)))
	}),
	"fetch.min.bytes":           size(func(t *tuning, n int32) { t.reading = append(t.reading, kgo.FetchMinBytes(n)) }),
	"fetch.max.bytes":           size(func(t *tuning, n int32) { t.fetchUpTo(n, kgo.FetchMaxBytes(n)) }),
	"max.partition.fetch.bytes": size(func(t *tuning, n int32) { t.fetchUpTo(n, kgo.FetchMaxPartitionBytes(n)) }),
	"max.request.size":          size(requestSize),
	"linger.ms":                 millis(func(t *tuning, d time.Duration) { t.writing = append(t.writing, kgo.ProducerLinger(min(d, maxLinger))) }),
	"default.api.timeout.ms":    millis(patience),
	"delivery.timeout.ms":       millis(patience),
	"acks":                      acks,
	"compression.type":          compression,
}

func dialTimeout(t *tuning, d time.Duration) {
	t.all, t.dialTimeout = append(t.all, kgo.DialTimeout(d)), d
}

func metadataAge(t *tuning, d time.Duration) {
	t.all = append(t.all, kgo.MetadataMinAge(knownFor), kgo.MetadataMaxAge(min(max(d, knownFor), maxMetadataAge)))
}

// idleTime takes a negative value for "never".
func idleTime(t *tuning, v string) error {
	set := func(t *tuning, d time.Duration) {
		t.all = append(t.all, kgo.ConnIdleTimeout(min(max(d, minIdle), maxIdle)))
	}
	if n, err := strconv.ParseInt(v, 10, 64); err == nil && n < 0 { // millis reports a value that is not a number
		set(t, maxIdle)
		return nil
	}
	return millis(set)(t, v)
}

// fetchUpTo adds an option that lets answers have n bytes of messages. Brokers may exceed that by a batch.
func (t *tuning) fetchUpTo(n int32, o kgo.Opt) {
	if t.reading = append(t.reading, o); n > defaultFrame/2 {
		t.reading = append(t.reading, kgo.BrokerMaxReadBytes(maxFrame))
	}
}

func requestSize(t *tuning, n int32) {
	t.maxRequest = max(n, minBatch)
	t.writing = append(t.writing, kgo.BrokerMaxWriteBytes(max(n+(maxFrame-maxPayload), defaultFrame)))
}

// elsewhere are settings that others look at, or that say what is so anyway: records become values by formats, and offsets are committed with
// checkpoints.
var elsewhere = []string{
	"bootstrap.servers", "client.id", "security.protocol", "sasl.mechanism", "sasl.jaas.config", "ssl.truststore.location", "ssl.truststore.type",
	"ssl.truststore.certificates", "ssl.keystore.location", "ssl.keystore.type", "ssl.keystore.certificate.chain", "ssl.keystore.key",
	"ssl.truststore.password", "ssl.keystore.password", "ssl.key.password", "ssl.endpoint.identification.algorithm", tokenEndpoint,
	"sasl.oauthbearer.client.credentials.client.id", "sasl.oauthbearer.client.credentials.client.secret", "sasl.oauthbearer.scope",
	"sasl.kerberos.service.name",
	"group.id", "auto.offset.reset", "isolation.level", "transaction.timeout.ms", "partition.discovery.interval.ms", "allow.auto.create.topics",
	"commit.offsets.on.checkpoint", "auto.commit.interval.ms",
	"enable.auto.commit", "enable.idempotence", "key.deserializer", "value.deserializer", "key.serializer", "value.serializer",
}

// tuningOf reads the settings. An error names the one that is wrong.
func tuningOf(properties map[string]string) (t tuning, err error) {
	if _, given := properties["compression.type"]; !given { // as in Kafka's Java producer; franz-go would use Snappy
		t.codec = new(kgo.NoCompression())
	}
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		set := tunings[name]
		if set == nil {
			if !slices.Contains(elsewhere, name) && !isUsedIAMHandler(properties, name) {
				t.ignored = append(t.ignored, name)
			}
			continue
		}
		if err := set(&t, strings.TrimSpace(properties[name])); err != nil {
			return t, fmt.Errorf("%s %q: %w", name, properties[name], err)
		}
	}
	return t, nil
}

// IgnoredProperties returns the sorted names of the Java client's properties that have no effect in ClusterOf or in SQL.
func IgnoredProperties(properties map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(properties)), func(name string) bool {
		switch {
		case strings.HasSuffix(name, "serializer"):
			return strings.Contains(properties[name], ".ByteArray") // formats work on bytes
		case name == "enable.idempotence":
			return strings.EqualFold(properties[name], "true")
		}
		return tunings[name] != nil || slices.Contains(elsewhere, name) || isUsedIAMHandler(properties, name)
	})
}

// tell names what is ignored, once for all subtasks.
func (t *tuning) tell(log *slog.Logger, subtask int) {
	if len(t.ignored) > 0 && subtask == 0 {
		log.Warn("these properties of Kafka's Java clients have no equivalent here "+
			"and are ignored", "settings", strings.Join(t.ignored, ", "))
	}
}

func text(set func(t *tuning, v string)) func(*tuning, string) error {
	return func(t *tuning, v string) error {
		set(t, v)
		return nil
	}
}

func millis(set func(t *tuning, d time.Duration)) func(*tuning, string) error {
	return func(t *tuning, v string) error {
		n, err := strconv.ParseInt(v, 10, 64)
		if err != nil || n < 0 {
			return errors.New("expected a number of milliseconds, 0 or more")
		}
		set(t, time.Duration(min(n, maxWireDuration.Milliseconds()))*time.Millisecond)
		return nil
	}
}

func size(set func(t *tuning, n int32)) func(*tuning, string) error {
	return func(t *tuning, v string) error {
		n, err := strconv.ParseInt(v, 10, 32)
		if err != nil || n < 0 {
			return fmt.Errorf("expected a number of bytes from 0 to %d", math.MaxInt32)
		}
		set(t, int32(min(max(n, 1), maxPayload)))
		return nil
	}
}

func patience(t *tuning, d time.Duration) { t.giveUp = max(t.giveUp, d) }

func acks(t *tuning, v string) error {
	switch v {
	case "all", "-1":
	case "1":
		t.writing = append(t.writing, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	case "0":
		t.writing = append(t.writing, kgo.RequiredAcks(kgo.NoAck()), kgo.DisableIdempotentWrite())
	default:
		return fmt.Errorf("expected all, 1 or 0")
	}
	return nil
}

func compression(t *tuning, v string) error {
	codecs := map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}
	codec, ok := codecs[v]
	if !ok {
		return fmt.Errorf("expected one of %s", strings.Join(slices.Sorted(maps.Keys(codecs)), ", "))
	}
	t.codec = &codec
	return nil
}
