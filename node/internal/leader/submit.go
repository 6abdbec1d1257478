package leader

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

// Submission is a job as somebody asks for it.
type Submission struct {
	// Key is the submitter's own: the same submission with the same key is the same job. "" is a fresh one.
	Key              string
	Job              registry.Job
	Program          string // the digest of the executable that has the job; "" is this binary
	Params           map[string]string
	Parallelism      int
	Restore          string // a path or "", or "latest"
	AllowNonRestored bool
	Settings         map[string]string // of this job alone, by key
	Owner            string
	Author           string   // JobOptions.Author
	Files            []string // the digests of the uploaded files that the job's functions need
	// PlannedFrom is the request for an uploaded jar that the other fields were planned from; nil for other jobs. It
	// identifies the submission in their place, because no two plans of a jar are equal.
	PlannedFrom *web.Submission
	// MayRestore decides whether the submitter may have the state of a checkpoint.
	MayRestore func(*checkpoint.Manifest) error

	predecessor  *predecessor       // nil for the first version of a job
	accepted     bool               // an open change starts it, so the budget for queries cannot refuse it
	refusesDrops bool               // web.ChangeRequest.RefusesDrops
	planned      *jobgraph.JobGraph // of a SQL job, once it has been planned; that takes long for many tables
	// trusted is checkpoint.Expect.Trusted, and linkedFrom JobOptions.LinkedFrom.
	trusted    bool
	linkedFrom string
}

// TailBytes of a digest follow a job's id in the name of its run.
const TailBytes = 4

// names are the job's id and its run. The id follows from the job's name and the key, whoever leads; the run from all
// that was asked for, so that a key that is used again for something else, or two keys that make one id, are seen.
func (s *Submission) names() (id flow.JobID, run string) {
	asked := cmp.Or(s.PlannedFrom, &web.Submission{
		Program: s.Job.Name, Executable: s.Program, Params: s.Params, Parallelism: s.Parallelism, FromSavepoint: s.Restore,
		AllowNonRestored: s.AllowNonRestored, Settings: s.Settings,
	})
	all := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %d %q %t %q %q", s.Key, asked.Program, asked.Params, asked.Parallelism,
		asked.FromSavepoint, asked.AllowNonRestored, asked.Settings, asked.Executable))
	id = flow.JobID(web.JobID(s.Job.Name, s.Key))
	return id, string(id) + "-" + hex.EncodeToString(all[:TailBytes]) + ownerTag(s.Owner)
}

// ownerTagBytes of a digest stand for a user. They are too many to find another name with the same ones.
const ownerTagBytes = 8

// ownerTag ends the name of a run that has an owner. Each manifest has that name, so a savepoint still tells its owner
// when the cluster has forgotten the job, and on another cluster.
func ownerTag(owner string) string {
	if owner == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(owner))
	return hex.EncodeToString(sum[:ownerTagBytes])
}

// WriterOf returns the id of the job that a run belongs to, and its owner. Of a job that the cluster does not know, it
// can only tell whether one of the candidates is the owner.
func (m *Metadata) WriterOf(run string, candidates []string) (id, owner string) {
	jobs := m.Records.Jobs()
	if i := slices.IndexFunc(jobs, func(j metadata.Job) bool { return j.Run == run }); i >= 0 {
		return string(jobs[i].ID), OptionsOf(jobs[i]).Owner
	}
	dash := strings.LastIndexByte(run, '-')
	if dash < 0 {
		return run, ""
	}
	id, tail := run[:dash], run[dash+1:]
	if len(tail) != 2*(TailBytes+ownerTagBytes) {
		return id, ""
	}
	if i := slices.IndexFunc(candidates, func(c string) bool { return strings.HasSuffix(tail, ownerTag(c)) }); i >= 0 {
		return id, candidates[i]
	}
	return id, "another user or team"
}

var (
	ErrNotLeading = errors.New("this node is not the leader")
	// ErrUncertain is wrapped when a job may have been recorded, and may not.
	ErrUncertain = errors.New("the job may or may not have started")
)

