package node

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/metrics/report"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/web"
)

// testMetrics reads what dashboards for Flink ask for.
func testMetrics(t *testing.T, x *apiTest) {
	all, err := x.Gather(x.ctx)
	if err != nil {
		t.Fatal(err)
	}
	reference, err := os.ReadFile("../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	page := strings.ReplaceAll(string(reference), "ROLE", "jobmanager") + strings.ReplaceAll(string(reference), "ROLE", "taskmanager")
	byName := map[string]*metrics.Family{}
	for _, f := range all {
		name := report.PrometheusName(f)
		if f.Help != observe.UserHelp && !strings.Contains(page, "`"+name+"`") {
			t.Errorf("docs/reference/metrics.md lacks %s: run make docs", name)
		}
		if byName[name] != nil {
			t.Errorf("%s comes twice", name)
		}
		byName[name] = f
		distinct(t, name, f)
	}
	job := map[string]string{"job_id": web.FlinkJobID(x.id), "job_name": "spread"}
	for _, c := range []struct {
		name    string
		samples int
		least   float64
		labels  map[string]string
	}{
		{"flink_jobmanager_taskSlotsTotal", 1, 2, nil},
		{"flink_jobmanager_numRunningJobs", 1, 1, nil},
		{"flink_jobmanager_job_uptime", 1, 0, job},
		{"flink_jobmanager_job_numberOfCompletedCheckpoints", 1, 1, job},
		{"flink_jobmanager_job_lastCheckpointDuration", 1, 0, job},
		{"flink_taskmanager_Status_JVM_Memory_Heap_Used", 1, 1, map[string]string{"tm_id": x.p.Name}},
		{"flink_taskmanager_Status_JVM_CPU_Time", 1, 1, nil},
		{"flink_taskmanager_job_task_numRecordsOut", 4, 0, job},
		{"flink_taskmanager_job_task_busyTimeMsPerSecond", 4, 0, job},
		{"flink_taskmanager_job_task_operator_numRecordsOutPerSecond", 4, 0, job},
		{"flink_taskmanager_job_task_operator_numLateRecordsDropped", 6, 0, job},
		{"weir_taskmanager_job_task_cpu_seconds", 4, 0, job},
		{"weir_taskmanager_job_task_turn_wait_seconds", 4, 0, job},
		{"weir_taskmanager_job_task_memory_bytes", 4, 0, job},
		{"weir_leading", 1, 1, nil},
	} {
		f := byName[c.name]
		if f == nil || len(f.Samples) != c.samples {
			t.Errorf("%s: %+v, want %d samples", c.name, f, c.samples)
			continue
		}
		if f.Samples[0].Value < c.least || f.Help == "" {
			t.Errorf("%s: %+v", c.name, f)
		}
		got := map[string]string{}
		for _, l := range f.Samples[0].Labels {
			got[l.Name] = l.Value
		}
		for k, v := range c.labels {
			if got[k] != v {
				t.Errorf("%s: %s is %q, want %q", c.name, k, got[k], v)
			}
		}
	}
}

// distinct holds metrics' I1: Prometheus refuses a page on which a sample comes twice.
func distinct(t *testing.T, name string, f *metrics.Family) {
	t.Helper()
	seen := map[string]bool{}
	for _, s := range f.Samples {
		labels := map[string]string{}
		key := ""
		for _, l := range s.Labels {
			labels[l.Name], key = l.Value, key+l.Name+"="+l.Value+"\n"
		}
		if seen[key] || len(labels) != len(s.Labels) {
			t.Errorf("%s: the sample of %v comes twice", name, maps.Collect(maps.All(labels)))
		}
		seen[key] = true
	}
}

// testTrace follows a record from its source to the file that readers see.
func testTrace(t *testing.T, x *apiTest) {
	var list web.SpanList
	wait.Until(t, "a record is followed", func() bool {
		list, _ = x.Traces(x.ctx, web.TraceQuery{Job: x.id, Request: "r", Where: "n >= 0"})
		return list.Found != ""
	})
	q := web.TraceQuery{Job: x.id, Trace: list.Found}
	wait.Until(t, "it is written", func() bool {
		list, _ = x.Traces(x.ctx, q)
		return slices.ContainsFunc(list.Spans, func(s web.Span) bool { return strings.HasPrefix(s.Note, "written") && s.In != "" })
	})
	if _, err := x.Traces(x.ctx, web.TraceQuery{Job: x.id, Request: "s", Where: "n"}); err == nil {
		t.Error("a condition without a comparison is taken")
	}
}
