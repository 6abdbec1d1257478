package operators

import (
	"fmt"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/state/keyed"
)

// This file reads the state of a traced record's key in windows, joins, ranks and deduplications.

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

// chainState is the records of a chain as ListState has them.
func chainState[T any](s *keyed.Pool[T], e keyed.Chain) any {
	n := int(e.Len)
	return ListState(n, func(i int) string {
		r := e.First
		if i < n/2 {
			for range i {
				r = s.At(r).Next
			}
		} else {
			for r = e.Last; i < n-1; i++ {
				r = s.At(r).Prev
			}
		}
		return preview.JSON(&s.At(r).Value, maxValue)
	})
}

func (j *Join[K, L, R, O]) showState(t *Tracer, key K) {
	t.ShowState(func(show func(string, any)) {
		e := j.records.Peek(key)
		show(leftRecords, chainState(&j.left.Pool, e.Left))
		show(rightRecords, chainState(&j.right.Pool, e.Right))
	})
}

// showState shows the last window that has the time.
func (g *CoGroup[K, L, R, O]) showState(t *Tracer, key K, at flow.Time) {
	t.ShowState(func(show func(string, any)) {
		var last *keyed.Window[K, L, R]
		for _, p := range g.panes.Live {
			if p.Start == g.grid.lastStart(g.grid.clamp(at)) && g.windowOf(p).MaxTimestamp() > g.watermark {
				last = p
			}
		}
		var left, right any
		if last != nil {
			e := last.Peek(key)
			left, right = chainState(&last.Left.Pool, e.Left), chainState(&last.Right.Pool, e.Right)
		}
		show(leftRecords, left)
		show(rightRecords, right)
	})
}

// Trace implements Traceable, for TopN and Dedup.
func (s *keyedRecords[K, T]) Trace(t *Tracer, _ int, v any, _ flow.Time) {
	key := s.rows.Key(v.(*T))
	t.ShowState(func(show func(string, any)) { show(s.rows.Name, chainState(&s.rows.Pool, s.records.Peek(key).Left)) })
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
		var all []*pane[K]
		panes := &f.panes.panes
		for i := panes.First(f.spec.KeyType.Hash(&key), &key); i != 0; i = panes.At(i).Next {
			all = append(all, panes.At(i))
		}
		show("windows", ListState(len(all), func(i int) string {
			acc := "null"
			if all[i].Flags&keyed.PaneHas != 0 {
				acc = valueText((*A)(all[i].Acc()))
			}
			return fmt.Sprintf(`{"window":%q,"accumulator":%s}`, all[i].Win, acc)
		}))
	})
}
