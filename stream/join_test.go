package stream_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/stream"
)

// visit is what sales are joined with.
type visit struct {
	User string
	Page string
}

func visitor(v *visit) string { return v.User }

// play2 is play for a step with sales on input 0 and visits on input 1.
func play2(t *testing.T, wire func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]), script ...[]operatortest.Event) [][]string {
	t.Helper()
	return playLast(t, func(j *stream.Job) {
		visits := stream.From(j, memory.Source([]visit{}, nil), stream.NoWatermarks[visit]())
		wire(stream.KeyBy(salesIn(j), userOf), stream.KeyBy(visits, visitor))
	}, script...)
}

// playLast runs the last step but its sinks of the job that wire makes.
func playLast(t *testing.T, wire func(j *stream.Job), script ...[]operatortest.Event) [][]string {
	t.Helper()
	j := stream.NewJob("play")
	wire(j)
	g, err := j.Build()
	if err != nil {
		t.Fatal(err)
	}
	var n *jobgraph.Node
	for _, m := range g.Nodes {
		if m.Kind != "sink" {
			n = m
		}
	}
	var all []operatortest.Event
	for _, s := range script {
		all = append(all, s...)
	}
	lines, err := operatortest.Run(operatortest.Setup{New: n.New}, all)
	if err != nil {
		t.Fatal(err)
	}
	for i := range lines {
		var records []string
		for _, l := range lines[i] {
			if !strings.HasPrefix(l, "watermark") {
				records = append(records, strings.ReplaceAll(l, "1970-01-01T00:00:", ""))
			}
		}
		lines[i] = records
	}
	return lines
}

func seen(s stream.Time, v ...visit) []operatortest.Event {
	return operatortest.Records(1, 1000*s, v...)
}

func bothAt(s stream.Time) []operatortest.Event {
	return []operatortest.Event{operatortest.Watermark(0, 1000*s), operatortest.Watermark(1, 1000*s)}
}

func bought(s *sale, v *visit, out *stream.Collector[string]) {
	out.Emit(fmt.Sprint(s.User, s.Amount, v.Page))
}

func TestIntervalJoin(t *testing.T) {
	got := play2(t, func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
		r := stream.IntervalJoin(s, v, stream.Between(-2*time.Second, time.Second).UpperBoundExclusive(), bought)
		discard(r)
		discard(stream.LateLeft[sale](r))
		discard(stream.LateRight[visit](r))
	}, at(5, sale{"ann", 1}), seen(3, visit{"ann", "/a"}), seen(2, visit{"ann", "/b"}), seen(6, visit{"ann", "/c"}), seen(5, visit{"bob", "/d"}), bothAt(6),
		at(5, sale{"ann", 2}), seen(5, visit{"ann", "/e"}), at(7, sale{"ann", 3}))
	wantLines(t, got[0], "ann1/a at 05.000Z", "ann3/c at 07.000Z")
	wantLines(t, got[1], "{User:ann Amount:2} at 05.000Z")
	wantLines(t, got[2], "{User:ann Page:/e} at 05.000Z")
}

func TestIntervalJoinUntil(t *testing.T) {
	got := play2(t, func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
		discard(stream.IntervalJoinUntil(s.Unique(), v, 0, func(s *sale) stream.Time { return stream.Time(s.Amount) * 1000 }, bought))
	}, seen(4, visit{"ann", "/a"}), at(3, sale{"ann", 6}), seen(6, visit{"ann", "/b"}), seen(7, visit{"ann", "/c"}), seen(2, visit{"ann", "/d"}))
	wantLines(t, got[0], "ann6/a at 04.000Z", "ann6/b at 06.000Z")
}

func TestJoin(t *testing.T) {
	got := play2(t, func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) { discard(stream.Join(s, v, bought)) },
		at(1, sale{"ann", 1}), seen(2, visit{"ann", "/a"}, visit{"bob", "/b"}), bothAt(60), at(3, sale{"ann", 2}, sale{"bob", 3}))
	wantLines(t, got[0], "ann1/a at 02.000Z", "ann2/a at 03.000Z", "bob3/b at 03.000Z")
}

func page(s *sale, v *visit) string {
	if v == nil {
		return fmt.Sprint(s.User, s.Amount)
	}
	return fmt.Sprint(s.User, s.Amount, v.Page)
}

