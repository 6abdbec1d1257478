package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// TaskManagerID names one incarnation of a TaskManager process: one that comes back has another.
type TaskManagerID string

// Place is a slot of a TaskManager.
type Place struct {
	TaskManager TaskManagerID
	Address     string // of the TaskManager
	Slot        int
}

func (p Place) String() string {
	if p.TaskManager == "" {
		return "nowhere"
	}
	return fmt.Sprintf("%s[%d]", p.TaskManager, p.Slot)
}

// TaskManager is what registers with the pool.
type TaskManager struct {
	ID      TaskManagerID
	Address string
	Slots   int
	// Build is what its process runs: a job has slots of one build only.
	Build Build
	// Dir is where its process was started: what relative paths are below.
	Dir string
}

// Want is a share that needs a place. Prefer is the address of the TaskManager that it had before, if any: files of its
// state are there.
type Want struct {
	Share  Share
	Prefer string
	// Avoid is a TaskManager whose disk has failed the share, or "". It is taken only if no other has a free slot.
	Avoid TaskManagerID
}

func (w Want) String() string {
	if w.Prefer == "" {
		return w.Share.String()
	}
	return fmt.Sprintf("%v@%s", w.Share, w.Prefer)
}

// Grant is a place for a share.
type Grant struct {
	Share Share
	Place Place
}

func (g Grant) String() string { return fmt.Sprintf("%v→%v", g.Share, g.Place) }

// Reply is an event for a job: SlotsGranted or SlotsLacking.
type Reply struct {
	Job   flow.JobID
	Event Event
}

func (r Reply) String() string { return fmt.Sprintf("%s: %v", r.Job, r.Event) }

// SlotPool knows the slots of all TaskManagers and which job has which. A request is granted whole or not at all. Requests
// are served in the order in which they came; one that has to wait does not hold up those behind it that fit.
type SlotPool struct {
	placement Placement
	members   []*member            // by ID
	at        map[string][]*member // by address, each by ID
	free      int
	total     int
	requests  []request // oldest first
	builds    builds
	avoided   int // counts the Wants with an Avoid

	reservations []Reservation
}

type member struct {
	TaskManager
	holder []flow.JobID // of each slot; "" is free
	empty  int          // slots that nobody has
	// leaving: it wants to go, and nothing more is put there.
	leaving bool
	kind    *kind // all that have its build
	avoided int   // SlotPool.avoided when it was last avoided; 0 for never
	load    int   // from 0 to loadSteps
}

type request struct {
	job    flow.JobID
	wants  []Want
	lacked SlotsLacking // what the job was told last
}

// untold differs from every true SlotsLacking.
var untold = SlotsLacking{Free: -1}

// free is the number of slots that may be granted.
func (m *member) free() int {
	if m.leaving {
		return 0
	}
	return m.empty
}

// hold notes that slot i has a holder now, or "" for none.
func (p *SlotPool) hold(m *member, i int, job flow.JobID) {
	before := m.free()
	if m.holder[i] == "" {
		m.empty--
	}
	if m.holder[i] = job; job == "" {
		m.empty++
	}
	p.free += m.free() - before
	m.kind.free += m.free() - before
}

// NewSlotPool makes an empty pool.
func NewSlotPool(p Placement) *SlotPool { return &SlotPool{placement: p, at: map[string][]*member{}} }

// Join adds a TaskManager and serves waiting requests with its slots. A TaskManager that is known already is left as it is.
func (p *SlotPool) Join(tm TaskManager) []Reply {
	i, known := p.find(tm.ID)
	if known {
		return nil
	}
	m := &member{TaskManager: tm, holder: make([]flow.JobID, tm.Slots), empty: tm.Slots, kind: p.builds.join(tm)}
	p.members = slices.Insert(p.members, i, m)
	k, _ := slices.BinarySearchFunc(p.at[tm.Address], m, byID)
	p.at[tm.Address] = slices.Insert(p.at[tm.Address], k, m)
	p.free, p.total = p.free+tm.Slots, p.total+tm.Slots
	return p.serve()
}

