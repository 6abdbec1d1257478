package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/traffic"
)

const (
	// pollEvery is how often the job is asked, and resolution how often a worker's output is read.
	pollEvery, resolution = 500 * time.Millisecond, 10 * time.Millisecond
	// checkpointEvery is the interval of checkpoints after a recovery. The load has none: compactions would rewrite all between two.
	checkpointEvery = 5 * time.Second
	// before is for how long the throughput is sampled before a kill.
	before = 3 * time.Second
	// leastRows are needed for a rate. ForSt has up to half as many in flight, and emits them in bursts.
	leastRows = 12_000
	// overtime bounds the wait for these rows, and for a checkpoint.
	overtime = 5 * time.Minute
)

// scene is one recovery.
type scene struct {
	name      string
	diskShare int64 // which part of the state the new worker's disk may have; 0 for all
	delay     time.Duration
	catchUp   bool // it is played by compareRestores
}

// outcome holds the measurements of a scene.
type outcome struct {
	firstResult  time.Duration
	firstReads   int64             // requests until then
	remote       float64           // the share of the state that had no local copy after the first result
	remoteBefore int64             // bytes at the kill, which the master reports until it hears from the new worker
	downloaded   time.Duration     // from the kill; 0 if some state stays remote
	disk         int64             // the most bytes that were seen in the worker's directory
	checkpoint   time.Duration     // the median
	traffic      *traffic.Counters // of the new worker
	// perSecond and perCPU are the rows for each second, and for each CPU-second of the worker, in the second half.
	perSecond, perCPU float64
	// seconds and rows are the throughput, in rows a second, by the time since the kill.
	seconds, rows []float64
}

// bench is a cluster with a jobmanager and the job.
type bench struct {
	options
	*harness.Cluster
	endpoint      string
	name          string // of the engine
	engine        engine
	input         input
	closers       []func()
	job           string
	workers       int
	active        *worker
	downloadFirst bool // for the next worker
}

type worker struct {
	*launch.Process
	*output
	dir string
}

// engine is Weir, or Flink with one backend.
type engine interface {
	startMaster() error
	// startWorker starts a process with one slot. It keeps its files in the directory of its name.
	startWorker(name, endpoint string, diskLimit int64) (*launch.Process, error)
	submit(ctx context.Context) (job string, err error)
	// checkpoint takes a checkpoint, and waits for it.
	checkpoint(ctx context.Context) error
	// state is the bytes of the job's files with and without a local copy, or zeros if the engine does not tell.
	state(ctx context.Context) (local, remote int64, err error)
}

// account is the environment of all processes. It keeps clients from looking elsewhere for credentials or a region.
var account = []string{
	"AWS_ACCESS_KEY_ID=" + s3test.Key, "AWS_SECRET_ACCESS_KEY=" + s3test.Secret, "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
}

func (b *bench) rest() harness.REST { return harness.REST(b.Port) }

// addWorker starts a worker with an empty disk, and waits until it has joined.
func (b *bench) addWorker(ctx context.Context, endpoint string, diskLimit int64) (*worker, error) {
	b.workers++
	name := fmt.Sprint("worker", b.workers)
	p, err := b.engine.startWorker(name, endpoint, diskLimit)
	if err != nil {
		return nil, err
	}
	out, err := follow(p.Log, b.input, b.name != "forst")
	if err != nil {
		return nil, err
	}
	return &worker{p, out, filepath.Join(b.Dir, name)}, b.Until(ctx, name, func() (bool, error) {
		slots, err := b.rest().Slots(ctx)
		return slots == min(b.workers, 2), err
	})
}

// load starts the job, and returns when all keys have their values.
func (b *bench) load(ctx context.Context) (err error) {
	if err = b.engine.startMaster(); err != nil {
		return err
	}
	if b.active, err = b.addWorker(ctx, b.endpoint, 0); err != nil {
		return err
	}
	if b.job, err = b.engine.submit(ctx); err != nil {
		return err
	}
	return b.awaitResult(ctx)
}

// awaitResult waits for the first result of the active worker.
func (b *bench) awaitResult(ctx context.Context) error {
	asked := time.Now()
	return harness.Poll(ctx, resolution, "the first result", func() (bool, error) {
		if err := b.active.read(); err != nil || b.active.last > 0 {
			return true, err
		}
		if how, ended := b.active.Ended(); ended {
			return false, fmt.Errorf("the worker has ended: %s", how)
		}
		if time.Since(asked) < 10*pollEvery {
			return false, nil
		}
		_, status, err := b.rest().Job(ctx)
		if asked = time.Now(); status == "FAILED" {
			err = errors.New("the job has failed")
		}
		return false, err
	})
}

