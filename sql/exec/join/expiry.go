package join

import (
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// stampRows sets the TimeWord of each row in the current batch: to its expiry time in an interval join, and otherwise
// to the arrival time that its time to live counts from.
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

// Watermark implements operators.Operator.
func (j *symmetricJoin) Watermark(w flow.Watermark) bool {
	j.wm = max(j.wm, w.Time)
	return j.spec.ProcessingTime && w.Time < flow.MaxTime || j.fireTimers(w.Time)
}

// ProcessingTime implements operators.Operator. Rows whose time to live has ended are removed without a retraction.
func (j *symmetricJoin) ProcessingTime(now flow.Time) bool {
	for s := range j.side {
		j.side[s].ttl.ForEachDue(now, func(key string, at flow.Time) {
			v, _ := j.table.GetOrCreate(key)
			if v.paged(s) {
				j.expirePaged(s, key, v, at)
			}
			j.side[s].layout.Expire(&v.sides[s], at, func(rowstore.Row) {})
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
		if v.due != t {
			return
		}
		if j.spec.Windows {
			j.closeWindow(v)
		}
		v.due = flow.MaxTime
		for s := range v.sides {
			rows := j.side[s].layout
			expire := func(row rowstore.Row) { j.expireRow(s, row) }
			if j.spec.Windows || j.spec.AtEnd { // all rows expire at once, so no index is worth building
				v.sides[s] = rowstore.Bag{List: *rows.LiveRows(&v.sides[s])}
				v.due = min(v.due, rows.ExpireByScan(&v.sides[s].List, now, expire))
			} else {
				v.due = min(v.due, rows.Expire(&v.sides[s], now, expire))
			}
			if v.sides[s].List.N == 0 {
				j.side[s].lists.Release(rows, &v.sides[s].List)
			}
		}
		if !v.empty() {
			j.timers.Add(v.due, key)
		}
	})
	j.emit.Flush()
	return done
}

// closeWindow joins the rows of a key whose window has ended.
func (j *symmetricJoin) closeWindow(v *joinState) {
	left := &j.side[0]
	rows := &v.sides[0].List // the input of a window join has no retractions, so there are no tombstones
	if rows.N == 0 || j.hasNullKey(left, rows.First) {
		return
	}
	for i := range rows.Len() {
		row := left.layout.Row(rows, i)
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

// restored registers the timers of a restored key.
func (j *symmetricJoin) restored(key string, v *joinState) {
	paged := v.pagedSides() != 0
	switch {
	case j.defersUnmatched() && paged:
		j.ctx.Fail(errPagedState)
	case j.defersUnmatched():
		j.timers.Add(v.due, key)
		return
	case paged:
		j.pagedKeys = append(j.pagedKeys, strings.Clone(key))
	}
	for s := range v.sides {
		j.scheduleTTL(s, key, &v.sides[s], flow.MinTime)
	}
}

// scheduleTTL schedules the expiry of restored rows. last is the latest time scheduled so far, and is returned updated.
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
