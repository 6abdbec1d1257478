package aggregation

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// groupState is what is kept of a group: a GroupHeader, and the accumulators behind it.
type groupState struct {
	accs unsafe.Pointer `heap:"typed"`
}

func (v *groupState) header() *accum.GroupHeader { return (*accum.GroupHeader)(v.accs) }

func (v *groupState) empty() bool { return v.accs == nil }

type groupAggregate struct {
	spec   opspec.GroupSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	key    rowdata.Form
	writer *groupstate.ResultWriter
	aggs   accum.Aggregator
	table  *opstate.Table[groupState]
	emit   func(b *column.Batch)
	ttl    opstate.TTL
	due    int // of the keys
	unit   int64
	wm     flow.Time
	timers *opstate.Timers
	// dryRun says that only the calls of workers matter, not the results: see remotegroup.go.
	dryRun bool

	// Of the current batch.
	batchKeys    rowdata.BatchKeys
	groups       []*groupState // of each distinct key
	lastResult   []int32       // of each distinct key: its last result in values; -1 for none
	pending      []bool        // of each distinct key: it is among the rows that are taken together
	onTime       []int32
	accs         []unsafe.Pointer // of rows
	rows         []int32
	resultGroups []unsafe.Pointer // the groups whose results are wanted
	latest       column.Batch     // the results of asked
	values       column.Batch     // all results that groups have had
	changes      groupChanges
	batchOut     column.Batch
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
func NewGroup(spec opspec.GroupSpec) operators.Operator {
	g := &groupAggregate{spec: spec}
	g.out.Form = rowdata.FormOf(g.result()...)
	if spec.Due >= 0 && !spec.Clock && spec.TTL == 0 {
		return &windowGroup{groupAggregate: g}
	}
	if spec.Deferred {
		return &deferredGroup{groupAggregate: g}
	}
	return g
}

func (g *groupAggregate) result() []types.Type {
	var ts []types.Type
	for _, k := range g.spec.Keys {
		ts = append(ts, g.spec.Types[k])
	}
	return append(ts, opspec.ResultTypes(g.spec.Aggregates)...)
}

// Ports implements operators.Operator.
func (g *groupAggregate) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&g.in}, []operators.OutputPort{&g.out}
}

// prepare is the part of Open that needs neither state nor an output.
func (g *groupAggregate) prepare(ctx *operators.Context) {
	g.ctx, g.wm = ctx, ctx.RestoredWatermark
	g.key = rowdata.Project(rowdata.FormOf(g.spec.Types...), g.spec.Keys)
	g.aggs = accum.Open(ctx, g.spec.Aggregates)
	if g.spec.TTL > 0 {
		g.aggs.ExpireValues()
	}
	if g.spec.Partials {
		g.aggs.AcceptPartials(g.spec.Types)
	}
	g.latest.Columns, g.values.Columns = make([]column.Column, len(g.aggs.Forms)), make([]column.Column, len(g.aggs.Forms))
	g.batchOut.Columns = make([]column.Column, len(g.out.Form))
}

// Open implements operators.Operator.
func (g *groupAggregate) Open(ctx *operators.Context) error {
	g.prepare(ctx)
	g.writer = groupstate.NewResultWriter(g.key, &g.aggs, &g.out)
	g.emit, g.timers = g.out.Emitter(), opstate.NewTimers(ctx)
	if err := g.restore(); err != nil {
		return err
	}
	g.ttl.Open(ctx, g.spec.TTL)
	var shift flow.Time // from the end of a window to when it is due
	if g.spec.Due >= 0 {
		g.due = slices.Index(g.spec.Keys, g.spec.Due)
		g.unit = rowdata.MillisUnit(g.spec.Types[g.spec.Due])
		shift = g.dueAt(0)
	}
	err := g.table.RestoreTimers(ctx, shift, func(key string, v *groupState) {
		g.ttl.Restored(key, v.header().LastAccess)
		if g.spec.Due >= 0 {
			g.timers.Add(g.dueAt(g.key.Int(key, g.due)), key)
		}
	}, g.ttl.Timers, g.timers.If(g.spec.Due >= 0))
	if err != nil {
		return err
	}
	g.ttl.ScheduleWakeUp()
	g.wake()
	g.in.Record = g.batch
	return nil
}

// restore makes the table, with what was kept of its groups.
func (g *groupAggregate) restore() (err error) {
	g.table, err = groupstate.OpenTable(g.ctx, &g.aggs, g.codec())
	return err
}

func (g *groupAggregate) codec() opstate.Codec[groupState] {
	return opstate.Codec[groupState]{
		Name: "group2:" + g.key.Fingerprint(),
		Encode: func(buf []byte, v *groupState) []byte {
			return g.aggs.AppendParts(rowdata.AppendInt(rowdata.AppendInt(buf, v.header().Rows), int64(v.header().LastAccess)), v.accs)
		},
		Decode: func(d *rowdata.Decoder, v *groupState) {
			n, seen := d.Int(), flow.Time(d.Int())
			v.accs = g.aggs.ReadParts(d)
			v.header().Rows, v.header().LastAccess = n, seen
		},
	}
}