func byID(a, b *member) int { return cmp.Compare(a.ID, b.ID) }

// Leave says that a TaskManager wants to go: nothing more is put there. The jobs that have slots there, in order of their
// names, must be told TaskManagerLeaving. Once it has none (Vacant) it is taken away with Lose.
func (p *SlotPool) Leave(id TaskManagerID) []flow.JobID {
	i, known := p.find(id)
	if !known {
		return nil
	}
	m := p.members[i]
	if !m.leaving {
		p.free -= m.free()
		m.kind.free -= m.free()
		m.leaving = true
	}
	return m.jobs()
}

// Taken is how many slots of a TaskManager jobs have.
func (p *SlotPool) Taken(id TaskManagerID) int {
	i, known := p.find(id)
	if !known {
		return 0
	}
	return len(p.members[i].holder) - p.members[i].empty
}

// Holders are the jobs that have slots of a TaskManager, one for each slot, by slot.
func (p *SlotPool) Holders(id TaskManagerID) []flow.JobID {
	i, known := p.find(id)
	if !known {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.members[i].holder), func(j flow.JobID) bool { return j == "" })
}

// Vacant reports whether no job has a slot at a TaskManager, or it is not known.
func (p *SlotPool) Vacant(id TaskManagerID) bool {
	i, known := p.find(id)
	return !known || p.members[i].empty == len(p.members[i].holder)
}

// jobs are those that have slots of m.
func (m *member) jobs() []flow.JobID {
	var jobs []flow.JobID
	for _, h := range m.holder {
		if h != "" {
			jobs = append(jobs, h)
		}
	}
	slices.Sort(jobs)
	return slices.Compact(jobs)
}

// Hold notes that a job has a place already: after the JobManager was restarted. It reports false when the place does
// not exist or is another job's.
func (p *SlotPool) Hold(job flow.JobID, at Place) bool {
	i, known := p.find(at.TaskManager)
	if !known || at.Slot < 0 || at.Slot >= len(p.members[i].holder) {
		return false
	}
	m := p.members[i]
	if h := m.holder[at.Slot]; h != "" && h != job {
		return false
	}
	p.hold(m, at.Slot, job)
	return true
}

// Lose removes a TaskManager and returns the jobs that had slots there, in order of their names. They must be told
// TaskManagerLost.
func (p *SlotPool) Lose(id TaskManagerID) []flow.JobID {
	i, known := p.find(id)
	if !known {
		return nil
	}
	m := p.members[i]
	p.members = slices.Delete(p.members, i, i+1)
	there := slices.DeleteFunc(p.at[m.Address], func(x *member) bool { return x == m })
	if p.at[m.Address] = there; len(there) == 0 {
		delete(p.at, m.Address)
	}
	p.free, p.total = p.free-m.free(), p.total-len(m.holder)
	p.builds.lose(m)
	return m.jobs()
}

// Request asks for places for a job, in place of what it asked for before.
func (p *SlotPool) Request(job flow.JobID, wants []Want) []Reply {
	i := slices.IndexFunc(p.requests, func(r request) bool { return r.job == job })
	switch {
	case i >= 0 && len(wants) == 0:
		p.requests = slices.Delete(p.requests, i, i+1)
	case i >= 0:
		p.requests[i].wants = wants
		p.requests[i].lacked = untold
	case len(wants) > 0:
		p.requests = append(p.requests, request{job: job, wants: wants, lacked: untold})
	}
	return p.serve()
}

// Release gives a job's places back. Places that the job does not have are passed over.
func (p *SlotPool) Release(job flow.JobID, places []Place) []Reply {
	for _, at := range places {
		i, known := p.find(at.TaskManager)
		if known && at.Slot >= 0 && at.Slot < len(p.members[i].holder) && p.members[i].holder[at.Slot] == job {
			p.hold(p.members[i], at.Slot, "")
		}
	}
	return p.serve()
}

