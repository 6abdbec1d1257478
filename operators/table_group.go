package operators

import (
	"encoding/binary"
	"errors"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// Counted is an accumulator and the number of records in it.
type Counted[A any] struct {
	N   int64
	Acc A
}

// CountedCodec writes the number, and then the accumulator by c.
func CountedCodec[A any](c flow.Codec[A]) flow.Codec[Counted[A]] { return countedCodec[A]{c} }

type countedCodec[A any] struct{ acc flow.Codec[A] }

func (c countedCodec[A]) Append(buf []byte, v *Counted[A]) ([]byte, error) {
	return c.acc.Append(binary.AppendVarint(buf, v.N), &v.Acc)
}

var errCount = errors.New("the number of records of an accumulator does not parse")

func (c countedCodec[A]) Read(buf []byte, v *Counted[A]) ([]byte, error) {
	n, w := binary.Varint(buf)
	if w <= 0 {
		return buf, errCount
	}
	v.N = n
	return c.acc.Read(buf[w:], &v.Acc)
}

func (c countedCodec[A]) Fingerprint() string { return "counted(" + c.acc.Fingerprint() + ")" }

// GroupSpec describes an operator that aggregates the records of each key, and emits how the result changes with each.
type GroupSpec[K comparable, T, A, O any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key     func(v *T) K
	KeyType codec.Key[K]
	// Create makes an empty accumulator; nil means the zero value. Add takes a record in.
	Create func() A
	Add    func(acc *A, v *T)
	// Retracts says whether v takes an earlier record away, and Retract takes it out of the accumulator. nil is for records
	// that are never taken away.
	Retracts func(v *T) bool
	Retract  func(acc *A, v *T)
	// Codec writes accumulators into snapshots.
	Codec flow.Codec[Counted[A]]
	// Result makes a key's row of its accumulator; it is made again when it is taken away. key and acc are borrowed.
	Result func(key *K, acc *A) O
	// Same says that a row is as the one before, so that nothing is emitted; nil is for no row.
	Same func(a, b *O) bool
	// MiniBatch makes one change of all that the current records make of a row. None waits for that.
	MiniBatch bool
	// TTL is for how many milliseconds of processing time a key is kept after its last record. 0 is forever.
	TTL flow.Time
}

// Check looks for mistakes in the description.
func (s *GroupSpec[K, T, A, O]) Check() error {
	switch {
	case s.Key == nil || s.KeyType.Hash == nil:
		return errors.New("group: no key: set Key and KeyType")
	case s.Add == nil || s.Result == nil:
		return errors.New("group: no function: Add and Result are needed")
	case s.Retracts != nil && s.Retract == nil:
		return errors.New("group: records may be retracted, and the aggregate has no Retract")
	case s.Retracts != nil && s.TTL > 0:
		return errors.New("group: records that may be retracted cannot have a time to live")
	case s.Codec == nil:
		return errors.New("group: no codec for the accumulator")
	}
	return nil
}

// groupState is the section in which the accumulators are kept.
const groupState = "groups"

// group is the accumulators of all keys that have records, and the changes of the rows that are made of them.
type group[K comparable, A, O any] struct {
	Stateless
	typ    codec.Key[K]
	result func(key *K, acc *A) O
	same   func(a, b *O) bool
	out    Output[Change[O]]
	ctx    *Context
	next   Next[Change[O]]
	table  *state.Table[K, Counted[A]]
	was    Change[O]
	is     Change[O]

	// Of the current records.
	keys   []K
	hashes []uint64
	accs   []*Counted[A]
	runs   recordGroups
}

func (g *group[K, A, O]) open(ctx *Context, typ codec.Key[K], c flow.Codec[Counted[A]], result func(key *K, acc *A) O, same func(a, b *O) bool, miniBatch bool) (err error) {
	if own := ownResult[A, O](); own != nil { // the row before a change is emitted behind it
		shared := result
		result = func(key *K, acc *A) O {
			row := shared(key, acc)
			own(&row)
			return row
		}
	}
	g.ctx, g.typ, g.result, g.same = ctx, typ, result, same
	g.out.Bind(&g.next)
	g.keys, g.hashes = make([]K, BatchRecords), make([]uint64, BatchRecords)
	g.accs = make([]*Counted[A], BatchRecords)
	g.runs = newRecordGroups(miniBatch)
	g.table, err = keyed.OpenTable(ctx.State(), groupState, typ, c)
	return err
}

// find is the accumulators of the first n of keys.
func (g *group[K, A, O]) find(n int) []*Counted[A] {
	g.typ.HashAll(g.keys[:n], g.hashes)
	g.table.UpsertBatch(g.hashes[:n], g.keys[:n], g.accs)
	return g.accs[:n]
}

// before keeps the row of record i's key, before the accumulator changes.
func (g *group[K, A, O]) before(i int, a *Counted[A]) {
	if a.N > 0 {
		g.was.Value = g.result(&g.keys[i], &a.Acc)
	}
}

// after emits how the row of record i's key has changed; the key had n records before.
func (g *group[K, A, O]) after(i int, a *Counted[A], n int64, t flow.Time) {
	if a.N <= 0 {
		if n > 0 {
			g.was.Op = Delete
			g.next(&g.was, t)
		}
		return
	}
	g.is.Op, g.is.Value = Insert, g.result(&g.keys[i], &a.Acc)
	if n > 0 {
		if g.same != nil && g.same(&g.was.Value, &g.is.Value) {
			return
		}
		g.was.Op, g.is.Op = UpdateBefore, UpdateAfter
		g.next(&g.was, t)
	}
	g.next(&g.is, t)
}

// Snapshot implements Operator.
func (g *group[K, A, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return g.ctx.State().Snapshot(s)
}

// Group keeps one accumulator for each key that has records, and emits changes of the row that is made of it.
type Group[K comparable, T, A, O any] struct {
	group[K, A, O]
	spec GroupSpec[K, T, A, O]
	in   Input[T]
	ttl  timeToLive[K]
	gone []int32 // those of the current records that have taken away the last record of their key
	// exact: accumulators are whole numbers, so that Retract leaves nothing of what Add has brought. none is the empty one.
	exact bool
	none  A
	alike func(a, b *A) bool
}

// NewGroup returns an operator as spec says. Mistakes in spec are reported by Open.
func NewGroup[K comparable, T, A, O any](spec GroupSpec[K, T, A, O]) *Group[K, T, A, O] {
	return &Group[K, T, A, O]{spec: spec}
}

// Ports implements Operator.
func (g *Group[K, T, A, O]) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{&g.in}, []OutputPort{&g.out}
}

// Open implements Operator.
func (g *Group[K, T, A, O]) Open(ctx *Context) error {
	if err := g.spec.Check(); err != nil {
		return err
	}
	g.exact, g.alike = codec.Exact[A]() && codec.PointerFree[A](), codec.Identical[A]()
	if g.spec.Create != nil {
		g.none = g.spec.Create()
	}
	inPieces(&g.in, g.piece)
	if err := g.open(ctx, g.spec.KeyType, g.spec.Codec, g.spec.Result, g.spec.Same, g.spec.MiniBatch); err != nil {
		return err
	}
	g.ttl.duration = g.spec.TTL
	return expireKeys(&g.ttl, ctx, groupState, g.typ, g.table)
}

// ProcessingTime implements Operator.
func (g *Group[K, T, A, O]) ProcessingTime(now flow.Time) bool { return g.ttl.expire(now) }

func (g *Group[K, T, A, O]) piece(values []T, times []flow.Time) {
	for i := range values {
		g.keys[i] = g.spec.Key(&values[i])
	}
	accs := g.find(len(values))
	g.ttl.add(g.hashes, g.keys[:len(values)])
	for _, first := range g.runs.of(addresses(accs)) {
		a, i, last := accs[first], first, first
		n := a.N
		g.before(int(first), a)
		for ; i >= 0; i = g.runs.next[i] {
			g.take(a, &values[i])
			last = i
		}
		g.after(int(first), a, n, times[last])
		if a.N == 0 {
			g.gone = append(g.gone, first)
		}
	}
	for _, i := range g.gone { // some have got records again
		if a := g.table.Get(g.hashes[i], &g.keys[i]); a != nil && a.N == 0 && g.settled(&a.Acc) {
			g.table.Delete(g.hashes[i], &g.keys[i])
		}
	}
	g.gone = g.gone[:0]
}

// take has a record change its key's accumulator. What takes a row away may come before what adds it: the number of rows is below 0
// then for a while.
func (g *Group[K, T, A, O]) take(a *Counted[A], v *T) {
	if a.N == 0 && g.spec.Create != nil && g.settled(&a.Acc) {
		a.Acc = g.spec.Create()
	}
	if g.spec.Retracts == nil || !g.spec.Retracts(v) {
		a.N++
		g.spec.Add(&a.Acc, v)
	} else {
		a.N--
		g.spec.Retract(&a.Acc, v)
	}
	if a.N == 0 && !g.exact {
		*a = Counted[A]{} // what is left is rounding, or an empty map
	}
}

// settled reports whether an accumulator without rows has nothing in it: else what was taken away is another row than those that were
// there, and will come.
func (g *Group[K, T, A, O]) settled(acc *A) bool {
	return !g.exact || g.alike(acc, &g.none) || g.alike(acc, new(A))
}
