package database

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
)

// This file has PostgreSQL's part of capture_log.go: which changes a first copy stands for, and which tables need none.

// mostKnown bounds relationAges.Known. A relation that is forgotten counts as old, and so does any that was created before it.
const mostKnown = 1024

// relationAges tells new tables and partitions from those that may have rows which the consumer has not got from the log. It relies on
// OIDs growing. After they have wrapped around, all relations count as old.
type relationAges struct {
	// Newest is the highest OID of a relation at the job's start.
	Newest uint64 `json:"newest"`
	// Known has the newer relations that were captured before, or whose changes were passed over, in ascending order.
	Known []uint64 `json:"known,omitempty"`
}

func (a relationAges) isNew(oid uint64) bool {
	_, known := slices.BinarySearch(a.Known, oid)
	return a.Newest != 0 && oid > a.Newest && !known
}

func (a *relationAges) know(oid uint64) {
	if !a.isNew(oid) {
		return
	}
	at, _ := slices.BinarySearch(a.Known, oid)
	a.Known = slices.Insert(slices.Clone(a.Known), at, oid)
	if len(a.Known) > mostKnown {
		a.Newest, a.Known = a.Known[0], a.Known[1:]
	}
}

// birth says whether the log has all rows of a table or a partition that the position does not have yet.
type birth uint8

const (
	bornEarlier birth = iota
	bornPublished
	bornLogged // it is certain
)

// pgBirthQuery says for each relation whether it is bornLogged, and whether it was published by the transaction that created it. The rows
// of its system columns have that transaction. A new file means that it may have been unlogged at first.
const pgBirthQuery = `SELECT c.oid, puballtables AND relfilenode IN (c.oid, 0), puballtables OR birth.xmin = COALESCE(
		(SELECT i.xmin FROM pg_inherits i WHERE inhrelid = c.oid AND relispartition),
		(SELECT r.xmin FROM pg_publication_rel r WHERE prpubid = p.oid AND prrelid = c.oid), birth.xmin)
	FROM pg_class c JOIN pg_attribute birth ON attrelid = c.oid AND attnum = -1, pg_publication p
	WHERE c.oid = ANY ($1::oid[]) AND pubname = $2`

// findBirths sets the births of the new relations among tables, which are about to be adopted.
func (f *pgFollower) findBirths(ctx context.Context, tables []*pgTable) error {
	var oids []uint64
	births := map[uint64]birth{}
	for _, t := range tables {
		t.births, oids = births, append(append(oids, t.OID), t.Partitions...)
	}
	oids = slices.DeleteFunc(oids, func(oid uint64) bool { return !f.at.Ages.isNew(oid) })
	if len(oids) == 0 {
		return nil
	}
	err := f.each(ctx, pgBirthQuery, []string{oidArray(oids), f.Publication}, func(row []*string) bool {
		if isTrue(row[1]) {
			births[toNumber(row[0])] = bornLogged
		} else if isTrue(row[2]) {
			births[toNumber(row[0])] = bornPublished
		}
		return true
	})
	for _, oid := range oids {
		f.at.Ages.know(oid)
	}
	return err
}

// dateRelations notes which relations exist when a job starts to write a log. It must follow the creation of the slot.
func (f *pgFollower) dateRelations(ctx context.Context) error {
	if !f.logs() {
		f.at.Ages = relationAges{}
		return nil
	} else if f.at.Ages.Newest != 0 {
		return nil
	}
	rows, err := f.query(ctx, "SELECT max(oid::bigint) FROM pg_class")
	if err == nil {
		f.at.Ages.Newest = toNumber(rows[0][0])
	}
	return err
}

// scheduleNew schedules the first snapshot of a table or, unless that is 0, of a partition that has appeared, if it needs one.
// It reports whether changes from before now may be emitted.
func (f *pgFollower) scheduleNew(t *pgTable, partition, now uint64) (early bool) {
	born := t.births[cmp.Or(partition, t.OID)]
	for i := 0; partition == 0 && i < len(t.Partitions); i++ {
		born = min(born, t.births[t.Partitions[i]])
	}
	s := snapshot{Table: t.id(), Partition: partition, NotBefore: now, Born: born == bornPublished}
	switch {
	case born == bornLogged:
	case partition == 0:
		f.schedule(t, s)
	case !f.logs() || slices.Contains(t.leaves, partition): // the rows of any other are those of its own partitions
		f.at.schedule(s)
	}
	return born != bornEarlier
}

