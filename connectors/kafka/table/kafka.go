package table

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
)

// kafkaTable is a table whose rows are the messages of topics.
type kafkaTable struct {
	cluster     kafka.Cluster
	topics      []string
	pattern     string
	matches     *regexp.Regexp // of pattern
	autoCreate  bool
	payload     *connector.Payload[kafka.Message]
	from, to    kafka.Position
	reset       kafka.Position // where a partition does not have the next message
	uncommitted bool
	timeout     time.Duration // of transactions
	maxDrift    time.Duration
	driftGroup  string
	tracking    tracking
	upserts     bool
	exactlyOnce bool
	prefix      string
	acceptLost  bool
	group       string
	parallelism int
	partitioner string
	keyEncoding string
	onError     connector.OnError
	flushRows   int
	flushAfter  time.Duration
}

func newKafka(t *connector.Table, upserts bool) (_ plan.Connector, err error) {
	o := t.Options
	k := &kafkaTable{upserts: upserts, from: kafka.Committed("", kafka.Earliest())}
	k.topics = o.List("topic", ";")
	k.matches = o.Pattern("topic-pattern")
	if k.matches != nil && o.String("topic-pattern") != "" {
		k.pattern = k.matches.String() // the source takes Go's syntax
	}
	if len(k.topics) == 0 && k.pattern == "" {
		o.Require("topic")
	}
	k.parallelism = int(o.Int("sink.parallelism"))
	k.exactlyOnce = o.String(o.Either("sink.delivery-guarantee", "sink.semantic")) == "exactly-once"
	if prefix, lost := o.String("sink.transactional-id-prefix"), o.Bool("sink.accept-lost"); k.exactlyOnce {
		k.prefix, k.acceptLost = prefix, lost
	}
	k.tracking = trackingOf(o)
	k.partitioner, k.keyEncoding = o.String("sink.partitioner"), o.String("sink.key-encoding")
	if upserts {
		k.flushRows, k.flushAfter = int(o.Int("sink.buffer-flush.max-rows")), o.Duration("sink.buffer-flush.interval")
	}
	k.connection(t)
	k.alignment(t)
	k.payload, err = connector.NewPayload(t, metadata, upserts)
	k.onError = t.OnError()
	return k, errors.Join(err, k.bounds(t))
}

// connection reads properties.*, which are those of Kafka's own clients.
func (k *kafkaTable) connection(t *connector.Table) {
	o := t.Options
	properties := o.WithPrefix("properties.")
	k.group, k.autoCreate = properties["group.id"], o.Bool("properties.allow.auto.create.topics")
	var err error
	if k.cluster, err = kafka.ClusterOf(properties); err != nil {
		o.Failf("'properties.*': %v", err)
	}
	checkProperties(o, "properties.")
	if _, ok := properties["auto.offset.reset"]; ok {
		k.reset = map[string]kafka.Position{"earliest": kafka.Earliest(), "latest": kafka.Latest()}[o.String("properties.auto.offset.reset")]
	}
	if _, ok := properties["isolation.level"]; ok {
		k.uncommitted = o.String("properties.isolation.level") == "read_uncommitted"
	}
	if n := o.Int("properties.transaction.timeout.ms"); k.exactlyOnce {
		k.timeout = time.Duration(n) * time.Millisecond
	}
}

// alignment is how far partitions may be apart, by the times of their messages.
func (k *kafkaTable) alignment(t *connector.Table) {
	o := t.Options
	k.maxDrift = o.Duration("scan.watermark.alignment.max-drift")
	k.driftGroup = o.String("scan.watermark.alignment.group")
	if k.driftGroup != "" && k.maxDrift == 0 {
		o.Require("scan.watermark.alignment.max-drift")
	}
}

