package pebbledb

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// expectGets looks up the keys of table 0 that key makes, and returns how many look-ups read their block directly.
func expectGets(t *testing.T, d *database, m plain, n int, key func(i int) []byte) (direct int) {
	t.Helper()
	before := d.direct.answered
	for i := range n {
		if got, err := get(d, key(i)); err != nil || got != m[string(key(i))] {
			t.Fatalf("%q is %q, want %q: %v", key(i), got, m[string(key(i))], err)
		}
	}
	return d.direct.answered - before
}

// Direct look-ups see the newest version through ingestions, deletions and compactions: with short keys, with keys whose
// abbreviations are equal across a block's end, and with keys that all have the same one.
func TestDirectLookups(t *testing.T) {
	const keys = 600
	for name, key := range map[string]func(i int) []byte{
		"short":  func(i int) []byte { return keyOf(0, i) },
		"groups": func(i int) []byte { return fmt.Appendf([]byte{0, 0}, "%08d/%d", i/5, i%5) },
		"alike":  func(i int) []byte { return fmt.Appendf([]byte{0, 0}, "\xff\xff\xff\xff\xff\xff\xff\xff%05d", i) },
	} {
		t.Run(name, func(t *testing.T) {
			d, m, rng := open(t, tiny(t, vfs.NewMem(), "state")), plain{}, rand.New(rand.NewPCG(3, 4))
			direct := 0
			for round := range 12 {
				for range 300 {
					if k := key(rng.IntN(keys)); rng.IntN(5) == 0 {
						delete(m, string(k))
						must(t, d.Delete(k))
					} else {
						m[string(k)] = fmt.Sprint("value of round ", round)
						must(t, d.Put(k, []byte(m[string(k)])))
					}
				}
				must(t, d.await(d.last))
				must(t, d.Work())
				direct += expectGets(t, d, m, keys+10, key)
			}
			if name != "alike" && direct < 6*keys {
				t.Errorf("only %d look-ups were direct", direct)
			}
		})
	}
}

// Look-ups become direct again after a write to the memtable and after a restore, and honor range deletions and the bounds of a rescale.
func TestDirectLookupsAfterOtherWrites(t *testing.T) {
	const keys = 500
	e, m, key := tiny(t, vfs.NewMem(), "state"), plain{}, func(i int) []byte { return keyOf(0, i) }
	d := open(t, e)
	expectDirect := func(least int) {
		t.Helper()
		d.flushAll()
		must(t, d.await(d.last))
		must(t, d.Work())
		expectGets(t, d, m, keys, key)
		must(t, d.await(d.last)) // the flush of the memtable
		if direct := expectGets(t, d, m, keys, key); direct < least {
			t.Errorf("%d look-ups were direct, want %d at least", direct, least)
		}
	}
	drop := func(from, to int) {
		for i := from; i < to; i++ {
			delete(m, string(key(i)))
		}
	}
	fill(t, d, m, 0, 0, keys, "a")
	expectDirect(keys)
	fill(t, d, m, 0, 7, 9, "b")
	expectDirect(keys)
	must(t, d.Drop(key(100), key(120)))
	drop(100, 120)
	expectDirect(0)
	settle(t, d)
	s := save(t, d, "1", []int{0})
	d = open(t, e)
	must(t, d.Adopt(0, s.table(0), bare(50), bare(400)))
	drop(0, 50)
	drop(400, keys)
	expectDirect(keys / 2)
}

// Indexes count toward the budget. Without room for them, Pebble answers.
func TestDirectLookupsWithoutMemory(t *testing.T) {
	e, m, key := tiny(t, vfs.NewMem(), "state"), plain{}, func(i int) []byte { return keyOf(0, i) }
	d := open(t, e)
	fill(t, d, m, 0, 0, 500, "a")
	settle(t, d)
	must(t, d.Work())
	e.indexes.Add(e.indexLimit())
	if direct := expectGets(t, d, m, 500, key); direct > 0 || len(d.direct.indexes) > 0 {
		t.Errorf("%d look-ups were direct, with %d indexes", direct, len(d.direct.indexes))
	}
	e.indexes.Add(-e.indexLimit())
	must(t, d.await(d.last))
	expectGets(t, d, m, 500, key)
	if e.account(false); e.indexes.Load() == 0 || e.Budget.Used() < e.indexes.Load() {
		t.Errorf("indexes take %d bytes, and the budget knows of %d", e.indexes.Load(), e.Budget.Used())
	}
	must(t, d.Close())
	if e.indexes.Load() != 0 || e.indexed.Load() != 0 {
		t.Errorf("left are %d indexes of %d bytes", e.indexed.Load(), e.indexes.Load())
	}
}

