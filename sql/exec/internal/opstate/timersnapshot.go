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

// The section of a timerSnapshot. Timers are indexes of a table, which say when its keys are due. A restore can rebuild
// them by reading the whole table. To avoid that, some checkpoints store them too (keyed.Derived). Timers in another
// format are rebuilt.
const (
	indexesState  = "indexes"
	indexesFormat = "indexes2"
)

// If returns the receiver if used is true, and otherwise nil, which RestoreTimers ignores.
func (a *Timers) If(used bool) *Timers {
	if !used {
		return nil
	}
	return a
}

// RestoreTimers registers the Timers of a table for snapshots, and restores them. Those that are nil are ignored. Where
// the checkpoint has no usable timers, it calls fill with each key of the table, and fill must add the key's timers
// again.
//
// layout stands for everything besides the table that the times depend on. Timers that were stored with another layout
// are not used.
func (t *Table[V]) RestoreTimers(ctx *operators.Context, layout any, fill func(key string, v *V), indexes ...*Timers) error {
	snapshot := &timerSnapshot{ctx: ctx, layout: fmt.Sprint(layout)}
	for i, a := range indexes {
		if a != nil {
			snapshot.all = append(snapshot.all, a)
			snapshot.layout = fmt.Sprint(snapshot.layout, " ", i)
		}
	}
	if len(snapshot.all) == 0 {
		return nil
	}
	snapshot.parts = make([][]storedBlocks, len(snapshot.all))
	err := ctx.State().Derive(keyed.Derived{
		Table: t.Name, Name: indexesState, Format: indexesFormat, Write: snapshot.write, Read: snapshot.read,
	})
	if err != nil || ctx.Restore == nil {
		return err
	}
	if !snapshot.usable() {
		t.ForEach(fill)
		return nil
	}
	if err := snapshot.restore(); err != nil {
		return err
	}
	for g := ctx.Groups.From; g < ctx.Groups.To; g++ {
		if !slices.ContainsFunc(snapshot.writers, func(w flow.KeyGroupRange) bool { return w.Contains(g) }) {
			t.Rows.ReadGroup(g, func(k, v unsafe.Pointer) { fill(*(*string)(k), (*V)(v)) })
		}
	}
	return nil
}

// timerSnapshot writes and reads all Timers of one table.
//
// Its section begins with the layout and the key groups of the subtask. For each Timers that uses blocks follow the
// count of blocks ever made, and the number of its parts. The first part is the subtask's own timer service, and the
// others are inherited. Each part has its key groups, its width and its number of keys. The timers themselves are in
// sections of their own.
type timerSnapshot struct {
	ctx    *operators.Context
	all    []*Timers
	layout string

	// What read has found for the key groups of this subtask.
	writers []flow.KeyGroupRange // the key groups of the old subtasks that have stored their timers
	parts   [][]storedBlocks     // for each of all
}

// storedBlocks describes one part of a Timers in a checkpoint. See inheritedBlocks for groups, width and n.
type storedBlocks struct {
	name   string // of the state that has its timers
	groups flow.KeyGroupRange
	width  int
	n      int
	own    bool // it has exactly the keys of this subtask
}

// blocksName names one part of a Timers. The key groups of the writer distinguish it from the parts of other subtasks.
func blocksName(index, part int, writer flow.KeyGroupRange) string {
	return fmt.Sprintf("index %d.%d of %d-%d", index, part, writer.From, writer.To)
}

// write adds the timers to s, and returns the body of the section.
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

// read takes the section of one old subtask, and notes the parts that have keys of this one.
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

// usable reports whether stored timers were found, and restoring them is cheaper than rebuilding them.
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

// restore restores the timers that read has found.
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
			common := p.groups.Intersect(ctx.Groups)
			if p.own {
				a.n = p.n
			} else if timers.Len() > 0 {
				a.inherited = append(a.inherited, inheritedBlocks{timers, common, ctx.MaxParallelism, p.width, p.n * common.Len() / p.groups.Len()})
			}
		}
	}
	return nil
}

// keyTimers returns the state of Timers number i, which has a timer for each key.
func (x *timerSnapshot) keyTimers(i int) state.TimerState[string, struct{}] {
	return keyed.DerivedTimers(x.ctx.State(), fmt.Sprint("index ", i, " by key"), x.all[i].service, PackedKey)
}

// blockTimers returns the state of a timer service from newBlockTimers.
func (x *timerSnapshot) blockTimers(name string, timers *timeservice.Timers[string, struct{}]) state.TimerState[string, struct{}] {
	st := keyed.DerivedTimers(x.ctx.State(), name, timers, PackedKey)
	st.Groups, st.MaxGroups = flow.KeyGroupRange{To: 1}, 1
	return st
}
