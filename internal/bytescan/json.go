package bytescan

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
	"unsafe"
)

const (
	// block is how many bytes one word of a bitmap describes.
	block = 64
	// padding is how many zeros follow the text: they fill its last block, and allow reads of whole words from the end of that.
	padding = 2 * block
	// keptBytes is the size up to which a buffer is kept for much shorter texts.
	keptBytes = 1 << 20
	// Slack is how many bytes after its result a copy may overwrite.
	Slack = 32
)

// JSON is a copy of a JSON text with an index of its strings and brackets. It does not check the syntax.
//
// Its methods do not check bounds either. A position must be at most the length of the text, where the byte is 0.
type JSON struct {
	text  []byte
	words []uint64
	// These have a bit for each byte, and a word of ones after the last block.
	quotes   bitmap // that are not escaped
	stops    bitmap // those, and backslashes
	brackets bitmap // outside strings
}

// bitmap points to little-endian bits.
type bitmap struct{ p unsafe.Pointer }

// next returns the first set bit from i on.
func (m bitmap) next(i int) int {
	for ; ; i += 56 {
		if w := binary.LittleEndian.Uint64((*[8]byte)(unsafe.Add(m.p, i>>3))[:]) >> (i & 7); w != 0 {
			return i + bits.TrailingZeros64(w)
		}
	}
}

// Load indexes a copy of text. It returns false if a backslash is outside the strings: the index is of no use then.
func (x *JSON) Load(text []byte) bool {
	n := len(text)
	if size := cap(x.text); size < n+padding || size > keptBytes && size/8 > n {
		x.resize(n + n/4 + padding)
	}
	x.text = x.text[:n]
	return x.index(text)
}

// fill copies text, which has the length of x.text, and returns the blocks of the copy.
func (x *JSON) fill(text []byte) []byte {
	n := copy(x.text, text)
	*(*[padding]byte)(x.text[n : n+padding]) = [padding]byte{}
	return x.text[:(n/block+1)*block]
}

func (x *JSON) resize(size int) {
	stride := size/block + 2
	x.text, x.words = make([]byte, size), make([]uint64, 3*stride)
	x.quotes.p, x.stops.p, x.brackets.p = unsafe.Pointer(&x.words[0]), unsafe.Pointer(&x.words[stride]), unsafe.Pointer(&x.words[2*stride])
}

// Text returns the copy, which is valid until the next Load.
func (x *JSON) Text() []byte { return x.text }

func (x *JSON) at(i int) unsafe.Pointer {
	return unsafe.Add(unsafe.Pointer(unsafe.SliceData(x.text)), i)
}

// Byte returns the byte at i.
func (x *JSON) Byte(i int) byte { return *(*byte)(x.at(i)) }

// Bytes returns the bytes from i on. Those after the text are 0.
func (x *JSON) Bytes(i int) *[32]byte { return (*[32]byte)(x.at(i)) }

// Quote returns the position of the first quote from i on that is not escaped. If there is none, the Byte at the result is 0.
func (x *JSON) Quote(i int) int { return x.quotes.next(i) }

// Stop is like Quote, but also finds backslashes.
func (x *JSON) Stop(i int) int { return x.stops.next(i) }

// NestedEnd returns the position after the bracket that closes the one at i, or -1. Any kind of bracket closes any other.
func (x *JSON) NestedEnd(i int) int {
	for depth := 1; depth > 0; {
		if i = x.brackets.next(i + 1); i >= len(x.text) {
			return -1
		}
		depth += int(x.Byte(i)&2) - 1 // the bit is set in { and [ only
	}
	return i + 1
}

// Append appends the text between two positions. It may overwrite Slack bytes of b's capacity after that.
func (x *JSON) Append(b []byte, from, to int) []byte {
	n := len(b)
	if cap(b)-n < to-from+Slack {
		b = slices.Grow(b, to-from+Slack)
	}
	x.copyTo(unsafe.Add(unsafe.Pointer(unsafe.SliceData(b)), n), from, to)
	return b[:n+to-from]
}

// Copy is Append for an empty b that has the capacity.
func (x *JSON) Copy(b []byte, from, to int) []byte {
	for i := from; i < to; i += Slack / 2 {
		*(*[Slack / 2]byte)(b[i-from : cap(b)]) = *(*[Slack / 2]byte)(x.at(i))
	}
	return b[:to-from]
}

// copyTo copies whole chunks, which avoids the call of memmove and its branches on the length.
func (x *JSON) copyTo(out unsafe.Pointer, from, to int) {
	for i := 0; i < to-from; i += Slack {
		source, target := (*[2][16]byte)(x.at(from+i)), (*[2][16]byte)(unsafe.Add(out, i))
		target[0] = source[0]
		target[1] = source[1]
	}
}

// unescaped has the character that each escape of one letter stands for. It has 0 for \u and for unknown escapes.
var unescaped = [256]byte{'"': '"', '\\': '\\', '/': '/', 'n': '\n', 't': '\t', 'r': '\r', 'b': '\b', 'f': '\f'}

// hexValues has the value of each hexadecimal digit, and -1 for other bytes.
var hexValues = func() (values [256]int8) {
	for c := range values {
		values[c] = int8(max(strings.IndexByte("0123456789abcdef", byte(c)), strings.IndexByte("0123456789ABCDEF", byte(c))))
	}
	return values
}()

// AppendUnescaped is Append for the inside of a string, whose closing quote is at to. It stops at an escape that is invalid or a
// surrogate, and returns that position, or to.
func (x *JSON) AppendUnescaped(b []byte, from, to int) ([]byte, int) {
	n := len(b)
	b = slices.Grow(b, to-from+Slack) // no escape is shorter than its character
	out := unsafe.Pointer(unsafe.SliceData(b))
	for {
		// A run is short where escapes are frequent. Its first chunk is copied even if it is empty, which saves a branch.
		stop := min(x.Stop(from), to)
		x.copyTo(unsafe.Add(out, n), from, max(stop, from+1))
		n += stop - from
		if stop == to {
			return b[:n], to
		}
		e, character := x.Bytes(stop), (*[3]byte)(unsafe.Add(out, n))
		if c := unescaped[e[1]]; c != 0 {
			character[0] = c
			n, from = n+1, min(stop+2, to)
			continue
		}
		r := rune(hexValues[e[2]])<<12 | rune(hexValues[e[3]])<<8 | rune(hexValues[e[4]])<<4 | rune(hexValues[e[5]])
		switch {
		case e[1] != 'u' || r < 0 || utf16.IsSurrogate(r):
			return b[:n], stop
		case r < utf8.RuneSelf:
			character[0] = byte(r)
			n++
		case r < 0x800:
			character[0], character[1] = 0xc0|byte(r>>6), 0x80|byte(r)&0x3f
			n += 2
		default:
			character[0], character[1], character[2] = 0xe0|byte(r>>12), 0x80|byte(r>>6)&0x3f, 0x80|byte(r)&0x3f
			n += 3
		}
		from = stop + len(`\u0000`)
	}
}
