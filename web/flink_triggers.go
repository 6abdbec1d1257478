package web

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

func init() {
	declareFlink(
		route{
			method: post, path: "/applications/{jobid}/cancel", leader: true, answer: patchFlinkJob, needs: onJob(security.Control),
			status: http.StatusAccepted, out: empty{},
			doc: "Ends a job without a savepoint.",
		},
		route{
			method: patch, path: "/jobs/{jobid}", leader: true, answer: patchFlinkJob, needs: onJob(security.Control),
			status: http.StatusAccepted, out: empty{},
			doc: "Cancel a job.",
			query: []param{
				{name: "mode", kind: "string", doc: "cancel, which is the default."},
			},
		},
		route{
			method: post, path: "/jobs/{jobid}/checkpoints", leader: true, answer: postFlinkCheckpoint, needs: onJob(security.Control),
			in: checkpointBody{}, status: http.StatusAccepted, out: flinkTriggered{},
			doc: "Trigger a checkpoint.",
		},
		route{
			method: get, path: "/jobs/{jobid}/checkpoints/{triggerid}", leader: true, answer: getFlinkTriggeredCheckpoint,
			out: flinkCheckpointProgress{},
			doc: "The status of a triggered checkpoint.",
		},
		route{
			method: post, path: "/jobs/{jobid}/savepoints", leader: true, answer: postFlinkSavepoint, needs: onJob(security.Control),
			in: savepointBody{}, status: http.StatusAccepted, out: flinkTriggered{},
			doc: "Trigger a savepoint.",
		},
		route{
			method: get, path: "/jobs/{jobid}/savepoints/{triggerid}", leader: true, answer: progress(savepointTrigger, stopTrigger),
			out: flinkProgress{},
			doc: "The status of a savepoint or a stop.",
		},
		route{
			method: post, path: "/jobs/{jobid}/stop", leader: true, answer: postFlinkStop, needs: onJob(security.Control),
			in: stopBody{}, status: http.StatusAccepted, out: flinkTriggered{},
			doc: "Trigger a stop with a savepoint.",
		},
		route{
			method: patch, path: "/jobs/{jobid}/rescaling", leader: true, answer: patchFlinkRescaling, needs: onJob(security.Control),
			out: flinkTriggered{}, query: []param{parallelismParam},
			doc: "Trigger a rescale of a job, or of some of its operators.",
		},
		route{
			method: post, path: "/jobs/{jobid}/rescaling", leader: true, answer: patchFlinkRescaling, needs: onJob(security.Control),
			out: flinkTriggered{}, query: []param{parallelismParam},
			doc: "The same as PATCH, for clients that cannot send it.",
		},
		route{
			method: get, path: "/jobs/{jobid}/rescaling/{triggerid}", leader: true, answer: progress(rescaleTrigger),
			out: flinkProgress{},
			doc: "The status of a rescale.",
		},
	)
	declare(
		route{
			method: post, path: "/weir/v1/jobs/{jobid}/cancel", leader: true, answer: postCancel, needs: onJob(security.Control),
			status: http.StatusAccepted, out: empty{},
			doc: "Cancel a job.",
		},
	)
}

// flinkTriggered is the answer to what was begun.
type flinkTriggered struct {
	Request string `json:"request-id" schema:"hexID"`
}

// flinkProgress says how what was begun goes on. Operation is there once it is COMPLETED, be it well or not.
type flinkProgress struct {
	Status    flinkQueueStatus `json:"status"`
	Operation *flinkOperation  `json:"operation,omitempty"`
}

type flinkQueueStatus struct {
	ID string `json:"id" enum:"IN_PROGRESS,COMPLETED"`
}

type flinkOperation struct {
	Location string      `json:"location,omitempty"`
	Cause    *flinkCause `json:"failure-cause,omitempty"`
}

func flinkCauseOf(err error) *flinkCause {
	if err == nil {
		return nil
	}
	return newFlinkCause(fmt.Sprintf("weir.%d", status(err)), secret.Scrub(err.Error()))
}

