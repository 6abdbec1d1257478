package binlog

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/go-sql-driver/mysql"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file runs a session: it connects, finds the position, reads the pending snapshots, and then streams the binary log. Each event
// passes admit (outcome.go) and then handle. At the end of a transaction, commit saves the position.
//
// The follower serves the sources of package database, which the whole package tells apart as follows:
//
//   - Changes reads declared columns. f.Options is nil. SharedChanges has several such selections, each with its f.Member.
//   - Capture reads whole tables with their schemas. f.Options is set.
//   - If f.Logs() is true, the consumer of Capture is itself a log, such as a topic, and must get each change once.
//
// The catalog is the server's information_schema, which shows tables as they are now. A layout lists a table's columns as they were at
// the position, f.At. A table map is the event that precedes logged rows, and gives their table and column types.

const (
	// binlogHeartbeats is how many heartbeats an idle server sends within Server.SilenceLimit, after which it counts as
	// gone.
	binlogHeartbeats = 12
	// binlogAhead is how many decoded events, of about 8 KB each, may wait for the follower.
	binlogAhead = 64
	// binlogFirstEvent is the offset of the first event in a file.
	binlogFirstEvent = 4
	// errBinlogGone is the server's error number for a position that it does not have.
	errBinlogGone = 1236
)

// follower captures tables of MySQL or MariaDB by reading the binary log as a replica does.
type follower struct {
	*capture.Follower
	*capture.Selection // the current one; see shared.go
	pool               *sql.DB
	impatientPool      *sql.DB // see ReadFirst

	lastJoined *capture.Place // caches findLastJoined

	conn       *sql.Conn // if set, it serves all queries
	config     *mysql.Config
	flavor     string
	serverID   uint32
	foldsNames bool // table names are case-insensitive
	hasGTIDs   bool
	slab       capture.RowSlab

	gtids    protocol.GTIDSet // At.GTIDs, parsed
	here     capture.Place    // the end of the current event
	decoders map[string]*rowDecoder
	labels   map[string]*string // see exactLabel
	txn      binlogTransaction
	warned   map[string]bool // the tables whose foreign keys were reported

	// See outcome.go.
	gate       binlogGate
	foreseen   *outcome // of the last transaction that was read ahead, on the server foreseenOn
	foreseenOn uint32
	skipsRows  bool

	// grants is what SHOW GRANTS has returned at the last review of the tables, and savedGrants the same as of the saved position.
	grants, savedGrants []string
	reviewedUpTo        capture.Place   // see privilegeStatement
	sequences           map[string]bool // see isSequence

	charsets   map[string]*serverCharset
	collations map[uint16]string // the character sets of those that statements have had

	// For Capture.
	held     []capture.Item // see hold
	lastRows capture.Place  // of a selected table
	repeats  bool           // an earlier session may have emitted rows of the next transaction

	// For a consumer that is a log.
	emitted emittedRows
	second  uint32 // the time of the current event
}

// connect opens the pool, which the caller must close.
func (f *follower) connect() (err error) {
	if f.config, err = f.Server.MySQLConfig(); err != nil {
		return err
	}
	// The log has MySQL's generated primary keys, so the catalog must show them. Other servers take that setting for a comment.
	const showKeys = " /*!80030 , show_gipk_in_create_table_and_information_schema = ON */"
	f.config.ParseTime, f.config.Params = false, map[string]string{"time_zone": "'+00:00'" + showKeys}
	if f.Impatient {
		f.config.Params["lock_wait_timeout"] = mysqlImpatience
	}
	connector, err := mysql.NewConnector(f.config)
	if err == nil {
		f.pool = sql.OpenDB(connector)
	}
	return err
}