// Whichever byte of a table file is flipped, a direct look-up gives the right value or an error that names the file.
func TestDirectLookupsInADamagedFile(t *testing.T) {
	dir, failures := t.TempDir(), 0
	e := tiny(t, vfs.Default, dir)
	for at, size := int64(0), int64(1); at < size; at += 37 {
		d, m := open(t, e), plain{}
		fill(t, d, m, 0, 0, 30, "a")
		d.flushAll()
		must(t, d.await(d.last))
		must(t, d.Work())
		d.mu.Lock()
		for f := range d.all {
			size = f.size
			flip(t, f.path, min(at, size-1))
		}
		d.mu.Unlock()
		for i := range 30 {
			got, err := get(d, keyOf(0, i))
			if err != nil && strings.Contains(err.Error(), dir) {
				failures++
				break
			}
			if err != nil || got != m[string(keyOf(0, i))] {
				t.Fatalf("byte %d: key %d is %q: %v", at, i, got, err)
			}
		}
		must(t, d.Close())
	}
	if failures < 10 {
		t.Errorf("only %d flips were noticed", failures)
	}
}

func TestFiltersMakeRoomForIndexes(t *testing.T) {
	const keys = 5000
	e, m := tiny(t, vfs.NewMem(), "state"), plain{}
	d := open(t, e)
	fill(t, d, m, 0, 0, keys, "a")
	settle(t, d)
	for n := range keys * 9 / 10 {
		expectKey(t, d, m, n)
	}
	must(t, d.await(d.last))
	others := e.indexLimit() - e.indexes.Load() // as if other subtasks took the rest
	e.indexes.Add(others)
	defer e.indexes.Add(-others)
	d.direct.passed = 0
	for n := range keys {
		expectKey(t, d, m, n)
	}
	if d.direct.passed > 0 {
		t.Errorf("%d look-ups had no index", d.direct.passed)
	}
}

func TestSmallWritesKeepLookupsDirect(t *testing.T) {
	d, m, key := open(t, tiny(t, vfs.NewMem(), "state")), plain{}, func(i int) []byte { return keyOf(0, i) }
	d.options.DisableAutomaticCompactions = true
	for _, keys := range []int{30, 1, 2} {
		fill(t, d, m, 0, 0, keys, fmt.Sprint(keys))
		d.flushAll()
		must(t, d.await(d.last))
		must(t, d.Work())
		if direct := expectGets(t, d, m, 30, key); direct != 30 {
			t.Errorf("after %d writes, %d of 30 look-ups were direct", keys, direct)
		}
	}
}

func TestTheBlockCacheGrowsInSteps(t *testing.T) {
	e := tiny(t, vfs.NewMem(), "state")
	must(t, open(t, e).open())
	e.account(false)
	least := e.capacity
	for range 100 {
		before := e.capacity
		if e.account(true); e.capacity-before > e.Memory()/100 {
			t.Fatalf("it has grown from %d to %d bytes", before, e.capacity)
		}
	}
	most := e.capacity
	for range 100 {
		e.account(false)
	}
	if least > most/4 || most != e.Memory()/cacheShare || e.capacity != least {
		t.Errorf("%d bytes at first, %d in use, and %d when empty and idle", least, most, e.capacity)
	}
}

func TestCompactionsPrepareIndexes(t *testing.T) {
	d, m, key := open(t, tiny(t, vfs.NewMem(), "state")), plain{}, func(i int) []byte { return keyOf(0, i) }
	for _, searched := range []bool{false, true} {
		fill(t, d, m, 0, 0, 500, fmt.Sprint(searched))
		settle(t, d)
		must(t, d.Work())
		d.tables[0].files.inMemtable = false // settle has flushed it
		if direct := expectGets(t, d, m, 500, key); direct != 500 || (d.direct.loaded == 0) != searched {
			t.Errorf("searched before: %v; %d direct look-ups have loaded %d bytes", searched, direct, d.direct.loaded)
		}
	}
}
