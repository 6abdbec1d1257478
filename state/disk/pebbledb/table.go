package pebbledb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"sort"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/writebuf"
)

// prefix begins the keys of a table in the database. It is not the table's number, which changes with each restore: a restored table
// keeps the prefix that its sstables have.
type prefix uint32

const (
	prefixBytes = 4
	// maxPrefix leaves room for the end of its range.
	maxPrefix = math.MaxUint32 - 1
	// numberBytes at the front of the keys of state.Disk are the number of the table.
	numberBytes = 2
)

func prefixOf(key []byte) prefix { return prefix(binary.BigEndian.Uint32(key)) }

// with appends the prefix and then key to buf.
func (p prefix) with(buf, key []byte) []byte {
	return append(binary.BigEndian.AppendUint32(buf, uint32(p)), key...)
}

// end is the first key after all that have the prefix.
func (p prefix) end() []byte { return (p + 1).with(nil, nil) }

// keyRange is the keys of a table with from ≤ key < to. A nil to is the end.
type keyRange struct{ from, to []byte }

// rangeOf splits a range of state.Disk.
func rangeOf(from, to []byte) (table int, keys keyRange) {
	if table = numberOf(from); to == nil || numberOf(to) > table {
		return table, keyRange{from: from[numberBytes:]}
	}
	return table, keyRange{from[numberBytes:], to[numberBytes:]}
}

func numberOf(key []byte) int { return int(binary.BigEndian.Uint16(key)) }

func (k keyRange) empty() bool { return k.to != nil && bytes.Compare(k.from, k.to) >= 0 }

func (k keyRange) intersect(o keyRange) keyRange {
	if bytes.Compare(o.from, k.from) > 0 {
		k.from = o.from
	}
	if k.to == nil || o.to != nil && bytes.Compare(o.to, k.to) < 0 {
		k.to = o.to
	}
	return k
}

// under returns the range as the database has it.
func (k keyRange) under(p prefix) (lower, upper []byte) {
	if k.to == nil {
		return p.with(nil, k.from), p.end()
	}
	return p.with(nil, k.from), p.with(nil, k.to)
}

// layout says which prefix each range of a table's keys has. There are several parts after a restore from several subtasks. The first
// part begins with the least key. A layout is never modified.
type layout []part

type part struct {
	from   []byte
	prefix prefix
}

func (l layout) partOf(key []byte) int {
	return sort.Search(len(l)-1, func(i int) bool { return bytes.Compare(l[i+1].from, key) > 0 })
}

func (l layout) prefixFor(key []byte) prefix { return l[l.partOf(key)].prefix }

// split yields the parts of keys that are not empty, in order.
func (l layout) split(keys keyRange) iter.Seq2[prefix, keyRange] {
	return func(yield func(prefix, keyRange) bool) {
		for i, p := range l {
			own := keyRange{from: p.from}
			if i+1 < len(l) {
				own.to = l[i+1].from
			}
			if own = own.intersect(keys); !own.empty() && !yield(p.prefix, own) {
				return
			}
		}
	}
}

// table is what the subtask knows about one table.
type table struct {
	layout   layout // nil until it is needed
	inUse    bool   // the database has entries of it, or will when the queued tasks are done
	dirty    bool   // it is in database.dirty
	buffer   *buffer
	flushing []*buffer // older than buffer, the oldest first
	// barrier is a task whose changes are in no buffer, so reads of the database must wait for it. last is the table's latest task.
	barrier, last *task
	// adopted is the task of its latest adoption, or nil. Reads through Pebble must wait for it.
	adopted *task
	// floor is a key before which the database has no entries. Timers are dropped from the start again and again, and each range
	// deletion should cover only what is new.
	floor []byte
	// droppedAt is the number of memtable flushes at the last range deletion from the first key on.
	droppedAt int64
	files     tableFiles

	// For Usage.
	stored     int64
	remote     int64 // of stored
	inMemtable int64 // bytes that were sent to the memtable since flush number flushes
	flushes    int64
}

// buffer is a write buffer with the bounds of its keys. Evictions go key group by key group, so most look-ups fall outside.
type buffer struct {
	writebuf.Buffer
	least, most uint64        // abbreviated keys
	pending     *pendingTable // if set, it has the entries
}

func (b *buffer) spans(short uint64) bool { return b != nil && b.least <= short && short <= b.most }

func (d *database) table(number int) *table {
	for number >= len(d.tables) {
		d.tables = append(d.tables, new(table))
	}
	return d.tables[number]
}

// layoutOf gives t a prefix if it has none.
func (d *database) layoutOf(t *table) layout {
	if t.layout == nil {
		d.setLayout(t, layout{{prefix: d.newPrefix()}})
	}
	return t.layout
}

func (d *database) setLayout(t *table, l layout) {
	for _, p := range l {
		d.owners[p.prefix] = t
	}
	t.layout, d.layouts = l, nil
}

// newPrefix returns a prefix that this database does not have. Other subtasks are unlikely to have it, so their sstables can be
// ingested side by side after a rescale.
func (d *database) newPrefix() prefix {
	for {
		p := prefix(flow.HashString(fmt.Sprint(d.engine.Dir, " ", d.engine.lastFile.Add(1))) % maxPrefix)
		if d.owners[p] == nil {
			return p
		}
	}
}
