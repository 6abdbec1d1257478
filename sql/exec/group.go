package exec

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// GroupSpec describes a GROUP BY. Its result has the keys, then the aggregates.
type GroupSpec struct {
	Types      []types.Type
	Keys       []int
	Aggregates []Aggregate
	// Changes says that the input takes rows away.
	Changes bool
	// Due is the column, one of the keys, with the end of a window: its groups are emitted once, when the watermark has come to it less
	// Early milliseconds, or the clock if Clock is set. -1 is for groups that change with each row.
	Due     int
	Early   flow.Time
	ToEpoch func(ms int64) int64
	Clock   bool
	// AtEnd emits groups when the input has ended, and Empty a row though there was none.
	AtEnd, Empty bool
	// MiniBatch makes one change of all that the rows of a batch make of a group.
	MiniBatch bool
	TTL       flow.Time
	// Partials says that the input may have the partial rows of a Combining.
	Partials bool
	// Deferred emits only the newest result of a group before each barrier, and retracts nothing. It needs append-only input and no TTL.
	Deferred bool
}

// grouped is what is kept of a group: a groupHead, and the accumulators behind it.
type grouped struct {
	memo unsafe.Pointer `heap:"typed"`
}

func (v *grouped) head() *groupHead { return (*groupHead)(v.memo) }

func (v *grouped) empty() bool { return v.memo == nil }

type group struct {
	spec   GroupSpec
	in     operators.Input[column.Batch]
	out    Out
	ctx    *operators.Context
	key    Form
	finals *finals
	aggs   aggregator
	table  *table[grouped]
	emit   func(b *column.Batch)
	ttl    expiry
	due    int // of the keys
	unit   int64
	wm     flow.Time
	dues   *agenda
	// rehearses says that only the calls of workers matter, not the results: see remotegroup.go.
	rehearses bool

	// Of the current batch.
	found    distincts
	groups   []*grouped // of each distinct key
	shown    []int32    // of each distinct key: its last result in values; -1 for none
	pending  []bool     // of each distinct key: it is among the rows that are taken together
	intime   []int32
	accs     []unsafe.Pointer // of rows
	rows     []int32
	asked    []unsafe.Pointer // the groups whose results are wanted
	latest   column.Batch     // the results of asked
	values   column.Batch     // all results that groups have had
	changes  groupChanges
	batchOut column.Batch
}

// groupChanges are rows to be emitted.
type groupChanges struct {
	ops    []operators.Op
	keys   []int32 // rows of the input
	values []int32 // rows of group.values
}

func (c *groupChanges) add(op operators.Op, key, value int32) {
	c.ops, c.keys, c.values = append(c.ops, op), append(c.keys, key), append(c.values, value)
}

// NewGroup returns an operator as spec says.
func NewGroup(spec GroupSpec) operators.Operator {
	g := &group{spec: spec}
	g.out.Form = FormOf(g.result()...)
	if spec.Due >= 0 && !spec.Clock && spec.TTL == 0 {
		return &windowGroup{group: g}
	}
	if spec.Deferred {
		return &deferredGroup{group: g}
	}
	return g
}

func (g *group) result() []types.Type {
	var ts []types.Type
	for _, k := range g.spec.Keys {
		ts = append(ts, g.spec.Types[k])
	}
	return append(ts, resultTypes(g.spec.Aggregates)...)
}

// Ports implements operators.Operator.
func (g *group) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&g.in}, []operators.OutputPort{&g.out}
}

// prepare is the part of Open that needs neither state nor an output.
func (g *group) prepare(ctx *operators.Context) {
	g.ctx, g.wm = ctx, ctx.RestoredWatermark
	g.key = pick(FormOf(g.spec.Types...), g.spec.Keys)
	if g.aggs = openAggregator(ctx, g.spec.Aggregates); g.spec.TTL > 0 {
		g.aggs.expireValues()
	}
	if g.spec.Partials {
		g.aggs.acceptPartials(g.spec.Types)
	}
	g.latest.Columns, g.values.Columns = make([]column.Column, len(g.aggs.forms)), make([]column.Column, len(g.aggs.forms))
	g.batchOut.Columns = make([]column.Column, len(g.out.Form))
}

// Open implements operators.Operator.
func (g *group) Open(ctx *operators.Context) error {
	g.prepare(ctx)
	g.finals = newFinals(g.key, &g.aggs, &g.out)
	g.emit, g.dues = g.out.emitter(), newAgenda(ctx)
	if err := g.restore(); err != nil {
		return err
	}
	g.ttl.open(ctx, g.spec.TTL)
	var shift flow.Time // from the end of a window to when it is due
	if g.spec.Due >= 0 {
		g.due = slices.Index(g.spec.Keys, g.spec.Due)
		g.unit = MillisUnit(g.spec.Types[g.spec.Due])
		shift = g.dueAt(0)
	}
	err := g.table.openIndexes(ctx, shift, func(key string, v *grouped) {
		g.ttl.restored(key, v.head().seen)
		if g.spec.Due >= 0 {
			g.dues.add(g.dueAt(g.key.integer(key, g.due)), key)
		}
	}, g.ttl.keys, g.dues.when(g.spec.Due >= 0))
	if err != nil {
		return err
	}
	g.ttl.arm()
	g.wake()
	g.in.Record = g.batch
	return nil
}

