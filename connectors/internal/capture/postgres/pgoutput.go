package postgres

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/flow"
)

// This file turns the messages of pgoutput into events. A transaction arrives as 'B' (begin), its changes ('I', 'U', 'D', and 'T' for
// TRUNCATE), and 'C' (commit). An 'R' message describes a relation, which is a table or a partition, before its first change.
//
// The code serves two kinds of consumers. A table with a Definition belongs to database.Capture, which follows whole tables with their
// schemas. A table without one belongs to a source with a fixed list of columns. Package capture further defines mirrors, archives and
// logs. The methods Logs and overwrites tell the last two.
//
// A change is not always emitted when it arrives:
//
//   - Its table may be postponed, because it was locked when a value had to be queried. The position then has a cursor for the table,
//     from which a later session replays the log for the postponed tables alone. replaying reports that this is such a session, and
//     passesOver that the change belongs to another session (postpone.go).
//   - It may be early, which means that it precedes a snapshot of its table. The snapshot has its new row, but cannot tell the consumer
//     to remove an old one. So an early change emits at most what removes a row.
//   - If the consumer is a log, the table's first snapshot may have read the row after the change. probe tells that for each key.

// postgresEpoch is 2000-01-01, from which the log counts its times.
const postgresEpoch = flow.Time(946_684_800_000)

// withinEvery is the number of messages between two positions within a transaction.
const withinEvery = 1024

// decoding is the state of one replication connection, which speaks version 1 of the pgoutput protocol.
type decoding struct {
	inside    bool      // a transaction is open
	committed flow.Time // its commit time
	commit    uint64    // the LSN of its commit record
	xid       uint32    // its ID
	change    uint64    // the LSN of the current message
	visible   bool      // queries are known to see it
	wholeOld  bool      // the old row of the current message has every column
	// emitted counts its messages by relation, including those of earlier sessions. repeated counts those that are still to come again.
	emitted, repeated map[uint64]int
	held              []wholeChange // of the current message
	messages          int

	relations map[uint64][]pgRelation // empty for a relation that is not captured
	lookUps   lookUpBatch
	labels    map[pgLabel]bool    // those that the catalog has had
	shapes    map[uint64]*pgShape // by the OIDs of types
}

// message reads the fields of a message. Reading past its end sets short and returns zeros.
type message struct {
	b     []byte
	short bool
	text  string // a copy of the end of the message, which the values of its tuples share
}

var errShort = errors.New("a replication message is truncated")

func (m *message) take(n uint64) (b []byte) {
	if n > uint64(len(m.b)) {
		m.b, m.short = nil, true
		return nil
	}
	b, m.b = m.b[:n], m.b[n:]
	return b
}

func (m *message) number(size uint64) (n uint64) {
	for _, c := range m.take(size) {
		n = n<<8 | uint64(c)
	}
	return n
}

func (m *message) name() string {
	name, rest, ok := bytes.Cut(m.b, []byte{0})
	m.b, m.short = rest, m.short || !ok
	return string(name)
}

// tuplePlaces returns the index of each column in names, or -1.
func tuplePlaces(columns, names []string) []int {
	places := make([]int, len(columns))
	for i, c := range columns {
		places[i] = slices.Index(names, c)
	}
	return places
}

// tuple reads a row, and returns its values at places.
func (m *message) tuple(places []int, slab *capture.RowSlab) []*string {
	if m.text == "" {
		m.text = string(m.b)
	}
	var onStack [32]tupleValue
	values := m.tupleValues(onStack[:0])
	row, texts := slab.Row(len(places))
	for i, at := range places {
		switch {
		case at < 0 || at >= len(values) || values[at].kind == 'u':
			row[i] = capture.Omitted
		case values[at].kind == 't':
			texts[i], row[i] = m.text[values[at].start:values[at].end], &texts[i]
		}
	}
	return row
}

// tupleValue locates a value in message.text. Its kind is 't' for text, 'n' for NULL and 'u' for an unchanged one.
type tupleValue struct {
	kind       byte
	start, end uint32
}

