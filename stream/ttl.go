package stream

import (
	"errors"
	"fmt"
	"time"

	"github.com/weirstream/weir/flow"
)

// TimeToLive makes the next operator expire its state after d of processing time, and up to an eighth later. It corresponds to
// table.exec.state.ttl in SQL. Expiry emits nothing.
//
//   - Reduce, [Fold], [GroupAggregate], [TopN], [TopNRanked] and deduplication drop a key that has had no record for d. Its next record
//     counts as its first.
//   - [Join], [LeftJoin], [JoinChanges] and [LeftJoinChanges] drop each record of this input d after its arrival. They ignore a retraction
//     of a record that they do not have. So the changes of a record must arrive in order. A left join keeps the newest right record
//     of a key while the key has left records.
//
// Build refuses it for any other operator. In batch mode, only joins of changelogs expire anything. A job that is restored with a new time
// to live keeps its state, which then lives from the restore on.
func (k Keyed[K, T]) TimeToLive(d time.Duration) Keyed[K, T] {
	k.ttl = flow.Duration(d)
	k.err = firstOf(k.err, wholeMillis("TimeToLive", d))
	if d <= 0 {
		k.err = fmt.Errorf("TimeToLive of %v: it must be positive", d)
	}
	return k
}

var errNoTTL = errors.New("TimeToLive applies only to Reduce, Fold, GroupAggregate, Top-N, deduplication and joins without an interval " +
	"or a window: remove it, or in a process function give each state WithTTL")

// useTTL returns the time to live for an operator that honours it. It must be called before mistake.
func (k *Keyed[K, T]) useTTL() flow.Time {
	k.usesTTL = true
	return k.ttl
}
