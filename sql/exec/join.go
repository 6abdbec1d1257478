package exec

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// JoinKind is the kind of a join.
type JoinKind uint8

// Kinds of joins. Semi and Anti give rows of the left alone: those that have a match, or none.
const (
	Inner JoinKind = iota
	LeftOuter
	RightOuter
	FullOuter
	Semi
	Anti
)

func (k JoinKind) String() string {
	return [...]string{"INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI"}[k]
}

// Side is one input of a join.
type Side struct {
	Types []types.Type
	Keys  []int
	// Unique says that no two rows have the same keys.
	Unique bool
	// AppendOnly says that the input has no retractions.
	AppendOnly bool
	// Rowtime is the column of the row's time, and Keep for how many milliseconds behind it rows of the other side may match; for
	// joins with an interval.
	Rowtime int
	Keep    flow.Time
	// ToEpoch turns Rowtime, in milliseconds, into the time of watermarks; nil where it is that already.
	ToEpoch func(ms int64) int64
	// TTL is for how many milliseconds of processing time a row is kept after it has come; 0 is for ever. Joins with an interval have none.
	TTL flow.Time
}

// JoinSpec describes a join of two changelogs by equal keys.
type JoinSpec struct {
	Kind        JoinKind
	Left, Right Side
	// NullSafe says for each key whether nulls are equal (IS NOT DISTINCT FROM); else they match nothing.
	NullSafe []bool
	// Condition is what else must be true of a pair: a batch of the columns of the left, then of the right. nil for nothing.
	Condition func(*Runtime) Filter
	// Interval says that the condition bounds the distance of the rows' times: rows are forgotten when no other can match, and those
	// that had no match are emitted only then.
	Interval bool
	// Windows says that the interval is a window, which is among the keys. Its rows are joined when it ends, and later ones are dropped.
	Windows bool
	// Clock says that the interval is one of processing time.
	Clock bool
	// AtEnd says that rows without a match are emitted at the end of the input, which has no retractions.
	AtEnd bool
	// Band is a bound that Condition implies; nil for none.
	Band *Band
	// AnyOf lists comparisons of which Condition implies at least one; nil for none.
	AnyOf []Comparison
}

// joined is what is kept of a key: the rows of both sides, in the order in which they came. A large side may have its
// older rows in pages: see joinpages.go.
type joined struct {
	sides [2]rowBag
	due   flow.Time // when the key is on the agenda, in a join with an interval: when its first row can match no more
}

func (v *joined) empty() bool {
	return v.sides[0].list.n == 0 && v.sides[1].list.n == 0 && v.pagedSides() == 0
}

// The words that a join keeps with a row.
const (
	// timeWord is until when the row can match, in a join with an interval; else when it came, if it has a time to live.
	timeWord = iota
	// matchesWord is how many rows of the other side it matches. Only a side that counts has it.
	matchesWord
)

type join struct {
	spec  JoinSpec
	in    [2]operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	table *table[joined]
	side  [2]joinSide
	emit  *rowOutput
	pairs *rowOutput // candidates for the condition, where matches are counted; else nil
	dues  *agenda
	wm    flow.Time

	pages     joinPages
	splits    bool     // large sides move to pages
	pagedKeys []string // that a restore has met

	// Of the current rows.
	found     distincts
	passed    []bool  // of each candidate
	positions []int32 // scratch memory of partners
	tested    []bool  // scratch memory of test
}

type joinSide struct {
	*Side
	rows   *layout
	key    Form
	nulls  storedRow
	outer  bool // rows without a match are emitted with nulls
	counts bool // matches must be known
	first  int  // column of the result
	unit   int64
	ttl    expiry
	input  rowList // the current rows
	lists  listPool
}

// NewJoin returns an operator as spec says, with two inputs. Its result has the columns of the left, then those of the right.
func NewJoin(spec JoinSpec) operators.Operator {
	j := &join{spec: spec}
	ts := spec.Left.Types
	if spec.Kind < Semi {
		ts = append(slices.Clone(ts), spec.Right.Types...)
	}
	j.out.Form = FormOf(ts...)
	if spec.Windows && spec.Kind == Inner && (spec.Left.Unique || spec.Right.Unique) {
		return &windowJoin{join: j}
	}
	return j
}

