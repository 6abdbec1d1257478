package sql_test

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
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

// seventhRow traces row 7 of a source, and keeps a line for each span.
type seventhRow struct {
	mu    sync.Mutex // guards lines and spans
	lines string
	spans []flow.Span
}

func (*seventhRow) Sampling(flow.JobID) operators.Sampling {
	return operators.Sampling{Every: 7, PerSecond: 10, Exported: true}
}

func (*seventhRow) Wall() int64 { return 1 }

func (l *seventhRow) Report(s flow.Span) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines += fmt.Sprintf("%s: %s → %s\n", s.Name, s.In, s.Out)
	for _, c := range s.State {
		l.lines += fmt.Sprintf("%s: %s → %s\n", c.Name, c.Before, c.After)
	}
	l.spans = append(l.spans, s)
}

const twelveNumbers = `CREATE TABLE numbers (n BIGINT, ts AS TO_TIMESTAMP_LTZ(n, 0), WATERMARK FOR ts AS ts)
	WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '12')`

// TestTraceOfARow: one row of a batch is followed through a window to the result that it is part of.
func TestTraceOfARow(t *testing.T) {
	type total struct{ Odd, Total int64 }
	job, log, totals := stream.NewJob("traced"), &seventhRow{}, memory.Collect[total]()
	env := sql.NewEnvironment(job)
	env.Run(twelveNumbers)
	sql.Query[total](env, `SELECT MOD(n, 2) AS odd, SUM(n) AS total FROM TABLE(TUMBLE(TABLE numbers, DESCRIPTOR(ts), INTERVAL '5' SECOND))
		GROUP BY MOD(n, 2), window_start, window_end`).To(totals)
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, Tracing: log}); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`:  → {"n":7,"ts":"1970-01-01 00:00:07.000"}` + "\n", `sink: {"Odd":1,"Total":21}`, "sink: ", "sink, visible"} {
		if strings.Count(log.lines, want) != 1 {
			t.Errorf("%q is not once in\n%s", want, log.lines)
		}
	}
	if got := totals.Values(); len(got) != 6 {
		t.Errorf("results: %v", got)
	}
}

type oneNumber struct{ N int64 }

func runTraced(t *testing.T, job *stream.Job) *seventhRow {
	t.Helper()
	log := &seventhRow{}
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, Tracing: log}); err != nil {
		t.Fatal(err)
	}
	return log
}

// TestTraceShowsState: each step shows what it keeps for the key of row 7, and the trace reaches the sink. The inputs of a join may come
// in any order.
func TestTraceShowsState(t *testing.T) {
	const sessions = ` FROM TABLE(SESSION(TABLE numbers, DESCRIPTOR(ts), INTERVAL '2' SECOND))`
	for _, c := range []struct{ query, state string }{
		{`SELECT n FROM numbers JOIN (VALUES (CAST(7 AS BIGINT), 'seven')) AS names(m, name) ON n = m`, `left:  → \[\[7\b.*\]\]\nright: `},
		{`SELECT a.n FROM numbers a JOIN numbers b ON a.n = b.n AND a.ts BETWEEN b.ts AND b.ts + INTERVAL '1' HOUR`,
			`(left|right):  → \[\[7,"1970`},
		{`SELECT n` + sessions, `sessions: .*:08.000\)".*"… 2 more".* → .*:09.000\)".*"… 3 more".*\[7,`},
		{`SELECT SUM(n) AS n` + sessions + ` GROUP BY window_start, window_end`, `panes: .*"aggregates":21}\] → .*"aggregates":28}\]`},
		{`SELECT n FROM (SELECT n, ROW_NUMBER() OVER (ORDER BY n DESC) AS place FROM numbers) WHERE place <= 2`, `top: \[\[6.*\[5.* → \[\[7.*\[6`},
		{`SELECT n FROM (SELECT n, ROW_NUMBER() OVER (PARTITION BY MOD(n, 2) ORDER BY ts DESC) AS place FROM numbers) WHERE place = 1`, `top: \[\[5.* → \[\[7`},
		{`SELECT SUM(n) OVER (ORDER BY ts) AS n FROM numbers`, `waiting: .* → .*\[7,.*\naggregates: `},
	} {
		job := stream.NewJob("traced")
		env := sql.NewEnvironment(job)
		env.Run(twelveNumbers)
		sql.QueryChanges[oneNumber](env, c.query).To(memory.Collect[stream.Change[oneNumber]]())
		if log := runTraced(t, job); !regexp.MustCompile(c.state).MatchString(log.lines) || !strings.Contains(log.lines, "sink, visible") {
			t.Errorf("%s: want %s and the sink in\n%s", c.query, c.state, log.lines)
		}
	}
}

// TestTraceParentFromKafka: the message with a sampled context goes on in its trace, in a table and in a source of messages.
func TestTraceParentFromKafka(t *testing.T) {
	const trace, span = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
	broker, err := brokers.Start(brokers.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	cluster := kafka.Cluster{Brokers: []string{broker.Address()}}
	var messages []kafka.Message
	for n, flags := range []string{"00", "nonsense", "01", "00"} {
		messages = append(messages, kafka.Message{
			Value: fmt.Appendf(nil, "%d", 7000+n), Headers: []kafka.Header{{Key: "traceparent", Value: []byte("00-" + trace + "-" + span + "-" + flags)}},
		})
	}
	fill := stream.NewJob("fill")
	stream.From(fill, memory.Source(messages, nil), stream.NoWatermarks[kafka.Message]()).To(kafka.Sink(kafka.SinkConfig[kafka.Message]{
		Cluster: cluster, Topic: "in", Encode: kafka.RawMessage,
	}))
	if _, err := local.Run(t.Context(), fill, local.Config{Parallelism: 1}); err != nil { // traced, it would rewrite the header
		t.Fatal(err)
	}

	table, plain := stream.NewJob("table"), stream.NewJob("messages")
	env := sql.NewEnvironment(table)
	env.Run(`CREATE TABLE t (n BIGINT) WITH ('connector' = 'kafka', 'topic' = 'in', 'format' = 'csv', 'scan.startup.mode' = 'earliest-offset',
		'scan.bounded.mode' = 'latest-offset', 'properties.bootstrap.servers' = '` + broker.Address() + `')`)
	sql.Query[oneNumber](env, `SELECT n FROM t WHERE n > 7000`).To(memory.Collect[oneNumber]())
	stream.From(plain, kafka.Source(kafka.SourceConfig[kafka.Message]{
		Cluster: cluster, Topics: []string{"in"}, From: kafka.Earliest(), To: kafka.Latest(), Decode: func(m, v *kafka.Message) error { *v = *m; return nil },
	}), stream.NoWatermarks[kafka.Message]()).To(memory.Collect[kafka.Message]())
	for _, job := range []*stream.Job{table, plain} {
		log := runTraced(t, job)
		var first []string
		for _, s := range log.spans {
			if s.Trace.String() != trace {
				t.Errorf("%s is in trace %v", s.Name, s.Trace)
			}
			if s.Parent.String() == span {
				first = append(first, s.Out)
			}
		}
		if len(first) != 1 || !strings.Contains(first[0], "7002") || !strings.Contains(log.lines, "sink, visible") {
			t.Errorf("traced are %q:\n%s", first, log.lines)
		}
	}
}
