package keyed

import (
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// PanesSpec describes Panes.
type PanesSpec[K comparable] struct {
	Key codec.Key[K]
	Acc state.ValueLayout
	// EventTime says which time the windows go by. Lateness is for how many milliseconds they are kept after their end.
	EventTime bool
	Lateness  flow.Time
	// Triggers gives each pane a State, and a timer at its Cleanup. Otherwise panes end by EndDue, usually about Gap after they were made.
	Triggers bool
	Gap      flow.Time
	// Watermark is the operator's. Snapshots have it, and a restore raises it to what they had.
	Watermark *flow.Time
}

// Panes keeps a pane for each window of each key, and when the panes are due. The panes of a key are a list in the order of their windows.
// They have numbers from 1 on, and the head of a list is the number of its first pane, or 0. A Store has one Panes at most.
type Panes[K comparable, W Span] struct {
	paneSlab[K, W]
	store *Store
	spec  PanesSpec[K]
	heads *state.Table[K, int32]
	// EventTimers and ClockTimers are for triggers.
	EventTimers, ClockTimers *timeservice.Timers[K, W]
	// Without triggers instead: when panes have to be looked at, and what is left of those taken out for that.
	ends calendar
	due  []note
	left []note
	// Keys that memory has no room for; nil without a disk. accBytes is about what an accumulator refers to.
	away     *awayPanes[K]
	accBytes int64

	// Scratch of one batch.
	keys   []K
	hashes []uint64
	lists  []*int32
	first  []int32 // panes
}

// Open opens the panes in a Store. They must not be copied afterwards.
func (p *Panes[K, W]) Open(s *Store, spec PanesSpec[K]) error {
	byWindow := func(a, b *W) int { return compareWindows(span(*a), span(*b)) }
	*p = Panes[K, W]{
		store: s, spec: spec,
		EventTimers: timeservice.NewTimers(spec.Key.Compare, byWindow), ClockTimers: timeservice.NewTimers(spec.Key.Compare, byWindow),
	}
	p.clearPanes()
	p.openAway()
	s.parts = append(s.parts, p.snapshot)
	return p.restore()
}

// Clear deletes all panes and timers. It returns how many panes had something and had not fired.
func (p *Panes[K, W]) Clear() (unfired int) {
	p.each(func(_ int32, e *Pane[K, W]) { unfired += e.unfired() })
	if p.away != nil {
		unfired += p.unfiredAway()
		p.away.lists.Reset()
		p.away.ends.Clear()
	}
	p.clearPanes()
	p.EventTimers.Clear()
	p.ClockTimers.Clear()
	return unfired
}

// clearPanes makes empty what there is in memory but for timers.
func (p *Panes[K, W]) clearPanes() {
	p.heads, p.paneSlab = state.NewTable(p.spec.Key, codec.MustFor[int32]()), newPaneSlab[K, W](p.spec.Acc, p.spec.Triggers)
	p.ends, p.left = newCalendar(p.spec.Gap), nil
}

// Len is the number of keys in memory.
func (p *Panes[K, W]) Len() int { return p.heads.Rows.Len() }

// Head is the head of a key's list, which is valid until the next look-up. If the list stays empty, the caller must Forget the key.
func (p *Panes[K, W]) Head(hash uint64, key *K) *int32 {
	p.away.asked(1)
	return p.head(hash, key)
}

// head is Head that does not count as a look-up.
func (p *Panes[K, W]) head(hash uint64, key *K) *int32 {
	head, fresh := p.heads.Upsert(hash, key)
	if fresh {
		p.bring(head, key, hash)
	}
	return head
}

// Heads is Head for many keys at once, which is several times as fast.
func (p *Panes[K, W]) Heads(hashes []uint64, keys []K) []*int32 {
	n := len(keys)
	p.away.asked(n)
	lists, first := slices.Grow(p.lists[:0], n)[:n], slices.Grow(p.first[:0], n)[:n]
	for _, i := range p.heads.UpsertBatch(hashes, keys, lists) {
		p.bring(lists[i], &keys[i], hashes[i])
	}
	for i, head := range lists {
		first[i] = *head
	}
	p.fetch(first)
	p.lists, p.first = lists, first
	return lists
}

// Forget deletes a key if its list is empty.
func (p *Panes[K, W]) Forget(hash uint64, key *K) {
	if head := p.heads.Get(hash, key); head != nil && *head == 0 {
		p.heads.Delete(hash, key)
	}
}

// First is the first pane of a key, or 0.
func (p *Panes[K, W]) First(hash uint64, key *K) (i int32) {
	if head := p.heads.Get(hash, key); head != nil {
		return *head
	}
	if p.away == nil {
		return 0
	}
	if i = *p.head(hash, key); i == 0 {
		p.heads.Delete(hash, key)
	}
	return i
}

// Find is the pane of a key's window, or 0.
func (p *Panes[K, W]) Find(hash uint64, key *K, w W) int32 {
	i := p.First(hash, key)
	for i != 0 && p.At(i).Win != w {
		i = p.At(i).Next
	}
	return i
}

// Cleanup is when w is forgotten.
func (p *Panes[K, W]) Cleanup(w W) flow.Time { return lastOf(w).Add(p.spec.Lateness) }

// Upsert finds or makes the pane of w in the list of a key.
func (p *Panes[K, W]) Upsert(head *int32, key *K, hash uint64, w W) int32 {
	before, i := int32(0), *head
	for i != 0 {
		e := p.At(i)
		c := compareWindows(span(e.Win), span(w))
		if c == 0 {
			return i
		}
		if c > 0 {
			break
		}
		before, i = i, e.Next
	}
	return p.InsertBehind(before, head, key, hash, w)
}

// InsertBehind makes a pane behind pane before, or at the head of its key's list for 0.
func (p *Panes[K, W]) InsertBehind(before int32, head *int32, key *K, hash uint64, w W) int32 {
	if before == 0 {
		return p.insert(head, key, hash, w)
	}
	return p.insert(&p.Own(before).Next, key, hash, w)
}

// insert makes a pane at link.
func (p *Panes[K, W]) insert(link *int32, key *K, hash uint64, w W) int32 {
	i := p.take()
	e := p.Own(i)
	e.Key, e.Hash, e.Win, e.due, e.Next, e.Flags = *key, hash, w, 0, *link, paneLive
	*link = i
	if !p.spec.Triggers {
		p.note(e, i, lastOf(w))
	} else if at := p.Cleanup(w); at < flow.MaxTime-1 {
		p.Timers(p.spec.EventTime).Register(at, hash, *key, w)
	}
	return i
}

// Timers are those over event time, or over processing time.
func (p *Panes[K, W]) Timers(event bool) *timeservice.Timers[K, W] {
	if event {
		return p.EventTimers
	}
	return p.ClockTimers
}

// remove takes pane i out of its key's list, which begins at head. key may be the pane's own.
func (p *Panes[K, W]) remove(head *int32, key *K, hash uint64, i int32) {
	next := p.At(i).Next
	switch before := *head; {
	case before == i && next == 0:
		p.heads.Delete(hash, key)
	case before == i:
		*head = next
	default:
		for p.At(before).Next != i {
			before = p.At(before).Next
		}
		p.Own(before).Next = next
	}
	p.Release(i)
}

// Remove deletes pane i of a key.
func (p *Panes[K, W]) Remove(hash uint64, key *K, i int32) { p.remove(p.head(hash, key), key, hash, i) }
