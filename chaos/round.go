package chaos

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/weirstream/weir/examples/ledger"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const (
	// startParallelism of each round; rescales change it.
	startParallelism = 4
	// submitLimit is how long it is tried to start a job while all else fails.
	submitLimit = 90*time.Second + maxPause
	// lostLimit is how long nobody may know the job.
	lostLimit = 60*time.Second + maxPause
	watchPoll = 300 * time.Millisecond
)

// job is the job of the round: rescales keep its id, a restore from a savepoint gives it another one.
type job struct {
	mu       sync.Mutex // guards the rest
	id       string     // "" while none runs
	swapping bool       // it is being stopped or cancelled, to be resumed as a new job
	refusal  string     // why its successor was not started, if that is due to a damaged file
}

func (j *job) refuse(why string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.refusal = why
}

func (j *job) refused() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.refusal
}

func (j *job) current() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.id
}

func (j *job) set(id string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.id, j.refusal = id, ""
}

func (j *job) setSwapping(on bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.swapping = on
}

func (j *job) state() (id string, swapping bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.id, j.swapping
}

// ledgerOf is the job of a round.
func (r *Run) ledgerOf(round int) ledger.Config {
	o := r.options
	c := ledger.Config{
		Seed: (o.Seed + uint64(round)) & math.MaxInt64, Count: max(1, int64(o.Round.Seconds()*float64(o.Rate))), Rate: o.Rate, Keys: o.Keys,
		Output: filepath.Join(o.Dir, "output", fmt.Sprintf("round-%d", round)),
		Latest: filepath.Join(o.Dir, "output", fmt.Sprintf("round-%d-latest", round)),
	}
	if o.onDisk(round) {
		c.Keys, c.Ballast = max(c.Keys, diskKeys), min(diskBytes/c.Count+1, 4<<10)
	}
	if o.unaligned(round) {
		c.Stall = stallMillis
	}
	if o.Jar != "" {
		c.Latest = ""
	}
	return c
}

// stallMillis is how long a slow sink takes for an entry: far too long for the default rate.
const stallMillis = 20

// unaligned says whether the job of a round has a slow sink and unaligned checkpoints: two of three do.
func (o *Options) unaligned(round int) bool { return o.Unaligned && round%3 != 0 }

// A job with state on disk has so many keys that a checkpoint finds few of them changed, and in the end so many bytes of state: 8 times a node's budget.
const diskKeys, diskBytes = 20_000, 32 << 20

// onDisk says whether the job of a round has its state on disk: two of four do, one of which is a program.
func (o *Options) onDisk(round int) bool { return o.Disk && round%4 >= 2 }

// diskBackend is the backend of a round with state on disk: pebble in the first four rounds, runs in the next four, and so on.
func diskBackend(round int) string { return []string{"pebble", "runs"}[round/4%2] }

// jobSettings are those of the job of the round.
func (r *Run) jobSettings() map[string]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := map[string]string{}
	if r.options.onDisk(r.number) {
		s["state.backend.type"], s["execution.checkpointing.incremental"] = diskBackend(r.number), "true"
	}
	if r.options.unaligned(r.number) {
		s["execution.checkpointing.unaligned.enabled"] = "true"
		if r.number%3 == 2 { // these start aligned, and switch
			s["execution.checkpointing.aligned-checkpoint-timeout"] = "50 ms"
		}
	}
	return s
}

func params(c ledger.Config) map[string]string {
	return map[string]string{
		"seed": strconv.FormatUint(c.Seed, 10), "count": strconv.FormatInt(c.Count, 10), "rate": strconv.FormatInt(c.Rate, 10),
		"keys": strconv.FormatInt(c.Keys, 10), "output": c.Output, "ballast": strconv.FormatInt(c.Ballast, 10),
		"stall": strconv.FormatInt(c.Stall, 10), "latest": c.Latest,
	}
}

