package pipeline

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/pipeline/internal/reconcile"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	st "github.com/weirstream/weir/sql/storetest"
	"github.com/weirstream/weir/timeservice"
)

// correctedTopic is a converter and a writer for the topic "all". Its repairs advance only when a test says so.
type correctedTopic struct {
	t         *testing.T
	d         *definition
	broker    *kfake.Cluster
	source    scriptedSource
	setup     operatortest.Setup
	harness   *operatortest.Harness
	converter *converter
	writer    *messageWriter
	messages  []kafka.Message
	failure   *error // gets the first error of Write, unless it is nil
}

// tappedWriter keeps the messages that it passes on.
type tappedWriter struct {
	connectors.Writer[kafka.Message]
	kafka.Drainer
	all *[]kafka.Message
}

func (w tappedWriter) Write(m *kafka.Message, t flow.Time) error {
	*w.all = append(*w.all, *m)
	return w.Writer.Write(m, t)
}

func newCorrectedTopic(t *testing.T, keys string, onDisk bool) *correctedTopic {
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "all"))
	st.Must(t, err)
	t.Cleanup(broker.Close)
	c := newTopicWriter(t, kafkaFile(broker.ListenAddrs()[0], "topic: all\n  "+keys), onDisk)
	c.broker = broker
	return c
}

func newTopicWriter(t *testing.T, file string, onDisk bool) *correctedTopic {
	c := &correctedTopic{t: t, d: define(t, file)}
	c.setup = operatortest.Setup{New: func() operators.Operator {
		c.converter = &converter{definition: c.d}
		return c.converter
	}, Disk: onDisk}
	c.open(nil)
	t.Cleanup(func() { c.writer.Close() })
	return c
}

func (c *correctedTopic) open(states [][]byte) {
	c.harness = operatortest.Open(c.t, c.setup)
	sink, err := c.d.sink.(*kafkaSink).WithState(c.converter.ctx.State())
	st.Must(c.t, err)
	w, err := sink.Writer(connectors.WriterContext{Log: slog.New(slog.DiscardHandler), Clock: timeservice.NewManual(7000)}, states)
	st.Must(c.t, err)
	c.writer = w.(*messageWriter)
	c.writer.Writer, c.writer.nextTurn = tappedWriter{c.writer.Writer, c.writer.Writer.(kafka.Drainer), &c.messages}, 1<<63-1
	if states == nil {
		c.source.tables = map[string]*database.TableSchema{}
	}
	for _, table := range c.source.tables {
		c.push(database.Event{Kind: database.EventSchema, Table: table, Previous: table})
	}
}

func (c *correctedTopic) push(e database.Event) {
	operatortest.Push(c.harness, 0, e, flow.MinTime)
	c.harness.Flush()
	for _, b := range operatortest.Take[replica.Batch](c.harness, 0) {
		if c.failure == nil {
			st.Must(c.t, c.writer.Write(&b, flow.MinTime))
		} else if *c.failure == nil {
			*c.failure = c.writer.Write(&b, flow.MinTime)
		}
	}
}

func (c *correctedTopic) restore() {
	c.setup.Restore = []*operatortest.Snapshot{c.harness.Snapshot()}
	st.Must(c.t, c.writer.repairs.Drain())
	states, err := c.writer.Snapshot()
	st.Must(c.t, err)
	st.Must(c.t, c.writer.Close())
	c.open(states)
}

// advance makes one step of the repairs.
func (c *correctedTopic) advance() {
	wait.Until(c.t, "the topic is read", func() bool {
		more, err := c.writer.repairs.Step()
		st.Must(c.t, err)
		return more || !c.writer.repairs.Busy()
	})
}

