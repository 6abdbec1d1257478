package yarn

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/web"
)

// Status is the state of a cluster, as its master publishes it.
type Status struct {
	Attempt int `json:"attempt,omitempty"`
	// Address is the jobmanager's HTTP address. It is empty until the jobmanager takes jobs.
	Address      string      `json:"address,omitempty"`
	Container    string      `json:"container,omitempty"`
	Size         Size        `json:"size,omitzero"`
	TaskManagers []Container `json:"taskmanagers,omitempty"`
	// Reason says why the cluster does not have the containers that it needs.
	Reason string `json:"reason,omitempty"`
	// LastLoss describes the last container that ended without being asked to.
	LastLoss string `json:"last-loss,omitempty"`
}

// Container is the container of a taskmanager.
type Container struct {
	ID   string `json:"id"`
	Node string `json:"node"`
	// Slots is 0 until the taskmanager has joined.
	Slots int `json:"slots"`
	Free  int `json:"free"`
}

// Joined returns the number of taskmanagers that offer slots.
func (s Status) Joined() (n int) {
	for _, c := range s.TaskManagers {
		n += min(1, c.Slots)
	}
	return n
}

const (
	// joinTimeout is how long a container may be without a taskmanager in the cluster. It includes the download of the binary.
	joinTimeout = 3 * time.Minute
	// leaveTimeout replaces it once the taskmanager has joined. YARN takes ten minutes to report the containers of a dead NodeManager.
	leaveTimeout = 30 * time.Second
	// capacityWait is how long a request may be open before the status reports it.
	capacityWait = 5 * time.Second
	// maxBackoff bounds the pause after containers have failed before they joined.
	maxBackoff = 30 * time.Second
)

// member is a container that the master holds.
type member struct {
	Container
	id             message // its ContainerIdProto
	seen, lastBusy time.Time
	joined         bool
}

// pool decides which containers to ask for and which to release. It does no I/O and reads no clock.
type pool struct {
	spec     *spec
	size     Size
	required int // slots
	members  []*member
	failures int // of containers in a row that never joined
	retry    time.Time
	lacking  time.Time // since when containers are missing; zero if none is
	lastLoss string
}

func (p *pool) wanted() int {
	return min(max((p.required+p.spec.Slots-1)/p.spec.Slots, p.size.Min), p.size.Max)
}

// missing returns the number of containers to ask for.
func (p *pool) missing(now time.Time) int {
	if now.Before(p.retry) {
		return 0
	}
	return max(0, p.wanted()-len(p.members))
}

func (p *pool) add(now time.Time, id message, name, node string) {
	p.members = append(p.members, &member{Container: Container{ID: name, Node: node}, id: id, seen: now, lastBusy: now})
	p.lacking = time.Time{}
}

// lose forgets a container that has ended. One that was released is not a member any more, and no loss.
func (p *pool) lose(now time.Time, name, why string) {
	i := slices.IndexFunc(p.members, func(m *member) bool { return m.ID == name })
	if i < 0 {
		return
	}
	if !p.members[i].joined {
		p.retry = now.Add(min(time.Second<<min(p.failures, 10), maxBackoff))
		p.failures++
	}
	p.lastLoss = fmt.Sprintf("%s on %s, at %s: %s", name, p.members[i].Node, now.UTC().Format(time.RFC3339), why)
	p.members = slices.Delete(p.members, i, i+1)
}

// observe takes the jobmanager's view, with the taskmanagers by container, and returns the containers to release.
func (p *pool) observe(now time.Time, required int, taskManagers map[string]web.TaskManager) (release []message) {
	p.required = required
	for _, m := range slices.Clone(p.members) {
		tm, ok := taskManagers[m.ID]
		if m.Slots, m.Free = tm.Slots, tm.Free; ok && !m.joined {
			m.joined, m.lastBusy, p.failures = true, now, 0
		}
		if ok {
			m.seen = now
		}
		if m.Free < m.Slots {
			m.lastBusy = now
		}
		timeout := joinTimeout
		if m.joined {
			timeout = leaveTimeout
		}
		if now.Sub(m.seen) > timeout {
			release = append(release, m.id)
			p.lose(now, m.ID, fmt.Sprintf("its taskmanager has not been in the cluster for %v", timeout))
		}
	}
	for len(p.members) > p.wanted() {
		idlest := slices.MinFunc(p.members, func(a, b *member) int { return a.lastBusy.Compare(b.lastBusy) })
		if len(p.members) <= p.size.Max && (idlest.Free < idlest.Slots || now.Sub(idlest.lastBusy) < p.spec.IdleTimeout) {
			break
		}
		release = append(release, idlest.id)
		p.members = slices.DeleteFunc(p.members, func(m *member) bool { return m == idlest })
	}
	if len(p.members) >= p.wanted() {
		p.lacking = time.Time{}
	} else if p.lacking.IsZero() {
		p.lacking = now
	}
	return release
}

// reason says why the cluster lacks slots, or is "".
func (p *pool) reason(now time.Time) string {
	switch lack := p.wanted() - len(p.members); {
	case p.failures > 0 && (lack > 0 || slices.ContainsFunc(p.members, func(m *member) bool { return !m.joined })):
		return "containers fail before they join; the last was " + p.lastLoss
	case lack > 0 && !p.lacking.IsZero() && now.Sub(p.lacking) > capacityWait:
		return fmt.Sprintf("waiting for %d more containers of %v: the queue %s has no capacity for them", lack, p.spec.TaskManager, p.spec.Queue)
	case p.required > p.size.Max*p.spec.Slots:
		return fmt.Sprintf("the jobs require %d slots, and the maximum of %d taskmanagers has %d",
			p.required, p.size.Max, p.size.Max*p.spec.Slots)
	}
	return ""
}

// firstJobTimeout is how long an application that ends with its jobs waits for the first one.
const firstJobTimeout = 10 * time.Minute

// ending decides when an application that ends with its jobs is over. It goes by the master's own observations, so a new master gives a
// client the whole time again to continue an upgrade.
type ending struct {
	linger time.Duration
	jobs   int
	active time.Time // when the master began, or last saw a new or unfinished job
}

// outcome returns the final status, or 0 while the application goes on. The job that started last decides.
func (e *ending) outcome(now time.Time, jobs []web.Job) (final int64, diagnostics string) {
	unfinished := func(j web.Job) bool { return !j.State.Terminal() || j.Change != "" }
	if e.active.IsZero() || len(jobs) != e.jobs || slices.ContainsFunc(jobs, unfinished) {
		e.jobs, e.active = len(jobs), now
	}
	if len(jobs) == 0 && now.Sub(e.active) > firstJobTimeout {
		return failed, fmt.Sprintf("no job was submitted within %v", firstJobTimeout)
	}
	if len(jobs) == 0 || now.Sub(e.active) < e.linger {
		return 0, ""
	}
	last := slices.MaxFunc(jobs, func(a, b web.Job) int { return cmp.Compare(a.Started, b.Started) })
	diagnostics = fmt.Sprintf("job %s is %s", last.ID, last.State)
	switch last.State {
	case "FAILED":
		return failed, diagnostics + ": " + last.Reason
	case "CANCELLED":
		return killed, diagnostics
	}
	return succeeded, diagnostics
}
