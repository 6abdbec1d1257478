package matview

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/sql/exec/internal/opstate"
)

// A reader of random changes has the table's rows after each release. It gets few changes if the keys are few.
func TestMergedChangesAddUp(t *testing.T) {
	const changes, barriers = 100_000, 5
	for keys, most := range map[int]int{50: changes / 5, 1_000_000: changes} {
		random := rand.New(rand.NewPCG(uint64(keys), 0))
		var m merger
		table, reader, published := map[string]string{}, map[string]string{}, 0
		apply := func(rows map[string]string, c opstate.NetChange) {
			if rows[c.Key] != c.Before {
				t.Fatalf("%d keys: %+v meets the row %q", keys, c, rows[c.Key])
			} else if rows[c.Key] = c.After; c.After == "" {
				delete(rows, c.Key)
			}
		}
		publish := func(c opstate.NetChange) { apply(reader, c); published++ }
		for i := 1; i <= changes; i++ {
			c := opstate.NetChange{Key: fmt.Sprint(random.IntN(keys)), After: fmt.Sprint(i)}
			if c.Before = table[c.Key]; c.Before != "" && random.IntN(10) == 0 {
				c.After = ""
			}
			apply(table, c)
			if !m.take(c) {
				publish(c)
			}
			if i%(changes/barriers) == 0 {
				m.release(publish)
				if !maps.Equal(table, reader) {
					t.Fatalf("%d keys: the reader differs after %d changes", keys, i)
				}
			}
		}
		if published > most {
			t.Errorf("%d keys: %d of %d changes were published", keys, published, changes)
		}
	}
}

func TestMergerLeavesTricklesAndDistinctKeysAlone(t *testing.T) {
	var m merger
	for range 3 {
		for range mergesAfter {
			if m.take(opstate.NetChange{Key: "hot", Before: "a", After: "b"}) {
				t.Fatal("a trickle is held back")
			}
		}
		m.release(func(opstate.NetChange) {})
	}
	const updates = 2_000_000
	held := 0
	for i := range updates {
		if m.take(opstate.NetChange{Key: fmt.Sprint(i), Before: "a", After: "b"}) {
			held++
		}
		if m.isFull() {
			m.release(func(opstate.NetChange) {})
		}
	}
	if held > updates/5 {
		t.Errorf("%d of %d updates of distinct keys were held back", held, updates)
	}
}