// replaceWorker starts the worker of a scene, whose traffic is counted in c. It returns the previous one, which still runs the job.
func (b *bench) replaceWorker(ctx context.Context, s scene, c *traffic.Counters) (old *worker, err error) {
	proxy, err := delayed(b.endpoint, s.delay, c)
	if err != nil {
		return nil, err
	}
	b.closers = append(b.closers, proxy.Close)
	var limit int64
	if s.diskShare > 0 {
		limit = b.input.keys * valueBytes / s.diskShare
	}
	old = b.active
	b.active, err = b.addWorker(ctx, proxy.URL, limit)
	return old, err
}

// recoverIn kills the active worker, and follows the job on a new one.
func (b *bench) recoverIn(ctx context.Context, s scene) (o outcome, err error) {
	o.traffic = new(traffic.Counters)
	old, err := b.replaceWorker(ctx, s, o.traffic)
	if err != nil {
		return o, err
	}
	if err := b.engine.checkpoint(ctx); err != nil {
		return o, err
	}
	due := time.Now().Add(before)
	if err := o.sample(ctx, old, due, func() (bool, error) { return !time.Now().Before(due), nil }); err != nil {
		return o, err
	}
	if _, o.remoteBefore, err = b.engine.state(ctx); err != nil {
		return o, err
	}
	killed := time.Now()
	if err := b.Kill(old.Process); err != nil {
		return o, err
	}
	err = b.awaitResult(ctx)
	if o.firstResult, o.firstReads = time.Since(killed), o.traffic.Reads.Load(); err != nil {
		return o, err
	}
	if err := errors.Join(old.read(), old.file.Close()); err != nil || old.ordered && b.active.first > old.last+sampleEvery {
		return o, errors.Join(err, fmt.Errorf("the results resume with row %d, and had ended with row %d", b.active.first, old.last))
	}
	o.seconds, o.rows, o.remote = append(o.seconds, 0.1, o.firstResult.Seconds()), append(o.rows, 0, 0), -1
	if err := b.watch(ctx, &o, killed); err != nil {
		return o, err
	}
	return o, os.RemoveAll(old.dir)
}

// watch follows the recovered job, and takes its checkpoints. The first half is a warm-up. Each half lasts until it has
// had a checkpoint, and the second until it has had leastRows.
func (b *bench) watch(ctx context.Context, o *outcome, killed time.Time) error {
	var took []time.Duration
	var completed atomic.Int64
	taking, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { // ends with the scene
		ended <- harness.Poll(taking, checkpointEvery, "a checkpoint", func() (bool, error) {
			began := time.Now()
			err := b.engine.checkpoint(taking)
			if err == nil {
				took = append(took, time.Since(began))
				completed.Add(1)
			}
			return false, err
		})
	}()
	half := func(least int64) error {
		w := b.active
		rows, checkpoints, began := w.rows, completed.Load(), time.Now()
		from, fromErr := harness.CPUSeconds(w.PID)
		err := o.sample(ctx, w, killed, func() (bool, error) {
			if time.Since(began) > b.after+overtime {
				return false, fmt.Errorf("it has stalled: %d rows and %d checkpoints in %v",
					w.rows-rows, completed.Load()-checkpoints, b.after+overtime)
			}
			enough := time.Since(began) >= b.after/2 && completed.Load() > checkpoints && w.rows-rows >= least
			return enough || len(ended) > 0, b.look(ctx, o, killed)
		})
		to, toErr := harness.CPUSeconds(w.PID)
		o.perSecond, o.perCPU = float64(w.rows-rows)/time.Since(began).Seconds(), float64(w.rows-rows)/(to-from)
		return errors.Join(fromErr, err, toErr)
	}
	err := half(0)
	if err == nil {
		err = half(leastRows)
	}
	failed := len(ended) > 0
	stop()
	if cause := <-ended; failed || err != nil {
		return cmp.Or(err, cause)
	}
	o.checkpoint = harness.Median(took)
	return nil
}

// look notes where the state is.
func (b *bench) look(ctx context.Context, o *outcome, killed time.Time) error {
	local, remote, err := b.engine.state(ctx)
	if o.remote < 0 && remote > 0 && remote != o.remoteBefore {
		o.remote = float64(remote) / float64(local+remote)
	}
	if o.downloaded == 0 && o.remote > 0 && local > 0 && remote == 0 {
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

// sample adds the throughput of w for each second, until done says so.
func (o *outcome) sample(ctx context.Context, w *worker, kill time.Time, done func() (bool, error)) error {
	if err := w.read(); err != nil {
		return err
	}
	at, row := time.Now(), w.rows
	return harness.Poll(ctx, time.Second, "the job", func() (bool, error) {
		err := w.read()
		if now := time.Now(); now.Sub(at) > pollEvery {
			o.seconds, o.rows = append(o.seconds, now.Sub(kill).Seconds()), append(o.rows, float64(w.rows-row)/now.Sub(at).Seconds())
			at, row = now, w.rows
		}
		if err != nil {
			return false, err
		}
		return done()
	})
}
