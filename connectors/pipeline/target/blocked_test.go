package target_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/weirstream/weir/connectors"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/internal/adapter"
	"github.com/weirstream/weir/connectors/pipeline/target"
)

// lockedFolder blocks the steps of one table.
type lockedFolder struct {
	folder
	locked string
}

func (f *lockedFolder) Open(connectors.WriterContext) (target.Store, error) { return f, nil }

func (f *lockedFolder) Apply(ctx context.Context, s *target.Step) error {
	if s.Table.Table == f.locked {
		return fmt.Errorf("a backup is running: %w", target.ErrBlocked)
	}
	return f.folder.Apply(ctx, s)
}

func TestErrBlockedPostponesOneTable(t *testing.T) {
	f := &lockedFolder{folder: folder(t.TempDir())}
	want := func(table *replica.Table, rows string) {
		t.Helper()
		stored, err := f.table(t.Context(), table.Targets[0])
		if err != nil || fmt.Sprint(stored.Rows) != rows {
			t.Fatalf("%s has %v, want %s: %v", table.Source, stored.Rows, rows, err)
		}
	}
	j := jt.Target{Server: adapter.Server{Tables: f}}.Start(t, replica.Evolve)
	a, b := jt.Table(1, "a", "id:int*", "v:int"), jt.Table(2, "b", "id:int*")
	j.Commit(jt.Rows(a, "+1|1"))
	f.locked = "a"
	j.Commit(jt.Rows(a, ">1|2"), jt.Rows(b, "+1"))
	j.Restart()
	j.Commit(jt.Rows(a, ">1|3"), jt.Rows(b, "+2"))
	want(a, "[map[id:1 v:1]]")
	want(b, "[map[id:1] map[id:2]]")
	f.locked = ""
	j.CatchUp()
	want(a, "[map[id:1 v:3]]")
}
