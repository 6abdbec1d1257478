package expr

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
)

// This file bounds the memory of expressions. Every string or collection that a function returns is charged to a Budget.
// A function whose result can be much larger than its arguments calls reserve before it allocates.

const (
	// MaxRowBytes is the most that the expressions of one operator build for one row, including intermediate results. It
	// is four times the largest record that a file source reads by default.
	MaxRowBytes = 256 << 20
	// MaxElements is the most elements of a collection or a JSON document, including nested ones. An unpacked element
	// takes up to 64 bytes.
	MaxElements = MaxRowBytes / 64

	// maxBatchBytes is the most that is built for several rows at once. Larger batches are computed in parts.
	maxBatchBytes = 64 << 20
	// maxFoldedBytes is by how much a constant that the planner computes may be larger than its arguments.
	maxFoldedBytes = 64 << 10
	// checkedBytes is after how many bytes of one batch the heap is checked for room, and after how many bytes in all
	// the kernels release their results.
	checkedBytes = 16 << 20
)

// Budget counts the bytes that some kernels build for a batch. Begin must precede their calls for each batch.
type Budget struct {
	limit, spent int64
	alarm        int64 // the next value of spent that needs a check
	held         int64 // spent in earlier batches, since the results were last released
	results      []*column.Column

	// In a node's query, hold counts a row that is larger than partBytes, and partBytes replaces maxBatchBytes.
	hold      func(bytes int64) error
	partBytes int64
}

// NewBudget returns a Budget that also stays within pool, if that is the share of a node's query.
func NewBudget(pool *scratch.Pool) *Budget {
	const partsPerBudget = 128 // many operators of many queries each have a part that nothing counts
	shared := pool.SharedBudget()
	if shared == 0 {
		return &Budget{}
	}
	return &Budget{hold: pool.Holder(), partBytes: min(max(shared/partsPerBudget, maxBuffer), maxBatchBytes)}
}

// checkedEvery is checkedBytes, or less in a query of a small node.
func (b *Budget) checkedEvery() int64 { return min(checkedBytes, cmp.Or(b.partBytes, checkedBytes)) }

// Begin starts a batch of so many rows. It invalidates the previous results of the kernels.
func (b *Budget) Begin(rows int) {
	b.held += b.spent
	if b.held >= b.checkedEvery() { // a row's value would stay until a later batch has a row at its index
		for _, c := range b.results {
			clear(c.Texts[:cap(c.Texts)])
		}
		b.held = 0
	}
	b.limit, b.spent, b.alarm = MaxRowBytes, 0, b.checkedEvery()
	if rows > 1 {
		b.limit = cmp.Or(b.partBytes, maxBatchBytes)
	}
}

// Refund forgets what an abandoned evaluation of the current batch has built.
func (b *Budget) Refund() { b.held, b.spent = b.held+b.spent, 0 }

// newResult returns the result of a kernel. b may be nil.
func (b *Budget) newResult() *result {
	out := &result{}
	if b != nil {
		b.results = append(b.results, &out.Column)
	}
	return out
}

// foldingBudget is for a call whose arguments are literals.
func foldingBudget(c *Call) *Budget {
	limit := int64(maxFoldedBytes)
	for _, a := range c.Args {
		if l, ok := a.(*Literal); ok {
			limit += 2 * valueBytes(l.T, l.Value, false)
		}
	}
	limit = min(limit, MaxRowBytes)
	return &Budget{limit: limit, alarm: limit}
}

// reserve fails the row unless n more bytes may be built.
func (r *row) reserve(n int64) {
	if n > r.budget.alarm-r.budget.spent {
		r.checkBudget(n, n)
	}
}

// charge counts a result.
func (r *row) charge(s string) {
	if len(s) > MaxElements {
		r.checkNested(&r.call.T, s)
	}
	n := int64(len(s))
	if n > r.budget.alarm-r.budget.spent {
		r.checkBudget(n, 0)
	}
	r.budget.spent += n
}

// checkBudget checks a result of n bytes, of which some are still to be allocated.
func (r *row) checkBudget(n, unallocated int64) {
	b := r.budget
	switch {
	case n <= b.limit-b.spent:
	case b.limit < MaxRowBytes:
		throw(&Failure{Expr: r.call, Cause: BatchTooLarge, Msg: "the results of one batch are too large"})
	case n > MaxRowBytes:
		r.call.fail("", "the result would have %d bytes, and the limit is %d", n, MaxRowBytes)
	default:
		r.call.fail("", "the results for one row would have %d bytes in all, and the limit is %d", b.spent+n, MaxRowBytes)
	}
	const copies = 3 // a function's buffer, its result, and the copy of the next operator
	r.holdInQuery(copies * (b.spent + n))
	if !heapgoal.Fits(unallocated) {
		panic(&operators.Failed{Err: &Failure{Expr: r.call, Cause: NoMemory, Msg: NoMemoryText(n)}})
	}
	b.alarm = min(b.limit, b.spent+n+b.checkedEvery())
}

