package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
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
	// DropLate drops rows that could be kept no more when they come, whatever they match.
	DropLate bool
}

// joined is what is kept of a key: the rows of both sides, in the order in which they came.
type joined struct {
	sides [2][]joinedRow
	seen  flow.Time // when the last row came, of rows without a time of their own: earlier versions wrote those
}

type joinedRow struct {
	row     string
	matches int64
	time    flow.Time // event time in a join with an interval; else when the row came, if it has a time to live
}

// came is when a row came.
func (v *joined) came(r *joinedRow) flow.Time {
	if r.time == 0 {
		return v.seen
	}
	return r.time
}

var joinedCoding = coding[joined]{
	append: func(buf []byte, v *joined) []byte {
		buf = appendInt(buf, int64(v.seen))
		for _, side := range v.sides {
			buf = appendInt(buf, int64(len(side)))
			for _, r := range side {
				buf = appendInt(appendInt(appendText(buf, r.row), r.matches), int64(r.time))
			}
		}
		return buf
	},
	read: func(d *decoder, v *joined) {
		v.seen = flow.Time(d.int())
		for s := range v.sides {
			v.sides[s] = nil
			for range d.count() {
				v.sides[s] = append(v.sides[s], joinedRow{d.text(), d.int(), flow.Time(d.int())})
			}
		}
	},
}

type join struct {
	spec  JoinSpec
	in    [2]operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	table *table[joined]
	side  [2]joinSide
	emit  *Builder
	pairs *Builder // candidates, for the condition
	test  Filter
	ttl   [2]expiry // of each side
	dues  *timeservice.Timers[string, struct{}]
	wm    flow.Time

	// Of the current rows.
	passed []bool
	keys   []string
	at     int // how many of passed are known
}

type joinSide struct {
	rows, key Form
	all       []int
	outer     bool // rows without a match are emitted with nulls
	counts    bool // matches must be known
	first     int  // column of the result
	unit      int64
}

// NewJoin returns an operator as spec says, with two inputs. Its result has the columns of the left, then those of the right.
func NewJoin(spec JoinSpec) operators.Operator {
	j := &join{spec: spec}
	ts := spec.Left.Types
	if spec.Kind < Semi {
		ts = append(slices.Clone(ts), spec.Right.Types...)
	}
	j.out.Form = FormOf(ts...)
	return j
}

func (j *join) sideOf(s int) *Side {
	if s == 0 {
		return &j.spec.Left
	}
	return &j.spec.Right
}

// Ports implements operators.Operator.
func (j *join) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&j.in[0], &j.in[1]}, []operators.OutputPort{&j.out}
}

// Open implements operators.Operator.
func (j *join) Open(ctx *operators.Context) (err error) {
	j.ctx, j.wm = ctx, ctx.RestoredWatermark
	kind := j.spec.Kind
	for s := range j.side {
		spec := j.sideOf(s)
		key := make([]types.Type, len(spec.Keys))
		for i, k := range spec.Keys {
			key[i] = spec.Types[k]
		}
		side := &j.side[s]
		side.rows, side.key, side.all = FormOf(spec.Types...), FormOf(key...), upTo(len(spec.Types))
		if s == 1 {
			side.first = len(j.spec.Left.Types)
		}
		if j.spec.Interval {
			side.unit = MillisUnit(spec.Types[spec.Rowtime])
		}
	}
	j.side[0].outer = kind == LeftOuter || kind == FullOuter
	j.side[1].outer = kind == RightOuter || kind == FullOuter
	j.side[0].counts, j.side[1].counts = j.side[0].outer || kind >= Semi, j.side[1].outer
	next := j.out.Next()
	result := j.spec.Left.Types
	both := append(slices.Clone(result), j.spec.Right.Types...)
	if kind < Semi {
		result = both
	}
	j.emit = NewBuilder(result, func(b *column.Batch) { next(b, flow.MinTime) })
	if j.spec.Condition != nil {
		j.test = j.spec.Condition(newRuntime(ctx.Clock))
		j.pairs = NewBuilder(both, j.check)
	}
	c := joinedCoding
	c.name = "join1:" + j.side[0].rows.fingerprint() + ":" + j.side[1].rows.fingerprint()
	if j.table, err = openTable(ctx, "join", c); err != nil {
		return err
	}
	j.dues = operators.NewKeyTimers(ctx, "timers", textKey)
	for s := range j.ttl {
		j.ttl[s].open(ctx, j.sideOf(s).TTL)
	}
	j.table.each(j.restored)
	for s := range j.ttl {
		j.ttl[s].restored()
	}
	j.in[0].Record = func(b *column.Batch, _ flow.Time) { j.batch(0, b) }
	j.in[1].Record = func(b *column.Batch, _ flow.Time) { j.batch(1, b) }
	return nil
}

