package postgres

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// The functions that return parts of a match. PostgreSQL takes the longest match, and so can Go. They divide it among the groups by
// different rules, which agree if the pattern is a sequence of characters and repeated characters.

func defineRegexps() {
	functions.define("regexp_replace text text text: text,regexp_replace text text text text: text", regexpReplace)
	functions.define("regexp_match text text: text[],regexp_match text text text: text[]", func(a arguments) (types.Value, error) {
		groups, err := firstMatch(a)
		if groups == nil {
			return nil, err
		}
		return groups, nil
	})
	functions.define("regexp_split_to_array text text: text[],regexp_split_to_array text text text: text[]", regexpSplit)
	functions.define("similar_to_escape text: text,similar_to_escape text text: text", similarToEscape)
	functions.define("regexp_like text text: bool,regexp_like text text text: bool", func(a arguments) (types.Value, error) {
		re, err := longest(a, a.textOr(2, ""), false)
		return err == nil && re.MatchString(a.text(0)), err
	})
	functions.define("regexp_substr text text: text", func(a arguments) (types.Value, error) {
		re, err := longest(a, "", false)
		if err != nil || !re.MatchString(a.text(0)) {
			return nil, err
		}
		return re.FindString(a.text(0)), nil
	})
	functions.define("substring_regex text text: text", func(a arguments) (types.Value, error) {
		groups, err := firstMatch(a)
		if groups == nil {
			return nil, err
		}
		return groups[0], nil
	})
}

// longest compiles the second argument, to be matched against the first. grouped says that the caller reads its groups.
func longest(a arguments, flags string, grouped bool) (*regexp.Regexp, error) {
	if strings.Trim(flags, "i") != "" {
		return nil, fmt.Errorf("the flags %.20q of a regular expression are not supported here", flags)
	}
	if err := checkClasses(a.text(0), a.text(1)); err != nil {
		return nil, err
	}
	return keep(a, map[bool]string{true: "("}[grouped]+flags+":"+a.text(1), func(string) (*regexp.Regexp, error) {
		re, err := posix(a.text(1), flags != "")
		if err != nil {
			return nil, err
		}
		tree, _ := syntax.Parse(re.String(), syntax.Perl) // it has compiled
		if anyPart(tree, func(r *syntax.Regexp) bool { return r.Flags&syntax.NonGreedy != 0 }) {
			return nil, errors.New("a non-greedy quantifier is not supported here: exclude the following character, as in [^,]*")
		}
		if grouped && re.NumSubexp() > 0 && anyPart(tree, branches) {
			return nil, errors.New("the groups of a regular expression with alternatives or a repeated group are not supported")
		}
		re.Longest()
		return re, nil
	})
}

func anyPart(r *syntax.Regexp, is func(*syntax.Regexp) bool) bool {
	return is(r) || slices.ContainsFunc(r.Sub, func(sub *syntax.Regexp) bool { return anyPart(sub, is) })
}

// branches reports whether r has alternatives, or repeats more than one character.
func branches(r *syntax.Regexp) bool {
	if len(r.Sub) == 0 || r.Op == syntax.OpCapture || r.Op == syntax.OpConcat {
		return false
	}
	return r.Op == syntax.OpAlternate || len(r.Sub[0].Sub) > 0 || r.Sub[0].Op == syntax.OpLiteral && len(r.Sub[0].Rune) > 1
}

// firstMatch returns the groups, or the whole match if the pattern has none.
func firstMatch(a arguments) (groups []types.Value, _ error) {
	re, err := longest(a, a.textOr(2, ""), true)
	if err != nil {
		return nil, err
	}
	for i, s := range re.FindStringSubmatch(a.text(0)) {
		if i > 0 || re.NumSubexp() == 0 {
			groups = append(groups, s)
		}
	}
	return groups, nil
}

// regexpSplit ignores an empty match at either end of the string. Go already skips one that follows another match.
func regexpSplit(a arguments) (types.Value, error) {
	re, err := longest(a, a.textOr(2, ""), false)
	if err != nil {
		return nil, err
	}
	s := a.text(0)
	matches := re.FindAllStringIndex(s, -1)
	return expr.LargeArray{Elements: len(matches) + 1, Build: func() (types.Value, error) {
		parts, start := make([]types.Value, 0, len(matches)+1), 0
		for _, m := range matches {
			if m[1] > 0 && m[0] < len(s) {
				parts, start = append(parts, s[start:m[0]]), m[1]
			}
		}
		return append(parts, s[start:]), nil
	}}, nil
}

// matchesOf returns the bounds of the first match and its groups, or of all matches with the flag g.
func matchesOf(a arguments, flags string, grouped bool) ([][]int, error) {
	re, err := longest(a, strings.ReplaceAll(flags, "g", ""), grouped)
	if err != nil {
		return nil, err
	} else if !strings.Contains(flags, "g") {
		return re.FindAllStringSubmatchIndex(a.text(0), 1), nil
	} else if re.MatchString("") { // Go skips an empty match that follows another match
		return nil, errors.New("with the flag g, a regular expression that matches the empty string is not supported: write + for *")
	}
	return re.FindAllStringSubmatchIndex(a.text(0), -1), nil
}

// allMatches returns the rows of regexp_matches as an array.
func (b *binder) allMatches(args []value) value {
	if len(args) < 2 || len(args) > 3 || slices.ContainsFunc(args, func(v value) bool { return !widens(v.kind, types.Varchar) }) {
		b.noFunction("regexp_matches", args)
	}
	texts := make([]expr.Expr, len(args))
	for i, v := range args {
		texts[i] = b.known(v).x
	}
	return b.of(b.open("regexp_matches", arrayOf(arrayOf(text)), true, func(*time.Location) expr.Scalar {
		compiled := &kept{}
		return func(values []types.Value) (types.Value, error) {
			a := arguments{values: values, kept: compiled}
			matches, err := matchesOf(a, a.textOr(2, ""), true)
			rows := make([]types.Value, len(matches))
			for i, m := range matches {
				var groups []types.Value
				for g := min(2, len(m)-2); g < len(m); g += 2 { // without groups, the whole match
					groups = append(groups, a.text(0)[m[g]:m[g+1]])
				}
				rows[i] = groups
			}
			return rows, err
		}
	}, texts...))
}

var replacementEscape = regexp.MustCompile(`\\[1-9&\\]`)

func regexpReplace(a arguments) (types.Value, error) {
	s, with, flags := a.text(0), a.text(2), a.textOr(3, "")
	matches, err := matchesOf(a, flags, strings.Contains(with, `\`))
	if err != nil {
		return nil, err
	}
	var out strings.Builder
	end, escapes := 0, replacementEscape.FindAllStringIndex(with, -1)
	for _, m := range matches {
		out.WriteString(s[end:m[0]])
		written := 0
		for _, e := range escapes {
			out.WriteString(with[written:e[0]])
			written = e[1]
			if group := strings.IndexByte("&123456789", with[e[0]+1]); group < 0 {
				out.WriteByte('\\')
			} else if 2*group < len(m) && out.Len() <= maxText {
				out.WriteString(s[m[2*group]:m[2*group+1]])
			}
		}
		out.WriteString(with[written:])
		end = m[1]
		if out.Len() > maxText {
			return nil, errLongText
		}
	}
	return out.String() + s[end:], nil
}
