package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// localOnly are the flags of node run that only --local has, with what a cluster has instead.
var localOnly = []struct{ flag, instead string }{
	{"checkpoint-dir", "checkpoints go to the nodes' execution.checkpointing.dir"},
	{"checkpoint-interval", "use -D execution.checkpointing.interval=DURATION, or set it on the nodes"},
	{"state-backend", "use -D state.backend.type=pebble, or set it on the nodes"},
	{"restore", "use --from-savepoint"},
	{"taskmanagers", "each node has one TaskManager"},
}

// checkPlace refuses flags that are for the other place: --local or a cluster.
func checkPlace(fl *pflag.FlagSet, local bool) error {
	if local {
		var wrong error
		fl.Visit(func(f *pflag.Flag) {
			if _, is := f.Annotations[clusterOnly]; is && wrong == nil {
				wrong = usageError{fmt.Errorf("--%s is for running on a cluster: omit either it or --local", f.Name)}
			}
		})
		return wrong
	}
	for _, l := range localOnly {
		if fl.Changed(l.flag) {
			return usageError{fmt.Errorf("--%s is for --local; on a cluster %s", l.flag, l.instead)}
		}
	}
	return nil
}

// addCluster adds the flags for running on a cluster.
func (f *runFlags) addCluster(c *cobra.Command) {
	f.connect.add(c)
	fl := c.Flags()
	fl.BoolVarP(&f.detached, "detached", "d", false, "on a cluster: submit the job, print its id, and return without waiting")
	fl.StringVar(&f.fromSavepoint, "from-savepoint", "", "on a cluster: savepoint or checkpoint to resume from: a name in the "+
		"checkpoint store, an absolute path shared by all nodes, or s3://bucket/path")
	fl.StringVar(&f.replace, "replace", "", "on a cluster: running job to upgrade to PROGRAM or PIPELINE.yaml; it stops with a "+
		"savepoint, from which the new version resumes")
	f.upgrading.add(fl, "replace")
	dependOn(fl, "replace", upgradeFlagNames...)
	fl.StringArrayVar(&f.also, "also", nil, "on a cluster: a build of PROGRAM for nodes with another OS or architecture; may be repeated")
	fl.BoolVar(&f.allowNonRestored, "allow-non-restored-state", false, "on a cluster: drop state that the job no longer uses; with "+
		"--replace, also fields removed from its types")
	fl.StringArrayVarP(&f.define, "define", "D", nil, "a per-job setting, as KEY=VALUE; may be repeated: state.backend.type, "+
		"execution.runtime-mode, restart-strategy.*, execution.checkpointing.*, job.autoscaler.* and scheduler-mode")
	for _, name := range append([]string{"detached", "from-savepoint", "replace", "allow-non-restored-state", "also"}, upgradeFlagNames...) {
		_ = fl.SetAnnotation(name, clusterOnly, nil) // the flag was made above
	}
}

// submission is what the flags ask the cluster for. The parameters of a job that this binary has are checked here, so that a
// mistake is found without a cluster; one that only the nodes have goes as it is.
func (f *runFlags) submission(jobs []registry.Job, name string, parallelism bool) (web.Submission, *registry.Job, error) {
	s := web.Submission{Program: name, FromSavepoint: f.fromSavepoint, AllowNonRestored: f.allowNonRestored, Detached: f.detached}
	if parallelism {
		s.Parallelism = f.parallelism
	}
	for _, d := range f.define {
		k, v, ok := strings.Cut(d, "=")
		if !ok {
			return s, nil, usageError{fmt.Errorf("-D %s: write it as KEY=VALUE", d)}
		}
		if s.Settings == nil {
			s.Settings = map[string]string{}
		}
		s.Settings[strings.TrimSpace(k)] = v
	}
	s.Settings = jobconfig.Normalize(s.Settings)
	i := slices.IndexFunc(jobs, func(j registry.Job) bool { return j.Name == name })
	if i >= 0 {
		params, err := f.arguments(jobs[i])
		s.Params = params
		return s, &jobs[i], err
	}
	s.Params = map[string]string{}
	for _, p := range f.params {
		k, v, ok := strings.Cut(p, "=")
		if !ok {
			return s, nil, usageError{fmt.Errorf("--param %s: write it as name=value", p)}
		}
		s.Params[k] = v
	}
	if f.onError != "" {
		s.Params[registry.OnError] = f.onError
	}
	return s, nil, nil
}

