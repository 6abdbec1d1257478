package api

import (
	"cmp"
	"slices"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/web"
)

// usageOf returns nil for a job that has no running subtask.
func usageOf(env *actors.Env, id flow.JobID, state web.JobState) *web.JobUsage {
	if state.Terminal() {
		return nil
	}
	return sumUsage(env.Stats.Usage(id), env.Jobs.TaskManagers())
}

// sumUsage counts subtasks that have ended, or have lost their TaskManager, only in the totals.
func sumUsage(subtasks map[flow.SubtaskID]actors.PlacedUsage, live []actors.TaskManagerStatus) *web.JobUsage {
	var cpu, waited time.Duration
	nodes := map[string]web.JobNodeUsage{}
	for _, s := range subtasks {
		cpu, waited = cpu+s.CPU, waited+s.Waited
		if !s.Ended {
			n := nodes[string(s.TaskManager)]
			n.Cores, n.Waiting, n.Memory = n.Cores+s.Cores, max(n.Waiting, s.Waiting), n.Memory+s.Memory
			nodes[string(s.TaskManager)] = n
		}
	}
	u := &web.JobUsage{CPUTime: cpu.Milliseconds(), WaitTime: waited.Milliseconds()}
	for _, tm := range live {
		if n, runs := nodes[string(tm.ID)]; runs {
			n.TaskManager, n.NodeCores = observe.MemberOf(tm.ID), tm.Usage.Cores
			u.Cores, u.Waiting, u.Memory = u.Cores+n.Cores, max(u.Waiting, n.Waiting), u.Memory+n.Memory
			u.Nodes = append(u.Nodes, n)
		}
	}
	if len(u.Nodes) == 0 {
		return nil
	}
	slices.SortFunc(u.Nodes, func(a, b web.JobNodeUsage) int { return cmp.Compare(a.TaskManager, b.TaskManager) })
	return u
}

// NoteLookup implements tables.Host.
func (a *jobs) NoteLookup() { a.env.Workers.NoteLookup() }
