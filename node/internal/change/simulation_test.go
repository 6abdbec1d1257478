package change

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// The simulation has the real state machine and the real metadata. Its jobs are a model, in which each checkpoint commits
// the next number. Commands are delayed and repeated, and their answers are lost.

const tableKey = "table"

type modelJob struct {
	Job
	id       flow.JobID
	version  string
	position int
}

type modelLeader struct {
	term            flow.Term
	phase           metadata.ChangePhase
	since, failedAt time.Duration
	failure         Failure
}

type world struct {
	*testing.T
	seed  int
	rand  *rand.Rand
	store *metadata.Store
	kind  metadata.ChangeKind
	// bounded says that all versions but the first run to their end.
	bounded bool
	now     time.Duration
	calm    bool // no more faults happen
	leader  *modelLeader
	jobs    []*modelJob
	// flaws say how a version misbehaves, by its name.
	flaws     map[string]string
	committed int
	// decided is the action that the leader is about to perform. delayed are commands on their way.
	decided func()
	delayed []func()
}

func (w *world) chance(p float64) bool { return !w.calm && w.rand.Float64() < p }

func (w *world) check(ok bool, format string, args ...any) {
	if !ok {
		w.Fatalf("seed %d: %s\n%+v", w.seed, fmt.Sprintf(format, args...), w.store.Changes())
	}
}

func (w *world) apply(term flow.Term, c metadata.Command) error {
	b, err := metadata.Encode(term, c)
	w.check(err == nil, "%v", err)
	err, _ = w.store.Apply(0, b).(error)
	return err
}

func (w *world) job(id flow.JobID) *modelJob {
	return w.jobs[slices.IndexFunc(w.jobs, func(j *modelJob) bool { return j.id == id })]
}

func (w *world) newest() *modelJob { return w.jobs[len(w.jobs)-1] }

// current is the job that a client would replace. A bounded one may be newer, and not yet in the catalog, or rolled back.
func (w *world) current() *modelJob {
	if !w.bounded {
		return w.newest()
	}
	return w.jobs[slices.IndexFunc(w.jobs, func(j *modelJob) bool { return w.entry(j) == w.store.Object(tableKey) })]
}

// entry is the expected text in the catalog while a job runs.
func (w *world) entry(j *modelJob) string {
	if w.kind == metadata.ChangeTables {
		return j.version + " in " + string(j.id)
	}
	return j.version
}

// request is a client that plans a change for what it sees now, sends it, and is never heard of again.
func (w *world) request() {
	name, old := fmt.Sprint("v", len(w.flaws)+1), w.current()
	w.flaws[name] = []string{"", "", "", "refused", "crashes", "hangs", "slow"}[w.rand.IntN(7)]
	first := &metadata.PutChange{
		Change: metadata.Change{
			ID: name, Step: 1, Kind: w.kind, Phase: metadata.PhaseStopping, Next: flow.JobID(name), Again: flow.JobID(name + "-again"),
			Old: []metadata.Replaced{{Job: old.id, Restart: flow.JobID(name + "-back")}}, Timeout: 20_000, Slots: 1, Claims: []string{tableKey},
			Bounded: w.bounded,
		},
		Expect: []metadata.Setting{{Key: tableKey, Value: metadata.Digest(w.store.Object(tableKey))}},
	}
	if old.State == scheduler.Finished {
		first.Change.Old[0].Restart = ""
	}
	w.delayed = append(w.delayed, func() {
		if old.live() || w.kind == metadata.ChangeTables {
			err := w.apply(w.leader.term, first)
			w.check(err == nil || errors.Is(err, metadata.ErrChanged), "%v", err)
		}
	})
}

// work advances the newest job, which is the only one that may run.
func (w *world) work() {
	j := w.newest()
	flaw := w.flaws[j.version]
	if w.kind == metadata.ChangeTables || j.position > 0 && w.store.Object(tableKey) == j.version {
		flaw = "" // failures of a final version are not part of the change
	}
	switch {
	case !j.live() || !j.Loaded:
	case w.bounded && j.version != "v0":
		w.compute(j)
	case j.State == scheduler.Cancelling && flaw != "crashes" && flaw != "hangs" && w.chance(0.2):
		w.checkpoint(j) // it was in progress
	case j.State == scheduler.Cancelling:
		j.State, j.Ended = scheduler.Cancelled, true
	case j.StoppedAt != "":
		j.State, j.Ended = scheduler.Stopped, true
	case j.State == scheduler.Stopping:
		w.checkpoint(j)
		j.StoppedAt = "savepoint"
	case j.State != scheduler.Running:
		j.State, j.Placed = scheduler.Running, true
	case flaw == "crashes":
		j.State, j.Ended = scheduler.Failed, true
	case flaw == "" || flaw == "slow" && w.rand.IntN(10) == 0:
		w.checkpoint(j)
	}
}

