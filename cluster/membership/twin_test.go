package membership

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/testing/bubble"
)

func TestFindTwin(t *testing.T) { bubble.Test(t, testFindTwin) }

func testFindTwin(t *testing.T) {
	a := start(t, config("aaa"))
	b := start(t, config("bbb"), a)
	a.expect(t, cluster.Joined, b.cfg.Name)
	find := func(change func(*Config)) string {
		t.Helper()
		cfg := config("bbb")
		cfg.Log, cfg.Network = slog.New(slog.DiscardHandler), bubble.Network(t)
		change(&cfg)
		twin, err := FindTwin(cfg)
		if err != nil {
			t.Fatal(err)
		}
		if twin == nil {
			return ""
		}
		return twin.Name
	}
	bySeed := func(c *Config) { c.Seeds = []string{a.Self().Gossip} }
	if got := find(bySeed); got != b.cfg.Name {
		t.Errorf("through a third member: %q", got)
	}
	if got := find(func(c *Config) { c.Known = []cluster.Member{b.Self()} }); got != b.cfg.Name {
		t.Errorf("at the node's previous address: %q", got)
	}
	if got := find(func(c *Config) { bySeed(c); c.Meta.ClusterID = "recovered" }); got != "" {
		t.Errorf("in another cluster: %q", got)
	}
	if a.names() != a.cfg.Name+" "+b.cfg.Name || len(a.events) > 0 || strings.Contains(a.logs.String(), "level=ERROR") {
		t.Errorf("the search has disturbed the cluster: %s\n%s", a.names(), a.logs)
	}
	b.Close()
	if got := find(bySeed); got != "" {
		t.Errorf("a node that has moved, while gossip still shows it: %q", got)
	}
}

func TestTheLaterTwinEndsAndTheEarlierOneIsAMemberAgain(t *testing.T) {
	bubble.Test(t, testTheLaterTwinEndsAndTheEarlierOneIsAMemberAgain)
}

func testTheLaterTwinEndsAndTheEarlierOneIsAMemberAgain(t *testing.T) {
	told := make(chan string, 2)
	first, second := config("bbb"), config("bbb")
	second.Meta.Started++
	first.EarlierTwin = func(cluster.Member) { told <- "the original" }
	second.EarlierTwin = func(m cluster.Member) { told <- "the copy, of " + m.Name }
	a := start(t, config("aaa"))
	original := start(t, first, a)
	a.expect(t, cluster.Joined, first.Name)
	copied := start(t, second, a)
	a.expect(t, cluster.Dead, first.Name)
	original.logs.says(t, "another process runs with a copy")
	select {
	case got := <-told:
		if got != "the copy, of "+first.Name {
			t.Errorf("%s was told to end", got)
		}
	case <-patient(t).Done():
		t.Fatal("nobody was told to end")
	}
	copied.Close()
	a.expect(t, cluster.Joined, first.Name)
}

func TestKnownMembersAreCalledWithoutASeed(t *testing.T) {
	bubble.Test(t, testKnownMembersAreCalledWithoutASeed)
}

func testKnownMembersAreCalledWithoutASeed(t *testing.T) {
	b, cfg := start(t, config("bbb")), config("ccc")
	cfg.Known = []cluster.Member{{Gossip: b.Self().Gossip, Meta: cluster.Meta{NodeID: "bbb"}}}
	start(t, cfg)
	b.expect(t, cluster.Joined, cfg.Name)
}