// Ports implements operators.Operator.
func (j *join) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&j.in[0], &j.in[1]}, []operators.OutputPort{&j.out}
}

// Open implements operators.Operator.
func (j *join) Open(ctx *operators.Context) (err error) {
	j.ctx, j.wm, j.dues = ctx, ctx.RestoredWatermark, newAgenda(ctx)
	j.laySides()
	left, right := &j.side[0], &j.side[1]
	for s := range j.side {
		side := &j.side[s]
		if j.spec.Interval {
			side.unit = MillisUnit(side.Types[side.Rowtime])
		}
		side.ttl.open(ctx, side.TTL)
		j.in[s].Record = func(b *column.Batch, _ flow.Time) { j.batch(s, b) }
	}
	j.openOutputs()
	if j.table, err = openTable(ctx, "join", j.coding()); err == nil && !j.defers() && j.spec.Kind < Semi {
		err = j.openPages()
	}
	if err != nil {
		return err
	}
	err = j.table.openIndexes(ctx, nil, j.restored, left.ttl.keys, right.ttl.keys, j.dues.when(j.defers()))
	if err != nil {
		return err
	}
	j.restoredPages(j.pagedKeys)
	j.pagedKeys = nil
	left.ttl.arm()
	right.ttl.arm()
	j.wake()
	return nil
}

// defers reports whether a row without a match is emitted only when it can get none any more.
func (j *join) defers() bool { return j.spec.Interval || j.spec.AtEnd }

// laySides works out how the rows of both sides are kept.
func (j *join) laySides() {
	kind, left, right := j.spec.Kind, &j.side[0], &j.side[1]
	left.Side, right.Side, right.first = &j.spec.Left, &j.spec.Right, len(j.spec.Left.Types)
	left.outer, right.outer = kind == LeftOuter || kind == FullOuter, kind == RightOuter || kind == FullOuter
	left.counts, right.counts = left.outer || kind >= Semi, right.outer
	for s := range j.side {
		side, own := &j.side[s], timeWord+1
		if side.counts {
			own = matchesWord + 1
		}
		side.rows = newLayout(FormOf(side.Types...), own)
		side.key, side.nulls = pick(side.rows.form, side.Keys), side.rows.nullRow()
	}
}

func (j *join) coding() coding[joined] {
	kind, left, right := j.spec.Kind, &j.side[0], &j.side[1]
	return coding[joined]{
		name: "join2:" + kind.String() + ":" + left.rows.form.fingerprint() + ":" + right.rows.form.fingerprint(),
		append: func(buf []byte, v *joined) []byte {
			buf = left.rows.append(buf, left.rows.plain(&v.sides[0]))
			return appendInt(right.rows.append(buf, right.rows.plain(&v.sides[1])), int64(v.due))
		},
		read: func(d *decoder, v *joined) {
			*v = joined{[2]rowBag{{list: left.rows.read(d)}, {list: right.rows.read(d)}}, flow.Time(d.int())}
		},
	}
}

// openOutputs makes emit and pairs. An inner join counts no matches, so its condition is a filter over all that it emits.
func (j *join) openOutputs() {
	next := j.out.emitter()
	j.emit = newRowOutput(j.out.Form, next)
	if j.spec.Condition == nil {
		return
	}
	test := j.spec.Condition(runtimeOf(j.ctx))
	if j.spec.Kind == Inner {
		j.emit.emit = func(b *column.Batch) {
			if b.Rows = test(b, rowsOf(b)); len(b.Rows) > 0 {
				next(b)
			}
		}
		return
	}
	j.pairs = newRowOutput(slices.Concat(j.side[0].rows.form, j.side[1].rows.form), func(b *column.Batch) {
		from := len(j.passed)
		j.passed = append(j.passed, make([]bool, b.N)...)
		for _, i := range test(b, rowsOf(b)) {
			j.passed[from+int(i)] = true
		}
	})
}