// Keep takes back all places of a job but some, and its request: its master was replaced, and the new one knows of no others.
func (p *SlotPool) Keep(job flow.JobID, places []Place) []Reply {
	kept := map[Place]bool{}
	for _, at := range places {
		kept[Place{TaskManager: at.TaskManager, Slot: at.Slot}] = true
	}
	for _, m := range p.members {
		for i, h := range m.holder {
			if h == job && !kept[Place{TaskManager: m.ID, Slot: i}] {
				p.hold(m, i, "")
			}
		}
	}
	p.requests = slices.DeleteFunc(p.requests, func(r request) bool { return r.job == job })
	return p.serve()
}

// Held is the number of slots that a job has.
func (p *SlotPool) Held(job flow.JobID) int {
	n := 0
	for _, m := range p.members {
		for _, h := range m.holder {
			if h == job {
				n++
			}
		}
	}
	return n
}

// Count is the number of free slots, of slots, and of TaskManagers.
func (p *SlotPool) Count() (free, total, taskManagers int) {
	return p.free, p.total, len(p.members)
}

func (p *SlotPool) find(id TaskManagerID) (int, bool) {
	return slices.BinarySearchFunc(p.members, id, func(m *member, id TaskManagerID) int { return cmp.Compare(m.ID, id) })
}

// serve grants what can be granted and tells the others what is lacking, when that has changed.
func (p *SlotPool) serve() []Reply {
	var out []Reply
	var left []request
	for _, r := range p.requests {
		if p.available(r.job) >= len(r.wants) {
			if of := p.buildsFor(r.job, len(r.wants)); of.free() >= len(r.wants) {
				out = append(out, Reply{r.job, SlotsGranted{p.grant(r, of)}})
				continue
			}
		}
		left = append(left, r)
	}
	p.requests = left
	for i := range p.requests {
		r := &p.requests[i]
		of := p.buildsFor(r.job, len(r.wants))
		now := p.lacking(of)
		now.Free = min(now.Free, p.available(r.job))
		if r.lacked == now {
			continue
		}
		r.lacked = now
		out = append(out, Reply{r.job, now})
		if p.betterOff(r, of) {
			out = append(out, Reply{r.job, SlotsElsewhere{}})
		}
	}
	return out
}

// grant places r on members of these builds, for which there is room: first what goes back to where it was, then the rest.
func (p *SlotPool) grant(r request, of alike) []Grant {
	grants := make([]Grant, len(r.wants))
	var rest []int
	for i, w := range r.wants {
		there := p.at[w.Prefer]
		k := slices.IndexFunc(there, func(m *member) bool { return m.free() > 0 && of.has(m.kind) })
		if w.Prefer == "" || k < 0 {
			rest = append(rest, i)
			continue
		}
		grants[i] = Grant{w.Share, p.take(there[k], r.job)}
	}
	rank := p.rankingFor(r.job, len(rest))
	for _, i := range rest {
		better := rank.better
		if k, known := p.find(r.wants[i].Avoid); known {
			p.avoided++
			p.members[k].avoided, better = p.avoided, rank.healthier
		}
		m := p.choose(of, better)
		rank.placed(m)
		grants[i] = Grant{r.wants[i].Share, p.take(m, r.job)}
	}
	return grants
}

// choose is the TaskManager that the next slot is taken from; one of these builds has a free slot.
func (p *SlotPool) choose(of alike, better func(a, b *member) bool) *member {
	var best *member
	for _, m := range p.members {
		if m.free() == 0 || !of.has(m.kind) {
			continue
		}
		if best == nil || better(m, best) {
			best = m
		}
	}
	return best
}

func (p *SlotPool) take(m *member, job flow.JobID) Place {
	i := slices.Index(m.holder, "")
	p.hold(m, i, job)
	return Place{TaskManager: m.ID, Address: m.Address, Slot: i}
}
