package observe

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/history"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/web"
)

// Series in the history of a process: job/ID and node/NAME, and vertex/ID/V for each vertex.
const (
	jobSeries    = "job/"
	nodeSeries   = "node/"
	vertexSeries = "vertex/"
)

// measureEvery is how often the process writes down what it does.
const measureEvery = 10 * time.Second

// Recorder keeps the history of a node, and warns of full disks and of watermarks in the future.
type Recorder struct {
	*proc.Scope
	monitor *Monitor
	disks   *DiskWatch
	records *metadata.Store
	term    func() flow.Term
	history history.Store
	ahead   map[flow.JobID]bool // the jobs whose watermark was in the future at the last check; only Run uses it
}

// NewRecorder returns a Recorder. term is that in which the node leads, or 0.
func NewRecorder(monitor *Monitor, disks *DiskWatch, records *metadata.Store, term func() flow.Term) *Recorder {
	return &Recorder{Scope: monitor.Scope, monitor: monitor, disks: disks, records: records, term: term}
}

// Run feeds the history until ctx ends.
func (r *Recorder) Run(ctx context.Context) {
	tick := time.NewTicker(measureEvery)
	defer tick.Stop()
	for {
		r.disks.check()
		select {
		case <-tick.C:
			r.Remember(r.Clock.Now())
			r.warnOfFutureWatermarks(r.Clock.Now())
		case <-ctx.Done():
			return
		}
	}
}

// Remember adds one step to the history: of this node, of its jobs, and of their vertices.
func (r *Recorder) Remember(now flow.Time) {
	u := r.monitor.usage.read(r.Clock)
	r.history.Add(now, nodeSeries+r.Name, history.Sample{In: float32(u.committed), Busy: float32(u.load / float64(max(1, u.cores))),
		Behind: -1})
	recentOf(r.monitor.tick(), now, func(name string, s history.Sample) { r.history.Add(now, name, s) })
	r.rememberWorkers(now)
	r.rememberCheckpoints(now)
}

// rememberWorkers adds what runs in worker processes to the history.
func (r *Recorder) rememberWorkers(now flow.Time) {
	for _, recent := range host.AskWorkers[map[string]history.Sample](r.Ctx, r.monitor.workers, host.CallRecent, struct{}{}) {
		for name, s := range recent {
			r.history.Add(now, name, s)
		}
	}
}

// rememberCheckpoints adds the last checkpoint of each job. Each jobmanager has it in its records, so the history
// outlives a leader.
func (r *Recorder) rememberCheckpoints(now flow.Time) {
	for _, j := range r.records.Jobs() {
		if j.Ended == 0 && len(j.Checkpoints) > 0 {
			c := slices.MaxFunc(j.Checkpoints, func(a, b metadata.Checkpoint) int { return cmp.Compare(a.ID, b.ID) })
			r.history.Add(now, vertexSeries+string(j.ID)+"/"+web.CheckpointSeries,
				history.Sample{In: float32(c.Bytes), Out: float32(c.Completed - c.Started), Behind: -1})
		}
	}
}

// recentOf gives add the newest readings of jobs and of their vertices. tasks are sorted by job and vertex.
func recentOf(tasks []actors.Task, now flow.Time, add func(name string, s history.Sample)) {
	for len(tasks) > 0 {
		n := 1
		for n < len(tasks) && tasks[n].Job == tasks[0].Job {
			n++
		}
		recentOfJob(tasks[:n], now, add)
		tasks = tasks[n:]
	}
}

func recentOfJob(tasks []actors.Task, now flow.Time, add func(name string, s history.Sample)) {
	job := history.Sample{Behind: -1}
	id := string(tasks[0].Job)
	for len(tasks) > 0 {
		v := history.Sample{Behind: -1}
		vertex, n := tasks[0].Vertex, 0
		for ; n < len(tasks) && tasks[n].Vertex.ID == vertex.ID; n++ {
			t := &tasks[n]
			v.In, v.Out = v.In+float32(t.Recent.RecordsIn+t.Recent.Read), v.Out+float32(t.Recent.RecordsOut)
			v.Busy, v.Blocked = v.Busy+float32(t.Busy), v.Blocked+float32(t.Backpressured)
			if !t.Idle {
				v.Behind = max(v.Behind, float32(web.Behind(t.Watermark, now)))
			}
		}
		v.Busy, v.Blocked = v.Busy/float32(n), v.Blocked/float32(n)
		add(vertexSeries+id+"/"+VertexID(vertex.ID), v)
		if vertex.Source != nil {
			job.In, job.Out = job.In+v.In, job.Out+v.Out
		}
		job.Busy, job.Blocked, job.Behind = max(job.Busy, v.Busy), max(job.Blocked, v.Blocked), max(job.Behind, v.Behind)
		tasks = tasks[n:]
	}
	add(jobSeries+id, job)
}

// History implements web.Watching.
func (r *Recorder) History(q web.HistoryQuery) web.History {
	prefixes := []string{jobSeries, nodeSeries}
	if q.Job != "" {
		prefixes = []string{vertexSeries + q.Job + "/"}
	} else {
		for _, j := range r.records.Jobs() {
			if j.Ended == 0 {
				prefixes = append(prefixes, vertexSeries+string(j.ID)+"/"+web.CheckpointSeries)
			}
		}
	}
	out := web.History{To: q.To, Step: history.Step(q.Span, q.Points), Series: []web.Series{}, Full: r.history.Full(r.Clock.Now())}
	for _, prefix := range prefixes {
		for _, s := range r.history.Read(prefix, q.To, q.Span, q.Points) {
			id := strings.TrimPrefix(s.Name, prefix)
			if q.Job == "" && prefix != jobSeries {
				id = strings.TrimPrefix(s.Name, vertexSeries)
			}
			out.Series = append(out.Series, web.Series{ID: id, In: s.In, Out: s.Out, Busy: s.Busy, Blocked: s.Blocked, Behind: s.Behind})
		}
	}
	return out
}

// warnOfFutureWatermarks logs once for each job whose watermark has run far ahead of wall-clock time. Only the leader
// does.
func (r *Recorder) warnOfFutureWatermarks(now flow.Time) {
	before := r.ahead
	r.ahead = map[flow.JobID]bool{}
	if r.term() == 0 {
		return
	}
	for _, j := range r.records.Jobs() {
		spec, ok := r.monitor.env.Jobs.Spec(j.ID)
		if j.Ended != 0 || !ok || spec.Graph == nil {
			continue
		}
		for _, s := range r.monitor.env.Stats.Read(j.ID) {
			ahead := web.Ahead(s.Watermark, now)
			if ahead == "" || s.Ended != 0 || !Within(spec.Graph, s.Subtask) {
				continue
			}
			if r.ahead[j.ID] = true; !before[j.ID] {
				r.Log.Warn("a watermark is far in the future, so records with correct times are late: see weir why", "job", j.ID,
					"subtask", actors.SubtaskTitle(spec.Graph, s.Subtask), "ahead", ahead)
			}
			break
		}
	}
}
