package operators

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// TestRestoredWatermark: a subtask that opens its own file alone is behind the slowest of the old ones all the same: it may be
// given that one's splits, and must not take their records for late.
func TestRestoredWatermark(t *testing.T) {
	s := &state.Snapshot{}
	s.AddBytes(state.Section{Operator: "src", Name: taskWatermark, Kind: state.Task, Format: taskWatermarkFormat}, binary.LittleEndian.AppendUint64(nil, 10))
	var b bytes.Buffer
	if _, _, err := s.WriteFile(&b); err != nil {
		t.Fatal(err)
	}
	own, err := state.OpenSnapshot("own", bytes.NewReader(b.Bytes()), int64(b.Len()))
	if err != nil {
		t.Fatal(err)
	}
	files := []*state.SnapshotFile{own}
	for _, c := range []struct {
		restore *state.Restore
		uid     string
		want    flow.Time
	}{
		{&state.Restore{Files: files, Kept: true, Own: own, Watermark: 5}, "src", 5},
		{&state.Restore{Files: files}, "src", 10},
		{&state.Restore{Files: files, Kept: true, Own: own, Watermark: 5}, "new", flow.MinTime},
		{&state.Restore{Kept: true, Watermark: 5}, "src", flow.MinTime},
		{nil, "src", flow.MinTime},
	} {
		if got, err := restoredWatermark(c.restore, c.uid, false); err != nil || got != c.want {
			t.Errorf("%s of %+v: %v, %v; want %v", c.uid, c.restore, got, err, c.want)
		}
	}
}

// An operator that was in the middle of a chain has saved no watermark, and starts at that of the chain.
func TestWatermarkOfAnUnchainedOperator(t *testing.T) {
	check := func(r *state.Restore, want flow.Time) {
		t.Helper()
		if got, err := restoredWatermark(r, "window", true); err != nil || got != want {
			t.Errorf("%+v: %v, %v; want %v", r, got, err, want)
		}
	}
	for _, w := range []flow.Time{flow.MinTime, -1, 0, 1, 5, flow.MaxTime} {
		check(&state.Restore{Watermark: state.UnchainedAt(w)}, unended(w))
		check(&state.Restore{Kept: true, Watermark: w}, unended(w))
	}
	check(&state.Restore{}, flow.MinTime)
	check(nil, flow.MinTime)
}
