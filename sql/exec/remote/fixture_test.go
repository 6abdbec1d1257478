package remote

import (
	"bytes"
	"slices"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/state"
)

// fromFile opens an operator with the state in a file.
type fromFile struct {
	queueOperator
	file []byte
}

func (o fromFile) Open(ctx *operators.Context) error {
	f, err := state.OpenSnapshot("fixture", bytes.NewReader(o.file), int64(len(o.file)))
	if err != nil {
		return err
	}
	ctx.Restore = &state.Restore{Files: []*state.SnapshotFile{f}}
	return o.queueOperator.Open(ctx)
}

// Release 0.5 wrote the fixture. Two steps of the input had their results, and two were waiting for the worker.
func TestQueueFixture(t *testing.T) {
	stored := fixture.Read(t, "testdata/queue.state", func() ([]byte, error) {
		task := &stalled{}
		h := ot.Open(t, ot.Setup{New: func() operators.Operator { return stalling{newQueueOperator("process"), task} }})
		feed([]*ot.Harness{h}, 0, 2)
		task.hang = true
		feed([]*ot.Harness{h}, 2, 4)
		return h.Snapshot().Bytes(), nil
	})
	rest := func(h *ot.Harness, from int) []string {
		feed([]*ot.Harness{h}, from, 6)
		h.End()
		return slices.Sorted(slices.Values(takeRows(h)))
	}
	plain := ot.Open(t, ot.Setup{New: func() operators.Operator { return newQueueOperator("process") }})
	feed([]*ot.Harness{plain}, 0, 2)
	takeRows(plain)
	restored := ot.Open(t, ot.Setup{New: func() operators.Operator { return fromFile{newQueueOperator("process"), stored} }})
	if got, want := rest(restored, 4), rest(plain, 2); !slices.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}
