package membership

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// patience bounds every wait; it is far above what is needed.
const patience = 20 * time.Second

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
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

func (l *logs) says(t *testing.T, what string) {
	t.Helper()
	wait.Until(t, "the log says "+what, func() bool { return strings.Contains(l.String(), what) })
}

type node struct {
	*Membership
	logs   *logs
	events chan cluster.Event
	seen   []cluster.Event // and not expected yet
	found  chan string
}

func config(id string) Config {
	return Config{
		Name: cluster.MemberName(cluster.TaskManager, id, cluster.NewIncarnation()),
		Meta: cluster.Meta{NodeID: id, ClusterID: "test", Roles: cluster.TaskManager, Slots: 2, Started: 1, Control: id + ":6123"},
		Bind: "127.0.0.1:0", RejoinEvery: 200 * time.Millisecond, Timeout: time.Hour, Clock: timeservice.Wall{},
	}
}

func start(t *testing.T, cfg Config, seeds ...*node) *node {
	t.Helper()
	n := &node{logs: &logs{}, events: make(chan cluster.Event, 1000), found: make(chan string, 10)}
	cfg.Log = slog.New(slog.NewTextHandler(n.logs, nil))
	cfg.Events = func(e cluster.Event) { n.events <- e }
	cfg.ClusterFound = func(id string) { n.found <- id }
	cfg.Network = bubble.Network(t)
	for _, s := range seeds {
		cfg.Seeds = append(cfg.Seeds, s.Self().Gossip)
	}
	m, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	n.Membership = m
	t.Cleanup(func() {
		m.Close()
		if t.Failed() {
			t.Logf("log of %s:\n%s", cfg.Name, n.logs)
		}
	})
	return n
}

// isolate cuts a node in a bubble off from the others, or reconnects it.
func (n *node) isolate(isolated bool) { n.cfg.Network.(*bubble.Host).Isolate(isolated) }

// expect waits for an event. Others are kept for later.
func (n *node) expect(t *testing.T, kind cluster.EventKind, name string) cluster.Member {
	t.Helper()
	ctx := patient(t)
	for i := 0; ; i++ {
		if i == len(n.seen) {
			select {
			case e := <-n.events:
				n.seen = append(n.seen, e)
			case <-ctx.Done():
				t.Fatalf("%s was not told that %s %v; it was told %q", n.cfg.Name, name, kind, n.seen)
			}
		}
		if e := n.seen[i]; e.Kind == kind && e.Member.Name == name {
			n.seen = slices.Delete(n.seen, i, i+1)
			return e.Member
		}
	}
}

func (n *node) names() string {
	var out []string
	for _, m := range n.Members() {
		out = append(out, m.Name)
	}
	return strings.Join(out, " ")
}

func TestJoinUpdateLeave(t *testing.T) {
	t.Parallel()
	a := start(t, config("aaa"))
	b := start(t, config("bbb"), a)
	a.expect(t, cluster.Joined, b.cfg.Name)
	got := b.expect(t, cluster.Joined, a.cfg.Name)
	if got != a.Self() || got.Control != "aaa:6123" || got.Slots != 2 {
		t.Errorf("b sees %+v, a is %+v", got, a.Self())
	}
	if want := a.cfg.Name + " " + b.cfg.Name; a.names() != want || b.names() != want {
		t.Errorf("members %q and %q, want %q", a.names(), b.names(), want)
	}
	if err := b.Update(func(m *cluster.Meta) { m.Slots, m.Bootstrapped = 7, true }); err != nil {
		t.Fatal(err)
	}
	if m := a.expect(t, cluster.Updated, b.cfg.Name); m.Slots != 7 || !m.Bootstrapped {
		t.Errorf("after the update: %+v", m)
	}
	if err := b.Update(func(m *cluster.Meta) { m.ClusterID = "elsewhere" }); err == nil {
		t.Error("a member has changed its cluster")
	}
	if err := b.Update(func(m *cluster.Meta) { m.HTTP = strings.Repeat("h", 500) }); err == nil {
		t.Error("a description above the limit was taken")
	}
	if err := b.Leave(patient(t)); err != nil {
		t.Fatal(err)
	}
	b.Close()
	a.expect(t, cluster.Left, b.cfg.Name)
	if a.names() != a.cfg.Name {
		t.Errorf("members %q after b left", a.names())
	}
}