func TestLeftJoin(t *testing.T) {
	got := play2(t, func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
		discard(stream.LeftJoin(s, v, page))
	},
		at(1, sale{"ann", 1}), seen(2, visit{"ann", "/a"}, visit{"ann", "/b"}), at(3, sale{"ann", 2}))
	wantLines(t, got[0], "{Op:+I Value:ann1} at 01.000Z", "{Op:-D Value:ann1} at 02.000Z", "{Op:+I Value:ann1/a} at 02.000Z",
		"{Op:+I Value:ann1/b} at 02.000Z", "{Op:+I Value:ann2/a} at 03.000Z", "{Op:+I Value:ann2/b} at 03.000Z")
}

func TestJoinChanges(t *testing.T) {
	for _, left := range []bool{false, true} {
		got := playLast(t, func(j *stream.Job) {
			sales := stream.KeyBy(stream.Inserts(salesIn(j)), func(c *stream.Change[sale]) string { return c.Value.User })
			visits := stream.KeyBy(stream.From(j, memory.Source([]stream.Change[visit]{}, nil), stream.NoWatermarks[stream.Change[visit]]()),
				func(c *stream.Change[visit]) string { return c.Value.User })
			if left {
				discard(stream.LeftJoinChanges(sales, visits, page))
			} else {
				discard(stream.JoinChanges(sales, visits, page))
			}
		}, operatortest.Records(0, 1, stream.Change[sale]{Value: sale{"ann", 1}}),
			operatortest.Records(1, 2, stream.Change[visit]{Value: visit{"ann", "/a"}},
				stream.Change[visit]{Op: stream.UpdateBefore, Value: visit{"ann", "/a"}}, stream.Change[visit]{Op: stream.UpdateAfter, Value: visit{"ann", "/b"}}))
		var ops []string
		for _, l := range got[0] {
			l, _, _ = strings.Cut(l, "} at ")
			ops = append(ops, strings.Replace(strings.TrimPrefix(l, "{Op:"), " Value:", "", 1))
		}
		want := "+Iann1/a -Dann1/a +Iann1/b"
		if left {
			want = "+Iann1 -Dann1 +Iann1/a -Dann1/a +Iann1 -Dann1 +Iann1/b"
		}
		if g := strings.Join(ops, " "); g != want {
			t.Errorf("left %v: got %s, want %s", left, g, want)
		}
	}
}

func TestWindowJoinAndCoGroup(t *testing.T) {
	script := [][]operatortest.Event{at(1, sale{"ann", 1}, sale{"bob", 2}), seen(2, visit{"ann", "/a"}), seen(11, visit{"ann", "/b"}), bothAt(10), at(3, sale{"ann", 4})}
	got := play2(t, func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
		r := stream.WindowJoin(s, v, stream.TumblingWindow(10*time.Second), func(w *stream.WindowResult[string], s *sale, v *visit, out *stream.Collector[string]) {
			out.Emit(w.Key + page(s, v))
		})
		discard(r)
		discard(stream.LateLeft[sale](r))
	}, script...)
	wantLines(t, got[0], "annann1/a at 09.999Z")
	wantLines(t, got[1], "{User:ann Amount:4} at 03.000Z")
	got = play2(t, func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
		discard(stream.CoGroup(s, v, stream.SessionWindow(5*time.Second), func(w *stream.WindowResult[string], s []sale, v []visit, out *stream.Collector[string]) {
			out.Emit(fmt.Sprint(w.Key, len(s), len(v)))
		}))
	}, script...)
	wantLines(t, got[0], "bob1 0 at 05.999Z", "ann1 1 at 06.999Z", "ann0 1 at 15.999Z")
}

func TestTopN(t *testing.T) {
	less := func(a, b *sale) bool { return a.Amount > b.Amount }
	got := play(t, func(s stream.Stream[sale]) { discard(stream.TopN(stream.KeyBy(s, userOf), 2, less)) },
		at(1, sale{"ann", 1}, sale{"ann", 3}, sale{"ann", 2}, sale{"ann", 2}))
	wantLines(t, got[0], "{Op:+I Value:{User:ann Amount:1}} at 01.000Z", "{Op:+I Value:{User:ann Amount:3}} at 01.000Z",
		"{Op:-D Value:{User:ann Amount:1}} at 01.000Z", "{Op:+I Value:{User:ann Amount:2}} at 01.000Z")
	got = play(t, func(s stream.Stream[sale]) { discard(stream.TopNRanked(stream.KeyBy(s, userOf), 1, less)) },
		at(1, sale{"ann", 1}, sale{"ann", 3}))
	wantLines(t, got[0], "{Op:+I Value:{Rank:1 Value:{User:ann Amount:1}}} at 01.000Z",
		"{Op:-U Value:{Rank:1 Value:{User:ann Amount:1}}} at 01.000Z", "{Op:+U Value:{Rank:1 Value:{User:ann Amount:3}}} at 01.000Z")
}

