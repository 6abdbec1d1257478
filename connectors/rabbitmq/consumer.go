package rabbitmq

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/timeservice"
)

const (
	// handover is how many deliveries may wait for the subtask in the consumer's channel. The library holds the others.
	handover = 256
	// measureEvery is the pause between two looks at the backlog.
	measureEvery = 5 * time.Second
	// settled is how long a subscription without messages must last to count as a recovery from earlier failures.
	settled = 5 * time.Second
)

// delivery is a message and where it came from, or the error that ended the consumer.
type delivery struct {
	Message
	session *session
	tag     uint64
	returns int64 // see returnsOf
	// late says that it arrived at least requeueDelay after its session began.
	late bool
	err  error
}

// consumer keeps a subscription alive across connections, and hands its messages to the subtask.
type consumer struct {
	broker   *Broker
	what     string // "queue NAME" or "stream NAME"
	name     string
	node     int
	prefetch int
	reader   *connectors.ReaderContext
	// subscribe returns the arguments for a new subscription. accept sees each message first and may drop it. measure
	// returns the value for backlog. They run on the consumer's goroutines.
	subscribe func(ctx context.Context, s *session) (amqp.Table, error)
	accept    func(ctx context.Context, s *session, d *delivery) (bool, error)
	measure   func(ctx context.Context, s *session) (int64, error)

	out chan delivery
	// asleep says that the subtask has found out empty and wants to be woken.
	asleep atomic.Bool
	// backlog is -1 before the first measurement, and connectors.Unreachable while there is no connection.
	backlog atomic.Int64
	// active is the session of the subscription, if there is one.
	active  atomic.Pointer[session]
	closing atomic.Bool
	stop    context.CancelFunc
	// running has the goroutines, which close ends.
	running sync.WaitGroup
}

// start returns the context of the goroutines, which close cancels.
func (c *consumer) start() context.Context {
	ctx, stop := context.WithCancel(context.Background())
	c.out, c.stop = make(chan delivery, handover), stop
	c.backlog.Store(-1)
	c.asleep.Store(true)
	c.running.Go(func() {
		retry := kit.Retry{GiveUp: c.broker.giveUp(), Log: c.reader.Log}
		var err error
		for ; err == nil; c.node++ {
			err = kit.Guard(func() error { return c.consume(ctx, &retry) })
			if c.backlog.Store(connectors.Unreachable); c.closing.Load() {
				return
			}
			err = retry.Failed(ctx, err)
		}
		c.send(ctx, &delivery{err: err})
	})
	return ctx
}

// background runs work on a goroutine that close waits for. Its panic fails the subtask.
func (c *consumer) background(ctx context.Context, work func()) {
	// It ends with ctx.
	c.running.Go(func() {
		err := kit.Guard(func() error {
			work()
			return nil
		})
		if err != nil {
			c.send(ctx, &delivery{err: err})
		}
	})
}

// consume runs one subscription, and returns why it ended.
func (c *consumer) consume(ctx context.Context, retry *kit.Retry) error {
	s, err := c.broker.connect(ctx, c.node)
	if err != nil {
		return err
	}
	defer s.close()
	args, err := c.subscribe(ctx, s)
	if err != nil {
		return err
	}
	in, err := s.consume(c.name, c.prefetch, args)
	if err != nil {
		return s.failure(c.what, err)
	}
	c.active.Store(s)
	c.backlog.Store(-1)
	measuring, stop := context.WithCancel(ctx)
	defer stop()
	if c.reader.Measure != nil {
		c.background(ctx, func() { c.watch(measuring, s) })
	}
	clock := timeservice.Wall{}
	began := clock.Nanos()
	var d delivery
	for raw := range in {
		d = delivery{Message: messageOf(&raw), session: s, tag: raw.DeliveryTag, late: time.Duration(clock.Nanos()-began) >= requeueDelay}
		d.returns = returnsOf(&raw)
		if ok, err := c.accept(ctx, s, &d); err != nil {
			return err
		} else if !ok {
			_ = s.Ack(d.tag, false) // for credit; the loop ends if the channel is closed
			continue
		}
		if retry.Reset(); !c.send(ctx, &d) {
			break
		}
	}
	if time.Duration(clock.Nanos()-began) >= settled {
		retry.Reset()
	}
	return s.failure(c.what, errors.New("the broker cancelled the consumer"))
}

func (s *session) consume(name string, prefetch int, args amqp.Table) (<-chan amqp.Delivery, error) {
	if err := s.Qos(prefetch, 0, false); err != nil {
		return nil, err
	}
	return s.Consume(name, "", false, false, false, false, args)
}

func (c *consumer) watch(ctx context.Context, s *session) {
	for pause := time.Duration(0); kit.Pause(ctx, pause); pause = measureEvery {
		if n, err := c.measure(ctx, s); err == nil && ctx.Err() == nil { // the backlog is only a metric
			c.backlog.Store(n)
		}
	}
}

func (c *consumer) send(ctx context.Context, d *delivery) bool {
	select {
	case c.out <- *d:
	case <-ctx.Done():
		return false
	}
	if c.asleep.Swap(false) {
		c.reader.Wake()
	}
	return true
}

// take moves the next delivery to d. If there is none, the subtask is woken for the next one.
func (c *consumer) take(d *delivery) bool {
	for announced := false; ; announced = true {
		select {
		case *d = <-c.out:
			return true
		default:
		}
		if announced {
			return false
		}
		c.asleep.Store(true)
	}
}

// close first closes the channel in order, so that the broker has processed the last acknowledgements.
func (c *consumer) close() {
	c.closing.Store(true)
	if s := c.active.Load(); s != nil {
		s.close()
	}
	c.stop()
	c.running.Wait()
}

// side opens another channel of the session's connection, for a request that may close its channel.
func (s *session) side() (*session, error) {
	ch, err := s.conn.Channel()
	if err != nil {
		return nil, err
	}
	return &session{Channel: ch, conn: s.conn, closed: ch.NotifyClose(make(chan *amqp.Error, 1))}, nil
}

// count returns how many messages a queue has ready. For a stream the broker updates it only every few seconds.
func (s *session) count(name string) (int64, error) {
	side, err := s.side()
	if err != nil {
		return 0, err
	}
	defer func() { _ = side.Close() }() // nothing was published on it
	q, err := side.QueueDeclarePassive(name, true, false, false, false, nil)
	return int64(q.Messages), err
}
