package lifecycle

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/weirstream/weir/kubernetes/api"
)

// maxMessage, in bytes, is the limit of a message in the status or in an event.
const maxMessage = 3000

func shorten(text string) string {
	if len(text) <= maxMessage {
		return text
	}
	return strings.ToValidUTF8(text[:maxMessage], "") + " …"
}

// SetCondition sets one condition of the status, and reports whether its reason has changed.
func (p *Pass) SetCondition(kind string, holds bool, reason, message string) bool {
	c := metav1.Condition{
		Type: kind, Status: metav1.ConditionFalse, Reason: reason, Message: shorten(message), ObservedGeneration: p.Generation,
		LastTransitionTime: metav1.NewTime(p.Now),
	}
	if holds {
		c.Status = metav1.ConditionTrue
	}
	old := meta.FindStatusCondition(p.Status.Conditions, kind)
	changed := old == nil || old.Reason != reason
	meta.SetStatusCondition(&p.Status.Conditions, c)
	return changed
}

// Report sums the pass up in the status. trouble is why the resource is not ready, or nil.
func (p *Pass) Report(trouble error) {
	s, problem := p.Status, ProblemOf(trouble)
	s.ObservedGeneration, s.LifecycleState = p.Generation, p.lifecycleState(problem)
	if p.invalid != nil {
		p.SetCondition("SpecValid", false, "InvalidSpec", p.invalid.Error())
		problem = &Problem{Reason: "InvalidSpec", Message: p.invalid.Error()}
	} else if p.Plan != nil {
		p.SetCondition("SpecValid", true, "Valid", strings.Join(p.Plan.Notes, "\n"))
	}
	if problem == nil && p.rollingBack() && !p.Halted() {
		problem = &Problem{Reason: "RolledBack", Message: s.ReconciliationStatus.RollbackReason}
	}
	switch {
	case p.Plan != nil && p.Plan.Job == nil:
		p.SetCondition("Running", s.JobManagerDeploymentStatus == "READY", cmp.Or(s.JobManagerDeploymentStatus, "MISSING"), "")
	default:
		p.SetCondition("Running", s.JobStatus.State == "RUNNING", cmp.Or(s.JobStatus.State, "MISSING"), "")
	}
	s.Error = ""
	if problem == nil {
		reason := map[bool]string{false: "Stable", true: "Suspended"}[p.Halted()]
		p.SetCondition("Ready", true, reason, "")
		return
	}
	changed := p.SetCondition("Ready", false, problem.Reason, problem.Message)
	if !problem.Waiting {
		if s.Error = shorten(problem.Message); changed {
			p.Event(true, problem.Reason, s.Error)
		}
	}
}

func (p *Pass) lifecycleState(problem *Problem) string {
	run, state := p.record().Run, p.Status.ReconciliationStatus.State
	switch {
	case p.Deleting:
		return api.Deleting
	case p.Plan == nil:
		return api.Failed
	case p.Plan.Suspended && run.Ended() && p.record().Other == nil:
		return api.Suspended
	case p.rollingBack():
		return state
	case run.Changing() && run.Change.Phase == phaseRollingBack:
		return api.RollingBack
	case run.Changing() && run.Change.Next.State != "" && p.wanted(&run.Change.Next):
		return api.Deployed
	case p.Plan.Job == nil && state == api.Deployed:
		return api.Stable
	case p.Plan.Job == nil:
		return api.Upgrading
	case run.Ended() && problem != nil && !problem.Waiting:
		return api.Failed
	case run == nil && p.Status.JobStatus.JobID == "":
		return api.Created
	case p.Starts(), p.Plan.Suspended, p.record().Other != nil:
		return api.Upgrading
	case state == api.Deployed:
		return api.Stable
	}
	return api.Deployed
}
