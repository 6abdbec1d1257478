package parquet

import (
	"encoding/binary"
	"io"
	"math"
)

// padding is the spare capacity, in bytes, that follows the data of a hybrid. It lets each value be read as part of a word.
const padding = 8

// maxWidth is the largest size of a value, in bits.
const maxWidth = 32

// hybrid reads integers in Parquet's mix of run-length encoding and bit packing, which levels and dictionary indexes have.
type hybrid struct {
	data  []byte // after the current run
	width uint   // bits of a value, at most maxWidth

	// The current run has left more values. They start at a bit of packed, or all equal repeated if that is nil.
	left     int
	packed   []byte
	bit      uint
	repeated uint64
}

func (h *hybrid) nextRun() error {
	header, n := binary.Uvarint(h.data)
	if n <= 0 || header > math.MaxInt32 || h.width > maxWidth {
		return io.ErrUnexpectedEOF
	}
	data, count, isPacked := h.data[n:], header>>1, header&1 != 0
	size := uint64(h.width+7) / 8
	if isPacked {
		size, count = count*uint64(h.width), count*8
	}
	if size > uint64(len(data)) {
		return io.ErrUnexpectedEOF
	}
	h.data, h.left, h.packed, h.bit = data[size:], int(count), data[:size+padding], 0
	if !isPacked {
		h.packed, h.repeated = nil, binary.LittleEndian.Uint64(h.packed)&(1<<(8*size)-1)
	}
	return nil
}

// runs passes over the next n values, and calls visit before each part of them that is in one run.
func (h *hybrid) runs(n int, visit func(from, to int)) error {
	for at := 0; at < n; {
		if h.left == 0 {
			if err := h.nextRun(); err != nil {
				return err
			}
			continue
		}
		k := min(n-at, h.left)
		visit(at, at+k)
		at, h.left, h.bit = at+k, h.left-k, h.bit+uint(k)*h.width
	}
	return nil
}

// lookUp fills out with the entries whose indexes are the next values. It panics at an index that entries does not have.
func lookUp[T any](h *hybrid, out, entries []T) error {
	return h.runs(len(out), func(from, to int) {
		run := out[from:to]
		if h.packed != nil {
			lookUpPacked(run, entries, h.packed, h.bit, h.width)
			return
		}
		entry := entries[h.repeated]
		for i := range run {
			run[i] = entry
		}
	})
}

func lookUpPacked[T any](out, entries []T, packed []byte, bit, width uint) {
	const quarterWord = 14 // bits; a word that starts within a byte has four such values
	width &= 63
	mask, i := uint64(1)<<width-1, 0
	for ; width <= quarterWord && i+4 <= len(out); i, bit = i+4, bit+4*width {
		word, four := binary.LittleEndian.Uint64(packed[bit>>3:bit>>3+8])>>(bit&7), (*[4]T)(out[i:i+4])
		four[0] = entries[word&mask]
		word >>= width
		four[1] = entries[word&mask]
		word >>= width
		four[2] = entries[word&mask]
		four[3] = entries[word>>width&mask]
	}
	for ; i < len(out); i, bit = i+1, bit+width {
		out[i] = entries[binary.LittleEndian.Uint64(packed[bit>>3:bit>>3+8])>>(bit&7)&mask]
	}
}