// bounds are where reading begins and ends.
func (k *kafkaTable) bounds(t *connector.Table) error {
	o := t.Options
	group := k.group
	position := func(mode, prefix string) (p kafka.Position, err error) {
		switch mode {
		case "earliest-offset":
			return kafka.Earliest(), nil
		case "latest-offset":
			return kafka.Latest(), nil
		case "group-offsets":
			if group == "" {
				return p, errors.New("'group-offsets' needs 'properties.group.id'")
			}
			reset := kafka.Earliest()
			switch strings.ToLower(o.String("properties.auto.offset.reset")) {
			case "latest":
				reset = kafka.Latest()
			case "none":
				reset = kafka.None()
			case "":
				if o.Has(prefix + ".mode") { // whoever asks for a group's offsets must learn that it has none
					reset = kafka.None()
				}
			}
			return kafka.Committed(group, reset), nil
		case "timestamp":
			o.Require(prefix + ".timestamp-millis")
			return kafka.At(time.UnixMilli(o.Int(prefix + ".timestamp-millis"))), nil
		case "specific-offsets":
			offsets, err := offsetsOf(o.Require(prefix + ".specific-offsets"))
			if err != nil || len(k.topics) != 1 {
				return p, errors.Join(err, fmt.Errorf("'%s.specific-offsets' needs one topic", prefix))
			}
			others := kafka.Earliest()
			if group != "" && prefix == "scan.startup" {
				others = kafka.Committed(group, others)
			}
			return kafka.Offsets(map[string]map[int32]int64{k.topics[0]: offsets}, others), nil
		}
		return p, nil
	}
	fallback := "group-offsets"
	if group == "" || k.upserts {
		fallback = "earliest-offset"
	}
	var err, err2 error
	k.from, err = position(cmp.Or(o.String("scan.startup.mode"), fallback), "scan.startup")
	if o.Has("scan.bounded.mode") {
		k.to, err2 = position(o.String("scan.bounded.mode"), "scan.bounded")
	}
	return errors.Join(err, err2)
}

// offsetsOf reads partition:0,offset:42;partition:1,offset:300.
func offsetsOf(s string) (map[int32]int64, error) {
	all := map[int32]int64{}
	for _, part := range connector.Split(s, ";") {
		p, o, _ := strings.Cut(part, ",")
		n, err := strconv.ParseInt(strings.TrimPrefix(strings.TrimSpace(p), "partition:"), 10, 32)
		at, err2 := strconv.ParseInt(strings.TrimPrefix(strings.TrimSpace(o), "offset:"), 10, 64)
		if err != nil || err2 != nil {
			return nil, fmt.Errorf("%q is not written as partition:0,offset:42", part)
		}
		all[int32(n)] = at
	}
	return all, nil
}

func (k *kafkaTable) Scan() (*plan.Scan, error) {
	return &plan.Scan{Source: k.onError.Guard(k.source), Changelog: k.payload.Changelog(), NullRowtimes: true}, nil
}

// source decodes inside the Kafka source, which waits for a schema registry and has whole messages for dead letters.
func (k *kafkaTable) source(columns []plan.Column) (connectors.Source[column.Batch], error) {
	g := connector.Gather[string]{Types: connector.ColumnTypes(columns), TraceParent: func(parent *string) string { return *parent }}
	g.Names, g.Prefiltered = connector.ColumnNames(columns), true
	g.Start = func(_ connectors.ReaderContext, rows *formats.Rows) (connectors.Source[string], func(*string) error, error) {
		d, err := k.payload.Decoder(columns)
		return kafka.Source(kafka.SourceConfig[string]{
			Cluster: k.cluster, Topics: k.topics, Pattern: k.pattern, From: k.from, To: k.to, Discovery: k.tracking.discovery, Group: k.group,
			AutoCreate: k.autoCreate, Reset: k.reset, Uncommitted: k.uncommitted, MaxDrift: k.maxDrift, DriftGroup: k.driftGroup, DriftByWatermark: true,
			NoDiscovery: k.tracking.noDiscovery, IgnoreTopicID: k.tracking.ignoreTopicID,
			NoCheckpointCommit: k.tracking.noCheckpointCommit, AutoCommit: k.tracking.autoCommit,
			Decode: func(m *kafka.Message, parent *string) error {
				*parent = m.TraceParent()
				return rows.Checked(func() error { return d.Decode(m, m.Key, m.Value, rows) })
			},
		}), nil, err
	}
	return g.Source()
}

