package web

import (
	"context"
	"strings"
	"testing"
)

// Pipeline implements Pipelines.
func (*fakeCluster) Pipeline(context.Context, string) (Pipeline, error) {
	return Pipeline{Checkpoint: 7, Tables: []PipelineTable{{Name: "public.orders", Phase: "following"}}}, nil
}

// CheckPipeline implements PipelineChecker.
func (*fakeCluster) CheckPipeline(context.Context, Submission) (PipelineCheck, error) {
	return PipelineCheck{Problems: []string{"no table"}}, nil
}

// ReloadTable implements Pipelines.
func (*fakeCluster) ReloadTable(context.Context, string, string, string) error { return nil }

// CompareTables implements Pipelines. Reading a table that is named breaks off.
func (*fakeCluster) CompareTables(
	_ context.Context, _ string, tables []string, progress func(ComparisonProgress),
) ([]TableComparison, error) {
	progress(ComparisonProgress{Step: "reading", Total: 1})
	if tables != nil {
		return nil, Unavailablef("the source is away")
	}
	return []TableComparison{{Target: "lake.orders", Differing: 1, Differences: []RowDifference{{Key: "id = 1", SourceRows: 1}}}}, nil
}

func TestStoppedTableIsTheAnswer(t *testing.T) {
	j := &Job{ID: "j", State: "RUNNING", StoppedTables: []PipelineTable{{Name: "public.a", Reason: "why"}, {Name: "public.b"}}}
	d := Diagnose(j, 0)
	const want = "This job has stopped copying public.a and 1 other table: why"
	if d.Answer.Text != want || !strings.Contains(d.Answer.More, "reload j public.a") {
		t.Errorf("the answer is %+v", d.Answer)
	}
}

// fakeWithStop is a cluster whose pipelines have the stopped tables of its first job.
type fakeWithStop struct{ *fakeCluster }

func (f fakeWithStop) Pipeline(context.Context, string) (Pipeline, error) {
	return Pipeline{Tables: f.jobs[0].StoppedTables}, nil
}

func TestReasonOfStopNeedsRightToRecords(t *testing.T) {
	u, f := newUsers(t, ""), newFake("a")
	f.jobs[0].StoppedTables = []PipelineTable{{Name: "public.pay", Phase: "stopped", Reason: "a salary does not fit"}}
	s := u.serve(t, f, func(c *Config) { c.Cluster = fakeWithStop{f} })
	job := "/weir/v1/jobs/" + f.jobs[0].ID
	for _, path := range []string{"/weir/v1/jobs", "/weir/v1/watch", job, job + "/diagnosis", job + "/pipeline"} {
		for _, name := range []string{"viewer", "operator", "owner"} {
			_, text := u.do(t, s, name, "GET", path, "")
			if !strings.Contains(text, "public.pay") || strings.Contains(text, "salary") != (name == "owner") {
				t.Errorf("%s gives %s: %.500s", path, name, text)
			}
		}
	}
}
