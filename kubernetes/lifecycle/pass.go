package lifecycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/spec"
	"github.com/weirstream/weir/web"
)

// Cluster is the part of a cluster's HTTP client that is used here.
type Cluster interface {
	Job(ctx context.Context, id string) (web.Job, error)
	Checkpoints(ctx context.Context, id string) (web.Checkpoints, error)
	Slots(ctx context.Context) (web.Slots, error)
	Prepare(ctx context.Context, p web.Preparation) (web.Prepared, error)
	NewestCheckpoint(ctx context.Context, directories []string) (web.Newest, error)
	Submit(ctx context.Context, s web.Submission) (string, error)
	Cancel(ctx context.Context, id string) error
	Stop(ctx context.Context, id string, s web.Stop) (string, error)
	Savepoint(ctx context.Context, id, directory string) (string, error)
	Checkpoint(ctx context.Context, id string) error
	Graph(ctx context.Context, s web.Submission) (web.Graph, error)
	BeginChange(ctx context.Context, r web.ChangeRequest) (web.Change, error)
	Changes(ctx context.Context) ([]web.Change, error)
	CancelChange(ctx context.Context, job string) (web.Change, error)
}

// Pass is one reconciliation of one resource. Call Adopt, then Job or Session, then Report.
type Pass struct {
	Name, UID  string
	Generation int64
	Deleting   bool
	Now        time.Time
	// Attended is the time since which the operator has worked on the resource without an interruption.
	Attended time.Time
	Status   *api.Status
	// Save stores Status, unless the resource has changed since it was read.
	Save func() error
	// Event is published once Status is saved.
	Event func(warning bool, reason, message string)
	Tasks *Tasks

	// Fleet has the clusters: it is the resource's own record, or that of a session job's deployment.
	Fleet *api.Record
	// Connect returns a client of a Running cluster that has a leader.
	Connect func(cluster string) (Cluster, error)

	// Plan is what should run, set by Adopt. It is nil if the resource has never been valid.
	Plan    *spec.Plan
	invalid error
}

// Problem is why a resource is not ready.
type Problem struct {
	Reason, Message string
	// Waiting says that this is a normal step, and no error.
	Waiting bool
}

func (p *Problem) Error() string { return p.Message }

// Failure makes a Problem that is an error.
func Failure(reason, format string, args ...any) error {
	return &Problem{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// Waiting makes a Problem that is none.
func Waiting(reason, format string, args ...any) error {
	return &Problem{Reason: reason, Message: fmt.Sprintf(format, args...), Waiting: true}
}

// ProblemOf returns the Problem in err. An error without one comes from a request to the Kubernetes API.
func ProblemOf(err error) *Problem {
	if p, ok := errors.AsType[*Problem](err); ok || err == nil {
		return p
	}
	return &Problem{Reason: "KubernetesError", Message: err.Error()}
}

// Worst returns the first error that is more than waiting, or else the first.
func Worst(errs ...error) error {
	for _, err := range errs {
		if err != nil && !ProblemOf(err).Waiting {
			return err
		}
	}
	return cmp.Or(errs...)
}

func (p *Pass) now() int64 { return p.Now.UnixMilli() }

// Elapsed reports whether d has passed since a time in the status. The time 0 has not come yet.
func (p *Pass) Elapsed(since int64, d time.Duration) bool {
	return since != 0 && p.now()-since >= d.Milliseconds()
}

func (p *Pass) record() *api.Record { return &p.Status.Operator }

// Halted reports whether no job should run.
func (p *Pass) Halted() bool { return p.Deleting || p.Plan.Suspended }

// wanted reports whether a job is the right version on the right cluster.
func (p *Pass) wanted(run *api.Run) bool {
	return run != nil && !p.Halted() && run.Version == p.Plan.Version && run.Cluster == p.Fleet.Target
}

// resumes reports whether a job that has ended is to be followed by another. One that has finished, or that a user has cancelled, is not.
func (p *Pass) resumes(run *api.Run) bool {
	switch {
	case p.Halted():
		return false
	case run == nil, run.Version != p.Plan.Version, run.Suspended, run.State == api.Lost:
		return true
	case run.State == "FAILED":
		return p.Plan.RestartFailed || run.Ending != ""
	}
	return run.Ending != "" && run.State != "FINISHED"
}

// Starts reports whether a job is about to be submitted to the target cluster, which should have its slots by then.
func (p *Pass) Starts() bool {
	run := p.record().Run
	if run.Ended() {
		return p.resumes(run)
	}
	return !p.Halted() && (!p.wanted(run) || run.State == "" || run.Ending != "" || run.Changing())
}

// Job takes the next steps for a resource with a job. trouble is that of its pods, and the result says why it is not ready.
func (p *Pass) Job(ctx context.Context, trouble error) error {
	stepped := p.step(ctx)
	err := Worst(stepped, trouble)
	r := p.record()
	run, version := r.Run, p.Plan.Version
	switch {
	case run.Changing() && (run.Version == version || postpones(run.Change, stepped)):
		// The outcome of the change decides.
	case run != nil && run.Version == version && (run.Checkpoint > 0 || run.State == "FINISHED"):
		p.settle()
	case p.Halted(), !run.Ended() && run.Version != version && run.Ending != "" && !run.StopFailed:
		// The new version has had no chance yet.
	default:
		failed := r.Retry != nil && r.Retry.Version == version || run != nil && run.Version == version && run.State == "FAILED"
		return p.considerRollback(err, failed)
	}
	return err
}

// Session does the same for a session cluster. trouble is nil if its target cluster works.
func (p *Pass) Session(trouble error) error {
	if trouble == nil {
		p.settle()
		return nil
	}
	return p.considerRollback(trouble, false)
}

func (p *Pass) step(ctx context.Context) error {
	r := p.record()
	if r.Run != nil {
		p.Status.JobStatus.State = unknownState // unless it is seen
	}
	seen, err := p.track(ctx, &r.Run)
	if err != nil {
		return err
	}
	p.show(seen)
	if r.Other != nil {
		return p.overlap(ctx, seen)
	}
	run := r.Run
	if run != nil && p.Plan.Suspended {
		run.Suspended = true
	}
	switch {
	case run.Ended():
		return p.start(ctx)
	case run.State == "" && p.wanted(run):
		return p.submit(&r.Run, r.Restore)
	case run.State == "":
		return p.abandon(&r.Run)
	case !p.wanted(run):
		return p.replace(ctx, seen)
	case run.StopFailed && run.State == "RUNNING" && !p.Tasks.Running(stopTask(run)):
		run.Ending, run.StopFailed = "", false // the upgrade was withdrawn in time
	case run.Ending != "":
		return p.end(seen)
	}
	run.Suspended = false
	return p.serve(seen)
}
