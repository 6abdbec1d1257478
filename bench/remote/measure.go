package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const (
	// pollEvery is how often the job is asked, and resolution how often a worker's output is read.
	pollEvery, resolution = 500 * time.Millisecond, 10 * time.Millisecond
	// checkpointEvery is the interval of checkpoints after a recovery. The load has none: compactions would rewrite all between two.
	checkpointEvery = 10 * time.Second
	// before is for how long the throughput is sampled before a kill.
	before = 10 * time.Second
)

// scene is one recovery.
type scene struct {
	name      string
	diskShare int64 // which part of the state the new worker's disk may have; 0 for all
	delay     time.Duration
}

// outcome holds the measurements of a scene.
type outcome struct {
	firstResult time.Duration
	remote      float64       // the share of the state that had no local copy after the first result
	downloaded  time.Duration // from the kill; 0 if some state stays remote
	disk        int64         // the most bytes that were seen in the worker's directory
	// seconds and rows are the throughput, in rows a second, by the time since the kill.
	seconds, rows []float64
}

// bench is a cluster with a jobmanager and the job.
type bench struct {
	options
	*harness.Cluster
	endpoint string
	keys     int64
	api      *client.Client
	job      string
	workers  int
	active   *worker
}

type worker struct {
	*launch.Process
	*output
	dir string
}

// node starts a node. The first one leads, and has the first port for HTTP and the second for gossip.
func (b *bench) node(name, endpoint string, port int, settings ...string) (*launch.Process, error) {
	args := harness.NodeArgs(b.binary, filepath.Join(b.Dir, name), port, append(settings,
		"execution.checkpointing.dir=s3://"+s3test.Bucket+"/checkpoints", "s3.endpoint="+endpoint, "s3.path.style.access=true",
		"execution.checkpointing.interval=0", "execution.checkpointing.timeout=30min", "state.backend.type=forst",
		fmt.Sprintf("taskmanager.memory.managed.size=%dmb", b.memory),
	)...)
	account := []string{"AWS_ACCESS_KEY_ID=" + s3test.Key, "AWS_SECRET_ACCESS_KEY=" + s3test.Secret}
	return b.Start(name, launch.Command{Args: args, Env: account})
}

// addWorker starts a worker with an empty disk, and waits until it has joined.
func (b *bench) addWorker(ctx context.Context, endpoint string, diskLimit int64) (*worker, error) {
	b.workers++
	name := fmt.Sprint("worker", b.workers)
	p, err := b.node(name, endpoint, 0, "weir.node.roles=taskmanager", "weir.join="+portblock.Address(b.Port+1),
		"taskmanager.numberOfTaskSlots=1", fmt.Sprintf("state.backend.forst.cache.size-based-limit=%db", diskLimit))
	if err != nil {
		return nil, err
	}
	out, err := follow(filepath.Join(b.Dir, name+".log"), b.keys)
	if err != nil {
		return nil, err
	}
	want := min(b.workers, 2)
	return &worker{p, out, filepath.Join(b.Dir, name)}, b.Until(ctx, name, func() (bool, error) {
		all, err := b.api.TaskManagers(ctx)
		return len(all) == want, err
	})
}

// load starts the job, and returns when all keys have their values.
func (b *bench) load(ctx context.Context) (err error) {
	if _, err = b.node("master", b.endpoint, b.Port, fmt.Sprint("weir.gossip.port=", b.Port+1), "weir.node.roles=jobmanager"); err != nil {
		return err
	}
	if b.active, err = b.addWorker(ctx, b.endpoint, 0); err != nil {
		return err
	}
	b.job, err = b.api.Submit(ctx, web.Submission{
		Program: "sql", Params: map[string]string{"name": "remote", "script": script(b.keys)}, Parallelism: 1, Detached: true,
		Settings: map[string]string{"restart-strategy.type": "fixed-delay", "restart-strategy.fixed-delay.delay": "0 s",
			"restart-strategy.fixed-delay.attempts": fmt.Sprint(len(b.scenes))},
	})
	if err != nil {
		return err
	}
	return harness.Poll(ctx, 10*pollEvery, "the first round", func() (bool, error) {
		s, err := b.state(ctx)
		fmt.Fprintf(os.Stderr, "loading: %s of %s\n", harness.Bytes.Of(float64(s.Disk+s.Memory)), harness.Bytes.Of(float64(b.keys*valueBytes)))
		return b.active.last > 0, errors.Join(err, b.active.read())
	})
}

