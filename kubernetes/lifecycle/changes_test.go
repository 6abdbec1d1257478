package lifecycle

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/kubernetes/api"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func leaderWorld(t *testing.T) *world {
	w := stableWorld(t, `upgradeMode: savepoint`)
	w.knowsChanges = true
	return w
}

// beginChange applies a version, and returns when the leader has recorded its change.
func (w *world) beginChange(version string) {
	w.Helper()
	w.apply(`job: {args: [version=` + version + `]}`)
	w.pass()
	w.pass() // the first may have been killed
	if len(w.changes) != 1 {
		w.Fatalf("the leader has %d changes: %s", len(w.changes), api.JSON(w.status))
	}
}

// absent lets time pass without an operator.
func (w *world) absent(seconds int) {
	for range seconds {
		w.tick()
	}
	w.restart()
}

// expectLast is expect for any versions before the last.
func (w *world) expectLast(version string) {
	w.Helper()
	var all []string
	for _, j := range w.jobs[:len(w.jobs)-1] {
		all = append(all, j.version)
	}
	w.expect(strings.Join(append(all, version), " "))
}

// Each disturbance comes after each step of the leader, seen by the operator or not, with a crash of the operator at each moment.
func TestDisturbedChange(t *testing.T) {
	for _, mode := range []string{"savepoint", "last-state", "stateless"} {
		t.Run(mode, func(t *testing.T) { testDisturbedChange(t, mode) })
	}
}

func testDisturbedChange(t *testing.T, mode string) {
	disturbances := map[string]func(*world) (version string){
		"none":         func(*world) string { return "" },
		"cluster lost": func(w *world) string { w.replaceCluster(); return "" },
		"forgotten":    func(w *world) string { w.absent(9); w.changes = nil; return "" },
		"reverted":     func(w *world) string { w.apply(`job: {args: [version=1]}`); return "1" },
		"overtaken":    func(w *world) string { w.apply(`job: {args: [version=3]}`); return "3" },
		"suspended": func(w *world) string {
			w.apply(`job: {state: suspended}`)
			w.await("Suspended")
			w.wasSuspended = true
			w.absent(9)
			if len(w.running()) > 0 {
				w.Error("a job runs")
			}
			w.apply(`job: {state: running}`)
			return ""
		},
	}
	for name, disturb := range disturbances {
		for _, version := range []string{"2", "fails"} {
			for moment := range 12 {
				for at, reached := 1, true; reached && !t.Failed(); at++ {
					t.Run(fmt.Sprint(name, "/", version, "/", moment, "/", at), func(t *testing.T) {
						w := leaderWorld(t)
						w.apply(`job: {upgradeMode: ` + mode + `}`)
						w.discards = mode == "stateless"
						w.crashAt = w.effects + at
						w.beginChange(version)
						[]func(int){w.idle, w.absent}[moment%2](moment / 2)
						reason, last := "Stable", disturb(w)
						if last == "" && version == "fails" {
							reason, last = "RolledBack", "1"
						} else if last == "" {
							last = version
						}
						w.await(reason)
						w.expectLast(last)
						if name == "none" && (len(w.changes) != 1 || w.stops != 0) {
							t.Errorf("%d changes, and %d stops by the operator", len(w.changes), w.stops)
						}
						reached = w.effects >= w.crashAt && moment < 5 // later steps are also reached from these moments
					})
				}
			}
		}
	}
}

func TestRollbackByTheLeaderIsReported(t *testing.T) {
	w := leaderWorld(t)
	w.beginChange("fails")
	w.await("RollingBack")
	if w.status.LifecycleState != api.RollingBack {
		t.Error(w.status.LifecycleState)
	}
	w.await("RolledBack")
	w.idle(100)
	w.expect("1 fails 1")
	if !strings.Contains(w.status.Error, "it is broken") || !slices.Contains(w.events, "Rollback") || !w.changes[0].request.RefusesDrops {
		t.Errorf("%s, %v", w.status.Error, w.events)
	}
}