// compute advances a bounded job, whose checkpoints commit nothing.
func (w *world) compute(j *modelJob) {
	switch {
	case j.State == scheduler.Cancelling && !w.chance(0.2):
		j.State, j.Ended = scheduler.Cancelled, true
	case j.State != scheduler.Cancelling && w.rand.IntN(3) > 0:
		j.State, j.Placed, j.Checkpointed = scheduler.Running, true, true
	case w.flaws[j.version] == "crashes":
		j.State, j.Ended = scheduler.Failed, true
	default:
		j.State, j.Ended = scheduler.Finished, true
	}
}

func (w *world) checkpoint(j *modelJob) {
	w.check(j.position == w.committed, "I2: %s commits number %d after %d", j.id, j.position+1, w.committed)
	j.position, w.committed, j.Checkpointed = j.position+1, w.committed+1, true
}

// interrupt is the loss of a worker or of the leader. A request to stop is forgotten.
func (w *world) interrupt() {
	j := w.newest()
	if j.live() && j.State != scheduler.Cancelling {
		j.State, j.Placed = scheduler.Restarting, false
	}
}

func (w *world) elect() {
	w.leader, w.decided = &modelLeader{term: w.leader.term + 1}, nil
	w.check(w.apply(w.leader.term, &metadata.Lead{NodeID: "0123456789abcdef0123456789abcdef"}) == nil, "no leader")
	snapshot, err := w.store.Snapshot()
	w.store = metadata.NewStore()
	w.check(errors.Join(err, w.store.Restore(snapshot)) == nil, "no snapshot")
	w.newest().Loaded = true
	w.interrupt()
}

// lead decides an action, or performs the one that it has decided. The world moves on in between.
func (w *world) lead() {
	open, l := w.store.OpenChanges(), w.leader
	w.check(len(open) < 2, "two changes of one job are open")
	if w.decided != nil {
		w.decided()
		w.decided = nil
		return
	} else if len(open) == 0 {
		*l = modelLeader{term: l.term}
		return
	}
	c := open[0]
	if c.Phase != l.phase {
		l.phase, l.since = c.Phase, w.now
	}
	o := Observation{Jobs: map[flow.JobID]Job{}, Now: flow.Duration(w.now), Elapsed: w.now - l.since, Failure: l.failure}
	o.Failure.For = w.now - l.failedAt
	for _, j := range w.jobs {
		j.Loaded = j.Loaded || !w.chance(0.5)
		o.Jobs[j.id] = j.Job
	}
	a := Decide(c, o)
	w.decided = func() { w.perform(a) }
}

func (w *world) failed(op Op, refusals int) {
	l := w.leader
	if l.failure.Op != op {
		l.failure, l.failedAt = Failure{Op: op, Cause: "injected"}, w.now
	}
	l.failure.Refusals += refusals
}

func (w *world) perform(a Action) {
	switch {
	case a.Op == Wait || a.Op == Checkpoint:
	case w.chance(0.2):
		w.failed(a.Op, 0)
	case a.Op == Start && w.flaws[a.To.ID] == "refused":
		w.failed(a.Op, 1)
	case a.Op >= Record:
		w.propose(a)
	case !w.job(a.Job).live() || !w.job(a.Job).Loaded:
	case a.Op == Cancel:
		w.job(a.Job).State = scheduler.Cancelling
	case w.job(a.Job).StoppedAt == "" && w.chance(0.3): // its savepoint fails
		w.interrupt()
		w.failed(a.Op, 1)
	default:
		w.job(a.Job).State = scheduler.Stopping
	}
}

