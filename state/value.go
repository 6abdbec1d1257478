package state

import (
	"github.com/weirstream/weir/internal/blocks"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// Value is one T per key.
type Value[T any] struct{ v *values }

// NewValue declares a Value.
func NewValue[T any](r Registry, name string, opts ...Option) Value[T] {
	return Value[T]{newValues[T](r, name, "value", opts)}
}

// Get returns the value of the key at hand, or a zero T. What it refers to (a slice, a map) must not be changed: use
// Update.
func (h Value[T]) Get(s Scoped) T {
	if v := h.v.read(h.v.b.scope(s)); v != nil {
		return *(*T)(v)
	}
	return *new(T)
}

// Lookup is Get that tells a zero value from none.
func (h Value[T]) Lookup(s Scoped) (T, bool) {
	if v := h.v.read(h.v.b.scope(s)); v != nil {
		return *(*T)(v), true
	}
	return *new(T), false
}

// Set sets the value of the key at hand. What v refers to must not be changed afterwards.
func (h Value[T]) Set(s Scoped, v T) {
	at, _ := h.v.write(h.v.b.scope(s))
	*(*T)(at) = v
}

// Update has f change the value of the key at hand in place; a fresh one is zero. f must not keep the pointer, nor use
// this state.
func (h Value[T]) Update(s Scoped, f func(v *T)) {
	at, _ := h.v.write(h.v.b.scope(s))
	f((*T)(at))
}

// Clear removes the value of the key at hand.
func (h Value[T]) Clear(s Scoped) { h.v.clear(h.v.b.scope(s)) }

// values is a state of one value per key: what Value, Reducing and Aggregating are made of.
type values struct {
	b      *Backend
	id     string
	kind   string
	value  ValueLayout
	codec  memoryCodec
	life   lifetime
	cols   []column
	stamps []stamps // of the same rows; nil without a lifetime
	cursor cursor
}

func newValues[T any](r Registry, name, kind string, opts []Option) *values {
	o := apply(opts)
	c, err := codecFor[T](o)
	return declareValues(r.StateBackend(), name, kind, FormOf(c), o.life, err)
}

func declareValues(b *Backend, name, kind string, f ValueLayout, life lifetime, err error) *values {
	v := &values{b: b, id: name, kind: kind, value: f, codec: f.codec, life: life, cols: newColumns(b, f), stamps: newStamps(b, life)}
	b.declare(v, err)
	return v
}

func newStamps(b *Backend, life lifetime) []stamps {
	if !life.on() {
		return nil
	}
	s := make([]stamps, b.groups.Len())
	for i := range s {
		s[i] = stamps{blocks.New(timeCells, b.held, nil), life}
	}
	return s
}

// read is the value at hand, or nil.
func (v *values) read(s *Scope) unsafe.Pointer {
	at := v.cols[s.shard].get(s.find())
	if at == nil || v.stamps == nil {
		return at
	}
	if v.expire(s) {
		return nil
	}
	if v.life.onRead {
		v.stamps[s.shard].update(s.row, s, false)
	}
	return at
}

// expire removes the value at hand, which exists, if its time is over.
func (v *values) expire(s *Scope) bool {
	if !v.life.expired(v.stamps[s.shard].get(s.row), s.time(v.life)) {
		return false
	}
	v.cols[s.shard].drop(s.row)
	s.disuse()
	return true
}

// write is the value at hand, to be written; zero when fresh.
func (v *values) write(s *Scope) (at unsafe.Pointer, fresh bool) {
	c := &v.cols[s.shard]
	if v.stamps != nil && c.has.has(s.find()) {
		v.expire(s)
	}
	at, fresh = c.put(s.make())
	if fresh {
		v.b.keys.use(s.shard, s.row)
	}
	if v.stamps != nil {
		v.stamps[s.shard].update(s.row, s, fresh)
	}
	return at, fresh
}

func (v *values) clear(s *Scope) {
	if c := &v.cols[s.shard]; c.has.has(s.find()) {
		c.drop(s.row)
		s.disuse()
	}
}

func (v *values) name() string       { return v.id }
func (v *values) format() string     { return v.kind + "1(" + v.codec.fingerprint() + ")" }
func (v *values) lifetime() lifetime { return v.life }

func (v *values) drop(shard int) {
	v.cols[shard].forget()
	if v.stamps != nil {
		v.stamps[shard].Drop()
	}
}

func (v *values) referred(from int) int64 {
	return v.value.referred(from, len(v.cols), func(shard int) bitset { return v.cols[shard].has },
		func(shard int, r uint32) unsafe.Pointer { return v.cols[shard].rows.At(r) })
}

func (v *values) bytes() (n int64) {
	for i := range v.cols {
		n += v.cols[i].bytes()
	}
	for i := range v.stamps {
		n += v.stamps[i].Bytes()
	}
	return n
}

func (v *values) load(shard int, r uint32, f flags, buf []byte, now flow.Time) (rest []byte, alive bool, err error) {
	at, buf, err := f.readStamp(buf, now)
	if err != nil {
		return buf, false, err
	}
	p, fresh := v.cols[shard].put(r)
	if !fresh {
		return rest, false, errTwice
	}
	if rest, err = v.codec.read(buf, p); err != nil || v.b.outlived(v, at, now) {
		v.cols[shard].drop(r)
		return rest, false, err
	}
	v.b.keys.use(shard, r)
	if v.stamps != nil {
		v.stamps[shard].mark(r, at)
	}
	return rest, true, nil
}

func (v *values) skip(f flags, buf []byte) (rest []byte, err error) {
	if _, buf, err = f.readStamp(buf, 0); err != nil {
		return buf, err
	}
	return v.codec.read(buf, v.value.New())
}

func (v *values) sweep(now flow.Time, budget int) {
	live := func(shard int) bitset { return v.cols[shard].has }
	v.cursor.advance(len(v.cols), budget, live, func(shard int, r uint32) {
		if v.life.expired(v.stamps[shard].get(r), now) {
			v.cols[shard].drop(r)
			v.b.keys.disuse(shard, r)
		}
	})
}

type frozenValues struct {
	cols   []frozenColumn
	stamps []blocks.Frozen
	codec  memoryCodec
	life   lifetime
	now    flow.Time
}

func (v *values) freeze(now flow.Time, from, to int) frozenState {
	f := &frozenValues{cols: make([]frozenColumn, len(v.cols)), stamps: freezeStamps(v.stamps, from, to), codec: v.codec, life: v.life, now: now}
	for i := from; i < to; i++ {
		f.cols[i] = v.cols[i].freeze()
	}
	return f
}

func freezeStamps(s []stamps, from, to int) []blocks.Frozen {
	f := make([]blocks.Frozen, len(s))
	for i := from; i < to && s != nil; i++ {
		f[i] = s[i].Freeze()
	}
	return f
}

func (f *frozenValues) release(shard int) {
	f.cols[shard] = frozenColumn{}
	releaseStamps(f.stamps, shard)
}

func releaseStamps(s []blocks.Frozen, shard int) {
	if len(s) > 0 {
		s[shard] = blocks.Frozen{}
	}
}

func (f *frozenValues) flags() flags { return f.life.flags() }

func (f *frozenValues) each(shard int, visit func(r uint32) bool) {
	f.cols[shard].has.all(func(r uint32) bool { return !f.alive(shard, r) || visit(r) })
}

func (f *frozenValues) alive(shard int, r uint32) bool {
	return f.cols[shard].has.has(r) && !(f.life.on() && f.life.expired(stampAt(&f.stamps[shard], r), f.now))
}

func (f *frozenValues) prune(payload []byte) ([]byte, error) {
	at, _, err := f.life.flags().readStamp(payload, f.now)
	if err != nil || f.life.on() && f.life.expired(at, f.now) {
		return nil, err
	}
	return payload, nil
}

func (f *frozenValues) appendPayload(buf []byte, shard int, r uint32) ([]byte, error) {
	if f.life.on() {
		buf = appendStamp(buf, stampAt(&f.stamps[shard], r))
	}
	return f.codec.append(buf, f.cols[shard].At(r))
}