// session runs until there is an error.
func (f *follower) session(ctx context.Context) (err error) {
	if err := f.connect(); err != nil {
		return err
	}
	defer f.pool.Close()
	if err := f.connectImpatiently(); err != nil {
		return err
	}
	defer f.impatientPool.Close()
	f.held, f.repeats = nil, true
	f.decoders, f.labels, f.txn = map[string]*rowDecoder{}, map[string]*string{}, binlogTransaction{}
	f.gate, f.here = binlogGate{preparedRows: map[string]preparedRows{}}, capture.Place{}
	f.grants, f.reviewedUpTo, f.sequences = f.savedGrants, capture.Place{}, map[string]bool{}
	f.charsets, f.collations = map[string]*serverCharset{}, map[uint16]string{}
	if err = f.prepare(ctx); err == nil {
		err = f.reportCascades(ctx)
	}
	if err == nil {
		err = f.Recopy(ctx)
	}
	if err == nil {
		err = f.ReadSnapshots(ctx, f, false)
	}
	if err != nil {
		return err
	}
	if f.finished() {
		return f.Finish(ctx)
	}
	f.here = capture.Place{File: f.At.File, Offset: f.At.LSN}
	if err := f.savePosition(ctx); err != nil {
		return err
	}
	defer f.saveCounts()
	return f.readPaced(ctx, f.here, f.gtids, f.admit, true)
}

// each calls row with the values of each row of a query, until it returns false. NULL is nil.
func (f *follower) each(ctx context.Context, text string, args []any, row func([]*string) bool) error {
	return f.Watch.Run(ctx, func(ctx context.Context) error { return f.eachUnwatched(ctx, f.Watch.Tag+text, args, row) })
}

