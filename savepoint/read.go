package savepoint

import (
	"errors"
	"fmt"
	"iter"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/schema"
)

// Entry is one entry of a state.
type Entry[K, V any] struct {
	// Key is zero for operator state, and for the records that joins and rankings store.
	Key K
	// Value is zero for timers.
	Value V
	// Time is the start of a window or of a sliding window's slice, or the timestamp of a timer or a stored record.
	// Otherwise it is 0.
	Time flow.Time
}

var errEnough = errors.New("the caller has left the loop")

// Read iterates over the entries of a state. It holds one key group in memory at a time.
//
// V is the type of the value or accumulator: []T for a list state, and map[K2]V2 for a map state. K and V may differ
// from the stored types under the same rules as when a job restores, so a struct needs only the fields of interest.
// Values that had expired when the checkpoint was taken are skipped.
//
// An error ends the iteration. It means that the state does not exist, that K or V is incompatible, or that a file is
// damaged.
func Read[K, V any](s *Savepoint, uid, name string) iter.Seq2[Entry[K, V], error] {
	return entriesOf[K, V](s, uid, name, false)
}

// ReadList is like Read, for a list state whose lists may not fit in memory. It yields each element with its key, in
// list order.
func ReadList[K, T any](s *Savepoint, uid, name string) iter.Seq2[Entry[K, T], error] {
	return func(yield func(Entry[K, T], error) bool) {
		for piece, err := range entriesOf[K, []T](s, uid, name, true) {
			if err != nil {
				yield(Entry[K, T]{}, err)
				return
			}
			for _, v := range piece.Value {
				if !yield(Entry[K, T]{piece.Key, v, piece.Time}, nil) {
					return
				}
			}
		}
	}
}

func entriesOf[K, V any](s *Savepoint, uid, name string, inPieces bool) iter.Seq2[Entry[K, V], error] {
	return func(yield func(Entry[K, V], error) bool) {
		if err := read(s, uid, name, inPieces, yield); err != nil && !errors.Is(err, errEnough) {
			yield(Entry[K, V]{}, fmt.Errorf("read state %q of operator %q: %w", name, uid, err))
		}
	}
}

func read[K, V any](s *Savepoint, uid, name string, inPieces bool, yield func(Entry[K, V], error) bool) error {
	_, st, err := s.state(uid, name)
	if err != nil {
		return err
	}
	layout := schema.ParseLayout(codec.Whole(st.format()))
	key, keyErr := decoder[K](layout, "key")
	value, valueErr := decoder[V](layout, "value")
	record, recordErr := decoder[V](layout, "record")
	if err := errors.Join(keyErr, valueErr, recordErr); err != nil {
		return err
	}
	visit := func(stored schema.Entry) error {
		e := Entry[K, V]{Time: flow.Time(stored.Time())}
		if err := errors.Join(key(stored, &e.Key), value(stored, &e.Value), record(stored, &e.Value)); err != nil {
			return err
		}
		if !yield(e, nil) {
			return errEnough
		}
		return nil
	}
	if st.filled != nil {
		return st.filled.each(flow.KeyGroupRange{To: len(st.filled.sections)}, func(_ int, section []byte) error { return layout.Each(section, visit) })
	}
	if inPieces {
		return s.from.Pieces(st.stored, layout, nil, func(e schema.Entry, _ bool) error { return visit(e) })
	}
	return s.from.Entries(st.stored, layout, nil, visit)
}

// decoder returns a function that reads one field of an entry into a T. It leaves the T alone if the entry has no such field.
func decoder[T any](layout *schema.Layout, field string) (func(schema.Entry, *T) error, error) {
	c, err := codec.For[T]()
	if err != nil {
		return nil, err
	}
	t, err := schema.ParseType(codec.Whole(c.Fingerprint()))
	if err != nil {
		return nil, err
	}
	convert, err := layout.Reader(field, t)
	return func(e schema.Entry, v *T) error {
		b, ok, err := convert(nil, e) // fresh memory: the strings of v refer to it
		if ok && err == nil {
			_, err = c.Read(b, v)
		}
		return err
	}, err
}