func TestKeep(t *testing.T) {
	script := [][]operatortest.Event{at(2, sale{"ann", 1}), at(1, sale{"ann", 2}), at(2, sale{"ann", 3})}
	for name, c := range map[string]struct {
		keep func(k stream.Keyed[string, sale]) stream.Stream[stream.Change[sale]]
		want string
	}{
		"last":     {func(k stream.Keyed[string, sale]) stream.Stream[stream.Change[sale]] { return stream.KeepLast(k) }, "+I1 -U1 +U2 -U2 +U3"},
		"latest":   {func(k stream.Keyed[string, sale]) stream.Stream[stream.Change[sale]] { return stream.KeepLatest(k) }, "+I1 -U1 +U3"},
		"earliest": {func(k stream.Keyed[string, sale]) stream.Stream[stream.Change[sale]] { return stream.KeepEarliest(k) }, "+I1 -U1 +U2"},
	} {
		got := play(t, func(s stream.Stream[sale]) { discard(c.keep(stream.KeyBy(s, userOf))) }, script...)
		if g := amounts(got[0]); g != c.want {
			t.Errorf("%s: got %s, want %s", name, g, c.want)
		}
	}
	got := play(t, func(s stream.Stream[sale]) { discard(stream.KeepFirst(stream.KeyBy(s, userOf))) }, script...)
	wantLines(t, got[0], "{User:ann Amount:1} at 02.000Z")
}

// amounts shortens changes of sales to ops and amounts.
func amounts(lines []string) string {
	var ops []string
	for _, l := range lines {
		op, rest, _ := strings.Cut(strings.TrimPrefix(l, "{Op:"), " ")
		_, rest, _ = strings.Cut(rest, "Amount:")
		amount, _, _ := strings.Cut(rest, "}")
		ops = append(ops, op+amount)
	}
	return strings.Join(ops, " ")
}

func TestGroupAggregate(t *testing.T) {
	most := stream.Aggregate[sale, int64]{Add: func(m *int64, v *sale) { *m = max(*m, v.Amount) }}
	result := func(u string, m *int64) string { return fmt.Sprint(u, *m) }
	got := play(t, func(s stream.Stream[sale]) { discard(stream.GroupAggregate(stream.KeyBy(s, userOf), most, result)) },
		at(1, sale{"ann", 3}, sale{"ann", 2}, sale{"ann", 4}))
	wantLines(t, got[0], "{Op:+I Value:ann3} at 01.000Z", "{Op:-U Value:ann3} at 01.000Z", "{Op:+U Value:ann4} at 01.000Z")
}

func TestAggregateChanges(t *testing.T) {
	sum := stream.Aggregate[sale, int64]{
		Add:     func(n *int64, v *sale) { *n += v.Amount },
		Retract: func(n, less *int64) { *n -= *less },
	}
	got := playLast(t, func(j *stream.Job) {
		k := stream.KeyBy(stream.Inserts(salesIn(j)), func(c *stream.Change[sale]) string { return c.Value.User })
		discard(stream.AggregateChanges(k, sum, func(u string, n *int64) string { return fmt.Sprint(u, *n) }))
	}, operatortest.Records(0, 1000, stream.Change[sale]{Value: sale{"ann", 3}}, stream.Change[sale]{Value: sale{"ann", 4}},
		stream.Change[sale]{Op: stream.Delete, Value: sale{"ann", 3}}, stream.Change[sale]{Op: stream.Delete, Value: sale{"ann", 4}}))
	wantLines(t, got[0], "{Op:+I Value:ann3} at 01.000Z", "{Op:-U Value:ann3} at 01.000Z", "{Op:+U Value:ann7} at 01.000Z",
		"{Op:-U Value:ann7} at 01.000Z", "{Op:+U Value:ann4} at 01.000Z", "{Op:-D Value:ann4} at 01.000Z")
}

