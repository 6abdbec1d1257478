package binlog

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/internal/backoff"
)

// This file reads the first copy of a table with a key, for a consumer that must get each change once; see
// capture/log.go. A page is the result of one query for a range of keys. Each page must have its rows exactly as they
// were at one place of the binary log, so that the replay can drop the changes up to there. exactPages repeats tryPage
// until that place is certain.
//
// MariaDB reports the place for a transaction of InnoDB (beginInMariaDB). Otherwise the page is read within a window,
// which is the part of the log between a low and a high place:
//
//  1. openWindow chooses the low place. The query must see all transactions before it.
//  2. The query's transaction begins. For an engine without transactions, the query itself runs.
//  3. closeWindow takes the end of the log as the high place, and collects the table's changes within the window. The
//     query may have seen any of them, but none after the high place.
//  4. merge replaces the query's rows with the collected ones, by key. That makes the page exact for the high place.
//
// For example, the window has an update of key 5 and a delete of key 7. The page gets the logged row for 5 and no row
// for 7, whichever versions the query has returned.
//
// MySQL logs a transaction a moment before queries see it, so the end of its log is not a safe low place at once. But
// it commits in the order of the log, so the invisible transactions are the last ones, and it reports an upper bound of
// their number. If that is n, a place is safe if at least n logged transactions follow it. So a retry keeps its low
// place, and lets the log grow past it.
//
// An XA transaction logs its rows when it is prepared, which may be before the window. They count at its commit, which spoils
// the window if they were not read. So a retry also reads the log from the low place of the spoiled window.

// enumOrder and setOrder begin the ColumnOrder of an ENUM or a SET. The labels follow, separated by NUL. Apart from
// these, IntegerOrder and Bytewise, a ColumnOrder is SQL that converts a parameter to the column's type, so that the
// server can compare two values.
const enumOrder, setOrder = "#enum\x00", "#set\x00"

// orderOf returns how the server sorts the key of a table.
func (f *follower) orderOf(ctx context.Context, t *mysqlTable) (all []capture.ColumnOrder, _ error) {
	for _, at := range t.Of.KeyAt {
		var order string
		switch c := &t.columns[at]; {
		case capture.IsIntegerType(c.Type), c.Type == "bit", c.Type == "year":
			order = string(capture.IntegerOrder)
		case c.IsBytes(), c.Type == "date", c.Type == "datetime", c.Type == "timestamp":
			order = string(capture.Bytewise)
		case c.Labels != nil:
			order = "#" + c.Type + "\x00" + strings.Join(c.Labels, "\x00")
		case c.IsText():
			rows, err := f.query(ctx, "SELECT character_set_name, collation_name FROM information_schema.columns "+
				"WHERE table_schema = ? AND table_name = ? AND column_name = ?", t.Schema, t.Name, c.Name)
			if err != nil || len(rows) == 0 { // it has just been altered
				return nil, cmp.Or(err, capture.ErrNewSession)
			}
			order = fmt.Sprintf("CONVERT(? USING %s) COLLATE %s", *rows[0][0], *rows[0][1])
		case c.Type == "decimal":
			order = fmt.Sprintf("CAST(? AS DECIMAL(65, %d))", c.Scale)
		case c.Type == "float", c.Type == "double":
			order = "CONCAT(?) + 0e0"
		case c.Type == "time": // MySQL would take a bare parameter for a time of day
			order = "CAST(CONCAT(?) AS TIME(6))"
		default:
			order = "CAST(? AS " + c.Type + ")"
		}
		all = append(all, capture.ColumnOrder(order))
	}
	return all, nil
}

// above reports whether the server sorts a key after a bound.
func (f *follower) above(ctx context.Context, order []capture.ColumnOrder, key, bound []string) (bool, error) {
	for i, o := range order {
		a, b, result := key[i], bound[i], 0
		switch {
		case a == b:
		case o == capture.IntegerOrder:
			result = capture.CompareIntegers(a, b)
		case o == capture.Bytewise:
			result = strings.Compare(a, b)
		case strings.HasPrefix(string(o), enumOrder), strings.HasPrefix(string(o), setOrder):
			words := strings.Split(string(o[1:]), "\x00")
			c := mysqltype.Column{Type: words[0], Labels: words[1:]}
			_, x := c.Argument(a)
			_, y := c.Argument(b)
			result = capture.CompareIntegers(fmt.Sprint(x), fmt.Sprint(y))
		default:
			rows, err := f.query(ctx, fmt.Sprintf("SELECT (%s) > (%[1]s), (%[1]s) < (%[1]s)", o), a, b, a, b)
			if err != nil {
				return false, err
			}
			result = int(dbserver.ToNumber(rows[0][0])) - int(dbserver.ToNumber(rows[0][1]))
		}
		if result != 0 {
			return result > 0, nil
		}
	}
	return false, nil
}