// restored has what is kept of a key go when its time comes.
func (j *join) restored(key string, v *joined) {
	for s := range v.sides {
		last := flow.MinTime
		for k := range v.sides[s] {
			r := &v.sides[s][k]
			if j.spec.Interval {
				j.due(key, j.until(s, r.time))
				continue
			}
			at := v.came(r)
			if at == 0 { // it had no time to live before
				at = j.ttl[s].now()
			}
			if at != last {
				j.ttl[s].touch(key, at)
				last = at
			}
		}
	}
}

// check notes which of the candidates pass.
func (j *join) check(b *column.Batch) {
	from := j.at
	j.at += b.N
	for _, i := range j.test(b, rowsOf(b)) {
		j.passed[from+int(i)] = true
	}
}

// unmatched stands for keys with a null that equals nothing. No packed key is like it.
const unmatched = "-"

// maxPairs bounds the candidates that are looked at together, but for those of one row.
const maxPairs = 1 << 14

// batch takes rows of side s.
func (j *join) batch(s int, b *column.Batch) {
	rows := rowsOf(b)
	other, side := 1-s, &j.side[s]
	now := j.ttl[s].now()
	var buf []byte
	for len(rows) > 0 {
		j.keys, j.passed, j.at = j.keys[:0], j.passed[:0], 0
		n := 0
		for _, i := range rows {
			buf = side.key.Append(buf[:0], b, j.sideOf(s).Keys, int(i))
			key := string(buf)
			n++
			if j.lost(side.key, key) {
				j.keys = append(j.keys, unmatched)
				continue
			}
			j.keys = append(j.keys, key)
			if j.test == nil {
				continue
			}
			if v := j.table.find(key); v != nil {
				j.candidates(s, b, int(i), v.sides[other])
			}
			if len(j.passed) >= maxPairs {
				break
			}
		}
		if j.test != nil {
			j.pairs.Flush()
		}
		passed := j.passed
		for k, i := range rows[:n] {
			buf = side.rows.Append(buf[:0], b, side.all, int(i))
			op := operators.Insert
			if b.Ops != nil {
				op = b.Ops[i]
			}
			passed = j.take(s, j.keys[k], string(buf), op.Retracts(), passed, now)
		}
		rows = rows[n:]
	}
	j.emit.Flush()
}

// lost says whether a key matches nothing, because of a null.
func (j *join) lost(f Form, key string) bool {
	for k := range f {
		if f.null(key, k) && (j.spec.NullSafe == nil || !j.spec.NullSafe[k]) {
			return true
		}
	}
	return false
}

// candidates adds the pairs of a row with all of the other side.
func (j *join) candidates(s int, b *column.Batch, i int, others []joinedRow) {
	other := &j.side[1-s]
	j.passed = append(j.passed, make([]bool, len(others))...)
	for k := range others {
		j.pairs.row(j.side[s].first, b, i)
		j.pairs.part(other.first, other.rows, others[k].row)
		j.pairs.end(operators.Insert)
	}
}

// take has a row come or go. It uses up its part of passed.
func (j *join) take(s int, key, row string, goes bool, passed []bool, now flow.Time) []bool {
	side, other := &j.side[s], &j.side[1-s]
	if key == unmatched {
		j.alone(s, row, goes)
		return passed
	}
	if j.spec.DropLate && j.until(s, j.timeOf(s, row)) <= j.wm {
		j.ctx.Counters.LateDropped.Add(1)
		if v := j.table.find(key); v != nil && j.test != nil {
			passed = passed[len(v.sides[1-s]):]
		}
		return passed
	}
	v, _ := j.table.at(key)
	others := v.sides[1-s]
	n := int64(0)
	for k := range others {
		if j.test != nil && !passed[k] {
			continue
		}
		n++
		j.pair(s, row, &others[k], goes)
		if other.counts {
			if goes {
				others[k].matches--
			} else {
				others[k].matches++
			}
		}
	}
	if j.test != nil {
		passed = passed[len(others):]
	}
	if side.counts && n == 0 && !j.spec.Interval {
		j.alone(s, row, goes)
	} else if side.counts && n > 0 && s == 0 && j.spec.Kind == Semi {
		j.left(row, goes)
	}
	if goes {
		v.sides[s] = without(v.sides[s], row)
		if len(v.sides[0])+len(v.sides[1]) == 0 {
			j.table.drop(key)
		}
		return passed
	}
	r := joinedRow{row: row, matches: n, time: now}
	if now > 0 && (len(v.sides[s]) == 0 || v.sides[s][len(v.sides[s])-1].time != now) {
		j.ttl[s].touch(key, now)
	}
	if j.spec.Interval {
		r.time = j.timeOf(s, row)
		until := j.until(s, r.time)
		if until <= j.wm { // nothing can match it any more
			if n == 0 && side.counts {
				j.alone(s, row, false)
			}
			return passed
		}
		j.due(key, until)
	}
	v.sides[s] = append(v.sides[s], r)
	return passed
}

