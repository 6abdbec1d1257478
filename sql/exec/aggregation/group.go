package aggregation

import (
	"bytes"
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

// This file has the basic GROUP BY operator: its state, the accumulation of rows, and the timers of windows. changes.go
// turns the updated groups into a changelog.

// groupState is the state of one group. accs points to a struct whose type is built at run time: an accum.GroupHeader,
// with the number of rows and the last access time, and then one accumulator for each aggregate. The tag lets heap
// measurement follow the pointer.
type groupState struct {
	accs unsafe.Pointer `heap:"typed"`
}

func (v *groupState) header() *accum.GroupHeader { return (*accum.GroupHeader)(v.accs) }

// lastAccess is 0 for a group that has had no row under a time to live.
func (v *groupState) lastAccess() flow.Time { return max(0, v.header().LastAccess) }

func (v *groupState) empty() bool { return v.accs == nil }

// groupAggregate is the streaming GROUP BY. It has three modes:
//
//   - By default, it emits a changelog.
//   - With windows, it emits each group once, when a timer fires at the end of its window.
//   - With spec.AtEnd, it emits each group once, at the end of the input.
type groupAggregate struct {
	spec   opspec.GroupSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	key    rowdata.Form
	writer *groupstate.ResultWriter // emits final results
	aggs   accum.Aggregator
	table  *opstate.Table[groupState]
	emit   func(b *column.Batch) // emits changes
	ttl    opstate.TTL
	dueKey int             // the index of the window end among the keys
	unit   int64           // units of that column per millisecond
	wm     flow.Time       // the current watermark
	timers *opstate.Timers // one for each group of a window
	// dryRun marks the copy that a remoteGroup runs to make the calls to a worker. Its results are discarded.
	dryRun    bool
	overflow  groupOverflow
	paging    groupPaging
	held      *heldChanges       // nil without spec.HoldsChanges
	conflicts *opstate.Conflicts // nil unless an aggregate can have one

	// Scratch memory for the current batch.
	batchKeys    rowdata.BatchKeys
	groups       []*groupState    // for each distinct key, its group
	lastResult   []int32          // for each distinct key, the row of results with its last result; -1 for none
	inRun        []bool           // for each distinct key, whether it is in the current run of rowByRow
	onTime       []int32          // the result of dropLate
	accs         []unsafe.Pointer // the accumulators for each of rows
	rows         []int32          // the rows to accumulate
	resultGroups []unsafe.Pointer // the groups whose results are computed next
	newResults   column.Batch     // the results of resultGroups
	results      column.Batch     // every result that a group has had during this batch
	changes      groupChanges
	batchOut     column.Batch
}

// NewGroup returns a streaming GROUP BY. Its result has the keys, then the aggregates. Event-time windows get a write
// buffer (windowGroup), and results that are read only from checkpoints are emitted once for each barrier
// (deferredGroup).
func NewGroup(spec opspec.GroupSpec) operators.Operator {
	g := &groupAggregate{spec: spec}
	g.out.Form = rowdata.FormOf(g.resultTypes()...)
	if g.hasEventTimeWindows() && spec.TTL == 0 {
		return &windowGroup{groupAggregate: g}
	}
	if spec.Deferred {
		return &deferredGroup{groupAggregate: g}
	}
	return g
}

// hasWindows reports whether one of the keys, the column spec.DueColumn, is the end of a window.
func (g *groupAggregate) hasWindows() bool { return g.spec.DueColumn >= 0 }

// hasEventTimeWindows reports whether the groups have windows that the watermark ends. Only then can a row be late.
func (g *groupAggregate) hasEventTimeWindows() bool { return g.hasWindows() && !g.spec.ProcessingTime }

func (g *groupAggregate) resultTypes() []types.Type {
	var keyTypes []types.Type
	for _, k := range g.spec.Keys {
		keyTypes = append(keyTypes, g.spec.Types[k])
	}
	return append(keyTypes, opspec.ResultTypes(g.spec.Aggregates)...)
}

// Ports implements operators.Operator.
func (g *groupAggregate) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&g.in}, []operators.OutputPort{&g.out}
}

