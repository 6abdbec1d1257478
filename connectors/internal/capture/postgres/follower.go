package postgres

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/timeservice"
)

// This file runs a session, whose steps doc.go lists. The whole package uses these terms:
//
//   - Capture is the source database.Capture, which follows whole tables with their schemas. Its selection has Options, and its tables
//     have a Definition. The sources Changes and SharedChanges read fixed lists of columns, and have neither.
//   - The position, f.At, is the state that checkpoints store. To adopt the catalog is to replace the table definitions in the position
//     with the server's present ones.
//   - "The log" is the server's write-ahead log, and an LSN is an offset in it. A relation is a table or a partition.
//   - The consumer of Capture keeps a mirror, an archive or a log. A mirror has the same rows as the source. An archive also keeps rows
//     that the source has lost. "A log" (f.Logs), such as a Kafka topic, must get each change once, and cannot remove earlier rows.
//   - To void a table is to tell the consumer that the rows emitted so far no longer count.

// pgTransactionTimeoutSince is the first major version with the setting transaction_timeout.
const pgTransactionTimeoutSince = 17

// follower captures tables of PostgreSQL by logical replication.
type follower struct {
	*capture.Follower
	db  *pgconn.PgConn
	log *pgconn.PgConn // the replication connection; nil during a snapshot
	decoding
	slab capture.RowSlab

	tables   map[uint64][]*pgTable // the captured tables of all selections, by their OIDs and those of their partitions
	catalog  string                // the fingerprint of the catalog when the session began
	reading  pgReading             // the publication statistics that were read with that catalog; see filters.go
	statuses int                   // how many status updates were sent
	checkDue bool                  // the catalog is to be compared at the end of the current transaction
	warnedAt uint64                // how many bytes of log the slot retained at the last warning

	quiet  time.Duration // how long the replication connection has been waited for since its last message
	sender uint32        // the server's process of the last replication connection; 0 before the first

	paced *capture.PacedConn // the socket of that connection; nil without waves

	aheadUntil int64 // see lookAhead: when, on the monotonic clock, checkpoints stop waiting; 0 if they do not wait

	replay replay

	holder  slotHolder
	oldSlot bool // the job has no state, and reads a slot that has changes from before its start

	adoptAt uint64 // where in the log Capture adopts a catalog that has changed; 0 for nowhere
	adopts  bool   // the next session does so at once
	// adoptsEarly says that the log has not reached adoptAt before the session.
	adoptsEarly bool

	met   map[uint64]bool                 // the OIDs of the unknown relations for which meet has already ended a session
	shown map[uint64]*capture.TableSchema // by OID, the schema that show has emitted last, if it is not the table's present one

	failures     map[uint64]pgFailure // by the OIDs of the tables that they have stopped
	unidentified map[uint64]bool      // the OIDs of the tables with a logged change that did not identify its row
	doubts       map[pgDoubt]bool     // see readAgainOnce
	warnings     []string             // see warningsOf
	publishDue   bool                 // a new table was locked, so the next poll of the catalog starts a new session
	tidyAfter    uint64               // see unpublishUnselected: the LSN that a completed checkpoint must pass; 0 if nothing is due

	partitioned bool // at least one captured table is partitioned
	synchronous bool // the server may count the replication connection as a synchronous standby
}

