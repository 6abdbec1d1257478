package database

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"
)

// The log has all columns of a table, whatever the user may read, and by default it has no names for them. The catalog omits the columns
// on which the user has no privilege. So the layout of such a table is partial: it has the columns that the user may read, each with its
// true place in a row, and does not tell how many others follow them. Layouts are compared with the catalog after DDL, when the source
// starts, and when the user's privileges have changed.

// privilegeWords matches the statements that may change what the user may read.
var privilegeWords = regexp.MustCompile(`(?i)\b(grant|revoke|privileges|role)\b`)

// The numbers of the server's errors.
const errTableDenied, errColumnDenied = 1142, 1143

// maySelect takes the column privileges of information_schema.columns.
func maySelect(privileges *string) bool {
	return privileges != nil && strings.Contains(*privileges, "select")
}

// reviewPrivileges reviews all tables, unless the user has the same privileges as at the last review.
func (f *binlogFollower) reviewPrivileges(ctx context.Context) error {
	for _, pool := range []*sql.DB{f.pool, f.impatientPool} {
		pool.SetMaxIdleConns(0) // a connection keeps the roles and the global privileges that it has started with
		pool.SetMaxIdleConns(idleConns)
	}
	var grants []string
	err := f.each(ctx, "SHOW GRANTS", nil, func(row []*string) bool {
		grants = append(grants, *row[0])
		return true
	})
	if err != nil || slices.Equal(grants, f.grants) {
		return err
	}
	f.grants = grants
	return f.forEach(func() error {
		for _, id := range f.at.capturedIDs() {
			if t := f.at.Captured[id]; t.Member == f.member && !t.Shadow {
				if err := f.review(ctx, t); err != nil {
					return err
				}
			}
		}
		if f.capture == nil || f.savedGrants == nil { // at the start, the tables have just been listed
			return nil
		}
		return f.reselect(ctx)
	})
}

// review checks that a table's layout has the columns which the user may read.
func (f *binlogFollower) review(ctx context.Context, t *capturedTable) error {
	if f.capture != nil && (t.Stopped || t.Definition == nil) && !f.at.scheduled(f.id(t.tableName)) {
		return f.reload(ctx, t.tableName, "it may have become fit for capture")
	} else if t.Layout == nil {
		return nil
	}
	// Unlike describe, this query does not wait for a locked table.
	var readable layout
	const query = "SELECT column_name, ordinal_position, privileges FROM information_schema.columns " +
		"WHERE table_schema = ? AND table_name = ? ORDER BY ordinal_position"
	err := f.each(ctx, query, []any{t.Schema, t.Name}, func(row []*string) bool {
		if maySelect(row[2]) {
			readable = append(readable, mysqlColumn{Name: *row[0], Place: int(toNumber(row[1])) - 1})
		}
		return true
	})
	if err != nil || t.Layout.samePlaces(readable) && !t.Partial && t.hiddenColumns() == 0 {
		return err
	}
	return f.alignWithCatalog(ctx, t.tableName)
}

func (t *capturedTable) hiddenColumns() int {
	if t.Hidden == nil {
		return 0
	}
	return *t.Hidden
}

// samePlaces reports whether two layouts have the same names at the same places.
func (l layout) samePlaces(other layout) bool { return len(l) == len(other) && l.within(other) }

// within reports whether other has each column of l at the same place.
func (l layout) within(other layout) bool {
	return !slices.ContainsFunc(l, func(c mysqlColumn) bool { return !other.has(c.Name) }) && !l.contradicts(other)
}

// contradicts reports whether a name has different places in two layouts, or a place different names.
func (l layout) contradicts(other layout) bool {
	return slices.ContainsFunc(l, func(c mysqlColumn) bool {
		return slices.ContainsFunc(other, func(o mysqlColumn) bool { return (c.Place == o.Place) != strings.EqualFold(c.Name, o.Name) })
	})
}

func (f *binlogFollower) alignWithCatalog(ctx context.Context, name tableName) error {
	now, err := f.describe(ctx, name)
	if err != nil || now == nil { // the log will report what happened to it
		return err
	}
	return f.align(ctx, now)
}

// align adapts a table's layout to the columns that the user may read now. It is called between two transactions.
func (f *binlogFollower) align(ctx context.Context, now *mysqlTable) error {
	id := f.id(now.tableName)
	t := *f.at.Captured[id]
	same, contradicts := t.Layout.samePlaces(now.all), t.Layout.contradicts(now.all)
	// Releases up to 0.5 have numbered the columns that they saw, and have taken the others for hidden ones at the end of the row.
	misplaced := !t.Partial && contradicts && (t.hiddenColumns() > now.hidden ||
		now.partial && !slices.ContainsFunc(t.Layout, func(c mysqlColumn) bool { return !now.all.has(c.Name) }))
	switch {
	case now.problem != nil && f.capture != nil:
		return f.reload(ctx, t.tableName, "it can no longer be captured")
	case now.problem != nil:
		return fmt.Errorf("cannot capture table %s: %w", t.tableName, now.problem)
	case t.Layout == nil, same && t.Partial == now.partial, !t.Partial && !now.partial && !misplaced:
		return nil
	case same && now.partial:
		t.Partial = true
		f.redefine(t)
		return nil
	}
	if !misplaced || !now.partial {
		if later, err := f.changesAhead(ctx, t.tableName); err != nil || later != nil { // the table is aligned after those
			return err
		}
	}
	switch {
	case same:
		t.Partial = false
		f.redefine(t)
		return nil
	case f.capture != nil:
		return f.alignWhole(ctx, t, now)
	case contradicts && t.Partial:
		return errUnknownLayout(t.tableName)
	}
	for _, column := range f.columns {
		if now.partial && t.Layout.has(column) && !now.all.has(column) {
			return fmt.Errorf("the user may not read the column %s of %s: GRANT SELECT on it, or remove it from the job", column, t.tableName)
		}
	}
	if now.all.within(t.Layout) && !t.Partial { // the complete layout can follow any DDL
		return nil
	}
	f.redefine(now.captured())
	for _, column := range f.columns {
		if at := now.all.index(column); at >= 0 && !now.all[at:at+1].within(t.Layout) {
			f.scheduleAgain(f.selection, snapshot{Table: id}, column)
			break
		}
	}
	return nil
}

