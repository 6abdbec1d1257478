package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

const totalsTable = `CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1',
	'fields.n.end' = '100'); CREATE MATERIALIZED TABLE totals REFRESH_MODE = FULL AS SELECT SUM(n) AS total FROM numbers`

// keptJobs lists the jobs that have checkpoints.
func (n *testNode) keptJobs() (jobs []string) {
	n.t.Helper()
	all, err := n.Kept(n.ctx)
	if err != nil {
		n.t.Fatal(err)
	}
	for _, k := range all {
		jobs = append(jobs, k.Job)
	}
	return jobs
}

func TestTablesAndBackupsOwnTheirCheckpoints(t *testing.T) {
	bubble.Test(t, testTablesAndBackupsOwnTheirCheckpoints)
}

func testTablesAndBackupsOwnTheirCheckpoints(t *testing.T) {
	n := startNode(t, nil, "taskmanager.numberOfTaskSlots=2").leads(2)
	n.command(0, "", "sql", "-e", totalsTable)
	first, backup := n.keptJobs()[0], filepath.Join(t.TempDir(), "backup")
	created := time.Now()
	n.await("the checkpoint is older than 1 ms", func() bool { return time.Since(created) > 2*time.Millisecond })
	n.command(0, "kept "+first+": the materialized table default_catalog.default_database.totals needs", "checkpoints", "remove",
		"--older-than", "1ms")
	n.command(1, "kept "+first, "checkpoints", "remove", first)
	n.command(0, "5050", "sql", "-e", "SELECT * FROM totals")

	n.command(0, "", "backup", backup)
	n.command(0, "the backup of", "sql", "-e", "ALTER MATERIALIZED TABLE totals REFRESH")
	n.command(1, "cannot write the backup", "backup", filepath.Join(backup, "below a file"))
	n.command(1, "kept "+first, "checkpoints", "remove", first)
	n.command(0, "take a new backup", "checkpoints")
	n.command(0, first+"/chk-1: ok", "checkpoints", "verify", first)
	n.command(0, "", "backup", backup)
	n.await("only the table's newest rows are left", func() bool { jobs := n.keptJobs(); return len(jobs) == 1 && jobs[0] != first })

	dir := filepath.Join(n.p.Set.CheckpointDir, n.keptJobs()[0])
	n.command(0, ": ok", "checkpoints", "verify", "totals")
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	n.command(1, "manifest.json: damaged: the file is missing", "checkpoints", "verify", "totals")
	n.command(1, "ALTER MATERIALIZED TABLE totals REFRESH", "sql", "-e", "SELECT * FROM totals")
	n.command(0, "5050", "sql", "-e", "ALTER MATERIALIZED TABLE totals REFRESH; SELECT * FROM totals")
}

func TestVerifyReadsWhatIsUsed(t *testing.T) { bubble.Test(t, testVerifyReadsWhatIsUsed) }

func testVerifyReadsWhatIsUsed(t *testing.T) {
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "taskmanager.numberOfTaskSlots=2", "execution.checkpointing.num-retained=3").leads(2)
	remove := func(place string) {
		if err := os.RemoveAll(filepath.Join(n.p.Set.CheckpointDir, place)); err != nil {
			t.Fatal(err)
		}
	}
	// The newest checkpoint of a job that has ended.
	id := n.submit("numbers", 1, map[string]string{"output": t.TempDir(), "count": endless})
	n.await("it has a checkpoint", func() bool { _, err := n.Checkpoint(n.ctx, id); return err == nil })
	n.command(0, "", "stop", id)
	n.command(0, ": ok", "checkpoints", "verify", id)
	record, _ := n.p.Metadata.Find(id)
	remove(record.Checkpoints[len(record.Checkpoints)-1].Path)
	n.command(1, "manifest.json: damaged: the file is missing", "checkpoints", "verify", id)
	n.command(0, "", "checkpoints", "remove", id)

	// The previous rows of a table whose new query has failed.
	dir := t.TempDir()
	addInput(t, dir, "1", "1\n")
	n.command(0, "", "sql", "-e", `CREATE TABLE feed (n INT) WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = 'csv',
		'source.monitor-interval' = '200 ms'); CREATE MATERIALIZED TABLE bag`+eachSecond+"TABLE feed; TABLE bag")
	previous := n.keptJobs()[0]
	n.command(0, "keeps its previous rows", "sql", "-e", "ALTER MATERIALIZED TABLE bag AS SELECT n / (n - 1) AS n FROM feed")
	n.command(0, previous+"/chk-", "checkpoints", "verify", "bag")
	remove(previous)
	n.command(1, "manifest.json: damaged: the file is missing", "checkpoints", "verify", "bag")
}

