package controller

import (
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/pods"
	"github.com/weirstream/weir/kubernetes/spec"
)

// This file keeps evictions from costing a cluster its majority, and reports what is lost with a cluster.

// maxUnmanaged bounds the jobs that the status lists for one cluster.
const maxUnmanaged = 50

// budget is what was last asked of a cluster's PodDisruptionBudget, and when.
type budget struct {
	wanted bool
	at     time.Time
}

// provideBudget lets evictions take one JobManager at a time. A single JobManager gets no budget, which would block every drain.
// A failure is only reported: jobs run without a budget too.
func (d *deployment) provideBudget(c *api.Cluster, plan *spec.Cluster) {
	last, wanted := d.memory.budgets[c.ID], d.Plan.DisruptionBudget
	if plan.JobManagers == 1 || last.wanted == wanted && d.Now.Sub(last.at) < exposeEvery {
		return
	}
	d.memory.budgets[c.ID] = budget{wanted, d.Now}
	var err error
	if object := pods.Budget(d.owner, c.ID, plan.JobManagers); wanted {
		err = client.IgnoreAlreadyExists(d.client.Create(d.ctx, object))
	} else {
		err = client.IgnoreNotFound(d.client.Delete(d.ctx, object))
	}
	if err != nil {
		d.Event(true, "BudgetFailed", fmt.Sprintf("cannot change the PodDisruptionBudget of cluster %s: %v", c.ID, err))
	}
}

func (d *deployment) manages(job string) bool {
	is := func(r *api.Run) bool { return r != nil && r.ID == job || r.Changing() && r.Change.Next.ID == job }
	return slices.ContainsFunc(d.jobs, func(j api.WeirSessionJob) bool { return is(j.Status.Operator.Run) || is(j.Status.Operator.Other) })
}

// noteUnmanaged records the running jobs of a session cluster that no WeirSessionJob would resume. A lost cluster cannot be asked.
func (d *deployment) noteUnmanaged(c *api.Cluster) {
	if d.Plan.Job != nil || c.Phase != api.Running {
		return
	}
	weir, err := d.dial(c.ID)
	if err != nil {
		return
	}
	all, err := weir.Jobs(d.ctx)
	if err != nil { // the last list stays
		return
	}
	c.Unmanaged = nil
	for _, j := range slices.Backward(all) { // the oldest have the most to lose
		if !j.State.Terminal() && !d.manages(j.ID) && len(c.Unmanaged) < maxUnmanaged {
			c.Unmanaged = append(c.Unmanaged, api.UnmanagedJob{ID: j.ID, Name: fmt.Sprintf("%.100s", j.Name)})
		}
	}
}

// reportLoss says what does not move from a lost cluster to the next one.
func (d *deployment) reportLoss(c *api.Cluster) {
	text := fmt.Sprintf("cluster %s is replaced: %s", c.ID, c.Lost)
	if d.Plan.Job == nil {
		text += "; its SQL catalog and its jobs without a WeirSessionJob are lost"
	}
	d.Event(true, "ClusterLost", text)
	for _, j := range c.Unmanaged {
		if d.manages(j.ID) {
			continue
		}
		advice := "its state has ended with the pod"
		if c.Store != "" {
			advice = fmt.Sprintf("to resume it, submit it again from its checkpoints in %s/%s", c.Store, j.ID)
		}
		d.Event(true, "JobLost", fmt.Sprintf("job %s (%s) has no WeirSessionJob, and is not resumed: %s", j.Name, j.ID, advice))
	}
}
