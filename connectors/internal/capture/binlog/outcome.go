package binlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// The log has rows that never took effect. A server logs a transaction with its final ROLLBACK, or with a ROLLBACK TO, if it has also done
// something that cannot be undone, such as creating a temporary table. It logs an XA transaction when that is prepared. Nothing at the
// start of a transaction tells, so no row is emitted before its outcome is known:
//
//   - The events of a transaction wait in memory for its end.
//   - If they are too many, a second connection reads ahead to the end, without decoding rows.
//   - The rows of an XA transaction are emitted at its XA COMMIT. The position records where they are, in case they must be read again.
//
// Rows of engines without transactions are logged apart from the transaction that wrote them, so no rollback concerns them.
//
// The parts work together as follows. admit gets each event first, and keeps it in the binlogGate, whose outcome notes
// what was rolled back. release passes the waiting events to handle, without the rows that were undone. foresee is the
// reading ahead, and decideDeferred handles XA COMMIT and XA ROLLBACK.

// mostWaitingBytes bounds the logged size of the events that wait for the end of their transaction, and also that of the events which
// wait for an XA COMMIT. Decoded rows take up to ten times as much.
const mostWaitingBytes = 4 << 20

// outcome collects what the events of one transaction say about its rows. It numbers the rows events of all tables from
// 0. For example, this transaction leaves undone as [[1, 3]], so only the events 0 and 3 take effect:
//
//	rows 0, SAVEPOINT a, rows 1, rows 2, ROLLBACK TO a, rows 3, COMMIT
type outcome struct {
	start  capture.Place     // of the transaction's first event
	bounds binlogTransaction // finds its beginning and its end
	rows   int               // the number of rows events so far

	savepoints []savepoint
	undone     [][2]int // the rolled-back rows events, as ascending half-open ranges
	// uncertain says that a ROLLBACK TO names no savepoint of the log. The server compares these names by a collation.
	uncertain bool
	// prepared has the ID of an XA transaction whose outcome is logged later.
	prepared string
	tables   []capture.QualifiedName // of the rows
	ended    bool
}

type savepoint struct {
	name string
	rows int // the number of rows events before it
}

// observe takes the next event of a file. The events between two transactions leave an outcome empty.
func (o *outcome) observe(file string, e *replication.BinlogEvent) {
	if payload, ok := e.Event.(*replication.TransactionPayloadEvent); ok {
		for _, inner := range payload.Events {
			o.observe(file, inner)
		}
		return
	}
	if o.ended || beginsAnother(e) {
		*o = outcome{}
	}
	o.ended = o.bounds.observe(e)
	if o.start.File == "" && (o.bounds.open || o.bounds.mysql != nil) {
		o.start = capture.Place{File: file, Offset: uint64(e.Header.LogPos - e.Header.EventSize)}
	}
	switch x := e.Event.(type) {
	case *replication.RowsEvent:
		o.rows++
		same := func(n capture.QualifiedName) bool {
			return n.Name == string(x.Table.Table) && n.Schema == string(x.Table.Schema)
		}
		if !slices.ContainsFunc(o.tables, same) {
			o.tables = append(o.tables, nameOf(x.Table))
		}
	case *replication.GenericEvent:
		if preparesXA(e) {
			o.prepared = o.bounds.xid
		}
	case *replication.QueryEvent: // the server generates these statements, always in this spelling
		text := string(x.Query)
		if name, ok := strings.CutPrefix(text, "SAVEPOINT "); ok {
			o.savepoints = append(o.savepoints, savepoint{savepointName(name), o.rows})
		} else if name, ok := strings.CutPrefix(text, "ROLLBACK TO "); ok {
			o.rollBackTo(savepointName(name))
		} else if text == "ROLLBACK" || strings.HasPrefix(text, "XA ROLLBACK ") {
			o.undoFrom(0)
		}
	}
}

// beginsAnother reports whether an event cannot continue a transaction. One that it interrupts was cut off by a crash of the server.
func beginsAnother(e *replication.BinlogEvent) bool {
	switch e.Event.(type) {
	case *replication.GTIDEvent, *replication.GtidTaggedLogEvent, *replication.MariadbGTIDEvent, *replication.RotateEvent:
		return true
	}
	return false
}

// savepointName removes the quotes, which depend on the session's settings.
func savepointName(quoted string) string { return (&tokens{rest: tokenize(quoted)}).next().text }

func (o *outcome) rollBackTo(name string) {
	for i, s := range slices.Backward(o.savepoints) {
		if strings.EqualFold(s.name, name) {
			o.savepoints = o.savepoints[:i+1]
			o.undoFrom(s.rows)
			return
		}
	}
	o.uncertain = true
}

// undoFrom marks the rows events from the number first up to the latest as rolled back.
func (o *outcome) undoFrom(first int) {
	for len(o.undone) > 0 && o.undone[len(o.undone)-1][0] >= first {
		o.undone = o.undone[:len(o.undone)-1]
	}
	o.undone = append(o.undone, [2]int{first, o.rows})
}

