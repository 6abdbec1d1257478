package batch

import (
	"encoding/binary"
	"iter"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
)

// Side describes a keyed input.
type Side[K comparable, T any] struct {
	Key func(v *T) K
	// KeyCodec encodes equal keys as equal bytes.
	KeyCodec flow.Codec[K]
	Codec    flow.Codec[T]

	timed bool // the records keep their timestamps
}

// groups sorts the records of an input by their encoded keys, and then delivers one group at a time.
type groups[K comparable, T any] struct {
	Side[K, T]
	sorter scratch.RecordSorter
	key    K
	buf    []byte

	sorted *scratch.Cursor[scratch.Record]
	head   scratch.Record // the first record of the next group, if more is set
	more   bool
	group  spool[T]
}

func newGroups[K comparable, T any](side Side[K, T], space *scratch.Space, t *traces) *groups[K, T] {
	group := spool[T]{traces: t, codec: side.Codec, space: space, timed: side.timed}
	return &groups[K, T]{Side: side, sorter: scratch.NewRecordSorter(space, -1), group: group}
}

func (g *groups[K, T]) add(v *T, t flow.Time) {
	g.key = g.Key(v)
	g.buf = encode(g.KeyCodec, g.buf[:0], &g.key)
	keyLen := len(g.buf)
	g.buf = g.group.traces.appendMark(g.buf)
	if g.timed {
		g.buf = binary.BigEndian.AppendUint64(g.buf, uint64(t))
	}
	g.buf = encode(g.Codec, g.buf, v)
	g.sorter.Add(g.buf, keyLen)
}

// begin ends the input.
func (g *groups[K, T]) begin() {
	g.sorted, g.sorter = g.sorter.Sorted(), scratch.RecordSorter{}
	g.head, g.more = g.sorted.Next()
}

// take returns the records with a key, which is not above that of the next group. They are valid until the next call.
func (g *groups[K, T]) take(key string) iter.Seq[*T] {
	for g.group.clear(); g.more && g.head.Key() == key; g.head, g.more = g.sorted.Next() {
		g.group.block = append(g.group.next(), g.head.Value()...)
	}
	return g.group.all
}

func (g *groups[K, T]) decodeKey(key string) K {
	g.group.space.Check()
	decode(g.KeyCodec, bytesOf(key), &g.key)
	return g.key
}

// NewGroupReduce returns an operator that calls f once for each key, with its records.
func NewGroupReduce[K comparable, T, O any](side Side[K, T], f func(K, iter.Seq[*T], *operators.Collector[O])) operators.Operator {
	return newGrouping(side, func(o *operator[O], _ *groups[K, T]) func(K, iter.Seq[*T]) {
		out := operators.NewCollector(o.emit)
		return func(key K, values iter.Seq[*T]) { f(key, values, out) }
	})
}

// newGrouping returns an operator that passes each group to the function that begin returns.
func newGrouping[K comparable, T, O any](side Side[K, T], begin func(*operator[O], *groups[K, T]) func(K, iter.Seq[*T])) *operator[O] {
	o := new(operator[O])
	input := inputOf[T](o)
	o.open = func() func() {
		g := newGroups(side, o.space, &o.traces)
		input(g.add)
		return func() {
			f := begin(o, g)
			for g.begin(); g.more; {
				key := g.head.Key()
				f(g.decodeKey(key), g.take(key))
				o.endGroup()
			}
			*g = groups[K, T]{}
		}
	}
	return o
}

// NewCoGroup returns an operator with two inputs that calls f once for each key of either, with the records of both.
func NewCoGroup[K comparable, L, R, O any](left Side[K, L], right Side[K, R],
	f func(K, iter.Seq[*L], iter.Seq[*R], *operators.Collector[O])) operators.Operator {
	return newCoGrouping(left, right, func(o *operator[O], _ *groups[K, L], _ *groups[K, R]) func(K, iter.Seq[*L], iter.Seq[*R]) {
		out := operators.NewCollector(o.emit)
		return func(key K, left iter.Seq[*L], right iter.Seq[*R]) { f(key, left, right, out) }
	})
}

// newCoGrouping is newGrouping for two inputs.
func newCoGrouping[K comparable, L, R, O any](left Side[K, L], right Side[K, R],
	begin func(*operator[O], *groups[K, L], *groups[K, R]) func(K, iter.Seq[*L], iter.Seq[*R])) *operator[O] {
	o := new(operator[O])
	first := inputOf[L](o)
	second := inputOf[R](o)
	o.open = func() func() {
		l, r := newGroups(left, o.space, &o.traces), newGroups(right, o.space, &o.traces)
		first(l.add)
		second(r.add)
		return func() {
			f := begin(o, l, r)
			l.begin()
			for r.begin(); l.more || r.more; {
				key := l.head.Key()
				if !l.more || r.more && r.head.Key() < key {
					key = r.head.Key()
				}
				f(l.decodeKey(key), l.take(key), r.take(key))
				o.endGroup()
			}
			*l, *r = groups[K, L]{}, groups[K, R]{}
		}
	}
	return o
}
