package operators

import (
	"errors"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// FuzzInFlight reads arbitrary bytes as in-flight data, starting from a real section.
func FuzzInFlight(f *testing.F) {
	edge := InEdge{From: "source", Strategy: Hash, Codec: codec.BatchOf(codec.MustFor[int64]()), Format: "int64"}
	edge.Route = func(v *int64) uint64 { return uint64(*v) }
	step := Step{Edges: []InEdge{edge}}
	writer := &TaskRunner{chain: &Chain{steps: []Step{step}, ctxs: []*Context{{Parallelism: 1, MaxParallelism: 8}}}}
	records := &flow.Records[int64]{Values: []int64{1, 2, 3}, Times: []flow.Time{5, 6, 7}}
	section, err := writer.encodeInFlight([]segment{{0, flow.MinTime, records}, {0, -4, sliceBatch(records, 1, 2)}}, 9)
	if err != nil {
		f.Fatal(err)
	}
	if s, err := decodeInFlight(section); err != nil || s.final != 9 || len(s.segments) != 2 || s.segments[1].watermark != -4 {
		f.Fatalf("%+v, %v", s, err)
	}
	for n := range len(section) + 1 {
		f.Add(section[:n])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		stored, err := decodeInFlight(data)
		if err != nil {
			if !errors.Is(err, state.ErrDamaged) {
				t.Fatal(err)
			}
			return
		}
		_, _ = step.appendRouted(nil, stored, &Context{Subtask: 1, Parallelism: 2, MaxParallelism: 8, Groups: flow.Range(1, 2, 8)})
	})
}
