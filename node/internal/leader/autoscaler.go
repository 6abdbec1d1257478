package leader

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/scheduler/autoscale"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
)

const (
	autoscalerService = "autoscaler"
	// maxDecisions is how many decisions about a job are remembered.
	maxDecisions = 32
	// rescaleAgain is the least pause after a rescale that has failed.
	rescaleAgain = 10 * time.Second
	// rescaleMargin is how much longer than its checkpoint and its loading of state a rescale is waited for.
	rescaleMargin = time.Minute
)

// Autoscaler rescales jobs by itself: those with job.autoscaler.enabled, in reactive mode, or with resource
// requirements. It keeps nothing that must survive the leader. Any goroutine may use it.
type Autoscaler struct {
	*proc.Scope
	meta       *Metadata
	dispatcher *Dispatcher
	events     *observe.Events
	env        *actors.Env
	root       *actors.Node
	time       *timeservice.Steady

	mu    sync.Mutex        // guards what follows, and the entries
	spawn func(work func()) // of the service, from its first step on
	term  flow.Term
	jobs  map[flow.JobID]*scaledJob
	rules map[flow.JobID]*scalingRules
}

// scalingRules are the parsed settings of a job's scaling, and what they were parsed from.
type scalingRules struct {
	node     *settings.Settings
	options  []byte
	set      settings.Scaling
	required map[string]web.Bounds
}

// rulesOf parses a job's options only when they or the node's settings have changed. s.mu is held.
func (s *Autoscaler) rulesOf(j metadata.Job) *scalingRules {
	r, node := s.rules[j.ID], s.meta.Current()
	if r == nil || r.node != node || !bytes.Equal(r.options, j.Options) {
		r = &scalingRules{node, j.Options, s.meta.scalingOf(j), OptionsOf(j).Requirements}
		s.rules[j.ID] = r
	}
	return r
}

// NewAutoscaler returns an Autoscaler. It decides nothing until its Service runs.
func NewAutoscaler(d *Dispatcher) *Autoscaler {
	return &Autoscaler{
		Scope: d.Scope, meta: d.meta, dispatcher: d, events: d.events, env: d.env, root: d.root,
		time: timeservice.NewSteady(d.Clock), jobs: map[flow.JobID]*scaledJob{}, rules: map[flow.JobID]*scalingRules{},
	}
}

// Service looks at all jobs with each heartbeat, because metrics and slots are no newer than that. After a restart the
// policies begin again with empty windows. Rescales that have begun continue.
func (s *Autoscaler) Service() actors.Service {
	return actors.Service{Name: autoscalerService, Every: s.Set.HeartbeatInterval, Start: func(spawn func(func())) func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.spawn = spawn
		for _, job := range s.jobs {
			job.policy = autoscale.Policy{}
		}
		return s.round
	}}
}

// scaledJob is what the Autoscaler knows of a job.
type scaledJob struct {
	policy    autoscale.Policy
	decisions []*autoscale.Decision // the oldest first
	status    string
	wanted    int // slots
	asked     int // slots for a rescale that a user has asked for
	busy      bool
	notBefore flow.Time
	// room is the number of slots that it could have, which has been the same since roomSince. hurried skips that wait.
	room      int
	roomSince flow.Time
	hurried   bool
}

// hurry has a job adapt to new resource requirements at once.
func (s *Autoscaler) hurry(id flow.JobID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	job := s.job(id)
	job.hurried, job.notBefore = true, 0
	s.root.Wake(autoscalerService)
}

func (s *Autoscaler) job(id flow.JobID) *scaledJob {
	if s.jobs[id] == nil {
		s.jobs[id] = &scaledJob{}
	}
	return s.jobs[id]
}

func (s *Autoscaler) wanted(id flow.JobID) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if job := s.jobs[id]; job != nil {
		return max(job.wanted, job.asked)
	}
	return 0
}

// subject is a job during one round.
type subject struct {
	*scaledJob
	spec     actors.JobSpec
	state    actors.Status
	slots    actors.JobSlots
	set      settings.Scaling
	required map[string]web.Bounds
}

func modeOf(set *settings.Scaling, required map[string]web.Bounds) string {
	switch {
	case set.Reactive:
		return web.ScalingReactive
	case set.Autoscaler.Enabled && set.Autoscaler.Apply:
		return web.ScalingAutomatic
	case required != nil:
		return web.ScalingRequirements
	case set.Autoscaler.Enabled:
		return web.ScalingAdvice
	}
	return web.ScalingOff
}

// round looks at all jobs once.
func (s *Autoscaler) round() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if term := s.meta.Term(); term != s.term {
		s.term, s.jobs = term, map[flow.JobID]*scaledJob{}
	}
	if s.term == 0 {
		return
	}
	var reactive []*subject
	spare, _, _ := s.env.Jobs.Slots() // for the reactive jobs to share
	known := map[flow.JobID]bool{}
	for _, j := range s.meta.Records.Jobs() {
		known[j.ID] = true
		slots, mastered := s.env.Jobs.SlotsOf(j.ID)
		spec, loaded := s.env.Jobs.Spec(j.ID)
		if j.Ended != 0 || !mastered || !loaded {
			continue
		}
		rules := s.rulesOf(j)
		mode := modeOf(&rules.set, rules.required)
		if mode == web.ScalingOff && s.jobs[j.ID] == nil {
			spare -= slots.Waiting
			continue
		}
		u := &subject{scaledJob: s.job(j.ID), spec: spec, state: s.env.Jobs.Status(j.ID), slots: slots, set: rules.set, required: rules.required}
		switch mode {
		case web.ScalingReactive:
			reactive, spare = append(reactive, u), spare+slots.Held
			continue
		case web.ScalingRequirements:
			s.meetRequirements(u)
		case web.ScalingOff:
			u.wanted = 0
		}
		if u.set.Autoscaler.Enabled {
			s.autoscale(u)
		}
		spare -= max(slots.Waiting, u.wanted-slots.Held)
	}
	s.react(reactive, spare)
	maps.DeleteFunc(s.jobs, func(id flow.JobID, _ *scaledJob) bool { return !known[id] })
	maps.DeleteFunc(s.rules, func(id flow.JobID, _ *scalingRules) bool { return !known[id] })
}

