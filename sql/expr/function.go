package expr

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
)

// row is what a function that is called row by row sees of its arguments.
type row struct {
	call  *Call
	args  []*column.Column
	types []types.Type // of args
	at    int32
	// budget is never nil.
	budget *Budget
	// null is set by a function whose result is null.
	null bool
	// bytes and parts are memory that a function may use for one row.
	bytes []byte
	parts []string
	last  string // result of element
	// piece is the memory of the next short results, of which the last free bytes are unused.
	piece    *[pieceSize]byte
	free     int
	lastSize int                // of the previous result of finish
	writers  []*jsontext.Writer // by argument, created on demand
}

func (r *row) int(i int) int64         { return r.args[i].Ints[r.at] }
func (r *row) bool(i int) bool         { return r.args[i].Ints[r.at] != 0 }
func (r *row) float(i int) float64     { return r.args[i].Floats[r.at] }
func (r *row) text(i int) string       { return r.args[i].Texts[r.at] }
func (r *row) isNull(i int) bool       { return r.args[i].Null(int(r.at)) }
func (r *row) typeOf(i int) types.Type { return r.types[i] }
func (r *row) decimal(i int) types.Int128 {
	if t := &r.types[i]; t.Kind != types.Decimal || t.Precision <= types.SmallDecimal {
		return types.Of128(r.int(i))
	}
	return types.UnpackDecimal(r.text(i))
}

func (r *row) value(i int) types.Value {
	if t := &r.types[i]; isNested(t) && !r.isNull(i) {
		r.checkNested(t, r.text(i))
	}
	return r.args[i].Value(r.types[i], int(r.at))
}

// setNull says that the result is null; the value that the function returns with it does not count.
func (r *row) setNull() { r.null = true }

// buffer returns an empty slice in which to build a result for finish.
func (r *row) buffer() []byte { return r.bytes[:0] }

// direct is buffer for a function that allocates no other result before finish. If the previous result was short, it is
// the rest of the piece, so that finish need not copy.
func (r *row) direct() []byte {
	const margin = 16 // bytes; a result that outgrows the piece costs an allocation
	if r.lastSize > longestShared {
		return r.buffer()
	}
	if r.free < r.lastSize+margin {
		r.piece, r.free = new([pieceSize]byte), pieceSize
	}
	return r.piece[pieceSize-r.free:][:0]
}

// maxBuffer is the most bytes that a kernel keeps for the next row.
const maxBuffer = 64 << 10

const (
	// pieceSize is how many bytes short results share. State may keep one of them for long, and so its whole piece.
	pieceSize = 256
	// longestShared is the longest result that is put into a piece.
	longestShared = pieceSize / 4
)

// alloc returns the memory for a result of n bytes. The caller fills it, and passes it to frozen.
func (r *row) alloc(n int) []byte {
	if n == 0 || n > longestShared {
		return make([]byte, n)
	}
	if n > r.free {
		r.piece, r.free = new([pieceSize]byte), pieceSize
	}
	at := pieceSize - r.free
	r.free -= n
	return r.piece[at : at+n : at+n]
}

