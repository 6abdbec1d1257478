package database

import (
	"cmp"
	"context"
	"database/sql"
	"slices"
	"strings"
	"time"
)

// MySQL takes every value of a TIMESTAMP column as a local time of the session's zone. When clocks go back, an hour of
// local times occurs twice, and the server chooses the first. A transaction with an instant near such a change
// therefore runs with a fixed offset in place of the zone.

// mostKnownDays bounds the cache of table.clockChanges: a century.
const mostKnownDays = 36_500

const (
	offsetsDiffer = "SELECT IFNULL(TIMESTAMPDIFF(MINUTE, CONVERT_TZ(?, '+00:00', @@session.time_zone), " +
		"CONVERT_TZ(?, '+00:00', @@session.time_zone)) <> 3 * 24 * 60, 0)"
	// The current offset keeps NOW() right in defaults and triggers.
	fixOffset = "SET @weir_zone = @@session.time_zone, " +
		"time_zone = REPLACE(CONCAT('+', TIME_FORMAT(TIMEDIFF(NOW(), UTC_TIMESTAMP()), '%H:%i')), '+-', '-')"
	restoreZone = "SET time_zone = @weir_zone"
)

// rezoned is an argument with an expression that converts it between time zones.
type rezoned struct {
	expression string
	value      any
}

// nearClockChange reports whether a row has an instant within about a day of a change of the session's offset.
func (t *table) nearClockChange(ctx context.Context, tx *sql.Conn, rows []row) (bool, error) {
	const day = 24 * time.Hour
	for _, r := range rows {
		for _, v := range r.values {
			instant, ok := v.(Instant)
			if !ok || instant.Year() < 1970 || instant.Year() > 2106 { // the range of TIMESTAMP
				continue
			}
			start := instant.UTC().Truncate(day)
			changes, known := t.clockChanges[start.Unix()]
			if !known {
				if err := tx.QueryRowContext(ctx, offsetsDiffer, start.Add(-day), start.Add(2*day)).Scan(&changes); err != nil {
					return false, err
				}
				if t.clockChanges == nil || len(t.clockChanges) >= mostKnownDays {
					t.clockChanges = map[int64]bool{}
				}
				t.clockChanges[start.Unix()] = changes
			}
			if changes {
				return true, nil
			}
		}
	}
	return false, nil
}

// writeInstants is write, with exact instants in MySQL.
func (t *table) writeInstants(ctx context.Context, tx *sql.Conn, runs [][]row) (err error) {
	near := false
	for i := 0; t.syntax.dialect == (mysqlDialect{}) && !near && i < len(runs); i++ {
		if near, err = t.nearClockChange(ctx, tx, runs[i]); err != nil {
			return err
		}
	}
	if !near {
		return t.write(ctx, tx, runs)
	}
	if runs, err = t.forFixedOffset(ctx, tx, runs); err != nil {
		return err
	}
	if _, err := tx.ExecContext(ctx, fixOffset); err != nil {
		return err
	}
	err = t.write(ctx, tx, runs)
	_, restored := tx.ExecContext(ctx, restoreZone) // fails only if the connection is lost
	return cmp.Or(err, restored)
}

// forFixedOffset copies the rows. The values whose meaning depends on the session's real zone are converted explicitly.
func (t *table) forFixedOffset(ctx context.Context, tx *sql.Conn, runs [][]row) (copies [][]row, _ error) {
	empty, err := tx.QueryContext(ctx, "SELECT "+t.syntax.names(t.columns)+" FROM "+t.syntax.quote(t.name)+" LIMIT 0")
	if err != nil {
		return nil, err
	}
	types, err := empty.ColumnTypes()
	if err = cmp.Or(err, empty.Close()); err != nil {
		return nil, err
	}
	for _, rows := range runs {
		rows = slices.Clone(rows)
		for i := range rows {
			rows[i].values = slices.Clone(rows[i].values)
			for k, v := range rows[i].values {
				instant, isInstant := v.(Instant)
				switch stamp := strings.EqualFold(types[k].DatabaseTypeName(), "TIMESTAMP"); {
				case isInstant && !stamp:
					rows[i].values[k] = rezoned{"CONVERT_TZ(?, '+00:00', @weir_zone)", instant.UTC()}
				case !isInstant && stamp && v != nil:
					rows[i].values[k] = rezoned{"CONVERT_TZ(?, @weir_zone, @@session.time_zone)", v}
				}
			}
		}
		copies = append(copies, rows)
	}
	return copies, nil
}
