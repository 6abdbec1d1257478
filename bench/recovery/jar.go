package recovery

import (
	"context"
	"os/exec"
	"path/filepath"
	"strconv"

	"github.com/weirstream/weir/bench/internal/harness"
)

// JarEngines are Weir and Flink, which both run Flink's job jar. node is Weir's executable.
func JarEngines(root, node string) []Engine {
	f := Flink(root, filepath.Join(root, "bench", "results", ".bin")).(*flink)
	return []Engine{weirJar{&weir{node: node, usual: node}, f}, f}
}

type weirJar struct {
	*weir
	flink *flink
}

func (w weirJar) Prepare(ctx context.Context) error { return w.flink.Prepare(ctx) }

func (w weirJar) Open(dir string, firstPort, masters int) (Site, error) {
	nodes, err := w.weir.Open(dir, firstPort, masters)
	if err != nil {
		return nil, err
	}
	return jarSite{nodes, &flinkSite{flink: w.flink, rest: nodes.API(0)}}, nil
}

// jarSite submits the job to Weir's nodes through the same routes as to Flink.
type jarSite struct {
	Site
	routes *flinkSite
}

func (s jarSite) Arrange(ctx context.Context) error { return s.routes.Arrange(ctx) }

func (s jarSite) Submit(ctx context.Context, j Job) (string, error) { return s.routes.Submit(ctx, j) }

// parentOf returns the parent of a process, or 0. The sink of a jar runs in a child of Weir's worker.
func parentOf(pid int) int {
	out, _ := harness.Output(exec.Command("ps", "-o", "ppid=", "-p", strconv.Itoa(pid)))
	parent, _ := strconv.Atoi(out)
	return parent
}
