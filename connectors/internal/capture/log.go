package capture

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
//
// For example, one page reads the keys up to 100, a transaction then updates the keys 50 and 150, and the next page reads the rest. The
// update of 50 is emitted. The update of 150 is dropped, because the second page already has its result.
//
// The ranges are stored in CopiedRanges. In the example there are two, {After: nil} and {After: [100]}, each with the
// ReadPoint of its page. During the replay, a backend passes each change to CopyProbe.Unseen, which looks up the range
// of its key. ScheduleLater handles the later copies.

// Logs reports whether the consumer is a log that gets changes.
func (f *Follower) Logs() bool {
	c := f.Selections[0].Options
	return c != nil && c.Log && !f.SnapshotOnly
}

// ReadPoint says which transactions a query has seen. PostgreSQL lists them, and MySQL has seen those that end at or before Place.
type ReadPoint struct {
	Seen  *Visibility `json:"seen,omitempty"`
	Place Place       `json:"place,omitzero"`
}

func (p ReadPoint) equal(q ReadPoint) bool {
	if p.Seen == nil || q.Seen == nil {
		return p == q
	}
	return p.Seen.equal(q.Seen)
}

// ReadRange has the keys above After, up to and including the After of the next range. A nil After is below all keys.
type ReadRange struct {
	After []string `json:"after,omitempty"`
	ReadPoint
}

// ColumnOrder says how the server sorts one column of a key: as one of the constants below, or else by SQL that only the follower of that
// database interprets, such as a type with its collation.
type ColumnOrder string

const (
	IntegerOrder ColumnOrder = "#integer"
	Bytewise     ColumnOrder = "#bytes"
)

// CopiedRanges describes the first copy of a table, or of a partition, until the log has been replayed past it.
type CopiedRanges struct {
	Order  []ColumnOrder `json:"order"`
	Ranges []ReadRange   `json:"ranges"` // ascending
}

// RangesID is the key in replay.Copies of the copy of a table or, unless that is 0, of one of its partitions.
func RangesID(table string, partition uint64) string {
	if partition == 0 {
		return table
	}
	return fmt.Sprint(table, "/", partition)
}

// copiedRange records what the next page of the first pending snapshot has seen. If the previous page has the same
// ReadPoint, its range covers the new page too, and nothing is added.
func (p *Position) copiedRange(order []ColumnOrder, r ReadRange) {
	id := RangesID(p.Snapshots[0].Table, p.Snapshots[0].Partition)
	c := *cmp.Or(p.Copies[id], &CopiedRanges{Order: order})
	if n := len(c.Ranges); n > 0 && c.Ranges[n-1].equal(r.ReadPoint) {
		return
	}
	c.Ranges = append(c.Ranges, r) // earlier positions share the array, but none of them reaches this element
	all := make(map[string]*CopiedRanges, len(p.Copies)+1)
	maps.Copy(all, p.Copies)
	all[id], p.Copies = &c, all
}

// forgetRanges forgets the copies of a table and of its partitions.
func (p *Position) forgetRanges(table string) {
	p.Copies = maps.Clone(p.Copies)
	maps.DeleteFunc(p.Copies, func(id string, _ *CopiedRanges) bool {
		_, isTable := p.Captured[id] // in MySQL, the name of another table may look like a partition
		return id == table || !isTable && strings.HasPrefix(id, table+"/")
	})
}

// comparesLocally reports whether keys can be compared without the server.
func (c *CopiedRanges) comparesLocally() bool {
	return !slices.ContainsFunc(c.Order, func(o ColumnOrder) bool { return o != IntegerOrder && o != Bytewise })
}

// above compares two keys locally.
func (c *CopiedRanges) above(key, bound []string) bool {
	for i, order := range c.Order {
		result := strings.Compare(key[i], bound[i])
		if order == IntegerOrder {
			result = CompareIntegers(key[i], bound[i])
		}
		if result != 0 {
			return result > 0
		}
	}
	return false
}

