package engine

import (
	"testing"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/node/settings"
)

func TestBudgetsFollowTheMemoryLimit(t *testing.T) {
	const mib = 1 << 20
	defer heapgoal.SetLimit(heapgoal.Limit())
	heapgoal.SetLimit(200 * mib)
	for _, c := range []struct {
		unset                   bool
		managed, state, queries int64
	}{{true, 512, 80, 50}, {false, 110, 110, 30}, {false, 512, 512, 10}} {
		set := &settings.Settings{Unset: settings.Unset{ManagedMemory: c.unset}}
		_, state, total := (&ColdState{set: set, managed: c.managed * mib, memory: c.managed * mib}).Memory()
		queries, disk := queryBudget(set.Queries, 200*mib, state)
		if state != c.state*mib || total != state || queries != c.queries*mib || disk != 1600*mib {
			t.Errorf("%+v: %d bytes for state of %d, %d for queries, and %d on disk", c, state, total, queries, disk)
		}
	}
}
