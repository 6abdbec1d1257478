package binlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file has the start of a job without state at an earlier place of the log.

// moveToStart moves the position from the end of the log to the configured start.
func (f *follower) moveToStart(ctx context.Context) error {
	switch {
	case f.Start.GTIDs != "" && !f.hasGTIDs:
		return errors.New("the start position is a set of GTIDs, but the server's gtid_mode is not ON")
	case f.Start.GTIDs != "":
		f.At.File, f.At.LSN, f.At.GTIDs = "", 0, &f.Start.GTIDs
	case f.Start.File != "":
		f.At.File, f.At.LSN, f.At.GTIDs = f.Start.File, uint64(max(f.Start.Offset, binlogFirstEvent)), nil
	case !f.Start.Time.IsZero():
		at, err := f.placeAt(ctx, f.Start.Time.Unix(), f.At.Place())
		if err != nil {
			return err
		}
		f.At.File, f.At.LSN, f.At.GTIDs = at.File, at.Offset, nil
	}
	return nil
}

// scan passes the events before end to visit, which may return errCaughtUp to stop. The other arguments are those of read.
func (f *follower) scan(
	ctx context.Context, from capture.Place, after protocol.GTIDSet, end capture.Place, visit func(*replication.BinlogEvent) error,
) error {
	f.here = from
	err := f.read(ctx, from, after, func(_ context.Context, e *replication.BinlogEvent) error {
		if err := visit(e); err != nil {
			return err
		}
		f.track(e)
		if _, idle := e.Event.(*replication.HeartbeatEvent); idle {
			f.here.Offset = max(f.here.Offset, uint64(e.Header.LogPos))
		}
		if !f.here.Before(end) {
			return errCaughtUp
		}
		return nil
	})
	if errors.Is(err, errCaughtUp) {
		return nil
	}
	return err
}

// placeAt returns the start of the first transaction that is not older than a second since 1970, or else end.
func (f *follower) placeAt(ctx context.Context, second int64, end capture.Place) (capture.Place, error) {
	now, err := f.query(ctx, "SELECT UNIX_TIMESTAMP()")
	if err != nil {
		return end, err
	} else if second > int64(dbserver.ToNumber(now[0][0])) {
		return end, errors.New("the start time is in the future by the server's clock")
	}
	files, err := f.query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return end, err
	}
	var from capture.Place
	created := second
	for i := len(files) - 1; i >= 0 && created >= second; i-- {
		from = capture.Place{File: *files[i][0], Offset: binlogFirstEvent}
		err := f.scan(ctx, from, nil, end, func(e *replication.BinlogEvent) error {
			if _, first := e.Event.(*replication.FormatDescriptionEvent); first {
				created = int64(e.Header.Timestamp)
				return errCaughtUp
			}
			return nil
		})
		if err != nil {
			return end, err
		}
	}
	if second > 0 && created > second && !strings.HasSuffix(from.File, ".000001") {
		return end, fmt.Errorf("the server's log begins after the start time, with %s at %d000 ms: start there or later, or with a snapshot",
			from.File, created)
	}
	found := end
	err = f.scan(ctx, from, nil, end, func(e *replication.BinlogEvent) error {
		switch e.Event.(type) {
		case *replication.GTIDEvent, *replication.GtidTaggedLogEvent, *replication.MariadbGTIDEvent:
			if int64(e.Header.Timestamp) >= second {
				found = f.here
				return errCaughtUp
			}
		}
		return nil
	})
	return found, err
}

// survey prepares Capture for a start in the past. The tables are defined as they are at end, so it searches the log from the position up
// to end for DDL. Rows that precede DDL on their table have unknown columns, so that table gets a snapshot in place of its changes. A
// renamed table gets one too.
func (f *follower) survey(ctx context.Context, tables []*mysqlTable, end capture.Place) error {
	written, doubtful := map[string]bool{}, map[string]bool{}
	var visit func(*replication.BinlogEvent) error
	visit = func(e *replication.BinlogEvent) (err error) {
		switch x := e.Event.(type) {
		case *replication.TransactionPayloadEvent:
			for i := 0; err == nil && i < len(x.Events); i++ {
				err = visit(x.Events[i])
			}
		case *replication.RowsEvent:
			written[f.id(nameOf(x.Table))] = true
		case *replication.QueryEvent:
			var s loggedStatement
			s, err = f.statementOf(ctx, x)
			names, moves := s.tokens().redefined()
			for _, t := range tables {
				id := f.id(t.QualifiedName)
				named := func(n capture.QualifiedName) bool { return f.covers(n, t.QualifiedName) }
				doubtful[id] = doubtful[id] || (moves || written[id]) && slices.ContainsFunc(names, named)
			}
		}
		return err
	}
	if err := f.scan(ctx, f.At.Place(), f.gtids, end, visit); err != nil {
		return err
	}
	for _, t := range tables {
		id := f.id(t.QualifiedName)
		entry := *f.At.Captured[id]
		entry.Surveyed = end
		f.At.Capture(id, entry)
		if doubtful[id] {
			f.Context.Log.Warn("a table was altered after the start position, so its earlier changes cannot be decoded: "+
				"a snapshot takes the place of its changes up to now", "table", t.String())
			f.At.Schedule(capture.Snapshot{Table: id, File: end.File, NotBefore: end.Offset, Catalog: t.digest()})
		}
	}
	return nil
}

// redefined returns the tables whose definitions or partitions a statement may change. One without a Name stands for a database.
// moves says that rows may pass from one to another.
func (p *tokens) redefined() (names []capture.QualifiedName, moves bool) {
	if p.accept("SET", "STATEMENT") {
		p.skipPast("FOR")
	}
	verb := p.next()
	p.skip("OR", "REPLACE", "ONLINE", "IGNORE", "UNIQUE", "FULLTEXT", "SPATIAL")
	what := p.next()
	p.conditional()
	switch {
	case !verb.isAny("CREATE", "ALTER", "DROP", "RENAME"):
	case what.isAny("DATABASE", "SCHEMA") && !verb.is("ALTER"):
		names = append(names, capture.QualifiedName{Schema: p.next().text})
	case what.is("INDEX") && p.skipPast("ON"), what.is("TABLE") && verb.is("CREATE"):
		names = append(names, p.table())
	case what.is("TABLE") && verb.is("ALTER"):
		name := p.table()
		c := p.alterTable(name)
		if c.rename != nil {
			names = append(names, *c.rename)
		}
		return append(append(names, name), c.losses...), c.rename != nil || len(c.losses) > 1
	case what.isAny("TABLE", "TABLES"):
		for _, item := range p.list() {
			names = append(names, item.table())
			if item.skipPast("TO") {
				names = append(names, item.table())
			}
		}
	}
	return names, verb.is("RENAME")
}

// surveyed reports whether the definitions of the tables already include the current statement.
func (f *follower) surveyed() bool {
	for _, t := range f.At.Captured {
		if t.Surveyed.File != "" && !t.Surveyed.Before(f.here) {
			return true
		}
	}
	return false
}