// tupleValues reads a row, and appends its values.
func (m *message) tupleValues(values []tupleValue) []tupleValue {
	const header = 5 // the kind and the length of a text
	n := m.number(2)
	rest := m.b // writing to m for each value would cost a write barrier
	for ; n > 0 && len(rest) > 0; n-- {
		if rest[0] != 't' {
			values, rest = append(values, tupleValue{kind: rest[0]}), rest[1:]
			continue
		}
		if len(rest) < header || uint64(binary.BigEndian.Uint32(rest[1:])) > uint64(len(rest)-header) {
			rest = nil
			break
		}
		start, size := uint32(len(m.text)-len(rest)+header), binary.BigEndian.Uint32(rest[1:])
		values, rest = append(values, tupleValue{'t', start, start + size}), rest[header+size:]
	}
	m.b, m.short = rest, m.short || n > 0
	return values
}

// decode handles one message of the replication stream.
func (f *follower) decode(ctx context.Context, m *message) error {
	if m.number(1) == 'k' { // a keepalive message says how far the server has read its log
		return f.reach(ctx, m.number(8))
	}
	if header := m.take(24); header != nil { // two positions, and the time
		f.change = binary.BigEndian.Uint64(header)
	}
	switch kind := m.number(1); kind {
	case 'B':
		f.begin(m)
		if f.replaying() && f.commit >= f.At.LSN {
			return f.advanceReplay(ctx, f.commit)
		}
	case 'C':
		m.take(9) // flags, and the start of the commit record
		if err := f.FindHorizon(ctx, f.logEnd); err != nil {
			return err
		}
		if err := f.noteLogged(ctx); err != nil {
			return err
		}
		f.inside = false
		if !f.replaying() {
			f.At.Committed = f.committed
		}
		return f.reach(ctx, m.number(8))
	case 'R':
		if oid, d := m.number(4), m.description(); !m.short {
			return f.describe(ctx, oid, d)
		}
	case 'I', 'U', 'D':
		err := f.once(m.number(4), func(r *pgRelation) error {
			rest := *m
			return f.decodeRow(ctx, r, &rest, kind)
		})
		f.messages++
		if err == nil && f.messages%withinEvery == 0 {
			f.markWithin()
		}
		return err
	case 'T':
		m.take(5) // the number of tables, and options
		for reported := map[*pgTable]bool{}; len(m.b) > 0; {
			oid := m.number(4)
			f.noteTruncate(oid)
			if err := f.once(oid, func(r *pgRelation) error { return f.truncate(ctx, r, reported) }); err != nil {
				return err
			}
		}
	}
	if m.short {
		return errShort
	}
	return nil
}

// begin handles the start of a transaction.
func (f *follower) begin(m *message) {
	f.commit, f.committed, f.xid = m.number(8), postgresEpoch+flow.Time(m.number(8)/1000), uint32(m.number(4))
	f.inside, f.visible, f.messages, f.repeated, f.lookUps.gathers = true, false, 0, nil, false
	clear(f.emitted)
	if w := f.At.Within; w != nil && w.Commit == f.commit {
		maps.Copy(f.emitted, w.Messages)
		f.repeated = maps.Clone(w.Messages)
	}
}

// once handles a message about a relation for each of its captured tables, unless an earlier session has done so.
// The server sends an interrupted transaction again from its start, so the messages that were already emitted are skipped by their count.
func (f *follower) once(oid uint64, handle func(*pgRelation) error) error {
	relations, described := f.relations[oid]
	if !described {
		return fmt.Errorf("the replication stream has a change of the relation %d, which it has not described", oid)
	}
	if f.repeated[oid] > 0 {
		f.repeated[oid]--
		return nil
	}
	f.held = f.held[:0]
	for i := range relations {
		r := &relations[i]
		if len(f.At.Cursors) > 0 && f.passesOver(r) { // only Capture postpones, and it has one table for a relation
			return nil
		}
		if f.ignores(r.table, oid) {
			if !r.keyed || !f.overwrites(r.table) {
				continue
			}
			r = new(*r)
			r.early = true // only its deletes count
		}
		if err := handle(r); errors.Is(err, capture.ErrLocked) {
			return f.metLock(r.table)
		} else if err != nil {
			return r.table.Of.Blame(err)
		}
	}
	f.emitHeld()
	f.emitted[oid]++
	return nil
}

// overwrites reports whether a table waits for a snapshot that will not remove the rows which are deleted meanwhile.
func (f *follower) overwrites(t *pgTable) bool {
	return t.reloading && slices.ContainsFunc(f.At.Snapshots, func(s capture.Snapshot) bool { return s.Overwrites && s.Table == t.id() })
}

