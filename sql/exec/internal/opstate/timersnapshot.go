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

// This file stores the Timers of a table in checkpoints, and restores them. Timers are only an index of the table, so a
// restore can always rebuild them by reading all entries. A checkpoint stores them if its restore would not read the
// table anyway, as with state on disk.
//
// Most Timers keep their keys in blocks: many keys with the same time share one timer. A block mixes key groups, so a
// rescale cannot divide it. Instead each new subtask inherits the whole timer service of every old subtask that had
// some of its keys, and skips the foreign keys as they fire. A Timers therefore consists of parts: its own service, and
// the inherited ones.

// The name and the format of the section that a timerSnapshot writes. Timers in another format are rebuilt.
const (
	indexesState  = "indexes"
	indexesFormat = "indexes2"
)

// If returns the receiver if used is true, and otherwise nil. It lets an operator pass optional Timers to
// RestoreTimers, which ignores nil.
func (a *Timers) If(used bool) *Timers {
	if !used {
		return nil
	}
	return a
}

// RestoreTimers restores the Timers of a table, which are passed as indexes, and registers them for later snapshots.
// Those that are nil are ignored. Where the checkpoint has no usable timers, it calls fill with each key of the table,
// and fill must add the key's timers again.
//
// layout is any value that prints the settings which the times depend on, such as the size of a window. Timers that
// were stored with another layout are rebuilt.
func (t *Table[V]) RestoreTimers(ctx *operators.Context, layout any, fill func(key string, v *V), indexes ...*Timers) error {
	snapshot := &timerSnapshot{ctx: ctx, layout: fmt.Sprint(layout)}
	for i, a := range indexes {
		if a != nil {
			snapshot.timers = append(snapshot.timers, a)
			snapshot.layout = fmt.Sprint(snapshot.layout, " ", i) // which Timers are in use is part of the layout
		}
	}
	if len(snapshot.timers) == 0 {
		return nil
	}
	snapshot.parts = make([][]storedBlocks, len(snapshot.timers))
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
	// Rebuild the timers of the key groups whose old subtask has stored none.
	for g := ctx.Groups.From; g < ctx.Groups.To; g++ {
		if !slices.ContainsFunc(snapshot.writers, func(w flow.KeyGroupRange) bool { return w.Contains(g) }) {
			t.Rows.ReadGroup(g, func(k, v unsafe.Pointer) { fill(*(*string)(k), (*V)(v)) })
		}
	}
	return nil
}

// timerSnapshot writes and reads all Timers of one table. The timers themselves are in sections of their own, and this
// section lists them:
//
//	the layout, and the key groups of the subtask
//	for each Timers that uses blocks:
//	    the number of its newest block, and how many parts it has
//	    for each part, the subtask's own first: the groups, width and n of storedBlocks
type timerSnapshot struct {
	ctx    *operators.Context
	timers []*Timers
	layout string

	// What read has found for the key groups of this subtask.
	writers []flow.KeyGroupRange // the key groups of the old subtasks that have stored their timers
	parts   [][]storedBlocks     // for each element of timers
}

// storedBlocks describes one part of a Timers in a checkpoint.
type storedBlocks struct {
	name   string             // of the state that has its timers
	groups flow.KeyGroupRange // the key groups for which the writer used the part
	width  int                // how many key groups its blocks have keys of, including foreign ones
	n      int                // the number of its keys in groups
	own    bool               // it has exactly the keys of this subtask
}

// blocksName names one part of a Timers. The key groups of the writer distinguish it from the parts of other subtasks.
func blocksName(index, part int, writer flow.KeyGroupRange) string {
	return fmt.Sprintf("index %d.%d of %d-%d", index, part, writer.From, writer.To)
}

// write adds the timers to s, and returns the body of the section.
func (x *timerSnapshot) write(s *state.Snapshot) []byte {
	own := x.ctx.Groups
	body := rowdata.AppendKeyGroups(rowdata.AppendText(nil, x.layout), own)
	for i, a := range x.timers {
		a.flushBuffer()
		if a.byKey { // one timer for each key, and no blocks
			x.keyTimers(i).Snapshot(s)
			continue
		}
		parts := append([]inheritedBlocks{{timers: a.service, groups: own, width: own.Len(), n: a.keysInBlocks}}, a.inherited...)
		body = rowdata.AppendInt(rowdata.AppendInt(body, int64(a.lastBlock)), int64(len(parts)))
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
	for i, a := range x.timers {
		if a.byKey {
			continue
		}
		a.lastBlock = max(a.lastBlock, uint64(d.Int()))
		for k := range d.Count() {
			p := storedBlocks{
				name: blocksName(i, k, writer), groups: d.KeyGroups(), width: int(d.Int()), n: int(d.Int()), own: k == 0 && writer == own,
			}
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
		// Kept means that the parallelism is unchanged. After a rescale, the parts may have too many foreign keys.
		if !x.ctx.Restore.Kept && !state.WorthInheriting(x.ctx.Groups, widths) {
			return false
		}
	}
	return len(x.writers) > 0
}

// restore restores the timers that read has found.
func (x *timerSnapshot) restore() error {
	ctx := x.ctx
	for i, a := range x.timers {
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
				a.keysInBlocks = p.n
			} else if timers.Len() > 0 {
				a.inherited = append(a.inherited, inheritedBlocks{
					timers: timers, groups: common, maxGroups: ctx.MaxParallelism, width: p.width,
					n: p.n * common.Len() / p.groups.Len(), // assumes that keys are spread evenly over key groups
				})
			}
		}
	}
	return nil
}

// keyTimers returns the state of Timers number i, which has a timer for each key.
func (x *timerSnapshot) keyTimers(i int) state.TimerState[string, struct{}] {
	return keyed.DerivedTimers(x.ctx.State(), fmt.Sprint("index ", i, " by key"), x.timers[i].service, PackedKey)
}

// blockTimers returns the state of a timer service whose keys are blocks. It is stored as a single key group, so that
// it is always restored as a whole.
func (x *timerSnapshot) blockTimers(name string, timers *timeservice.Timers[string, struct{}]) state.TimerState[string, struct{}] {
	st := keyed.DerivedTimers(x.ctx.State(), name, timers, PackedKey)
	st.Groups, st.MaxGroups = flow.KeyGroupRange{To: 1}, 1
	return st
}