// do takes a step of a scenario, or one that concerns the job or the topic.
func (c *correctedTopic) do(step string) {
	switch step {
	case "advance":
		c.advance()
	case "finish":
		for c.do("all consistent"); c.writer.repairs.Busy(); {
			c.advance()
		}
	case "resync", "start":
		c.restore()
		st.Must(c.t, c.writer.Close())
		c.d.resync, c.setup.Restore = map[string]string{"resync": ResyncMirrors}[step], nil
		c.open(nil)
	case "compact":
		st.Must(c.t, c.writer.sink.cluster.ConfigureTopic(c.t.Context(), "all", map[string]string{"cleanup.policy": "compact"}))
	case "expire":
		st.Must(c.t, c.writer.repairs.Drain())
		client, err := kgo.NewClient(kgo.SeedBrokers(c.broker.ListenAddrs()...))
		st.Must(c.t, err)
		defer client.Close()
		_, err = kadm.NewClient(client).DeleteRecords(c.t.Context(), kadm.Offsets{"all": {0: {Topic: "all", At: 1}}})
		st.Must(c.t, err)
	case "foreign", "unmarked": // the row 9z comes from another database, or from release 0.5
		m := kafka.Message{Topic: "all", Key: []byte(`{"TableId":"public.t","id":9}`), Value: []byte(`{"after":{"id":9,"v":"z"},"op":"c"}`)}
		if step == "foreign" {
			m.Headers = []kafka.Header{{Key: "weir.source", Value: []byte("other")}}
		}
		st.Must(c.t, c.writer.Writer.Write(&m, flow.MinTime))
	case "restore":
		c.restore()
	case "review":
		st.Must(c.t, c.writer.reviewTopics())
	case "limit 2000", "limit 9000":
		st.Must(c.t, c.writer.sink.cluster.ConfigureTopic(c.t.Context(), "all", map[string]string{"max.message.bytes": step[len("limit "):]}))
	case "recreate":
		st.Must(c.t, c.writer.repairs.Drain())
		st.Must(c.t, c.writer.sink.cluster.DeleteTopic(c.t.Context(), "all"))
		st.Must(c.t, c.writer.sink.cluster.CreateTopic(c.t.Context(), kafka.Topic{Name: "all"}))
	case "move":
		c.d.sink.(*kafkaSink).source = "moved"
	case "forbid":
		c.broker.ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) { return c.refuseFetch(r), nil, true })
	default:
		c.push(c.source.event(step))
		if name, dropped := strings.CutSuffix(step, " drop"); dropped {
			delete(c.source.tables, name)
		}
	}
}

func (c *correctedTopic) refuseFetch(r kmsg.Request) kmsg.Response {
	c.broker.KeepControl()
	reply, p := r.ResponseKind().(*kmsg.FetchResponse), kmsg.NewFetchResponseTopicPartition()
	p.ErrorCode = kerr.TopicAuthorizationFailed.Code
	for _, t := range r.(*kmsg.FetchRequest).Topics {
		reply.Topics = append(reply.Topics,
			kmsg.FetchResponseTopic{Topic: t.Topic, TopicID: t.TopicID, Partitions: []kmsg.FetchResponseTopicPartition{p}})
	}
	return reply
}

var rowSyntax = regexp.MustCompile(`"\w+":|^null$|[{}\[\]",]`)

// rowsOfMessage returns the values of the old and the new row, without separators.
func rowsOfMessage(t *testing.T, value []byte) (before, after string) {
	var m map[string]json.RawMessage
	st.Must(t, json.Unmarshal(value, &m))
	short := func(name string) string { return rowSyntax.ReplaceAllString(string(m[name]), "") }
	if m["payload"] != nil {
		return rowsOfMessage(t, m["payload"])
	} else if short("type") == "DELETE" {
		return short("data"), ""
	}
	return short("before") + short("old"), short("after") + short("data")
}