// pair emits a match, and what it changes for the other row.
func (j *join) pair(s int, row string, other *joinedRow, goes bool) {
	first := other.matches == 0 && !goes
	last := other.matches == 1 && goes
	op := operators.Insert
	if goes {
		op = operators.Delete
	}
	if j.spec.Kind >= Semi {
		if s == 1 && (first || last) {
			j.left(other.row, (j.spec.Kind == Semi) == last)
		}
		return
	}
	outer := j.side[1-s].outer && !j.spec.Interval
	if outer && first {
		j.padded(1-s, other.row, operators.Delete)
	}
	j.emit.part(j.side[s].first, j.side[s].rows, row)
	j.emit.part(j.side[1-s].first, j.side[1-s].rows, other.row)
	j.emit.end(op)
	if outer && last {
		j.padded(1-s, other.row, operators.Insert)
	}
}

// left emits a row of the left alone.
func (j *join) left(row string, goes bool) {
	if goes {
		j.emit.Packed(operators.Delete, row)
	} else {
		j.emit.Packed(operators.Insert, row)
	}
}

// alone emits a row that has no match, if the join wants such rows.
func (j *join) alone(s int, row string, goes bool) {
	op := operators.Insert
	if goes {
		op = operators.Delete
	}
	switch {
	case s == 0 && j.spec.Kind == Anti:
		j.left(row, goes)
	case j.side[s].outer:
		j.padded(s, row, op)
	}
}

func (j *join) padded(s int, row string, op operators.Op) {
	other := &j.side[1-s]
	j.emit.part(j.side[s].first, j.side[s].rows, row)
	j.emit.nulls(other.first, len(other.rows))
	j.emit.end(op)
}

// without removes the newest row that is equal.
func without(rows []joinedRow, row string) []joinedRow {
	for i := len(rows) - 1; i >= 0; i-- {
		if rows[i].row == row {
			return slices.Delete(rows, i, i+1)
		}
	}
	return rows
}

// timeOf is the time of a packed row of side s, in milliseconds.
func (j *join) timeOf(s int, row string) flow.Time {
	ms := FloorDiv(j.side[s].rows.integer(row, j.sideOf(s).Rowtime), j.side[s].unit)
	if f := j.sideOf(s).ToEpoch; f != nil {
		ms = f(ms)
	}
	return flow.Time(ms)
}

func (j *join) until(s int, t flow.Time) flow.Time { return t.Add(j.sideOf(s).Keep) }

func (j *join) due(key string, t flow.Time) {
	j.dues.Register(t, flow.HashString(key), key, struct{}{})
}

// Watermark implements operators.Operator: rows of an interval that no other can match any more are forgotten.
func (j *join) Watermark(w flow.Watermark) bool {
	j.wm = max(j.wm, w.Time)
	for n := 0; ; n++ {
		t, ok := j.dues.PopDue(w.Time)
		if !ok {
			break
		}
		v, _ := j.table.at(t.Key)
		for s := range v.sides {
			kept := v.sides[s][:0]
			for _, r := range v.sides[s] {
				if j.until(s, r.time) > w.Time {
					kept = append(kept, r)
				} else if r.matches == 0 && j.side[s].counts {
					j.alone(s, r.row, false)
				}
			}
			clear(v.sides[s][len(kept):])
			v.sides[s] = kept
		}
		if len(v.sides[0])+len(v.sides[1]) == 0 {
			j.table.drop(t.Key)
		}
		if pause(j.ctx, n) {
			j.emit.Flush()
			return false
		}
	}
	j.emit.Flush()
	return true
}

// ProcessingTime implements operators.Operator: rows whose time to live is over go, without a word to what is behind.
func (j *join) ProcessingTime(now flow.Time) bool {
	for s := range j.ttl {
		j.ttl[s].each(now, func(key string, at flow.Time) {
			if j.table.find(key) == nil {
				return
			}
			v, _ := j.table.at(key)
			v.sides[s] = slices.DeleteFunc(v.sides[s], func(r joinedRow) bool { return v.came(&r) <= at })
			if len(v.sides[0])+len(v.sides[1]) == 0 {
				j.table.drop(key)
			}
		})
	}
	return true
}

// Finish implements operators.Operator.
func (j *join) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (j *join) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	j.table.snapshot(s, j.ctx)
	return nil
}

// Close implements operators.Operator.
func (j *join) Close() error { return nil }

// integer is column k of a packed row, which is not null.
func (f Form) integer(row string, k int) int64 {
	at := (len(f) + 7) / 8
	for i, p := range f[:k] {
		switch {
		case f.null(row, i):
		case p == types.Texts:
			size, w := uvarint(row[at:])
			at += size + w
		default:
			at += 8
		}
	}
	return int64(load(row[at:]))
}
