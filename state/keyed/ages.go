package keyed

import (
	"bytes"
	"iter"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Ages records when the records of each key have arrived, for a time to live. It is separate from the container of the records, whose
// format therefore is the same with and without one.
//
// It counts a key's records from the newest. Records beyond that count are older than all others.
type Ages[K comparable] struct {
	table  *state.Table[K, []arrivals]
	timers *timeservice.Timers[K, struct{}] // by the time of arrival
}

// arrivals counts the records of a key that have one time. Those of a key are in the order of time.
type arrivals struct {
	Time    flow.Time
	Records int64
}

// OpenAges opens the ages of the container with that name. If the container was stored without them, all its keys get the time now.
func OpenAges[K comparable](s *Store, name string, key codec.Key[K], keys iter.Seq[K], now flow.Time) (a *Ages[K], err error) {
	a = new(Ages[K])
	a.table, err = OpenTable(s, name+".ages", key, codec.MustFor[[]arrivals]())
	if err != nil {
		return nil, err
	}
	a.timers, err = OpenTimers(s, name+".expiry", key)
	if err != nil {
		return nil, err
	}
	if s.cfg.Restore != nil && a.timers.Len() == 0 {
		for k := range keys {
			a.timers.Register(now, key.Hash(&k), k, struct{}{})
			s.countRestored()
		}
	}
	return a, nil
}

// Add counts a record. A key has one timer for each distinct time, so the caller should round times.
func (a *Ages[K]) Add(hash uint64, key *K, now flow.Time) {
	list, _ := a.table.Upsert(hash, key)
	if len(*list) == 0 || (*list)[len(*list)-1].Time < now {
		*list = append(*list, arrivals{Time: now})
		a.timers.Register(now, hash, *key, struct{}{})
	}
	(*list)[len(*list)-1].Records++
}

// Remove stops counting one record of a key. newer identifies the record: it is the number of the key's records that arrived after it.
func (a *Ages[K]) Remove(hash uint64, key *K, newer int64) {
	list, fresh := a.table.Upsert(hash, key)
	if fresh {
		a.table.Delete(hash, key)
		return
	}
	for i := range slices.Backward(*list) {
		newer -= (*list)[i].Records
		if newer < 0 {
			(*list)[i].Records--
			return
		}
	}
}

// Oldest returns the earliest time for which Expire has a key.
func (a *Ages[K]) Oldest() (flow.Time, bool) { return a.timers.Next() }

// Expire forgets the arrivals up to the time until. For each affected key it calls keep with the number of records that arrived later, and
// the caller drops the key's other records. The key may already be gone from the container. Expire stops after BatchKeys calls, and then
// reports false.
func (a *Ages[K]) Expire(until flow.Time, keep func(hash uint64, key *K, newest int64)) (done bool) {
	for range BatchKeys {
		due, ok := a.timers.PopDue(until)
		if !ok {
			return true
		}
		list, _ := a.table.Upsert(due.Hash, &due.Key)
		*list = slices.DeleteFunc(*list, func(r arrivals) bool { return r.Time <= until })
		var newest int64
		for _, r := range *list {
			newest += r.Records
		}
		if len(*list) == 0 {
			a.table.Delete(due.Hash, &due.Key)
		}
		keep(due.Hash, &due.Key, newest)
	}
	return false
}

// KeysOf returns the keys of a table. The loop may trim the Store, and must not use the table.
func KeysOf[K comparable, V any](t *state.Table[K, V]) iter.Seq[K] {
	return func(yield func(K) bool) {
		for at, done := 0, false; !done; {
			var keys []K
			at, done = t.Read(at, BatchKeys, func(k *K, _ *V) bool { keys = append(keys, *k); return true })
			if !yieldAll(keys, yield) {
				return
			}
		}
	}
}

// AllKeys yields each key that has records, and some twice. The loop may trim the Store, and must not use r.
func (r *Records[K]) AllKeys(yield func(K) bool) {
	c := &r.index
	keys := slices.Collect(KeysOf(c.table))
	var next []byte
	for yieldAll(keys, yield) && c.space != nil {
		keys = keys[:0]
		c.space.Scan(next, func(key, _ []byte) (bool, error) {
			const hashBytes = 8
			next, keys = append(bytes.Clone(key), 0), append(keys, *new(K))
			_, err := c.typ.Codec.Read(next[hashBytes:len(key)], &keys[len(keys)-1])
			return len(keys) < BatchKeys, err
		})
		if len(keys) == 0 {
			return
		}
	}
}

func yieldAll[K any](keys []K, yield func(K) bool) bool {
	return !slices.ContainsFunc(keys, func(k K) bool { return !yield(k) })
}

// KeepNewest removes the records at the front of a key's chain, until it has no more than n. It replaces the current keys of Records.
func (s *Side[K, T]) KeepNewest(key K, n int64) {
	chain := s.records.findOne(key).side(s.number)
	for int64(chain.Len) > n {
		s.Remove(chain, chain.First)
	}
	s.records.Forget(1)
}