// submit starts the job of the round, afresh or from a savepoint. When nobody says whether it was started, that is looked
// up: it must not run twice.
func (r *Run) submit(ctx context.Context, from string, parallelism int) (id string, err error) {
	ctx, cancel := context.WithTimeout(ctx, submitLimit)
	defer cancel()
	if r.options.Jar != "" {
		return r.submitJar(ctx, from, parallelism)
	}
	s := web.Submission{Program: "ledger", Params: params(r.config()), Parallelism: parallelism, FromSavepoint: from, Detached: true, Settings: r.jobSettings()}
	for try := uint64(0); ; try++ {
		unknown, uploads := false, r.byProgram()
		err = r.cluster.ask(try, func(cl *client.Client) error {
			if uploads {
				e, err := cl.Upload(ctx, r.options.Node, false)
				if err != nil {
					return err
				}
				s.Executable, uploads = e.Digest, false
			}
			var err error
			id, err = cl.Submit(ctx, s)
			status := client.StatusOf(err)
			unknown = err != nil && (status == 0 || status > http.StatusInternalServerError) // a store that fails gives 503
			return err
		})
		if err == nil {
			r.report.know(id)
			return id, nil
		}
		gone := s.Executable != "" && client.StatusOf(err) == http.StatusNotFound // the job before has taken its program along
		if (uploads || gone) && ctx.Err() == nil {
			pause(ctx, poll*5)
			continue
		}
		if !unknown {
			return "", err
		}
		for ctx.Err() == nil {
			pause(ctx, poll*5)
			var sure bool
			if id, sure = r.find(ctx, &s); id != "" {
				r.report.know(id)
				return id, nil
			}
			if sure {
				break
			}
		}
		if ctx.Err() != nil {
			return "", err
		}
	}
}

// byProgram says whether the job of the round is handed to the cluster as a program, and runs in processes of its own: every other one does.
func (r *Run) byProgram() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.options.Programs && r.options.Jar == "" && r.number%2 == 0
}

// find looks for a job that was submitted so. sure is false while nobody knows.
func (r *Run) find(ctx context.Context, s *web.Submission) (id string, sure bool) {
	err := r.cluster.ask(0, func(cl *client.Client) error {
		jobs, err := cl.Jobs(ctx)
		if err != nil {
			return err
		}
		for _, j := range jobs {
			if r.report.knows(j.ID) {
				continue
			}
			full, err := cl.Job(ctx, j.ID)
			if err != nil {
				return err
			}
			if full.Config.Params["output"] == s.Params["output"] && full.Config.FromSavepoint == s.FromSavepoint {
				id = j.ID
			}
		}
		return nil
	})
	return id, err == nil
}

// stopped finds out what became of a stop that has failed, or whose answer was lost: where the savepoint is, or "" when the
// job goes on without one or has ended in another way.
func (r *Run) stopped(id string, cause error) (location string, err error) {
	ctx, cancel := context.WithTimeout(r.ctx, jobLimit)
	defer cancel()
	for try := uint64(0); ctx.Err() == nil; try++ {
		known := false
		_ = r.cluster.ask(try, func(cl *client.Client) error { // asked again below
			j, err := cl.Job(ctx, id)
			if err != nil {
				return err
			}
			switch {
			case j.State == "STOPPED":
				c, err := cl.Checkpoints(ctx, id)
				if err != nil {
					return err
				}
				if c.Savepoint != nil {
					location = c.Savepoint.Location
				}
				known = true
			case j.State.Terminal(), j.State == "RUNNING":
				known = true
			}
			return nil
		})
		if known {
			return location, cause
		}
		pause(ctx, watchPoll)
	}
	return "", fmt.Errorf("%w; and what became of the job is not known", cause)
}

