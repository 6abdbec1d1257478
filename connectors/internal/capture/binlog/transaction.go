package binlog

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/internal/backoff"
)

// This file finds the boundaries of transactions, and repairs rows whose values the log does not tell, as after a rollback to an unknown
// savepoint. touch records the keys of such rows. When the transaction ends, repair queries each key, and emits its current row or a
// delete.

// binlogTransaction tracks the current transaction of the log.
type binlogTransaction struct {
	open      bool // statements do not end it
	anonymous bool // it has no GTID
	mysql     *replication.GTIDEvent
	mariadb   *protocol.MariadbGTID
	counted   map[uint64]int // see countRow

	xid string // of an XA transaction

	// revocable says that the log does not tell what has become of some rows. Their keys are recorded in touched, and they are read from
	// the table when the transaction ends.
	revocable bool
	touched   capture.TouchedRows
}

// repairIf makes the following rows revocable if their outcome is uncertain.
func (t *binlogTransaction) repairIf(uncertain bool) { t.revocable = t.revocable || uncertain }

// name returns the GTID, or nothing if there is none.
func (t *binlogTransaction) name() string {
	if t.mariadb != nil {
		return t.mariadb.String()
	} else if t.mysql != nil {
		return fmt.Sprint(t.mysql.SID, t.mysql.Tag, t.mysql.GNO)
	}
	return ""
}

// observe follows the boundaries of transactions, and reports whether an event ends one.
func (t *binlogTransaction) observe(e *replication.BinlogEvent) (ends bool) {
	switch x := e.Event.(type) {
	case *replication.GTIDEvent:
		*t = binlogTransaction{mysql: x, anonymous: e.Header.EventType == replication.ANONYMOUS_GTID_EVENT}
	case *replication.GtidTaggedLogEvent:
		*t = binlogTransaction{mysql: &x.GTIDEvent}
	case *replication.MariadbGTIDEvent:
		*t = binlogTransaction{mariadb: &x.GTID, open: !x.IsStandalone()}
	case *replication.XIDEvent:
		return true
	case *replication.GenericEvent:
		return e.Header.EventType == replication.XA_PREPARE_LOG_EVENT
	case *replication.QueryEvent: // the server generates these statements, always in this spelling
		starts := func(prefix string) bool { return bytes.HasPrefix(x.Query, []byte(prefix)) }
		switch {
		case string(x.Query) == "BEGIN", starts("XA START "):
			t.open = true
		case starts("XA END "):
			t.xid = string(x.Query[len("XA END "):])
		case string(x.Query) == "COMMIT", string(x.Query) == "ROLLBACK", starts("XA COMMIT "), starts("XA ROLLBACK "):
			return true
		}
		return !t.open
	}
	return false
}

// addTo adds the GTID to a set of the same flavor, and reports whether there is one.
func (t *binlogTransaction) addTo(set protocol.GTIDSet) bool {
	switch s := set.(type) {
	case *protocol.MysqlGTIDSet:
		if t.mysql != nil {
			s.AddGTIDWithTag([16]byte(t.mysql.SID), t.mysql.Tag, t.mysql.GNO)
		}
	case *protocol.MariadbGTIDSet:
		if t.mariadb != nil {
			s.Sets[t.mariadb.DomainID] = t.mariadb.Clone()
		}
	}
	return t.mysql != nil || t.mariadb != nil
}

// touch records the key of a row that is to be repaired. Beyond capture.MostTouched keys, the table's entry becomes nil and stays so,
// which means that any of its rows may be affected.
func (t *binlogTransaction) touch(table string, key []string) {
	if t.touched == nil {
		t.touched = capture.TouchedRows{}
	}
	if keys, seen := t.touched[table]; len(keys) >= capture.MostTouched || seen && keys == nil {
		t.touched[table] = nil
	} else {
		t.touched[table] = append(keys, key)
	}
}

