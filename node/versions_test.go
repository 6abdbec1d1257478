package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// otherJob is job crossed in a later version: with one more step.
func otherJob() Job {
	j := crossedJob()
	j.Build = func(p map[string]string) (*stream.Job, error) {
		job := stream.NewJob("crossed")
		made := stream.From(job, generator.New(300, nodetest.Fill, generator.Rate(0)), stream.Monotonous[nodetest.Number](), stream.UID("made"))
		made.Rebalance().Filter(func(*nodetest.Number) bool { return true }, stream.UID("seen")).
			Filter(func(*nodetest.Number) bool { return true }, stream.UID("again"), stream.Name("again")).
			To(files.JSONSink[nodetest.Number](p["output"]), stream.UID("out"))
		return job, nil
	}
	return j
}

// TestVersionsThatDiffer: a job that the TaskManagers' binaries do not have alike is refused, with words that say who has which
// graph and in what they differ; also when the difference is found only at the deployment.
func TestVersionsThatDiffer(t *testing.T) { bubble.Test(t, testVersionsThatDiffer) }

func testVersionsThatDiffer(t *testing.T) {
	shared := sharedStore(t)
	a := startNode(t, []Job{crossedJob(), nodetest.Numbers(nil)}, shared, "restart-strategy.type=none").leads(1)
	b := startNode(t, []Job{otherJob()}, shared, "weir.join="+a.gossip(), "weir.node.roles=taskmanager")
	a.leads(2)
	code, _, errOut := node(t, nil, "run", "crossed", "--param", "output="+t.TempDir(), "--data-dir", b.dir) // b sends it on to a
	for _, want := range []string{
		"job crossed is not the same on all nodes: run one version of the binary on all of them",
		a.p.Name + " (version ", ", which leads, makes graph ", b.p.Name + " (version ",
		"operator again (filter, UID again): only on " + b.p.Name,
	} {
		if code != 1 || !strings.Contains(errOut, want) {
			t.Fatalf("status %d\n%s\nwant %s", code, errOut, want)
		}
	}
	code, _, errOut = node(t, nil, "run", "numbers", "--param", "output="+t.TempDir(), "--data-dir", a.dir)
	if code != 1 || !strings.Contains(errOut, b.p.Name) || !strings.Contains(errOut, "makes none: ") {
		t.Errorf("status %d\n%s", code, errOut)
	}
	if jobs, err := a.Jobs(a.ctx); err != nil || len(jobs) != 0 {
		t.Errorf("jobs that were refused are there: %+v %v", jobs, err)
	}
	// Somebody who does not ask first: the other process refuses its part.
	id, err := a.Submit(a.ctx, web.Submission{Program: "crossed", Params: map[string]string{"output": t.TempDir(), "count": "300"}, Parallelism: 2})
	if err != nil {
		t.Fatal(err)
	}
	a.await("the job ends", func() bool { return a.state(id).Terminal() })
	j, err := a.Job(a.ctx, id)
	if err != nil || j.State != "FAILED" || !strings.Contains(j.Reason,
		"is not the same in this process ("+b.p.Engine.ControlAddress()+") as where it was submitted") {
		t.Errorf("%s: %s %v", j.State, j.Reason, err)
	}
}
