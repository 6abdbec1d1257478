package leader

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/vault"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// Loader turns submissions into records, and records into what the actors need to run a job. Its methods may block on
// the store, on secrets and on programs. Any goroutine may use it.
type Loader struct {
	*proc.Scope
	meta    *Metadata
	storage *proc.Storage
	host    *host.Host
}

// NewLoader returns a Loader.
func NewLoader(meta *Metadata, storage *proc.Storage, h *host.Host) *Loader {
	return &Loader{Scope: meta.Scope, meta: meta, storage: storage, host: h}
}

// newJob makes the record of a job, and what the actors need, and checks all that can be checked before it runs.
func (l *Loader) newJob(s *Submission, id flow.JobID, run string) (metadata.Job, actors.JobSpec, error) {
	var none actors.JobSpec
	j := metadata.Job{
		ID: id, Name: s.Job.Name, Parallelism: cmp.Or(s.predecessor.parallelism(s.Parallelism), l.Set.Parallelism, 1), Run: run,
		Restore: s.Restore, Submitted: l.Clock.Now(), State: scheduler.Created.String(), Started: true,
	}
	err := checkParamSize(s.Params)
	if err != nil {
		return j, none, err
	}
	for _, k := range slices.Sorted(maps.Keys(s.Params)) {
		arg, err := l.meta.sealedArg(j.Name, k, s.Params[k])
		if err != nil {
			return j, none, err
		}
		j.Args = append(j.Args, arg)
	}
	code := actors.Code{Job: j.Name, Name: registry.ShownName(j), Parallelism: j.Parallelism, NoChaining: !l.Set.Chaining}
	for k, v := range s.Params {
		code.Params = append(code.Params, actors.Param{Name: k, Value: v})
	}
	code = code.WithModes(settings.Modes(s.Settings))
	if code.Program = s.Program; s.Program != "" {
		j.Program = s.Program
		j.Wiring, err = l.host.AskWiring(id, code)
	}
	if err != nil {
		return j, none, err
	}
	graph, err := l.newGraph(s, j, code)
	if err != nil {
		return j, none, err
	}
	j.Fingerprint = graph.Fingerprint
	if j.Options, err = l.newOptions(id, s, code.Name, graph); err != nil {
		return j, none, err
	}
	for _, v := range graph.Vertices {
		j.MaxParallelism = max(j.MaxParallelism, v.MaxParallelism)
	}
	spec, err := l.specOf(j, s.planned)
	if err != nil {
		return j, none, err
	}
	if s.Restore != "" {
		found, err := l.find(&spec, s.Restore, s.trusted)
		if err != nil {
			return j, none, err
		}
		if err := s.MayRestore(found.Manifest); err != nil {
			return j, none, err
		}
		older := *s
		older.planned = nil
		if older.Params, err = olderParams(code, found.Manifest); err != nil {
			return j, none, err
		}
		if older.Params != nil {
			return l.newJob(&older, id, run)
		}
		if err := l.assign(&spec, found); err != nil {
			return j, none, err
		}
		if err := l.checkRestore(&spec, s.refusesDrops); err != nil {
			return j, none, err
		}
		j.Restore = spec.Restore.At
		if j.Options, err = withFindings(j, found); err != nil {
			return j, none, err
		}
	}
	return j, spec, nil
}

// newGraph builds the graph of a submission, and keeps that of a SQL job in s.planned.
func (l *Loader) newGraph(s *Submission, j metadata.Job, code actors.Code) (graph *jobgraph.JobGraph, err error) {
	if j.Name != registry.SQL || j.Program != "" {
		return l.graphFor(j, code, nil)
	}
	if s.planned == nil && !s.accepted {
		graph, err = l.host.PlanOf(code, cmp.Or(s.Author, s.Owner))
	} else {
		graph, err = l.graphFor(j, code, s.planned)
	}
	if err == nil {
		s.planned = graph
	}
	return graph, err
}

// withFindings returns the options of a new job, with what its submitter should know of the checkpoint that it starts from.
func withFindings(j metadata.Job, found *checkpoint.Found) ([]byte, error) {
	o := OptionsOf(j)
	if found.Fallback() != "" {
		o.Fallback = recordable(actors.Fallback{Time: j.Submitted, Cause: found.Fallback()})
	}
	if !strings.HasPrefix(registry.ShownName(j), web.TableJobPrefix) { // a table's job is never resumed by its user's choice of a state
		o.ResumesEnded = found.Ended()
	}
	return json.Marshal(o)
}

