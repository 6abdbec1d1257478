package exectest

import (
	"fmt"
	"slices"
	"strings"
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

// Feed calls step n times, which is to push rows into h. It discards the operator's output every few steps, so that it
// does not pile up.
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

// UpdateCounts imitates the counts that feed a Top-N, where nearly all rows are tied. It inserts the row (count, item)
// with a count of 1 for each of n items, and then updates each count to 2, in a scattered order. sign is 1, or -1 to
// negate the counts.
func UpdateCounts(h *ot.Harness, n, sign int) {
	const stride = 7919 // a prime, so i*stride%n visits each item once
	const input, eventTime = 0, 0
	Feed(h, n, func(i int) { ot.Push(h, input, Inserted(fmt.Sprint(sign, " ", i)), eventTime) })
	Feed(h, n, func(i int) {
		item := i * stride % n
		ot.Push(h, input, Deleted(fmt.Sprint(sign, " ", item)), eventTime)
		ot.Push(h, input, Inserted(fmt.Sprint(2*sign, " ", item)), eventTime)
	})
}

// Order rearranges an output before it is compared.
type Order func([]Change)

// AnyOrder is for an output of inserts whose order is unspecified, such as that of windows that end together.
func AnyOrder(out []Change) {
	slices.SortFunc(out, func(a, b Change) int { return strings.Compare(a.Row, b.Row) })
}

func inOrder(out []Change, order []Order) []Change {
	for _, rearrange := range order {
		rearrange(out)
	}
	return out
}

// CheckOverflow runs a script in rounds with a restore between them, once on the heap and once on changing backends, and checks that the
// output is the same. op returns the operator of a round. trees counts those of the latest operator, of which there must be some.
func CheckOverflow(t *testing.T, script []ot.Event, op func(round int) operators.Operator, trees func() int, order ...Order) {
	t.Helper()
	const rounds = 10
	most := 0
	play := func(disk bool) (out []Change) {
		round := 0
		s := ot.Setup{New: func() operators.Operator { return op(round) }, Start: 10_000, Kept: true, MaxParallelism: 2}
		for events := range slices.Chunk(script, len(script)/rounds+1) {
			s.Disk, s.Incremental, s.Memory = disk && round%5 != 3, disk && round%5 < 2, int64(round%3)<<20
			h := ot.Open(t, s)
			h.Do(events...)
			s.Restore = []*ot.Snapshot{h.Snapshot()}
			out, most, round = append(out, ot.Take[Change](h, 0)...), max(most, trees()), round+1
		}
		return inOrder(out, order)
	}
	if want, got := play(false), play(true); most == 0 || !slices.Equal(got, want) {
		t.Errorf("with up to %d trees, the output is\n%v, and not\n%v", most, got, want)
	}
}
