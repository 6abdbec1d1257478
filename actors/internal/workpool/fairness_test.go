package workpool

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
)

func join(p *Pool, worker int, job flow.JobID) *Client {
	return p.Worker(worker).Join(job, new(Account))
}

// fakeThreads are threads whose clocks a test advances. All goroutines are on the thread that it has named last.
type fakeThreads struct {
	on  atomic.Int32
	cpu [2]atomic.Int64
}

func (f *fakeThreads) current() int           { return int(f.on.Load()) }
func (f *fakeThreads) nanos(thread int) int64 { return f.cpu[thread].Load() }

// core is a pool of one worker in a bubble. Timers fire only while its tasks sleep, so the order of turns is always the same.
type core struct {
	*Pool
	clock   *virtualClock
	threads *fakeThreads
	loans   atomic.Int32
	asleep  atomic.Int32 // 1 while Go has no goroutine for the core
}

func onOneCore(t *testing.T, test func(*core)) {
	synctest.Test(t, func(*testing.T) {
		c := &core{clock: &virtualClock{start: time.Now()}, threads: new(fakeThreads)}
		c.Pool = oneWorker(c.clock)
		c.Pool.threads.clock = c.threads
		c.crowding.active = func() int { return 2 - int(c.asleep.Load()) }
		c.BorrowThreads(func() func() { c.loans.Add(1); return func() { c.loans.Add(-1) } })
		test(c)
		wait.Elapse(3 * crowdedFor) // the last timers fire
		if c.loans.Load() != 0 || c.crowding.on.Load() {
			t.Error("an idle pool is crowded")
		}
	})
}

func (c *core) join(job flow.JobID) *Client { return join(c.Pool, 0, job) }

func (c *core) compute(d time.Duration) {
	c.clock.spent.Add(int64(d))
	c.threads.cpu[c.threads.current()].Add(int64(d))
}

// busyJob has subtasks that always want another turn.
type busyJob struct {
	subtasks int
	turn     time.Duration
}

// saturate runs jobs for some time, calls each after each of their turns, and returns their accounts.
func (c *core) saturate(length time.Duration, each func(), jobs ...busyJob) []Account {
	accounts, until := make([]Account, len(jobs)), c.clock.Nanos()+int64(length)
	c.Worker(0).Schedule(func() {
		for i, j := range jobs {
			for range j.subtasks {
				client := c.Worker(0).Join(flow.JobID(fmt.Sprint("busy", i)), &accounts[i])
				var turn func()
				turn = func() {
					if c.clock.Nanos() < until {
						c.compute(j.turn)
						client.Schedule(turn)
						each()
					}
				}
				client.Schedule(turn)
			}
		}
	})
	synctest.Wait()
	return accounts
}

func TestBusyJobsGetEqualTime(t *testing.T) {
	onOneCore(t, func(c *core) {
		c.BorrowThreads(nil) // nothing overtakes
		jobs := []busyJob{{1, 500 * time.Microsecond}, {64, 500 * time.Microsecond}, {2, 20 * time.Millisecond}, {8, 50 * time.Microsecond}}
		accounts := c.saturate(4*time.Second, func() {}, jobs...)
		for i := range accounts {
			if got := time.Duration(accounts[i].CPU.Load()); math.Abs(got.Seconds()-1) > 0.1 {
				t.Errorf("%+v has had %v of 4 s", jobs[i], got)
			}
		}
		if got := time.Duration(accounts[0].Waited.Load()); math.Abs(got.Seconds()-3) > 0.1 {
			t.Errorf("a single subtask has waited for %v of 4 s", got)
		}
	})
}

func TestSmallJobGetsTheNextTurn(t *testing.T) {
	for name, jobs := range map[string][]busyJob{
		"many subtasks": {{64, 100 * time.Microsecond}},
		"slow records":  {{4, 20 * time.Millisecond}},
		"many jobs":     slices.Repeat([]busyJob{{2, 500 * time.Microsecond}}, 30),
	} {
		onOneCore(t, func(c *core) {
			c.BorrowThreads(nil) // nothing overtakes
			small, turns, served, longest := c.join("small"), 0, 0, 0
			c.saturate(4*time.Second, func() {
				turns++
				if asked := turns; turns%20 == 0 && c.clock.Nanos() > int64(2*time.Second) {
					small.Schedule(func() {
						c.compute(50 * time.Microsecond)
						served, longest = served+1, max(longest, turns-asked)
					})
				}
			}, jobs...)
			if served == 0 || longest > 0 {
				t.Errorf("%s: %d turns of the small job have waited for up to %d others", name, served, longest)
			}
		})
	}
}

func TestOneLongTurnDelaysNoOtherSmallJobAfterwards(t *testing.T) {
	onOneCore(t, func(c *core) {
		window, small, turns := c.join("window"), c.join("small"), 0
		c.saturate(time.Second, func() {
			turns++
			switch turns {
			case 100:
				window.Schedule(func() { c.compute(400 * time.Millisecond) })
			case 102:
				small.Schedule(func() {})
			}
		}, busyJob{4, time.Millisecond})
		if waited := time.Duration(small.account.Waited.Load()); waited != 0 {
			t.Errorf("the small job has waited for %v", waited)
		}
	})
}