// checkCluster finds the mistakes that can be seen without the cluster.
func (f *runFlags) checkCluster(job *registry.Job) error {
	switch {
	case f.verify && f.detached:
		return usageError{errors.New("--verify waits for the job to finish, so it cannot be used with --detached")}
	case f.failAfter > 0 && f.detached:
		return usageError{errors.New("--fail-after cannot be used with --detached: use node actors kill")}
	case f.allowNonRestored && f.fromSavepoint == "" && f.replace == "":
		return usageError{errors.New("--allow-non-restored-state needs --from-savepoint or --replace")}
	case f.verify && job == nil:
		return usageError{errors.New("--verify needs a job that is compiled into this binary: run the command with the nodes' binary")}
	case f.verify && job.Verify == nil:
		return usageError{fmt.Errorf("job %s cannot verify its output", job.Name)}
	}
	return nil
}

// runOnCluster submits a job, and follows it unless told not to.
func (f *runFlags) runOnCluster(s *session, jobs []registry.Job, name string, parallelism bool) error {
	if len(f.also) > 0 {
		return usageError{errors.New("--also needs a PROGRAM: built-in jobs are already compiled into each node")}
	}
	if f.replace != "" {
		return usageError{errors.New("--replace needs a PROGRAM: give its file instead of a job name; built-in jobs are " +
			"upgraded with the nodes")}
	}
	sub, job, err := f.submission(jobs, name, parallelism)
	if err != nil {
		return err
	}
	if err := f.checkCluster(job); err != nil {
		return err
	}
	return f.submitAndFollow(s, job, func() (string, web.Submission, error) {
		s.warnOfDrops(sub)
		id, err := s.Submit(s.ctx, sub)
		return id, sub, err
	})
}

// submitAndFollow has a job submitted, and follows it unless told not to.
func (f *runFlags) submitAndFollow(s *session, job *registry.Job, submit func() (string, web.Submission, error)) error {
	begun := time.Now()
	id, sub, err := submit()
	if err != nil {
		return err
	}
	s.sayPaths(id)
	if f.detached {
		return s.print(web.Submitted{ID: id, FlinkID: web.FlinkJobID(id)}, func() string { return id + "\n" })
	}
	out := s.out
	if s.flags.json {
		out = s.errOut
	}
	w := &watched{s: s, id: id, v: newView(out, f.verbose, false), events: make(chan web.Event), ended: make(chan struct{})}
	w.v.note(fmt.Sprintf("job %s is submitted, after %s; Ctrl-C leaves it running", id, units.Span(time.Since(begun))))
	j, err := w.follow(f.failAfter)
	if err != nil {
		return err
	}
	if !j.State.Terminal() {
		w.v.note(fmt.Sprintf("detached: the job keeps running; see it with node info %s, end it with node cancel or node stop", id))
		if s.flags.json {
			return s.print(web.Submitted{ID: id, FlinkID: web.FlinkJobID(id)}, nil)
		}
		return nil
	}
	return f.afterEnd(w, j, job, sub.Params)
}

// sayPaths says where relative paths among the parameters of a job lead to, when that is not the same on all nodes.
func (s *session) sayPaths(id string) {
	j, err := s.Job(s.ctx, id)
	if err != nil {
		return
	}
	tms, err := s.TaskManagers(s.ctx)
	if err != nil {
		return
	}
	dirs := map[string]bool{}
	var each []string
	for _, tm := range tms {
		host, _, _ := strings.Cut(tm.Address, ":")
		dirs[host+":"+tm.Directory] = true
		each = append(each, tm.ID+": "+tm.Directory)
	}
	if len(dirs) < 2 {
		return
	}
	for _, k := range slices.Sorted(maps.Keys(j.Config.Params)) {
		if v := j.Config.Params[k]; strings.Contains(v, "/") && !filepath.IsAbs(v) && !strings.Contains(v, "://") {
			fmt.Fprintf(s.errOut, "%s=%s is a relative path: each node resolves it against its own working directory (%s); use an "+
				"absolute path shared by all nodes\n", k, v, listed(each))
		}
	}
}

