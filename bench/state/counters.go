package main

import (
	"encoding/binary"
	"errors"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// batch is how many records are processed together, as in a job.
const batch = 1024

// groups is the default number of key groups.
const groups = 128

var (
	allGroups = flow.KeyGroupRange{To: groups}
	intKey    = must(codec.KeyFor[int64]())
)

// counters has a number for each key.
type counters interface {
	// create sets the counters of new keys to 1.
	create(keys []int64)
	// add adds 1 to the counters of keys.
	add(keys []int64)
	sum() int64
}

// counter is a value whose first number counts.
type counter interface{ [1]int64 | [15]int64 }

// table uses state as a fold does.
type table[V counter] struct {
	*state.Table[int64, V]
	cold   *state.Cold // nil: on the heap
	hashes [batch]uint64
	values [batch]*V
}

func newTable[V counter](cold *state.Cold, own flow.KeyGroupRange) *table[V] {
	t := &table[V]{Table: state.NewKeyedTable(intKey, codec.MustFor[V](), own, groups), cold: cold}
	t.Rows.Cool(cold)
	return t
}

func (t *table[V]) create(keys []int64) { t.add(keys) }

func (t *table[V]) add(keys []int64) {
	intKey.HashAll(keys, t.hashes[:])
	t.UpsertBatch(t.hashes[:], keys, t.values[:])
	for _, v := range t.values[:len(keys)] {
		(*v)[0]++
	}
	if t.cold != nil {
		t.cold.MakeRoom()
		t.cold.Paused() // a batch is a turn
	}
}

func (t *table[V]) sum() (n int64) {
	for at, done := 0, false; !done; {
		at, done = t.Read(at, 1<<16, func(_ *int64, v *V) bool { n += (*v)[0]; return true })
	}
	return n
}

// bare is a Pebble database with filters, without a log, and with the same memory.
type bare struct{ *pebble.DB }

type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}

func openBare(s sizes) bare {
	o := &pebble.Options{
		CacheSize: s.budget(), MemTableSize: uint64(min(s.budget()/8, 256<<20)), // memtables are taken out of the cache
		DisableWAL: true, FormatMajorVersion: pebble.FormatNewest, Logger: quiet{pebble.DefaultLogger},
	}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}
	return bare{must(pebble.Open(filepath.Join(s.dir, "pebble"), o))}
}

func (b bare) create(keys []int64) {
	all := b.NewBatch()
	for _, k := range keys {
		check(all.Set(binary.BigEndian.AppendUint64(nil, uint64(k)), binary.BigEndian.AppendUint64(nil, 1), nil))
	}
	check(errors.Join(all.Commit(pebble.NoSync), all.Close()))
}

func (b bare) add(keys []int64) {
	var key, value [8]byte
	for _, k := range keys {
		binary.BigEndian.PutUint64(key[:], uint64(k))
		old, closer, err := b.Get(key[:])
		check(err)
		binary.BigEndian.PutUint64(value[:], binary.BigEndian.Uint64(old)+1)
		check(closer.Close())
		check(b.Set(key[:], value[:], pebble.NoSync))
	}
}

func (b bare) sum() (n int64) {
	it := must(b.NewIter(nil))
	for ok := it.First(); ok; ok = it.Next() {
		n += int64(binary.BigEndian.Uint64(it.Value()))
	}
	check(it.Close())
	return n
}

// check ends the process of a case: a measurement cannot go on after an error.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
