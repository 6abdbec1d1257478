package change

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// The simulation has the real state machine and the real metadata. The jobs, the leader and the clients are models, each in a file of
// its own. Commands are delayed and repeated, and their answers are lost. After 100 steps the faults end, and all must come to rest.

// The catalog has an entry for the table or job that is changed, and one for a table in a second job, which some changes also end.
const tableKey, sideKey = "table", "side"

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
	// jobs and sideJobs are in the order of their starts.
	jobs, sideJobs []*modelJob
	// flaws say how a version misbehaves, by its name.
	flaws     map[string]string
	committed int
	// slots has the versions of a table whose replication slot exists. Each version reads another source.
	slots map[string]bool
	// final has the changes whose new version has become final.
	final map[string]bool
	// resumes counts the requests to resume.
	resumes int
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
		w.cancelChange()
	case w.kind == metadata.ChangeUpgrade && w.chance(0.01):
		w.endJob()
	case w.isAbandoned() && w.rand.IntN(4) == 0:
		w.resume()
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

func (w *world) atRest() bool {
	j := w.newest()
	return w.calm && len(w.delayed)+len(w.store.OpenChanges()) == 0 && !w.isAbandoned() && (j.Ended || j.State == scheduler.Running)
}

func simulate(t *testing.T, seed int) *world {
	running := Job{Recorded: true, Loaded: true, State: scheduler.Running}
	w := &world{
		T: t, seed: seed, rand: rand.New(rand.NewPCG(uint64(seed), 0)), store: metadata.NewStore(), leader: &modelLeader{term: 1},
		kind: []metadata.ChangeKind{metadata.ChangeUpgrade, metadata.ChangeTables}[seed%2], bounded: seed%4 == 3, flaws: map[string]string{},
		jobs: []*modelJob{{Job: running, id: "v0", version: "v0"}}, sideJobs: []*modelJob{{Job: running, id: "side", version: sideKey}},
		slots: map[string]bool{"v0": true}, final: map[string]bool{},
	}
	w.check(w.apply(1, &metadata.PutObject{Key: tableKey, Text: w.entry(w.newest())}) == nil, "no catalog")
	w.check(w.apply(1, &metadata.PutObject{Key: sideKey, Text: w.entry(w.side())}) == nil, "no catalog")
	w.request()
	for i := 0; !w.atRest(); i++ {
		w.check(i < 5000, "I3: a change does not end")
		w.calm = i > 100
		w.step()
	}
	w.checkVersion()
	if w.kind == metadata.ChangeTables {
		w.checkLeftovers()
	}
	for _, key := range []string{tableKey, sideKey} {
		w.check(w.apply(w.leader.term, &metadata.PutObject{Key: key, Old: w.store.Object(key), Text: "free"}) == nil, "%s is claimed", key)
	}
	return w
}

// checkVersion checks that exactly one version runs, and that the catalog and the outcomes of the changes name it.
func (w *world) checkVersion() {
	j, want := w.current(), scheduler.Running
	if w.bounded && j.version != "v0" {
		want = scheduler.Finished
	}
	w.check(j.State == want && (j == w.newest() || !w.newest().live()), "I3: %s is %v", j.id, j.State)
	w.check(j == w.newest() || w.newest().State != scheduler.Finished, "I2: the rows of %s are not in the catalog", w.newest().id)
	w.check(w.store.Object(tableKey) == w.entry(j), "I4: the catalog has %q while %q runs", w.store.Object(tableKey), w.entry(j))

	told := "v0"
	for _, c := range w.store.Changes() {
		if c.Kind != metadata.ChangeResume && (c.Phase == metadata.PhaseDone || c.Phase == metadata.PhaseFailed && w.final[c.ID]) {
			told = c.ID
		}
	}
	w.check(j.version == told, "clients were told that %s is the version, and %s runs", told, j.version)
}

// checkLeftovers checks that only the jobs in the catalog have checkpoints and replication slots, and that a second job runs if the
// catalog names it.
func (w *world) checkLeftovers() {
	j, side := w.current(), w.side()
	w.check(maps.Equal(w.slots, map[string]bool{j.version: true}), "I6: %s runs with the slots %v", j.id, w.slots)
	named := w.store.Object(sideKey) == w.entry(side)
	w.check(side.live() == named && (named || w.store.Object(sideKey) == ""), "I4: %s is %v, and the catalog has %q", side.id, side.State,
		w.store.Object(sideKey))
	w.check(!j.deleted && !(named && side.deleted), "I6: the checkpoints of a job in the catalog were deleted")
	for _, c := range w.store.Changes() {
		for _, old := range c.Old {
			w.check(c.Phase != metadata.PhaseDone || w.job(old.Job).deleted, "I6: the checkpoints of %s remain", old.Job)
		}
	}
}

func TestSimulation(t *testing.T) {
	schedules, outcomes := 20_000, map[string]int{}
	if testing.Short() {
		schedules = 2000
	}
	for seed := range schedules {
		for _, c := range simulate(t, seed).store.Changes() {
			kind := string(c.Kind)
			if c.Bounded {
				kind = "bounded"
			}
			kind = cmp.Or(string(c.Mode), kind)
			if c.NoRollback {
				kind = "final"
			}
			outcomes[fmt.Sprintf("%s of %d: %s after %d starts", kind, len(c.Old), c.Phase, len(c.Started))]++
		}
	}
	t.Log(outcomes)
	for _, want := range []string{
		"upgrade of 1: done after 1 starts", "upgrade of 1: done after 2 starts", "upgrade of 1: rolled-back after 0 starts",
		"upgrade of 1: rolled-back after 1 starts", "upgrade of 1: rolled-back after 2 starts", "upgrade of 1: failed after 0 starts",
		"upgrade of 1: failed after 1 starts", "upgrade of 1: failed after 2 starts",
		"last-state of 1: done after 1 starts", "last-state of 1: done after 2 starts", "last-state of 1: rolled-back after 2 starts",
		"stateless of 1: done after 1 starts", "stateless of 1: rolled-back after 2 starts",
		"final of 1: done after 1 starts", "final of 1: rolled-back after 1 starts", "final of 1: failed after 1 starts",
		"resume of 1: done after 1 starts", "resume of 1: failed after 1 starts",
		"tables of 1: done after 1 starts", "tables of 1: rolled-back after 1 starts",
		"tables of 2: done after 1 starts", "tables of 2: rolled-back after 2 starts",
		"bounded of 1: done after 1 starts", "bounded of 1: rolled-back after 0 starts", "bounded of 1: rolled-back after 1 starts",
		"bounded of 1: rolled-back after 2 starts",
	} {
		if outcomes[want] == 0 {
			t.Errorf("no schedule has the outcome %q", want)
		}
	}
}
