package exec

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/state"
)

// The rows of a window join often come from aggregates over the same windows: all at once, just before the watermark that ends the window.
// Such rows are held as columns and joined as a whole. They go to keyed state only if a checkpoint comes first.

// These limits bound the memory outside of keyed state, and what one watermark emits.
const (
	maxHeldValues  = 1 << 21
	maxHeldWindows = 16
)

// heldWindow is the rows of one window, of both sides.
type heldWindow struct {
	due   flow.Time
	sides [2]column.Batch
}

// windowJoin is an inner join of windows in which one side has each key once.
type windowJoin struct {
	*join
	held   []*heldWindow // in the order of time, all behind stored
	free   []*heldWindow
	values int       // in held
	stored flow.Time // keyed state has no window that is due later

	// Of the window that is being joined.
	keys, result column.Batch
	numbers      []int32 // 0, 1, 2, …
	picked       [2][]int32
}

// Open implements operators.Operator.
func (j *windowJoin) Open(ctx *operators.Context) error {
	if err := j.join.Open(ctx); err != nil || ctx.State().Budgeted() { // held rows would be outside the budget
		return err
	}
	j.stored = flow.MinTime
	j.table.each(func(_ string, v *joined) { j.stored = max(j.stored, v.due) })
	j.result.Columns = make([]column.Column, len(j.out.Form))
	for s := range j.in {
		j.in[s].Record = func(b *column.Batch, _ flow.Time) { j.hold(s, b) }
	}
	return nil
}

// hold takes rows of side s, window by window.
func (j *windowJoin) hold(s int, b *column.Batch) {
	side, part := &j.side[s], *b
	ends := b.Columns[side.Rowtime].Ints
	for rows := rowsOf(b); len(rows) > 0; rows = rows[len(part.Rows):] {
		n := 1
		for n < len(rows) && ends[rows[n]] == ends[rows[0]] {
			n++
		}
		part.Rows = rows[:n]
		due := epochTime(ends[rows[0]], side.unit, side.ToEpoch).Add(side.Keep)
		if due <= max(j.stored, j.wm) {
			j.batch(s, &part)
			continue
		}
		j.window(due).sides[s].Gather(side.rows.form, b, part.Rows)
		if j.values += n * len(b.Columns); j.values > maxHeldValues || len(j.held) > maxHeldWindows {
			j.store()
		}
	}
}

func (j *windowJoin) window(due flow.Time) *heldWindow {
	at, found := slices.BinarySearchFunc(j.held, due, func(w *heldWindow, t flow.Time) int { return cmp.Compare(w.due, t) })
	if !found {
		w := &heldWindow{}
		if n := len(j.free); n > 0 {
			w, j.free = j.free[n-1], j.free[:n-1]
		}
		w.due, j.held = due, slices.Insert(j.held, at, w)
	}
	return j.held[at]
}

// dropFirst forgets the earliest window, and keeps its memory.
func (j *windowJoin) dropFirst() {
	w := j.held[0]
	for s := range w.sides {
		j.values -= w.sides[s].N * len(w.sides[s].Columns)
		reset(&w.sides[s])
	}
	if j.held = slices.Delete(j.held, 0, 1); len(j.free) < 2 {
		j.free = append(j.free, w)
	}
}

// first are the numbers of n rows.
func (j *windowJoin) first(n int) []int32 {
	if len(j.numbers) < n {
		j.numbers = column.All(2 * n)
	}
	return j.numbers[:n]
}

// store moves all held rows to keyed state.
func (j *windowJoin) store() {
	wm := j.wm
	for j.wm = flow.MinTime; len(j.held) > 0; j.dropFirst() { // they have come in time
		j.stored = j.held[0].due
		for s, b := range j.held[0].sides {
			for b.Rows = range slices.Chunk(j.first(b.N), column.BatchRows) {
				j.batch(s, &b)
			}
		}
	}
	j.wm = wm
}

// joinWindow emits the pairs of a window.
func (j *windowJoin) joinWindow(w *heldWindow) {
	one, many := 0, 1
	if j.spec.Right.Unique {
		one, many = 1, 0
	}
	key := j.side[0].key
	j.keys.Columns = sized(j.keys.Columns, len(key))
	for _, s := range []int{one, many} {
		for k, c := range j.side[s].Keys {
			j.keys.Columns[k].Gather(key[k], j.keys.N, &w.sides[s].Columns[c], j.first(w.sides[s].N))
		}
		j.keys.N += w.sides[s].N
	}
	j.found.number(key, &j.keys, upTo(len(key)), j.first(j.keys.N))
	ones := int32(w.sides[one].N)
	for i, k := range j.found.place[ones:] {
		if partner := j.found.first[k]; partner < ones && !j.nullKey(partner) {
			j.picked[one], j.picked[many] = append(j.picked[one], partner), append(j.picked[many], int32(i))
		}
		if len(j.picked[0]) == column.BatchRows {
			j.flush(w)
		}
	}
	j.flush(w)
	reset(&j.keys)
}

// nullKey says whether a row of keys matches nothing, because of a null.
func (j *windowJoin) nullKey(row int32) bool {
	for k := range j.keys.Columns {
		if j.keys.Columns[k].Null(int(row)) && (j.spec.NullSafe == nil || !j.spec.NullSafe[k]) {
			return true
		}
	}
	return false
}

// flush emits the picked pairs that pass the condition.
func (j *windowJoin) flush(w *heldWindow) {
	if j.result.N, j.result.Rows = len(j.picked[0]), nil; j.result.N == 0 {
		return
	}
	for s := range j.side {
		for k, p := range j.side[s].rows.form {
			gather(&j.result.Columns[j.side[s].first+k], &w.sides[s].Columns[k], p, j.picked[s])
		}
		j.picked[s] = j.picked[s][:0]
	}
	j.emit.emit(&j.result)
}

// Watermark implements operators.Operator.
func (j *windowJoin) Watermark(w flow.Watermark) bool {
	if !j.join.Watermark(w) {
		return false
	}
	for ; len(j.held) > 0 && j.held[0].due <= w.Time; j.dropFirst() {
		if first := j.held[0]; first.sides[0].N > 0 && first.sides[1].N > 0 {
			j.joinWindow(first)
		}
	}
	return true
}

// Snapshot implements operators.Operator.
func (j *windowJoin) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	j.store()
	return j.join.Snapshot(s, b)
}

// Trace implements operators.Traceable. A trace shows keyed state, so all rows go there.
func (j *windowJoin) Trace(t *operators.Tracer, input int, v any, at flow.Time) {
	j.store()
	j.join.Trace(t, input, v, at)
}
