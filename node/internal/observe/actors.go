package observe

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/internal/queries"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/web"
)

// ActorTree shows the actors of a process. Those of a worker process appear below the actor that supervises it, and
// their PIDs begin with that actor's.
type ActorTree struct {
	*proc.Scope
	// Queries is nil in a worker process.
	Queries *queries.Supervisor

	env     *actors.Env
	workers *host.Workers
	term    func() flow.Term
}

// NewActorTree returns the tree of env. term is that in which the process leads, or 0.
func NewActorTree(scope *proc.Scope, env *actors.Env, workers *host.Workers, term func() flow.Term) *ActorTree {
	return &ActorTree{Scope: scope, env: env, workers: workers, term: term}
}

// Actors implements web.Actors.
func (a *ActorTree) Actors(ctx context.Context) ([]web.Actor, error) {
	views := a.env.Views(a.Name)
	tree := newFamily(views)
	var all []web.Actor
	var walk func(id string)
	walk = func(id string) {
		all = append(all, a.actor(tree, tree.views[id]))
		if tree.views[id].Kind == actors.WorkerActor {
			all = append(all, a.below(ctx, tree.views[id])...)
		}
		for _, child := range tree.children[id] {
			walk(child)
		}
	}
	if _, alive := tree.views[a.Name]; alive {
		walk(a.Name)
	}
	return all, nil
}

// family is the actors of this process by name, with who is whose child.
type family struct {
	views    map[string]actors.View
	parent   map[string]string
	children map[string][]string // by name
}

// newFamily finds each one's parent: the longest name that its own begins with. views are by name.
func newFamily(views []actors.View) *family {
	t := &family{views: map[string]actors.View{}, parent: map[string]string{}, children: map[string][]string{}}
	for _, v := range views {
		t.views[v.ID] = v
	}
	for _, v := range views {
		for id := v.ID; ; {
			slash := strings.LastIndexByte(id, '/')
			if slash < 0 {
				break
			}
			id = id[:slash]
			if _, found := t.views[id]; found {
				t.parent[v.ID], t.children[id] = id, append(t.children[id], v.ID)
				break
			}
		}
	}
	for _, children := range t.children {
		slices.SortFunc(children, compareNumbered)
	}
	return t
}

