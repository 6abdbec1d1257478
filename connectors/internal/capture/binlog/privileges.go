package binlog

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// The log has all columns of a table, whatever the user may read, and by default it has no names for them. The catalog omits the columns
// on which the user has no privilege. So the layout of such a table is partial: it has the columns that the user may read, each with its
// true place in a row, and does not tell how many others follow them. Layouts are compared with the catalog after DDL, when the source
// starts, and when the user's privileges have changed.
//
// For example, a table has the columns (id, salary, name, notes), and the user may read id and name. The partial layout
// has id at place 0 and name at place 2. The logged rows have four values, so the other two count as hidden
// (MySQLTable.Hidden).
//
// reviewPrivileges notices new privileges, review finds the tables that they may affect, and align updates their
// layouts. The catalog may be ahead of the log, so changesAhead checks for later DDL before its layout is trusted.
// applyToPart follows an ALTER TABLE with a partial layout.

// privilegeWords matches the statements that may change what the user may read.
var privilegeWords = regexp.MustCompile(`(?i)\b(grant|revoke|privileges|role)\b`)

// revokingWords matches those of them that may remove a privilege.
var revokingWords = regexp.MustCompile(`(?i)\b(revoke|role)\b`)

// The numbers of the server's errors.
const errTableDenied, errColumnDenied = 1142, 1143

// maySelect reports whether a value of information_schema.columns.privileges allows SELECT.
func maySelect(privileges *string) bool {
	return privileges != nil && strings.Contains(*privileges, "select")
}

// privilegeStatement handles a logged statement that privilegeWords matches.
//
// Equal grants do not prove that nothing has changed. While the source was behind the log, a privilege may have been revoked and granted
// again, and the catalog has then lacked a table or a column in between. So a statement that may revoke one always causes a review. That
// review also serves the statements which are already in the log, so a backlog of them costs only one.
func (f *follower) privilegeStatement(ctx context.Context, text string) (err error) {
	always := revokingWords.MatchString(text) && f.reviewedUpTo.Before(f.here)
	if always {
		if f.reviewedUpTo, _, err = f.end(ctx); err != nil {
			return err
		}
	}
	return f.reviewPrivileges(ctx, always)
}

// reviewPrivileges reviews all tables if always is set, or if the user's privileges differ from those at the last review.
func (f *follower) reviewPrivileges(ctx context.Context, always bool) error {
	for _, pool := range []*sql.DB{f.pool, f.impatientPool} {
		pool.SetMaxIdleConns(0) // a connection keeps the roles and the global privileges that it has started with
		pool.SetMaxIdleConns(dbserver.IdleConns)
	}
	var grants []string
	err := f.each(ctx, "SHOW GRANTS", nil, func(row []*string) bool {
		grants = append(grants, *row[0])
		return true
	})
	if err != nil || !always && slices.Equal(grants, f.grants) {
		return err
	}
	f.grants = grants
	return f.forEach(func() error {
		for _, id := range f.At.CapturedIDs() {
			if t := f.At.Captured[id]; t.Member == f.Member && !t.Shadow {
				if err := f.review(ctx, t); err != nil {
					return err
				}
			}
		}
		if f.Options == nil || f.savedGrants == nil { // at the start, the tables have just been listed
			return nil
		}
		return f.reselect(ctx)
	})
}

// review checks that a table's layout has the columns which the user may read.
func (f *follower) review(ctx context.Context, t *capture.Table) error {
	if f.Options != nil && f.At.StateOf(f.id(t.QualifiedName)) == capture.Stopped {
		return f.reload(ctx, t.QualifiedName, "it may have become fit for capture")
	} else if t.Layout == nil {
		return nil
	}
	// Unlike describe, this query does not wait for a locked table.
	var readable mysqltype.Layout
	const query = "SELECT column_name, ordinal_position, privileges FROM information_schema.columns " +
		"WHERE table_schema = ? AND table_name = ? ORDER BY ordinal_position"
	err := f.each(ctx, query, []any{t.Schema, t.Name}, func(row []*string) bool {
		if maySelect(row[2]) {
			readable = append(readable, mysqltype.Column{Name: *row[0], Place: int(dbserver.ToNumber(row[1])) - 1})
		}
		return true
	})
	if err != nil || t.Layout.SamePlaces(readable) && !t.Partial && hiddenColumns(t) == 0 {
		return err
	}
	return f.alignWithCatalog(ctx, t.QualifiedName)
}

