package actors

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// View is what an actor of this process looks like at one moment. It is put together from what the actor publishes with
// atomics, on the goroutine of whoever asks: looking at an actor is no message, and does not wait for it.
type View struct {
	Ref
	Kind ActorKind
	// Queued messages wait, frames included.
	Queued int
	// Failed: it takes no messages until its supervisor has decided. Active: it handles messages right now.
	Failed, Active bool
	// Busy and Backpressured are shares of the recent time.
	Busy, Backpressured float64
	// Last is the kind of the newest message, "" before the first; LastAt is about when it was taken.
	Last   string
	LastAt flow.Time
	// Restarts counts the incarnations that ended, as far as this process remembers.
	Restarts int64
	// Subtask is nil for all other actors, and until the subtask is restored.
	Subtask *SubtaskView
	// HeldLanes of Lanes lanes are held by a barrier.
	Lanes, HeldLanes int
}

// SubtaskView is what a subtask shows beside.
type SubtaskView struct {
	Job      flow.JobID
	ID       flow.SubtaskID
	Attempt  flow.Attempt
	Name     string // of the vertex, with index and parallelism
	Phase    operators.Phase
	Lanes    []LaneView
	Channels []ChannelView
}

// LaneView is an input lane.
type LaneView struct {
	From          string // the subtask that sends
	Remote        bool
	Frames, Limit int // that wait, of so many that can
	Held, Ended   bool
	Watermark     flow.Time // the newest that has arrived; MinTime for none
}

// ChannelView is an output channel.
type ChannelView struct {
	To      string
	Remote  bool
	Credit  int
	Waiting int   // elements without credit; as of the subtask's last publication
	Sent    int64 // elements; likewise
}

// ActorKind says what an actor is, by its name.
type ActorKind string

const (
	NodeActor        ActorKind = "node"
	JobManagerActor  ActorKind = "jobmanager"
	JobActor         ActorKind = "job"
	TaskManagerActor ActorKind = "taskmanager"
	SlotActor        ActorKind = "slot"
	SubtaskActor     ActorKind = "subtask"
	WorkerActor      ActorKind = "worker"
	FunctionActor    ActorKind = "function"
	ServiceActor     ActorKind = "service"
	QueryActor       ActorKind = "query"
)

// kindOfActor reads the name of an actor: see the tree in docs/internals/actors.md.
func kindOfActor(id string) ActorKind {
	parts := strings.Split(id, "/")
	switch {
	case len(parts) == 1:
		return NodeActor
	case parts[1] == jobManagerName && len(parts) == 2:
		return JobManagerActor
	case parts[1] == jobManagerName:
		return JobActor
	case parts[1]+"/" == servicePrefix:
		return ServiceActor
	case parts[1]+"/" == queryPrefix:
		return QueryActor
	case len(parts) == 2:
		return TaskManagerActor
	case parts[2]+"/" == workerPrefix:
		return WorkerActor
	case len(parts) <= 4:
		return SlotActor
	case strings.Contains(parts[len(parts)-2], "#"): // a child of a subtask
		return FunctionActor
	}
	return SubtaskActor
}

// look is how a mailbox is asked: it is answered under the mailbox' lock and never queued.
type look struct {
	answered bool
	View
	lanes  []LaneView
	wiring *wiring
	phase  operators.Phase
}

// answer fills in l. The mailbox is locked.
func (m *Mailbox) answer(l *look) {
	l.answered = true
	l.Queued, l.Failed, l.Active = max(0, int(m.queued.Load())), m.suspended, m.scheduled.Load() != 0
	l.Busy, l.Backpressured = m.meter.shares()
	if n := m.last.Load(); n > 0 {
		l.Last, l.LastAt = kindNames[n], m.meter.passAt()
	}
	l.Lanes = len(m.lanes)
	for i := range m.lanes {
		lane := &m.lanes[i]
		if lane.held {
			l.HeldLanes++
		}
		l.lanes = append(l.lanes, LaneView{Frames: lane.n, Limit: laneCapacity, Held: lane.held, Ended: lane.ended, Watermark: lane.watermark})
	}
	if s, ok := m.hooks.(*subtask); ok {
		l.wiring, l.phase = s.wiring.Load(), operators.Phase(s.stats.phase.Load())
	}
}

// wiring is how a subtask hangs together with others. It does not change after it is published.
type wiring struct {
	job      flow.JobID
	id       flow.SubtaskID
	attempt  flow.Attempt
	graph    *jobgraph.JobGraph
	remote   []bool // by lane: fed by another process
	to       []flow.SubtaskID
	channels []*channel
}

