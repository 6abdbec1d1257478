package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/registry"
)

func TestInterrupts(t *testing.T) {
	var i interrupts
	at := time.Unix(0, 0)
	for _, c := range []struct {
		after time.Duration
		want  answer
	}{{0, stopGracefully}, {time.Millisecond, nothing}, {oneSignal, nothing}, {oneSignal + 1, quit}, {time.Hour, quit}} {
		if got := i.next(at.Add(c.after)); got != c.want {
			t.Errorf("a signal %v after the first: %v, want %v", c.after, got, c.want)
		}
	}
}

func TestRun(t *testing.T) {
	dir := t.TempDir()
	code, out, errOut := node(t, []registry.Job{nodetest.Numbers(nil)}, "run", "numbers", "--local", "--parallelism", "2", "--param", "output="+dir, "--param", "rate=0", "--verify")
	if code != 0 || errOut != "" || !strings.HasSuffix(out, "\nequal: 300\n") || !strings.Contains(out, "FINISHED after") {
		t.Errorf("status %d\n%s%s", code, out, errOut)
	}
	code, _, errOut = node(t, []registry.Job{nodetest.Numbers(nil)}, "run", "numbers", "--local", "--param", "output="+dir, "--verify")
	if code != 1 || !strings.Contains(errOut, "the output differs from the sequential computation: there are 600 lines") {
		t.Errorf("twice into one directory: status %d, %s", code, errOut)
	}
}

func TestMalformedInput(t *testing.T) {
	in := nodetest.Put(t, filepath.Join(t.TempDir(), "in.jsonl"), "{\"n\":1}\n{\"n\":\"x\"}\n{\"n\":2}\n")
	const words = "line 2, byte 8: field n: a JSON string does not fit int64"
	for _, c := range []struct {
		onError string
		code    int
		out     string
		errOut  string
	}{
		{"", 0, "lines: 1 malformed records rejected\n", ""},
		{"reject", 0, "lines: 1 malformed records rejected\n", ""},
		{"fail", 1, "FAILED after", in + ": " + words},
	} {
		args := []string{"run", "copy", "--local", "--param", "input=" + in, "--param", "output=" + t.TempDir()}
		if c.onError != "" {
			args = append(args, "--on-error", c.onError)
		}
		code, out, errOut := node(t, []registry.Job{nodetest.Copy()}, args...)
		if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(errOut, c.errOut) {
			t.Errorf("--on-error %q: status %d, want %d\n%s%s", c.onError, code, c.code, out, errOut)
		}
	}
}

// A job that prints has the standard output for itself.
func TestJobThatPrints(t *testing.T) {
	job := nodetest.Numbers(nil)
	job.Prints = true
	code, out, errOut := node(t, []registry.Job{job}, "run", "numbers", "--local", "--param", "output="+t.TempDir(), "--param", "rate=0")
	if code != 0 || out != "" || !strings.Contains(errOut, "FINISHED after") {
		t.Errorf("status %d\n%s%s", code, out, errOut)
	}
}

// Ctrl-C stops the job with a checkpoint, from which it goes on, however that is named.
func TestInterruptAndRestore(t *testing.T) {
	for _, how := range []string{"latest", "id", "path", "the job's directory", "savepoint"} {
		t.Run(how, func(t *testing.T) {
			dir, chk := t.TempDir(), t.TempDir()
			args := []string{"run", "numbers", "--local", "--param", "output=" + dir, "--checkpoint-interval", "20ms", "--param", "count=9000"} // 30 s in the first run
			code, out, errOut := node(t, []registry.Job{nodetest.Numbers(nodetest.InterruptOnce(t, 100))}, append(args, "--param", "rate=300", "--checkpoint-dir", chk)...)
			if code != 0 || !strings.Contains(out, "stopping with a checkpoint") || !strings.Contains(out, "STOPPED after") {
				t.Fatalf("status %d\n%s%s", code, out, errOut)
			}
			newest := nodetest.CheckpointsIn(t, filepath.Join(chk, "numbers"))[0]
			switch how {
			case "latest":
				args = append(args, "--checkpoint-dir", chk, "--restore", "latest")
			case "id":
				args = append(args, "--checkpoint-dir", chk, "--restore", filepath.Base(newest))
			case "path":
				args = append(args, "--restore", newest)
			case "the job's directory":
				args = append(args, "--restore", filepath.Dir(newest))
			case "savepoint": // as a cluster writes them: in a directory with any name
				elsewhere := filepath.Join(t.TempDir(), "savepoint-numbers-1")
				if err := os.CopyFS(elsewhere, os.DirFS(newest)); err != nil {
					t.Fatal(err)
				}
				args = append(args, "--restore", elsewhere)
			}
			if code, out, errOut = node(t, []registry.Job{nodetest.Numbers(nil)}, append(args, "--param", "rate=0", "--verify")...); code != 0 || !strings.HasSuffix(out, "\nequal: 9000\n") {
				t.Errorf("status %d\n%s%s", code, out, errOut)
			}
		})
	}
}

