package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// The versions of the state of fieldsJob.
type (
	countAndLast struct{ Count, Last int64 }
	totalAndLast struct{ Total, Last int64 }
	taggedTotal  struct {
		Total     int64 `weir:"Count"`
		Last, Max int64
	}
)

// fieldsJob keeps a struct for each key. The parameter version chooses its type.
func fieldsJob() Job {
	return Job{Name: "fields", Params: []Param{{Name: "version", Default: "count"}}, Build: func(params map[string]string) (*stream.Job, error) {
		switch params["version"] {
		case "renamed":
			return keeping[totalAndLast](), nil
		case "tagged":
			return keeping[taggedTotal](), nil
		}
		return keeping[countAndLast](), nil
	}}
}

func keeping[T any]() *stream.Job {
	type spec = stream.KeyedProcessSpec[int64, nodetest.Number, int64]
	job := stream.NewJob("fields")
	numbers := generator.New(1<<40, nodetest.Fill, generator.Rate(200))
	made := stream.From(job, numbers, stream.NoWatermarks[nodetest.Number](), stream.UID("made"))
	stream.ProcessKeyed(stream.KeyBy(made, func(v *nodetest.Number) int64 { return v.N % 10 }), func() spec {
		var seen stream.ValueState[T]
		return spec{
			Open:    func(o *stream.OpenContext) error { seen = stream.NewValueState[T](o, "seen"); return nil },
			Process: func(c *stream.KeyedContext[int64, int64], _ *nodetest.Number) { seen.Set(c, *new(T)) },
		}
	}, stream.UID("keeper")).To(blackhole.Sink[int64](), stream.UID("out"))
	return job
}

// An upgrade that would drop a field is refused, or says that it drops it. It never calls that state kept.
func TestReplaceWithRenamedField(t *testing.T) {
	if testing.Short() {
		t.Skip("submits a program four times")
	}
	t.Parallel()
	// The checkpoint that --replace looks at must outlast that look, however slow the machine is.
	n := startNode(t, nil, "execution.checkpointing.interval=300ms", "execution.checkpointing.num-retained=1000").leads(1)
	program := marked(t, markFields)
	run := func(status int, args ...string) (out, errOut string) {
		t.Helper()
		code, out, errOut := node(t, nil, append([]string{"run", program, "--data-dir", n.dir}, args...)...)
		if code != status {
			t.Fatalf("%q: status %d\n%s%s", args, code, out, errOut)
		}
		return out, errOut
	}
	expect := func(text string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("no %q in\n%s", part, text)
			}
		}
	}
	out, _ := run(0, "-d")
	id := strings.TrimSpace(out)
	n.await("a checkpoint has the state", func() bool {
		_, out, _ := node(t, nil, "state", id, "--data-dir", n.dir)
		return strings.Contains(out, "state/seen")
	})

	_, errOut := run(1, "--replace", id, "--param", "version=renamed")
	expect(errOut, "keeps running unchanged", "keeper, state/seen: ", "value.Count is dropped", "value.Total is new",
		"--allow-non-restored-state")
	if strings.Contains(errOut, "state kept") || n.state(id) != "RUNNING" {
		t.Fatalf("the job is %s after\n%s", n.state(id), errOut)
	}

	_, errOut = run(0, "--replace", id, "--param", "version=tagged")
	expect(errOut, "state kept: made (source), keeper", "changed: keeper, state/seen: value.Max is new")

	out, errOut = run(0, "--replace", "fields", "--param", "version=renamed", "--allow-non-restored-state")
	expect(errOut, "state lost: keeper, state/seen: ", "value.Count is dropped")
	if strings.Contains(errOut, "keeper (") {
		t.Errorf("the operator is called kept:\n%s", errOut)
	}

	at, err := n.Stop(n.ctx, strings.Fields(out)[1], web.Stop{})
	if err != nil {
		t.Fatal(err)
	}
	_, errOut = run(0, "-d", "--from-savepoint", at)
	expect(errOut, "warning: state lost: keeper, state/seen: ", "value.Total is dropped")
}
