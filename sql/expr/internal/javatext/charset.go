package javatext

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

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
	default:
		order := byteOrder(canonical)
		var out []byte
		if !strings.HasSuffix(canonical, "E") && s != "" { // without BE or LE in its name, UTF-16 starts with a byte order mark
			out = append(out, 0xfe, 0xff)
		}
		for _, u := range utf16.Encode([]rune(s)) {
			out = order.AppendUint16(out, u)
		}
		return string(out), true
	}
}

type appendOrder interface {
	binary.ByteOrder
	binary.AppendByteOrder
}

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
	default:
		order := byteOrder(canonical)
		switch {
		case strings.HasSuffix(canonical, "E"): // the name gives the byte order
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

// DecodeUTF8 replaces each malformed sequence by U+FFFD, as Java does. Such a sequence is an incomplete character, a
// surrogate, or else one byte.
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
	if b[0] == 0xed { // Java reads a surrogate like another character of three bytes
		b = "\xec" + b[1:min(len(b), 3)]
		if utf8.ValidString(b) {
			return len(b)
		}
	}
	n := 1
	for n < len(b) && !utf8.FullRuneInString(b[:n+1]) {
		n++
	}
	return n
}
