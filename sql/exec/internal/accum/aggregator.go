package accum

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// GroupHeader precedes the accumulators of a group.
type GroupHeader struct {
	Rows       int64     // the number of rows in the group
	LastAccess flow.Time // for the time to live
}

// Aggregator applies the aggregates of an operator to rows of its batches. A group is a pointer to a value of
// GroupType, which has a GroupHeader and then the accumulators.
type Aggregator struct {
	Specs      []opspec.Aggregate
	types      []types.Type       // of the results
	Forms      rowdata.Form       // of the results
	Args       [][]*column.Column // the argument columns of each aggregate in the current batch
	GroupType  reflect.Type
	groupBytes uintptr   // of the header and the accumulators
	Words      int       // the size of GroupType in 64-bit words if it has no pointers, and otherwise 0
	order      []int     // indexes of Specs, sorted so that those with the same filter are adjacent
	Offsets    []uintptr // of each accumulator in a group; an opspec.Accumulator is stored as an interface
	merger     aggregate.Merger
	unmerged   []int // indexes of the Specs that merger does not include
	indirect   []int // indexes of the Specs that have a Prefetch
	// Written says how to read stored groups, which an earlier version of the query may have written. For each stored
	// accumulator, in order, it has the index of its aggregate in Specs, or -1 if the query no longer has it.
	Written  []int
	Running  runningResults // results that a worker has computed in advance for the current batch
	ValueTTL valueExpiry    // expires single values within a group
	// partialWidth is the number of columns of a batch of pre-aggregated rows, or 0 if the input has none.
	partialWidth int
	// conflicting are the indexes of the Specs that can have a conflict. Results fails for one, unless tolerant is set.
	conflicting []int
	tolerant    bool
	// query is nil unless the operator belongs to a node's query.
	query *operators.Context

	// Scratch memory of filtered, Scan and AddOrRetractRow.
	accs     []unsafe.Pointer
	rows     []int32
	oneRow   [1]int32
	oneGroup [1]unsafe.Pointer
	oneOp    [1]operators.Op
}

// Open is New for a running operator. It also opens the aggregates that run in a worker.
func Open(ctx *operators.Context, specs []opspec.Aggregate) Aggregator {
	specs = slices.Clone(specs)
	for i, s := range specs {
		if s.Func != nil && s.Func.Open != nil {
			specs[i].Func = s.Func.Open(ctx)
		}
	}
	a := New(specs)
	if ctx != nil && ctx.Scratch.SharedBudget() > 0 {
		a.query = ctx
	}
	return a
}

// New returns an Aggregator for these aggregates.
func New(specs []opspec.Aggregate) Aggregator {
	a := Aggregator{Specs: specs, types: opspec.ResultTypes(specs), Args: make([][]*column.Column, len(specs))}
	a.Forms = rowdata.FormOf(a.types...)
	fields := make([]reflect.StructField, len(specs), len(specs)+1)
	for i, s := range specs {
		a.Args[i] = make([]*column.Column, len(s.Args))
		t := reflect.TypeFor[opspec.Accumulator]()
		if s.Func != nil {
			t = s.Func.Type
		}
		// The name only has to be unique: it is F and the index in base 26.
		fields[i] = reflect.StructField{Name: "F" + string(rune('A'+i%26)) + string(rune('a'+i/26%26)) + string(rune('a'+i/676)), Type: t}
	}
	head := reflect.StructField{Name: "Head", Type: reflect.TypeFor[GroupHeader]()}
	a.GroupType = reflect.StructOf(append([]reflect.StructField{head}, fields...))
	a.groupBytes = a.GroupType.Size()
	for i := range specs {
		a.Offsets = append(a.Offsets, a.GroupType.Field(i+1).Offset)
		if !a.isOrdered(i) && specs[i].Func.Prefetch != nil {
			a.indirect = append(a.indirect, i)
		}
		if !a.isOrdered(i) && specs[i].Func.Conflict != nil {
			a.conflicting = append(a.conflicting, i)
		}
		if a.isOrdered(i) || !a.merger.Include(specs[i].Func, a.Offsets[i]) {
			a.unmerged = append(a.unmerged, i)
		}
	}
	if codec.PointerFreeType(a.GroupType) {
		a.Words = int(a.GroupType.Size()+7) / 8
	}
	a.order = rowdata.UpTo(len(specs))
	slices.SortStableFunc(a.order, func(x, y int) int { return specs[x].Filter - specs[y].Filter })
	return a
}

