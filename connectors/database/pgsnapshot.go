package database

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// selectFrom is a query for the selected columns of a table, up to and including the word WHERE.
func (t *pgTable) selectFrom() string {
	list := make([]string, len(t.of.columns))
	for i, name := range t.of.columns {
		if list[i] = "NULL"; t.has(name) {
			list[i] = enclose(`"`, name)
		}
	}
	return "SELECT " + strings.Join(list, ", ") + " FROM " + t.quoted(`"`) + " WHERE "
}

// keyLists returns the key's columns and their parameters in the order of its index. Parameters are numbered as in Key.
func (t *pgTable) keyLists() (columns, params string) {
	var names, places []string
	for _, i := range t.order {
		names, places = append(names, enclose(`"`, t.of.Key[i])), append(places, fmt.Sprint("$", i+1))
	}
	return strings.Join(names, ", "), strings.Join(places, ", ")
}

// snapshot reads the first pending snapshot.
func (f *pgFollower) snapshot(ctx context.Context, s snapshot) error {
	candidates := f.tables[f.at.Captured[s.Table].OID]
	t, condition := candidates[slices.IndexFunc(candidates, func(t *pgTable) bool { return t.id() == s.Table })], "TRUE"
	if s.Partition != 0 { // read through the parent, since the user may have no privileges on the partition
		rows, err := f.query(ctx, "SELECT COALESCE(pg_get_partition_constraintdef(oid), 'TRUE') FROM pg_class WHERE oid = $1",
			fmt.Sprint(s.Partition))
		if err != nil {
			return err
		} else if len(rows) == 0 {
			return f.endSnapshot(ctx)
		}
		condition = "(" + *rows[0][0] + ")"
	}
	if s.NotBefore != 0 && s.After == nil {
		if err := f.awaitWriters(ctx, t); err != nil {
			return err
		}
	}
	if s.Partition == 0 {
		t.reloading = false
	}
	if len(t.of.Key) == 0 {
		return f.snapshotWithoutKey(ctx, t, s)
	}
	key, params := t.keyLists()
	return f.copyTable(ctx, &t.rowOrigin, func(p *snapshotPage) error {
		text := t.selectFrom() + condition
		if p.after != nil {
			text += fmt.Sprintf(" AND (%s) > (%s)", key, params)
		}
		return f.unlessAltered(ctx, t, f.each(ctx, fmt.Sprintf("%s ORDER BY %s LIMIT %d", text, key, p.limit), p.after, p.add))
	})
}

// pgVisibility is the set of transactions that a query has seen: all before Next, except the Running ones.
type pgVisibility struct {
	Next    uint32   `json:"next"`
	Running []uint32 `json:"running,omitempty"`
}

// sees compares IDs as the server does, modulo 2^32.
func (v *pgVisibility) sees(xid uint32) bool {
	return int32(xid-v.Next) < 0 && !slices.Contains(v.Running, xid)
}

// snapshotWithoutKey reads a table in one transaction. Its changes cannot be applied twice, so the position records which
// transactions that has seen, and the log skips those. An interrupted snapshot starts over.
func (f *pgFollower) snapshotWithoutKey(ctx context.Context, t *pgTable, s snapshot) error {
	// The lock precedes the transaction's snapshot, for which a table that is rewritten in between would be empty.
	for _, text := range []string{
		"BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", "SET LOCAL idle_in_transaction_session_timeout = 0",
		"LOCK TABLE " + t.quoted(`"`) + " IN ACCESS SHARE MODE", "DECLARE weir NO SCROLL CURSOR FOR " + t.selectFrom() + "TRUE",
	} {
		if _, err := f.query(ctx, text); err != nil {
			return f.unlessAltered(ctx, t, err)
		}
	}
	rows, err := f.query(ctx, "SELECT txid_snapshot_xmax(txid_current_snapshot()) UNION ALL SELECT txid_snapshot_xip(txid_current_snapshot())")
	if err := f.unlessAltered(ctx, t, err); err != nil {
		return err
	}
	seen := map[string]*pgVisibility{}
	maps.Copy(seen, f.at.Seen)
	if seen[s.Table] != nil {
		f.push(event{kind: EventReload, from: &t.rowOrigin})
	}
	v := &pgVisibility{Next: uint32(toNumber(rows[0][0]))}
	for _, row := range rows[1:] {
		v.Running = append(v.Running, uint32(toNumber(row[0])))
	}
	seen[s.Table], f.at.Seen = v, seen
	if err := f.save(ctx); err != nil {
		return err
	}
	err = f.copyTable(ctx, &t.rowOrigin, func(p *snapshotPage) error {
		return f.each(ctx, fmt.Sprintf("FETCH %d FROM weir", p.limit), nil, func(row []*string) bool {
			p.add(row) // a cursor cannot return the rest of a page again
			return true
		})
	})
	if err == nil {
		_, err = f.query(ctx, "COMMIT")
	}
	return err
}

// awaitWriters warns after this many rounds of 0.1 s, and then at this interval.
const firstWriterWarning, writerWarningEvery = 30, 600

// awaitWriters waits for the transactions that are now writing to some tables. What they wrote before a table was
// published is not in the log, so the snapshot must see it.
func (f *pgFollower) awaitWriters(ctx context.Context, tables ...*pgTable) error {
	const writers = " FROM pg_locks WHERE relation = ANY ($1::oid[]) AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock') " +
		"AND granted AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"
	var oids []uint64
	for _, t := range tables {
		oids = append(append(oids, t.OID), t.Partitions...)
	}
	relations := oidArray(oids)
	rows, err := f.query(ctx, "SELECT array_agg(virtualtransaction)"+writers, relations)
	if err != nil || rows[0][0] == nil {
		return err
	}
	for waitFor, round := *rows[0][0], 1; err == nil && len(rows) > 0; round++ {
		rows, err = f.query(ctx, "SELECT pg_sleep(0.1), COALESCE(pid::text, 'none: it is prepared'), relation::regclass"+writers+
			" AND virtualtransaction = ANY ($2::text[]) LIMIT 1", relations, waitFor)
		if round%writerWarningEvery == firstWriterWarning && len(rows) > 0 {
			f.ctx.Log.Warn("a snapshot, and all changes of its slot, wait for an open transaction that has written to the table: "+
				"commit or end it", "table", *rows[0][2], "process", *rows[0][1], "slot", f.Slot)
		}
	}
	return err
}
