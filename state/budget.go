package state

import "sync/atomic"

// Budget is the memory that all tables of a process may take together. Any goroutine may use it.
type Budget struct {
	limit    atomic.Int64
	used     atomic.Int64 // by tables
	reserved atomic.Int64 // by disks
	tables   atomic.Int64 // that are not small
	small    atomic.Int64 // bytes of used that small tables take
}

// smallTable is about the bytes that an empty table takes. Small tables have no share of the budget.
const smallTable = 32 << 10

// NewBudget makes a Budget of limit bytes.
func NewBudget(limit int64) *Budget {
	b := new(Budget)
	b.SetLimit(limit)
	return b
}

// SetLimit changes the bytes of the budget. Each table keeps to them from its next records on.
func (b *Budget) SetLimit(limit int64) { b.limit.Store(limit) }

// Used is how many bytes are taken, as far as tables and disks have said.
func (b *Budget) Used() int64 { return b.used.Load() + b.reserved.Load() }

// Reserve counts bytes that a Disk needs for itself, or gives them back if negative. The tables always keep a quarter of the budget.
func (b *Budget) Reserve(bytes int64) { b.reserved.Add(bytes) }

// update notes how many bytes a table took before, and takes now.
func (b *Budget) update(before, now int64) {
	if before == now {
		return
	}
	b.used.Add(now - before)
	b.count(before, -1)
	b.count(now, 1)
}

// count adds n tables of a size.
func (b *Budget) count(size, n int64) {
	if size > smallTable {
		b.tables.Add(n)
	} else {
		b.small.Add(n * size)
	}
}

// short reports whether a table that takes own bytes has to give some up: memory is short, and it takes more than its share.
func (b *Budget) short(own int64) bool { return b.above(b.room(), own) }

// room is the bytes for tables.
func (b *Budget) room() int64 {
	limit := b.limit.Load()
	return max(limit-b.reserved.Load(), limit/4)
}

// above is short for less room.
func (b *Budget) above(room, own int64) bool {
	return b.used.Load() > room && own > max(room-b.small.Load(), room/4)/max(b.tables.Load(), 1)
}

// pieceShare is which part of the budget is moved at once, and by which a table may grow before the budget hears of it.
const pieceShare = 128

// piece is that many bytes.
func (b *Budget) piece() int64 { return b.limit.Load() / pieceShare }
