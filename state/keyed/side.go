package keyed

import (
	"encoding/binary"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// Side is the records of one input of an operator. Its exported fields are set before it is opened with Records or Windows.
type Side[K comparable, T any] struct {
	Pool[T]
	// Name is that of the state. Key is the key of a record; other goroutines call it, too.
	Name  string
	Key   func(v *T) K
	Codec flow.Codec[T]
	// Until is the last event time at which a record of time t is needed. It is for Records that expire.
	Until func(v *T, t flow.Time) flow.Time
	// Unordered says that a later record may expire before an earlier one.
	Unordered bool

	records *Records[K] // nil in Windows
	number  int         // 0 for the left side
	buckets expiryBuckets

	// For the estimate of memory.
	pointers bool
	referred int // about how many bytes a record refers to
	counted  int // how many records there were when memory was last asked
	sampled  uint32
	buf      []byte
}

// AnySide is a *Side without the type of its records.
type AnySide[K comparable] interface {
	section(s *Store) state.Section
	// snapshot freezes the records in memory and has them written behind head: all, or those of times that are mine.
	snapshot(snap *state.Snapshot, of *recordTable[K], sec state.Section, head []byte, mine func(t flow.Time) bool)
	// evict appends the records of a chain to a value for the disk, and frees them.
	evict(value []byte, side int, e *Chain) ([]byte, error)
	// load appends one record to a chain. It may keep references to record.
	load(e *Chain, record []byte) error
	// firstHash is the hash of the key of a chain's first record.
	firstHash(e *Chain, of *recordTable[K]) uint64
	// RemoveAll frees the records of a chain.
	RemoveAll(e *Chain)
	// memory is about how many bytes the records take.
	memory() int64
	// clear frees all records and gives their memory back.
	clear()

	// restore makes it a side of r, and reads its records.
	restore(r *Records[K], number int, from *state.Restore) error
	expireRows(budget int) (left int, done bool)
	expireKey(i int)
}

func (s *Side[K, T]) section(store *Store) state.Section {
	return store.section(s.Name, state.Keyed, recordFormat(s.Codec))
}

func (s *Side[K, T]) clear() { s.Pool, s.pointers = newPool[T](), !codec.PointerFree[T]() }

// hasher returns the hash of a record's key. Other goroutines may call it.
func (s *Side[K, T]) hasher(typ codec.Key[K]) func(v *T) uint64 {
	key := s.Key
	return func(v *T) uint64 {
		k := key(v)
		return typ.Hash(&k)
	}
}

func (s *Side[K, T]) firstHash(e *Chain, of *recordTable[K]) uint64 {
	return of.hashOf(s.Key(&s.At(e.First).Value))
}

func (s *Side[K, T]) snapshot(snap *state.Snapshot, of *recordTable[K], sec state.Section, head []byte, mine func(t flow.Time) bool) {
	if s.n == 0 {
		return
	}
	f, groups, c, hash := s.freeze(), of.store.cfg.MaxGroups, s.Codec, s.hasher(of.typ)
	snap.Add(func(w *state.SnapshotWriter) error { return f.write(w, sec, head, groups, c, hash, mine) })
}

func (s *Side[K, T]) restore(r *Records[K], number int, from *state.Restore) error {
	if s.records, s.number = r, number; r.expiry != nil {
		s.buckets = newExpiryBuckets(r.expiry.Span)
	}
	return readRecords(r.index.store, from, s.Name, s.Codec, func(v *T, t flow.Time) {
		chain := r.findOne(s.Key(v)).side(number)
		r.index.store.noteRestored(r.Hashes[0])
		if r.expiry == nil {
			s.Append(chain, v, t)
		} else if !s.Keep(chain, 0, v, t, s.Until(v, t)) {
			r.Forget(1)
		}
	})
}

func (s *Side[K, T]) evict(value []byte, side int, e *Chain) (_ []byte, err error) {
	for r := e.First; r != 0; {
		row, head := s.At(r), len(value)
		value = binary.AppendVarint(append(value, 0, 0, 0, 0), int64(row.Time))
		if value, err = s.Codec.Append(value, &row.Value); err != nil {
			return value, err
		}
		binary.LittleEndian.PutUint32(value[head:], uint32(2*(len(value)-head-4)+side))
		r = row.Next
	}
	s.RemoveAll(e)
	return value, nil
}

func (s *Side[K, T]) load(e *Chain, record []byte) error {
	t, n := binary.Varint(record)
	var zero T
	_, err := s.Codec.Read(record[n:], &s.Write(s.Append(e, &zero, flow.Time(t))).Value)
	return err
}

// memory estimates what records refer to by the encoding of one more of them whenever they have become more.
func (s *Side[K, T]) memory() int64 {
	const stride, weight = 7919, 16 // a prime; of the samples so far against a new one
	if s.pointers && s.n > s.counted {
		s.sampled = (s.sampled + stride) % (s.end - 1)
		if row := s.At(s.sampled + 1); row.taken {
			s.buf, _ = s.Codec.Append(s.buf[:0], &row.Value) // an error comes again when the record is written
			if s.referred == 0 {
				s.referred = len(s.buf)
			}
			s.referred = (weight*s.referred + len(s.buf) + weight/2) / (weight + 1)
		}
	}
	s.counted = s.n
	return int64(s.n) * int64(int(unsafe.Sizeof(Record[T]{}))+s.referred)
}
