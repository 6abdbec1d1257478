package exectest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

// Restart takes a snapshot of h, and returns a new harness that is restored from it with the setup s.
func Restart(t *testing.T, h *ot.Harness, s ot.Setup) *ot.Harness {
	s.Restore = []*ot.Snapshot{h.Snapshot()}
	return ot.Open(t, s)
}

// Play runs a script, and restores the operator after every restoreEvery events. It returns the output and the last
// snapshot.
func Play(t *testing.T, op func() operators.Operator, script []ot.Event, restoreEvery int) (out []Change, state []byte) {
	s := ot.Setup{New: op, Start: 10_000}
	h := ot.Open(t, s)
	for events := range slices.Chunk(script, restoreEvery) {
		h.Do(events...)
		snapshot := h.Snapshot()
		out, state = append(out, ot.Take[Change](h, 0)...), snapshot.Bytes()
		s.Restore, s.Start = []*ot.Snapshot{snapshot}, h.Now()
		h = ot.Open(t, s)
	}
	h.End()
	return append(out, ot.Take[Change](h, 0)...), state
}

// Feed calls step n times, and discards the operator's output.
func Feed(h *ot.Harness, n int, step func(i int)) {
	for i := range n {
		step(i)
		if i%16 == 15 {
			h.Flush()
			ot.Take[Change](h, 0)
		}
	}
	h.Flush()
}

// UpdateCounts inserts the row (sign, item) for each of n items, and then updates each to (2*sign, item). So nearly all rows
// are tied in the first column, as the counts of a Top-N often are.
func UpdateCounts(h *ot.Harness, n, sign int) {
	Feed(h, n, func(i int) { ot.Push(h, 0, Inserted(fmt.Sprint(sign, " ", i)), 0) })
	Feed(h, n, func(i int) {
		item := i * 7919 % n
		ot.Push(h, 0, Deleted(fmt.Sprint(sign, " ", item)), 0)
		ot.Push(h, 0, Inserted(fmt.Sprint(2*sign, " ", item)), 0)
	})
}