// holdInQuery fails a node's query unless it may hold so many bytes for this row.
func (r *row) holdInQuery(bytes int64) {
	if b := r.budget; b.hold == nil || bytes <= b.checkedEvery() {
		return
	}
	if err := r.budget.hold(bytes); err != nil {
		panic(&operators.Failed{Err: &Failure{Expr: r.call, Cause: NoMemory, Msg: err.Error()}})
	}
}

// NoMemoryText is the error for a result of n bytes that does not fit into the heap.
func NoMemoryText(n int64) string {
	return fmt.Sprintf("the process has no memory left for a result of %d bytes: build smaller values, or raise weir.memory.size", n)
}

// bufferFor is buffer for a result of at most n bytes.
func (r *row) bufferFor(n int64) []byte {
	r.reserve(n)
	return slices.Grow(r.buffer(), int(n))
}

// argumentBytes is the total length of the arguments, which are strings or collections.
func (r *row) argumentBytes() (n int64) {
	for i := range r.args {
		n += int64(len(r.text(i)))
	}
	return n
}

// uncountedBytes is the length up to which a string cannot have too many elements, so that they need not be counted.
func (r *row) uncountedBytes() int {
	if r.budget.hold != nil {
		return maxBuffer
	}
	return MaxElements - 1
}

// checkElements fails the row if n elements are too many.
func (r *row) checkElements(n int) {
	if n > MaxElements {
		r.call.fail("", "a value would have %d elements, and the limit is %d", n, MaxElements)
	}
	r.holdInQuery(int64(n) * (MaxRowBytes / MaxElements))
}

// checkNested is checkElements for a value in its packed form.
func (r *row) checkNested(t *types.Type, packed string) {
	if len(packed) > MaxElements && isNested(t) { // an element has at least one byte
		u := types.NewUnpacker(packed)
		r.checkElements(countElements(t, &u))
	}
}

func isNested(t *types.Type) bool { return t.Elem != nil || t.Kind == types.Row }

// countElements reads a packed collection or row.
func countElements(t *types.Type, u *types.Unpacker) (n int) {
	element := func(t *types.Type) {
		n++
		if !isNested(t) {
			u.Skip(t)
		} else if !u.Null() {
			n += countElements(t, u)
		}
	}
	switch t.Kind {
	case types.Row:
		for i := range t.Fields {
			element(&t.Fields[i].Type)
		}
	case types.Multiset:
		counter := types.Of(types.BigInt)
		for range u.Count() {
			element(t.Elem)
			u.Skip(&counter)
		}
	default:
		for range u.Count() {
			if t.Kind == types.Map {
				element(t.Key)
			}
			element(t.Elem)
		}
	}
	return n
}

// document returns argument 0 for a function that parses all of it as JSON.
func (r *row) document() string {
	s := r.text(0)
	if len(s) > r.uncountedBytes() {
		r.checkElements(jsontext.CountValues(s))
	}
	return s
}

// appendTree is jsontext.Append within the limit.
func (r *row) appendTree(b []byte, v any) []byte {
	r.reserve(int64(len(b)) + jsontext.Size(v, MaxRowBytes))
	return jsontext.Append(b, v)
}

// appendQuoted is jsontext.AppendString within the limit.
func (r *row) appendQuoted(b []byte, s string) []byte {
	n := int64(len(s))
	if n > maxBuffer {
		n = jsontext.Size(s, MaxRowBytes)
	}
	r.reserve(int64(len(b)) + n)
	return jsontext.AppendString(b, s)
}

// replacedBytes is the length of s with all occurrences of old replaced, or a small upper bound of it.
func replacedBytes(s, old, with string) int64 {
	n, growth := int64(len(s)), int64(len(with)-len(old))
	if bound := n + (n+1)*max(growth, 0); bound <= maxBuffer {
		return bound
	}
	return n + int64(strings.Count(s, old))*growth
}

// isPadded reports whether a cast to t pads strings to a fixed length.
func isPadded(t types.Type) bool {
	if t.Kind == types.Char || t.Kind == types.Binary || t.Elem != nil && isPadded(*t.Elem) || t.Key != nil && isPadded(*t.Key) {
		return true
	}
	return slices.ContainsFunc(t.Fields, func(f types.Field) bool { return isPadded(f.Type) })
}

// valueBytes estimates the size of v as a value of t. With onlyPadded it counts just the strings of a fixed length.
func valueBytes(t types.Type, v types.Value, onlyPadded bool) (n int64) {
	if v != nil && (t.Kind == types.Char || t.Kind == types.Binary) {
		return int64(t.Length)
	}
	switch v := v.(type) {
	case []types.Value:
		for i, e := range v {
			if t.Kind == types.Array {
				n += valueBytes(*t.Elem, e, onlyPadded)
			} else if t.Kind == types.Row {
				n += valueBytes(t.Fields[i].Type, e, onlyPadded)
			}
		}
	case []types.Entry:
		for _, e := range v {
			if t.Kind == types.Map {
				n += valueBytes(*t.Key, e.Key, onlyPadded) + valueBytes(*t.Elem, e.Value, onlyPadded)
			} else if t.Kind == types.Multiset {
				n += valueBytes(*t.Elem, e.Key, onlyPadded)
			}
		}
	case string:
		if !onlyPadded {
			n = int64(len(v))
		}
	}
	if !onlyPadded {
		n += 8
	}
	return n
}
