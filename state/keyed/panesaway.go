package keyed

import (
	"cmp"
	"fmt"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// awayPanes has the panes of keys for which memory has no room. A key has all its panes there, or all in memory, where all work on them is done.
type awayPanes[K comparable] struct {
	space *state.Space    // counts the panes in memory
	lists *state.RawTable // for each key its panes, one behind the other, as paneCodec writes them
	// Sessions with the default trigger have to be looked at when time has come to here. Of those that have, all up to the time near are in memory.
	ends *timeservice.Timers[K, struct{}]
	near flow.Time
	hand int // where in the heads PutAway goes on
	// For sample: how many look-ups are to pass before the next, and the pane that was taken last.
	untilSample int
	sampled     int32
	busy        bool // those up to near have not all been fired: they stay in memory
}

// nearKeys is for about how many keys sessions that end are in memory at once.
const nearKeys = 4096

// leavingKeys is how many keys leave memory at once.
const leavingKeys = 4 * BatchKeys

// openAway prepares for memory being short.
func (p *Panes[K, W]) openAway() {
	if p.store.cfg.Cold == nil {
		return
	}
	lists := p.store.newRows(sectionPanes, state.KeyLayoutOf(p.spec.Key), state.FormOf[[]byte](allBytes{}))
	p.away = &awayPanes[K]{lists: lists, near: flow.MinTime, ends: NewTimers(p.store, sectionEnds, p.spec.Key)}
	p.away.space = p.store.cfg.Cold.NewSpace(p.store.cfg.Operator, sectionPanes, paneCache[K, W]{p})
	state.CoolTimers(p.store.cfg.Cold, p.store.cfg.Operator, sectionEventTimers, p.EventTimers, p.timerCodec())
	state.CoolTimers(p.store.cfg.Cold, p.store.cfg.Operator, sectionClockTimers, p.ClockTimers, p.timerCodec())
}

// asked counts n look-ups of keys. a may be nil.
func (a *awayPanes[K]) asked(n int) {
	if a != nil {
		a.space.Asked(n)
		a.untilSample -= n
	}
}

// awaySpec describes the lists as runs. The layout has what the times of their timers follow from.
func (p *Panes[K, W]) awaySpec() state.TableSpec {
	layout := fmt.Sprintf("event time %v, lateness %d, trigger %v", p.spec.EventTime, p.spec.Lateness, p.spec.Triggers)
	return p.away.lists.ValuesSpec(p.store.section(sectionPanes, state.Keyed, p.format()), layout)
}

func (p *Panes[K, W]) snapshotAway(s *state.Snapshot, sec state.Section, head []byte) {
	switch {
	case p.away == nil:
	case p.away.lists.Share(s, p.awaySpec(), head):
		DerivedTimers(p.store, sectionEnds, p.away.ends, p.spec.Key).Snapshot(s)
	default:
		p.away.lists.SnapshotValues(s, sec, head)
	}
}

// adoptAway takes the lists that a checkpoint has as runs, and returns what else it has.
func (p *Panes[K, W]) adoptAway() (rest *state.Restore, err error) {
	if p.away == nil {
		return p.store.cfg.Restore, nil
	}
	tables, rest := p.store.cfg.Cold.Adoptable(p.store.cfg.Restore, p.awaySpec())
	for _, t := range tables {
		if err := cmp.Or(p.restoreWatermark(t.Head), p.away.lists.Adopt(t)); err != nil {
			return nil, err
		}
	}
	if len(tables) > 0 {
		err = DerivedTimers(p.store, sectionEnds, p.away.ends, p.spec.Key).Restore(p.store.cfg.Restore)
	}
	return rest, err
}

// paneCache is what a Panes has in memory.
type paneCache[K comparable, W Span] struct{ p *Panes[K, W] }

// Memory implements state.Cache.
func (c paneCache[K, W]) Memory() int64 {
	c.p.sample()
	s := &c.p.paneSlab
	return c.p.heads.Rows.Bytes() + s.panes.Bytes() + s.states.Bytes() + int64(s.end)*c.p.accBytes
}

// sample estimates what accumulators refer to, by the encoding of one more of them. A large one puts the next sample off, which bounds the cost for a record.
func (p *Panes[K, W]) sample() {
	const stride, weight, bytesPerLookup = 7919, 8, 16 // a prime; of the samples so far against a new one
	a := p.away
	if p.spec.Acc.PointerFree() || p.end < 2 || a.untilSample > 0 {
		return
	}
	a.sampled = (a.sampled + stride) % (p.end - 1)
	if e := p.At(a.sampled + 1); e.Flags&PaneHas != 0 {
		encoded, _ := p.spec.Acc.Append(nil, e.Acc()) // an error comes again when the pane is written
		size := int64(len(encoded))
		p.accBytes, a.untilSample = (weight*cmp.Or(p.accBytes, size)+size)/(weight+1), 1+len(encoded)/bytesPerLookup
	}
}

// PutAway implements state.Cache. Each call moves more keys than a batch brings, and memory is free when the last has gone.
func (c paneCache[K, W]) PutAway() {
	p := c.p
	if p.away.busy || len(p.left) > 0 || p.end == 0 {
		return
	}
	for n := 0; n < leavingKeys && p.heads.Rows.Len() > 0; {
		var done bool
		p.away.hand, done = p.heads.Scan(p.away.hand, lookupRows, func(_ *K, head *int32) bool {
			p.putAway(*head)
			n++
			return true
		})
		if done {
			p.away.hand = 0
		}
	}
	if p.heads.Rows.Len() == 0 {
		p.clearPanes()
	}
}

// putAway moves the panes of one key, which begin at head, to the lists.
func (p *Panes[K, W]) putAway(head int32) {
	codec, first, due := paneCodec[K, W]{key: p.spec.Key.Codec, acc: &p.spec.Acc}, *p.At(head), flow.MaxTime
	var list []byte
	for i := head; i != 0; {
		e := p.At(i)
		var err error
		if list, err = codec.append(list, e, p.State(i)); err != nil {
			p.store.must("a window cannot be written to disk", err)
		}
		next := e.Next
		due = min(due, p.nextLook(e))
		p.Release(i)
		i = next
	}
	v, _ := p.away.lists.Upsert(first.Hash, unsafe.Pointer(&first.Key))
	if *(*[]byte)(v) = list; !p.spec.Triggers {
		p.away.ends.Register(due, first.Hash, first.Key, struct{}{})
	}
	p.heads.Delete(first.Hash, &first.Key)
}

// bring gets the panes of a key into memory, which has none of it. head is where its list begins.
func (p *Panes[K, W]) bring(head *int32, key *K, hash uint64) {
	if p.away == nil {
		return
	}
	v := p.away.lists.Get(hash, unsafe.Pointer(key))
	if v == nil {
		return
	}
	list := *(*[]byte)(v)
	p.away.lists.Delete(hash, unsafe.Pointer(key))
	err := p.eachOf(list, func(e *Pane[K, W], trigger triggerState) { p.put(head, hash, e, trigger) })
	p.store.must("a window on disk", err)
}

// eachOf visits the panes that were written into list.
func (p *Panes[K, W]) eachOf(list []byte, visit func(e *Pane[K, W], trigger triggerState)) (err error) {
	c := paneCodec[K, W]{key: p.spec.Key.Codec, acc: &p.spec.Acc}
	for len(list) > 0 {
		e := (*Pane[K, W])(p.cells.New())
		var trigger triggerState
		if list, err = c.read(list, e, &trigger); err != nil {
			return fmt.Errorf("%w: a pane: %w", state.ErrDamaged, err)
		}
		visit(e, trigger)
	}
	return nil
}

// bringDue gets the next sessions that end into memory, and all others that end at the same time.
func (p *Panes[K, W]) bringDue(now flow.Time) {
	for n := 0; ; n++ {
		next, ok := p.away.ends.Next()
		if !ok || next > now || n >= nearKeys && next > p.away.near {
			return
		}
		t, ok := p.away.ends.PopDue(next)
		if !ok {
			return
		}
		p.away.near = t.Time
		p.First(t.Hash, &t.Key) // it may have none: a record had brought it, and it has ended since
	}
}

// unfiredAway counts the panes that are away and have not fired.
func (p *Panes[K, W]) unfiredAway() (open int) {
	for at, done := 0, false; !done; {
		at, done = p.away.lists.Read(at, lookupRows, func(_, v unsafe.Pointer) bool {
			err := p.eachOf(*(*[]byte)(v), func(e *Pane[K, W], _ triggerState) { open += e.unfired() })
			p.store.must("a window on disk", err)
			return true
		})
	}
	return open
}

// unfired is 1 for a pane that has something and has not fired.
func (e *Pane[K, W]) unfired() int {
	if e.Flags&PaneHas != 0 && e.Flags&PanePassed == 0 {
		return 1
	}
	return 0
}

// allBytes is the codec of bytes that have an entry for themselves.
type allBytes struct{}

func (allBytes) Append(buf []byte, v *[]byte) ([]byte, error) { return append(buf, *v...), nil }

func (allBytes) Read(buf []byte, v *[]byte) ([]byte, error) {
	*v = buf
	return nil, nil
}

func (allBytes) Fingerprint() string { return "bytes" }
