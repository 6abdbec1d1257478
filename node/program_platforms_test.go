package node

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
)

// TestProgramForTwoPlatforms: a program runs on nodes of two processors when there is an executable for each, and is refused, with the name
// of the node and what to build, when there is not. The second processor is pretended: its executable says that it is for that.
func TestProgramForTwoPlatforms(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes of 60 MB")
	}
	t.Parallel()
	other := map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]
	if other == "" {
		t.Skip("the digest below is made for amd64 and arm64")
	}
	own, err := os.ReadFile(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	also := filepath.Join(dir, "numbers-"+other)
	if err := os.WriteFile(also, bytes.ReplaceAll(own, []byte("GOARCH="+runtime.GOARCH), []byte("GOARCH="+other)), 0o700); err != nil {
		t.Fatal(err)
	}
	set := []string{"execution.checkpointing.dir=" + filepath.Join(dir, "store"), "taskmanager.numberOfTaskSlots=1"}
	a := startNodeProcess(t, nil, set...)
	b := startNodeProcess(t, []string{asPlatform + "=" + runtime.GOOS + "/" + other}, append(set, "weir.join="+a.at.Gossip, "weir.node.roles=taskmanager")...)
	c := newClient(t, a.at.HTTP)
	wait.Until(t, "both are there", func() bool {
		tms, err := c.TaskManagers(t.Context())
		return err == nil && len(tms) == 2
	})
	out := filepath.Join(dir, "out")
	run := []string{"run", os.Args[0], "numbers", "--parallelism", "2", "--param", "output=" + out, "--verify", "--data-dir", a.dir}
	if code, _, errOut := node(t, nil, run...); code == 0 || !strings.Contains(errOut, b.at.Name+": ") || !strings.Contains(errOut, "GOARCH="+other+" too") {
		t.Errorf("without an executable for %s: status %d: %s", other, code, errOut)
	}
	if code, text, errOut := node(t, nil, append(run, "--also", also)...); code != 0 || !strings.Contains(text, "equal: 300") {
		t.Errorf("with one: status %d\n%s%s", code, text, errOut)
	}
	if workers := workersOf(a, b); len(workers) != 2 {
		t.Errorf("workers %v, want one on each node", workers)
	}
	code, id, errOut := node(t, nil, "run", os.Args[0], "numbers", "--also", also, "--detached", "--param", "output="+t.TempDir(),
		"--param", "count="+endless, "-D", deletesOnCancel, "--data-dir", a.dir)
	all, err := c.Executables(t.Context())
	if code != 0 || err != nil || len(all) != 2 {
		t.Fatalf("status %d: %s; %+v %v", code, errOut, all, err)
	}
	for _, e := range all {
		if err := c.DeleteExecutable(t.Context(), e.Digest); err == nil || !strings.Contains(err.Error(), "runs this program: end it first") {
			t.Errorf("the executable for %s is deleted under its job: %v", e.Platform, err)
		}
	}
	if err := c.Cancel(t.Context(), strings.TrimSpace(id)); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "nothing of it is left in the store", func() bool {
		left, err := filepath.Glob(filepath.Join(dir, "store", "programs", "*"))
		return err == nil && len(left) == 0
	})
}
