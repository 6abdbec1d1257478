package commits

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/stream"
)

const (
	killLines = 12_000
	killRate  = "500" // lines a second: a run would take 24 s, and is killed after about two
	killDelay = "720h"
	// hang is what no step of the test takes.
	hang = time.Minute
)

// TestKill runs the job in a process of its own, kills that with -9 twice, goes on from the newest checkpoint each time, and
// expects every result once: the files of an undisturbed run.
func TestKill(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and runs the node binary")
	}
	node := filepath.Join(t.TempDir(), "node")
	if out, err := exec.Command("go", "build", "-o", node, "../../cmd/node").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	input := filepath.Join(t.TempDir(), "commits.jsonl.gz")
	if err := os.WriteFile(input, synthetic(t, killLines), 0o600); err != nil {
		t.Fatal(err)
	}
	want := t.TempDir()
	finish(t, node, "--param", "input="+input, "--param", "output="+want, "--param", "delay="+killDelay, "--verify")
	for _, parallelism := range []string{"1", "4"} {
		t.Run("parallelism="+parallelism, func(t *testing.T) {
			got, checkpoints := t.TempDir(), t.TempDir()
			args := []string{"--parallelism", parallelism, "--param", "input=" + input, "--param", "output=" + got,
				"--param", "delay=" + killDelay, "--checkpoint-dir", checkpoints, "--checkpoint-interval", "50ms"}
			kill(t, checkpoints, 0, node, append(args, "--param", "rate="+killRate)...)
			args = append(args, "--restore", "latest")
			kill(t, checkpoints, newestIn(t, checkpoints), node, append(args, "--param", "rate="+killRate)...)
			if out := finish(t, node, append(args, "--verify")...); !strings.Contains(out, "\nequal: ") {
				t.Errorf("the last run does not find its output right:\n%s", out)
			}
			for _, dir := range []string{weekly, sessions, late, rejected} {
				mustBeSame(t, dir, linesOf(t, filepath.Join(got, dir)), linesOf(t, filepath.Join(want, dir)))
			}
		})
	}
}

// finish runs the job to its end and returns what it printed.
func finish(t *testing.T, node string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), hang)
	defer cancel()
	out, err := exec.CommandContext(ctx, node, append([]string{"run", "commits", "--local"}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("node run commits %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// kill starts the job and kills it some checkpoints after checkpoint before.
func kill(t *testing.T, checkpoints string, before int, node string, args ...string) {
	t.Helper()
	var out bytes.Buffer
	c := exec.Command(node, append([]string{"run", "commits", "--local"}, args...)...)
	c.Stdout, c.Stderr = &out, &out
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }() // ends with the process, which is killed below
	defer c.Process.Kill()            // if the test fails first
	begun := time.Now()
	wait.Until(t, "there are five more checkpoints", func() bool {
		if len(ended) > 0 {
			t.Fatalf("the job ended before it could be killed: %v\n%s", <-ended, out.String())
		}
		return newestIn(t, checkpoints) >= before+5 && time.Since(begun) >= 2*time.Second
	})
	if err := c.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := <-ended; err == nil {
		t.Fatalf("the job had ended when it was killed\n%s", out.String())
	}
}

// newestIn is the number of the newest completed checkpoint; 0 for none.
func newestIn(t *testing.T, checkpoints string) int {
	t.Helper()
	manifests, err := filepath.Glob(filepath.Join(checkpoints, "commits", "chk-*", "manifest.json"))
	if err != nil {
		t.Fatal(err)
	}
	newest := 0
	for _, m := range manifests {
		n, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(filepath.Dir(m)), "chk-"))
		if err != nil {
			t.Fatal(err)
		}
		newest = max(newest, n)
	}
	return newest
}

// linesOf are the lines of the visible files in dir, sorted.
func linesOf(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		b, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, strings.SplitAfter(strings.TrimSuffix(string(b), "\n"), "\n")...)
	}
	for i, l := range lines {
		lines[i] = strings.TrimSuffix(l, "\n")
	}
	slices.Sort(lines)
	return lines
}

func mustBeSame(t *testing.T, dir string, got, want []string) {
	t.Helper()
	if len(want) == 0 {
		t.Errorf("%s: the undisturbed run has no results to compare with", dir)
	}
	if slices.Equal(got, want) {
		return
	}
	at := 0
	for at < min(len(got), len(want)) && got[at] == want[at] {
		at++
	}
	t.Errorf("%s: %d lines, want %d; the first that differs:\n got %q\nwant %q", dir, len(got), len(want),
		got[at:min(at+1, len(got))], want[at:min(at+1, len(want))])
}

// synthetic makes changes that are out of order as those of real histories are: a fifth of them is behind the newest time so
// far, of those the half by more than 3 days, a tenth by more than 78, one in a hundred by more than 18 months. Some lines
// are malformed.
func synthetic(t *testing.T, n int) []byte {
	t.Helper()
	const day = 24 * hour
	rng := rand.New(rand.NewPCG(7, 0))
	var out bytes.Buffer
	zipped := gzip.NewWriter(&out)
	committed := stream.Time(1_400_000_000_000)
	commit := 0
	for i := range n {
		if rng.IntN(3) == 0 { // a commit has three changes, and the next one follows
			commit++
			committed += stream.Time(rng.ExpFloat64() * float64(5*hour))
		}
		c := Change{Repo: fmt.Sprint("repo", commit%7), Commit: fmt.Sprintf("%08x", commit*2654435761%(1<<32)), Author: 1 + rng.Int64N(25),
			Authored: committed, Committed: committed, Ext: "go", Added: rng.Int64N(300), Deleted: rng.Int64N(100)}
		if rng.IntN(5) == 0 {
			c.Authored -= behind(rng, day)
		}
		line, err := json.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		if i%1999 == 1000 {
			line = line[:len(line)/2]
		}
		if _, err := zipped.Write(append(line, '\n')); err != nil {
			t.Fatal(err)
		}
	}
	if err := zipped.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func behind(rng *rand.Rand, day stream.Time) stream.Time {
	longest := [...]stream.Time{3 * day, 78 * day, 550 * day, 2000 * day}
	least, most := stream.Time(1), longest[0]
	switch p := rng.IntN(100); {
	case p == 0:
		least, most = longest[2], longest[3]
	case p < 10:
		least, most = longest[1], longest[2]
	case p < 50:
		least, most = longest[0], longest[1]
	}
	return least + stream.Time(rng.Int64N(int64(most-least)))
}
