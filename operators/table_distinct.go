package operators

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// DistinctSet is a set of values, in insertion order. Copies share its memory.
type DistinctSet[D comparable] struct {
	values []D
	slots  []uint32 // by hash, the number of a value plus one; nil as long as there are few values
}

// fewValues are looked through one by one.
const fewValues = 8

// Len is the number of values.
func (s *DistinctSet[D]) Len() int { return len(s.values) }

func (s *DistinctSet[D]) add(v D, typ *codec.Key[D]) {
	if typ.Normalize != nil {
		v = typ.Normalize(v)
	}
	same := func(i uint32) bool {
		return s.values[i] == v || typ.Normalize != nil && typ.Compare(&s.values[i], &v) == 0
	}
	if len(s.values) < fewValues {
		for i := range s.values {
			if same(uint32(i)) {
				return
			}
		}
		s.values = append(s.values, v)
		return
	}
	if len(s.values)*4 >= len(s.slots)*3 {
		s.grow(typ.Hash)
	}
	mask := uint64(len(s.slots) - 1)
	for i := typ.Hash(&v) & mask; ; i = (i + 1) & mask {
		n := s.slots[i]
		if n == 0 {
			s.values = append(s.values, v)
			s.slots[i] = uint32(len(s.values))
			return
		}
		if same(n - 1) {
			return
		}
	}
}

func (s *DistinctSet[D]) grow(hash func(v *D) uint64) {
	s.slots = make([]uint32, max(4*fewValues, 2*len(s.slots)))
	mask := uint64(len(s.slots) - 1)
	for n := range s.values {
		i := hash(&s.values[n]) & mask
		for s.slots[i] != 0 {
			i = (i + 1) & mask
		}
		s.slots[i] = uint32(n + 1)
	}
}

// DistinctAggregate collects the distinct values of records.
func DistinctAggregate[T any, D comparable](value func(v *T) D, typ codec.Key[D]) Aggregate[T, DistinctSet[D]] {
	return Aggregate[T, DistinctSet[D]]{
		Add: func(s *DistinctSet[D], v *T) { s.add(value(v), &typ) },
		Merge: func(s, other *DistinctSet[D]) {
			for _, v := range other.values {
				s.add(v, &typ)
			}
		},
		Codec: distinctCodec[D]{typ},
	}
}

// distinctCodec writes the number of values, and the values.
type distinctCodec[D comparable] struct{ typ codec.Key[D] }

func (c distinctCodec[D]) Append(buf []byte, s *DistinctSet[D]) (_ []byte, err error) {
	buf = binary.AppendUvarint(buf, uint64(len(s.values)))
	for i := range s.values {
		if buf, err = c.typ.Codec.Append(buf, &s.values[i]); err != nil {
			return buf, err
		}
	}
	return buf, nil
}

var errDistinct = errors.New("different values: their number does not parse")

func (c distinctCodec[D]) Read(buf []byte, s *DistinctSet[D]) (_ []byte, err error) {
	n, w := binary.Uvarint(buf)
	if w <= 0 || n > maxBuffered {
		return buf, errDistinct
	}
	buf = buf[w:]
	*s = DistinctSet[D]{}
	for range n {
		var v D
		if buf, err = c.typ.Codec.Read(buf, &v); err != nil {
			return buf, fmt.Errorf("a value of %d different ones: %w", n, err)
		}
		s.add(v, &c.typ)
	}
	return buf, nil
}

func (c distinctCodec[D]) Fingerprint() string { return "distinct(" + c.typ.Codec.Fingerprint() + ")" }

// Distinct describes a column whose distinct values are tracked.
type Distinct[T any, D comparable] struct {
	// Value returns the column's value for a record.
	Value func(v *T) D
	// Filters returns one bit for each filter that v passes. nil means a single filter, bit 0, that every record
	// passes.
	Filters func(v *T) uint32
}

