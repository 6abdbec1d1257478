package binlog

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The log has strings in the character set of their column, and a snapshot has them as the server converts them. The servers' tables
// differ from the standard ones and from each other, so the server is asked for each character when that first occurs.

// charactersPerQuery keeps a query far below the limit of 4,096 columns.
const charactersPerQuery = 512

// characterLengths has a function for each character set with characters of several bytes. It returns the length of the first in a string.
var characterLengths = map[string]func(s string) int{
	"big5": doubleFrom81, "euckr": doubleFrom81, "gb2312": doubleFrom81, "gbk": doubleFrom81,
	"sjis": shiftJISLength, "cp932": shiftJISLength, "ujis": eucJPLength, "eucjpms": eucJPLength,
	"gb18030": func(s string) int {
		if s[0] >= 0x81 && len(s) > 1 && s[1] >= '0' && s[1] <= '9' {
			return 4
		}
		return doubleFrom81(s)
	},
	"ucs2":    func(string) int { return 2 },
	"utf32":   func(string) int { return 4 },
	"utf16":   func(s string) int { return utf16Length(s[0]) },
	"utf16le": func(s string) int { return utf16Length(s[min(1, len(s)-1)]) },
}

func doubleFrom81(s string) int {
	if s[0] >= 0x81 {
		return 2
	}
	return 1
}

func shiftJISLength(s string) int {
	if s[0] >= 0xa0 && s[0] <= 0xdf { // half-width katakana
		return 1
	}
	return doubleFrom81(s)
}

func eucJPLength(s string) int {
	if s[0] == 0x8f {
		return 3
	}
	return doubleFrom81(s)
}

func utf16Length(highByte byte) int {
	if highByte&0xfc == 0xd8 {
		return 4
	}
	return 2
}

// serverCharset has the characters of a character set that the server has converted so far.
type serverCharset struct {
	name   string
	length func(s string) int // nil if each byte is a character
	single [256]string
	others map[string]string
	// plain says which bytes stand for themselves, as those of ASCII do in most character sets.
	plain [256]bool
}

// convert returns a string in UTF-8, or else the characters that are not known yet.
func (c *serverCharset) convert(s string) (_ string, unknown map[string]bool) {
	start := 0
	for start < len(s) && c.plain[s[start]] {
		start++
	}
	if start == len(s) {
		return s, nil
	}
	var text strings.Builder
	text.Grow(len(s) + len(s)/2)
	text.WriteString(s[:start])
	for s = s[start:]; s != ""; {
		n := 1
		if c.length != nil {
			n = min(c.length(s), len(s))
		}
		converted := c.single[s[0]]
		if n > 1 {
			converted = c.others[s[:n]]
		}
		if converted == "" {
			if unknown == nil {
				unknown = map[string]bool{}
			}
			unknown[s[:n]] = true
		}
		text.WriteString(converted)
		s = s[n:]
	}
	return text.String(), unknown
}

// toUTF8 converts a string as the server does for its clients.
func (f *follower) toUTF8(ctx context.Context, s, charset string) (string, error) {
	switch charset {
	case "utf8mb4", "utf8mb3", "utf8", "binary", "":
		return s, nil
	}
	c := f.charsets[charset]
	if c == nil {
		rows, err := f.query(ctx, "SELECT maxlen FROM information_schema.character_sets WHERE character_set_name = ?", charset)
		if err != nil {
			return "", err
		}
		c = &serverCharset{name: charset, length: characterLengths[charset], others: map[string]string{}}
		if c.length == nil && (len(rows) == 0 || *rows[0][0] != "1") {
			return "", fmt.Errorf("the character set %s is not supported: use utf8mb4", charset)
		}
		f.charsets[charset] = c
	}
	text, unknown := c.convert(s)
	if unknown == nil {
		return text, nil
	}
	for characters := range slices.Chunk(slices.Sorted(maps.Keys(unknown)), charactersPerQuery) {
		if err := f.learnCharacters(ctx, c, characters); err != nil {
			return "", err
		}
	}
	text, _ = c.convert(s) // all are known now
	return text, nil
}

func (f *follower) learnCharacters(ctx context.Context, c *serverCharset, characters []string) error {
	list := make([]string, len(characters))
	for i, character := range characters {
		list[i] = fmt.Sprintf("CONVERT(x'%x' USING %s) c", character, c.name) // the result is converted like a column
	}
	rows, err := f.query(ctx, "SELECT "+strings.Join(list, ", "))
	if err != nil {
		return err
	}
	for i, character := range characters {
		converted := "?" // as the server prints bytes that are no character
		if v := rows[0][i]; v != nil && *v != "" {
			converted = *v
		}
		if len(character) > 1 {
			c.others[strings.Clone(character)] = converted
		} else {
			c.single[character[0]] = converted
			c.plain[character[0]] = converted == character && (c.length == nil || c.length(character) == 1)
		}
	}
	return nil
}
