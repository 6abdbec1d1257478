package operators_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

// testTTL has steps of 100 ms.
const testTTL flow.Time = 800

// expiringOperators emit something else for a key's first record than for its repetition.
func expiringOperators(ttl flow.Time) map[string]func() operators.Operator {
	key := mustKey[int64]()
	add := func(acc, v *score) { acc.Points += v.Points }
	return map[string]func() operators.Operator{
		"reduce": func() operators.Operator {
			return operators.NewReduce(operators.ReduceSpec[int64, score]{Key: teamOf, KeyType: key, Reduce: add, Codec: scoreCodec(), TTL: ttl})
		},
		"group": func() operators.Operator {
			return operators.NewGroup(operators.GroupSpec[int64, score, score, score]{
				Key: teamOf, KeyType: key, Add: add, Codec: codec.MustFor[operators.Counted[score]](), TTL: ttl,
				Result: func(team *int64, acc *score) score { return score{Team: *team, Points: acc.Points} },
			})
		},
		"first": func() operators.Operator {
			return operators.NewKeepFirst(operators.KeepFirstSpec[int64, score]{Key: teamOf, KeyType: key, TTL: ttl})
		},
		"last": func() operators.Operator {
			return operators.NewDedup(operators.DedupSpec[int64, score]{Key: teamOf, KeyType: key, Codec: scoreCodec(), TTL: ttl})
		},
		"top": func() operators.Operator {
			return operators.NewTopN(operators.TopNSpec[int64, score, score]{
				Key: teamOf, KeyType: key, N: 1, Less: higher, Codec: scoreCodec(), TTL: ttl,
				Emit: func(_ operators.Op, _ int, v *score, t flow.Time, out operators.Next[score]) { out(v, t) },
			})
		},
	}
}

func TestKeysExpireAfterTheirLastRecord(t *testing.T) {
	one := ot.Record(0, score{Team: 1, Points: 1}, 0)
	for name, newOperator := range expiringOperators(testTTL) {
		t.Run(name, func(t *testing.T) {
			plain := func(script ...ot.Event) []string {
				lines, err := ot.Run(ot.Setup{New: expiringOperators(0)[name]}, script)
				if err != nil {
					t.Fatal(err)
				}
				return recordLines(lines[0])
			}
			script := []ot.Event{ot.Clock(99), one, ot.Clock(899), one, ot.Clock(1600), one, ot.Clock(2500), one}
			got := recordLines(ot.Verify(t, ot.Case{New: newOperator, Script: script, Routes: []any{scoreRoute}})[0])
			if want := append(plain(one, one, one), plain(one)...); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// The state of a job that gets a time to live is kept, and expires without further records. Without one again, it stays.
func TestATimeToLiveIsAddedAndRemoved(t *testing.T) {
	const keys = 1100
	for name, plain := range expiringOperators(0) {
		for _, s := range []ot.Setup{{}, {Disk: true, Memory: 16 << 10}, {Disk: true, Memory: 16 << 10, Incremental: true}} {
			t.Run(fmt.Sprint(name, s.Disk, s.Incremental), func(t *testing.T) {
				open := func(newOperator func() operators.Operator, until flow.Time, from ...*ot.Snapshot) *ot.Harness {
					s.New, s.Restore, s.Start = newOperator, from, 5000
					h := ot.Open(t, s)
					h.Clock(s.Start + until)
					return h
				}
				feed := func(h *ot.Harness) string {
					for team := range int64(keys) {
						ot.Push(h, 0, score{Team: team, Points: 1}, 0)
					}
					return fmt.Sprint(h.TakeAll(0))
				}
				h, expiring := open(plain, 1), expiringOperators(testTTL)[name]
				first, saved, repeated := feed(h), h.Snapshot(), feed(h)
				if first == repeated {
					t.Fatal("the output does not depend on the state")
				}
				if feed(open(expiring, testTTL, saved)) != repeated {
					t.Error("restored keys have expired early")
				}
				aged := open(expiring, 1, saved).Snapshot()
				if feed(open(expiring, testTTL+100, aged)) != first {
					t.Error("restored keys have not expired")
				}
				if feed(open(plain, 2*testTTL, aged)) != repeated {
					t.Error("keys have expired without a time to live")
				}
			})
		}
	}
}

// expiringJoin joins scores by team. Negative points retract the score with that name.
func expiringJoin(outer bool, left, right flow.Time) func() operators.Operator {
	side := func(ttl flow.Time) operators.JoinSide[int64, score] {
		return operators.JoinSide[int64, score]{
			Key: teamOf, Codec: scoreCodec(), TTL: ttl,
			Retracts: func(s *score) bool { return s.Points < 0 }, Same: func(a, b *score) bool { return a.Name == b.Name },
		}
	}
	return func() operators.Operator {
		return operators.NewJoin(operators.JoinSpec[int64, score, score, string]{
			Left: side(left), Right: side(right), KeyType: mustKey[int64](), Outer: outer,
			Emit: func(op operators.Op, l, r *score, t flow.Time, out operators.Next[string]) {
				if r == nil {
					r = &score{Name: "NULL"}
				}
				out(new(fmt.Sprint(op, " ", l.Name, " ", r.Name)), t)
			},
		})
	}
}

func TestRecordsOfAJoinExpireOneByOne(t *testing.T) {
	type stored struct {
		score
		side  int
		until flow.Time
	}
	rng, ttls := rand.New(rand.NewPCG(1, 2)), [2]flow.Time{testTTL, 2 * testTTL}
	var model []stored
	var script []ot.Event
	var want []string
	for now := flow.Time(70); now < 4000; now += 70 {
		model = slices.DeleteFunc(model, func(s stored) bool { return s.until <= now })
		s := stored{score: score{Team: rng.Int64N(2), Name: fmt.Sprint(rng.IntN(4))}, side: rng.IntN(2)}
		step, op, known := ttls[s.side]/8, operators.Insert, true
		s.until = (now/step+1)*step + ttls[s.side]
		if rng.IntN(3) > 0 {
			model = slices.Insert(model, 0, s)
		} else {
			at := slices.IndexFunc(model, func(o stored) bool { return o.side == s.side && o.score == s.score })
			s.Points, op, known = -1, operators.Delete, at >= 0
			model = slices.Delete(model, max(at, 0), at+1)
		}
		script = append(script, ot.Clock(now), ot.Record(s.side, s.score, 0))
		for _, o := range slices.Backward(model) {
			if known && o.side != s.side && o.Team == s.Team {
				var names [2]string
				names[s.side], names[o.side] = s.Name, o.Name
				want = append(want, fmt.Sprint(op, " ", names[0], " ", names[1], " at ", flow.Time(0)))
			}
		}
	}
	join := expiringJoin(false, ttls[0], ttls[1])
	got := ot.Verify(t, ot.Case{New: join, Script: script, Routes: []any{scoreRoute, scoreRoute}, Shuffles: -1})
	if lines := recordLines(got[0]); !slices.Equal(lines, want) {
		t.Errorf("got %q, want %q", lines, want)
	}
}

func TestALeftJoinRetractsOnlyPaddingThatItHasEmitted(t *testing.T) {
	h := ot.Open(t, ot.Setup{New: expiringJoin(true, 4*testTTL, testTTL)})
	named := func(side int, name string) ot.Event { return ot.Record(side, score{Name: name}, 0) }
	h.Do(named(1, "x"), named(0, "a"), ot.Clock(2*testTTL), named(1, "y"), ot.Clock(10*testTTL), named(0, "b"))
	if got, want := ot.Take[string](h, 0), []string{"+I a x", "+I a y", "+I b NULL"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
