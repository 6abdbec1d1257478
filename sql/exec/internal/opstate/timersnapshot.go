package opstate

import (
	"fmt"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/timeservice"
)

// The indexes of a table are the agendas that say when its keys are due. They follow from the table, so a restore fills them by reading all of it. To spare
// that, some checkpoints keep them too (keyed.Derived). Those of another format are filled anew.
const (
	indexesState  = "indexes"
	indexesFormat = "indexes2"
)

// If is a, or nil if the operator does not use it.
func (a *Timers) If(used bool) *Timers {
	if !used {
		return nil
	}
	return a
}

// RestoreTimers restores the indexes that are not nil, or has fill called with each key. layout is whatever their times depend on, besides the table.
func (t *Table[V]) RestoreTimers(ctx *operators.Context, layout any, fill func(key string, v *V), indexes ...*Timers) error {
	set := &timerSnapshot{ctx: ctx, layout: fmt.Sprint(layout)}
	for i, a := range indexes {
		if a != nil {
			set.all, set.layout = append(set.all, a), fmt.Sprint(set.layout, " ", i)
		}
	}
	if len(set.all) == 0 {
		return nil
	}
	set.parts = make([][]storedBlocks, len(set.all))
	err := ctx.State().Derive(keyed.Derived{Table: t.Name, Name: indexesState, Format: indexesFormat, Write: set.write, Read: set.read})
	if err != nil || ctx.Restore == nil {
		return err
	}
	if !set.usable() {
		t.ForEach(fill)
		return nil
	}
	if err := set.restore(); err != nil {
		return err
	}
	for g := ctx.Groups.From; g < ctx.Groups.To; g++ {
		if !slices.ContainsFunc(set.writers, func(w flow.KeyGroupRange) bool { return w.Contains(g) }) {
			t.Rows.ReadGroup(g, func(k, v unsafe.Pointer) { fill(*(*string)(k), (*V)(v)) })
		}
	}
	return nil
}

// timerSnapshot writes and reads the indexes of one table. Its section has the layout and the key groups of the subtask. For each agenda of blocks follow
// how many blocks there have been, and the number of its parts. Each part has its key groups, its width and its number of keys; all but the first are inherited.
type timerSnapshot struct {
	ctx    *operators.Context
	all    []*Timers
	layout string

	// What read has found for the key groups of this subtask.
	writers []flow.KeyGroupRange // the key groups of the old subtasks that have kept their indexes
	parts   [][]storedBlocks     // for each of all
}

// storedBlocks is a part of an agenda in a checkpoint.
type storedBlocks struct {
	name   string // of its timers
	groups flow.KeyGroupRange
	width  int
	n      int
	own    bool // it has exactly the keys of this subtask
}

// blocksName names a part of an agenda. The key groups of the writer tell it from those in other files.
func blocksName(index, part int, writer flow.KeyGroupRange) string {
	return fmt.Sprintf("index %d.%d of %d-%d", index, part, writer.From, writer.To)
}

func (x *timerSnapshot) write(s *state.Snapshot) []byte {
	own := x.ctx.Groups
	body := rowdata.AppendKeyGroups(rowdata.AppendText(nil, x.layout), own)
	for i, a := range x.all {
		a.flushBuffer()
		if a.byKey {
			x.keyTimers(i).Snapshot(s)
			continue
		}
		parts := append([]inheritedBlocks{{timers: a.service, groups: own, width: own.Len(), n: a.n}}, a.inherited...)
		body = rowdata.AppendInt(rowdata.AppendInt(body, int64(a.blocks)), int64(len(parts)))
		for k, p := range parts {
			x.blockTimers(blocksName(i, k, own), p.timers).Snapshot(s)
			body = rowdata.AppendInt(rowdata.AppendInt(rowdata.AppendKeyGroups(body, p.groups), int64(p.width)), int64(p.n))
		}
	}
	return body
}

func (x *timerSnapshot) read(body []byte) error {
	d, own := rowdata.Decoder{Buf: body}, x.ctx.Groups
	layout, writer := d.Text(), d.KeyGroups()
	if layout != x.layout || writer.Intersect(own).Len() == 0 {
		return nil
	}
	x.writers = append(x.writers, writer)
	for i, a := range x.all {
		if a.byKey {
			continue
		}
		a.blocks = max(a.blocks, uint64(d.Int()))
		for k := range d.Count() {
			p := storedBlocks{blocksName(i, k, writer), d.KeyGroups(), int(d.Int()), int(d.Int()), k == 0 && writer == own}
			if p.groups.Intersect(own).Len() > 0 {
				x.parts[i] = append(x.parts[i], p)
			}
		}
	}
	_, err := d.Rest()
	return err
}

// usable reports whether indexes were read, and are better than new ones.
func (x *timerSnapshot) usable() bool {
	for _, parts := range x.parts {
		var widths []int
		for _, p := range parts {
			widths = append(widths, p.width)
		}
		if !x.ctx.Restore.Kept && !state.WorthInheriting(x.ctx.Groups, widths) {
			return false
		}
	}
	return len(x.writers) > 0
}

func (x *timerSnapshot) restore() error {
	ctx := x.ctx
	for i, a := range x.all {
		if a.byKey {
			if err := x.keyTimers(i).Restore(ctx.Restore); err != nil {
				return err
			}
		}
		for _, p := range x.parts[i] {
			timers := a.service
			if !p.own {
				timers = newBlockTimers(ctx)
			}
			if err := x.blockTimers(p.name, timers).Restore(ctx.Restore); err != nil {
				return err
			}
			if common := p.groups.Intersect(ctx.Groups); p.own {
				a.n = p.n
			} else if timers.Len() > 0 {
				a.inherited = append(a.inherited, inheritedBlocks{timers, common, ctx.MaxParallelism, p.width, p.n * common.Len() / p.groups.Len()})
			}
		}
	}
	return nil
}

// keyTimers is the state of index number i, which has a timer for each key.
func (x *timerSnapshot) keyTimers(i int) state.TimerState[string, struct{}] {
	return keyed.DerivedTimers(x.ctx.State(), fmt.Sprint("index ", i, " by key"), x.all[i].service, PackedKey)
}

// blockTimers is the state of timers of newBlockTimers.
func (x *timerSnapshot) blockTimers(name string, timers *timeservice.Timers[string, struct{}]) state.TimerState[string, struct{}] {
	st := keyed.DerivedTimers(x.ctx.State(), name, timers, PackedKey)
	st.Groups, st.MaxGroups = flow.KeyGroupRange{To: 1}, 1
	return st
}
