package kafka

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// A request costs the client and the broker far more than a few messages do. So the subtasks of an at-least-once sink that write little
// use one client in each process, and a wave takes one request for each broker. A subtask that writes much uses its own, because the
// subtasks of a backlog would contend for a shared one. A writer changes clients only while none of its messages is in flight, so they
// stay in order.
//
// An outbox tracks a writer's messages in flight on one client. A writer has one outbox for its own client, and may get a second for the
// shared client. review and outboxFor choose between the two, and route makes the switch.

const (
	// A writer shares once it has written no more than calmBytes in calmTime, and until it writes more.
	calmTime, calmBytes = 5 * time.Second, 5 << 20
	// maxSharedMessage is the largest message for a shared client, in bytes. A refused batch would fail the other writers too.
	maxSharedMessage = 64 << 10
)

// writerGroups is the registry of this process's writer groups. It is global, because each subtask may have its own instance of the sink.
var writerGroups = struct {
	// Mutex guards all, and the groups in it.
	sync.Mutex
	all map[writerGroupKey]*writerGroup
}{all: map[writerGroupKey]*writerGroup{}}

// writerGroupKey names a sink, in all failover regions. It has the destination, because one operator may wrap several sinks.
type writerGroupKey struct {
	job                                flow.JobID
	run, uid, brokers, clientID, topic string
}

// writerGroup is the writers that may share a client.
type writerGroup struct {
	members int
	first   *outbox // has made the client; nil until a writer shares
	closed  sync.Once
}

// sharing is a writer's membership in its group. Only the subtask uses it.
type sharing struct {
	key     writerGroupKey
	group   *writerGroup
	cluster *Cluster
	clock   timeservice.Clock
	log     *slog.Logger

	own    *outbox
	shared *outbox // has the group's client; nil until it is needed
	since  int64   // the start of the current calmTime, in Clock.Nanos
	bytes  int     // written since then
	calm   bool    // the next message should go to shared
}

// joinWriters returns nil for a writer that cannot share. Without acknowledgements, it cannot know that its messages have arrived.
func joinWriters(c *Cluster, topic string, ctx *connectors.WriterContext, own *outbox) *sharing {
	if ctx.Parallelism < 2 || ctx.Run == "" || ctx.Clock == nil || topic == "" || own.client.OptValue(kgo.RequiredAcks) == kgo.NoAck() {
		return nil
	}
	key := writerGroupKey{ctx.Job, ctx.Run, ctx.UID, strings.Join(c.Brokers, ","), c.ClientID, topic}
	writerGroups.Lock()
	defer writerGroups.Unlock()
	g := writerGroups.all[key]
	if g == nil {
		g = &writerGroup{}
		writerGroups.all[key] = g
	}
	g.members++
	return &sharing{key: key, group: g, cluster: c, clock: ctx.Clock, log: ctx.Log, own: own, since: ctx.Clock.Nanos()}
}

// review decides, at most once in calmTime, whether the writer has written little enough to use the shared client. It is called when the
// subtask has run out of input. s may be nil.
func (s *sharing) review() error {
	if s == nil || time.Duration(s.clock.Nanos()-s.since) < calmTime {
		return nil
	}
	// Where a topic takes only small batches, each writer must count all that its client gets: see makeRoom.
	budget := s.own.budgets[s.key.topic]
	calm := s.bytes <= calmBytes && budget != nil && budget.limit == 0
	if calm && s.shared == nil {
		if err := s.connect(); err != nil {
			return err
		}
	}
	s.since, s.bytes, s.calm = s.clock.Nanos(), 0, calm && s.shared != nil
	return nil
}

// connect sets shared, unless the writer is alone in its process.
func (s *sharing) connect() error {
	writerGroups.Lock()
	defer writerGroups.Unlock()
	g, own := s.group, s.own
	if g.members < 2 {
		return nil
	}
	if g.first == nil {
		first, err := s.cluster.outbox(s.log, own.failed, own.limits, producing()...)
		if err != nil {
			return err
		}
		g.first = first
	}
	s.shared = &outbox{
		client: g.first.client, contact: g.first.contact, giveUp: own.giveUp, failed: own.failed,
		limits: own.limits, maxRequest: own.maxRequest, budgets: own.budgets,
	}
	s.shared.newCohort()
	return nil
}

// outboxFor counts a message, and returns where it should go.
func (s *sharing) outboxFor(r *kgo.Record) *outbox {
	size := wireSize(r)
	s.bytes += size
	s.calm = s.calm && s.bytes <= calmBytes && size <= maxSharedMessage && r.Topic == s.key.topic && s.shared.client.Context().Err() == nil
	if s.calm {
		return s.shared
	}
	return s.own
}

// leave closes the group's client if the writer is the last, or abandons messages in it. Those could otherwise arrive after the messages
// of the writer's next attempt. Other writers then fail if they have messages in flight, and otherwise return to their own clients.
func (s *sharing) leave(abandons bool) {
	writerGroups.Lock()
	s.group.members--
	first, last := s.group.first, s.group.members == 0
	if (last || abandons) && writerGroups.all[s.key] == s.group { // later writers form a new group
		delete(writerGroups.all, s.key)
	}
	writerGroups.Unlock()
	if first != nil && (last || abandons) {
		s.group.closed.Do(first.client.Close)
	}
}

// route sets w.out to the outbox for a message. If messages are in flight, a switch to the writer's own client waits for them, and a switch
// to the shared client is left to a later message.
func (w *writer[T]) route(r *kgo.Record) error {
	switch to := w.sharing.outboxFor(r); {
	case to == w.out:
		return nil
	case !w.inFlight():
		w.out = to
	case to == w.sharing.own:
		if err := w.drain(context.Background()); err != nil {
			return err
		}
		w.out = to
	}
	return w.out.err()
}

func (w *writer[T]) shares() bool { return w.sharing != nil && w.out == w.sharing.shared }

func (w *writer[T]) inFlight() bool {
	return w.out.now.underWay() || slices.ContainsFunc(w.earlier, (*cohort).underWay)
}

// drain waits until the writer's messages have arrived. A shared client may never be empty.
func (w *writer[T]) drain(ctx context.Context) error {
	if !w.shares() {
		return w.out.empty(ctx)
	}
	return w.out.wait(ctx, func(ctx context.Context) bool {
		for w.inFlight() && ctx.Err() == nil {
			brief, cancel := context.WithTimeout(ctx, linger)
			_ = w.out.client.Flush(brief) // it fails only when brief has ended
			cancel()
		}
		return !w.inFlight()
	})
}
