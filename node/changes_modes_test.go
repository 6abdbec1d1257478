package node

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func TestLastStateUpgradeSurvivesKills(t *testing.T) {
	testUpgradeKills(t, 4, 2, metadata.PhaseDone, "2", "--last-state")
}

// A row makes the job fail, so it takes no savepoint. The corrected query continues with that row.
func TestLastStateRepairsAFailedJob(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r, out := newChangeRig(t, 1), t.TempDir()
		script := func(condition string) string {
			return strings.Replace(copyScript(out, 1), "copied TABLE feed", "copied SELECT * FROM feed WHERE "+condition, 1)
		}
		r.cli(0, "", "sql", "-e", script("MOD(1, 3 - n) < 9"))
		r.advances(copiedOnce)
		old, _ := r.settled()
		r.addRow()
		r.last().await("the job has failed", func() bool { return r.last().state(string(old.ID)) == "FAILED" })
		r.cli(3, "add --last-state", "sql", "-e", script("n > 0"), "--upgrade", "copy")
		summed := strings.Replace(script("n > 0"), "COUNT(*)", "SUM(1)", 1)
		r.cli(1, "stays FAILED: state would be", "sql", "-e", summed, "--upgrade", "copy", "--last-state")
		renamed := strings.ReplaceAll(script("n > 0"), " copied ", " other ")
		r.cli(1, "would lose the rows", "sql", "-e", renamed, "--upgrade", "copy", "--last-state", "--allow-non-restored-state")
		renamed = strings.ReplaceAll(script("n > 0"), " nowhere ", " other ") // that sink does not commit
		r.cli(0, "has ended; resuming from", "sql", "-e", renamed, "--upgrade", "copy", "--last-state", "--allow-non-restored-state")
		r.cli(1, "two versions would repeat", "sql", "-e", script("n > 0"), "--upgrade", string(old.ID), "--last-state")
		r.advances(copiedOnce)
		if j, _ := r.settled(); leader.OptionsOf(j).Origin != old.ID {
			t.Errorf("the job does not continue %s: %s", old.ID, j.Options)
		}
		r.cli(0, "", "cancel", "copy")
		r.cli(1, "has continued job", "sql", "-e", script("n > 0"), "--upgrade", string(old.ID), "--last-state")
	})
}

func TestResumingADrainedJobWarns(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		r.startCopy()
		const warning = "a window may be emitted a second time"
		for _, stop := range [][]string{{"stop", "copy"}, {"stop", "copy", "--drain"}} {
			j, _ := r.settled()
			r.cli(0, "", stop...)
			code, _, said := node(t, nil, "resume", string(j.ID), "--from-savepoint", string(j.ID), "--data-dir", r.last().dir)
			if code != 0 || strings.Contains(said, warning) != (len(stop) == 3) {
				t.Errorf("after %q: status %d, %s", stop, code, said)
			}
		}
	})
}

// The only state of a job without checkpoints is in the directory of the job that it continues.
func TestOlderThanKeepsWhatARecentJobResumedFrom(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		r.startCopy()
		r.advances(copiedOnce)
		old, _ := r.settled()
		r.cli(0, "", "cancel", "copy")
		passes := func() {
			began := time.Now()
			wait.Until(t, "the checkpoints are old", func() bool { return time.Since(began) > 10*time.Second })
		}
		passes()
		r.cli(0, "", "resume", string(old.ID), "--from-savepoint", string(old.ID), "-D", "execution.checkpointing.interval=1h")
		r.cli(0, "", "cancel", "copy")
		r.cli(0, "checkpoints of 0 jobs", "checkpoints", "remove", "--older-than", "9s")
		passes()
		r.cli(0, "checkpoints of 1 jobs", "checkpoints", "remove", "--older-than", "9s")
	})
}

func TestUpgradeFollowsAMovedInput(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r, dir := newChangeRig(t, 1), t.TempDir()
		script := func(path string) string {
			return `SET 'pipeline.name' = 'moved'; CREATE TABLE nowhere (n INT) WITH ('connector' = 'blackhole'); CREATE TABLE input (n INT) WITH
				('connector' = 'filesystem', 'format' = 'csv', 'source.monitor-interval' = '1 s', 'path' = '` + path + `');
				INSERT INTO nowhere TABLE input`
		}
		r.cli(0, "", "sql", "-e", script(dir))
		r.settled()
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		r.cli(0, "it has another 'path'", "sql", "-e", script(t.TempDir()), "--upgrade", "moved")
	})
}