// publishWiring shows the lanes and channels of a subtask that is restored.
func (s *subtask) publishWiring() {
	w := &wiring{job: s.jobID, id: s.id, attempt: s.deploy.Attempt, graph: s.graph, channels: s.channels()}
	for _, l := range s.graph.Lanes(s.id) {
		w.remote = append(w.remote, s.slots[l.From].Address != s.self.Address)
	}
	for _, channels := range s.graph.Channels(s.id) {
		for _, c := range channels {
			w.to = append(w.to, c.To)
		}
	}
	s.wiring.Store(w)
}

// SubtaskTitle is what people call a subtask: its vertex, its number from 1, and how many there are.
func SubtaskTitle(g *jobgraph.JobGraph, id flow.SubtaskID) string {
	v := g.Vertices[id.Vertex]
	return fmt.Sprintf("%s (%d/%d)", v.Name, id.Index+1, v.Parallelism)
}

func (l *look) subtask() *SubtaskView {
	w := l.wiring
	if w == nil {
		return nil
	}
	v := &SubtaskView{Job: w.job, ID: w.id, Attempt: w.attempt, Name: SubtaskTitle(w.graph, w.id), Phase: l.phase, Lanes: l.lanes}
	for i, lane := range w.graph.Lanes(w.id) {
		v.Lanes[i].From, v.Lanes[i].Remote = SubtaskTitle(w.graph, lane.From), w.remote[i]
	}
	for i, c := range w.channels {
		v.Channels = append(v.Channels, ChannelView{
			To: SubtaskTitle(w.graph, w.to[i]), Remote: c.remote, Credit: max(0, int(c.credit.Load())),
			Waiting: int(c.shownWaiting.Load()), Sent: c.shownSent.Load(),
		})
	}
	return v
}

// View looks at the actor of that name in this process.
func (e *Env) View(id string) (View, bool) {
	process, ok := e.System.ProcessRegistry.GetLocal(id)
	if !ok {
		return View{}, false
	}
	if _, ok := process.(*actor.ActorProcess); !ok {
		return View{}, false // a future, or the system's own: they have no mailbox to look into
	}
	l := &look{}
	process.SendUserMessage(nil, l)
	if !l.answered {
		return View{}, false
	}
	l.Ref, l.Kind = Ref{e.System.Address(), id}, kindOfActor(id)
	l.View.Subtask = l.subtask()
	l.Restarts = e.trails.restarts(id)
	return l.View, true
}

// Views looks at all actors below root, itself included: by name.
func (e *Env) Views(root string) []View {
	var ids []string
	for _, shard := range e.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		shard.IterCb(func(id string, _ any) { // Keys starts 32 goroutines
			if id == root || strings.HasPrefix(id, root+"/") {
				ids = append(ids, id)
			}
		})
	}
	slices.Sort(ids)
	var views []View
	for _, id := range ids {
		if v, ok := e.View(id); ok {
			views = append(views, v)
		}
	}
	return views
}

// Kinds of messages, as mailboxes note them: a small number that an atomic store publishes.
const (
	kindFrame uint32 = iota + 1
	kindPoll
	kindResume
	kindIdle
	kindAlarm
	kindAsync
	kindWake
	kindSystem
	kindOther
	firstKind // of the types in kinds
)

// kinds are the other messages that are worth a name.
var kinds, kindNames = func() (map[reflect.Type]uint32, []string) {
	names := []string{"", "frame", "poll", "resume", "idle", "alarm", "async", "wake", "system", "other"}
	types := []reflect.Type{
		reflect.TypeFor[subtaskReady](), reflect.TypeFor[requestSlots](), reflect.TypeFor[freeSlots](), reflect.TypeFor[slotEvent](),
		reflect.TypeFor[jobEnded](), reflect.TypeFor[memberJoined](), reflect.TypeFor[memberLost](), reflect.TypeFor[submitJob](),
		reflect.TypeFor[StopJob](), reflect.TypeFor[SavepointJob](), reflect.TypeFor[RescaleJob](), reflect.TypeFor[CancelJob](),
		reflect.TypeFor[lead](), reflect.TypeFor[leave](), reflect.TypeFor[continueRecovery](), reflect.TypeFor[channelBroken](),
		reflect.TypeFor[takeSnapshot](),
	}
	for _, k := range wire {
		types = append(types, k.typ)
	}
	m := map[reflect.Type]uint32{}
	for i, t := range types {
		m[t] = firstKind + uint32(i)
		names = append(names, t.Name())
	}
	return m, names
}()

