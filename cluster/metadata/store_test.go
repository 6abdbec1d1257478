package metadata

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	_ "github.com/weirstream/weir/internal/testing/seedtest"
)

// alone is a cluster of one store.
type alone struct {
	s     *Store
	index uint64
}

func (a *alone) Propose(_ context.Context, b []byte) (any, error) {
	a.index++
	return a.s.Apply(a.index, b), nil
}

func newAlone() *alone { return &alone{s: NewStore()} }

func (a *alone) do(t *testing.T, term flow.Term, c Command) {
	t.Helper()
	if err := Do(t.Context(), a, term, c); err != nil {
		t.Fatalf("%T: %v", c, err)
	}
}

func (a *alone) refused(t *testing.T, term flow.Term, c Command, want error) {
	t.Helper()
	before, _ := a.s.Snapshot()
	err := Do(t.Context(), a, term, c)
	if err == nil || want != nil && !errors.Is(err, want) {
		t.Errorf("%T: error %v, want %v", c, err, want)
	}
	if after, _ := a.s.Snapshot(); !bytes.Equal(before, after) {
		t.Errorf("%T was refused and has changed the state", c)
	}
}

func sample(id flow.JobID) Job {
	return Job{ID: id, Name: "auction", Args: []string{"--events", "100"}, Parallelism: 2, MaxParallelism: 128, Run: "run-" + string(id),
		Fingerprint: "f1", Options: []byte{1, 2}, Submitted: 5, State: "CREATED"}
}

func TestTheLifeOfAJob(t *testing.T) {
	a := newAlone()
	a.do(t, 1, &Lead{NodeID: "n1"})
	a.do(t, 1, &AddJob{sample("j")})
	a.do(t, 1, &AddJob{sample("j")}) // again: it was not known whether it had worked
	other := sample("j")
	other.Run = "another"
	a.refused(t, 1, &AddJob{other}, ErrExists)
	a.do(t, 1, &StartJob{"j"})
	a.do(t, 1, &SetState{ID: "j", State: "RUNNING"})
	a.do(t, 1, &Raise{ID: "j", Attempt: 3, Restarts: 2})
	a.do(t, 1, &Raise{ID: "j", Attempt: 2, Restarts: 1, Failed: 4}) // late
	for _, id := range []flow.CheckpointID{1, 2, 2, 3, 1} {
		a.do(t, 1, &AddCheckpoint{ID: "j", Checkpoint: Checkpoint{ID: id, Path: id.String()}, Keep: 2})
	}
	sp := Checkpoint{ID: 3, Path: "sp", Bytes: 5, Started: 7, Completed: 8}
	a.do(t, 1, &AddSavepoint{"j", sp})
	a.refused(t, 1, &AddSavepoint{"j", Checkpoint{ID: 4}}, nil) // is nowhere
	a.refused(t, 1, &RemoveJob{"j"}, nil)
	a.do(t, 1, &SetState{ID: "j", State: "FAILED", Reason: strings.Repeat("x", 2*maxReason), Ended: 9})
	a.do(t, 1, &SetState{ID: "j", State: "FAILED", Ended: 10})
	a.refused(t, 1, &SetState{ID: "j", State: "FINISHED", Ended: 11}, ErrEnded)
	a.refused(t, 1, &StartJob{"j"}, ErrEnded)
	a.refused(t, 1, &AddCheckpoint{ID: "j", Checkpoint: Checkpoint{ID: 9}}, ErrEnded)
	a.do(t, 1, &AddSavepoint{"j", sp}) // again
	a.refused(t, 1, &AddSavepoint{"j", Checkpoint{ID: 4, Path: "late"}}, ErrEnded)
	a.refused(t, 1, &AddSavepoint{"none", sp}, ErrNoJob)
	a.refused(t, 1, &StartJob{"none"}, ErrNoJob)

	got, ok := a.s.Job("j")
	if !ok || len(got.Reason) != maxReason || !strings.HasSuffix(got.Reason, "[cut]") {
		t.Errorf("the reason has %d bytes", len(got.Reason))
	}
	want := sample("j")
	want.Started, want.State, want.Ended, want.Attempt, want.Restarts, want.Failed, want.Completed = true, "FAILED", 9, 3, 2, 4, 3
	want.Checkpoints = []Checkpoint{{ID: 2, Path: "chk-2"}, {ID: 3, Path: "chk-3"}}
	want.Savepoints = []Checkpoint{sp}
	got.Reason = ""
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
	got.Args[0], got.Checkpoints[0].Path = "mine", "mine"
	if again, _ := a.s.Job("j"); again.Args[0] != "--events" || again.Checkpoints[0].Path != "chk-2" {
		t.Error("a reader has changed the store")
	}
	a.do(t, 1, &RemoveJob{"j"})
	a.do(t, 1, &RemoveJob{"j"})
	if len(a.s.Jobs()) != 0 {
		t.Error("the job was not removed")
	}
}

