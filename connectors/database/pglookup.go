package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// The log lacks unchanged TOAST values and generated columns, so they are read from the table. If a later transaction has changed the
// row, they may be newer than the rest of it, until the log reaches that transaction. The checkpoints of Capture wait for that, and
// those of the other sources are not complete before.

// longestLookAhead bounds that wait, which rows that are updated all the time would extend for as long as the job is behind.
const longestLookAhead = 10 * time.Second

// fillIn replaces the omitted values of a row whose tuple is logged. It reports false if the change is to be left out, because a delete
// follows in the log, or a snapshot will read the row.
func (f *pgFollower) fillIn(ctx context.Context, r *pgRelation, logged message, row []*string) (found bool, err error) {
	t := r.table
	// A snapshot cannot make up for the order of a log's changes, or for an old row that the consumer needs.
	defers := f.impatient && !f.logs() && !f.wholeOld && !t.of.capture.needsOldRows(t.schema)
	for waited := false; ; waited = true {
		locked := defers && f.wasLocked(t)
		if !locked {
			if found, err = f.complete(ctx, t, row); err == nil && !found {
				found, err = f.generate(ctx, r, logged, row)
			}
			if !f.impatient || !lockTimedOut(err) {
				return found, err
			}
			f.lockedAt[t.OID] = timeservice.Wall{}.Nanos()
		}
		if defers {
			f.at.repairLater(t.id(), rowKey(row, t.of.keyAt), f.commit)
			return false, nil
		}
		if !waited {
			f.ctx.Log.Warn("all changes wait for "+errLocked.reason+", because the log lacks values of a row: with REPLICA IDENTITY FULL "+
				"it has the large ones", "table", t.String())
		}
		if !backoff.Sleep(ctx, statusEvery) {
			return false, ctx.Err()
		} else if err := cmp.Or(f.status(ctx), f.yieldToMigrations(ctx)); err != nil {
			return false, err
		}
	}
}

// wasLocked reports whether a look-up has given up on a table so recently that another is not worth its wait.
func (f *pgFollower) wasLocked(t *pgTable) bool {
	const recently = 5 * time.Second
	at, locked := f.lockedAt[t.OID]
	return locked && timeservice.Wall{}.Nanos()-at < int64(recently)
}

// queuedRepair returns the index of a table's snapshot that repairs rows and has not begun, or -1.
func (p *logPosition) queuedRepair(id string) int {
	return slices.IndexFunc(p.Snapshots, func(s snapshot) bool { return s.Repairs && s.Table == id && !s.begun() })
}

// repairLater schedules a row to be read once the log has passed a place. Beyond mostTouched rows, the whole table is.
func (p *logPosition) repairLater(id string, key []string, after uint64) {
	at := p.queuedRepair(id)
	if at < 0 {
		p.schedule(snapshot{Table: id, NotBefore: after, Repairs: true, Keys: [][]string{key}})
		return
	}
	if keys := p.Snapshots[at].Keys; len(keys) == mostTouched {
		p.change(at, func(s *snapshot) { s.Keys = nil })
	} else if keys != nil && !slices.ContainsFunc(keys, func(other []string) bool { return slices.Equal(key, other) }) {
		p.change(at, func(s *snapshot) { s.Keys = append(keys, key) }) // earlier positions do not reach this element
	}
}

// complete fills in the omitted values of a row from the table, which has these values or newer ones. If the row is not
// found, a delete follows in the log.
func (f *pgFollower) complete(ctx context.Context, t *pgTable, row []*string) (found bool, err error) {
	for i, v := range row {
		if v == omitted && !t.has(t.of.columns[i]) {
			row[i] = nil
		}
	}
	var current []*string
	for i, v := range row {
		if v != omitted {
			continue
		}
		if t.unreadable {
			return false, nil
		} else if current == nil {
			current, err = f.lookUp(ctx, t, rowKey(row, t.of.keyAt))
			if pg, ok := errors.AsType[*pgconn.PgError](err); ok && t.schema == nil && (pg.Code == "42703" || pg.Code == "42P01") {
				return false, errNewSession // the column or the table is gone
			}
			if err != nil || current == nil {
				return false, err
			}
		}
		row[i] = current[i]
	}
	return true, nil
}

// lookUp returns the current row of a key, or nil.
func (f *pgFollower) lookUp(ctx context.Context, t *pgTable, key []string) ([]*string, error) {
	f.lookUps.gathers = true
	row := f.lookUps.rows[lookUpKey{t, quotedKey(key)}]
	if row == nil {
		if err := f.awaitVisible(ctx); err != nil {
			return nil, err
		}
		columns, params := t.keyLists()
		rows, err := f.query(ctx, fmt.Sprintf("%s(%s) = (%s)", t.lookUpFrom(), columns, params), key...)
		if err := f.unlessAltered(ctx, t, err); err != nil {
			return nil, err
		} else if len(rows) == 0 {
			f.lookAhead()
			return nil, nil
		}
		row = rows[0]
	}
	if t.SomeColumns && t.schema != nil || row[0] != nil && toNumber(row[0]) != uint64(f.xid) {
		f.lookAhead()
	}
	return row[1:], nil
}

// lookUpFrom is selectFrom with a first column for the transaction that has written the row, if the user may read that.
func (t *pgTable) lookUpFrom() string {
	writer := "xmin"
	if t.SomeColumns {
		writer = "NULL"
	}
	return strings.Replace(t.selectFrom(), "SELECT", "SELECT "+writer+",", 1)
}

// amongKeys returns the condition for the rows with some keys.
func (t *pgTable) amongKeys(keys [][]string) string {
	var alternatives []string
	for _, key := range keys {
		var parts []string
		for i, value := range key {
			parts = append(parts, "E"+enclose("'", strings.ReplaceAll(value, `\`, `\\`)))
			if len(key) > 1 { // the server would nest a list of rows as deeply as it is long
				parts[i] = enclose(`"`, t.of.Key[i]) + " = " + parts[i]
			}
		}
		alternatives = append(alternatives, strings.Join(parts, " AND "))
	}
	if len(t.of.Key) == 1 {
		return enclose(`"`, t.of.Key[0]) + " IN (" + strings.Join(alternatives, ", ") + ")"
	}
	return "(" + strings.Join(alternatives, " OR ") + ")"
}

// lookAhead notes that the table is ahead of the log.
func (f *pgFollower) lookAhead() {
	now := timeservice.Wall{}.Nanos()
	if f.aheadUntil == 0 {
		f.aheadUntil = now + int64(longestLookAhead)
	}
	if now < f.aheadUntil {
		f.at.Behind, f.at.Horizon = true, nil
	}
}

// withholds reports whether the subtask is not to get the present position, so that its checkpoints wait for a later one.
func (f *pgFollower) withholds() bool {
	if h := f.at.Horizon; f.aheadUntil == 0 || h == nil || f.at.LSN >= h.Offset {
		f.aheadUntil = 0
		return false
	}
	return f.selections[0].capture != nil && timeservice.Wall{}.Nanos() < f.aheadUntil
}