// Extend adds a field for the caller after the accumulators of each group, and returns its offset. No group may exist yet.
func (a *Aggregator) Extend(t reflect.Type) uintptr {
	a.GroupType = reflect.StructOf([]reflect.StructField{{Name: "Group", Type: a.GroupType}, {Name: "Extra", Type: t}})
	a.Words = 0 // t may have pointers
	return a.GroupType.Field(1).Offset
}

// NewGroup allocates the accumulators of an empty group.
func (a *Aggregator) NewGroup() unsafe.Pointer {
	if a.Words > 0 { // faster than reflection
		return unsafe.Pointer(&make([]uint64, a.Words)[0])
	}
	p := reflect.New(a.GroupType).UnsafePointer()
	for i := range a.Specs {
		if a.isOrdered(i) {
			*a.ordered(p, i) = a.Specs[i].New()
		}
	}
	return p
}

// PrefetchGroup prefetches a group, which may be nil.
func (a *Aggregator) PrefetchGroup(p unsafe.Pointer) { prefetch.Bytes(p, a.groupBytes) }

// PrefetchValues prefetches what the accumulators of a group point to. It reads the group, which may be nil.
func (a *Aggregator) PrefetchValues(p unsafe.Pointer) {
	if p == nil {
		return
	}
	for _, i := range a.indirect {
		a.Specs[i].Func.Prefetch(unsafe.Add(p, a.Offsets[i]))
	}
}

// isOrdered reports whether aggregate i depends on the order of rows, as RANK does.
func (a *Aggregator) isOrdered(i int) bool { return a.Specs[i].Func == nil }

// ordered returns accumulator i of a group, which belongs to a function that depends on the order of rows.
func (a *Aggregator) ordered(p unsafe.Pointer, i int) *opspec.Accumulator {
	return (*opspec.Accumulator)(unsafe.Add(p, a.Offsets[i]))
}

// SetInput binds the arguments of the aggregates to the columns of b.
func (a *Aggregator) SetInput(b *column.Batch) {
	for i, s := range a.Specs {
		for k, c := range s.Args {
			a.Args[i][k] = &b.Columns[c]
		}
	}
}

// Add accumulates rows[k] of b in the group accs[k], or retracts it if its op says so. ops may be nil for inserts.
// SetInput must have been called with b.
func (a *Aggregator) Add(accs []unsafe.Pointer, b *column.Batch, rows []int32, ops []operators.Op) {
	if a.IsPartial(b) { // the rows were pre-aggregated by an exchange
		a.addPartials(accs, b, rows)
		return
	}
	// some are the rows that pass the current FILTER, and to are their groups. a.order begins with the aggregates without one.
	to, some, filter := accs, rows, -1
	for _, i := range a.order {
		s := &a.Specs[i]
		if s.Filter != filter {
			filter = s.Filter
			to, some = a.filtered(accs, rows, &b.Columns[filter])
		}
		if a.usesRunningResults(i) { // the worker has added these rows already
			continue
		}
		if !a.isOrdered(i) {
			a.addStamped(i, to, some, ops)
			continue
		}
		for k, r := range some {
			(*a.ordered(to[k], i)).Add(a.Args[i], int(r))
		}
	}
}

// CanScan reports whether Scan supports the aggregates and the batch.
func (a *Aggregator) CanScan(b *column.Batch) bool {
	for i := range a.Specs {
		if a.isOrdered(i) || a.Specs[i].Func.Scan == nil || a.ValueTTL.expirers != nil && a.ValueTTL.expirers[i] != nil {
			return false
		}
	}
	return !a.IsPartial(b)
}

// Scan is Add that appends to out the results of accs[k] after each rows[k], which may be aggregate.NoRow.
func (a *Aggregator) Scan(accs []unsafe.Pointer, b *column.Batch, rows []int32, out *column.Batch) {
	for i := range a.Specs {
		s := &a.Specs[i]
		a.rows = append(a.rows[:0], rows...)
		if s.Filter >= 0 {
			by := &b.Columns[s.Filter]
			for k, r := range rows {
				if r == aggregate.NoRow || by.Null(int(r)) || by.Ints[r]&1 == 0 {
					a.rows[k] = aggregate.NoRow
				}
			}
		}
		out.Columns[i].Grow(a.Forms[i], out.N+len(rows))
		s.Func.Scan(aggregate.Steps{Accs: accs, Args: a.Args[i], Rows: a.rows, Ops: b.Ops, Out: &out.Columns[i], First: out.N}, a.Offsets[i])
	}
	out.N += len(rows)
}

