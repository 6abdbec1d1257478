package consensus

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/testing/bubble"
)

// Only the leader and one follower have an entry. That follower forgets it, and elects the third server.
func TestAServerStopsInsteadOfDiverging(t *testing.T) {
	bubble.Test(t, testAServerStopsInsteadOfDiverging)
}

func testAServerStopsInsteadOfDiverging(t *testing.T) {
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	all := three(t)
	acquaint(all...)
	head, rest := leader(t, all...)
	head.propose(t, "kept")
	rest[0].sm.waitFor(t, "kept")
	rest[1].sm.waitFor(t, "kept")
	check(rest[0].Close(), rest[1].Close())
	older := rest[0].cfg
	older.Dir = filepath.Join(t.TempDir(), "older")
	check(os.CopyFS(older.Dir, os.DirFS(rest[0].cfg.Dir)))
	witness := start(t, rest[0].cfg)
	acquaint(head, witness)
	head.propose(t, "lost")
	head.Observe([]cluster.Member{unreachable(witness), unreachable(rest[1])})
	check(witness.Close())

	rolledBack, lagging := start(t, older), start(t, rest[1].cfg)
	for _, s := range []*server{rolledBack, lagging} {
		s.Observe([]cluster.Member{rolledBack.member(), lagging.member(), unreachable(head)})
	}
	next, _ := leader(t, rolledBack, lagging)
	next.propose(t, "later")
	acquaint(head, rolledBack, lagging)
	select {
	case <-head.Done():
	case <-patient(t).Done():
		t.Fatal("the former leader goes on with an entry that nobody else has")
	}
	if !errors.Is(head.Err(), ErrOverwritten) {
		t.Fatal(head.Err())
	}

	check(head.Close())
	again := start(t, head.cfg)
	acquaint(again, rolledBack, lagging)
	again.sm.waitFor(t, "kept", "later")
}

// unreachable shows a server at an address where nothing can listen.
func unreachable(s *server) cluster.Member {
	return cluster.Member{Name: "jobmanager-" + s.cfg.NodeID, Meta: cluster.Meta{
		NodeID: s.cfg.NodeID, ClusterID: s.cfg.ClusterID(), Roles: cluster.JobManager, Raft: "127.0.0.1:0", Bootstrapped: true,
	}}
}
