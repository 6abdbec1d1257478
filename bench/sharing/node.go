package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// floodScript precedes the query of a neighbour.
const floodScript = `CREATE TABLE flood (k BIGINT, v BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '1000000000',
	'fields.k.min' = '1', 'fields.k.max' = '100000', 'fields.v.min' = '10000', 'fields.v.max' = '99999');
CREATE TABLE nowhere (k BIGINT, v BIGINT) WITH ('connector' = 'blackhole');
INSERT INTO nowhere `

// node is a cluster of one process. Its PostgreSQL port follows that of its REST API.
type node struct {
	*harness.Cluster
	pid int
	api *client.Client
}

func withNode(ctx context.Context, binary string, use func(*node) error) (err error) {
	c, err := harness.NewCluster(100 * time.Millisecond)
	if err != nil {
		return err
	}
	defer c.Close(&err)
	process, err := c.Start("node", launch.Command{Args: harness.NodeArgs(binary, filepath.Join(c.Dir, "node"), c.Port,
		fmt.Sprint("taskmanager.numberOfTaskSlots=", mostPerCore*runtime.NumCPU()+2), fmt.Sprint("weir.postgres.port=", c.Port+1),
		"parallelism.default=1")})
	if err != nil {
		return err
	}
	api, err := client.New(client.Config{Addresses: []string{portblock.Address(c.Port)}})
	if err != nil {
		return err
	}
	defer api.Close()
	err = c.Until(ctx, "the node", func() (bool, error) {
		slots, err := harness.REST(c.Port).Slots(ctx)
		return slots > 0, err
	})
	if err != nil {
		return err
	}
	return use(&node{c, process.PID, api})
}

// run submits a script, and waits until its job runs.
func (n *node) run(ctx context.Context, name, script string, parallelism int, settings map[string]string) (string, error) {
	params := map[string]string{"name": name, "script": script}
	id, err := n.api.Submit(ctx, web.Submission{Program: "sql", Params: params, Parallelism: parallelism, Settings: settings, Detached: true})
	if err != nil {
		return "", err
	}
	return id, n.await(ctx, id, "RUNNING")
}

func (n *node) await(ctx context.Context, id string, state web.JobState) error {
	return harness.Poll(ctx, 100*time.Millisecond, fmt.Sprintf("job %s to be %s", id, state), func() (bool, error) {
		j, err := n.api.Job(ctx, id)
		if j.State == "FAILED" {
			return false, errors.New(j.Reason)
		}
		return j.State == state, err
	})
}

// load holds the rates of a neighbour. jobCores is the node's own estimate, or 0 if it has none.
type load struct{ rows, jobCores, nodeCores float64 }

// beside calls measure while a neighbour runs.
func (n *node) beside(ctx context.Context, b neighbour, measure func() error) (load, error) {
	id, err := n.run(ctx, b.name, floodScript+b.query, b.parallelism(), nil)
	if err = errors.Join(err, pause(ctx, warmUp)); err != nil {
		return load{}, err
	}
	from, fromErr := n.progress(ctx, id)
	err = measure()
	to, toErr := n.progress(ctx, id)
	if err = errors.Join(fromErr, err, toErr, n.api.Cancel(ctx, id)); err != nil {
		return load{}, err
	}
	took := to.at.Sub(from.at).Seconds()
	rates := load{(to.rows - from.rows) / took, (to.jobCPU - from.jobCPU) / took, (to.nodeCPU - from.nodeCPU) / took}
	return rates, n.await(ctx, id, "CANCELLED")
}

// progress holds the totals of a job at some time, with CPU times in seconds.
type progress struct {
	at                    time.Time
	rows, jobCPU, nodeCPU float64
}

func (n *node) progress(ctx context.Context, id string) (p progress, _ error) {
	j, err := n.api.Job(ctx, id)
	if err != nil {
		return p, err
	}
	if j.State != "RUNNING" || j.Restarts > 0 {
		return p, fmt.Errorf("job %s is %s, after %d restarts", id, j.State, j.Restarts)
	}
	p.at = time.Now()
	for _, s := range j.Vertices[0].Subtasks {
		p.rows += float64(s.RecordsOut)
	}
	if j.Usage != nil {
		p.jobCPU = float64(j.Usage.CPUTime) / 1e3
	}
	p.nodeCPU, err = harness.CPUSeconds(n.pid)
	return p, err
}

// wakeUps counts how often the node's threads have slept.
func (n *node) wakeUps() (sum float64, _ error) {
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", n.pid))
	for _, file := range files {
		status, readErr := os.ReadFile(file)
		_, rest, _ := strings.Cut(string(status), "\nvoluntary_ctxt_switches:")
		var switches float64
		_, scanErr := fmt.Sscan(rest, &switches)
		sum, err = sum+switches, errors.Join(err, readErr, scanErr)
	}
	return sum, err
}
