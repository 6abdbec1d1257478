package replica

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/column"
)

// This file has the decisions that all sinks with tables share; start with Lifecycle.Take. A source is a table of the captured database,
// and a target is a table of the sink. A source may have several targets, and several sources may be merged into one target.
//
// A source is announced at its first batch in an attempt, and again at each Schema or Reload. The Lifecycle then asks the sink for the
// names of the targets (Route), lets it create or alter them (Bind), and keeps the feed with which it writes the following rows (Feed).

// Target is the part of a sink's record of a table that a Lifecycle uses. A sink embeds it, and keeps it in its state as JSON.
type Target struct {
	Layout
	Name Name `json:"name"`
	// Names has the names of the sources, by ID.
	Names map[uint64]string `json:"names"`
}

func (t *Target) target() *Target { return t }

// Record is a pointer to a struct that embeds Target.
type Record interface {
	comparable
	target() *Target
}

// Tables carries out the decisions of a Lifecycle in one kind of sink. A feed, F, has what the sink needs to write the rows of one
// source to all its targets. An error that wraps a Refusal stops the source, and any other fails the job.
type Tables[T Record, F any] interface {
	// Flush is called before each batch other than the rows of an announced source, so that the sink can keep its changes in order.
	Flush() error
	// Route returns the names that the targets of a source have in the sink. If they have changed, it renames or leaves the earlier ones.
	Route(b *Batch) ([]Name, error)
	// Bind lets a target follow a source that is new to it, has changed or is copied again, with the help of Lifecycle.Start. It adds the
	// target if that is new. After an error the target is as it was.
	Bind(b *Batch, name Name) error
	// Feed is called when all targets of a source are bound.
	Feed(source *Table, targets []T) (F, error)
	// Confirm is called before a batch changes the rows of a target.
	Confirm(t T, b *Batch) error

	// Write must call NoteRows on the targets that get the rows before it returns, even if it only buffers them.
	Write(f F, b *Batch) error
	Truncate(f F, t T)
	// Publish is called when a source's snapshot has ended, and t awaits no other. grouped says that it was part of a requested copy.
	Publish(f F, t T, grouped bool)
	// Drop drops a target whose only source is gone, or reports false if the sink keeps such tables.
	Drop(t T) bool
	// Left is called after a source has left a target that stays.
	Left(t T)

	// Failure adds the name of a target to an error, and wraps that. Warn logs a warning about a target.
	Failure(name Name, err error) error
	Warn(name Name, text string)
}

// Refusal is an error that stops one source table: a target cannot take it.
type Refusal struct{ Err error }

func (r Refusal) Error() string { return r.Err.Error() }
func (r Refusal) Unwrap() error { return r.Err }

// Lifecycle decides what happens to the targets of a sink that keeps tables, from their creation to their end, and which sources are
// stopped. One subtask passes it all batches in order.
type Lifecycle[T Record, F any] struct {
	Options Options
	Stops   *Stops
	Tables  Tables[T, F]
	// Targets and Stops are the state. Changed is set whenever Targets may have changed; the sink resets it when it has encoded them.
	Targets []T
	Changed bool

	announced map[uint64]*announced[T, F] // by Table.ID; only in this attempt, and not while the source is stopped
}

type announced[T Record, F any] struct {
	targets []T
	feed    F
}

// Take applies a batch. Its error fails the job.
func (l *Lifecycle[T, F]) Take(b *Batch) error {
	if !l.Stops.Admit(b) {
		return nil
	}
	changes := b.Kind != Rows || l.announced[b.Table.ID] == nil
	if changes {
		if err := l.Tables.Flush(); err != nil {
			return err
		}
		l.Changed = true
	}
	switch err := l.take(b); {
	case err != nil && errors.As(err, new(Refusal)):
		return l.Stop(b.Table, err)
	case err != nil || !changes:
		return err
	}
	return l.stopBroken()
}

func (l *Lifecycle[T, F]) take(b *Batch) error {
	switch {
	case b.Kind == Drop:
		return l.drop(b)
	case b.Kind == Halt:
		l.abandon(b.Table)
		return nil
	case b.Kind == Schema, b.Kind == Reload:
		return l.announce(b)
	case l.announced[b.Table.ID] == nil: // a restored source may report a change before it announces the table
		if err := l.announce(b); err != nil {
			return err
		}
	}
	source := l.announced[b.Table.ID]
	for _, record := range source.targets {
		t := record.target()
		if err := cmp.Or(t.Writable(t.Names), t.CheckDeletes(b.Table, &b.Rows)); err != nil {
			return l.Tables.Failure(t.Name, Refusal{err})
		}
		if err := l.Tables.Confirm(record, b); err != nil {
			return l.Tables.Failure(t.Name, err)
		}
	}
	switch b.Kind {
	case Truncate:
		return l.truncate(source, b)
	case SnapshotEnd:
		for _, record := range source.targets {
			t := record.target()
			if grouped := len(t.Awaited) > 0; t.SnapshotEnded(b.Table.ID) {
				l.Tables.Publish(source.feed, record, grouped)
			}
		}
		return nil
	}
	if source.findsNothing(&b.Rows) {
		return nil
	}
	return l.Tables.Write(source.feed, b)
}

