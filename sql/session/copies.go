package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session/internal/materialized"
)

// This file decides which copy of a captured table each member of a dataflow reads.
//
// A member is one of the materialized tables that share the job. A copy is a hidden table in that job with the rows of a source table (see
// sql/catalog/copies.go). Copies have no catalog entries: they exist through the inputs of the members, whose field From names them. A
// copy is lost if the job has continued without it, as after a fault of its source table.

// isCopied reports whether an input of a new query is read from a copy that other tables can share.
func isCopied(in catalog.Input) bool { return in.Plain && in.Slots != nil }

// canCopy reports whether the source can read all columns of a captured table.
func (s *Session) canCopy(in catalog.Input) bool {
	in.From = "copy"
	definitions, insert, err := s.Catalog.CopyScript(in)
	parts := []Part{{Copies: []CapturedCopy{{Alias: in.From, Table: in.Name()}}}}
	return err == nil && s.addCopies(materialized.NewDataflow(""), parts, definitions+insert) == nil
}

// copies returns an input for each copy, with the columns of all its readers, in the order of the copies' names.
func (d *dataflow) copies() (copies []catalog.Input) {
	byName := map[string]catalog.Input{}
	for _, m := range d.Members {
		for _, in := range d.tables[m.Name].Materialized.Inputs {
			known, shared := byName[in.From]
			if shared {
				byName[in.From] = in.Widened(known)
			} else if in.Capture != "" && !in.Lost {
				byName[in.From] = in
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		copies = append(copies, byName[name])
	}
	return copies
}

// assignCopy sets in.From and in.Capture to one of the given copies that fits the input, or else to a new copy, and reports whether the
// copy is new. The name of a new copy is random, so it never meets the state of a copy that was dropped.
func assignCopy(in *catalog.Input, copies []catalog.Input) (isNew bool) {
	in.From, in.Capture = in.Path[2]+"$"+randomName(), newScope()
	for _, other := range copies {
		if sharesSlot(*in, other) {
			in.Capture = other.Capture
		}
		if other.Name() == in.Name() && other.SameDefinition(*in) && other.Covers(*in) && sharesSlot(*in, other) {
			in.From, in.Capture = other.From, other.Capture
			return false
		}
	}
	return true
}

// renewCopies gives new copies to the members that have lost theirs, and are attached again.
func (s *Session) renewCopies(d *dataflow) error {
	for _, member := range d.Attached() {
		for i, in := range d.tables[member.Name].Materialized.Inputs {
			if !in.Lost {
				continue
			}
			in, _, err := s.followingSource(in)
			if err == nil {
				err = s.checkSource(in)
			}
			if err != nil {
				return err
			} else if in.Attached {
				d.renewed = append(d.renewed, member.Name)
			}
			in.Lost = false
			d.captures = assignCopy(&in, d.copies()) || d.captures
			d.tables[member.Name] = withInput(d.tables[member.Name], i, in)
		}
	}
	return nil
}

// warnOfUnreadSlots names the slots that only lost copies have.
func (s *Session) warnOfUnreadSlots(d *dataflow) {
	copies := d.copies()
	for _, m := range d.Members {
		for _, in := range d.tables[m.Name].Materialized.Inputs {
			isRead := func(other catalog.Input) bool { return sharesSlot(in, other) }
			if in.Lost && len(in.Slots) > 0 && !in.Slots[0].Binlog && !slices.ContainsFunc(copies, isRead) {
				s.warn(fmt.Sprintf("no job reads the replication slot %s now, so its server keeps its log: RESUME or DROP materialized table %s",
					in.Slots[0].Name, d.tables[m.Name].Path[2]))
			}
		}
	}
}

// withInput returns a materialized table with another input i.
func withInput(e *catalog.Entry, i int, in catalog.Input) *catalog.Entry {
	m := *e.Materialized
	m.Inputs = slices.Clone(m.Inputs)
	m.Inputs[i] = in
	return e.With(m)
}

// alterTable runs ALTER TABLE. If that drops columns of a captured table, its copies stop reading them, so the source can drop them too.
func (s *Session) alterTable(ctx context.Context, st *ast.AlterTable, script string) error {
	if st.RenameTo != nil {
		if _, _, err := s.findMaterialized(st.Name); err == nil { // otherwise it is an ordinary table, or AlterTable fails too
			return s.alterMaterialized(ctx, &ast.AlterMaterializedTable{At: st.At, Name: st.Name, Action: "RENAME", Other: st.RenameTo}, script)
		}
	}
	if err := s.Catalog.AlterTable(st, script); err != nil {
		return err
	}
	s.config.Notes("table " + st.Name.Last() + " is changed")
	engine, _ := s.refresher(st)    // without one, there are no copies
	e, _ := s.Catalog.Find(st.Name) // it is gone if it was renamed, and then had no readers
	if engine == nil || e == nil || e.Table == nil || e.Table.Temporary || !isCaptured(e.Table) {
		return nil
	}
	if err := s.narrowCopies(ctx, engine, e); err != nil {
		s.warn(fmt.Sprintf("materialized tables still read the dropped columns of %s, so keep those at the source: %v", e.Path[2], err))
	}
	return nil
}

// narrowCopies makes the copies of a table read only the columns that it has now.
func (s *Session) narrowCopies(ctx context.Context, engine Materializer, table *catalog.Entry) error {
	all, err := s.Catalog.MaterializedTables()
	done := map[string]bool{} // by dataflow
	for _, name := range slices.Sorted(maps.Keys(all.ByName)) {
		flow := all.ByName[name].Materialized.Dataflow
		if flow == nil || done[flow.ID] || narrowed(all.ByName[name], table) == nil {
			continue
		}
		done[flow.ID] = true
		_, failure := s.changeMember(ctx, engine, name, func(d *dataflow) error {
			result := errNoEffect
			for _, m := range d.Members {
				next := narrowed(d.tables[m.Name], table)
				if next != nil && (m.Detached || !d.start) { // only its plan tells whether it needs them
					return fmt.Errorf("%s is suspended", next.Path[2])
				} else if next != nil {
					d.tables[m.Name], result = next, nil
				}
			}
			return result
		})
		if !errors.Is(failure, errNoEffect) {
			err = errors.Join(err, failure)
		}
	}
	return err
}

// narrowed returns the materialized table reader with its input from table reduced to the columns that table still declares. It returns
// nil if nothing changes.
func narrowed(reader, table *catalog.Entry) *catalog.Entry {
	m := reader.Materialized
	i := slices.IndexFunc(m.Inputs, func(in catalog.Input) bool { return in.Capture != "" && in.Name() == table.Name() })
	if i < 0 {
		return nil
	}
	declared := func(name string) bool {
		return slices.ContainsFunc(table.Table.Columns, func(c ast.ColumnDef) bool { return c.Name == name })
	}
	in, lost, _ := m.Inputs[i].Narrowed(declared) // planning reports a definition that cannot be read
	if !lost {
		return nil
	}
	return withInput(reader, i, in)
}
