package operators_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

// entry is a record that may be taken back.
type entry struct {
	Key, N int64
	Back   bool
}

func groupSpec() operators.GroupSpec[int64, entry, int64, string] {
	return operators.GroupSpec[int64, entry, int64, string]{
		Key: func(e *entry) int64 { return e.Key }, KeyType: mustKey[int64](),
		Create:   func() int64 { return 1000 },
		Add:      func(sum *int64, e *entry) { *sum += e.N },
		Retracts: func(e *entry) bool { return e.Back },
		Retract:  func(sum *int64, e *entry) { *sum -= e.N },
		Codec:    operators.CountedCodec(codec.MustFor[int64]()),
		Result:   func(k *int64, sum *int64) string { return fmt.Sprintf("%d is %d", *k, *sum) },
	}
}

func TestGroup(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 3))
	var live []entry
	var script []ot.Event
	for i := range 120 {
		e := entry{Key: int64(rng.IntN(5)), N: int64(i)}
		if at := rng.IntN(len(live) + 2); at < len(live) {
			e = live[at]
			live = slices.Delete(live, at, at+1)
			e.Back = true
		} else {
			live = append(live, e)
		}
		script = append(script, ot.Record(0, e, flow.Time(i)))
	}
	script = append(script, ot.Record(0, entry{Key: 77, Back: true}, 200)) // never there
	got := ot.Verify(t, ot.Case{
		New:    func() operators.Operator { return operators.NewGroup(groupSpec()) },
		Script: script, Routes: []any{func(e *entry) uint64 { return mustKey[int64]().Hash(&e.Key) }},
	})
	sums := map[int64]int64{}
	for _, e := range live {
		if _, ok := sums[e.Key]; !ok {
			sums[e.Key] = 1000
		}
		sums[e.Key] += e.N
	}
	var want []string
	for k, sum := range sums {
		want = append(want, fmt.Sprintf("%d is %d", k, sum))
	}
	var lines []string
	for _, l := range recordLines(got[0]) { // {Op:+I Value:…} at …
		op, row, _ := strings.Cut(strings.TrimPrefix(l, "{Op:"), " Value:")
		value, at, _ := strings.Cut(row, "} at ")
		lines = append(lines, op+" "+value+" at "+at)
	}
	if rows := trimmed(leftOver(t, lines)); !slices.Equal(rows, sortedLines(want)) {
		t.Errorf("got %q, want %q", rows, sortedLines(want))
	}
}

func TestGroupMistakes(t *testing.T) {
	for want, spoil := range map[string]func(s *operators.GroupSpec[int64, entry, int64, string]){
		"no key":         func(s *operators.GroupSpec[int64, entry, int64, string]) { s.Key = nil },
		"no function":    func(s *operators.GroupSpec[int64, entry, int64, string]) { s.Result = nil },
		"has no Retract": func(s *operators.GroupSpec[int64, entry, int64, string]) { s.Retract = nil },
		"no codec":       func(s *operators.GroupSpec[int64, entry, int64, string]) { s.Codec = nil },
	} {
		s := groupSpec()
		spoil(&s)
		err := ot.OpenError(t, ot.Setup{New: func() operators.Operator { return operators.NewGroup(s) }})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: opened with %v", want, err)
		}
	}
}

func BenchmarkGroup(b *testing.B) {
	for _, keys := range []uint64{1000, 1_000_000} {
		b.Run(fmt.Sprintf("keys=%d", keys), func(b *testing.B) {
			feed(b, operators.NewGroup(operators.GroupSpec[uint64, amount, int64, amount]{
				Key: func(v *amount) uint64 { return v.Key }, KeyType: mustKey[uint64](),
				Add:    func(sum *int64, v *amount) { *sum += v.N },
				Codec:  codec.MustFor[operators.Counted[int64]](),
				Result: func(k *uint64, sum *int64) amount { return amount{*k, *sum} },
			}), keys)
		})
	}
}
