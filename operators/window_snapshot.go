package operators

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Names of the sections of window operators. Slices, panes and timers are of kind Keyed.
//
// Every section of slices and panes begins with how far the time had come that its subtask's windows go by: what had fired,
// and must not fire again. Subtasks come to the same watermark at a barrier, but not to the same processing time: for
// slices over that, sectionPassed says so for subtasks without slices too.
const (
	sectionSlices      = "window.slices"
	sectionPanes       = "window.panes"
	sectionEventTimers = "window.timers.event"
	sectionClockTimers = "window.timers.processing"
	sectionEnds        = "window.ends"
	sectionPassed      = "window.passed"
	passedFormat       = "int64"
)

// Slices: where time stood and the start of the slice, 8 bytes each, and then the entries of its table. What runs over slices is made
// anew from them.
const sliceHeader = 16

func (p *sliceWindow) format() string {
	g := p.grid
	return fmt.Sprintf("slices1(%d,%d,%d,%s)", g.size, g.slide, g.offset, state.FormatOf(p.keys, &p.acc))
}

// Snapshot implements Operator.
func (p *sliceWindow) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	sec := p.ctx.Section(sectionSlices, state.Keyed, p.format())
	for _, sl := range p.live {
		head := binary.LittleEndian.AppendUint64(nil, uint64(p.now()))
		head = binary.LittleEndian.AppendUint64(head, uint64(sl.Start))
		sl.table.SnapshotBehind(s, sec, head, p.ctx.MaxParallelism)
	}
	if !p.event {
		s.AddBytes(p.ctx.Section(sectionPassed, state.Task, passedFormat), binary.LittleEndian.AppendUint64(nil, uint64(p.firedUpTo)))
	}
	return nil
}

func (p *sliceWindow) restore() error {
	p.firedByGroup = slices.Repeat([]flow.Time{flow.MinTime}, p.ctx.Groups.Len())
	if !p.event {
		if err := p.restorePassed(); err != nil {
			return err
		}
	}
	least := flow.MaxTime // of the event times to which the old subtasks had come
	tables, rest := p.ctx.Cold.Adoptable(p.ctx.Restore, state.RowsSpec(p.ctx.Section(sectionSlices, state.Keyed, p.format()), p.ctx.Groups, p.ctx.MaxParallelism))
	for _, t := range tables {
		s, err := p.restoreSlice(t.Head, t.Groups, &least)
		if err == nil {
			err = s.table.Adopt(t)
		}
		if err != nil {
			return err
		}
	}
	err := rest.Keyed(p.ctx.UID, sectionSlices, p.format(), p.ctx.Groups, func(group int, body []byte) error {
		s, err := p.restoreSlice(body, flow.KeyGroupRange{From: group, To: group + 1}, &least)
		if err != nil {
			return err
		}
		return s.table.Load(body[sliceHeader:])
	})
	if p.event && least != flow.MaxTime {
		p.watermark = max(p.watermark, least)
	}
	return err
}

// restoreSlice reads the header that some key groups have of a slice, and finds or makes the slice. It lowers least to their event time.
func (p *sliceWindow) restoreSlice(header []byte, groups flow.KeyGroupRange, least *flow.Time) (*timeSlice, error) {
	if len(header) < sliceHeader {
		return nil, fmt.Errorf("%w: %d bytes are too few for a slice", state.ErrDamaged, len(header))
	}
	at := flow.Time(binary.LittleEndian.Uint64(header))
	if p.event {
		at = unended(at)
		*least, p.maxFiredByGroup = min(*least, at), max(p.maxFiredByGroup, at)
	} else {
		p.firedUpTo = min(p.firedUpTo, at)
	}
	own := p.ctx.Groups
	for g := max(groups.From, own.From); g < min(groups.To, own.To); g++ {
		p.firedByGroup[g-own.From] = at
	}
	start := flow.Time(binary.LittleEndian.Uint64(header[8:]))
	w := p.grid.slice(start)
	first, last, ok := p.grid.windowsOf(w)
	if w.Start != start || !ok {
		return nil, fmt.Errorf("%w: a slice at %v, where none begins", state.ErrDamaged, start)
	}
	if s := p.search(start); s != nil {
		return s, nil
	}
	return p.enlist(w, first, last), nil
}

