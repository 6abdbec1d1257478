package matview

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

// A reader of random changes has the table's rows after each release. It gets few changes if the keys are few.
func TestMergedChangesAddUp(t *testing.T) {
	const changes, barriers = 100_000, 5
	for keys, most := range map[int]int{50: changes / 5, 1_000_000: changes} {
		random := rand.New(rand.NewPCG(uint64(keys), 0))
		var m merger
		table, reader, published := map[string]string{}, map[string]string{}, 0
		apply := func(rows map[string]string, c netChange) {
			if rows[c.key] != c.before {
				t.Fatalf("%d keys: %+v meets the row %q", keys, c, rows[c.key])
			} else if rows[c.key] = c.after; c.after == "" {
				delete(rows, c.key)
			}
		}
		publish := func(c netChange) { apply(reader, c); published++ }
		for i := 1; i <= changes; i++ {
			c := netChange{key: fmt.Sprint(random.IntN(keys)), after: fmt.Sprint(i)}
			if c.before = table[c.key]; c.before != "" && random.IntN(10) == 0 {
				c.after = ""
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
			if m.take(netChange{"hot", "a", "b"}) {
				t.Fatal("a trickle is held back")
			}
		}
		m.release(func(netChange) {})
	}
	const updates = 2_000_000
	held := 0
	for i := range updates {
		if m.take(netChange{fmt.Sprint(i), "a", "b"}) {
			held++
		}
		if m.isFull() {
			m.release(func(netChange) {})
		}
	}
	if held > updates/5 {
		t.Errorf("%d of %d updates of distinct keys were held back", held, updates)
	}
}
