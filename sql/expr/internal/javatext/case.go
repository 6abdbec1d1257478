package javatext

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/casemap"
)

// Lower and Upper try three ways in turn: return s if it is ASCII and has no letter to convert, flip the letters of an
// ASCII string eight at a time (swapCase), or apply Unicode's rules. Most of this file is about the few rules that Java
// applies and Go's package strings does not.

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
		case c >= 'ᾀ' && c <= 'ᾯ':
			// Greek vowels with a subscript iota: 16 code points each for alpha, eta and omega, namely eight accents in two
			// cases. The upper case is the capital vowel with the same accent, followed by a capital iota.
			vowel, accent := [...]rune{'Ἀ', 'Ἠ', 'Ὠ'}[(c-'ᾀ')/16], c%8
			out = append(utf8.AppendRune(out, vowel+accent), "Ι"...)
		case c >= 'ß' && specialUpper[c] != "": // ß is the lowest key, so ASCII skips the lookup
			out = append(out, specialUpper[c]...)
		default:
			out = utf8.AppendRune(out, casemap.Upper(c))
		}
	}
	return string(out)
}

// lowerUnicode is Lower for any string. Java differs from package strings in two letters: a dotted capital I keeps its
// dot, and a sigma at the end of a word takes its final form.
func lowerUnicode(s string) string {
	if !strings.Contains(s, "Σ") && !strings.Contains(s, "İ") {
		return strings.Map(casemap.Lower, s)
	}
	out := make([]byte, 0, len(s)+1)
	for i, c := range s {
		switch {
		case c == 'İ':
			out = append(out, "i\u0307"...)
		case c == 'Σ' && isFinalSigma(s[:i], s[i+len("Σ"):]):
			out = append(out, "ς"...)
		default:
			out = utf8.AppendRune(out, casemap.Lower(c))
		}
	}
	return string(out)
}

// isFinalSigma reports whether a sigma between two texts ends a word: the word has a cased letter before the sigma, and
// none after it. A cased letter is one that is upper, lower or title case.
func isFinalSigma(before, after string) bool {
	const backward, forward = true, false
	return casedInWord(before, backward) && !casedInWord(after, forward)
}

// casedInWord scans away from a sigma, and reports whether it finds a cased letter before the word ends. s is the text
// after the sigma, or the text before it if backward is set.
//
// As in Java's BreakIterator, a word consists of letters and digits. A single joiner may stand between two letters or
// two digits, as in "it's" and "1,000". A combining mark belongs to the letter or digit before it in the text, its
// base.
func casedInWord(s string, backward bool) bool {
	var (
		inNumber    bool // the last letter or digit of the scan was a digit
		afterJoiner bool // the scan has just passed a joiner
		baseIsNext  bool // a backward scan has just passed combining marks, so a letter or digit must come next
	)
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
		case mark && (backward || !afterJoiner): // skip a mark, unless it would have a joiner as its base
			baseIsNext = backward
		case !afterJoiner && !baseIsNext && isWordJoiner(c, inNumber):
			afterJoiner = true
		case !letter && !digit: // the word ends
			return false
		case afterJoiner && digit != inNumber: // a joiner between a letter and a digit also ends the word
			return false
		case unicode.In(c, unicode.LC, otherCased):
			return true
		default: // a digit, or a letter without case: the word continues
			inNumber, afterJoiner, baseIsNext = digit, false, false
		}
	}
	return false
}

const softHyphen = '\u00ad'

// isWordJoiner reports whether c may stand within a word: between two digits if digits is set, and otherwise between
// two letters. Examples are the decimal point, the apostrophe and the hyphen.
func isWordJoiner(c rune, digits bool) bool {
	if digits {
		return strings.ContainsRune("\"',.\u066b", c)
	}
	return strings.ContainsRune("\"'.\u00ad\u2027", c) || unicode.In(c, unicode.Pd, unicode.Pc)
}

// isWordLetter reports whether c is a letter that continues a word. The Japanese scripts do not: each forms separate
// words.
func isWordLetter(c rune) bool {
	return unicode.In(c, unicode.L, unicode.Mc) && !unicode.In(c, unicode.Han, unicode.Hiragana, unicode.Katakana) && c != 'ー'
}

// otherCased has the modifier letters and Roman numerals that Java counts as cased.
var otherCased = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x2b0, Hi: 0x2b8, Stride: 1}, {Lo: 0x2c0, Hi: 0x2c1, Stride: 1}, {Lo: 0x2e0, Hi: 0x2e4, Stride: 1},
	{Lo: 0x37a, Hi: 0x37a, Stride: 1}, {Lo: 0x1d2c, Hi: 0x1d61, Stride: 1}, {Lo: 0x2160, Hi: 0x217f, Stride: 1},
}}
