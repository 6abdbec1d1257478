package controller

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/kubernetes/lifecycle"
	"github.com/weirstream/weir/kubernetes/pods"
	"github.com/weirstream/weir/kubernetes/spec"
	"github.com/weirstream/weir/web"
)

// provideTaskManagers gives a cluster as many TaskManagers as its jobs and their autoscalers ask for.
func (d *deployment) provideTaskManagers(c *api.Cluster, plan *spec.Cluster) error {
	seeds := d.seeds(c)
	if c.Store == "" || len(seeds) == 0 {
		return nil
	}
	required, known := d.required(c)
	if c.ID == d.Fleet.Target { // it gets the slots of a job before the job, which keeps the pause short
		if d.Plan.Job != nil && d.Starts() {
			required = max(required, d.Plan.Job.Source.Submission.Parallelism, 1)
		}
		for i := range d.Fleet.Clusters {
			if other := &d.Fleet.Clusters[i]; other != c && d.Plan.Job == nil {
				coming, _ := d.required(other)
				required += coming
			}
		}
	}
	live := d.live(c.ID, pods.TaskManager)
	wanted := min(max(plan.PodsFor(required), plan.MinTaskManagers), plan.MaxTaskManagers)
	moving := len(d.Fleet.Clusters) > 1 // the demand is changing, and a drain would move a job twice
	if len(live) > wanted && known && !moving {
		if d.betweenVersions(c) {
			return nil
		}
		return d.shrink(c, live, wanted*plan.Slots)
	}
	c.SurplusSince = 0
	if err := d.create(c, plan, pods.TaskManager, wanted, seeds); err != nil {
		return err
	}
	d.busy = d.busy || len(live) < wanted
	if plan.PodsFor(required) > wanted && !plan.Reactive {
		return lifecycle.Waiting("AtMaxReplicas", "the jobs ask for %d slots, but spec.taskManager.maxReplicas allows %d",
			required, wanted*plan.Slots)
	}
	return nil
}

// required is the number of slots that the jobs of a cluster hold or want.
func (d *deployment) required(c *api.Cluster) (slots int, known bool) {
	if c.Phase != api.Running {
		return 0, false
	}
	weir, err := d.dial(c.ID)
	if err != nil {
		return 0, false
	}
	all, err := weir.Slots(d.ctx)
	return all.Required, err == nil
}

// demandDelay is how long a cluster may take to report the slots of a new job. Its leader publishes them with each heartbeat.
const demandDelay = 10 * time.Second

// betweenVersions reports whether the demand of a cluster may lack the slots of a job's next version.
func (d *deployment) betweenVersions(c *api.Cluster) bool {
	weir, err := d.dial(c.ID)
	if err != nil || d.isNew(d.Fleet.Run) || slices.ContainsFunc(d.jobs, d.awaitsVersion) {
		return true
	}
	changes, err := lifecycle.Changes(d.ctx, weir)
	return err != nil || slices.ContainsFunc(changes, func(c web.Change) bool { return !d.Elapsed(int64(c.Ended), demandDelay) })
}

func (d *deployment) isNew(run *api.Run) bool {
	return !run.Ended() && run.Sent != 0 && !d.Elapsed(run.Sent, demandDelay)
}

// awaitsVersion reports whether the operator is ending a session job, or starting its next version.
func (d *deployment) awaitsVersion(j api.WeirSessionJob) bool {
	run, state := j.Status.Operator.Run, j.Status.LifecycleState
	replacing := j.Status.Error == "" && (state == api.Upgrading || state == api.RollingBack)
	return d.isNew(run) || replacing && (run.Ended() || run.Ending != "" || run.State == "")
}

// shrink removes the TaskManager with the fewest used slots, if the others have at least keep slots. A node that gets SIGTERM drains
// itself: its jobs take a checkpoint, load it on the other nodes, and move there before it exits.
func (d *deployment) shrink(c *api.Cluster, live []*corev1.Pod, keep int) error {
	if at := slices.IndexFunc(live, func(p *corev1.Pod) bool { return p.Spec.NodeName == "" }); at >= 0 {
		return d.remove(live[at])
	}
	c.SurplusSince, d.busy = cmp.Or(c.SurplusSince, d.Now.UnixMilli()), true
	if !d.Elapsed(c.SurplusSince, d.Plan.IdleTimeout) {
		return nil
	}
	weir, err := d.dial(c.ID)
	if err != nil {
		return err
	}
	members, err := weir.TaskManagers(d.ctx)
	if err != nil {
		return lifecycle.Failure("ClusterUnreachable", "cluster %s does not list its TaskManagers: %v", c.ID, err)
	}
	byIP, slots := map[string]web.TaskManager{}, 0
	for _, m := range members {
		ip, _, _ := net.SplitHostPort(m.Address) // a member always has a valid one
		byIP[ip] = m
	}
	for _, p := range live {
		slots += byIP[p.Status.PodIP].Slots
	}
	used := func(p *corev1.Pod) int { return byIP[p.Status.PodIP].Slots - byIP[p.Status.PodIP].Free }
	victim := slices.MinFunc(live, func(a, b *corev1.Pod) int {
		return cmp.Or(used(a)-used(b), byIP[a.Status.PodIP].Slots-byIP[b.Status.PodIP].Slots, cmp.Compare(b.Name, a.Name))
	})
	draining := slices.ContainsFunc(d.of(c.ID, pods.TaskManager), func(p *corev1.Pod) bool { return !pods.Live(p) && used(p) > 0 })
	if own := byIP[victim.Status.PodIP].Slots; draining || own > 0 && slots-own < keep {
		return nil
	}
	d.Event(false, "ScaleDown", fmt.Sprintf("draining pod %s, which has %d used slots", victim.Name, used(victim)))
	return d.remove(victim)
}