// newOptions are the options of a job's record.
func (l *Loader) newOptions(id flow.JobID, s *Submission, name string, graph *jobgraph.JobGraph) ([]byte, error) {
	own, asked := s.predecessor.settings(s.Settings)
	set, err := l.Current().ForJob(own)
	if err != nil {
		return nil, err
	}
	backend, err := l.host.JobBackend(id, s.Program, set.JobBackend())
	if err != nil {
		return nil, err
	}
	budget, err := latencyBudget(set, s, name, graph)
	if err != nil {
		return nil, err
	}
	o := JobOptions{
		Checkpointing: set.Checkpointing, Restart: set.Restart, NoChaining: !l.Set.Chaining, AllowNonRestored: s.AllowNonRestored,
		SlotTimeout: flow.Duration(l.Set.SlotRequestTimeout), CancelTimeout: flow.Duration(l.Set.CancelTimeout), OnDamage: set.OnDamage,
		Settings: own, AskedSettings: asked, AskedParallelism: s.Parallelism, BufferTimeout: budget,
		Places: graph.Places(), Backend: backend, Owner: s.Owner, Author: s.Author, Files: s.Files, LinkedFrom: s.linkedFrom,
		Auto: actors.AutoBackend{Enabled: set.Unset.Backend, Incremental: set.Unset.Incremental || set.Checkpointing.Incremental},
	}
	s.predecessor.bequeath(&o, s, graph)
	return json.Marshal(o)
}

// recordOf makes what the actors need of a replicated record.
func (l *Loader) recordOf(j metadata.Job) (actors.JobRecord, error) {
	spec, err := l.SpecOf(j)
	if err != nil {
		return actors.JobRecord{}, err
	}
	if j.Restore != "" && len(j.Checkpoints) == 0 { // once it has checkpoints of its own, the savepoint may be gone
		if err := l.restoreFrom(&spec, j.Restore); err != nil {
			return actors.JobRecord{}, err
		}
	}
	r := actors.JobRecord{Spec: spec, Status: actors.Status{
		Attempt: j.Attempt, Restarts: int(j.Restarts), Completed: j.Completed, Failed: j.Failed,
	}}
	if j.State == scheduler.Cancelling.String() {
		r.Status.State = scheduler.Cancelling
	}
	for _, c := range j.Checkpoints {
		r.Completed = append(r.Completed, c.ID)
		r.Elsewhere = ""
		if checkpoint.Outside(c.Path) {
			r.Elsewhere = c.Path
		}
	}
	return r, nil
}

// SpecOf builds the graph of a recorded job.
func (l *Loader) SpecOf(j metadata.Job) (actors.JobSpec, error) { return l.specOf(j, nil) }

// graphFor builds the graph of a job, or gives planned the job's parallelism if that is not nil.
func (l *Loader) graphFor(j metadata.Job, code actors.Code, planned *jobgraph.JobGraph) (*jobgraph.JobGraph, error) {
	if planned != nil {
		return code.Rescaled(planned)
	}
	return l.host.GraphFor(j.ID, code, j.Wiring)
}

