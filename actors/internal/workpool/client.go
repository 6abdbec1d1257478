package workpool

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/flow"
)

// This file connects subtasks to the pool, and accounts for their CPU time. A turn is one run of a task. A pool is shared while it has
// several jobs, or a recent guest: urgent work outside the pool, such as a look-up. Only a shared pool limits the length of turns, and
// charges them to lanes. queue.go explains lanes, and light and heavy jobs.

const (
	// turnTime is after how many nanoseconds a task should end while jobs compete for the cores.
	turnTime = int64(500 * time.Microsecond)
	// uncontestedTurn replaces it while only the same job waits, and the process has spare threads. Longer turns keep caches warm.
	uncontestedTurn = int64(8 * time.Millisecond)
	// fullTurn is the CPU time, in nanoseconds, of a turn that has probably ended only because its time was over.
	fullTurn = turnTime * 3 / 4
	// guestTime is for how many nanoseconds a pool counts as shared after NoteGuest.
	guestTime = int64(time.Minute)
)

// Account has the totals of a client's finished turns, in nanoseconds.
type Account struct{ CPU, Waited atomic.Int64 }

// Client schedules the tasks of one subtask, on its job's share of one worker. It implements Proto.Actor's Dispatcher.
type Client struct {
	worker  *Worker
	job     flow.JobID
	lane    *lane // of its job on its worker
	account *Account
	lastCPU atomic.Int64 // nanoseconds of its last turn
	left    bool         // tenants.mu guards it
}

// tenants records the jobs and guests that use the cores of a pool.
type tenants struct {
	several    atomic.Bool  // there is more than one job
	guestUntil atomic.Int64 // in Clock.Nanos

	mu   sync.Mutex // guards jobs and its values
	jobs map[flow.JobID]*tenant
}

// tenant is one job in a pool. It is removed when its last client leaves.
type tenant struct {
	clients int
	lanes   map[*Worker]*lane
}

// Join adds a subtask of a job to w. Its turns are added to account.
func (w *Worker) Join(job flow.JobID, account *Account) *Client {
	all := &w.pool.tenants
	all.mu.Lock()
	defer all.mu.Unlock()
	t := all.jobs[job]
	if t == nil {
		t = &tenant{lanes: map[*Worker]*lane{}}
		all.jobs[job] = t
		all.several.Store(len(all.jobs) > 1)
	}
	if t.lanes[w] == nil {
		t.lanes[w] = new(lane)
	}
	t.clients++
	return &Client{worker: w, job: job, lane: t.lanes[w], account: account}
}

// Leave undoes Join. It may be called again, and on nil. Tasks that c schedules afterwards still run.
func (c *Client) Leave() {
	if c == nil {
		return
	}
	all := &c.worker.pool.tenants
	all.mu.Lock()
	defer all.mu.Unlock()
	if c.left {
		return
	}
	c.left = true
	all.jobs[c.job].clients--
	if all.jobs[c.job].clients == 0 {
		delete(all.jobs, c.job)
		all.several.Store(len(all.jobs) > 1)
	}
}

// NoteGuest says that the process has urgent work outside the pool, so that even a single job must share the cores for a while.
func (p *Pool) NoteGuest() {
	if until := p.clock.Nanos() + guestTime; until-p.tenants.guestUntil.Load() > guestTime/64 { // rarely written: all cores read it
		p.tenants.guestUntil.Store(until)
	}
}

func (p *Pool) shared(now int64) bool {
	return p.tenants.several.Load() || now < p.tenants.guestUntil.Load()
}

// Throughput returns how many messages a mailbox may deliver in one task.
func (c *Client) Throughput() int { return c.worker.pool.throughput }

// Schedule queues a task. It never blocks.
func (c *Client) Schedule(run func()) { c.worker.schedule(c.task(run)) }

func (c *Client) task(run func()) task {
	return task{run: run, client: c, since: c.worker.pool.clock.Nanos()}
}

// TurnOver reports whether a task that began at a reading of Clock.Nanos should end, and schedule the rest of its work. It need not
// while a worker is idle, which would steal any task that waits.
func (c *Client) TurnOver(began int64) bool {
	p := c.worker.pool
	if !p.shared(began) || p.idle.Load() > 0 {
		return false
	}
	took := p.clock.Nanos() - began
	return took >= turnTime && (took >= uncontestedTurn || !p.crowding.spare.Load() || c.othersWait())
}

func (c *Client) othersWait() bool {
	c.worker.mu.Lock()
	defer c.worker.mu.Unlock()
	waiting := c.worker.queue.waiting
	return len(waiting) > 1 || len(waiting) == 1 && waiting[0] != c.lane
}

// laneFor returns the lane in which a task waits: that of its job, or the light lane. Among very many busy jobs, none gets enough CPU
// time to count as heavy. So a client whose last turn was full also uses its job's lane. w.mu is held.
func (w *Worker) laneFor(t task) *lane {
	if c := t.client; c != nil && w.pool.shared(t.since) && (c.lane.heavy(t.since) || c.lastCPU.Load() >= fullTurn) {
		return c.lane
	}
	return &w.queue.light
}

// turn runs a task, and charges its job. watch is that of the calling goroutine. Both times are readings of Clock.Nanos.
func (p *Pool) turn(t task, watch *stopwatch, began int64) (ended int64) {
	c := t.client
	if c == nil {
		t.run()
		return p.clock.Nanos()
	}
	c.account.Waited.Add(max(0, began-t.since))
	watch.begin(began)
	t.run()
	ended = p.clock.Nanos()
	cpu := watch.end(began, ended)
	c.account.CPU.Add(cpu)
	if t.lane != nil && p.shared(ended) {
		c.charge(t.lane, cpu, ended)
	}
	return ended
}

// charge counts a turn on the client's own worker, even if another has stolen it.
func (c *Client) charge(from *lane, cpu, now int64) {
	w := c.worker
	if w.pool.threads.clock == nil { // the turn may have been blocked
		cpu = min(cpu, int64(blockedAfter))
	}
	c.lastCPU.Store(cpu)
	w.mu.Lock()
	w.queue.charge(from, c.lane, cpu)
	c.lane.recent.add(now, lightShare*cpu)
	if from == c.lane {
		w.heavyWork.add(now, crowdedShare*cpu)
	}
	loaded := w.heavyWork.exceeds(now, crowdedShare*crowdedBurst)
	w.mu.Unlock()
	if loaded && w.pool.idle.Load() == 0 {
		w.pool.noteCrowding(now)
	}
}
