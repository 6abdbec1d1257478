package web

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/weirstream/weir/scheduler/autoscale"
)

const quotedRow = "TopSalary"

// failingFake quotes a row in the errors that are hard to cause in a real cluster. Package node tests the others.
type failingFake struct{ *fakeCluster }

func (f failingFake) Job(ctx context.Context, id string) (Job, error) {
	j, err := f.fakeCluster.Job(ctx, id)
	j.Delivery, j.Fallback = &Delivery{SinkError: quotedRow}, &Fallback{Cause: quotedRow}
	j.Failures = []Failure{{Cause: "panic", Stack: quotedRow}}
	return j, err
}

func (failingFake) Checkpoints(context.Context, string) (Checkpoints, error) {
	c := Checkpoint{ID: 1, Status: Failed, Cause: quotedRow}
	return Checkpoints{Failed: &c, History: []Checkpoint{c}}, nil
}

func (failingFake) Actor(context.Context, string) (ActorDetail, error) {
	return ActorDetail{
		Actor: Actor{Job: "auction-1"}, Events: []ActorEvent{{Text: quotedRow}}, History: []ActorRestart{{Cause: quotedRow}},
	}, nil
}

func (failingFake) Scaling(context.Context, string) (Scaling, error) {
	d := autoscale.Decision{Error: quotedRow}
	return Scaling{Latest: &d, Decisions: []autoscale.Decision{d}}, nil
}

func (f failingFake) Rescales(job string) []Rescale {
	return allEdited(f.fakeCluster.Rescales(job), func(r *Rescale) { r.Error = quotedRow })
}

func (failingFake) Changes(context.Context) ([]Change, error) {
	return []Change{{Old: "auction-1", WaitsFor: quotedRow, Warnings: []string{quotedRow}}}, nil
}

func (failingFake) JobNotes() map[string]JobNotes {
	return map[string]JobNotes{"auction-1": {SourceError: quotedRow, SourceWaits: []string{quotedRow}}}
}

func (failingFake) TableFacts(context.Context) []TableFacts { return nil }
func (failingFake) Pipeline(context.Context, string) (Pipeline, error) {
	return Pipeline{Stalled: quotedRow}, nil
}
func (failingFake) Rescale(context.Context, string, int) error { return errors.New(quotedRow) }

func TestReadRulesHideErrors(t *testing.T) {
	u, f := newUsers(t, ""), newFake("a")
	rules, _ := os.ReadFile(u.file)
	if err := os.WriteFile(u.file, append(rules, "tables: [{names: [pay], read: {}}]\n"...), 0o600); err != nil {
		t.Fatal(err)
	}
	s := u.serve(t, f, func(c *Config) { c.Cluster = failingFake{f} })
	const job = "/weir/v1/jobs/auction-1"
	trigger := strings.Repeat("7", hexDigits)
	u.do(t, s, "owner", post, job+"/rescale", `{"parallelism": 2, "trigger-id": "`+trigger+`"}`)
	s.work.Wait()
	paths := []string{
		job, job + "/checkpoints", job + "/autoscaler", job + "/pipeline", job + "/diagnosis", job + "/triggers/" + trigger,
		"/jobs/auction-1/rescaling/" + trigger, "/weir/v1/changes", "/weir/v1/actors/any",
	}
	for _, path := range paths {
		if _, text := u.do(t, s, "owner", get, path, ""); !strings.Contains(text, quotedRow) {
			t.Errorf("%s hides the error from the owner: %s", path, text)
		}
	}
	for _, c := range calls() {
		if strings.HasPrefix(c.route, get) && c.status < 300 {
			paths = append(paths, c.pathOf())
		}
	}
	for _, path := range paths {
		for _, user := range []string{"viewer", "operator"} {
			if _, text := u.do(t, s, user, get, path, ""); strings.Contains(text, quotedRow) {
				t.Errorf("%s shows the row to the %s: %s", path, user, text)
			}
		}
	}
}
