package collation

import (
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/casemap"
)

// Key maps a string to its sort key, which is valid UTF-8 without a zero byte. Any goroutine may call it.
type Key func(text string) string

// The names of the collations of citext.
const (
	LowerASCII   = "lower-ascii"
	LowerUnicode = "lower-unicode"
)

var byName = map[string]func() Key{
	"utf8mb4_0900_ai_ci":     recorded("utf8mb4_0900_ai_ci", false),
	"utf8mb4_general_ci":     recorded("utf8mb4_general_ci", true),
	"utf8mb4_unicode_ci":     recorded("utf8mb4_unicode_ci", true),
	"utf8mb4_unicode_520_ci": recorded("utf8mb4_unicode_520_ci", true),
	"latin1_swedish_ci":      recorded("latin1_swedish_ci", true),
	"utf8mb4_bin":            func() Key { return codePoints.key(true) },
}

func recorded(name string, pads bool) func() Key {
	return sync.OnceValue(func() Key { return loadWeights(name).key(pads) })
}

// OfMySQL returns the name for Find of a server's collation, or "" if that is not supported.
func OfMySQL(name string) string {
	charset, rest, _ := strings.Cut(name, "_")
	if charset == "utf8" || charset == "utf8mb3" { // these have a subset of the characters
		name = "utf8mb4_" + rest
	}
	if byName[name] == nil {
		return ""
	}
	return name
}

// Find returns the Key of a collation, or nil for an unknown name. uncased has the letters that LowerUnicode leaves as they are.
func Find(name, uncased string) Key {
	switch {
	case name == LowerASCII:
		return lower(func(c rune) bool { return c >= utf8.RuneSelf })
	case name == LowerUnicode:
		return lower(func(c rune) bool { return c >= utf8.RuneSelf && strings.ContainsRune(uncased, c) })
	case byName[name] == nil:
		return nil
	}
	return byName[name]()
}

func lower(keeps func(rune) bool) Key {
	return func(text string) string {
		return strings.Map(func(c rune) rune {
			if keeps(c) {
				return c
			}
			return casemap.Lower(c)
		}, text)
	}
}

// Capitals returns all characters that have another in lower case.
func Capitals() string {
	var all []rune
	for _, r := range unicode.CaseRanges {
		for c := rune(r.Lo); c <= rune(r.Hi); c++ {
			if casemap.Lower(c) != c {
				all = append(all, c)
			}
		}
	}
	return string(all)
}

// OfLower identifies how a server converts to lower case, and returns the matching arguments for Find. lowered is the server's result for
// the string from Capitals. name is "" if no supported collation gives that result.
func OfLower(lowered string) (name, uncased string) {
	capitals := Capitals()
	if Find(LowerASCII, "")(capitals) == lowered {
		return LowerASCII, ""
	}
	uncased = strings.Map(func(c rune) rune { // the server may have an older version of Unicode
		if casemap.Lower(c) == c {
			return -1
		}
		return c
	}, lowered)
	if Find(LowerUnicode, uncased)(capitals) != lowered {
		return "", ""
	}
	return LowerUnicode, uncased
}

// With PAD SPACE, a string is compared as if endless spaces followed it. So "a" equals "a ", and is greater than "a
// \t", because a tab is less than a space. Merely trimming the spaces would get the second case wrong.
//
// In a key, each space is therefore followed by one of these bytes. It says whether the next weight after the run of
// spaces is less or greater than that of a space. The trailing spaces, if any, are replaced by one space with
// beforeEnd, which ends every key. With _ for the weight of a space, these keys are in ascending order:
//
//	"a \t"      a _ 1 \t _ 2
//	"a", "a "   a _ 2
//	"a b"       a _ 3 b _ 2
const (
	beforeLess = 1 + iota
	beforeEnd
	beforeGreater
)

// key returns the Key that concatenates the weights of a string's characters. pads selects PAD SPACE, under which trailing spaces do not
// count.
func (w weights) key(pads bool) Key {
	space := w.appendOf(nil, ' ')[0]
	return func(text string) string {
		all, key, spaces := make([]rune, 0, 64), make([]byte, 0, 128), 0
		for _, c := range text {
			all = w.appendOf(all, c)
		}
		for _, weight := range all {
			if pads && weight == space {
				spaces++
				continue
			}
			next := byte(beforeGreater)
			if weight < space {
				next = beforeLess
			}
			for ; spaces > 0; spaces-- {
				key = append(AppendWeight(key, space), next)
			}
			key = AppendWeight(key, weight)
		}
		if pads {
			key = append(AppendWeight(key, space), beforeEnd)
		}
		return string(key)
	}
}

// AppendWeight appends a number to a key, as UTF-8 whose bytes compare as the numbers do. It adds 1, to avoid a zero
// byte. UTF-8 cannot encode the surrogates, so a weight from 0xD000 on takes two characters: its high bits as a
// character above the surrogates, and then its low bits.
func AppendWeight(key []byte, weight rune) []byte {
	const small, afterSurrogates, lowBits = 0xD000, 0xE000, 10
	if weight >= small {
		key, weight = utf8.AppendRune(key, afterSurrogates+weight>>lowBits), weight&(1<<lowBits-1)
	}
	return utf8.AppendRune(key, weight+1)
}