// keeps reports whether the rows event with this number has not been rolled back.
func (o *outcome) keeps(number int) bool {
	at, _ := slices.BinarySearchFunc(o.undone, number, func(r [2]int, number int) int { // the first range that ends after it
		if r[1] <= number {
			return -1
		}
		return 1
	})
	return at == len(o.undone) || number < o.undone[at][0]
}

// numberedEvent is an event with the number of rows events that precede it in its transaction.
type numberedEvent struct {
	*replication.BinlogEvent
	number int
}

// numbered appends an event, and the events within it if it is a compressed transaction. It leaves out those that mean nothing to handle.
func numbered(all []numberedEvent, e *replication.BinlogEvent, number int) []numberedEvent {
	switch x := e.Event.(type) {
	case *replication.TableMapEvent, *replication.RowsQueryEvent, *replication.MariadbAnnotateRowsEvent:
		return all
	case *replication.RowsEvent:
		if len(x.Rows) == 0 { // of a table that is not selected
			return all
		}
	case *replication.TransactionPayloadEvent:
		all = append(all, numberedEvent{e, number})
		for _, inner := range x.Events {
			all = numbered(all, inner, number)
			if _, rows := inner.Event.(*replication.RowsEvent); rows {
				number++
			}
		}
		return all
	}
	return append(all, numberedEvent{e, number})
}

func sizeOf(events []numberedEvent) (bytes int) {
	for _, e := range events {
		bytes += int(e.Header.EventSize)
		if x, ok := e.Event.(*replication.RowsEvent); ok { // a compressed event may be tiny
			bytes += len(x.Rows) * int(x.ColumnCount)
		}
	}
	return bytes
}

// binlogGate holds the events of the current transaction back.
type binlogGate struct {
	outcome
	waiting []numberedEvent
	bytes   int
	known   *outcome // the final outcome, if that was read ahead
	// preparedRows has the rows of XA transactions by their IDs, as far as preparedBytes allows.
	preparedRows  map[string]preparedRows
	preparedBytes int
}

type preparedRows struct {
	outcome
	events []numberedEvent
}

// admit takes the next event of the log, and passes those on to handle whose outcome is known.
func (f *follower) admit(ctx context.Context, e *replication.BinlogEvent) error {
	g := &f.gate
	if beginsAnother(e) && len(g.waiting) > 0 { // the waiting transaction was cut off, so none of its rows count
		g.undoFrom(0)
		if err := f.release(ctx, &g.outcome); err != nil {
			return err
		}
	}
	number := g.rows
	if g.ended || beginsAnother(e) {
		number, g.known = 0, nil
	}
	g.observe(f.here.File, e)
	count := len(g.waiting)
	g.waiting = numbered(g.waiting, e, number)
	g.bytes += sizeOf(g.waiting[count:])
	switch {
	case g.known != nil:
		return f.release(ctx, g.known)
	case g.ended && g.prepared != "":
		f.keepPrepared()
		return f.release(ctx, &g.outcome)
	case g.ended || !g.bounds.open:
		return f.release(ctx, &g.outcome)
	case g.bytes <= mostWaitingBytes:
		return nil
	}
	// Too many events wait, so a second connection reads ahead to the transaction's end. Meanwhile this connection is not
	// read, and the server may drop it. f.foreseen outlasts the session, so that the next one need not read ahead again.
	if f.foreseen == nil || f.foreseen.start != g.start || f.foreseenOn != f.serverID {
		known, err := f.foresee(ctx, g.start, nil, capture.Place{File: g.start.File, Offset: math.MaxUint64}, func(*outcome) bool { return true })
		if err != nil {
			return err
		}
		if known.start != g.start || known.bounds.name() != g.bounds.name() {
			return fmt.Errorf("a second connection has found another transaction at %s:%d, so the address may lead to several servers: %w",
				g.start.File, g.start.Offset, io.EOF)
		}
		f.foreseen, f.foreseenOn = known, f.serverID
	}
	g.known = f.foreseen
	return f.release(ctx, g.known)
}

// release passes the waiting events to handle, and empties the gate. It leaves out the rows that o shows to be rolled
// back, and all rows of a prepared XA transaction. It records such a transaction in Position.Deferred just before its
// last event, whose handling saves the position.
func (f *follower) release(ctx context.Context, o *outcome) error {
	g := &f.gate
	events := g.waiting
	g.waiting, g.bytes = events[:0], 0
	defer clear(events)
	for i, e := range events {
		if _, rows := e.Event.(*replication.RowsEvent); rows {
			if o.prepared != "" || !o.keeps(e.number) {
				continue
			}
			f.txn.repairIf(o.uncertain)
		}
		if g.ended && i == len(events)-1 && o.prepared != "" && o.rows > 0 {
			all := map[string]capture.DeferredXA{}
			maps.Copy(all, f.At.Deferred)
			all[o.prepared], f.At.Deferred = capture.DeferredXA{Start: o.start, ServerID: f.serverID, GTIDs: f.At.GTIDs, Tables: o.tables}, all
		}
		if err := f.handle(ctx, e.BinlogEvent); err != nil {
			return err
		}
	}
	return nil
}

