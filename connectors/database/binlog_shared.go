package database

import (
	"context"
	"net/url"
	"slices"
	"strings"
)

// A binlogFollower of SharedChanges has several selections. It handles each event for one after another, and its methods concern the
// current one. Their tables have separate entries in the position, also if they are the same.

// turnTo makes the selection of a member the current one. The only selection of another source is that of "".
func (f *binlogFollower) turnTo(member string) {
	f.selection = f.selections[slices.IndexFunc(f.selections, func(of *selection) bool { return of.member == member })]
}

// forEach calls work with each selection as the current one.
func (f *binlogFollower) forEach(work func() error) error {
	for _, f.selection = range f.selections {
		if err := work(); err != nil {
			return err
		}
		if err := f.matcher.err(); err != nil {
			return err
		}
	}
	return nil
}

// single is the table of a selection that has no pattern.
func (f *binlogFollower) single(of *selection) tableName {
	if schema, name, qualified := strings.Cut(of.Table, "."); qualified {
		return tableName{schema, name}
	}
	return tableName{f.config.DBName, of.Table}
}

// selects reports whether the current selection has a table.
func (f *binlogFollower) selects(n tableName) bool { return f.has(f.selection, n) }

// anySelects reports whether any selection has a table. Any goroutine may call it.
func (f *binlogFollower) anySelects(n tableName) bool {
	return slices.ContainsFunc(f.selections, func(of *selection) bool { return f.has(of, n) })
}

// has reports whether a selection has a table. Any goroutine may call it.
func (f *binlogFollower) has(of *selection, n tableName) bool {
	if of.byPattern() {
		return of.matches(n)
	}
	return n == f.single(of) || f.foldsNames && strings.EqualFold(n.String(), f.single(of).String())
}

// join lists the tables of a member that is new in a restored job. The others continue.
func (f *binlogFollower) join(ctx context.Context) error {
	tables, err := f.inspectAll(ctx)
	for i := 0; err == nil && i < len(tables); i++ {
		err = f.assume(ctx, tables[i].tableName)
		if !f.SkipSnapshot {
			f.at.schedule(snapshot{Table: f.id(tables[i].tableName)})
		}
	}
	return err
}

// shareable returns the configuration of a member of MySQL with the database in the table's name instead of the URL, so that the members
// of one server have the same URL.
func (c ChangesConfig) shareable() ChangesConfig {
	u, err := url.Parse(c.Server.URL)
	if err != nil || !c.Server.isMySQL() { // Check reports a malformed URL
		return c
	}
	if c.Table != "" && !strings.Contains(c.Table, ".") {
		c.Table = strings.TrimPrefix(u.Path, "/") + "." + c.Table
	}
	u.Path, u.RawPath = "/", ""
	c.Server.URL = u.String()
	return c
}
