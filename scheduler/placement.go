package scheduler

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Placement says how places are chosen among TaskManagers that have free slots.
type Placement uint8

const (
	// Fill uses up one TaskManager before the next. Flink's default.
	Fill Placement = iota
	// Spread levels the use of all TaskManagers: cluster.evenly-spread-out-slots.
	Spread
	// ByLoad keeps each job on few TaskManagers, and chooses the least loaded ones.
	ByLoad
)

const (
	// loadSteps is the resolution of a TaskManager's load. Smaller differences are noise.
	loadSteps = 8
	// slotSteps is the load that a TaskManager's slots add when all are taken. It spreads jobs that are idle, or too new to be measured.
	slotSteps = loadSteps / 2
)

// SetLoad notes which share of a TaskManager's cores its jobs use, from 0 to 1. It affects only later grants.
func (p *SlotPool) SetLoad(id TaskManagerID, load float64) {
	if i, known := p.find(id); known {
		p.members[i].load = int(min(load, 1) * loadSteps)
	}
}

// ranking orders the TaskManagers for the next slot of one request.
type ranking struct {
	placement Placement
	missing   int              // slots that are still to be placed
	hosts     map[*member]bool // where the job has slots; only ByLoad reads it
}

func (p *SlotPool) rankingFor(job flow.JobID, missing int) *ranking {
	r := &ranking{placement: p.placement, missing: missing, hosts: map[*member]bool{}}
	if p.placement != ByLoad || missing == 0 {
		return r
	}
	for _, m := range p.members {
		if m.free() > 0 && slices.Contains(m.holder, job) {
			r.hosts[m] = true
		}
	}
	return r
}

// placed notes that a slot of m was taken.
func (r *ranking) placed(m *member) {
	r.hosts[m] = true
	r.missing--
}

// healthier prefers the member whose disk has failed longer ago. So a share does not go back and forth between two bad disks.
func (r *ranking) healthier(a, b *member) bool {
	return a.avoided < b.avoided || a.avoided == b.avoided && r.better(a, b)
}

// better reports whether the next slot should be on a rather than b. Fill prefers fewer free slots, and Spread a larger share of free
// slots. ByLoad prefers a TaskManager that already runs the job, then one that keeps the job on fewer nodes, and then the lower load.
// Fractions are compared by cross-multiplying.
func (r *ranking) better(a, b *member) bool {
	switch {
	case r.placement == Fill:
		return a.free() < b.free()
	case r.placement == Spread: // the larger share of free slots
		return cmp.Or(b.free()*len(a.holder)-a.free()*len(b.holder), a.load-b.load) < 0
	case r.hosts[a] != r.hosts[b]:
		return r.hosts[a]
	}
	return cmp.Or(r.nodesLike(a)-r.nodesLike(b), a.burden()*len(b.holder)-b.burden()*len(a.holder)) < 0
}

// nodesLike returns how many TaskManagers the rest of the request would need, if each had as many free slots as m.
func (r *ranking) nodesLike(m *member) int { return (r.missing + m.free() - 1) / m.free() }

// burden is the load of m including its taken slots, multiplied by its number of slots to make it an integer.
func (m *member) burden() int { return m.load*len(m.holder) + slotSteps*(len(m.holder)-m.empty) }