// alignWhole is the end of align for Capture. A column that the user may no longer read leaves the schema, as if it were dropped.
func (f *binlogFollower) alignWhole(ctx context.Context, t capturedTable, now *mysqlTable) error {
	const reason = "the columns that the user may read have changed"
	before := t
	switch {
	case t.Layout.within(now.all):
		return f.reload(ctx, t.tableName, reason)
	case now.all.within(t.Layout) && !f.pending(f.id(t.tableName)):
		t.Layout = slices.DeleteFunc(slices.Clone(t.Layout), func(c mysqlColumn) bool { return !now.all.has(c.Name) })
		t.Partial, t.Hidden = true, nil
		f.redefine(t)
		return f.altered(ctx, t.tableName, &before, "")
	}
	t.Layout = nil // no further row may be decoded with it
	f.redefine(t)
	return f.reload(ctx, t.tableName, reason)
}

// changesAhead returns the DDL on a table from the current transaction up to the end of the log. A statement that is no ALTER TABLE has
// an empty change. If there is none, the catalog describes the table as it is at the current place.
func (f *binlogFollower) changesAhead(ctx context.Context, name tableName) (all []tableChange, _ error) {
	end, _, err := f.end(ctx)
	from, after := f.at.place(), f.gtids
	switch {
	case f.txn.open && f.gate.start.File != "": // rows events cannot be read without their table maps
		from, after = f.gate.start, nil
	case from.before(f.here):
		from, after = f.here, nil
	case from.File != "":
		after = nil
	}
	if err != nil || !from.before(end) {
		return nil, err
	}
	err = f.lookout().scan(ctx, from, after, end, func(e *replication.BinlogEvent) error {
		x, ok := e.Event.(*replication.QueryEvent)
		if !ok {
			return nil
		}
		s, err := f.statementOf(ctx, x)
		p := *s.tokens()
		names, _ := new(p).redefined()
		if slices.ContainsFunc(names, func(n tableName) bool { return f.covers(n, name) }) {
			var c tableChange
			if p.skipPast("ALTER") && p.skipPast("TABLE") {
				p.conditional()
				c = p.alterTable(p.table())
			}
			all = append(all, c)
		}
		return err
	})
	return all, err
}

// covers reports whether a name that redefined has returned stands for a table.
func (f *binlogFollower) covers(n, table tableName) bool {
	return f.id(n) == f.id(table) || f.id(n) == f.id(tableName{Schema: table.Schema})
}

// explains reports whether the columns that a logged row has beyond its complete layout can be hidden ones, which come last.
func (f *binlogFollower) explains(ctx context.Context, t *capturedTable, hidden int) (bool, error) {
	if hidden == 0 || t.Partial || t.Hidden != nil {
		return true, nil
	}
	now, err := f.describe(ctx, t.tableName)
	if err != nil || now == nil || hidden <= now.hidden {
		return true, err
	}
	if now.problem == nil && !t.Layout.contradicts(now.all) && (now.partial || f.capture == nil && len(now.all) > len(t.Layout)) {
		return true, nil
	}
	later, err := f.changesAhead(ctx, t.tableName) // it may drop an index
	return later != nil, err
}

// checkAssumed fails if a partial layout from the catalog may not be that of the current row. A wrong one would disclose other columns.
func (f *binlogFollower) checkAssumed(ctx context.Context, name tableName) error {
	later, err := f.changesAhead(ctx, name)
	if slices.ContainsFunc(later, func(c tableChange) bool { return c.movesColumns() }) {
		return errUnknownLayout(name)
	}
	return err
}

// movesColumns reports whether a change may give existing columns other places or names.
func (c *tableChange) movesColumns() bool {
	return slices.ContainsFunc(c.columns, func(c columnChange) bool {
		return c.from != "" && !strings.EqualFold(c.from, c.to) || c.first || c.after != ""
	})
}

// applyToPart is apply for a partial layout, to which it adds no column. ok is false if the result depends on the other columns.
func (c tableChange) applyToPart(l layout, charset string, mariadb bool) (result layout, ok bool) {
	const unknown = "\x00" // no name has it
	var whole layout
	fill := func(places int) {
		for len(whole) < places {
			whole = append(whole, mysqlColumn{Name: unknown + strconv.Itoa(len(whole))})
		}
	}
	for _, column := range l {
		fill(column.Place)
		whole = append(whole, column)
	}
	fill(len(whole) + 1) // this stands for any number of further columns
	rest := whole[len(whole)-1].Name
	changes := c.columns
	c.columns = nil
	for _, change := range changes {
		moves := change.first || change.after != ""
		switch {
		case l.has(change.from), change.from == "" && !change.conditional:
			c.columns = append(c.columns, change)
		case moves, change.from != "" && !strings.EqualFold(change.from, change.to):
			return nil, false
		}
	}
	whole, ok = c.apply(whole, charset, mariadb)
	if !ok {
		return nil, false
	}
	result = slices.DeleteFunc(slices.Clone(whole), func(c mysqlColumn) bool { return strings.HasPrefix(c.Name, unknown) || c.Added != nil })
	return result, len(result) > 0 && result[len(result)-1].Place < whole.index(rest)
}