func TestSmallJobsDoNotStarveABusyOne(t *testing.T) {
	onOneCore(t, func(c *core) {
		jobs := append([]busyJob{{1, time.Millisecond}}, slices.Repeat([]busyJob{{1, 100 * time.Microsecond}}, 100)...)
		if got := time.Duration(c.saturate(time.Second, func() {}, jobs...)[0].CPU.Load()); math.Abs(got.Seconds()-0.2) > 0.02 {
			t.Errorf("it has had %v of 1 s", got)
		}
	})
}

func TestTurnsAreLimitedOnlyInASharedPool(t *testing.T) {
	onOneCore(t, func(c *core) {
		first := c.join("a")
		check := func(when string, want bool) {
			first.Schedule(func() {
				began := c.clock.Nanos()
				early := first.TurnOver(began)
				c.compute(time.Duration(turnTime))
				if got := first.TurnOver(began); early || got != want {
					t.Errorf("%s: the turn is over at its start: %v, and later: %v", when, early, got)
				}
			})
			synctest.Wait()
		}
		c.join("a")
		check("alone", false)
		b1, b2 := c.join("b"), c.join("b")
		b1.Leave()
		b1.Leave()
		check("beside a job", true)
		b2.Leave()
		check("after that job", false)
		c.NoteGuest()
		check("beside a guest", true)
		wait.Elapse(time.Duration(guestTime)) // the guest has gone
		check("after the guest", false)
	})
}

func TestOnlyACrowdedPoolBorrowsThreads(t *testing.T) {
	onOneCore(t, func(c *core) {
		c.saturate(time.Second, func() {}, busyJob{4, time.Millisecond})
		small := c.join("small")
		for range 100 {
			small.Schedule(func() { c.compute(time.Millisecond) })
			wait.Elapse(50 * time.Millisecond) // a trickle
		}
		if c.loans.Load() != 0 || c.clock.timers != 0 {
			t.Errorf("a job alone and a trickle have taken %d loans and %d timers", c.loans.Load(), c.clock.timers)
		}
		c.saturate(time.Second, func() {}, busyJob{4, time.Millisecond})
		if c.loans.Load() != 1 {
			t.Errorf("%d loans, want 1", c.loans.Load())
		}
	})
}

func TestTurnsAreLongerUntilAnotherJobWaits(t *testing.T) {
	onOneCore(t, func(c *core) {
		small, busy := c.join("small"), c.join("busy0")
		c.saturate(time.Second, func() {}, busyJob{1, time.Millisecond})
		busy.Schedule(func() {
			began := c.clock.Nanos()
			c.join("busy0").Schedule(func() {})
			c.compute(time.Millisecond)
			before, atTheLatest := busy.TurnOver(began), busy.TurnOver(began-uncontestedTurn)
			small.Schedule(func() {})
			if after := busy.TurnOver(began); before || !atTheLatest || !after {
				t.Errorf("the turn is over for its own job: %v, later: %v, and for another: %v", before, atTheLatest, after)
			}
		})
	})
}

// A small job overtakes any long turn. The busy job's other subtasks do so only if that turn leaves its core unused.
func TestWhoOvertakesALongTurn(t *testing.T) {
	const long = 50 * time.Millisecond
	for name, x := range map[string]struct {
		previous, cpu  time.Duration
		asleep         int32
		small, sibling time.Duration // their waits
	}{
		"computes":                   {0, long, 0, blockedAfter, long},
		"computes again":             {long, long, 0, 0, long},
		"blocks while others work":   {0, 0, 0, blockedAfter, blockedAfter},
		"blocks after a computation": {0, long / 2, 1, blockedAfter, blockedAfter},
	} {
		onOneCore(t, func(c *core) {
			small, slow, sibling := c.join("small"), c.join("busy0"), c.join("busy0")
			c.saturate(time.Second, func() {}, busyJob{1, time.Millisecond})
			wait.Elapse(2 * blockedAfter) // the last watchdog fires
			slow.lastCPU.Store(int64(x.previous))
			slow.Schedule(func() {
				c.threads.cpu[0].Add(int64(x.cpu))
				c.asleep.Store(x.asleep)
				c.threads.on.Store(1)
				sibling.Schedule(func() {})
				small.Schedule(func() {})
				wait.Elapse(long) // the watchdog fires meanwhile
				c.threads.on.Store(0)
			})
			wait.Elapse(2 * long) // all have run
			smallWait, siblingWait := time.Duration(small.account.Waited.Load()), time.Duration(sibling.account.Waited.Load())
			if cpu := time.Duration(slow.account.CPU.Load()); smallWait != x.small || siblingWait != x.sibling || cpu != x.cpu {
				t.Errorf("a turn that %s has used %v; the small job has waited for %v, and the sibling for %v", name, cpu, smallWait, siblingWait)
			}
		})
	}
}

func TestGoCountsActiveGoroutines(t *testing.T) {
	wait.Until(t, "this goroutine is counted", func() bool { return activeGoroutines() > 0 })
}
