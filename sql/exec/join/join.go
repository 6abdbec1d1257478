package join

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// joinState is what is kept of a key: the rows of both sides, in the order in which they came. A large side may have its
// older rows in pages: see joinpages.go.
type joinState struct {
	sides [2]rowstore.Bag
	due   flow.Time // when the key is on the agenda, in a join with an interval: when its first row can match no more
}

func (v *joinState) empty() bool {
	return v.sides[0].List.N == 0 && v.sides[1].List.N == 0 && v.pagedSides() == 0
}

type symmetricJoin struct {
	spec   opspec.JoinSpec
	in     [2]operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	table  *opstate.Table[joinState]
	side   [2]joinSide
	emit   *rowstore.Output
	pairs  *rowstore.Output // candidates for the condition, where matches are counted; else nil
	timers *opstate.Timers
	wm     flow.Time

	pages     joinPages
	splits    bool     // large sides move to pages
	pagedKeys []string // that a restore has met

	// Of the current rows.
	batchKeys rowdata.BatchKeys
	passed    []bool  // of each candidate
	positions []int32 // scratch memory of partners
	tested    []bool  // scratch memory of test
}

type joinSide struct {
	*opspec.Side
	rows   *rowstore.Layout
	key    rowdata.Form
	nulls  rowstore.Row
	outer  bool // rows without a match are emitted with nulls
	counts bool // matches must be known
	first  int  // column of the result
	unit   int64
	ttl    opstate.TTL
	input  rowstore.List // the current rows
	lists  rowstore.ListPool
}

// New returns an operator as spec says, with two inputs. Its result has the columns of the left, then those of the right.
func New(spec opspec.JoinSpec) operators.Operator {
	j := &symmetricJoin{spec: spec}
	ts := spec.Left.Types
	if spec.Kind < opspec.Semi {
		ts = append(slices.Clone(ts), spec.Right.Types...)
	}
	j.out.Form = rowdata.FormOf(ts...)
	if spec.Windows && spec.Kind == opspec.Inner && (spec.Left.Unique || spec.Right.Unique) {
		return &windowJoin{symmetricJoin: j}
	}
	return j
}

// Ports implements operators.Operator.
func (j *symmetricJoin) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&j.in[0], &j.in[1]}, []operators.OutputPort{&j.out}
}

// Open implements operators.Operator.
func (j *symmetricJoin) Open(ctx *operators.Context) (err error) {
	j.ctx, j.wm, j.timers = ctx, ctx.RestoredWatermark, opstate.NewTimers(ctx)
	j.layOutSides()
	left, right := &j.side[0], &j.side[1]
	for s := range j.side {
		side := &j.side[s]
		if j.spec.Interval {
			side.unit = rowdata.MillisUnit(side.Types[side.Rowtime])
		}
		side.ttl.Open(ctx, side.TTL)
		j.in[s].Record = func(b *column.Batch, _ flow.Time) { j.batch(s, b) }
	}
	j.openOutputs()
	if j.table, err = opstate.OpenTable(ctx, "join", j.codec()); err == nil && !j.defersUnmatched() && j.spec.Kind < opspec.Semi {
		err = j.openPages()
	}
	if err != nil {
		return err
	}
	err = j.table.RestoreTimers(ctx, nil, j.restored, left.ttl.Timers, right.ttl.Timers, j.timers.If(j.defersUnmatched()))
	if err != nil {
		return err
	}
	j.restoredPages(j.pagedKeys)
	j.pagedKeys = nil
	left.ttl.ScheduleWakeUp()
	right.ttl.ScheduleWakeUp()
	j.wake()
	return nil
}

// defersUnmatched reports whether a row without a match is emitted only when it can get none any more.
func (j *symmetricJoin) defersUnmatched() bool { return j.spec.Interval || j.spec.AtEnd }

