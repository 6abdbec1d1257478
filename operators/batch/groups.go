package batch

import (
	"iter"
	"unsafe"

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

func newGroups[K comparable, T any](side Side[K, T], space *scratch.Space) *groups[K, T] {
	return &groups[K, T]{Side: side, sorter: scratch.NewRecordSorter(space, -1), group: spool[T]{codec: side.Codec, space: space}}
}

func (g *groups[K, T]) add(v *T) {
	g.key = g.Key(v)
	g.buf = encode(g.KeyCodec, g.buf[:0], &g.key)
	keyLen := len(g.buf)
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
	decode(g.KeyCodec, unsafe.Slice(unsafe.StringData(key), len(key)), &g.key)
	return g.key
}

// NewGroupReduce returns an operator that calls f once for each key, with its records.
func NewGroupReduce[K comparable, T, O any](side Side[K, T], f func(K, iter.Seq[*T], *operators.Collector[O])) operators.Operator {
	o := new(operator[O])
	input := inputOf[T](o)
	o.open = func() func() {
		g := newGroups(side, o.space)
		input(g.add)
		return func() {
			out := operators.NewCollector(o.emit)
			for g.begin(); g.more; {
				key := g.head.Key()
				f(g.decodeKey(key), g.take(key), out)
			}
			*g = groups[K, T]{}
		}
	}
	return o
}

// NewCoGroup returns an operator with two inputs that calls f once for each key of either, with the records of both.
func NewCoGroup[K comparable, L, R, O any](left Side[K, L], right Side[K, R],
	f func(K, iter.Seq[*L], iter.Seq[*R], *operators.Collector[O])) operators.Operator {
	o := new(operator[O])
	first := inputOf[L](o)
	second := inputOf[R](o)
	o.open = func() func() {
		l, r := newGroups(left, o.space), newGroups(right, o.space)
		first(l.add)
		second(r.add)
		return func() {
			out := operators.NewCollector(o.emit)
			l.begin()
			for r.begin(); l.more || r.more; {
				key := l.head.Key()
				if !l.more || r.more && r.head.Key() < key {
					key = r.head.Key()
				}
				f(l.decodeKey(key), l.take(key), r.take(key), out)
			}
			*l, *r = groups[K, L]{}, groups[K, R]{}
		}
	}
	return o
}
