package replica

import (
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// Field is a column of a target.
type Field struct {
	// ID is positive, and stays the same when the field is renamed or widened.
	ID int `json:"id"`
	types.Field
	// Native is that of the column that the field was made for, until it gets other values.
	Native string `json:"native,omitempty"`
}

// TypeRules say which types the columns of a sink's tables can have.
type TypeRules interface {
	// Holds reports whether a field can store every value of a type.
	Holds(f Field, t types.Type) bool
	// Widens reports whether a field can get a type, and keep its values.
	Widens(f Field, t types.Type) bool
	// NewField returns the field for a column. It takes the IDs that it needs after *lastID, and advances that.
	NewField(c types.Field, lastID *int) (Field, error)
}

// Layout is a sink's record of one target: its fields, and the columns of the sources that feed them. Sinks keep it in their state as
// JSON, so it is ahead of the target by the changes that are not committed yet.
type Layout struct {
	Fields  []Field             `json:"fields"`
	Key     []int               `json:"key,omitempty"` // IDs of fields
	LastID  int                 `json:"last-id"`
	Sources map[uint64]*Mapping `json:"sources"` // by Table.ID; nil before the first Follow
	// Left has the IDs of the sources that were dropped, by name. Their rows are still there.
	Left map[string]uint64 `json:"left,omitempty"`
	// Retired are the fields that have lost their columns. A new column with the name of one does not get its values.
	Retired []int `json:"retired,omitempty"`
	// Vacated are the fields of the source that has left last. Those that its successor lacks are dropped with its rows.
	Vacated []int `json:"vacated,omitempty"`
	// Orphaned are the fields of the sources that have left, until another source drops them. Outdated has, by source, the fields whose
	// columns were dropped or renamed after it had written rows to a merged target without a key.
	Orphaned []int            `json:"orphaned,omitempty"`
	Outdated map[uint64][]int `json:"outdated,omitempty"`
	// Merged means that it has the rows of several sources.
	Merged bool `json:"merged,omitempty"`
	// Emptied means that no row has followed its last truncation. The sink resets it when one does.
	Emptied bool `json:"emptied,omitempty"`
	// Prefilled means that the first snapshot was written over older rows, which nothing has removed since. The sink maintains it.
	Prefilled bool `json:"prefilled,omitempty"`
	GroupCopy
	Archive
}

// Mapping has the columns of a source table, in their order. It is never modified.
type Mapping struct {
	Columns []MappedColumn `json:"columns"`
	Key     []int          `json:"key,omitempty"`
	Skipped []Skip         `json:"skipped,omitempty"`
}

// Skip is a change of a column that the policy has kept from the target. Was is the column before it, or the added one.
type Skip struct {
	Change Change       `json:"change"`
	Was    MappedColumn `json:"was"`
}

// Behind reports whether a policy applies a change that an earlier one has skipped. Follow then catches up, although m Matches.
func (m *Mapping) Behind(p Policy) bool { return slices.ContainsFunc(m.Skipped, p.catchesUp) }

func (p Policy) catchesUp(s Skip) bool {
	applies, _ := p.Applies(s.Change, "") // Exception is only about changes that happen under it
	return applies
}

// MappedColumn is a column of a source table.
type MappedColumn struct {
	ID    int    `json:"id"`
	Name  string `json:"name"`
	Type  string `json:"type"`
	Field int    `json:"field,omitempty"` // its ID; 0 if the column is not written
	// Native is as in Column.
	Native string `json:"native,omitempty"`
}

// Matches reports whether a source table is as it was. m may be nil.
func (m *Mapping) Matches(source *Table) bool {
	same := func(a MappedColumn, b Column) bool {
		return a.ID == b.ID && a.Name == b.Name && a.Type == b.Type.String() && a.Native == b.Native
	}
	return m != nil && slices.Equal(m.Key, source.Key) && slices.EqualFunc(m.Columns, source.Columns, same)
}

// ColumnOf returns the index of the column that feeds a field, or -1.
func (m *Mapping) ColumnOf(field int) int {
	return slices.IndexFunc(m.Columns, func(c MappedColumn) bool { return c.Field == field })
}

// Clone returns a copy that can be changed by itself.
func (l *Layout) Clone() *Layout {
	c := *l
	c.Fields, c.Retired, c.Sources, c.Left = slices.Clone(l.Fields), slices.Clone(l.Retired), maps.Clone(l.Sources), maps.Clone(l.Left)
	c.Orphaned, c.Outdated = slices.Clone(l.Orphaned), maps.Clone(l.Outdated)
	return &c
}

// IndexOf returns the index of the field with an ID, or -1.
func (l *Layout) IndexOf(id int) int {
	return slices.IndexFunc(l.Fields, func(f Field) bool { return f.ID == id })
}

func (l *Layout) indexNamed(name string) int {
	return slices.IndexFunc(l.Fields, func(f Field) bool { return f.Name == name })
}

// Join accounts for the rows that dropped tables have left in the target of a new source. If the source has the name of such a table,
// its snapshot takes the place of those rows, and Join reports whether they are to be deleted. Call it before Follow.
func (l *Layout) Join(source *Table, p Policy, warn func(string)) (bool, error) {
	if l.Sources[source.ID] != nil {
		return false, nil
	}
	id, returns := l.Left[source.Source]
	delete(l.Left, source.Source)
	l.Merged = l.Merged || len(l.Left) > 0
	switch {
	case !returns:
		return false, nil
	case id == source.ID:
		return l.empty(Reload, source, source.Source+" is selected and copied again", p, warn)
	case p.ignores(DropTable) && p.Behavior != Exception:
		l.Filling, l.Inherited = false, true
		warn(l.keptWarning(source.Source+" was dropped and created again", string(DropTable)+" is not applied"))
		return false, nil
	}
	return l.empty(Truncate, source, source.Source+" was dropped and created again", p, warn)
}

// Leave records that a source no longer feeds the target, which keeps its rows.
func (l *Layout) Leave(source *Table) {
	l.Abandon(source)
	l.Interrupted, l.Filling = false, false
	if m := l.Sources[source.ID]; m != nil {
		l.Vacated = nil
		for _, c := range m.Columns {
			l.Vacated = append(l.Vacated, c.Field)
			if !slices.Contains(l.Orphaned, c.Field) {
				l.Orphaned = append(l.Orphaned, c.Field)
			}
		}
	}
	delete(l.Sources, source.ID)
	delete(l.Outdated, source.ID)
	if l.Left == nil {
		l.Left = map[string]uint64{}
	}
	l.Left[source.Source] = source.ID
}

// Empty reports whether a Truncate, or a Reload that is not Requested, deletes the rows of the target. If so, it sets Emptied.
func (l *Layout) Empty(b *Batch, p Policy, warn func(string)) (bool, error) {
	if b.Kind == Truncate {
		return l.empty(Truncate, b.Table, b.Table.Source+" was truncated", p, warn)
	}
	return l.empty(Reload, b.Table, b.Table.Source+" is copied again", p, warn)
}

func (l *Layout) empty(kind Kind, source *Table, what string, p Policy, warn func(string)) (bool, error) {
	applies, err := p.Applies(TruncateTable, what)
	switch {
	case kind == Truncate && err != nil:
		return false, err
	case kind == Truncate && !applies:
		l.Filling = false
		warn(l.keptWarning(what, string(TruncateTable)+" is not applied"))
		return false, nil
	case kind == Truncate && l.spares(TruncateTable, source, p):
		l.Filling = false
		warn(l.keptWarning(what, "it is an archive"))
		return false, nil
	case l.Merged:
		return false, fmt.Errorf("%s, and its rows cannot be told from those of the other tables that are routed here; a requested copy "+
			"reads them all", what)
	case kind == Reload && l.archives(source, p):
		return l.recopy(source, what, warn)
	}
	l.Emptied, l.Inherited, l.Interrupted = true, false, false
	return true, nil
}