// layOutSides works out how the rows of both sides are kept.
func (j *symmetricJoin) layOutSides() {
	kind, left, right := j.spec.Kind, &j.side[0], &j.side[1]
	left.Side, right.Side, right.first = &j.spec.Left, &j.spec.Right, len(j.spec.Left.Types)
	left.outer, right.outer = kind == opspec.LeftOuter || kind == opspec.FullOuter, kind == opspec.RightOuter || kind == opspec.FullOuter
	left.counts, right.counts = left.outer || kind >= opspec.Semi, right.outer
	for s := range j.side {
		side, own := &j.side[s], rowstore.TimeWord+1
		if side.counts {
			own = rowstore.MatchesWord + 1
		}
		side.rows = rowstore.NewLayout(rowdata.FormOf(side.Types...), own)
		side.key, side.nulls = rowdata.Project(side.rows.Form, side.Keys), side.rows.NullRow()
	}
}

func (j *symmetricJoin) codec() opstate.Codec[joinState] {
	kind, left, right := j.spec.Kind, &j.side[0], &j.side[1]
	return opstate.Codec[joinState]{
		Name: "join2:" + kind.String() + ":" + left.rows.Form.Fingerprint() + ":" + right.rows.Form.Fingerprint(),
		Encode: func(buf []byte, v *joinState) []byte {
			buf = left.rows.Append(buf, left.rows.LiveRows(&v.sides[0]))
			return rowdata.AppendInt(right.rows.Append(buf, right.rows.LiveRows(&v.sides[1])), int64(v.due))
		},
		Decode: func(d *rowdata.Decoder, v *joinState) {
			*v = joinState{[2]rowstore.Bag{{List: left.rows.Read(d)}, {List: right.rows.Read(d)}}, flow.Time(d.Int())}
		},
	}
}

// openOutputs makes emit and pairs. An inner join counts no matches, so its condition is a filter over all that it emits.
func (j *symmetricJoin) openOutputs() {
	next := j.out.Emitter()
	j.emit = rowstore.NewOutput(j.out.Form, next)
	if j.spec.Condition == nil {
		return
	}
	test := j.spec.Condition(opspec.NewRuntime(j.ctx))
	if j.spec.Kind == opspec.Inner {
		j.emit.Emit = func(b *column.Batch) {
			b.Rows = test(b, rowdata.RowsOf(b))
			if len(b.Rows) > 0 {
				next(b)
			}
		}
		return
	}
	j.pairs = rowstore.NewOutput(slices.Concat(j.side[0].rows.Form, j.side[1].rows.Form), func(b *column.Batch) {
		from := len(j.passed)
		j.passed = append(j.passed, make([]bool, b.N)...)
		for _, i := range test(b, rowdata.RowsOf(b)) {
			j.passed[from+int(i)] = true
		}
	})
}

// restored has what is kept of a key go when its time comes.
func (j *symmetricJoin) restored(key string, v *joinState) {
	switch paged := v.pagedSides() != 0; {
	case j.defersUnmatched() && paged:
		j.ctx.Fail(errPagedState)
	case j.defersUnmatched():
		j.timers.Add(v.due, key)
		return
	case paged:
		j.pagedKeys = append(j.pagedKeys, strings.Clone(key))
	}
	for s := range v.sides {
		j.touchRows(s, key, &v.sides[s], flow.MinTime)
	}
}

// touchRows schedules the expiry of restored rows. last is the latest time that was scheduled for them, and is returned updated.
func (j *symmetricJoin) touchRows(s int, key string, rows *rowstore.Bag, last flow.Time) flow.Time {
	side := &j.side[s]
	for _, k := range rows.Positions(&j.positions) {
		at := flow.Time(*side.rows.Row(&rows.List, int(k)).Word(rowstore.TimeWord))
		if at == 0 { // it had no time to live before
			at = side.ttl.Now()
		}
		if at != last {
			side.ttl.Touch(key, at)
			last = at
		}
	}
	return last
}

func (j *symmetricJoin) wake() {
	if j.spec.Clock {
		j.timers.ScheduleWakeUp(j.ctx)
	}
}

// maxPairs bounds the candidates that are looked at together, but for those of one row.
const maxPairs = 1 << 14

