package savepoint

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// Kind says how a function declared a state that has one value per key.
type Kind string

// The kinds of stream.NewValueState, NewReducingState and NewAggregatingState. The value of an aggregating state is its accumulator.
const (
	Value       Kind = "value"
	Reducing    Kind = "reducing"
	Aggregating Kind = "aggregating"
)

// Fill sets a state of a keyed process function to the given entries. It replaces any state with that name, and adds
// the operator if the savepoint lacks it. entries may Read the state that it replaces. A time to live starts counting
// when the job starts.
//
// The encoded entries stay in memory until Write. Fill returns an error, and leaves s unchanged, if K or V cannot be
// encoded or a key occurs twice.
func Fill[K comparable, V any](s *Savepoint, uid, name string, kind Kind, entries iter.Seq2[K, V]) error {
	if kind != Value && kind != Reducing && kind != Aggregating {
		return fmt.Errorf("kind %q is not Value, Reducing or Aggregating", kind)
	}
	c, err := codec.For[V]()
	if err != nil {
		return err
	}
	return fill(s, uid, declared(name, string(kind), c.Fingerprint()), entries, c.Append)
}

// FillList is like Fill, for a list state.
func FillList[K comparable, T any](s *Savepoint, uid, name string, entries iter.Seq2[K, []T]) error {
	c, err := codec.For[T]()
	if err != nil {
		return err
	}
	return fill(s, uid, declared(name, "list", c.Fingerprint()), entries, func(buf []byte, list *[]T) (_ []byte, err error) {
		if len(*list) == 0 {
			return nil, errEmpty
		}
		buf = binary.AppendUvarint(buf, uint64(len(*list)))
		for i := 0; i < len(*list) && err == nil; i++ {
			buf, err = c.Append(buf, &(*list)[i])
		}
		return buf, err
	})
}

// FillMap is like Fill, for a map state.
func FillMap[K, K2 comparable, V any](s *Savepoint, uid, name string, entries iter.Seq2[K, map[K2]V]) error {
	key, keyErr := codec.KeyFor[K2]()
	value, valueErr := codec.For[V]()
	if err := errors.Join(keyErr, valueErr); err != nil {
		return err
	}
	target := declared(name, "map", key.Codec.Fingerprint()+","+value.Fingerprint())
	return fill(s, uid, target, entries, func(buf []byte, m *map[K2]V) (_ []byte, err error) {
		if len(*m) == 0 {
			return nil, errEmpty
		}
		var sorted []Entry[K2, V]
		for k, v := range *m {
			sorted = append(sorted, Entry[K2, V]{Key: k, Value: v})
		}
		slices.SortFunc(sorted, func(a, b Entry[K2, V]) int { return key.Compare(&a.Key, &b.Key) })
		buf = binary.AppendUvarint(buf, uint64(len(sorted)))
		for i := 0; i < len(sorted) && err == nil; i++ {
			if buf, err = key.Codec.Append(buf, &sorted[i].Key); err == nil {
				buf, err = value.Append(buf, &sorted[i].Value)
			}
		}
		return buf, err
	})
}

// FillAccumulators is like Fill, for the state of stream.Fold and Keyed.Reduce, which is named "accumulators".
func FillAccumulators[K comparable, A any](s *Savepoint, uid string, entries iter.Seq2[K, A]) error {
	c, err := codec.For[A]()
	if err != nil {
		return err
	}
	format := func(key string) string { return "entries1(" + key + "," + c.Fingerprint() + ")" }
	if err := fill(s, uid, target{name: "accumulators", format: format}, entries, c.Append); err != nil {
		return err
	}
	o, err := s.operator(uid)
	if err != nil {
		return err
	}
	o.drop("accumulators.ages") // without these, a time to live starts again for all keys
	o.drop("accumulators.expiry")
	return nil
}

// errEmpty says that a key has an empty list or map. Such a key is not stored.
var errEmpty = errors.New("empty")

// target describes the sections of a state.
type target struct {
	name   string
	format func(key string) string
	header int // zero bytes in front of the number of entries
}

// declared is the target of a state that a function declares. Its header is a byte of flags.
func declared(name, kind, types string) target {
	return target{"state/" + name, func(key string) string { return key + ":" + kind + "1(" + types + ")" }, 1}
}

// filling is the encoded entries of a state.
type filling struct {
	format   string
	sections [][]byte // by key group; nil for one without entries
}

func fill[K comparable, V any](s *Savepoint, uid string, t target, entries iter.Seq2[K, V], appendValue func([]byte, *V) ([]byte, error)) error {
	key, err := codec.KeyFor[K]()
	if err != nil {
		return err
	}
	o, unknown := s.operator(uid)
	if unknown != nil {
		o = &operator{uid: uid, groups: cmp.Or(s.MaxParallelism, flow.DefaultMaxParallelism)}
	}
	if o.groups < 1 || o.groups > flow.MaxKeyGroups {
		return fmt.Errorf("MaxParallelism %d is not within 1 to %d", o.groups, flow.MaxKeyGroups)
	}
	f := &filling{t.format(key.Codec.Fingerprint()), make([][]byte, o.groups)}
	seen := map[string]bool{}
	var entry []byte
	for k, v := range entries {
		if entry, err = key.Codec.Append(entry[:0], &k); err == nil && seen[string(entry)] {
			err = errors.New("the key occurs twice: give each key once")
		}
		if err == nil {
			seen[string(entry)] = true
			entry, err = appendValue(entry, &v)
		}
		switch {
		case err == nil:
			f.add(flow.KeyGroup(key.Hash(&k), o.groups), t.header, entry)
		case !errors.Is(err, errEmpty):
			return fmt.Errorf("fill state %q of operator %q: key %v: %w", t.name, uid, k, err)
		}
	}
	if unknown != nil {
		s.operators = append(s.operators, o)
	}
	o.drop(t.name)
	o.states = append(o.states, &namedState{name: t.name, filled: f})
	return nil
}

// add appends an entry to the section of its key group, and counts it.
func (f *filling) add(group, header int, entry []byte) {
	section := f.sections[group]
	if section == nil {
		section = binary.LittleEndian.AppendUint32(make([]byte, header), 0)
	}
	binary.LittleEndian.PutUint32(section[header:], binary.LittleEndian.Uint32(section[header:])+1)
	f.sections[group] = append(section, entry...)
}

// each calls visit with the sections of those key groups that have entries.
func (f *filling) each(groups flow.KeyGroupRange, visit func(group int, section []byte) error) (err error) {
	for g := groups.From; g < groups.To && err == nil; g++ {
		if f.sections[g] != nil {
			err = visit(g, f.sections[g])
		}
	}
	return err
}