// Each case begins with the rows 1a and 2b in the table t. want has the corrections, by key.
func TestCorrections(t *testing.T) {
	const (
		table    = "t has *id integer, v text; "
		gap      = "t reload; t reads 1|x; t reads 3|c; t ends"
		merged   = "\nroute: [{source-table: 'public.\\.*', sink-table: public.all}]"
		shard    = "u has *id integer, v text; u + 9|z; "
		kept     = "t truncate; t + 3|c; t rewritten; "
		rekeyed  = kept + "t has *id integer, *v text; "
		replaced = kept + "t has v text, *w text; t repeats c|k; t ends"
		advanced = "u has v text; u + a; u + b; u reload; u reads a; u - a"
	)
	large := strings.Repeat("x", 3000)
	for name, c := range map[string]struct{ keys, steps, want, warning string }{
		"a second snapshot doubles nothing (MaterializeInc/materialize#14211)": {
			steps: "t reload 1; t reads 1|a; t reads 2|b; t ends", want: "1a>1a 2b>2b",
		},
		"deletes during a lost position (debezium/debezium#7811)": {steps: "resync; " + table + "t reads 1|a; t ends", want: "1a>1a 2b>"},
		"changes that the copy has seen (apache/flink-cdc#717)": {
			steps: "t reload; t reads 1|y; t reads 3|c; t ends; t ~ 1|a -> 1|x; t ~ 1|x -> 1|y; t - 2|b; t + 3|c",
		},
		"a copy starts over (apache/flink-cdc#2095)": {steps: "t reload; t reads 4|d; " + gap, want: "1a>1x 2b> >3c"},

		"a start without state":   {steps: "start; " + table + "t reads 1|a; t ends", warning: "had messages before this job"},
		"and its advice":          {steps: "start; " + table + "t reads 1|a; t ends; t reload 1; t reads 1|a; t ends", want: "1a> 1a>1a 2b>"},
		"a job for another table": {steps: "start; u has *id integer, v text; u reads 1|a; u ends"},

		"canal and csv": {
			keys: "value.format: canal-json\n  key.format: csv", steps: "t + 5|e; t - 5|e; " + gap, want: "1a>1x 2b> >3c",
		},
		"a schema": {
			keys: "debezium-json.include-schema.enabled: true\n  sink.include-metadata.enabled: true", steps: gap, want: "1a>1x 2b> >3c",
		},
		"another table":                    {keys: "partition.strategy: hash-by-key", steps: shard + gap, want: "1a>1x 2b> >3c"},
		"a backlog of a dropped partition": {steps: "t rewritten; t + 3|c; t repeats 1|a; t ends", want: "2b> 3c>"},
		"an empty copy":                    {steps: "t rewritten; t ends; t + 3|c", want: "1a> 2b>"},
		"converted, then changed": {
			steps: "t rewritten; t ~ 1|A -> 1|x; t - 2|B; t repeats 1|x; t ends", want: "1a>1A 1x>1x >2B 2b>",
		},
		"only old keys":   {steps: "t ~ -> 1|x; t - 2|?; t reload; t reads 1|x; t ends"},
		"an added column": {steps: "t has *id integer, v text, w text; t - 2|b|null; t reload; t reads 1|a|null; t ends"},
		"a doubled topic": {steps: "t + 1|a; t reload; t reads 1|a; t reads 2|b; t ends", want: "1a> 1a>1a"},
		"another key":     {steps: "t rewritten; t has *id integer, *v text; t repeats 1|a; t ends", want: ">1a 1a> 2b>"},
		"no key": {
			steps: "u has v text; u + a; u + a; u + b; u reload; u reads a; u reads b; u ends; u + c; u - c", want: "a>",
		},
		"a delete before the corrections": {steps: "u has v text; u reload; u reads a; u ends; u - a", want: ">a"},
		"of a row that the topic has":     {steps: "u has v text; u + a; u reload; u reads a; u ends; u - a", want: ">a a>"},
		"in a topic that keeps rows":      {steps: "u has v text; u truncate; u + a; u reload; u reads a; u ends; u - a", want: ">a a>"},

		"an advance of an unfinished copy": {steps: advanced, want: ">a a>", warning: "is stopped"},
		"an advance that was needed":       {steps: "u has v text; u reload; u reads a; u - a", want: ">a", warning: "is stopped"},
		"an advance of a dropped table":    {steps: advanced + "; u drop", want: ">a a>"},
		"an advance of a refused table":    {steps: "limit 2000; " + advanced + "; u + " + large, want: ">a a>", warning: "stopped"},
		"an advance in a deleted topic":    {steps: advanced + "; recreate; review", want: ">a", warning: "stopped"},
		"a refused shard": {
			keys: merged, steps: "limit 2000; " + shard + "u reload; " + gap + "; u + 8|" + large, want: "1x>1x >3c", warning: "only some",
		},

		"no key and no copy":    {steps: "u has v text; u + a; u rewritten", warning: "has no key"},
		"an unfinished copy":    {steps: "t reload; t reads 1|x", warning: "is stopped"},
		"a reload in a round":   {steps: "t reload; t ends; all consistent; advance; advance; " + gap, want: "1a>1x 2b> >3c"},
		"an ignored truncation": {steps: "t truncate; t rewritten; t ends", warning: "truncate.table"},
		"and a requested copy":  {steps: "t truncate; t reload 1; t ends", want: "1a> 2b>"},
		"a converted row is deleted in a topic that keeps rows": {
			steps: "t truncate; t + 3|c; t rewritten; t - 3|C; t ends", want: ">3C 3c>", warning: "truncate.table",
		},

		"kept rows and another key": {steps: rekeyed + "t repeats 3|c; t ends", want: ">3c 3c>", warning: "no longer has"},
		"in csv": {
			keys: "key.format: csv", steps: rekeyed + "t repeats 3|c; t ends", want: "3c> >3c", warning: "no longer has",
		},
		"and no row that is kept": {
			steps: rekeyed + "t repeats 1|a; t repeats 2|b; t repeats 3|c; t ends", want: ">1a 1a> >2b 2b> >3c 3c>",
		},
		"and a delete before the copy":   {steps: rekeyed + "t - 3|c; t ends", want: ">3c >3c 3c> 3c>", warning: "no longer has"},
		"and a delete with only the key": {steps: kept + "t has id integer, *v text; t - ?|c; t ends", want: "3c>", warning: "no longer has"},
		"and an update of the earlier key": {
			steps: kept + "t has id integer, *v text; t ~ 3|c -> 4|c; t repeats 4|c; t ends", want: "3c> >3c 4c>4c", warning: "no longer has",
		},
		"and a copy that starts over": {
			steps: rekeyed + "t repeats 3|c; t truncate; t reload; t ends", warning: "no longer has",
		},
		"and a kept row under the new key": {
			steps: rekeyed + "t repeats 3|c; t ends; finish; t truncate; t + 3|d; t rewritten; t repeats 3|d; t ends", want: ">3c 3c>",
			warning: "no longer has",
		},
		"and a shard": {
			keys: merged, steps: shard + rekeyed + "u reload; u reads 9|z; u ends; t repeats 3|c; t ends", want: ">3c 3c> 9z>9z",
			warning: "no longer has",
		},
		"kept rows and a new key column": {
			steps: kept + "t has id integer, v text, *w text; t repeats 3|c|k; t ends", want: "3c> >3ck", warning: "no longer has",
		},
		"kept rows and a dropped key column": {
			steps: kept + "t has *v text; t repeats c; t ends", want: "3c> >nullc", warning: "no longer has",
		},
		"kept rows and a first key": {
			steps: "u has v text; u + a; u truncate; u + b; u rewritten; u has *v text; u reload; u reads b; u ends", want: ">b b>",
			warning: "no longer has",
		},
		"kept rows and no common key": {steps: replaced, want: ">nullck", warning: "rows may count twice"},
		"and the advice for that": {
			steps: replaced + "; finish; t reload 1; t reads c|k; t ends", want: "1a> 2b> 3c> >nullck nullck>nullck",
		},

		"a stopped table": {
			keys: "\npipeline: {schema.change.behavior: evolve}", steps: "t truncate; t + 3|c; " + gap, want: "1a>1x 2b> >3c",
		},
		"one of two shards":  {keys: merged, steps: shard + gap, want: "1x>1x >3c", warning: "only some of its tables"},
		"both shards":        {keys: merged, steps: shard + "u reload; " + gap + "; u reads 9|z; u ends", want: "1a>1x 2b> >3c"},
		"compaction":         {steps: "compact; t ~ 3|q -> 3|c; " + gap, want: "1a>1x 2b>"},
		"retention":          {steps: "expire; " + gap, want: "1x>1x 2b> 3c>3c", warning: "first messages have been deleted"},
		"no right to read":   {steps: "forbid; " + gap, want: "1x>1x 3c>3c", warning: "TOPIC_AUTHORIZATION_FAILED"},
		"another database":   {steps: "foreign; t reload 1; t reads 1|a; t ends", want: "1a>1a", warning: "another database"},
		"another address":    {steps: "move; " + gap, want: "1a>1x 2b> >3c"},
		"an earlier release": {steps: "unmarked; " + gap, want: "1x>1x >3c", warning: "earlier release"},
		"and a reload":       {steps: "unmarked; t reload 1; t reads 1|a; t ends; finish; t rewritten; t ends", want: "1a>1a 1a> 2b> 9z>"},
		"a filter on the time": {
			keys: "\ntransform: [{source-table: public.t, filter: 'YEAR(NOW()) > 1900'}]", steps: gap, want: "1x>1x >3c", warning: "a filter",
		},
		"soft deletes": {
			keys:  "\ntransform: [{source-table: public.t, projection: '*', converter-after-transform: SOFT_DELETE}]",
			steps: "t - 2|b; " + gap, want: "1a>1x >3c",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			topic := newCorrectedTopic(t, c.keys, false)
			for step := range strings.SplitSeq(table+"t reads 1|a; t reads 2|b; t ends; "+c.steps+"; finish", "; ") {
				topic.do(step)
				topic.restore()
			}
			var got []string
			slices.SortStableFunc(topic.messages, func(a, b kafka.Message) int { return slices.Compare(a.Key, b.Key) })
			for _, m := range topic.messages {
				if len(m.Headers) > 1 {
					before, after := rowsOfMessage(t, m.Value)
					got = append(got, before+">"+after)
				}
			}
			pending, warnings, err := reconcile.Status(topic.writer.repairs.State())
			st.Must(t, err)
			if strings.Join(got, " ") != c.want || pending != nil || (c.warning == "") != (warnings == nil) ||
				!strings.Contains(fmt.Sprint(warnings), c.warning) {
				t.Errorf("got %q, want %q; pending: %v, warnings: %q", got, c.want, pending, warnings)
			}
		})
	}
}