// kindOf is cheap for what comes often: frames and what mailboxes tell themselves.
func kindOf(msg any) uint32 {
	switch msg.(type) {
	case *flow.Frame:
		return kindFrame
	case poll:
		return kindPoll
	case resume, iterate, catchUp:
		return kindResume
	case idle:
		return kindIdle
	case alarm:
		return kindAlarm
	case async:
		return kindAsync
	case wake:
		return kindWake
	}
	if n, ok := kinds[reflect.TypeOf(msg)]; ok {
		return n
	}
	return kindOther
}

// Incident is something that happened to an actor.
type Incident struct {
	Time flow.Time
	Text string
	// Ended: the incarnation has ended for the cause in Text, and a new one is made. Attempt is the one it was in, or the
	// term of a JobManager and its jobs; 0 where there is none.
	Ended   bool
	Attempt int64
}

// Limits of what is remembered of actors.
const (
	maxIncidents = 20   // of one actor, the newest: what fits on a screen
	maxTrails    = 4096 // actors, those heard of first are forgotten first: about a megabyte
)

// trails remember what happened to the actors of a process, over all their incarnations. The zero value is ready.
type trails struct {
	mu    sync.Mutex // guards all below
	of    map[string]*trail
	order []string
}

type trail struct {
	incidents []Incident
	ended     int64
}

// lineage is the part of an actor's name that all its incarnations share.
func lineage(id string) string {
	id, _, _ = strings.Cut(id, "#") // the attempt of a subtask
	if kindOfActor(id) != JobActor {
		return id
	}
	for range 2 { // the term and the number of a job's master
		if i := strings.LastIndexByte(id, '.'); i > 0 {
			id = id[:i]
		}
	}
	return id
}

func (t *trails) note(id string, i Incident) {
	id = lineage(id)
	t.mu.Lock()
	defer t.mu.Unlock()
	own := t.of[id]
	if own == nil {
		if t.of == nil {
			t.of = map[string]*trail{}
		}
		if len(t.order) >= maxTrails {
			delete(t.of, t.order[0])
			t.order = slices.Delete(t.order, 0, 1)
		}
		own = &trail{}
		t.of[id] = own
		t.order = append(t.order, id)
	}
	if i.Ended {
		own.ended++
	}
	if len(own.incidents) >= maxIncidents {
		own.incidents = slices.Delete(own.incidents, 0, 1)
	}
	own.incidents = append(own.incidents, i)
}

func (t *trails) restarts(id string) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if own := t.of[lineage(id)]; own != nil {
		return own.ended
	}
	return 0
}

// Incidents are what happened to an actor of this process, over all its incarnations, the oldest first.
func (e *Env) Incidents(id string) []Incident {
	e.trails.mu.Lock()
	defer e.trails.mu.Unlock()
	if own := e.trails.of[lineage(id)]; own != nil {
		return slices.Clone(own.incidents)
	}
	return nil
}

// note remembers something that happened to an actor.
func (e *Env) note(id, text string) {
	e.trails.note(id, Incident{Time: e.Clock.Now(), Text: text})
}

// noteEnd remembers why an incarnation of an actor has ended.
func (e *Env) noteEnd(id string, attempt int64, cause string) {
	e.trails.note(id, Incident{Time: e.Clock.Now(), Text: cause, Ended: true, Attempt: attempt})
}

// inject does what an Inject says, on the goroutine of the actor called id. It returns after a hang: when that is over, or
// when stop is closed. A nil stop never is: such an actor is deaf to all, the end of its process included, until its time
// has come.
func (e *Env) inject(id string, m Inject, stop <-chan struct{}) {
	reason := cmp.Or(m.Reason, "no reason given")
	if m.Hang <= 0 {
		panic(&Failure{Cause: fmt.Errorf("injected: %s", reason)})
	}
	e.note(id, fmt.Sprintf("told to hang for %v: %s", m.Hang, reason))
	over := make(chan struct{})
	alarm := e.Clock.AfterFunc(m.Hang, func() { close(over) })
	defer alarm.Stop()
	select {
	case <-over:
	case <-stop:
	}
}

// shareOf is a share of a span of time.
func shareOf(part, whole int64) float64 {
	if whole <= 0 {
		return 0
	}
	return math.Min(1, math.Max(0, float64(part)/float64(whole)))
}
