package postgres

import (
	"crypto/md5"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weirstream/weir/sql/types"
)

// maxText bounds the bytes of a string that a function builds.
const maxText = 10 << 20

var errLongText = fmt.Errorf("a string may have %d bytes in PostgreSQL's dialect", maxText)

func length(s string) int64 { return int64(utf8.RuneCountInString(s)) }

// left returns the first n characters, or all but the last -n.
func left(s string, n int64) string {
	if n < 0 {
		n = max(0, length(s)+n)
	}
	for i := range s {
		if n--; n < 0 {
			return s[:i]
		}
	}
	return s
}

// character is chr.
func character(a arguments) (types.Value, error) {
	if n := a.int(0); n <= 0 || n > unicode.MaxRune || !utf8.ValidRune(rune(n)) {
		return nil, fmt.Errorf("there is no character with the code %d", n)
	}
	return string(rune(a.int(0))), nil
}

func defineTexts() {
	functions.define("chr int: text", character)
	for signatures, f := range map[string]func(a arguments) types.Value{
		"length text: int,char_length text: int,character_length text: int": func(a arguments) types.Value { return length(a.text(0)) },

		"octet_length text: int":      func(a arguments) types.Value { return int64(len(a.text(0))) },
		"upper text: text":            func(a arguments) types.Value { return strings.ToUpper(a.text(0)) },
		"lower text: text":            func(a arguments) types.Value { return strings.ToLower(a.text(0)) },
		"md5 text: text":              func(a arguments) types.Value { return fmt.Sprintf("%x", md5.Sum([]byte(a.text(0)))) },
		"starts_with text text: bool": func(a arguments) types.Value { return strings.HasPrefix(a.text(0), a.text(1)) },
		"left text int: text":         func(a arguments) types.Value { return left(a.text(0), a.int(1)) },

		"btrim text: text,btrim text text: text": func(a arguments) types.Value { return strings.Trim(a.text(0), a.textOr(1, " ")) },
		"ltrim text: text,ltrim text text: text": func(a arguments) types.Value { return strings.TrimLeft(a.text(0), a.textOr(1, " ")) },
		"rtrim text: text,rtrim text text: text": func(a arguments) types.Value { return strings.TrimRight(a.text(0), a.textOr(1, " ")) },
		"ascii text: int": func(a arguments) types.Value {
			r, size := utf8.DecodeRuneInString(a.text(0))
			return int64(r) * int64(min(size, 1))
		},
		"right text int: text": func(a arguments) types.Value {
			if a.int(1) == 0 {
				return ""
			}
			return a.text(0)[len(left(a.text(0), -a.int(1))):]
		},
		"reverse text: text": func(a arguments) types.Value {
			runes := []rune(a.text(0))
			slices.Reverse(runes)
			return string(runes)
		},
		"translate text text text: text": func(a arguments) types.Value {
			from, to := []rune(a.text(1)), []rune(a.text(2))
			return strings.Map(func(r rune) rune {
				switch i := slices.Index(from, r); {
				case i < 0:
					return r
				case i < len(to):
					return to[i]
				}
				return -1
			}, a.text(0))
		},
		"strpos text text: int": func(a arguments) types.Value {
			if before, _, found := strings.Cut(a.text(0), a.text(1)); found {
				return length(before) + 1
			}
			return int64(0)
		},
	} {
		functions.define(signatures, func(a arguments) (types.Value, error) { return f(a), nil })
	}
	functions.define("substr text int: text,substr text int int: text,substring text int: text,substring text int int: text", substring)
	functions.define("split_part text text int: text", splitPart)
	functions.define("lpad text int: text,lpad text int text: text", func(a arguments) (types.Value, error) { return pad(a, true) })
	functions.define("rpad text int: text,rpad text int text: text", func(a arguments) (types.Value, error) { return pad(a, false) })
	functions.define("repeat text int: text", func(a arguments) (types.Value, error) {
		if int64(len(a.text(0)))*a.int(1) > maxText {
			return nil, errLongText
		}
		return strings.Repeat(a.text(0), int(max(0, a.int(1)))), nil
	})
	functions.define("replace text text text: text", func(a arguments) (types.Value, error) {
		if a.text(1) == "" {
			return a.text(0), nil
		} else if strings.Count(a.text(0), a.text(1))*len(a.text(2)) > maxText {
			return nil, errLongText
		}
		return strings.ReplaceAll(a.text(0), a.text(1), a.text(2)), nil
	})
}

func substring(a arguments) (types.Value, error) {
	s, start := a.text(0), a.int(1)
	if len(a.values) == 3 {
		if a.int(2) < 0 {
			return nil, errors.New("negative substring length not allowed")
		}
		s = left(s, max(0, start+a.int(2)-1))
	}
	return s[len(left(s, max(0, start-1))):], nil
}

