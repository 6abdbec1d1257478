package batch

import (
	"errors"
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// collectedBytes estimates what a row adds to an accumulator that collects values, as in COUNT(DISTINCT).
const collectedBytes = 24

// hashAggregate is GROUP BY for a bounded input without retractions. When memory runs out, the groups in the table
// continue to aggregate, and the rows of all others are partitioned and aggregated afterwards, recursively. So each
// group sees its rows in order, and accumulators are never encoded.
type hashAggregate struct {
	operators.Stateless
	spec  opspec.GroupSpec
	in    operators.Input[column.Batch]
	out   exec.Out
	form  rowdata.Form
	aggs  accum.Aggregator
	space workspace
	emit  func(b *column.Batch)
	done  bool // the input has ended

	groupBytes, rowBytes int64 // estimates of the memory that a group and a row take
	table                groupTable
	reserved, collected  int64       // bytes reserved for the table; estimated bytes of collected values
	depth                int         // the level of partitioning of the current rows; 0 for the input
	overflow             *partitions // the rows of groups that did not fit; nil while the table accepts new groups
	meter                collectionMeter

	// Scratch memory for the current batch.
	accs            []unsafe.Pointer
	present, absent []int32 // the rows whose group is in the table, and the others
	result          column.Batch
}

// NewHashAggregate returns a batch operator that emits the keys and aggregates of each group at the end of its input. Of the spec
// it uses Types, Keys, Aggregates and Empty.
func NewHashAggregate(spec opspec.GroupSpec) operators.Operator { return newHashAggregate(spec) }

func newHashAggregate(spec opspec.GroupSpec) *hashAggregate {
	g := &hashAggregate{spec: spec, form: rowdata.FormOf(spec.Types...)}
	g.out.Form = slices.Concat(rowdata.Project(g.form, spec.Keys), rowdata.FormOf(opspec.ResultTypes(spec.Aggregates)...))
	return g
}

// Ports implements operators.Operator.
func (g *hashAggregate) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&g.in}, []operators.OutputPort{&g.out}
}

// Open implements operators.Operator. It estimates the memory of a group and of a row, by which makeRoom decides when
// the table is full.
func (g *hashAggregate) Open(ctx *operators.Context) error {
	g.space.Space = ctx.OpenScratch()
	g.emit = g.out.Emitter()
	g.meter.every = ctx.Scratch.SharedBudget() / measuresPerBudget
	g.aggs = accum.Open(ctx, g.spec.Aggregates)
	const slotBytes, keyBytes = 24, 16 // including the spare capacity of growing tables and slices
	g.groupBytes = int64(g.aggs.GroupType.Size()) + slotBytes + keyBytes*int64(len(g.spec.Keys))
	for _, a := range g.spec.Aggregates {
		if collects(a.Func.Type) {
			g.rowBytes += collectedBytes
		}
	}
	g.result.Columns = make([]column.Column, len(g.spec.Keys)+len(g.spec.Aggregates))
	g.reset(0)
	g.in.Record = func(b *column.Batch, _ flow.Time) {
		if g.done {
			ctx.Fail(errors.New("rows have arrived after the final watermark"))
		}
		g.processBatch(b)
	}
	return nil
}

// collects reports whether an accumulator of this type can grow with its rows.
func collects(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return t.Kind() == reflect.Map || t.Kind() == reflect.Slice || t.Kind() == reflect.Pointer
	}
	for i := range t.NumField() {
		if collects(t.Field(i).Type) {
			return true
		}
	}
	return false
}

// reset starts over with an empty table, for rows of the given level of partitioning.
func (g *hashAggregate) reset(depth int) {
	g.space.Release(g.reserved)
	g.reserved, g.collected = 0, 0
	g.meter = collectionMeter{every: g.meter.every}
	g.depth = depth
	g.overflow = nil
	g.table = groupTable{form: rowdata.Project(g.form, g.spec.Keys), columns: g.spec.Keys, groupType: g.aggs.GroupType}
	g.table.keys = make([]column.Column, len(g.spec.Keys))
}

// processBatch aggregates the rows of b, or writes them to overflow if their group does not fit.
func (g *hashAggregate) processBatch(b *column.Batch) {
	g.aggs.SetInput(b)
	rowChunks(b, func(rows []int32) {
		if g.overflow == nil && len(g.spec.Keys) > 0 && !g.makeRoom(len(rows)) {
			g.overflow = g.space.newPartitions(g.form, g.spec.Keys, g.depth)
		}
		addGroups := g.overflow == nil
		groups := g.table.find(b, rows, addGroups) // -1 for a row whose group is not in the table
		if g.overflow != nil {
			g.present, g.absent = g.present[:0], g.absent[:0]
			for i, r := range rows {
				if groups[i] < 0 {
					g.absent = append(g.absent, r)
				} else {
					groups[len(g.present)] = groups[i]
					g.present = append(g.present, r)
				}
			}
			g.overflow.add(b, g.absent)
			rows, groups = g.present, groups[:len(g.present)]
		}
		if len(g.spec.Aggregates) > 0 {
			g.accs = g.table.accumulators(g.accs, groups)
			g.aggs.Add(g.accs, b, rows, nil) // no ops: all rows are inserts
			g.collected += g.rowBytes * int64(len(rows))
			g.measureCollected(b, len(rows))
		}
	})
}

// makeRoom reserves the memory for n more groups, and reports whether it succeeded. For an empty table it always does.
func (g *hashAggregate) makeRoom(n int) bool {
	t := &g.table
	needed := int64(t.n+n)*g.groupBytes + t.textBytes + g.collected - g.reserved
	switch {
	case needed <= 0:
	case t.n == 0: // exceed the budget if necessary, so that each pass completes some groups
		g.space.Take(needed)
		g.reserved += needed
	case t.n+n <= maxGroups && g.space.Reserve(needed):
		g.reserved += needed
	default:
		return false
	}
	return true
}

// emitAll emits the groups of the table, and then aggregates and emits each overflow partition.
func (g *hashAggregate) emitAll() {
	t := &g.table
	rowRanges(t.n, func(groups []int32) {
		g.space.Check()
		for k, p := range t.form {
			rowdata.Gather(&g.result.Columns[k], &t.keys[k], p, groups)
		}
		g.accs = t.accumulators(g.accs, groups)
		g.aggs.Results(g.accs, g.result.Columns[len(t.form):])
		g.result.N = len(groups)
		g.emit(&g.result)
	})
	overflow := g.overflow
	depth := g.depth + 1
	if overflow == nil {
		return
	}
	overflow.seal()
	for _, l := range overflow.logs {
		g.reset(depth)
		l.drain(g.processBatch)
		g.emitAll()
	}
}

// Watermark implements operators.Operator.
func (g *hashAggregate) Watermark(w flow.Watermark) bool {
	if w.Time != flow.MaxTime || g.done {
		return true
	}
	g.done = true
	if g.spec.EmitIfEmpty && g.table.n == 0 {
		// An aggregation without GROUP BY has one result row even for an empty input. Its group has no key to read.
		g.table.add(nil, []int32{0})
	}
	g.emitAll()
	g.reset(0)
	g.accs = nil
	_ = g.space.Close() // nothing is read from the file any more
	return true
}

// Snapshot implements operators.Operator.
func (g *hashAggregate) Snapshot(_ *state.Snapshot, b flow.Barrier) error {
	return operators.BatchSnapshot(b)
}

// Close implements operators.Operator.
func (g *hashAggregate) Close() error { return g.space.Close() }
