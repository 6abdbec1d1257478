package operators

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
const leavingKeys = 4 * BatchRecords

// openAway prepares for memory being short.
func (p *paneWindow[K]) openAway() {
	if p.ctx.Cold == nil {
		return
	}
	lists := state.NewKeyedRawTable(state.KeyLayoutOf(p.typ), state.FormOf[[]byte](allBytes{}), p.ctx.Groups, p.ctx.MaxParallelism)
	lists.Cool(p.ctx.Cold)
	lists.Name(p.ctx.UID, sectionPanes)
	p.away = &awayPanes[K]{lists: lists, near: flow.MinTime, ends: NewKeyTimers(p.ctx, sectionEnds, p.typ)}
	p.away.space = p.ctx.Cold.NewSpace(p.ctx.UID, sectionPanes, paneCache[K]{p})
	state.CoolTimers(p.ctx.Cold, p.ctx.UID, sectionEventTimers, p.eventTimers, p.timerCodec())
	state.CoolTimers(p.ctx.Cold, p.ctx.UID, sectionClockTimers, p.clockTimers, p.timerCodec())
}

// asked counts n look-ups of keys. a may be nil.
func (a *awayPanes[K]) asked(n int) {
	if a != nil {
		a.space.Asked(n)
		a.untilSample -= n
	}
}

// awaySpec describes the lists as runs. The layout has what the times of their timers follow from.
func (p *paneWindow[K]) awaySpec() state.TableSpec {
	layout := fmt.Sprintf("event time %v, lateness %d, trigger %v", p.event, p.late, p.trigger != nil)
	return p.away.lists.ValuesSpec(p.ctx.Section(sectionPanes, state.Keyed, p.format()), layout)
}

func (p *paneWindow[K]) snapshotAway(s *state.Snapshot, sec state.Section, head []byte) {
	switch {
	case p.away == nil:
	case p.away.lists.Share(s, p.awaySpec(), head):
		DerivedTimers(p.ctx, sectionEnds, p.away.ends, p.typ).Snapshot(s)
	default:
		p.away.lists.SnapshotValues(s, sec, head)
	}
}

// adoptAway takes the lists that a checkpoint has as runs, and returns what else it has.
func (p *paneWindow[K]) adoptAway() (rest *state.Restore, err error) {
	if p.away == nil {
		return p.ctx.Restore, nil
	}
	tables, rest := p.ctx.Cold.Adoptable(p.ctx.Restore, p.awaySpec())
	for _, t := range tables {
		if err := cmp.Or(p.restoreWatermark(t.Head), p.away.lists.Adopt(t)); err != nil {
			return nil, err
		}
	}
	if len(tables) > 0 {
		err = DerivedTimers(p.ctx, sectionEnds, p.away.ends, p.typ).Restore(p.ctx.Restore)
	}
	return rest, err
}

// paneCache is what a paneWindow has in memory.
type paneCache[K comparable] struct{ p *paneWindow[K] }

// Memory implements state.Cache.
func (c paneCache[K]) Memory() int64 {
	c.p.sample()
	s := &c.p.panes
	return c.p.heads.Rows.Bytes() + s.panes.Bytes() + s.states.Bytes() + int64(s.end)*c.p.accBytes
}

// sample estimates what accumulators refer to, by the encoding of one more of them. A large one puts the next sample off, which bounds the cost for a record.
func (p *paneWindow[K]) sample() {
	const stride, weight, bytesPerLookup = 7919, 8, 16 // a prime; of the samples so far against a new one
	a := p.away
	if p.acc.PointerFree() || p.panes.end < 2 || a.untilSample > 0 {
		return
	}
	a.sampled = (a.sampled + stride) % (p.panes.end - 1)
	if e := p.panes.at(a.sampled + 1); e.flags&paneHas != 0 {
		encoded, _ := p.acc.Append(nil, e.acc()) // an error comes again when the pane is written
		size := int64(len(encoded))
		p.accBytes, a.untilSample = (weight*cmp.Or(p.accBytes, size)+size)/(weight+1), 1+len(encoded)/bytesPerLookup
	}
}

