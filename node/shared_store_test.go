package node

import (
	"errors"
	"path"
	"strings"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/web"
)

// sweepTwice sweeps before and after leader.OrphanTime.
func (n *testNode) sweepTwice() {
	seen, now := leader.NewSightings(), n.p.Clock.Now()
	n.p.Sweeper.Sweep(seen, now)
	n.p.Sweeper.Sweep(seen, now+flow.Duration(leader.OrphanTime))
}

func TestClustersLeaveEachOthersMarksAlone(t *testing.T) {
	bubble.Test(t, testClustersLeaveEachOthersMarksAlone)
}

func testClustersLeaveEachOthersMarksAlone(t *testing.T) {
	shared := sharedStore(t)
	a, b := startNode(t, nil, shared).leads(1), startNode(t, nil, shared).leads(1)
	died, restarted := cluster.Member{Name: "taskmanager-dead-1"}, cluster.MemberName(cluster.TaskManager, a.p.Dir.NodeID(), "old")
	for _, name := range []string{died.Name, restarted} {
		if err := a.p.Storage.Store.CreateIfAbsent(path.Join(leader.MembersDir, name), []byte(name)); err != nil {
			t.Fatal(err)
		}
	}
	a.p.Peers.Losses.Note(cluster.Event{Kind: cluster.Dead, Member: died}, a.p.Clock.Now())
	a.p.Admission.RemoveOwnOldMarks()
	a.sweepTwice()
	for name, kept := range map[string]bool{a.p.Name: true, b.p.Name: true, died.Name: false, restarted: false} {
		if err := a.p.Admission.Admit(name); (err == nil) != kept {
			t.Errorf("the mark of %s: %v", name, err)
		}
	}
}

func TestProgramsAreDeletedOnlyWithTheirLastClaim(t *testing.T) {
	bubble.Test(t, testProgramsAreDeletedOnlyWithTheirLastClaim)
}

func testProgramsAreDeletedOnlyWithTheirLastClaim(t *testing.T) {
	shared := sharedStore(t)
	a, b := startNode(t, nil, shared).leads(1), startNode(t, nil, shared).leads(1)
	library := a.p.Host.Library
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// upload stores a program through a node, or without one as the earlier releases did.
	upload := func(n *testNode, letter string) string {
		digest := strings.Repeat(letter, 64)
		if n == nil {
			check(library.Put(digest, 0, []byte("x")))
		} else {
			check(n.PutPiece(n.ctx, digest, 0, []byte("x")))
		}
		check(library.Add(programs.Executable{Digest: digest, Size: 1}))
		return digest
	}
	ran := func(n *testNode, id flow.JobID, digest string) {
		j, term := metadata.Job{ID: id, Program: digest}, n.p.Metadata.Term()
		check(n.p.Sweeper.ClaimPrograms(j))
		check(metadata.Do(n.ctx, n.raft(), term, &metadata.AddJob{Job: j}))
		check(metadata.Do(n.ctx, n.raft(), term, &metadata.SetState{ID: id, State: "FINISHED", Ended: 1}))
		n.p.Sweeper.FreeProgram(digest)
	}
	abandoned, theirs, released, both, unrecorded := upload(a, "a"), upload(b, "b"), upload(nil, "c"), upload(a, "d"), upload(a, "e")
	check(b.p.Sweeper.ClaimPrograms(metadata.Job{ID: "on-b", Program: both}))
	check(a.p.Sweeper.ClaimPrograms(metadata.Job{ID: "after-the-backup", Program: unrecorded}))
	ran(a, "first", both)
	ran(a, "second", released)
	a.sweepTwice()
	for digest, kept := range map[string]bool{abandoned: false, theirs: true, released: true, both: true, unrecorded: true} {
		if _, err := library.Get(digest); (err == nil) != kept {
			t.Errorf("program %.1s: %v", digest, err)
		}
	}
	if err := a.DeleteExecutable(a.ctx, both); !errors.As(err, new(*web.Conflict)) {
		t.Errorf("deleting the program of another cluster's job: %v", err)
	}
	ran(b, "on-b", both)
	if _, err := library.Get(both); !errors.Is(err, programs.ErrNotFound) {
		t.Errorf("after its last job: %v", err)
	}
}
