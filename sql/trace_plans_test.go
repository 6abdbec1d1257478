package sql_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/kafka"
	brokers "github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql"
	"github.com/weirstream/weir/stream"
)

// parentsOnly continues the traces of messages, and begins no others.
type parentsOnly struct{ seventhRow }

func (*parentsOnly) Sampling(flow.JobID) operators.Sampling {
	return operators.Sampling{PerSecond: 10, Exported: true}
}

// tracedTopics is a broker for jobs from the table t to the table o.
type tracedTopics struct {
	*testing.T
	cluster kafka.Cluster
}

const incomingTrace = "0af7651916cd43dd8448eb211c80319c"

func parentHeader(trace string) kafka.Header {
	return kafka.Header{Key: "traceparent", Value: []byte("00-" + trace + "-b7ad6b7169203331-01")}
}

func newTracedTopics(t *testing.T) tracedTopics {
	broker, err := brokers.Start(brokers.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { broker.Close() })
	return tracedTopics{t, kafka.Cluster{Brokers: []string{broker.Address()}}}
}

func (k tracedTopics) run(job *stream.Job, c local.Config) {
	k.Helper()
	if _, err := local.Run(k.Context(), job, c); err != nil {
		k.Fatal(err)
	}
}

func (k tracedTopics) send(topic string, all ...kafka.Message) {
	job := stream.NewJob("fill")
	stream.From(job, memory.Source(all, nil), stream.NoWatermarks[kafka.Message]()).
		To(kafka.Sink(kafka.SinkConfig[kafka.Message]{Cluster: k.cluster, Topic: topic, Encode: kafka.RawMessage}))
	k.run(job, local.Config{Parallelism: 1})
}

func (k tracedTopics) with(topic, options string) string {
	return fmt.Sprintf(` WITH ('topic' = '%s', 'properties.bootstrap.servers' = '%s', %s)`, topic, k.cluster.Brokers[0], options)
}

// traced runs statements, and returns the messages of a topic that have headers, as KEY=VALUE. Those must continue incomingTrace.
func (k tracedTopics) traced(topic string, statements ...string) (got string, log *parentsOnly) {
	job, check, out, log := stream.NewJob(topic), stream.NewJob("check"), memory.Collect[kafka.Message](), &parentsOnly{}
	env := sql.NewEnvironment(job)
	for _, s := range statements {
		env.Run(s)
	}
	k.run(job, local.Config{Parallelism: 3, Tracing: log})
	stream.From(check, kafka.Source(kafka.SourceConfig[kafka.Message]{
		Cluster: k.cluster, Topics: []string{topic}, From: kafka.Earliest(), To: kafka.Latest(),
		Decode: func(m, v *kafka.Message) error { *v = *m; return nil },
	}), stream.NoWatermarks[kafka.Message]()).To(out)
	k.run(check, local.Config{Parallelism: 1})
	for _, m := range out.Values() {
		if len(m.Headers) == 0 {
			continue
		}
		from, _ := flow.ParseTraceParent(m.TraceParent())
		isParent := func(s flow.Span) bool { return s.ID == from.Span && s.Outcome == flow.Written }
		if len(m.Headers) != 1 || from.ID.String() != incomingTrace || !slices.ContainsFunc(log.spans, isParent) {
			k.Errorf("%s: %s has the headers %s", topic, m.Value, m.Headers)
		}
		got += fmt.Sprintf("%s=%s ", m.Key, m.Value)
	}
	return strings.TrimSpace(got), log
}

const (
	boundedTopic = `'connector' = 'kafka', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset', 'format' = `
	upsertTable  = `CREATE TABLE o (n BIGINT, v BIGINT, PRIMARY KEY (n) NOT ENFORCED)`
	upsertTopic  = `'connector' = 'upsert-kafka', 'key.format' = 'csv', 'value.format' = 'csv'`
)

