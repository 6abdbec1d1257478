package binlog

import (
	"context"
	"maps"
	"slices"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/flow"
)

// This file emits the changes of MySQL for a consumer that is a log; see capture/log.go. The position counts the rows of a transaction
// that were emitted, so that none is emitted again after a restore or a lost connection.

// countEvery is the number of rows of a transaction between two positions that count them.
const countEvery = 1024

// emittedRows describes the rows that were emitted after a position.
type emittedRows struct {
	after   *capture.Position
	rows    int
	counted map[uint64]int // of their whole transaction; see countRow
}

// rowsForLog emits the rows of one event to a consumer that is a log, unless the table's snapshot already has them. Held events about
// tables are emitted first, because the rows may need their schemas.
func (f *follower) rowsForLog(ctx context.Context, d *rowDecoder, e *replication.RowsEvent, at flow.Time) error {
	if len(f.held) > 0 { // the transaction has created the table, or its rows have shown another layout
		for _, held := range f.held {
			held.Undivided = true
			f.Push(held)
		}
		at := f.At
		at.Within, at.Deferred = f.countsWith(f.txn.counted), f.Saved.Deferred
		f.held, f.Saved = nil, &at
		f.Push(capture.Item{At: f.Saved})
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
func (f *follower) repeatsDDL() bool { return f.Logs() && f.txn.open && f.At.Within != nil }

// sendToLog emits the part of a change that the consumer lacks.
func (f *follower) sendToLog(ctx context.Context, d *rowDecoder, e capture.Item) (err error) {
	if f.countRow(d.Definition.ID) {
		return nil
	}
	e.From, e.Whole, e.Undivided = &d.RowOrigin, e.Before != nil, true
	if probe, copied := f.probe(ctx, d.id); copied {
		if e, err = probe.Unseen(e, d.Of.KeyAt); err != nil {
			f.txn.counted[d.Definition.ID]--
			return err
		}
	}
	if e.Kind == 0 {
		return nil
	}
	e.Replaces = e.Kind == capture.EventUpdate
	if f.emitted.after != f.Saved {
		f.emitted = emittedRows{after: f.Saved, counted: f.txn.counted}
	}
	f.emitted.rows++
	err = f.Send(ctx, e)
	if f.emitted.rows >= countEvery {
		f.saveCounts()
	}
	return err
}

// saveCounts passes on a position that counts the rows which were emitted since the last one, if there are any.
func (f *follower) saveCounts() {
	if f.emitted.after != f.Saved {
		return
	}
	at := *f.Saved // f.At may have changes of tables whose events are still held
	at.Within = f.countsWith(f.emitted.counted)
	f.Saved = &at
	f.Push(capture.Item{At: f.Saved})
}

// countsWith returns the counts of the last position, raised to those of the current transaction.
func (f *follower) countsWith(counted map[uint64]int) *capture.PartialTransaction {
	counts := map[uint64]int{}
	if f.Saved.Within != nil {
		maps.Copy(counts, f.Saved.Within.Messages)
	}
	for table, rows := range counted {
		counts[table] = max(counts[table], rows)
	}
	return &capture.PartialTransaction{Messages: counts}
}

// probe returns a CopyProbe, which tells for each key whether the table's first copy includes the current event. It reports false if the
// position has no ranges of such a copy.
func (f *follower) probe(ctx context.Context, id string) (capture.CopyProbe, bool) {
	c := f.At.Copies[id]
	if c == nil {
		return capture.CopyProbe{}, false
	}
	return capture.CopyProbe{
		CopiedRanges: c, Unread: f.At.UnreadAbove(id, 0), Sees: f.seenAt,
		AskAbove: func(key, bound []string) (bool, error) { return f.above(ctx, c.Order, key, bound) },
	}, true
}

func (f *follower) seenAt(p capture.ReadPoint) bool { return !p.Place.Before(f.here) }

// inRanges reports whether every page of the first copy of a table has seen the current event.
func (f *follower) inRanges(id string) bool {
	c := f.At.Copies[id]
	return c != nil && !slices.ContainsFunc(c.Ranges, func(r capture.ReadRange) bool { return !f.seenAt(r.ReadPoint) })
}
