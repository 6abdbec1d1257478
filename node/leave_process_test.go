package node

import (
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
)

// TestLeaderLeavesOnSignal: a leader that is sent a SIGTERM ends in time, and its job goes on elsewhere, also where no slot was free.
func TestLeaderLeavesOnSignal(t *testing.T) {
	t.Parallel()
	for name, slots := range map[string]string{"with slots to spare": "2", "without": "1"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := []string{
				"execution.checkpointing.dir=" + t.TempDir(), "execution.checkpointing.interval=200ms", "taskmanager.numberOfTaskSlots=" + slots,
				"weir.bootstrap-expect=3", "weir.gossip.rejoin-interval=200ms", "restart-strategy.type=fixed-delay",
				"restart-strategy.fixed-delay.attempts=50", "restart-strategy.fixed-delay.delay=10ms",
			}
			first := startNodeProcess(t, nil, set...)
			nodes := []*nodeProcess{first}
			for range 2 {
				nodes = append(nodes, startNodeProcess(t, nil, append(set, "weir.join="+first.at.Gossip)...))
			}
			c := newClient(t, nodes[0].at.HTTP, nodes[1].at.HTTP, nodes[2].at.HTTP)
			ctx := t.Context()
			wait.Until(t, "all are there", func() bool {
				tms, err := c.TaskManagers(ctx)
				return err == nil && len(tms) == 3
			})
			params := map[string]string{"output": t.TempDir(), "count": "1000000000", "rate": "1000"}
			id, err := c.Submit(ctx, web.Submission{Program: "numbers", Params: params, Parallelism: 3})
			if err != nil {
				t.Fatal(err)
			}
			runs := func(what string) {
				wait.Until(t, what, func() bool {
					j, err := c.Job(ctx, id)
					return err == nil && (j.State == "RUNNING" || slots == "1" && j.State == "WAITING_FOR_SLOTS")
				})
			}
			runs("the job runs")
			var leader *nodeProcess
			wait.Until(t, "somebody leads", func() bool {
				members, err := c.Members(ctx)
				for _, m := range members {
					i := slices.IndexFunc(nodes, func(n *nodeProcess) bool { return n.at.Name == m.Name })
					if err == nil && m.Leader && i >= 0 {
						leader = nodes[i]
					}
				}
				return leader != nil
			})
			begun := time.Now()
			if err := leader.cmd.Process.Signal(syscall.SIGTERM); err != nil {
				t.Fatal(err)
			}
			state, err := leader.cmd.Process.Wait()
			if took := time.Since(begun); err != nil || state.ExitCode() != 0 || took > leaveLimit {
				t.Errorf("the leader ended after %v: %v, %v", took.Round(time.Millisecond), state, err)
			}
			runs("the job goes on without it")
		})
	}
}
