package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

const (
	// linger is how long a message waits for others of its partition: short to a person, long enough for large batches under load.
	linger = 5 * time.Millisecond
	// maxUnsent is about how many bytes of messages a writer keeps that the brokers have not taken. Behind that it waits for them.
	maxUnsent = 32 << 20
	// maxRecords turns off the client's own limit, which is a number of messages of any size.
	maxRecords = math.MaxInt
)

// writer writes a subtask's messages.
type writer[T any] struct {
	encoder *encoder[T]
	out     *outbox  // has all messages that are in flight
	sharing *sharing // nil if out never changes
	// settles says that the caller knows connectors.Settler. A writer in front of this one may hide it, and Prepare has to wait then.
	settles bool
	earlier []*cohort // of checkpoints, while they are under way
}

// outbox is messages under way.
type outbox struct {
	client  *kgo.Client
	contact *contact
	giveUp  time.Duration
	failed  *atomic.Pointer[error] // why the first that did not arrive did not
	put     int
	arrived atomic.Int64
	now     *cohort

	limits     *topicLimits
	maxRequest int32 // max.request.size; 0 if it was not given
	budgets    map[string]*topicBudget
	budget     *topicBudget // of the previous message
}

// cohort counts the messages of one checkpoint that are under way.
type cohort struct {
	pending atomic.Int64
	sent    func(*kgo.Record, error)
}

func (c *cohort) underWay() bool { return c.pending.Load() > 0 }

func (o *outbox) newCohort() {
	c := &cohort{}
	c.sent = func(r *kgo.Record, err error) {
		o.sent(r, err) // first: who finds nothing pending must find the error
		c.pending.Add(-1)
	}
	o.now = c
}

// client makes the client of an outbox. Messages have no time-out of their own: the client would reckon it from their times, which
// may lie years back.
func (c *Cluster) outbox(log *slog.Logger, failed *atomic.Pointer[error], limits *topicLimits, opts ...kgo.Opt) (*outbox, error) {
	o := &outbox{contact: newContact(), giveUp: c.giveUp(), failed: failed, limits: limits, maxRequest: c.tuning.maxRequest}
	o.budgets = map[string]*topicBudget{}
	opts = slices.Concat(opts, []kgo.Opt{kgo.WithHooks(o.contact), kgo.ProducerBatchMaxBytesFn(o.clientLimit)}, c.tuning.writing)
	if codec := c.tuning.codec; codec != nil {
		opts = append(opts, kgo.ProducerBatchCompression(*codec))
	}
	client, err := c.client(log, opts...)
	o.client = client
	o.newCohort()
	return o, err
}

// looks is how many messages are written between two looks at how many are under way.
const looks = 64

// write takes r over.
func (o *outbox) write(r *kgo.Record) error {
	if o.put++; o.put%looks == 0 && o.client.BufferedProduceBytes() > maxUnsent {
		err := o.wait(context.Background(), func(ctx context.Context) bool {
			return o.client.BufferedProduceBytes() <= maxUnsent || !backoff.Sleep(ctx, linger)
		})
		if err != nil {
			return err
		}
	}
	if err := o.makeRoom(r); err != nil {
		return err
	}
	o.now.pending.Add(1)
	o.client.Produce(context.Background(), r, o.now.sent)
	return o.err()
}

// sent is called by goroutines of the client.
func (o *outbox) sent(r *kgo.Record, err error) {
	o.arrived.Add(1)
	if err != nil {
		o.refused(r, err)
		return
	}
	*r = kgo.Record{}
	writtenRecords.Put(r)
}