func TestDeathIsNoticed(t *testing.T) { bubble.Test(t, testDeathIsNoticed) }

func testDeathIsNoticed(t *testing.T) {
	a := start(t, config("aaa"))
	b, c := start(t, config("bbb"), a), start(t, config("ccc"), a)
	a.expect(t, cluster.Joined, b.cfg.Name)
	a.expect(t, cluster.Joined, c.cfg.Name)
	b.expect(t, cluster.Joined, c.cfg.Name)
	began := time.Now()
	c.Close()
	a.expect(t, cluster.Dead, c.cfg.Name)
	b.expect(t, cluster.Dead, c.cfg.Name)
	t.Logf("known to be dead after %v", time.Since(began).Round(10*time.Millisecond))

	// Its next process is known at once, and with it that the one before has ended.
	c2 := config("ccc")
	c2.Meta.Started = 2
	third := start(t, c2, a)
	a.expect(t, cluster.Joined, third.cfg.Name)
	c3 := config("ccc")
	c3.Meta.Started = 3
	fourth := start(t, c3, a)
	began = time.Now()
	a.expect(t, cluster.Dead, third.cfg.Name)
	a.expect(t, cluster.Joined, fourth.cfg.Name)
	if d := time.Since(began); d > 5*time.Second {
		t.Errorf("a restart was known after %v", d)
	}
}

func TestDroppedNotesAreMadeUpFor(t *testing.T) { bubble.Test(t, testDroppedNotesAreMadeUpFor) }

func testDroppedNotesAreMadeUpFor(t *testing.T) {
	a := start(t, config("aaa"))
	b := start(t, config("bbb"), a)
	a.expect(t, cluster.Joined, b.cfg.Name)
	a.mu.Lock()
	delete(a.table.live, b.cfg.Name)
	a.table.live["ghost"] = cluster.Member{Name: "ghost"}
	a.missed = true
	a.mu.Unlock()
	a.poke(a.wake)
	a.expect(t, cluster.Joined, b.cfg.Name)
	a.expect(t, cluster.Dead, "ghost")
}

func TestPartitionHeals(t *testing.T) { bubble.Test(t, testPartitionHeals) }

func testPartitionHeals(t *testing.T) {
	first, second := config("aaa"), config("bbb")
	first.Timeout, second.Timeout = time.Second, time.Second
	a := start(t, first)
	b := start(t, second, a)
	a.expect(t, cluster.Joined, b.cfg.Name)
	b.expect(t, cluster.Joined, a.cfg.Name)
	a.isolate(true)
	b.isolate(true)
	a.expect(t, cluster.Dead, b.cfg.Name)
	b.expect(t, cluster.Dead, a.cfg.Name)
	a.isolate(false)
	b.isolate(false)
	a.expect(t, cluster.Joined, b.cfg.Name)
	b.expect(t, cluster.Joined, a.cfg.Name)
}

func TestAnUnreachableSeedIsTriedUntilItAnswers(t *testing.T) {
	bubble.Test(t, testAnUnreachableSeedIsTriedUntilItAnswers)
}

func testAnUnreachableSeedIsTriedUntilItAnswers(t *testing.T) {
	const addr = "127.0.0.1:7946"
	cfg := config("bbb")
	cfg.Seeds = []string{addr}
	b := start(t, cfg)
	b.logs.says(t, "nothing listens there")
	cfg = config("aaa")
	cfg.Bind = addr
	a := start(t, cfg)
	b.expect(t, cluster.Joined, a.cfg.Name)
	if n := strings.Count(b.logs.String(), "nothing listens there"); n != 1 {
		t.Errorf("one failure was logged %d times", n)
	}
}

func TestTwoClustersDoNotMix(t *testing.T) { bubble.Test(t, testTwoClustersDoNotMix) }