func TestAnOldLeaderCannotWrite(t *testing.T) {
	a := newAlone()
	a.do(t, 3, &Lead{NodeID: "n1"})
	a.do(t, 3, &AddJob{sample("j")})
	a.do(t, 5, &Lead{NodeID: "n2"})
	a.refused(t, 3, &SetState{ID: "j", State: "FAILED", Ended: 1}, ErrFenced)
	a.refused(t, 4, &Lead{NodeID: "n1"}, ErrFenced)
	if term, node := a.s.Term(); term != 5 || node != "n2" {
		t.Errorf("term %d of %s", term, node)
	}
}

func TestLimits(t *testing.T) {
	a := newAlone()
	for i := range MaxEnded + 3 {
		id := flow.JobID(fmt.Sprint("j", i))
		a.do(t, 1, &AddJob{sample(id)})
		a.do(t, 1, &SetState{ID: id, State: "FINISHED", Ended: flow.Time(1000 - i)}) // the last one ended first
	}
	if jobs := a.s.Jobs(); len(jobs) != MaxEnded || jobs[0].ID != "j0" {
		t.Errorf("%d jobs, the first %s", len(jobs), jobs[0].ID)
	}
	for i := range MaxRunning {
		a.do(t, 1, &AddJob{sample(flow.JobID(fmt.Sprint("r", i)))})
	}
	a.refused(t, 1, &AddJob{sample("one too many")}, nil)
	big := sample("big")
	big.Options = make([]byte, maxOptions+1)
	a.refused(t, 1, &AddJob{big}, nil)
	for i := range MaxSettings {
		a.do(t, 1, &PutSetting{fmt.Sprint("k", i), "v"})
	}
	a.refused(t, 1, &PutSetting{"one too many", "v"}, nil)
	a.do(t, 1, &PutSetting{"k7", ""})
	a.do(t, 1, &PutSetting{"new", "v"})
	if a.s.Setting("k7") != "" || a.s.Setting("new") != "v" || len(a.s.Settings()) != MaxSettings {
		t.Error("settings")
	}
	for i := range 2 * MaxSavepoints {
		a.do(t, 1, &AddSavepoint{"r1", Checkpoint{Path: fmt.Sprint(i)}})
		a.do(t, 1, &AddCheckpoint{ID: "r1", Checkpoint: Checkpoint{ID: flow.CheckpointID(i + 1)}, Keep: 1000})
	}
	if j, _ := a.s.Job("r1"); len(j.Savepoints) != MaxSavepoints || len(j.Checkpoints) != MaxCheckpoints || j.Completed != 2*MaxSavepoints {
		t.Errorf("%d savepoints, %d of %d checkpoints", len(j.Savepoints), len(j.Checkpoints), j.Completed)
	}
	a.do(t, 1, &SetClusterID{"c1"})
	a.do(t, 1, &SetClusterID{"c1"})
	a.refused(t, 1, &SetClusterID{"c2"}, nil)
}

func TestLargeArguments(t *testing.T) {
	a, fit := newAlone(), maxAllArgs/maxArgs
	args := []string{string(make([]byte, maxArgs-8))}
	large := func(i int) *AddJob { return &AddJob{Job{ID: flow.JobID(fmt.Sprint("j", i)), Args: args}} }
	if large(0).kind() == (&AddJob{sample("small")}).kind() {
		t.Error("an earlier release would refuse the large job and continue without it")
	}
	for i := range fit {
		a.do(t, 1, large(i))
	}
	a.refused(t, 1, large(fit), nil)
	for i := range fit + 1 {
		a.do(t, 1, &SetState{ID: large(i).Job.ID, State: "FINISHED", Ended: flow.Time(i + 1)})
		if i == 0 {
			a.do(t, 1, large(fit))
		}
	}
	if jobs := a.s.Jobs(); len(jobs) != fit || jobs[0].ID != "j1" {
		t.Errorf("%d ended jobs are kept, the first is %s", len(jobs), jobs[0].ID)
	}
}