// settled reports whether a job may adapt to having room for so many slots.
func (s *Autoscaler) settled(u *subject, room int) bool {
	now := s.time.Now()
	if room != u.room || u.roomSince == 0 {
		u.room, u.roomSince = room, now
	}
	adaptable := u.state.State == scheduler.Running || u.state.State == scheduler.WaitingForSlots
	return adaptable && !u.busy && u.state.Rescale == "" && now >= u.notBefore &&
		(u.hurried || now-u.roomSince >= flow.Duration(u.set.SlotsSettle))
}

// react shares slots among the jobs in reactive mode.
func (s *Autoscaler) react(jobs []*subject, slots int) {
	most, limits := make([]int, len(jobs)), make([]int, len(jobs))
	for i, u := range jobs {
		most[i], limits[i] = largestFit(u.spec.Graph, jobgraph.MaxParallelism, max(1, slots))
	}
	for i, share := range autoscale.Share(max(0, slots), limits) {
		u := jobs[i]
		u.status = fmt.Sprintf("it has %d slots, and its share is %d", u.slots.Held, share)
		room := min(max(share, 1), u.slots.Room)
		if !s.settled(u, room) {
			continue
		}
		parallelism, need := largestFit(u.spec.Graph, most[i], room)
		m := actors.RescaleJob{Job: u.spec.ID, Parallelism: parallelism, All: true}
		// A job that cannot be rescaled stays as it is.
		if next, err := m.Apply(u.spec.Graph); err == nil && need <= u.slots.Room && !next.SameLayout(u.spec.Graph) {
			s.start(u, m, nil)
		}
	}
}

func (s *Autoscaler) meetRequirements(u *subject) {
	m, wanted, err := requiredRescale(u.spec.Graph, u.required, u.slots.Room)
	if u.wanted, u.status = wanted, fmt.Sprintf("it has %d slots, and its upper bounds need %d", u.slots.Held, wanted); err != nil {
		u.status = err.Error()
		return
	}
	if s.settled(u, u.slots.Room) {
		if u.hurried = false; m.Parallelism != 0 || len(m.Operators) > 0 {
			s.start(u, m, nil)
		}
	}
}

// start rescales a job on a goroutine of its own. d is the decision that asks for it, if any.
func (s *Autoscaler) start(u *subject, m actors.RescaleJob, d *autoscale.Decision) {
	m.Job, u.busy = u.spec.ID, true
	limit := 2*time.Duration(u.spec.Checkpointing.Timeout)*time.Millisecond + rescaleMargin
	s.spawn(func() { // ends with the rescale, or with the process
		ctx, cancel := context.WithTimeout(s.Ctx, limit)
		defer cancel()
		err := errors.New("it has panicked")
		defer func() { s.ended(u, d, err) }()
		err = s.dispatcher.Rescale(ctx, m)
	})
}

// ended notes the outcome of a rescale.
func (s *Autoscaler) ended(u *subject, d *autoscale.Decision, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u.busy = false; err == nil {
		return
	}
	s.Log.Warn("an automatic rescale has failed", "job", string(u.spec.ID), "error", err)
	if u.notBefore = s.time.Now().Add(flow.Duration(rescaleAgain)); d != nil {
		d.Error = secret.Scrub(err.Error())
	}
}

// View is web.Scaler.Scaling.
func (s *Autoscaler) View(j metadata.Job) web.Scaling {
	set := s.meta.scalingOf(j)
	out := web.Scaling{Mode: modeOf(&set, OptionsOf(j).Requirements)}
	s.mu.Lock()
	defer s.mu.Unlock()
	job := cmp.Or(s.jobs[j.ID], &scaledJob{})
	switch out.Status = cmp.Or(job.status, "waiting for the job to run"); {
	case j.Ended != 0:
		out.Status = "the job has ended"
	case out.Mode == web.ScalingOff:
		out.Status = "set job.autoscaler.enabled to turn the autoscaler on"
		if _, err := s.Current().ForJob(OptionsOf(j).Settings); err != nil {
			out.Status = "the job's own settings do not fit those of the cluster: " + err.Error()
		}
	case job.busy:
		out.Status = "rescaling"
	}
	shown := func(d autoscale.Decision) autoscale.Decision {
		d.Time = s.time.Processing(d.Time)
		return d
	}
	for _, d := range slices.Backward(job.decisions) {
		out.Decisions = append(out.Decisions, shown(*d))
	}
	if d := job.policy.Latest(); d != nil && set.Autoscaler.Enabled {
		out.Latest = new(shown(*d))
	}
	return out
}