// Only the result of the traced message has a traceparent, whatever the plan. This covers faults that were reported of other systems:
//
//   - the context is lost after an aggregation (open-telemetry/opentelemetry-java-instrumentation issue 6569);
//   - it leaks to other records of a batch (apache/skywalking issue 5781);
//   - the parent is a span that was never reported (reactor/reactor-kafka issue 383);
//   - a producer leaves an old header before its own (spring-projects/spring-kafka pull request 3789);
//   - a header has no value (DataDog/dd-trace-java issue 1631).
func TestTraceParentInEveryPlan(t *testing.T) {
	k := newTracedTopics(t)
	k.send("in",
		kafka.Message{Value: []byte("1"), Headers: []kafka.Header{{Key: "traceparent"}}},
		kafka.Message{Value: []byte("2"), Headers: []kafka.Header{parentHeader(strings.Repeat("1", 32)), parentHeader(incomingTrace)}},
		kafka.Message{Value: []byte("3")})
	const (
		streaming, batch = `SET 'execution.runtime-mode' = 'streaming'`, `SET 'execution.runtime-mode' = 'batch'`
		grouped          = `SELECT n, SUM(n) FROM t GROUP BY n`
		joined           = ` t.n, b.n - 3 FROM t JOIN numbers a ON t.n = a.n JOIN (SELECT n, n - 3 AS m FROM numbers) b ON MOD(a.n, 10) = b.m`
		multiWay         = `SELECT /*+ MULTI_JOIN(t, a, b) */ t.n, b.n - 1 FROM t
			JOIN numbers a ON t.n = a.n JOIN numbers b ON a.n + 1 = b.n`
		ranked = `SELECT n, n FROM (SELECT n, ROW_NUMBER() OVER (ORDER BY n) AS place FROM t) WHERE place <= 2`
	)
	for name, c := range map[string]struct{ setting, query, options string }{
		"joins":           {streaming, `SELECT` + joined, ""},
		"multi-way":       {streaming, multiWay, ""},
		"mini-batch":      {`SET 'table.exec.mini-batch.enabled' = 'true'`, grouped, ""},
		"window":          {streaming, grouped + `, TUMBLE(ts, INTERVAL '1' HOUR)`, ""},
		"top":             {streaming, ranked, ""},
		"buffered":        {streaming, grouped, `, 'sink.buffer-flush.max-rows' = '100', 'sink.buffer-flush.interval' = '1 h'`},
		"pushed-out":      {streaming, `SELECT n, n FROM t`, `, 'sink.buffer-flush.max-rows' = '2', 'sink.buffer-flush.interval' = '1 h'`},
		"batch-group":     {batch, grouped, ""},
		"batch-joins":     {batch, `SELECT` + joined, ""},
		"batch-top":       {batch, ranked, ""},
		"batch-intersect": {batch, `SELECT n, n FROM t INTERSECT SELECT n, n FROM numbers`, ""},
	} {
		got, log := k.traced(name, c.setting, twelveNumbers, upsertTable+k.with(name, upsertTopic+c.options),
			`CREATE TABLE t (n BIGINT, ts AS TO_TIMESTAMP_LTZ(n, 0), WATERMARK FOR ts AS ts)`+k.with("in", boundedTopic+`'csv'`),
			`INSERT INTO o `+c.query)
		if got != "2=2,2" {
			t.Errorf("%s: the traced messages are %q; spans:\n%s", name, got, log.lines)
		}
	}
}

// A traced update stays one upsert, and a tombstone has the context too (DataDog/dd-trace-java pull request 1754).
func TestTraceParentOfChanges(t *testing.T) {
	k, traced := newTracedTopics(t), []kafka.Header{parentHeader(incomingTrace)}
	k.send("in",
		kafka.Message{Value: []byte(`{"op":"c","after":{"n":1,"v":1}}`)},
		kafka.Message{Value: []byte(`{"op":"u","before":{"n":1,"v":1},"after":{"n":1,"v":2}}`), Headers: traced},
		kafka.Message{Value: []byte(`{"op":"d","before":{"n":1,"v":2}}`), Headers: traced})
	got, log := k.traced("out", upsertTable+k.with("out", upsertTopic),
		`CREATE TABLE t (n BIGINT, v BIGINT, PRIMARY KEY (n) NOT ENFORCED)`+k.with("in", boundedTopic+`'debezium-json'`),
		`INSERT INTO o SELECT * FROM t`)
	if got != "1=1,2 1=" || !strings.Contains(log.lines, `{"op":"-U","n":1,"v":1}`+"\n"+`{"op":"+U","n":1,"v":2}`) {
		t.Errorf("the traced messages are %q; spans:\n%s", got, log.lines)
	}
}

// The trace of row 7 says why that row has no result.
func TestTraceOutcomes(t *testing.T) {
	const one = ` (VALUES (CAST(1 AS BIGINT))) AS ones(m)`
	for query, want := range map[string]string{
		`SELECT n FROM numbers WHERE n > 2 AND n <> 7 AND n < 11`:   "filtered: filtered by n <> 7",
		`SELECT n FROM numbers WHERE (n + 1) * 2 < 9 OR n = 11`:     "filtered: filtered by (n + 1) * 2 < 9 OR n = 11",
		`SELECT MIN(n) AS n FROM numbers`:                           "merged: merged into its group, whose result has not changed",
		`SELECT n FROM numbers JOIN` + one + ` ON NULLIF(n, 7) = m`: "filtered: filtered: its join key is NULL, which matches nothing",
		`SELECT n FROM numbers JOIN` + one + ` ON n = m`:            "consumed: the input has ended without a result for it",
		`SELECT 1 / (n - 7) AS n FROM numbers`:                      "rejected: skipped because of an error, and counted as rejected",
	} {
		job := stream.NewJob("traced")
		env := sql.NewEnvironment(job)
		env.Run(twelveNumbers)
		env.Run(`SET 'table.exec.on-error' = 'skip'`)
		sql.QueryChanges[oneNumber](env, query).To(memory.Collect[stream.Change[oneNumber]]())
		var got []string
		for _, s := range runTraced(t, job).spans {
			if s.Children == 0 {
				got = append(got, fmt.Sprintf("%s: %s", s.Outcome, s.Note))
			}
		}
		if !slices.Equal(got, []string{want}) {
			t.Errorf("%s: the trace ends with %q, want %q", query, got, want)
		}
	}
}