func testTwoClustersDoNotMix(t *testing.T) {
	a := start(t, config("aaa"))
	cfg := config("bbb")
	cfg.Meta.ClusterID = "foreign"
	b := start(t, cfg, a)
	b.logs.says(t, "it belongs to another cluster")
	if err := b.Join(a.Self().Gossip); !errors.Is(err, ErrForeignCluster) || !strings.Contains(err.Error(), "test") || !strings.Contains(err.Error(), "foreign") {
		t.Errorf("join of another cluster: %v", err)
	}
	a.logs.says(t, "belongs to another cluster, foreign; this node belongs to test")
	if a.names() != a.cfg.Name || b.names() != b.cfg.Name {
		t.Errorf("members %q and %q", a.names(), b.names())
	}
}

func TestAClusterIsFound(t *testing.T) { bubble.Test(t, testAClusterIsFound) }

func testAClusterIsFound(t *testing.T) {
	a := start(t, config("aaa"))
	cfg := config("bbb")
	cfg.Meta.ClusterID = ""
	b := start(t, cfg, a)
	select {
	case id := <-b.found:
		if id != "test" || b.Self().ClusterID != "test" {
			t.Errorf("found %q, says %q", id, b.Self().ClusterID)
		}
	case <-patient(t).Done():
		t.Fatal("no cluster was found")
	}
	for m := a.expect(t, cluster.Joined, b.cfg.Name); m.ClusterID != "test"; {
		m = a.expect(t, cluster.Updated, b.cfg.Name)
	}
}

func key(b byte) []byte { return bytes.Repeat([]byte{b}, 32) }

func encrypted(id string, keys ...[]byte) Config {
	cfg := config(id)
	cfg.Keys = keys
	return cfg
}

func TestWrongKeys(t *testing.T) { bubble.Test(t, testWrongKeys) }

func testWrongKeys(t *testing.T) {
	a := start(t, encrypted("aaa", key(1)))
	for _, cfg := range []Config{encrypted("bbb", key(2)), config("ccc")} {
		b := start(t, cfg, a)
		if err := b.Join(a.Self().Gossip); !errors.Is(err, ErrWrongKey) {
			t.Errorf("%s: join with the wrong key: %v", cfg.Name, err)
		}
		b.logs.says(t, "its gossip key differs")
		b.Close()
	}
	a.logs.says(t, "gossip: refused: it is not encrypted with a key of this node")
	plain := start(t, config("ddd"))
	b := start(t, encrypted("eee", key(1)), plain)
	if err := b.Join(plain.Self().Gossip); !errors.Is(err, ErrWrongKey) {
		t.Errorf("join of a plain node: %v", err)
	}
	if a.names() != a.cfg.Name {
		t.Errorf("members %q", a.names())
	}
}

func TestKeysRotateWhileTheClusterRuns(t *testing.T) {
	bubble.Test(t, testKeysRotateWhileTheClusterRuns)
}