func TestDamagedCheckpoints(t *testing.T) {
	chk := t.TempDir()
	args := []string{"run", "numbers", "--local", "--param", "output=" + t.TempDir(), "--checkpoint-dir", chk, "--checkpoint-interval", "20ms", "--param", "count=6000"}
	interrupt := nodetest.InterruptOnce(t, 0)
	behindACheckpoint := func(n int64) { // the stop makes a second one
		if complete, _ := filepath.Glob(filepath.Join(chk, "numbers", "*", "manifest.json")); len(complete) > 0 {
			interrupt(n)
		}
	}
	if code, out, errOut := node(t, []registry.Job{nodetest.Numbers(behindACheckpoint)}, append(args, "--param", "rate=100")...); code != 0 {
		t.Fatalf("status %d\n%s%s", code, out, errOut)
	}
	args = append(args, "--param", "rate=0")
	all := nodetest.CheckpointsIn(t, filepath.Join(chk, "numbers"))
	if len(all) < 2 {
		t.Fatalf("there are only %v", all)
	}
	nodetest.Damage(t, all[0])
	newest, before := filepath.Base(all[0]), filepath.Base(all[1])
	code, _, errOut := node(t, []registry.Job{nodetest.Numbers(nil)}, append(args, "--restore", newest)...)
	if code != 1 || !strings.Contains(errOut, "the previous checkpoint is "+before) {
		t.Errorf("a damaged checkpoint that was asked for by name: status %d, %s", code, errOut)
	}
	other := nodetest.Copy()
	other.Params[0].Default = nodetest.Put(t, filepath.Join(t.TempDir(), "in.jsonl"), "{}\n")
	other.Params[1].Default = t.TempDir()
	code, _, errOut = node(t, []registry.Job{other}, "run", "copy", "--local", "--checkpoint-dir", chk)
	if code != 1 || !strings.Contains(errOut, "it holds checkpoints of job numbers and none of job copy") {
		t.Errorf("the directory of another job: status %d, %s", code, errOut)
	}
	code, _, errOut = node(t, []registry.Job{other}, "run", "copy", "--local", "--restore", all[1])
	if code != 1 || !strings.Contains(errOut, "copy") {
		t.Errorf("a checkpoint of another job: status %d, %s", code, errOut)
	}
	code, out, errOut := node(t, []registry.Job{nodetest.Numbers(nil)}, append(args, "--restore", "latest")...)
	if code != 0 || !strings.Contains(out, "restore: "+newest+": ") || !strings.Contains(out, "; using "+before+"\n") {
		t.Errorf("the one before: status %d\n%s%s", code, out, errOut)
	}
	for _, c := range nodetest.CheckpointsIn(t, filepath.Join(chk, "numbers")) {
		nodetest.Damage(t, c)
	}
	if code, _, errOut = node(t, []registry.Job{nodetest.Numbers(nil)}, append(args, "--restore", "latest")...); code != 1 ||
		!strings.Contains(errOut, "checkpoints tried") {
		t.Errorf("all are damaged: status %d, %s", code, errOut)
	}
}
