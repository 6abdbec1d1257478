package consensus

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// patience bounds every wait; it is far above what is needed.
const patience = 30 * time.Second

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

// tally appends commands.
type tally struct {
	mu  sync.Mutex
	all []string
}

func newTally() *tally { return new(tally) }

func (m *tally) Apply(_ uint64, c []byte) any {
	m.mu.Lock()
	defer m.mu.Unlock()
	if string(c) == "from the future" {
		return fmt.Errorf("unknown command: %w", cluster.ErrNewer)
	}
	m.all = append(m.all, string(c))
	return len(m.all)
}

func (m *tally) Snapshot() ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var b []byte
	for _, s := range m.all {
		b = append(binary.AppendUvarint(b, uint64(len(s))), s...)
	}
	return b, nil
}

func (m *tally) Restore(b []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all = nil
	for len(b) > 0 {
		n, w := binary.Uvarint(b)
		m.all = append(m.all, string(b[w:w+int(n)]))
		b = b[w+int(n):]
	}
	return nil
}

// waitFor waits until the machine has just these commands.
func (m *tally) waitFor(t *testing.T, want ...string) {
	t.Helper()
	wait.For(t, fmt.Sprintf("the state machine has %q", want), func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		if !slices.Equal(m.all, want) {
			return fmt.Errorf("it has %q", m.all)
		}
		return nil
	})
}

// logs collects what a node logs.
type logs struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logs) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *logs) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

type server struct {
	*Node
	sm   *tally
	logs *logs
	cfg  Config
	// events are all announced leaderships.
	events chan Leadership
}

func config(t *testing.T, id string, expect int) Config {
	return Config{
		NodeID: id, Dir: filepath.Join(t.TempDir(), id), Bind: "127.0.0.1:0", Control: id + ":6123",
		ClusterID: func() string { return "test" }, Expect: expect, Clock: timeservice.Wall{}, Network: bubble.Network(t),
		ElectionTimeout: 10 * patience, // so no test passes by waiting for Raft's timers
	}
}

func start(t *testing.T, cfg Config) *server {
	t.Helper()
	s := &server{sm: newTally(), logs: &logs{}, events: make(chan Leadership, 1000)}
	cfg.Machine, cfg.Log = s.sm, slog.New(slog.NewTextHandler(s.logs, nil))
	cfg.Changed = func(l Leadership) { s.events <- l }
	s.cfg = cfg
	n, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	s.Node = n
	t.Cleanup(func() {
		n.Close()
		if t.Failed() {
			t.Logf("log of %s:\n%s", cfg.NodeID, s.logs)
		}
	})
	return s
}

func (s *server) member() cluster.Member {
	return cluster.Member{Name: "jobmanager-" + s.cfg.NodeID, Meta: cluster.Meta{
		NodeID: s.cfg.NodeID, ClusterID: s.cfg.ClusterID(), Roles: cluster.JobManager, Control: s.cfg.Control,
		Raft: s.RaftAddress(), Bootstrapped: s.Bootstrapped(),
	}}
}

// acquaint shows all servers to each other.
func acquaint(all ...*server) {
	var ms []cluster.Member
	for _, s := range all {
		ms = append(ms, s.member())
	}
	for _, s := range all {
		s.Observe(ms)
	}
}

func (s *server) await(t *testing.T, what string, ok func(Leadership) bool) Leadership {
	t.Helper()
	l, err := s.wait(patient(t), ok)
	if err != nil {
		t.Fatalf("%s: %s: %v; last: %s", s.cfg.NodeID, what, err, l)
	}
	return l
}

func anyLeader(l Leadership) bool { return l.LeaderID != "" }

// leader waits until all of all agree on a leader, and gives it and the others.
func leader(t *testing.T, all ...*server) (*server, []*server) {
	t.Helper()
	for range 100 {
		first := all[0].await(t, "a leader", anyLeader)
		agreed := true
		var head *server
		var rest []*server
		for _, s := range all {
			l := s.await(t, "the same leader", func(l Leadership) bool { return l.LeaderID != "" && l.Term >= first.Term })
			agreed = agreed && l.LeaderID == first.LeaderID && l.Term == first.Term
			if l.IsLeader {
				head = s
			} else {
				rest = append(rest, s)
			}
		}
		if agreed && head != nil {
			return head, rest
		}
	}
	t.Fatal("no agreement on a leader")
	return nil, nil
}