// refused is not part of sent, where its error would be allocated for every message.
func (o *outbox) refused(r *kgo.Record, err error) {
	err = fmt.Errorf("kafka: a message to topic %s with a key of %d and a value of %d bytes was "+
		"not accepted: %w", r.Topic, len(r.Key), len(r.Value), err)
	if errors.Is(err, kerr.MessageTooLarge) {
		advice, permanent := o.tooLarge(r)
		if err = fmt.Errorf("%w: %s", err, advice); permanent {
			err = connectors.Permanent(err)
		}
	}
	for _, final := range []error{kerr.RecordListTooLarge, kerr.TopicAuthorizationFailed, kerr.InvalidTopicException, kerr.InvalidRecord} {
		if errors.Is(err, final) {
			err = connectors.Permanent(err)
		}
	}
	err = &refusedRecord{r, err}
	o.failed.CompareAndSwap(nil, &err)
}

func (o *outbox) err() error {
	if e := o.failed.Load(); e != nil {
		return *e
	}
	return nil
}

// empty waits until all messages have arrived.
func (o *outbox) empty(ctx context.Context) error {
	return o.wait(ctx, func(ctx context.Context) bool { return o.client.Flush(ctx) == nil })
}

// wait repeats done until it is true. It gives up when no message arrives for too long.
func (o *outbox) wait(ctx context.Context, done func(ctx context.Context) bool) error {
	clock := timeservice.Wall{}
	for arrived, since := o.arrived.Load(), clock.Nanos(); ; {
		look, cancel := context.WithTimeout(ctx, lookAgain)
		ok := done(look)
		cancel()
		switch now := o.arrived.Load(); {
		case o.err() != nil:
			return o.err()
		case ok:
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("kafka: messages are still in flight: %w", ctx.Err())
		case refused(o.contact.reason()):
			return fmt.Errorf("kafka: the brokers refuse the client: %w", o.contact.reason())
		case now != arrived:
			arrived, since = now, clock.Nanos()
		case time.Duration(clock.Nanos()-since) > o.giveUp:
			return fmt.Errorf("kafka: the brokers have accepted no message for %v: %w", o.giveUp, o.contact.reason())
		}
	}
}

func (w *writer[T]) Write(v *T, t flow.Time) error {
	r, err := w.encoder.message(v, t)
	if r == nil || err != nil {
		return err
	}
	if w.sharing != nil {
		if err := w.route(r); err != nil {
			return err
		}
	}
	return w.out.write(r)
}

// Flush sends nothing: messages leave by themselves, linger after they were written.
func (w *writer[T]) Flush() error { return cmp.Or(w.out.err(), w.sharing.review()) }

func (w *writer[T]) Prepare(flow.CheckpointID, bool) ([][]byte, error) {
	if w.settles {
		return nil, w.out.err()
	}
	return nil, w.drain(context.Background())
}

// Settle implements connectors.Settler. It waits for the messages before the barrier, and not for those that are written meanwhile.
func (w *writer[T]) Settle() func() error {
	w.settles, w.earlier = true, slices.DeleteFunc(append(w.earlier, w.out.now), func(c *cohort) bool { return !c.underWay() })
	w.out.newCohort()
	out, life, earlier := w.out, w.ownClient().Context(), slices.Clone(w.earlier)
	return func() error {
		err := out.wait(life, func(ctx context.Context) bool {
			for slices.ContainsFunc(earlier, (*cohort).underWay) {
				if !backoff.Sleep(ctx, linger) {
					return false
				}
			}
			return true
		})
		if err != nil {
			out.failed.CompareAndSwap(nil, &err)
		}
		return err
	}
}

func (w *writer[T]) Snapshot() ([][]byte, error) { return nil, nil }

func (w *writer[T]) ownClient() *kgo.Client {
	if w.sharing != nil {
		return w.sharing.own.client
	}
	return w.out.client
}

func (w *writer[T]) Close() error {
	if w.shares() {
		ctx, cancel := context.WithTimeout(context.Background(), leave)
		_ = w.drain(ctx) // no checkpoint needs these messages; it only spares the other writers a failure
		cancel()
	}
	if w.sharing != nil {
		w.sharing.leave(w.shares() && (w.inFlight() || w.out.err() != nil)) // the error may be the client's, and last
		w.out, w.sharing = w.sharing.own, nil
	}
	w.out.client.Close()
	return nil
}
