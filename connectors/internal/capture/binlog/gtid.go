package binlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file finds the position in the log of whichever server answers. A set of GTIDs is valid on every server of a
// replication topology. A file and an offset are valid only on the server that wrote them.
//
// A GTID is the global ID of a transaction, and the position has the set of those that were read. A session calls
// checkServer first. A job without state then calls begin, which takes the end of the log or the configured start.
// Every session passes through resume, which notices a failover by the server's ID. The methods for an earlier start
// are in start.go.

// checkServer verifies that the server logs all changes with whole rows.
func (f *follower) checkServer(ctx context.Context) error {
	rows, err := f.query(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('log_bin', 'binlog_format', 'binlog_row_image', 'version', "+
		"'server_id', 'lower_case_table_names', 'gtid_mode', 'log_slave_updates', 'log_replica_updates', 'read_only')")
	if err != nil {
		return err
	}
	v := map[string]string{}
	for _, row := range rows {
		v[*row[0]] = *row[1]
	}
	if logs := v["log_bin"] + ", " + v["binlog_format"] + ", " + v["binlog_row_image"]; logs != "ON, ROW, FULL" {
		return fmt.Errorf("the server's log_bin, binlog_format and binlog_row_image are %s: set them to ON, ROW, FULL", logs)
	}
	id, _ := strconv.ParseUint(v["server_id"], 10, 32) // the server has printed this number
	f.serverID, f.foldsNames = uint32(id), v["lower_case_table_names"] != "0"
	if f.flavor, f.hasGTIDs = protocol.MySQLFlavor, v["gtid_mode"] == "ON"; strings.Contains(v["version"], "MariaDB") {
		f.flavor, f.hasGTIDs = protocol.MariaDBFlavor, true
	}
	if v["log_slave_updates"] == "ON" || v["log_replica_updates"] == "ON" {
		return nil
	}
	sources, err := f.queryAny(ctx, "SHOW REPLICA STATUS", "SHOW SLAVE STATUS")
	const unlogged = "the server is a replica that does not log the changes it replicates: start it with log_slave_updates " +
		"(log_replica_updates)"
	switch {
	case err != nil && dbserver.Temporary(err):
		return err
	case len(sources) > 0 && v["read_only"] != "OFF":
		return errors.New(unlogged)
	case len(sources) > 0:
		f.Context.Log.Warn(unlogged)
	case err != nil && v["read_only"] != "OFF": // the user may not ask
		f.Context.Log.Warn("the server is read-only, and log_slave_updates is off: if it is a replica, no changes will arrive")
	}
	return nil
}

// logStatus is the one row of SHOW MASTER STATUS: file, offset, included and excluded databases, and GTIDs of MySQL.
func (f *follower) logStatus(ctx context.Context) ([]*string, error) {
	rows, err := f.queryAny(ctx, "SHOW MASTER STATUS", "SHOW BINARY LOG STATUS") // the second from MySQL 8.4 on
	if err != nil || len(rows) == 0 {
		return nil, errors.Join(errors.New("cannot find the end of the server's log; the user needs the privilege REPLICATION CLIENT"), err)
	}
	return rows[0], nil
}

// end returns the end of the log. gtids is the set of executed transactions if the server is MySQL with GTIDs, and nil
// otherwise. With MariaDB or with GTIDs, queries already see all transactions before it.
func (f *follower) end(ctx context.Context) (at capture.Place, gtids *string, err error) {
	if f.flavor == protocol.MySQLFlavor {
		status, err := f.logStatus(ctx)
		if err != nil {
			return at, nil, err
		}
		if f.hasGTIDs {
			gtids = status[4]
		}
		return capture.Place{File: *status[0], Offset: dbserver.ToNumber(status[1])}, gtids, nil
	}
	rows, err := f.query(ctx, "SHOW STATUS LIKE 'Binlog\\_snapshot\\_%'") // the file, then the position
	if err != nil || len(rows) != 2 {
		return at, nil, errors.Join(errors.New("cannot find the end of the server's log"), err)
	}
	return capture.Place{File: *rows[0][1], Offset: dbserver.ToNumber(rows[1][1])}, nil, nil
}

// begin sets the position of a job without state, and lists its tables.
func (f *follower) begin(ctx context.Context) error {
	inspectAll := func() (all []*mysqlTable, _ error) {
		err := f.forEach(func() error {
			tables, err := f.inspectAll(ctx)
			all = append(all, tables...)
			return err
		})
		return all, err
	}
	var tables []*mysqlTable
	// The layouts must be those at the position, so they are read both before and after it.
	for stable := false; !stable; {
		before, err := inspectAll()
		if err != nil {
			return err
		}
		end, gtids, err := f.end(ctx)
		if err != nil {
			return err
		}
		f.At.File, f.At.LSN, f.At.GTIDs, f.At.ServerID = end.File, end.Offset, gtids, f.serverID
		if f.Logs() { // they may lack transactions before that place, so resume derives them from it
			f.At.GTIDs = nil
		}
		if tables, err = inspectAll(); err != nil {
			return err
		}
		stable = slices.EqualFunc(before, tables, func(a, b *mysqlTable) bool { return a.digest() == b.digest() })
	}
	// With a configured start, the position will be moved back from end, and the layouts may then be newer than the
	// position.
	end, earlier := f.At.Place(), f.Start != capture.BinlogStart{}
	for _, t := range tables {
		if f.Options != nil {
			f.adopt(t)
			if !f.At.Copied {
				id := f.id(t.QualifiedName)
				f.At.Schedule(capture.Snapshot{Table: id, Catalog: t.digest(), Overwrites: f.KeepsDeleted(f.At.Captured[id].Definition)})
			}
			continue
		}
		f.Selection = t.Of
		captured := t.captured()
		if earlier {
			captured.Described, captured.Hidden = end, t.knownHidden()
		}
		f.At.Capture(f.id(t.QualifiedName), captured)
		f.ScheduleFirst(f.Selection, f.id(t.QualifiedName), t.order)
	}
	if len(f.At.Snapshots) > 0 && !f.SnapshotOnly {
		if err := f.awaitPrepared(ctx); err != nil {
			return err
		}
	}
	f.At.ConsistentAtStart()
	if err := f.moveToStart(ctx); err != nil {
		return err
	}
	if err := f.resume(ctx); err != nil || !earlier || f.Options == nil {
		return err
	}
	return f.survey(ctx, tables, end)
}

// resume checks that the position is valid on this server, gives it GTIDs if it has none yet, and sets f.gtids.
//
// After a failover, the new server must have every transaction that the job has read, and reading resumes by GTIDs
// alone. The places of the position, of its snapshots and of its tables refer to the previous server's log, so resume
// clears them. It schedules a new snapshot of each table without a key that has depended on them.
func (f *follower) resume(ctx context.Context) (err error) {
	moved := f.At.ServerID != f.serverID
	switch f.gtids = nil; {
	case (moved || f.At.File == "") && (f.At.GTIDs == nil || !f.hasGTIDs):
		return fmt.Errorf("the position is in the log of server %d, and this is server %d; moving between servers needs GTIDs on both "+
			"(gtid_mode = ON): connect to the first server; if that is gone, %s", f.At.ServerID, f.serverID, f.LostAdvice(capture.StartOver))
	case !f.hasGTIDs:
		f.At.GTIDs = nil
		return nil
	case f.At.GTIDs == nil:
		if f.At.GTIDs, err = f.gtidsAt(ctx, capture.Place{File: f.At.File, Offset: f.At.LSN}); err != nil || f.At.GTIDs == nil {
			return err
		}
	}
	if f.gtids, err = protocol.ParseGTIDSet(f.flavor, strings.Join(strings.Fields(*f.At.GTIDs), "")); err != nil {
		return fmt.Errorf("%q is not a set of GTIDs for this server: %w", *f.At.GTIDs, err)
	}
	if err := f.checkCaughtUp(ctx); err != nil || !moved {
		return err
	}
	f.Context.Log.Info("resuming on another server", "server_id", f.serverID, "previous", f.At.ServerID, "gtids", *f.At.GTIDs)
	f.At.ServerID, f.At.File, f.At.LSN, f.At.Horizon = f.serverID, "", 0, nil
	f.At.Snapshots, f.lastRows = slices.Clone(f.At.Snapshots), capture.Place{}
	for i, s := range f.At.Snapshots {
		if s.File != "" { // a place in the other server's log; the snapshot is scheduled again
			f.At.Snapshots[i] = capture.Snapshot{Table: s.Table, After: s.After, Again: s.Again, Repeats: s.Repeats, Overwrites: s.Overwrites}
		}
	}
	for _, id := range f.At.CapturedIDs() {
		t := *f.At.Captured[id]
		t.Described, t.Surveyed, t.Joined = capture.Place{}, capture.Place{}, capture.Place{}
		f.At.Capture(id, t)
	}
	f.voidPlaces()
	return f.reloadAfterFailover(ctx)
}

// serverBehind is the error for a server that lacks transactions which the job has read. It is retried like a lost
// connection, since a replica may still catch up.
type serverBehind struct{ read, executed, advice string }

func (e *serverBehind) Error() string {
	return fmt.Sprintf("the job has read transactions that this server does not have (the job is at GTID %q, the server at %q): "+
		"let the replica catch up and resume the job; if they were lost in a failover, %s", e.read, e.executed, e.advice)
}

func (e *serverBehind) Unwrap() error { return io.EOF }

// checkCaughtUp returns a serverBehind error unless the server has executed all transactions in f.gtids.
func (f *follower) checkCaughtUp(ctx context.Context) error {
	text := "SELECT @@global.gtid_executed"
	if f.flavor == protocol.MariaDBFlavor {
		// The last logged GTID of each domain and server, and for domains older than the log the last replicated one.
		text = "SELECT CONCAT(@@global.gtid_binlog_state, ',', @@global.gtid_slave_pos)"
	}
	var executed string
	if err := f.pool.QueryRowContext(ctx, text).Scan(&executed); err != nil {
		return err
	}
	executed = strings.Trim(strings.Join(strings.Fields(executed), ""), ",")
	behind := &serverBehind{f.gtids.String(), executed, f.LostAdvice(capture.StartOver)}
	read, ok := f.gtids.(*protocol.MariadbGTIDSet)
	if !ok {
		all, err := protocol.ParseMysqlGTIDSet(executed)
		if err == nil && !all.Contain(f.gtids) {
			return behind
		}
		return err
	}
	for _, last := range read.Sets {
		if !slices.ContainsFunc(strings.Split(executed, ","), func(text string) bool {
			g, err := protocol.ParseMariadbGTID(text)
			return err == nil && g.ServerID == last.ServerID && g.Contain(last)
		}) {
			return behind
		}
	}
	return nil
}

// errCaughtUp is not a failure. A handler of events returns it to stop reading the log.
var errCaughtUp = errors.New("the log was read up to the wanted place")

// gtidsAt returns the GTIDs of the transactions before a place, or nil if they cannot be known.
func (f *follower) gtidsAt(ctx context.Context, at capture.Place) (*string, error) {
	if f.flavor == protocol.MariaDBFlavor {
		rows, err := f.query(ctx, "SELECT BINLOG_GTID_POS(?, ?)", at.File, at.Offset)
		if err != nil && !dbserver.Temporary(err) {
			f.Context.Log.Warn("the server does not tell the GTID of the position, so the job cannot move to another server", "error", err)
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		return rows[0][0], nil
	}
	var set protocol.GTIDSet // MySQL has no such function, but each file starts with the GTIDs of all earlier ones
	var txn binlogTransaction
	err := f.read(ctx, capture.Place{File: at.File, Offset: binlogFirstEvent}, nil,
		func(_ context.Context, e *replication.BinlogEvent) (err error) {
			end := uint64(e.Header.LogPos)
			if x, ok := e.Event.(*replication.PreviousGTIDsEvent); ok {
				set, err = protocol.ParseMysqlGTIDSet(x.GTIDSets)
			}
			_, compressed := e.Event.(*replication.TransactionPayloadEvent)
			if ends := txn.observe(e) || compressed; txn.anonymous {
				set = nil
				return errCaughtUp
			} else if ends && set != nil && end <= at.Offset {
				txn.addTo(set)
				txn = binlogTransaction{}
			}
			if err == nil && set != nil && end >= at.Offset {
				return errCaughtUp
			}
			return err
		})
	if !errors.Is(err, errCaughtUp) {
		return nil, err
	} else if set == nil {
		return nil, nil
	}
	return new(set.String()), nil
}