// findsNothing reports whether rows are only deletes by key, and the targets are Emptied. A source sends such deletes ahead of a snapshot
// in case a target is an archive. Writing them would end Emptied, and the snapshot could then no longer bring another key or other types.
func (a *announced[T, F]) findsNothing(rows *column.Batch) bool {
	for _, record := range a.targets {
		if t := record.target(); !t.Emptied || len(t.Key) == 0 {
			return false
		}
	}
	return rows.Ops != nil && !slices.ContainsFunc(rows.Selected(), func(i int32) bool { return !rows.Ops[i].Retracts() })
}

// announce binds the source table of a batch to its targets.
func (l *Lifecycle[T, F]) announce(b *Batch) error {
	source := b.Table
	delete(l.announced, source.ID)
	names, err := l.Tables.Route(b)
	if err != nil {
		return err
	}
	for _, name := range names {
		if t, known := l.Named(name); known && b.Kind != Reload {
			if m := t.target().Sources[source.ID]; m.Matches(source) && !m.Behind(l.Options.Policy) {
				continue
			}
		}
		if err := l.Tables.Bind(b, name); err != nil {
			return l.Tables.Failure(name, err)
		}
	}
	targets := l.TargetsOf(source.ID)
	for _, record := range targets {
		record.target().SoftDeletes = source.SoftDeletes
	}
	feed, err := l.Tables.Feed(source, targets)
	if err != nil {
		return err
	}
	if l.announced == nil {
		l.announced = map[uint64]*announced[T, F]{}
	}
	l.announced[source.ID] = &announced[T, F]{targets, feed}
	return nil
}

// Start says what becomes of the rows that a target has, when a source is bound to it.
type Start uint8

const (
	// KeepsRows keeps the target's rows, and writes the following rows over them.
	KeepsRows Start = iota
	// DeletesRows truncates the target first.
	DeletesRows
	// CopiesRows writes the rows that follow into a new copy. Readers keep the old rows until that is complete.
	CopiesRows
)

// Start decides what happens to the rows of a target when the source of a batch is bound to it. It returns a copy of
// the target's Layout that records the decision, and on which Bind then calls Follow. There are three cases:
//
//   - The batch is the Reload of a requested copy (Layout.Regroup). The first such source begins a new copy, and the
//     target's other sources write into that.
//   - The batch is no Reload (Layout.Join). The rows stay, unless an earlier source of the same name has left them and
//     the policy allows removing them. They are then deleted, or replaced by a new copy if the same table is selected
//     again and the job takes snapshots.
//   - The batch is any other Reload (Layout.Empty). A new copy replaces the rows, unless they must be kept, as in an
//     archive. A source that is new to a merged target just adds its rows.
func (l *Lifecycle[T, F]) Start(record T, b *Batch) (*Layout, Start, error) {
	source, warn, next := b.Table, l.Warner(record), record.target().Clone()
	switch begins, joins, err := next.Regroup(b, warn); {
	case err != nil, joins:
		return next, KeepsRows, err
	case begins:
		return next, CopiesRows, nil
	}
	// returns says that a source of this name has left the target before. left is the ID that it had.
	left, returns := next.Left[source.Source]
	if b.Kind != Reload {
		switch emptied, err := next.Join(source, l.Options.Policy, warn); {
		case !emptied:
			return next, KeepsRows, err
		case left == source.ID && l.Options.Snapshots: // it has returned to the selection
			return next, CopiesRows, nil
		}
		return next, DeletesRows, nil
	}
	if next.Sources[source.ID] == nil {
		delete(next.Left, source.Source)
		next.Merged = next.Merged || len(next.Left)+len(next.Sources) > 0
		next.Inherited = next.Inherited || returns && left != source.ID && slices.Contains(l.Options.Excluded, DropTable)
		if next.Merged && !returns { // none of the target's rows are its own
			return next, KeepsRows, nil
		}
	}
	if emptied, err := next.Empty(b, l.Options.Policy, warn); !emptied {
		return next, KeepsRows, err
	}
	return next, CopiesRows, nil
}

