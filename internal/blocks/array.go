package blocks

import (
	"math/bits"
	"sync/atomic"
	"unsafe"
)

// Limits of a block of rows. A block is what is copied when it is written to for the first time after a Freeze: that
// copy is the longest pause a snapshot causes, so blocks are small.
const (
	blockBytes   = 8 << 10 // aim; wide rows make larger blocks
	minBlockRows = 16
	maxBlockRows = 512
	firstRows    = 8 // rows of the first block of a small table; it doubles until it is full size
)

// Array is rows that are numbered from 0. It grows without moving them, but for those of the first block while it is small.
// While a Frozen holds its rows, a block is copied before it is written to (I1). The fields are for loops that go over many
// rows; nobody else writes them.
type Array struct {
	Base  []unsafe.Pointer // the first row of each block
	epoch []uint32         // when each block was made or copied
	now   uint32           // goes up at every freeze; blocks of an older epoch may be held
	Room  uint32           // how many rows there is room for
	Mask  uint32           // rows of a full block, less one
	Shift uint8
	Cells Cells
	held  *atomic.Int32                    // how many Frozen hold rows
	clone func(r uint32, e unsafe.Pointer) // New's
}

// New makes an empty Array. held counts the Frozen that are alive; several arrays may share it. clone makes a copied row
// independent of the original; nil when copying does.
func New(c Cells, held *atomic.Int32, clone func(r uint32, e unsafe.Pointer)) Array {
	per := maxBlockRows
	if c.Size > 0 {
		per = min(max(blockBytes/int(c.Size), minBlockRows), maxBlockRows)
	}
	shift := bits.Len(uint(per)) - 1
	return Array{Shift: uint8(shift), Mask: 1<<shift - 1, Cells: c, held: held, clone: clone}
}

// At is row r, to be read.
func (b *Array) At(r uint32) unsafe.Pointer {
	return unsafe.Add(b.Base[r>>(b.Shift&31)], uintptr(r&b.Mask)*b.Cells.Size)
}

// View is the rows as they are now, to be read until the next change.
func (b *Array) View() Frozen {
	return Frozen{Base: b.Base, Size: b.Cells.Size, Mask: b.Mask, Shift: b.Shift}
}

// Shared reports whether writes must look out for held blocks.
func (b *Array) Shared() bool { return b.held.Load() > 0 }

// Write is row r, to be written.
func (b *Array) Write(r uint32) unsafe.Pointer {
	if b.Shared() {
		b.Own(r >> (b.Shift & 31))
	}
	return b.At(r)
}

// Own makes sure that nobody else reads block i.
func (b *Array) Own(i uint32) {
	if b.epoch[i] != b.now {
		b.copyBlock(i, b.sizeOf(i))
	}
}

func (b *Array) sizeOf(i uint32) uint32 { return min(b.Room, b.Mask+1) }

// copyBlock replaces block i by a copy with room for size rows.
func (b *Array) copyBlock(i, size uint32) {
	n := b.sizeOf(i)
	fresh := b.Cells.CopyOf(b.Base[i], n, size)
	if b.clone != nil && b.epoch[i] != b.now && b.Shared() {
		for j := range n {
			b.clone(i<<b.Shift+j, unsafe.Add(fresh, uintptr(j)*b.Cells.Size))
		}
	}
	b.Base[i], b.epoch[i] = fresh, b.now
}

// Extend makes room for row r.
func (b *Array) Extend(r uint32) {
	if r < b.Room {
		return
	}
	per := b.Mask + 1
	if b.Room < per {
		size := min(per, max(firstRows, uint32(1)<<bits.Len32(r)))
		if len(b.Base) == 0 {
			b.Base, b.epoch = append(b.Base, b.Cells.Make(size)), append(b.epoch, b.now)
		} else {
			b.copyBlock(0, size)
		}
		b.Room = size
	}
	for b.Room <= r {
		b.Base, b.epoch = append(b.Base, b.Cells.Make(per)), append(b.epoch, b.now)
		b.Room += per
	}
}

// ExtendFixed is Extend for rows that must keep their place: the first block has its full size at once.
func (b *Array) ExtendFixed(r uint32) {
	if r >= b.Room {
		b.Extend(r | b.Mask)
	}
}

// Freeze starts a new epoch and returns the blocks as they are. The caller has counted itself in held.
func (b *Array) Freeze() Frozen {
	b.now++
	return Frozen{Base: append([]unsafe.Pointer(nil), b.Base...), Size: b.Cells.Size, Mask: b.Mask, Shift: b.Shift}
}

// Drop forgets all blocks.
func (b *Array) Drop() { b.Base, b.epoch, b.Room = nil, nil, 0 }

// ClearAll zeroes every row, so that nothing is kept alive by them.
func (b *Array) ClearAll() {
	for i := range b.Base {
		b.Cells.Clear(b.Base[i], b.sizeOf(uint32(i)))
	}
}

// Bytes is the memory that the rows take.
func (b *Array) Bytes() int64 {
	return int64(b.Room)*int64(b.Cells.Size) + int64(cap(b.Base))*12
}

// Frozen are the rows as they were at a freeze; any one goroutine may read them.
type Frozen struct {
	Base  []unsafe.Pointer
	Size  uintptr
	Mask  uint32
	Shift uint8
}

// At is row r.
func (b *Frozen) At(r uint32) unsafe.Pointer {
	return unsafe.Add(b.Base[r>>(b.Shift&31)], uintptr(r&b.Mask)*b.Size)
}