// prepare is the part of Open that needs neither state nor an output.
func (g *groupAggregate) prepare(ctx *operators.Context) {
	g.ctx = ctx
	g.wm = ctx.RestoredWatermark
	g.key = rowdata.Project(rowdata.FormOf(g.spec.Types...), g.spec.Keys)
	g.aggs = accum.Open(ctx, g.spec.Aggregates)
	if g.spec.TTL > 0 {
		g.aggs.ExpireValues() // the single values of MIN, COUNT(DISTINCT) and the like expire too
	}
	if g.spec.Partials {
		g.aggs.AcceptPartials(g.spec.Types)
	}
	g.newResults.Columns = make([]column.Column, len(g.aggs.Forms))
	g.results.Columns = make([]column.Column, len(g.aggs.Forms))
	g.batchOut.Columns = make([]column.Column, len(g.out.Form))
}

// Open implements operators.Operator. It restores the groups, and the timers of their windows and of their time to
// live.
func (g *groupAggregate) Open(ctx *operators.Context) error {
	g.prepare(ctx)
	g.writer = groupstate.NewResultWriter(g.key, &g.aggs, &g.out)
	g.emit = g.out.Emitter()
	if g.spec.HoldsChanges {
		g.holdChanges()
	}
	g.timers = opstate.NewTimers(ctx)
	if err := g.openTable(); err != nil {
		return err
	}
	g.table.Prefetch = func(v *groupState) { g.aggs.PrefetchGroup(v.accs) }
	g.table.PrefetchMore = func(v *groupState) { g.aggs.PrefetchValues(v.accs) }
	g.ttl.Open(ctx, g.spec.TTL)
	if err := g.openOverflow(); err != nil {
		return err
	}
	// Stored timers are used only if they have the same shift, which is a timer's offset from its window end. Otherwise
	// RestoreTimers calls the function for each group, to register its timers again.
	var shift flow.Time
	if g.hasWindows() {
		g.dueKey = slices.Index(g.spec.Keys, g.spec.DueColumn)
		g.unit = rowdata.MillisUnit(g.spec.Types[g.spec.DueColumn])
		shift = g.dueAt(0)
	}
	err := g.table.RestoreTimers(ctx, shift, func(key string, v *groupState) {
		g.ttl.Restored(key, v.lastAccess())
		if g.hasWindows() {
			g.timers.Add(g.dueAt(g.key.Int(key, g.dueKey)), key)
		}
	}, g.ttl.Timers, g.timers.If(g.hasWindows()))
	if err != nil {
		return err
	}
	g.openConflicts()
	g.ttl.ScheduleWakeUp()
	g.scheduleWakeUp()
	g.in.Record = g.processBatch
	return nil
}

// openTable opens the keyed state, and restores its groups.
func (g *groupAggregate) openTable() (err error) {
	g.table, err = groupstate.OpenTable(g.ctx, &g.aggs, g.codec())
	return err
}

// codec encodes a group as its number of rows, its last access time and its accumulators. Each accumulator is a
// separate part, so that a query with other aggregates can restore those that it still has.
func (g *groupAggregate) codec() opstate.Codec[groupState] {
	return opstate.Codec[groupState]{
		Name: "group2:" + g.key.Fingerprint(),
		Encode: func(buf []byte, v *groupState) []byte {
			buf = rowdata.AppendInt(rowdata.AppendInt(buf, v.header().Rows), int64(v.header().LastAccess))
			if v.overflows() {
				buf = g.appendOverflowTag(buf)
			}
			return g.aggs.AppendParts(buf, v.accs)
		},
		Decode: func(d *rowdata.Decoder, v *groupState) {
			rows, lastAccess := d.Int(), flow.Time(d.Int())
			if marksOverflow(lastAccess) {
				d.Buf = bytes.TrimPrefix(bytes.TrimPrefix(d.Buf, []byte(overflowTag)), []byte(overflowTag))
			}
			v.accs = g.aggs.ReadParts(d)
			v.header().Rows, v.header().LastAccess = rows, lastAccess
		},
	}
}

// dueAt returns the time at which a window is emitted: its end, converted from the column's unit and time zone to epoch
// milliseconds, minus spec.Early.
func (g *groupAggregate) dueAt(end int64) flow.Time {
	return rowdata.EpochTime(end, g.unit, g.spec.ToEpoch).Add(-g.spec.Early)
}

// scheduleWakeUp requests a call of ProcessingTime for the next processing-time window.
func (g *groupAggregate) scheduleWakeUp() {
	if g.spec.ProcessingTime {
		g.timers.ScheduleWakeUp(g.ctx)
	}
}

