package node

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/node/cli"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
)

// With -D execution.runtime-mode=batch a Reduce emits only its final results, with --local and on a cluster. With blocking
// shuffles a job of width 3 runs in one slot.
func TestRuntimeModeOfGoJob(t *testing.T) {
	t.Parallel()
	var sink *memory.Collector[nodetest.Number]
	jobs := []Job{{Name: "largest", Build: func(map[string]string) (*stream.Job, error) {
		job := stream.NewJob("largest")
		numbers := stream.From(job, generator.New(100, nodetest.Fill), stream.Monotonous[nodetest.Number]())
		stream.KeyBy(numbers, func(v *nodetest.Number) int64 { return v.N % 2 }).
			Reduce(func(acc, v *nodetest.Number) { acc.N = max(acc.N, v.N) }).To(sink)
		return job, nil
	}}}
	batch := []string{"-D", "execution.runtime-mode=BATCH", "--parallelism", "3"}
	blocking := slices.Concat(batch, []string{"-D", "execution.batch-shuffle-mode=ALL_EXCHANGES_BLOCKING"})
	run := func(status int, want string, rows int, args ...string) {
		t.Helper()
		sink = memory.Collect[nodetest.Number]()
		code, out, errOut := node(t, jobs, append([]string{"run"}, args...)...)
		if got := sink.Values(); code != status || !strings.Contains(errOut, want) || len(got) != rows {
			t.Errorf("%q: status %d and %d rows, want %d and %d\n%s%s", args, code, len(got), status, rows, out, errOut)
		}
	}
	run(0, "", 100, "largest", "--local", "-D", "execution.runtime-mode=streaming")
	run(0, "", 2, append([]string{"largest", "--local"}, batch...)...)
	run(cli.ExitUsage, "but must be streaming or batch", 0, "largest", "--local", "-D", "execution.runtime-mode=fast")
	run(cli.ExitUsage, "needs execution.runtime-mode=batch", 0, append([]string{"largest", "--local"}, blocking[len(batch):]...)...)
	if testing.Short() {
		return
	}
	n := startNode(t, jobs, "slot.request.timeout=20s").leads(1)
	run(0, "", 2, append([]string{"largest", "--data-dir", n.dir}, blocking...)...)
	run(0, "", 0, append([]string{os.Args[0], "crossed", "--param", "output=" + t.TempDir(), "--data-dir", n.dir}, blocking...)...)
}