func (f *follower) connect(ctx context.Context, replication bool) (*pgconn.PgConn, error) {
	if err := f.Server.CheckPostgresFiles(); err != nil {
		return nil, err
	}
	c, err := pgconn.ParseConfig(f.Server.URL)
	if err != nil {
		return nil, fmt.Errorf("cannot parse the connection options of %v", f.Server) // the driver's error shows the password
	}
	// Both connections must print values alike.
	maps.Copy(c.RuntimeParams, map[string]string{
		"DateStyle": "ISO", "TimeZone": "UTC", "bytea_output": "hex", "extra_float_digits": "3", "client_encoding": "UTF8",
	})
	// The log has all rows, whatever the policies say. This makes a query fail that would see only some of them.
	c.RuntimeParams["row_security"] = "off"
	if replication {
		c.RuntimeParams["replication"] = "database"
		c.RuntimeParams["client_min_messages"] = "warning" // see publicationMissed
	}
	if f.Impatient && !replication {
		c.RuntimeParams["lock_timeout"], c.RuntimeParams["jit"] = pgImpatience, "off" // see stableCatalog
	}
	if replication {
		c.DialFunc = f.gathering(c.DialFunc)
	}
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, f.Server.SilenceLimit())
	conn, err := pgconn.ConnectConfig(ctx, c)
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && strings.HasPrefix(pg.Message, "unsupported startup parameter") {
		return nil, fmt.Errorf("%v is a connection pooler (%s): give the source the host and the port of PostgreSQL itself", f.Server, pg.Message)
	}
	if err != nil || majorVersion(conn.ParameterStatus("server_version")) < pgTransactionTimeoutSince {
		return conn, err
	}
	// The snapshot of a table without a key is one transaction, and so is the decoding of one.
	err = f.Server.InTime(ctx, 0, func(ctx context.Context) error { return conn.Exec(ctx, "SET transaction_timeout = 0").Close() })
	if err != nil {
		_ = conn.Close(ctx) // the first error is returned
		return nil, err
	}
	return conn, nil
}

// session runs until there is an error.
func (f *follower) session(ctx context.Context) (err error) {
	f.Impatient = false // the first publication must wait for its tables
	if f.db, err = f.connect(ctx, false); err != nil {
		return err
	}
	defer func() { _ = f.db.Close(ctx) }() // the session has ended, and its error is returned
	f.log, f.decoding, f.KeepAlive = nil, decoding{relations: map[uint64][]pgRelation{}, emitted: map[uint64]int{}}, nil
	f.labels, f.shapes, f.doubts = map[pgLabel]bool{}, map[uint64]*pgShape{}, map[pgDoubt]bool{}
	if err := f.endOldSender(ctx); err != nil {
		return err
	}
	if err := f.checkHolder(ctx); err != nil {
		return err
	}
	if err = f.prepare(ctx); err == nil && !f.replaying() {
		err = f.Recopy(ctx)
	}
	f.Impatient = f.Turns.All
	if err == nil && f.Impatient {
		err = f.execute(ctx, "SET lock_timeout = '"+pgImpatience+"'")
	}
	if err == nil && !f.replaying() {
		err = f.ReadSnapshots(ctx, f, false)
	}
	if err == nil && f.SnapshotOnly {
		return f.Finish(ctx)
	}
	if err == nil {
		err = f.FindHorizon(ctx, f.logEnd)
	}
	if err == nil {
		err = f.Save(ctx)
	}
	if err != nil {
		return err
	}
	if f.log, err = f.connect(ctx, true); err != nil {
		return err
	}
	defer f.log.Close(ctx) // the session has ended, and its error is returned
	f.sender, f.quiet = f.log.PID(), 0
	conn := f.log.Conn()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	f.KeepAlive = f.status
	f.paced.Start()
	err = f.write(&pgproto3.Query{String: fmt.Sprintf(`START_REPLICATION SLOT "%s" LOGICAL %s (proto_version '1', publication_names '%s')`,
		f.Slot, lsnText(f.readUpTo()), strings.ReplaceAll(dbserver.Enclose(`"`, f.Publication), "'", "''"))})
	for err == nil {
		err = f.receive(ctx)
	}
	f.showPresent()
	if f.inside { // the next session continues after the last message
		f.markWithin()
	}
	return err
}

func lsnText(lsn uint64) string { return fmt.Sprintf("%X/%X", lsn>>32, uint32(lsn)) }

// endOldSender ends the server's process of the previous session, if that still holds the slot. After a connection has
// fallen silent it would hold it for wal_sender_timeout, which may be unlimited.
func (f *follower) endOldSender(ctx context.Context) error {
	if f.sender == 0 {
		return nil
	}
	_, err := f.query(ctx, "SELECT pg_terminate_backend(active_pid) FROM pg_replication_slots "+
		"WHERE slot_name = $1 AND active_pid::bigint = $2", f.Slot, fmt.Sprint(f.sender))
	if err != nil && dbserver.Temporary(err) {
		return err
	}
	f.sender = 0
	return nil // without the privilege, the session waits for the slot
}

