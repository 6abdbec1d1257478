package exec

import (
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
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
	// Rising says that the changes are updates that never move a row down. Rows without a place need not be kept then.
	Rising bool
	// Due is a column with a time: when the watermark has come to it less Early milliseconds, the partition's rows are emitted, for
	// good. -1 is for none: rows are emitted as they come.
	Due   int
	Early flow.Time
	// ToEpoch turns Due, in milliseconds, into the time of watermarks; nil where it is that already.
	ToEpoch func(ms int64) int64
	// AtEnd says that all partitions are emitted at the end of the input, which has no retractions. Due is -1 then.
	AtEnd bool
	// Remember keeps a mark of partitions that were emitted, so that what comes for them later is dropped.
	Remember bool
	// MiniBatch lets a place have one change for all rows of a batch.
	MiniBatch bool
	TTL       flow.Time
}

// ranked is what is kept of a partition.
type ranked struct {
	rows rowBag // see rankorder.go
	done bool
	seen flow.Time
}

func (v *ranked) empty() bool { return v.rows.list.n == 0 && !v.done }

type rank struct {
	spec  RankSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	rows  *layout
	key   Form
	table *table[ranked]
	emit  *rowOutput
	ttl   expiry
	dues  *agenda
	unit  int64
	wm    flow.Time

	// Of the current batch.
	found          distincts
	input          rowList
	sorted, starts []int32
	best           []storedRow

	lists listPool
	slab  rowList // rows for partitions that are still to come: see allot
}

func (r *rank) coding() coding[ranked] {
	return coding[ranked]{
		name: "rank2:" + r.rows.form.fingerprint(),
		append: func(buf []byte, v *ranked) []byte {
			done := int64(0)
			if v.done {
				done = 1
			}
			return appendInt(appendInt(r.appendRows(buf, &v.rows), done), int64(v.seen))
		},
		read: func(d *decoder, v *ranked) {
			*v = ranked{rowBag{list: r.readRows(d)}, d.int() != 0, flow.Time(d.int())}
		},
	}
}

// NewRank returns an operator as spec says.
func NewRank(spec RankSpec) operators.Operator {
	r := &rank{spec: spec}
	r.out.Form = FormOf(spec.result()...)
	return r
}

// Ports implements operators.Operator.
func (r *rank) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&r.in}, []operators.OutputPort{&r.out}
}