// restore makes the table, with what was kept of its groups.
func (g *group) restore() (err error) {
	g.table, err = openGroups(g.ctx, &g.aggs, g.coding())
	return err
}

func (g *group) coding() coding[grouped] {
	return coding[grouped]{
		name: "group2:" + g.key.fingerprint(),
		append: func(buf []byte, v *grouped) []byte {
			return g.aggs.appendParts(appendInt(appendInt(buf, v.head().n), int64(v.head().seen)), v.memo)
		},
		read: func(d *decoder, v *grouped) {
			n, seen := d.int(), flow.Time(d.int())
			v.memo = g.aggs.readParts(d)
			v.head().n, v.head().seen = n, seen
		},
	}
}

// dueAt is when a window with this end is emitted.
func (g *group) dueAt(end int64) flow.Time {
	return epochTime(end, g.unit, g.spec.ToEpoch).Add(-g.spec.Early)
}

func (g *group) wake() {
	if g.spec.Clock {
		g.dues.wake(g.ctx)
	}
}

// notLate are the rows whose window has not ended.
func (g *group) notLate(b *column.Batch, rows []int32) []int32 {
	g.intime = sized(g.intime, len(rows))
	ends, intime, n := b.Columns[g.spec.Due].Ints, g.intime, 0
	last, late, dropped := int64(0), false, int64(0)
	for k, r := range rows {
		if end := ends[r]; k == 0 || end != last {
			last, late = end, g.dueAt(end) <= g.wm
		}
		if intime[n] = r; !late {
			n++
		} else {
			dropped += g.aggs.weight(b, r)
		}
	}
	g.ctx.Counters.LateDropped.Add(dropped)
	return intime[:n]
}

// find sets groups to those of the rows.
func (g *group) find(b *column.Batch, rows []int32) {
	g.found.of(g.key, b, g.spec.Keys, rows)
	g.groups = g.table.all(g.found.keys, g.found.hashes)
	now := g.ttl.now()
	g.aggs.values.now = now
	for k, v := range g.groups {
		fresh := v.empty()
		if fresh {
			if v.memo = g.aggs.make(); g.spec.Due >= 0 {
				g.dues.add(g.dueAt(b.Columns[g.spec.Due].Ints[g.found.first[k]]), g.found.keys[k])
			}
		}
		if g.spec.TTL > 0 && g.ttl.renew(g.found.keys[k], &v.head().seen, now) && !fresh {
			g.aggs.expire(v.memo, g.ttl.until(now))
		}
	}
}

func (g *group) batch(b *column.Batch, _ flow.Time) { g.take(b, rowsOf(b)) }

// take adds rows to their groups in keyed state.
func (g *group) take(b *column.Batch, rows []int32) {
	if g.spec.Due >= 0 && !g.spec.Clock && len(rows) > 0 {
		rows = g.notLate(b, rows)
	}
	if len(rows) > 0 {
		g.accept(b, rows)
	}
}

// accept is take for rows that are not late.
func (g *group) accept(b *column.Batch, rows []int32) {
	g.find(b, rows)
	g.aggs.use(b)
	if g.spec.Due >= 0 || g.spec.AtEnd {
		g.add(b, rows, g.found.place)
		g.wake()
		return
	}
	g.update(b, rows)
	g.table.sweep(func(v *grouped) bool { return v.head().n == 0 })
	g.flush(b)
}

// update adds rows to groups, and notes the changes.
func (g *group) update(b *column.Batch, rows []int32) {
	g.begin()
	if g.spec.MiniBatch {
		g.add(b, rows, g.found.place)
		g.settle(b, column.All(len(g.groups)))
	} else {
		g.rowByRow(b, rows)
	}
}

// begin notes the results that the groups have before the batch.
func (g *group) begin() {
	reset(&g.values)
	g.shown, g.asked = sized(g.shown, len(g.groups)), g.asked[:0]
	for k, v := range g.groups {
		if g.shown[k] = -1; v.head().n > 0 {
			g.shown[k], g.asked = int32(len(g.asked)), append(g.asked, v.memo)
		}
	}
	g.aggs.results(g.asked, g.values.Columns)
	g.values.N, g.asked = len(g.asked), g.asked[:0]
}

// rowByRow makes a change of each row. It takes rows together as long as their keys are different.
func (g *group) rowByRow(b *column.Batch, rows []int32) {
	g.pending = sized(g.pending, len(g.groups))
	clear(g.pending)
	g.foresee(b, rows)
	for keys := g.found.place; len(keys) > 0 && !g.rehearsed(); {
		n := 0
		for ; n < len(keys) && !g.pending[keys[n]]; n++ {
			g.pending[keys[n]] = true
		}
		g.add(b, rows[:n], keys[:n])
		g.settle(b, keys[:n])
		for _, k := range keys[:n] {
			g.pending[k] = false
		}
		rows, keys = rows[n:], keys[n:]
		g.aggs.ahead.next += n
	}
	g.aggs.ahead.results = nil
}

