package capture

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// Each transition leads to its state, changes no other table and no earlier position, and survives a checkpoint.
func TestTransitionsOfTables(t *testing.T) {
	for seed := range uint64(100) {
		rng, schedule, at := rand.New(rand.NewPCG(seed, 0)), newTurns(true, time.Second), Position{LSN: 1}
		want, postponedAt := map[string]State{}, map[string]uint64{} // want has the state apart from a postponement
		for range 60 {
			earlier, stored, id := at, at.encode(), fmt.Sprint(rng.IntN(4))
			switch step := rng.IntN(8); {
			case want[id] == Unknown:
				at.Capture(id, Table{Definition: &TableSchema{}})
				want[id] = Following
			case step == 0:
				at.Release(id)
				want[id], postponedAt[id] = Unknown, 0
			case step == 1:
				at.Stop(id)
				want[id], postponedAt[id] = Stopped, 0
			case step == 2:
				at.Reload(Snapshot{Table: id})
				want[id] = Queued
			case step == 3 && want[id] != Stopped:
				at.Postpone(id, Cursor{LSN: at.LSN})
				postponedAt[id] = at.LSN
			case step == 4:
				at.CaughtUp(id)
				postponedAt[id] = 0
			case schedule.next(&at, 0) >= 0:
				at.bringForward(schedule.next(&at, 0))
				id = at.Snapshots[0].Table
				if postponedAt[id] != 0 {
					t.Fatalf("seed %d: a page of %s precedes its postponed changes", seed, id)
				}
				at.CopiedUpTo([]string{"key"})
				want[id] = Copying
				if step == 5 {
					at.Snapshots, want[id] = at.Snapshots[1:], Following
				}
			}
			at.LSN++
			var restored Position
			if err := json.Unmarshal(at.encode(), &restored); err != nil || !bytes.Equal(earlier.encode(), stored) {
				t.Fatalf("seed %d: the earlier position has changed, or %v", seed, err)
			}
			oldest, readable := at.LSN, false
			for id, state := range want {
				if postponedAt[id] != 0 {
					state, oldest = Postponed, min(oldest, postponedAt[id])
				}
				if got := restored.StateOf(id); got != state {
					t.Fatalf("seed %d: table %s has the state %d, want %d", seed, id, got, state)
				}
				readable = readable || state == Queued || state == Copying
			}
			if restored.OldestLSN() != oldest || readable != (schedule.next(&restored, 0) >= 0) {
				t.Fatalf("seed %d: the slot is not at %d, or a snapshot waits for another table: %s", seed, oldest, at.encode())
			}
		}
	}
}

func TestUnscheduleKeepsTheRangesOfOtherTables(t *testing.T) {
	const table, other = "db.orders", "db.orders/2024"
	p := Position{Captured: map[string]*Table{table: {}, other: {}}}
	p.Copies = map[string]*CopiedRanges{table: {}, RangesID(table, 7): {}, other: {}}
	p.Unschedule(table)
	if len(p.Copies) != 1 || p.Copies[other] == nil {
		t.Errorf("the ranges are %v", p.Copies)
	}
}
