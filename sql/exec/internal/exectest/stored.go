package exectest

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/state"
)

// restoring is an operator that starts from a file.
type restoring struct {
	operators.Operator
	file *state.SnapshotFile
}

func (o restoring) Open(ctx *operators.Context) error {
	ctx.Restore = &state.Restore{Files: []*state.SnapshotFile{o.file}}
	return o.Operator.Open(ctx)
}

// FromFile makes the operators of op start from a committed snapshot.
func FromFile(t *testing.T, path string, op func() operators.Operator) func() operators.Operator {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	file, err := state.OpenSnapshot(path, bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	return func() operators.Operator { return restoring{op(), file} }
}

// CheckStored restores a committed snapshot from the middle of a script into three subtasks, and those into one. The second half of the
// script must then have the same output as without a restore. trees counts those of the latest operator, which must have restored some.
func CheckStored(t *testing.T, path string, script []ot.Event, op func() operators.Operator, trees func() int, order ...Order) {
	t.Helper()
	const subtasks = 3
	s := ot.Setup{New: op, Start: 10_000, Disk: true, Memory: 1 << 20, MaxParallelism: subtasks}
	h, rest := ot.Open(t, s), script[len(script)/2:]
	h.Do(script[:len(script)/2]...)
	h.Flush()
	ot.Take[Change](h, 0)
	part := s
	part.New, part.Parallelism = FromFile(t, path, op), subtasks
	for part.Subtask = range subtasks {
		s.Restore = append(s.Restore, ot.Open(t, part).Snapshot())
	}
	restored := ot.Open(t, s)
	if trees() == 0 {
		t.Errorf("%s has no trees", path)
	}
	finish := func(h *ot.Harness) []Change {
		h.Do(rest...)
		h.End()
		return inOrder(ot.Take[Change](h, 0), order)
	}
	if got, want := finish(restored), finish(h); !slices.Equal(got, want) {
		t.Errorf("after %s, the output is\n%v, and not\n%v", path, got, want)
	}
}
