package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// leave is for how long a writer that is closed tries to abort its open transaction; whoever comes after it does so otherwise.
const leave = 2 * time.Second

// waitToBegin is for how long a subtask waits for brokers to begin a transaction, before it fails and is restarted: a broker may be
// back by then, and a job that is cancelled has to wait no longer. A GiveUp that was set goes first.
const waitToBegin = 15 * time.Second

// transactional writes a subtask's messages in one transaction per checkpoint. Each has a client of its own, since that of an
// earlier one may still have to be committed.
type transactional[T any] struct {
	config  *SinkConfig[T]
	encoder *encoder[T]
	self    author
	ctx     connectors.WriterContext
	options []kgo.Opt
	brokers *coordinator
	limits  topicLimits
	failed  *atomic.Pointer[error] // of any transaction: nothing may be prepared after it

	now     *transaction
	next    chan *transaction // made ready by another goroutine; nil for none
	sent    []*transaction    // prepared, and not known to be whole yet
	free    []slot
	slots   int
	resting []restingSlot
	barrier flow.CheckpointID // the last one
	stop    context.CancelFunc
	stopped context.Context
}

// slot is a transactional id that is used again and again.
type slot struct {
	n   int
	use int64
}

// restingSlot is the slot of a committed transaction that the checkpoints up to last may have.
type restingSlot struct {
	slot
	last flow.CheckpointID
}

// transaction is one under way.
type transaction struct {
	prepared
	slot slot
	out  *outbox
	err  error // why it could not be begun, or is not whole

	once  sync.Once // guards settle, for which several checkpoints may wait
	whole atomic.Bool
}

// state is what a writer leaves in the checkpoint: whose transactions to look for after it.
type state struct {
	prefix string
	lineage
}

func (s state) encode() []byte {
	return appendString(appendString([]byte{formatVersion}, s.prefix), s.String())
}

func decodeState(b []byte) (state, error) {
	d := decoder{b: b}
	d.version()
	s := state{d.string(), parseLineage(d.string())}
	d.finish()
	return s, d.err
}

func newTransactional[T any](c *SinkConfig[T], e *encoder[T], self author, ctx connectors.WriterContext, options []kgo.Opt) *transactional[T] {
	w := &transactional[T]{config: c, encoder: e, self: self, ctx: ctx, options: options, failed: new(atomic.Pointer[error]), brokers: &coordinator{cluster: &c.Cluster, log: ctx.Log}}
	w.stopped, w.stop = context.WithCancel(context.Background())
	return w
}

func (w *transactional[T]) Write(v *T, t flow.Time) error {
	r, err := w.encoder.message(v, t)
	if r == nil || err != nil {
		return err
	}
	if w.now == nil {
		if err := w.begin(); err != nil {
			return err
		}
	}
	if w.now.messages == 0 {
		w.now.topic = r.Topic
	}
	w.now.messages++
	return w.now.out.write(r)
}

// begin takes the transaction that was made ready, or waits for it.
func (w *transactional[T]) begin() error {
	if w.next == nil {
		w.ready()
	}
	t := <-w.next
	w.next = nil
	if t.err != nil {
		return t.err
	}
	if n := len(w.sent); n > 0 { // messages of two clients may overtake each other, and those of a key must not
		if err := w.sent[n-1].out.empty(w.stopped); err != nil {
			return err
		}
	}
	t.at = int64(w.ctx.Clock.Now())
	w.now = t
	return nil
}

// ready makes the next transaction ready while the present one is written.
func (w *transactional[T]) ready() {
	s := slot{n: w.slots}
	if len(w.free) > 0 {
		s, w.free = w.free[0], w.free[1:]
	} else {
		w.slots++
	}
	s.use++
	next := make(chan *transaction, 1)
	w.next = next
	// Ends by itself, at the latest when stopped is done.
	go func() { next <- w.open(s) }()
}

// open begins a transaction. It tries again while the brokers do not answer.
func (w *transactional[T]) open(s slot) *transaction {
	clock := timeservice.Wall{} // that of the context belongs to the subtask's goroutine
	limit := cmp.Or(w.config.Cluster.GiveUp, waitToBegin)
	if w.ctx.CheckpointInterval == 0 { // such a job is not restarted
		limit = w.config.Cluster.giveUp()
	}
	for since := clock.Nanos(); ; {
		t := &transaction{slot: s, prepared: prepared{id: w.self.name(s.n), use: s.use}}
		t.err = w.start(t)
		if t.err == nil || connectors.IsPermanent(t.err) || refused(t.err) || time.Duration(clock.Nanos()-since) > limit ||
			!backoff.Sleep(w.stopped, markerPause) {
			return t
		}
	}
}

func (w *transactional[T]) start(t *transaction) (err error) {
	t.out, err = w.config.Cluster.outbox(w.ctx.Log, w.failed, &w.limits, append(w.options[:len(w.options):len(w.options)],
		kgo.TransactionalID(t.id), kgo.TransactionTimeout(w.config.transactionTimeout()))...)
	if err != nil {
		return connectors.Permanent(err)
	}
	client := t.out.client
	if t.producer, t.epoch, err = client.ProducerID(w.stopped); err == nil {
		err = client.BeginTransaction()
	}
	if err != nil {
		client.Close()
		return w.explain(err)
	}
	return nil
}