func (l *Loader) specOf(j metadata.Job, planned *jobgraph.JobGraph) (actors.JobSpec, error) {
	if IsLost(j) {
		return actors.JobSpec{}, whyLost(j.ID)
	}
	var o JobOptions
	if err := json.Unmarshal(j.Options, &o); err != nil {
		return actors.JobSpec{}, fmt.Errorf("job %s: options: %w", j.ID, err)
	}
	code := actors.Code{Job: j.Name, Name: registry.ShownName(j), Parallelism: j.Parallelism, Override: o.Override,
		NoChaining: o.NoChaining, Fingerprint: j.Fingerprint}
	args, err := l.meta.ArgsOf(j)
	if err != nil {
		return actors.JobSpec{}, err
	}
	for _, a := range args {
		k, v, _ := strings.Cut(a, "=")
		secret.Learn(k, v)
		code.Params = append(code.Params, actors.Param{Name: k, Value: v})
	}
	for _, name := range slices.Sorted(maps.Keys(o.Params)) {
		code = code.WithParams([]actors.Param{{Name: name, Value: o.Params[name]}})
	}
	code.Program = j.Program
	code = code.WithModes(settings.Modes(o.Settings))
	code = code.With(jobgraph.Options{Parallelism: j.Parallelism, Override: o.Override, Scaling: o.Scaling})
	graph, err := l.graphFor(j, code, planned)
	if err != nil {
		return actors.JobSpec{}, err
	}
	if graph.Fingerprint != j.Fingerprint {
		return actors.JobSpec{}, fmt.Errorf("job %s was submitted with graph %s, but this binary builds graph %s: the job has changed; "+
			"stop it with a savepoint and start it from there", j.ID, j.Fingerprint, graph.Fingerprint)
	}
	scaling := l.meta.scalingOf(j)
	if scaling.Reactive {
		o.SlotTimeout = scheduler.WaitForever
	}
	return actors.JobSpec{
		ID: j.ID, Code: code, Graph: graph, Dir: JobDir(j.ID), Run: j.Run, Checkpointing: o.Checkpointing, Restart: o.Restart,
		AllowNonRestored: o.AllowNonRestored, SlotTimeout: o.SlotTimeout, CancelTimeout: o.CancelTimeout, OnDamage: o.OnDamage,
		Backend: string(o.Backend), Auto: o.Auto, Rand: rand.Float64, Preload: scaling.Preload, Store: l.Set.CheckpointDir,
		Submitted: j.Submitted, LeaveTimeout: flow.Duration(l.Set.LeaveTimeout), BufferTimeout: o.BufferTimeout,
	}, nil
}

// restoreFrom finds the checkpoint or savepoint that a job begins with, and checks that the job can take it.
func (l *Loader) restoreFrom(spec *actors.JobSpec, ref string) error {
	found, err := l.find(spec, ref, false)
	if err != nil {
		return err
	}
	return l.assign(spec, found)
}

func (l *Loader) find(spec *actors.JobSpec, ref string, trusted bool) (*checkpoint.Found, error) {
	ref, err := l.storage.RestorePlace(ref)
	if err != nil {
		return nil, err
	}
	want := checkpoint.Expect{Job: spec.Graph.Name, Dir: spec.Dir, NewestOnly: spec.OnDamage == scheduler.FailOnDamage, Sleep: time.Sleep}
	want.Trusted = trusted
	if j, known := l.meta.Records.Job(flow.JobID(strings.TrimPrefix(ref, "./"))); known && len(j.Checkpoints) > 0 {
		want.Newest = j.Checkpoints[len(j.Checkpoints)-1].ID
	}
	found, err := checkpoint.FindRestore(l.storage.Store, ref, want)
	if err != nil {
		return nil, fromStore(ref, err)
	}
	return found, nil
}

// olderParams returns other parameters for code if a checkpoint needs the plan of an earlier release, and else nil.
func olderParams(code actors.Code, m *checkpoint.Manifest) (map[string]string, error) {
	if code.Job != registry.SQL || code.Program != "" {
		return nil, nil
	}
	params := map[string]string{}
	for _, p := range code.Params {
		params[p.Name] = p.Value
	}
	return registry.OlderSQL(params, m)
}

// OlderParams returns other parameters for code if the checkpoint at ref needs the plan of an earlier release, and else nil.
// Faults are left to the submission to report.
func (l *Loader) OlderParams(code actors.Code, ref string) map[string]string {
	m := l.ManifestForSQL(code, ref)
	if m == nil {
		return nil
	}
	params, _ := olderParams(code, m) // the submission reports it
	return params
}

// ManifestForSQL returns the manifest that a SQL job would be restored from. It is nil for other jobs, and if ref names none.
func (l *Loader) ManifestForSQL(code actors.Code, ref string) *checkpoint.Manifest {
	if ref == "" || code.Job != registry.SQL {
		return nil
	}
	place, err := l.storage.RestorePlace(ref)
	if err != nil { // the submission reports it
		return nil
	}
	found, err := checkpoint.FindRestore(l.storage.Store, place, checkpoint.Expect{Job: registry.SQL})
	if err != nil { // the submission reports it
		return nil
	}
	return found.Manifest
}

// assign checks that a job can take the state of a checkpoint, and notes which subtask gets what.
func (l *Loader) assign(spec *actors.JobSpec, found *checkpoint.Found) error {
	var assigned *checkpoint.Assignment
	err := checkpoint.Reread(time.Sleep, func() (err error) {
		assigned, err = found.Assign(l.storage.Store, spec.Graph, spec.AllowNonRestored)
		return err
	})
	if err != nil {
		return fromStore(found.At, err)
	}
	spec.Restore, spec.Assigned = found, assigned
	return nil
}

