package statebounds

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/fixture"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/stream"
)

// Release 0.5 wrote these incremental checkpoints. After a restore, each job emits what it emits without one.
func TestStateFixtures(t *testing.T) {
	const before, after = 3, 4 // rounds
	const wideRows = "SELECT l.id, CHAR_LENGTH(l.wide) + r.id FROM (SELECT id, hot, REPEAT(s, 600) AS wide FROM a) l " +
		"JOIN (SELECT * FROM b WHERE MOD(id, 200) = 0) r ON l.hot = r.hot"
	for name, build := range map[string]func(*testing.T, *input) *jobgraph.Graph{
		"go-states": fixtureJob,
		"join-pages": func(t *testing.T, in *input) *jobgraph.Graph {
			_, g := query{text: wideRows}.plan(t, in)
			return g
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got, want []string
			fresh := start(t, recorded(build, &want), disk.Runs, 0, nil)
			for range before {
				fresh.round()
			}
			stored := fixture.Read(t, "testdata/"+name+".runs.gz", func() ([]byte, error) { return fresh.checkpoint(true), nil })
			want = nil
			restored := start(t, recorded(build, &got), disk.Runs, before, stored)
			for range after {
				fresh.round()
				restored.round()
			}
			slices.Sort(got)
			slices.Sort(want)
			if len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("the %d results after the restore differ from the %d without one", len(got), len(want))
			}
		})
	}
}

// recorded returns a scenario that appends the output of a job's last operators to results. That output must consist of integers.
func recorded(build func(*testing.T, *input) *jobgraph.Graph, results *[]string) scenario {
	return scenario{build: func(t *testing.T, in *input) *jobgraph.Graph {
		g := build(t, in)
		for _, n := range g.Nodes {
			if n.Kind != "sink" {
				continue
			}
			inputs, _ := n.New().Ports()
			r := &recorder{in: &operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) {
				for _, i := range b.Selected() {
					*results = append(*results, fmt.Sprint(b.Values(slices.Repeat([]types.Type{bigint}, len(b.Columns)), int(i))))
				}
			}}}
			if inputs[0].Type() != r.in.Type() {
				r.in = &operators.Input[int64]{Record: func(v *int64, _ flow.Time) { *results = append(*results, fmt.Sprint(n.ID, *v)) }}
			}
			n.Kind, n.New = "recorder", func() operators.Operator { return r }
		}
		return g
	}}
}

// recorder takes the place of a sink.
type recorder struct {
	operators.Stateless
	in operators.InputPort
}

func (r *recorder) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{r.in}, nil
}
func (r *recorder) Open(*operators.Context) error { return nil }

// fixtureJob must keep its operators and their order, from which their UIDs are derived.
func fixtureJob(t *testing.T, in *input) *jobgraph.Graph {
	j := job{stream.NewJob("fixture"), in}
	columns := []stream.Distinct[event, int64]{{Value: func(e *event) int64 { return e.ID % 7 }}}
	groups := stream.KeyBy(j.events(), func(e *event) int64 { return e.ID / 50 })
	counts := stream.GroupDistinct(groups, columns, func(acc *int64, _ *event, fresh []uint32) { *acc += int64(fresh[0]) }, result)
	for _, s := range []stream.Stream[int64]{
		stream.Map(counts, func(c *stream.Change[int64]) int64 { return c.Value }),
		stream.WindowJoin(j.byKey(), j.byKey(), sliding, func(_ *firing, l, r *event, o *out) { o.Emit(l.ID*1000 + r.ID) }),
		remindedFromAvro(t, j.byKey()), summedWithoutKeys(j),
	} {
		s.To(memory.Collect[int64]())
	}
	return j.Graph()
}

// remindedFromAvro emits the last ID of each key in a timer. Its schema is so long that the name of the state's format is shortened.
func remindedFromAvro(t *testing.T, k keyed) stream.Stream[int64] {
	asAvro, err := avro.Codec[event](avro.Schema(`{"type": "record", "name": "` + strings.Repeat("long", 300) +
		`", "fields": [{"name": "ID", "type": "long"}]}`))
	if err != nil {
		t.Fatal(err)
	}
	return stream.ProcessKeyed(k, func() stream.KeyedProcessSpec[int64, event, int64] {
		var last stream.ValueState[event]
		return stream.KeyedProcessSpec[int64, event, int64]{
			Open: func(o *stream.OpenContext) error {
				last = stream.NewValueState[event](o, "last", stream.WithStateCodec(asAvro))
				return nil
			},
			Process: func(c *context, e *event) {
				last.Set(c, *e)
				c.RegisterEventTimer(e.time() + 3*roundTime)
			},
			OnTimer: func(c *timer, _ flow.Time) { c.Emit(last.Get(c).ID) },
		}
	})
}

// summedWithoutKeys emits running sums from an operator's list and from broadcast state.
func summedWithoutKeys(j job) stream.Stream[int64] {
	return stream.BroadcastProcess(stream.ConnectBroadcast(j.events(), j.events()), func() stream.BroadcastProcessSpec[event, event, int64] {
		var total stream.OperatorListState[int64]
		var sums stream.BroadcastState[int64, int64]
		return stream.BroadcastProcessSpec[event, event, int64]{
			Open: func(o *stream.OpenContext) error {
				total = stream.NewOperatorListState[int64](o, "total", stream.WithStateCodec(codec.Msgpack[int64]()))
				sums = stream.NewBroadcastState[int64, int64](o, "sums")
				return nil
			},
			Process: func(c *stream.ProcessContext[int64], e *event) {
				n := e.ID
				for earlier := range total.All() {
					n += earlier
				}
				total.Set([]int64{n})
				c.Emit(n)
			},
			ProcessBroadcast: func(c *stream.BroadcastContext[int64], e *event) {
				n, _ := sums.Get(e.Hot)
				sums.Put(c, e.Hot, n+e.ID)
				c.Emit(n)
			},
		}
	})
}