func TestNewerReleases(t *testing.T) {
	s := NewStore()
	for _, b := range [][]byte{{9, 1, 1, 0x80}, {commandFormat, 200, 1, 0x80}} {
		if err, _ := s.Apply(1, b).(error); !errors.Is(err, cluster.ErrNewer) {
			t.Errorf("command %x: %v", b, err)
		}
	}
	if err := s.Restore([]byte{9}); !errors.Is(err, cluster.ErrNewer) {
		t.Errorf("snapshot: %v", err)
	}
	for _, b := range [][]byte{nil, {1}, {1, 4, 1}, {1, 4, 1, 0xc1}} {
		if err, _ := s.Apply(1, b).(error); err == nil || errors.Is(err, cluster.ErrNewer) {
			t.Errorf("command %x: %v", b, err)
		}
	}
}

func TestWaitEnded(t *testing.T) {
	a := newAlone()
	a.do(t, 1, &AddJob{sample("j")})
	ended := make(chan Job)
	go func() {
		j, _ := a.s.WaitEnded(t.Context(), "j")
		ended <- j
	}()
	a.do(t, 1, &SetState{ID: "j", State: "RUNNING"})
	a.do(t, 1, &SetState{ID: "j", State: "FINISHED", Ended: 3})
	if j := <-ended; j.State != "FINISHED" {
		t.Errorf("ended as %+v", j)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	a.do(t, 1, &AddJob{sample("k")})
	if _, err := a.s.WaitEnded(ctx, "k"); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	if _, err := a.s.WaitEnded(ctx, "none"); !errors.Is(err, ErrNoJob) {
		t.Errorf("no job: %v", err)
	}
}

func TestObjectsAreReplacedByThoseWhoKnowThem(t *testing.T) {
	a := newAlone()
	a.do(t, 1, &PutObject{"b", "", "1"})
	a.do(t, 1, &PutObject{"a", "", "2"})
	a.do(t, 1, &PutObject{"b", "1", "3"})
	a.refused(t, 1, &PutObject{"b", "1", "4"}, ErrChanged)
	a.refused(t, 1, &PutObject{"c", "x", "4"}, ErrChanged)
	a.do(t, 1, &PutObject{"a", "2", ""})
	if all := a.s.Objects(); len(all) != 1 || all[0] != (Setting{"b", "3"}) {
		t.Errorf("got %v", all)
	}
}

func TestLimitOfTheCatalog(t *testing.T) {
	s, text := NewStore(), strings.Repeat("x", maxObject-len("0000"))
	for i := range maxCatalog/maxObject - 1 {
		s.state.Objects = append(s.state.Objects, Setting{fmt.Sprintf("%04d", i), text})
	}
	check := func(c PutObject, fits bool) {
		t.Helper()
		if err := s.CheckRoom(&c); (err == nil) != fits || !fits && !strings.Contains(err.Error(), "the limit is 67108864") {
			t.Errorf("%d bytes for %s: %v", len(c.Text), c.Key, err)
		}
	}
	check(PutObject{"last", "", text}, true)
	check(PutObject{"last", "", text + "x"}, false)

	s.state.Objects = append(s.state.Objects, Setting{"last", text}, Setting{"over", text}) // as an earlier release may have left it
	check(PutObject{"last", text, text + "x"}, false)
	check(PutObject{"last", text, text}, true)
	check(PutObject{"last", text, ""}, true)
	check(PutObject{"gone", text, ""}, true)
}

func TestObjectsUnderAKey(t *testing.T) {
	a := newAlone()
	for _, key := range []string{"t", "t\x00v1", "t\x00v1\x00x", "t\x00v10", "t2"} {
		a.do(t, 1, &PutObject{key, "", "text"})
	}
	for key, want := range map[string]int{"": 5, "t": 4, "t\x00v1": 2, "t\x00v10": 1, "t\x00v": 0, "u": 0} {
		if got := a.s.ObjectsUnder(key); len(got) != want {
			t.Errorf("under %q: %q", key, got)
		}
	}
}

func anyCommand(t *rapid.T) Command {
	id := flow.JobID(rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "id"))
	n := rapid.IntRange(0, 5).Draw(t, "n")
	switch rapid.SampledFrom([]int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12}).Draw(t, "kind") {
	case kindPutObject:
		text := rapid.SampledFrom([]string{"", "v", "w"})
		return &PutObject{fmt.Sprint("k", n), text.Draw(t, "old"), text.Draw(t, "text")}
	case kindLead:
		return &Lead{fmt.Sprint("n", n)}
	case kindSetClusterID:
		return &SetClusterID{fmt.Sprint("c", n)}
	case kindPutSetting:
		return &PutSetting{fmt.Sprint("k", n), rapid.SampledFrom([]string{"", "v"}).Draw(t, "value")}
	case kindAddJob:
		return &AddJob{sample(id)}
	case kindStartJob:
		return &StartJob{id}
	case kindSetState:
		return &SetState{ID: id, State: fmt.Sprint(n), Ended: flow.Time(max(0, n-3))}
	case kindRaise:
		return &Raise{ID: id, Attempt: flow.Attempt(n), Restarts: int64(n)}
	case kindAddCheckpoint:
		return &AddCheckpoint{ID: id, Checkpoint: Checkpoint{ID: flow.CheckpointID(n)}, Keep: n}
	case kindAddSavepoint:
		return &AddSavepoint{id, Checkpoint{ID: flow.CheckpointID(n), Path: fmt.Sprint(n)}}
	}
	return &RemoveJob{id}
}

