package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// This file emits rows with the schema that they had when they were logged. It is used only if the consumer is a log.
//
// Rows in the write-ahead log may be older than the definition that Capture has adopted, and converting them may lose
// something, such as the values of a column that was dropped since. A mirror can read the table again, but a log must
// get each change as it happened. So keepAsLogged builds a temporary definition for such rows, and show emits an
// EventSchema whenever the next event has another definition than the previous one. The position keeps the adopted
// definition, to which showPresent returns.

// pgTypeNameQuery returns the ColumnSchema.Type of a type with a modifier, or text for a type that is gone.
const pgTypeNameQuery = `WITH RECURSIVE base (type, modifier, depth) AS (SELECT $1::oid, $2::int, 0
		UNION ALL SELECT typbasetype, typtypmod, depth + 1 FROM base JOIN pg_type t ON t.oid = type AND typtype = 'd')
	SELECT COALESCE(NULLIF(format_type(type, modifier), '???'), 'text') FROM base ORDER BY depth DESC LIMIT 1`

func (f *follower) typeName(ctx context.Context, c pgLoggedColumn) (string, error) {
	rows, err := f.query(ctx, pgTypeNameQuery, fmt.Sprint(c.typ), fmt.Sprint(int32(c.modifier)))
	if err != nil {
		return "", err
	}
	return *rows[0][0], nil
}

// unknownColumns is the first ID for logged columns whose numbers are unknown. It cannot collide with the number of a
// column, which is at most 1,600.
const unknownColumns = 10_000

// keepAsLogged gives r a table definition with the types, the key and the dropped columns that its rows had when they were logged.
// r.locate must have been called. r keeps the present definition if there is no difference.
func (f *follower) keepAsLogged(ctx context.Context, r *pgRelation, d pgDescription, partition bool) error {
	t, schema := r.table, *r.table.Definition
	schema.Columns = slices.Clone(schema.Columns)
	history, loggedKey := cmp.Or(t.history, &capture.History{}), !partition && d.identity != 'f'
	var key []int
	// Add the logged columns that were dropped since or were in the key, and restore the logged types.
	for i, logged := range d.columns {
		at, former, inKey := slices.Index(r.places, i), history.Former[d.names[i]], loggedKey && logged.inKey
		if at < 0 && (t.has(d.names[i]) || !slices.Contains(history.Dropped, former) && !inKey) { // any other column may be withheld
			continue
		} else if at < 0 {
			at, r.places = len(r.places), append(r.places, i)
			schema.Columns = append(schema.Columns, capture.ColumnSchema{ID: cmp.Or(int(former), unknownColumns+i), Name: d.names[i]})
		}
		c := &schema.Columns[at]
		if is := t.Attributes[c.Name]; is.Type != logged.typ || is.Modifier != logged.modifier {
			declared, err := f.typeName(ctx, logged)
			if err != nil {
				return err
			}
			c.Type = declared
		}
		if inKey {
			key = append(key, at)
		}
	}
	// Use the logged key. If the description does not tell it, the rows have no key when a column of the present one is
	// newer than they are.
	slices.Sort(key)
	isNewer := func(at int) bool { return r.places[at] < 0 && !t.Attributes[schema.Columns[at].Name].Generated }
	if loggedKey && !slices.Equal(key, slices.Sorted(slices.Values(schema.Key))) {
		schema.Key = key
	} else if slices.ContainsFunc(schema.Key, isNewer) {
		schema.Key = nil
	}
	for i := range t.Definition.Columns {
		if isNewer(i) && !slices.Contains(r.added, i) { // a look-up would find a later value
			r.added = append(r.added, i)
		}
	}
	if slices.Equal(schema.Columns, t.Definition.Columns) && slices.Equal(schema.Key, t.Definition.Key) {
		return nil
	}
	// Only r gets the new definition. Its rows cannot be looked up if their key is no longer that of the table.
	entry := *f.At.Captured[t.id()]
	entry.Definition = &schema
	r.table = f.tableOf(&entry)
	r.table.unreadable = t.unreadable || !capture.SortsAlike(&schema, t.Definition)
	return nil
}

// droppedOf returns the numbers of the columns of an earlier schema that the table no longer has.
func (t *pgTable) droppedOf(earlier *capture.TableSchema) (numbers []uint64) {
	present := map[uint64]bool{}
	for _, a := range t.Attributes {
		present[a.Number] = true
	}
	for _, c := range earlier.Columns {
		if !present[uint64(c.ID)] {
			numbers = append(numbers, uint64(c.ID))
		}
	}
	return numbers
}

// show emits an EventSchema if t's definition differs from the one that the consumer has last got for the table. It does nothing unless
// the consumer is a log.
func (f *follower) show(t *pgTable) {
	if !f.Logs() {
		return
	}
	present := f.tables[t.OID][0].Definition
	if shown := cmp.Or(f.shown[t.OID], present); shown != t.Definition {
		f.Push(capture.Item{Kind: capture.EventSchema, From: &t.RowOrigin, Previous: shown})
		f.shown[t.OID] = t.Definition
		if t.Definition == present {
			delete(f.shown, t.OID)
		}
	}
}

// showPresent emits an EventSchema for each table that was last shown with a temporary definition. It is called before
// a session ends or reads snapshots, because both the next session and the snapshots use the definitions of the
// position.
func (f *follower) showPresent() {
	for _, oid := range slices.Sorted(maps.Keys(f.shown)) {
		f.show(f.tables[oid][0])
	}
}
