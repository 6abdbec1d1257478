package exec

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/types"
)

// bufferedScript has batches that are large enough for the write buffer, with rows out of order, late ones and a gap in time. A row is a key, a
// number and a multiple of 10 ms. sums has the sums by key and end of window, where ends are the windows of a time.
func bufferedScript(ends func(ms int) []int) (script []ot.Event, sums map[[2]int]int) {
	rng, watermark := rand.New(rand.NewPCG(1, 1)), -1000
	sums = map[[2]int]int{}
	for _, now := range []int{0, 10, 15, 40, 50, 200, 209} {
		for range 2 * minBufferedRows {
			key, n, ms := rng.IntN(20), rng.IntN(100), (now/10+rng.IntN(7)-4)*10
			script = append(script, ot.Record(0, put(fmt.Sprint(key, n, ms)), 0))
			for _, end := range ends(ms) {
				if end-1 > watermark {
					sums[[2]int{key, end}] += n
				}
			}
		}
		watermark, script = now, append(script, ot.Watermark(0, flow.Time(now)))
	}
	return script, sums
}

// Windows have the same results wherever a checkpoint moves the write buffer to keyed state.
func TestWriteBuffer(t *testing.T) {
	ts, sum := []types.Type{text, integer, datetime}, []Aggregate{sumOf(1, false)}
	for _, c := range []struct {
		name   string
		make   func() operators.Operator
		result []types.Type
		keys   []int
		ends   func(ms int) []int
		row    func(key, end, sum int) string
	}{
		{
			"group", func() operators.Operator {
				return NewGroup(GroupSpec{Types: ts, Keys: []int{0, 2}, Aggregates: sum, Due: 2, Early: 1})
			},
			[]types.Type{text, datetime, integer}, []int{0, 2}, func(ms int) []int { return []int{ms} },
			func(key, end, sum int) string { return fmt.Sprint(key, end, sum) },
		},
		{
			"hop", func() operators.Operator {
				return NewPanes(PaneSpec{Types: ts, Keys: []int{0}, Aggregates: sum, Window: WindowSpec{Kind: Hop, Rowtime: 2, Size: 30, Step: 10}})
			},
			[]types.Type{text, datetime, datetime, datetime, integer}, []int{0}, func(ms int) []int { return []int{ms + 10, ms + 20, ms + 30} },
			func(key, end, sum int) string { return fmt.Sprint(key, end-30, end, end-1, sum) },
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			script, sums := bufferedScript(c.ends)
			want := map[string]int{}
			for of, sum := range sums {
				want[c.row(of[0], of[1], sum)] = 1
			}
			op := func() operators.Operator { return byRow(c.make(), c.result, ts) }
			check(t, ot.Verify(t, ot.Case{New: op, Script: script, Routes: []any{routeBy(ts, c.keys...)}, AnyOrder: true})[0], want)
		})
	}
}

// A HOP that goes on after its buffer was stored makes windows of both keyed state and the buffer.
func TestHopMergesStoredPanes(t *testing.T) {
	const keys, steps = 300, 8
	ts := []types.Type{integer, integer, datetime}
	for checkpoint := range steps {
		var op *hop
		h := ot.Open(t, ot.Setup{New: func() operators.Operator {
			window := WindowSpec{Kind: Hop, Rowtime: 2, Size: 30, Step: 10}
			op = NewPanes(PaneSpec{Types: ts, Keys: []int{0}, Aggregates: []Aggregate{sumOf(1, false)}, Window: window}).(*hop)
			return byRow(op, []types.Type{integer, datetime, datetime, datetime, integer}, ts)
		}})
		sums := map[[2]int]int{}
		for step := range steps {
			var rows []change
			for i := range keys {
				key, ms := step*keys/3+i, (step-i%2)*10
				rows = append(rows, put(fmt.Sprint(key, i, ms)))
				for end := max(ms, step*10) + 10; end <= ms+30; end += 10 {
					sums[[2]int{key, end}] += i
				}
			}
			h.Watermark(0, flow.Time(step*10))
			if op.batch(batchOf(ts, rows...), 0); len(op.buffer.windows) == 0 {
				t.Fatalf("step %d is not in the buffer", step)
			}
			if step == checkpoint {
				h.Snapshot()
			}
		}
		h.Watermark(0, 1000)
		var want []change
		for of, sum := range sums {
			want = append(want, put(fmt.Sprint(of[0], of[1]-30, of[1], of[1]-1, sum)))
		}
		sameRows(t, ot.Take[change](h, 0), want)
	}
}

func sameRows(t *testing.T, got, want []change) {
	t.Helper()
	byText := func(a, b change) int { return strings.Compare(a.Row, b.Row) }
	slices.SortFunc(got, byText)
	if slices.SortFunc(want, byText); !slices.Equal(got, want) {
		t.Errorf("%d rows came that are not the %d that were wanted", len(got), len(want))
	}
}

// Chunks give back what they were given, also in memory that other rows have had.
func TestChunks(t *testing.T) {
	ts := []types.Type{integer, integer, text}
	var all chunks
	var reader chunkReader
	for _, sizes := range [][]int{{1, 1, 100, 100, 200, 1}, {100, 1, 3, 100, 100}} {
		var got, want []change
		for k, n := range sizes {
			for i := range n {
				want = append(want, put(fmt.Sprint(k, i, " -")))
			}
			b := batchOf(ts, want[len(want)-n:]...)
			all.add(FormOf(ts...), b, rowsOf(b))
		}
		for i := range all {
			got = append(got, changesOf(reader.read(&all[i]), ts)...)
			reset(&all[i])
		}
		all = all[:0]
		sameRows(t, got, want)
	}
}
