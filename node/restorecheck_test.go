package node

import (
	"net/http"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// typedJob has a process function whose state is a number, or a text if the parameter says so.
func typedJob() Job {
	return Job{Name: "typed", Params: []Param{{Name: "type", Default: "number"}}, Build: func(params map[string]string) (*stream.Job, error) {
		job := stream.NewJob("typed")
		made := stream.From(job, generator.New(1<<40, nodetest.Fill, generator.Rate(200)), stream.NoWatermarks[nodetest.Number]())
		stream.ProcessKeyed(stream.KeyBy(made, func(v *nodetest.Number) int64 { return v.N % 10 }), func() stream.KeyedProcessSpec[int64, nodetest.Number, int64] {
			var last stream.ValueState[int64]
			return stream.KeyedProcessSpec[int64, nodetest.Number, int64]{
				Open: func(o *stream.OpenContext) error {
					if params["type"] == "text" {
						stream.NewValueState[string](o, "last")
					} else {
						last = stream.NewValueState[int64](o, "last")
					}
					return nil
				},
				Process: func(c *stream.KeyedContext[int64, int64], v *nodetest.Number) { last.Set(c, v.N) },
			}
		}, stream.UID("keeper")).To(blackhole.Sink[int64]())
		return job, nil
	}}
}

// One job on the heap shows the size of its state, has the budget of its slot if it is a program, and is not followed by a version that cannot read that state.
func TestStateOfAJob(t *testing.T) {
	t.Parallel()
	for name, isProgram := range map[string]bool{"built in": false, "program": true} {
		t.Run(name, func(t *testing.T) {
			job, ownBudget := "typed", int64(64<<20)
			if isProgram {
				if testing.Short() {
					t.Skip("hands a program to a node")
				}
				job, ownBudget = marked(t, markTyped), 48<<20
			}
			n := startNode(t, []Job{typedJob()}, "execution.checkpointing.interval=1h", "taskmanager.numberOfTaskSlots=4", "taskmanager.memory.managed.size=64mb").leads(4)
			must := func(status int, says string, args ...string) string {
				t.Helper()
				code, out, errOut := node(t, nil, append(args, "--data-dir", n.dir)...)
				if (code == 0) != (status == 0) || !strings.Contains(out+errOut, says) {
					t.Fatalf("node %q: status %d, want %q\n%s%s", args, code, says, out, errOut)
				}
				return strings.TrimSpace(out)
			}
			hasBudget := func(bytes int64) func() bool {
				return func() bool {
					_, budget, _ := n.p.Engine.Cold.Memory()
					return budget == bytes
				}
			}
			id := must(0, "", "run", job, "-d", "--parallelism", "1")
			n.await("a checkpoint has the state", func() bool {
				_, out, _ := node(t, nil, "state", id, "--now", "--data-dir", n.dir)
				return strings.Contains(out, "state/last")
			})
			n.await("the node has the budget of the slots that no program has", hasBudget(ownBudget))
			n.await("the size of the state is shown", func() bool {
				j, err := n.Job(n.ctx, id)
				if err != nil || len(j.Vertices) < 2 {
					return false
				}
				states := j.Vertices[1].Subtasks[0].KeyedStates
				body, _, _ := n.Metrics(n.ctx, http.Header{})
				return len(states) == 1 && states[0].Memory > 0 && strings.Contains(string(body), "state_memory_bytes{")
			})
			must(0, "state/last", "info", id)
			const refusal = "value was int64 and is string"
			if isProgram {
				must(1, refusal, "run", job, "--param", "type=text", "--replace", id)
			}
			at, err := n.Stop(n.ctx, id, web.Stop{})
			if err != nil {
				t.Fatal(err)
			}
			must(1, refusal, "run", job, "--param", "type=text", "-d", "--from-savepoint", at)
			if jobs, err := n.Jobs(n.ctx); err != nil || len(jobs) != 1 {
				t.Errorf("a refused job was recorded: %+v, %v", jobs, err)
			}
			n.await("the node has all of its budget again", hasBudget(64<<20))
		})
	}
}