// dueAt is when a window with this end is emitted.
func (g *groupAggregate) dueAt(end int64) flow.Time {
	return rowdata.EpochTime(end, g.unit, g.spec.ToEpoch).Add(-g.spec.Early)
}

func (g *groupAggregate) wake() {
	if g.spec.Clock {
		g.timers.ScheduleWakeUp(g.ctx)
	}
}

// notLate are the rows whose window has not ended.
func (g *groupAggregate) notLate(b *column.Batch, rows []int32) []int32 {
	g.onTime = rowdata.Resize(g.onTime, len(rows))
	ends, intime, n := b.Columns[g.spec.Due].Ints, g.onTime, 0
	last, late, dropped := int64(0), false, int64(0)
	for k, r := range rows {
		if end := ends[r]; k == 0 || end != last {
			last, late = end, g.dueAt(end) <= g.wm
		}
		intime[n] = r
		if !late {
			n++
		} else {
			dropped += g.aggs.Weight(b, r)
		}
	}
	g.ctx.Counters.LateDropped.Add(dropped)
	return intime[:n]
}

// find sets groups to those of the rows.
func (g *groupAggregate) find(b *column.Batch, rows []int32) {
	g.batchKeys.Find(g.key, b, g.spec.Keys, rows)
	g.groups = g.table.GetOrCreateAll(g.batchKeys.Keys, g.batchKeys.Hashes)
	now := g.ttl.Now()
	g.aggs.ValueTTL.Now = now
	for k, v := range g.groups {
		fresh := v.empty()
		if fresh {
			v.accs = g.aggs.NewGroup()
			if g.spec.Due >= 0 {
				g.timers.Add(g.dueAt(b.Columns[g.spec.Due].Ints[g.batchKeys.FirstRow[k]]), g.batchKeys.Keys[k])
			}
		}
		if g.spec.TTL > 0 && g.ttl.Renew(g.batchKeys.Keys[k], &v.header().LastAccess, now) && !fresh {
			g.aggs.Expire(v.accs, g.ttl.ExpiredUntil(now))
		}
	}
}

func (g *groupAggregate) batch(b *column.Batch, _ flow.Time) { g.take(b, rowdata.RowsOf(b)) }

// take adds rows to their groups in keyed state.
func (g *groupAggregate) take(b *column.Batch, rows []int32) {
	if g.spec.Due >= 0 && !g.spec.Clock && len(rows) > 0 {
		rows = g.notLate(b, rows)
	}
	if len(rows) > 0 {
		g.accept(b, rows)
	}
}

// accept is take for rows that are not late.
func (g *groupAggregate) accept(b *column.Batch, rows []int32) {
	g.find(b, rows)
	g.aggs.SetInput(b)
	if g.spec.Due >= 0 || g.spec.AtEnd {
		g.add(b, rows, g.batchKeys.KeyOfRow)
		g.wake()
		return
	}
	g.update(b, rows)
	g.table.RemoveEmpty(func(v *groupState) bool { return v.header().Rows == 0 })
	g.flush(b)
}

// update adds rows to groups, and notes the changes.
func (g *groupAggregate) update(b *column.Batch, rows []int32) {
	g.begin()
	if g.spec.MiniBatch {
		g.add(b, rows, g.batchKeys.KeyOfRow)
		g.recordChanges(b, column.All(len(g.groups)))
	} else {
		g.rowByRow(b, rows)
	}
}

// begin notes the results that the groups have before the batch.
func (g *groupAggregate) begin() {
	rowdata.Reset(&g.values)
	g.lastResult, g.resultGroups = rowdata.Resize(g.lastResult, len(g.groups)), g.resultGroups[:0]
	for k, v := range g.groups {
		g.lastResult[k] = -1
		if v.header().Rows > 0 {
			g.lastResult[k], g.resultGroups = int32(len(g.resultGroups)), append(g.resultGroups, v.accs)
		}
	}
	g.aggs.Results(g.resultGroups, g.values.Columns)
	g.values.N, g.resultGroups = len(g.resultGroups), g.resultGroups[:0]
}

// rowByRow makes a change of each row. It takes rows together as long as their keys are different.
func (g *groupAggregate) rowByRow(b *column.Batch, rows []int32) {
	g.pending = rowdata.Resize(g.pending, len(g.groups))
	clear(g.pending)
	g.computeRunningResults(b, rows)
	for keys := g.batchKeys.KeyOfRow; len(keys) > 0 && !g.dryRunComplete(); {
		n := 0
		for ; n < len(keys) && !g.pending[keys[n]]; n++ {
			g.pending[keys[n]] = true
		}
		g.add(b, rows[:n], keys[:n])
		g.recordChanges(b, keys[:n])
		for _, k := range keys[:n] {
			g.pending[k] = false
		}
		rows, keys = rows[n:], keys[n:]
		g.aggs.Running.Next += n
	}
	g.aggs.Running.Results = nil
}

