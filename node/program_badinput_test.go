package node

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/server"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/web"
)

// What a copy of this test's binary does as a program, by the words at its end.
const (
	markNewer  = "\nweir test: of another release"
	markLazy   = "\nweir test: takes no slots"
	markSilent = "\nweir test: does not call node.Main"
	markHoards = "\nweir test: takes too much memory"
	markFields = "\nweir test: has state with fields"
	markTyped  = "\nweir test: has state of a chosen type"
	markGrows  = "\nweir test: has state that outgrows the heap"
	markLength = 100 // bytes, more than any of them
)

// serveTestProgram is what this test's binary does when it was handed to a node.
func serveTestProgram() int {
	jobs := []Job{nodetest.Numbers(nil), crossedJob(), talliedJob()}
	f, err := os.Open(proc.OwnExecutable)
	if err != nil {
		return server.ServeProgram(jobs)
	}
	end := make([]byte, markLength)
	if _, err := f.Seek(-markLength, io.SeekEnd); err == nil {
		_, _ = io.ReadFull(f, end) // without a mark it is as it should be
	}
	switch {
	case bytes.HasSuffix(end, []byte(markSilent)):
		fmt.Println("hello, world")
		return 0
	case bytes.HasSuffix(end, []byte(markHoards)):
		jobs = []Job{hoardingJob()}
	case bytes.HasSuffix(end, []byte(markGrows)):
		jobs = []Job{growingJob()}
	case bytes.HasSuffix(end, []byte(markTyped)):
		jobs = []Job{typedJob()}
	case bytes.HasSuffix(end, []byte(markFields)):
		jobs = []Job{fieldsJob()}
	case bytes.HasSuffix(end, []byte(markNewer)):
		actors.Protocol = "of tomorrow"
	case bytes.HasSuffix(end, []byte(markLazy)):
		p := host.NewProgram(jobs)
		hello, calls := programs.Hello{Protocol: actors.Protocol, Jobs: p.Hello().Jobs}, p.Calls()
		maps.DeleteFunc(calls, func(name string, _ programs.Handler) bool {
			return name != host.CallWiring && name != host.CallDiscover
		})
		if err := programs.Serve(hello, calls); err != nil {
			return cli.ExitFailed
		}
		return 0
	}
	return server.ServeProgram(jobs)
}

// TestBadPrograms: files that cannot run are refused with words that say why, and leave nothing in the store.
func TestBadPrograms(t *testing.T) {
	if testing.Short() {
		t.Skip("uploads many copies of this binary")
	}
	t.Parallel()
	a := startNode(t, nil, "restart-strategy.type=none").leads(1)
	own, err := os.ReadFile(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	platform := strings.Split(proc.Platform, "/")[1]
	other := map[string]string{"amd64": "arm64", "arm64": "amd64"}[platform]
	for name, c := range map[string]struct {
		file []byte
		want string
	}{
		"another-processor": {bytes.ReplaceAll(own, []byte("GOARCH="+platform), []byte("GOARCH="+other)),
			"was built for linux/" + other + ", and this node is " + proc.Platform},
		"cut-short": {own[:len(own)/3], ""},
		"newer":     {append(bytes.Clone(own), markNewer...), "which uses a different protocol than this node"},
		"silent":    {append(bytes.Clone(own), markSilent...), "its main must call node.Main with its jobs"},
		"lazy":      {append(bytes.Clone(own), markLazy...), "the worker process failed to start: the program does not know"},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "another-processor" && other == "" {
				t.Skip("on " + platform)
			}
			path := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(path, c.file, 0o700); err != nil {
				t.Fatal(err)
			}
			code, out, errOut := node(t, nil, "run", path, "crossed", "--param", "output="+t.TempDir(), "--data-dir", a.dir)
			if code == 0 || !strings.Contains(errOut, c.want) {
				t.Errorf("status %d\n%s%s", code, out, errOut)
			}
		})
	}
	a.await("nothing is left in the store", func() bool {
		found, err := a.p.Host.Library.All()
		return err == nil && len(found) == 0
	})
	a.hasSlot()
}

// hasSlot checks that the node has its slot back.
func (n *testNode) hasSlot() {
	n.t.Helper()
	n.await("its slot is free", func() bool {
		free, _, _ := n.p.Engine.Env.Jobs.Slots()
		return free == 1
	})
}

// TestProgramChangedOnItsWay: what arrives is compared with the digest that it was sent under.
func TestProgramChangedOnItsWay(t *testing.T) {
	t.Parallel()
	a := startNode(t, nil).leads(1)
	sum := sha256.Sum256([]byte("what was sent"))
	digest := hex.EncodeToString(sum[:])
	if err := a.PutPiece(a.ctx, digest, 0, []byte("what has come")); err != nil {
		t.Fatal(err)
	}
	if e, err := a.Executable(a.ctx, digest); err != nil || e.Complete || len(e.Pieces) != 1 {
		t.Errorf("%+v %v", e, err)
	}
	_, err := a.Complete(a.ctx, digest, web.Completion{})
	if err == nil || !strings.Contains(err.Error(), "it was corrupted or truncated in transit: send it again") {
		t.Errorf("%v", err)
	}
	if e, err := a.Executable(a.ctx, digest); err != nil || len(e.Pieces) != 0 { // so that all is sent again
		t.Errorf("%+v %v", e, err)
	}
}

// TestProgramsSwitchedOff: with web.submit.enable=false nobody hands over a program, and jobs of the nodes run.
func TestProgramsSwitchedOff(t *testing.T) {
	t.Parallel()
	a := startNode(t, []Job{crossedJob()}, "web.submit.enable=false").leads(1)
	code, _, errOut := node(t, nil, "run", os.Args[0], "crossed", "--data-dir", a.dir)
	if code != 1 || !strings.Contains(errOut, "this cluster does not accept programs: web.submit.enable is false") {
		t.Errorf("status %d: %s", code, errOut)
	}
	a.lives(1)
}
