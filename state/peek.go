package state

import (
	"fmt"
	"reflect"
	"slices"
	"unsafe"
)

// maxPeeked is how many elements of a list or entries of a map Peek shows.
const maxPeeked = 16

// Peek calls show with what each declared state has for a key, for people: nil for nothing, and a part of a long list or map. The values
// are valid during the call. Peek does not prolong a time to live.
func (b *KeyedBackend[K]) Peek(hash uint64, k *K, show func(name string, v any)) {
	var s Scope
	b.At(&s, hash, k)
	for _, st := range b.states {
		if p, ok := st.(interface{ peek(s *Scope) any }); ok {
			show(st.name(), p.peek(&s))
		}
	}
}

func (f *ValueLayout) boxed(v unsafe.Pointer) any { return reflect.NewAt(f.typ, v).Interface() }

func (*typedCodec[V]) copyOf(v unsafe.Pointer) any { return *(*V)(v) }

func (v *values) peek(s *Scope) any {
	at := v.cols[s.shard].get(s.find())
	if at == nil || v.stamps != nil && v.life.expired(v.stamps[s.shard].get(s.row), s.time(v.life)) {
		return nil
	}
	return v.value.boxed(at)
}

// peek shows the first elements and the last.
func (l *lists) peek(s *Scope) any {
	head := l.head(s)
	if head == nil {
		return nil
	}
	var all []any
	if n := l.front(s).n; n > 0 {
		all = append(all, fmt.Sprintf("(%d on disk)", n))
	}
	for i, r := uint32(0), head.first; i < min(head.n, maxPeeked); i++ {
		if i == maxPeeked-1 && head.n > maxPeeked {
			all, r = append(all, fmt.Sprintf("(%d more)", head.n-maxPeeked)), head.last
		}
		e := l.elems[s.shard].At(r)
		if l.stamps == nil || !l.life.expired(l.stamps[s.shard].get(r), s.time(l.life)) {
			all = append(all, l.value.boxed(unsafe.Add(e, l.val)))
		}
		r = next(e)
	}
	return all
}

// peek shows the newest entries, as pairs of key and value.
func (m *maps) peek(s *Scope) any {
	head := m.head(s)
	if head == nil {
		return nil
	}
	keys := m.key.(interface{ copyOf(v unsafe.Pointer) any })
	var all []any
	for i, r := 0, head.last; r != none && i < maxPeeked; i, r = i+1, m.links(s.shard, r).prev {
		if m.stamps == nil || !m.dead(s, r) {
			key := keys.copyOf(unsafe.Add(m.rows.key(s.shard, r, m.probe), m.own))
			all = append(all, [2]any{key, m.value.boxed(m.valueAt(s.shard, r))})
		}
	}
	if head.n > maxPeeked {
		all = append(all, fmt.Sprintf("(%d more)", head.n-maxPeeked))
	}
	slices.Reverse(all)
	return all
}
