package bytescan

import "unsafe"

// ValidUTF8 is utf8.Valid.
func ValidUTF8(b []byte) bool { return validUTF8(b) }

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
	to[0] = l.head[0] // a tuple assignment would copy by way of the stack
	to[1] = l.head[1]
	return b[:len(b)+len(l.text)]
}

// Match returns a bit for each of the 64 bytes from text[i] on that is x, and one for each that is y. text may end
// earlier.
func Match(text []byte, i int, x, y byte) (xs, ys uint64) {
	if len(text) >= block {
		from := min(i, len(text)-block) // the last block overlaps the previous one
		xs, ys = match((*[block]byte)(text[from:]), x, y)
		return xs >> uint(i-from), ys >> uint(i-from)
	}
	return matchShort(text[i:], x, y)
}

// matchPadded is Match for less than a block.
func matchPadded(text []byte, x, y byte) (xs, ys uint64) {
	var padded [block]byte
	exist := uint64(1)<<copy(padded[:], text) - 1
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
