package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
)

var (
	//go:embed job.sql
	jobSQL string
	//go:embed flink.py
	flinkProgram string
)

// parallelism is that of the job, and the number of its input files.
const parallelism = 2

// writeJob writes the input and the script that reads it, and returns the script's path. Nearly all keys are distinct.
func writeJob(dir string, rows int) (string, error) {
	input, random := filepath.Join(dir, "orders"), rand.New(rand.NewPCG(1, 2))
	if err := os.Mkdir(input, 0o755); err != nil {
		return "", err
	}
	for file := range parallelism {
		var b bytes.Buffer
		remark := make([]byte, 100)
		for range rows / parallelism {
			for i := range remark {
				remark[i] = 'a' + byte(random.IntN(26))
			}
			fmt.Fprintf(&b, "{\"customer\":%d,\"cents\":%d,\"remark\":%q}\n", random.IntN(1e9), random.IntN(1e4), remark)
		}
		if err := os.WriteFile(filepath.Join(input, fmt.Sprint(file, ".json")), b.Bytes(), 0o644); err != nil {
			return "", err
		}
	}
	script := filepath.Join(dir, "job.sql")
	return script, os.WriteFile(script, []byte(strings.ReplaceAll(jobSQL, "${INPUT}", input)), 0o644)
}

// command starts an engine with its REST API on a port. Flink's starts the job too.
func (s setup) command(o *options, script, dir string, port int) launch.Command {
	settings := append([]string{
		fmt.Sprint("parallelism.default=", parallelism), fmt.Sprint("taskmanager.numberOfTaskSlots=", parallelism),
		fmt.Sprint("rest.port=", port), fmt.Sprintf("execution.checkpointing.interval=%d ms", o.interval.Milliseconds()),
	}, s.settings...)
	if s.flink {
		return launch.Command{Args: append([]string{
			o.python, "-c", flinkProgram, script, fmt.Sprint("rest.bind-port=", port), "rest.bind-address=127.0.0.1", "io.tmp.dirs=" + dir,
			"jobmanager.bind-host=127.0.0.1", "taskmanager.bind-host=127.0.0.1", "execution.checkpointing.dir=file://" + dir + "/checkpoints",
		}, settings...)}
	}
	args := []string{o.node, "start", "--data-dir", filepath.Join(dir, "data")}
	for _, setting := range append(settings, "weir.gossip.port=0", "weir.control.port=0", "weir.raft.port=0", "taskmanager.data.port=0") {
		args = append(args, "-D", setting)
	}
	return launch.Command{Args: args}
}

// submit starts the job on a node of Weir, once that is ready.
func (e *engine) submit(ctx context.Context, o *options, script string) error {
	err := e.until(ctx, "the node", func() bool {
		var overview struct {
			Slots int `json:"slots-total"`
		}
		return e.get(ctx, "/overview", &overview) == nil && overview.Slots >= parallelism
	})
	if err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, o.node, "sql", "--node", portblock.Address(e.port), "-f", script).CombinedOutput()
	if err != nil {
		return errors.Join(err, errors.New(string(out)))
	}
	return nil
}
