package matview

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/fixture"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// Release 0.5 wrote the fixture, while the reader "totals" lacked one key group and a part of another.
func TestBackfillFixture(t *testing.T) {
	want := unsent{1: 1 << 63, 2: 0}
	ctx := &operators.Context{UID: "table", Groups: flow.KeyGroupRange{To: 3}, MaxParallelism: 3}
	stored := fixture.Read(t, "testdata/backfill.state", func() ([]byte, error) {
		var s state.Snapshot
		var file bytes.Buffer
		(&Publisher{ctx: ctx, names: []string{"totals"}, readers: []reader{{fill: &backfill{unsent: want}}}}).Snapshot(&s)
		_, _, err := s.WriteFile(&file)
		return file.Bytes(), err
	})
	f, err := state.OpenSnapshot("fixture", bytes.NewReader(stored), int64(len(stored)))
	if err != nil {
		t.Fatal(err)
	}
	ctx.Restore = &state.Restore{Files: []*state.SnapshotFile{f}}
	got, err := (&Publisher{ctx: ctx, names: []string{"totals"}}).restore()
	if err != nil || !reflect.DeepEqual(got["totals"], want) {
		t.Errorf("the readers lack %v, want %v: %v", got, want, err)
	}
}