// CompareIntegers compares decimal integers of any size, which may have leading zeros.
func CompareIntegers(a, b string) int {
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

// CopyProbe tells which changes of one transaction a first copy already has.
type CopyProbe struct {
	*CopiedRanges
	// Unread is the key above which the copy has not read yet, or nil if it has ended. Its later pages will see the transaction.
	Unread []string
	// Sees reports whether a query has seen the transaction.
	Sees func(ReadPoint) bool
	// AskAbove asks the server whether a key is above a bound, in the order of CopiedRanges.Order.
	AskAbove func(key, bound []string) (bool, error)
}

// has reports whether the copy has the transaction's changes of a key.
func (p CopyProbe) has(key []string) (bool, error) {
	ranges, above := p.Ranges, func(key, bound []string) (bool, error) { return p.above(key, bound), nil }
	if !p.comparesLocally() || len(key) != len(p.Order) {
		// Only the bounds at which the answer changes cost a query. There is usually one, or none.
		ranges, above = nil, p.AskAbove
		for _, r := range p.Ranges {
			if n := len(ranges); n == 0 || p.Sees(r.ReadPoint) != p.Sees(ranges[n-1].ReadPoint) {
				ranges = append(ranges, r)
			}
		}
	}
	if len(key) != len(p.Order) { // the table had another key, before or after all pages
		return p.Sees(ranges[0].ReadPoint), nil
	}
	if p.Unread != nil {
		if isAbove, err := above(key, p.Unread); isAbove || err != nil {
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
	return low > 0 && p.Sees(ranges[low-1].ReadPoint), nil // release 0.5 has recorded no ranges for the pages that it read
}

// Unseen returns the part of a change that the copy lacks. The result has the kind 0 if the copy has all of it. keyAt
// has the indexes of the key's columns in a row.
//
// An update that changes the key may concern two ranges. If only the page of the new key has seen it, the copy has both
// rows, so the update becomes a delete of the old one. If only the page of the old key has seen it, the copy has
// neither row, so the update becomes an insert.
func (p CopyProbe) Unseen(e Item, keyAt []int) (_ Item, err error) {
	newKey, oldKey := []string(nil), []string(nil)
	if e.Row != nil {
		newKey = RowKey(e.Row, keyAt)
	}
	if e.Before != nil {
		oldKey = RowKey(e.Before, keyAt)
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
		e.Kind = 0
	case hasNew:
		e.Kind, e.Row = EventDelete, nil
	case hasOld:
		e.Kind, e.Before, e.Whole = EventInsert, nil, false
	}
	return e, err
}

// FirstCopy returns the index in Snapshots of the pending first copy of a table or of one of its partitions, or -1.
func (p *Position) FirstCopy(table string, partition uint64) int {
	return slices.IndexFunc(p.Snapshots, func(s Snapshot) bool { return s.Table == table && s.Partition == partition && !s.Again })
}

// UnreadAbove returns the last key that the pending first copy has read, or nil if the copy has not begun or has ended. partition is 0
// for a whole table.
func (p *Position) UnreadAbove(table string, partition uint64) []string {
	if at := p.FirstCopy(table, partition); at >= 0 {
		return p.Snapshots[at].After
	}
	return nil
}

// LaterCopy is a request to read a table again for a consumer that is a log. Any other consumer would discard the
// table's rows, and replace them by those of the new snapshot.
type LaterCopy struct {
	Snapshot // its Table, and when it is due
	// Emitted is the schema of the rows emitted so far, and Present is the schema that the copy will have.
	Emitted, Present *TableSchema
	// Asked says that the consumer is to get the rows as new ones: they were requested, or the log is known to lack some.
	Asked bool
}

// ScheduleLater schedules a later copy without skipping any change. It returns the EventReload that announces the copy,
// which the caller must emit. The cases are:
//
//   - The first copy has not begun, and c is not Asked. c then takes the first copy's place, and needs no announcement.
//   - The first copy is under way, and can continue. c follows it, and the announcement has Replaces set.
//   - The first copy has ended. c is scheduled, except that a table without a key gets only the announcement.
//
// c replaces any later copy that is already pending. ok is false, and nothing has changed, if the caller must start the
// table over instead. That is so if c is Asked and either the first copy has not begun or the table has no key. It is
// also so if the first copy is under way, and the table has no key or its key no longer sorts alike.
func (f *Follower) ScheduleLater(c LaterCopy) (announcement *Item, ok bool) {
	keyed := len(c.Present.Key) > 0
	if at := f.At.FirstCopy(c.Table, 0); at >= 0 {
		first := f.At.Snapshots[at]
		_, readAt := f.At.ReadAt[c.Table]
		begun := first.After != nil || first.Blocks != nil || f.At.Seen[c.Table] != nil || readAt
		if !begun && !c.Asked {
			c.Snapshot.Born = first.Born
			f.At.Unschedule(c.Table)
			f.At.Schedule(c.Snapshot)
			return nil, true
		}
		if !begun || !keyed || !SortsAlike(c.Emitted, c.Present) {
			return nil, false
		}
	}
	if !keyed && c.Asked {
		return nil, false
	}
	c.Again, c.Repeats = true, !c.Asked
	f.At.Snapshots = slices.DeleteFunc(slices.Clone(f.At.Snapshots), func(s Snapshot) bool {
		replaced := s.Table == c.Table && s.Again
		c.Repeats = c.Repeats && (!replaced || s.Repeats)
		return replaced
	})
	if keyed { // without a key, repeated rows would tell no reader anything
		f.At.Schedule(c.Snapshot)
	}
	f.At.Fill() // an EventConsistent follows in either case
	queued := f.At.FirstCopy(c.Table, 0) >= 0
	return &Item{Kind: EventReload, Repeats: !c.Asked, Replaces: queued, Group: f.Group, From: &RowOrigin{Definition: c.Emitted}}, true
}

// SortsAlike reports whether two schemas of a table have the same key, with the same order of its values.
func SortsAlike(a, b *TableSchema) bool {
	return slices.EqualFunc(a.Key, b.Key, func(i, j int) bool {
		x, y := a.Columns[i], b.Columns[j]
		return x.ID == y.ID && (x.Type == y.Type || IsIntegerType(x.Type) && IsIntegerType(y.Type))
	})
}

// IsIntegerType takes a ColumnSchema.Type of either database.
func IsIntegerType(declared string) bool {
	return slices.Contains([]string{"tinyint", "smallint", "mediumint", "int", "integer", "bigint"}, TypeName(declared))
}

// TypeName returns the first word of a ColumnSchema.Type.
func TypeName(declared string) string {
	name, _, _ := strings.Cut(strings.ReplaceAll(declared, "(", " "), " ")
	return name
}