// ignores reports whether a snapshot of a table has, or will have, the changes of the current transaction to a relation.
func (f *follower) ignores(t *pgTable, oid uint64) bool {
	pending := t.reloading
	if !pending && len(f.At.Snapshots) > 0 { // id allocates, and this runs for each change
		pending = t.Of.Keyless && f.At.Scheduled(t.id()) || t.Of.FollowsTruncate && f.At.AwaitsFirst(t.id())
	}
	if f.Logs() {
		pending = f.leftToCopy(t, oid)
	}
	if pending || len(f.At.Seen) == 0 {
		return pending
	}
	seen := f.At.Seen[t.id()]
	return seen != nil && seen.Sees(f.xid, f.commit)
}

// markWithin queues a position within the current transaction, so that a checkpoint can be taken before a large transaction ends. It does
// not wait for room in the queue.
func (f *follower) markWithin() {
	if !f.replaying() {
		f.At.Within = f.within()
	} else {
		f.At.Replayed(f.replay.tables, capture.Cursor{LSN: f.replay.lsn, Within: f.within()})
	}
	f.Saved = new(f.At)
	f.Push(capture.Item{At: f.Saved})
}

// reach advances the position, unless a transaction is open.
func (f *follower) reach(ctx context.Context, lsn uint64) error {
	if f.inside || lsn <= f.readUpTo() {
		return nil
	} else if f.replaying() {
		return f.advanceReplay(ctx, lsn)
	}
	f.At.LSN = lsn
	if f.At.Within != nil && lsn > f.At.Within.Commit {
		f.At.Within = nil
	}
	if f.withholds() {
		f.Saved = new(f.At)
		return nil
	}
	return f.Save(ctx)
}

// truncate handles the TRUNCATE of a table, or of one of its partitions. reported has the tables that the message has named.
func (f *follower) truncate(ctx context.Context, r *pgRelation, reported map[*pgTable]bool) error {
	t := r.table
	p, replayed := f.probe(ctx, t, r.oid)
	wasReadBefore := func(c capture.ReadRange) bool { return !p.Sees(c.ReadPoint) }
	switch {
	case reported[t]:
	case replayed && !slices.ContainsFunc(p.Ranges, wasReadBefore): // the consumer has only rows from after the TRUNCATE
	case r.early && f.overwrites(t): // the consumer keeps its rows
	case r.early:
		f.Context.Log.Warn("the table was truncated before its snapshot: if the sink has rows of an earlier job, the truncated ones stay there",
			"table", t.String())
	case t.Definition != nil && t.Partitioned && !t.Of.Options.IgnoresTruncate:
		return f.reloadNow(ctx, t, "it was truncated, as a whole or in a partition")
	case t.Definition != nil:
		f.show(t)
		f.Push(capture.Item{Kind: capture.EventTruncate, From: &t.RowOrigin, Time: f.committed})
	case t.Partitioned && t.Of.Reloads:
		reported[t] = true
		return f.readAgain(ctx, t, "the table was truncated, as a whole or in a partition")
	case t.Partitioned:
		f.Push(f.Gap(t.Of, t.QualifiedName, "the table was truncated, as a whole or in a partition"))
	default:
		f.Push(f.Truncation(t.Of, t.QualifiedName))
	}
	reported[t] = true
	return nil
}

