package postgres

import (
	"cmp"
	"context"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file handles Relation messages. A row in the log is a tuple: a list of values without names. The preceding Relation message,
// called its description, lists the columns that the table had at that time. describe turns the message into one pgRelation for each
// captured table, which maps the tuple's values to the selected columns.
//
// A description may be older or newer than the definition in the position. So this is also where the follower notices DDL between two
// polls of the catalog.

// pgDescription is a Relation message: a table or a partition as it was at that point of the log.
type pgDescription struct {
	capture.QualifiedName
	identity byte // as in pg_class.relreplident
	names    []string
	columns  []pgLoggedColumn
}

type pgLoggedColumn struct {
	inKey         bool
	typ, modifier uint64
}

// description reads a Relation message after its OID.
func (m *message) description() (d pgDescription) {
	d.Schema, d.Name, d.identity = m.name(), m.name(), byte(m.number(1))
	for n := m.number(2); n > 0 && !m.short; n-- {
		inKey := m.number(1)&1 != 0
		d.names = append(d.names, m.name())
		d.columns = append(d.columns, pgLoggedColumn{inKey, m.number(4), m.number(4)})
	}
	return d
}

// pgRelation says how the rows of a table or a partition in the log become those of a captured table.
type pgRelation struct {
	oid    uint64
	table  *pgTable
	names  []string // of the values in a tuple
	places []int    // index of each of the table's selected columns in a tuple, or -1
	added  []int    // the selected columns that were added after these rows
	early  bool     // these rows precede the table's first snapshot
	keyed  bool     // their old rows have the key of the table as it is now
	logged []pgLoggedColumn
	enums  []pgEnumColumn
}

// tuple reads a row.
func (r *pgRelation) tuple(m *message, slab *capture.RowSlab) []*string {
	row := m.tuple(r.places, slab)
	for _, i := range r.added {
		row[i] = r.table.Definition.Columns[i].Initial
	}
	for _, i := range r.table.unused {
		row[i] = nil
	}
	return row
}

// logsWhole reports whether an old row of the given form has all columns. A partition may log its key as a "whole" row.
func (r *pgRelation) logsWhole(form uint64) bool {
	return form == 'O' && (!r.table.Partitioned || len(r.table.Of.KeyAt) == 0)
}

// clearAdded sets the added columns of an old row to NULL if the log has only its key. With a value beside the key, a consumer would
// take it for a whole row, and retract one that never existed.
func (r *pgRelation) clearAdded(old []*string, form uint64) {
	if r.logsWhole(form) || form == 'O' && r.oid != r.table.OID { // under its own name, a partition logs the true form
		return
	}
	keyAt, lacksValues := r.table.Of.KeyAt, false
	for i, v := range old {
		if r.places[i] < 0 || slices.Contains(keyAt, i) {
			continue
		}
		if v != nil {
			return
		}
		lacksValues = true
	}
	for _, i := range r.added {
		if lacksValues && !slices.Contains(keyAt, i) {
			old[i] = nil
		}
	}
}

// describe handles a Relation message, and sets f.relations[oid] for the changes that follow. The server sends one
// before a relation's first change on a connection, and again after DDL. describe returns capture.ErrNewSession if the
// message shows that the session's definition of the table is out of date.
func (f *follower) describe(ctx context.Context, oid uint64, d pgDescription) error {
	tables, err := f.tablesOf(ctx, oid)
	if err == nil && tables == nil && f.Selections[0].Options == nil {
		err = f.checkFormerPartition(ctx, oid, d)
	}
	if err == nil && f.Logs() && f.tables[oid] == nil && !f.replaying() {
		err = f.meet(ctx, oid, d, tables != nil)
	}
	if err == nil && !f.Logs() && tables == nil && !f.replaying() {
		err = f.warnOfTransient(ctx, oid, d)
	}
	if err == nil && f.isTransient(oid) {
		return f.describeTransient(ctx, oid, d)
	}
	relations := make([]pgRelation, len(tables))
	for i := 0; err == nil && i < len(tables); i++ {
		t := tables[i]
		relations[i] = pgRelation{oid: oid, table: t, names: d.names, places: tuplePlaces(t.Of.Columns, d.names), early: f.At.AwaitsFirst(t.id())}
		if f.skips(t) {
			continue
		}
		if f.overwrites(t) {
			relations[i].locate(d, oid != t.OID) // its columns may have been renamed or added since
		}
		relations[i].keyed, relations[i].logged = relations[i].hasKeyOf(d), d.columns
		err = f.checkLogged(ctx, t, oid, d.names)
		if err == nil && t.Of.CheckType != nil { // the periodic look at the catalog would come after the next rows
			err = cmp.Or(f.awaitVisible(ctx), f.checkTypes(ctx, t), f.unlessRearranged(ctx, t))
		}
		if err == nil && t.Of.Keyless {
			relations[i].early = false // see ignores
			err = f.reloadIfAltered(ctx, t)
		} else if err == nil && t.Definition == nil && !relations[i].early {
			err = f.checkKey(ctx, t, d)
		}
		if err == nil && t.Of.FollowsTruncate && oid == t.OID && !relations[i].early && t.hadOtherColumns(d) {
			err = f.readAgain(ctx, t, "one of its columns had the name of another")
		} else if err == nil && t.Of.FollowsTruncate {
			err = f.checkColumnNames(ctx, t, oid, d)
		}
		if err == nil && t.Definition == nil && oid == t.OID && d.QualifiedName != t.QualifiedName {
			err = f.checkName(ctx, t)
		}
		if err == nil && t.Definition != nil && (!t.reloading || f.Logs()) {
			err = f.convertOlder(ctx, &relations[i], d, oid != t.OID)
		}
		if err == nil {
			relations[i].enums, err = f.enumsOf(ctx, &relations[i])
		}
	}
	f.relations[oid] = relations
	return err
}

// checkName is called if a description has another name than its table. It ends the session unless the table has the
// expected name now. Otherwise the rows of a renamed table would be emitted as those of the table that has taken its
// name.
func (f *follower) checkName(ctx context.Context, t *pgTable) error {
	if err := f.awaitVisible(ctx); err != nil {
		return err
	}
	rows, err := f.query(ctx, "SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = ANY ($1)",
		oidArray([]uint64{t.OID}))
	if err == nil && (len(rows) == 0 || *rows[0][0] != t.Schema || *rows[0][1] != t.Name) {
		return capture.ErrNewSession // which checks the table
	}
	return err
}

// checkKey compares the key in a description with the key that Changes or SharedChanges has declared. Under another
// key, two rows may have the same declared key, and one would replace the other downstream before the next poll of the
// catalog.
//
// If the table's key has changed since the session began, the session ends. If it was changed and changed back,
// checkKey reports a gap, except for a partitioned table.
func (f *follower) checkKey(ctx context.Context, t *pgTable, d pgDescription) error {
	var logged []string
	for i, c := range d.columns {
		if c.inKey && d.identity != 'f' { // the log does not tell the key of whole rows
			logged = append(logged, d.names[i])
		}
	}
	if slices.Equal(slices.Sorted(slices.Values(logged)), slices.Sorted(slices.Values(t.Of.Key))) {
		return nil
	}
	if err := f.awaitVisible(ctx); err != nil {
		return err
	}
	rows, err := f.query(ctx, pgKeyQuery, oidArray([]uint64{t.OID}))
	if err != nil {
		return err
	}
	if !slices.EqualFunc(rows, t.key, func(row []*string, name string) bool { return *row[1] == name }) {
		return capture.ErrNewSession // which checks the table
	}
	if logged != nil && !t.Partitioned { // a partition may have a wider identity than its table
		f.Push(f.Gap(t.Of, t.QualifiedName, "the table had the key "+quoteAll(logged)+" for a while"))
	}
	return nil
}

// convertOlder compares a description with the definition that Capture has emitted. If they differ, the catalog tells
// which is newer:
//
//   - If the catalog differs from the definition too, the session ends, and the next one adopts the catalog.
//   - Otherwise the description is older, and r is set up to convert its rows. If they cannot be converted, the table
//     is read again.
func (f *follower) convertOlder(ctx context.Context, r *pgRelation, d pgDescription, partition bool) error {
	t := r.table
	exact, known := r.locate(d, partition)
	if exact && known && (partition || d.QualifiedName == t.QualifiedName) {
		return nil
	}
	if err := f.awaitVisible(ctx); err != nil {
		return err
	}
	err := f.unlessAltered(ctx, t, nil)
	if err == nil && f.Logs() {
		err = f.keepAsLogged(ctx, r, d, partition)
	}
	if err != nil || known {
		return err
	}
	const reason = "the log has rows with columns or a key that it had only in between"
	if t.unreadable && !f.Logs() { // it was altered and then dropped, so only its deletes can be applied
		r.early = true
		return f.repair(ctx, t, reason)
	}
	if exact { // no migration has changed its columns
		return f.repair(ctx, t, reason)
	}
	return f.reloadNow(ctx, t, reason)
}

// locate sets r.places and r.added by finding the table's columns in a description, under their present or former
// names. exact says that the description has the table's present columns and types. known says that the logged rows can
// be converted to the present definition: each logged column is identified, its values have the same text in the
// present type, and the key is the same. The column order and the key of a partition are not compared, because they may
// differ from the table's.
//
// For example, rows were logged as (id, name). Then name was renamed to title, and price was added. For the definition
// (id, title, price), places is [0, 1, -1] and added is [2]. The rows are known, but not exact.
func (r *pgRelation) locate(d pgDescription, partition bool) (exact, known bool) {
	t, history := r.table, cmp.Or(r.table.history, &capture.History{Columns: r.table.Numbers})
	exact, known = true, true
	// A table's columns are logged in the order of their numbers. Another order means that a name has passed to another
	// column.
	numbers := make([]uint64, len(d.names))
	for i, name := range d.names {
		numbers[i] = cmp.Or(t.Attributes[name].Number, history.Former[name])
		exact = exact && t.has(name)
		known = known && numbers[i] != 0 && (partition || i == 0 || numbers[i] > numbers[i-1])
	}
	// keyColumns ends at 0 only if the definition has every column of the logged key.
	checksKey, keyColumns := !partition && d.identity != 'f', 0
	for i, c := range t.Definition.Columns {
		is := t.Attributes[c.Name]
		r.places[i] = slices.Index(numbers, is.Number)
		switch {
		case r.places[i] >= 0:
			logged := d.columns[r.places[i]]
			exact = exact && logged.typ == is.Type && logged.modifier == is.Modifier
			known = known && printsAlike(logged.typ, is.Type) && (!checksKey || logged.inKey == slices.Contains(t.Definition.Key, i))
			if logged.inKey {
				keyColumns++
			}
		case is.Generated:
		case is.Number > history.Columns:
			exact, r.added = false, append(r.added, i)
		default: // dropped since, or not in the publication's column list
			exact = false
		}
	}
	for _, logged := range d.columns {
		if logged.inKey {
			keyColumns--
		}
	}
	return exact, known && (!checksKey || keyColumns == 0)
}