// storeError is what the checkpoint store has said.
type storeError struct{ error }

func (e *storeError) Unwrap() error { return e.error }

// storeOutage says that the cluster's own store has failed.
type storeOutage struct{ error }

func (e *storeOutage) Unwrap() error { return e.error }

// IsStoreOutage reports whether a submission has failed because the cluster's checkpoint store cannot be read now.
func IsStoreOutage(err error) bool { return errors.As(err, new(*storeOutage)) }

// fromStore returns the error of reading place as a storeError. A place outside the cluster's store may simply be mistyped.
func fromStore(place string, err error) error {
	mistakes := []error{
		checkpoint.ErrNoCheckpoint, checkpoint.ErrNoState, checkpoint.ErrNewer, checkpoint.ErrNoKey, checkpoint.ErrUnencrypted,
		checkpoint.ErrIncompatible, checkpoint.ErrOtherJob, syscall.ENOTDIR,
	}
	mistake := checkpoint.IsDamage(err) || slices.ContainsFunc(mistakes, func(m error) bool { return errors.Is(err, m) })
	if !mistake && checkpoint.CheckName(strings.TrimPrefix(place, "./")) == nil {
		err = &storeOutage{err}
	}
	return &storeError{err}
}

// passing reports whether it may be otherwise soon: a store or a Vault server that cannot be read now, a missing key,
// or a missing savepoint, whose mount may be late. What is wrong with a savepoint that is there stays so.
func passing(err error) bool {
	if errors.Is(err, vault.ErrUnavailable) || errors.Is(err, checkpoint.ErrNoKey) {
		return true
	}
	var store *storeError
	if !errors.As(err, &store) {
		return false
	}
	for _, lasting := range []error{
		checkpoint.ErrIncompatible, checkpoint.ErrDamaged, checkpoint.ErrOtherJob, checkpoint.ErrUnencrypted,
	} {
		if errors.Is(err, lasting) {
			return false
		}
	}
	return true
}

// checkRestore refuses a job that cannot read the state of spec.Restore.
func (l *Loader) checkRestore(spec *actors.JobSpec, refusesDrops bool) error {
	check, err := actors.NewRestoreCheck(l.storage.Store, spec)
	if err != nil {
		return fromStore(spec.Restore.At, err)
	}
	report, err := l.host.RunRestoreCheck(spec, check)
	if err == nil && refusesDrops {
		err = previewOf(report).RefuseDrops()
	}
	if err == nil && report != nil {
		for _, w := range report.Warnings() {
			l.Log.Warn(w, "job", spec.ID)
		}
	}
	return err
}

// PreviewRestore is checkRestore for a job that is not submitted. ref may be a checkpoint of a running job, which is
// deleted at any time. So a checkpoint that cannot be read is no refusal, and has no preview.
func (l *Loader) PreviewRestore(spec *actors.JobSpec, ref string) (*web.RestorePreview, error) {
	spec.ID, spec.Restore = host.PlanID(), new(checkpoint.Found)
	var check *actors.RestoreCheck
	var err error
	if spec.Restore.At, err = l.storage.RestorePlace(ref); err == nil {
		spec.Restore.Manifest, err = checkpoint.LoadAt(l.storage.Store, spec.Restore.At)
	}
	if err == nil {
		spec.Assigned, err = spec.Restore.Assign(l.storage.Store, spec.Graph, spec.AllowNonRestored)
	}
	if err == nil {
		check, err = actors.NewRestoreCheck(l.storage.Store, spec)
	}
	switch {
	case err == nil:
		report, err := l.host.RunRestoreCheck(spec, check)
		return previewOf(report), err
	case errors.Is(err, checkpoint.ErrIncompatible):
		return nil, err
	}
	l.Log.Info("state types will only be compared when the job is submitted", "reason", err)
	return nil, nil
}

func previewOf(report *actors.RestoreReport) *web.RestorePreview {
	if report == nil {
		return nil
	}
	preview := &web.RestorePreview{Unchecked: report.Unchecked}
	for _, e := range report.Changed {
		preview.Changed = append(preview.Changed, web.ChangedState{Operator: e.Operator, Name: e.Name, Changes: e.Changes, Dropped: e.Dropped})
	}
	return preview
}