// keepPrepared keeps the waiting rows of an XA transaction, if there is room. That saves reading them again.
func (f *follower) keepPrepared() {
	g := &f.gate
	if size := sizeOf(g.waiting); g.preparedBytes+size <= mostWaitingBytes {
		g.preparedRows[g.prepared] = preparedRows{g.outcome, slices.Clone(g.waiting)}
		g.preparedBytes += size
	}
}

// lookout returns a follower with which to read another part of the log. It does not decode rows.
func (f *follower) lookout() *follower {
	return &follower{Follower: f.Follower, Selection: f.Selection, config: f.config, flavor: f.flavor, skipsRows: true}
}

// foresee reads the log on another connection, and returns the final outcome of the first transaction for which wanted
// reports true. It fails with errNotInLog if there is none before end. The other arguments are those of scan.
func (f *follower) foresee(
	ctx context.Context, from capture.Place, after protocol.GTIDSet, end capture.Place, wanted func(*outcome) bool,
) (*outcome, error) {
	ahead, o, found := f.lookout(), &outcome{}, false
	err := ahead.scan(ctx, from, after, end, func(e *replication.BinlogEvent) error {
		if o.bounds.open && !o.ended && beginsAnother(e) && wanted(o) {
			o.undoFrom(0)
			found = true
		} else {
			o.observe(ahead.here.File, e)
			found = o.ended && wanted(o)
		}
		if found {
			return errCaughtUp
		}
		return nil
	})
	if err == nil && !found {
		err = errNotInLog
	}
	return o, err
}

var errNotInLog = errors.New("a transaction is no longer in the server's log")

// decideDeferred emits the rows of an XA transaction at its XA COMMIT, and forgets them at its XA ROLLBACK.
func (f *follower) decideDeferred(ctx context.Context, statement string) error {
	xid, rollback := strings.CutPrefix(statement, "XA ROLLBACK ")
	xid, commit := strings.CutPrefix(xid, "XA COMMIT ")
	if !rollback && !commit {
		return nil
	}
	g := &f.gate
	kept, isKept := g.preparedRows[xid]
	g.preparedBytes -= sizeOf(kept.events)
	delete(g.preparedRows, xid)
	d, deferred := f.At.Deferred[xid]
	if !deferred {
		return nil
	}
	f.At.Deferred = maps.Clone(f.At.Deferred)
	delete(f.At.Deferred, xid)
	if rollback || !slices.ContainsFunc(d.Tables, f.anySelects) {
		return nil
	}
	f.txn.open = true // it has rows now
	if isKept {
		return f.emitCommitted(ctx, &kept.outcome, kept.events)
	}
	err := f.emitAgain(ctx, xid, d)
	if !errors.Is(err, errNotInLog) {
		return err
	}
	return f.forEach(func() error {
		for _, name := range d.Tables {
			if err := f.miss(ctx, name, "an XA transaction was committed after the server had purged its rows from the log"); err != nil {
				return err
			}
		}
		return nil
	})
}

// emitAgain reads the rows of a committed XA transaction from the log, and emits them.
func (f *follower) emitAgain(ctx context.Context, xid string, d capture.DeferredXA) (err error) {
	var after protocol.GTIDSet
	if d.ServerID != f.serverID && d.GTIDs == nil {
		return errNotInLog
	} else if d.ServerID != f.serverID {
		if after, err = protocol.ParseGTIDSet(f.flavor, strings.Join(strings.Fields(*d.GTIDs), "")); err != nil {
			return err
		}
	}
	o, err := f.foresee(ctx, d.Start, after, f.here, func(o *outcome) bool { return o.prepared == xid })
	if refusal, ok := errors.AsType[*protocol.MyError](err); ok && refusal.Code == errBinlogGone {
		return errNotInLog
	} else if err != nil {
		return err
	}
	var seen outcome
	err = f.read(ctx, o.start, nil, func(ctx context.Context, e *replication.BinlogEvent) error {
		events := numbered(nil, e, seen.rows)
		seen.observe(o.start.File, e)
		if err := f.emitCommitted(ctx, o, events); err != nil || !seen.ended {
			return err
		}
		return errCaughtUp
	})
	if errors.Is(err, errCaughtUp) {
		return nil
	}
	return err
}

// emitCommitted emits the rows among some events of an XA transaction, as if they were logged at the current place.
func (f *follower) emitCommitted(ctx context.Context, o *outcome, events []numberedEvent) error {
	for _, e := range events {
		if x, ok := e.Event.(*replication.RowsEvent); ok && o.keeps(e.number) {
			f.txn.repairIf(o.uncertain)
			if err := f.forEach(func() error { return f.rows(ctx, e.Header, x) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// preparesXA reports whether an event ends the first phase of an XA transaction. A commit in one phase has an event of the same type.
func preparesXA(e *replication.BinlogEvent) bool {
	x, ok := e.Event.(*replication.GenericEvent)
	return ok && e.Header.EventType == replication.XA_PREPARE_LOG_EVENT && len(x.Data) > 0 && x.Data[0] == 0
}