func TestReadinessTimeoutOfAChange(t *testing.T) {
	w := leaderWorld(t)
	w.stopBlocks = true
	w.beginChange("restarts")
	w.idle(400) // a long savepoint does not count
	w.stopBlocks = false
	w.idle(200)
	w.apply(`flinkConfiguration: {kubernetes.operator.deployment.readiness.timeout: 10 min}`)
	w.idle(200)
	w.expect("1 restarts")
	w.await("RolledBack")
	w.expect("1 restarts 1")
	if !strings.Contains(w.status.Error, "not stable after 10m") {
		t.Error(w.status.Error)
	}
}

func TestUpgradesThatTheLeaderDoesNotGet(t *testing.T) {
	for name, arrange := range map[string]func(*world){
		"old node": func(w *world) { w.refusal = client.ErrOldCluster },
		"conflict": func(w *world) { w.refusal = refusal(http.StatusConflict, "no savepoint now") },
	} {
		t.Run(name, func(t *testing.T) {
			w := leaderWorld(t)
			arrange(w)
			w.apply(`job: {args: [version=2]}`)
			w.await("Stable")
			w.expect("1 2")
			if len(w.changes) > 0 {
				t.Error("the leader has changed the job")
			}
		})
	}
}

func TestLeaderUpgradesAJobThatDeletesItsCheckpoints(t *testing.T) {
	for state, mode := range map[web.JobState]string{"RUNNING": web.UpgradeSavepoint, "RESTARTING": web.UpgradeLastState} {
		w := leaderWorld(t)
		w.deleteOnCancel, w.last().State = true, state
		w.beginChange("2")
		w.await("Stable")
		if w.expect("1 2"); w.requested.Mode != mode || w.stops > 0 {
			t.Errorf("%s: the mode is %s, after %d stops by the operator", state, w.requested.Mode, w.stops)
		}
	}
}

// The first version never gets a checkpoint, and the second has another savepoint.
func TestInitialSavepointAppliesToAChange(t *testing.T) {
	for _, mode := range []string{"savepoint", "last-state", "stateless"} {
		w := newWorld(t, `initialSavepointPath: /initial, upgradeMode: `+mode)
		w.knowsChanges, w.files["/second"], w.files["/third"] = true, snapshot{2, 2000}, snapshot{3, 3000}
		w.apply(`job: {args: [version=restarts]}`)
		w.idle(5)
		w.apply(`job: {args: [version=restarts, try=2], initialSavepointPath: /second}`)
		w.idle(5)
		w.apply(`job: {args: [version=3], initialSavepointPath: /third}`)
		w.await("Stable")
		if len(w.changes) != 2 || len(w.jobs) != 3 || w.jobs[1].from != "/second" || w.last().from != "/third" {
			t.Errorf("%s: after %d changes, job %d has begun from %q", mode, len(w.changes), len(w.jobs), w.last().from)
		}
	}
}

func TestSavepointOfTheScriptAppliesToAChange(t *testing.T) {
	for _, mode := range []string{"savepoint", "last-state", "stateless"} {
		w := newWorld(t, `upgradeMode: `+mode)
		w.knowsChanges, w.scriptSavepoint = true, "/initial"
		w.apply(`job: {args: [version=restarts]}`)
		w.idle(5)
		w.beginChange("2")
		if w.await("Stable"); w.last().from != "/initial" {
			t.Errorf("%s: the job has begun from %q", mode, w.last().from)
		}
	}
}

