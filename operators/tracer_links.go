package operators

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Limits of the traced records that a step holds: of all, and of those that one result is linked to.
const (
	maxLinks     = 4096
	maxSpanLinks = 128 // OpenTelemetry's default
)

// Links remembers the traced records that a step holds for later, by key. V tells the records of one key apart. Each record is traced
// to the first result that it is part of. When there are too many, the older half is forgotten. Links are in no snapshot. The zero
// value is ready.
type Links[K comparable, V any] struct {
	byKey   map[K][]link[V]
	n, last int
	hashes  hashFilter
	resumer
}

type link[V any] struct {
	number  int
	hash    uint64
	what    V
	from    flow.Trace
	foreign bool // see Share
}

// filterBits is the binary logarithm of a hashFilter's size. With maxLinks hashes in it, one test in 16 is a false hit.
const filterBits = 16

// hashFilter is a counting Bloom filter with one bit for each hash.
type hashFilter struct {
	bits   *[1 << filterBits / 64]uint64
	counts map[uint64]int // by bit
}

func filterBit(hash uint64) uint64 { return hash * 0x9e3779b97f4a7c15 >> (64 - filterBits) }

func (f *hashFilter) add(hash uint64) {
	if f.bits == nil {
		f.bits, f.counts = new([1 << filterBits / 64]uint64), map[uint64]int{}
	}
	b := filterBit(hash)
	f.counts[b]++
	f.bits[b/64] |= 1 << (b % 64)
}

func (f *hashFilter) remove(hash uint64) {
	b := filterBit(hash)
	if f.counts[b]--; f.counts[b] == 0 {
		delete(f.counts, b)
		f.bits[b/64] &^= 1 << (b % 64)
	}
}

// resumer goes on with traces in a step.
type resumer struct {
	tracer    *Tracer
	step      int
	waitedFor string
}

// Any reports whether a traced record is held.
func (l *Links[K, V]) Any() bool { return l.n > 0 }

// Has reports whether a traced record of a key is held.
func (l *Links[K, V]) Has(key K) bool { return l.n > 0 && len(l.byKey[key]) > 0 }

// MayHave is false if no held record was given this hash by KeepHashed. It is cheap enough to be asked for each result.
func (l *Links[K, V]) MayHave(hash uint64) bool {
	b := filterBit(hash)
	return l.n > 0 && l.hashes.bits[b/64]>>(b%64)&1 != 0
}

// Keep remembers the record of the current span. waitsFor completes "it waits …".
func (l *Links[K, V]) Keep(t *Tracer, key K, what V, waitsFor string) {
	l.KeepHashed(t, key, 0, what, waitsFor)
}

// KeepHashed is Keep with a hash of the key, for MayHave. It returns the trace that it holds, which is zero if it holds none.
func (l *Links[K, V]) KeepHashed(t *Tracer, key K, hash uint64, what V, waitsFor string) flow.Trace {
	t.Explain(flow.Waiting, "it waits "+waitsFor)
	if t.key != "" { // the trace may be thrown away
		return flow.Trace{}
	}
	t.current.kept = true
	from := t.current.context(t.Wall())
	l.add(resumer{t, t.current.step, waitsFor}, key, link[V]{hash: hash, what: what, from: from})
	return from
}

// Share holds a trace that another subtask of the operator holds too, because either may emit the result.
func (l *Links[K, V]) Share(ctx *Context, from flow.Trace, key K, hash uint64, what V, waitsFor string) {
	if ctx.Tracer != nil {
		l.add(resumer{ctx.Tracer, ctx.step, waitsFor}, key, link[V]{hash: hash, what: what, from: from, foreign: true})
	}
}

func (l *Links[K, V]) add(r resumer, key K, x link[V]) {
	if l.byKey == nil {
		l.byKey = map[K][]link[V]{}
		r.tracer.holders = append(r.tracer.holders, linkHolder{&l.resumer, l.takeAll})
	}
	if l.n >= maxLinks {
		for k := range l.byKey {
			l.remove(k, func(x link[V]) bool { return x.number <= l.last-maxLinks/2 })
		}
	}
	l.resumer, l.n, l.last = r, l.n+1, l.last+1
	x.number = l.last
	l.byKey[key] = append(l.byKey[key], x)
	l.hashes.add(x.hash)
}

// takeAll forgets all records, and returns the traces that are not foreign, by their numbers.
func (l *Links[K, V]) takeAll() map[int]flow.Trace {
	own := map[int]flow.Trace{}
	for key := range l.byKey {
		l.remove(key, func(x link[V]) bool {
			if !x.foreign {
				own[x.number] = x.from
			}
			return true
		})
	}
	return own
}

// linkHolder is Links without their types.
type linkHolder struct {
	*resumer
	takeAll func() map[int]flow.Trace
}

// finished ends the traces that a step still holds after its Finish. t may be nil.
func (t *Tracer) finished(step int) {
	if t == nil {
		return
	}
	for _, h := range t.holders {
		if h.step != step {
			continue
		}
		held := h.takeAll()
		for _, number := range slices.Sorted(maps.Keys(held)) {
			t.end(step, "no result", held[number], h.waitedFor, flow.Consumed, "the input has ended without a result for it")
		}
	}
}

// Take forgets the records of a key for which part is true, and returns their traces. nil takes all of the key.
func (l *Links[K, V]) Take(key K, part func(what V) bool) (from []flow.Trace) {
	if !l.Has(key) {
		return nil
	}
	l.remove(key, func(x link[V]) bool {
		taken := part == nil || part(x.what)
		if taken {
			from = append(from, x.from)
		}
		return taken
	})
	return from
}

func (l *Links[K, V]) remove(key K, gone func(link[V]) bool) {
	all := l.byKey[key]
	rest := slices.DeleteFunc(all, func(x link[V]) bool {
		if !gone(x) {
			return false
		}
		l.hashes.remove(x.hash)
		return true
	})
	l.n -= len(all) - len(rest)
	if l.byKey[key] = rest; len(rest) == 0 {
		delete(l.byKey, key)
	}
}

// InExportedSpan reports whether the step itself processes a record whose span a collector will receive. Resume then opens no span.
func (r *resumer) InExportedSpan() bool {
	return r.tracer.in(r.step) && r.tracer.Exported() != (flow.Trace{})
}

// Resume calls emit, which emits a result of the records that Take returned. The result goes on in the trace of the first record, in a
// span named after the step and what. The other traces end with a link to that span.
func (r *resumer) Resume(from []flow.Trace, what, note string, emit func()) {
	t := r.tracer
	if len(from) == 0 {
		emit()
		return
	}
	if t.follows() && !t.in(r.step) { // the exchanges may have sent the other trace already
		t.aside(func() { r.Resume(from, what, note, emit) })
		return
	}
	entered := !t.in(r.step) // otherwise a traced record has caused the result, and its trace goes on
	if entered {
		s := t.enter(r.step, from[0], r.waitedFor)
		s.Name, s.Note, s.resumed, from = s.Name+", "+what, note, true, from[1:]
	}
	s := t.current
	for _, other := range from {
		if other.Span == s.ID { // the record has not had to wait
			s.kept, s.Outcome, s.reason = false, "", ""
			continue
		}
		if len(s.Links) < maxSpanLinks {
			s.Links = append(s.Links, other)
		}
		m := t.newSpan(t.stepName(r.step)+", merged", other, r.waitedFor)
		m.End, m.Into, m.Note = m.Start, s.context(0), "it is part of a result that continues in trace "+s.Trace.String()
		m.Outcome = flow.Merged
		t.Report(m)
	}
	emit()
	if entered {
		t.leave()
	}
}