func splitPart(a arguments) (types.Value, error) {
	parts, n := []string{a.text(0)}, int(a.int(2))
	if a.text(1) != "" {
		parts = strings.Split(a.text(0), a.text(1))
	}
	switch {
	case n == 0:
		return nil, errors.New("field position must not be zero")
	case max(n, -n) > len(parts):
		return "", nil
	case n < 0:
		return parts[len(parts)+n], nil
	}
	return parts[n-1], nil
}

func pad(a arguments, before bool) (types.Value, error) {
	n, fill := max(0, a.int(1)), a.textOr(2, " ")
	s := left(a.text(0), n)
	if n > maxText/utf8.UTFMax {
		return nil, errLongText
	} else if fill == "" {
		return s, nil
	}
	missing := n - length(s)
	fill = left(strings.Repeat(fill, int(missing/length(fill))+1), missing)
	if before {
		return fill + s, nil
	}
	return s + fill, nil
}

func definePatterns() {
	for _, not := range []string{"", "!"} {
		for _, folds := range []string{"", "*"} {
			functions.define(fmt.Sprintf("%s~~%s text text: bool,%[1]s~~%[2]s text text text: bool", not, folds),
				func(a arguments) (types.Value, error) {
					s, pattern, escape := a.text(0), a.text(1), a.textOr(2, `\`)
					if folds != "" {
						s = strings.ToLower(s)
					}
					re, err := keep(a, escape+"\x00"+pattern, func(string) (*regexp.Regexp, error) { return like(pattern, escape, folds != "") })
					return err == nil && re.MatchString(s) == (not == ""), err
				})
			functions.define(not+"~"+folds+" text text: bool", func(a arguments) (types.Value, error) {
				if err := checkClasses(a.text(0), a.text(1)); err != nil {
					return nil, err
				}
				re, err := keep(a, a.text(1), func(pattern string) (*regexp.Regexp, error) { return posix(pattern, folds != "") })
				return err == nil && re.MatchString(a.text(0)) == (not == ""), err
			})
		}
	}
}

func like(pattern, escape string, lower bool) (*regexp.Regexp, error) {
	if length(escape) > 1 {
		return nil, errors.New("the escape of LIKE must be one character or empty")
	}
	var b strings.Builder
	escaped := false
	for _, r := range pattern {
		switch c := string(r); {
		case !escaped && c == escape:
			escaped = true
			continue
		case !escaped && r == '%':
			b.WriteString(".*")
		case !escaped && r == '_':
			b.WriteString(".")
		case lower:
			b.WriteString(regexp.QuoteMeta(strings.ToLower(c)))
		default:
			b.WriteString(regexp.QuoteMeta(c))
		}
		escaped = false
	}
	if escaped {
		return nil, errors.New("LIKE pattern must not end with escape character")
	}
	return regexp.Compile("(?s)^" + b.String() + "$")
}

var (
	// localeClass matches the classes that have more than ASCII's characters in PostgreSQL.
	localeClass = regexp.MustCompile(`\\[wW]|\[:`)
	spaceClass  = regexp.MustCompile(`\\[sS]`)
	// otherSyntax matches what Go and PostgreSQL may read differently, once escaped backslashes are removed.
	otherSyntax = regexp.MustCompile(`\\[^dDwWsSnrt[:punct:] ]|\(\?[^:]|\[[.=]|\[:(\^|[<>])`)
)

func checkClasses(s, pattern string) error {
	if localeClass.MatchString(pattern) && strings.ContainsFunc(s, func(r rune) bool { return r > '~' || r == '\v' }) {
		return errors.New(`\w and [:classes:] are supported only for ASCII strings: list the characters`)
	}
	if spaceClass.MatchString(pattern) && strings.ContainsFunc(s, mayBeSpace) {
		return errors.New(`\s is not supported for a string with a vertical tab or with white space outside ASCII: list the characters`)
	}
	return nil
}

// mayBeSpace reports whether r is white space in some locales, but not to Go's regular expressions.
func mayBeSpace(r rune) bool {
	return r == '\v' || r > '~' && (unicode.IsSpace(r) || r == '\u180e' || r == '\u200b' || r == '\ufeff')
}

// posix compiles the regular expressions that mean the same in Go.
func posix(pattern string, folds bool) (*regexp.Regexp, error) {
	rest, ignoresCase := strings.CutPrefix(pattern, "(?i)")
	if other := otherSyntax.FindString(strings.ReplaceAll(rest, `\\`, "")); other != "" {
		return nil, fmt.Errorf("%s in a regular expression is not supported", other)
	}
	if folds || ignoresCase {
		rest = "(?i)" + rest
	}
	return regexp.Compile("(?s)" + rest)
}