// rounds runs one job after the other until the faults are over, and compares what each has written.
func (r *Run) rounds(ctx context.Context) {
	for round := 1; ctx.Err() == nil; round++ {
		r.enter(round)
		id, err := r.submit(ctx, "", startParallelism)
		if err != nil {
			if ctx.Err() == nil {
				r.problem("round %d: the job cannot be started: %v", round, err)
			}
			return
		}
		r.job.set(id)
		how := ""
		if r.byProgram() {
			how = ", as a program"
		}
		if r.options.onDisk(round) {
			how += ", with state on disk"
		}
		if r.options.unaligned(round) {
			how += ", with a slow sink and unaligned checkpoints"
		}
		r.print("round %d: %s, %d records%s", round, id, r.config().Count, how)
		var end ending
		for ended := false; !ended; ended = r.endRound(end.job) {
			end = r.follow(ctx, round)
			if end.job == "" {
				return
			}
		}
		if end.failure != "" {
			r.report.failedByName()
			r.print("round %d: the job has failed, and has named the damaged file: %s", round, end.failure)
		} else if !r.verify(round) {
			return
		}
		if r.calm() {
			return
		}
	}
}

// endRound reports whether the round is over with the job that has finished. A stop that was under way may still start a successor.
func (r *Run) endRound(finished string) bool {
	r.changing.Lock()
	defer r.changing.Unlock()
	if r.job.current() != finished {
		return false
	}
	r.job.set("")
	return true
}

// ending is how a job has ended. It is zero if that makes the run wrong, or if the run is over.
type ending struct {
	job     string
	failure string // names a damaged file; "" if the job has finished
}

// follow waits for the end of the round's job.
func (r *Run) follow(ctx context.Context, round int) ending {
	seen, progressed := time.Now(), time.Time{}
	most := int64(-1) // records in one attempt since the last fault; a job that keeps restarting soon stops raising it
	for try := uint64(0); ctx.Err() == nil; try++ {
		id, swapping := r.job.state()
		var j web.Job
		err := r.cluster.ask(try, func(cl *client.Client) error {
			var err error
			if j, err = cl.Job(ctx, id); err == nil && r.options.unaligned(round) {
				if c, err := cl.Checkpoints(ctx, id); err == nil { // only for the report
					r.report.seeCheckpoints(id, c)
				}
			}
			return err
		})
		now := time.Now()
		if err == nil {
			seen = now
			r.report.see(j)
			r.damage.see(j)
			r.began()
			if again, _ := r.job.state(); again != id {
				continue
			}
		}
		switch {
		case err == nil && j.State == "FINISHED":
			return ending{job: id}
		case err == nil && j.State == "FAILED" && r.damage.named(j.Reason):
			return ending{id, j.Reason}
		case r.job.refused() != "":
			return ending{id, r.job.refused()}
		case err == nil && j.State.Terminal() && !(swapping && j.State != "FAILED"):
			if again, still := r.job.state(); again != id || still || r.job.refused() != "" {
				break
			}
			r.problem("round %d: job %s is %s: %s", round, id, j.State, j.Reason)
			return ending{}
		case now.Sub(seen) > lostLimit:
			r.problem("round %d: nobody has known job %s for %v: %v", round, id, lostLimit, err)
			return ending{}
		}
		if n := sourceRecords(j); r.calm() && n > most {
			most, progressed = n, now
		}
		if limit := r.options.calmLimit(); !progressed.IsZero() && now.Sub(progressed) > limit {
			r.problem("round %d: job %s has made no progress in %v without faults: it is %s %s: %v", round, id, limit, j.State, j.Reason, err)
			return ending{}
		}
		pause(ctx, watchPoll)
	}
	return ending{}
}

// verify compares the output of a round.
func (r *Run) verify(round int) bool {
	c := r.config()
	v, err := ledger.Check(c)
	if err != nil {
		r.problem("round %d: %v", round, err)
		return false
	}
	if fallback := r.damage.reported(); fallback != "" && !v.Exact() && v.Missing == 0 {
		r.report.wentBack()
		r.print("round %d: %d duplicates, as the job has reported: %s", round, v.Duplicated, fallback)
		return true
	}
	r.report.verified(v)
	if !v.Exact() {
		r.problem("round %d: the output %s is wrong: %s", round, c.Output, v)
		return false
	}
	r.print("round %d: %s", round, v)
	return true
}
