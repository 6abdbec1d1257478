package batch

import (
	"errors"
	"math/bits"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

const (
	// slabGroups is the number of groups whose accumulators are allocated together.
	slabGroups = column.BatchRows
	// maxGroups keeps the slots of one groupTable within 32 bits of a hash.
	maxGroups = 1 << 30
	// collectedBytes is the estimate of what a row adds to an accumulator that collects values, as in COUNT(DISTINCT).
	collectedBytes = 24
)

// hashAggregate is GROUP BY for a bounded input without retractions. When memory runs out, the groups in the table go on
// aggregating, and the rows of all others are partitioned and aggregated afterwards, recursively. So each group sees its rows
// in order, and accumulators are never encoded.
type hashAggregate struct {
	operators.Stateless
	spec  opspec.GroupSpec
	in    operators.Input[column.Batch]
	out   exec.Out
	form  rowdata.Form
	aggs  accum.Aggregator
	space workspace
	emit  func(b *column.Batch)
	done  bool

	groupBytes, rowBytes int64 // estimates of the memory that a group and a row take
	table                groupTable
	reserved, collected  int64
	depth                int
	overflow             *partitions // nil while the table takes new groups

	accs            []unsafe.Pointer
	present, absent []int32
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

// Open implements operators.Operator.
func (g *hashAggregate) Open(ctx *operators.Context) error {
	g.space.Space, g.emit, g.aggs = ctx.OpenScratch(), g.out.Emitter(), accum.Open(ctx, g.spec.Aggregates)
	const slotBytes, keyBytes = 24, 16 // with the room that growing tables and slices have to spare
	g.groupBytes = int64(g.aggs.GroupType.Size()) + slotBytes + keyBytes*int64(len(g.spec.Keys))
	for _, a := range g.spec.Aggregates {
		if collects(a.Func.Type) {
			g.rowBytes += collectedBytes
		}
	}
	g.result.Columns = make([]column.Column, len(g.spec.Keys)+len(g.spec.Aggregates))
	g.begin(0)
	g.in.Record = func(b *column.Batch, _ flow.Time) {
		if g.done {
			ctx.Fail(errors.New("rows have arrived after the final watermark"))
		}
		g.batch(b)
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

// begin starts over with an empty table.
func (g *hashAggregate) begin(depth int) {
	g.space.Release(g.reserved)
	g.reserved, g.collected, g.depth, g.overflow = 0, 0, depth, nil
	g.table = groupTable{form: rowdata.Project(g.form, g.spec.Keys), columns: g.spec.Keys, memo: g.aggs.GroupType}
	g.table.keys = make([]column.Column, len(g.spec.Keys))
}

func (g *hashAggregate) batch(b *column.Batch) {
	g.aggs.SetInput(b)
	rowChunks(b, func(rows []int32) {
		if g.overflow == nil && len(g.spec.Keys) > 0 && !g.makeRoom(len(rows)) {
			g.overflow = g.space.newPartitions(g.form, g.spec.Keys, g.depth)
		}
		groups := g.table.find(b, rows, g.overflow == nil)
		if g.overflow != nil {
			g.present, g.absent = g.present[:0], g.absent[:0]
			for i, r := range rows {
				if groups[i] < 0 {
					g.absent = append(g.absent, r)
				} else {
					groups[len(g.present)], g.present = groups[i], append(g.present, r)
				}
			}
			g.overflow.add(b, g.absent)
			rows, groups = g.present, groups[:len(g.present)]
		}
		if len(g.spec.Aggregates) > 0 {
			g.accs = g.table.accumulators(g.accs, groups)
			g.aggs.Add(g.accs, b, rows, nil)
			g.collected += g.rowBytes * int64(len(rows))
		}
	})
}

// makeRoom reserves the memory for n more groups. An empty table always gets it.
func (g *hashAggregate) makeRoom(n int) bool {
	t := &g.table
	switch more := int64(t.n+n)*g.groupBytes + t.textBytes + g.collected - g.reserved; {
	case more <= 0:
	case t.n == 0:
		g.space.Take(more)
		g.reserved += more
	case t.n+n <= maxGroups && g.space.Reserve(more):
		g.reserved += more
	default:
		return false
	}
	return true
}

// finish emits the groups of the table, and then those of each partition.
func (g *hashAggregate) finish() {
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
	overflow, depth := g.overflow, g.depth+1
	if overflow == nil {
		return
	}
	overflow.seal()
	for _, l := range overflow.logs {
		g.begin(depth)
		l.drain(g.batch)
		g.finish()
	}
}

// Watermark implements operators.Operator.
func (g *hashAggregate) Watermark(w flow.Watermark) bool {
	if w.Time != flow.MaxTime || g.done {
		return true
	}
	g.done = true
	if g.spec.Empty && g.table.n == 0 {
		g.table.add(nil, []int32{0})
	}
	g.finish()
	g.begin(0)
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

// groupTable numbers groups in the order in which they appear, and holds their keys and accumulators.
type groupTable struct {
	form      rowdata.Form
	columns   []int // of the keys in the input
	memo      reflect.Type
	n         int
	keys      []column.Column
	textBytes int64
	slabs     []unsafe.Pointer
	// slots is an open table. A slot holds the upper 32 bits of a hash, and the number of a group plus 1.
	slots []uint64
	shift uint

	hashes                 []uint64
	groups, fresh, unequal []int32
}

// find returns the group of each of rows. It adds groups if insert is set, and otherwise returns -1 for rows without one.
func (t *groupTable) find(b *column.Batch, rows []int32, insert bool) []int32 {
	t.groups = rowdata.Resize(t.groups, len(rows))
	if len(t.form) == 0 {
		clear(t.groups)
		if t.n == 0 {
			t.add(b, rows[:1])
		}
		return t.groups
	}
	if insert {
		t.grow(t.n + len(rows))
	}
	t.hashes, t.fresh, t.unequal = hashKeys(t.hashes, t.form, b, t.columns, rows), t.fresh[:0], t.unequal[:0]
	slots, groups, shift := t.slots, t.groups, t.shift&63
	for i, h := range t.hashes {
		at := h >> shift
		for slots[at] != 0 && slots[at]>>32 != h>>32 {
			at = (at + 1) & uint64(len(slots)-1)
		}
		if slots[at] == 0 && insert {
			t.fresh = append(t.fresh, rows[i])
			slots[at] = h>>32<<32 | uint64(t.n+len(t.fresh))
		}
		groups[i] = max(0, int32(slots[at])-1) // without a slot, the comparison of the keys fails
	}
	t.add(b, t.fresh)
	for k, p := range t.form {
		t.unequal = differing(t.unequal, &b.Columns[t.columns[k]], &t.keys[k], p, rows, groups)
	}
	for _, i := range t.unequal {
		groups[i] = t.findOne(b, rows[i:i+1], t.hashes[i], insert)
	}
	return groups
}

// findOne is find for a single row, which compares keys as it goes.
func (t *groupTable) findOne(b *column.Batch, row []int32, h uint64, insert bool) int32 {
	at := h >> (t.shift & 63)
	for ; t.slots[at] != 0; at = (at + 1) & uint64(len(t.slots)-1) {
		group, equal := int32(t.slots[at])-1, t.slots[at]>>32 == h>>32
		for k := 0; equal && k < len(t.form); k++ {
			equal = rowdata.EqualValues(&b.Columns[t.columns[k]], &t.keys[k], t.form[k], row[0], group)
		}
		if equal {
			return group
		}
	}
	if !insert {
		return -1
	}
	t.add(b, row)
	t.slots[at] = h>>32<<32 | uint64(t.n)
	return int32(t.n - 1)
}

// add appends a group for each of rows.
func (t *groupTable) add(b *column.Batch, rows []int32) {
	for k, p := range t.form {
		c := &t.keys[k]
		c.Gather(p, t.n, &b.Columns[t.columns[k]], rows)
		if p != types.Texts {
			continue
		}
		texts, size := c.Texts[t.n:], 0
		for _, s := range texts {
			size += len(s)
		}
		var copies strings.Builder // the input's strings may keep much larger buffers alive
		copies.Grow(size)
		for i, s := range texts {
			copies.WriteString(s)
			texts[i] = copies.String()[copies.Len()-len(s):]
		}
		t.textBytes += int64(size + 16*len(texts))
	}
	for t.n += len(rows); len(t.slabs)*slabGroups < t.n; {
		size := slabGroups
		if len(t.form) == 0 {
			size = 1
		}
		t.slabs = append(t.slabs, reflect.MakeSlice(reflect.SliceOf(t.memo), size, size).UnsafePointer())
	}
}

// grow makes room for n groups in slots.
func (t *groupTable) grow(n int) {
	if n+n/2 < len(t.slots) {
		return
	}
	old, width := t.slots, bits.Len(uint(n+n/2))
	t.slots, t.shift = make([]uint64, 1<<width), uint(64-width)
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		at := slot >> t.shift
		for t.slots[at] != 0 {
			at = (at + 1) & uint64(len(t.slots)-1)
		}
		t.slots[at] = slot
	}
}

// accumulators returns those of some groups, in the memory of to.
func (t *groupTable) accumulators(to []unsafe.Pointer, groups []int32) []unsafe.Pointer {
	to = rowdata.Resize(to, len(groups))
	size, slabs := t.memo.Size(), t.slabs
	for i, g := range groups {
		to[i] = unsafe.Add(slabs[uint32(g)/slabGroups], uintptr(uint32(g)%slabGroups)*size)
	}
	return to
}
