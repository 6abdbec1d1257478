package recovery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/internal/launch"
)

// Scene is what is done to one cluster from its start to its end.
type Scene struct {
	Name string
	What string
	// Weir says that only Weir can play it: its Site is a WeirSite.
	Weir    bool
	masters int
	play    func(ctx context.Context, s *stage) error
}

// Scenes are all, in the order in which they are played.
func Scenes() []Scene {
	return []Scene{
		{Name: "worker", What: "a master and two workers as processes; the worker that works is killed", masters: 1, play: killWorker},
		{Name: "node", What: "one process that is both; the subtask with the sink panics", Weir: true, masters: 1, play: breakSubtask},
		{Name: "leader", What: "three masters and a worker; the master that leads is killed", Weir: true, masters: 3, play: killLeader},
	}
}

// The job, alike for all engines.
const (
	jobRate  = 1000 // events a second: one result each millisecond tells well when they begin again
	jobKeys  = 100
	interval = time.Second // of checkpoints
)

const (
	// pollEvery is how often a master is asked for something that is waited for: more often would take from it what it needs.
	pollEvery = 5 * time.Millisecond
	// sceneTime bounds a scene: Flink needs a minute.
	sceneTime = 4 * time.Minute
)

// stage is the cluster of one scene.
type stage struct {
	*harness.Cluster
	site   Site
	settle time.Duration // from a cluster's start until it counts as idle
	note   func(m Measure, value float64)
}

// slots waits until the first master has registered so many.
func (s *stage) slots(ctx context.Context, r harness.REST, want int) error {
	return s.Until(ctx, fmt.Sprintf("%d slots", want), func() (bool, error) {
		n, err := r.Slots(ctx)
		return n >= want, err
	})
}

// resident is how much memory a process has.
func (s *stage) resident(m Measure, p *launch.Process) (float64, error) {
	n, err := p.Resident()
	if err == nil {
		s.note(m, float64(n))
	}
	return float64(n), err
}

func pause(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// counting is a job that runs, with its results.
type counting struct {
	*Results
	id    string
	first Sink          // as its first result came
	took  time.Duration // from the submission to that
}

// submit starts the job, and waits for its first result and for a checkpoint that holds some. The caller closes it.
func (s *stage) submit(ctx context.Context, r harness.REST) (c counting, err error) {
	if c.Results, err = Listen(jobKeys); err != nil {
		return c, err
	}
	defer func() {
		if err != nil {
			c.Close()
		}
	}()
	if err := s.site.Arrange(ctx); err != nil {
		return c, err
	}
	begun := time.Now()
	if c.id, err = s.site.Submit(ctx, Job{Results: c.Address(), Rate: jobRate, Keys: jobKeys, Checkpoint: interval}); err != nil {
		return c, err
	}
	if c.first, err = c.Await(ctx, 0, HasResult); err != nil {
		return c, err
	}
	c.took = c.first.FirstAt.Sub(begun)
	return c, s.Until(ctx, "a checkpoint", func() (bool, error) {
		n, err := r.Completed(ctx, c.id)
		return n >= 2, err // the first may have been taken before any event
	})
}

func killWorker(ctx context.Context, s *stage) error {
	api := s.site.API(0)
	begun := time.Now()
	master, err := s.Start("master-0", s.site.Master(0))
	if err != nil {
		return err
	}
	workers := make([]*launch.Process, 2)
	if workers[0], err = s.Start("worker-0", s.site.Worker(0)); err != nil {
		return err
	}
	if err := s.slots(ctx, api, 1); err != nil {
		return err
	}
	s.note(StartToSlot, time.Since(begun).Seconds())
	if workers[1], err = s.Start("worker-1", s.site.Worker(1)); err != nil {
		return err
	}
	if err := errors.Join(s.slots(ctx, api, 2), pause(ctx, s.settle)); err != nil {
		return err
	}
	m, err := s.resident(IdleMaster, master)
	if err != nil {
		return err
	}
	w, err := s.resident(IdleWorker, workers[0])
	if err != nil {
		return err
	}
	s.note(IdleBoth, m+w)

	job, err := s.submit(ctx, api)
	if err != nil {
		return err
	}
	defer job.Close()
	s.note(SubmitToResult, job.took.Seconds())
	if err := pause(ctx, interval/2); err != nil { // as much as there is to repeat on average
		return err
	}
	before := job.Sinks()
	for _, p := range workers {
		if p.PID != job.first.PID && p.PID != parentOf(job.first.PID) {
			continue
		}
		at := time.Now()
		if err := s.Kill(p); err != nil {
			return err
		}
		back, err := job.Await(ctx, before, HasNew)
		if err != nil {
			return err
		}
		s.note(KillToResult, back.FirstAt.Sub(at).Seconds())
		s.note(KillToNew, back.NewAt.Sub(at).Seconds())
		return nil
	}
	return fmt.Errorf("the results came from process %d, which is no worker", job.first.PID)
}

func breakSubtask(ctx context.Context, s *stage) error {
	site := s.site.(WeirSite)
	api := site.API(0)
	begun := time.Now()
	node, err := s.Start("alone", site.Alone())
	if err != nil {
		return err
	}
	if err := s.Until(ctx, "a node that is ready", func() (bool, error) { return site.Ready(ctx), nil }); err != nil {
		return err
	}
	s.note(NodeReady, time.Since(begun).Seconds())
	if err := errors.Join(s.slots(ctx, api, 1), pause(ctx, s.settle)); err != nil {
		return err
	}
	if _, err := s.resident(NodeIdle, node); err != nil {
		return err
	}
	job, err := s.submit(ctx, api)
	if err != nil {
		return err
	}
	defer job.Close()
	s.note(NodeSubmit, job.took.Seconds())
	before, at := job.Sinks(), time.Now()
	if err := site.Panic(ctx, job.id); err != nil {
		return err
	}
	back, err := job.Await(ctx, before, HasNew)
	if err != nil {
		return err
	}
	s.note(PanicToResult, back.FirstAt.Sub(at).Seconds())
	return nil
}

func killLeader(ctx context.Context, s *stage) error {
	site := s.site.(WeirSite)
	api := site.API(0)
	var masters []*launch.Process
	for i := range 3 {
		p, err := s.Start(fmt.Sprintf("master-%d", i), site.Master(i))
		if err != nil {
			return err
		}
		masters = append(masters, p)
	}
	if _, err := s.Start("worker-0", site.Worker(0)); err != nil {
		return err
	}
	if err := s.slots(ctx, api, 1); err != nil {
		return err
	}
	job, err := s.submit(ctx, api)
	if err != nil {
		return err
	}
	defer job.Close()
	leader, err := site.Leader(ctx)
	if err != nil {
		return err
	}
	successor := site.API((leader + 1) % len(masters))
	before, err := successor.Completed(ctx, job.id)
	if err != nil {
		return err
	}
	if _, err := job.LongestGap(); err != nil {
		return err
	}
	if err := s.Kill(masters[leader]); err != nil {
		return err
	}
	err = s.Until(ctx, "checkpoints under the next leader", func() (bool, error) {
		n, err := successor.Completed(ctx, job.id)
		return n >= before+2, err // the killed one may have completed one more
	})
	if err != nil {
		return err
	}
	gap, err := job.LongestGap()
	if err == nil {
		s.note(LeaderGap, gap.Seconds())
	}
	return err
}