// restorePassed reads how far the old subtasks had come in processing time. The slices that are restored may lower firedUpTo:
// windows then fire for the key groups of those subtasks that were behind, and for others not again (fires).
func (p *sliceWindow) restorePassed() error {
	err := p.ctx.Restore.All(p.ctx.UID, sectionPassed, passedFormat, func(b []byte) error {
		if len(b) != 8 {
			return fmt.Errorf("%w: %d bytes for a time", state.ErrDamaged, len(b))
		}
		p.firedUpTo = max(p.firedUpTo, flow.Time(binary.LittleEndian.Uint64(b)))
		return nil
	})
	p.maxFiredByGroup = p.firedUpTo
	return err
}

// Panes: where the watermark stood, 8 bytes, and then for each pane key, window, flags, firings, the trigger's state, and the accumulator
// if it has one. Where a pane is in its key's list follows from its window.

func (p *paneWindow[K]) format() string {
	return "panes1(" + p.typ.Codec.Fingerprint() + "," + p.acc.Fingerprint() + ")"
}

// timerCodec writes the timers of triggers.
func (p *paneWindow[K]) timerCodec() timeservice.TimerCodec[K, Window] {
	return timeservice.TimerCodec[K, Window]{Key: p.typ.Codec, NS: windowCodec{}, Hash: p.typ.Hash}
}

// Snapshot implements Operator. Accumulators that share memory with their copies are written now; all others later.
func (p *paneWindow[K]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	sec := p.ctx.Section(sectionPanes, state.Keyed, p.format())
	groups, c := p.ctx.MaxParallelism, paneCodec[K]{key: p.typ.Codec, acc: &p.acc}
	head := binary.LittleEndian.AppendUint64(nil, uint64(p.watermark))
	if p.acc.Shareable() {
		frozen := p.panes.freeze()
		s.Add(func(w *state.SnapshotWriter) error {
			return writePanes(frozen, groups, c, head, w.Buffer(), func(g int, body []byte) error {
				sec.KeyGroup = g
				return w.Write(sec, body)
			})
		})
	} else {
		err := writePanes(p.panes.freeze(), groups, c, head, nil, func(g int, body []byte) error {
			sec.KeyGroup = g
			s.AddBytes(sec, append([]byte(nil), body...))
			return nil
		})
		if err != nil {
			return fmt.Errorf("%v: %w", sec, err)
		}
	}
	p.snapshotAway(s, sec, head)
	if p.trigger != nil {
		p.timerState(sectionEventTimers, p.eventTimers).Snapshot(s)
		p.timerState(sectionClockTimers, p.clockTimers).Snapshot(s)
	}
	return nil
}

func (p *paneWindow[K]) timerState(name string, timers *timeservice.Timers[K, Window]) state.TimerState[K, Window] {
	return timerState(p.ctx, name, state.Keyed, timers, p.timerCodec())
}

// writePanes makes a body for each key group that has panes. buf is memory to build them in; a body is valid during the
// call of write. It releases s.
func writePanes[K comparable](s *frozenPanes[K], groups int, c paneCodec[K], head, buf []byte, write func(g int, body []byte) error) (err error) {
	if s.held == nil {
		return errors.New("the panes have been written before: a snapshot can be written once")
	}
	defer func() {
		s.held.Add(-1)
		*s = frozenPanes[K]{}
	}()
	first, n := make([]int, groups+1), 0 // by counting sort: where each group's panes begin
	s.each(func(_ int32, e *pane[K]) {
		first[flow.KeyGroup(e.hash, groups)+1]++
		n++
	})
	for g := range groups {
		first[g+1] += first[g]
	}
	order, fill := make([]int32, n), append([]int(nil), first...)
	s.each(func(i int32, e *pane[K]) {
		g := flow.KeyGroup(e.hash, groups)
		order[fill[g]] = i
		fill[g]++
	})
	for g := range groups {
		if first[g] == first[g+1] {
			continue
		}
		buf = append(buf[:0], head...)
		for _, i := range order[first[g]:first[g+1]] {
			if buf, err = c.append(buf, s.at(i), s.state(i)); err != nil {
				return err
			}
		}
		if err = write(g, buf); err != nil {
			return err
		}
	}
	return nil
}