// batch takes rows of side s.
func (j *symmetricJoin) batch(s int, b *column.Batch) {
	rows, side := rowdata.RowsOf(b), &j.side[s]
	j.batchKeys.Find(side.key, b, side.Keys, rows)
	side.rows.Load(&side.input, b, rows)
	j.stamp(side)
	values := j.table.GetOrCreateAll(j.batchKeys.Keys, j.batchKeys.Hashes)
	nullKeys := slices.ContainsFunc(side.Keys, func(k int) bool { return b.Columns[k].Nulls != nil })
	checks := j.pairs != nil && !j.spec.Windows
	for i := 0; i < len(rows); {
		to := len(rows)
		if checks {
			to = j.testCandidates(s, i, values)
		}
		for passed := j.passed; i < to; i++ {
			k, row, op := j.batchKeys.KeyOfRow[i], side.rows.Row(&side.input, i), operators.Insert
			if b.Op(int(rows[i])).Retracts() {
				op = operators.Delete
			}
			switch {
			case j.spec.Windows && flow.Time(*row.Word(rowstore.TimeWord)) <= j.wm:
				j.ctx.Counters.LateDropped.Add(1)
			case j.spec.Windows:
				j.updateState(s, k, values[k], row, op)
			case nullKeys && j.hasNullKey(side, row):
				j.emitUnmatched(s, row, op)
			case values[k].paged(1 - s):
				j.matchPaged(s, j.batchKeys.Keys[k], values[k], row, op)
				j.updateState(s, k, values[k], row, op)
			case j.matchesByKeyOnly():
				j.matchKey(s, values[k], row, op)
				j.updateState(s, k, values[k], row, op)
			case j.stopsAtFirst(s, values[k]):
				j.matchFirst(s, values[k], row, op)
				j.updateState(s, k, values[k], row, op)
			case values[k].sides[1-s].List.N == 0 && !side.counts: // no partner, and nothing to emit without one
				j.updateState(s, k, values[k], row, op)
			default:
				partners := j.partners(s, row, values[k])
				j.match(s, values[k], row, op, partners, passed)
				j.updateState(s, k, values[k], row, op)
				if checks {
					passed = passed[len(partners):]
				}
			}
		}
	}
	if j.splits {
		j.split(s, values)
	}
	j.table.RemoveEmpty((*joinState).empty)
	j.emit.Flush()
	j.wake()
}

// matchesByKeyOnly reports whether this is a semi or anti join without a condition.
func (j *symmetricJoin) matchesByKeyOnly() bool { return j.spec.Kind >= opspec.Semi && j.pairs == nil }

// stamp sets the TimeWord of the current rows.
func (j *symmetricJoin) stamp(side *joinSide) {
	if !j.spec.Interval && side.TTL == 0 {
		return
	}
	t := side.ttl.Now()
	if j.spec.Clock {
		t = j.ctx.Clock.Now().Add(side.Keep)
	}
	for i := range side.input.Len() {
		row := side.rows.Row(&side.input, i)
		if j.spec.Interval && !j.spec.Clock {
			t = rowdata.EpochTime(side.rows.Int(row, side.Rowtime), side.unit, side.ToEpoch).Add(side.Keep)
		}
		*row.Word(rowstore.TimeWord) = int64(t)
	}
}

// hasNullKey says whether a row matches nothing, because of a null in its key.
func (j *symmetricJoin) hasNullKey(side *joinSide, row rowstore.Row) bool {
	for k, c := range side.Keys {
		if side.rows.IsNull(row, c) && (j.spec.NullSafe == nil || !j.spec.NullSafe[k]) {
			return true
		}
	}
	return false
}

// testCandidates fills passed for the pairs of the current rows from i on with the other side. It returns the first row that it has not come to.
func (j *symmetricJoin) testCandidates(s, i int, values []*joinState) int {
	side := &j.side[s]
	for j.passed = j.passed[:0]; i < side.input.Len() && len(j.passed) < maxPairs; i++ {
		if row, v := side.rows.Row(&side.input, i), values[j.batchKeys.KeyOfRow[i]]; !j.hasNullKey(side, row) && !j.stopsAtFirst(s, v) && !v.paged(1-s) {
			j.candidates(s, row, v, j.partners(s, row, v))
		}
	}
	j.pairs.Flush()
	return i
}

// candidates hands the pairs of a row with some rows of the other side to the condition.
func (j *symmetricJoin) candidates(s int, row rowstore.Row, v *joinState, partners []int32) {
	for _, at := range partners {
		j.writePair(j.pairs, s, row, j.side[1-s].rows.Row(&v.sides[1-s].List, int(at)), operators.Insert)
	}
}