func hiddenColumns(t *capture.Table) int {
	if t.Hidden == nil {
		return 0
	}
	return *t.Hidden
}

func (f *follower) alignWithCatalog(ctx context.Context, name capture.QualifiedName) error {
	now, err := f.describe(ctx, name)
	if err != nil || now == nil { // the log will report what happened to it
		return err
	}
	return f.align(ctx, now)
}

// align adapts a table's tracked layout to the columns that the user may read now. now is the table in the catalog. It
// is called between two transactions.
//
// If both layouts are complete, any difference normally comes from DDL that the log has yet to show, so nothing
// changes. If either is partial, align takes the catalog's columns, but normally only once no DDL on the table follows
// in the log. Capture then continues in alignWhole. The other sources fail if the user may no longer read a captured
// column, and read the table again if one has appeared or moved.
func (f *follower) align(ctx context.Context, now *mysqlTable) error {
	id := f.id(now.QualifiedName)
	t := *f.At.Captured[id]
	same, contradicts := t.Layout.SamePlaces(now.all), t.Layout.Contradicts(now.all)
	// misplaced says that the layout is from a release up to 0.5, and has wrong places. Those releases numbered the
	// readable columns consecutively, and took the others for hidden ones at the end of the row.
	misplaced := !t.Partial && contradicts && (hiddenColumns(&t) > now.hidden ||
		now.partial && !slices.ContainsFunc(t.Layout, func(c mysqltype.Column) bool { return !now.all.Has(c.Name) }))
	switch {
	case now.problem != nil && f.Options != nil:
		return f.reload(ctx, t.QualifiedName, "it can no longer be captured")
	case now.problem != nil:
		return fmt.Errorf("cannot capture table %s: %w", t.QualifiedName, now.problem)
	case t.Layout == nil, same && t.Partial == now.partial, !t.Partial && !now.partial && !misplaced:
		return nil
	case same && now.partial:
		t.Partial = true
		f.redefine(t)
		return nil
	}
	if !misplaced || !now.partial {
		if later, err := f.changesAhead(ctx, t.QualifiedName); err != nil || later != nil { // the table is aligned after those
			return err
		}
	}
	switch {
	case same:
		t.Partial = false
		f.redefine(t)
		return nil
	case f.Options != nil:
		return f.alignWhole(ctx, t, now)
	case contradicts && t.Partial:
		return errUnknownLayout(t.QualifiedName)
	}
	for _, column := range f.Columns {
		if now.partial && t.Layout.Has(column) && !now.all.Has(column) {
			return fmt.Errorf("the user may not read the column %s of %s: GRANT SELECT on it, or remove it from the job", column, t.QualifiedName)
		}
	}
	if now.all.Within(t.Layout) && !t.Partial { // the complete layout can follow any DDL
		return nil
	}
	f.redefine(now.captured())
	f.ScheduleAgain(f.Selection, capture.Snapshot{Table: id}, slices.DeleteFunc(slices.Clone(f.Columns), func(column string) bool {
		at := now.all.Index(column)
		return at < 0 || now.all[at:at+1].Within(t.Layout)
	}))
	return nil
}

