package actors

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// Job → JobManager and back, within one process. See job_rescale.go.
type (
	reserveSlots struct {
		Job     flow.JobID
		From    *actor.PID
		Request string
		Wants   []scheduler.Want
	}
	slotsReserved struct {
		Request string
		Grants  []scheduler.Grant
		Err     error
		Mixed   bool // scheduler.SlotPool.Mixed
	}
	// handOver says that no slot of the job is left, and asks for a new master that starts in these places.
	handOver struct {
		Job    flow.JobID
		From   *actor.PID
		Placed []scheduler.Grant
		Stops  []StopJob
	}
)

func (m *jobManager) rescale(c actor.Context, msg RescaleJob) {
	msg.room, msg.mixed = m.pool.Room(msg.Job), m.pool.Mixed()
	m.ask(c, msg.Job, msg.Request, msg)
}

// masterOf reports whether pid is the current master of a job.
func (m *jobManager) masterOf(job flow.JobID, pid *actor.PID) bool {
	return m.jobs[job] != nil && m.jobs[job].Equal(pid)
}

func (m *jobManager) reserve(c actor.Context, msg reserveSlots) {
	if m.masterOf(msg.Job, msg.From) {
		grants, err := m.pool.Reserve(msg.Job, msg.Wants)
		c.Send(msg.From, slotsReserved{msg.Request, grants, err, m.pool.Mixed()})
	}
}

func (m *jobManager) handOver(c actor.Context, msg handOver) {
	if !m.masterOf(msg.Job, msg.From) {
		return
	}
	delete(m.jobs, msg.Job)
	c.Poison(msg.From) // not Stop: it passes on the requests that are in its mailbox
	r := &recovery{handedOver: true}
	var places []scheduler.Place
	for _, g := range msg.Placed {
		if m.pool.Hold(msg.Job, g.Place) { // unless its TaskManager is lost
			r.placed, places = append(r.placed, g), append(places, g.Place)
		}
	}
	m.replies(c, m.pool.Keep(msg.Job, places))
	m.spawn(c, msg.Job, r)
	for _, stop := range msg.Stops {
		m.ask(c, msg.Job, stop.Request, stop)
	}
}

// publishSlots tells Jobs how many slots each job could have, and how many it waits for.
func (m *jobManager) publishSlots() {
	all := map[flow.JobID]JobSlots{}
	held, free := m.pool.Holdings()
	for id := range m.jobs {
		all[id] = JobSlots{Held: held[id], Room: held[id] + free}
		if m.pool.Mixed() {
			all[id] = JobSlots{Held: held[id], Room: m.pool.Room(id)}
		}
	}
	for _, d := range m.pool.Waiting() {
		s := all[d.Job]
		s.Waiting = d.Slots
		all[d.Job] = s
	}
	m.env.Jobs.mu.Lock()
	defer m.env.Jobs.mu.Unlock()
	m.env.Jobs.slots = all
}

// JobSlots are the slots of one job, as of the last heartbeat.
type JobSlots struct {
	// Held are those that it has, Waiting those that it has asked for, and Room the most that it could have now.
	Held, Waiting, Room int
}

// SlotsOf reports false for a job that has no master.
func (j *Jobs) SlotsOf(id flow.JobID) (JobSlots, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	s, ok := j.slots[id]
	return s, ok
}
