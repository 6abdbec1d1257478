package accum

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// GroupHeader stands in front of the accumulators of a group.
type GroupHeader struct {
	Rows       int64 // of its rows
	LastAccess flow.Time
}

// Aggregator applies the aggregates of a step to rows of its batches. The accumulators of a group lie side by side, in memory of a type
// that is made for them.
type Aggregator struct {
	Specs     []opspec.Aggregate
	types     []types.Type // of the results
	Forms     rowdata.Form
	Args      [][]*column.Column
	GroupType reflect.Type
	Words     int       // of memo, if it has no pointers; else 0
	order     []int     // of specs, so that those with the same filter follow each other
	Offsets   []uintptr // of each accumulator; those of Accumulators hold an interface
	// Written has for each accumulator of what ReadParts reads which one it is now, or -1.
	Written  []int
	Running  runningResults
	ValueTTL valueExpiry
	// partialWidth is the number of columns of partial rows (combiner.go); 0 if there are none.
	partialWidth int

	accs []unsafe.Pointer // of the current rows
	rows []int32
	one  [1]int32
	only [1]unsafe.Pointer
	back [1]operators.Op
}

// Open is New for an operator, which may call aggregates that run in a worker.
func Open(ctx *operators.Context, specs []opspec.Aggregate) Aggregator {
	specs = slices.Clone(specs)
	for i, s := range specs {
		if s.Func != nil && s.Func.Open != nil {
			specs[i].Func = s.Func.Open(ctx)
		}
	}
	return New(specs)
}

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
		fields[i] = reflect.StructField{Name: "F" + string(rune('A'+i%26)) + string(rune('a'+i/26%26)) + string(rune('a'+i/676)), Type: t}
	}
	head := reflect.StructField{Name: "Head", Type: reflect.TypeFor[GroupHeader]()}
	a.GroupType = reflect.StructOf(append([]reflect.StructField{head}, fields...))
	for i := range specs {
		a.Offsets = append(a.Offsets, a.GroupType.Field(i+1).Offset)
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
	a.GroupType, a.Words = reflect.StructOf([]reflect.StructField{{Name: "Group", Type: a.GroupType}, {Name: "Extra", Type: t}}), 0
	return a.GroupType.Field(1).Offset
}

// NewGroup is the accumulators of a new group.
func (a *Aggregator) NewGroup() unsafe.Pointer {
	if a.Words > 0 { // which is faster without reflection
		return unsafe.Pointer(&make([]uint64, a.Words)[0])
	}
	p := reflect.New(a.GroupType).UnsafePointer()
	for i := range a.Specs {
		if a.Specs[i].Func == nil {
			*a.ordered(p, i) = a.Specs[i].New()
		}
	}
	return p
}

// ordered is accumulator i, of a function that needs the order.
func (a *Aggregator) ordered(p unsafe.Pointer, i int) *opspec.Accumulator {
	return (*opspec.Accumulator)(unsafe.Add(p, a.Offsets[i]))
}

// SetInput has the next rows be those of b.
func (a *Aggregator) SetInput(b *column.Batch) {
	for i, s := range a.Specs {
		for k, c := range s.Args {
			a.Args[i][k] = &b.Columns[c]
		}
	}
}

// Add takes rows of b in, or out where ops say so: rows[k] by the accumulators accs[k]. use was called with b.
func (a *Aggregator) Add(accs []unsafe.Pointer, b *column.Batch, rows []int32, ops []operators.Op) {
	if a.IsPartial(b) {
		a.addPartials(accs, b, rows)
		return
	}
	to, some, filter := accs, rows, -1
	for _, i := range a.order {
		s := &a.Specs[i]
		if s.Filter != filter {
			filter = s.Filter
			to, some = a.filtered(accs, rows, &b.Columns[filter])
		}
		if a.usesRunningResults(i) {
			continue
		}
		if s.Func != nil {
			a.addStamped(i, to, some, ops)
			continue
		}
		for k, r := range some {
			(*a.ordered(to[k], i)).Add(a.Args[i], int(r))
		}
	}
}

// filtered are the rows for which a column is true, and their accumulators.
func (a *Aggregator) filtered(accs []unsafe.Pointer, rows []int32, by *column.Column) ([]unsafe.Pointer, []int32) {
	a.accs, a.rows = rowdata.Resize(a.accs, len(rows)), rowdata.Resize(a.rows, len(rows))
	to, some, n := a.accs, a.rows, 0
	for k, r := range rows {
		to[n], some[n] = accs[k], r
		if !by.Null(int(r)) {
			n += int(by.Ints[r] & 1)
		}
	}
	return to[:n], some[:n]
}

// AddOne takes one row of b in or out.
func (a *Aggregator) AddOne(p unsafe.Pointer, b *column.Batch, i int, out bool) {
	a.one[0] = int32(i)
	var ops []operators.Op
	if out {
		ops = a.back[:]
		if i > 0 {
			ops = make([]operators.Op, i+1)
		}
		ops[i] = operators.Delete
	}
	a.only[0] = p
	a.Add(a.only[:], b, a.one[:], ops)
}

// Merge adds all that the accumulators of another group have to those of a group.
func (a *Aggregator) Merge(p, other unsafe.Pointer) {
	for i := range a.Specs {
		a.Specs[i].Func.Merge(p, other, a.Offsets[i])
	}
}

// Results makes columns of the values of some groups. It uses the memory of out again.
func (a *Aggregator) Results(accs []unsafe.Pointer, out []column.Column) {
	for i := range a.Specs {
		c := &out[i]
		c.Ints, c.Floats, c.Texts, c.Nulls = c.Ints[:0], c.Floats[:0], c.Texts[:0], nil
		if a.usesRunningResults(i) {
			c.Gather(a.Forms[i], 0, &a.Running.Results[i], a.Running.Rows[a.Running.Next:][:len(accs)])
			continue
		}
		if a.Specs[i].Func != nil {
			c.Grow(a.Forms[i], len(accs))
			a.Specs[i].Func.Value(accs, a.Offsets[i], c)
			continue
		}
		for k, p := range accs {
			(*a.ordered(p, i)).Result(c, k)
		}
	}
}

// TraceValue is the results that accumulators have now, for a trace; nil for none.
func (a *Aggregator) TraceValue(memo unsafe.Pointer, of []opspec.Aggregate) (results any) {
	if memo == nil {
		return nil
	}
	defer func() { _ = recover() }() // a result that cannot be computed yet, such as a sum that overflows, must not fail the job
	columns := make([]column.Column, len(of))
	a.Results([]unsafe.Pointer{memo}, columns)
	return preview.Raw(rowdata.TupleText(rowdata.FirstValues(columns, opspec.ResultTypes(of))))
}
