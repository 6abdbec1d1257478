package operators

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// TopNSpec describes an operator that keeps the first N records of each key.
type TopNSpec[K comparable, T, O any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key     func(v *T) K
	KeyType codec.Key[K]
	N       int
	// Less says whether a ranks before b. Of those of which neither does, the one that came first ranks first.
	Less func(a, b *T) bool
	// Ranked has the results change as well whose rank alone does.
	Ranked bool
	// Codec writes records into snapshots.
	Codec flow.Codec[T]
	// Emit makes a result of v at a rank, from 1, handed to out with time t, that of the record that has changed it. It is
	// made the same way when it is taken away again. Without Ranked, rank is 0.
	Emit func(op Op, rank int, v *T, t flow.Time, out Next[O])
	// TTL is for how many milliseconds of processing time a key is kept after its last record. 0 is forever.
	TTL flow.Time
}

// maxTopN bounds TopNSpec.N: a record is compared with so many others at worst, and ranks may change for as many.
const maxTopN = 1 << 20

// Check looks for mistakes in the description.
func (s *TopNSpec[K, T, O]) Check() error {
	switch {
	case s.Key == nil || s.KeyType.Hash == nil:
		return errors.New("top n: no key: set Key and KeyType")
	case s.Less == nil || s.Emit == nil:
		return errors.New("top n: no function: Less and Emit are needed")
	case s.Codec == nil:
		return errors.New("top n: no codec for the records")
	case s.N < 1 || s.N > maxTopN:
		return fmt.Errorf("top n: N is %d: it must be from 1 to %d", s.N, maxTopN)
	}
	return nil
}

// topRecords is the section in which the records are kept.
const topRecords = "top"

// TopN keeps the records in chains by key, the first in rank first. Most records of a long stream are not among them: they
// are compared with the last of the chain alone.
type TopN[K comparable, T, O any] struct {
	keyedRecords[K, T]
	spec TopNSpec[K, T, O]
	out  Output[O]
	next Next[O]
}

// NewTopN returns an operator as spec says. Mistakes in spec are reported by Open.
func NewTopN[K comparable, T, O any](spec TopNSpec[K, T, O]) *TopN[K, T, O] {
	return &TopN[K, T, O]{spec: spec}
}

// Ports implements Operator.
func (n *TopN[K, T, O]) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{&n.in}, []OutputPort{&n.out}
}

// Open implements Operator.
func (n *TopN[K, T, O]) Open(ctx *Context) error {
	if err := n.spec.Check(); err != nil {
		return err
	}
	n.out.Bind(&n.next)
	inPieces(&n.in, n.piece)
	n.ttl.duration = n.spec.TTL
	return n.open(ctx, topRecords, n.spec.KeyType, n.spec.Key, n.spec.Codec)
}

func (n *TopN[K, T, O]) piece(values []T, times []flow.Time) {
	for i, p := range n.find(values) {
		e, v := &p.Left, &values[i]
		if e.Len == uint32(n.spec.N) && !n.spec.Less(v, &n.rows.At(e.Last).Value) {
			continue
		}
		after, rank := e.Last, int(e.Len)
		for after != 0 && n.spec.Less(v, &n.rows.At(after).Value) {
			after = n.rows.At(after).Prev
			rank--
		}
		r := n.rows.Take(v, times[i])
		n.rows.Link(e, r, after)
		full := e.Len > uint32(n.spec.N)
		if n.spec.Ranked {
			n.shift(e, r, rank+1, full, times[i])
		} else {
			n.replace(e, r, full, times[i])
		}
		if full {
			n.rows.Remove(e, e.Last)
		}
	}
}

// replace emits that row r has come, and if full, that the last one goes.
func (n *TopN[K, T, O]) replace(e *keyed.Chain, r uint32, full bool, t flow.Time) {
	op := Insert
	if full {
		away := Delete
		if n.spec.N == 1 {
			away, op = UpdateBefore, UpdateAfter
		}
		n.spec.Emit(away, 0, &n.rows.At(e.Last).Value, t, n.next)
	}
	n.spec.Emit(op, 0, &n.rows.At(r).Value, t, n.next)
}

// shift emits that row r has come to rank and those behind it are one lower; if full, the last one goes.
func (n *TopN[K, T, O]) shift(e *keyed.Chain, r uint32, rank int, full bool, t flow.Time) {
	for ; ; rank++ {
		row := n.rows.At(r)
		if row.Next == 0 {
			n.spec.Emit(Insert, rank, &row.Value, t, n.next)
			return
		}
		n.spec.Emit(UpdateBefore, rank, &n.rows.At(row.Next).Value, t, n.next)
		n.spec.Emit(UpdateAfter, rank, &row.Value, t, n.next)
		if r = row.Next; full && r == e.Last {
			return
		}
	}
}

// keyedRecords is the state of an operator that keeps some of its records by key.
type keyedRecords[K comparable, T any] struct {
	in      Input[T]
	ctx     *Context
	records keyed.Records[K]
	rows    keyed.Side[K, T]
	ttl     timeToLive[K]
	touched uint64 // takes what is read only to have it near
}

func (s *keyedRecords[K, T]) open(ctx *Context, section string, typ codec.Key[K], key func(v *T) K, c flow.Codec[T]) error {
	s.ctx, s.rows = ctx, keyed.Side[K, T]{Name: section, Key: key, Codec: c}
	if err := s.records.Open(ctx.State(), typ, nil, &s.rows); err != nil {
		return err
	}
	return s.ttl.open(ctx, section, typ, s.records.AllKeys, func(_ uint64, key *K, newest int64) {
		if newest == 0 {
			s.rows.KeepNewest(*key, 0)
		}
	})
}

// find is the places of records, whose last rows are brought near.
func (s *keyedRecords[K, T]) find(values []T) []*keyed.Entry {
	for i := range values {
		s.records.Keys[i] = s.rows.Key(&values[i])
	}
	at := s.records.Find(len(values))
	s.ttl.add(s.records.Hashes, s.records.Keys[:len(values)])
	for _, p := range at {
		if p.Left.Len > 0 {
			s.touched += uint64(s.rows.At(p.Left.Last).Next)
		}
	}
	return at
}

// Watermark implements Operator.
func (s *keyedRecords[K, T]) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements Operator.
func (s *keyedRecords[K, T]) ProcessingTime(now flow.Time) bool { return s.ttl.expire(now) }

// Finish implements Operator.
func (s *keyedRecords[K, T]) Finish() bool { return true }

// Snapshot implements Operator.
func (s *keyedRecords[K, T]) Snapshot(snap *state.Snapshot, _ flow.Barrier) error {
	return s.ctx.State().Snapshot(snap)
}

// Close implements Operator.
func (s *keyedRecords[K, T]) Close() error { return nil }
