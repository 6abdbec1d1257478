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
	"github.com/weirstream/weir/connectors/internal/readback"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	_ "github.com/weirstream/weir/connectors/kafka/table" // the options of clients
	"github.com/weirstream/weir/connectors/pipeline/internal/reconcile"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/javaregexp"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/stream"
)

// kafkaSink writes a message for each change, from one subtask, so that a partition has them in the order of their tables' changes.
type kafkaSink struct {
	replica.LogSink[kafka.Message]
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
	source                         string             // see readback.SourceHeader
	entries                        *reconcile.Entries // nil outside of an operator
}

type topicRule struct {
	table *javaregexp.Regexp
	topic string
}

var kafkaSpec = connectorSpec{
	name: "kafka", title: "Kafka", kind: target.Log, read: (*definition).readKafka,
	description: "Writes [a message for each change](../connectors/pipeline-kafka.md).",
	options: slices.Concat([]connector.Option{
		{Key: "properties.bootstrap.servers", Required: true, Description: "List of the brokers."},
		{Key: "properties.*", Description: "Properties of the client, as for [Kafka tables](options.md#kafka), also for TLS and SASL."},
		choice("sink.delivery-guarantee", "`exactly-once` writes in transactions.", "at-least-once", "exactly-once", "none"),
		{Key: "sink.transactional-id-prefix", Description: "Begins the IDs of the transactions."},
		{Key: "topic", Description: "One topic for all tables. By default each target has the topic of its name."},
		{Key: "sink.tableId-to-topic.mapping", Description: "Topics by patterns of tables, as in `public.a:one;public.b\\.*:two`."},
		choice("partition.strategy", "Which partition gets a message.", "all-to-zero", "hash-by-key"),
		flagOption("sink.add-tableId-to-header-enabled", false, "Adds headers with the table's name."),
		{Key: "sink.custom-header", Description: "Further headers, as a list of `name:value`."},
		flagOption("sink.include-metadata.enabled", false, "Adds the position, time and transaction of each change, and marks snapshots."),
		choice("key.format", "Format of the keys, which have `TableId` and the table's key.", "json", "csv"),
		choice("value.format", "Format of the values.", "debezium-json", "canal-json"),
		conditional(flagOption("debezium-json.include-schema.enabled", false, "Adds the schema of Kafka Connect.")),
	}, jsonOptions("debezium-json."), jsonOptions("canal-json."), jsonOptions("json.")),
}

// jsonOptions declares the options that readJSONOptions reads.
func jsonOptions(prefix string) []connector.Option {
	return append([]connector.Option{
		conditional(choice(prefix+"timestamp-format.standard", "How timestamps are written.", "SQL", "ISO-8601")),
		conditional(choice(prefix+"map-null-key.mode", "What becomes of an entry of a map whose key is NULL.", "FAIL", "DROP", "LITERAL")),
		{Key: prefix + "map-null-key.literal", Default: "null", Conditional: true, Description: "The key that `LITERAL` writes."},
		conditional(flagOption(prefix+"encode.ignore-null-fields", false, "Omits the fields that are NULL.")),
		conditional(flagOption(prefix+"encode.decimal-as-plain-number", false, "Writes decimals without an exponent.")),
	}, connector.IgnoredBecause("it is for reading", prefix+"ignore-parse-errors", prefix+"fail-on-missing-field")...)
}

func (d *definition) readKafka(k *keys) {
	s := &kafkaSink{
		source: d.sourceMark(),
		topic:  k.String("topic"), tableHeaders: k.Bool("sink.add-tableId-to-header-enabled"),
		canal:       k.String("value.format") == "canal-json",
		hashesKeys:  k.String("partition.strategy") == "hash-by-key",
		exactlyOnce: k.String("sink.delivery-guarantee") == "exactly-once",
	}
	d.sink, d.capture.Log = s, true
	if k.Bool("sink.include-metadata.enabled") {
		s.connector, d.capture.Origins = d.connectorName(), true
	}
	s.readFormats(k)
	s.options = d.options
	for _, header := range connector.Split(k.String("sink.custom-header"), ",") {
		key, value, ok := strings.Cut(header, ":")
		s.headers = append(s.headers, kafka.Header{Key: strings.TrimSpace(key), Value: []byte(strings.TrimSpace(value))})
		if !ok {
			k.failf("sink.custom-header", "'sink.custom-header' takes a list of name:value")
		}
	}
	const mapping = "sink.tableId-to-topic.mapping"
	for _, entry := range connector.Split(k.String(mapping), ";") {
		pattern, topic, _ := strings.Cut(entry, ":")
		table, err := javaregexp.CompileWhole(selectorExpression(pattern))
		s.topics = append(s.topics, topicRule{table, strings.TrimSpace(topic)})
		if err != nil || strings.TrimSpace(topic) == "" {
			k.failf(mapping, "'%s': %s must be a pattern of tables, a colon, and a topic", mapping, entry)
		}
	}
	s.connect(k)
}

