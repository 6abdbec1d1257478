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
	d := (&request{server: &Server{}}).diagnose(j, &Checkpoints{}, 0)
	const want = "This job has stopped copying public.a and 1 other table: why"
	if d.Answer.Text != want || !strings.Contains(d.Answer.More, "reload j public.a") {
		t.Errorf("the answer is %+v", d.Answer)
	}
}
