package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/internal/host"
)

// TestRunProgram: nodes that have no job run one of a program that they have never seen, over two of them, and keep nothing of it.
func TestRunProgram(t *testing.T) {
	t.Parallel()
	shared := sharedStore(t)
	a := startNode(t, nil, shared).leads(1)
	b := startNode(t, nil, shared, "weir.join="+a.gossip(), "weir.node.roles=taskmanager")
	a.leads(2)
	out := t.TempDir()
	// This test's binary is the program: see TestMain.
	code, text, errOut := node(t, nil, "run", os.Args[0], "crossed", "--parallelism", "2", "--param", "output="+out, "--param", "rate=0", "--verify", "--data-dir", b.dir)
	if code != 0 || !strings.Contains(text, "FINISHED") || !strings.Contains(text, "equal: 300") {
		t.Fatalf("status %d\n%s%s\nlog:\n%s", code, text, errOut, a.log)
	}
	a.await("the program is gone from the store, and from both nodes", func() bool {
		found, err := a.p.Host.Library.All()
		_, mine := os.Stat(filepath.Join(a.dir, host.ProgramsDir))
		_, others := os.Stat(filepath.Join(b.dir, host.ProgramsDir))
		return err == nil && len(found) == 0 && os.IsNotExist(mine) && os.IsNotExist(others)
	})
}

func TestRunNoProgram(t *testing.T) {
	dir := t.TempDir()
	text := dir + "/orders.txt"
	if err := os.WriteFile(text, []byte("to be or not to be"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ path, want string }{
		{dir + "/none", "there is no program to run"},
		{dir, "is not a file: build the package first"},
		{text, "is not a complete Go executable"},
	} {
		if code, _, errOut := node(t, nil, "run", c.path); code != cli.ExitUsage || !strings.Contains(errOut, c.want) {
			t.Errorf("%s: status %d, %s", c.path, code, errOut)
		}
	}
}