// afterEnd says what became of the job. Only one that has finished or was stopped has gone well.
func (f *runFlags) afterEnd(w *watched, j web.Job, job *registry.Job, params map[string]string) error {
	w.summary(j)
	if w.s.flags.json {
		if err := w.s.print(j, nil); err != nil {
			return err
		}
	}
	switch j.State {
	case "FINISHED", "STOPPED":
	default:
		why := ""
		if j.Reason != "" {
			why = ": " + j.Reason
		} else if len(j.Failures) > 0 {
			why = ": " + j.Failures[0].Cause
		}
		return fmt.Errorf("job %s is %s%s", j.ID, j.State, why)
	}
	if !f.verify || j.State != "FINISHED" {
		return nil
	}
	verdict, err := job.Verify(params)
	if err != nil {
		return fmt.Errorf("the output differs from the sequential computation: %w", err)
	}
	fmt.Fprintln(w.v.out, verdict)
	return nil
}

// watched is a job on a cluster with its view.
type watched struct {
	s      *session
	id     string
	v      *view
	events chan web.Event
	ended  chan struct{} // closed when the cluster has told all events
	lost   time.Time     // since when the cluster has not answered; zero while it does
}

// watchPatience is how long a cluster that does not answer is watched: longer than an election and a restart of all nodes.
const watchPatience = 2 * time.Minute