// restored has what is kept of a key go when its time comes.
func (j *join) restored(key string, v *joined) {
	switch paged := v.pagedSides() != 0; {
	case j.defers() && paged:
		j.ctx.Fail(errPagedState)
	case j.defers():
		j.dues.add(v.due, key)
		return
	case paged:
		j.pagedKeys = append(j.pagedKeys, strings.Clone(key))
	}
	for s := range v.sides {
		j.touchRows(s, key, &v.sides[s], flow.MinTime)
	}
}

// touchRows schedules the expiry of restored rows. last is the latest time that was scheduled for them, and is returned updated.
func (j *join) touchRows(s int, key string, rows *rowBag, last flow.Time) flow.Time {
	side := &j.side[s]
	for _, k := range rows.positions(&j.positions) {
		at := flow.Time(*side.rows.row(&rows.list, int(k)).word(timeWord))
		if at == 0 { // it had no time to live before
			at = side.ttl.now()
		}
		if at != last {
			side.ttl.touch(key, at)
			last = at
		}
	}
	return last
}

func (j *join) wake() {
	if j.spec.Clock {
		j.dues.wake(j.ctx)
	}
}

// maxPairs bounds the candidates that are looked at together, but for those of one row.
const maxPairs = 1 << 14

// batch takes rows of side s.
func (j *join) batch(s int, b *column.Batch) {
	rows, side := rowsOf(b), &j.side[s]
	j.found.of(side.key, b, side.Keys, rows)
	side.rows.load(&side.input, b, rows)
	j.stamp(side)
	values := j.table.all(j.found.keys, j.found.hashes)
	nullKeys := slices.ContainsFunc(side.Keys, func(k int) bool { return b.Columns[k].Nulls != nil })
	checks := j.pairs != nil && !j.spec.Windows
	for i := 0; i < len(rows); {
		to := len(rows)
		if checks {
			to = j.check(s, i, values)
		}
		for passed := j.passed; i < to; i++ {
			k, row, op := j.found.place[i], side.rows.row(&side.input, i), operators.Insert
			if b.Op(int(rows[i])).Retracts() {
				op = operators.Delete
			}
			switch {
			case j.spec.Windows && flow.Time(*row.word(timeWord)) <= j.wm:
				j.ctx.Counters.LateDropped.Add(1)
			case j.spec.Windows:
				j.keep(s, k, values[k], row, op)
			case nullKeys && j.lost(side, row):
				j.alone(s, row, op)
			case values[k].paged(1 - s):
				j.matchPaged(s, j.found.keys[k], values[k], row, op)
				j.keep(s, k, values[k], row, op)
			case j.byKeyAlone():
				j.matchKey(s, values[k], row, op)
				j.keep(s, k, values[k], row, op)
			case j.stopsAtFirst(s, values[k]):
				j.matchFirst(s, values[k], row, op)
				j.keep(s, k, values[k], row, op)
			case values[k].sides[1-s].list.n == 0 && !side.counts: // no partner, and nothing to emit without one
				j.keep(s, k, values[k], row, op)
			default:
				partners := j.partners(s, row, values[k])
				j.match(s, values[k], row, op, partners, passed)
				if j.keep(s, k, values[k], row, op); checks {
					passed = passed[len(partners):]
				}
			}
		}
	}
	if j.splits {
		j.split(s, values)
	}
	j.table.sweep((*joined).empty)
	j.emit.flush()
	j.wake()
}

// byKeyAlone reports whether this is a semi or anti join without a condition.
func (j *join) byKeyAlone() bool { return j.spec.Kind >= Semi && j.pairs == nil }

// stamp sets the timeWord of the current rows.
func (j *join) stamp(side *joinSide) {
	if !j.spec.Interval && side.TTL == 0 {
		return
	}
	t := side.ttl.now()
	if j.spec.Clock {
		t = j.ctx.Clock.Now().Add(side.Keep)
	}
	for i := range side.input.len() {
		row := side.rows.row(&side.input, i)
		if j.spec.Interval && !j.spec.Clock {
			t = epochTime(side.rows.integer(row, side.Rowtime), side.unit, side.ToEpoch).Add(side.Keep)
		}
		*row.word(timeWord) = int64(t)
	}
}