// each calls row with the values of each row of a query, until it returns false.
func (f *follower) each(ctx context.Context, text string, args []string, row func([]*string) bool) error {
	return f.eachBytes(ctx, text, args, func(values [][]byte) bool { return row(f.slab.CopyOf(values)) })
}

func (f *follower) query(ctx context.Context, text string, args ...string) (rows [][]*string, err error) {
	err = f.each(ctx, text, args, func(row []*string) bool {
		rows = append(rows, row)
		return true
	})
	return rows, err
}

// awaitVisible waits until queries see the current transaction. It appears in the log a moment earlier, and holds the
// lock on its ID until then.
func (f *follower) awaitVisible(ctx context.Context) error {
	const checkEvery = 100 // rounds, of 10 ms each
	for round := 1; !f.visible; round++ {
		if round%checkEvery == 0 && f.log != nil { // the commit may be waiting for the job, if that has just become a synchronous standby
			if err := cmp.Or(f.checkSynchronous(ctx), f.sendStatus()); err != nil {
				return err
			}
		}
		held, err := f.query(ctx, "SELECT pg_sleep(0.01) FROM pg_locks WHERE transactionid = $1::xid AND mode = 'ExclusiveLock'",
			fmt.Sprint(f.xid))
		if err != nil {
			return err
		}
		f.visible = len(held) == 0
	}
	return nil
}

// index fills f.tables, so that each table is found by its own OID and by those of its partitions.
func (f *follower) index(tables []*pgTable) {
	f.tables = map[uint64][]*pgTable{}
	f.partitioned = slices.ContainsFunc(tables, func(t *pgTable) bool { return t.Partitioned })
	for _, t := range tables {
		for _, oid := range t.members() {
			f.tables[oid] = append(f.tables[oid], t)
		}
	}
}

// tablesOf returns the captured tables that a relation of the log is, or is a partition of.
func (f *follower) tablesOf(ctx context.Context, oid uint64) ([]*pgTable, error) {
	if tables := f.tables[oid]; tables != nil || !f.partitioned {
		return tables, nil
	}
	if err := f.awaitVisible(ctx); err != nil { // it may be a partition that is newer than the session
		return nil, err
	}
	rows, err := f.query(ctx, "SELECT relid::oid FROM pg_partition_ancestors($1::oid::regclass)", fmt.Sprint(oid))
	for _, row := range rows {
		if tables := f.tables[dbserver.ToNumber(row[0])]; tables != nil {
			return tables, err
		}
	}
	return nil, err
}

func (f *follower) write(m pgproto3.FrontendMessage) error {
	f.log.Frontend().Send(m)
	return f.log.Frontend().Flush()
}

// status tells the server how far its log was received, and how much of it may be discarded. It asks a quiet server to
// reply.
func (f *follower) status(ctx context.Context) error {
	f.replay.pollDue = true
	if f.statuses++; f.statuses%catalogEvery == 0 {
		f.checkDue = true
		if err := f.checkSlot(ctx); err != nil {
			return err
		}
	}
	return f.sendStatus()
}

// statusUpdate encodes a standby status update. It reports durable as flushed, which lets the server discard its log up to that LSN.
func (f *follower) statusUpdate(durable uint64) *pgproto3.CopyData {
	b := []byte{'r'}
	for _, n := range []uint64{f.readUpTo(), durable, durable, uint64(timeservice.Wall{}.Now()-postgresEpoch) * 1000} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	var reply byte
	if f.quiet > 0 {
		reply = 1
	}
	return &pgproto3.CopyData{Data: append(b, reply)}
}