// dropLate returns the rows whose window has not ended, and counts the others as late.
func (g *groupAggregate) dropLate(b *column.Batch, rows []int32) []int32 {
	g.onTime = rowdata.Resize(g.onTime, len(rows))
	ends := b.Columns[g.spec.DueColumn].Ints
	onTime := g.onTime
	n := 0
	var dropped, lastEnd int64
	late := false
	for k, r := range rows {
		end := ends[r]
		if k == 0 || end != lastEnd { // consecutive rows usually share a window
			lastEnd = end
			late = g.dueAt(end) <= g.wm
		}
		onTime[n] = r
		if !late {
			n++
		} else {
			dropped += g.aggs.Weight(b, r)
		}
	}
	g.ctx.Counters.LateDropped.Add(dropped)
	return onTime[:n]
}

// loadGroups sets groups to the groups of the given rows. It creates missing ones, and renews their time to live.
func (g *groupAggregate) loadGroups(b *column.Batch, rows []int32) {
	g.batchKeys.Find(g.key, b, g.spec.Keys, rows)
	g.groups = g.table.GetOrCreateAll(g.batchKeys.Keys, g.batchKeys.Hashes)
	g.prefetchGroups(g.groups)
	now := g.ttl.Now()
	g.aggs.ValueTTL.Now = now
	for k, v := range g.groups {
		fresh := v.empty()
		if fresh {
			v.accs = g.aggs.NewGroup()
			if g.hasWindows() {
				g.timers.Add(g.dueAt(b.Columns[g.spec.DueColumn].Ints[g.batchKeys.FirstRow[k]]), g.batchKeys.Keys[k])
			}
		}
		if g.spec.TTL == 0 && v.header().LastAccess > 0 { // left by an earlier time to live; a later one would take the group for idle
			v.header().LastAccess = 0
		}
		if g.spec.TTL > 0 && v.overflows() {
			g.addStamps(g.batchKeys.Keys[k], v, now)
		}
		// Renew returns true when the rounded access time has advanced. The expired values inside the accumulators are
		// dropped only then, and not for each batch.
		if g.spec.TTL > 0 && g.ttl.Renew(g.batchKeys.Keys[k], &v.header().LastAccess, now) && !fresh {
			g.aggs.Expire(v.accs, g.ttl.ExpiredUntil(now))
		}
		if g.spec.ReadsAllValues {
			g.noteCost(k)
		}
	}
}

func (g *groupAggregate) prefetchGroups(groups []*groupState) {
	for _, v := range groups {
		g.aggs.PrefetchGroup(v.accs)
	}
	for _, v := range groups {
		g.aggs.PrefetchValues(v.accs)
	}
}

func (g *groupAggregate) processBatch(b *column.Batch, _ flow.Time) {
	g.processRows(b, rowdata.RowsOf(b))
}

// processRows drops late rows, and adds the others to their groups in keyed state.
func (g *groupAggregate) processRows(b *column.Batch, rows []int32) {
	if g.hasEventTimeWindows() && len(rows) > 0 {
		rows = g.dropLate(b, rows)
	}
	if len(rows) > 0 {
		g.processOnTime(b, rows)
	}
}

// processOnTime is processRows for rows that are known not to be late.
func (g *groupAggregate) processOnTime(b *column.Batch, rows []int32) {
	g.loadGroups(b, rows)
	g.aggs.SetInput(b)
	if g.hasWindows() || g.spec.AtEnd {
		g.accumulateInTrees(b, rows)
		g.scheduleWakeUp()
		return
	}
	g.loadCounts(rows, b.Ops)
	g.attachTrees()
	g.update(b, rows)
	g.noteConflicts()
	g.detachTrees()
	g.pageOutCounts(b.Ops)
	g.table.RemoveEmpty(func(v *groupState) bool { return v.header().Rows == 0 })
	g.flush(b)
	if g.paging.backlogs.isFull() {
		g.applyBacklogs(true)
	}
}

// accumulateInTrees is accumulate for a whole batch, whose groups may have trees.
func (g *groupAggregate) accumulateInTrees(b *column.Batch, rows []int32) {
	g.loadCounts(rows, b.Ops)
	g.attachTrees()
	g.accumulate(b, rows, g.batchKeys.KeyOfRow)
	g.detachTrees()
	g.pageOutCounts(b.Ops)
}