// Changes and restores fall between all steps of a repair, which has more keys than one step takes. In the last two runs, the topic keeps
// the rows of a truncation, and the table gets another key.
func TestCorrectionsAmongChanges(t *testing.T) {
	const keys = 2500
	for seed, key := range []string{"*", "*", "", "", "*", "*"} {
		topic, rng := newCorrectedTopic(t, "partition.strategy: hash-by-key", seed%2 == 1), rand.New(rand.NewPCG(uint64(seed), 0))
		rows := map[int]string{}
		change := func(n int, do func(string)) {
			for range n {
				id := rng.IntN(keys)
				old, row := rows[id], fmt.Sprintf("%d|%c", id, 'a'+rng.IntN(3))
				rows[id] = row
				switch {
				case old == "":
					do("t + " + row)
				case rng.IntN(3) == 0:
					delete(rows, id)
					do("t - " + old)
				default:
					do("t ~ " + old + " -> " + row)
				}
			}
		}
		topic.do("t has " + key + "id integer, v text")
		want := map[string]int{}
		if seed < 4 {
			change(keys, topic.do)
			change(keys/2, func(string) {})
		} else {
			for id := keys; id < 2*keys; id++ {
				topic.do(fmt.Sprintf("t + %d|k", id))
				want[fmt.Sprint(id, "k")]++
			}
			topic.do("t truncate")
			change(keys, topic.do)
			topic.do("t has *id integer, *v text")
			change(keys/2, topic.do)
		}
		topic.do("t reload")
		for _, id := range slices.Sorted(maps.Keys(rows)) {
			topic.do("t reads " + rows[id])
		}
		topic.do("t ends")
		for topic.do("all consistent"); topic.writer.repairs.Busy(); topic.advance() {
			change(100, topic.do)
			if rng.IntN(4) == 0 {
				topic.restore()
			}
		}
		sum, last, byKey := map[string]int{}, map[string]string{}, map[string]int{}
		for _, m := range topic.messages {
			before, after := rowsOfMessage(t, m.Value)
			sum[before]--
			if key == "" && before != "" && sum[before] < 0 {
				t.Fatalf("seed %d: %s is retracted before it is added", seed, before)
			}
			sum[after]++
			last[string(m.Key)] = after
		}
		for _, row := range last {
			byKey[row]++
		}
		for _, row := range rows {
			want[strings.Replace(row, "|", "", 1)]++
		}
		maps.DeleteFunc(sum, func(row string, n int) bool { return row == "" || n == 0 })
		delete(byKey, "")
		if !maps.Equal(sum, want) || key != "" && !maps.Equal(byKey, want) {
			t.Errorf("seed %d: the sum has %d rows and the last messages %d, and they differ from the table's %d",
				seed, len(sum), len(byKey), len(want))
		}
	}
}