// PutAway implements state.Cache. Each call moves more keys than a batch brings, and memory is free when the last has gone.
func (c paneCache[K]) PutAway() {
	p := c.p
	if p.away.busy || len(p.left) > 0 || p.panes.end == 0 {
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
func (p *paneWindow[K]) putAway(head int32) {
	codec, first, due := paneCodec[K]{key: p.typ.Codec, acc: &p.acc}, *p.panes.at(head), flow.MaxTime
	var list []byte
	for i := head; i != 0; {
		e := p.panes.at(i)
		var err error
		if list, err = codec.append(list, e, p.panes.state(i)); err != nil {
			p.ctx.Fail(fmt.Errorf("%s: a window cannot be written to disk: %w", p.ctx.Name, err))
		}
		next := e.next
		due = min(due, p.nextLook(e))
		p.panes.release(i)
		i = next
	}
	v, _ := p.away.lists.Upsert(first.hash, unsafe.Pointer(&first.key))
	if *(*[]byte)(v) = list; p.trigger == nil {
		p.away.ends.Register(due, first.hash, first.key, struct{}{})
	}
	p.heads.Delete(first.hash, &first.key)
}

// bring gets the panes of a key into memory, which has none of it. head is where its list begins.
func (p *paneWindow[K]) bring(head *int32, key *K, hash uint64) {
	if p.away == nil {
		return
	}
	v := p.away.lists.Get(hash, unsafe.Pointer(key))
	if v == nil {
		return
	}
	list := *(*[]byte)(v)
	p.away.lists.Delete(hash, unsafe.Pointer(key))
	err := p.eachOf(list, func(e *pane[K], trigger TriggerState) { p.put(head, hash, e, trigger) })
	if err != nil {
		p.ctx.Fail(fmt.Errorf("%s: a window on disk: %w", p.ctx.Name, err))
	}
}

// eachOf visits the panes that were written into list.
func (p *paneWindow[K]) eachOf(list []byte, visit func(e *pane[K], trigger TriggerState)) (err error) {
	c := paneCodec[K]{key: p.typ.Codec, acc: &p.acc}
	for len(list) > 0 {
		e := (*pane[K])(p.panes.cells.New())
		var trigger TriggerState
		if list, err = c.read(list, e, &trigger); err != nil {
			return fmt.Errorf("%w: a pane: %w", state.ErrDamaged, err)
		}
		visit(e, trigger)
	}
	return nil
}

// endAll is endSessions for those that are away, too: some at a time, in the order of their ends.
func (p *paneWindow[K]) endAll(now flow.Time) (done bool) {
	if p.away == nil {
		return p.endSessions(now)
	}
	for {
		if !p.endSessions(min(now, p.away.near)) {
			return false
		}
		p.away.busy = false
		if next, ok := p.away.ends.Next(); !ok || next > now {
			p.away.near = now
			return p.endSessions(now)
		}
		p.bringDue(now)
		p.away.busy = true
	}
}

// bringDue gets the next sessions that end into memory, and all others that end at the same time.
func (p *paneWindow[K]) bringDue(now flow.Time) {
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
		if head, fresh := p.heads.Upsert(t.Hash, &t.Key); fresh {
			if p.bring(head, &t.Key, t.Hash); *head == 0 {
				p.heads.Delete(t.Hash, &t.Key) // a record had brought it, and it has ended since
			}
		}
	}
}

// unfiredAway counts the panes that are away and have not fired.
func (p *paneWindow[K]) unfiredAway() (open int) {
	if p.away == nil {
		return 0
	}
	for at, done := 0, false; !done; {
		at, done = p.away.lists.Read(at, lookupRows, func(_, v unsafe.Pointer) bool {
			err := p.eachOf(*(*[]byte)(v), func(e *pane[K], _ TriggerState) { open += e.unfired() })
			if err != nil {
				p.ctx.Fail(fmt.Errorf("%s: a window on disk: %w", p.ctx.Name, err))
			}
			return true
		})
	}
	return open
}

// unfired is 1 for a pane that has something and has not fired.
func (e *pane[K]) unfired() int {
	if e.flags&paneHas != 0 && e.flags&panePassed == 0 {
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
