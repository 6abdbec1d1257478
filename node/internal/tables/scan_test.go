package tables

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/web"
)

// slowStore takes a while to open a file.
type slowStore struct {
	checkpoint.Store
	delay time.Duration
}

func (s slowStore) Open(name string) (checkpoint.File, error) {
	wait.Elapse(s.delay) // in virtual time
	return s.Store.Open(name)
}

func TestLimitOfAScansTime(t *testing.T) {
	var snapshot state.Snapshot
	snapshot.AddBytes(state.Section{Operator: "table", Name: matview.StoreState, Kind: state.Keyed, Format: "(,rows)"}, make([]byte, 4))
	var file bytes.Buffer
	if _, _, err := snapshot.WriteFile(&file); err != nil {
		t.Fatal(err)
	}
	store := checkpoint.NewMemory(nil)
	if err := store.CreateIfAbsent("job/state", file.Bytes()); err != nil {
		t.Fatal(err)
	}
	v := &version{uid: "table", format: "rows", TableCheckpoint: web.TableCheckpoint{Location: "job"}}
	v.vertex = &checkpoint.VertexState{MaxParallelism: 1, Subtasks: []checkpoint.SubtaskState{{File: "state"}}}
	synctest.Test(t, func(t *testing.T) {
		scan := func(delay time.Duration) error {
			r := NewReader(nil, slowStore{store, delay})
			return r.scan(t.Context(), v, matview.StoreFilter{}, func(web.TableMessage) error { return nil })
		}
		if err := scan(10*time.Minute - time.Second); err != nil {
			t.Errorf("within the limit: %v", err)
		}
		if err := scan(10*time.Minute + time.Second); err == nil || !strings.Contains(err.Error(), "time limit of 10m") {
			t.Errorf("past the limit: %v", err)
		}
	})
}
