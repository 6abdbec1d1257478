package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"syscall"
	"time"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// Limits of what faults do.
const (
	// freeLimit is how long a fault waits for something that it can hit.
	freeLimit = 20 * time.Second
	maxDown   = 3 * time.Second  // of a node, from its kill to its next start
	maxHang   = 8 * time.Second  // of an actor: some are longer than cancelLimit
	maxCut    = 7 * time.Second  // of a link: some are longer than the lease
	maxBad    = 8 * time.Second  // of a slow or lossy network, and of a store that fails
	maxStay   = 10 * time.Second // of a node that has joined
	// minPause and maxPause bound the pause of pauseAny.
	minPause, maxPause = 100 * time.Millisecond, 60 * time.Second
	// jobLimit is how long a savepoint, a stop or a rescale may take while all else fails.
	jobLimit = 60 * time.Second
)

// upTo draws a time.
func (s *strike) upTo(least, most time.Duration) time.Duration {
	return (least + time.Duration(s.rng.Int64N(int64(most-least)+1))).Round(time.Millisecond)
}

// claim waits for free nodes: some that do not lead, or the leader alone, or any.
func (s *strike) claim(ctx context.Context, who who, n int, silent bool) ([]*Node, error) {
	c := s.run.cluster
	late, draw := time.Now().Add(freeLimit), s.rng.Uint64()
	for ctx.Err() == nil && time.Now().Before(late) {
		var leader *Node
		if who != anyone {
			if leader = c.leader(ctx); leader == nil {
				pause(ctx, poll)
				continue
			}
		}
		taken := c.claim(silent, func(free []*Node) []*Node {
			free = slices.DeleteFunc(free, func(n *Node) bool { return who == leads && n != leader || who == follows && n == leader })
			if len(free) < n {
				return nil
			}
			k := int(draw % uint64(len(free)))
			free = append(free[k:], free[:k]...)
			return free[:n]
		})
		if len(taken) == n {
			return taken, nil
		}
		pause(ctx, poll)
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return nil, passed("no such node was free for %v", freeLimit)
}

// claimAll waits until no other fault has a node, and takes them all. Its callers hold Run.spare, so there is one at a time.
func (s *strike) claimAll(ctx context.Context, silent bool) ([]*Node, error) {
	defer s.run.cluster.stopWaiting()
	for late := time.Now().Add(freeLimit); ctx.Err() == nil && time.Now().Before(late); pause(ctx, poll) {
		if nodes := s.run.cluster.claimAll(silent); nodes != nil {
			return nodes, nil
		}
	}
	return nil, passed("some node was not free for %v", freeLimit)
}

// who is which nodes a fault is for.
type who int

const (
	anyone who = iota
	leads
	follows
)

func whoOf(leader bool) who {
	if leader {
		return leads
	}
	return follows
}

// back waits until nodes are ready again, and releases them.
func (s *strike) back(ctx context.Context, nodes ...*Node) error {
	defer s.run.cluster.release(nodes...)
	if err := s.run.cluster.ready(ctx, readyLimit, nodes...); err != nil && ctx.Err() == nil {
		s.run.late("%v", err)
	}
	return nil
}

// restartNodes starts nodes and waits for them.
func (s *strike) restartNodes(ctx context.Context, nodes ...*Node) error {
	for _, n := range nodes {
		if err := s.run.cluster.start(n, ""); err != nil {
			s.run.cluster.release(nodes...)
			return err
		}
	}
	return s.back(ctx, nodes...)
}

func actorFault(mode string) func(context.Context, *strike) error {
	return func(ctx context.Context, s *strike) error {
		kill := web.Kill{Mode: web.KillMode(mode)}
		more := ""
		if kill.Mode == web.Hang {
			kill.For = s.upTo(500*time.Millisecond, maxHang)
			more = fmt.Sprintf(" for %v", kill.For)
		}
		draw, pick := s.rng.Uint64(), s.rng.Uint64()
		return s.run.cluster.ask(s.rng.Uint64(), func(cl *client.Client) error {
			list, err := cl.Actors(ctx, client.ActorQuery{})
			if err != nil {
				return passed("the actors are not known: %v", err)
			}
			a, found := victim(list.Actors, kill.Mode, draw, pick)
			if !found {
				return passed("there are no actors")
			}
			s.said("%s %s (%s)%s", a.Kind, a.PID, a.Name, more)
			if err := cl.KillActor(ctx, a.PID, kill); err != nil {
				return passed("%s: %v", a.PID, err)
			}
			s.run.report.actor(mode, a.Kind)
			return nil
		})
	}
}

// victim draws a kind among those in the tree, and then an actor of it. So a rare kind is hit as often as the subtasks.
func victim(tree []web.Actor, mode web.KillMode, draw, pick uint64) (_ web.Actor, found bool) {
	byKind := map[string][]web.Actor{}
	for _, a := range tree {
		byKind[a.Kind] = append(byKind[a.Kind], a)
	}
	if mode != web.Hang {
		delete(byKind, "node") // the root: its end is that of the process, which is a fault of its own
	}
	kinds := slices.Sorted(maps.Keys(byKind))
	if len(kinds) == 0 {
		return web.Actor{}, false
	}
	actors := byKind[kinds[draw%uint64(len(kinds))]]
	slices.SortFunc(actors, func(a, b web.Actor) int { return cmp.Compare(a.PID, b.PID) })
	return actors[pick%uint64(len(actors))], true
}

func killNode(leader bool) func(context.Context, *strike) error {
	return func(ctx context.Context, s *strike) error {
		nodes, err := s.claim(ctx, whoOf(leader), 1, true)
		if err != nil {
			return err
		}
		return s.kill(ctx, nodes)
	}
}

func killTwo(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 2, true)
	if err != nil {
		return err
	}
	return s.kill(ctx, nodes)
}