// Open implements operators.Operator.
func (r *rank) Open(ctx *operators.Context) (err error) {
	r.ctx, r.wm = ctx, ctx.RestoredWatermark
	r.rows = rankLayout(FormOf(r.spec.Types...), r.spec.stampsRows())
	r.key = pick(r.rows.form, r.spec.Partition)
	r.emit, r.dues = newRowOutput(r.out.Form, r.out.emitter()), newAgenda(ctx)
	if r.table, err = openTable(ctx, "rank", r.coding()); err != nil {
		return err
	}
	r.ttl.open(ctx, r.spec.TTL)
	var shift flow.Time // from the end of a window to when it is due
	if r.spec.Due >= 0 {
		r.unit = MillisUnit(r.spec.Types[r.spec.Due])
		shift = epochTime(0, r.unit, r.spec.ToEpoch).Add(-r.spec.Early)
	}
	err = r.table.openIndexes(ctx, shift, func(key string, v *ranked) {
		r.ttl.restored(key, v.seen)
		if r.defers() && v.rows.len() > 0 {
			r.dues.add(r.due(r.rowAt(&v.rows, 0)), key)
		}
	}, r.ttl.keys, r.dues.when(r.defers()))
	if err != nil {
		return err
	}
	r.ttl.arm()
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

// defers reports whether a partition is emitted once, when it is due.
func (r *rank) defers() bool { return r.spec.Due >= 0 || r.spec.AtEnd }

// due is when a partition is emitted that has this row first.
func (r *rank) due(row storedRow) flow.Time {
	if r.spec.AtEnd {
		return flow.MaxTime
	}
	return epochTime(r.rows.integer(row, r.spec.Due), r.unit, r.spec.ToEpoch).Add(-r.spec.Early)
}

// maxMerged is the most places of a partition that takes the rows of a batch at once: each of its places is looked at then.
const maxMerged = 128

func (r *rank) batch(b *column.Batch, _ flow.Time) {
	rows, s := rowsOf(b), &r.spec
	if s.End <= s.Offset {
		return
	}
	r.found.of(r.key, b, s.Partition, rows)
	values, now := r.table.all(r.found.keys, r.found.hashes), r.ttl.now()
	for k, v := range values {
		if s.TTL > 0 && r.ttl.renew(r.found.keys[k], &v.seen, now) && s.Changes {
			r.expireRows(&v.rows, now)
		}
	}
	if s.End == 1 && !s.Changes && !r.defers() && s.TTL == 0 && !r.ctx.State().Budgeted() {
		r.allot(values)
	}
	if s.MiniBatch && s.Number && !s.Changes && !r.defers() && s.End <= maxMerged {
		r.byPartition(b, rows, values)
	} else {
		r.byRow(b, rows, values)
	}
	r.table.sweep((*ranked).empty)
	r.emit.flush()
}

// slabRows is for how many partitions memory is allocated at once.
const slabRows = 128

// allot gives new partitions room for one row. They share their memory, which spares the garbage collector work. So it is only for
// partitions that stay for ever.
func (r *rank) allot(values []*ranked) {
	for _, v := range values {
		if v.rows.list.room > 0 {
			continue
		}
		if r.slab.n == r.slab.room {
			r.slab = rowList{}
			r.rows.reserve(&r.slab, slabRows)
		}
		v.rows.list = rowList{first: r.rows.row(&r.slab, r.slab.len()), room: 1}
		r.slab.n++
	}
}

// byRow takes rows one after the other.
func (r *rank) byRow(b *column.Batch, rows []int32, values []*ranked) {
	r.rows.load(&r.input, b, rows)
	if r.spec.stampsRows() {
		for i, k := range r.found.place {
			*r.rows.row(&r.input, i).word(timeWord) = int64(values[k].seen)
		}
	}
	for i, k := range r.found.place {
		switch v, row := values[k], r.rows.row(&r.input, i); {
		case v.done:
		case b.Op(int(rows[i])).Retracts():
			r.remove(&v.rows, row)
		case !r.defers():
			r.insert(&v.rows, row)
		default:
			r.later(r.found.keys[k], &v.rows, row)
		}
	}
}

// byPartition takes the rows of each partition at once.
func (r *rank) byPartition(b *column.Batch, rows []int32, values []*ranked) {
	r.sorted, r.starts = sized(r.sorted, len(rows)), sized(r.starts, len(values))
	r.found.sorted(r.sorted, r.starts, rows)
	r.rows.load(&r.input, b, r.sorted)
	from := 0
	for k, v := range values {
		to := from + int(r.found.counts[k])
		r.merge(&v.rows.list, from, to)
		from = to
	}
}

// merge takes the current rows from ≤ i < to into a partition, and emits one change for each place that has another row then.
func (r *rank) merge(kept *rowList, from, to int) {
	had := kept.len()
	r.lists.reserveUpTo(r.rows, kept, had+to-from, r.spec.End)
	r.best = sized(r.best, r.spec.End)
	best := r.best[:had]
	for n := range best {
		best[n] = r.rows.row(kept, n)
	}
	for i := from; i < to; i++ {
		row, at := r.rows.row(&r.input, i), len(best)
		for at > 0 && r.before(row, best[at-1]) {
			at--
		}
		if at < r.spec.End {
			best = best[:min(len(best)+1, r.spec.End)]
			copy(best[at+1:], best[at:])
			best[at] = row
		}
	}
	for n := r.spec.Offset; n < len(best); n++ {
		var old storedRow
		if n < had {
			old = r.rows.row(kept, n)
		}
		r.replace(old, best[n], n)
	}
	kept.n = int32(len(best))
	for n := len(best) - 1; n >= 0 && best[n] != r.rows.row(kept, n); n-- { // kept rows only move to the back
		r.rows.set(r.rows.row(kept, n), best[n])
	}
}

// before says whether a row that comes stands in front of one that is there.
func (r *rank) before(row, other storedRow) bool {
	c := r.rows.compare(r.spec.By, row, other)
	return c < 0 || c == 0 && r.spec.NewestFirst
}

// later takes a row of a partition that is emitted when it is due.
func (r *rank) later(key string, kept *rowBag, row storedRow) {
	due := r.due(row)
	if due <= r.wm {
		r.ctx.Counters.LateDropped.Add(1)
		return
	}
	if kept.len() == 0 || due < r.due(r.rowAt(kept, 0)) {
		r.dues.add(due, key)
	}
	r.lists.reserve(r.rows, &kept.list, 1)
	r.insert(kept, row)
}

// capacity is the number of rows that a partition keeps.
func (s *RankSpec) capacity() int {
	switch {
	case !s.Changes || s.End == math.MaxInt:
		return s.End
	case s.Rising:
		return s.End + 1 // which takes the last place between the two rows of an update
	}
	return math.MaxInt
}

// insert puts a row in its place.
func (r *rank) insert(kept *rowBag, row storedRow) {
	capacity := r.spec.capacity()
	full := kept.len() >= capacity
	switch {
	case full && !r.before(row, r.rowAt(kept, kept.len()-1)): // it has no place, and will get none
	case full && kept.list.n == 1:
		r.replace(kept.list.first, row, 0)
		r.rows.set(kept.list.first, row)
	default:
		for r.shifted(kept, r.place(kept, row), false); full && kept.len() > capacity; {
			r.drop(kept, kept.len()-1)
		}
	}
}

// remove takes a row out, if it is there.
func (r *rank) remove(kept *rowBag, row storedRow) {
	if r.spec.Rising && kept.len() > 0 && r.before(r.rowAt(kept, kept.len()-1), row) {
		return
	}
	if at := r.find(kept, row); at >= 0 {
		r.shifted(kept, at, true)
		r.drop(kept, at)
	}
}

// shifted emits what changes because row at of kept has come, or is about to go.
func (r *rank) shifted(kept *rowBag, at int, goes bool) {
	if r.defers() { // nothing is emitted before the partition is due
		return
	}
	for n := max(at, r.spec.Offset); n < min(kept.len(), r.spec.End); n++ {
		with, without := r.rowAt(kept, n), r.rowAt(kept, n+1)
		if !r.spec.Number { // the rows in between stay in the result
			without = r.rowAt(kept, r.spec.End)
		}
		if goes {
			with, without = without, with
		}
		if r.replace(without, with, n); !r.spec.Number {
			return
		}
	}
}

// replace emits that place n has another row now, unless partitions are emitted when they are due. The zero row stands for none.
func (r *rank) replace(old, now storedRow, n int) {
	switch {
	case r.defers() || old == now:
	case old.words == nil:
		r.one(operators.Insert, now, n)
	case now.words == nil:
		r.one(operators.Delete, old, n)
	case !r.rows.equal(old, now):
		r.one(operators.UpdateBefore, old, n)
		r.one(operators.UpdateAfter, now, n)
	}
}

// one emits the row of place n, which counts from 0.
func (r *rank) one(op operators.Op, row storedRow, n int) {
	r.emit.put(0, r.rows, row)
	if r.spec.Number {
		r.emit.integer(len(r.spec.Types), int64(n+1))
	}
	r.emit.end(op)
}

// Watermark implements operators.Operator: it emits the partitions that are due.
func (r *rank) Watermark(w flow.Watermark) bool {
	r.wm = max(r.wm, w.Time)
	now := r.ttl.now()
	done := r.table.due(r.ctx, r.dues, w.Time, (*ranked).empty, func(t flow.Time, key string, v *ranked) {
		if v.done || r.due(r.rowAt(&v.rows, 0)) != t {
			return
		}
		for n := r.spec.Offset; n < min(v.rows.len(), r.spec.End); n++ {
			r.one(operators.Insert, r.rowAt(&v.rows, n), n)
		}
		r.lists.release(r.rows, &v.rows.list)
		v.rows, v.done = rowBag{}, r.spec.Remember
		r.ttl.renew(key, &v.seen, now)
	})
	r.emit.flush()
	return done
}

// ProcessingTime implements operators.Operator.
func (r *rank) ProcessingTime(now flow.Time) bool {
	r.ttl.expire(now, func(key string) flow.Time {
		if v := r.table.find(key); v != nil && (!r.defers() || v.rows.len() == 0) { // a row that waits for the watermark stays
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
	return r.table.snapshot(s, r.ctx, &r.out)
}

// Close implements operators.Operator.
func (r *rank) Close() error { return nil }
