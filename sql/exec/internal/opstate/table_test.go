package opstate

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

func TestLookaheadKeepsTheOrderOfTimers(t *testing.T) {
	const keys, visitsOfKey = 500, 4
	visits := func(lookahead flow.Time) (all []string) {
		o, random := &timerOperator{}, rand.New(rand.NewPCG(1, 2))
		ot.Open(t, ot.Setup{New: func() operators.Operator { return o }})
		o.timers.OneTimePerCall, o.timers.Lookahead = true, lookahead
		for key := range keys {
			left, _ := o.table.GetOrCreate(fmt.Sprint(key))
			*left = visitsOfKey
			o.timers.Add(flow.Time(random.IntN(100)), fmt.Sprint(key))
		}
		for _, now := range []flow.Time{10, 50, flow.MaxTime} {
			o.table.FireTimers(o.ctx, o.timers, now, func(left *int64) bool { return *left == 0 }, func(at flow.Time, key string, left *int64) {
				all = append(all, fmt.Sprintln(now, at, key))
				*left--
				o.timers.Add(at+flow.Time(random.IntN(20)), key)
			})
		}
		o.table.ForEach(func(key string, _ *int64) { t.Errorf("key %s is left", key) })
		return all
	}
	if got, want := visits(15), visits(0); !slices.Equal(got, want) || len(got) != keys*visitsOfKey {
		t.Errorf("got %q, want %q", got, want)
	}
}
