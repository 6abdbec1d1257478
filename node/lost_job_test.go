package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/web"
)

// A jobmanager comes back with the data directory that it had before a job was submitted, while a taskmanager runs that job.
func TestAJobThatTheMetadataHasLostIsListedAsFailed(t *testing.T) {
	t.Parallel()
	key := strings.Repeat("a", 32)
	for _, how := range []string{"from its checkpoints", "with the same key"} {
		bubble.Run(t, how, func(t *testing.T) {
			jobs, out, older := []Job{talliedJob()}, t.TempDir(), filepath.Join(t.TempDir(), "older")
			common := []string{sharedStore(t), "execution.checkpointing.interval=100ms", "heartbeat.timeout=1min"}
			manager := append([]string{"weir.node.roles=jobmanager"}, common...)
			n := startNode(t, jobs, manager...).leads(0)
			if err := os.CopyFS(older, os.DirFS(n.dir)); err != nil {
				t.Fatal(err)
			}
			worker := startNode(t, jobs, append([]string{"weir.node.roles=taskmanager", "weir.join=" + n.gossip()}, common...)...)
			submit := func(s web.Submission) string {
				c := newClient(t, n.url())
				s.Program, s.Params = "tallied", map[string]string{"output": out}
				id, err := c.Submit(n.ctx, s)
				if err != nil {
					t.Fatal(err)
				}
				return id
			}
			id := submit(web.Submission{Key: key})
			n.await("it has checkpoints", func() bool { return n.p.Engine.Env.Jobs.Status(flow.JobID(id)).Completed >= 3 })

			n = n.movedTo(older).restart(append(manager, "weir.join="+worker.gossip())...)
			n.await("it is listed as failed", func() bool {
				j, err := n.Job(n.ctx, id)
				return err == nil && j.State == "FAILED" && j.Lost && strings.Contains(j.Reason, "--from-savepoint "+id)
			})
			n.command(0, "FAILED", "list")
			n.command(0, "has no record of it", "info", id)
			if kept, err := checkpoint.Latest(n.p.Storage.Store, id); err != nil || len(kept) == 0 {
				t.Fatalf("its checkpoints: %v, %v", kept, err)
			}

			if how == "with the same key" {
				id = submit(web.Submission{Key: key})
			} else {
				id = submit(web.Submission{FromSavepoint: id})
			}
			n.moves(id)
			n.checkTallies(id, out)
		})
	}
}
