package consensus

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

var schedules = flag.Int("schedules", 3, "how many seeded schedules TestAMajorityHasALeader runs")

// fleet is a cluster of servers in a bubble. The test plays the part of gossip.
type fleet struct {
	t         *testing.T
	rand      *rand.Rand
	running   []*server
	stopped   []Config
	made      int
	ports     []string // that are not in use
	committed []string
}

func newFleet(t *testing.T, seed uint64, size int) *fleet {
	f := &fleet{t: t, rand: rand.New(rand.NewPCG(seed, 1))}
	for i := range size + 1 {
		f.ports = append(f.ports, fmt.Sprint("127.0.0.1:", 7000+i))
	}
	for range size {
		f.start(f.newDisk(size), true)
	}
	f.settle()
	return f
}

func (f *fleet) newDisk(expect int) Config {
	f.made++
	return config(f.t, fmt.Sprintf("%c%d", 'a'+f.rand.IntN(26), f.made), expect)
}

// start starts a server at its last address, or at one that another server may have had.
func (f *fleet) start(cfg Config, move bool) {
	if move || !slices.Contains(f.ports, cfg.Bind) {
		cfg.Bind = f.ports[f.rand.IntN(len(f.ports))]
	}
	f.ports = slices.DeleteFunc(f.ports, func(a string) bool { return a == cfg.Bind })
	f.t.Logf("start %s at %s", cfg.NodeID, cfg.Bind)
	f.running = append(f.running, start(f.t, cfg))
	acquaint(f.running...)
}

// stop ends a server, with or without a transfer of leadership.
func (f *fleet) stop(s *server, orderly bool) {
	f.t.Logf("stop %s, orderly: %t, leader: %t", s.cfg.NodeID, orderly, s.Leader().IsLeader)
	if orderly {
		if err := s.Resign(patient(f.t)); err != nil {
			f.t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		f.t.Fatal(err)
	}
	f.running = slices.DeleteFunc(f.running, func(o *server) bool { return o == s })
	f.stopped, f.ports = append(f.stopped, s.cfg), append(f.ports, s.cfg.Bind)
	acquaint(f.running...)
}

// takeStopped picks a stopped server.
func (f *fleet) takeStopped() Config {
	i := f.rand.IntN(len(f.stopped))
	cfg := f.stopped[i]
	f.stopped = slices.Delete(f.stopped, i, i+1)
	return cfg
}

// settle checks the invariant: a majority elects a leader, which has all committed commands and commits another. Then
// it waits until all running servers are seated, as an operator waits for their readiness.
func (f *fleet) settle() {
	f.t.Helper()
	command := fmt.Sprint("c", len(f.committed))
	var head *server
	wait.Until(f.t, "a leader commits a command", func() bool {
		i := slices.IndexFunc(f.running, func(s *server) bool { return s.Leader().IsLeader })
		if i < 0 {
			return false
		}
		head = f.running[i]
		_, err := head.Propose(patient(f.t), []byte(command))
		return err == nil
	})
	f.committed = append(f.committed, command)
	head.sm.mu.Lock()
	got := slices.Compact(slices.Clone(head.sm.all)) // a command with an unknown outcome was proposed again
	head.sm.mu.Unlock()
	if !slices.Equal(got, f.committed) {
		f.t.Fatalf("the leader has the commands %q, want %q", got, f.committed)
	}
	wait.Until(f.t, "all running servers are seated", func() bool {
		acquaint(f.running...)
		return !slices.ContainsFunc(f.running, func(s *server) bool { return !s.Seated() || !slices.Equal(s.servers(), head.servers()) })
	})
}

// Stops, kills, restarts, new disks and new addresses in any order: whenever a majority of the nodes runs, there is a
// leader with all that was committed. The majority may be lost in between. Disks are replaced only while it exists.
func TestAMajorityHasALeader(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*schedules) {
		bubble.Run(t, fmt.Sprint(seed), func(t *testing.T) {
			size := []int{3, 3, 5}[seed%3]
			f := newFleet(t, seed, size)
			for range 14 {
				majority := len(f.running) > size/2
				switch coin := f.rand.IntN(2) == 0; {
				case len(f.stopped) == 0 || majority && f.rand.IntN(2) == 0:
					f.stop(f.running[f.rand.IntN(len(f.running))], coin)
				case majority && f.rand.IntN(2) == 0:
					fresh := f.newDisk(size)
					fresh.Bind = f.takeStopped().Bind
					f.start(fresh, coin)
				default:
					f.start(f.takeStopped(), coin)
				}
				if len(f.running) > size/2 {
					f.settle()
				}
			}
		})
	}
}

// A follower is stopped, the leader is lost meanwhile, and the follower comes back.
func TestARestartKeepsItsVote(t *testing.T) { bubble.Test(t, testARestartKeepsItsVote) }

func testARestartKeepsItsVote(t *testing.T) {
	f := newFleet(t, 0, 3)
	head, rest := leader(t, f.running...)
	f.stop(rest[0], true)
	f.settle()
	if got := Count(head.Servers()); got != (Tally{Voters: 3, LiveVoters: 2}) || got.Survives() != 0 {
		t.Errorf("with one server stopped: %+v", got)
	}
	f.stop(head, false)
	f.start(rest[0].cfg, false)
	f.settle()
}

// A new disk at an old address must not give a server with a stale log the majority.
func TestANewDiskDoesNotVoteForItsPredecessor(t *testing.T) {
	bubble.Test(t, testANewDiskDoesNotVoteForItsPredecessor)
}