// The new version gets checkpoints while the operator is away, and the cluster is lost.
func TestInitialSavepointOfALostChangeIsUsedOnce(t *testing.T) {
	check := func(w *world, edit string) {
		w.beginChange("2")
		w.absent(20)
		w.replaceCluster()
		w.apply(edit)
		if w.await("Stable"); len(w.jobs) != 3 || w.last().began != w.jobs[1].count {
			t.Errorf("job %d has begun at %d (%s), and the second had reached %d", len(w.jobs), w.last().began, w.last().from, w.jobs[1].count)
		}
	}
	w := leaderWorld(t)
	w.apply(`job: {initialSavepointPath: /initial, savepointRedeployNonce: 1}`)
	check(w, `job: {args: [version=3]}`)

	w = newWorld(t, `initialSavepointPath: /initial, upgradeMode: stateless`)
	w.knowsChanges = true
	w.apply(`job: {args: [version=restarts]}`)
	w.idle(5)
	check(w, ``)
}

// Whatever happens meanwhile, the job returns to the savepoint exactly once.
func TestRedeploymentIsAChange(t *testing.T) {
	for name, disturb := range map[string]func(*world){
		"none":         func(*world) {},
		"cluster lost": (*world).replaceCluster,
		"forgotten":    func(w *world) { w.absent(9); w.changes = nil },
	} {
		for _, mode := range []string{"savepoint", "stateless"} {
			for moment := range 8 {
				for at, reached := 1, true; reached && !t.Failed(); at++ {
					t.Run(fmt.Sprint(name, "/", mode, "/", moment, "/", at), func(t *testing.T) {
						w := leaderWorld(t)
						w.crashAt = w.effects + at
						w.apply(`job: {upgradeMode: ` + mode + `, initialSavepointPath: /initial, savepointRedeployNonce: 1}`)
						w.beginChange("2")
						[]func(int){w.idle, w.absent}[moment%2](moment / 2)
						disturb(w)
						w.await("Stable")
						w.idle(5)
						w.expectRedeployed()
						reached = w.effects >= w.crashAt
					})
				}
			}
		}
	}
}

// expectRedeployed checks that the second job has begun at the initial savepoint, and each later one where its predecessor has ended.
func (w *world) expectRedeployed() {
	w.Helper()
	for i, j := range w.jobs[1:] {
		if i == 0 && j.from != "/initial" || i > 0 && j.began != w.jobs[i].count {
			w.Errorf("job %d has begun at %d (%s), and its predecessor had reached %d", i+1, j.began, j.from, w.jobs[i].count)
		}
	}
	if len(w.running()) != 1 || w.last().version != "2" || w.requested.Mode != web.UpgradeStateless {
		w.Errorf("%d jobs run, after a change in the mode %s", len(w.running()), w.requested.Mode)
	}
}

func TestRedeploymentThatCannotStartKeepsTheState(t *testing.T) {
	w := leaderWorld(t)
	w.apply(`job: {initialSavepointPath: /typo, savepointRedeployNonce: 1}`)
	w.idle(20)
	w.expectLast("1")
	w.apply(`job: {initialSavepointPath: /initial}`)
	if w.await("Stable"); w.last().from != "/initial" {
		t.Errorf("the job has begun from %q", w.last().from)
	}
}

func TestResumedJobContinuesItsHistory(t *testing.T) {
	w := leaderWorld(t)
	for _, meanwhile := range []func(){func() {}, w.replaceCluster} {
		w.apply(`job: {state: suspended}`)
		w.await("Suspended")
		meanwhile()
		w.apply(`job: {state: running}`)
		w.await("Stable")
	}
	if w.expect("1 1 1"); !slices.Equal(w.resumed, []string{w.jobs[0].ID}) {
		t.Errorf("the leader has resumed %v", w.resumed)
	}
}

// The leader keeps the failing version, and the next spec replaces it by another change.
func TestChangesWithoutRollback(t *testing.T) {
	w := leaderWorld(t)
	w.apply(`flinkConfiguration: {kubernetes.operator.deployment.rollback.enabled: false}, job: {args: [version=restarts]}`)
	w.idle(400)
	w.expect("1 restarts")
	w.apply(`job: {args: [version=refused]}`)
	w.idle(100)
	if refused := len(w.changes) - 1; refused < 2 || refused > 8 {
		t.Errorf("a version that cannot start was tried %d times", refused)
	}
	w.apply(`job: {args: [version=2]}`)
	w.await("Stable")
	w.expectLast("2")
	first, last := w.changes[0].request, w.changes[len(w.changes)-1].request
	if !first.NoRollback || !first.Resets || first.Mode != web.UpgradeSavepoint || last.Mode != web.UpgradeLastState || w.stops > 0 {
		t.Errorf("the requests are %+v and %+v, after %d stops by the operator", first, last, w.stops)
	}
}

