package database

import (
	"context"
	"maps"
	"slices"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/flow"
)

// This file emits the changes of MySQL for a consumer that is a log; see capture_log.go. The position counts the rows of a transaction
// that were emitted, so that none is emitted again after a restore or a lost connection.

// countEvery is the number of rows of a transaction between two positions that count them.
const countEvery = 1024

// emittedRows describes the rows that were emitted after a position.
type emittedRows struct {
	after   *logPosition
	rows    int
	counted map[uint64]int // of their whole transaction; see countRow
}

// rowsForLog is sendRows, with or without a key.
func (f *binlogFollower) rowsForLog(ctx context.Context, d *rowDecoder, e *replication.RowsEvent, at flow.Time) error {
	if len(f.held) > 0 { // the transaction has created the table, or its rows have shown another layout
		for _, held := range f.held {
			held.undivided = true
			f.push(held)
		}
		at := f.at
		at.Within, at.Deferred = f.countsWith(f.txn.counted), f.saved.Deferred
		f.held, f.saved = nil, &at
		f.push(event{at: f.saved})
	}
	if f.txn.revocable { // the table is copied again
		f.txn.touch(d.id, nil)
		f.txn.touched[d.id] = nil
	}
	if f.inSnapshot(d.id) {
		return nil
	}
	return f.sendRows(ctx, d, e, at)
}

// repeatsDDL reports whether the current statement has been applied, because the position is after some rows of its transaction.
func (f *binlogFollower) repeatsDDL() bool { return f.logs() && f.txn.open && f.at.Within != nil }

// sendToLog emits the part of a change that the consumer lacks.
func (f *binlogFollower) sendToLog(ctx context.Context, d *rowDecoder, e event) (err error) {
	if f.countRow(d.schema.ID) {
		return nil
	}
	e.from, e.whole, e.undivided = &d.rowOrigin, e.before != nil, true
	if probe, copied := f.probe(ctx, d.id); copied {
		if e, err = probe.unseen(e, d.of.keyAt); err != nil {
			f.txn.counted[d.schema.ID]--
			return err
		}
	}
	if e.kind == 0 {
		return nil
	}
	e.replaces = e.kind == EventUpdate
	if f.emitted.after != f.saved {
		f.emitted = emittedRows{after: f.saved, counted: f.txn.counted}
	}
	f.emitted.rows++
	err = f.send(ctx, e)
	if f.emitted.rows >= countEvery {
		f.saveCounts()
	}
	return err
}

// saveCounts passes on a position that counts the rows which were emitted since the last one, if there are any.
func (f *binlogFollower) saveCounts() {
	if f.emitted.after != f.saved {
		return
	}
	at := *f.saved // f.at may have changes of tables whose events are still held
	at.Within = f.countsWith(f.emitted.counted)
	f.saved = &at
	f.push(event{at: f.saved})
}

// countsWith returns the counts of the last position, raised to those of the current transaction.
func (f *binlogFollower) countsWith(counted map[uint64]int) *partialTransaction {
	counts := map[uint64]int{}
	if f.saved.Within != nil {
		maps.Copy(counts, f.saved.Within.Messages)
	}
	for table, rows := range counted {
		counts[table] = max(counts[table], rows)
	}
	return &partialTransaction{Messages: counts}
}

// probe returns the probe of the current event for a table. It reports false if no first copy has seen or will see that.
func (f *binlogFollower) probe(ctx context.Context, id string) (copyProbe, bool) {
	c := f.at.Copies[id]
	if c == nil {
		return copyProbe{}, false
	}
	return copyProbe{
		copiedRanges: c, unread: f.at.unreadAbove(id, 0), sees: f.seenAt,
		askAbove: func(key, bound []string) (bool, error) { return f.above(ctx, c.Order, key, bound) },
	}, true
}

func (f *binlogFollower) seenAt(p readPoint) bool { return !p.Place.before(f.here) }

// inRanges reports whether every page of the first copy of a table has seen the current event.
func (f *binlogFollower) inRanges(id string) bool {
	c := f.at.Copies[id]
	return c != nil && !slices.ContainsFunc(c.Ranges, func(r readRange) bool { return !f.seenAt(r.readPoint) })
}