// meet handles the description of a relation that is no captured table or known partition. If it may be a new one, the session ends
// before its first change, and the next adopts the catalog.
func (f *pgFollower) meet(ctx context.Context, oid uint64, name tableName, isPartition bool) error {
	selected := f.selections[0].matches(name)
	if (selected || isPartition) && !f.met[oid] {
		if err := f.awaitVisible(ctx); err != nil {
			return err
		}
		f.met[oid], f.adopts = true, true
		return errNewSession
	}
	if selected && !isPartition && f.at.Ages.isNew(oid) {
		f.ctx.Log.Warn("the log has changes of a new table that has been dropped or renamed since, or cannot be captured: "+
			"they are not emitted", "table", name.String())
	}
	f.at.Ages.know(oid)
	return nil
}

// leftToCopy reports whether a pending first copy stands for the changes of a relation of t. One that is Born gives way to older ones.
func (f *pgFollower) leftToCopy(t *pgTable, oid uint64) bool {
	if len(f.at.Snapshots) == 0 {
		return false
	}
	for i, id := 0, t.id(); i < len(f.at.Snapshots); i++ {
		s := &f.at.Snapshots[i]
		covers, born := s.Partition == 0 || s.Partition == oid, s.Born && f.commit < s.NotBefore
		switch {
		case s.Table != id || s.Again || s.begun() || !covers && oid != t.OID: // the log may name the table instead of the partition
		case !born && covers:
			return true
		case born && len(t.key) == 0:
			f.at.Snapshots, t.reloading = slices.Delete(slices.Clone(f.at.Snapshots), i, i+1), false
			i--
		case born:
			f.at.change(i, func(s *snapshot) { s.Again, s.Repeats = true, true })
		}
	}
	return false
}

// probe returns the probe of the current transaction for a relation of t. It reports false if no first copy is being replayed over.
func (f *pgFollower) probe(ctx context.Context, t *pgTable, oid uint64) (copyProbe, bool) {
	if len(f.at.Copies) == 0 {
		return copyProbe{}, false
	}
	id := t.id()
	if f.at.Copies[rangesID(id, oid)] == nil {
		oid = 0
	}
	c := f.at.Copies[rangesID(id, oid)]
	return copyProbe{
		copiedRanges: c, unread: f.at.unreadAbove(id, oid), sees: func(p readPoint) bool { return p.Seen.sees(f.xid, f.commit) },
		askAbove: func(key, bound []string) (bool, error) { return f.askAbove(ctx, c.Order, key, bound) },
	}, c != nil
}

// pgOrderTypes has the types with which the server compares the columns that could be compared locally.
var pgOrderTypes = map[columnOrder]string{integerOrder: "bigint", bytewise: "uuid"}

func (f *pgFollower) askAbove(ctx context.Context, order []columnOrder, key, bound []string) (bool, error) {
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
func (f *pgFollower) orderOf(ctx context.Context, t *pgTable) (order []columnOrder, _ error) {
	for _, at := range t.schema.Key {
		switch c := t.schema.Columns[at]; {
		case isIntegerType(c.Type):
			order = append(order, integerOrder)
		case c.Type == "uuid":
			order = append(order, bytewise)
		default:
			defined, err := f.definitions(ctx, t)
			if err != nil {
				return nil, err
			}
			order = append(order, columnOrder(c.Type+defined[c.Name].collation))
		}
	}
	return order, nil
}

// seeing makes a reader of f's connection record what each of its pages has seen.
func (f *pgFollower) seeing(read pageReader) pageReader {
	return func(ctx context.Context, p *snapshotPage) (err error) {
		p.seen.Seen, err = f.beginSnapshot(ctx)
		if err == nil {
			err = read(ctx, p)
		}
		if err != nil {
			return err
		}
		return f.execute(ctx, "COMMIT")
	}
}

// lingers reports whether a dropped table must stay in the position, because the log may still have changes of it. It then returns the
// entry to keep.
func (f *pgFollower) lingers(id string, now uint64) (*capturedTable, bool) {
	entry := *f.at.Captured[id]
	entry.DroppedBy = cmp.Or(entry.DroppedBy, now)
	return &entry, f.logs() && f.at.LSN < entry.DroppedBy && f.at.firstCopy(id, 0) < 0
}
