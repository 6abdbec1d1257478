package values

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/stream"
)

var (
	valueSeeds = flag.Int("value-seeds", 0, "how many random jobs TestValues compares with plain models; 0 is 20, or 5 with -short")
	valueSeed  = flag.Int64("value-seed", 0, "the one seed that TestValues runs")
)

// oddRecords makes records whose times go forth and back by less than 3 s.
func oddRecords(rnd *rand.Rand, n int) (all []odd) {
	zero := math.Copysign(0, -1)
	keys := []float64{0, zero, math.NaN(), math.Float64frombits(0x7ff8000000000123), math.Inf(1), 1, -1.5}
	values := []float64{0, zero, math.NaN(), math.Inf(1), math.Inf(-1), 1, 2, -2, 0.25, 1, 3, 5}
	pick := func(from []float64) float64 { return from[rnd.IntN(len(from))] }
	for i := range n {
		v := odd{ID: int64(i + 1), At: stream.Time(i/2*second + rnd.IntN(3*second)), Key: pick(keys), F: pick(values)}
		for range rnd.IntN(3) {
			if v.M == nil {
				v.M = map[string]float64{}
			}
			v.M[string(rune('a'+rnd.IntN(3)))] = pick(values)
		}
		if rnd.IntN(3) > 0 {
			p := pick(values)
			v.P = &p
		}
		v.S = make([]int64, 0, 4) // room that a copy shares
		for range rnd.IntN(3) {
			v.S = append(v.S, int64(rnd.IntN(9)))
		}
		if len(v.S) == 0 {
			v.S = nil
		}
		all = append(all, v)
	}
	return all
}

func oddStream(job *stream.Job, name string, in []odd) stream.Stream[odd] {
	w := stream.BoundedOutOfOrderness[odd](3 * time.Second).WithTimestamp(func(v *odd) stream.Time { return v.At })
	return stream.From(job, memory.Source(in, nil), w, stream.Name(name), stream.Parallelism(1))
}

// TestValues runs all queries side by side, over the same records, and compares them with their models.
func TestValues(t *testing.T) {
	if *valueSeed != 0 {
		oddJob(t, *valueSeed)
		return
	}
	seeds := 20
	if testing.Short() {
		seeds = 5
	}
	for seed := range cmp.Or(*valueSeeds, seeds) {
		if oddJob(t, int64(seed+1)); t.Failed() {
			t.Fatalf("run it alone with -value-seed=%d", seed+1)
		}
	}
}

func oddJob(t *testing.T, seed int64) {
	t.Helper()
	rnd := rand.New(rand.NewPCG(uint64(seed), 0))
	left, right := oddRecords(rnd, rnd.IntN(40)), oddRecords(rnd, rnd.IntN(25))
	l, r := copies(left), copies(right)
	job, out := stream.NewJob("values"), memory.Collect[line]()
	ls, rs := stream.KeyBy(oddStream(job, "left", l), oddKey), stream.KeyBy(oddStream(job, "right", r), oddKey)
	for _, q := range queries {
		stream.Map(q.run(ls, rs), func(v *line) line { return line{q.name, v.Text, v.Weight} }).To(out)
	}
	cfg := local.Config{Parallelism: 1 + rnd.IntN(3), DisableChaining: rnd.IntN(3) == 0}
	if rnd.IntN(3) == 0 {
		cfg.CheckpointInterval = 5 * time.Millisecond
	}
	if _, err := local.Run(t.Context(), job, cfg); err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	got := map[string]map[string]int64{}
	for _, q := range queries {
		got[q.name] = map[string]int64{}
	}
	for _, v := range out.Values() {
		got[v.Query][v.Text] += v.Weight
	}
	for _, q := range queries {
		for _, text := range q.want(copies(left), copies(right)) {
			got[q.name][text]--
		}
		for _, text := range slices.Sorted(maps.Keys(got[q.name])) {
			if n := got[q.name][text]; n != 0 {
				t.Errorf("seed %d: %s: %+d times %s", seed, q.name, n, text)
			}
		}
	}
	if a, b := fmt.Sprint(l, r), fmt.Sprint(left, right); a != b {
		t.Errorf("seed %d: the source's records were changed:\n%s\n%s", seed, a, b)
	}
}

// TestValuesVerify runs the operators of all queries in the ways of operatortest, which must make no difference.
func TestValuesVerify(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	left, right := oddRecords(rnd, 16), oddRecords(rnd, 12)
	for _, q := range queries {
		t.Run(q.name, func(t *testing.T) {
			job, out := stream.NewJob("values"), memory.Collect[line]()
			ls, rs := oddStream(job, "left", nil), oddStream(job, "right", nil)
			rs.To(memory.Collect[odd]()) // a query may have no use for it
			q.run(stream.KeyBy(ls, oddKey), stream.KeyBy(rs, oddKey)).To(out)
			g, err := job.Build()
			if err != nil {
				t.Fatal(err)
			}
			for _, n := range g.Nodes {
				c := operatortest.Case{New: n.New, AnyOrder: true, Shuffles: -1}
				for _, e := range g.Edges {
					route, ok := e.Route.(operators.HashRoute[odd])
					if e.To == n.ID && ok {
						c.Routes = append(c.Routes, route.One)
					}
				}
				if len(c.Routes) == 0 {
					continue // its input is not odd records by key
				}
				var script []operatortest.Event
				for i := range max(len(left), len(right)) {
					for lane, in := range [][]odd{left, right}[:len(c.Routes)] {
						if i < len(in) {
							script = append(script, operatortest.Record(lane, in[i].clone(), in[i].At))
						}
						script = append(script, operatortest.Watermark(lane, flow.Time(i/2*second-1)))
					}
				}
				c.Script = script
				if got := operatortest.Verify(t, c); len(got[0]) < 2 {
					t.Errorf("%s made only %q", n.Name, got[0])
				}
			}
		})
	}
}
