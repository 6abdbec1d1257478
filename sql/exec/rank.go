package exec

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// RankSpec describes Top-N: of each partition the rows in places Offset < n ≤ End by an order.
type RankSpec struct {
	Types     []types.Type
	Partition []int
	By        []Order
	// Offset is how many rows are left out, and End the last place; MaxInt for none.
	Offset, End int
	// Number appends the place of a row as a BIGINT column.
	Number bool
	// NewestFirst has a row stand in front of older ones that are equal by the order.
	NewestFirst bool
	// Changes says that the input takes rows away: all rows are kept then, as each may get a place.
	Changes bool
	// Due is a column with a time: when the watermark has come to it less Early milliseconds, the partition's rows are emitted, for
	// good. -1 is for none: rows are emitted as they come.
	Due   int
	Early flow.Time
	// ToEpoch turns Due, in milliseconds, into the time of watermarks; nil where it is that already.
	ToEpoch func(ms int64) int64
	// Remember keeps a mark of partitions that were emitted, so that what comes for them later is dropped.
	Remember bool
	TTL      flow.Time
}

type ranked struct {
	rows []rankedRow
	done bool
	seen flow.Time
}

type rankedRow struct{ order, row string }

var rankedCoding = coding[ranked]{
	append: func(buf []byte, v *ranked) []byte {
		done := int64(0)
		if v.done {
			done = 1
		}
		buf = appendInt(appendInt(appendInt(buf, done), int64(v.seen)), int64(len(v.rows)))
		for _, r := range v.rows {
			buf = appendText(appendText(buf, r.order), r.row)
		}
		return buf
	},
	read: func(d *decoder, v *ranked) {
		*v = ranked{done: d.int() != 0, seen: flow.Time(d.int())}
		for range d.count() {
			v.rows = append(v.rows, rankedRow{d.text(), d.text()})
		}
	},
}

type rank struct {
	spec   RankSpec
	in     operators.Input[column.Batch]
	out    Out
	ctx    *operators.Context
	rows   Form
	key    Form
	all    []int
	order  orderKey
	table  *table[ranked]
	emit   *Builder
	ttl    expiry
	dues   *timeservice.Timers[string, struct{}]
	unit   int64
	wm     flow.Time
	before []rankedRow
}

// NewRank returns an operator as spec says.
func NewRank(spec RankSpec) operators.Operator {
	r := &rank{spec: spec}
	r.out.Form = FormOf(r.result()...)
	return r
}

func (r *rank) result() []types.Type {
	ts := slices.Clone(r.spec.Types)
	if r.spec.Number {
		ts = append(ts, types.Type{Kind: types.BigInt, NotNull: true})
	}
	return ts
}

// Ports implements operators.Operator.
func (r *rank) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&r.in}, []operators.OutputPort{&r.out}
}

// Open implements operators.Operator.
func (r *rank) Open(ctx *operators.Context) (err error) {
	r.ctx, r.wm = ctx, ctx.RestoredWatermark
	r.rows, r.all = FormOf(r.spec.Types...), upTo(len(r.spec.Types))
	r.key = pick(r.rows, r.spec.Partition)
	r.order = newOrderKey(r.spec.By, r.spec.Types)
	next := r.out.Next()
	r.emit = NewBuilder(r.result(), func(b *column.Batch) { next(b, flow.MinTime) })
	c := rankedCoding
	c.name = "rank1:" + r.rows.fingerprint()
	if r.table, err = openTable(ctx, "rank", c); err != nil {
		return err
	}
	r.ttl.open(ctx, r.spec.TTL)
	r.dues = operators.NewKeyTimers(ctx, "timers", textKey)
	if r.spec.Due >= 0 {
		r.unit = MillisUnit(r.spec.Types[r.spec.Due])
	}
	r.table.each(func(key string, v *ranked) {
		r.ttl.touch(key, v.seen)
		if r.spec.Due >= 0 && !v.done && len(v.rows) > 0 {
			r.dues.Register(r.due(v), flow.HashString(key), key, struct{}{})
		}
	})
	r.ttl.restored()
	r.in.Record = r.batch
	return nil
}

func pick(f Form, columns []int) Form {
	p := make(Form, len(columns))
	for i, c := range columns {
		p[i] = f[c]
	}
	return p
}

// due is when a partition is emitted.
func (r *rank) due(v *ranked) flow.Time {
	ms := FloorDiv(r.rows.integer(v.rows[0].row, r.spec.Due), r.unit)
	if r.spec.ToEpoch != nil {
		ms = r.spec.ToEpoch(ms)
	}
	return flow.Time(ms).Add(-r.spec.Early)
}

func (r *rank) batch(b *column.Batch, _ flow.Time) {
	now := r.ttl.now()
	var buf []byte
	for _, i := range rowsOf(b) {
		buf = r.key.Append(buf[:0], b, r.spec.Partition, int(i))
		key := string(buf)
		buf = r.order.append(buf[:0], b, int(i))
		row := rankedRow{order: string(buf)}
		v, _ := r.table.at(key)
		if r.ttl.ttl > 0 && v.seen != now {
			v.seen = now
			r.ttl.touch(key, now)
		}
		goes := b.Ops != nil && b.Ops[i].Retracts()
		if v.done || !goes && !r.spec.Changes && len(v.rows) >= r.spec.End && !r.better(row.order, v.rows[len(v.rows)-1].order) {
			continue // it has no place, and will get none
		}
		buf = r.rows.Append(buf[:0], b, r.all, int(i))
		row.row = string(buf)
		if r.spec.Due >= 0 {
			r.later(key, v, row, goes)
			continue
		}
		r.change(v, row, goes)
		if len(v.rows) == 0 {
			r.table.drop(key)
		}
	}
	r.emit.Flush()
}