// frozen returns b as a string. b must not be modified again.
func frozen(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// concat returns a + b.
func (r *row) concat(a, b string) string {
	if len(a)+len(b) > longestShared {
		return a + b
	}
	out := r.alloc(len(a) + len(b))
	copy(out[copy(out, a):], b)
	return frozen(out)
}

// copyOf returns string(b).
func (r *row) copyOf(b []byte) string {
	if len(b) > longestShared {
		return string(b)
	}
	out := r.alloc(len(b))
	copy(out, b)
	return frozen(out)
}

// finish returns b as a string, and keeps its memory as the next buffer.
func (r *row) finish(b []byte) string {
	r.lastSize = len(b)
	switch {
	case r.free > 0 && unsafe.SliceData(b) == &r.piece[pieceSize-r.free]: // see direct
		r.free -= len(b)
		return frozen(b)
	case cap(b) <= min(cap(r.bytes), maxBuffer): // the buffer has not grown
	case cap(b) <= maxBuffer:
		r.bytes = b
	case cap(b)-len(b) <= len(b)/4: // a large result is not copied
		r.bytes = nil
		return frozen(b)
	}
	return r.copyOf(b)
}

// The ways to write a function, by what it returns. decimalFunc's result has the scale of the call's type.
type (
	intFunc     func(r *row) int64
	boolFunc    func(r *row) bool
	floatFunc   func(r *row) float64
	textFunc    func(r *row) string
	decimalFunc func(r *row) types.Int128
	valueFunc   func(r *row) types.Value
	// batchFunc is called once for all rows of a batch: reading the clock costs more than most functions.
	batchFunc func() int64
)

// steadyFunc is an intFunc or a textFunc whose last result holds while argument 0 is in [*from, *to), as the hour of a
// timestamp does. It is called once for a batch within that range.
type steadyFunc struct {
	f        any
	from, to *int64
}

func (f steadyFunc) loop(t types.Type) func(out *result, r *row, rows []int32, n int) {
	each, texts := loopOf(f.f, t), t.Physical() == types.Texts
	return func(out *result, r *row, rows []int32, n int) {
		if len(rows) == 0 {
			return
		}
		each(out, r, rows[:1], n)
		values, from, to := r.args[0].Ints, *f.from, *f.to
		switch {
		case out.Nulls != nil || slices.ContainsFunc(rows, func(i int32) bool { return values[i] < from || values[i] >= to }):
			each(out, r, rows[1:], n)
		case texts:
			repeatFirst(out.Texts, rows)
		default:
			repeatFirst(out.Ints, rows)
		}
	}
}

// repeatFirst gives all rows the value of the first.
func repeatFirst[T any](values []T, rows []int32) {
	first := values[rows[0]]
	for _, i := range rows {
		values[i] = first
	}
}

// rowByRow makes a kernel of one of the forms above. A strict function is not called for rows with a null argument: its result is
// null there.
func rowByRow(c *Call, args []Kernel, f any, strict bool) Kernel {
	out, r := c.budget.newResult(), &row{call: c, args: make([]*column.Column, len(args)), budget: c.budget}
	alone := r.budget == nil
	if alone {
		r.budget = &Budget{}
	}
	var inputs []int // the arguments that are columns of the batch, and so may have left the processor's caches
	for i, a := range c.Args {
		if _, ok := a.(*Column); ok && i < len(args) {
			inputs = append(inputs, i)
		}
		r.types = append(r.types, a.Type())
	}
	t := c.T
	loop := loopOf(f, t)
	return func(b *column.Batch, rows []int32) *column.Column {
		for i, a := range args {
			r.args[i] = a(b, rows)
		}
		for _, i := range inputs {
			prefetch.Strings(r.args[i].Texts, rows)
		}
		out.room(t.Physical(), b.N)
		out.Nulls = nil
		if strict {
			out.nullWhere(r.args...)
		}
		r.null = false // a failure may have left it set
		if alone {
			r.budget.Begin(1)
		}
		loop(out, r, rows, b.N)
		return &out.Column
	}
}

// fill writes what f returns for each of rows that is not null yet.
func fill[T any, F ~func(r *row) T](to []T, f F, out *result, r *row, rows []int32, n int) {
	for _, i := range rows {
		if out.Nulls != nil && out.Null(int(i)) {
			continue
		}
		r.at = i
		to[i] = f(r)
		if r.null {
			r.null = false
			out.ownNulls(n)
			out.SetNull(int(i))
		}
	}
}

// fillTexts is fill that charges the results to the budget.
func fillTexts(f textFunc, out *result, r *row, rows []int32, n int) {
	to, b := out.Texts, r.budget
	for _, i := range rows {
		if out.Nulls != nil && out.Null(int(i)) {
			continue
		}
		r.at = i
		s := f(r)
		to[i] = s
		switch {
		case r.null:
			r.null = false
			out.ownNulls(n)
			out.SetNull(int(i))
		case len(s) <= MaxElements && b.spent+int64(len(s)) <= b.alarm:
			b.spent += int64(len(s))
		default:
			r.charge(s)
		}
	}
}

// loopOf is the loop for a function f whose result has the type t.
func loopOf(f any, t types.Type) func(out *result, r *row, rows []int32, n int) {
	switch f := f.(type) {
	case intFunc:
		return func(out *result, r *row, rows []int32, n int) { fill(out.Ints, f, out, r, rows, n) }
	case steadyFunc:
		return f.loop(t)
	case batchFunc:
		return func(out *result, _ *row, rows []int32, _ int) {
			v, to := f(), out.Ints
			for _, i := range rows {
				to[i] = v
			}
		}
	case boolFunc:
		as := func(r *row) int64 { return bit(f(r)) }
		return func(out *result, r *row, rows []int32, n int) { fill(out.Ints, as, out, r, rows, n) }
	case floatFunc:
		return func(out *result, r *row, rows []int32, n int) { fill(out.Floats, f, out, r, rows, n) }
	case textFunc:
		return func(out *result, r *row, rows []int32, n int) { fillTexts(f, out, r, rows, n) }
	case decimalFunc:
		if t.Physical() == types.Ints {
			as := func(r *row) int64 { return int64(f(r).Lo) }
			return func(out *result, r *row, rows []int32, n int) { fill(out.Ints, as, out, r, rows, n) }
		}
		var packer types.DecimalPacker
		as := func(r *row) string { return packer.Pack(f(r)) }
		return func(out *result, r *row, rows []int32, n int) { fill(out.Texts, as, out, r, rows, n) }
	case valueFunc:
		return func(out *result, r *row, rows []int32, n int) { fillValues(t, f, out, r, rows, n) }
	}
	panic("sql/expr: no such form of a function")
}

func fillValues(t types.Type, f valueFunc, out *result, r *row, rows []int32, n int) {
	texts := t.Physical() == types.Texts
	for _, i := range rows {
		if out.Nulls != nil && out.Null(int(i)) {
			continue
		}
		r.at = i
		v := f(r)
		if v == nil {
			out.ownNulls(n)
		}
		out.Set(t, int(i), v)
		if v != nil && texts {
			r.charge(out.Texts[i])
		}
	}
}

func bit(b bool) int64 {
	if b {
		return 1
	}
	return 0
}