// alignWhole handles a table of Capture whose readable columns differ from its layout. A column that the user may no longer read leaves
// the schema, as if it were dropped. After any other difference, the table is read again.
func (f *follower) alignWhole(ctx context.Context, t capture.Table, now *mysqlTable) error {
	const reason = "the columns that the user may read have changed"
	before := t
	switch {
	case t.Layout.Within(now.all):
		return f.reload(ctx, t.QualifiedName, reason)
	case now.all.Within(t.Layout) && !f.pending(f.id(t.QualifiedName)):
		t.Layout = slices.DeleteFunc(slices.Clone(t.Layout), func(c mysqltype.Column) bool { return !now.all.Has(c.Name) })
		t.Partial, t.Hidden = true, nil
		f.redefine(t)
		return f.altered(ctx, t.QualifiedName, &before, "")
	}
	t.Layout = nil // no further row may be decoded with it
	f.redefine(t)
	return f.reload(ctx, t.QualifiedName, reason)
}

// changesAhead reads the log from the current transaction to its end, and returns one tableChange for each DDL
// statement on a table. That is empty for a statement other than ALTER TABLE. A nil result means that the catalog
// describes the table as it is at the current place.
func (f *follower) changesAhead(ctx context.Context, name capture.QualifiedName) (all []tableChange, _ error) {
	end, _, err := f.end(ctx)
	from, after := f.At.Place(), f.gtids
	switch {
	case f.txn.open && f.gate.start.File != "": // rows events cannot be read without their table maps
		from, after = f.gate.start, nil
	case from.Before(f.here):
		from, after = f.here, nil
	case from.File != "":
		after = nil
	}
	if err != nil || !from.Before(end) {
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
		if slices.ContainsFunc(names, func(n capture.QualifiedName) bool { return f.covers(n, name) }) {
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

// covers reports whether n names the table or its whole database. n is a result of tokens.redefined.
func (f *follower) covers(n, table capture.QualifiedName) bool {
	return f.id(n) == f.id(table) || f.id(n) == f.id(capture.QualifiedName{Schema: table.Schema})
}

// explains reports whether the extra columns of a logged row can be hidden ones. hidden is how many more columns the
// row has than the layout of t. The layout is usable only if they come last, as those that the server adds for some
// indexes do. explains reports false if neither the catalog nor later DDL accounts for them, which suggests that a
// column was added without being logged.
func (f *follower) explains(ctx context.Context, t *capture.Table, hidden int) (bool, error) {
	if hidden == 0 || t.Partial || t.Hidden != nil {
		return true, nil
	}
	now, err := f.describe(ctx, t.QualifiedName)
	if err != nil || now == nil || hidden <= now.hidden {
		return true, err
	}
	if now.problem == nil && !t.Layout.Contradicts(now.all) && (now.partial || f.Options == nil && len(now.all) > len(t.Layout)) {
		return true, nil
	}
	later, err := f.changesAhead(ctx, t.QualifiedName) // it may drop an index
	return later != nil, err
}

// checkAssumed fails if a partial layout from the catalog may not be that of the current row. A wrong one would disclose other columns.
func (f *follower) checkAssumed(ctx context.Context, name capture.QualifiedName) error {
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

// applyToPart returns a partial layout after the change, without any added columns. It fills the places of unreadable columns with
// placeholders, applies the change, and removes them again. ok is false if the result depends on the unreadable columns.
func (c tableChange) applyToPart(l mysqltype.Layout, charset string, mariadb bool) (result mysqltype.Layout, ok bool) {
	const unknown = "\x00" // no name has it
	var whole mysqltype.Layout
	fill := func(places int) {
		for len(whole) < places {
			whole = append(whole, mysqltype.Column{Name: unknown + strconv.Itoa(len(whole))})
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
		case l.Has(change.from), change.from == "" && !change.conditional:
			c.columns = append(c.columns, change)
		case moves, change.from != "" && !strings.EqualFold(change.from, change.to):
			return nil, false
		}
	}
	whole, ok = c.apply(whole, charset, mariadb)
	if !ok {
		return nil, false
	}
	result = slices.DeleteFunc(slices.Clone(whole),
		func(c mysqltype.Column) bool { return strings.HasPrefix(c.Name, unknown) || c.Added != nil })
	return result, len(result) > 0 && result[len(result)-1].Place < whole.Index(rest)
}
