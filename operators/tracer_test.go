package operators

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/keyed"
)

// travelled writes down what a channel carries.
type travelled struct{ lines []string }

func (*travelled) Empty(int) flow.Batch { return nil }

func (s *travelled) Ship(c int, e flow.Element) {
	switch e := e.(type) {
	case *flow.Records[int64]:
		s.lines = append(s.lines, fmt.Sprintf("%d: %v", c, e.Values))
	case flow.Trace:
		s.lines = append(s.lines, fmt.Sprintf("%d: trace", c))
	}
}

// TestFollowedRecordComesFirst: a record that is followed begins a batch, behind its trace, and the others keep their order.
func TestFollowedRecordComesFirst(t *testing.T) {
	for _, watermark := range []flow.Time{flow.MinTime, 5} {
		var out Output[int64]
		var sent travelled
		spec := PartitionSpec{Strategy: Hash, Channels: 2, MaxParallelism: 2, Route: func(v *int64) uint64 { return uint64(*v) << 63 }}
		tail, err := out.Partition(spec, &sent)
		if err != nil {
			t.Fatal(err)
		}
		var spans []flow.Span
		tr := &Tracer{Wall: func() int64 { return 1 }, Random: func() uint64 { return 7 }, Report: func(s flow.Span) { spans = append(spans, s) }}
		tr.attach(&Chain{steps: []Step{{}}, outs: [][]OutputPort{{&out}}, tails: []Partition{tail}}, []*Counters{{}})
		tail.Watermark(flow.Watermark{Time: watermark})
		emit := out.Next()
		for i := range int64(4) {
			emit(&i, 10)
		}
		v := int64(4)
		tr.enter(0, flow.Trace{}, "")
		emit(&v, 10)
		emit(&v, 10)
		tr.leave()
		for i := int64(5); i < 7; i++ {
			emit(&i, 10)
		}
		tail.Flush()
		to := int(flow.SubtaskOf(flow.KeyGroup(0, 2), 2, 2)) // where even numbers go
		want := []string{fmt.Sprintf("%d: [0 2]", to), fmt.Sprintf("%d: trace", to), fmt.Sprintf("%d: [4 4 6]", to), fmt.Sprintf("%d: [1 3 5]", 1-to)}
		slices.Sort(want[2:])
		got := slices.Clone(sent.lines)
		slices.Sort(got[min(2, len(got)):])
		if !slices.Equal(got, want) {
			t.Errorf("from watermark %v on: sent %q, want %q", watermark, sent.lines, want)
		}
		if len(spans) != 1 || spans[0].Children != 1 || spans[0].Out != "4\n4" || spans[0].Trace == (flow.TraceID{}) {
			t.Errorf("spans %+v", spans)
		}
	}
}

// TestSampler: one record in ten is chosen, but not more than three in a second.
func TestSampler(t *testing.T) {
	var s sampler[int]
	tr := &Tracer{Wanted: func() Sampling { return Sampling{Every: 10, PerSecond: 3} }}
	var followed []int64
	for s.read < 100 {
		n, watch := s.plan(tr, 4, flow.Time(s.read/70*1000))
		if !watch {
			s.read += int64(n)
		} else if _, ok := s.choose(new(int)); ok && n == 1 {
			followed = append(followed, s.read-1)
		}
	}
	if want := []int64{9, 19, 29, 70, 80, 90}; !slices.Equal(followed, want) {
		t.Errorf("followed are %v, want %v", followed, want)
	}
}

func TestLinksAreBounded(t *testing.T) {
	var l Links[int, int]
	tr := &Tracer{Wall: func() int64 { return 1 }, current: &visit{}}
	for i := range 10 * maxLinks {
		l.KeepHashed(tr, i, uint64(i), i, "")
	}
	wrong := 0
	for i := range 10 * maxLinks {
		if may := l.MayHave(uint64(i)); l.Has(i) && !may {
			t.Fatalf("the filter has lost %d", i)
		} else if may && !l.Has(i) {
			wrong++
		}
	}
	if wrong > maxLinks {
		t.Errorf("the filter has %d keys that are gone", wrong)
	}
	if l.n > maxLinks || len(l.byKey) != l.n || l.Has(0) || len(l.Take(10*maxLinks-1, nil)) != 1 {
		t.Errorf("%d links of %d keys", l.n, len(l.byKey))
	}
}

// TestHotKeys: every other record has one key, a pattern that a fixed stride would miss or see alone.
func TestHotKeys(t *testing.T) {
	var runner TaskRunner
	asked := 0
	route := HashRoute[int]{Key: func(v *int) any { asked++; return *v }}
	b := flow.NewRecords[int](1000)
	var hot []HotKey
	for batch := range 1000 {
		b.Reset()
		for i := range 1000 {
			b.Append(new((1000*batch+i)*(i%2)), 0)
		}
		if runner.keys.sample(b, b.Len(), false, route); batch%100 == 99 {
			hot = runner.HotKeys()
		}
	}
	if len(hot) != 1 || hot[0].Key != "0" || hot[0].Share < 0.4 || hot[0].Share > 0.6 || asked > 2000 {
		t.Errorf("%v, after a look at %d of a million keys", hot, asked)
	}
}

func TestLongListShowsBothEnds(t *testing.T) {
	store := keyed.Side[int, int]{Codec: codec.MustFor[int]()}
	key, _ := codec.KeyFor[int]()
	if err := new(keyed.Records[int]).Open(new(Context).State(), key, nil, &store); err != nil {
		t.Fatal(err)
	}
	var list keyed.Chain
	want := map[int]string{0: "", 1: "[0]", 5: "[0,1,2,3,4]", 1000: `[0,1,"… 996 more",998,999]`}
	for n := range 1001 {
		if text, ok := want[n]; ok && stateText(chainState(&store.Pool, list)) != text {
			t.Errorf("got %s, want %s", stateText(chainState(&store.Pool, list)), text)
		}
		store.Append(&list, &n, 0)
	}
}
