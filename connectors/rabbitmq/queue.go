package rabbitmq

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
)

const (
	// requeueDelay bounds how long the broker takes to notice a dead connection and to requeue its messages. With the default heartbeat
	// of 10 s it takes at most 30 s, and with RabbitMQ's own of 60 s three minutes.
	requeueDelay = 5 * time.Minute
	// holdLimit is how long a message stays unacknowledged before a checkpoint is requested. The broker's consumer_timeout is 30 minutes.
	holdLimit = time.Minute
	// ackDelay is how long the broker may take to store an acknowledgement that it has received.
	ackDelay = 2 * time.Second
)

// refuseStream fails if a queue is a stream. Read as a queue, a stream would silently start at its end after each restart.
func (s *session) refuseStream(name string) error {
	side, err := s.side()
	if err != nil {
		return s.failure("queue "+name, err)
	}
	defer func() { _ = side.Close() }()                                                // a refusal has closed it already
	if _, err := side.consume(name, 1, amqp.Table{offsetHeader: "next"}); err == nil { // only a stream accepts an offset
		return connectors.Permanent(fmt.Errorf("rabbitmq: %s is a stream: name it as the stream to read, not as the queue", name))
	} else if err = side.failure("queue "+name, err); !connectors.IsPermanent(err) {
		return err
	}
	return nil
}

// queueReader is one consumer of a queue. It is the kit.Input of its decoder.
type queueReader[T any] struct {
	consumer
	identity Identity
	decoder  *kit.Decoder[Message, T]
	state    splitState
	memory   memory
	read     connectors.Progress
	retired  bool // the job was restored with fewer consumers
	browses  bool

	// sent is the last acknowledgement, which sending signals. stored is the last one that has taken effect.
	sent, stored atomic.Pointer[acknowledgement]
	sending      chan struct{}

	next    delivery
	has     bool
	print   uint64   // of next; 0 if it has no ID
	session *session // of the last delivery
	acked   uint64
	asked   uint64    // the tag at the last request for a checkpoint
	holding flow.Time // since when messages are unacknowledged; 0 for not
	late    int       // new messages of this session that came after requeueDelay
	warned  bool
}

// acknowledgement covers the deliveries of a session up to a tag.
type acknowledgement struct {
	session *session
	tag     uint64
}

func openQueue[T any](r *reader[T], id string, state splitState, decoder *kit.Decoder[Message, T]) *queueReader[T] {
	c := &r.source.config
	q := &queueReader[T]{identity: c.Deduplicate, decoder: decoder, state: state, retired: state.Consumer >= c.Consumers}
	q.memory, q.browses, q.sending = newMemory(2*c.Prefetch, state.Seen), c.Browse, make(chan struct{}, 1)
	guard := deliveryGuard{queue: c.Queue, limit: int64(c.DeliveryLimit), log: r.ctx.Log}
	subscribed := r.ctx.Attempt.InTerm() > 1
	q.state.Session, q.state.Tag, q.state.Seen = "", 0, nil
	q.consumer = consumer{
		broker: &c.Broker, what: "queue " + c.Queue, name: c.Queue, node: state.Consumer, prefetch: c.Prefetch, reader: &r.ctx,
		subscribe: func(context.Context, *session) (amqp.Table, error) {
			guard.restarted, subscribed = subscribed, true
			return nil, nil
		},
		accept: func(_ context.Context, s *session, d *delivery) (bool, error) { return true, guard.check(s, d.returns) },
		measure: func(_ context.Context, s *session) (int64, error) {
			n, err := s.count(c.Queue)
			return (n + int64(c.Consumers-1-state.Consumer)) / int64(c.Consumers), err // its share, so that the sum is the queue's
		},
	}
	if q.retired {
		return q
	}
	ctx := q.start()
	q.background(ctx, func() { q.confirmAcknowledgements(ctx) })
	if r.ctx.Measure != nil {
		r.ctx.Measure(id, q.progress)
	}
	return q
}

func (q *queueReader[T]) Poll(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	if q.retired {
		return connectors.SplitDone, flow.MaxTime, nil
	}
	if q.browses {
		return q.browse(most, emit)
	}
	status, next, err := q.decoder.Poll(q, most, emit)
	if q.state.Tag == q.acked || q.reader.RequestCheckpoint == nil {
		return status, next, err
	}
	now := q.reader.Clock.Now()
	if q.holding == 0 {
		q.holding = now
	}
	due := q.holding.Add(flow.Duration(holdLimit))
	if full := q.state.Tag-q.acked >= uint64(q.prefetch); !full && now < due {
		return status, min(next, due), err
	}
	if q.asked <= q.acked { // no earlier request is under way
		q.asked = q.state.Tag
		q.reader.RequestCheckpoint()
	}
	return status, next, err
}

