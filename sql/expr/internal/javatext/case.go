package javatext

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Lower is Java's String.toLowerCase in an English locale.
func Lower(s string) string {
	if !hasRangeOrNonASCII(s, 'A', 'Z') {
		return s
	}
	if out, ok := swapCase(s, 'A', 'Z'); ok {
		return out
	}
	return lowerUnicode(s)
}

// Upper is Java's String.toUpperCase in an English locale.
func Upper(s string) string {
	if !hasRangeOrNonASCII(s, 'a', 'z') {
		return s
	}
	if out, ok := swapCase(s, 'a', 'z'); ok {
		return out
	}
	return upperUnicode(s)
}

// specialUpper has the letters whose upper case has several characters, from Unicode's SpecialCasing.txt.
var specialUpper = map[rune]string{
	'ß': "SS", 'ŉ': "\u02bcN", 'ǰ': "J\u030c", 'ΐ': "\u0399\u0308\u0301", 'ΰ': "\u03a5\u0308\u0301", 'և': "\u0535\u0552",
	'ẖ': "H\u0331", 'ẗ': "T\u0308", 'ẘ': "W\u030a", 'ẙ': "Y\u030a", 'ẚ': "A\u02be", 'ὐ': "\u03a5\u0313",
	'ὒ': "\u03a5\u0313\u0300", 'ὔ': "\u03a5\u0313\u0301", 'ὖ': "\u03a5\u0313\u0342", 'ᾲ': "\u1fba\u0399", 'ᾳ': "\u0391\u0399",
	'ᾴ': "\u0386\u0399", 'ᾶ': "\u0391\u0342", 'ᾷ': "\u0391\u0342\u0399", 'ᾼ': "\u0391\u0399", 'ῂ': "\u1fca\u0399",
	'ῃ': "\u0397\u0399", 'ῄ': "\u0389\u0399", 'ῆ': "\u0397\u0342", 'ῇ': "\u0397\u0342\u0399", 'ῌ': "\u0397\u0399",
	'ῒ': "\u0399\u0308\u0300", 'ΐ': "\u0399\u0308\u0301", 'ῖ': "\u0399\u0342", 'ῗ': "\u0399\u0308\u0342",
	'ῢ': "\u03a5\u0308\u0300", 'ΰ': "\u03a5\u0308\u0301", 'ῤ': "\u03a1\u0313", 'ῦ': "\u03a5\u0342", 'ῧ': "\u03a5\u0308\u0342",
	'ῲ': "\u1ffa\u0399", 'ῳ': "\u03a9\u0399", 'ῴ': "\u038f\u0399", 'ῶ': "\u03a9\u0342", 'ῷ': "\u03a9\u0342\u0399",
	'ῼ': "\u03a9\u0399", 'ﬀ': "FF", 'ﬁ': "FI", 'ﬂ': "FL", 'ﬃ': "FFI", 'ﬄ': "FFL", 'ﬅ': "ST", 'ﬆ': "ST", 'ﬓ': "\u0544\u0546",
	'ﬔ': "\u0544\u0535", 'ﬕ': "\u0544\u053b", 'ﬖ': "\u054e\u0546", 'ﬗ': "\u0544\u053d",
}

// upperUnicode is Upper for any string.
func upperUnicode(s string) string {
	out := make([]byte, 0, len(s))
	for _, c := range s {
		switch {
		case c >= 'ᾀ' && c <= 'ᾯ': // alpha, eta and omega with eight accents each and a subscript iota, in two cases
			out = append(utf8.AppendRune(out, [...]rune{'Ἀ', 'Ἠ', 'Ὠ'}[(c-'ᾀ')/16]+c%8), "Ι"...)
		case c >= 'ß' && specialUpper[c] != "":
			out = append(out, specialUpper[c]...)
		default:
			out = utf8.AppendRune(out, unicode.ToUpper(c))
		}
	}
	return string(out)
}

// lowerUnicode is Lower for any string. Java differs from package strings in two letters: a dotted capital I keeps its
// dot, and a sigma at the end of a word takes its final form.
func lowerUnicode(s string) string {
	if !strings.Contains(s, "Σ") && !strings.Contains(s, "İ") {
		return strings.ToLower(s)
	}
	out := make([]byte, 0, len(s)+1)
	for i, c := range s {
		switch {
		case c == 'İ':
			out = append(out, "i\u0307"...)
		case c == 'Σ' && casedInWord(s[:i], true) && !casedInWord(s[i+len("Σ"):], false):
			out = append(out, "ς"...)
		default:
			out = utf8.AppendRune(out, unicode.ToLower(c))
		}
	}
	return string(out)
}

// casedInWord reports whether the word that contains a sigma has a cased letter in s. s is the text after the sigma, or
// before it if backward is set. As in Java's BreakIterator, a word consists of letters and digits, and a single joiner
// may stand between two letters or two digits.
func casedInWord(s string, backward bool) bool {
	// joined: the previous character was a joiner. marked: combining marks were skipped, and their base character is next.
	var inNumber, joined, marked bool
	for s != "" {
		var c rune
		var size int
		if backward {
			c, size = utf8.DecodeLastRuneInString(s)
			s = s[:len(s)-size]
		} else {
			c, size = utf8.DecodeRuneInString(s)
			s = s[size:]
		}
		letter, digit := isWordLetter(c), unicode.IsNumber(c)
		switch mark := unicode.In(c, unicode.Mn, unicode.Me); {
		case unicode.Is(unicode.Cf, c) && c != softHyphen: // format characters are ignored
		case mark && (backward || !joined):
			marked = backward
		case !joined && !marked && isWordJoiner(c, inNumber):
			joined = true
		case !letter && !digit, joined && digit != inNumber:
			return false
		case unicode.In(c, unicode.LC, otherCased):
			return true
		default:
			inNumber, joined, marked = digit, false, false
		}
	}
	return false
}

const softHyphen = '\u00ad'

// isWordJoiner reports whether c may join two digits, or else two letters, in a word: a hyphen, an apostrophe or the like.
func isWordJoiner(c rune, digits bool) bool {
	if digits {
		return strings.ContainsRune("\"',.\u066b", c)
	}
	return strings.ContainsRune("\"'.\u00ad\u2027", c) || unicode.In(c, unicode.Pd, unicode.Pc)
}

// isWordLetter excludes the Japanese scripts, each of which forms separate words.
func isWordLetter(c rune) bool {
	return unicode.In(c, unicode.L, unicode.Mc) && !unicode.In(c, unicode.Han, unicode.Hiragana, unicode.Katakana) && c != 'ー'
}

// otherCased has the modifier letters and Roman numerals that Java counts as cased.
var otherCased = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x2b0, Hi: 0x2b8, Stride: 1}, {Lo: 0x2c0, Hi: 0x2c1, Stride: 1}, {Lo: 0x2e0, Hi: 0x2e4, Stride: 1},
	{Lo: 0x37a, Hi: 0x37a, Stride: 1}, {Lo: 0x1d2c, Hi: 0x1d61, Stride: 1}, {Lo: 0x2160, Hi: 0x217f, Stride: 1},
}}
