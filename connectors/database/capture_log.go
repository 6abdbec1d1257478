package database

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A consumer that is a log (CaptureConfig.Log) cannot void rows, and does not apply them by key. So it must get each change once.
//
// The first copy of a table stands for all changes that it has seen. Its pages are read at different times, so the position records
// what the query of each range of keys has seen, and the replay of the log drops exactly those changes. A later copy stands for
// nothing: all changes before, during and after it are emitted.

// logs reports whether the consumer is a log that gets changes.
func (f *follower) logs() bool {
	c := f.selections[0].capture
	return c != nil && c.Log && !f.snapshotOnly
}

// readPoint says which transactions a query has seen. PostgreSQL lists them, and MySQL has seen those that end at or before Place.
type readPoint struct {
	Seen  *pgVisibility `json:"seen,omitempty"`
	Place binlogPlace   `json:"place,omitzero"`
}

func (p readPoint) equal(q readPoint) bool {
	if p.Seen == nil || q.Seen == nil {
		return p == q
	}
	return p.Seen.equal(q.Seen)
}

// readRange has the keys above After, up to and including the After of the next range. A nil After is below all keys.
type readRange struct {
	After []string `json:"after,omitempty"`
	readPoint
}

// columnOrder says how the server sorts one column of a key: as one of the constants below, or else by SQL that only the follower of that
// database interprets, such as a type with its collation.
type columnOrder string

const (
	integerOrder columnOrder = "#integer"
	bytewise     columnOrder = "#bytes"
)

// copiedRanges describes the first copy of a table, or of a partition, until the log has been replayed past it.
type copiedRanges struct {
	Order  []columnOrder `json:"order"`
	Ranges []readRange   `json:"ranges"` // ascending
}

// rangesID is the key in replay.Copies of the copy of a table or, unless that is 0, of one of its partitions.
func rangesID(table string, partition uint64) string {
	if partition == 0 {
		return table
	}
	return fmt.Sprint(table, "/", partition)
}

// copiedRange records what the next page of the first pending snapshot has seen. It extends the last range if that has seen the same.
func (p *logPosition) copiedRange(order []columnOrder, r readRange) {
	id := rangesID(p.Snapshots[0].Table, p.Snapshots[0].Partition)
	c := *cmp.Or(p.Copies[id], &copiedRanges{Order: order})
	if n := len(c.Ranges); n > 0 && c.Ranges[n-1].equal(r.readPoint) {
		return
	}
	c.Ranges = append(c.Ranges, r) // earlier positions share the array, but none of them reaches this element
	all := make(map[string]*copiedRanges, len(p.Copies)+1)
	maps.Copy(all, p.Copies)
	all[id], p.Copies = &c, all
}

// forgetRanges forgets the copies of a table and of its partitions.
func (p *logPosition) forgetRanges(table string) {
	p.Copies = maps.Clone(p.Copies)
	maps.DeleteFunc(p.Copies, func(id string, _ *copiedRanges) bool { return id == table || strings.HasPrefix(id, table+"/") })
}

// comparesLocally reports whether keys can be compared without the server.
func (c *copiedRanges) comparesLocally() bool {
	return !slices.ContainsFunc(c.Order, func(o columnOrder) bool { return o != integerOrder && o != bytewise })
}

// above compares two keys locally.
func (c *copiedRanges) above(key, bound []string) bool {
	for i, order := range c.Order {
		result := strings.Compare(key[i], bound[i])
		if order == integerOrder {
			result = compareIntegers(key[i], bound[i])
		}
		if result != 0 {
			return result > 0
		}
	}
	return false
}

// compareIntegers compares decimal integers of any size, which may have leading zeros.
func compareIntegers(a, b string) int {
	a, aNegative := strings.CutPrefix(a, "-")
	b, bNegative := strings.CutPrefix(b, "-")
	a, b = strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0")
	magnitude := cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
	switch {
	case aNegative && bNegative:
		return -magnitude
	case aNegative:
		return -1
	case bNegative:
		return 1
	}
	return magnitude
}

// copyProbe tells which changes of one transaction a first copy already has.
type copyProbe struct {
	*copiedRanges
	// unread is the key above which the copy has not read yet, or nil if it has ended. Its later pages will see the transaction.
	unread []string
	// sees reports whether a query has seen the transaction.
	sees func(readPoint) bool
	// askAbove asks the server whether a key is above a bound, in the order of copiedRanges.Order.
	askAbove func(key, bound []string) (bool, error)
}

