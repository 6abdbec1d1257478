package metadata

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/fixture"
)

// Release 0.5 wrote the commands up to kind 13, and release 0.6 the change.
func TestCommandFixtures(t *testing.T) {
	completed := Checkpoint{ID: 7, Path: "j/chk-7", Bytes: 900, Started: 1000, Completed: 2000}
	commands := []Command{
		&Lead{NodeID: "n"}, &SetClusterID{ID: "c"}, &PutSetting{Key: "k", Value: "v"},
		&AddJob{Job{ID: "j", Name: "sql", Args: []string{"name=totals"}, Parallelism: 2, Run: "r"}},
		&StartJob{ID: "j"}, &SetState{ID: "j", State: "FAILED", Reason: "why", Ended: 3000}, &Raise{ID: "j", Attempt: 3, Restarts: 2, Failed: 1},
		&AddCheckpoint{ID: "j", Checkpoint: completed, Keep: 2}, &AddSavepoint{ID: "j", Savepoint: completed}, &RemoveJob{ID: "j"},
		&Rescale{ID: "j", Parallelism: 4, Options: []byte("{}")}, &PutObject{Key: "t", Old: "before", Text: "after"},
		&AddJob{Job{ID: "large", Name: "sql", Args: []string{"script=" + strings.Repeat("x", 100_000)}}},
		fixtureChange(),
	}
	if len(commands) != len(wires) {
		t.Errorf("only %d of %d kinds of commands have a fixture: add the new one here and in internal/formats", len(commands), len(wires))
	}
	for _, want := range commands {
		path := fmt.Sprintf("testdata/commands/%d.gz", want.kind())
		term, got, err := Decode(fixture.Read(t, path, func() ([]byte, error) { return Encode(5, want) }))
		if err != nil || term != 5 || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+.80v in term %d: %v", path, got, term, err)
		}
	}
}

func fixtureChange() *PutChange {
	return &PutChange{
		Change: Change{ID: "c", Step: 1, Kind: ChangeUpgrade, Phase: PhaseStopping, Subject: "totals", Origin: "j", Next: "j-2", Slots: 2},
		Write:  []Setting{{Key: "t", Value: "after"}},
	}
}

// Release 0.6 wrote the fixture.
func TestSnapshotFixtureWithAChange(t *testing.T) {
	want, s := fixtureChange(), NewStore()
	err := s.Restore(fixture.Read(t, "testdata/snapshot-v2.bin", func() ([]byte, error) {
		changing := NewStore()
		if err := want.apply(&changing.state); err != nil {
			return nil, err
		}
		return changing.Snapshot()
	}))
	if got := s.OpenChanges(); err != nil || !reflect.DeepEqual(got, []Change{want.Change}) || s.Object("t") != "after" {
		t.Errorf("got the changes %+v and the objects %v: %v", got, s.Objects(), err)
	}
}
