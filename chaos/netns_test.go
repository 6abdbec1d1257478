package chaos

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/testing/wait"
)

const (
	helperEnv = "WEIR_CHAOS_HELPER" // what the test binary is as a process: echo, ask, or how a node behaves
	addrEnv   = "WEIR_CHAOS_ADDR"
)

// TestMain is also the processes that tests start: two that talk to each other, and nodes of TestRun.
func TestMain(m *testing.M) {
	switch os.Getenv(helperEnv) {
	case "echo":
		echo(os.Getenv(addrEnv))
	case "ask":
		ask(os.Getenv(addrEnv))
	case "gossip":
		gossip()
	case relayNode:
		relayMain()
	case "":
		os.Exit(m.Run())
	default:
		fakeNode(os.Getenv(helperEnv))
	}
}

func echo(at string) {
	u, err := net.ListenPacket("udp", at)
	if err != nil {
		fmt.Println(err)
		return
	}
	b := make([]byte, 100)
	for {
		if n, from, err := u.ReadFrom(b); err == nil {
			_, _ = u.WriteTo(b[:n], from)
		}
	}
}

// ask prints a line for each answer, with the time of its question.
func ask(at string) {
	c, err := net.Dial("udp", at)
	if err != nil {
		fmt.Println(err)
		return
	}
	b := make([]byte, 100)
	for {
		_, _ = fmt.Fprint(c, time.Now().UnixNano())
		_ = c.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
		if n, err := c.Read(b); err == nil {
			fmt.Printf("answer %s\n", b[:n])
		}
	}
}

// TestNetns has two processes talk over namespaces that are cut and mended, one way and both.
func TestNetns(t *testing.T) {
	if testing.Short() {
		t.Skip("makes network namespaces and processes")
	}
	n, err := newNetns(t.Context(), 2)
	if err != nil {
		t.Skip(err)
	}
	defer func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
	}()
	l := launch.New()
	defer l.Close()
	at := net.JoinHostPort(n.host(0), "9999")
	t.Setenv(addrEnv, at)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(t.TempDir(), "log")
	for i, what := range []string{"echo", "ask"} {
		t.Setenv(helperEnv, what)
		p, err := start(l, what, n.Command(i, []string{self}), log)
		if err != nil {
			t.Fatal(err)
		}
		defer p.Kill()
	}
	answers := func(askedAfter time.Time) int {
		f, err := os.Open(log)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = f.Close() }()
		lines := 0
		for sc := bufio.NewScanner(f); sc.Scan(); {
			var asked int64
			if _, err := fmt.Sscanf(sc.Text(), "answer %d", &asked); err == nil && asked > askedAfter.UnixNano() {
				lines++
			}
		}
		return lines
	}
	mustTalk := func(when string) {
		t.Helper()
		from := time.Now()
		wait.Until(t, "there are answers "+when, func() bool { return answers(from) >= 3 })
	}
	mustTalk("at first")
	for _, link := range [][2]int{{0, 1}, {1, 0}} {
		if err := n.Cut(link[0], link[1], true); err != nil {
			t.Fatal(err)
		}
		from := time.Now()
		wait.Elapse(200 * time.Millisecond) // time for answers that must not come
		if got := answers(from); got > 0 {
			t.Errorf("%d answers over a cut from %d to %d", got, link[0], link[1])
		}
		if err := n.Cut(link[0], link[1], false); err != nil {
			t.Fatal(err)
		}
		mustTalk(fmt.Sprintf("after the cut from %d to %d", link[0], link[1]))
	}
	if n.CanSlow() {
		if err := n.Slow(0, true); err != nil {
			t.Fatal(err)
		}
		mustTalk("slowly")
		if err := n.Slow(0, false); err != nil {
			t.Fatal(err)
		}
	}
}
