package node

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/metrics/report"
	"github.com/weirstream/weir/web"
)

// TestWorkersAreMeasured: what a program does in its worker processes stands in the metrics and in the history of the node.
func TestWorkersAreMeasured(t *testing.T) {
	if testing.Short() {
		t.Skip("uploads this binary, and waits for the metrics of its worker")
	}
	t.Parallel()
	a := startNode(t, nil, sharedStore(t)).leads(1)
	code, text, errOut := node(t, nil, "run", os.Args[0], "numbers", "--detached", "--param", "output="+t.TempDir(), "--param", "count=1000000000", "--param", "rate=1000", "--data-dir", a.dir)
	if code != 0 {
		t.Fatalf("status %d\n%s%s", code, text, errOut)
	}
	var job string
	a.await("the subtasks of a worker stand in the metrics", func() bool {
		all, err := a.Gather(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range all {
			if report.PrometheusName(f) != "flink_taskmanager_job_task_numRecordsOut" {
				continue
			}
			for _, s := range f.Samples {
				if !slices.Contains(s.Labels, metrics.Label{Name: "tm_id", Value: a.p.Name}) {
					t.Fatalf("of another TaskManager: %v", s.Labels)
				}
				return true
			}
		}
		return false
	})
	now := a.p.Clock.Now()
	a.Remember(now)
	for _, s := range a.History(web.HistoryQuery{To: now, Span: 600_000, Points: 10}).Series {
		if !strings.Contains(s.ID, "/") { // the others are of the node and of checkpoints
			job = s.ID
		}
	}
	if job == "" {
		t.Error("the history has no job")
	}
	if code, text, errOut := node(t, nil, "cancel", job, "--data-dir", a.dir); code != 0 {
		t.Errorf("cancel %s: status %d\n%s%s", job, code, text, errOut)
	}
}
