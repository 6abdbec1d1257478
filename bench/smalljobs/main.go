package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const (
	// The goals are mostCores for up to fewJobs, and mostBytes for any number. The latter is also the node's memory limit.
	fewJobs, mostCores, mostBytes = 100, 0.1, 2_000_000_000
	// patience bounds a measurement, beyond its length.
	patience = 10 * time.Minute
)

type options struct {
	jobs   int
	length time.Duration
}

// outcome holds a node's use of resources, and how many rows a second each job has read meanwhile.
type outcome struct{ cores, resident, rows float64 }

func main() {
	var o options
	flag.IntVar(&o.jobs, "jobs", 100, "the number of jobs")
	flag.DurationVar(&o.length, "for", time.Minute, "for how long they are measured; best a multiple of the checkpoint interval, 10 s")
	binary := flag.String("node", "bin/node", "the node binary")
	baseline := flag.String("baseline", "", "another node binary, to compare with")
	list := flag.String("inputs", "", "some of datagen, kafka, idle-kafka and idle-files, separated by commas; all by default")
	harness.Main(func(r *harness.Report) error {
		picked, err := harness.Pick("input", *list, inputs, func(in input) string { return in.name })
		if err != nil {
			return err
		}
		ctx, stop := harness.Interruptible()
		defer stop()
		for _, in := range picked {
			if err := o.compare(ctx, r, in, *binary, *baseline); err != nil {
				return fmt.Errorf("%s: %w", in.name, err)
			}
		}
		return nil
	})
}

func (o options) compare(ctx context.Context, r *harness.Report, in input, binary, baseline string) error {
	add := func(column string, v harness.Value) {
		r.Add("small-jobs", fmt.Sprintf("%d jobs, %s", o.jobs, in.name), column, v)
	}
	got, err := o.measure(ctx, binary, in)
	if err != nil {
		return err
	}
	share := harness.Percent.Of(got.cores)
	if o.jobs <= fewJobs {
		share = share.AtMost(mostCores)
	}
	add("share of a core", share)
	add("peak memory", harness.Bytes.Of(got.resident).AtMost(mostBytes))
	add("rows a second per job", harness.Count.Of(got.rows).AtLeast(0.98*in.rate)) // jobs that fall behind take less CPU
	if baseline == "" {
		return nil
	}
	old, err := o.measure(ctx, baseline, in)
	if err != nil {
		return fmt.Errorf("the baseline: %w", err)
	}
	add("baseline's share", harness.Percent.Of(old.cores))
	add("baseline's memory", harness.Bytes.Of(old.resident))
	add("baseline's rows", harness.Count.Of(old.rows))
	return nil
}

// measure runs the jobs on a node of their own, with the default settings.
func (o options) measure(ctx context.Context, binary string, in input) (got outcome, err error) {
	ctx, cancel := context.WithTimeout(ctx, o.length+patience)
	defer cancel()
	c, err := harness.NewCluster(200 * time.Millisecond)
	if err != nil {
		return got, err
	}
	defer c.Close(&err)
	table, stop, err := in.open(ctx, c.Dir)
	if err != nil {
		return got, err
	}
	defer func() { err = errors.Join(err, stop()) }()
	node, err := c.Start("node", launch.Command{
		Args: harness.NodeArgs(binary, filepath.Join(c.Dir, "node"), c.Port, fmt.Sprint("taskmanager.numberOfTaskSlots=", o.jobs)),
		Env:  []string{fmt.Sprint("GOMEMLIMIT=", mostBytes)},
	})
	if err != nil {
		return got, err
	}
	api, err := client.New(client.Config{Addresses: []string{portblock.Address(c.Port)}})
	if err != nil {
		return got, err
	}
	defer api.Close()
	jobs, err := o.start(ctx, c, api, table)
	if err != nil {
		return got, err
	}
	before, err := readProgress(ctx, api, jobs)
	if err != nil {
		return got, err
	}
	from, fromErr := harness.CPUSeconds(node.PID)
	select {
	case <-time.After(o.length):
	case <-ctx.Done():
	}
	to, toErr := harness.CPUSeconds(node.PID)
	resident, residentErr := harness.PeakResidentOf(node.PID)
	after, err := readProgress(ctx, api, jobs)
	got = outcome{cores: (to - from) / o.length.Seconds(), resident: float64(resident)}
	for i, p := range after {
		got.rows += float64(p.rows-before[i].rows) / p.at.Sub(before[i].at).Seconds() / float64(len(jobs))
	}
	return got, errors.Join(fromErr, toErr, residentErr, err)
}

// start submits the jobs, and waits until each has completed a checkpoint (I1).
func (o options) start(ctx context.Context, c *harness.Cluster, api *client.Client, table string) (jobs []string, err error) {
	rest := harness.REST(c.Port)
	err = c.Until(ctx, "the node", func() (bool, error) {
		slots, err := rest.Slots(ctx)
		return slots > 0, err
	})
	jobs = make([]string, max(o.jobs, 0))
	for n := 0; n < len(jobs) && err == nil; n++ {
		params := map[string]string{"name": fmt.Sprint("small-", n), "script": script(n, table)}
		jobs[n], err = api.Submit(ctx, web.Submission{Program: "sql", Params: params, Parallelism: 1, Detached: true})
	}
	for n := 0; n < len(jobs) && err == nil; n++ {
		err = c.Until(ctx, "a checkpoint of job "+jobs[n], func() (bool, error) {
			completed, err := rest.Completed(ctx, jobs[n])
			return completed > 0, err
		})
	}
	return jobs, err
}

// progress is how many rows a job's source had emitted at some time.
type progress struct {
	rows int64
	at   time.Time
}

func readProgress(ctx context.Context, api *client.Client, jobs []string) (all []progress, _ error) {
	for _, id := range jobs {
		j, err := api.Job(ctx, id)
		if err != nil {
			return nil, err
		}
		if j.State != "RUNNING" || j.Restarts > 0 {
			return nil, fmt.Errorf("job %s is %s, after %d restarts", id, j.State, j.Restarts)
		}
		all = append(all, progress{j.Vertices[0].Subtasks[0].RecordsOut, time.Now()})
	}
	return all, nil
}