// TestTheSameCommandsGiveTheSameBytes holds I1 and I3, with a snapshot and a restore anywhere between.
func TestTheSameCommandsGiveTheSameBytes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		one, two := NewStore(), NewStore()
		for i := range rapid.IntRange(0, 40).Draw(t, "steps") {
			c := anyCommand(t)
			b, err := Encode(flow.Term(rapid.IntRange(1, 3).Draw(t, "term")), c)
			if err != nil {
				t.Fatal(err)
			}
			r1, r2 := one.Apply(uint64(i), b), two.Apply(uint64(i), b)
			if fmt.Sprint(r1) != fmt.Sprint(r2) {
				t.Fatalf("%T: %v and %v", c, r1, r2)
			}
			before, _ := one.Snapshot()
			if _, remove := c.(*RemoveJob); !remove && r1 == nil {
				if again := one.Apply(uint64(i), b); again != nil && !errors.Is(again.(error), ErrEnded) {
					t.Fatalf("%T again: %v", c, again)
				}
			}
			after, _ := one.Snapshot()
			if !bytes.Equal(before, after) {
				t.Fatalf("%T has changed the state when it was repeated", c)
			}
			if rapid.Bool().Draw(t, "restore") {
				fresh := NewStore()
				if err := fresh.Restore(after); err != nil {
					t.Fatal(err)
				}
				two = fresh
			}
			if other, _ := two.Snapshot(); !bytes.Equal(after, other) {
				t.Fatalf("after %T the states differ", c)
			}
		}
	})
}

func FuzzApply(f *testing.F) {
	for _, c := range []Command{&AddJob{sample("j")}, &SetState{ID: "j", State: "x"}, &Lead{"n"}} {
		b, _ := Encode(1, c)
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		s := NewStore()
		add, _ := Encode(0, &AddJob{sample("j")})
		s.Apply(1, add)
		s.Apply(2, b)
		snap, err := s.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		again := NewStore()
		if err := again.Restore(snap); err != nil {
			t.Fatalf("%x left a state that cannot be restored: %v", b, err)
		}
		if s2, _ := again.Snapshot(); !bytes.Equal(snap, s2) {
			t.Errorf("%x: two snapshots differ", b)
		}
	})
}

func FuzzRestore(f *testing.F) {
	a := newAlone()
	b, _ := Encode(1, &AddJob{sample("j")})
	a.s.Apply(1, b)
	snap, _ := a.s.Snapshot()
	f.Add(snap)
	f.Fuzz(func(t *testing.T, b []byte) {
		s := NewStore()
		if s.Restore(b) == nil {
			s.Jobs()
			if _, err := s.Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestSelection(t *testing.T) {
	a, looks := newAlone(), 0
	selection := a.s.Select(func(j *Job) bool { looks++; return j.newest()%3 == 0 })
	expect := func(want int) {
		t.Helper()
		if got := len(selection.Jobs()); got != want {
			t.Fatalf("%d jobs match, want %d", got, want)
		}
	}
	complete := func(job flow.JobID, id flow.CheckpointID, want int) {
		t.Helper()
		a.do(t, 1, &AddCheckpoint{ID: job, Checkpoint: Checkpoint{ID: id}})
		expect(want)
	}
	expect(0)
	a.do(t, 1, &AddJob{sample("a")})
	a.do(t, 1, &AddJob{sample("b")})
	expect(2)
	both, err := a.s.Snapshot()
	complete("a", 1, 1)
	complete("b", 1, 0)
	looks = 0
	if complete("a", 2, 0); looks != 1 {
		t.Errorf("one checkpoint has taken %d looks", looks)
	}
	complete("a", 3, 1)
	complete("a", 4, 0)
	if err := errors.Join(err, a.s.Restore(both)); err != nil {
		t.Fatal(err)
	}
	expect(2)
}