// checkSilence fails if the server has long ignored the requests for a reply. It may do so while it decodes a large
// transaction.
func (f *follower) checkSilence(ctx context.Context) error {
	if f.quiet < f.Server.SilenceLimit()/3*dbserver.SilentChecks {
		return nil
	}
	busy, err := f.query(ctx, "SELECT FROM pg_stat_activity WHERE pid::bigint = $1 AND "+dbserver.PostgresBusy, fmt.Sprint(f.sender))
	if err != nil || len(busy) > 0 {
		f.quiet /= 2 // what it sends after that work needs time to arrive
		return err
	}
	return fmt.Errorf("%v has not answered on the replication connection within %v: %w", f.Server, f.quiet, dbserver.ErrSilent)
}

// extendDeadline sets the time of the next status update. A deadline on the connection is much cheaper than a context for each message.
func (f *follower) extendDeadline() error {
	return f.log.Conn().SetReadDeadline(timeservice.Wall{}.Now().Std().Add(capture.StatusEvery))
}

// receive handles messages until a status update is due, and sends it.
func (f *follower) receive(ctx context.Context) error {
	err := f.extendDeadline()
	for f.quiet += capture.StatusEvery; err == nil; f.quiet = 0 {
		var m pgproto3.BackendMessage
		if m, err = f.log.ReceiveMessage(context.Background()); pgconn.Timeout(err) {
			if err := f.checkSilence(ctx); err != nil {
				return err
			}
			if err := f.status(ctx); err != nil {
				return err
			}
			if f.quiet > 0 { // the log's turn may end within a record that the server has not flushed whole
				f.Turns.ResumeAt = capture.Place{}
			}
			return f.betweenTransactions(ctx)
		}
		switch m := m.(type) {
		case *pgproto3.CopyBothResponse: // the slot is ours now, but another reader may have advanced it before
			_, err = f.findSlot(ctx)
		case *pgproto3.CopyData:
			if err = f.take(ctx, m.Data); err == nil {
				err = f.AwaitRoom(ctx)
			}
			if err == nil {
				err = f.betweenTransactions(ctx)
			}
		case *pgproto3.NoticeResponse:
			if m.Routine == "LoadPublications" && !f.replaying() {
				err = f.publicationMissed(ctx)
			}
		case *pgproto3.ErrorResponse:
			err = pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyDone, *pgproto3.CommandComplete: // the server is shutting down
			err = io.EOF
		}
	}
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && pg.Code == "55000" { // the slot may have been invalidated
		_, lost := f.findSlot(ctx)
		return cmp.Or(lost, err)
	} else if ok && pg.Code == "42704" && slices.Contains(missingPublication, pg.Routine) {
		return f.skipUnpublished(ctx)
	}
	return err
}

// betweenTransactions ends the session if the catalog has changed, a copy was requested or a postponed table can be replayed. It also
// gives the snapshots their turn.
func (f *follower) betweenTransactions(ctx context.Context) error {
	if f.inside || f.replaying() {
		return nil
	}
	if err := f.pollLocks(ctx); err != nil {
		return err
	}
	switch {
	case f.RecopyDue():
		return capture.ErrNewSession
	case f.adoptAt != 0 && f.At.LSN >= f.adoptAt:
		f.adopts = true
		return capture.ErrNewSession
	case f.adoptAt == 0 && f.checkDue:
		if err := f.checkCatalog(ctx); err != nil {
			return err
		}
	}
	if !f.SnapshotDue() {
		return nil
	}
	return f.takeTurn(ctx)
}

// checkCatalog looks for changes of the catalog since the session began. After a change, Capture first reads the log up to its present
// end with the old definitions. The other sources start a new session at once.
func (f *follower) checkCatalog(ctx context.Context) error {
	f.checkDue = false
	now, err := f.readCatalog(ctx)
	if err != nil {
		return err
	}
	if now.fingerprint() == f.catalog && !f.publishDue {
		f.takeReading(now.reading, now.tables)
		if now.reading.missedEntry { // the status shows the warnings even if the log is idle
			return f.Save(ctx)
		}
		return f.unpublishUnselected(ctx, &now)
	}
	if f.Selections[0].Options == nil {
		return capture.ErrNewSession
	}
	end, err := f.logEnd(ctx)
	f.adoptAt = end.Offset
	return err
}