func (s *strike) kill(ctx context.Context, nodes []*Node) error {
	down := s.upTo(100*time.Millisecond, maxDown)
	s.said("%s, down for %v", named(nodes), down)
	for _, n := range nodes {
		s.run.cluster.end(n, syscall.SIGKILL, 0)
	}
	pause(ctx, down)
	return s.restartNodes(ctx, nodes...)
}

func named(nodes []*Node) string {
	text := nodes[0].Name
	for _, n := range nodes[1:] {
		text += " and " + n.Name
	}
	return text
}

func pauseNode(leader, long bool) func(context.Context, *strike) error {
	return func(ctx context.Context, s *strike) error {
		nodes, err := s.claim(ctx, whoOf(leader), 1, true)
		if err != nil {
			return err
		}
		return s.stop(ctx, nodes, long)
	}
}

func pauseTwo(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 2, true)
	if err != nil {
		return err
	}
	return s.stop(ctx, nodes, true)
}

// pauseAny draws the logarithm of the pause, so that all orders of magnitude occur.
func pauseAny(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 1, true)
	if err != nil {
		return err
	}
	d := time.Duration(float64(minPause) * math.Pow(float64(maxPause/minPause), s.rng.Float64()))
	return s.stopFor(ctx, nodes, d.Round(time.Millisecond))
}

// stop pauses nodes: for less than the lease, or for longer.
func (s *strike) stop(ctx context.Context, nodes []*Node, long bool) error {
	d := s.upTo(200*time.Millisecond, lease*2/3)
	if long {
		d = s.upTo(lease+time.Second, lease+5*time.Second)
	}
	return s.stopFor(ctx, nodes, d)
}

func (s *strike) stopFor(ctx context.Context, nodes []*Node, d time.Duration) error {
	s.said("%s for %v", named(nodes), d)
	for _, n := range nodes {
		s.run.cluster.signal(n, syscall.SIGSTOP)
	}
	pause(ctx, d)
	for _, n := range nodes {
		s.run.cluster.signal(n, syscall.SIGCONT)
	}
	return s.back(ctx, nodes...)
}