// closeWindow joins the rows of a key whose window has ended.
func (j *symmetricJoin) closeWindow(v *joinState) {
	left := &j.side[0]
	rows := &v.sides[0].List // the input of a window join has no retractions, so there are no tombstones
	if rows.N == 0 || j.hasNullKey(left, rows.First) {
		return
	}
	for i := range rows.Len() {
		row := left.rows.Row(rows, i)
		if j.matchesByKeyOnly() {
			j.matchKey(0, v, row, operators.Insert)
			continue
		}
		if j.stopsAtFirst(0, v) {
			j.matchFirst(0, v, row, operators.Insert)
			continue
		}
		partners := j.partners(0, row, v)
		j.match(0, v, row, operators.Insert, partners, j.test(0, row, v, partners))
	}
}

// writePair writes a row of side s together with one of the other side.
func (j *symmetricJoin) writePair(to *rowstore.Output, s int, row, partner rowstore.Row, op operators.Op) {
	to.Put(j.side[s].first, j.side[s].rows, row)
	to.Put(j.side[1-s].first, j.side[1-s].rows, partner)
	to.EndRow(op)
}

// match emits the changes that adding or retracting a row causes. partners are its candidates, and passed begins with what
// the condition says of them.
func (j *symmetricJoin) match(s int, v *joinState, row rowstore.Row, op operators.Op, partners []int32, passed []bool) {
	if n := j.matchSome(s, v, row, op, partners, passed); j.side[s].counts {
		j.recordMatches(s, row, op, n)
	}
}

// matchSome is the part of match that concerns the partners. It returns how many of them match.
func (j *symmetricJoin) matchSome(s int, v *joinState, row rowstore.Row, op operators.Op, partners []int32, passed []bool) (n int64) {
	other, others := &j.side[1-s], &v.sides[1-s].List
	other.rows.Visits += len(partners)
	for k, at := range partners {
		if j.pairs != nil && !passed[k] {
			continue
		}
		n++
		partner := other.rows.Row(others, int(at))
		if other.counts && op == operators.Insert {
			*partner.Word(rowstore.MatchesWord)++
			if *partner.Word(rowstore.MatchesWord) == 1 {
				j.emitMatchChange(1-s, partner, operators.Insert, operators.Delete)
			}
		}
		if j.spec.Kind < opspec.Semi {
			j.writePair(j.emit, s, row, partner, op)
		}
		if other.counts && op == operators.Delete {
			if *partner.Word(rowstore.MatchesWord) == rowstore.Uncounted {
				j.ctx.Fail(errUncounted)
			}
			*partner.Word(rowstore.MatchesWord)--
			if *partner.Word(rowstore.MatchesWord) == 0 {
				j.emitMatchChange(1-s, partner, operators.Delete, operators.Insert)
			}
		}
	}
	return n
}

// recordMatches notes that a row has n matches, and emits it if it belongs to the result by itself.
func (j *symmetricJoin) recordMatches(s int, row rowstore.Row, op operators.Op, n int64) {
	*row.Word(rowstore.MatchesWord) = n
	if n == 0 && !j.defersUnmatched() {
		j.emitUnmatched(s, row, op)
	} else if n > 0 && j.spec.Kind == opspec.Semi {
		j.emitLeft(row, op)
	}
}

// emitMatchChange emits what changes when a kept row gets its first match, or loses its last: the op of the row as one with a match, or the op of
// the row as one without.
func (j *symmetricJoin) emitMatchChange(s int, row rowstore.Row, matched, unmatched operators.Op) {
	if j.spec.Kind == opspec.Semi {
		j.emitLeft(row, matched)
	} else if !j.defersUnmatched() {
		j.emitUnmatched(s, row, unmatched)
	}
}