func (s *server) propose(t *testing.T, command string) any {
	t.Helper()
	got, err := s.Propose(patient(t), []byte(command))
	if err != nil {
		t.Fatalf("propose %q: %v", command, err)
	}
	return got
}

func (s *server) waitServers(t *testing.T, want ...string) {
	t.Helper()
	wait.For(t, fmt.Sprintf("the servers are %q", want), func() error {
		var got []string
		for _, v := range s.Servers() {
			got = append(got, v.NodeID)
		}
		if !slices.Equal(got, want) {
			return errors.Join(fmt.Errorf("they are %q", got), s.Barrier(patient(t)))
		}
		return nil
	})
}

func TestSingleServerSurvivesItsRestart(t *testing.T) {
	bubble.Test(t, testSingleServerSurvivesItsRestart)
}

func testSingleServerSurvivesItsRestart(t *testing.T) {
	cfg := config(t, "a", 1)
	s := start(t, cfg)
	l := s.await(t, "leadership", anyLeader)
	if !l.IsLeader || l.Control != "a:6123" || l.LeaderID != "a" || !s.Leads(l.Term) {
		t.Errorf("leadership %+v", l)
	}
	if got := s.propose(t, "one"); got != 1 {
		t.Errorf("result %v, want 1", got)
	}
	s.propose(t, "two")
	if err := s.Confirm(patient(t)); err != nil {
		t.Error(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Propose(t.Context(), []byte("late")); !errors.Is(err, ErrClosed) {
		t.Errorf("propose after Close: %v", err)
	}
	last := Leadership{}
	for len(s.events) > 0 {
		last = <-s.events
	}
	if last.IsLeader || last.Term != l.Term {
		t.Errorf("the last event is %+v, want the end of term %d", last, l.Term)
	}

	again := start(t, cfg) // another port
	l2 := again.await(t, "leadership", anyLeader)
	if !l2.IsLeader || l2.Term <= l.Term {
		t.Errorf("after the restart %+v, before %+v", l2, l)
	}
	again.sm.waitFor(t, "one", "two") // was applied before leadership was announced
	if got := again.propose(t, "three"); got != 3 {
		t.Errorf("result %v, want 3", got)
	}
}

func TestSnapshotAndRestart(t *testing.T) { bubble.Test(t, testSnapshotAndRestart) }

func testSnapshotAndRestart(t *testing.T) {
	cfg := config(t, "a", 1)
	s := start(t, cfg)
	s.await(t, "leadership", anyLeader)
	s.propose(t, "one")
	if err := s.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	s.propose(t, "two")
	s.Close()
	again := start(t, cfg)
	again.await(t, "leadership", anyLeader)
	again.sm.waitFor(t, "one", "two")
}

// Close answers entries that are committed and wait for the state machine.
func TestCloseAnswersWaitingEntries(t *testing.T) {
	t.Parallel()
	s := start(t, config(t, "a", 1))
	s.await(t, "leadership", anyLeader)
	ctx := patient(t)
	var last raft.Future
	s.sm.mu.Lock()
	for range 20 { // one by one: after the shutdown raft applies each batch with a chance of a half
		before := s.raft.AppliedIndex()
		last = s.raft.Apply([]byte("waits"), 0)
		wait.Until(t, "the entry is committed", func() bool { return s.raft.AppliedIndex() != before })
	}
	down := s.raft.Shutdown()
	s.sm.mu.Unlock()
	answered := make(chan error, 1)
	go func() { answered <- errors.Join(down.Error(), s.Close(), s.outcome(last)) }()
	select {
	case <-answered:
	case <-ctx.Done():
		t.Error("an entry is never answered")
	}
}

// A proposal that is in the log at Close has been applied, or may be.
func TestCloseAnswersWaitingProposals(t *testing.T) {
	t.Parallel()
	s := start(t, config(t, "a", 1))
	s.await(t, "leadership", anyLeader)
	const proposals = 20
	ctx, answers := patient(t), make(chan error, proposals)
	s.sm.mu.Lock()
	for range proposals {
		before := s.raft.AppliedIndex()
		go func() { _, err := s.Propose(ctx, []byte("waits")); answers <- err }()
		wait.Until(t, "the entry is committed", func() bool { return s.raft.AppliedIndex() != before })
	}
	down := s.raft.Shutdown()
	s.sm.mu.Unlock()
	if err := errors.Join(down.Error(), s.Close()); err != nil {
		t.Fatal(err)
	}
	for range proposals {
		if err := <-answers; ctx.Err() != nil || err != nil && !errors.Is(err, ErrUncertain) {
			t.Fatalf("a proposal has ended with %v", err)
		}
	}
}

func three(t *testing.T, changes ...func(*Config)) []*server {
	var all []*server
	for _, id := range []string{"a", "b", "c"} {
		cfg := config(t, id, 3)
		for _, change := range changes {
			change(&cfg)
		}
		all = append(all, start(t, cfg))
	}
	return all
}

func TestThreeServersAndTheDeathOfTheLeader(t *testing.T) {
	bubble.Test(t, testThreeServersAndTheDeathOfTheLeader)
}

func testThreeServersAndTheDeathOfTheLeader(t *testing.T) {
	all := three(t)
	acquaint(all[:2]...)
	acquaint(all...)
	head, rest := leader(t, all...)
	head.propose(t, "one")
	for _, s := range all {
		s.sm.waitFor(t, "one")
	}
	_, err := rest[0].Propose(patient(t), []byte("wrong address"))
	var other *NotLeaderError
	if !errors.As(err, &other) || other.Control != head.cfg.Control || other.LeaderID != head.cfg.NodeID {
		t.Errorf("propose on a follower: %v", err)
	}
	before := head.Leader().Term

	began := time.Now()
	head.Close()
	acquaint(rest...)
	for _, s := range rest {
		s.await(t, "another leader", func(l Leadership) bool { return l.LeaderID != "" && l.Term > before })
	}
	t.Logf("failover after %v", time.Since(began).Round(time.Millisecond))
	next, _ := leader(t, rest...)
	next.propose(t, "two")

	back := start(t, head.cfg) // on another port: gossip says where
	acquaint(append(rest, back)...)
	back.sm.waitFor(t, "one", "two")
	next.waitServers(t, "a", "b", "c")
}

func TestLeadershipIsHandedOver(t *testing.T) { bubble.Test(t, testLeadershipIsHandedOver) }

func testLeadershipIsHandedOver(t *testing.T) {
	all := three(t)
	acquaint(all...)
	head, rest := leader(t, all...)
	before := head.Leader().Term
	if err := head.Resign(patient(t)); err != nil {
		t.Fatal(err)
	}
	head.await(t, "the end of its leadership", func(l Leadership) bool { return !l.IsLeader })
	rest[0].await(t, "another leader", func(l Leadership) bool { return l.LeaderID != "" && l.Term > before })
}

// TestOneOfTwoLeaves: the leader of two gives its heir a vote, and takes its own with it; the heir goes on alone.
func TestOneOfTwoLeaves(t *testing.T) { bubble.Test(t, testOneOfTwoLeaves) }

func testOneOfTwoLeaves(t *testing.T) {
	head, heir := start(t, config(t, "a", 1)), start(t, config(t, "b", 0))
	acquaint(head, heir)
	head.waitServers(t, "a", "b")
	if err := head.Resign(patient(t)); err != nil {
		t.Fatal(err)
	}
	head.Close()
	heir.await(t, "its leadership", func(l Leadership) bool { return l.IsLeader })
	heir.propose(t, "alone")
}

func TestALeaderWithoutMajoritySteps(t *testing.T) {
	bubble.Test(t, testALeaderWithoutMajoritySteps)
}

func testALeaderWithoutMajoritySteps(t *testing.T) {
	all := three(t, func(c *Config) { c.ElectionTimeout = 2 * time.Second })
	acquaint(all...)
	head, rest := leader(t, all...)
	for _, s := range rest {
		s.Close()
	}
	head.await(t, "the end of its leadership", func(l Leadership) bool { return !l.IsLeader })
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	_, err := head.Propose(ctx, []byte("lost"))
	var other *NotLeaderError
	if !errors.As(err, &other) && !errors.Is(err, ErrUncertain) {
		t.Errorf("propose without a majority: %v", err)
	}
}

func TestServersComeAndGo(t *testing.T) { bubble.Test(t, testServersComeAndGo) }

func testServersComeAndGo(t *testing.T) {
	cfg := config(t, "a", 1)
	cfg.RemoveDeadAfter = 300 * time.Millisecond
	a := start(t, cfg)
	a.await(t, "leadership", anyLeader)
	a.propose(t, "one")
	b := start(t, config(t, "b", 0))
	if b.Bootstrapped() {
		t.Error("a server that expects none has bootstrapped")
	}
	acquaint(a, b)
	a.waitServers(t, "a", "b")
	b.sm.waitFor(t, "one")
	b.await(t, "the leader's address", func(l Leadership) bool { return l.Control == "a:6123" })
	c := start(t, config(t, "c", 0))
	acquaint(a, b, c)
	a.waitServers(t, "a", "b", "c")

	wait.Until(t, "three voters", func() bool { return Count(a.Servers()).Voters == 3 })
	if err := a.Remove(patient(t), "c"); !errors.Is(err, ErrNeeded) {
		t.Errorf("removal of a running server: %v", err)
	}
	if err := a.Remove(patient(t), "x"); !errors.Is(err, ErrNoSeat) {
		t.Errorf("removal of a stranger: %v", err)
	}
	c.Close()
	acquaint(a, b)
	if err := a.Remove(patient(t), "c"); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "one voter and a standby", func() bool { return Count(a.Servers()) == Tally{1, 1, 1} })
	b.Close() // a standby is removed after RemoveDeadAfter
	acquaint(a)
	a.waitServers(t, "a")
}

func TestAnUnreachableServerIsNotAdded(t *testing.T) {
	bubble.Test(t, testAnUnreachableServerIsNotAdded)
}

func testAnUnreachableServerIsNotAdded(t *testing.T) {
	a := start(t, config(t, "a", 1))
	a.await(t, "leadership", anyLeader)
	const nobody = "127.0.0.1:1"
	ghost := cluster.Member{Name: "g", Meta: cluster.Meta{NodeID: "ghost", ClusterID: "test", Roles: cluster.JobManager, Raft: nobody}}
	a.Observe([]cluster.Member{a.member(), ghost})
	a.waitLog(t, "could not be changed")
	a.waitServers(t, "a")
	a.propose(t, "still alone, still able")
}

func (s *server) waitLog(t *testing.T, what string) {
	t.Helper()
	wait.Until(t, "the log says "+what, func() bool { return strings.Contains(s.logs.String(), what) })
}

func TestConnectionsOfStrangersAreClosed(t *testing.T) {
	t.Parallel()
	a := start(t, config(t, "a", 1))
	a.await(t, "leadership", anyLeader)
	for _, c := range []struct{ say, log string }{
		{"GET / HTTP/1.1\r\nHost: weir\r\n\r\n", "not a Weir JobManager"},
		{helloMagic + "\x09", "speaks version 9"},
	} {
		conn, err := net.Dial("tcp", a.RaftAddress())
		if err != nil {
			t.Fatal(err)
		}
		conn.SetDeadline(time.Now().Add(patience))
		conn.Write([]byte(c.say))
		answer := make([]byte, 2)
		if _, err := conn.Read(answer); err != nil || answer[0] != refused {
			t.Errorf("%q: answer %v, %v", c.say, answer, err)
		}
		conn.Close()
		if n := strings.Count(a.logs.String(), "refuses a connection"); n == 0 {
			a.waitLog(t, c.log)
		}
	}

	other := config(t, "x", 0)
	other.ClusterID = func() string { return "foreign" }
	x := start(t, other)
	if _, err := a.net.Dial(x.trans.LocalAddr(), patience); !errors.Is(err, errRefused) || !strings.Contains(err.Error(), "cluster test, this one to cluster foreign") {
		t.Errorf("dial of another cluster: %v", err)
	}
	a.propose(t, "unharmed")
}

func TestACommandFromTheFutureStopsTheServer(t *testing.T) {
	bubble.Test(t, testACommandFromTheFutureStopsTheServer)
}

func testACommandFromTheFutureStopsTheServer(t *testing.T) {
	a := start(t, config(t, "a", 1))
	a.await(t, "leadership", anyLeader)
	a.Propose(patient(t), []byte("from the future"))
	select {
	case <-a.Done():
	case <-patient(t).Done():
		t.Fatal("the server goes on")
	}
	if err := a.Err(); !errors.Is(err, cluster.ErrNewer) {
		t.Errorf("broken by %v", err)
	}
	if _, err := a.Propose(patient(t), []byte("more")); !errors.Is(err, ErrClosed) {
		t.Errorf("propose on a broken server: %v", err)
	}
}

func TestStartErrors(t *testing.T) {
	t.Parallel()
	a := start(t, config(t, "a", 1))
	cfg := a.cfg
	cfg.Dir = filepath.Join(t.TempDir(), "other")
	cfg.Bind = a.RaftAddress()
	if _, err := Start(cfg); err == nil || !strings.Contains(err.Error(), "cannot listen on "+cfg.Bind) {
		t.Errorf("port taken: %v", err)
	}
	if _, err := Start(a.cfg); !errors.Is(err, cluster.ErrInUse) {
		t.Errorf("log in use: %v", err)
	}
	for _, bad := range []func(*Config){
		func(c *Config) { c.NodeID = "" },
		func(c *Config) { c.Machine = nil },
		func(c *Config) { c.Expect = 10 },
		func(c *Config) { c.Bind = "nowhere" },
	} {
		cfg := a.cfg
		bad(&cfg)
		if n, err := Start(cfg); err == nil {
			n.Close()
			t.Errorf("config %+v was accepted", cfg)
		}
	}
	garbage := config(t, "g", 1)
	garbage.Machine, garbage.Log = newTally(), slog.New(slog.DiscardHandler)
	os.MkdirAll(garbage.Dir, 0o700)
	os.WriteFile(filepath.Join(garbage.Dir, "raft.db"), bytes.Repeat([]byte("garbage"), 10000), 0o600)
	if _, err := Start(garbage); err == nil || !strings.Contains(err.Error(), "cannot be opened") {
		t.Errorf("damaged log: %v", err)
	}
	if _, err := a.Propose(t.Context(), make([]byte, MaxCommand+1)); err == nil {
		t.Error("a command above the limit was taken")
	}
}

func TestTermsOfLeadersAreUnique(t *testing.T) { bubble.Test(t, testTermsOfLeadersAreUnique) }

func testTermsOfLeadersAreUnique(t *testing.T) {
	all := three(t)
	acquaint(all...)
	for range 4 { // the event of the last one may still be on its way
		head, _ := leader(t, all...)
		before := head.Leader().Term
		if err := head.Resign(patient(t)); err != nil {
			t.Fatal(err)
		}
		for _, s := range all {
			s.await(t, "the next leader", func(l Leadership) bool { return l.LeaderID != "" && l.Term > before })
		}
	}
	led := map[flow.Term]string{}
	for _, s := range all {
		for len(s.events) > 0 {
			if l := <-s.events; l.IsLeader {
				if led[l.Term] != "" {
					t.Errorf("term %d was led by %s and %s", l.Term, led[l.Term], s.cfg.NodeID)
				}
				led[l.Term] = s.cfg.NodeID
			}
		}
	}
	if len(led) < 4 {
		t.Errorf("only %d leaderships", len(led))
	}
}