func TestStatelessRollbackIsAChange(t *testing.T) {
	w := leaderWorld(t)
	w.discards = true
	w.apply(`job: {upgradeMode: stateless, args: [version=restarts]}`)
	w.await("RolledBack")
	w.expect("1 restarts 1")
	if len(w.changes) != 2 || w.last().began != 0 {
		t.Errorf("after %d changes, the job has begun at %d", len(w.changes), w.last().began)
	}
}

// The job fails while the request is on its way, and the leader records that later.
func TestLateRequestStartsNoSecondJob(t *testing.T) {
	w := leaderWorld(t)
	w.refusal = errNoAnswer
	w.apply(`job: {upgradeMode: last-state, args: [version=2]}`)
	w.pass()
	w.last().State = "FAILED"
	w.idle(30)
	w.refusal = nil
	if _, err := w.BeginChange(t.Context(), w.requested); err != nil {
		t.Fatal(err)
	}
	w.await("Stable")
	w.expect("1 2")
}

// A colleague has applied the wrong mode, and corrects it before the new version has started.
func TestStatelessChangeIsWithdrawn(t *testing.T) {
	w := leaderWorld(t)
	w.apply(`job: {upgradeMode: stateless}`)
	w.beginChange("2")
	w.apply(`job: {upgradeMode: savepoint}`)
	w.await("Stable")
	w.expect("1 1 2")
}

func TestChangeThatCannotBeginLeavesTheJob(t *testing.T) {
	for _, arrange := range []func(*world){
		func(w *world) { w.refusal = refusal(http.StatusBadRequest, "cannot restore") },
		func(w *world) { w.refusal = errNoAnswer },
		func(w *world) { w.stopFails = true },
	} {
		w := leaderWorld(t)
		arrange(w)
		w.apply(`job: {args: [version=2]}`)
		w.await("RolledBack")
		w.expect("1")
	}
}

func TestLastStateEndsABlockedChange(t *testing.T) {
	w := leaderWorld(t)
	w.stopBlocks = true
	w.beginChange("2")
	w.apply(`job: {upgradeMode: last-state}`)
	w.await("Stable")
	w.expect("1 2")
}

func TestDeletionDuringAChangeLeavesNoJob(t *testing.T) {
	for _, begin := range []func(*world, string){(*world).beginChange, (*world).changeByHand} {
		for steps := range 5 {
			w := leaderWorld(t)
			begin(w, "2")
			w.absent(steps)
			w.deleting = true
			for i := 0; i < 20 && !w.status.Operator.Run.Ended(); i++ {
				w.pass()
				w.tick()
			}
			w.absent(9)
			if len(w.running()) > 0 || !w.status.Operator.Run.Ended() {
				t.Errorf("after %d steps: %s", steps, api.JSON(w.status))
			}
		}
	}
}

func TestResourceFollowsChangesByHand(t *testing.T) {
	w := leaderWorld(t)
	w.changeByHand("a")
	w.await("JobChanging")
	w.await("Stable")
	for _, version := range []string{"fails", "b"} {
		w.changeByHand(version)
		w.absent(9)
	}
	w.await("Stable")
	w.expect("1 a fails a b")
	w.last().State = "STOPPED"
	w.await("JobEnded")
	w.changeByHand("b")
	w.await("Stable")
	w.changeByHand("c")
	w.apply(`job: {args: [version=2]}`)
	w.await("Stable")
	w.expect("1 a fails a b b c 2")
}
