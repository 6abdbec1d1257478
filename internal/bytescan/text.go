package bytescan

import (
	"slices"
	"unicode/utf8"
	"unsafe"
)

// vectorUTF8 is the least length for the vector kernel: one register, and the three bytes before it.
const vectorUTF8 = 32 + 3

// ValidUTF8 is utf8.Valid.
func ValidUTF8(b []byte) bool {
	n := len(b)
	if n < vectorUTF8 {
		return utf8.Valid(b)
	}
	return validUTF8(b) && b[n-1] < 0xc0 && b[n-2] < 0xe0 && b[n-3] < 0xf0
}

// AppendPlain appends s up to its first byte that JSON escapes: a quote, a backslash or a control character. It returns how many bytes
// those are, and whether all of them are ASCII. It may overwrite len(s)+Slack bytes of b's capacity.
func AppendPlain(b []byte, s string) (_ []byte, n int, ascii bool) {
	start := len(b)
	if cap(b)-start < len(s)+Slack {
		b = slices.Grow(b, len(s)+Slack)
	}
	n, ascii = copyPlain(&b[:start+1][start], s)
	return b[:start+n], n, ascii
}

// Label is a constant text, such as a key. A short one is copied without a call of memmove.
type Label struct {
	head [2][16]byte
	text string
}

// NewLabel returns the Label of a text.
func NewLabel(text string) Label {
	l := Label{text: text}
	copy(l.head[1][:], text[copy(l.head[0][:], text):])
	return l
}

// Append appends the label. It may overwrite Slack bytes of b's capacity.
func (l *Label) Append(b []byte) []byte {
	if len(l.text) > Slack || cap(b)-len(b) < Slack {
		return append(b, l.text...)
	}
	to := (*[2][16]byte)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(b)), len(b)))
	to[0], to[1] = l.head[0], l.head[1]
	return b[:len(b)+len(l.text)]
}

// AppendQuoted appends s in quotes, if it is ASCII and needs no escape in JSON, and b has the capacity for that and
// Slack. Otherwise it returns the result of general.
func AppendQuoted(b []byte, s string, general func([]byte, string) []byte) []byte {
	if end := len(b) + len(s) + 2; end+Slack <= cap(b) {
		out := b[:end]
		if n, ascii := copyPlain(&out[len(b)+1], s); n == len(s) && ascii {
			out[len(b)], out[end-1] = '"', '"'
			return out
		}
	}
	return general(b, s)
}

// Match returns a bit for each of the 64 bytes from text[i] on that is x, and one for each that is y. text may end
// earlier.
func Match(text []byte, i int, x, y byte) (xs, ys uint64) {
	if len(text) >= block {
		from := min(i, len(text)-block) // the last block overlaps the previous one
		xs, ys = match((*[block]byte)(text[from:]), x, y)
		return xs >> uint(i-from), ys >> uint(i-from)
	}
	var padded [block]byte
	exist := uint64(1)<<copy(padded[:], text[i:]) - 1
	xs, ys = match(&padded, x, y)
	return xs & exist, ys & exist
}

// Parity sets each bit to the parity of the bits of w up to it. For quotes, that marks each opening one and the text
// after it.
func Parity(w uint64) uint64 {
	w ^= w << 1
	w ^= w << 2
	w ^= w << 4
	w ^= w << 8
	w ^= w << 16
	return w ^ w<<32
}