// browse is Poll for a reader that acknowledges nothing. The broker then sends no more than the prefetch count.
func (q *queueReader[T]) browse(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	before := q.state.Tag
	status, next, err := q.decoder.Poll(q, most, emit)
	switch now := q.reader.Clock.Now(); {
	case err != nil || q.state.Tag != before: // the caller may have all that it wants, and ends the split at its next Poll
		return connectors.More, flow.MinTime, err
	case q.state.Tag < uint64(q.prefetch):
		return status, next, nil
	case q.holding == 0:
		q.holding = now
	case now >= q.holding.Add(flow.Duration(holdLimit)):
		return status, next, connectors.Permanent(fmt.Errorf("rabbitmq: queue %s: a query with LIMIT, or Browse, removes no messages, so it "+
			"cannot read beyond the first %d: raise Prefetch ('scan.prefetch-count' in SQL), or read without it", q.name, q.prefetch))
	}
	return status, min(next, q.holding.Add(flow.Duration(holdLimit))), nil
}

func (q *queueReader[T]) Peek() (*Message, flow.Time, connectors.Status, error) {
	for !q.has {
		if !q.take(&q.next) {
			return nil, 0, connectors.Idle, nil
		}
		if q.next.err != nil {
			return nil, 0, connectors.Idle, q.next.err
		}
		if q.next.session != q.session {
			q.forgetAcknowledged()
			q.session, q.state.Session, q.state.Tag, q.acked, q.asked, q.holding = q.next.session, rand.Text(), 0, 0, 0, 0
			q.late = 0
			q.memory.newSession()
		}
		// Requeued messages come before new ones, except for the window that the broker had sent already.
		if q.next.late && !q.next.Redelivered {
			if q.late++; q.late == q.prefetch+1 {
				clear(q.memory.earlier)
			}
		}
		q.has, q.next.Offset, q.print = true, -1, q.identify(&q.next.Message)
		switch {
		case q.print == 0:
		case q.memory.repeats(receipt{q.print, q.next.returns}, q.next.Redelivered):
			q.pass()
		case q.next.Redelivered && q.print == q.state.Partial:
			q.decoder.Emitted, q.state.Partial, q.state.Emitted = q.state.Emitted, 0, 0
		}
	}
	return &q.next.Message, q.next.Time, connectors.More, nil
}

func (q *queueReader[T]) identify(m *Message) uint64 {
	id := m.ID
	if q.identity == ByCorrelationID {
		id = m.CorrelationID
	}
	if q.identity != NoIdentity && id != "" {
		return fingerprint(id, m.Body)
	}
	if q.identity != NoIdentity && !q.warned {
		q.warned = true
		q.reader.Log.Warn("messages without an ID may be read twice after a failure", "queue", q.name)
	}
	return 0
}

func (q *queueReader[T]) pass() {
	if q.has, q.state.Tag = false, q.next.tag; q.print != 0 {
		q.memory.add(receipt{q.print, q.next.returns}, q.next.tag)
	}
}

func (q *queueReader[T]) Advance() {
	q.read.Records++
	q.read.Bytes += int64(len(q.next.Body))
	q.pass()
}

func (q *queueReader[T]) Letter(m *Message) connectors.DeadLetter { return m.letter(q.name) }

func (q *queueReader[T]) Position() []byte {
	q.forgetAcknowledged()
	state := q.state
	if state.Seen = q.memory.encode(); q.decoder.Emitted > 0 {
		state.Partial, state.Emitted = q.print, q.decoder.Emitted
	}
	return state.encode()
}

// acknowledge releases the messages of a completed checkpoint (I1). Tags of another session mean other messages.
func (q *queueReader[T]) acknowledge(session string, tag uint64) {
	if session != q.state.Session || tag <= q.acked || q.browses {
		return
	}
	_ = q.session.Ack(tag, true) // on a closed channel they are redelivered, and recognised
	q.acked, q.holding = tag, 0
	q.sent.Store(&acknowledgement{q.session, tag})
	select {
	case q.sending <- struct{}{}:
	default:
	}
	q.reader.Wake()
}

// confirmAcknowledgements finds out which acknowledgements have taken effect, since the broker does not answer them. A
// reply on their connection shows that it has received them, and another after ackDelay that it has not crashed since.
func (q *queueReader[T]) confirmAcknowledgements(ctx context.Context) {
	for {
		select {
		case <-q.sending:
		case <-ctx.Done():
			return
		}
		a := q.sent.Load()
		replies := func() bool {
			_, err := a.session.count(q.name)
			return err == nil && !a.session.IsClosed()
		}
		if replies() && kit.Pause(ctx, ackDelay) && replies() {
			q.stored.Store(a)
		}
	}
}

// forgetAcknowledged keeps messages that cannot come again from being taken for equal ones that the job has not read.
func (q *queueReader[T]) forgetAcknowledged() {
	if a := q.stored.Load(); a != nil && a.session == q.session {
		q.memory.forget(a.tag)
	}
}

func (q *queueReader[T]) progress() connectors.Progress {
	p := q.read
	if p.Pending = q.backlog.Load(); p.Pending >= 0 {
		p.Pending += int64(len(q.out))
	}
	return p
}

func (q *queueReader[T]) Close() error {
	if !q.retired {
		q.close()
	}
	return nil
}
