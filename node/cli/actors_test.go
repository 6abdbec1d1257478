package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// TestWatchGoesOn: the tree is drawn again and again; while the node is away that is said once; the node is found again at
// another address.
func TestWatchGoesOn(t *testing.T) {
	dir := t.TempDir()
	start := func(name string) *fakeCluster {
		f := &fakeCluster{actors: []web.Actor{{PID: "a:1/" + name, Kind: "node", Name: name, State: "RUNNING"}}}
		nodetest.Put(t, filepath.Join(dir, settings.AddressesFile), fmt.Sprintf(`{"http":%q}`, strings.TrimPrefix(f.serve(t), "http://")))
		return f
	}
	first := start("first")
	flags := &connectFlags{dataDir: dir}
	c, err := flags.client(io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	out, errOut := &lines{}, &lines{}
	s := &session{Client: c, ctx: ctx, flags: flags, out: out, errOut: errOut}
	ended := make(chan error, 1)
	go func() { ended <- s.watch(client.ActorQuery{}, minWatch) }() // ends with cancel
	out.await(t, "first", 2)
	first.server.CloseClientConnections()
	first.server.Close()
	errOut.await(t, "; trying again", 1)
	start("second")
	out.await(t, "second", 1)
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if got := strings.Count(errOut.String(), "trying again"); got != 1 {
		t.Errorf("it says %d times that it tries again:\n%s", got, errOut)
	}
}

// lines is an output that is read while it is written.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write implements io.Writer.
func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// String implements fmt.Stringer.
func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// await waits until a text stands in it n times.
func (l *lines) await(t *testing.T, text string, n int) {
	t.Helper()
	wait.For(t, "the output has "+text, func() error {
		if strings.Count(l.String(), text) < n {
			return fmt.Errorf("it is\n%s", l)
		}
		return nil
	})
}

// TestActorTable: PIDs are as short as they can be, and a narrow terminal is shown what matters most.
func TestActorTable(t *testing.T) {
	var all []web.Actor
	add := func(pid, parent, kind, name string) {
		all = append(all, web.Actor{PID: pid, Parent: parent, Kind: kind, Name: name, State: "RUNNING", Mailbox: 3, Restarts: 7, Last: "deploy"})
	}
	for _, node := range []string{"a:1/m", "b:1/n"} {
		add(node, "", "node", node[4:])
		add(node+"/tm", node, "taskmanager", "tm")
	}
	add("a:1/m/tm/slot/x.0", "a:1/m/tm", "slot", "x.0")
	add("a:1/m/tm/slot/x.0/1.0#1", "a:1/m/tm/slot/x.0", "subtask", "map (1/1)")
	want := []string{"m", "m/tm", "n", "n/tm", "x.0", "x.0/1.0#1"}
	short := shortPIDs(all)
	for i, pid := range []string{"a:1/m", "a:1/m/tm", "b:1/n", "b:1/n/tm", "a:1/m/tm/slot/x.0", "a:1/m/tm/slot/x.0/1.0#1"} {
		if short[pid] != want[i] {
			t.Errorf("%s is called %q, want %q", pid, short[pid], want[i])
		}
	}
	wide := actorTable(all, time.Unix(0, 0), 0)
	if strings.Contains(wide, "Columns hidden") || !strings.Contains(wide, "Last message") || !strings.Contains(wide, "x.0/1.0#1") {
		t.Errorf("for any width:\n%s", wide)
	}
	all[4].Member = "m"
	if ofJob := actorTable(all[4:], time.Unix(0, 0), 0); !strings.Contains(ofJob, "slot x.0 on m") {
		t.Errorf("the actors of one job do not name their node:\n%s", ofJob)
	}
	for _, width := range []int{100, 80, 40, 10} {
		text := actorTable(all, time.Unix(0, 0), width)
		grid, rest, ok := strings.Cut(text, "Columns hidden to fit the terminal: Last message")
		if !ok || width == 40 && !strings.Contains(rest, "PID") {
			t.Errorf("for %d columns:\n%s", width, text)
		}
		for line := range strings.Lines(grid) {
			if got := widthOf(line); got > width {
				t.Errorf("a line for %d columns has %d:\n%s", width, got, text)
			}
		}
	}
}

// TestCutLines: a drawing that is higher than the terminal ends with how much more there is.
func TestCutLines(t *testing.T) {
	const four = "1\n2\n3\n4\n"
	for n, want := range map[int]string{-1: four, 4: four, 3: "1\n2\n… and 2 more lines: the terminal is too small\n"} {
		if got := cutLines(four, n); got != want {
			t.Errorf("%d lines: %q", n, got)
		}
	}
}
