package binlog

import (
	"context"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// A follower of SharedChanges has several selections. It handles each event for one after another, and its methods concern the
// current one. Their tables have separate entries in the position, also if they are the same.

// turnTo makes the selection of a member the current one. The only selection of another source is that of "".
func (f *follower) turnTo(member string) {
	f.Selection = f.Selections[slices.IndexFunc(f.Selections, func(of *capture.Selection) bool { return of.Member == member })]
}

// forEach calls work with each selection as the current one.
func (f *follower) forEach(work func() error) error {
	for _, f.Selection = range f.Selections {
		if err := work(); err != nil {
			return f.Blame(err)
		}
		if err := f.Matcher.Err(); err != nil {
			return err
		}
	}
	return nil
}

// single is the table of a selection that has no pattern.
func (f *follower) single(of *capture.Selection) capture.QualifiedName {
	if name, ok := of.Qualified(); ok {
		return name
	}
	return capture.QualifiedName{Schema: f.config.DBName, Name: of.Table}
}

// selects reports whether the current selection has a table.
func (f *follower) selects(n capture.QualifiedName) bool { return f.has(f.Selection, n) }

// anySelects reports whether any selection has a table. Any goroutine may call it.
func (f *follower) anySelects(n capture.QualifiedName) bool {
	return slices.ContainsFunc(f.Selections, func(of *capture.Selection) bool { return f.has(of, n) })
}

// has reports whether a selection has a table. Any goroutine may call it.
func (f *follower) has(of *capture.Selection, n capture.QualifiedName) bool {
	if of.ByPattern() {
		return of.Matches(n)
	}
	return n == f.single(of) || f.foldsNames && strings.EqualFold(n.String(), f.single(of).String())
}

// join lists the tables of a member that is new in a restored job. The others continue.
func (f *follower) join(ctx context.Context) error {
	tables, err := f.inspectAll(ctx)
	for i := 0; err == nil && i < len(tables); i++ {
		err = f.assume(ctx, tables[i].QualifiedName)
		if err == nil && !f.SkipSnapshot {
			f.At.Schedule(capture.Snapshot{Table: f.id(tables[i].QualifiedName)})
			err = f.skipEarlierLayouts(ctx, tables[i].QualifiedName)
		}
	}
	return err
}
