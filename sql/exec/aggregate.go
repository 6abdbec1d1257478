package exec

import (
	"encoding/binary"
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// Aggregate is one call of an aggregate function.
type Aggregate struct {
	// Func is the function; nil for one of those that need the order of rows, which New makes.
	Func *aggregate.Function
	New  func() Accumulator
	Args []int
	// Filter is the column of FILTER (WHERE …); -1 for none.
	Filter int
	Type   types.Type
	// Name tells the call from others in snapshots.
	Name string
}

// Accumulator is what a function that needs the order of rows knows of them. It is for OVER alone.
type Accumulator interface {
	// Add takes row i of the arguments in.
	Add(args []*column.Column, i int)
	// Result appends the value to out, which has n rows.
	Result(out *column.Column, n int)
	// Append writes the accumulator behind buf, and Read reads it from the front of buf.
	Append(buf []byte) []byte
	Read(buf []byte) ([]byte, error)
}

// groupHead stands in front of the accumulators of a group.
type groupHead struct {
	n    int64 // of its rows
	seen flow.Time
}

// aggregator applies the aggregates of a step to rows of its batches. The accumulators of a group lie side by side, in memory of a type
// that is made for them.
type aggregator struct {
	specs []Aggregate
	types []types.Type // of the results
	forms Form
	args  [][]*column.Column
	memo  reflect.Type
	words int       // of memo, if it has no pointers; else 0
	order []int     // of specs, so that those with the same filter follow each other
	at    []uintptr // of each accumulator; those of Accumulators hold an interface
	// written has for each accumulator of what readParts reads which one it is now, or -1.
	written []int
	ahead   foreseen
	values  valueExpiry
	// partialWidth is the number of columns of partial rows (combiner.go); 0 if there are none.
	partialWidth int

	accs []unsafe.Pointer // of the current rows
	rows []int32
	one  [1]int32
	only [1]unsafe.Pointer
	back [1]operators.Op
}

// openAggregator is newAggregator for an operator, which may call aggregates that run in a worker.
func openAggregator(ctx *operators.Context, specs []Aggregate) aggregator {
	specs = slices.Clone(specs)
	for i, s := range specs {
		if s.Func != nil && s.Func.Open != nil {
			specs[i].Func = s.Func.Open(ctx)
		}
	}
	return newAggregator(specs)
}

func newAggregator(specs []Aggregate) aggregator {
	a := aggregator{specs: specs, types: resultTypes(specs), args: make([][]*column.Column, len(specs))}
	a.forms = FormOf(a.types...)
	fields := make([]reflect.StructField, len(specs), len(specs)+1)
	for i, s := range specs {
		a.args[i] = make([]*column.Column, len(s.Args))
		t := reflect.TypeFor[Accumulator]()
		if s.Func != nil {
			t = s.Func.Type
		}
		fields[i] = reflect.StructField{Name: "F" + string(rune('A'+i%26)) + string(rune('a'+i/26%26)) + string(rune('a'+i/676)), Type: t}
	}
	head := reflect.StructField{Name: "Head", Type: reflect.TypeFor[groupHead]()}
	a.memo = reflect.StructOf(append([]reflect.StructField{head}, fields...))
	for i := range specs {
		a.at = append(a.at, a.memo.Field(i+1).Offset)
	}
	if codec.PointerFreeType(a.memo) {
		a.words = int(a.memo.Size()+7) / 8
	}
	a.order = upTo(len(specs))
	slices.SortStableFunc(a.order, func(x, y int) int { return specs[x].Filter - specs[y].Filter })
	return a
}

// extend adds a field for the caller after the accumulators of each group, and returns its offset. No group may exist yet.
func (a *aggregator) extend(t reflect.Type) uintptr {
	a.memo, a.words = reflect.StructOf([]reflect.StructField{{Name: "Group", Type: a.memo}, {Name: "Extra", Type: t}}), 0
	return a.memo.Field(1).Offset
}

// make is the accumulators of a new group.
func (a *aggregator) make() unsafe.Pointer {
	if a.words > 0 { // which is faster without reflection
		return unsafe.Pointer(&make([]uint64, a.words)[0])
	}
	p := reflect.New(a.memo).UnsafePointer()
	for i := range a.specs {
		if a.specs[i].Func == nil {
			*a.ordered(p, i) = a.specs[i].New()
		}
	}
	return p
}

// ordered is accumulator i, of a function that needs the order.
func (a *aggregator) ordered(p unsafe.Pointer, i int) *Accumulator {
	return (*Accumulator)(unsafe.Add(p, a.at[i]))
}

// use has the next rows be those of b.
func (a *aggregator) use(b *column.Batch) {
	for i, s := range a.specs {
		for k, c := range s.Args {
			a.args[i][k] = &b.Columns[c]
		}
	}
}

// add takes rows of b in, or out where ops say so: rows[k] by the accumulators accs[k]. use was called with b.
func (a *aggregator) add(accs []unsafe.Pointer, b *column.Batch, rows []int32, ops []operators.Op) {
	if a.isPartial(b) {
		a.addPartials(accs, b, rows)
		return
	}
	to, some, filter := accs, rows, -1
	for _, i := range a.order {
		s := &a.specs[i]
		if s.Filter != filter {
			filter = s.Filter
			to, some = a.filtered(accs, rows, &b.Columns[filter])
		}
		if a.isForeseen(i) {
			continue
		}
		if s.Func != nil {
			a.addStamped(i, to, some, ops)
			continue
		}
		for k, r := range some {
			(*a.ordered(to[k], i)).Add(a.args[i], int(r))
		}
	}
}

// filtered are the rows for which a column is true, and their accumulators.
func (a *aggregator) filtered(accs []unsafe.Pointer, rows []int32, by *column.Column) ([]unsafe.Pointer, []int32) {
	a.accs, a.rows = sized(a.accs, len(rows)), sized(a.rows, len(rows))
	to, some, n := a.accs, a.rows, 0
	for k, r := range rows {
		if to[n], some[n] = accs[k], r; !by.Null(int(r)) {
			n += int(by.Ints[r] & 1)
		}
	}
	return to[:n], some[:n]
}

// single takes one row of b in or out.
func (a *aggregator) single(p unsafe.Pointer, b *column.Batch, i int, out bool) {
	a.one[0] = int32(i)
	var ops []operators.Op
	if out {
		if ops = a.back[:]; i > 0 {
			ops = make([]operators.Op, i+1)
		}
		ops[i] = operators.Delete
	}
	a.only[0] = p
	a.add(a.only[:], b, a.one[:], ops)
}

// merge adds all that the accumulators of another group have to those of a group.
func (a *aggregator) merge(p, other unsafe.Pointer) {
	for i := range a.specs {
		a.specs[i].Func.Merge(p, other, a.at[i])
	}
}

// results makes columns of the values of some groups. It uses the memory of out again.
func (a *aggregator) results(accs []unsafe.Pointer, out []column.Column) {
	for i := range a.specs {
		c := &out[i]
		c.Ints, c.Floats, c.Texts, c.Nulls = c.Ints[:0], c.Floats[:0], c.Texts[:0], nil
		if a.isForeseen(i) {
			c.Gather(a.forms[i], 0, &a.ahead.results[i], a.ahead.rows[a.ahead.next:][:len(accs)])
			continue
		}
		if a.specs[i].Func != nil {
			c.Grow(a.forms[i], len(accs))
			a.specs[i].Func.Value(accs, a.at[i], c)
			continue
		}
		for k, p := range accs {
			(*a.ordered(p, i)).Result(c, k)
		}
	}
}

func (a *aggregator) append(buf []byte, p unsafe.Pointer) []byte {
	for i := range a.specs {
		if a.specs[i].Func == nil {
			buf = (*a.ordered(p, i)).Append(buf)
			continue
		}
		var err error
		if buf, err = a.specs[i].Func.Append(buf, unsafe.Add(p, a.at[i])); err != nil {
			panic(err) // I3 of package aggregate
		}
	}
	return buf
}

// read makes accumulators of what append has written.
func (a *aggregator) read(d *decoder) unsafe.Pointer {
	p := a.make()
	for i := range a.specs {
		var err error
		if a.specs[i].Func == nil {
			d.buf, err = (*a.ordered(p, i)).Read(d.buf)
		} else {
			d.buf, err = a.specs[i].Func.Read(d.buf, unsafe.Add(p, a.at[i]))
		}
		if err != nil {
			d.bad = true
			return p
		}
	}
	return p
}

// partLength is the bytes of the length in front of an accumulator.
const partLength = 4

// appendParts is append with the length of each accumulator, so that one can be left out. Two goroutines may call it: see state.Frozen.
func (a *aggregator) appendParts(buf []byte, p unsafe.Pointer) []byte {
	for i := range a.specs {
		from := len(buf) + partLength
		part, err := a.specs[i].Func.Append(append(buf, make([]byte, partLength)...), unsafe.Add(p, a.at[i]))
		if err == nil {
			part, err = a.appendStamps(part, p, i)
		}
		if err != nil {
			panic(err) // I3 of package aggregate
		}
		binary.LittleEndian.PutUint32(part[from-partLength:], uint32(len(part)-from))
		buf = part
	}
	return buf
}

// readParts reads what appendParts has written. Accumulators that were not written stay as they are made.
func (a *aggregator) readParts(d *decoder) unsafe.Pointer {
	p := a.make()
	for _, i := range a.written {
		if len(d.buf) < partLength || uint64(binary.LittleEndian.Uint32(d.buf)) > uint64(len(d.buf)-partLength) {
			d.bad = true
			return p
		}
		end := partLength + int(binary.LittleEndian.Uint32(d.buf))
		part := d.buf[partLength:end:end]
		if d.buf = d.buf[end:]; i < 0 {
			continue
		}
		rest, err := a.specs[i].Func.Read(part, unsafe.Add(p, a.at[i]))
		if err == nil {
			rest, err = a.readStamps(rest, p, i)
		}
		if err != nil || len(rest) > 0 {
			d.bad = true
			return p
		}
	}
	return p
}

// The names of the aggregates are a state of their own: a changed query finds those that it still has, and begins the others anew.
const (
	namesState  = "aggregates"
	namesFormat = "names1"
)

// openGroups is openTable for values that are read by readParts.
func openGroups[V any](ctx *operators.Context, a *aggregator, c coding[V]) (*table[V], error) {
	a.written = upTo(len(a.specs))
	err := ctx.Restore.All(ctx.UID, namesState, namesFormat, func(body []byte) (err error) {
		a.written, err = a.places(body)
		return err
	})
	if err != nil {
		return nil, err
	}
	const name = "groups"
	if slices.Equal(a.written, upTo(len(a.specs))) {
		return openTable(ctx, name, c)
	}
	t, err := keyed.ConvertTable(ctx.State(), name, textKey, c)
	a.written = upTo(len(a.specs)) // the table reads what it has written itself, too
	return &table[V]{Table: t, name: name}, err
}

// snapshotGroups adds a table of openGroups to a snapshot.
func snapshotGroups[V any](s *state.Snapshot, ctx *operators.Context, out *Out, a *aggregator, t *table[V]) error {
	if ctx.State().MayHaveKeys(t.Rows) {
		s.AddBytes(ctx.Section(namesState, state.Broadcast, namesFormat), a.appendNames(nil))
	}
	return t.snapshot(s, ctx, out)
}

// appendNames writes what appendParts writes, by name.
func (a *aggregator) appendNames(buf []byte) []byte {
	buf = appendInt(buf, int64(len(a.specs)))
	for _, s := range a.specs {
		buf = appendText(buf, s.Name)
	}
	return buf
}

// places are for readParts: where the aggregates are now whose names appendNames has written.
func (a *aggregator) places(names []byte) ([]int, error) {
	d := decoder{buf: names}
	taken, to := make([]bool, len(a.specs)), []int{}
	for range d.count() {
		name := d.text()
		at := slices.IndexFunc(a.specs, func(s Aggregate) bool { return s.Name == name })
		for at >= 0 && taken[at] { // two may have the same name
			next := slices.IndexFunc(a.specs[at+1:], func(s Aggregate) bool { return s.Name == name })
			if next < 0 {
				at = -1
				break
			}
			at += 1 + next
		}
		if at >= 0 {
			taken[at] = true
		}
		to = append(to, at)
	}
	_, err := d.rest()
	return to, err
}

// fingerprint names the functions in snapshots.
func (a *aggregator) fingerprint() (name string) {
	for _, s := range a.specs {
		name += "," + s.Name
	}
	return bounded(name)
}

// resultTypes are those of the aggregates.
func resultTypes(specs []Aggregate) []types.Type {
	ts := make([]types.Type, len(specs))
	for i, s := range specs {
		ts[i] = s.Type
	}
	return ts
}