type savepointBody struct {
	Directory string `json:"target-directory,omitempty"`
	Cancel    bool   `json:"cancel-job,omitempty"`
	Trigger   string `json:"triggerId,omitempty" schema:"hexID"`
	Format    string `json:"formatType,omitempty"`
}

type stopBody struct {
	Directory string `json:"targetDirectory,omitempty"`
	Drain     bool   `json:"drain,omitempty"`
	Trigger   string `json:"triggerId,omitempty" schema:"hexID"`
	Format    string `json:"formatType,omitempty"`
}

// maxDirectory, in bytes, of where a savepoint goes: a path or an s3 URL.
const maxDirectory = 4096

func checkSavepoint(directory, format string) error {
	if len(directory) > maxDirectory {
		return Invalidf("the savepoint directory has %d bytes, the limit is %d", len(directory), maxDirectory)
	}
	if format != "" && format != "CANONICAL" {
		return Invalidf("formatType %.32q: savepoints are CANONICAL only", format)
	}
	return nil
}

// runningJob is the id of a job that is known and has not ended.
func (r *request) runningJob() (string, error) {
	j, err := r.job()
	if err != nil {
		return "", err
	}
	if j.State.Terminal() {
		return "", Conflictf("job %s is %s", j.ID, j.State)
	}
	return j.ID, nil
}

// begin starts work on the job that the path names.
func (r *request) begin(id string, kind triggerKind, work func(ctx context.Context, job string) (string, error)) (string, error) {
	named, err := r.jobID()
	if err != nil {
		return "", err
	}
	if old, err := r.server.triggers.get(id, named, kind); err == nil { // otherwise the request is new
		return old.id, nil // the same request again: its job may have ended meanwhile, as it was told to
	}
	job, err := r.runningJob()
	if err != nil {
		return "", err
	}
	return r.server.start(id, job, kind, func(ctx context.Context) (string, error) { return work(ctx, job) })
}

func postFlinkSavepoint(r *request) (reply, error) {
	var b savepointBody
	if err := r.decode(&b, false); err != nil {
		return reply{}, err
	}
	if err := checkSavepoint(b.Directory, b.Format); err != nil {
		return reply{}, err
	}
	c := r.cluster()
	work := func(ctx context.Context, job string) (string, error) {
		return c.Savepoint(ctx, job, b.Directory)
	}
	if b.Cancel {
		work = func(ctx context.Context, job string) (string, error) {
			return c.Stop(ctx, job, Stop{Directory: b.Directory})
		}
	}
	id, err := r.begin(b.Trigger, savepointTrigger, work)
	if err != nil {
		return reply{}, err
	}
	return accepted(flinkTriggered{id})
}

func postFlinkStop(r *request) (reply, error) {
	var b stopBody
	if err := r.decode(&b, false); err != nil {
		return reply{}, err
	}
	if err := checkSavepoint(b.Directory, b.Format); err != nil {
		return reply{}, err
	}
	c := r.cluster()
	id, err := r.begin(b.Trigger, stopTrigger, func(ctx context.Context, job string) (string, error) {
		return c.Stop(ctx, job, Stop{Drain: b.Drain, Directory: b.Directory})
	})
	if err != nil {
		return reply{}, err
	}
	return accepted(flinkTriggered{id})
}

type checkpointBody struct {
	Type    string `json:"checkpointType,omitempty" enum:"CONFIGURED,FULL"`
	Trigger string `json:"triggerId,omitempty" schema:"hexID"`
}

func postFlinkCheckpoint(r *request) (reply, error) {
	var b checkpointBody
	if err := r.decode(&b, false); err != nil {
		return reply{}, err
	}
	switch b.Type {
	case "", "CONFIGURED", "FULL": // all are
	default:
		return reply{}, Invalidf("checkpointType %.32q: checkpoints are FULL only", b.Type)
	}
	c := r.cluster()
	id, err := r.begin(b.Trigger, checkpointTrigger, func(ctx context.Context, job string) (string, error) {
		n, err := c.Checkpoint(ctx, job)
		return strconv.FormatInt(n, 10), err
	})
	if err != nil {
		return reply{}, err
	}
	return accepted(flinkTriggered{id})
}