// accumulate adds rows to their groups, or retracts them. keys[i] is the index in groups for rows[i].
func (g *groupAggregate) accumulate(b *column.Batch, rows, keys []int32) {
	g.accs, g.rows = rowdata.Resize(g.accs, len(rows)), rowdata.Resize(g.rows, len(rows))
	accs := g.accs
	accepted := g.rows
	groups := g.groups
	n := 0
	for i, r := range rows {
		v := groups[keys[i]]
		h := v.header()
		switch {
		case b.Ops == nil || !b.Ops[r].Retracts():
			h.Rows++
		case h.Rows == 0: // the row was never added, or its group has expired
			continue
		default:
			h.Rows--
		}
		accs[n], accepted[n] = v.accs, r
		n++
	}
	if g.aggs.IsPartial(b) { // a partial row stands for several input rows
		for i, r := range rows {
			groups[keys[i]].header().Rows += g.aggs.Weight(b, r) - 1
		}
	}
	g.aggs.Add(accs[:n], b, accepted[:n], b.Ops)
}

// emitFinal emits a group's result as an insert, unless the group has no rows.
func (g *groupAggregate) emitFinal(key string, v *groupState) {
	if v.header().Rows > 0 {
		g.writer.Add(key, v.accs)
	}
}

// fireTimers emits and removes the windows that have ended by now. It returns false if it paused and must be called
// again.
func (g *groupAggregate) fireTimers(now flow.Time) bool {
	done := g.table.FireTimers(g.ctx, g.timers, now, (*groupState).empty, func(_ flow.Time, key string, v *groupState) {
		g.emitFinal(key, v)
		g.dropTrees(key, v)
		v.accs = nil
	})
	g.writer.Flush()
	return done
}

// Watermark implements operators.Operator. It emits the event-time windows that have ended. flow.MaxTime is the end of
// the input.
func (g *groupAggregate) Watermark(w flow.Watermark) bool {
	g.wm = max(g.wm, w.Time)
	switch {
	case g.hasWindows():
		return g.spec.ProcessingTime || g.fireTimers(w.Time)
	case g.spec.AtEnd && w.Time == flow.MaxTime:
		g.emitAll()
	}
	return true
}

// emitAll emits and removes all groups at the end of the input. With spec.EmitIfEmpty, an empty input has one result
// row, as for SELECT COUNT(*) without GROUP BY.
func (g *groupAggregate) emitAll() {
	hasRows := false // a group may remain whose rows were all retracted
	g.table.ForEach(func(_ string, v *groupState) { hasRows = hasRows || v.header().Rows > 0 })
	if g.spec.EmitIfEmpty && !hasRows {
		empty := groupState{g.aggs.NewGroup()}
		empty.header().Rows = 1 // emitFinal skips a group without rows
		g.emitFinal("", &empty)
	}
	g.table.ForEach(g.emitFinal)
	g.table.Rows.Reset()
	g.spec.EmitIfEmpty = false // a further call must not mistake the cleared table for an empty input
	g.writer.Flush()
}

// ProcessingTime implements operators.Operator. It emits the processing-time windows that have ended, and removes the
// groups whose time to live is over.
func (g *groupAggregate) ProcessingTime(now flow.Time) bool {
	done := !g.spec.ProcessingTime || g.fireTimers(now)
	g.scheduleWakeUp()
	g.ttl.Expire(now, func(key string) flow.Time {
		if v := g.table.Find(key); v != nil {
			return v.lastAccess()
		}
		return flow.MinTime
	}, g.expireGroup)
	if g.conflicts != nil {
		g.conflicts.ProcessingTime(now)
	}
	return done
}

// Finish implements operators.Operator.
func (g *groupAggregate) Finish() bool {
	if g.conflicts != nil {
		g.conflicts.Finish()
	}
	g.EmitDeferred()
	return true
}

// Snapshot implements operators.Operator.
func (g *groupAggregate) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if g.conflicts != nil {
		g.conflicts.Snapshot(s)
	}
	g.overflow.traffic.Checkpoint()
	g.overflow.sets.Checkpoint()
	g.paging.traffic.Checkpoint()
	g.snapshotTTL(s)
	return groupstate.Snapshot(s, g.ctx, &g.out, &g.aggs, g.table)
}

// Close implements operators.Operator.
func (g *groupAggregate) Close() error { return nil }
