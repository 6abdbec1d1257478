package main

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// weir is the engine whose master has the first port for HTTP, and the second for gossip.
type weir struct {
	*bench
	api *client.Client
}

func (w weir) node(name, endpoint string, port int, settings ...string) (*launch.Process, error) {
	args := harness.NodeArgs(w.binary, filepath.Join(w.Dir, name), port, append(settings,
		"execution.checkpointing.dir=s3://"+s3test.Bucket+"/checkpoints", "s3.endpoint="+endpoint, "s3.path.style.access=true",
		"execution.checkpointing.interval=0", "execution.checkpointing.timeout=30min", "state.backend.type=forst",
		fmt.Sprintf("taskmanager.memory.managed.size=%dmb", w.memory),
	)...)
	return w.Start(name, launch.Command{Args: args, Env: account})
}

func (w weir) startMaster() error {
	_, err := w.node("master", w.endpoint, w.Port, fmt.Sprint("weir.gossip.port=", w.Port+1), "weir.node.roles=jobmanager")
	return err
}

func (w weir) startWorker(name, endpoint string, diskLimit int64) (*launch.Process, error) {
	settings := []string{"weir.node.roles=taskmanager", "weir.join=" + portblock.Address(w.Port+1),
		"taskmanager.numberOfTaskSlots=1", fmt.Sprintf("state.backend.forst.cache.size-based-limit=%db", diskLimit)}
	if w.downloadFirst {
		settings = append(settings, "weir.state-recovery.download-first=true")
	}
	return w.node(name, endpoint, 0, settings...)
}

func (w weir) submit(ctx context.Context) (string, error) {
	const numbers = `'connector' = 'datagen', 'rows-per-second' = '900000',
	'fields.n.kind' = 'sequence', 'fields.n.start' = '0', 'fields.n.end' = '100000000000'`
	return w.api.Submit(ctx, web.Submission{
		Program: "sql", Params: map[string]string{"name": "remote", "script": w.input.script(numbers)}, Parallelism: 1, Detached: true,
		Settings: map[string]string{"restart-strategy.type": "fixed-delay", "restart-strategy.fixed-delay.delay": "0 s",
			"restart-strategy.fixed-delay.attempts": fmt.Sprint(len(w.scenes) * max(2*w.rounds, 1))},
	})
}

func (w weir) checkpoint(ctx context.Context) error { return w.api.Checkpoint(ctx, w.job) }

func (w weir) state(ctx context.Context) (local, remote int64, err error) {
	j, err := w.api.Job(ctx, w.job)
	for _, v := range j.Vertices {
		for _, t := range v.Subtasks {
			for _, s := range t.KeyedStates {
				local, remote = local+s.Disk, remote+s.Remote
			}
		}
	}
	return local, remote, err
}