// flinkCheckpointProgress is flinkProgress for a checkpoint, which has a number.
type flinkCheckpointProgress struct {
	Status    flinkQueueStatus       `json:"status"`
	Operation *flinkCheckpointResult `json:"operation,omitempty"`
}

type flinkCheckpointResult struct {
	ID    *int64      `json:"checkpointId,omitempty"`
	Cause *flinkCause `json:"failureCause,omitempty"`
}

func getFlinkTriggeredCheckpoint(r *request) (reply, error) {
	tr, err := r.trigger(checkpointTrigger)
	if err != nil {
		return reply{}, err
	}
	out := flinkCheckpointProgress{Status: flinkQueueStatus{InProgress}}
	if tr.done {
		out.Status.ID, out.Operation = Completed, &flinkCheckpointResult{Cause: flinkCauseOf(tr.err)}
		if n, err := strconv.ParseInt(tr.location, 10, 64); err == nil && tr.err == nil { // a failed trigger has no id
			out.Operation.ID = &n
		}
	}
	return ok(out)
}

// beginRescale is shared by Flink's call and ours.
func (r *request) beginRescale(trigger string, parallelism int) (string, error) {
	if parallelism < 1 || parallelism > MaxParallelism {
		return "", Invalidf("parallelism %d: it must be from 1 to %d", parallelism, MaxParallelism)
	}
	c := r.cluster()
	return r.begin(trigger, rescaleTrigger, func(ctx context.Context, job string) (string, error) {
		return "", c.Rescale(ctx, job, parallelism)
	})
}

func patchFlinkRescaling(r *request) (reply, error) {
	text := r.URL.Query().Get("parallelism")
	n, err := strconv.Atoi(text)
	if err != nil {
		return reply{}, Invalidf("parallelism=%.64q: it must be a number from 1 to %d", text, MaxParallelism)
	}
	id, err := r.beginRescale("", n)
	if err != nil {
		return reply{}, err
	}
	return ok(flinkTriggered{id})
}

// progress answers for one kind of trigger, or for any.
func progress(kinds ...triggerKind) func(*request) (reply, error) {
	return func(r *request) (reply, error) {
		tr, err := r.trigger(kinds...)
		if err != nil {
			return reply{}, err
		}
		return ok(progressOf(tr))
	}
}

func progressOf(tr trigger) flinkProgress {
	out := flinkProgress{Status: flinkQueueStatus{InProgress}}
	if tr.done {
		out.Status.ID = Completed
		out.Operation = &flinkOperation{Location: tr.location, Cause: flinkCauseOf(tr.err)}
	}
	return out
}

// trigger is the one that the path names.
func (r *request) trigger(kinds ...triggerKind) (trigger, error) {
	job, err := r.jobID()
	if err != nil {
		return trigger{}, err
	}
	for _, k := range kinds {
		tr, got := r.server.triggers.get(r.PathValue("triggerid"), job, k)
		if got == nil {
			if tr.err != nil && r.errorFilter().hidesJob(job) {
				tr.err = WithStatus(status(tr.err), hiddenReason)
			}
			return tr, nil
		}
		err = got
	}
	return trigger{}, err
}

func patchFlinkJob(r *request) (reply, error) {
	switch mode := r.URL.Query().Get("mode"); mode {
	case "", "cancel":
	case "stop":
		return reply{}, Invalidf("mode=stop is no longer supported: POST /jobs/%s/stop stops with a savepoint", r.PathValue("jobid"))
	default:
		return reply{}, Invalidf("mode=%.64q: it must be cancel", mode)
	}
	j, err := r.job()
	if err != nil {
		return reply{}, err
	}
	if j.State.Terminal() {
		return reply{}, Conflictf("job %s has ended: it is %s", j.ID, j.State)
	}
	return postCancel(r)
}

func postCancel(r *request) (reply, error) {
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	if err := r.cluster().Cancel(r.Context(), id); err != nil {
		return reply{}, err
	}
	return accepted(empty{})
}
