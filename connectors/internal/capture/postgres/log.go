package postgres

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file serves consumers that are logs, and so must get each change once (see capture/log.go). It answers two questions:
//
//   - Does a new table or partition need a first copy, which is its first snapshot? It needs none if it has been published and logged
//     since its creation, because all its rows then arrive as changes. See birth and scheduleNew.
//   - Does a first copy already contain a change? The change is then skipped. leftToCopy decides that before the copy begins, and probe
//     afterwards.

// birth says whether the server's log has all rows of a relation that is new to the position. With bornEarlier, the relation may have
// rows from before it was published. With bornPublished, it seems to have been published since its creation, so the log probably has them
// all.
type birth uint8

const (
	bornEarlier birth = iota
	bornPublished
	bornLogged // the log certainly has all rows, so no snapshot is needed
)

// pgBirthQuery says for each relation whether it is bornLogged, and whether it was published by the transaction that created it. The rows
// of its system columns have that transaction. A new file means that it may have been unlogged at first.
//
// A partition that was attached may have had rows before, even within that transaction. ATTACH PARTITION updates the catalog's row of each
// column, so a partition counts as published only if one of those rows is still from the command that created it.
const pgBirthQuery = `SELECT c.oid, puballtables AND relfilenode IN (c.oid, 0), puballtables OR birth.xmin = COALESCE(
		(SELECT CASE WHEN EXISTS (SELECT FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND a.xmin = birth.xmin
			AND a.cmin = birth.cmin) THEN i.xmin ELSE '0' END FROM pg_inherits i WHERE inhrelid = c.oid AND relispartition),
		(SELECT r.xmin FROM pg_publication_rel r WHERE prpubid = p.oid AND prrelid = c.oid), birth.xmin)
	FROM pg_class c JOIN pg_attribute birth ON attrelid = c.oid AND attnum = -1, pg_publication p
	WHERE c.oid = ANY ($1::oid[]) AND pubname = $2`

// findBirths sets the births of the new relations among tables, which are about to be adopted.
func (f *follower) findBirths(ctx context.Context, tables []*pgTable) error {
	var oids []uint64
	births := map[uint64]birth{}
	for _, t := range tables {
		t.births, oids = births, append(append(oids, t.OID), t.Partitions...)
	}
	oids = slices.DeleteFunc(oids, func(oid uint64) bool { return !f.At.Ages.IsNew(oid) })
	if len(oids) == 0 {
		return nil
	}
	err := f.each(ctx, pgBirthQuery, []string{oidArray(oids), f.Publication}, func(row []*string) bool {
		if isTrue(row[1]) {
			births[dbserver.ToNumber(row[0])] = bornLogged
		} else if isTrue(row[2]) {
			births[dbserver.ToNumber(row[0])] = bornPublished
		}
		return true
	})
	for _, oid := range oids {
		f.At.Ages.Know(oid)
	}
	return err
}

// dateRelations notes which relations exist when a job starts to write a log. It must follow the creation of the slot.
func (f *follower) dateRelations(ctx context.Context) error {
	if !f.Logs() {
		f.At.Ages = capture.RelationAges{}
		return nil
	} else if f.At.Ages.Newest != 0 {
		return nil
	}
	rows, err := f.query(ctx, "SELECT max(oid::bigint) FROM pg_class")
	if err == nil {
		f.At.Ages.Newest = dbserver.ToNumber(rows[0][0])
	}
	return err
}

// scheduleNew schedules the first snapshot of a new table, or of a new partition if partition is not 0, unless the log has all its rows.
// It reports whether changes from before the LSN now may be emitted.
func (f *follower) scheduleNew(t *pgTable, partition, now uint64) (early bool) {
	born := t.births[cmp.Or(partition, t.OID)]
	for i := 0; partition == 0 && i < len(t.Partitions); i++ {
		born = min(born, t.births[t.Partitions[i]])
	}
	s := capture.Snapshot{Table: t.id(), Partition: partition, NotBefore: now, Born: born == bornPublished}
	switch {
	case born == bornLogged:
	case partition == 0:
		f.schedule(t, s)
	case !f.Logs() || slices.Contains(t.leaves, partition): // the rows of any other are those of its own partitions
		// Behind a later copy of the table, the partition's rows count as part of that copy, which must not replace any change.
		copiesTable := func(o capture.Snapshot) bool { return o.Table == s.Table && o.Again && o.Partition == 0 }
		if s.Born && slices.ContainsFunc(f.At.Snapshots, copiesTable) {
			s.Again, s.Repeats = true, true
		}
		f.At.Schedule(s)
	}
	return born != bornEarlier
}

// meet handles the description of a relation that is no captured table or known partition. If it may be a new one, the session ends
// before its first change, and the next adopts the catalog.
func (f *follower) meet(ctx context.Context, oid uint64, d pgDescription, isPartition bool) error {
	selected := f.Selections[0].Matches(d.QualifiedName)
	if (selected || isPartition) && !f.met[oid] {
		if err := f.awaitVisible(ctx); err != nil {
			return err
		}
		f.met[oid], f.adopts = true, true
		return capture.ErrNewSession
	}
	if selected && !isPartition && f.At.Ages.IsNew(oid) {
		admitted, err := f.admitTransient(ctx, oid, d)
		if err != nil {
			return err
		}
		if !admitted {
			f.Context.Log.Warn("the log has changes of a new table that has been renamed since, cannot be captured, may be forbidden to "+
				"the user, or may be a dropped partition: they are not emitted", "table", d.String())
			f.NoteMissed(d.QualifiedName, nil, f.committed)
		}
	}
	f.At.Ages.Know(oid)
	return nil
}