// decodeRow handles an insert, an update or a delete. The old row is logged whole ('O'), as its key ('K'),
// or not at all.
// The new row has the form 'N'. letter is the kind of the message: 'I', 'U' or 'D'.
func (f *follower) decodeRow(ctx context.Context, r *pgRelation, m *message, letter uint64) error {
	var old []*string
	t, keyAt := r.table, r.table.Of.KeyAt
	form := m.number(1)
	logged := *m // at the tuple of row
	row := r.tuple(m, &f.slab)
	if form != 'N' {
		old = row
		if len(r.added) > 0 {
			r.clearAdded(old, form)
		}
		if letter != 'D' {
			m.take(1)
			logged = *m
			row = r.tuple(m, &f.slab)
		}
	}
	if m.short {
		return errShort
	}
	// A change is unidentified if the log does not say which row it affects: it lacks the key or, in a table without a key, the whole
	// row.
	unidentified := len(keyAt) == 0 && (letter != 'I' && form != 'O' || slices.Contains(old, capture.Omitted))
	f.wholeOld = r.logsWhole(form) && !slices.Contains(old, capture.Omitted)
	// The new row omits large values that have not changed. The old row may have them.
	for i, v := range old {
		if row[i] == capture.Omitted && v != nil { // an omitted value is never NULL, but a partition may log a key as a "whole" row
			row[i] = v
		}
		if v == capture.Omitted {
			old[i] = nil
		}
	}
	unidentified = unidentified || !capture.HasKey(row, keyAt) || len(keyAt) == 0 && slices.Contains(row, capture.Omitted)
	// A consumer that is a log must not get the part of a change that the table's first copy has already seen.
	if p, replayed := f.probe(ctx, t, r.oid); replayed && !unidentified {
		change, err := p.Unseen(capture.Item{Kind: capture.EventUpdate, Row: row, Before: old}, keyAt) // a delete has its old row as row too
		switch {
		case err != nil || change.Kind == 0:
			return err
		case change.Kind == capture.EventDelete:
			letter = 'D'
		case change.Kind == capture.EventInsert:
			letter, old = 'I', nil
		}
	}
	switch {
	case r.early && r.keyed && (f.overwrites(t) || t.unreadable):
		f.emitSkipped(r, old, row, letter)
		return nil
	case r.early:
		if old != nil && !unidentified && capture.HasKey(old, keyAt) && (letter == 'D' || !capture.SameKey(old, row, keyAt)) {
			f.emit(t, capture.EventDelete, nil, capture.OnlyKey(old, keyAt))
		}
		return nil
	case unidentified && t.Of.Keyless:
		return errNotWhole(t)
	case t.Of.Keyless:
		return f.holdWhole(ctx, r, old, row, letter)
	case unidentified && t.Definition != nil:
		return f.reloadUnidentified(ctx, t)
	case unidentified:
		return fmt.Errorf("a change of %s lacks the key %q: its primary key or replica identity was altered; "+
			"drop the slot, empty the sink, and start the job without its state", t.QualifiedName, t.Of.Key)
	case letter == 'D':
		f.emit(t, capture.EventDelete, nil, old)
		return nil
	}
	// An insert or an update with a key remains. The row has moved if the update has changed that key.
	moved := old != nil && !capture.SameKey(old, row, keyAt)
	found, err := true, error(nil)
	if slices.Contains(row, capture.Omitted) {
		found, err = f.fillIn(ctx, r, logged, row)
	}
	if err == nil && found && r.enums != nil {
		if err = f.checkLabels(ctx, r, row); t.reloading && !f.Logs() && !f.overwrites(t) {
			return err
		}
	}
	if err != nil {
		return err
	}
	if moved && (t.Definition == nil || !found && !f.isDropped(t)) {
		f.emit(t, capture.EventDelete, nil, old)
	}
	switch {
	case !found: // a later change has removed the row from the table, so the consumer is ahead of the log until that change is read
		f.At.Behind, f.At.Horizon = true, nil
	case letter == 'I':
		f.emit(t, capture.EventInsert, row, nil)
	case t.Definition != nil && (moved || form == 'O'):
		f.emit(t, capture.EventUpdate, row, old)
	default:
		f.emit(t, capture.EventUpdate, row, nil)
	}
	return nil
}

// emit passes on a change of the current transaction.
func (f *follower) emit(t *pgTable, kind capture.EventKind, row, before []*string) {
	if t.Definition == nil && kind == capture.EventDelete {
		row, before = before, nil
	} else if t.Definition != nil {
		f.show(t)
	}
	replaces := kind == capture.EventUpdate || kind == capture.EventInsert && f.At.Filling && len(t.key) > 0
	whole := before != nil && f.wholeOld
	f.Push(capture.Item{Kind: kind, Row: row, Before: before, Whole: whole, From: &t.RowOrigin, Time: f.committed, Replaces: replaces})
}

// origin describes the current message.
func (f *follower) origin(*capture.RowOrigin) *capture.Origin {
	return &capture.Origin{Position: f.change, Number: int64(f.xid), Transaction: fmt.Sprintf("%d:%d", f.xid, f.commit)}
}
