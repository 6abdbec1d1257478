package opstate

import (
	"cmp"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
)

func TestTimerBufferIsAStablySortedList(t *testing.T) {
	type entry struct {
		time flow.Time
		key  string
	}
	for seed := range uint64(24) {
		r := rand.New(rand.NewPCG(seed, 0))
		q, spread := timerBuffer{byKey: seed%2 == 0}, []int64{1, 20, 100_000}[seed%3]
		var model, got, want []entry
		now := flow.Time(-spread)
		for step := range 40 {
			for range r.IntN(1 << r.IntN(13)) {
				e := entry{now + flow.Time(r.Int64N(8*spread)-spread), strings.Repeat("k", r.IntN(3)) + fmt.Sprint(r.IntN(50))[1:]}
				if r.IntN(2000) == 0 {
					e.time = []flow.Time{flow.MinTime, flow.MaxTime}[r.IntN(2)]
				}
				q.add(e.time, e.key)
				model = append(model, e)
			}
			slices.SortStableFunc(model, func(a, b entry) int {
				if q.byKey && a.time == b.time {
					return strings.Compare(a.key, b.key)
				}
				return cmp.Compare(a.time, b.time)
			})
			if q.n != len(model) || len(model) > 0 && q.next() != model[0].time || len(q.runs) > 2+2*bits.Len(uint(q.n)) {
				t.Fatalf("seed %d: %d entries from %d on in %d runs, but the list has %d", seed, q.n, q.next(), len(q.runs), len(model))
			}
			limit := r.IntN(1 << 12)
			now += flow.Time(r.Int64N(2 * spread))
			if step == 39 {
				now, limit = flow.MaxTime, len(model)+1
			}
			for range limit {
				if at, key, ok := q.pop(now); ok {
					got = append(got, entry{at, key})
				}
				if len(model) > 0 && model[0].time <= now {
					want, model = append(want, model[0]), model[1:]
				}
			}
		}
		if !slices.Equal(got, want) || q.bytes() != 0 {
			t.Fatalf("seed %d: %d keys have left, which are not the %d of the list; %d bytes are left", seed, len(got), len(want), q.bytes())
		}
	}
}