func (s *kafkaSink) readFormats(k *keys) {
	format := formats.Debezium.Name
	if s.canal {
		format = formats.Canal.Name
		k.ignoreAll("debezium-json.", "value.format is canal-json")
	} else {
		s.withSchema = k.Bool("debezium-json.include-schema.enabled")
	}
	s.values = readJSONOptions(k, format+".")
	if k.String("key.format") == "csv" {
		k.ignoreAll("csv.", "as in Flink CDC, keys have the defaults of the format")
		s.keys = formats.CSV(formats.CSVDefaults())
	} else {
		s.keys = formats.JSON(readJSONOptions(k, "json."))
	}
}

func readJSONOptions(k *keys, prefix string) formats.JSONOptions {
	return formats.JSONOptions{
		ISO8601:          k.String(prefix+"timestamp-format.standard") != "SQL",
		MapNullKey:       k.String(prefix + "map-null-key.mode"),
		MapNullLiteral:   k.String(prefix + "map-null-key.literal"),
		IgnoreNullFields: k.Bool(prefix + "encode.ignore-null-fields"), PlainDecimals: k.Bool(prefix + "encode.decimal-as-plain-number"),
	}
}

// connect reads the properties of the client.
func (s *kafkaSink) connect(k *keys) {
	const prefix, timeoutKey = "properties.", "transaction.timeout.ms"
	properties := k.WithPrefix(prefix)
	config := kafka.SinkConfig[kafka.Message]{
		ExactlyOnce: s.exactlyOnce, TransactionalID: k.String("sink.transactional-id-prefix"),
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
			k.Ignore(key, reason)
		}
	}})
	k.report(err, func(option string) string { return option })
	return err == nil
}

func (s *kafkaSink) add(in stream.Stream[replica.Batch], o replica.Options) {
	in.To(s, replica.Single, stream.UID(o.UID+"kafka"), stream.Name(o.Name))
}

func (s *kafkaSink) copiesRenamed(t *replica.Table, before []replica.Name) bool {
	return !slices.EqualFunc(before, t.Targets, s.sameTopic)
}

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

// WithState is called by the sink's operator before Writer.
func (s *kafkaSink) WithState(store *keyed.Store) (_ connectors.Sink[replica.Batch], err error) {
	own := *s
	own.entries, err = reconcile.OpenEntries(store)
	return &own, err
}

func (s *kafkaSink) Writer(ctx connectors.WriterContext, states [][]byte) (_ connectors.Writer[replica.Batch], err error) {
	w := &messageWriter{sink: s, clock: ctx.Clock, tables: map[uint64]*messageTable{}}
	w.topics.access, w.topics.troubled = map[string]*readback.Access{}, map[string]int64{}
	w.repairs, states, err = reconcile.Open(reconcile.Config{
		Entries: s.entries, Cluster: &s.cluster, Log: cmp.Or(ctx.Log, slog.Default()), Policy: s.options.Policy,
		Source: s.source, Corrector: w.corrector, Failed: w.stopAtRefusal, Drain: func() error { return w.Writer.(kafka.Drainer).Drain() },
	}, states)
	if err != nil {
		return nil, err
	}
	w.schemas, states, err = replica.OpenLog(ctx, s.options, states)
	if err != nil {
		return nil, err
	}
	w.schemas.Noun, w.schemas.Corrects = "topic", s.entries != nil && !s.options.Bounded
	if s.exactlyOnce {
		w.schemas.KeylessAdvice = "give it primary-keys, or set sink.delivery-guarantee to at-least-once"
	}
	w.Writer, err = s.Sink.Writer(s.Inner(ctx), states)
	if err != nil {
		return nil, err
	}
	return w, nil
}