// tell passes on the job's events until it has ended. A stream that breaks off, because the leader has changed, say, is begun
// anew; the numbers of another leader's events begin at 1.
func (w *watched) tell(ctx context.Context) {
	defer close(w.ended)
	after := int64(0)
	for ctx.Err() == nil {
		err := w.s.Follow(ctx, w.id, after, func(e web.Event) error {
			after = e.Number
			select {
			case w.events <- e:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
		if err == nil || client.StatusOf(err) == 404 {
			return
		}
		after = 0
		select {
		case <-time.After(viewEvery):
		case <-ctx.Done():
		}
	}
}

// follow shows the job until it has ended, or until Ctrl-C.
func (w *watched) follow(failAfter time.Duration) (web.Job, error) {
	ctx, cancel := context.WithCancel(w.s.ctx)
	defer func() { cancel(); <-w.ended }()
	go w.tell(ctx) // ends with ctx, or with the job
	every := lineEvery
	if w.v.terminal {
		every = viewEvery
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	var fail <-chan time.Time
	if failAfter > 0 {
		fail = time.After(failAfter)
	}
	newest := flow.MinTime // of an event: after a reconnection old ones come again
	for {
		select {
		case <-ctx.Done():
			return web.Job{}, nil
		case <-w.ended:
			j, err := w.s.Await(ctx, w.id, nil)
			if w.s.ctx.Err() != nil {
				return web.Job{}, nil
			}
			return j, err
		case e := <-w.events:
			if e.Time >= newest {
				newest = e.Time
				w.v.event(eventOf(w.id, e))
				w.v.flush()
			}
		case <-tick.C:
			if j, err := w.show(ctx); err != nil || j.State.Terminal() {
				return j, err
			}
		case <-fail:
			w.v.note(w.panicSubtask(ctx))
		}
	}
}

// show draws the job as it is now. Without an answer what was drawn stays; the error is for when it is time to give up.
func (w *watched) show(ctx context.Context) (web.Job, error) {
	j, err := w.s.Job(ctx, w.id)
	switch {
	case ctx.Err() != nil:
		return web.Job{}, nil
	case err != nil && w.lost.IsZero():
		w.lost = time.Now()
		w.v.note(fmt.Sprintf("the cluster does not answer: %v; trying again", err))
		return web.Job{}, nil
	case err != nil && time.Since(w.lost) > watchPatience:
		return web.Job{}, err
	case err != nil:
		return web.Job{}, nil
	case !w.lost.IsZero():
		w.v.note(fmt.Sprintf("the cluster answers again, after %s", units.Span(time.Since(w.lost))))
		w.lost = time.Time{}
	}
	vertices, readings := readingsOf(j)
	w.v.progress, w.v.written = cmp.Or(progressOf(j.Progress), w.v.progress), writtenOf(j)
	w.v.showReadings(vertices, readings, statusOf(j, w.checkpoints(ctx)))
	return j, nil
}

// checkpoints are what is known of them: that they cannot be told of is no reason to show nothing.
func (w *watched) checkpoints(ctx context.Context) web.Checkpoints {
	c, err := w.s.Checkpoints(ctx, w.id)
	if err != nil { // the rest of the status is still worth showing
		return web.Checkpoints{}
	}
	return c
}

func (w *watched) summary(j web.Job) {
	st := statusOf(j, w.checkpoints(w.s.ctx))
	vertices, readings := readingsOf(j)
	took := time.Duration(max(0, j.Ended-j.Started)) * time.Millisecond
	w.v.written = writtenOf(j)
	w.v.total(vertices, readings, st, took)
}

// panicSubtask makes the last subtask of the job fail and says which that was.
func (w *watched) panicSubtask(ctx context.Context) string {
	all, err := w.s.Actors(ctx, client.ActorQuery{Job: w.id, Kind: "subtask"})
	if err != nil {
		return "cannot make a subtask panic: " + err.Error()
	}
	if len(all.Actors) == 0 {
		return "no subtask to panic"
	}
	pid := all.Actors[len(all.Actors)-1].PID
	if err := w.s.KillActor(ctx, pid, web.Kill{Mode: web.Panic}); err != nil {
		return "cannot make a subtask panic: " + err.Error()
	}
	return "panicking subtask " + pid + " on purpose"
}

// readingsOf makes of a job what the view shows. A vertex without input is a source.
func readingsOf(j web.Job) ([]*jobgraph.Vertex, []actors.Reading) {
	fed := map[string]bool{}
	for _, e := range j.Edges {
		fed[e.To] = true
	}
	var vertices []*jobgraph.Vertex
	var readings []actors.Reading
	for i, v := range j.Titled().Vertices {
		w := &jobgraph.Vertex{ID: flow.VertexID(i), Name: v.Name, Steps: []operators.Step{{Name: v.Name}}}
		if !fed[v.ID] {
			w.Source = &jobgraph.Source{}
		}
		vertices = append(vertices, w)
		for _, s := range v.Subtasks {
			readings = append(readings, actors.Reading{
				Subtask: flow.SubtaskID{Vertex: w.ID, Index: s.Index}, Attempt: flow.Attempt(s.Attempt), In: s.RecordsIn, Out: s.RecordsOut,
				Watermark: s.Watermark, BusyNanos: s.BusyTime * int64(time.Millisecond), BackpressuredNanos: s.BackpressuredTime * int64(time.Millisecond),
				LateDropped: s.LateDropped, Rejected: s.Rejected, LateByStep: []int64{s.LateDropped}, RejectedByStep: []int64{s.Rejected}, RejectReason: s.RejectReason,
			})
		}
	}
	return vertices, readings
}

func statusOf(j web.Job, c web.Checkpoints) actors.Status {
	st := actors.Status{
		State: stateOf(j.State), Reason: j.Reason, Attempt: flow.Attempt(j.Attempt), Restarts: int(j.Restarts),
		Completed: c.Counts.Completed, Failed: c.Counts.Failed,
	}
	if last := c.Completed; last != nil {
		st.Last.ID, st.Last.Started, st.Last.Ended, st.Last.Bytes = flow.CheckpointID(last.ID), last.Triggered, last.Completed, last.Size
	}
	return st
}

// stateOf finds a state by its name. One of a newer release counts as running.
func stateOf(name web.JobState) scheduler.State {
	for s := scheduler.Created; s <= scheduler.Failed; s++ {
		if s.String() == string(name) {
			return s
		}
	}
	return scheduler.Running
}

// eventOf makes an event of the actors of one of the API. What only a newer release knows is shown as a failure is not.
func eventOf(id string, e web.Event) actors.Event {
	out := actors.Event{Kind: actors.JobChanged, Time: e.Time, Job: flow.JobID(id), Text: e.Text}
	for k := actors.JobChanged; k <= actors.CheckpointDamaged; k++ {
		if k.String() == e.Kind {
			out.Kind = k
		}
	}
	return out
}