// filtered returns the groups and the rows for which the boolean column by is true.
func (a *Aggregator) filtered(accs []unsafe.Pointer, rows []int32, by *column.Column) ([]unsafe.Pointer, []int32) {
	a.accs, a.rows = rowdata.Resize(a.accs, len(rows)), rowdata.Resize(a.rows, len(rows))
	to, some, n := a.accs, a.rows, 0
	for k, r := range rows {
		to[n], some[n] = accs[k], r // overwritten by the next row unless n advances
		if !by.Null(int(r)) {
			n += int(by.Ints[r] & 1)
		}
	}
	return to[:n], some[:n]
}

// AddRow accumulates row i of b in the group p. SetInput must have been called with b.
func (a *Aggregator) AddRow(p unsafe.Pointer, b *column.Batch, i int) {
	a.AddOrRetractRow(p, b, i, false)
}

// RetractRow removes row i of b from the group p. SetInput must have been called with b.
func (a *Aggregator) RetractRow(p unsafe.Pointer, b *column.Batch, i int) {
	a.AddOrRetractRow(p, b, i, true)
}

// AddOrRetractRow is RetractRow if retract is set, and AddRow otherwise.
func (a *Aggregator) AddOrRetractRow(p unsafe.Pointer, b *column.Batch, i int, retract bool) {
	a.oneRow[0] = int32(i)
	var ops []operators.Op
	if retract {
		ops = a.oneOp[:] // ops is indexed by row, so it needs i+1 entries
		if i > 0 {
			ops = make([]operators.Op, i+1)
		}
		ops[i] = operators.Delete
	}
	a.oneGroup[0] = p
	a.Add(a.oneGroup[:], b, a.oneRow[:], ops)
}

// Merge merges the accumulators of the group other into the group p.
func (a *Aggregator) Merge(p, other unsafe.Pointer) {
	a.merger.Merge(p, other)
	for _, i := range a.unmerged {
		a.Specs[i].Func.Merge(p, other, a.Offsets[i])
	}
}

// MergeExcept is Merge without the aggregates for whose index skip is true. Those must keep values, as DISTINCT does.
func (a *Aggregator) MergeExcept(p, other unsafe.Pointer, skip func(i int) bool) {
	a.merger.Merge(p, other)
	for _, i := range a.unmerged {
		if !skip(i) {
			a.Specs[i].Func.Merge(p, other, a.Offsets[i])
		}
	}
}

// Swap exchanges the accumulators of aggregate i in two groups.
func (a *Aggregator) Swap(p, other unsafe.Pointer, i int) {
	t := a.Specs[i].Func.Type
	x, y := reflect.NewAt(t, unsafe.Add(p, a.Offsets[i])).Elem(), reflect.NewAt(t, unsafe.Add(other, a.Offsets[i])).Elem()
	old := reflect.New(t).Elem()
	old.Set(x)
	x.Set(y)
	y.Set(old)
}

// Results sets out to one column for each aggregate, with the results of the given groups. It reuses the memory of out.
func (a *Aggregator) Results(accs []unsafe.Pointer, out []column.Column) {
	a.failOnConflict(accs)
	for i := range a.Specs {
		c := &out[i]
		c.Ints, c.Floats, c.Texts, c.Nulls = c.Ints[:0], c.Floats[:0], c.Texts[:0], nil
		if a.usesRunningResults(i) { // copy the next len(accs) of the results that were computed in advance
			c.Gather(a.Forms[i], 0, &a.Running.Results[i], a.Running.Rows[a.Running.Next:][:len(accs)])
			continue
		}
		if !a.isOrdered(i) {
			c.Grow(a.Forms[i], len(accs))
			a.Specs[i].Func.Value(accs, a.Offsets[i], c)
			continue
		}
		for k, p := range accs {
			(*a.ordered(p, i)).Result(c, k)
		}
	}
	if a.query != nil {
		a.checkQuery(out[:len(a.Specs)])
	}
}

// checkQuery lets the node end its query after a large result. An operator may collect a thousand of them before it emits one.
func (a *Aggregator) checkQuery(results []column.Column) {
	const largeBytes = 4 << 10
	if b := (column.Batch{Columns: results}); b.TextBytes(0) < largeBytes {
		return
	}
	if err := a.query.Scratch.Check(); err != nil {
		a.query.Fail(err)
	}
}

// TraceValue formats the current results of a group for a trace. It returns nil if the group is nil, or a result cannot
// be computed.
func (a *Aggregator) TraceValue(accs unsafe.Pointer, of []opspec.Aggregate) (results any) {
	if accs == nil {
		return nil
	}
	defer func() { _ = recover() }() // a result that cannot be computed yet, such as a sum that overflows, must not fail the job
	columns := make([]column.Column, len(of))
	a.Results([]unsafe.Pointer{accs}, columns)
	return preview.Raw(rowdata.TupleText(rowdata.FirstValues(columns, opspec.ResultTypes(of))))
}
