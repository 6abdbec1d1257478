package mongodb

import (
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/connectors/internal/capture"
)

func TestTransitionChangesOnlyItsCollection(t *testing.T) {
	c, rng := collectionStates{&changesState{}, &captureState{}}, rand.New(rand.NewPCG(1, 0))
	want := map[string]capture.State{"a": capture.Following, "b": capture.Following, "c": capture.Following}
	postponed := map[string]bool{}
	for step := range 2000 {
		switch name, choice := string(rune('a'+rng.IntN(3))), rng.IntN(8); {
		case choice < 2 || len(c.at.Snapshot) == 0:
			c.schedule(name)
			want[name], postponed[name] = capture.Queued, false
		case choice == 2:
			c.unschedule(name)
			want[name], postponed[name] = capture.Following, false
		case choice == 3:
			c.stop(name, stoppedCollection{})
			want[name], postponed[name] = capture.Stopped, false
		case choice == 4:
			c.postpone(c.at.Snapshot[0], "locked")
			postponed[c.at.Snapshot[0]] = true
		case choice == 5: // a page is read
			c.at.Range.From, want[c.at.Snapshot[0]] = []byte{1}, capture.Copying
		default:
			c.promote(rng.IntN(len(c.at.Snapshot)))
			postponed[c.at.Snapshot[0]] = false
		}
		for name, state := range want {
			if postponed[name] {
				state = capture.Postponed
			}
			if got := c.of(name); got != state {
				t.Fatalf("step %d: %s has the state %d, want %d", step, name, got, state)
			}
		}
	}
}