// add takes rows into their groups, or out of them. keys has the number of each row's key.
func (g *group) add(b *column.Batch, rows, keys []int32) {
	g.accs, g.rows = sized(g.accs, len(rows)), sized(g.rows, len(rows))
	accs, taken, groups, n := g.accs, g.rows, g.groups, 0
	for i, r := range rows {
		v := groups[keys[i]]
		switch h := v.head(); {
		case b.Ops == nil || !b.Ops[r].Retracts():
			h.n++
		case h.n == 0: // it was never there, or its time to live was over
			continue
		default:
			h.n--
		}
		accs[n], taken[n] = v.memo, r
		n++
	}
	if g.aggs.isPartial(b) {
		for i, r := range rows {
			groups[keys[i]].head().n += g.aggs.weight(b, r) - 1
		}
	}
	g.aggs.add(accs[:n], b, taken[:n], b.Ops)
}

// settle notes the changes of the groups of some keys, which are all different.
func (g *group) settle(b *column.Batch, keys []int32) {
	for _, k := range keys {
		if v := g.groups[k]; v.head().n > 0 {
			g.asked = append(g.asked, v.memo)
		}
	}
	now := int32(g.values.N)
	g.aggs.results(g.asked, g.latest.Columns)
	g.values.Gather(g.aggs.forms, &g.latest, column.All(len(g.asked)))
	g.asked = g.asked[:0]
	for _, k := range keys {
		if len(g.changes.ops) >= column.BatchRows-1 {
			g.flush(b)
		}
		v, key, old := g.groups[k], g.found.first[k], g.shown[k]
		switch {
		case v.head().n == 0 && old < 0:
			continue
		case v.head().n == 0: // a later row of the batch begins the group anew
			g.changes.add(operators.Delete, key, old)
			head := *v.head()
			v.memo, g.shown[k] = g.aggs.make(), -1
			*v.head() = head
			continue
		case old < 0:
			g.changes.add(operators.Insert, key, now)
		case !g.equal(old, now):
			g.changes.add(operators.UpdateBefore, key, old)
			g.changes.add(operators.UpdateAfter, key, now)
		}
		g.shown[k] = now
		now++
	}
}

// equal compares two rows of values.
func (g *group) equal(old, now int32) bool {
	for k, p := range g.aggs.forms {
		if !sameValue(&g.values.Columns[k], p, old, now) {
			return false
		}
	}
	return true
}

// flush emits the changes that rows of b have made.
func (g *group) flush(b *column.Batch) {
	c, out := &g.changes, &g.batchOut
	if len(c.ops) == 0 {
		return
	}
	for k, at := range g.spec.Keys {
		gather(&out.Columns[k], &b.Columns[at], g.key[k], c.keys)
	}
	for k, p := range g.aggs.forms {
		gather(&out.Columns[len(g.key)+k], &g.values.Columns[k], p, c.values)
	}
	out.N, out.Ops = len(c.ops), c.ops
	g.emit(out)
	c.ops, c.keys, c.values = c.ops[:0], c.keys[:0], c.values[:0]
}

// final emits a group for good, if it has a row.
func (g *group) final(key string, v *grouped) {
	if v.head().n > 0 {
		g.finals.add(key, v.memo)
	}
}

// fire emits the windows that have ended by now.
func (g *group) fire(now flow.Time) bool {
	done := g.table.due(g.ctx, g.dues, now, (*grouped).empty, func(_ flow.Time, key string, v *grouped) {
		g.final(key, v)
		v.memo = nil
	})
	g.finals.flush()
	return done
}

// Watermark implements operators.Operator.
func (g *group) Watermark(w flow.Watermark) bool {
	g.wm = max(g.wm, w.Time)
	switch {
	case g.spec.Due >= 0:
		return g.spec.Clock || g.fire(w.Time)
	case g.spec.AtEnd && w.Time == flow.MaxTime:
		some := false // rows may have come, and gone again
		g.table.each(func(_ string, v *grouped) { some = some || v.head().n > 0 })
		if g.spec.Empty && !some {
			none := grouped{g.aggs.make()}
			none.head().n = 1
			g.final("", &none)
		}
		g.table.each(g.final)
		g.table.Rows.Reset()
		g.spec.Empty = false
		g.finals.flush()
	}
	return true
}

// ProcessingTime implements operators.Operator.
func (g *group) ProcessingTime(now flow.Time) bool {
	done := !g.spec.Clock || g.fire(now)
	g.wake()
	expireKeys(&g.ttl, now, g.table, func(v *grouped) flow.Time { return v.head().seen })
	return done
}

// Finish implements operators.Operator.
func (g *group) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (g *group) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return snapshotGroups(s, g.ctx, &g.out, &g.aggs, g.table)
}

// Close implements operators.Operator.
func (g *group) Close() error { return nil }