// leftToCopy reports whether the current change of the relation oid is skipped, because a first copy of t that has not begun will see it.
//
// A copy that is marked Born is the exception. If the change precedes the copy's NotBefore, the rows are taken from the log instead.
// leftToCopy then cancels the copy of a table without a key, and turns any other into a later copy, which replaces no changes.
// The logged rows may not be all, or may have been converted since, so the consumer is told of that as of any later copy.
func (f *follower) leftToCopy(t *pgTable, oid uint64) bool {
	if len(f.At.Snapshots) == 0 {
		return false
	}
	for i, id := 0, t.id(); i < len(f.At.Snapshots); i++ {
		s := &f.At.Snapshots[i]
		covers, born := s.Partition == 0 || s.Partition == oid, s.Born && f.commit < s.NotBefore
		switch {
		case s.Table != id || s.Again || s.Begun() || !covers && oid != t.OID: // the log may name the table instead of the partition
		case !born && covers:
			if s.Born { // NotBefore may still be raised, but only a first copy can now emit this change
				f.At.Change(i, func(s *capture.Snapshot) { s.Born = false })
			}
			return true
		case born && len(t.key) == 0:
			if s.Partition == 0 && t.hasLaterFile() {
				f.announceRepeat(t)
			}
			f.At.Snapshots, t.reloading = slices.Delete(slices.Clone(f.At.Snapshots), i, i+1), false
			i--
		case born:
			if s.Partition == 0 { // the copy of one partition cannot be compared with the table's changes
				f.announceRepeat(t)
			}
			f.At.Change(i, func(s *capture.Snapshot) { s.Again, s.Repeats = true, true })
		}
	}
	return false
}

// announceRepeat emits the EventReload of a later copy that nobody has requested.
func (f *follower) announceRepeat(t *pgTable) {
	emitted := cmp.Or(f.shown[t.OID], f.tables[t.OID][0].Definition)
	f.Push(capture.Item{Kind: capture.EventReload, Repeats: true, From: &capture.RowOrigin{Definition: emitted}})
}

// hasLaterFile reports whether the table, or a partition, has been rewritten or truncated since it was created.
func (t *pgTable) hasLaterFile() bool {
	for oid, storage := range t.Storage {
		if storage.File != 0 && storage.File != oid {
			return true
		}
	}
	return false
}

// probe returns a CopyProbe, which tells whether the first copy of a relation of t already has a change of the current transaction. It
// reports false if the position records no such copy, as when the log has passed the copy's end.
func (f *follower) probe(ctx context.Context, t *pgTable, oid uint64) (capture.CopyProbe, bool) {
	if len(f.At.Copies) == 0 {
		return capture.CopyProbe{}, false
	}
	id := t.id()
	if f.At.Copies[capture.RangesID(id, oid)] == nil {
		oid = 0
	}
	c := f.At.Copies[capture.RangesID(id, oid)]
	return capture.CopyProbe{
		CopiedRanges: c, Unread: f.At.UnreadAbove(id, oid), Sees: func(p capture.ReadPoint) bool { return p.Seen.Sees(f.xid, f.commit) },
		AskAbove: func(key, bound []string) (bool, error) { return f.askAbove(ctx, c.Order, key, bound) },
	}, c != nil
}

// pgOrderTypes has the types with which the server compares the columns that could be compared locally.
var pgOrderTypes = map[capture.ColumnOrder]string{capture.IntegerOrder: "bigint", capture.Bytewise: "uuid"}

// askAbove asks the server whether key sorts after bound, with the types and collations in order.
func (f *follower) askAbove(ctx context.Context, order []capture.ColumnOrder, key, bound []string) (bool, error) {
	var left, right []string
	for i, o := range order {
		typed := cmp.Or(pgOrderTypes[o], string(o))
		left, right = append(left, fmt.Sprint("$", 1+i, "::", typed)), append(right, fmt.Sprint("$", 1+len(order)+i, "::", typed))
	}
	rows, err := f.query(ctx, fmt.Sprintf("SELECT (%s) > (%s)", strings.Join(left, ", "), strings.Join(right, ", ")),
		slices.Concat(key, bound)...)
	if err != nil {
		return false, err
	}
	return isTrue(rows[0][0]), nil
}

// orderOf returns how the server sorts the key of a table.
func (f *follower) orderOf(ctx context.Context, t *pgTable) (order []capture.ColumnOrder, _ error) {
	for _, at := range t.Definition.Key {
		switch c := t.Definition.Columns[at]; {
		case capture.IsIntegerType(c.Type):
			order = append(order, capture.IntegerOrder)
		case c.Type == "uuid":
			order = append(order, capture.Bytewise)
		default:
			defined, err := f.definitions(ctx, t)
			if err != nil {
				return nil, err
			}
			order = append(order, capture.ColumnOrder(c.Type+defined[c.Name].collation))
		}
	}
	return order, nil
}

// seeing wraps a reader of f's connection. Each page is read in a transaction of its own, and records which other transactions were
// visible.
func (f *follower) seeing(read capture.PageReader) capture.PageReader {
	return func(ctx context.Context, p *capture.SnapshotPage) (err error) {
		p.Seen.Seen, err = f.beginSnapshot(ctx)
		if err == nil {
			err = read(ctx, p)
		}
		if err != nil {
			return err
		}
		return f.execute(ctx, "COMMIT")
	}
}
