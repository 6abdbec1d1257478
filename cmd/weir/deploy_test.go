//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/examples/ledger"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
)

// newDeployer makes a user whose PATH has weir, which is this test's binary, and the scripts of the packages.
func newDeployer(t *testing.T, env ...string) *user {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	scripts, _ := filepath.Abs(filepath.Join(root, "deploy"))
	if err := os.Symlink(self, filepath.Join(bin, "weir")); err != nil {
		t.Fatal(err)
	}
	return newUser(t, bin+":"+scripts, append(env, "XDG_CACHE_HOME="+t.TempDir())...)
}

// withoutPorts leaves the choice of ports to the nodes.
func (u *user) withoutPorts() *user {
	u.env = slices.DeleteFunc(u.env, func(v string) bool { return strings.HasPrefix(v, "WEIR_") && strings.Contains(v, "_PORT=") })
	return u
}

// try runs a script that may fail, and returns its output and exit status.
func (u *user) try(script string) (string, int) {
	ctx, cancel := context.WithTimeout(context.Background(), 6*time.Minute)
	defer cancel()
	c := exec.CommandContext(ctx, "bash", "-ec", script)
	c.Dir, c.Env, c.WaitDelay = u.dir, u.env, time.Second
	out, _ := c.CombinedOutput()
	return string(out), c.ProcessState.ExitCode()
}

// refused checks the exit status and the output of a script.
func (u *user) refused(script string, status int, want string) {
	u.t.Helper()
	if out, got := u.try(script); got != status || !strings.Contains(out, want) {
		u.t.Errorf("%s: exit status %d, want %d with %q:\n%s", script, got, status, want, out)
	}
}

// until repeats a script until its output has want, and returns that output.
func (u *user) until(script, want string) string {
	u.t.Helper()
	return u.prints(script, want, func(out string) bool { return strings.Contains(out, want) })
}

// prints repeats a script until ok accepts its output, and returns that output.
func (u *user) prints(script, what string, ok func(out string) bool) (out string) {
	u.t.Helper()
	wait.For(u.t, fmt.Sprintf("%s prints %q", script, what), func() error {
		out, _ = u.try(script) // the exit status does not matter
		if !ok(out) {
			return fmt.Errorf("it prints\n%s", out)
		}
		return nil
	})
	return out
}

// checkpoints waits until the ledger job completes a checkpoint that has begun after this call. prefix sets the variables of the cluster.
func (u *user) checkpoints(prefix string) {
	u.t.Helper()
	begun := time.Now()
	u.prints(prefix+"weir checkpoints ledger --json", "a new checkpoint", func(out string) bool {
		var all web.Checkpoints
		return json.Unmarshal([]byte(out), &all) == nil && all.Completed != nil && all.Completed.Triggered.Std().After(begun)
	})
}

// ledgerCount is the number of events of the ledger job: at its first rate, far more than a test has time for.
const (
	ledgerCount  = 200_000
	ledgerParams = " --param count=200000 --param rate=50"
)

func verifyLedger(t *testing.T, dir string) {
	t.Helper()
	verdict, err := ledger.Verify(ledger.Config{Seed: 1, Count: ledgerCount, Keys: 100, Output: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(verdict)
}
