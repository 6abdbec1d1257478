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

// This file stores the Timers of a table in checkpoints, and restores them. Timers are derived from the table, so a
// restore can always rebuild them by reading all entries. A checkpoint stores them if its restore would not read the
// table anyway, as with state on disk.
//
// Most Timers keep their keys in blocks: many keys with the same time share one timer. A block mixes key groups, so a
// rescale cannot divide it. Instead each new subtask inherits the whole timer service of every old subtask that had
// some of its keys, and skips the foreign keys as they fire. A Timers therefore consists of parts: its own service, and
// the inherited ones.
//
// For example, one subtask has the key groups 0-127 and 1,000 keys, and is rescaled to two. The first new subtask
// inherits the old service as a part that spans 128 key groups. It owns 0-63 of them, with an estimated 500 keys.
//
// In the names that are stored, a Timers is called an "index".

// The name and the format of the section that a timerSnapshot writes. Timers in another format are rebuilt.
const (
	timersSection = "indexes"
	timersFormat  = "indexes2"
)

// If returns the receiver if used is true, and otherwise nil. It lets an operator pass optional Timers to
// RestoreTimers, which ignores nil.
func (a *Timers) If(used bool) *Timers {
	if !used {
		return nil
	}
	return a
}

// RestoreTimers restores all Timers of a table, and registers them for later snapshots. It ignores those that are nil.
// Where the checkpoint has no usable timers, it calls fill with each key of the table, and fill must add the key's
// timers again.
//
// layout stands for the operator's settings that determine the times, such as the size of a window. It may be any
// value: its printed form is stored with the timers. If the stored text differs, the timers are rebuilt.
func (t *Table[V]) RestoreTimers(ctx *operators.Context, layout any, fill func(key string, v *V), all ...*Timers) error {
	snapshot := &timerSnapshot{ctx: ctx, layout: fmt.Sprint(layout)}
	for i, a := range all {
		if a != nil {
			snapshot.timers = append(snapshot.timers, a)
			snapshot.layout = fmt.Sprint(snapshot.layout, " ", i) // which Timers are in use is part of the layout
		}
	}
	if len(snapshot.timers) == 0 {
		return nil
	}
	snapshot.parts = make([][]storedPart, len(snapshot.timers))
	err := ctx.State().Derive(keyed.Derived{
		Table: t.Name, Name: timersSection, Format: timersFormat, Write: snapshot.write, Read: snapshot.read,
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
//	    for each part, the subtask's own first: the ownedGroups, spannedGroups and keyCount of storedPart
type timerSnapshot struct {
	ctx    *operators.Context
	timers []*Timers
	layout string

	// What read has found for the key groups of this subtask.
	writers []flow.KeyGroupRange // the key groups of the old subtasks that have stored their timers
	parts   [][]storedPart       // for each element of timers
}

// storedPart describes one part of a Timers in a checkpoint.
type storedPart struct {
	name          string             // of the state that has its timers
	ownedGroups   flow.KeyGroupRange // the key groups for which the writer used the part
	spannedGroups int                // how many key groups its blocks have keys of, including foreign ones
	keyCount      int                // the number of its keys in ownedGroups
	isOwnService  bool               // it was the own service of a subtask with the same key groups as this one
}

// partName names one part of Timers number timersNumber. The key groups of the writer distinguish it from the parts
// of other subtasks.
func partName(timersNumber, part int, writer flow.KeyGroupRange) string {
	return fmt.Sprintf("index %d.%d of %d-%d", timersNumber, part, writer.From, writer.To)
}

// write adds the timers to s, and returns the body of the section.
func (x *timerSnapshot) write(s *state.Snapshot) []byte {
	myGroups := x.ctx.Groups
	body := rowdata.AppendKeyGroups(rowdata.AppendText(nil, x.layout), myGroups)
	for i, a := range x.timers {
		a.flushBuffer()
		if a.byKey { // one timer for each key, and no blocks
			x.keyTimers(i).Snapshot(s)
			continue
		}
		ownPart := inheritedBlocks{timers: a.service, ownedGroups: myGroups, spannedGroups: myGroups.Len(), keyCount: a.keysInBlocks}
		parts := append([]inheritedBlocks{ownPart}, a.inherited...)
		body = rowdata.AppendInt(rowdata.AppendInt(body, int64(a.lastBlock)), int64(len(parts)))
		for k, p := range parts {
			x.blockTimers(partName(i, k, myGroups), p.timers).Snapshot(s)
			body = rowdata.AppendKeyGroups(body, p.ownedGroups)
			body = rowdata.AppendInt(body, int64(p.spannedGroups))
			body = rowdata.AppendInt(body, int64(p.keyCount))
		}
	}
	return body
}

// read takes the section of one old subtask, and notes the parts that have keys of this one.
func (x *timerSnapshot) read(body []byte) error {
	d, myGroups := rowdata.Decoder{Buf: body}, x.ctx.Groups
	layout, writer := d.Text(), d.KeyGroups()
	if layout != x.layout || writer.Intersect(myGroups).Len() == 0 {
		return nil
	}
	x.writers = append(x.writers, writer)
	for i, a := range x.timers {
		if a.byKey {
			continue
		}
		a.lastBlock = max(a.lastBlock, uint64(d.Int()))
		for k := range d.Count() {
			p := storedPart{
				name: partName(i, k, writer), ownedGroups: d.KeyGroups(), spannedGroups: int(d.Int()), keyCount: int(d.Int()),
				isOwnService: k == 0 && writer == myGroups,
			}
			if p.ownedGroups.Intersect(myGroups).Len() > 0 {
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
		var spans []int
		for _, p := range parts {
			spans = append(spans, p.spannedGroups)
		}
		// Restore.Kept says that the operator has kept its parallelism, so each subtask continues with its own state.
		// After a rescale, the parts may have so many foreign keys that rebuilding is cheaper than skipping them.
		rescaled := !x.ctx.Restore.Kept
		if rescaled && !state.WorthInheriting(x.ctx.Groups, spans) {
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
			if !p.isOwnService {
				timers = newBlockTimers(ctx)
			}
			if err := x.blockTimers(p.name, timers).Restore(ctx.Restore); err != nil {
				return err
			}
			common := p.ownedGroups.Intersect(ctx.Groups)
			if p.isOwnService {
				a.keysInBlocks = p.keyCount
			} else if timers.Len() > 0 {
				a.inherited = append(a.inherited, inheritedBlocks{
					timers: timers, ownedGroups: common, maxGroups: ctx.MaxParallelism, spannedGroups: p.spannedGroups,
					keyCount: p.keyCount * common.Len() / p.ownedGroups.Len(), // assumes that keys are spread evenly over key groups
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
