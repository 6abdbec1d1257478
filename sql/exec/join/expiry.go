package join

import (
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file removes the rows of a symmetricJoin that are no longer needed:
//   - An interval or window join has one timer for each key, at joinState.due, when the key's earliest row can no
//     longer match. The watermark fires it, or the clock in a processing-time interval join. A window join counts as an
//     interval join.
//   - A join of bounded inputs may hold back its unmatched rows until the input ends. Its timers are at flow.MaxTime.
//   - A regular join with a time to live (TTL) removes each row that long after its arrival, in processing time.
//
// The flags of j.spec select the mode:
//
//	mode                            Interval  Windows  ProcessingTime  AtEnd  defersUnmatched()
//	event-time interval join        yes       -        -               -      yes
//	processing-time interval join   yes       -        yes             -      yes
//	window join                     yes       yes      -               -      yes
//	join that waits for the end     -         -        -               yes    yes
//	regular join                    -         -        -               -      -
//
// defersUnmatched means that a row without a match is emitted only when it expires. Exactly those joins use j.timers.

// stampRows sets the TimeWord of each row in the current batch. In an interval join, that is when the row expires: its
// event time or its arrival time, plus side.Keep, the time for which the other side can still match it. In other joins
// it is the arrival time, from which the TTL counts.
func (j *symmetricJoin) stampRows(side *joinSide) {
	if !j.spec.Interval && side.TTL == 0 {
		return
	}
	t := side.ttl.Now()
	if j.spec.ProcessingTime {
		t = j.ctx.Clock.Now().Add(side.Keep)
	}
	for i := range side.input.Len() {
		row := side.layout.Row(&side.input, i)
		if j.spec.Interval && !j.spec.ProcessingTime {
			t = rowdata.EpochTime(side.layout.Int(row, side.Rowtime), side.unit, side.ToEpoch).Add(side.Keep)
		}
		*row.Word(rowstore.TimeWord) = int64(t)
	}
}

// Watermark implements operators.Operator. It fires the timers that are due. In a processing-time interval join only
// the final watermark does so, to emit the remaining unmatched rows.
func (j *symmetricJoin) Watermark(w flow.Watermark) bool {
	j.wm = max(j.wm, w.Time)
	if j.spec.ProcessingTime && w.Time < flow.MaxTime {
		return true
	}
	return j.fireTimers(w.Time)
}

// ProcessingTime implements operators.Operator. Rows whose time to live has ended are removed without a retraction.
func (j *symmetricJoin) ProcessingTime(now flow.Time) bool {
	for s := range j.side {
		j.side[s].ttl.ForEachDue(now, func(key string, at flow.Time) {
			v, _ := j.table.GetOrCreate(key)
			j.convertOldPages(key, v)
			if v.paged(s) {
				j.pagedSide(key, v, s).expire(at, func(rowstore.Row) {})
			}
			j.side[s].layout.Expire(&v.sides[s], at, func(rowstore.Row) {}) // nothing is emitted
			v.dropEmptyTrees()
			if v.empty() {
				j.table.Remove(key)
			}
		})
	}
	done := !j.spec.ProcessingTime || j.fireTimers(now)
	j.scheduleWakeUp()
	return done
}

// fireTimers removes the rows that can no longer match at time now, after joining those of a window. It returns false
// if it paused and must be called again.
func (j *symmetricJoin) fireTimers(now flow.Time) bool {
	done := j.table.FireTimers(j.ctx, j.timers, now, (*joinState).empty, func(t flow.Time, key string, v *joinState) {
		if v.due != t { // the timer was superseded by an earlier one
			return
		}
		if j.spec.Windows {
			j.closeWindow(key, v)
		}
		v.due = flow.MaxTime
		for s := range v.sides {
			layout := j.side[s].layout
			if v.paged(s) { // its function escapes to the heap, so it must not be the one below
				v.due = min(v.due, j.pagedSide(key, v, s).expire(now, func(row rowstore.Row) { j.expireRow(s, row) }))
			}
			expire := func(row rowstore.Row) { j.expireRow(s, row) }
			if j.spec.Windows || j.spec.AtEnd {
				// All rows expire at once, so one scan is cheapest. It needs a plain list: drop the bag's index, and the
				// tombstones that removed rows have left.
				v.sides[s] = rowstore.Bag{List: *layout.LiveRows(&v.sides[s])}
				v.due = min(v.due, layout.ExpireByScan(&v.sides[s].List, now, expire))
			} else {
				v.due = min(v.due, layout.Expire(&v.sides[s], now, expire))
			}
			if v.sides[s].List.N == 0 {
				j.side[s].lists.Release(layout, &v.sides[s].List)
			}
		}
		v.dropEmptyTrees()
		if !v.empty() {
			j.timers.Add(v.due, key)
		}
	})
	j.emit.Flush()
	return done
}

// closeWindow joins the rows of a key whose window has ended. It matches each left row against the right side, as if
// the left row had just arrived. fireTimers then emits the rows that found no match.
func (j *symmetricJoin) closeWindow(key string, v *joinState) {
	if v.large != nil {
		j.side[1].probes = v.rows(0)
		defer j.dropCaches()
	}
	if v.paged(0) {
		left := j.pagedSide(key, v, 0)
		for in := range left.all() {
			j.matchWindowRows(key, v, &in.sides[0].List)
			left.saveCounts(in)
		}
	}
	j.matchWindowRows(key, v, &v.sides[0].List) // the input of a window join has no retractions, so there are no tombstones
}

// matchWindowRows is closeWindow for some left rows.
func (j *symmetricJoin) matchWindowRows(key string, v *joinState, rows *rowstore.List) {
	left := &j.side[0]
	if rows.N == 0 || j.hasNullKey(left, rows.First) {
		return
	}
	for i := range rows.Len() {
		row := left.layout.Row(rows, i)
		if v.paged(1) {
			j.pagedSide(key, v, 1).match(row, operators.Insert, nil)
			continue
		}
		// Semi and anti joins have two shortcuts: counting the partners, and stopping at the first match.
		if j.matchesByKeyOnly() {
			j.matchKey(0, v, row, operators.Insert)
			continue
		}
		if j.stopsAtFirst(0, v) {
			j.matchFirst(0, v, row, operators.Insert)
			continue
		}
		partners := j.partners(0, row, v)
		j.match(0, v, row, operators.Insert, partners, j.testPartners(0, row, v, partners))
	}
}

// expireRow emits a row that can no longer match, if it never matched and the join preserves such rows.
func (j *symmetricJoin) expireRow(s int, row rowstore.Row) {
	if j.side[s].countsMatches && *row.Word(rowstore.MatchesWord) == 0 {
		j.emitUnmatched(s, row, operators.Insert)
	}
}

// scheduleRestoredKey registers the timers of a restored key.
//   - A join that defers unmatched rows has one timer for the key. It cannot read the old pages of a regular join, and
//     would miss their rows, so the job fails.
//   - A regular join has only the timers of its TTL. Open schedules those of paged rows afterwards, from j.pagedKeys.
func (j *symmetricJoin) scheduleRestoredKey(key string, v *joinState) {
	switch {
	case j.defersUnmatched() && v.hasOldPages():
		j.ctx.Fail(errPagedState)
	case j.defersUnmatched():
		j.timers.Add(v.due, key)
		return
	case v.hasOldPages() || v.large != nil:
		j.pagedKeys = append(j.pagedKeys, strings.Clone(key))
	}
	for s := range v.sides {
		j.scheduleTTL(s, key, &v.sides[s], flow.MinTime)
	}
}

// scheduleTTL schedules the expiry of restored rows, once for each run of rows with the same arrival time. last is the
// arrival time that was scheduled last, or flow.MinTime. scheduleTTL returns its new value.
func (j *symmetricJoin) scheduleTTL(s int, key string, rows *rowstore.Bag, last flow.Time) flow.Time {
	side := &j.side[s]
	for _, k := range rows.Positions(&j.positions) {
		at := flow.Time(*side.layout.Row(&rows.List, int(k)).Word(rowstore.TimeWord))
		if at == 0 { // stored by a job without a time to live
			at = side.ttl.Now()
		}
		if at != last {
			side.ttl.Touch(key, at)
			last = at
		}
	}
	return last
}

// scheduleWakeUp requests a call of ProcessingTime for the next timer of a processing-time interval join.
func (j *symmetricJoin) scheduleWakeUp() {
	if j.spec.ProcessingTime {
		j.timers.ScheduleWakeUp(j.ctx)
	}
}
