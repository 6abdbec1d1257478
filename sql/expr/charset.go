package expr

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// charset is the form in which a character set has its texts.
func charset(name string) string {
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

// recodedGrowth is the most memory that encode and decode take for each byte of input, unless it is UTF-8.
const recodedGrowth = 8

// reserveRecoded reserves the memory to convert argument 0 from or to the character set in argument 1.
func (r *row) reserveRecoded() {
	if n := len(r.text(0)); n > maxBuffer && charset(r.text(1)) != "UTF-8" {
		r.reserve(recodedGrowth * int64(n))
	}
}

// encode is a text as bytes of a character set. Characters that the set lacks are question marks.
func encode(s, set string) (string, bool) {
	switch form := charset(set); form {
	case "":
		return "", false
	case "UTF-8":
		return s, true
	case "ASCII", "LATIN1":
		limit := rune(0x80)
		if form == "LATIN1" {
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
		order := byteOrder(form)
		var out []byte
		if !strings.HasSuffix(form, "E") && s != "" {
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

func byteOrder(form string) appendOrder {
	if strings.HasSuffix(form, "LE") {
		return binary.LittleEndian
	}
	return binary.BigEndian
}

// decode is the text of bytes in a character set.
func decode(b, set string) (string, bool) {
	switch form := charset(set); form {
	case "":
		return "", false
	case "UTF-8":
		return decodeUTF8(b), true
	case "ASCII", "LATIN1":
		out := make([]rune, len(b))
		for i, c := range []byte(b) {
			out[i] = rune(c)
			if form == "ASCII" && c >= 0x80 {
				out[i] = utf8.RuneError
			}
		}
		return string(out), true
	default:
		order := byteOrder(form)
		switch {
		case strings.HasSuffix(form, "E"):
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

// decodeUTF8 replaces each malformed sequence by U+FFFD, as Java does. Such a sequence is an incomplete character, a
// surrogate, or else one byte.
func decodeUTF8(b string) string {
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