func testKeysRotateWhileTheClusterRuns(t *testing.T) {
	var mu sync.Mutex
	var saved []string
	cfg := encrypted("aaa", key(1))
	cfg.KeysChanged = func(keys [][]byte) error {
		mu.Lock()
		defer mu.Unlock()
		saved = nil
		for _, k := range keys {
			saved = append(saved, KeyDigest(k))
		}
		return nil
	}
	a := start(t, cfg)
	b, c := start(t, encrypted("bbb", key(1)), a), start(t, encrypted("ccc", key(1)), a)
	// A change reaches only the members that its node knows, and a node learns of them in any order.
	for _, pair := range [][2]*node{{a, b}, {a, c}, {b, c}} {
		pair[0].expect(t, cluster.Joined, pair[1].cfg.Name)
		pair[1].expect(t, cluster.Joined, pair[0].cfg.Name)
	}
	if err := b.RotateKey(patient(t), key(2)); err != nil {
		t.Fatal(err)
	}
	want := []string{KeyDigest(key(2))}
	answers, err := c.SpreadKey(patient(t), ListKeys, nil)
	if err != nil || len(answers) != 3 {
		t.Fatalf("answers %v, %v", answers, err)
	}
	for _, x := range answers {
		if x.Err != nil || !slices.Equal(x.Digests, want) {
			t.Errorf("%s has keys %q (%v), want %q", x.Member, x.Digests, x.Err, want)
		}
	}
	mu.Lock()
	if !slices.Equal(saved, want) {
		t.Errorf("saved %q, want %q", saved, want)
	}
	mu.Unlock()
	d := start(t, encrypted("ddd", key(2)), a)
	a.expect(t, cluster.Joined, d.cfg.Name)

	if err := a.ChangeKey(RemoveKey, key(2)); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("removed the used key: %v", err)
	}
	if err := a.ChangeKey(UseKey, key(3)); err == nil || !strings.Contains(err.Error(), "not installed") {
		t.Errorf("used an unknown key: %v", err)
	}
	if err := a.ChangeKey(InstallKey, []byte("short")); err == nil {
		t.Error("installed a key of 5 bytes")
	}
	plain := start(t, config("eee"))
	if err := plain.RotateKey(patient(t), key(1)); !errors.Is(err, ErrNotEncrypted) {
		t.Errorf("rotation without encryption: %v", err)
	}
}

func TestStartErrors(t *testing.T) {
	t.Parallel()
	a := start(t, config("aaa"))
	cfg := config("bbb")
	cfg.Log, cfg.Bind = slog.New(slog.DiscardHandler), a.Self().Gossip
	if _, err := Start(cfg); err == nil || !strings.Contains(err.Error(), "cannot listen on "+cfg.Bind) || !strings.Contains(err.Error(), "another node") {
		t.Errorf("port taken: %v", err)
	}
	for _, bad := range []func(*Config){
		func(c *Config) { c.Name = "" },
		func(c *Config) { c.Meta.NodeID = "" },
		func(c *Config) { c.Bind = "nowhere" },
		func(c *Config) { c.Seeds = []string{"nowhere"} },
		func(c *Config) { c.Keys = [][]byte{[]byte("short")} },
		func(c *Config) { c.Meta.HTTP = strings.Repeat("h", 500) },
	} {
		cfg := config("ccc")
		cfg.Log = slog.New(slog.DiscardHandler)
		bad(&cfg)
		if m, err := Start(cfg); err == nil {
			m.Close()
			t.Errorf("config %+v was accepted", cfg)
		}
	}
}

// pushPull is a header as memberlist writes it.
func pushPull(nodes uint32) []byte {
	b := append([]byte{typePushPull, 0x83}, "\xa5Nodes\xce"...)
	b = append(b, byte(nodes>>24), byte(nodes>>16), byte(nodes>>8), byte(nodes))
	return append(b, "\xacUserStateLen\x00\xa4Join\xc3"...)
}

func TestGarbageClosesItsConnectionOnly(t *testing.T) {
	t.Parallel()
	a := start(t, config("aaa"))
	for _, say := range [][]byte{
		[]byte("GET / HTTP/1.1\r\n\r\n"),
		{typeCompressed, 1, 2, 3},
		pushPull(1 << 20),
		append([]byte{typeUser, 0x81}, "\xaaUserMsgLen\xce\x01\x00\x00\x00"...),
		{typeEncrypted, 0xff, 0xff, 0xff, 0xff},
		bytes.Repeat([]byte{0x83}, 100),
	} {
		c, err := net.Dial("tcp", a.Self().Gossip)
		if err != nil {
			t.Fatal(err)
		}
		c.SetDeadline(time.Now().Add(patience))
		c.Write(say)
		if _, err := io.ReadAll(c); errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%q was not closed", say)
		}
		c.Close()
	}
	a.logs.says(t, "the limit is 20000")
	a.logs.says(t, "peer=127.0.0.1")
	udp, err := net.Dial("udp", a.Self().Gossip)
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	for i := range 200 {
		udp.Write(bytes.Repeat([]byte{byte(i)}, i))
	}
	b := start(t, config("bbb"), a)
	a.expect(t, cluster.Joined, b.cfg.Name)
}

