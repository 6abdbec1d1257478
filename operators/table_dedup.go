package operators

import (
	"errors"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// Keep says which record of a key is kept.
type Keep uint8

const (
	// KeepLast keeps the one that came last.
	KeepLast Keep = iota
	// KeepLatest keeps the one with the latest event time, of several the one that came last.
	KeepLatest
	// KeepEarliest keeps the one with the earliest event time, of several the one that came first.
	KeepEarliest
)

// DedupSpec describes an operator that keeps one record of each key, and emits it when it becomes another.
type DedupSpec[K comparable, T any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key     func(v *T) K
	KeyType codec.Key[K]
	Keep    Keep
	// Codec writes records into snapshots.
	Codec flow.Codec[T]
	// TTL is for how many milliseconds of processing time a key is kept after its last record. 0 is forever.
	TTL flow.Time
}

// keptRecords is the section in which the records are kept.
const keptRecords = "kept"

// Dedup keeps one record of each key.
type Dedup[K comparable, T any] struct {
	keyedRecords[K, T]
	spec   DedupSpec[K, T]
	out    Output[Change[T]]
	next   Next[Change[T]]
	change Change[T]
}

// NewDedup returns an operator as spec says. Mistakes in spec are reported by Open.
func NewDedup[K comparable, T any](spec DedupSpec[K, T]) *Dedup[K, T] {
	return &Dedup[K, T]{spec: spec}
}

// Ports implements Operator.
func (d *Dedup[K, T]) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{&d.in}, []OutputPort{&d.out}
}

// Open implements Operator.
func (d *Dedup[K, T]) Open(ctx *Context) error {
	switch {
	case d.spec.Key == nil || d.spec.KeyType.Hash == nil:
		return errNoDedupKey
	case d.spec.Codec == nil:
		return errors.New("deduplication: no codec for the records")
	case d.spec.Keep > KeepEarliest:
		return errors.New("deduplication: Keep must be KeepLast, KeepLatest or KeepEarliest")
	}
	d.out.Bind(&d.next)
	inPieces(&d.in, d.piece)
	d.ttl.duration = d.spec.TTL
	return d.open(ctx, keptRecords, d.spec.KeyType, d.spec.Key, d.spec.Codec)
}

var errNoDedupKey = errors.New("deduplication: no key: set Key and KeyType")

func (d *Dedup[K, T]) piece(values []T, times []flow.Time) {
	keep, c := d.spec.Keep, &d.change
	for i, p := range d.find(values) {
		v, t := &values[i], times[i]
		if p.Left.Len == 0 {
			d.rows.Append(&p.Left, v, t)
			c.Op, c.Value = Insert, *v
			d.next(c, t)
			continue
		}
		row := d.rows.At(p.Left.First)
		if keep == KeepLatest && t < row.Time || keep == KeepEarliest && t >= row.Time {
			continue
		}
		c.Op, c.Value = UpdateBefore, row.Value
		d.next(c, t)
		row = d.rows.Write(p.Left.First)
		row.Value, row.Time = *v, t
		c.Op, c.Value = UpdateAfter, *v
		d.next(c, t)
	}
}

// KeepFirstSpec describes an operator that passes on the first record of each key, in the order in which they come.
type KeepFirstSpec[K comparable, T any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key     func(v *T) K
	KeyType codec.Key[K]
	// TTL is for how many milliseconds of processing time a key is kept after its last record. 0 is forever.
	TTL flow.Time
}

// seenKeys is the section in which the keys are kept.
const seenKeys = "seen"

// present is the value of a key that was seen. Nothing is written of it.
type present bool

type presentCodec struct{}

func (presentCodec) Append(buf []byte, _ *present) ([]byte, error) { return buf, nil }
func (presentCodec) Read(buf []byte, _ *present) ([]byte, error)   { return buf, nil }
func (presentCodec) Fingerprint() string                           { return "present" }

// KeepFirst keeps the keys that it has seen, and nothing else.
type KeepFirst[K comparable, T any] struct {
	Stateless
	oneInOneOut[T, T]
	spec  KeepFirstSpec[K, T]
	ctx   *Context
	table *state.Table[K, present]
	ttl   timeToLive[K]
}

// NewKeepFirst returns an operator as spec says. Mistakes in spec are reported by Open.
func NewKeepFirst[K comparable, T any](spec KeepFirstSpec[K, T]) *KeepFirst[K, T] {
	return &KeepFirst[K, T]{spec: spec}
}

// Open implements Operator.
func (f *KeepFirst[K, T]) Open(ctx *Context) error {
	if f.spec.Key == nil || f.spec.KeyType.Hash == nil {
		return errNoDedupKey
	}
	f.ctx, f.ttl.duration = ctx, f.spec.TTL
	var err error
	if f.table, err = keyed.OpenTable[K, present](ctx.State(), seenKeys, f.spec.KeyType, presentCodec{}); err != nil {
		return err
	}
	var next Next[T]
	f.Out.Bind(&next)
	keys, hashes, at := make([]K, BatchRecords), make([]uint64, BatchRecords), make([]*present, BatchRecords)
	inPieces(&f.In, func(values []T, times []flow.Time) {
		for i := range values {
			keys[i] = f.spec.Key(&values[i])
		}
		f.spec.KeyType.HashAll(keys[:len(values)], hashes)
		f.ttl.add(hashes, keys[:len(values)])
		for _, i := range f.table.UpsertBatch(hashes, keys[:len(values)], at) {
			next(&values[i], times[i])
		}
	})
	return expireKeys(&f.ttl, ctx, seenKeys, f.spec.KeyType, f.table)
}

// ProcessingTime implements Operator.
func (f *KeepFirst[K, T]) ProcessingTime(now flow.Time) bool { return f.ttl.expire(now) }

// Snapshot implements Operator.
func (f *KeepFirst[K, T]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return f.ctx.State().Snapshot(s)
}