func cutLink(both bool) func(context.Context, *strike) error {
	return func(ctx context.Context, s *strike) error {
		nodes, err := s.claim(ctx, anyone, 1, false)
		if err != nil {
			return err
		}
		// The other end is not claimed: that it cannot be reached from here does not keep it from working.
		others := slices.DeleteFunc(slices.Clone(s.run.cluster.regular()), func(n *Node) bool { return n == nodes[0] })
		from, to, d := nodes[0], others[s.rng.IntN(len(others))], s.upTo(500*time.Millisecond, maxCut)
		links := [][2]int{{from.Index, to.Index}}
		if both {
			s.said("%s and %s for %v", from.Name, to.Name, d)
			links = append(links, [2]int{to.Index, from.Index})
		} else {
			s.said("%s to %s for %v", from.Name, to.Name, d)
		}
		return s.cut(ctx, links, d, nodes)
	}
}

func isolate(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 1, true)
	if err != nil {
		return err
	}
	d := s.upTo(500*time.Millisecond, maxCut)
	s.said("%s for %v", nodes[0].Name, d)
	var links [][2]int
	for _, n := range s.run.cluster.nodes {
		if n != nodes[0] {
			links = append(links, [2]int{n.Index, nodes[0].Index}, [2]int{nodes[0].Index, n.Index})
		}
	}
	return s.cut(ctx, links, d, nodes)
}

// cut cuts links for a while.
func (s *strike) cut(ctx context.Context, links [][2]int, d time.Duration, nodes []*Node) error {
	var errs []error
	for _, l := range links {
		errs = append(errs, s.run.cluster.net.Cut(l[0], l[1], true))
	}
	pause(ctx, d)
	for _, l := range links {
		errs = append(errs, s.run.cluster.net.Cut(l[0], l[1], false))
	}
	return errors.Join(append(errs, s.back(ctx, nodes...))...)
}

func slowNode(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 1, false)
	if err != nil {
		return err
	}
	d := s.upTo(2*time.Second, maxBad)
	s.said("%s for %v", nodes[0].Name, d)
	err = s.run.cluster.net.Slow(nodes[0].Index, true)
	pause(ctx, d)
	return errors.Join(err, s.run.cluster.net.Slow(nodes[0].Index, false), s.back(ctx, nodes...))
}

func lossyNode(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 1, false)
	if err != nil {
		return err
	}
	d := s.upTo(2*time.Second, maxBad)
	s.said("%s for %v", nodes[0].Name, d)
	bad, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	err = s.run.cluster.net.Lossy(bad, nodes[0].Index)
	return errors.Join(err, s.back(ctx, nodes...))
}

// storePlans is what goes wrong with the store of one node, as package checkpoint/faulty reads it. A file is torn by a
// commit that fails and leaves the first part of it: one that says nothing would make completed checkpoints worthless,
// and nothing can then be exactly once.
var storePlans = map[string]string{
	"errors":   "errors=0.15,lost=0.1",
	"stalls":   "stalls=0.3,max-stall=3s",
	"torn":     "partial=0.25",
	"full":     "full=2s/4s",
	"misreads": "misreads=0.3",
}

func storeFault(what string) func(context.Context, *strike) error {
	return func(ctx context.Context, s *strike) error {
		nodes, err := s.claim(ctx, anyone, 1, true)
		if err != nil {
			return err
		}
		c, n := s.run.cluster, nodes[0]
		plan, d := fmt.Sprintf("seed=%d,%s", s.rng.Uint32(), storePlans[what]), s.upTo(2*time.Second, maxBad)
		s.said("%s, %s, for %v", n.Name, plan, d)
		c.end(n, syscall.SIGKILL, 0)
		if err := c.start(n, plan); err != nil {
			c.release(n)
			return err
		}
		if err := c.ready(ctx, readyLimit, n); err != nil && ctx.Err() == nil {
			s.run.late("with a store that %s: %v", what, err)
		}
		pause(ctx, d)
		c.end(n, syscall.SIGKILL, 0)
		return s.restartNodes(ctx, n)
	}
}

// goodbye has a node end by SIGTERM.
func (s *strike) goodbye(n *Node) {
	if !s.run.cluster.end(n, syscall.SIGTERM, leaveLimit+leaveSlack) {
		s.run.late("%s did not end within %v of SIGTERM, and was killed", n.Name, leaveLimit+leaveSlack)
	}
}

