package capture

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// tableProgress counts what a subtask has emitted for the tables of Capture.
type tableProgress struct {
	tables map[uint64]*cdcprogress.Table
	last   *cdcprogress.Table // that of the previous event
}

// newTableProgress continues from a checkpoint's progress, which may be nil.
func newTableProgress(restored *cdcprogress.Progress) *tableProgress {
	p := &tableProgress{tables: map[uint64]*cdcprogress.Table{}}
	if restored != nil {
		for _, t := range restored.Tables {
			p.tables[t.ID] = &t
		}
	}
	return p
}

func (p *tableProgress) of(id uint64) *cdcprogress.Table {
	if p.last == nil || p.last.ID != id {
		if p.tables[id] == nil {
			p.tables[id] = &cdcprogress.Table{ID: id, Phase: cdcprogress.Following}
		}
		p.last = p.tables[id]
	}
	return p.last
}

// note counts an event that is emitted now.
func (p *tableProgress) note(e *Item, now flow.Time) {
	if e.Kind == EventConsistent {
		for _, t := range p.tables {
			t.Phase = cdcprogress.Following
		}
	}
	if e.From == nil || e.From.Definition == nil {
		return
	}
	switch t := p.of(e.From.Definition.ID); e.Kind {
	case EventRead:
		t.Phase, t.Rows = cdcprogress.Copying, t.Rows+int64(e.rows())
	case EventInsert, EventUpdate, EventDelete:
		t.Changes++
		if e.Time != 0 {
			t.Changed, t.Lag = int64(e.Time), max(0, int64(now-e.Time))
		}
	case EventSchema:
		if change := schemaChange(e.Previous, e.From.Definition); change != "" {
			t.SchemaChange, t.SchemaChanged = change, int64(now)
		}
	case EventReload:
		t.Phase, t.Rows = cdcprogress.Waiting, 0
	case EventSnapshotEnd:
		t.Phase = cdcprogress.CatchingUp
	case EventDrop:
		delete(p.tables, t.ID)
		p.last = nil
	}
}

// noteCaughtUp is called when the log has passed the ends of the snapshots so far, while others are pending.
func (p *tableProgress) noteCaughtUp() {
	for _, t := range p.tables {
		if t.Phase == cdcprogress.CatchingUp {
			t.Phase = cdcprogress.Following
		}
	}
}

// noteEstimates takes the estimates of the pending snapshots, which the position forgets at their ends.
func (p *tableProgress) noteEstimates(at *Position, snapshots []Snapshot) {
	for _, s := range snapshots {
		if t := at.Captured[s.Table]; t != nil && t.Definition != nil && s.Estimate != nil {
			p.of(t.Definition.ID).EstimatedRows = *s.Estimate
		}
	}
}

// list describes the tables of a position.
func (p *tableProgress) list(at *Position) (all []cdcprogress.Table) {
	p.noteEstimates(at, at.Snapshots)
	pending := map[string]bool{}
	for _, s := range at.Snapshots {
		pending[s.Table] = true
	}
	for id, c := range at.Captured {
		if c.Definition == nil || c.Stopped {
			continue
		}
		t := *p.of(c.Definition.ID)
		t.Schema, t.Name = c.Definition.Schema, c.Definition.Name
		switch {
		case pending[id] && t.Phase != cdcprogress.Copying:
			t.Phase = cdcprogress.Waiting
		case !pending[id] && at.SnapshotOnly:
			t.Phase = cdcprogress.Copied
		case !pending[id] && at.Cursors[id] != nil:
			t.Phase = cdcprogress.CatchingUp
		}
		all = append(all, t)
	}
	slices.SortFunc(all, func(a, b cdcprogress.Table) int {
		return cmp.Or(strings.Compare(a.Schema, b.Schema), strings.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return all
}

// schemaChange words the difference between two schemas of a table. It is empty for a new table, and for one that is only announced.
func schemaChange(old, now *TableSchema) string {
	if old == nil || old == now {
		return ""
	}
	var changes []string
	add := func(format string, args ...any) { changes = append(changes, fmt.Sprintf(format, args...)) }
	find := func(s *TableSchema, id int) int {
		return slices.IndexFunc(s.Columns, func(c ColumnSchema) bool { return c.ID == id })
	}
	if old.TableName != now.TableName {
		add("renamed from %s", QualifiedName(old.TableName))
	}
	for _, c := range old.Columns {
		if find(now, c.ID) < 0 {
			add("dropped column %s", c.Name)
		}
	}
	for _, c := range now.Columns {
		at := find(old, c.ID)
		if at < 0 {
			add("added column %s", c.Name)
			continue
		}
		if old.Columns[at].Name != c.Name {
			add("renamed column %s to %s", old.Columns[at].Name, c.Name)
		}
		if old.Columns[at].Type != c.Type {
			add("changed column %s from %s to %s", c.Name, old.Columns[at].Type, c.Type)
		}
	}
	if !slices.EqualFunc(old.Key, now.Key, func(a, b int) bool { return old.Columns[a].ID == now.Columns[b].ID }) {
		add("changed the key to (%s)", strings.Join(KeyNames(now), ", "))
	}
	return cmp.Or(strings.Join(changes, ", "), "changed a default, a constraint, a comment or the order of columns")
}
