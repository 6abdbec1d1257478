package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/weirstream/weir/connectors"
	_ "github.com/weirstream/weir/connectors/format/table" // for checkProperties
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	_ "github.com/weirstream/weir/connectors/kafka/table" // the options of clients
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/javaregexp"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/stream"
)

// kafkaSink writes a message for each change, from one subtask, so that a partition has them in the order of their tables' changes.
type kafkaSink struct {
	connectors.Sink[kafka.Message]
	cluster                        kafka.Cluster
	options                        replica.Options
	topic                          string // of all messages; "" for one for each table
	topics                         []topicRule
	headers                        []kafka.Header
	tableHeaders                   bool
	canal, hashesKeys, exactlyOnce bool
	withSchema                     bool   // values have the schema of Kafka Connect
	connector                      string // the name of the source, if values have the origin of their change
	values                         formats.JSONOptions
	keys                           *formats.Format
}

type topicRule struct {
	table *javaregexp.Regexp
	topic string
}

func (d *definition) readKafka(k *keys) {
	s := &kafkaSink{
		topic: k.text("topic", ""), tableHeaders: k.flag("sink.add-tableId-to-header-enabled"),
		canal:       k.choice("value.format", "", "debezium-json", "canal-json") == "canal-json",
		hashesKeys:  k.choice("partition.strategy", "", "all-to-zero", "hash-by-key") == "hash-by-key",
		exactlyOnce: k.choice("sink.delivery-guarantee", "", "at-least-once", "exactly-once", "none") == "exactly-once",
	}
	d.sink, d.capture.Log = s, true
	if k.flag("sink.include-metadata.enabled") {
		s.connector, d.capture.Origins = d.connectorName(), true
	}
	s.readFormats(k)
	d.readChanges(k)
	s.options = d.options
	for _, header := range connector.Split(k.text("sink.custom-header", ""), ",") {
		key, value, ok := strings.Cut(header, ":")
		s.headers = append(s.headers, kafka.Header{Key: strings.TrimSpace(key), Value: []byte(strings.TrimSpace(value))})
		if !ok {
			k.failf("sink.custom-header", "'sink.custom-header' takes a list of name:value")
		}
	}
	const mapping = "sink.tableId-to-topic.mapping"
	for _, entry := range connector.Split(k.text(mapping, ""), ";") {
		pattern, topic, _ := strings.Cut(entry, ":")
		table, err := javaregexp.CompileWhole(selectorExpression(pattern))
		s.topics = append(s.topics, topicRule{table, strings.TrimSpace(topic)})
		if err != nil || strings.TrimSpace(topic) == "" {
			k.failf(mapping, "'%s': %s must be a pattern of tables, a colon, and a topic", mapping, entry)
		}
	}
	s.connect(k)
	k.finish()
}

func (s *kafkaSink) readFormats(k *keys) {
	format := formats.Debezium.Name
	if s.canal {
		format = formats.Canal.Name
		k.ignore("value.format is canal-json", "debezium-json.*")
	} else {
		s.withSchema = k.flag("debezium-json.include-schema.enabled")
	}
	s.values = readJSONOptions(k, format+".")
	if k.choice("key.format", "", "json", "csv") == "csv" {
		k.ignore("as in Flink CDC, keys have the defaults of the format", "csv.*")
		s.keys = formats.CSV(formats.CSVDefaults())
	} else {
		s.keys = formats.JSON(readJSONOptions(k, "json."))
	}
}

func readJSONOptions(k *keys, prefix string) formats.JSONOptions {
	k.ignore("it is for reading", prefix+"ignore-parse-errors", prefix+"fail-on-missing-field")
	return formats.JSONOptions{
		ISO8601:          k.choice(prefix+"timestamp-format.standard", "", "SQL", "ISO-8601") != "SQL",
		MapNullKey:       k.choice(prefix+"map-null-key.mode", "", "FAIL", "DROP", "LITERAL"),
		MapNullLiteral:   k.text(prefix+"map-null-key.literal", "null"),
		IgnoreNullFields: k.flag(prefix + "encode.ignore-null-fields"), PlainDecimals: k.flag(prefix + "encode.decimal-as-plain-number"),
	}
}

// connect reads the properties of the client.
func (s *kafkaSink) connect(k *keys) {
	const prefix, timeoutKey = "properties.", "transaction.timeout.ms"
	k.required(prefix + "bootstrap.servers")
	properties := k.withPrefix(prefix)
	config := kafka.SinkConfig[kafka.Message]{
		ExactlyOnce: s.exactlyOnce, TransactionalID: k.text("sink.transactional-id-prefix", ""),
		Encode: func(v *kafka.Message, _ flow.Time, m *kafka.Message) error { *m = *v; return nil },
	}
	if properties["bootstrap.servers"] == "" || !s.checkProperties(k, properties) {
		return
	}
	if millis, err := strconv.Atoi(properties[timeoutKey]); err == nil { // checkProperties has refused other values
		config.TransactionTimeout = time.Duration(millis) * time.Millisecond
	}
	var err error
	config.Cluster, err = kafka.ClusterOf(properties)
	s.cluster, s.Sink = config.Cluster, kafka.Sink(config)
	if err = cmp.Or(err, s.Check()); err != nil {
		k.failf("type", "%v", err)
	}
}

