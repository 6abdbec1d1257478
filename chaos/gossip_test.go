package chaos

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/membership"
	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// gossip is a process that is a member and nothing else. It prints who is there. Its arguments are name, bind address,
// advertised address, and the seeds with commas.
func gossip() {
	m, err := membership.Start(membership.Config{
		Name: os.Args[1], Bind: os.Args[2], Advertise: os.Args[3], Seeds: strings.Split(os.Args[4], ","), RejoinEvery: 300 * time.Millisecond,
		Meta:  cluster.Meta{NodeID: os.Args[1], ClusterID: "chaos", Roles: cluster.TaskManager},
		Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	for {
		wait.Elapse(20 * time.Millisecond) // between two reports
		var names []string
		for _, member := range m.Members() {
			names = append(names, member.Name)
		}
		slices.Sort(names)
		fmt.Println(strings.Join(names, " "))
	}
}

// TestGossip has three members of real gossip behind each kind of network, and cuts one of them off.
func TestGossip(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes, and waits until they are called dead")
	}
	for _, kind := range []string{NetProxy, NetNetns} {
		t.Run(kind, func(t *testing.T) {
			n, err := newNetwork(t.Context(), kind, 3)
			if err != nil {
				t.Skip(err)
			}
			defer func() {
				if err := n.Close(); err != nil {
					t.Error(err)
				}
			}()
			logs := members(t, n)
			mustSee(t, logs, "at first", "m0 m1 m2", "m0 m1 m2", "m0 m1 m2")
			cut := func(on bool) {
				for _, l := range [][2]int{{0, 1}, {1, 0}, {0, 2}, {2, 0}} {
					if err := n.Cut(l[0], l[1], on); err != nil {
						t.Fatal(err)
					}
				}
			}
			cut(true)
			mustSee(t, logs, "when cut off", "m0", "m1 m2", "m1 m2")
			cut(false)
			mustSee(t, logs, "when mended", "m0 m1 m2", "m0 m1 m2", "m0 m1 m2")
		})
	}
}

// members starts the processes and returns their logs.
func members(t *testing.T, n Network) (logs []string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	l := launch.New()
	t.Cleanup(l.Close)
	t.Setenv(helperEnv, "gossip")
	dir := t.TempDir()
	for i := range 3 {
		bind, advertise := n.Gossip(i), n.Gossip(i)
		if p, ok := n.(*proxy); ok {
			bind = local(p.nodes[i].own.gossip)
		}
		name := fmt.Sprintf("m%d", i)
		seeds := n.Gossip((i+1)%3) + "," + n.Gossip((i+2)%3)
		log := filepath.Join(dir, name)
		p, err := start(l, name, n.Command(i, []string{self, name, bind, advertise, seeds}), log)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Kill)
		n.Started(i, p.PID)
		logs = append(logs, log)
	}
	return logs
}

// mustSee waits until the last lines of the logs are these.
func mustSee(t *testing.T, logs []string, when string, want ...string) {
	t.Helper()
	wait.For(t, "the members are seen "+when, func() error {
		var got []string
		for _, l := range logs {
			b, err := os.ReadFile(l)
			if err != nil {
				t.Fatal(err)
			}
			whole := b[:strings.LastIndexByte(string(b), '\n')+1]
			got = append(got, lastLine(string(whole)))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("they see %q, and should %q", got, want)
		}
		return nil
	})
}