// has reports whether the copy has the transaction's changes of a key.
func (p copyProbe) has(key []string) (bool, error) {
	ranges, above := p.Ranges, func(key, bound []string) (bool, error) { return p.above(key, bound), nil }
	if !p.comparesLocally() || len(key) != len(p.Order) {
		// Only the bounds at which the answer changes cost a query. There is usually one, or none.
		ranges, above = nil, p.askAbove
		for _, r := range p.Ranges {
			if n := len(ranges); n == 0 || p.sees(r.readPoint) != p.sees(ranges[n-1].readPoint) {
				ranges = append(ranges, r)
			}
		}
	}
	if len(key) != len(p.Order) { // the table had another key, before or after all pages
		return p.sees(ranges[0].readPoint), nil
	}
	if p.unread != nil {
		if isAbove, err := above(key, p.unread); isAbove || err != nil {
			return isAbove, err
		}
	}
	low, high := 0, len(ranges) // the key is above the bounds before low, and not above those from high on
	for low < high {
		middle := (low + high) / 2
		isAbove := ranges[middle].After == nil
		if !isAbove {
			var err error
			if isAbove, err = above(key, ranges[middle].After); err != nil {
				return false, err
			}
		}
		if isAbove {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low > 0 && p.sees(ranges[low-1].readPoint), nil // release 0.5 has recorded no ranges for the pages that it read
}

// unseen returns the part of a change that the copy lacks, which has the kind 0 if there is none. An update that moves a row from one
// range to another may become an insert or a delete.
func (p copyProbe) unseen(e event, keyAt []int) (_ event, err error) {
	newKey, oldKey := []string(nil), []string(nil)
	if e.row != nil {
		newKey = rowKey(e.row, keyAt)
	}
	if e.before != nil {
		oldKey = rowKey(e.before, keyAt)
	}
	moved := newKey != nil && oldKey != nil && !slices.Equal(newKey, oldKey)
	if newKey == nil {
		newKey = oldKey
	}
	hasNew, err := p.has(newKey)
	hasOld := hasNew
	if moved && err == nil {
		hasOld, err = p.has(oldKey)
	}
	switch {
	case hasNew && hasOld:
		e.kind = 0
	case hasNew:
		e.kind, e.row = EventDelete, nil
	case hasOld:
		e.kind, e.before, e.whole = EventInsert, nil, false
	}
	return e, err
}

// firstCopy returns the index in Snapshots of the pending first copy of a table or of one of its partitions, or -1.
func (p *logPosition) firstCopy(table string, partition uint64) int {
	return slices.IndexFunc(p.Snapshots, func(s snapshot) bool { return s.Table == table && s.Partition == partition && !s.Again })
}

// unreadAbove is copyProbe.unread for a table or, unless that is 0, one of its partitions.
func (p *logPosition) unreadAbove(table string, partition uint64) []string {
	if at := p.firstCopy(table, partition); at >= 0 {
		return p.Snapshots[at].After
	}
	return nil
}

// laterCopy describes a table that would be voided and read again, if the consumer were no log.
type laterCopy struct {
	snapshot // its Table, and when it is due
	// emitted is the schema of the rows so far, and present that of the copy.
	emitted, present *TableSchema
	// asked says that the consumer is to get the rows as new ones: they were requested, or the log is known to lack some.
	asked bool
}

// scheduleLater schedules a later copy without skipping any change, and returns the EventReload that announces it, if there is one.
// It reports false if the table must start over after all: if its first copy cannot continue, or it has no key and was asked for.
func (f *follower) scheduleLater(c laterCopy) (announcement *event, ok bool) {
	keyed := len(c.present.Key) > 0
	if at := f.at.firstCopy(c.Table, 0); at >= 0 {
		first := f.at.Snapshots[at]
		_, readAt := f.at.ReadAt[c.Table]
		begun := first.After != nil || first.Blocks != nil || f.at.Seen[c.Table] != nil || readAt
		if !begun && !c.asked {
			c.snapshot.Born = first.Born
			f.at.unschedule(c.Table)
			f.at.schedule(c.snapshot)
			return nil, true
		}
		if !begun || !keyed || !sortsAlike(c.emitted, c.present) {
			return nil, false
		}
	}
	if !keyed && c.asked {
		return nil, false
	}
	c.Again, c.Repeats = true, !c.asked
	f.at.Snapshots = slices.DeleteFunc(slices.Clone(f.at.Snapshots), func(s snapshot) bool {
		replaced := s.Table == c.Table && s.Again
		c.Repeats = c.Repeats && (!replaced || s.Repeats)
		return replaced
	})
	if keyed { // without a key, repeated rows would tell no reader anything
		f.at.schedule(c.snapshot)
	}
	return &event{kind: EventReload, repeats: !c.asked, group: f.group, from: &rowOrigin{schema: c.emitted}}, true
}

// sortsAlike reports whether two schemas of a table have the same key, with the same order of its values.
func sortsAlike(a, b *TableSchema) bool {
	return slices.EqualFunc(a.Key, b.Key, func(i, j int) bool {
		x, y := a.Columns[i], b.Columns[j]
		return x.ID == y.ID && (x.Type == y.Type || isIntegerType(x.Type) && isIntegerType(y.Type))
	})
}

// isIntegerType takes a ColumnSchema.Type of either database.
func isIntegerType(declared string) bool {
	return slices.Contains([]string{"tinyint", "smallint", "mediumint", "int", "integer", "bigint"}, typeName(declared))
}

// typeName returns the first word of a ColumnSchema.Type.
func typeName(declared string) string {
	name, _, _ := strings.Cut(strings.ReplaceAll(declared, "(", " "), " ")
	return name
}
