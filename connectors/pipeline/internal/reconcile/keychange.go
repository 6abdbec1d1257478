package reconcile

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
)

// This file tells a row that has got another key from a row that a target keeps after an ignored truncate or drop. The new copy lacks the
// message keys of both, but the first must be deleted, or it would count twice.
//
// A target records the columns of each key that it has had. If there are several, a repair indexes rows by their values in each of them:
// the rows of the copy, and those that the log has updated or deleted under the present key before the copy could read them. A row of the
// topic has moved if the index has its values in one of these keys, under another message key.
//
// An element of the index is an entry whose Present has message keys in place of rows. They have the number of their copy, or 0 if they
// come from the topic. The index is deleted as garbage after its repair.

// recordKey adds the key of a table to those that the target has had.
func (t *target) recordKey(columns []string) {
	if !slices.ContainsFunc(t.Keys, func(known []string) bool { return slices.Equal(known, columns) }) {
		t.Keys = append(t.Keys, columns)
	}
}

// indexedKeys returns the keys by which a repair of the target indexes rows. It returns none if no row can be mistaken for a kept one.
func (r *Reconciler) indexedKeys(t *target) [][]string {
	if len(t.Keys) > 1 && (t.Keeps || r.ignores(replica.TruncateTable) || r.ignores(replica.DropTable)) {
		return t.Keys
	}
	return nil
}

// indexID returns the ID of a row's element in the index by some columns. It reports false if the row lacks one of them.
func (p *repair) indexID(row map[string]json.RawMessage, columns []string) (string, bool) {
	var text strings.Builder
	for _, name := range columns {
		if row[name] == nil {
			return "", false
		}
		// JSON has no raw line breaks. Without its quotes, a value matches itself after a conversion between a number and a string.
		text.WriteString(name + "\n" + strings.Trim(string(row[name]), `"`) + "\n")
	}
	return p.entryID(ofIndex, text.String()), len(columns) > 0
}

// index records that the rows of a change have a message key in a target. copyNumber is 0 for a message of the topic.
func (r *Reconciler) index(name, messageKey string, c Change, copyNumber uint64) {
	p, keys := r.Repairs[name], r.indexedKeys(r.Targets[name])
	for _, row := range []string{c.Before, c.After} {
		if row == "" || keys == nil {
			continue
		}
		fields := fieldsOf(row)
		for n, columns := range keys {
			id, found := p.indexID(fields, columns)
			if found {
				e, _ := r.Entries.table.Upsert(flow.HashString(id), &id)
				others := e.Present.without(func(old counted) bool { return old.Copy == copyNumber })
				e.Present, p.Indexed = append(others, counted{messageKey, 1, copyNumber}), true
			} else if row == cmp.Or(c.After, c.Before) && !slices.Contains(p.Lacked, n) {
				p.Lacked = append(p.Lacked, n)
			}
		}
	}
}

// findMoved reports whether the tables have had a row of the topic under another key than messageKey. If not, certain says that the row
// and the tables have the columns of a key in common, so that it would have been found.
func (c *corrector) findMoved(messageKey, row string) (moved, certain bool) {
	fields := fieldsOf(row)
	for n, columns := range c.keys {
		id, found := c.indexID(fields, columns)
		if !found {
			continue
		}
		certain = certain || !slices.Contains(c.Lacked, n)
		e := c.entries.table.Get(flow.HashString(id), &id)
		if e != nil && slices.ContainsFunc(e.Present, func(seen counted) bool {
			return (seen.Copy == 0 || c.hasCopy(seen.Copy)) && !sameKeyColumns(seen.Row, messageKey)
		}) {
			return true, true
		}
	}
	return false, certain
}

// sameKeyColumns reports whether two message keys are known to have the same columns. CSV does not name them.
func sameKeyColumns(a, b string) bool {
	names := func(key string) []string { return slices.Sorted(maps.Keys(fieldsOf(key))) }
	return a == b || fieldsOf(a) != nil && slices.Equal(names(a), names(b))
}

// mayBeEarlier reports whether a message key may have the columns of a key that its table no longer has.
func (c *corrector) mayBeEarlier(messageKey string) bool {
	return c.mixed || !hasKeyOf(&c.Table, messageKey)
}

// keptRows decides about a key or a row that the tables lack, in a target that keeps rows. It reports whether the topic stays as it is,
// and otherwise returns the rows that it must have instead.
func (c *corrector) keptRows(messageKey string, have tally) (want bag, stays bool) {
	if c.Partial || c.Table.SoftDeletes {
		return nil, true
	}
	row := have.Last
	if messageKey == "" && len(have.Sum) > 0 && have.Sum[0].N > 0 {
		row = have.Sum[0].Row
	}
	moved, certain := c.findMoved(messageKey, row)
	if moved {
		return nil, false
	}
	c.Doubled = c.Doubled || row != "" && !certain && c.mayBeEarlier(messageKey)
	// A message has retracted a row that this key never had. The row was converted, or is deleted under its earlier key.
	unbalanced := messageKey != "" && slices.ContainsFunc(have.Sum, func(c counted) bool { return c.N < 0 })
	return want.plus(counted{Row: row, N: 1}), !unbalanced
}
