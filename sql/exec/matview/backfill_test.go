package matview

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/flow"
)

// A reader gets each row once, while the table changes, windows overflow, and the backfill is restored.
func TestBackfillOfAChangingTable(t *testing.T) {
	const groups = 3
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		table, got := map[string]storedRow{}, map[string]int64{}
		b := &backfill{unsent: unsent{0: 0, 1: 0, 2: 0}, maxGroups: groups, limit: random.IntN(2000)}
		change := func(times int) {
			for range times {
				key := fmt.Sprint(random.IntN(60))
				before, now := table[key], existing(fmt.Sprintln(key, random.IntN(3)), random.Int64N(4))
				table[key] = now
				if !b.withholds(key, now) {
					got[before.row] -= before.copies
					if got[before.row] != 0 {
						t.Fatalf("seed %d: the reader has not had %v", seed, before)
					}
					got[now.row] += now.copies
				}
			}
		}
		read := func(group int, visit func(string, storedRow)) {
			for key, row := range table {
				if row.copies > 0 && flow.KeyGroup(flow.HashString(key), groups) == group {
					visit(key, row)
				}
			}
		}
		for change(40); len(b.unsent) > 0; {
			if _, atPosition := b.send(read, 1+random.IntN(4), func(row string) { got[row]++ }); !atPosition {
				continue
			}
			change(random.IntN(8))
			if random.IntN(8) == 0 {
				b = &backfill{unsent: maps.Clone(b.unsent), maxGroups: groups, limit: b.limit}
			}
		}
		for _, want := range table {
			got[want.row] -= want.copies
		}
		maps.DeleteFunc(got, func(_ string, n int64) bool { return n == 0 })
		if len(got) > 0 {
			t.Fatalf("seed %d: the reader differs by %v", seed, got)
		}
	}
}