// The leader keeps the last checkpoint of such a job for its rollback and for its next version, and no longer.
func TestLastStateOfAJobThatDeletesItsCheckpoints(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1, deletesOnCancel, "state.backend.type=runs", "execution.checkpointing.incremental=true")
		out := r.startCopy()
		r.advances(copiedOnce)
		r.cli(1, "the old one is running again", "sql", "-e", copyScript(out, 0), "--upgrade", "copy", "--last-state")
		r.advances(copiedOnce)
		old, _ := r.settled()
		r.cli(0, "", "sql", "-e", copyScript(out, 2), "--upgrade", "copy", "--last-state")
		r.advances(copiedOnce)
		wait.Until(t, "the old version's checkpoint is deleted", func() bool {
			return !strings.Contains(r.cli(0, "", "checkpoints", "--json"), string(old.ID))
		})
	})
}

// The Kubernetes operator sends such requests for initialSavepointPath.
func TestUpgradeFromAnInitialSavepoint(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		r.startCopy()
		r.advances(copiedOnce)
		c := newClient(t, r.last().url())
		first, _ := r.settled()
		savepoint, err := c.Savepoint(t.Context(), string(first.ID), "")
		if err != nil {
			t.Fatal(err)
		}
		upgrade := func(mode, initial string) (metadata.Job, error) {
			old, _ := r.settled()
			was, err := c.Job(t.Context(), string(old.ID))
			if err != nil {
				t.Fatal(err)
			}
			rare := map[string]string{"execution.checkpointing.interval": "1h"}
			next := web.Submission{Program: was.Config.Program, Params: was.Config.Params, Settings: rare}
			_, err = c.BeginChange(t.Context(), web.ChangeRequest{
				Job: was.ID, Next: &next, Mode: mode, Initial: &initial, NoRollback: true, NoCheckpoint: mode == web.UpgradeLastState,
			})
			j, _ := r.settled()
			return j, err
		}
		if j, err := upgrade(web.UpgradeStateless, savepoint+"-typo"); err == nil || j.ID != first.ID {
			t.Fatalf("job %s runs after a wrong path: %v", j.ID, err)
		}
		var removal error
		r.at(2, func(propose func() (any, error)) (any, error) {
			removal = c.RemoveSavepoint(t.Context(), savepoint)
			return propose()
		})
		for _, step := range []struct{ mode, initial, want string }{
			{web.UpgradeLastState, savepoint, string(first.ID) + "/chk-"}, // it has checkpoints of its own
			{web.UpgradeLastState, savepoint, savepoint},
			{web.UpgradeLastState, "", ""},
			{web.UpgradeStateless, savepoint, savepoint},
		} {
			j, err := upgrade(step.mode, step.initial)
			if err != nil || !strings.HasPrefix(j.Restore, step.want) || step.want == "" && j.Restore != "" {
				t.Fatalf("%+v: the job has started from %q: %v", step, j.Restore, err)
			}
		}
		if !strings.Contains(fmt.Sprint(removal), "starts from there") {
			t.Errorf("removing the savepoint during a change: %v", removal)
		}
	})
}

// The Kubernetes operator sends such requests.
func TestStatelessUpgradeWithoutRollback(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=3")
		r.startCopy()
		r.advances(copiedOnce)
		r.cli(0, "", "rescale", "copy", "--operator", "GroupAggregate=3")
		r.cli(0, "", "config", "set", "--job", "copy", "execution.checkpointing.interval=1h")
		old, _ := r.settled()
		c := newClient(t, r.last().url())
		was, err := c.Job(t.Context(), string(old.ID))
		if err != nil {
			t.Fatal(err)
		}
		next := web.Submission{Program: was.Config.Program, Params: was.Config.Params, Parallelism: 1}
		request := web.ChangeRequest{Key: client.NewKey(), Job: was.ID, Next: &next, Mode: "fresh", NoRollback: true, Resets: true}
		if _, err := c.BeginChange(t.Context(), request); !strings.Contains(fmt.Sprint(err), "it must be savepoint") {
			t.Fatal(err)
		}
		request.Mode = web.UpgradeStateless
		if _, err := c.BeginChange(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		j, change := r.settled()
		o := leader.OptionsOf(j)
		if change.Step != 3 || j.Restore != "" || o.Version != 2 || !o.Scaling.IsZero() || o.Checkpointing.Interval == 3_600_000 {
			t.Errorf("after %d steps, the job has started from %q with %s", change.Step, j.Restore, j.Options)
		}
	})
}
