package operators

import (
	"fmt"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/state"
)

// This file reads the state of a traced record's key in windows, joins, ranks and deduplications. Reading may bring the key from the disk
// into memory, as the record itself is about to do.

// shownItems is how many items a trace shows of each end of a long list.
const shownItems = 2

// ListState is a list of n items for Tracer.ShowState; nil if it is empty. item is the text of one. Of a long list the length and both
// ends are shown, so the cost does not depend on n.
func ListState(n int, item func(i int) string) any {
	if n == 0 {
		return nil
	}
	const room = maxValue/(2*shownItems+1) - 16 // for each item, in bytes
	var texts []string
	for i := 0; i < n; i++ {
		if hidden := n - 2*shownItems; i == shownItems && hidden > 1 {
			texts = append(texts, fmt.Sprintf(`"… %d more"`, hidden))
			i += hidden
		}
		texts = append(texts, preview.Cut(item(i), max(room, maxValue/n-16)))
	}
	return preview.Raw("[" + strings.Join(texts, ",") + "]")
}

// shown is the records of a chain as ListState has them.
func (s *recordStore[T]) shown(e recordList) any {
	n := int(e.n)
	return ListState(n, func(i int) string {
		r := e.first
		if i < n/2 {
			for range i {
				r = s.at(r).next
			}
		} else {
			for r = e.last; i < n-1; i++ {
				r = s.at(r).prev
			}
		}
		return preview.JSON(&s.at(r).val, maxValue)
	})
}

// peekEntry is the entry of a key. It leaves no entry behind for a key that has no records.
func peekEntry[K comparable](table *state.Table[K, keyEntry], cold *coldRecords[K], hash uint64, key *K) keyEntry {
	if e := table.Get(hash, key); e != nil {
		return *e
	}
	if cold == nil {
		return keyEntry{}
	}
	e := *cold.upsert(table, hash, key)
	if e.empty() {
		table.Delete(hash, key)
	}
	return e
}

func (p *keyIndex[K]) peek(key K) keyEntry { return peekEntry(p.table, p.cold, p.typ.Hash(&key), &key) }

func (j *Join[K, L, R, O]) showState(t *Tracer, key K) {
	t.ShowState(func(show func(string, any)) {
		e := j.keys.peek(key)
		show(leftRecords, j.left.shown(e.left))
		show(rightRecords, j.right.shown(e.right))
	})
}

// showState shows the last window that has the time.
func (g *CoGroup[K, L, R, O]) showState(t *Tracer, key K, at flow.Time) {
	t.ShowState(func(show func(string, any)) {
		var last *coPane[K, L, R]
		for _, p := range g.panes {
			if p.Start == g.grid.lastStart(g.grid.clamp(at)) && p.MaxTimestamp() > g.watermark {
				last = p
			}
		}
		var left, right any
		if last != nil {
			e := peekEntry(last.table, last.cold, g.spec.KeyType.Hash(&key), &key)
			left, right = last.left.shown(e.left), last.right.shown(e.right)
		}
		show(leftRecords, left)
		show(rightRecords, right)
	})
}

// Trace implements Traceable, for TopN and Dedup.
func (s *keyedRecords[K, T]) Trace(t *Tracer, _ int, v any, _ flow.Time) {
	key := s.key(v.(*T))
	t.ShowState(func(show func(string, any)) { show(s.section, s.rows.shown(s.keys.peek(key).left)) })
}

// Trace implements Traceable.
func (f *KeepFirst[K, T]) Trace(t *Tracer, _ int, v any, _ flow.Time) {
	key := f.spec.Key(v.(*T))
	t.ShowState(func(show func(string, any)) { show(seenKeys, f.table.Get(f.spec.KeyType.Hash(&key), &key) != nil) })
}

// Trace implements Traceable.
func (g *GroupDistinct[K, T, D, A, O]) Trace(t *Tracer, _ int, v any, _ flow.Time) {
	key := g.spec.Key(v.(*T))
	t.ShowState(func(show func(string, any)) {
		var acc *A
		if a := g.table.Get(g.typ.Hash(&key), &key); a != nil {
			acc = &a.Acc.Acc
		}
		show("accumulator", acc)
	})
}

// showSlice shows the accumulator of the slice that a record goes to.
func (f *windowAdapter[K, T, A, O]) showSlice(t *Tracer, key K, at flow.Time) {
	if !f.slices.event {
		at = f.slices.ctx.Clock.Now()
	}
	t.ShowState(func(show func(string, any)) {
		if !f.slices.event {
			at = max(at, f.slices.clock)
		}
		var acc *A
		for _, s := range f.slices.live {
			if s.Contains(at) {
				acc = (*A)(s.table.Get(f.spec.KeyType.Hash(&key), unsafe.Pointer(&key)))
			}
		}
		show("accumulator", acc)
	})
}

// showPanes shows all open windows of a key, because a record may merge sessions.
func (f *windowAdapter[K, T, A, O]) showPanes(t *Tracer, key K) {
	t.ShowState(func(show func(string, any)) {
		all := f.panes.peek(&key)
		show("windows", ListState(len(all), func(i int) string {
			acc := "null"
			if all[i].flags&paneHas != 0 {
				acc = valueText((*A)(all[i].acc()))
			}
			return fmt.Sprintf(`{"window":%q,"accumulator":%s}`, all[i].win, acc)
		}))
	})
}

// peek is the panes of a key, to be read.
func (p *paneWindow[K]) peek(key *K) (all []*pane[K]) {
	hash := p.typ.Hash(key)
	head, fresh := p.heads.Upsert(hash, key)
	if fresh {
		p.bring(head, key, hash)
	}
	for i := *head; i != 0; i = p.panes.at(i).next {
		all = append(all, p.panes.at(i))
	}
	if all == nil {
		p.heads.Delete(hash, key)
	}
	return all
}