// lost says whether a row matches nothing, because of a null in its key.
func (j *join) lost(side *joinSide, row storedRow) bool {
	for k, c := range side.Keys {
		if side.rows.null(row, c) && (j.spec.NullSafe == nil || !j.spec.NullSafe[k]) {
			return true
		}
	}
	return false
}

// check fills passed for the pairs of the current rows from i on with the other side. It returns the first row that it has not come to.
func (j *join) check(s, i int, values []*joined) int {
	side := &j.side[s]
	for j.passed = j.passed[:0]; i < side.input.len() && len(j.passed) < maxPairs; i++ {
		if row, v := side.rows.row(&side.input, i), values[j.found.place[i]]; !j.lost(side, row) && !j.stopsAtFirst(s, v) && !v.paged(1-s) {
			j.candidates(s, row, v, j.partners(s, row, v))
		}
	}
	j.pairs.flush()
	return i
}

// candidates hands the pairs of a row with some rows of the other side to the condition.
func (j *join) candidates(s int, row storedRow, v *joined, partners []int32) {
	for _, at := range partners {
		j.pair(j.pairs, s, row, j.side[1-s].rows.row(&v.sides[1-s].list, int(at)), operators.Insert)
	}
}

// closeWindow joins the rows of a key whose window has ended.
func (j *join) closeWindow(v *joined) {
	left := &j.side[0]
	rows := &v.sides[0].list // the input of a window join has no retractions, so there are no tombstones
	if rows.n == 0 || j.lost(left, rows.first) {
		return
	}
	for i := range rows.len() {
		row := left.rows.row(rows, i)
		if j.byKeyAlone() {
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

// pair writes a row of side s together with one of the other side.
func (j *join) pair(to *rowOutput, s int, row, partner storedRow, op operators.Op) {
	to.put(j.side[s].first, j.side[s].rows, row)
	to.put(j.side[1-s].first, j.side[1-s].rows, partner)
	to.end(op)
}

// match emits the changes that adding or retracting a row causes. partners are its candidates, and passed begins with what
// the condition says of them.
func (j *join) match(s int, v *joined, row storedRow, op operators.Op, partners []int32, passed []bool) {
	if n := j.matchSome(s, v, row, op, partners, passed); j.side[s].counts {
		j.counted(s, row, op, n)
	}
}

// matchSome is the part of match that concerns the partners. It returns how many of them match.
func (j *join) matchSome(s int, v *joined, row storedRow, op operators.Op, partners []int32, passed []bool) (n int64) {
	other, others := &j.side[1-s], &v.sides[1-s].list
	other.rows.visits += len(partners)
	for k, at := range partners {
		if j.pairs != nil && !passed[k] {
			continue
		}
		n++
		partner := other.rows.row(others, int(at))
		if other.counts && op == operators.Insert {
			if *partner.word(matchesWord)++; *partner.word(matchesWord) == 1 {
				j.turned(1-s, partner, operators.Insert, operators.Delete)
			}
		}
		if j.spec.Kind < Semi {
			j.pair(j.emit, s, row, partner, op)
		}
		if other.counts && op == operators.Delete {
			if *partner.word(matchesWord) == uncounted {
				j.ctx.Fail(errUncounted)
			}
			if *partner.word(matchesWord)--; *partner.word(matchesWord) == 0 {
				j.turned(1-s, partner, operators.Delete, operators.Insert)
			}
		}
	}
	return n
}

// counted notes that a row has n matches, and emits it if it belongs to the result by itself.
func (j *join) counted(s int, row storedRow, op operators.Op, n int64) {
	if *row.word(matchesWord) = n; n == 0 && !j.defers() {
		j.alone(s, row, op)
	} else if n > 0 && j.spec.Kind == Semi {
		j.left(row, op)
	}
}

// turned emits what changes when a kept row gets its first match, or loses its last: the op of the row as one with a match, or the op of
// the row as one without.
func (j *join) turned(s int, row storedRow, matched, unmatched operators.Op) {
	if j.spec.Kind == Semi {
		j.left(row, matched)
	} else if !j.defers() {
		j.alone(s, row, unmatched)
	}
}

// keep adds a row to those of its key, which is key k of the batch, or takes it out.
func (j *join) keep(s int, k int32, v *joined, row storedRow, op operators.Op) {
	side, kept, t := &j.side[s], &v.sides[s].list, flow.Time(*row.word(timeWord))
	j.found.counts[k]-- // those that are still to come
	switch {
	case op == operators.Delete && v.paged(s):
		j.retractPaged(s, j.found.keys[k], v, row)
		return
	case op == operators.Delete:
		side.rows.retract(&v.sides[s], row)
		return
	case j.spec.Interval && !j.spec.Clock && t <= j.wm:
		j.forget(s, row)
		return
	case j.spec.Interval && (v.empty() || t < v.due):
		v.due = t
		j.dues.add(t, j.found.keys[k])
	case j.spec.AtEnd && v.empty():
		v.due = flow.MaxTime
		j.dues.add(v.due, j.found.keys[k])
	case side.TTL > 0 && (kept.n == 0 || *side.rows.row(kept, kept.len()-1).word(timeWord) != int64(t)):
		side.ttl.touch(j.found.keys[k], t)
	}
	if kept.n == kept.room {
		side.lists.reserve(side.rows, kept, kept.len()+1+int(j.found.counts[k]))
	}
	side.rows.put(&v.sides[s], row)
}

// left emits a row of the left alone.
func (j *join) left(row storedRow, op operators.Op) {
	j.emit.put(0, j.side[0].rows, row)
	j.emit.end(op)
}

// alone emits a row that has no match, if the join wants such rows.
func (j *join) alone(s int, row storedRow, op operators.Op) {
	switch {
	case s == 0 && j.spec.Kind == Anti:
		j.left(row, op)
	case j.side[s].outer:
		j.pair(j.emit, s, row, j.side[1-s].nulls, op)
	}
}

// forget is called with a row of an interval that can match no more.
func (j *join) forget(s int, row storedRow) {
	if j.side[s].counts && *row.word(matchesWord) == 0 {
		j.alone(s, row, operators.Insert)
	}
}

// fire forgets the rows of an interval that can match no more by now.
func (j *join) fire(now flow.Time) bool {
	done := j.table.due(j.ctx, j.dues, now, (*joined).empty, func(t flow.Time, key string, v *joined) {
		if v.due != t {
			return
		}
		if j.spec.Windows {
			j.closeWindow(v)
		}
		v.due = flow.MaxTime
		for s := range v.sides {
			rows, forget := j.side[s].rows, func(row storedRow) { j.forget(s, row) }
			if j.spec.Windows || j.spec.AtEnd { // all rows expire at once, so no index is worth building
				v.sides[s] = rowBag{list: *rows.plain(&v.sides[s])}
				v.due = min(v.due, rows.expireByScan(&v.sides[s].list, now, forget))
			} else {
				v.due = min(v.due, rows.expire(&v.sides[s], now, forget))
			}
			if v.sides[s].list.n == 0 {
				j.side[s].lists.release(rows, &v.sides[s].list)
			}
		}
		if !v.empty() {
			j.dues.add(v.due, key)
		}
	})
	j.emit.flush()
	return done
}

// Watermark implements operators.Operator.
func (j *join) Watermark(w flow.Watermark) bool {
	j.wm = max(j.wm, w.Time)
	return j.spec.Clock && w.Time < flow.MaxTime || j.fire(w.Time)
}

// ProcessingTime implements operators.Operator: rows whose time to live is over go, without a word to what is behind.
func (j *join) ProcessingTime(now flow.Time) bool {
	for s := range j.side {
		j.side[s].ttl.each(now, func(key string, at flow.Time) {
			v, _ := j.table.at(key)
			if v.paged(s) {
				j.expirePaged(s, key, v, at)
			}
			j.side[s].rows.expire(&v.sides[s], at, func(storedRow) {})
			if v.empty() {
				j.table.drop(key)
			}
		})
	}
	done := !j.spec.Clock || j.fire(now)
	j.wake()
	return done
}

// Finish implements operators.Operator.
func (j *join) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (j *join) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return j.table.snapshot(s, j.ctx, &j.out)
}

// Close implements operators.Operator.
func (j *join) Close() error { return nil }
