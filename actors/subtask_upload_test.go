package actors

import (
	"errors"
	"io"
	"testing"

	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

type countedWrites struct {
	calls, bytes int64
	err          error
}

func (w *countedWrites) Write(b []byte) (int, error) {
	w.calls, w.bytes = w.calls+1, w.bytes+int64(len(b))
	return len(b), w.err
}

func TestSmallSnapshotTakesOneWrite(t *testing.T) {
	for _, failure := range []error{io.ErrClosedPipe, nil} {
		snap, file := new(state.Snapshot), &countedWrites{err: failure}
		for group := range 128 {
			snap.AddBytes(state.Section{Operator: "sum", Name: "sums", Kind: state.Keyed, KeyGroup: group}, []byte("entry"))
		}
		size, _, err := writeSnapshot(snap, file, timeservice.NewManual(0))
		if !errors.Is(err, failure) || file.calls != 1 || file.bytes != size {
			t.Errorf("%d of %d bytes in %d writes: got %v, want %v", file.bytes, size, file.calls, err, failure)
		}
	}
}