func FuzzGuard(f *testing.F) {
	f.Add(pushPull(3))
	f.Add(pushPull(1 << 20))
	f.Add([]byte{typeUser, 0x81})
	f.Fuzz(func(t *testing.T, b []byte) {
		g := &guard{Conn: &bytesConn{r: bytes.NewReader(b)}, closed: func() {}}
		got, err := io.ReadAll(g)
		if err == nil && !bytes.Equal(got, b) {
			t.Errorf("%x came through as %x", b, got)
		}
	})
}

type bytesConn struct {
	net.Conn
	r io.Reader
}

func (c *bytesConn) Read(b []byte) (int, error) { return c.r.Read(b) }

func FuzzMessage(f *testing.F) {
	f.Add(message{questionMessage, 7, "me", 1, [2]string{"key", ""}}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if k, ok := readMessage(b); ok && len(b) < 1000 && !bytes.Equal(k.encode(), b) {
			t.Errorf("%x was read as %+v", b, k)
		}
	})
}

func TestTheClocksOfTwoNodes(t *testing.T) { bubble.Test(t, testTheClocksOfTwoNodes) }

func testTheClocksOfTwoNodes(t *testing.T) {
	a := start(t, config("aaa"))
	cfg := config("bbb")
	cfg.Clock = lateClock{}
	b := start(t, cfg, a)
	a.expect(t, cluster.Joined, b.cfg.Name)
	a.logs.says(t, "the clocks of two nodes differ")
}

func TestLogsOfMemberlist(t *testing.T) {
	l := &logs{}
	w := gossipLogger(slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}})))
	for _, s := range []string{
		"[DEBUG] memberlist: not wanted",
		"[ERR] memberlist: something broke: EOF from=10.0.0.1:5555",
		"[WARN] memberlist: Refuting a suspect message (from: x)",
		"[ERR] memberlist: Decrypt packet failed: no installed keys could decrypt the message from=[::1]:77",
		"Err: Could not set the deadline: closed",
	} {
		w.Print(s)
	}
	want := `level=WARN msg="gossip: something broke: EOF" peer=10.0.0.1
level=WARN msg="gossip: refused: it is not encrypted with a key of this node; give all nodes of a cluster the same keys (Decrypt packet failed: no installed keys could decrypt the message)" peer=[::1]
level=WARN msg="gossip: Err: Could not set the deadline: closed"
`
	if l.String() != want {
		t.Errorf("got\n%s\nwant\n%s", l, want)
	}
	if fmt.Sprint(cluster.Joined) != "joined" {
		t.Error("names of events")
	}
}

// hasty is a clock whose alarms go off at once, until there were many.
type hasty struct {
	timeservice.Wall
	mu     sync.Mutex
	pauses []time.Duration
	enough chan struct{}
}

func (c *hasty) AfterFunc(d time.Duration, f func()) timeservice.Alarm {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pauses = append(c.pauses, d); len(c.pauses) == cap(c.pauses) {
		close(c.enough)
	}
	if len(c.pauses) >= cap(c.pauses) {
		return c.Wall.AfterFunc(time.Hour, f)
	}
	return c.Wall.AfterFunc(0, f)
}

// TestPausesStay: a node that runs for long calls its seeds as rarely as it was told to.
func TestPausesStay(t *testing.T) { bubble.Test(t, testPausesStay) }

func testPausesStay(t *testing.T) {
	c := &hasty{pauses: make([]time.Duration, 0, 100), enough: make(chan struct{})}
	cfg := config("a")
	cfg.Clock, cfg.RejoinEvery = c, time.Minute
	start(t, cfg)
	select {
	case <-c.enough:
	case <-patient(t).Done():
		t.Fatal("it has stopped calling")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, d := range c.pauses {
		if want := min(cfg.RejoinEvery, firstCalls<<min(i, 20)); d != want {
			t.Fatalf("pause %d is %v, want %v", i, d, want)
		}
	}
}