// DistinctSpec describes an operator that aggregates the records of each key and knows which values it has seen.
type DistinctSpec[K comparable, T any, D comparable, A, O any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key     func(v *T) K
	KeyType codec.Key[K]
	Columns []Distinct[T, D]
	// Add takes a record in. fresh has for each column the filters that a record with this value has passed for the first
	// time.
	Add func(acc *A, v *T, fresh []uint32)
	// Codec writes accumulators into snapshots.
	Codec flow.Codec[Counted[Numbered[A]]]
	// Result makes a key's row of its accumulator; it is made again when it is taken away. key and acc are borrowed.
	Result func(key *K, acc *A) O
	// Same says that a row is as the one before, so that nothing is emitted; nil is for no row.
	Same func(a, b *O) bool
	// MiniBatch makes one change of all that the current records make of a row. None waits for that.
	MiniBatch bool
}

// maxDistinct bounds the columns of a DistinctSpec: there is a table for each.
const maxDistinct = 64

// Check looks for mistakes in the description.
func (s *DistinctSpec[K, T, D, A, O]) Check() error {
	switch {
	case s.Key == nil || s.KeyType.Hash == nil:
		return errors.New("distinct: no key: set Key and KeyType")
	case s.Add == nil || s.Result == nil:
		return errors.New("distinct: no function: Add and Result are needed")
	case s.Codec == nil:
		return errors.New("distinct: no codec for the accumulator")
	case len(s.Columns) == 0 || len(s.Columns) > maxDistinct:
		return fmt.Errorf("distinct: %d columns: there must be 1 to %d", len(s.Columns), maxDistinct)
	}
	for i, c := range s.Columns {
		if c.Value == nil {
			return fmt.Errorf("distinct: column %d has no Value", i)
		}
	}
	_, err := codec.KeyFor[D]()
	return err
}

// Numbered is the accumulator of a key that has a number.
type Numbered[A any] struct {
	// Number is of a key as long as its state is kept: the upper half of the key's hash, which says its key group, and what no other
	// key of that group has.
	Number uint64
	Acc    A
}

// lower is the half of a hash by which tables find a key. Key groups go by the other.
const lower = 1<<32 - 1

// seenValue is a value that the key with that number has seen: a few bytes, whatever the key is.
type seenValue[D comparable] struct {
	Number uint64
	Value  D
}

// seenValueType has values lie in the key groups of their keys.
func seenValueType[D comparable]() (codec.Key[seenValue[D]], error) {
	typ, err := codec.KeyFor[seenValue[D]]()
	if err != nil {
		return typ, err
	}
	value, err := codec.KeyFor[D]()
	if err != nil {
		return typ, err
	}
	typ.Hash = func(v *seenValue[D]) uint64 {
		return v.Number&^lower | flow.HashUint64(v.Number^value.Hash(&v.Value))&lower
	}
	typ.HashAll = func(values []seenValue[D], out []uint64) {
		for i := range values {
			out[i] = typ.Hash(&values[i])
		}
	}
	return typ, nil
}

// GroupDistinct is Group with tables of the values that were seen: one for each column, of the numbers of keys and values together,
// so that a value is one entry, found with the others of a batch.
type GroupDistinct[K comparable, T any, D comparable, A, O any] struct {
	group[K, Numbered[A], O]
	spec    DistinctSpec[K, T, D, A, O]
	in      Input[T]
	value   codec.Key[seenValue[D]]
	seen    []*state.Table[seenValue[D], uint32]
	numbers []uint32 // of each key group, how many have been given

	// Of the current records.
	values []seenValue[D]
	at     []uint64 // hashes of values
	marks  []*uint32
	fresh  []uint32 // of each record, what is fresh of each column
}

// NewGroupDistinct returns an operator as spec says. Mistakes in spec are reported by Open.
func NewGroupDistinct[K comparable, T any, D comparable, A, O any](spec DistinctSpec[K, T, D, A, O]) *GroupDistinct[K, T, D, A, O] {
	return &GroupDistinct[K, T, D, A, O]{spec: spec}
}

// Ports implements Operator.
func (g *GroupDistinct[K, T, D, A, O]) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{&g.in}, []OutputPort{&g.out}
}