func (w *world) propose(a Action) {
	c, term, final := &metadata.PutChange{Change: a.To}, w.leader.term, w.newest()
	if a.Op == Start || a.Op == Restart {
		from := w.job(cmp.Or(a.Job, a.To.Old[0].Job))
		final = &modelJob{Job: Job{Recorded: true}, id: cmp.Or(a.As, a.To.Next), version: from.version, position: from.position}
		c.Add = &metadata.Job{ID: final.id}
	}
	if a.Op == Start {
		final.version = a.To.ID
	}
	if a.Commits || a.Op == Restart && w.kind == metadata.ChangeTables {
		c.Write = []metadata.Setting{{Key: tableKey, Value: w.entry(final)}}
	}
	deliver := func() {
		if w.apply(term, c) == nil && c.Add != nil {
			w.check(!w.newest().live(), "I1: %s starts while %s runs", final.id, w.newest().id)
			w.jobs = append(w.jobs, final)
		}
	}
	if w.chance(0.3) {
		w.delayed = append(w.delayed, deliver, deliver)
	}
	// The log keeps the order of one leader's commands, and a leader acts again only when it knows the fate of the last.
	deliver()
	w.leader.failure = Failure{}
}

func (w *world) cancel() {
	for _, c := range w.store.OpenChanges() {
		cancelled, possible := Cancelled(c, "cancelled")
		if possible {
			w.delayed = append(w.delayed, func() { _ = w.apply(w.leader.term, &metadata.PutChange{Change: cancelled}) })
		}
	}
}

func (w *world) step() {
	w.now += time.Second
	switch {
	case len(w.flaws) < 4 && w.chance(0.05):
		w.request()
	case w.chance(0.02):
		w.elect()
	case w.chance(0.03):
		w.interrupt()
	case w.chance(0.015):
		w.cancel()
	case len(w.delayed) > 0 && w.rand.IntN(4) == 0:
		i := w.rand.IntN(len(w.delayed))
		w.delayed[i]()
		w.delayed = slices.Delete(w.delayed, i, i+1)
	case w.rand.IntN(3) == 0:
		w.work()
	default:
		w.lead()
	}
}

func simulate(t *testing.T, seed int) (_ *world, version string) {
	w := &world{
		T: t, seed: seed, rand: rand.New(rand.NewPCG(uint64(seed), 0)), store: metadata.NewStore(), leader: &modelLeader{term: 1},
		kind: []metadata.ChangeKind{metadata.ChangeUpgrade, metadata.ChangeTables}[seed%2], bounded: seed%4 == 3, flaws: map[string]string{},
		jobs: []*modelJob{{Job: Job{Recorded: true, Loaded: true, State: scheduler.Running}, id: "v0", version: "v0"}},
	}
	w.check(w.apply(1, &metadata.PutObject{Key: tableKey, Text: w.entry(w.newest())}) == nil, "no catalog")
	w.request()
	for i := 0; !w.calm || len(w.delayed)+len(w.store.OpenChanges()) > 0; i++ {
		w.check(i < 2000, "I3: a change does not end")
		w.calm = i > 100
		w.step()
	}
	for range 3 {
		w.work()
	}
	j, want := w.current(), scheduler.Running
	if w.bounded && j.version != "v0" {
		want = scheduler.Finished
	}
	w.check(j.State == want && (j == w.newest() || !w.newest().live()), "I3: %s is %v", j.id, j.State)
	w.check(j == w.newest() || w.newest().State != scheduler.Finished, "I2: the rows of %s are not in the catalog", w.newest().id)
	w.check(w.store.Object(tableKey) == w.entry(j), "I4: the catalog has %q while %q runs", w.store.Object(tableKey), w.entry(j))
	w.check(w.apply(w.leader.term, &metadata.PutObject{Key: tableKey, Old: w.entry(j)}) == nil, "the table is still claimed")
	return w, j.version
}

func TestSimulation(t *testing.T) {
	schedules, outcomes := 20_000, map[string]int{}
	if testing.Short() {
		schedules = 2000
	}
	for seed := range schedules {
		w, running := simulate(t, seed)
		version := "v0"
		for _, c := range w.store.Changes() {
			outcomes[fmt.Sprint(c.Kind, " ", c.Bounded, " ", c.Phase, " after starts: ", len(c.Started))]++
			if c.Phase == metadata.PhaseDone {
				version = c.ID
			}
		}
		w.check(running == version, "clients were told that %s runs, and %s does", version, running)
	}
	t.Log(outcomes)
	// Tables: done, rolled back. Bounded ones: done, rolled back in three ways. Upgrades: done in two ways, rolled back in three.
	if len(outcomes) != 11 {
		t.Errorf("the schedules have %d kinds of outcomes", len(outcomes))
	}
}
