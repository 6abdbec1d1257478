package operators

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// Names of the sections of a sliceWindow.
//
// Every section of slices begins with how far the time had come that its subtask's windows go by: what had fired,
// and must not fire again. Subtasks come to the same watermark at an aligned barrier, but not to the same processing time: for
// slices over that, sectionPassed says so for subtasks without slices too.
const (
	sectionSlices = "window.slices"
	sectionPassed = "window.passed"
	passedFormat  = "int64"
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
	if err := p.ctx.State().Snapshot(s); err != nil {
		return err
	}
	if !p.event {
		s.AddBytes(p.ctx.Section(sectionPassed, state.Task, passedFormat), binary.LittleEndian.AppendUint64(nil, uint64(p.firedUpTo)))
	} else if p.maxFiredByGroup > p.now() { // restored key groups are still ahead, which the headers of the slices cannot say
		ahead := passed{past: p.firedByGroup, ahead: p.maxFiredByGroup}
		ahead.writePassed(s, p.ctx, p.now())
	}
	return nil
}

// liveTables lists the table of each slice with its header.
func (p *sliceWindow) liveTables(yield func([]byte, *state.RawTable) bool) {
	for _, s := range p.live {
		header := binary.LittleEndian.AppendUint64(nil, uint64(p.now()))
		if !yield(binary.LittleEndian.AppendUint64(header, uint64(s.Start)), s.table) {
			return
		}
	}
}

func (p *sliceWindow) restore() error {
	p.firedByGroup = slices.Repeat([]flow.Time{flow.MinTime}, p.ctx.Groups.Len())
	if !p.event {
		if err := p.restorePassed(); err != nil {
			return err
		}
	}
	least := flow.MaxTime // of the event times to which the old subtasks had come
	err := p.tables.Open(p.ctx.State(), keyed.SlicesSpec{
		Name: sectionSlices, Format: p.format(), Keys: p.keys, Value: p.acc, HeaderBytes: sliceHeader, Live: p.liveTables,
		Restored: func(header []byte, groups flow.KeyGroupRange) (*state.RawTable, error) {
			return p.restoreSlice(header, groups, &least)
		},
	})
	if err != nil || !p.event {
		return err
	}
	if least != flow.MaxTime && !p.ctx.replays { // in-flight records may be those of a subtask that was behind and had no slices
		p.watermark = max(p.watermark, least)
	}
	return p.restoreAhead()
}

// restoreAhead reads which key groups were ahead of their subtask's event time.
func (p *sliceWindow) restoreAhead() error {
	var ahead passed
	least, err := ahead.readPassed(p.ctx)
	for i := range p.firedByGroup {
		at := least
		if ahead.past != nil {
			at = ahead.past[i]
		}
		if at > p.watermark {
			p.firedByGroup[i], p.maxFiredByGroup = max(p.firedByGroup[i], at), max(p.maxFiredByGroup, at)
		}
	}
	return err
}

// restoreSlice reads the header that some key groups have of a slice, and finds or makes its table. It lowers least to their event time.
func (p *sliceWindow) restoreSlice(header []byte, groups flow.KeyGroupRange, least *flow.Time) (*state.RawTable, error) {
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
		return s.table, nil
	}
	return p.enlist(w, first, last).table, nil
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