// Open implements Operator.
func (g *GroupDistinct[K, T, D, A, O]) Open(ctx *Context) (err error) {
	if err := g.spec.Check(); err != nil {
		return err
	}
	result := func(key *K, acc *Numbered[A]) O { return g.spec.Result(key, &acc.Acc) }
	if err := g.open(ctx, g.spec.KeyType, g.spec.Codec, result, g.spec.Same, g.spec.MiniBatch); err != nil {
		return err
	}
	if err := g.openNumbers(); err != nil {
		return err
	}
	if g.value, err = seenValueType[D](); err != nil {
		return err
	}
	marks, err := codec.For[uint32]()
	if err != nil {
		return err
	}
	for i := range g.spec.Columns {
		t, err := keyed.OpenTable(ctx.State(), seenValues(i), g.value, marks)
		if err != nil {
			return err
		}
		g.seen = append(g.seen, t)
	}
	g.values, g.at, g.marks = make([]seenValue[D], BatchRecords), make([]uint64, BatchRecords), make([]*uint32, BatchRecords)
	g.fresh = make([]uint32, BatchRecords*len(g.seen))
	inPieces(&g.in, g.piece)
	return nil
}

// openNumbers finds out how many numbers each key group has given. It scans those key groups for which the snapshot does not say so.
func (g *GroupDistinct[K, T, D, A, O]) openNumbers() error {
	groups := g.ctx.Groups
	g.numbers = make([]uint32, groups.Len())
	known := make([]bool, groups.Len())
	err := g.ctx.State().Derive(keyed.Derived{
		Table: groupState, Name: "numbers", Format: "numbers1", // the first key group, then a number for each
		Write: func(*state.Snapshot) []byte {
			return fields.AppendInts(fields.AppendInts(nil, groups.From), g.numbers...)
		},
		Read: func(body []byte) error {
			in := fields.NewReader(body)
			for group := int(in.Int(flow.MaxKeyGroups)); in.More(); group++ {
				if n := in.Int(lower); groups.Contains(group) {
					g.numbers[group-groups.From], known[group-groups.From] = uint32(n), true
				}
			}
			if !in.Done() {
				return fmt.Errorf("%w: the numbers of keys do not parse", state.ErrDamaged)
			}
			return nil
		},
	})
	if err != nil {
		return err
	}
	for i := range known {
		if !known[i] {
			g.table.Rows.ReadGroup(groups.From+i, func(_, v unsafe.Pointer) {
				g.numbers[i] = max(g.numbers[i], uint32((*Counted[Numbered[A]])(v).Acc.Number))
			})
		}
	}
	return nil
}

// seenValues is the section in which the values of a column are kept.
func seenValues(column int) string { return fmt.Sprintf("seen.%d", column) }

// groupOf is which of the subtask's key groups a hash is in.
func (g *GroupDistinct[K, T, D, A, O]) groupOf(hash uint64) int {
	return flow.KeyGroup(hash, g.ctx.MaxParallelism) - g.ctx.Groups.From
}

func (g *GroupDistinct[K, T, D, A, O]) piece(values []T, times []flow.Time) {
	n, columns := len(values), len(g.seen)
	for i := range values {
		g.keys[i] = g.spec.Key(&values[i])
	}
	accs := g.find(n)
	for i, a := range accs {
		if a.Acc.Number == 0 {
			given := &g.numbers[g.groupOf(g.hashes[i])]
			*given++
			a.Acc.Number = g.hashes[i]&^lower | uint64(*given)
		}
	}
	for c, col := range g.spec.Columns {
		for i := range values {
			g.values[i] = seenValue[D]{accs[i].Acc.Number, col.Value(&values[i])}
		}
		g.value.HashAll(g.values[:n], g.at)
		g.seen[c].UpsertBatch(g.at, g.values[:n], g.marks)
		for i := range values {
			bits := uint32(1)
			if col.Filters != nil {
				bits = col.Filters(&values[i])
			}
			mark := g.marks[i]
			g.fresh[i*columns+c] = bits &^ *mark
			*mark |= bits
		}
	}
	for _, first := range g.runs.of(addresses(accs)) {
		a, last := accs[first], first
		before := a.N
		g.before(int(first), a)
		for i := first; i >= 0; i = g.runs.next[i] {
			a.N++
			g.spec.Add(&a.Acc.Acc, &values[i], g.fresh[int(i)*columns:int(i+1)*columns])
			last = i
		}
		g.after(int(first), a, before, times[last])
	}
}
