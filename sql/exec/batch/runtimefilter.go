package batch

import (
	"math"
	"math/bits"
	"sync/atomic"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// A runtime filter has three steps. Each subtask of the join registers with open. When its build side has ended, it
// contributes its keys with publish, and the last subtask to do so builds a keySet. The operator runtimeFilters,
// upstream of the probe side, picks that set up in resolve, and from then on drops the rows whose key is not in it.

const (
	// maxFilterKeys is the largest build side, in rows, that gets a runtime filter. A larger filter would miss the
	// processor's caches.
	maxFilterKeys = 2 << 20
	// filterBitsPerKey is the minimum size of a hashed filter. It then passes at most 6 % of the absent keys.
	filterBitsPerKey = 16
	// exactFilterBits is the range of keys up to which a filter is always an exact bitmap.
	exactFilterBits = 1 << 24
	// idleBatches is the number of batches that skip a filter after it has passed nearly all rows of one.
	idleBatches = 7
)

// RuntimeFilter carries the values of one integer key from the build side of a hash join to an operator upstream of its probe
// side, which drops the rows that cannot match. It works through shared memory: the build side must be broadcast, or all subtasks
// of the join must be in this process. Otherwise it passes all rows.
type RuntimeFilter struct {
	// Key is the index among the join's keys. That key must not be null-safe.
	Key     int
	current atomic.Pointer[filterAttempt] // shared by the subtasks of the join and of the filtering operator
}

// filterAttempt is the state of a RuntimeFilter in one attempt of a job.
type filterAttempt struct {
	run       string
	attempt   flow.Attempt
	parts     []filterPart  // one for each subtask of the join, or just one if each has the whole build side
	opened    atomic.Int32  // how many subtasks of the join have opened
	published atomic.Int32  // how many parts are filled
	claimed   atomic.Int32  // the next index in parts
	ready     chan struct{} // closed when all parts are published, and set is final
	set       *keySet       // nil passes all rows
}

// filterPart holds the build keys of one subtask.
type filterPart struct {
	keys     []int64
	complete bool // false if the keys were too many, which disables the filter
}

// open registers a subtask of the join, and returns the state of the current attempt, which the first subtask creates.
// The filter is complete when the given number of parts are published.
func (f *RuntimeFilter) open(ctx *operators.Context, parts int) *filterAttempt {
	for {
		r := f.current.Load()
		if !r.belongsTo(ctx) {
			fresh := &filterAttempt{run: ctx.Run, attempt: ctx.Attempt, parts: make([]filterPart, parts), ready: make(chan struct{})}
			f.current.CompareAndSwap(r, fresh)
			continue
		}
		r.opened.Add(1)
		return r
	}
}

// belongsTo reports whether r, which may be nil, is of the current attempt.
func (r *filterAttempt) belongsTo(ctx *operators.Context) bool {
	return r != nil && r.run == ctx.Run && r.attempt == ctx.Attempt
}

// local reports whether enough subtasks of the join run in this process to complete the filter. The answer is final
// once rows flow, because all subtasks of a region open before any of them starts.
func (r *filterAttempt) local() bool { return int(r.opened.Load()) >= len(r.parts) }

// publish adds the keys of one subtask, from column at of its whole build side. The last subtask builds the filter.
func (r *filterAttempt) publish(build *rowLog, at int) {
	index := int(r.claimed.Add(1)) - 1
	if index >= len(r.parts) || !r.local() { // with a broadcast, only the first subtask contributes
		return
	}
	size := 8 * int64(build.total.rows)
	if build.total.rows <= maxFilterKeys/len(r.parts) && build.space.Reserve(size) {
		defer build.space.Release(size)
		keys := make([]int64, 0, build.total.rows)
		build.scan(0, len(build.blocks), func(b *column.Batch) {
			c := &b.Columns[at]
			for i, v := range c.Ints {
				if !c.Null(i) {
					keys = append(keys, v)
				}
			}
		})
		r.parts[index] = filterPart{keys, true}
	}
	if int(r.published.Add(1)) == len(r.parts) {
		r.set = newKeySet(r.parts)
		clear(r.parts)
		close(r.ready)
	}
}

// keySet is a set of integers that may have false positives. It is a bitmap in which the bit (v - low) * factor >>
// shift is set for each value v. If the values have a small range, factor is 1 and shift is 0, and the set is exact.
// Otherwise the product is a hash, and the set is a Bloom filter with one hash function.
type keySet struct {
	low    int64
	factor uint64
	shift  uint
	bits   []uint64
}

// newKeySet returns nil unless all parts are complete.
func newKeySet(parts []filterPart) *keySet {
	n := 0
	low, high := int64(math.MaxInt64), int64(math.MinInt64)
	for _, p := range parts {
		if !p.complete {
			return nil
		}
		n += len(p.keys)
		for _, v := range p.keys {
			low, high = min(low, v), max(high, v)
		}
	}
	s := &keySet{low: low, factor: 1}
	width := bits.Len(uint(max(n, 4) * filterBitsPerKey)) // a Bloom filter would have 1<<width bits
	span := uint64(high) - uint64(low)
	if span < max(exactFilterBits, uint64(1)<<width) {
		s.bits = make([]uint64, span/64+1)
	} else {
		s.factor = rowdata.MixHash(0, 1) // the multiplier of the hash function
		s.shift = uint(64 - width)
		s.bits = make([]uint64, 1<<width/64)
	}
	for _, p := range parts {
		for _, v := range p.keys {
			at := uint64(v-low) * s.factor >> s.shift
			s.bits[at>>6] |= 1 << (at & 63)
		}
	}
	return s
}

// filter writes the rows whose values may be in the set to the front of to, which may alias rows. A NULL may pass.
func (s *keySet) filter(to []int32, values []int64, rows []int32) []int32 {
	n, low, factor, shift, set := 0, s.low, s.factor, s.shift&63, s.bits
	for _, r := range rows {
		at := uint64(values[r]-low) * factor >> shift
		if at>>6 < uint64(len(set)) {
			to[n] = r
			n += int(set[at>>6] >> (at & 63) & 1) // keeps the row if its bit is set, without a branch
		}
	}
	return to[:n]
}

// FilterUse applies a RuntimeFilter to a column.
type FilterUse struct {
	Filter *RuntimeFilter
	Column int
	// Waits delays the first rows until the filter is complete. It is safe only if the build side does not depend on them.
	Waits bool
}

// runtimeFilters is the operator upstream of a join's probe side that applies runtime filters.
type runtimeFilters struct {
	operators.Stateless
	uses []activeFilter
	in   operators.Input[column.Batch]
	out  exec.Out
}

// activeFilter is a FilterUse in one subtask.
type activeFilter struct {
	FilterUse
	set      *keySet
	resolved bool // set is final
	idle     int  // batches to skip before the next test
}

// NewRuntimeFilters returns an operator that drops the rows, of types ts, that fail any of the filters.
func NewRuntimeFilters(ts []types.Type, uses []FilterUse) operators.Operator {
	o := &runtimeFilters{out: exec.Out{Form: rowdata.FormOf(ts...)}}
	for _, u := range uses {
		o.uses = append(o.uses, activeFilter{FilterUse: u})
	}
	return o
}

// Ports implements operators.Operator.
func (o *runtimeFilters) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator. Each batch passes through the filters that are ready, which narrow its selected
// rows.
func (o *runtimeFilters) Open(ctx *operators.Context) error {
	next := o.out.Next()
	var out column.Batch
	var kept []int32
	o.in.Record = func(b *column.Batch, t flow.Time) {
		rows := rowdata.RowsOf(b)
		kept = rowdata.Resize(kept, len(rows))
		for i := range o.uses {
			u := &o.uses[i]
			u.idle--
			if u.idle >= 0 || !u.resolve(ctx) {
				continue
			}
			before := len(rows)
			rows = u.set.filter(kept, b.Columns[u.Column].Ints, rows)
			// A filter that drops less than a sixteenth of a sizeable batch is not worth its cost, so pause it.
			if before >= column.BatchRows/16 && len(rows) > before-before/16 {
				u.idle = idleBatches
			}
		}
		if len(rows) > 0 {
			out = *b
			out.Rows = rows
			next(&out, t)
		}
	}
	return nil
}

// resolve fetches the filter's set if it is complete, and reports whether there is a set to test with.
func (u *activeFilter) resolve(ctx *operators.Context) bool {
	if u.resolved {
		return u.set != nil
	}
	r := u.Filter.current.Load()
	// If the join does not run wholly in this process, no set will ever come.
	u.resolved = !r.belongsTo(ctx) || !r.local()
	if u.resolved {
		return false
	}
	if u.Waits && ctx.Wait != nil { // ctx.Wait is nil where one goroutine runs all subtasks, which must not block
		select {
		case <-r.ready:
		case <-ctx.Stopped:
			ctx.Fail(scratch.ErrInterrupted)
		}
	}
	select {
	case <-r.ready:
		u.set = r.set
		u.resolved = true
	default:
	}
	return u.set != nil
}