func (w *transactional[T]) explain(err error) error {
	err = fmt.Errorf("kafka: cannot begin a transaction: %w", err)
	switch {
	case errors.Is(err, kerr.InvalidTransactionTimeout):
		if w.brokers.connect(w.stopped) == nil {
			if all := w.brokers.checkTimeout(w.stopped, w.config.transactionTimeout(), w.ctx.CheckpointInterval); all != nil {
				return all
			}
		}
		return connectors.Permanent(fmt.Errorf("%w: TransactionTimeout %v is more than the brokers' transaction.max.timeout.ms allows; set a shorter one, or raise that",
			err, w.config.transactionTimeout()))
	case errors.Is(err, kerr.TransactionalIDAuthorizationFailed), errors.Is(err, kerr.ClusterAuthorizationFailed):
		return connectors.Permanent(fmt.Errorf("%w: the user must be allowed to write with transactional ids that begin with %s/", err, w.self.prefix))
	}
	return err
}

// Flush has nothing to do: messages leave by themselves, linger after they were written.
func (w *transactional[T]) Flush() error { return w.err() }

func (w *transactional[T]) err() error {
	if e := w.failed.Load(); e != nil {
		return *e
	}
	return nil
}

// Prepare ends the present transaction as far as writing goes. Settle waits until all of it has arrived.
func (w *transactional[T]) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	if err := w.err(); err != nil {
		return nil, err
	}
	w.barrier = id
	t := w.now
	if t == nil {
		return nil, nil
	}
	w.now = nil
	t.checkpoint = int64(id)
	w.sent = append(w.sent, t)
	if !last {
		w.ready()
	}
	return [][]byte{t.encode()}, nil
}

// Settle implements connectors.Settler. The next checkpoint commits what an aborted one has prepared, so it waits for that too: for
// all transactions that are not known to be whole.
func (w *transactional[T]) Settle() func() error {
	w.sent = slices.DeleteFunc(w.sent, func(t *transaction) bool { return t.whole.Load() })
	sent := slices.Clone(w.sent)
	if len(sent) == 0 {
		return nil
	}
	return func() error {
		for _, t := range sent {
			t.once.Do(func() { t.err = t.settle(w.stopped, w.brokers) })
			if t.err != nil {
				w.failed.CompareAndSwap(nil, &t.err)
				return t.err
			}
			t.whole.Store(true)
		}
		return nil
	}
}

// settle waits until a transaction is whole, and lets go of its client: from now on it is the committer's.
func (t *transaction) settle(ctx context.Context, brokers *coordinator) error {
	defer t.out.client.Close()
	if err := t.out.empty(ctx); err != nil {
		return err
	}
	id, epoch, err := t.out.client.ProducerID(ctx)
	if err != nil {
		return fmt.Errorf("kafka: transaction %s: %w", t.id, err)
	}
	if id != t.producer || epoch != t.epoch {
		return fmt.Errorf("kafka: transaction %s was begun by producer %d, epoch %d, and is now that of %d, %d", t.id, t.producer, t.epoch, id, epoch)
	}
	return brokers.mark(ctx, t.prepared)
}

// Committed frees the ids of transactions that are through. The mark of a transaction is lost with its first topic. So a writer of several
// topics keeps an id unused while the latest checkpoint has its transaction, whose commit can then be repeated without the mark.
func (w *transactional[T]) Committed(committables [][]byte) {
	for _, b := range committables {
		p, err := decodePrepared(b)
		if a, n, ours := parseName(w.self.prefix, p.id); err == nil && ours && a == w.self {
			w.resting = append(w.resting, restingSlot{slot{n, p.use}, w.barrier})
			for len(w.resting) > 0 && (w.config.Topic != "" || int64(w.resting[0].last) < p.checkpoint) {
				w.free, w.resting = append(w.free, w.resting[0].slot), w.resting[1:]
			}
		}
	}
}

func (w *transactional[T]) Snapshot() ([][]byte, error) {
	return [][]byte{state{w.self.prefix, w.self.lineage}.encode()}, nil
}

func (w *transactional[T]) Close() error {
	w.stop()
	defer w.brokers.close()
	if w.next != nil {
		if t := <-w.next; t.err == nil {
			t.out.client.Close()
		}
	}
	for _, t := range w.sent {
		t.once.Do(func() { // otherwise settle does so
			t.err = w.stopped.Err()
			t.out.client.Close()
		})
	}
	if w.now == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), leave)
	defer cancel()
	client := w.now.out.client
	if client.AbortBufferedRecords(ctx) == nil {
		_ = client.EndTransaction(ctx, kgo.TryAbort) // the next attempt aborts it otherwise
	}
	client.Close()
	return nil
}
