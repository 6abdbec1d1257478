package metadata

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
)

func TestAChangeHoldsItsObjectsAndJobs(t *testing.T) {
	var s state
	expect := func(want error, c Command) {
		t.Helper()
		if err := s.do(1, c); !errors.Is(err, want) {
			t.Fatalf("%+v: %v, want %v", c, err, want)
		}
	}
	c := Change{ID: "c", Step: 1, Old: []Replaced{{Job: "0"}}, Claims: []string{"a", "b"}, Plan: "plan"}
	expect(nil, &PutObject{Key: "a", Text: "old"})
	expect(ErrChanged, &PutChange{Change: c, Expect: []Setting{{"a", Digest("older")}}})
	expect(nil, &PutChange{Change: c, Expect: []Setting{{"a", Digest("old")}, {"b", ""}}})
	expect(ErrChanged, &PutObject{Key: "b", Text: "another"})
	expect(ErrChanged, &PutChange{Change: Change{ID: "same job", Step: 1, Old: c.Old}})
	expect(ErrChanged, &PutChange{Change: Change{ID: "same object", Step: 1, Claims: []string{"b"}}})
	for i := range MaxEndedChanges + 5 {
		id := fmt.Sprint(i)
		expect(nil, &AddJob{Job{ID: flow.JobID(id)}})
		expect(nil, &SetState{ID: flow.JobID(id), Ended: flow.Time(i + 1)})
		expect(nil, &PutChange{Change: Change{ID: id, Step: 1, Ended: 1}})
	}
	if s.job("0") == nil || s.job("1") != nil || s.format() != changingFormat || s.check() != nil {
		t.Errorf("%d jobs in format %d: %v", len(s.Jobs), s.format(), s.check())
	}

	c.Step, c.Ended = 2, 1
	tooLarge := &PutChange{Change: c, Add: &Job{ID: "next"}, Write: []Setting{{"a", "new"}, {"b", strings.Repeat("x", maxLargeObject+1)}}}
	expect(ErrExists, &PutChange{Change: c, Add: &Job{ID: "0", Run: "other"}, Write: []Setting{{"a", "new"}}})
	if s.do(1, tooLarge) == nil || s.object("a") != "old" || s.job("next") != nil {
		t.Error("a refused step has had an effect")
	}
	expect(nil, &PutChange{Change: c, Add: &Job{ID: "next"}, Write: []Setting{{"a", ""}, {"b", "new"}}})
	expect(nil, &PutObject{Key: "b", Old: "new", Text: "newer"})
	if s.job("0") != nil || len(s.Objects) != 1 || len(s.Changes) != MaxEndedChanges || s.change("c").Plan != "" || s.format() != 1 {
		t.Errorf("%d jobs, %d objects and %d changes are left", len(s.Jobs), len(s.Objects), len(s.Changes))
	}
}

// Release 0.5 must give each PutObject the same outcome, as long as it can read the log.
func TestOnlyAChangeMakesADefinitionLarge(t *testing.T) {
	s, key, large := new(state), "table\x00c\x00d\x00t", strings.Repeat("x", maxObject+1)
	err := s.do(1, &PutObject{Key: key, Text: large})
	if err == nil || !strings.Contains(err.Error(), "table c.d.t has 65537 bytes, and the limit is 65536") {
		t.Errorf("a new large definition: %v", err)
	}
	err = errors.Join(
		s.do(1, &PutChange{Change: Change{ID: "c", Step: 1, Ended: 1}, Write: []Setting{{key, large}}}),
		s.do(1, &PutObject{Key: key, Old: large, Text: large + "y"}),
	)
	if err != nil || s.object(key) != large+"y" {
		t.Errorf("a change, and then an edit: %v", err)
	}
	if s.do(1, &PutObject{Key: key, Old: large + "y", Text: strings.Repeat("x", maxLargeObject+1)}) == nil {
		t.Error("an edit has exceeded the larger limit")
	}
}

// The cluster of a backup has gone on with the change, so the same steps would start a version from an old savepoint.
func TestARestoredClusterContinuesNoChange(t *testing.T) {
	old, restored := NewStore(), NewStore()
	begun := old.state.do(1, &PutChange{Change: Change{ID: "c", Step: 1, Next: "next", Claims: []string{"a"}}})
	snapshot, err := old.SnapshotFor("other")
	err = errors.Join(begun, err, restored.Restore(snapshot), restored.state.do(1, &PutObject{Key: "a", Text: "free"}))
	c, _ := restored.Change("c")
	if err != nil || c.Phase != PhaseFailed || !strings.Contains(c.Reason, "[next]") || len(old.OpenChanges()) != 1 {
		t.Errorf("%+v: %v", c, err)
	}
}

func TestTheEntriesOfManyTablesAreCompressed(t *testing.T) {
	var members strings.Builder
	for i := range 300 {
		fmt.Fprintf(&members, `{"name":"default_catalog.default_database.m%d","scope":"%.10s/"},`, i, Digest(fmt.Sprint(i)))
	}
	c := &PutChange{}
	for i := range 300 {
		c.Write = append(c.Write, Setting{fmt.Sprint(i), members.String()})
	}
	b, err := Encode(1, c)
	_, read, failed := Decode(b)
	if errors.Join(err, failed) != nil || len(b) > 300*members.Len()/10 || !slices.Equal(read.(*PutChange).Write, c.Write) {
		t.Errorf("%d bytes: %v, %v", len(b), err, failed)
	}
	if _, _, err := Decode(b[:len(b)/2]); err == nil {
		t.Error("half of a command is read")
	}
}