func (k *kafkaTable) Write(w plan.Write) (_ *plan.Sink, err error) {
	if w.Overwrite {
		return nil, errors.New("messages cannot be overwritten; write INSERT INTO")
	}
	e := &messageWriter{table: k, write: w}
	if len(k.topics) == 1 {
		e.topic = k.topics[0]
	} else if !slices.ContainsFunc(w.Columns, func(c plan.Column) bool { return c.Metadata == "topic" }) {
		return nil, errors.New("rows are written to one topic: 'topic' must name it, or a column METADATA FROM 'topic'")
	}
	if _, err := k.payload.Encoder(w.Columns); err != nil {
		return nil, err
	}
	sink := kafka.Sink(kafka.SinkConfig[kafka.Message]{
		Cluster: k.cluster, Topic: e.topic, Encode: func(v *kafka.Message, _ flow.Time, m *kafka.Message) error {
			m.Topic, m.Key, m.Value, m.Headers, m.Partition = v.Topic, v.Key, v.Value, v.Headers, v.Partition
			if v.Time != flow.MinTime {
				m.Time = v.Time
			}
			return nil
		},
		ExactlyOnce: k.exactlyOnce, TransactionalID: k.prefix, TransactionTimeout: k.timeout, AcceptLost: k.acceptLost,
	})
	if k.payload.HasTwoKeyEncodings() {
		sink = markingSink{sink, k.keyEncoding}
	}
	out := &plan.Sink{Sink: connector.Scatter(sink, e.writer), Parallelism: k.parallelism}
	switch {
	case k.upserts:
		out.Changelog, out.FlushRows, out.FlushInterval = plan.Upserts, k.flushRows, k.flushAfter
		out.KeyDeletes = !slices.ContainsFunc(w.Columns, func(c plan.Column) bool { return c.Metadata == "topic" || c.Metadata == "partition" })
	case k.payload.Changelog() == plan.Retracts:
		out.Changelog = plan.Retracts
	}
	return out, nil
}

// messageWriter turns rows into messages.
type messageWriter struct {
	table *kafkaTable
	write plan.Write
	topic string // of rows that name none
}

// writer makes the function of one writer.
func (e *messageWriter) writer(ctx connectors.WriterContext) (func(b *column.Batch, i int, m *kafka.Message) error, error) {
	newEncoder := e.table.payload.Encoder
	if !flinkKeys(e.table.keyEncoding, ctx) {
		newEncoder = e.table.payload.PlainKeyEncoder
	}
	encoder, err := newEncoder(e.write.Columns)
	turn := int32(ctx.Subtask)
	return func(b *column.Batch, i int, m *kafka.Message) (err error) {
		*m = kafka.Message{Topic: e.topic, Time: flow.MinTime, Partition: -1}
		if e.table.partitioner == "fixed" {
			m.Partition = kafka.Modulo(turn)
		} else if e.table.partitioner == "round-robin" && !e.table.payload.HasKey() {
			m.Partition, turn = kafka.Modulo(turn), turn+1
		}
		if m.Key, m.Value, err = encoder.Encode(b, i, m); err != nil {
			return err
		}
		if k := e.table; !slices.Contains(k.topics, m.Topic) && (k.matches == nil || !k.matches.MatchString(m.Topic)) {
			return fmt.Errorf("a row is for the topic %q, which the table's 'topic' or 'topic-pattern' does not have", m.Topic)
		}
		return nil
	}, err
}