func (l *Lifecycle[T, F]) truncate(source *announced[T, F], b *Batch) error {
	for _, record := range source.targets {
		t := record.target()
		if emptied, err := t.Empty(b, l.Options.Policy, l.Warner(record)); err != nil {
			return l.Tables.Failure(t.Name, Refusal{err})
		} else if emptied {
			l.Tables.Truncate(source.feed, record)
		}
	}
	return nil
}

// drop handles a source that was dropped or is no longer selected. Its targets may be dropped only in the first case, so that no edit of
// the selection loses a table.
func (l *Lifecycle[T, F]) drop(b *Batch) error {
	id, what := b.Table.ID, b.Table.Source+" is no longer selected"
	if b.Gone {
		what = b.Table.Source + " was dropped"
	}
	delete(l.announced, id)
	for _, record := range l.TargetsOf(id) {
		applies, err := l.Options.Applies(DropTable, what)
		switch t := record.target(); {
		case err != nil:
			return err
		case applies && b.Gone && !t.Merged && !t.spares(DropTable, b.Table, l.Options.Policy) && l.Tables.Drop(record):
			l.Remove(record)
		default:
			l.Tables.Warn(t.Name, fmt.Sprintf("%s; %s keeps its rows", what, t.Name))
			l.Leave(record, id)
		}
	}
	return nil
}

// Leave ends a source's part in a target, which keeps its rows.
func (l *Lifecycle[T, F]) Leave(record T, source uint64) {
	t := record.target()
	t.Leave(&Table{ID: source, Source: t.Names[source]})
	delete(t.Names, source)
	l.Tables.Left(record)
}

// Remove forgets a target that no announced source has.
func (l *Lifecycle[T, F]) Remove(record T) {
	l.Targets, l.Changed = slices.DeleteFunc(l.Targets, func(other T) bool { return other == record }), true
}

// Stop stops a source. If a new copy of a merged target was waiting for its snapshot, that copy cannot be completed, so
// the target's other sources are stopped too. The error is that of Stops.Stop.
func (l *Lifecycle[T, F]) Stop(source *Table, reason error) error {
	delete(l.announced, source.ID)
	if err := l.Stops.Stop(source, reason); err != nil {
		return err
	}
	l.abandon(source)
	return l.stopBroken()
}

// StopSources stops all sources of a target, apart from those whose IDs are in except.
func (l *Lifecycle[T, F]) StopSources(record T, reason error, except ...uint64) error {
	names := record.target().Names
	for _, id := range slices.Sorted(maps.Keys(names)) {
		if l.Stops.Stopped(id) || slices.Contains(except, id) {
			continue
		}
		if err := l.Stop(&Table{ID: id, Source: names[id]}, reason); err != nil {
			return err
		}
	}
	return nil
}

func (l *Lifecycle[T, F]) abandon(source *Table) {
	for _, record := range l.Targets {
		record.target().Abandon(source)
	}
	l.Changed = true
}

// stopBroken stops the sources of the targets whose new copies cannot be completed.
func (l *Lifecycle[T, F]) stopBroken() error {
	for _, record := range l.Targets {
		if t := record.target(); t.Broken != "" {
			if err := l.StopSources(record, l.Tables.Failure(t.Name, errors.New(t.Broken))); err != nil {
				return err
			}
		}
	}
	return nil
}

// Named returns the target with a name.
func (l *Lifecycle[T, F]) Named(name Name) (record T, found bool) {
	if at := slices.IndexFunc(l.Targets, func(t T) bool { return t.target().Name == name }); at >= 0 {
		return l.Targets[at], true
	}
	return record, false
}

// TargetsOf returns the targets that a source has fed so far.
func (l *Lifecycle[T, F]) TargetsOf(source uint64) (all []T) {
	for _, record := range l.Targets {
		if record.target().Sources[source] != nil {
			all = append(all, record)
		}
	}
	return all
}

// Moves compares the targets that a source has fed with the names that it has now. It returns the targets that are not among the names,
// and the names that are not among the targets.
func (l *Lifecycle[T, F]) Moves(source uint64, names []Name) (gone []T, fresh []Name) {
	fresh = slices.Clone(names)
	for _, record := range l.TargetsOf(source) {
		if at := slices.Index(fresh, record.target().Name); at >= 0 {
			fresh = slices.Delete(fresh, at, at+1)
		} else {
			gone = append(gone, record)
		}
	}
	return gone, fresh
}

// FeedOf returns the feed of a source, or the zero value if that is not announced.
func (l *Lifecycle[T, F]) FeedOf(source uint64) (feed F) {
	if a := l.announced[source]; a != nil {
		return a.feed
	}
	return feed
}

// Warner returns a function that logs warnings about a target.
func (l *Lifecycle[T, F]) Warner(record T) func(string) {
	return func(text string) { l.Tables.Warn(record.target().Name, text) }
}
