package replica

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// GroupCopy follows a new copy of a target that all its sources make together; see Batch.Group. The sink holds the copy back until
// the snapshot of each has ended.
type GroupCopy struct {
	Group string `json:"group,omitempty"`
	// Awaited has the IDs of the sources whose snapshots have not ended, and Due those of them whose Reload has not come.
	Awaited []uint64 `json:"awaited,omitempty"`
	Due     []uint64 `json:"due,omitempty"`
	// Broken says why the copy cannot be completed. The target then takes no rows until another group begins.
	Broken string `json:"broken,omitempty"`
}

// without does not modify ids, which a clone of a Layout shares.
func without(ids []uint64, id uint64) []uint64 {
	return slices.DeleteFunc(slices.Clone(ids), func(other uint64) bool { return other == id })
}

// Regroup is called before Follow. For the Reload of a group it takes the place of Join and Empty, and reports whether a new copy
// begins, or the source joins the one that is under way. For other batches it reports neither.
func (l *Layout) Regroup(b *Batch, warn func(string)) (begins, joins bool, _ error) {
	id := b.Table.ID
	grouped := b.Requested()
	joins = grouped && b.Group == l.Group && (slices.Contains(l.Due, id) || l.Sources[id] == nil)
	switch {
	case l.Broken != "" && (!grouped || b.Group == l.Group):
		return false, false, errors.New(l.Broken)
	case !grouped:
		return false, false, nil
	case joins:
		l.Due, l.Awaited, l.Emptied = without(l.Due, id), append(without(l.Awaited, id), id), false
		return false, true, nil
	}
	delete(l.Left, b.Table.Source)
	if len(l.Left) > 0 {
		warn(fmt.Sprintf("the new copy lacks the rows of %v, which no longer feed the target", slices.Sorted(maps.Keys(l.Left))))
	}
	others := without(slices.Sorted(maps.Keys(l.Sources)), id)
	l.GroupCopy = GroupCopy{Group: b.Group, Awaited: append(slices.Clone(others), id), Due: others}
	l.Left, l.Merged, l.Emptied = nil, len(others) > 0, true
	l.Orphaned, l.Outdated, l.Archive = nil, nil, Archive{}
	return true, false, nil
}

// forgetOutdated removes the sources that are due and fed a field that is gone. Their Reload maps them again, by the columns' names.
func (l *Layout) forgetOutdated() {
	gone := func(c MappedColumn) bool { return c.Field != 0 && l.IndexOf(c.Field) < 0 }
	for _, id := range l.Due {
		if m := l.Sources[id]; m != nil && slices.ContainsFunc(m.Columns, gone) {
			delete(l.Sources, id)
		}
	}
}

// Writable returns an error if the target cannot take rows, because its new copy would lack those of a source. names has the sources'
// names by their IDs.
func (g *GroupCopy) Writable(names map[uint64]string) error {
	switch {
	case g.Broken != "":
		return errors.New(g.Broken)
	case len(g.Due) > 0:
		return fmt.Errorf("it also has rows of %s, which is now routed elsewhere; copy that table again first", names[g.Due[0]])
	}
	return nil
}

// SnapshotEnded records the SnapshotEnd of a source, and reports whether the copy awaits no other.
func (l *Layout) SnapshotEnded(id uint64) bool {
	l.Awaited, l.Filling = without(l.Awaited, id), false
	return len(l.Awaited) == 0
}

// Abandon records that a source was stopped or has left. If a copy of several sources awaits it, that is Broken, and the sink must stop
// the others: their rows would never become visible.
func (l *Layout) Abandon(source *Table) {
	l.Interrupted = l.Interrupted || l.Sources[source.ID] != nil
	if !slices.Contains(l.Awaited, source.ID) {
		return
	}
	l.Awaited, l.Due = nil, nil
	if l.Merged {
		l.Broken = fmt.Sprintf("the new copy of its target is incomplete, because %s was stopped or dropped before its end", source.Source)
	}
}