// compareNumbered orders names with the numbers in them by value, so that subtask 2 precedes subtask 10.
func compareNumbered(a, b string) int {
	digits := func(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789")) }
	for a != "" && b != "" {
		m, n := digits(a), digits(b)
		if m == 0 || n == 0 {
			m, n = 1, 1
		}
		if order := cmp.Or(cmp.Compare(m, n), strings.Compare(a[:m], b[:n])); order != 0 {
			return order
		}
		a, b = a[m:], b[n:]
	}
	return strings.Compare(a, b)
}

// jobOfActor is the id of the job in the name of an actor: job/<id>.<term>.<n> and slot/<job>.<slot>; "" for others.
func jobOfActor(v actors.View) string {
	_, name, _ := strings.Cut(v.ID, "/") // below the root
	_, name, _ = strings.Cut(name, "/")  // below the JobManager or TaskManager
	_, name, _ = strings.Cut(name, "/")  // below job/ or slot/
	name, _, _ = strings.Cut(name, "/")  // not the subtask
	if v.Kind == actors.WorkerActor {
		return name
	}
	parts := map[actors.ActorKind]int{actors.JobActor: 2, actors.SlotActor: 1, actors.SubtaskActor: 1, actors.FunctionActor: 1}[v.Kind]
	for range parts {
		name = name[:max(0, strings.LastIndexByte(name, '.'))]
	}
	if parts == 0 {
		return ""
	}
	return name
}

func (a *ActorTree) actor(t *family, v actors.View) web.Actor {
	w := web.Actor{
		PID: v.String(), Kind: string(v.Kind), Name: v.ID[strings.LastIndexByte(v.ID, '/')+1:], State: "RUNNING", Job: jobOfActor(v),
		Mailbox: v.Queued, Lanes: v.Lanes, HeldLanes: v.HeldLanes, Busy: v.Busy, Backpressured: v.Backpressured,
		Last: v.Last, LastTime: v.LastAt, Restarts: v.Restarts,
	}
	if p, ok := t.parent[v.ID]; ok {
		w.Parent = t.views[p].String()
	}
	switch v.Kind {
	case actors.NodeActor:
		w.State = "FOLLOWING"
		if a.term() != 0 {
			w.State = "LEADING"
		}
	case actors.JobManagerActor:
		w.Attempt = int64(a.term())
	case actors.JobActor:
		s := a.env.Jobs.Status(flow.JobID(w.Job))
		w.Name, w.State, w.Attempt = w.Job, s.State.String(), int64(s.Attempt)
	case actors.SlotActor:
		w.State, w.Attempt = slotState(t, v.ID)
	case actors.SubtaskActor:
		subtaskActor(v, &w)
	case actors.QueryActor:
		a.queryActor(v, &w)
	}
	switch {
	case v.Failed:
		w.State = "FAILED"
	case v.Active && v.Last == "Inject":
		w.State = "HANGING"
	}
	return w
}

// slotState is made of the slot's subtasks: it waits for a deployment, deploys, or runs.
func slotState(t *family, id string) (state string, attempt int64) {
	state = "WAITING"
	for _, child := range t.children[id] {
		s := t.views[child].Subtask
		if s == nil {
			return "DEPLOYING", attempt
		}
		state, attempt = "RUNNING", int64(s.Attempt)
	}
	return state, attempt
}

func subtaskActor(v actors.View, w *web.Actor) {
	if v.Subtask == nil {
		w.State = operators.Created.String()
		return
	}
	s := v.Subtask
	w.Name, w.State, w.Attempt, w.Outputs = s.Name, s.Phase.String(), int64(s.Attempt), len(s.Channels)
	for i, c := range s.Channels {
		if i == 0 || c.Credit < w.Credit {
			w.Credit = c.Credit
		}
	}
}

// own is the name of an actor of this process that lives, by its PID.
func (a *ActorTree) own(pid string) (string, error) {
	address, id, _ := strings.Cut(pid, "/")
	if address == a.env.System.Address() {
		if _, ok := a.env.View(id); ok {
			return id, nil
		}
	}
	return "", web.NotFoundf("no actor %.512s lives in process %s", pid, a.Name)
}

// Actor implements web.Actors.
func (a *ActorTree) Actor(ctx context.Context, pid string) (web.ActorDetail, error) {
	if worker, own := a.inWorker(pid); worker != nil {
		d := web.ActorDetail{}
		err := worker.Call(ctx, host.CallActor, own, &d)
		d.PID = pid
		return d, err
	}
	id, err := a.own(pid)
	if err != nil {
		return web.ActorDetail{}, err
	}
	t := newFamily(a.env.Views(a.Name))
	v, alive := t.views[id]
	if !alive {
		return web.ActorDetail{}, web.NotFoundf("actor %.512s has just ended", pid)
	}
	d := web.ActorDetail{Actor: a.actor(t, v), Notes: notes(t, v)}
	for _, i := range a.env.Incidents(id) {
		i.Text = secret.Scrub(i.Text)
		d.Events = append(d.Events, web.ActorEvent{Time: i.Time, Text: i.Text})
		if i.Ended {
			d.History = append(d.History, web.ActorRestart{Time: i.Time, Attempt: i.Attempt, Cause: i.Text})
		}
	}
	if v.Subtask == nil {
		return d, nil
	}
	for i, l := range v.Subtask.Lanes {
		d.Inputs = append(d.Inputs, web.Lane{
			Number: i, From: l.From, Remote: l.Remote, Frames: l.Frames, Limit: l.Limit, Held: l.Held, Ended: l.Ended, Watermark: l.Watermark,
		})
	}
	for i, c := range v.Subtask.Channels {
		d.Channels = append(d.Channels, web.Output{Number: i, To: c.To, Remote: c.Remote, Credit: c.Credit, Waiting: c.Waiting, Sent: c.Sent})
	}
	return d, nil
}

// notes are what else is worth a line.
func notes(t *family, v actors.View) []string {
	var all []string
	if n := len(t.children[v.ID]); n > 0 {
		all = append(all, fmt.Sprintf("supervises %d actors", n))
	}
	if v.Failed {
		all = append(all, "has failed and takes no messages until its supervisor has decided")
	}
	if v.Kind == actors.SubtaskActor && v.Subtask == nil {
		all = append(all, "restores its state")
	}
	return all
}

// Breaking is what KillActor takes.
type Breaking struct {
	Name string
	Kill web.Kill
}

// KillActor implements web.Actors. The root is the process itself, which has signals for that.
func (a *ActorTree) KillActor(ctx context.Context, pid string, k web.Kill) error {
	if worker, own := a.inWorker(pid); worker != nil {
		return worker.Call(ctx, host.CallKill, Breaking{Name: own, Kill: k}, nil)
	}
	id, err := a.own(pid)
	if err != nil {
		return err
	}
	if id == a.Name && k.Mode != web.Hang {
		return web.Conflictf("%s is the root of the process: end the process instead", pid)
	}
	to := actor.NewPID(a.env.System.Address(), id)
	inject := actors.Inject{Reason: "asked for by `actors kill`"}
	switch k.Mode {
	case web.StopActor:
		a.Log.Warn("an actor is stopped on purpose", "actor", pid)
		a.env.System.Root.Stop(to)
		return nil
	case web.Hang:
		if k.For <= 0 || k.For > web.MaxHang {
			return web.Invalidf("it can hang for more than 0 and up to %v, not %v", web.MaxHang, k.For)
		}
		inject.Hang = k.For
	case web.Panic:
	default:
		return web.Invalidf("mode %.32q: it must be panic, stop or hang", string(k.Mode))
	}
	a.Log.Warn("an actor is broken on purpose", "actor", pid, "mode", string(k.Mode), "for", k.For.String())
	a.env.System.Root.Send(to, inject)
	return nil
}

// below are the actors in the process of a worker actor.
func (a *ActorTree) below(ctx context.Context, v actors.View) []web.Actor {
	worker := a.workers.Process(v.ID)
	if worker == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, host.WorkerTime)
	defer cancel()
	var all []web.Actor
	if err := worker.Call(ctx, host.CallActors, struct{}{}, &all); err != nil {
		return nil // it is ending, or hangs
	}
	for i := range all {
		w := &all[i]
		w.PID = v.String() + "/" + nameOf(w.PID)
		if w.Parent == "" {
			w.Parent = v.String()
		} else {
			w.Parent = v.String() + "/" + nameOf(w.Parent)
		}
	}
	return all
}

// nameOf is the name of an actor in its process.
func nameOf(pid string) string {
	_, id, _ := strings.Cut(pid, "/")
	return id
}

// inWorker finds the process that has the actor of this PID, and its PID there; nil for an actor of this process.
func (a *ActorTree) inWorker(pid string) (*programs.Process, string) {
	address, id, _ := strings.Cut(pid, "/")
	if address != a.env.System.Address() {
		return nil, ""
	}
	for _, v := range a.env.Views(a.Name) {
		if rest, below := strings.CutPrefix(id, v.ID+"/"); below && v.Kind == actors.WorkerActor {
			root, _, _ := strings.Cut(rest, "/")
			if worker := a.workers.Process(v.ID); worker != nil && strings.Contains(root, engine.WorkerData) {
				return worker, rest
			}
		}
	}
	return nil, ""
}