// A job that waits for a slot keeps the checkpoint that it starts from, although the job that wrote it runs on.
func TestAJobOwnsWhatItResumesFrom(t *testing.T) { bubble.Test(t, testAJobOwnsWhatItResumesFrom) }

func testAJobOwnsWhatItResumesFrom(t *testing.T) {
	n := startNode(t, []Job{nodetest.Numbers(nil)}, "execution.checkpointing.interval=20ms", "execution.checkpointing.num-retained=1").leads(1)
	params := map[string]string{"output": t.TempDir(), "count": endless}
	runs := n.submit("numbers", 1, params)
	completed := func() int64 {
		c, err := n.Checkpoints(n.ctx, runs)
		if err != nil {
			t.Fatal(err)
		}
		return c.Counts.Completed
	}
	n.await("it has a checkpoint", func() bool { return completed() > 0 })
	params["output"] = t.TempDir()
	waits, err := n.Submit(n.ctx, web.Submission{Program: "numbers", Params: params, FromSavepoint: runs})
	if err != nil {
		t.Fatal(err)
	}
	before := completed()
	n.await("more checkpoints complete", func() bool { return completed() > before+3 })
	j, err := n.Job(n.ctx, waits)
	if err != nil || j.Fallback != nil {
		t.Fatal(j.Fallback, err)
	}
	n.command(0, ": ok", "checkpoints", "verify", j.Config.FromSavepoint)
	n.command(0, ": ok", "checkpoints", "verify", runs)

	n.command(0, "", "cancel", runs)
	record, _ := n.p.Metadata.Find(runs) // it has just been cancelled
	n.await("its end is marked", func() bool {
		state, err := checkpoint.EndedAs(n.p.Storage.Store, runs, record.Submitted)
		return err == nil && state == "CANCELLED"
	})
	n.await("its successor has a checkpoint, and needs it no more", func() bool { return n.DeleteKept(n.ctx, runs) == nil })
}

func TestVerifyWithoutACluster(t *testing.T) {
	t.Parallel()
	keys := "weir.encryption.key.file=" + filepath.Join(t.TempDir(), "key")
	if code, _, errOut := node(t, nil, "secret", "new", strings.SplitN(keys, "=", 2)[1]); code != 0 {
		t.Fatal(errOut)
	}
	for _, backend := range []string{"pebble", "runs"} {
		t.Run(backend, func(t *testing.T) {
			t.Parallel()
			testVerifyWithoutACluster(t, keys, backend)
		})
	}
}

func testVerifyWithoutACluster(t *testing.T, keys, backend string) {
	n := startNode(t, []Job{talliedJob()}, keys, "state.backend.type="+backend, "execution.checkpointing.incremental=true",
		"execution.checkpointing.interval=20ms").leads(1)
	id := n.submit("tallied", 1, map[string]string{"output": t.TempDir()})
	n.await("it has checkpoints", func() bool { c, err := n.Checkpoints(n.ctx, id); return err == nil && c.Counts.Completed > 2 })
	n.command(0, "", "cancel", id)
	n.await("it has ended", func() bool { return n.state(id).Terminal() })
	newest, err := checkpoint.FindRestore(n.p.Storage.Store, id, checkpoint.Expect{Job: "tallied"})
	if err != nil {
		t.Fatal(err)
	}
	n.p.Close()
	verify := func(status int, says string, more ...string) {
		t.Helper()
		code, out, errOut := node(t, nil, append([]string{"checkpoints", "verify", filepath.Join(n.p.Set.CheckpointDir, id)}, more...)...)
		if code != status || !strings.Contains(out+errOut, says) {
			t.Fatalf("status %d, want %d and %q:\n%s%s", code, status, says, out, errOut)
		}
	}
	verify(0, ": ok", "-D", keys)
	verify(1, "the encryption key is not available")
	last := newest.Manifest.Vertices[len(newest.Manifest.Vertices)-1]
	file := filepath.Join(n.p.Set.CheckpointDir, checkpoint.Locate(newest.At, last.Subtasks[0].File))
	if err := os.Truncate(file, 100); err != nil || !strings.Contains(file, "/shared/") {
		t.Fatal(file, err)
	}
	verify(1, file, "-D", keys)
}
