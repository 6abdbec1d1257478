package pipeline

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// This file tells the Kafka sink where each later copy of a table begins and ends. A later copy is a snapshot of a
// table whose targets already have its rows. The sink compares it with the topic, and writes only the difference
// (package reconcile).
//
// The source's EventReload cannot mark the beginning. The source announces a copy before the log has reached its cause,
// and the changes in between say nothing about the rows that the copy will find. So the converter tracks each copy in a
// laterCopy:
//
//   - EventReload makes the copy due.
//   - At the copy's first row, or at its end if it is empty, the converter emits replica.Reload (advance). The batches
//     with the copy's rows are marked as Copied.
//   - Once the log has passed all snapshots, it emits replica.CaughtUp for each complete copy, and replica.Uncopied for
//     each missing or incomplete one (endCopies).

const copiesSection, copiesFormat = "later-copies", "pipeline.copies/1"

// laterCopy is the state of a table from the announcement of a copy until the log has passed it.
type laterCopy struct {
	// Due says that an announced copy has not begun. Queued says that the rest of the table's first snapshot comes before
	// it.
	Due    bool `json:"due,omitempty"`
	Queued bool `json:"queued,omitempty"`
	// Unmarked says that the copy's rows may lack Event.Repeats. Otherwise only a row with that flag can begin the copy.
	Unmarked bool `json:"unmarked,omitempty"`
	// Optional says that the copy may never come, because the log may have all rows of the table. That is not reported as
	// Uncopied.
	// Group becomes the replica.Batch.Group of the Reload. Only a resync sets it.
	Optional bool   `json:"optional,omitempty"`
	Group    string `json:"group,omitempty"`
	// Begun says that the sink has got replica.Reload, and is collecting the copy. Ended says that the table's latest
	// snapshot event was the end of a snapshot.
	Begun bool `json:"begun,omitempty"`
	Ended bool `json:"ended,omitempty"`
}

// corrects reports whether the sink compares later copies with its targets. A job that only takes a snapshot ends before it could.
func (d *definition) corrects() bool {
	_, isKafka := d.sink.(*kafkaSink)
	return isKafka && !d.options.Bounded
}

func (c *converter) openCopies() error {
	if !c.corrects() {
		return nil
	}
	c.copies = map[uint64]*laterCopy{}
	return c.ctx.Restore.All(c.ctx.UID, copiesSection, copiesFormat, func(body []byte) error { return json.Unmarshal(body, &c.copies) })
}

func (c *converter) snapshotCopies(s *state.Snapshot) {
	if len(c.copies) > 0 {
		encoded, _ := json.Marshal(c.copies) // it has only flags and strings
		s.AddBytes(c.ctx.Section(copiesSection, state.Union, copiesFormat), encoded)
	}
}

// variesByChange reports whether the transform may give different results for the same source row, through soft deletes or volatile
// columns. The sink can then match messages only by key (replica.Batch.ByKey).
func (m *mappedTable) variesByChange() bool {
	if m.transform == nil {
		return false
	}
	columns, _ := m.transform.volatile()
	return m.SoftDeletes || len(columns) > 0
}

// copyLacksRows reports whether a new copy may lack rows that belong in its targets (replica.Batch.Incomplete). That is so if the filter is
// volatile, or if a stopped table may share a target.
func (c *converter) copyLacksRows(m *mappedTable) bool {
	if m.transform != nil && !m.SoftDeletes { // with soft deletes, no copy deletes a row anyway
		if _, filter := m.transform.volatile(); filter {
			return true
		}
	}
	return len(c.stops.States()) > 0 && slices.ContainsFunc(m.Targets, func(to replica.Name) bool { return c.merges(m.Source, to) })
}

// sourceMark returns a short hash of the source's address. Messages carry it in readback.SourceHeader, so that a repair can recognize the
// messages of another database.
func (d *definition) sourceMark() string {
	return fmt.Sprintf("%.4x", sha256.Sum256([]byte(cmp.Or(d.hosts, d.capture.Server.String()))))
}

// followCopies updates the state of the later copies. It must see each event before the rest of the converter does. It
// sets c.copied, which marks the next batches as rows of a copy, and flushes the pending rows whenever that flag
// changes.
func (c *converter) followCopies(e *database.Event) {
	copied := false
	switch e.Kind {
	case database.EventSchema:
		if c.resyncing != "" && e.Previous == nil {
			c.copies[e.Table.ID] = &laterCopy{Due: true, Unmarked: true, Optional: true, Group: resyncGroup}
		}
	case database.EventReload:
		l := c.copies[e.Table.ID]
		if l == nil {
			l = &laterCopy{}
			c.copies[e.Table.ID] = l
		}
		l.Due, l.Queued, l.Optional = true, e.Replaces, false
		if !e.Repeats { // the sink gets this event, and forgets the copy so far
			l.Unmarked, l.Begun = true, false
		}
	case database.EventRead, database.EventSnapshotEnd:
		if l := c.copies[e.Table.ID]; l != nil {
			c.advance(l, e)
			copied = l.Begun && e.Kind == database.EventRead
		}
	case database.EventDrop:
		delete(c.copies, e.Table.ID)
	case database.EventConsistent:
		c.endCopies()
	}
	if copied != c.copied {
		c.Flush()
		c.copied = copied
	}
}

// advance handles a row of a snapshot, or its end. If the event is the first of the copy that is due, it tells the sink that the copy
// begins.
func (c *converter) advance(l *laterCopy, e *database.Event) {
	l.Ended = e.Kind == database.EventSnapshotEnd
	switch {
	case !l.Due:
	case l.Queued && !e.Replaces:
		// The event still belongs to the first snapshot.
		l.Queued = !l.Ended
	case l.Unmarked || e.Repeats || l.Ended:
		l.Due, l.Begun = false, true
		c.change(replica.Reload, &database.Event{Kind: database.EventReload, Table: e.Table, Group: l.Group})
	}
}

// endCopies is called when no snapshot is pending, and the log has passed them all.
func (c *converter) endCopies() {
	c.Flush()
	for _, id := range slices.Sorted(maps.Keys(c.copies)) {
		l, table := c.copies[id], &replica.Table{ID: id}
		complete := l.Begun && l.Ended && !c.stops.Stopped(id)
		if complete {
			c.emit(&replica.Batch{Kind: replica.CaughtUp, Table: table}, flow.MinTime)
		}
		if l.Due && !l.Optional || l.Begun && !complete {
			c.emit(&replica.Batch{Kind: replica.Uncopied, Table: table}, flow.MinTime)
		}
	}
	clear(c.copies)
}
