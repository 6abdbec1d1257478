package chaos

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/examples/ledger"
	"github.com/weirstream/weir/web"
)

func text(t *testing.T, r *Report) string {
	t.Helper()
	var b strings.Builder
	if err := r.Write(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestReport(t *testing.T) {
	o := &Options{Seed: 42, Faults: 3, Nodes: 4, Duration: time.Minute, Dir: "/logs"}
	r := newReport(o)
	all := Kinds()
	r.did(all[0])
	r.did(all[0])
	r.actor("panic", "slot")
	r.statement("DROP", true)
	r.pass(all[1])
	r.skip(all[2], "not here")
	r.see(web.Job{ID: "a", Restarts: 3})
	r.see(web.Job{ID: "a", Restarts: 5})
	r.see(web.Job{ID: "b", Restarts: 1})
	r.see(web.Job{ID: "a", Restarts: 2}) // of a new leader
	r.verified(&ledger.Report{Records: 100, Expected: 90})
	r.end(nil, 61*time.Second, 1)
	if !r.Right() || r.Total() != 2 {
		t.Error(r.Right(), r.Total())
	}
	got := text(t, r)
	for _, want := range []string{
		"seed 42", "faults: 2\n", "actor-panic                 2\n", "(1 passed over)", "skipped: not here",
		"  slot                        1     0     0\n", "1 succeeded, 0 failed",
		"restarts of regions: 8; nodes that ended by themselves: 1", "records: 100, results: 90", "losses: 0, duplicates: 0, wrong: 0", "right: every result exactly once",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
	r.verified(&ledger.Report{Records: 100, Expected: 90, Missing: 2, Duplicated: 1})
	got = text(t, r)
	if r.Right() || !strings.Contains(got, "losses: 2, duplicates: 1, wrong: 0") || !strings.Contains(got, "run it again: -seed 42 -faults 3 -duration 1m0s -nodes 4; logs, data and output: /logs") {
		t.Errorf("two losses are right:\n%s", got)
	}
}

func TestReportProblem(t *testing.T) {
	r := newReport(&Options{})
	for range maxProblems + 5 {
		r.problem("node1 crashed")
	}
	if r.Right() || len(r.Problems) != maxProblems {
		t.Error("not kept, or all kept")
	}
	r = newReport(&Options{})
	r.end(context.Canceled, 0, 0)
	if r.Right() {
		t.Error("right though nothing was compared")
	}
}

func TestCrashIn(t *testing.T) {
	for _, c := range []struct{ log, want string }{
		{"all is well\nlevel=ERROR msg=\"panic: in a subtask\"\n", ""},
		{"a\npanic: runtime error: index out of range\n\ngoroutine 1 [running]:\n", "panic: runtime error: index out of range"},
		{"fatal error: concurrent map writes\n", "fatal error: concurrent map writes"},
		{"", ""},
	} {
		if got := crashIn(c.log); got != c.want {
			t.Errorf("%q: %q", c.log, got)
		}
	}
	if got := lastLine("a\nb\n\n"); got != "b" {
		t.Error(got)
	}
}

func TestPassed(t *testing.T) {
	var none errPassed
	if err := passed("no %s", "node"); !errors.As(err, &none) || err.Error() != "no node" {
		t.Error(err)
	}
}
