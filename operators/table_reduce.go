package operators

import (
	"errors"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// ReduceSpec describes an operator that folds all records of a key into one, and emits that after every record.
type ReduceSpec[K comparable, T any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key     func(v *T) K
	KeyType codec.Key[K]
	// Reduce takes v into acc, which holds the records of the key so far. It is not called for the first.
	Reduce func(acc, v *T)
	// Codec writes records into snapshots.
	Codec flow.Codec[T]
	// TTL is for how many milliseconds of processing time a key is kept after its last record. 0 is forever.
	TTL flow.Time
}

// FoldSpec describes an operator that folds all records of a key into an accumulator, and emits a result after every
// record.
type FoldSpec[K comparable, T, A, O any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key       func(v *T) K
	KeyType   codec.Key[K]
	Aggregate Aggregate[T, A]
	// Emit makes the results that follow from v, whose time is t: any number, handed to out. All that it is given is
	// borrowed; acc is not to be changed.
	Emit func(k *K, acc *A, t flow.Time, out Next[O])
	// TTL is for how many milliseconds of processing time a key is kept after its last record. 0 is forever.
	TTL flow.Time
}

// NewReduce returns an operator as spec says. Mistakes in spec are reported by Open.
func NewReduce[K comparable, T any](spec ReduceSpec[K, T]) *Fold[K, T, T, T] {
	r := &Fold[K, T, T, T]{key: spec.Key, keyType: spec.KeyType, codec: spec.Codec}
	r.ttl.duration = spec.TTL
	if spec.Reduce != nil {
		r.add, r.first = ownReduce(spec.Reduce)
		r.emit = func(_ *K, acc *T, t flow.Time, out Next[T]) { out(acc, t) }
	}
	return r
}

// NewFold returns an operator as spec says. Mistakes in spec are reported by Open.
func NewFold[K comparable, T, A, O any](spec FoldSpec[K, T, A, O]) *Fold[K, T, A, O] {
	r := &Fold[K, T, A, O]{
		key: spec.Key, keyType: spec.KeyType, codec: spec.Aggregate.Codec, add: spec.Aggregate.Add, emit: spec.Emit,
	}
	r.ttl.duration = spec.TTL
	create, add := spec.Aggregate.Create, spec.Aggregate.Add
	r.first = func(acc *A, v *T) {
		if create != nil {
			*acc = create()
		}
		add(acc, v)
	}
	return r
}

// nearRecords is how many accumulators are looked up before they are written to. The memory of more is far again by then: each is in a
// page of its own.
const nearRecords = 256

// foldState is the section in which the accumulators are kept.
const foldState = "accumulators"

// Fold keeps one accumulator for each key and emits after every record. Records of a batch are looked up together,
// so that their cache misses overlap; a record for a known key allocates nothing.
type Fold[K comparable, T, A, O any] struct {
	key     func(v *T) K
	keyType codec.Key[K]
	codec   flow.Codec[A]
	first   func(acc *A, v *T) // acc is zero
	add     func(acc *A, v *T)
	emit    func(k *K, acc *A, t flow.Time, out Next[O])

	in    Input[T]
	out   Output[O]
	ctx   *Context
	next  Next[O]
	table *state.RawTable
	ttl   timeToLive[K]

	// Of the current batch.
	keys   []K
	hashes []uint64
	accs   []*A
}

// Ports implements Operator.
func (r *Fold[K, T, A, O]) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{&r.in}, []OutputPort{&r.out}
}

// Open implements Operator.
func (r *Fold[K, T, A, O]) Open(ctx *Context) error {
	switch {
	case r.key == nil || r.keyType.Hash == nil:
		return errors.New("fold: no key: set Key and KeyType")
	case r.add == nil || r.emit == nil:
		return errors.New("fold: no function: a reduce needs Reduce, a fold Aggregate.Add and Emit")
	case r.codec == nil:
		return errors.New("fold: no codec for the accumulator")
	}
	r.ctx = ctx
	bindOwned[A](&r.out, &r.next)
	var err error
	if r.table, err = ctx.Rows(foldState, state.KeyLayoutOf(r.keyType), state.FormOf(r.codec)); err != nil {
		return err
	}
	r.in.Record, r.in.Many, r.in.Gather = r.record, r.batch, true
	return expireKeys(&r.ttl, ctx, foldState, r.keyType, &state.Table[K, A]{Rows: r.table})
}

func (r *Fold[K, T, A, O]) record(v *T, t flow.Time) {
	r.grow(1)
	k := &r.keys[0]
	*k = r.key(v)
	r.hashes[0] = r.keyType.Hash(k)
	r.ttl.add(r.hashes, r.keys[:1])
	at, fresh := r.table.Upsert(r.hashes[0], unsafe.Pointer(k))
	acc := (*A)(at)
	if fresh {
		r.first(acc, v)
	} else {
		r.add(acc, v)
	}
	r.emit(k, acc, t, r.next)
}

// batch takes records in pieces of BatchRecords: all keys, then all hashes, and then accumulators and records by turns.
func (r *Fold[K, T, A, O]) batch(values []T, times []flow.Time) {
	for ; len(values) > BatchRecords; values, times = values[BatchRecords:], times[BatchRecords:] {
		r.piece(values[:BatchRecords], times[:BatchRecords])
	}
	r.piece(values, times)
}

func (r *Fold[K, T, A, O]) piece(values []T, times []flow.Time) {
	n := len(values)
	r.grow(n)
	keys, hashes, accs := r.keys[:n], r.hashes[:n], r.accs[:n]
	for i := range values {
		keys[i] = r.key(&values[i])
	}
	r.keyType.HashAll(keys, hashes)
	r.ttl.add(hashes, keys)
	for at := 0; at < n; at += nearRecords {
		to := min(at+nearRecords, n)
		r.apply(state.UpsertBatch(r.table, hashes[at:to], keys[at:to], accs[at:to]), accs[at:to], keys[at:to], values[at:to], times[at:to])
	}
}

// apply takes records into their accumulators. fresh are those whose key is new.
func (r *Fold[K, T, A, O]) apply(fresh []int32, accs []*A, keys []K, values []T, times []flow.Time) {
	add, emit, next := r.add, r.emit, r.next
	for i := range values {
		if len(fresh) > 0 && int(fresh[0]) == i {
			fresh = fresh[1:]
			r.first(accs[i], &values[i])
		} else {
			add(accs[i], &values[i])
		}
		emit(&keys[i], accs[i], times[i], next)
	}
}

func (r *Fold[K, T, A, O]) grow(n int) {
	if n > len(r.keys) {
		r.keys, r.hashes, r.accs = make([]K, n), make([]uint64, n), make([]*A, n)
	}
}

// Watermark implements Operator.
func (r *Fold[K, T, A, O]) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements Operator.
func (r *Fold[K, T, A, O]) ProcessingTime(now flow.Time) bool { return r.ttl.expire(now) }

// Finish implements Operator.
func (r *Fold[K, T, A, O]) Finish() bool { return true }

// Snapshot implements Operator.
func (r *Fold[K, T, A, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return r.ctx.State().Snapshot(s)
}

// Close implements Operator.
func (r *Fold[K, T, A, O]) Close() error { return nil }