func TestDistinctCounts(t *testing.T) {
	amountOf := func(v *sale) int64 { return v.Amount }
	got := play(t, func(s stream.Stream[sale]) {
		discard(stream.AggregateWindow(stream.KeyBy(s, userOf).Window(stream.SlidingWindow(4*time.Second, 2*time.Second)), stream.DistinctCount(amountOf),
			func(w *stream.WindowResult[string], d *stream.DistinctSet[int64]) int { return d.Len() }))
	}, at(1, sale{"ann", 1}, sale{"ann", 1}, sale{"ann", 2}), at(3, sale{"ann", 2}, sale{"ann", 3}))
	wantLines(t, got[0], "2 at 01.999Z", "3 at 03.999Z", "2 at 05.999Z")
	got = play(t, func(s stream.Stream[sale]) {
		discard(stream.GroupDistinct(stream.KeyBy(s, userOf), []stream.Distinct[sale, int64]{{Value: amountOf}},
			func(n *int, v *sale, fresh []uint32) { *n += int(fresh[0]) }, func(u string, n *int) string { return fmt.Sprint(u, *n) }))
	}, at(1, sale{"ann", 1}, sale{"ann", 1}, sale{"ann", 2}))
	wantLines(t, got[0], "{Op:+I Value:ann1} at 01.000Z", "{Op:-U Value:ann1} at 01.000Z", "{Op:+U Value:ann2} at 01.000Z")
}

func TestJoinMistakesAreReported(t *testing.T) {
	for want, wire := range map[string]func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]){
		"here: the function is nil": func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
			discard(stream.Join[string, sale, visit, string](s, v, nil, stream.Name("here")))
		},
		"must not be above": func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
			discard(stream.IntervalJoin(s, v, stream.Between(2*time.Second, time.Second), bought))
		},
		"whole milliseconds": func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
			discard(stream.IntervalJoin(s, v, stream.Between(0, time.Microsecond), bought))
		},
		"until is nil": func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
			discard(stream.IntervalJoinUntil(s, v, 0, nil, bought))
		},
		"the zero Keyed": func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
			discard(stream.LeftJoin(s, stream.Keyed[string, visit]{}, page))
		},
		"TimeToLive applies only to": func(s stream.Keyed[string, sale], _ stream.Keyed[string, visit]) {
			discard(s.TimeToLive(time.Hour).Window(stream.TumblingWindow(time.Second)).Reduce(sumOf))
		},
		"an interval join cannot have a time to live": func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
			discard(stream.IntervalJoin(s, v.TimeToLive(time.Hour), stream.Between(0, time.Second), bought))
		},
		"TimeToLive of 0s: it must be positive": func(s stream.Keyed[string, sale], _ stream.Keyed[string, visit]) {
			discard(stream.KeepFirst(s.TimeToLive(0)))
		},
		"N is 0": func(s stream.Keyed[string, sale], _ stream.Keyed[string, visit]) {
			discard(stream.TopN(s, 0, func(a, b *sale) bool { return false }))
		},
		"Retract is nil": func(s stream.Keyed[string, sale], _ stream.Keyed[string, visit]) {
			k := stream.KeyBy(stream.Inserts(stream.KeepFirst(s)), func(c *stream.Change[sale]) string { return c.Value.User })
			discard(stream.AggregateChanges(k, stream.Aggregate[sale, int]{Add: count}, func(string, *int) int { return 0 }))
		},
		"global windows never end": func(s stream.Keyed[string, sale], v stream.Keyed[string, visit]) {
			discard(stream.CoGroup(s, v, stream.GlobalWindow(), func(*stream.WindowResult[string], []sale, []visit, *stream.Collector[string]) {}))
		},
		"0 columns": func(s stream.Keyed[string, sale], _ stream.Keyed[string, visit]) {
			discard(stream.GroupDistinct[string, sale, int](s, nil, func(*int, *sale, []uint32) {}, func(string, *int) int { return 0 }))
		},
	} {
		j := stream.NewJob("mistakes")
		visits := stream.From(j, memory.Source([]visit{}, nil), stream.NoWatermarks[visit]())
		wire(stream.KeyBy(salesIn(j), userOf), stream.KeyBy(visits, visitor))
		if _, err := j.Build(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("built with %v, want %q", err, want)
		}
	}
}
