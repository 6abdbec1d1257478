package capture

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

func TestWaitingChangesSpill(t *testing.T) {
	var w waitingChanges
	defer w.close()
	var want, got []Item
	from := &RowOrigin{Definition: &TableSchema{}}
	for i := range 3 * waitingBytes / itemBytes {
		e := Item{Kind: EventInsert, From: from, Time: flow.Time(i), Row: []*string{new(fmt.Sprint(i)), nil, new(""), new("\xff")}}
		if i%3 == 0 {
			e.Kind, e.Row, e.Before, e.Whole, e.origin = EventDelete, nil, []*string{nil}, true, &Origin{File: "log", Row: i}
		}
		want = append(want, e)
		w.add(e)
		if w.failure != nil || len(w.recent)*itemBytes > waitingBytes {
			t.Fatalf("%d changes are in memory: %v", len(w.recent), w.failure)
		}
	}
	if err := w.each(func(e Item) error { got = append(got, e); return nil }); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the %d changes differ from the %d that were added: %v", len(got), len(want), err)
	}
}

func TestSnapshotStopsYieldingWithoutTemporaryFiles(t *testing.T) {
	missing := filepath.Join(os.Args[0], "missing") // no directory can be created below a file
	t.Setenv("TMPDIR", missing)
	t.Setenv("TMP", missing)
	var log strings.Builder
	f := (&Reader{Context: connectors.ReaderContext{Log: slog.New(slog.NewTextHandler(&log, nil))}}).Inspector()
	f.open, f.unpaused, f.At.Snapshots = map[uint64]*openSnapshot{}, map[uint64]bool{}, []Snapshot{{Table: "t"}}
	table, closed := &TableSchema{ID: 7}, false
	f.KeepOpen(table, func(context.Context) error { return nil }, func() { closed = true })
	f.Push(Item{Kind: EventInsert, From: &RowOrigin{Definition: table}, Row: []*string{new(strings.Repeat("x", waitingBytes))}})
	if closed || len(f.open[table.ID].changes.recent) != 1 || !f.unpaused[table.ID] || !strings.Contains(log.String(), "TMPDIR") {
		t.Errorf("the snapshot has lost its change, or still yields; the log has %q", &log)
	}
}