// state sums up the states of the job. It fails if the job has ended.
func (b *bench) state(ctx context.Context) (sum web.KeyedState, err error) {
	j, err := b.api.Job(ctx, b.job)
	if err == nil && j.Ended != 0 {
		err = fmt.Errorf("the job is %s: %s", j.State, j.Reason)
	}
	for _, v := range j.Vertices {
		for _, t := range v.Subtasks {
			for _, s := range t.KeyedStates {
				sum.Memory, sum.Disk, sum.Remote = sum.Memory+s.Memory, sum.Disk+s.Disk, sum.Remote+s.Remote
			}
		}
	}
	return sum, err
}

// recoverIn kills the active worker, and follows the job on a new one.
func (b *bench) recoverIn(ctx context.Context, s scene) (o outcome, err error) {
	endpoint, limit := b.endpoint, int64(0)
	if s.delay > 0 {
		proxy, err := delayed(endpoint, s.delay)
		if err != nil {
			return o, err
		}
		endpoint, b.closers = proxy.URL, append(b.closers, proxy.Close)
	}
	if s.diskShare > 0 {
		limit = b.keys * valueBytes / s.diskShare
	}
	old := b.active
	if b.active, err = b.addWorker(ctx, endpoint, limit); err != nil {
		return o, err
	}
	if err := b.api.Checkpoint(ctx, b.job); err != nil {
		return o, err
	}
	if err := o.sample(ctx, old, time.Now().Add(before), 0, nil); err != nil {
		return o, err
	}
	killed := time.Now()
	if err := b.Kill(old.Process); err != nil {
		return o, err
	}
	err = harness.Poll(ctx, resolution, "the first result", func() (bool, error) {
		if err := b.active.read(); err != nil || b.active.last > 0 {
			return true, err
		}
		if how, ended := b.active.Ended(); ended {
			return false, fmt.Errorf("the worker has ended: %s", how)
		}
		return false, nil
	})
	if o.firstResult = time.Since(killed); err != nil {
		return o, err
	}
	if err := errors.Join(old.read(), old.file.Close()); err != nil || b.active.first > old.last+sampleEvery {
		return o, errors.Join(err, fmt.Errorf("the results resume with row %d, and had ended with row %d", b.active.first, old.last))
	}
	o.seconds, o.rows, o.remote = append(o.seconds, 0.1, o.firstResult.Seconds()), append(o.rows, 0, 0), -1
	checkpoints := make(chan error, 1)
	go func() { // ends with the scene
		checkpoints <- harness.Poll(ctx, checkpointEvery, "a checkpoint", func() (bool, error) {
			if time.Since(killed) >= b.after {
				return true, nil
			}
			return false, b.api.Checkpoint(ctx, b.job)
		})
	}()
	err = o.sample(ctx, b.active, killed, b.after, func() error { return b.look(ctx, &o, killed) })
	return o, errors.Join(err, <-checkpoints, os.RemoveAll(old.dir))
}

// look notes where the state is.
func (b *bench) look(ctx context.Context, o *outcome, killed time.Time) error {
	s, err := b.state(ctx)
	if o.remote < 0 && s.Disk+s.Remote > 0 {
		o.remote = float64(s.Remote) / float64(s.Disk+s.Remote)
	}
	if o.downloaded == 0 && s.Disk > 0 && s.Remote == 0 {
		o.downloaded = time.Since(killed)
	}
	var size int64
	_ = filepath.WalkDir(b.active.dir, func(_ string, e fs.DirEntry, err error) error { // files come and go
		if err == nil {
			if info, err := e.Info(); err == nil {
				size += info.Size()
			}
		}
		return nil
	})
	o.disk = max(o.disk, size)
	return err
}

// sample adds the throughput of w for each second, until so long after the kill. look, which may be nil, is called before each.
func (o *outcome) sample(ctx context.Context, w *worker, kill time.Time, until time.Duration, look func() error) error {
	if err := w.read(); err != nil {
		return err
	}
	at, row := time.Now(), w.last
	return harness.Poll(ctx, time.Second, "the job", func() (bool, error) {
		err := w.read()
		if now := time.Now(); now.Sub(at) > pollEvery {
			o.seconds, o.rows = append(o.seconds, now.Sub(kill).Seconds()), append(o.rows, float64(w.last-row)/now.Sub(at).Seconds())
			at, row = now, w.last
		}
		if look != nil {
			err = errors.Join(err, look())
		}
		return time.Since(kill) >= until, err
	})
}