// Submit records a job and starts it. Only the leader can. The same submission may come again, to this leader or to the
// next: it is the same job as long as the cluster remembers that.
func (d *Dispatcher) Submit(s Submission) (flow.JobID, error) {
	term := d.meta.Term()
	if term == 0 {
		return "", ErrNotLeading
	}
	s.Key = cmp.Or(s.Key, cluster.NewID())
	id, run := s.names()
	if j, ok := d.meta.Records.Job(id); ok && !IsLost(j) {
		o := OptionsOf(j)
		if o.Owner != s.Owner && o.Owner != "" && s.Owner != "" && cmp.Or(o.Author, o.Owner) != cmp.Or(s.Author, s.Owner) {
			return "", fmt.Errorf("another user has submitted job %s with this key: use another key: %w", id, metadata.ErrExists)
		}
		return id, d.submittedAgain(j, strings.TrimSuffix(run, ownerTag(s.Owner)))
	}
	d.live.followRecorded() // a new leader may not have looked yet
	release, err := d.holdRestore(s.Restore, id)
	if err != nil {
		return "", err
	}
	defer release()
	j, spec, err := d.loader.newJob(&s, id, run)
	if err != nil {
		return "", err
	}
	if err := d.sweeper.ClaimPrograms(j); err != nil {
		return "", err
	}
	if err := d.record(term, j); err != nil {
		return "", err
	}
	for _, w := range append(d.Warnings(j), spec.Graph.Notes()...) {
		d.Log.Warn(w)
	}
	return id, d.begin(spec)
}

// holdRestore keeps what a job starts from until the job is recorded.
func (d *Dispatcher) holdRestore(ref string, id flow.JobID) (release func(), _ error) {
	if ref == "" {
		return func() {}, nil
	}
	place, err := d.loader.storage.RestorePlace(ref)
	if err != nil {
		return nil, err
	}
	return d.sweeper.owners.Hold(d.Ctx, place, fmt.Sprintf("job %s is being started from %s: try again when it has a checkpoint", id, ref))
}

// submittedAgain answers a submission whose job is recorded. The leader that recorded it may not know that it did: then
// the job is begun now. run is without the owner's tag, which earlier releases do not add.
func (d *Dispatcher) submittedAgain(j metadata.Job, run string) error {
	if !strings.HasPrefix(j.Run, run) {
		return fmt.Errorf("job %s was already submitted with this key and different arguments: use "+
			"another key: %w", j.ID, metadata.ErrExists)
	}
	if d.recovery.waits(j.ID) {
		return nil
	}
	j, recorded := d.meta.Records.Job(j.ID) // a postponed job may just have ended
	if _, begun := d.env.Jobs.Spec(j.ID); begun || !recorded || j.Ended != 0 {
		return nil
	}
	r, err := d.loader.recordOf(j)
	if err != nil {
		return err
	}
	return d.begin(r.Spec)
}

// begin starts a recorded job, unless it was: by the same submission, or by this node's next term.
func (d *Dispatcher) begin(spec actors.JobSpec) error {
	_, err := d.env.Jobs.Add(spec)
	if errors.Is(err, actors.ErrJobExists) {
		return nil
	}
	if err == nil {
		d.root.Submit(spec.ID)
	}
	return err
}

// record replicates a new job. It goes on when the client goes: a job that was recorded must be begun.
func (d *Dispatcher) record(term flow.Term, j metadata.Job) error {
	ctx, cancel := context.WithTimeout(d.Ctx, proposeTimeout)
	defer cancel()
	err := metadata.Do(ctx, d.meta.Adds, term, &metadata.AddJob{Job: j})
	if errors.Is(err, metadata.ErrExists) {
		d.meta.lostMu.Lock()
		defer d.meta.lostMu.Unlock()
		if err = d.meta.forgetLost(term, j.ID); err == nil {
			err = metadata.Do(ctx, d.meta.Adds, term, &metadata.AddJob{Job: j})
		}
	}
	var other *consensus.NotLeaderError
	switch {
	case errors.As(err, &other), errors.Is(err, metadata.ErrFenced), errors.Is(err, consensus.ErrClosed):
		return ErrNotLeading
	case errors.Is(err, consensus.ErrUncertain):
		return fmt.Errorf("job %s: %w: %w", j.ID, ErrUncertain, err)
	}
	return err
}