// awaitPrepared waits until the XA transactions that are prepared now are decided. Their rows may precede the position in the log, so the
// first snapshots must see them.
func (f *follower) awaitPrepared(ctx context.Context) error {
	var awaited []string
	for round := 0; ; round++ {
		var open []string
		err := f.each(ctx, "XA RECOVER", nil, func(row []*string) bool {
			if id := *row[len(row)-1]; round == 0 || slices.Contains(awaited, id) {
				open = append(open, id)
			}
			return true
		})
		if err != nil && !dbserver.Temporary(err) {
			f.Context.Log.Info("prepared XA transactions cannot be listed, so the snapshots would miss their rows: "+
				"if the server has any, GRANT XA_RECOVER_ADMIN", "reason", err)
			return nil
		} else if err != nil || open == nil {
			return err
		}
		if round%capture.WriterWarningEvery == capture.FirstWriterWarning {
			f.Context.Log.Warn("the snapshots wait for a prepared XA transaction: commit it or roll it back", "xid", open[0])
		}
		awaited = open
		if !backoff.Sleep(ctx, 100*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// distrustPrepared is called for a table that is read again, since its snapshot may lack the rows of prepared XA transactions. It sets
// the table's keys in those transactions to nil, so that the table is read once more when they are decided.
func distrustPrepared(p *capture.Position, id string) {
	p.Prepared = maps.Clone(p.Prepared)
	for xid, touched := range p.Prepared {
		if touched[id] != nil {
			p.Prepared[xid] = maps.Clone(touched)
			p.Prepared[xid][id] = nil
		}
	}
}

// decideXA reports whether a statement is XA COMMIT or XA ROLLBACK. Releases up to 0.5 emitted the rows of an XA transaction when it was
// prepared. If the position lists such rows, and they were rolled back or skipped, decideXA marks them for repair.
func (f *follower) decideXA(statement string) bool {
	xid, rollback := strings.CutPrefix(statement, "XA ROLLBACK ")
	xid, commit := strings.CutPrefix(xid, "XA COMMIT ")
	if touched := f.At.Prepared[xid]; touched != nil {
		unlisted := func(keys [][]string) bool { return keys == nil }
		skipped := f.Options != nil && slices.ContainsFunc(slices.Collect(maps.Values(touched)), unlisted)
		if rollback || skipped {
			f.txn.touched = touched
		}
		f.At.Prepared = maps.Clone(f.At.Prepared)
		delete(f.At.Prepared, xid)
	}
	return rollback || commit
}

// repair emits the current rows of keys whose logged changes are uncertain.
func (f *follower) repair(ctx context.Context, touched capture.TouchedRows) error {
	for _, id := range slices.Sorted(maps.Keys(touched)) {
		captured := f.At.Captured[id]
		if captured == nil {
			continue
		}
		f.turnTo(captured.Member)
		f.At.Behind, f.At.Horizon = true, nil
		var t *mysqlTable
		var err error
		if f.Options != nil {
			t, err = f.repairable(ctx, id, touched[id])
		} else if f.Keyless {
			f.ReadAgain(f.Selection, capture.Snapshot{Table: id}, "the log does not tell what a transaction has made of its rows")
		} else if t, err = f.inspect(ctx, captured.QualifiedName); err == nil && touched[id] == nil {
			what := fmt.Sprintf("the log does not tell what a transaction has made of more than %d rows", capture.MostTouched)
			err = f.sendGap(ctx, captured.QualifiedName, what)
		}
		for i := 0; err == nil && t != nil && i < len(touched[id]); i++ {
			err = f.repairRow(ctx, t, touched[id][i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *follower) repairRow(ctx context.Context, t *mysqlTable, key []string) error {
	where, args := f.keyCondition(t, "=", key)
	// The lock waits for the transaction itself, which is logged a moment before it commits.
	var rows [][]*string
	err := f.selectRows(ctx, t, where+" LOCK IN SHARE MODE", args, func(row []*string) bool {
		rows = append(rows, row)
		return true
	})
	if err != nil {
		return err
	}
	if len(rows) > 0 && slices.Equal(capture.RowKey(rows[0], t.Of.KeyAt), key) { // the collation may find a key in another case
		return f.SendRow(ctx, &t.RowOrigin, rows[0], capture.EventUpdate, 0)
	}
	row := make([]*string, len(t.columns))
	for i, at := range t.Of.KeyAt {
		row[at] = &key[i]
	}
	if err := f.SendRow(ctx, &t.RowOrigin, row, capture.EventDelete, 0); err != nil || len(rows) == 0 {
		return err
	}
	return f.SendRow(ctx, &t.RowOrigin, rows[0], capture.EventUpdate, 0)
}
