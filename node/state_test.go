package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
)

// firstOfEach keeps the first number of each last digit, and does not end.
var firstOfEach = Job{Name: "firsts", Build: func(map[string]string) (*stream.Job, error) {
	job := stream.NewJob("firsts")
	made := stream.From(job, generator.New(1<<40, nodetest.Fill, generator.Rate(200)), stream.NoWatermarks[nodetest.Number](), stream.Parallelism(1))
	stream.KeyBy(made, func(v *nodetest.Number) int64 { return v.N % 10 }).Reduce(func(_, _ *nodetest.Number) {}, stream.UID("first")).To(blackhole.Sink[nodetest.Number]())
	return job, nil
}}

// node state shows the state of a job that goes on.
func TestLiveState(t *testing.T) { bubble.Test(t, testLiveState) }

func testLiveState(t *testing.T) {
	n := startNode(t, []Job{firstOfEach}, "execution.checkpointing.interval=1h", "taskmanager.numberOfTaskSlots=2").leads(2)
	id := n.submit("firsts", 2, nil)
	n.await("it runs", func() bool { return n.state(id) == "RUNNING" })
	state := func(args string) (code int, out, errOut string) {
		return node(t, nil, append([]string{"state", "firsts", "--data-dir", n.dir}, strings.Fields(args)...)...)
	}
	if code, _, errOut := state(""); code != 1 || !strings.Contains(errOut, "--now takes one") {
		t.Errorf("without a checkpoint: status %d: %s", code, errOut)
	}
	n.await("all keys have state", func() bool {
		_, out, _ := state("first --now")
		return strings.Count(out, "\n") == 10
	})
	for _, c := range []struct {
		args        string
		code, lines int
		want        string
	}{
		{"", 0, -1, "accumulators"},
		{"fir accumulators --key 7", 0, 1, `{"key":7,"value":{"N":7}}`},
		{"first --key 11", 0, 0, "no entries"},
		{"first --limit 3", 0, 3, "raise --limit"},
		{"first --key seven", 2, 0, `cannot parse "seven" as a key of type int64`},
		{"first sums", 3, 0, "there are first accumulators"},
		{"--key 7", 2, 0, "needs an operator"},
	} {
		code, out, errOut := state(c.args)
		if code != c.code || c.lines >= 0 && strings.Count(out, "\n") != c.lines || !strings.Contains(out+errOut, c.want) {
			t.Errorf("%s: status %d, want %d and %s:\n%s%s", c.args, code, c.code, c.want, out, errOut)
		}
	}
	if got := n.state(id); got != "RUNNING" {
		t.Errorf("the job is %s", got)
	}
}
