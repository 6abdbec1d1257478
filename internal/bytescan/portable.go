package bytescan

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

const (
	ones  = 0x0101010101010101
	highs = 0x8080808080808080
	lows  = 0x7f7f7f7f7f7f7f7f
	odds  = 0xaaaaaaaaaaaaaaaa
)

// equal has the high bit set in each byte of w that is c.
func equal(w uint64, c byte) uint64 {
	w ^= uint64(c) * ones
	return ^(w&lows + lows | w | lows)
}

// gather moves the high bit of each byte to the highest byte.
func gather(w uint64) uint64 { return w * 0x0002040810204081 & (0xff << 56) }

// indexPortable fills the three bitmaps of JSON, each of which has a third of words. text consists of whole blocks.
func indexPortable(text []byte, words []uint64) bool {
	put := func(i int, quotes, stops, brackets uint64) {
		for k, w := range [...]uint64{quotes, stops, brackets} {
			binary.LittleEndian.PutUint64((*[8]byte)(unsafe.Pointer(&words[k*(len(words)/3)+i]))[:], w)
		}
	}
	var carry, inside, stray uint64
	for i := range len(text) / block {
		var quotes, slashes, brackets uint64
		for b, k := (*[block]byte)(text[i*block:]), 0; k < block; k += 8 {
			w := binary.LittleEndian.Uint64(b[k:])
			quotes = quotes>>8 | gather(equal(w, '"'))
			slashes = slashes>>8 | gather(equal(w, '\\'))
			brackets = brackets>>8 | gather(equal(w|0x20*ones, '{')|equal(w|0x20*ones, '}'))
		}
		// The subtraction borrows along each run of backslashes, and so finds whether its length is odd (Langdale and Lemire, simdjson).
		starts := slashes &^ carry
		code := ((starts<<1 | odds) - starts) ^ odds
		quotes &^= code ^ (slashes | carry)
		carry = code & slashes >> 63
		inside = Parity(quotes) ^ uint64(int64(inside)>>63)
		stray |= slashes &^ inside
		put(i, quotes, quotes|slashes, brackets&^inside)
	}
	put(len(text)/block, 1<<64-1, 1<<64-1, 1<<64-1)
	return stray == 0
}

// copyEscapedPortable copies s up to its first byte that JSON escapes. out has room for s.
func copyEscapedPortable(out *byte, s string) (read, written int) {
	n := 0
	for b := unsafe.Slice(unsafe.StringData(s), len(s)); n+8 <= len(b); n += 8 {
		w := binary.LittleEndian.Uint64(b[n:])
		// Subtracting borrows from the high bit of a byte that is too small. False positives only follow true ones.
		if found := ((w ^ '"'*ones - ones) | (w ^ '\\'*ones - ones) | (w - ' '*ones)) &^ w & highs; found != 0 {
			n += bits.TrailingZeros64(found) / 8
			break
		}
	}
	for n < len(s) && s[n] >= ' ' && s[n] != '"' && s[n] != '\\' {
		n++
	}
	copy(unsafe.Slice(out, n), s)
	return n, n
}

// matchPortable is the kernel of Match.
func matchPortable(b *[block]byte, x, y byte) (xs, ys uint64) {
	for k := 0; k < block; k += 8 {
		w := binary.LittleEndian.Uint64(b[k:])
		xs, ys = xs>>8|gather(equal(w, x)), ys>>8|gather(equal(w, y))
	}
	return xs, ys
}
