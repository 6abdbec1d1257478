package javatext

import (
	"encoding/binary"
	"math"
	"math/bits"
	"unicode/utf16"
	"unicode/utf8"
	"unsafe"

	"github.com/weirstream/weir/internal/bytescan"
)

// This file has the fast paths for ASCII. They process eight bytes at a time in a 64-bit word (SWAR).
//
// The recurring trick is a comparison by addition. An ASCII byte is below 0x80, so adding 0x80-n to it sets its high
// bit exactly if it is at least n, and never carries into the next byte. One addition thus compares all eight bytes,
// and leaves the answers in their high bits.

const (
	eachByte = 0x0101010101010101 // a byte times this is that byte in all eight positions
	highBits = 0x80 * eachByte    // none of these is set in ASCII
)

// inRange returns a word with the high bit set in each byte where w has a value from first to last. w must be ASCII.
func inRange(w, first, last uint64) uint64 {
	atLeastFirst := w + (0x80-first)*eachByte
	aboveLast := w + (0x7f-last)*eachByte
	return atLeastFirst &^ aboveLast & highBits
}

// load64 returns the first eight bytes of s, in little-endian order.
func load64(s string) uint64 {
	_ = s[7] // one bounds check for all
	return uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
		uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
}

// hasRangeOrNonASCII reports whether s has a byte from first to last, or one that is not ASCII.
func hasRangeOrNonASCII(s string, first, last byte) bool {
	for ; len(s) >= 8; s = s[8:] {
		w := load64(s)
		if w&highBits != 0 || inRange(w, uint64(first), uint64(last)) != 0 {
			return true
		}
	}
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf || s[i] >= first && s[i] <= last {
			return true
		}
	}
	return false
}

// swapCase flips the case of the letters from first to last. It reports false if s is not ASCII.
func swapCase(s string, first, last uint64) (swapped string, isASCII bool) {
	out := make([]byte, len(s)+8) // the padding lets the loop treat the end of s as a full word
	copy(out, s)
	for b := out; len(b) > 8; b = b[8:] {
		w := binary.LittleEndian.Uint64(b)
		if w&highBits != 0 {
			return "", false
		}
		letters := inRange(w, first, last)
		binary.LittleEndian.PutUint64(b, w^(letters>>2)) // 0x80>>2 is 0x20, the bit in which the two cases differ
	}
	return unsafe.String(&out[0], len(s)), true
}

// RuneCount returns the number of code points in s.
func RuneCount(s string) int {
	ascii := 0
	for len(s)-ascii >= 8 && load64(s[ascii:])&highBits == 0 {
		ascii += 8
	}
	return ascii + utf8.RuneCountInString(s[ascii:])
}

// FirstRunes returns the first n code points of s.
func FirstRunes(s string, n int) string {
	if len(s) <= n {
		return s
	}
	i := 0 // the length of the ASCII prefix, in which each byte is a code point
	for i < n && s[i] < utf8.RuneSelf {
		i++
	}
	if i == n {
		return s[:n]
	}
	n -= i
	for j := range s[i:] {
		if n == 0 {
			return s[:i+j]
		}
		n--
	}
	return s
}

// SkipRunes returns s without its first n code points.
func SkipRunes(s string, n int) string { return s[len(FirstRunes(s, n)):] }

// Part returns the text between separator n of s and the next, counted from 0 for the start of s. n is not negative.
func Part(s string, separator byte, n int64) (part string, exists bool) {
	from := 0
	for at := 0; at < len(s); at += 64 {
		found, _ := bytescan.Match(unsafe.Slice(unsafe.StringData(s), len(s)), at, separator, separator)
		var previous uint64 // its lowest bit is the last separator that was passed
		for ; found != 0 && n > 0; n-- {
			previous, found = found, found&(found-1)
		}
		if previous != 0 {
			from = at + bits.TrailingZeros64(previous) + 1
		}
		if found != 0 {
			return s[from : at+bits.TrailingZeros64(found)], true
		}
	}
	if n > 0 {
		return "", false
	}
	return s[from:], true
}

// AppendHex appends two hexadecimal digits for each byte. ten is the digit for 10: 'a' or 'A'.
func AppendHex(b, data []byte, ten uint64) []byte {
	// digits spreads the eight nibbles of four bytes over eight bytes, and turns each into its digit.
	digits := func(w uint64) uint64 {
		w = (w | w<<16) & 0x0000ffff0000ffff           // two input bytes in each 32 bits
		w = (w | w<<8) & 0x00ff00ff00ff00ff            // one input byte in each 16 bits
		w = (w>>4 | w<<8) & (0x0f * eachByte)          // one nibble in each byte, the high nibble first
		isLetter := ((w + 6*eachByte) >> 4) & eachByte // 1 in each byte whose nibble is at least 10
		return w + '0'*eachByte + isLetter*(ten-'0'-10)
	}
	for ; len(data) >= 4; data = data[4:] {
		b = binary.LittleEndian.AppendUint64(b, digits(uint64(binary.LittleEndian.Uint32(data))))
	}
	for _, c := range data {
		b = binary.LittleEndian.AppendUint16(b, uint16(digits(uint64(c))))
	}
	return b
}

// HashCode is Java's String.hashCode: h = 31*h + c for each UTF-16 code unit c of s.
func HashCode(s string) (h int32) {
	for ; len(s) >= 8 && load64(s)&highBits == 0; s = s[8:] { // eight ASCII bytes at once
		const evenBytes, evenPairs, pow4 = 0x00ff00ff00ff00ff, 0x0000ffff0000ffff, 31 * 31 * 31 * 31
		w := load64(s)
		w = (w&evenBytes)*31 + (w>>8)&evenBytes       // each 16 bits have the hash of two bytes
		w = (w&evenPairs)*(31*31) + (w>>16)&evenPairs // each 32 bits have the hash of four bytes
		h = (h*pow4+int32(w))*pow4 + int32(w>>32)
	}
	for _, c := range s {
		if c > math.MaxUint16 { // two code units: a surrogate pair
			high, low := utf16.EncodeRune(c)
			h, c = 31*h+high, low
		}
		h = 31*h + c
	}
	return h
}