// exactCopy describes a copy whose pages must be exact: the first copy of a table with a key, for a consumer that is a
// log.
type exactCopy struct {
	order  []capture.ColumnOrder
	innoDB bool
	from   capture.Place // the job has read the log up to here
}

// checkCommitOrder fails if a table needs an exactCopy, and the server's settings rule that out.
func (f *follower) checkCommitOrder(ctx context.Context, t *mysqlTable) error {
	id := f.id(t.QualifiedName)
	known := f.At.Captured[id]
	copied := known != nil && known.Definition != nil && f.At.FirstCopy(id, 0) < 0
	if !f.Logs() || len(t.key) == 0 || copied || f.SkipSnapshot && f.At.Selection == "" {
		return nil
	}
	rows, err := f.query(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name = 'binlog_order_commits' AND Value = 'OFF'")
	if len(rows) > 0 {
		return fmt.Errorf("the server's binlog_order_commits is OFF, so the first snapshot of %s could miss or repeat a change: "+
			"run SET PERSIST binlog_order_commits = ON", t.QualifiedName)
	}
	return err
}

// planExactCopy prepares the first pending snapshot, which is of t. The result is zero unless its pages must say what they have seen.
func (f *follower) planExactCopy(ctx context.Context, t *mysqlTable) (none exactCopy, _ error) {
	s := f.At.Snapshots[0]
	if !f.Logs() || s.Again {
		return none, nil
	}
	order, err := f.orderOf(ctx, t)
	if err != nil {
		return none, err
	}
	if c := f.At.Copies[s.Table]; c != nil && !slices.Equal(c.Order, order) {
		f.Context.Log.Info("a table is read again, because the order of its key has changed during its snapshot", "table", t.String())
		f.startOver(s)
		if err := f.savePosition(ctx); err != nil {
			return none, err
		}
	}
	rows, err := f.query(ctx, "SELECT 1 FROM information_schema.tables WHERE table_schema = ? AND table_name = ? AND engine = 'InnoDB'",
		t.Schema, t.Name)
	return exactCopy{order, len(rows) > 0, f.At.Place()}, err
}

// exactPages returns a reader whose pages record the place in the log that they have seen. If c is zero, it returns an ordinary reader.
func (f *follower) exactPages(t *mysqlTable, c exactCopy) capture.PageReader {
	if c.order == nil {
		return f.pagesOf(t)
	}
	r := &exactReader{exactCopy: c, table: t, follower: &follower{
		Follower: f.Another(), Selection: f.Selection, pool: f.pool, config: f.config, flavor: f.flavor, foldsNames: f.foldsNames,
		labels: map[string]*string{}, charsets: map[string]*serverCharset{},
	}}
	return func(ctx context.Context, p *capture.SnapshotPage) error {
		var low capture.Place
		r.spoiledLow = capture.Place{}
		for pauses := (backoff.Exponential{First: time.Millisecond, Longest: time.Second}); ; {
			err := r.inTransaction(ctx, func() error { return r.tryPage(ctx, p, &low) })
			if !errors.Is(err, errPageUncertain) && !dbserver.IsMySQLError(err, dbserver.DefinitionChanged) { // both come before the first row
				return err
			}
			if !pauses.Wait(ctx) {
				return ctx.Err()
			}
		}
	}
}

var errPageUncertain = errors.New("the place of the page in the log is not certain")

// exactReader reads the pages of an exactCopy.
type exactReader struct {
	*follower
	exactCopy
	table      *mysqlTable
	spoiledLow capture.Place // the low place of the present page's last spoiled window
}

// inTransaction lets one connection serve the queries of work, and ends the transaction that it may begin.
func (r *exactReader) inTransaction(ctx context.Context, work func() error) error {
	err := r.Server.InTime(ctx, 0, func(ctx context.Context) (err error) {
		r.conn, err = r.pool.Conn(ctx)
		return err
	})
	if err != nil {
		return err
	}
	defer r.conn.Close()
	err = work()
	if r.execute(ctx, "ROLLBACK") != nil {
		_ = r.conn.Raw(func(any) error { return driver.ErrBadConn }) // this error makes the pool discard the connection
	}
	return err
}

func (r *exactReader) beginPage(ctx context.Context) error {
	return r.execute(ctx, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY")
}

// beginInMariaDB begins the transaction of a page, and returns the place that the transaction has seen. The server may report a place
// after an XA COMMIT that queries do not see yet. Such a commit was either logged while the transaction began, or XA RECOVER has still
// listed it before. The error is errPageUncertain in both cases.
func (r *exactReader) beginInMariaDB(ctx context.Context) (seen capture.Place, _ error) {
	const commits = "SHOW GLOBAL STATUS LIKE 'Com\\_xa\\_commit'" // it counts the statements when they begin
	before, err := r.query(ctx, commits)
	if err != nil {
		return seen, err
	}
	low, _, err := r.end(ctx)
	if err != nil {
		return seen, err
	}
	prepared, err := r.query(ctx, "XA RECOVER")
	if err = cmp.Or(err, r.beginPage(ctx)); err != nil {
		return seen, err
	}
	after, err := r.query(ctx, commits)
	if err == nil {
		seen, _, err = r.end(ctx)
	}
	if err == nil && (len(prepared) > 0 || *before[0][1] != *after[0][1]) && r.from.Before(seen) {
		return seen, r.checkXACommits(ctx, prepared, low, seen)
	} else if err == nil {
		r.from = low
	}
	return seen, err
}

// checkXACommits fails with errPageUncertain if the log up to seen commits an XA transaction that ends after low, or is among the rows
// of XA RECOVER. It advances from to a place before which all commits are visible.
func (r *exactReader) checkXACommits(ctx context.Context, prepared [][]*string, low, seen capture.Place) error {
	var xids []string // as the log spells them
	for _, row := range prepared {
		data, length := *row[3], dbserver.ToNumber(row[1])
		xids = append(xids, fmt.Sprintf("X'%x',X'%x',%s", data[:length], data[length:], *row[0]))
	}
	ahead := r.lookout()
	var txn binlogTransaction
	return ahead.scan(ctx, r.from, nil, seen, func(e *replication.BinlogEvent) error {
		end := capture.Place{File: ahead.here.File, Offset: uint64(e.Header.LogPos)}
		if x, ok := e.Event.(*replication.QueryEvent); ok {
			xid, commits := strings.CutPrefix(string(x.Query), "XA COMMIT ")
			if commits && (low.Before(end) || slices.ContainsFunc(xids, func(listed string) bool { return strings.EqualFold(listed, xid) })) {
				return errPageUncertain
			}
		}
		if txn.observe(e) && !low.Before(end) {
			r.from = end
		}
		return nil
	})
}

// tryPage fills a page, or fails with errPageUncertain. low is kept between attempts, and is zero until one has chosen it.
func (r *exactReader) tryPage(ctx context.Context, p *capture.SnapshotPage, low *capture.Place) (err error) {
	if r.innoDB && r.flavor == protocol.MariaDBFlavor {
		if p.Seen.Place, err = r.beginInMariaDB(ctx); err != nil {
			return err
		}
		return r.pagesOf(r.table)(ctx, p)
	}
	w, err := r.openWindow(ctx, low)
	if err != nil {
		return err
	}
	where, args := r.keyRange(r.table, p.After, p.UpTo)
	limit := max(1, p.Limit)
	read := func(row func([]*string) bool) error {
		return r.selectRows(ctx, r.table, where+" LIMIT ?", append(args, limit), row)
	}
	if r.innoDB {
		err = r.beginPage(ctx)
	} else { // nothing keeps the rows as they are, so the query itself must lie between the places
		read, err = readAhead(read)
	}
	if err == nil {
		err = r.closeWindow(ctx, w)
	}
	if w.spoiled {
		r.spoiledLow, *low = w.low, capture.Place{}
	}
	if err != nil {
		return err
	}
	p.Seen.Place = w.high
	return r.merge(ctx, p, w.rows, limit, read)
}

// readAhead runs a query at once, and returns a function that passes on its rows. It stops where a page would overflow.
func readAhead(read func(row func([]*string) bool) error) (func(row func([]*string) bool) error, error) {
	var rows [][]*string
	var size capture.SnapshotPage
	err := read(func(row []*string) bool {
		rows, size.Bytes = append(rows, row), size.Bytes+capture.RowBytes(row)
		return !size.Overflows()
	})
	return func(row func([]*string) bool) error {
		for _, values := range rows {
			if !row(values) {
				break
			}
		}
		return nil
	}, err
}

// window has the changes of a table between two places.
type window struct {
	low, high capture.Place
	// checked is the end of the log when the window was opened. invisible is an upper bound of the transactions before
	// checked that queries could not see yet. It is counted down for each transaction between low and checked. If it stays
	// above 0, one before low may have been invisible.
	checked   capture.Place
	invisible int
	changedRows
}

// changedRows has what one or several transactions have done to a table.
type changedRows struct {
	// rows has the last version of each row that was changed, by the text of its key. It is nil for one that was deleted.
	rows    map[string][]*string
	spoiled bool // there are too many rows, or a statement whose effect on them is not plain
}

// add applies the changes of a later transaction.
func (w *window) add(later changedRows) {
	maps.Copy(w.rows, later.rows)
	w.spoiled = later.spoiled || len(w.rows) > capture.MostTouched
}

// openWindow begins a window at *low, which it sets to the end of the log if it is zero. It counts the transactions that may be logged
// but not yet visible. It fails with errPageUncertain if there are any, and the log has not grown past *low.
func (r *exactReader) openWindow(ctx context.Context, low *capture.Place) (w *window, err error) {
	w = &window{changedRows: changedRows{rows: map[string][]*string{}}}
	if w.checked, _, err = r.end(ctx); err != nil {
		return nil, err
	}
	*low = cmp.Or(*low, w.checked)
	w.low = *low
	if r.flavor == protocol.MariaDBFlavor {
		return w, nil
	}
	// A transaction owns its GTID, or counts as anonymous, from before it is logged until after its commit.
	owned, err := r.query(ctx, "SELECT @@global.gtid_owned")
	if err != nil {
		return nil, err
	}
	anonymous, err := r.query(ctx, "SHOW GLOBAL STATUS LIKE 'Ongoing\\_anonymous\\_transaction\\_count'")
	if err != nil {
		return nil, err
	}
	w.invisible = strings.Count(*owned[0][0], "#")
	for _, row := range anonymous {
		w.invisible += int(dbserver.ToNumber(row[1]))
	}
	if w.invisible > 0 && w.low == w.checked {
		return nil, errPageUncertain
	}
	return w, nil
}

// closeWindow sets w.high to the end of the log, and collects the table's changes up to there. It fails with errPageUncertain if the
// window is spoiled, or if a transaction before w.low may have been invisible to the page.
func (r *exactReader) closeWindow(ctx context.Context, w *window) (err error) {
	if w.high, _, err = r.end(ctx); err != nil || w.high == w.low {
		return err
	}
	var txn binlogTransaction
	var current changedRows
	prepared := map[string]changedRows{} // by the ID of an XA transaction
	err = r.scan(ctx, cmp.Or(r.spoiledLow, w.low), nil, w.high, func(e *replication.BinlogEvent) error {
		inside := !r.here.Before(w.low)
		return unpacked(e, func(e *replication.BinlogEvent) (err error) {
			switch x := e.Event.(type) {
			case *replication.RowsEvent:
				err = r.collect(ctx, &current, e.Header, x)
			case *replication.QueryEvent:
				text := string(x.Query)
				if xid, commits := strings.CutPrefix(text, "XA COMMIT "); commits {
					var known bool
					current, known = prepared[xid]
					current.spoiled = current.spoiled || !known
					delete(prepared, xid)
				} else if strings.HasPrefix(text, "ROLLBACK") && len(current.rows) > 0 || r.isNamedIn(text) {
					current.spoiled = true
				}
			}
			if !txn.observe(e) {
				return err
			}
			if preparesXA(e) {
				prepared[txn.xid] = current
				// Queries see no prepared rows, except in an engine without transactions.
				current = changedRows{spoiled: !r.innoDB && (current.spoiled || len(current.rows) > 0)}
			}
			if inside {
				w.add(current)
			}
			if inside && r.here.Before(w.checked) {
				w.invisible--
			}
			current = changedRows{}
			if w.spoiled {
				return errPageUncertain
			}
			return err
		})
	})
	if err == nil && w.invisible > 0 {
		return errPageUncertain
	}
	return err
}

// unpacked calls visit with an event, or with those of a compressed transaction.
func unpacked(e *replication.BinlogEvent, visit func(*replication.BinlogEvent) error) (err error) {
	payload, compressed := e.Event.(*replication.TransactionPayloadEvent)
	if !compressed {
		return visit(e)
	}
	for i := 0; err == nil && i < len(payload.Events); i++ {
		err = visit(payload.Events[i])
	}
	return err
}

func (r *exactReader) isNamedIn(statement string) bool {
	return slices.ContainsFunc(tokenize(statement), func(t token) bool { return strings.EqualFold(t.text, r.table.Name) })
}

// collect adds the rows of an event to c, if they belong to the table. Incomplete or too many rows spoil c.
func (r *exactReader) collect(ctx context.Context, c *changedRows, h *replication.EventHeader, e *replication.RowsEvent) error {
	t := r.table
	if c.spoiled || len(e.Rows) == 0 || r.id(nameOf(e.Table)) != r.id(t.QualifiedName) {
		return nil
	} else if c.rows == nil {
		c.rows = map[string][]*string{}
	}
	d := &rowDecoder{RowOrigin: t.RowOrigin, columns: t.columns}
	_, failed := e.Rows[0][0].(undecodable)
	c.spoiled = failed || !t.all.Fits(e.Table) || len(c.rows) > capture.MostTouched ||
		slices.ContainsFunc(e.SkippedColumns, func(skipped []int) bool { return len(skipped) > 0 }) ||
		h.EventType == replication.PARTIAL_UPDATE_ROWS_EVENT && d.hasPartialValues(e.Rows)
	for i := 0; i < len(e.Rows) && !c.spoiled; i++ {
		row, err := r.decodeRow(ctx, d, e.Table, e.Rows[i])
		if err != nil {
			return err
		}
		key := capture.QuotedKey(capture.RowKey(row, t.Of.KeyAt))
		if e.Type() == replication.EnumRowsEventTypeDelete || e.Type() == replication.EnumRowsEventTypeUpdate && i%2 == 0 {
			row = nil
		}
		c.rows[key] = row
	}
	return nil
}

// merge fills a page with the rows that read returns, of which there are at most limit. changed is window.rows. A row
// whose key is in changed is left out, and the rows of changed that lie in the page's range of keys are added at the
// end.
//
// If the query has stopped at its limit or overflowed, that range ends at the last key read, which is stored in p.Cut.
// The page's own rows no longer show where the next page must begin.
func (r *exactReader) merge(
	ctx context.Context, p *capture.SnapshotPage, changed map[string][]*string, limit int, read func(row func([]*string) bool) error,
) error {
	keyAt := r.table.Of.KeyAt
	var size capture.SnapshotPage // of the rows as they were read
	var last []*string
	err := read(func(row []*string) bool {
		last, size.Rows, size.Bytes = row, size.Rows+1, size.Bytes+capture.RowBytes(row)
		replaced := false
		if len(changed) > 0 {
			_, replaced = changed[capture.QuotedKey(capture.RowKey(row, keyAt))]
		}
		if !replaced {
			p.Add(row)
		}
		return !size.Overflows()
	})
	if err != nil {
		return err
	}
	end := p.UpTo
	p.Whole = size.Rows < limit && !size.Overflows()
	if !p.Whole {
		end = capture.RowKey(last, keyAt)
		p.Cut = end
	}
	for _, text := range slices.Sorted(maps.Keys(changed)) {
		row := changed[text]
		inside, beyond := row != nil, false
		if inside && p.After != nil {
			inside, err = r.above(ctx, r.order, capture.RowKey(row, keyAt), p.After)
		}
		if inside && end != nil {
			beyond, err = r.above(ctx, r.order, capture.RowKey(row, keyAt), end)
		}
		if err != nil {
			return err
		} else if inside && !beyond {
			p.Add(row)
		}
	}
	return nil
}