func leave(ctx context.Context, s *strike) error {
	nodes, err := s.claim(ctx, anyone, 1, true)
	if err != nil {
		return err
	}
	down := s.upTo(100*time.Millisecond, maxDown)
	s.said("%s, down for %v", nodes[0].Name, down)
	s.goodbye(nodes[0])
	pause(ctx, down)
	return s.restartNodes(ctx, nodes...)
}

func join(ctx context.Context, s *strike) error {
	if !s.run.spare.TryLock() {
		return passed("the further node is there already")
	}
	defer s.run.spare.Unlock()
	c, stay := s.run.cluster, s.upTo(2*time.Second, maxStay)
	n := c.spare()
	s.said("%s, for %v", n.Name, stay)
	if err := c.start(n, ""); err != nil {
		return err
	}
	if err := c.ready(ctx, readyLimit, n); err != nil && ctx.Err() == nil {
		s.run.late("%v", err)
	}
	pause(ctx, stay)
	s.goodbye(n)
	return nil
}

// withJob calls f with the id of the job that runs, once at a time: savepoints and rescales exclude each other.
func (s *strike) withJob(ctx context.Context, f func(ctx context.Context, cl *client.Client, id string) error) error {
	r := s.run
	if !r.changing.TryLock() {
		return passed("the job is being changed already")
	}
	defer r.changing.Unlock()
	id := r.job.current()
	if id == "" {
		return passed("no job runs now")
	}
	ctx, cancel := context.WithTimeout(ctx, jobLimit)
	defer cancel()
	err := r.cluster.ask(s.rng.Uint64(), func(cl *client.Client) error { return f(ctx, cl, id) })
	var other errPassed
	if err == nil || errors.As(err, &other) {
		return err
	}
	return passed("it did not come to that: %v", err)
}

func (s *strike) parallelism() int { return 1 + s.rng.IntN(s.run.options.maxParallelism()) }

func rescale(ctx context.Context, s *strike) error {
	p, operators := s.parallelism(), map[string]int{}
	for _, uid := range []string{"events", "checks", "windows", "sessions", "output"} {
		if s.rng.IntN(5) == 0 { // a third of the rescales name none
			operators[uid] = s.parallelism()
		}
	}
	return s.withJob(ctx, func(ctx context.Context, cl *client.Client, id string) error {
		if len(operators) > 0 && s.run.options.Jar == "" { // a jar has other UIDs
			s.said("%s to %v", id, operators)
			return cl.RescaleOperators(ctx, id, 0, operators)
		}
		s.said("%s to parallelism %d", id, p)
		return cl.Rescale(ctx, id, p)
	})
}

func savepoint(ctx context.Context, s *strike) error {
	return s.withJob(ctx, func(ctx context.Context, cl *client.Client, id string) error {
		s.said("of %s", id)
		_, err := cl.Savepoint(ctx, id, "")
		return err
	})
}

// savepointRestore stops the job and goes on from its savepoint. Whatever becomes of the stop, the round knows afterwards
// which job to wait for.
func savepointRestore(ctx context.Context, s *strike) error {
	p := s.parallelism()
	return s.withJob(ctx, func(ctx context.Context, cl *client.Client, id string) error {
		s.said("%s, from then on with parallelism %d", id, p)
		s.run.job.setSwapping(true)
		defer s.run.job.setSwapping(false)
		location, err := cl.Stop(ctx, id, web.Stop{})
		if err != nil {
			if location, err = s.run.stopped(id, err); location == "" {
				return err
			}
		}
		s.resume(location, p)
		return nil
	})
}

// resume starts the successor of the round's job. It does not use the fault's deadline, because the round needs a job.
func (s *strike) resume(from string, parallelism int) {
	next, err := s.run.submit(s.run.ctx, from, parallelism)
	switch {
	case err == nil:
		s.run.job.set(next)
	case s.run.ctx.Err() != nil:
	case s.run.damage.named(err.Error()):
		s.run.job.refuse(err.Error())
	default:
		s.run.problem("the job cannot be started from %s: %v", from, err)
	}
}
