package node

import (
	"context"
	"errors"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
)

// restoreCheckCall asks a program whether a job of it can read a checkpoint. The answer is the refusal, or "".
type restoreCheckCall struct {
	Code  actors.Code
	Check *actors.RestoreCheck
}

// checkRestore refuses a job that cannot read the state of spec.Restore.
func (p *process) checkRestore(spec *actors.JobSpec) error {
	check, err := actors.NewRestoreCheck(p.store, spec)
	if err != nil {
		return err
	}
	return p.runCheck(spec, check)
}

// previewRestore is checkRestore for a job that is not submitted. ref may be a checkpoint of a running job, which is deleted at any time.
// So a checkpoint that cannot be read is no refusal.
func (p *process) previewRestore(spec *actors.JobSpec, ref string) error {
	spec.ID, spec.Restore = flow.JobID("plan-"+cluster.NewIncarnation()), new(checkpoint.Found)
	var check *actors.RestoreCheck
	var err error
	if spec.Restore.At, err = p.restorePlace(ref); err == nil {
		spec.Restore.Manifest, err = checkpoint.LoadAt(p.store, spec.Restore.At)
	}
	if err == nil {
		spec.Assigned, err = spec.Restore.Assign(p.store, spec.Graph, spec.AllowNonRestored)
	}
	if err == nil {
		check, err = actors.NewRestoreCheck(p.store, spec)
	}
	switch {
	case err == nil:
		return p.runCheck(spec, check)
	case errors.Is(err, checkpoint.ErrIncompatible):
		return err
	}
	p.log.Info("the types of the state are compared only when the job is submitted", "reason", err)
	return nil
}

// runCheck runs a check where the code of the job is.
func (p *process) runCheck(spec *actors.JobSpec, check *actors.RestoreCheck) error {
	if spec.Code.Program == "" {
		return check.Against(spec.Graph)
	}
	m, release := p.host.use(spec.ID)
	defer release()
	ctx, cancel := context.WithTimeout(p.ctx, wiringTime)
	defer cancel()
	var refusal string
	if err := p.host.ask(ctx, m, spec.ID, spec.Code.Program, callCheckRestore, restoreCheckCall{spec.Code, check}, &refusal); err != nil {
		// Programs of earlier releases do not know the call.
		p.log.Info("the types of the state are compared only when the job restores", "job", spec.ID, "reason", err)
	}
	if refusal != "" {
		return errors.New(refusal)
	}
	return nil
}

func (p *program) checkRestore(_ context.Context, in restoreCheckCall) (refusal string, err error) {
	g, err := p.build(in.Code)
	if err != nil {
		return "", err
	}
	job, err := jobOf(g, in.Code)
	if err != nil {
		return "", err
	}
	if err := in.Check.Against(job); err != nil {
		refusal = err.Error()
	}
	return refusal, nil
}