func (f *follower) eachUnwatched(ctx context.Context, text string, args []any, row func([]*string) bool) error {
	query := f.pool.QueryContext
	if f.conn != nil {
		query = f.conn.QueryContext
	}
	rows, err := query(ctx, text, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	names, err := rows.Columns()
	scanned, places := make([]sql.NullString, len(names)), make([]any, len(names))
	for i := range places {
		places[i] = &scanned[i]
	}
	for more := true; more && err == nil && rows.Next(); {
		f.Watch.Heard()
		if err = rows.Scan(places...); err != nil {
			break
		}
		cells, texts := f.slab.Row(len(names))
		for i, v := range scanned {
			if v.Valid {
				texts[i], cells[i] = v.String, &texts[i]
			}
		}
		more = row(cells)
	}
	return cmp.Or(err, rows.Err())
}

func (f *follower) query(ctx context.Context, text string, args ...any) (rows [][]*string, err error) {
	err = f.each(ctx, text, args, func(row []*string) bool {
		rows = append(rows, row)
		return true
	})
	return rows, err
}

// queryAny returns the rows of the first statement that the server accepts. Versions spell some statements differently.
func (f *follower) queryAny(ctx context.Context, statements ...string) (rows [][]*string, err error) {
	for _, text := range statements {
		if rows, err = f.query(ctx, text); err == nil || dbserver.Temporary(err) {
			break
		}
	}
	return rows, err
}

// prepare checks the server, finds the position in its log, and lists the tables.
func (f *follower) prepare(ctx context.Context) error {
	if err := f.checkServer(ctx); err != nil {
		return err
	}
	var err error
	if f.At.Selection == "" && f.At.File == "" {
		err = f.begin(ctx)
	} else if err = f.resume(ctx); err == nil {
		err = f.forEach(func() error { return f.reconcile(ctx) })
	}
	if err == nil && !f.SnapshotOnly {
		f.here = f.At.Place()
		err = f.reviewPrivileges(ctx, false)
	}
	if err != nil {
		return err
	}
	f.At.Selection, f.At.Members, f.At.SingleTable = f.Name(), nil, capture.SingleTable{}
	for _, of := range f.Selections {
		if of.Member != "" {
			f.At.Selection, f.At.Members = capture.SharedSelection, append(f.At.Members, of.Member)
		}
	}
	return f.savePosition(ctx)
}

// id is the key in Position.Captured of a table of the current selection.
func (f *follower) id(n capture.QualifiedName) string {
	id := n.String()
	if f.foldsNames {
		id = strings.ToLower(id)
	}
	if f.Member != "" {
		return f.Member + " " + id
	}
	return id
}

// snapshot reads the first pending snapshot.
func (f *follower) snapshot(ctx context.Context, name capture.QualifiedName) error {
	t, err := f.inspect(ctx, name)
	if err != nil {
		return err
	} else if t == nil { // the log will report what happened to it
		return f.EndSnapshot(ctx)
	}
	if f.Keyless { // the snapshot replaces the transaction that has caused it
		if err := f.awaitLastRows(ctx); err != nil {
			return err
		}
	}
	return f.copyRows(ctx, t, nil)
}

// keyCondition compares the key with = or >. It is spelled out, because (a, b) > (?, ?) would not use the index.
func (f *follower) keyCondition(t *mysqlTable, operator string, key []string) (condition string, args []any) {
	var alternatives []string
	var equalArgs []any
	equal := ""
	for _, i := range t.order {
		c := &t.columns[t.Of.KeyAt[i]]
		place, arg := c.Argument(key[i])
		alternatives = append(alternatives, equal+dbserver.Enclose("`", c.Name)+" "+operator+" "+place)
		equal, equalArgs = equal+dbserver.Enclose("`", c.Name)+" = "+place+" AND ", append(equalArgs, arg)
		args = append(args, equalArgs...)
	}
	if operator == "=" {
		return alternatives[len(alternatives)-1], equalArgs
	}
	return strings.Join(alternatives, " OR "), args
}

type eventHandler func(context.Context, *replication.BinlogEvent) error

// read passes events to handle until there is an error. It starts after a set of GTIDs, or at a place if that is nil.
func (f *follower) read(ctx context.Context, from capture.Place, after protocol.GTIDSet, handle eventHandler) error {
	return f.readPaced(ctx, from, after, handle, false)
}

// readPaced streams events to handle, starting as read does. If paces is set, new events may wait in the socket until the job's next
// wave.
func (f *follower) readPaced(ctx context.Context, from capture.Place, after protocol.GTIDSet, handle eventHandler, paces bool) error {
	conn, err := (&net.Dialer{Timeout: f.Server.SilenceLimit()}).DialContext(ctx, "tcp", f.config.Addr)
	if err != nil {
		return err
	}
	paced := f.Pace(conn)
	if paces && paced != nil {
		conn = paced
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	syncer := replication.NewBinlogSyncer(f.replica(conn))
	defer syncer.Close()
	defer conn.Close()
	var stream *replication.BinlogStreamer
	position := fmt.Sprint(from.File, ":", from.Offset)
	if after != nil {
		position = "GTID " + after.String()
		stream, err = syncer.StartSyncGTID(after.Clone())
	} else {
		stream, err = syncer.StartSync(protocol.Position{Name: from.File, Pos: uint32(from.Offset)})
	}
	paced.Start()
	for err == nil {
		var e *replication.BinlogEvent
		if e, err = stream.GetEvent(ctx); err != nil {
			break
		}
		if err := handle(ctx, e); err != nil {
			return err
		}
	}
	if bad, ok := errors.AsType[*replication.EventError](err); ok { // its own text would show the row
		return fmt.Errorf("cannot decode the event that ends at offset %d: %s", bad.Header.LogPos, reasonOf(bad.Err))
	}
	switch refusal, ok := errors.AsType[*protocol.MyError](err); {
	case !ok:
		return fmt.Errorf("the replication connection was lost: %.300s: %w", err.Error(), io.EOF)
	case refusal.Code == errBinlogGone:
		return fmt.Errorf("the changes after %s are gone from this server's log, or were never in it (%w): let the server keep its log "+
			"longer; %s", position, err, f.LostAdvice(capture.StartOver))
	default:
		return &mysql.MySQLError{Number: refusal.Code, Message: refusal.Message}
	}
}

func (f *follower) replica(conn net.Conn) replication.BinlogSyncerConfig {
	var id [4]byte // a server disconnects a replica when another connects with the same ID
	_, _ = rand.Read(id[:])
	selected := map[capture.QualifiedName]bool{} // belongs to the library's goroutine
	return replication.BinlogSyncerConfig{
		ServerID: binary.BigEndian.Uint32(id[:]) | 1<<31, Flavor: f.flavor, Host: f.config.Addr,
		User: f.config.User, Password: f.config.Passwd, TLSConfig: f.config.TLS,
		TimestampStringLocation: time.UTC, RenderJSONAsMySQLText: true,
		HeartbeatPeriod: f.Server.SilenceLimit() / binlogHeartbeats, ReadTimeout: f.Server.SilenceLimit(),
		DisableRetrySync: true, DiscardGTIDSet: true, EventCacheCount: binlogAhead, Logger: slog.New(slog.DiscardHandler),
		// The library gets no second connection. It would use that to KILL the first one by its number, which may
		// belong to another client after a restart of the server.
		Dialer: func(context.Context, string, string) (first net.Conn, _ error) {
			if first, conn = conn, nil; first == nil {
				return nil, net.ErrClosed
			}
			return first, nil
		},
		RowsEventDecodeFunc: func(e *replication.RowsEvent, data []byte) error {
			at, err := e.DecodeHeader(data)
			if err != nil || f.skipsRows {
				return err
			}
			name := nameOf(e.Table)
			if _, known := selected[name]; !known {
				selected[name] = f.anySelects(name)
			}
			if !selected[name] {
				return nil
			}
			if err := e.DecodeData(at, data); err != nil { // the table may be one that has stopped
				e.Rows, e.SkippedColumns = [][]any{{undecodable(reasonOf(err.Error()))}}, nil
			}
			return nil
		},
	}
}

// undecodable is the only value of a rows event that the library has failed to decode. It has the reason.
type undecodable string

// reasonOf shortens an error of the library's decoder, which may continue with a row. The result does not pass for a lost connection.
func reasonOf(text string) string {
	text, _, _ = strings.Cut(text, ", data ")
	return fmt.Sprintf("%.100s", strings.ReplaceAll(text, "EOF", "end"))
}

func nameOf(m *replication.TableMapEvent) capture.QualifiedName {
	return capture.QualifiedName{Schema: string(m.Schema), Name: string(m.Table)}
}

// track advances f.here to the end of an event.
func (f *follower) track(e *replication.BinlogEvent) {
	switch x := e.Event.(type) {
	case *replication.RotateEvent:
		f.here = capture.Place{File: string(x.NextLogName), Offset: x.Position}
	case *replication.HeartbeatEvent: // it is not part of the log
	default:
		f.here.Offset = max(f.here.Offset, uint64(e.Header.LogPos))
	}
}

// handle processes one event that admit has passed on.
func (f *follower) handle(ctx context.Context, e *replication.BinlogEvent) (err error) {
	f.track(e)
	f.second = e.Header.Timestamp
	ends := f.txn.observe(e)
	switch x := e.Event.(type) {
	case *replication.RowsEvent:
		err = f.forEachJoined(func() error { return f.rows(ctx, e.Header, x) })
	case *replication.QueryEvent:
		err = f.queryEvent(ctx, x)
	case *replication.ExecuteLoadQueryEvent: // LOAD DATA in statement format; the library does not decode its text
		const headers = 19 + 26
		end := min(len(e.RawData), headers+int(x.StatusVars))
		schema, text, _ := bytes.Cut(e.RawData[end:], []byte{0})
		err = f.queryEvent(ctx, &replication.QueryEvent{StatusVars: e.RawData[min(headers, end):end], Schema: schema, Query: text})
	case *replication.RotateEvent:
		if !f.txn.open && f.gtids == nil {
			return f.commit(ctx)
		}
	case *replication.HeartbeatEvent: // the log may end with events that belong to no transaction
		if (f.At.Behind || f.RecopyDue()) && !f.txn.open && f.txn.mysql == nil && f.txn.mariadb == nil {
			f.here.Offset = max(f.here.Offset, uint64(e.Header.LogPos))
			return f.commit(ctx)
		}
	case *replication.GenericEvent:
		if e.Header.EventType == replication.INCIDENT_EVENT {
			err = f.incident(ctx)
		}
	}
	if err != nil || !ends {
		return err
	}
	return f.commit(ctx)
}

// queryEvent handles a logged statement.
func (f *follower) queryEvent(ctx context.Context, e *replication.QueryEvent) error {
	text := string(e.Query)
	if text == "BEGIN" || text == "COMMIT" {
		return nil
	} else if f.decideXA(text) {
		return f.decideDeferred(ctx, text)
	}
	s, err := f.statementOf(ctx, e)
	if err == nil {
		err = f.forEachJoined(func() error { return f.statement(ctx, s) })
	}
	if err == nil && !f.txn.open && privilegeWords.MatchString(text) {
		err = f.privilegeStatement(ctx, text)
	}
	return err
}

// incident handles an event that may concern any table.
func (f *follower) incident(ctx context.Context) (err error) {
	const what = "the server reports an incident in which it has failed to log a change"
	if f.Options == nil {
		return f.forEach(func() error {
			single := f.single(f.Selection)
			return f.sendGap(ctx, capture.QualifiedName{
				Schema: cmp.Or(f.Tables.Schema, single.Schema), Name: cmp.Or(f.Tables.Table, single.Name),
			}, what)
		})
	}
	for _, id := range f.At.CapturedIDs() {
		err = cmp.Or(err, f.miss(ctx, f.At.Captured[id].QualifiedName, what))
	}
	if err != nil {
		return err
	}
	return f.commit(ctx)
}

// finished reports whether a job has read all the snapshots that it is for. One that is postponed needs the log until it is due.
func (f *follower) finished() bool { return f.SnapshotOnly && len(f.At.Snapshots) == 0 }

// commit moves the position past the current transaction.
func (f *follower) commit(ctx context.Context) error {
	if f.txn.touched != nil {
		if err := f.repair(ctx, f.txn.touched); err != nil {
			return err
		}
	}
	if f.txn.anonymous {
		f.gtids, f.At.GTIDs = nil, nil
	} else if f.gtids != nil && f.txn.addTo(f.gtids) {
		f.At.GTIDs = new(f.gtids.String())
	}
	if f.txn.open {
		f.repeats, f.At.Within = false, nil
	}
	f.txn, f.At.File, f.At.LSN = binlogTransaction{}, f.here.File, f.here.Offset
	switch err := f.savePosition(ctx); {
	case err != nil:
		return err
	case f.finished() || f.RecopyDue():
		return capture.ErrNewSession
	case !f.SnapshotDue():
		return nil
	}
	if err := f.ReadSnapshots(ctx, f, true); err != nil {
		return err
	}
	return f.savePosition(ctx)
}

// savePosition emits the held events about tables, and then the position that includes them. It is called between two transactions.
func (f *follower) savePosition(ctx context.Context) error {
	if err := f.FindHorizon(ctx, f.LoggedUpTo); err != nil {
		return err
	}
	for _, e := range f.held {
		e.Undivided = true
		f.Push(e)
	}
	f.held, f.savedGrants = nil, f.grants
	return f.Save(ctx)
}

// sendGap reports that rows of a table have changed without being listed in the log.
func (f *follower) sendGap(ctx context.Context, table capture.QualifiedName, what string) error {
	if f.Options != nil {
		return f.reload(ctx, table, what)
	}
	return f.Send(ctx, f.Gap(f.Selection, table, what))
}
