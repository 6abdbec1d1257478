package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file has what an operator may type at the wrong moment. None of it may change the job's output.
//
// A fault returns passed(reason) when it is skipped, for example because no job runs. That does not fail the run.

// removeAll asks the cluster to delete all checkpoints and savepoints, including those of the running job.
func removeAll(ctx context.Context, s *strike) error {
	return s.withJob(ctx, func(ctx context.Context, cl *client.Client, id string) error {
		kept, err := cl.Kept(ctx)
		if err != nil {
			return err
		}
		savepoints, _ := filepath.Glob(filepath.Join(s.run.options.Dir, "checkpoints", "savepoints", "*")) // the pattern is valid
		s.said("the checkpoints of %s and of %d listed jobs, and %d savepoints", id, len(kept), len(savepoints))
		for _, k := range append(kept, web.Kept{Job: id}) {
			_ = cl.DeleteKept(ctx, k.Job) // a refusal is right too: the job's output decides
		}
		for _, path := range savepoints {
			_ = cl.RemoveSavepoint(ctx, path) // likewise
		}
		return nil
	})
}

// cleanUp runs weir cleanup on the directory of the running job. Either its age or a node must tell that it runs.
func cleanUp(ctx context.Context, s *strike) error {
	id := s.run.job.current()
	if id == "" {
		return passed("no job runs now")
	}
	guard := []string{"--min-age", "1h"}
	if nodes := s.run.cluster.regular(); s.rng.IntN(2) == 0 {
		guard = []string{"--min-age", "0", "--node", s.run.cluster.net.HTTP(s.rng.IntN(len(nodes)))}
	}
	outcome, err := s.run.cleanUp(ctx, id, guard...)
	s.said("%s: %s", id, outcome)
	return err
}

// cleanUp runs weir cleanup for a job, and returns its last line. A refusal is right too: the job's output decides.
func (r *Run) cleanUp(ctx context.Context, id string, flags ...string) (string, error) {
	out, _ := r.command(ctx, append([]string{"cleanup", filepath.Join(r.options.Dir, "checkpoints", id)}, flags...)...) // see above
	if crash := crashIn(out); crash != "" {
		return "", errors.New(crash)
	}
	return lastLine(out), nil
}

func (r *Run) command(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, jobLimit)
	defer cancel()
	out, err := exec.CommandContext(ctx, r.options.Node, args...).CombinedOutput()
	return string(out), err
}

// cancelAndResume cancels the job, cleans up after it, and starts a new one from its newest checkpoint.
func cancelAndResume(ctx context.Context, s *strike) error {
	p := s.parallelism()
	// withJob treats any error of its callback as a skipped fault, so errors that must fail the run are kept here.
	var failure error
	err := s.withJob(ctx, func(ctx context.Context, cl *client.Client, id string) error {
		if c, err := cl.Checkpoints(ctx, id); err != nil || c.Completed == nil {
			return passed("the job has no checkpoint yet")
		}
		s.said("%s, resumed with parallelism %d", id, p)
		// While the job is being swapped for a new one, the round does not treat its cancellation as a failure.
		s.run.job.setSwapping(true)
		defer s.run.job.setSwapping(false)
		if s.run.cancel(id) == "CANCELLED" {
			_, failure = s.run.cleanUp(ctx, id, "--min-age", "0")
			s.resume(id, p)
		}
		return nil
	})
	return errors.Join(err, failure)
}

// cancel repeats its request until the job has ended, and returns its last state. The round notices a job that never ends.
func (r *Run) cancel(id string) (state web.JobState) {
	for try := uint64(0); r.ctx.Err() == nil && !state.Terminal(); try++ {
		_ = r.cluster.ask(try, func(cl *client.Client) error { // asked again
			_ = cl.Cancel(r.ctx, id) // the state says what became of it
			j, err := cl.Job(r.ctx, id)
			state = j.State
			return err
		})
		pause(r.ctx, poll)
	}
	return state
}

// backUpAndRestore takes a backup, lets the job run on, and then loses all data directories. The job must resume on a
// cluster that is restored from the backup.
func backUpAndRestore(ctx context.Context, s *strike) error {
	// The lock keeps the spare node, which other faults add and remove, out of the cluster during the restore.
	if !s.run.spare.TryLock() {
		return passed("the further node is there")
	}
	defer s.run.spare.Unlock()
	// withJob treats any error of its callback as a skipped fault, so errors that must fail the run are kept here.
	var failure error
	err := s.withJob(ctx, func(limited context.Context, cl *client.Client, id string) error {
		backup, err := cl.Backup(limited)
		if err != nil {
			return err
		}
		pause(ctx, s.upTo(100*time.Millisecond, maxDown))
		nodes, err := s.claimAll(ctx, true)
		if err != nil {
			return err
		}
		s.said("with %s", id)
		failure = errors.Join(s.restore(ctx, backup, nodes), s.restartNodes(ctx, nodes...))
		return nil
	})
	return errors.Join(err, failure)
}

// restore kills the nodes, empties their directories, and prepares that of the first from a backup.
func (s *strike) restore(ctx context.Context, backup []byte, nodes []*Node) error {
	file := filepath.Join(s.run.options.Dir, "weir.backup")
	errs := []error{os.WriteFile(file, backup, 0o600), os.RemoveAll(s.run.dataDir(s.run.cluster.spare()))}
	for _, n := range nodes {
		s.run.cluster.end(n, syscall.SIGKILL, 0)
	}
	pause(ctx, lease) // the workers of the killed nodes exit
	for _, n := range nodes {
		errs = append(errs, os.RemoveAll(s.run.dataDir(n)))
	}
	if out, err := s.run.command(ctx, "restore", file, "--data-dir", s.run.dataDir(nodes[0])); err != nil {
		errs = append(errs, fmt.Errorf("weir restore: %w: %s", err, out))
	}
	return errors.Join(errs...)
}
