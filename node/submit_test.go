package node

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// unsure is a Proposer whose first answer is lost. before, if it is set, is all that becomes of the first command.
type unsure struct {
	raft   *consensus.Node
	before func(ctx context.Context, command []byte) error
	asked  int
}

// Propose implements metadata.Proposer.
func (u *unsure) Propose(ctx context.Context, command []byte) (any, error) {
	u.asked++
	if u.asked > 1 {
		return u.raft.Propose(ctx, command)
	}
	if err := u.before(ctx, command); err != nil {
		return nil, err
	}
	return nil, consensus.ErrUncertain
}

// TestSubmitUncertain: a submission whose answer is lost, carried out or not, by this leader or before the next one, is repeated
// by the client, and starts one job.
func TestSubmitUncertain(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		nodes  int
		before func(ctx context.Context, n *testNode, command []byte) error
		asked  int // of the first leader
	}{
		{"lost", 1, func(context.Context, *testNode, []byte) error { return nil }, 2},
		{"carried out", 1, func(ctx context.Context, n *testNode, command []byte) error {
			_, err := n.raft().Propose(ctx, command)
			return err
		}, 1},
		{"lost with the leader", 2, func(ctx context.Context, n *testNode, _ []byte) error { return n.raft().Resign(ctx) }, 1},
		{"carried out before the leader changed", 2, func(ctx context.Context, n *testNode, command []byte) error {
			_, err := n.raft().Propose(ctx, command)
			return errors.Join(err, n.raft().Resign(ctx))
		}, 1},
	} {
		bubble.Run(t, c.name, func(t *testing.T) {
			jobs := []Job{crossedJob()}
			shared := sharedStore(t)
			n := startNode(t, jobs, shared).leads(1)
			last := n
			if c.nodes > 1 {
				last = startNode(t, jobs, shared, "weir.join="+n.gossip()).leadsWith(n, 2)
				n.says("a jobmanager stands by, without a vote")
			}
			u := &unsure{raft: n.raft(), before: func(ctx context.Context, command []byte) error { return c.before(ctx, n, command) }}
			n.p.Metadata.Adds = u

			params := map[string]string{"output": t.TempDir(), "count": "300"}
			id := n.submit("crossed", 1, params)
			last.await("the job ends", func() bool {
				j, ok := last.p.Metadata.Records.Job(flow.JobID(id))
				return ok && j.Ended != 0
			})
			if all := last.p.Metadata.Records.Jobs(); len(all) != 1 || all[0].State != "FINISHED" || u.asked != c.asked {
				t.Errorf("%d jobs, the first leader was asked %d times to add one; %+v", len(all), u.asked, all)
			}
			if _, err := crossedJob().Verify(params); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestSubmitKey: a key names one submission, whether its job runs or has ended.
func TestSubmitKey(t *testing.T) { bubble.Test(t, testSubmitKey) }

func testSubmitKey(t *testing.T) {
	n := startNode(t, []Job{crossedJob()}, sharedStore(t)).leads(1)
	s := web.Submission{Key: client.NewKey(), Program: "crossed", Params: map[string]string{"output": t.TempDir(), "count": "300"}, Parallelism: 1}
	id, err := n.Submit(n.ctx, s)
	if err != nil {
		t.Fatal(err)
	}
	again := func() {
		t.Helper()
		if got, err := n.Submit(n.ctx, s); err != nil || got != id {
			t.Errorf("again: %q, %v; it was %q", got, err, id)
		}
	}
	again()
	n.await("it ends", func() bool { return n.state(id).Terminal() })
	again()
	other := s
	other.Parallelism = 2
	if _, err := n.Submit(n.ctx, other); err == nil || !strings.Contains(err.Error(),
		"was already submitted with this key and different arguments") {
		t.Errorf("another submission with the key: %v", err)
	}
	s.Key = ""
	if got, err := n.Submit(n.ctx, s); err != nil || got == id {
		t.Errorf("without a key: %q, %v", got, err)
	}
	if all := n.p.Metadata.Records.Jobs(); len(all) != 2 {
		t.Errorf("%d jobs", len(all))
	}
}

// TestCancelOutlivesLeader: a job that was cancelled does not go on with the next leader, though the one that was told so never
// ended it.
func TestCancelOutlivesLeader(t *testing.T) { bubble.Test(t, testCancelOutlivesLeader) }

func testCancelOutlivesLeader(t *testing.T) {
	jobs := []Job{crossedJob()}
	shared := sharedStore(t)
	n := startNode(t, jobs, shared).leads(1)
	next := startNode(t, jobs, shared, "weir.join="+n.gossip()).leadsWith(n, 2)
	n.says("a jobmanager stands by, without a vote")
	id := flow.JobID(n.submit("crossed", 1, map[string]string{"output": t.TempDir(), "count": endless}))
	n.await("it is recorded that it runs", func() bool {
		j, _ := n.p.Metadata.Records.Job(id)
		return j.State == scheduler.Running.String()
	})
	// What the leader recorded last before it fell.
	if err := n.p.Metadata.Do(n.p.Metadata.Term(), &metadata.SetState{ID: id, State: scheduler.Cancelling.String()}); err != nil {
		t.Fatal(err)
	}
	if err := n.raft().Resign(n.ctx); err != nil {
		t.Fatal(err)
	}
	next.await("the job ends", func() bool {
		j, ok := next.p.Metadata.Records.Job(id)
		return ok && j.Ended != 0
	})
	if j, _ := next.p.Metadata.Records.Job(id); j.State != "CANCELLED" {
		t.Errorf("%s: %s", j.State, j.Reason)
	}
}