func testANewDiskDoesNotVoteForItsPredecessor(t *testing.T) {
	f := newFleet(t, 0, 3)
	head, rest := leader(t, f.running...)
	f.stop(rest[0], false)
	f.settle() // rest[0] misses this command
	f.stop(head, false)
	f.stop(rest[1], false)
	fresh := f.newDisk(0)
	fresh.Bind = rest[1].cfg.Bind
	f.start(fresh, false)
	f.start(rest[0].cfg, false)
	f.running[0].waitLog(t, "has this address now")
	if l := f.running[1].Leader(); l.LeaderID != "" {
		t.Fatalf("there is a leader without the last command: %s", l)
	}
	f.start(head.cfg, false)
	f.settle()
}

func TestALeaderRetires(t *testing.T) { bubble.Test(t, testALeaderRetires) }

func testALeaderRetires(t *testing.T) {
	f := newFleet(t, 0, 3)
	head, rest := leader(t, f.running...)
	if err := head.MayRetire(); err != nil {
		t.Fatal(err)
	}
	members := []cluster.Member{head.member(), rest[0].member(), rest[1].member()}
	members[0].Retiring = true
	for _, s := range f.running {
		s.Observe(members)
	}
	if err := head.AwaitRemoval(patient(t)); err != nil {
		t.Fatal(err)
	}
	rest[0].waitServers(t, slices.Sorted(slices.Values([]string{rest[0].cfg.NodeID, rest[1].cfg.NodeID}))...)
	f.stop(head, false)
	f.settle()
	wait.Until(t, "one voter is left", func() bool { return Count(rest[0].Servers()).Voters+Count(rest[1].Servers()).Voters == 2 })
	next, rest := leader(t, rest...)
	f.stop(rest[0], false)
	if err := next.MayRetire(); !errors.Is(err, ErrNeeded) {
		t.Errorf("the last server may retire: %v", err)
	}
}

// Two followers stand at once. The one that loses must still be able to take over when it is asked to.
func TestTheLoserOfAnElectionCanTakeOver(t *testing.T) {
	bubble.Test(t, testTheLoserOfAnElectionCanTakeOver)
}

func testTheLoserOfAnElectionCanTakeOver(t *testing.T) {
	f := newFleet(t, 0, 3)
	var head, loser *server
	for try := 0; loser == nil; try++ {
		if try == 50 {
			t.Skip("no two candidates have met in one term")
		}
		_, rest := leader(t, f.running...)
		var standing sync.WaitGroup
		for _, s := range rest {
			standing.Go(func() {
				q := raft.TimeoutNowRequest{RPCHeader: s.header()}
				_ = s.trans.TimeoutNow(raft.ServerID(s.cfg.NodeID), s.trans.LocalAddr(), &q, new(raft.TimeoutNowResponse))
			})
		}
		standing.Wait()
		f.settle()
		head, rest = leader(t, f.running...)
		if i := slices.IndexFunc(rest, func(s *server) bool { return s.raft.State() == raft.Candidate }); i >= 0 {
			loser = rest[i]
		}
	}
	term := head.Term()
	head.raft.LeadershipTransferToServer(raft.ServerID(loser.cfg.NodeID), loser.trans.LocalAddr())
	wait.Until(t, "a new election", func() bool { return loser.Term() > term })
}

// The port of a paused process accepts connections and answers nothing.
func TestASilentServerHasNotEnded(t *testing.T) {
	t.Parallel()
	a := start(t, config(t, "a", 0))
	paused, err := net.Listen("tcp", portblock.Address(portblock.For(t)))
	if err != nil {
		t.Fatal(err)
	}
	at := raft.ServerAddress(paused.Addr().String())
	if a.hasEnded("b", at) {
		t.Error("a silent server counts as ended")
	}
	if err := paused.Close(); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "a server that refuses connections counts as ended", func() bool { return a.hasEnded("b", at) })
}

// fullDisk is a MirrorFile that stands in for a disk without space.
type fullDisk struct{ full chan struct{} }

func (fullDisk) Load() ([]byte, error) { return nil, nil }

func (d fullDisk) Save([]byte) error {
	select {
	case <-d.full:
		return syscall.ENOSPC
	default:
		return nil
	}
}

func TestAFullDiskIsReported(t *testing.T) { bubble.Test(t, testAFullDiskIsReported) }

func testAFullDiskIsReported(t *testing.T) {
	cfg, disk := config(t, "a", 1), fullDisk{make(chan struct{})}
	cfg.Mirror = NewMirror(disk, newTally())
	a := start(t, cfg)
	a.await(t, "leadership", anyLeader)
	if err := a.DiskError(); err != nil {
		t.Fatal(err)
	}
	close(disk.full)
	if _, err := a.Propose(patient(t), []byte("too much")); err == nil {
		t.Fatal("a command was committed without being written")
	}
	if err := a.DiskError(); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(err.Error(), cfg.Dir) {
		t.Errorf("the error of the disk is %v", err)
	}
}

func TestCloseHasADeadline(t *testing.T) { bubble.Test(t, testCloseHasADeadline) }

func testCloseHasADeadline(t *testing.T) {
	a := start(t, config(t, "a", 1))
	a.await(t, "leadership", anyLeader)
	entered, release := make(chan struct{}), make(chan struct{})
	a.running.Go(func() {
		close(entered)
		<-release
	})
	<-entered
	if err := a.Close(); err == nil || !strings.Contains(err.Error(), "has not stopped") {
		t.Errorf("Close with a goroutine that hangs: %v", err)
	}
	close(release)
}
