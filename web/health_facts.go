package web

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
)

// This file collects Facts: all that Judge needs to know about jobs, tables and nodes. Collecting them first lets Judge be a pure
// function. The two routes for diagnoses gather the facts, hide what the user may not see, and return the judgement.

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/diagnosis", leader: true, answer: getClusterHealth, out: ClusterHealth{},
			doc: "The status, the lag and the problems of each job and materialized table.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/diagnosis", leader: true, answer: getDiagnosis, out: Diagnosis{},
			doc: "A job's diagnosis: its health, its bottleneck, and what its operators wait for.",
		},
	)
}

// Facts are the input of Judge.
type Facts struct {
	Now     flow.Time
	Jobs    []*JobFacts // the newest first
	Tables  []TableFacts
	Changes []Change // the newest first
	// Disks are those of the node Leader.
	Leader string
	Disks  []Disk
	// FullNodes are the nodes that report a full disk of their data directory.
	FullNodes []string
	Lost      []LostNode

	failedTables map[string][]*TableFacts // by job; Judge sets it
}

// JobFacts describe one job. One that has ended needs no more of Job than a list has.
type JobFacts struct {
	*Job
	Checks Checkpoints
	JobNotes
}

// JobNotes holds the leader's records and past observations of a job. Times are 0 for never.
type JobNotes struct {
	// Dismissed says that a user has cancelled the job after its end.
	Dismissed bool
	// RestoredFrom is the job whose checkpoint it has started from, if that is known.
	RestoredFrom string
	// Parameters is a digest of those of a Go job, which is named after its program; "" for other jobs.
	Parameters string
	// Checkpointed is when its last completed checkpoint began.
	Checkpointed flow.Time
	// UnreadSince is when the oldest record that still waits at a source was first seen there, or when a source became unreadable.
	UnreadSince flow.Time
	// LateAt is when it last dropped a late record.
	LateAt flow.Time
	// SourceError is the error after which a source connects again. SourceWaits describe the captured tables that are blocked.
	SourceError string
	SourceWaits []string
	// Slot is its replication slot as the leader has measured it while the job did not run; nil for none.
	Slot *SlotReading
}

// SlotReading is the size in bytes of the log that a replication slot retains.
type SlotReading struct {
	Name  string
	Bytes int64
}

// TableFacts describe one materialized table. Judge fills in the Condition and the Answer.
type TableFacts struct {
	TableHealth
	// SharedJob is the present job of its dataflow, which may run without it.
	SharedJob string
	// Inputs are the full names of the tables that it reads.
	Inputs []string
	// Reason explains its State. RefreshError is that of its last scheduled refresh.
	Reason, RefreshError string
	// QuotedTables and QuotedJobs are those whose errors Reason may include. They may belong to other owners.
	QuotedTables, QuotedJobs []string
	// Path has the parts of Name, which may contain dots.
	Path []string
	// Failing says that it is FAILED only until some rows are corrected. Its job still refreshes it.
	Failing bool
	// Scheduled is REFRESH_MODE = FULL.
	Scheduled bool
	// Settling says that it is STALE only because its job is being replaced, or has not yet read all of a bounded input.
	Settling bool
	// Overdue says that it is FILLING because it has been queued for far longer than usual.
	Overdue bool
}

// HealthWatcher is a Cluster that knows more about health than Jobs tells. Its methods wait only briefly. Leader only.
type HealthWatcher interface {
	// JobNotes are by the ids of jobs.
	JobNotes() map[string]JobNotes
	// TableFacts are ordered by name.
	TableFacts(ctx context.Context) []TableFacts
}

// GatherFacts collects the input of Judge from c, which must be the leader. If the argument only is not nil, details and checkpoints are
// included for that job alone, so the judgement of other jobs is incomplete.
func GatherFacts(ctx context.Context, c Cluster, clock interface{ Now() flow.Time }, only *Job) (*Facts, error) {
	f := &Facts{Leader: c.Self().Member}
	var notes map[string]JobNotes
	if w, ok := c.(HealthWatcher); ok {
		if only == nil || isTableJob(only) {
			f.Tables = w.TableFacts(ctx)
		}
		notes = w.JobNotes()
	}
	if w, ok := c.(DiskWatcher); ok {
		f.Disks = w.Disks()
	}
	if w, ok := c.(PeerDiskWatcher); ok {
		f.FullNodes = w.FullNodes()
	}
	if h, ok := c.(LossHistory); ok {
		f.Lost = h.LostNodes()
	}
	all, err := c.Jobs(ctx)
	if changer, ok := c.(Changer); ok && err == nil {
		f.Changes, err = changer.Changes(ctx)
	}
	if err != nil {
		return nil, err
	}
	for _, listed := range all {
		if ctx.Err() != nil { // abandoned scrapes must not pile up on a busy node
			return nil, ctx.Err()
		}
		j := &JobFacts{Job: &listed, JobNotes: notes[listed.ID]}
		err := j.addDetails(ctx, c, only)
		if err == nil {
			f.Jobs = append(f.Jobs, j)
		} else if status(err) != http.StatusNotFound { // it may have been forgotten meanwhile
			return nil, err
		}
	}
	f.Now = clock.Now()
	return f, nil
}

func (j *JobFacts) addDetails(ctx context.Context, c Cluster, only *Job) (err error) {
	switch {
	case only != nil && only.ID == j.ID:
		j.Job = only
	case only != nil || j.State.Terminal():
		return nil
	default:
		*j.Job, err = c.Job(ctx, j.ID)
	}
	if err == nil {
		j.Checks, err = c.Checkpoints(ctx, j.ID)
	}
	return err
}

func isTableJob(j *Job) bool { return strings.HasPrefix(j.Name, TableJobPrefix) }

// facts is GatherFacts without the records that the user may not see.
func (r *request) facts(only *Job) (*Facts, error) {
	f, err := GatherFacts(r.Context(), r.server.cfg.Cluster, r.server.cfg.Clock, only)
	if err != nil {
		return nil, err
	}
	r.errorFilter().facts(f)
	byID := map[string]*Job{}
	for _, j := range f.Jobs {
		r.hideRecords(j.Job)
		byID[j.ID] = j.Job
	}
	for i := range f.Tables {
		t := &f.Tables[i]
		j := byID[t.Job]
		if j == nil {
			j = &Job{ID: t.Job}
		}
		for _, text := range []*string{&t.Reason, &t.RefreshError} {
			if *text != "" && !r.maySeeRecords(j) {
				*text = hiddenReason
			}
		}
	}
	return f, nil
}

func getClusterHealth(r *request) (reply, error) {
	f, err := r.facts(nil)
	if err != nil {
		return reply{}, err
	}
	return ok(Judge(f).ClusterHealth)
}

func getDiagnosis(r *request) (reply, error) {
	j, err := r.job()
	if err != nil {
		return reply{}, err
	}
	j.Config.Params = secret.HideAll(j.Config.Params)
	f, err := r.facts(j)
	if err != nil {
		return reply{}, err
	}
	i := slices.IndexFunc(f.Jobs, func(other *JobFacts) bool { return other.ID == j.ID })
	if i < 0 {
		return reply{}, NotFoundf("the cluster has just forgotten job %s", j.ID)
	}
	return ok(Judge(f).Diagnoses[i])
}
