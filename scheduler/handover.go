package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file has the end of a Job whose work goes on under another plan or in other places: it stops all slots and keeps
// their places, and its successor starts with Recovered.Placed. So attempts of the two plans never overlap (I1).

// Yield asks the job to stop all slots for a successor. Only a cancellation can prevent Yielded after it.
type Yield struct{ Reason string }

// Yielded says that no slot of the job is left. The job still has its places, and takes no more events.
type Yielded struct{}

func (Yield) event()           {}
func (Yielded) effect()        {}
func (e Yield) String() string { return "yield: " + e.Reason }
func (Yielded) String() string { return "yielded" }

// CanYield reports whether the job still reads its input, or is going to.
func (j *Job) CanYield() bool {
	return j.state.live() && j.state != Stopping && j.state != Committing && j.ending == StopRequested{} && !j.yielding
}

// CanCheckpoint reports whether the job may still take a checkpoint.
func (j *Job) CanCheckpoint() bool { return j.state.live() && j.state != Committing && !j.yielding }

func (j *Job) onYield(ev Yield) {
	if !j.CanYield() {
		return
	}
	j.become(Restarting)
	if len(j.requested) > 0 {
		j.do(AllocateSlots{})
	}
	j.yielding, j.reason, j.moveBy, j.requested = true, ev.Reason, 0, nil
	j.releaseAll()
}

// heedsWhileYielding reports whether an event matters to a job that only waits for its slots to stop.
func (j *Job) heedsWhileYielding(ev Event) bool {
	switch ev := ev.(type) {
	case SlotStopped, TaskManagerLost, PullDeployment, TimerFired, CancelRequested:
		return true
	case SlotsGranted:
		var free FreeSlots
		for _, g := range ev.Grants {
			free.Places = append(free.Places, g.Place)
		}
		j.do(free)
	}
	return false
}

// advanceYielding is advance for a job that yields.
func (j *Job) advanceYielding() {
	j.setTimers()
	j.report()
	if j.census.slots[slotAbsent] == len(j.slots) {
		j.do(Yielded{})
	}
}

// place gives shares the places that a predecessor has left.
func (j *Job) place(placed []Grant) {
	for _, g := range placed {
		if sh := j.shareOf[g.Share]; sh != nil {
			sh.had = g.Place.Address
			j.setPlace(sh, g.Place)
		}
	}
}

// Successor places the shares of the next plan. A share keeps its place unless that is on a TaskManager in avoid. The
// others take places that are no longer needed, and wants lists those for which none is left.
func (j *Job) Successor(next *Plan, avoid TaskManagerID) (placed []Grant, wants []Want) {
	shares := next.Shares()
	needed, kept := map[Share]bool{}, map[Share]Place{}
	for _, s := range shares {
		needed[s] = true
	}
	var spare []Place
	for _, sh := range j.shares {
		switch tm := sh.place.TaskManager; {
		case tm == "" || tm == avoid || j.leaving[tm] || sh.vacate:
		case needed[sh.Share]:
			kept[sh.Share] = sh.place
		default:
			spare = append(spare, sh.place)
		}
	}
	for _, s := range shares {
		at, ok := kept[s]
		if !ok && len(spare) > 0 {
			at, spare, ok = spare[0], spare[1:], true
		}
		if ok {
			placed = append(placed, Grant{s, at})
		} else {
			wants = append(wants, Want{Share: s})
		}
	}
	return placed, wants
}

// RegionsAt counts the regions that have a slot on a TaskManager.
func (j *Job) RegionsAt(tm TaskManagerID) int {
	seen := map[*region]bool{}
	for _, s := range j.slots {
		if s.share.place.TaskManager == tm {
			seen[s.region] = true
		}
	}
	return len(seen)
}

// Reserve grants more places to a job at once, or none. Unlike Request it never waits.
func (p *SlotPool) Reserve(job flow.JobID, wants []Want) ([]Grant, error) {
	of := p.buildsFor(job, len(wants))
	free := min(of.free(), p.available(job))
	if free < len(wants) {
		return nil, fmt.Errorf("it needs %d more slots, and %d are free", len(wants), free)
	}
	return p.grant(request{job: job, wants: wants}, of), nil
}

// Mixed reports whether a TaskManager runs another build than the leader, as during an upgrade.
func (p *SlotPool) Mixed() bool {
	return slices.ContainsFunc(p.builds.kinds, func(k *kind) bool { return !k.Same(p.builds.own) })
}

// Holdings counts the slots of each job, and the free ones. Slots of TaskManagers that leave do not count.
func (p *SlotPool) Holdings() (held map[flow.JobID]int, free int) {
	held = map[flow.JobID]int{}
	for _, m := range p.members {
		for _, job := range m.holder {
			if job != "" && !m.leaving {
				held[job]++
			}
		}
	}
	return held, p.free
}

// Demand is how many slots a job waits for.
type Demand struct {
	Job   flow.JobID
	Slots int
}

// Waiting lists the requests that cannot be served yet, by job.
func (p *SlotPool) Waiting() (all []Demand) {
	for _, r := range p.requests {
		all = append(all, Demand{r.job, len(r.wants)})
	}
	slices.SortFunc(all, func(a, b Demand) int { return cmp.Compare(a.Job, b.Job) })
	return all
}