// updateState adds a row to those of its key, which is key k of the batch, or takes it out.
func (j *symmetricJoin) updateState(s int, k int32, v *joinState, row rowstore.Row, op operators.Op) {
	side, kept, t := &j.side[s], &v.sides[s].List, flow.Time(*row.Word(rowstore.TimeWord))
	j.batchKeys.Counts[k]-- // those that are still to come
	switch {
	case op == operators.Delete && v.paged(s):
		j.retractPaged(s, j.batchKeys.Keys[k], v, row)
		return
	case op == operators.Delete:
		side.rows.Retract(&v.sides[s], row)
		return
	case j.spec.Interval && !j.spec.Clock && t <= j.wm:
		j.expireRow(s, row)
		return
	case j.spec.Interval && (v.empty() || t < v.due):
		v.due = t
		j.timers.Add(t, j.batchKeys.Keys[k])
	case j.spec.AtEnd && v.empty():
		v.due = flow.MaxTime
		j.timers.Add(v.due, j.batchKeys.Keys[k])
	case side.TTL > 0 && (kept.N == 0 || *side.rows.Row(kept, kept.Len()-1).Word(rowstore.TimeWord) != int64(t)):
		side.ttl.Touch(j.batchKeys.Keys[k], t)
	}
	if kept.N == kept.Capacity {
		side.lists.Reserve(side.rows, kept, kept.Len()+1+int(j.batchKeys.Counts[k]))
	}
	side.rows.Put(&v.sides[s], row)
}

// emitLeft emits a row of the left alone.
func (j *symmetricJoin) emitLeft(row rowstore.Row, op operators.Op) {
	j.emit.Put(0, j.side[0].rows, row)
	j.emit.EndRow(op)
}

// emitUnmatched emits a row that has no match, if the join wants such rows.
func (j *symmetricJoin) emitUnmatched(s int, row rowstore.Row, op operators.Op) {
	switch {
	case s == 0 && j.spec.Kind == opspec.Anti:
		j.emitLeft(row, op)
	case j.side[s].outer:
		j.writePair(j.emit, s, row, j.side[1-s].nulls, op)
	}
}

// expireRow is called with a row of an interval that can match no more.
func (j *symmetricJoin) expireRow(s int, row rowstore.Row) {
	if j.side[s].counts && *row.Word(rowstore.MatchesWord) == 0 {
		j.emitUnmatched(s, row, operators.Insert)
	}
}

// fire forgets the rows of an interval that can match no more by now.
func (j *symmetricJoin) fire(now flow.Time) bool {
	done := j.table.FireTimers(j.ctx, j.timers, now, (*joinState).empty, func(t flow.Time, key string, v *joinState) {
		if v.due != t {
			return
		}
		if j.spec.Windows {
			j.closeWindow(v)
		}
		v.due = flow.MaxTime
		for s := range v.sides {
			rows, forget := j.side[s].rows, func(row rowstore.Row) { j.expireRow(s, row) }
			if j.spec.Windows || j.spec.AtEnd { // all rows expire at once, so no index is worth building
				v.sides[s] = rowstore.Bag{List: *rows.LiveRows(&v.sides[s])}
				v.due = min(v.due, rows.ExpireByScan(&v.sides[s].List, now, forget))
			} else {
				v.due = min(v.due, rows.Expire(&v.sides[s], now, forget))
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

// Watermark implements operators.Operator.
func (j *symmetricJoin) Watermark(w flow.Watermark) bool {
	j.wm = max(j.wm, w.Time)
	return j.spec.Clock && w.Time < flow.MaxTime || j.fire(w.Time)
}

// ProcessingTime implements operators.Operator: rows whose time to live is over go, without a word to what is behind.
func (j *symmetricJoin) ProcessingTime(now flow.Time) bool {
	for s := range j.side {
		j.side[s].ttl.ForEachDue(now, func(key string, at flow.Time) {
			v, _ := j.table.GetOrCreate(key)
			if v.paged(s) {
				j.expirePaged(s, key, v, at)
			}
			j.side[s].rows.Expire(&v.sides[s], at, func(rowstore.Row) {})
			if v.empty() {
				j.table.Remove(key)
			}
		})
	}
	done := !j.spec.Clock || j.fire(now)
	j.wake()
	return done
}

// Finish implements operators.Operator.
func (j *symmetricJoin) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (j *symmetricJoin) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return j.table.AddToSnapshot(s, j.ctx, &j.out)
}

// Close implements operators.Operator.
func (j *symmetricJoin) Close() error { return nil }
