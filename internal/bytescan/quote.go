package bytescan

import (
	"slices"
	"unsafe"
)

// QuotedRoom is the capacity that AppendQuoted needs besides that for the string and its escapes, so that it does not allocate.
const QuotedRoom = block + 4

// AppendQuoted appends s as a JSON string. It copies bytes that are not ASCII without validating them, and may overwrite the rest of
// b's capacity.
//
// escape appends the escape of a quote, a backslash or a control character. It must write \", \\, \n, \r and \t in these forms,
// because a kernel may write them instead.
func AppendQuoted(b []byte, s string, escape func([]byte, byte) []byte) []byte {
	if cap(b)-len(b) < 2*len(s)+QuotedRoom {
		return appendInParts(append(b, '"'), s, escape)
	}
	out := unsafe.Add(unsafe.Pointer(unsafe.SliceData(b)), len(b))
	*(*byte)(out) = '"'
	read, written := copyEscaped((*byte)(unsafe.Add(out, 1)), s)
	if read < len(s) {
		return appendInParts(b[:len(b)+1+written], s[read:], escape)
	}
	b = b[:len(b)+written+2]
	b[len(b)-1] = '"'
	return b
}

// appendInParts appends the rest of a string and the closing quote. The kernel gets only as much of s as has room if every byte is
// escaped, so a long string needs no buffer of twice its size.
func appendInParts(b []byte, s string, escape func([]byte, byte) []byte) []byte {
	for s != "" {
		b = slices.Grow(b, len(s)+block+1)
		room := b[len(b):cap(b)]
		part := s[:min(len(s), (len(room)-block)/2)]
		read, written := copyEscaped(&room[0], part)
		b, s = b[:len(b)+written], s[read:]
		if read < len(part) {
			b, s = escape(b, s[0]), s[1:]
		}
	}
	return append(b, '"')
}
