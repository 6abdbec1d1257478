package node

import (
	"encoding/json"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

const stagedStages, stagedWidth, stagedNumbers = 3, 6, 60_000

// stagedJob passes numbers through several stages. Each subtask leaves a file that names its stage and process, and waits at
// its end until the file go-STAGE exists.
var stagedJob = Job{
	Name: "staged", Params: []registry.Param{{Name: "dir"}},
	Build: func(p map[string]string) (*stream.Job, error) {
		job := stream.NewJob("staged")
		job.UseBlockingShuffles()
		numbers := stream.From(job, generator.New(stagedNumbers, nodetest.Fill), stream.NoWatermarks[nodetest.Number]())
		for stage := range stagedStages {
			if stage > 0 {
				numbers = numbers.Rebalance()
			}
			numbers = stream.MapPartition(numbers, func(all iter.Seq[*nodetest.Number], out *stream.Collector[nodetest.Number]) {
				f, err := os.CreateTemp(p["dir"], fmt.Sprintf("run-%d-%d-", stage, os.Getpid()))
				if err != nil || f.Close() != nil {
					out.Fail(fmt.Errorf("the subtask cannot announce itself: %w", err))
				}
				for v := range all {
					out.EmitRef(v)
				}
				released := func() error {
					_, err := os.Stat(filepath.Join(p["dir"], fmt.Sprint("go-", stage)))
					return err
				}
				if err := wait.Within(wait.Patience, released); err != nil {
					out.Fail(err)
				}
			})
		}
		numbers.To(files.JSONSink[nodetest.Number](filepath.Join(p["dir"], "out")))
		return job, nil
	},
}

// A job of width 6 runs on three nodes with one slot each. A node is killed in each stage, the leader in the second. Finished
// stages are not repeated, and each number is written once.
func TestStagedJobSurvivesKills(t *testing.T) {
	if testing.Short() {
		t.Skip("starts three processes")
	}
	t.Parallel()
	dir, store := t.TempDir(), t.TempDir()
	common := []string{"execution.checkpointing.dir=" + store, "taskmanager.numberOfTaskSlots=1", "weir.bootstrap-expect=3"}
	nodes := []*nodeProcess{startNodeProcess(t, []string{withStagedJob + "=1"}, common...)}
	for range 2 {
		nodes = append(nodes, startNodeProcess(t, []string{withStagedJob + "=1"}, append(common, "weir.join="+nodes[0].at.Gossip)...))
	}
	ask := func(into any, args ...string) bool {
		code, out, _ := node(t, nil, append(args, "--json", "--data-dir", nodes[0].dir)...)
		return code == 0 && json.Unmarshal([]byte(out), into) == nil
	}
	leader := func() (at int) {
		wait.Until(t, "there is a leader", func() bool {
			var list web.MemberList
			ask(&list, "members")
			at = slices.IndexFunc(nodes, func(n *nodeProcess) bool {
				return slices.ContainsFunc(list.Members, func(m web.Member) bool { return m.Leader && m.Name == n.at.Name })
			})
			return at >= 0
		})
		return at
	}
	runs := func(stage int, pid string) int {
		names, _ := filepath.Glob(filepath.Join(dir, fmt.Sprintf("run-%d-%s-*", stage, pid)))
		return len(names)
	}
	leader()
	var job web.Submitted
	wait.Until(t, "the job is submitted", func() bool {
		return ask(&job, "run", "staged", "-d", "--parallelism", strconv.Itoa(stagedWidth), "--param", "dir="+dir)
	})
	var finished []int // the runs of each stage when the next one began
	for stage := range stagedStages {
		wait.Until(t, fmt.Sprint("stage ", stage, " runs on all nodes"), func() bool {
			return !slices.ContainsFunc(nodes, func(n *nodeProcess) bool { return runs(stage, strconv.Itoa(n.cmd.Process.Pid)) == 0 })
		})
		if stage > 0 {
			finished = append(finished, runs(stage-1, "*"))
		}
		victim := nodes[(leader()+1-stage%2)%len(nodes)]
		victim.kill()
		victim.again(t)
		nodetest.Put(t, filepath.Join(dir, fmt.Sprint("go-", stage)), "")
	}
	var j web.Job
	wait.Until(t, "the job ends", func() bool { return ask(&j, "info", job.ID) && j.State.Terminal() })
	if j.State != "FINISHED" {
		t.Fatalf("%s: %s", j.State, j.Reason)
	}
	for stage, before := range finished {
		if now := runs(stage, "*"); now != before || now <= stagedWidth {
			t.Errorf("stage %d had run %d subtasks at its end, and %d at the end of the job", stage, before, now)
		}
	}
	var lines []string
	names, _ := filepath.Glob(filepath.Join(dir, "out", "part-*"))
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, strings.Fields(string(data))...)
	}
	if slices.Sort(lines); len(lines) != stagedNumbers || len(slices.Compact(lines)) != stagedNumbers {
		t.Errorf("%d lines, want each of %d numbers once", len(lines), stagedNumbers)
	}
	if left, _ := filepath.Glob(filepath.Join(store, "*", "shuffle")); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

// withStagedJob gives a node process stagedJob.
const withStagedJob = "WEIR_TEST_STAGED_JOB"