func (r *rank) better(a, b string) bool { return a < b || r.spec.NewestFirst && a == b }

// later takes a row of a partition that is emitted when it is due.
func (r *rank) later(key string, v *ranked, row rankedRow, goes bool) {
	old := flow.MinTime
	if len(v.rows) > 0 {
		old = r.due(v)
	}
	if !goes && r.due(&ranked{rows: []rankedRow{row}}) <= r.wm {
		r.ctx.Counters.LateDropped.Add(1)
		if len(v.rows) == 0 {
			r.table.drop(key)
		}
		return
	}
	r.place(v, row, goes)
	if len(v.rows) == 0 {
		r.table.drop(key)
		return
	}
	if due := r.due(v); due != old {
		r.dues.Register(due, flow.HashString(key), key, struct{}{})
	}
}

// place puts a row where it belongs, or takes it away, and returns where that was; -1 for a row that was not there.
func (r *rank) place(v *ranked, row rankedRow, goes bool) int {
	at, _ := slices.BinarySearchFunc(v.rows, row, func(a, b rankedRow) int { return strings.Compare(a.order, b.order) })
	if goes {
		for ; at < len(v.rows) && v.rows[at].order == row.order; at++ {
			if v.rows[at].row == row.row {
				v.rows = slices.Delete(v.rows, at, at+1)
				return at
			}
		}
		return -1
	}
	if !r.spec.NewestFirst {
		for at < len(v.rows) && v.rows[at].order == row.order {
			at++
		}
	}
	v.rows = slices.Insert(v.rows, at, row)
	if !r.spec.Changes && len(v.rows) > r.spec.End {
		v.rows = slices.Delete(v.rows, r.spec.End, len(v.rows))
	}
	return at
}

// shown are the rows that have a place in the result.
func (r *rank) shown(rows []rankedRow) []rankedRow {
	return rows[min(r.spec.Offset, len(rows)):min(r.spec.End, len(rows))]
}

// change emits what a row that comes or goes makes of the result.
func (r *rank) change(v *ranked, row rankedRow, goes bool) {
	r.before = append(r.before[:0], r.shown(v.rows)...)
	at := r.place(v, row, goes)
	if at < 0 || at >= r.spec.End {
		return
	}
	after := r.shown(v.rows)
	if !r.spec.Number {
		r.swap(at, after, goes)
		return
	}
	for n := max(0, at-r.spec.Offset); n < max(len(r.before), len(after)); n++ {
		place := int64(r.spec.Offset + n + 1)
		switch {
		case n >= len(after):
			r.one(operators.Delete, r.before[n].row, place)
		case n >= len(r.before):
			r.one(operators.Insert, after[n].row, place)
		case r.before[n].row != after[n].row:
			r.one(operators.UpdateBefore, r.before[n].row, place)
			r.one(operators.UpdateAfter, after[n].row, place)
		}
	}
}

// swap emits the row that has left the result, and the one that has come into it, because of a row that came or went at place at.
func (r *rank) swap(at int, after []rankedRow, goes bool) {
	room := r.spec.End - r.spec.Offset
	first, last := max(0, at-r.spec.Offset), room-1
	out, in := last, first
	if goes {
		out, in = first, last
	}
	left, entered := out < len(r.before), in < len(after)
	switch {
	case left && entered:
		if r.before[out].row != after[in].row {
			r.one(operators.UpdateBefore, r.before[out].row, 0)
			r.one(operators.UpdateAfter, after[in].row, 0)
		}
	case left:
		r.one(operators.Delete, r.before[out].row, 0)
	case entered:
		r.one(operators.Insert, after[in].row, 0)
	}
}

func (r *rank) one(op operators.Op, row string, place int64) {
	r.emit.part(0, r.rows, row)
	if r.spec.Number {
		r.emit.integer(len(r.rows), place)
	}
	r.emit.end(op)
}

// Watermark implements operators.Operator: it emits the partitions that are due.
func (r *rank) Watermark(w flow.Watermark) bool {
	r.wm = max(r.wm, w.Time)
	for n := 0; r.spec.Due >= 0; n++ {
		t, ok := r.dues.PopDue(w.Time)
		if !ok {
			break
		}
		v := r.table.find(t.Key)
		if v == nil || v.done || len(v.rows) == 0 || r.due(v) != t.Time {
			continue
		}
		for i, row := range r.shown(v.rows) {
			r.one(operators.Insert, row.row, int64(r.spec.Offset+i+1))
		}
		if r.spec.Remember {
			v, _ := r.table.at(t.Key)
			v.rows, v.done = nil, true
		} else {
			r.table.drop(t.Key)
		}
		if pause(r.ctx, n) {
			r.emit.Flush()
			return false
		}
	}
	r.emit.Flush()
	return true
}

// ProcessingTime implements operators.Operator.
func (r *rank) ProcessingTime(now flow.Time) bool {
	r.ttl.expire(now, func(key string) flow.Time {
		if v := r.table.find(key); v != nil {
			return v.seen
		}
		return flow.MinTime
	}, r.table.drop)
	return true
}

// Finish implements operators.Operator.
func (r *rank) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (r *rank) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	r.table.snapshot(s, r.ctx)
	return nil
}

// Close implements operators.Operator.
func (r *rank) Close() error { return nil }
