package operators

import (
	"iter"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// This file implements the time to live of keyed operators. An operator reports each arriving record to a timeToLive, which counts it in
// keyed.Ages. When records are due, the callback keep tells the operator how many of a key's newest records may stay. Arrival times are
// rounded up to a step, so that a key needs only one timer for each step.

// ttlSteps is the number of steps into which a time to live is divided. State may outlive it by one step.
const ttlSteps = 8

// timeToLive expires the keys or the records of one container, in processing time. With a duration of 0, its methods do nothing.
type timeToLive[K comparable] struct {
	duration flow.Time
	ctx      *Context
	ages     *keyed.Ages[K]
	keep     func(hash uint64, key *K, newest int64) // see keyed.Ages.Expire
	waking   bool                                    // a call of ProcessingTime is scheduled
}

// open starts the expiry of the container with that name and those keys.
func (e *timeToLive[K]) open(ctx *Context, name string, typ codec.Key[K], keys iter.Seq[K], keep func(uint64, *K, int64)) (err error) {
	if e.duration <= 0 {
		return nil
	}
	e.ctx, e.keep = ctx, keep
	e.ages, err = keyed.OpenAges(ctx.State(), name, typ, keys, e.now())
	if err == nil {
		e.scheduleWakeUp()
	}
	return err
}

// expireKeys opens e for a table, whose keys expire when they have had no record for the duration.
func expireKeys[K comparable, V any](e *timeToLive[K], ctx *Context, name string, typ codec.Key[K], table *state.Table[K, V]) error {
	return e.open(ctx, name, typ, keyed.KeysOf(table), func(hash uint64, key *K, newest int64) {
		if newest == 0 {
			table.Delete(hash, key)
		}
	})
}

// now returns the end of the current step.
func (e *timeToLive[K]) now() flow.Time {
	step := max(1, e.duration/ttlSteps)
	return (e.ctx.Clock.Now()/step + 1) * step
}

// add notes the arrival of a record for each of keys.
func (e *timeToLive[K]) add(hashes []uint64, keys []K) {
	if e.ages != nil {
		e.addNow(hashes, keys)
	}
}

func (e *timeToLive[K]) addNow(hashes []uint64, keys []K) {
	now := e.now()
	for i := range keys {
		e.ages.Add(hashes[i], &keys[i], now)
	}
	if !e.waking {
		e.scheduleWakeUp()
	}
}

// remove notes the retraction of a record. newer is the number of the key's records that arrived after it.
func (e *timeToLive[K]) remove(hash uint64, key *K, newer int64) {
	if e.ages != nil {
		e.ages.Remove(hash, key, newer)
	}
}

func (e *timeToLive[K]) scheduleWakeUp() {
	oldest, found := e.ages.Oldest()
	e.waking = found
	if found {
		e.ctx.Task.WakeAt(oldest.Add(e.duration))
	}
}

// expire drops one batch of the state that is due, and reports whether no more is due. The operator calls it from ProcessingTime.
func (e *timeToLive[K]) expire(now flow.Time) (done bool) {
	if e.ages == nil {
		return true
	}
	done = e.ages.Expire(now.Add(-e.duration), e.keep)
	if done {
		e.scheduleWakeUp()
	}
	return done
}

// openTTL starts the expiry of both sides. Their chains are in the order of arrival.
func (j *Join[K, L, R, O]) openTTL() error {
	j.ttlL.duration, j.ttlR.duration = j.spec.Left.TTL, j.spec.Right.TTL
	keepLefts := func(_ uint64, key *K, newest int64) { j.left.KeepNewest(*key, newest) }
	if err := j.ttlL.open(j.ctx, leftRecords, j.spec.KeyType, j.records.AllKeys, keepLefts); err != nil {
		return err
	}
	return j.ttlR.open(j.ctx, rightRecords, j.spec.KeyType, j.records.AllKeys, j.keepRights)
}

// keepRights drops all but the newest right records of a key. In an outer join, the last right record stays while the key has left
// records. Otherwise the next right record would count as the first match, and retract null-padded rows that are not in the result.
func (j *Join[K, L, R, O]) keepRights(hash uint64, key *K, newest int64) {
	if j.spec.Outer && newest == 0 {
		if p := j.records.Peek(*key); p.Left.Len > 0 && p.Right.Len > 0 {
			j.ttlR.add([]uint64{hash}, []K{*key})
			newest = 1
		}
	}
	j.right.KeepNewest(*key, newest)
}