// checkProperties refuses or reports the properties as SQL's connector does.
func (s *kafkaSink) checkProperties(k *keys, properties map[string]string) bool {
	statement, err := parser.Stored("CREATE TABLE t (v STRING) WITH ('connector' = 'kafka', 'topic' = 't', 'format' = 'raw')")
	if err != nil {
		panic(err)
	}
	table := statement.(*ast.CreateTable)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		table.Options = append(table.Options, ast.Option{Key: "properties." + name, Value: properties[name]})
	}
	if s.exactlyOnce {
		table.Options = append(table.Options, ast.Option{Key: "sink.delivery-guarantee", Value: "exactly-once"})
	}
	_, err = connector.New([]string{"t"}, table, connector.Env{Ignored: func(keys []string, reason string) {
		for _, key := range keys {
			k.ignoreNow(key, reason)
		}
	}})
	k.report(err, func(option string) string { return option })
	return err == nil
}

func (s *kafkaSink) add(in stream.Stream[replica.Batch], o replica.Options) {
	in.To(s, replica.Single, stream.UID(o.UID+"kafka"), stream.Name(o.Name))
}

func (*kafkaSink) wantsOldRows() bool { return true }

func (s *kafkaSink) topicOf(name replica.Name) (string, error) {
	for _, rule := range s.topics {
		if matches, err := rule.table.Match(name.String()); matches || err != nil {
			return cmp.Or(s.topic, rule.topic), err
		}
	}
	return cmp.Or(s.topic, name.String()), nil
}

func (s *kafkaSink) sameTopic(a, b replica.Name) bool {
	x, errX := s.topicOf(a)
	y, errY := s.topicOf(b)
	return errX == nil && errY == nil && x == y
}

func (s *kafkaSink) describe(ctx context.Context, name replica.Name) (string, error) {
	topic, err := s.topicOf(name)
	if err != nil {
		return "", err
	}
	topics, err := s.cluster.Topics(ctx)
	if !slices.Contains(topics, topic) {
		return "the topic " + topic + ", which the brokers must create", err
	}
	return "the topic " + topic, err
}

// compacts reports whether the topic of a target that several tables share keeps only the last message of each key. It warns if not.
func (s *kafkaSink) compacts(target replica.Name, log *slog.Logger) (bool, error) {
	name, err := s.topicOf(target)
	if err != nil {
		return false, err
	}
	var state string
	switch topic, err := s.cluster.Topic(context.Background(), name); {
	case errors.As(err, new(*kerr.Error)) && !kerr.IsRetriable(err): // a producer need not have the right
		state = fmt.Sprintf("cannot be described (%v)", err)
	case err != nil:
		return false, err
	case topic == nil:
		state = "does not exist yet"
	case strings.Contains(topic.Configs["cleanup.policy"], "compact"):
		return true, nil
	default:
		state = "is not compacted"
	}
	log.Warn(fmt.Sprintf("several tables are merged into %s, and its topic %s, so it gets all their deletes; whoever keeps only the last "+
		"message of each key loses a row that one table inserts before another deletes it", target, state), "topic", name)
	return false, nil
}

// CleanUp implements connectors.Cleaner.
func (s *kafkaSink) CleanUp() connectors.CleanUp {
	inner := connectors.CleanUpOf(s.Sink)
	if inner == nil {
		return nil
	}
	return func(ctx context.Context, w connectors.WriterContext, r connectors.Remains) error {
		r.Checkpoint.States = withoutSchemas(r.Checkpoint.States)
		return inner(ctx, w, r)
	}
}

func (s *kafkaSink) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	inner, err := s.Sink.Committer(ctx)
	if recoverer, ok := inner.(connectors.Recoverer); ok && err == nil {
		return kafkaCommitter{inner, recoverer}, nil
	}
	return inner, err
}

// kafkaCommitter shows Kafka's committer only the states of its own writer.
type kafkaCommitter struct {
	connectors.Committer
	recoverer connectors.Recoverer
}

// Recover implements connectors.Recoverer.
func (c kafkaCommitter) Recover(ctx context.Context, r connectors.Recovery) error {
	r.States = withoutSchemas(r.States)
	return c.recoverer.Recover(ctx, r)
}

func (s *kafkaSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[replica.Batch], error) {
	schemas, states, err := openSchemas(ctx, s.options, states)
	if err != nil {
		return nil, err
	}
	inner, err := s.Sink.Writer(ctx, states)
	if err != nil {
		return nil, err
	}
	w := &messageWriter{sink: s, log: ctx.Log, clock: ctx.Clock, schemas: schemas, tables: map[uint64]*messageTable{}}
	w.Writer = inner
	return w, nil
}
