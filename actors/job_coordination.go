package actors

import (
	"context"
	"errors"
	"fmt"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
)

// coordination is the master's side of an attempt's coordinatorHost. It relays between the host and the subtasks, tells the
// host of checkpoints, and keeps the results for the job's clients, which ask for them after the slots have ended.
type coordination struct {
	job     *job
	attempt flow.Attempt
	life    *lifetime
	results operators.Results
	// The host is behind link, or it is local if hostSlot runs an earlier release. Until that is known, messages are queued.
	link   *hostLink
	local  *coordinatorHost
	queued []hostMessage
}

// startCoordination does nothing for a job that has no coordinator.
func (j *job) startCoordination(e scheduler.RegionRestored) {
	j.stopCoordination()
	if j.graph.Coordination == nil {
		return
	}
	states, err := coordinatorStates(j.manifests[e.Checkpoint].Manifest)
	if err != nil {
		j.post(scheduler.MasterFailed{Cause: err.Error(), Permanent: true})
		return
	}
	j.coordinate(e.Attempt).toHost(hostMessage{Kind: hostStart, Checkpoint: e.Checkpoint, States: states})
}

// coordinate sets up the coordination of an attempt, which is new or adopted.
func (j *job) coordinate(attempt flow.Attempt) *coordination {
	c, graph := &coordination{job: j, attempt: attempt, life: newLifetime()}, j.graph
	c.results = graph.Coordination.Results(coordinatorContext(j.env, j.id, graph).ParallelismOf, func(to operators.Address, event []byte) {
		c.inTurn(func() { c.toHost(hostMessage{Kind: hostResult, Subtask: subtaskAt(graph, to), Event: event}) })
	})
	j.coordination = c
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.results = c.results })
	return c
}

func coordinatorStates(m *checkpoint.Manifest) (map[string][]byte, error) {
	states := map[string][]byte{}
	if m == nil {
		return states, nil
	}
	for _, source := range m.Sources {
		var part scheduler.SourcePart
		if err := scheduler.DecodeSourcePart(source.Enumerator, &part); err != nil {
			return nil, fmt.Errorf("operator %s: %v: coordinator state: %w", source.UID, m.ID, err)
		}
		states[source.UID] = part.Enumerator
	}
	return states, nil
}

func (j *job) stopCoordination() {
	c := j.coordination
	if c == nil {
		return
	}
	j.coordination = nil
	c.life.end()
	c.results.Close()
	if c.local != nil {
		c.local.close()
	}
}

func (c *coordination) inTurn(f func()) {
	c.job.env.System.Root.Send(c.job.self, async{c.life.unless(f)})
}

func (c *coordination) later(f func()) { c.job.env.later(c.job.self, c.life, askAgain, f) }

// deployed connects to the host when its slot has been sent its deployment. c may be nil.
func (c *coordination) deployed(slot scheduler.SlotID, place scheduler.Place) {
	if c == nil || slot != hostSlot || c.link != nil || c.local != nil {
		return
	}
	j := c.job
	if j.slotSupports(slot, place, hostExtension) {
		c.link = &hostLink{eventLink{later: c.later, transmit: func(m eventSegment) {
			m.Attempt = c.attempt
			j.env.send(j.slotAt(j.slots[slot], slot), hostSegment{m})
		}}}
	} else {
		c.local = &coordinatorHost{
			graph: j.graph, base: coordinatorContext(j.env, j.id, j.graph), inTurn: c.inTurn, later: c.later,
			toMaster: func(m hostMessage) { c.inTurn(func() { c.fromHost(m) }) },
		}
	}
	for _, m := range c.queued {
		c.toHost(m)
	}
	c.queued = nil
}

// toHost sends a message to the host. c may be nil.
func (c *coordination) toHost(m hostMessage) {
	switch {
	case c == nil:
	case c.link != nil:
		c.link.send(m)
	case c.local != nil:
		c.local.fromMaster(m)
	default:
		c.queued = append(c.queued, m)
	}
}

// fromSubtask relays a subtask's segment. c may be nil.
func (c *coordination) fromSubtask(m eventSegment) {
	if c != nil && m.Attempt == c.attempt {
		c.toHost(hostMessage{Kind: hostRelay, Segment: m})
	}
}

// fromHostSlot takes a segment of the link. c may be nil.
func (c *coordination) fromHostSlot(m hostSegment) {
	if c != nil && c.link != nil && m.Segment.Attempt == c.attempt {
		c.link.deliver(m, c.fromHost)
	}
}

func (c *coordination) fromHost(m hostMessage) {
	j := c.job
	if j.coordination != c { // an earlier message of the same segment has ended the attempt
		return
	}
	switch m.Kind {
	case hostRelay:
		m.Segment.Attempt = c.attempt
		j.env.send(j.slotActorOf(m.Segment.Subtask), m.Segment)
	case hostResult:
		c.results.Deliver(addressOf(j.graph, m.Subtask), m.Event)
	case hostSaved:
		c.saved(m.Checkpoint, m.States)
	case hostFailed:
		j.post(scheduler.MasterFailed{Cause: m.Cause, Site: m.Site, Permanent: m.Permanent})
	}
}

// saved adds the coordinator's states to a checkpoint, and triggers the sources.
func (c *coordination) saved(id flow.CheckpointID, states map[string][]byte) {
	j := c.job
	b, _, pending := j.coord.Pending()
	if !pending || b.Checkpoint != id {
		return
	}
	saved := j.saveSources(id)
	for _, uid := range j.graph.Coordination.UIDs {
		part, err := scheduler.EncodeSourcePart(scheduler.SourcePart{Enumerator: states[uid]})
		saved.Sources, saved.Err = append(saved.Sources, checkpoint.EnumeratorState{UID: uid, State: part}), errors.Join(saved.Err, err)
	}
	j.post(saved)
	b, _, pending = j.coord.Pending()
	if pending && b.Checkpoint == id {
		j.trigger(b)
	}
}

// acknowledged takes a subtask's acknowledgement of a checkpoint. c may be nil.
func (c *coordination) acknowledged(a checkpoint.Ack) {
	if c != nil && a.Attempt == c.attempt {
		c.toHost(hostMessage{Kind: hostAcknowledged, Checkpoint: a.ID, Subtask: a.Subtask})
	}
}

// ErrNoCoordinator is the error of AskCoordinator for a job that has none, or has not run under this leader.
var ErrNoCoordinator = errors.New("the job has no coordinator on this leader")

// AskCoordinator passes a client's request to the operators.Results of a job's newest attempt, which may have ended.
func (j *Jobs) AskCoordinator(ctx context.Context, id flow.JobID, request []byte) ([]byte, error) {
	r, ok := j.get(id)
	if !ok || r.results == nil {
		return nil, ErrNoCoordinator
	}
	return r.results.Request(ctx, request)
}
