package membership

import (
	"testing"
	"time"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

func pair(t *testing.T) (a, b *node) {
	a = start(t, config("aaa"))
	b = start(t, config("bbb"), a)
	a.expect(t, cluster.Joined, b.cfg.Name)
	b.expect(t, cluster.Joined, a.cfg.Name)
	return a, b
}

// expectNoDeath checks the events up to an update of other, which comes after all earlier ones.
func (n *node) expectNoDeath(t *testing.T, other *node) {
	t.Helper()
	_ = other.Update(func(m *cluster.Meta) { m.Slots++ }) // a timeout only delays the event
	n.expect(t, cluster.Updated, other.cfg.Name)
	for _, e := range n.seen {
		if e.Kind == cluster.Dead {
			t.Errorf("%s was told: %s", n.cfg.Name, e)
		}
	}
}

func TestSilenceShorterThanTheTimeoutIsNoDeath(t *testing.T) {
	bubble.Test(t, testSilenceShorterThanTheTimeoutIsNoDeath)
}

func testSilenceShorterThanTheTimeoutIsNoDeath(t *testing.T) {
	a, b := pair(t)
	b.isolate(true)
	wait.Elapse(3 * time.Second) // the silence
	b.isolate(false)
	a.expectNoDeath(t, b)
}

func TestTheTimeoutOfASuspicion(t *testing.T) {
	c := tuned(DefaultTimeout)
	if least := time.Duration(c.SuspicionMult) * c.ProbeInterval; least < DefaultTimeout || least > DefaultTimeout+probeInterval {
		t.Errorf("a suspect is dead after %v, want %v", least, DefaultTimeout)
	}
}

// A timer that ran out while this process was paused reports the death of a member that is alive.
func TestAMemberThatIsAliveIsNotAnnouncedDead(t *testing.T) {
	bubble.Test(t, testAMemberThatIsAliveIsNotAnnouncedDead)
}

func testAMemberThatIsAliveIsNotAnnouncedDead(t *testing.T) {
	a, b := pair(t)
	a.noted(note{kind: cluster.Dead, member: b.Self()})
	a.expectNoDeath(t, b)
}

// A firewall that rejects connections for a while looks like a process that has ended.
func TestADeathByRefusalIsTakenBack(t *testing.T) { bubble.Test(t, testADeathByRefusalIsTakenBack) }

func testADeathByRefusalIsTakenBack(t *testing.T) {
	a, b := pair(t)
	b.isolate(true)
	a.Refused(b.Self().Gossip)
	a.expect(t, cluster.Dead, b.cfg.Name)
	b.isolate(false)
	a.expect(t, cluster.Joined, b.cfg.Name)
}
