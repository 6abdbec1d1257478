package session

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

// sharesSlot reports whether two inputs are read through one slot. The address of a table's server may have changed.
func sharesSlot(a, b catalog.Input) bool {
	if len(a.Slots) == 0 || len(b.Slots) == 0 {
		return false
	}
	return a.Name() == b.Name() && a.Digest == b.Digest && a.Slots[0].Name == b.Slots[0].Name ||
		slices.ContainsFunc(a.Slots, func(slot plan.Slot) bool { return slices.Contains(b.Slots, slot) })
}

// inputsOf returns the inputs of a stored table. For a table of an earlier release they follow from the current definitions.
func (s *Session) inputsOf(e *catalog.Entry) []catalog.Input {
	if e.Materialized.Inputs != nil {
		return e.Materialized.Inputs
	}
	inputs, _ := s.Catalog.Inputs(e) // they are those that could be found; a job fails if its slot is in use
	return inputs
}

// slotOwner returns a table whose job reads a slot that e needs, or nil. It is an error if e cannot join that job.
func (s *Session) slotOwner(e *catalog.Entry, all catalog.Tables) (owner *catalog.Entry, _ error) {
	for _, own := range e.Materialized.Inputs {
		for _, name := range slices.Sorted(maps.Keys(all.ByName)) {
			other := all.ByName[name]
			if own.Slots == nil || name == e.Name() {
				continue
			}
			inputs := s.inputsOf(other)
			i := slices.IndexFunc(inputs, func(in catalog.Input) bool { return sharesSlot(own, in) })
			if i < 0 {
				continue
			}
			taken := fmt.Sprintf("the replication slot %s of table %s belongs to the materialized table %s", own.Slots[0].Name, own.Path[2],
				other.Path[2])
			const advice = "read that table instead, or set another 'slot.name'"
			switch {
			case !own.Plain || inputs[i].Capture == "":
				return nil, fmt.Errorf("%s: %s. A slot is not shared by a query with a watermark, a pattern, a hint, a temporal join, a "+
					"temporary table, a session's function or an Iceberg catalog, nor by a table of an earlier release until ALTER "+
					"MATERIALIZED TABLE … AS computes it again", taken, advice)
			case owner != nil && owner.Materialized.Dataflow.ID != other.Materialized.Dataflow.ID:
				return nil, fmt.Errorf("%s, and another slot to %s, which has another job. Two jobs cannot be merged: read those tables "+
					"instead, or give all sources one 'slot.name' from the start", taken, owner.Path[2])
			}
			owner = other
		}
	}
	return owner, nil
}

// slotDropper is a plan.SlotReader that can drop its slot. notice says what it has left, if anything.
type slotDropper interface {
	plan.SlotReader
	DropSlot(ctx context.Context) (notice string, err error)
}

// abandonedInputs returns the inputs with slots that only the stored tables of a change read. The leader cannot reach the server of
// a temporary one, or check the slots of a table that has not stored its inputs, so those are left to the session.
func (s *Session) abandonedInputs(c TableChange) (forLeader, forSession []catalog.Input) {
	var kept []catalog.Input
	for _, e := range c.Drafts {
		kept = append(kept, s.inputsOf(e)...)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Stored)) {
		for _, in := range s.inputsOf(c.Stored[name]) {
			if in.Slots == nil || slices.ContainsFunc(kept, func(other catalog.Input) bool { return sharesSlot(in, other) }) {
				continue
			}
			e, _ := s.Catalog.Entry(in.Path) // ReleaseSlots reports a table that cannot be read
			if e != nil && e.Table != nil && e.Table.Temporary || c.Stored[name].Materialized.Inputs == nil {
				forSession = append(forSession, in)
			} else {
				forLeader = append(forLeader, in)
			}
		}
	}
	return forLeader, forSession
}

// ReleaseSlots drops the slots of some inputs that no materialized table reads any more, or else names them.
func (s *Session) ReleaseSlots(ctx context.Context, inputs []catalog.Input) {
	inputs = slices.DeleteFunc(slices.Clone(inputs), func(in catalog.Input) bool { return in.Slots == nil })
	if len(inputs) == 0 {
		return
	}
	all, unknown := s.Catalog.MaterializedTables()
	for _, e := range all.ByName {
		for _, used := range s.inputsOf(e) {
			inputs = slices.DeleteFunc(inputs, func(in catalog.Input) bool { return sharesSlot(in, used) })
		}
	}
	done := map[plan.Slot]bool{}
	for _, in := range inputs {
		for _, slot := range in.Slots {
			if done[slot] || slot.Binlog {
				continue
			}
			done[slot] = true
			err := unknown
			if err == nil {
				err = s.dropSlot(ctx, in, slot)
			}
			if err != nil {
				s.warn(fmt.Sprintf("the replication slot %s on %s remains, and makes that server keep its log: %v. Unless another job "+
					"needs it, run SELECT pg_drop_replication_slot('%[1]s') there", slot.Name, slot.Database, err))
			}
		}
	}
}

func (s *Session) dropSlot(ctx context.Context, in catalog.Input, slot plan.Slot) error {
	connector, err := s.Catalog.ConnectInput(in)
	if err != nil {
		return err
	}
	c, ok := connector.(slotDropper)
	if !ok || c.Slot() != slot {
		return fmt.Errorf("table %s does not name it", in.Path[2])
	}
	notice, err := c.DropSlot(ctx)
	if notice != "" {
		s.warn(notice)
	}
	return err
}
