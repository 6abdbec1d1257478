package javatext

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// This file implements ENCODE and DECODE for the six standard character sets of Java: UTF-8, US-ASCII, ISO-8859-1,
// UTF-16, UTF-16BE and UTF-16LE. Bytes are passed as Go strings.

// CanonicalCharset resolves the aliases of a character set's name. It returns "" for an unknown one.
func CanonicalCharset(name string) string {
	switch strings.ToUpper(strings.ReplaceAll(name, "_", "-")) {
	case "UTF-8", "UTF8":
		return "UTF-8"
	case "US-ASCII", "ASCII":
		return "ASCII"
	case "ISO-8859-1", "LATIN1", "ISO8859-1":
		return "LATIN1"
	case "UTF-16", "UTF16", "UTF-16BE", "UTF-16LE":
		return strings.ToUpper(name)
	}
	return ""
}

// Encode returns the bytes of s in a character set, or false if that is unknown. Unmappable characters become '?'.
func Encode(s, charset string) (string, bool) {
	switch canonical := CanonicalCharset(charset); canonical {
	case "":
		return "", false
	case "UTF-8":
		return s, true
	case "ASCII", "LATIN1":
		limit := rune(0x80)
		if canonical == "LATIN1" {
			limit = 0x100
		}
		out := make([]byte, 0, len(s))
		for _, r := range s {
			if r >= limit {
				r = '?'
			}
			out = append(out, byte(r))
		}
		return string(out), true
	default: // a form of UTF-16
		order := byteOrder(canonical)
		var out []byte
		if !namesByteOrder(canonical) && s != "" { // plain UTF-16 starts with a byte order mark
			out = append(out, 0xfe, 0xff)
		}
		for _, u := range utf16.Encode([]rune(s)) {
			out = order.AppendUint16(out, u)
		}
		return string(out), true
	}
}

// namesByteOrder reports whether the name of a form of UTF-16 ends in BE or LE.
func namesByteOrder(canonical string) bool { return strings.HasSuffix(canonical, "E") }

// appendOrder is a byte order that can both read and append integers.
type appendOrder interface {
	binary.ByteOrder
	binary.AppendByteOrder
}

// byteOrder returns the byte order of a form of UTF-16. The default is big-endian, as in Java.
func byteOrder(canonical string) appendOrder {
	if strings.HasSuffix(canonical, "LE") {
		return binary.LittleEndian
	}
	return binary.BigEndian
}

// Decode converts bytes from a character set to UTF-8. It reports false if the character set is unknown.
func Decode(b, charset string) (string, bool) {
	switch canonical := CanonicalCharset(charset); canonical {
	case "":
		return "", false
	case "UTF-8":
		return DecodeUTF8(b), true
	case "ASCII", "LATIN1":
		out := make([]rune, len(b))
		for i, c := range []byte(b) {
			out[i] = rune(c)
			if canonical == "ASCII" && c >= 0x80 {
				out[i] = utf8.RuneError
			}
		}
		return string(out), true
	default: // a form of UTF-16
		order := byteOrder(canonical)
		switch {
		case namesByteOrder(canonical): // only plain UTF-16 looks for a byte order mark
		case strings.HasPrefix(b, "\xff\xfe"):
			order, b = binary.LittleEndian, b[2:]
		case strings.HasPrefix(b, "\xfe\xff"):
			b = b[2:]
		}
		units := make([]uint16, 0, len(b)/2)
		for ; len(b) >= 2; b = b[2:] {
			units = append(units, order.Uint16([]byte(b[:2])))
		}
		return string(utf16.Decode(units)), true
	}
}

// DecodeUTF8 replaces each malformed sequence by one U+FFFD, as Java does; Go would replace each of its bytes. A
// malformed sequence is a truncated character, an encoded surrogate, or any other single invalid byte.
func DecodeUTF8(b string) string {
	if utf8.ValidString(b) {
		return b
	}
	var out strings.Builder
	for b != "" {
		c, size := utf8.DecodeRuneInString(b)
		if c == utf8.RuneError && size == 1 {
			size = malformedBytes(b)
		}
		out.WriteRune(c)
		b = b[size:]
	}
	return out.String()
}

// malformedBytes returns the length of the malformed sequence at the start of b.
func malformedBytes(b string) int {
	if b[0] == 0xed {
		// 0xed starts the encoding of a surrogate. Go rejects that at its second byte, while Java consumes all three. With
		// 0xec in place of the first byte, Go accepts the same continuation bytes as Java.
		b = "\xec" + b[1:min(len(b), 3)]
		if utf8.ValidString(b) {
			return len(b)
		}
	}
	// Take the longest prefix that could still become a valid character. FullRuneInString is false for exactly those.
	n := 1
	for n < len(b) && !utf8.FullRuneInString(b[:n+1]) {
		n++
	}
	return n
}