func (p *paneWindow[K]) restore() error {
	ctx := p.ctx
	if p.trigger != nil { // first: timers are adopted only while there are none, and a pane registers one
		if err := p.timerState(sectionEventTimers, p.eventTimers).Restore(ctx.Restore); err != nil {
			return err
		}
		if err := p.timerState(sectionClockTimers, p.clockTimers).Restore(ctx.Restore); err != nil {
			return err
		}
	}
	rest, err := p.adoptAway()
	if err != nil {
		return err
	}
	read := 0
	return rest.Keyed(ctx.UID, sectionPanes, p.format(), ctx.Groups, func(_ int, body []byte) error {
		if err := p.restoreWatermark(body); err != nil {
			return err
		}
		return p.eachOf(body[8:], func(e *pane[K], trigger TriggerState) {
			p.adopt(e, trigger)
			if read++; ctx.Cold != nil && read%BatchRecords == 0 {
				ctx.Cold.MakeRoom()
			}
		})
	})
}

func (p *paneWindow[K]) restoreWatermark(header []byte) error {
	if len(header) < 8 {
		return fmt.Errorf("%w: %d bytes are too few for panes", state.ErrDamaged, len(header))
	}
	p.watermark = max(p.watermark, unended(flow.Time(binary.LittleEndian.Uint64(header))))
	return nil
}

// adopt takes in a pane that was restored.
func (p *paneWindow[K]) adopt(r *pane[K], trigger TriggerState) {
	hash := p.typ.Hash(&r.key)
	head, fresh := p.heads.Upsert(hash, &r.key)
	if fresh {
		p.bring(head, &r.key, hash)
	}
	p.put(head, hash, r, trigger)
}

// put puts a pane into the list of its key, which begins at head.
func (p *paneWindow[K]) put(head *int32, hash uint64, r *pane[K], trigger TriggerState) {
	i := p.pane(head, &r.key, hash, r.win)
	e := p.panes.own(i)
	e.flags = r.flags | paneLive
	if p.trigger != nil {
		*p.panes.state(i) = trigger
	}
	p.acc.Copy(e.acc(), r.acc())
}

// paneCodec writes and reads one pane.
type paneCodec[K comparable] struct {
	key flow.Codec[K]
	acc *state.ValueLayout
}

// append writes e. trigger is what its trigger remembers, nil for nothing.
func (c paneCodec[K]) append(buf []byte, e *pane[K], trigger *TriggerState) ([]byte, error) {
	buf, err := c.key.Append(buf, &e.key)
	if err != nil {
		return buf, err
	}
	buf, _ = windowCodec{}.Append(buf, &e.win)
	buf = append(buf, byte(e.flags%paneFired))
	buf = binary.AppendUvarint(buf, uint64(e.flags.firings()))
	if trigger == nil {
		trigger = &TriggerState{}
	}
	for _, x := range trigger {
		buf = binary.AppendVarint(buf, x)
	}
	if e.flags&paneHas != 0 {
		return c.acc.Append(buf, e.acc())
	}
	return buf, nil
}

func (c paneCodec[K]) read(buf []byte, e *pane[K], trigger *TriggerState) ([]byte, error) {
	buf, err := c.key.Read(buf, &e.key)
	if err != nil {
		return buf, err
	}
	if buf, err = (windowCodec{}).Read(buf, &e.win); err != nil {
		return buf, err
	}
	if len(buf) == 0 {
		return buf, errShort
	}
	flags := paneFlags(buf[0]) % paneFired
	buf = buf[1:]
	firings, n := binary.Uvarint(buf)
	if n <= 0 {
		return buf, errShort
	}
	e.flags, buf = flags.fired(int(min(firings, maxFirings))), buf[n:]
	for i := range trigger {
		x, n := binary.Varint(buf)
		if n <= 0 {
			return buf, errShort
		}
		trigger[i], buf = x, buf[n:]
	}
	if e.flags&paneHas != 0 {
		return c.acc.Read(buf, e.acc())
	}
	return buf, nil
}

var errShort = fmt.Errorf("it ends too early")

// windowCodec writes start and end.
type windowCodec struct{}

func (windowCodec) Append(buf []byte, w *Window) ([]byte, error) {
	return binary.AppendVarint(binary.AppendVarint(buf, int64(w.Start)), int64(w.End)), nil
}

func (windowCodec) Read(buf []byte, w *Window) ([]byte, error) {
	start, n := binary.Varint(buf)
	if n <= 0 {
		return buf, errShort
	}
	buf = buf[n:]
	end, n := binary.Varint(buf)
	if n <= 0 {
		return buf, errShort
	}
	*w = Window{flow.Time(start), flow.Time(end)}
	return buf[n:], nil
}

func (windowCodec) Fingerprint() string { return "window" }
