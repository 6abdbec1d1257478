package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/version"
)

func TestMistakes(t *testing.T) {
	dir := t.TempDir()
	in := nodetest.Put(t, filepath.Join(dir, "numbers.jsonl"), "{\"n\":1}\n")
	out := filepath.Join(dir, "out")
	blocked := filepath.Join(in, "below", "a", "file")
	jobs := []registry.Job{nodetest.Copy(), nodetest.Numbers(nil)}
	run := func(job string, more ...string) []string { return append([]string{"run", job, "--local"}, more...) }
	for _, c := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"command", []string{"rnu"}, 2, `unknown command "rnu": did you mean run?`},
		{"command, nothing near", []string{"elephant"}, 2, `unknown command "elephant"; see node --help`},
		{"arguments", []string{"jobs", "copy"}, 2, "node jobs takes no arguments, but got copy"},
		{"no job", []string{"run", "--local"}, 2, "takes the name of one job, not 0; node jobs lists them"},
		{"two jobs", run("copy", "numbers"), 2, "takes the name of one job, not 2"},
		{"job", run("numberz"), 2, `unknown job "numberz": did you mean numbers?; node jobs lists them`},
		{"job, nothing near", run("x"), 2, `unknown job "x"; node jobs lists them`},
		{"parameter", run("copy", "--param", "inptu=x"), 2, `job copy has no parameter "inptu": did you mean input?; it has input, output, on-error`},
		{"parameter without value", run("copy", "--param", "input"), 2, "--param input: write it as name=value"},
		{"flag", run("copy", "--paralelism", "2"), 2, "unknown flag: --paralelism: did you mean --parallelism?; see node run --help"},
		{"flag, nothing near", run("copy", "--elephant"), 2, "unknown flag: --elephant; see node run --help"},
		{"flag of one letter", run("copy", "-x"), 2, "unknown shorthand flag: 'x' in -x; see node run --help"},
		{"flag's value", run("copy", "--checkpoint-interval", "1"), 2, `must be a duration like "30s"`},
		{"no cluster", []string{"run", "copy", "--node", "127.0.0.1:1"}, 4,
			"no node answers at 127.0.0.1:1: start one with node start, or use --node HOST:PORT"},
		{"local only", []string{"run", "copy", "--restore", "latest"}, 2, "--restore is for --local; on a cluster use --from-savepoint"},
		{"cluster only", run("copy", "--detached"), 2, "--detached is for running on a cluster: omit either it or --local"},
		{"backend", run("copy", "--state-backend", "heep"), 2, `unknown state backend "heep": did you mean heap?; choose from heap`},
		{"parallelism", run("copy", "--parallelism", "0"), 2, "--parallelism 0: must be at least 1"},
		{"too parallel", run("copy", "--parallelism", "999", "--param", "input="+in, "--param", "output="+out), 1, "parallelism 999 is above its maximum of 128"},
		{"TaskManagers", run("copy", "--taskmanagers", "-1"), 2, "--taskmanagers -1: must be at least 1"},
		{"interval", run("copy", "--checkpoint-interval", "-1s"), 2, "--checkpoint-interval -1s: must not be negative"},
		{"panic in the past", run("copy", "--fail-after", "-1s"), 2, "--fail-after -1s: must not be negative"},
		{"verify", run("copy", "--verify"), 2, "job copy cannot verify its output"},
		{"on-error", run("numbers", "--on-error", "fail"), 2, "--on-error fail: job numbers has no input that can be malformed"},
		{"input", run("copy", "--param", "input="+filepath.Join(dir, "numberz.jsonl"), "--param", "output="+out), 1, "numberz.jsonl does not exist; did you mean " + in},
		{"output", run("copy", "--param", "input="+in, "--param", "output="+blocked), 1, "the output directory: mkdir " + in + ": not a directory"},
		{"checkpoint directory", run("copy", "--param", "input="+in, "--param", "output="+out, "--checkpoint-dir", blocked), 1,
			"use a writable directory"},
		{"restore from nowhere", run("copy", "--restore", "latest"), 2, "--restore latest: specify --checkpoint-dir"},
		{"restore a path that is not there", run("copy", "--restore", filepath.Join(dir, "chk-1")), 1, "chk-1: no such file or directory"},
		{"restore from a bucket", run("copy", "--param", "input="+in, "--param", "output="+out, "--restore", "s3://bucket/savepoint-1"), 1, "s3://bucket cannot be read by a job without a cluster: copy the savepoint to a directory"},
		{"restore from another directory", run("copy", "--restore", dir), 1,
			"no checkpoint found: give the directory of a checkpoint or savepoint"},
		{"restore a file", run("copy", "--restore", in), 1, "not a directory: give the directory of the checkpoint (chk-n) or savepoint"},
		{"restore from elsewhere", run("copy", "--restore", dir, "--checkpoint-dir", out), 2, "is not inside --checkpoint-dir " + out},
		{"nothing to restore", run("copy", "--param", "input="+in, "--param", "output="+out, "--checkpoint-dir", out, "--restore", "latest"), 1, "no completed checkpoint"},
	} {
		t.Run(c.name, func(t *testing.T) {
			code, _, errOut := node(t, jobs, c.args...)
			if code != c.code || !strings.HasPrefix(errOut, "error: ") || !strings.Contains(errOut, c.want) {
				t.Errorf("node %s: status %d, want %d\n%swant %s", strings.Join(c.args, " "), code, c.code, errOut, c.want)
			}
		})
	}
}

func TestJobsAndVersion(t *testing.T) {
	code, out, _ := node(t, []registry.Job{nodetest.Copy(), nodetest.Numbers(nil)}, "jobs")
	for _, want := range []string{"copy", "copies numbers", "in.jsonl", "on-error", "reject or fail", "numbers", "2000", "a second"} {
		if code != 0 || !strings.Contains(out, want) {
			t.Errorf("node jobs: status %d, without %q\n%s", code, want, out)
		}
	}
	if code, out, _ = node(t, nil, "version"); code != 0 || !strings.HasPrefix(out, "weir "+version.Name) {
		t.Errorf("node version: status %d, %s", code, out)
	}
	if code, out, _ = node(t, nil); code != 0 || !strings.Contains(out, "Job commands:") {
		t.Errorf("node: status %d, %s", code, out)
	}
}