// add takes rows into their groups, or out of them. keys has the number of each row's key.
func (g *groupAggregate) add(b *column.Batch, rows, keys []int32) {
	g.accs, g.rows = rowdata.Resize(g.accs, len(rows)), rowdata.Resize(g.rows, len(rows))
	accs, taken, groups, n := g.accs, g.rows, g.groups, 0
	for i, r := range rows {
		v := groups[keys[i]]
		switch h := v.header(); {
		case b.Ops == nil || !b.Ops[r].Retracts():
			h.Rows++
		case h.Rows == 0: // it was never there, or its time to live was over
			continue
		default:
			h.Rows--
		}
		accs[n], taken[n] = v.accs, r
		n++
	}
	if g.aggs.IsPartial(b) {
		for i, r := range rows {
			groups[keys[i]].header().Rows += g.aggs.Weight(b, r) - 1
		}
	}
	g.aggs.Add(accs[:n], b, taken[:n], b.Ops)
}

// recordChanges notes the changes of the groups of some keys, which are all different.
func (g *groupAggregate) recordChanges(b *column.Batch, keys []int32) {
	for _, k := range keys {
		if v := g.groups[k]; v.header().Rows > 0 {
			g.resultGroups = append(g.resultGroups, v.accs)
		}
	}
	now := int32(g.values.N)
	g.aggs.Results(g.resultGroups, g.latest.Columns)
	g.values.Gather(g.aggs.Forms, &g.latest, column.All(len(g.resultGroups)))
	g.resultGroups = g.resultGroups[:0]
	for _, k := range keys {
		if len(g.changes.ops) >= column.BatchRows-1 {
			g.flush(b)
		}
		v, key, old := g.groups[k], g.batchKeys.FirstRow[k], g.lastResult[k]
		switch {
		case v.header().Rows == 0 && old < 0:
			continue
		case v.header().Rows == 0: // a later row of the batch begins the group anew
			g.changes.add(operators.Delete, key, old)
			head := *v.header()
			v.accs, g.lastResult[k] = g.aggs.NewGroup(), -1
			*v.header() = head
			continue
		case old < 0:
			g.changes.add(operators.Insert, key, now)
		case !g.equal(old, now):
			g.changes.add(operators.UpdateBefore, key, old)
			g.changes.add(operators.UpdateAfter, key, now)
		}
		g.lastResult[k] = now
		now++
	}
}

// equal compares two rows of values.
func (g *groupAggregate) equal(old, now int32) bool {
	for k, p := range g.aggs.Forms {
		if !rowdata.SameValue(&g.values.Columns[k], p, old, now) {
			return false
		}
	}
	return true
}

// flush emits the changes that rows of b have made.
func (g *groupAggregate) flush(b *column.Batch) {
	c, out := &g.changes, &g.batchOut
	if len(c.ops) == 0 {
		return
	}
	for k, at := range g.spec.Keys {
		rowdata.Gather(&out.Columns[k], &b.Columns[at], g.key[k], c.keys)
	}
	for k, p := range g.aggs.Forms {
		rowdata.Gather(&out.Columns[len(g.key)+k], &g.values.Columns[k], p, c.values)
	}
	out.N, out.Ops = len(c.ops), c.ops
	g.emit(out)
	c.ops, c.keys, c.values = c.ops[:0], c.keys[:0], c.values[:0]
}

// emitFinal emits a group for good, if it has a row.
func (g *groupAggregate) emitFinal(key string, v *groupState) {
	if v.header().Rows > 0 {
		g.writer.Add(key, v.accs)
	}
}

// fire emits the windows that have ended by now.
func (g *groupAggregate) fire(now flow.Time) bool {
	done := g.table.FireTimers(g.ctx, g.timers, now, (*groupState).empty, func(_ flow.Time, key string, v *groupState) {
		g.emitFinal(key, v)
		v.accs = nil
	})
	g.writer.Flush()
	return done
}

// Watermark implements operators.Operator.
func (g *groupAggregate) Watermark(w flow.Watermark) bool {
	g.wm = max(g.wm, w.Time)
	switch {
	case g.spec.Due >= 0:
		return g.spec.Clock || g.fire(w.Time)
	case g.spec.AtEnd && w.Time == flow.MaxTime:
		some := false // rows may have come, and gone again
		g.table.ForEach(func(_ string, v *groupState) { some = some || v.header().Rows > 0 })
		if g.spec.Empty && !some {
			none := groupState{g.aggs.NewGroup()}
			none.header().Rows = 1
			g.emitFinal("", &none)
		}
		g.table.ForEach(g.emitFinal)
		g.table.Rows.Reset()
		g.spec.Empty = false
		g.writer.Flush()
	}
	return true
}

// ProcessingTime implements operators.Operator.
func (g *groupAggregate) ProcessingTime(now flow.Time) bool {
	done := !g.spec.Clock || g.fire(now)
	g.wake()
	opstate.ExpireKeys(&g.ttl, now, g.table, func(v *groupState) flow.Time { return v.header().LastAccess })
	return done
}

// Finish implements operators.Operator.
func (g *groupAggregate) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (g *groupAggregate) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return groupstate.Snapshot(s, g.ctx, &g.out, &g.aggs, g.table)
}

// Close implements operators.Operator.
func (g *groupAggregate) Close() error { return nil }
