package timepattern

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Dialect selects the rules of a pattern.
type Dialect uint8

const (
	// DateTimeFormatter follows java.time.format.DateTimeFormatter.ofPattern.
	DateTimeFormatter Dialect = iota
	// SimpleDateFormat follows java.text.SimpleDateFormat. It parses any number of digits, carries values that are out of range into the
	// next field, and ignores trailing text. S counts milliseconds, u is the day of the week, and brackets are literals.
	SimpleDateFormat
	// Files is DateTimeFormatter for text that people and spreadsheets write. Leading zeros may be missing, and seconds may have a
	// fraction of any length. A day that its month lacks is an error, and two-digit years are from 1969 to 2068.
	Files
)

// Pattern is a compiled pattern.
type Pattern struct {
	fields  []field
	dialect Dialect
	unit    time.Duration
	layout  *layout // nil unless all numbers are at fixed places
}

// field is a run of one letter, a literal, or the start of an optional section.
type field struct {
	letter byte // or literal, or optional
	n      int  // length of the run; for a section, the number of fields in it
	text   string
	pad    int // width to which spaces pad the field
	// Numbers without a separator between them share one run of digits.
	abutsNext, abutsPrevious bool
	reserved                 int // digits that the following fixed-width numbers need
}

const (
	literal  = 0
	optional = '['

	dateLetters = "GyuYQqMLwWDdFEecg"
	timeLetters = "ahHkKmsSAnN"
	zoneLetters = "VzOXxZ"

	// maxNesting bounds the depth of optional sections, and with it the stack.
	maxNesting = 100
)

// Compile parses a pattern.
func Compile(pattern string, d Dialect) (*Pattern, error) {
	p := &Pattern{dialect: d, unit: 24 * time.Hour}
	var open []int // sections that are not closed yet
	closeSection := func() {
		start := open[len(open)-1]
		p.fields[start].n, open = len(p.fields)-start-1, open[:len(open)-1]
		p.fields = append(p.fields, field{}) // an empty literal keeps numbers on both sides of the bracket apart
	}
	pad := 0
	for s := pattern; s != ""; {
		c, f, size := s[0], field{text: s[:1]}, 1
		switch {
		case c == '\'':
			if f.text, size = quoted(s); size < 0 {
				return nil, errors.New("a quote is not closed")
			}
		case c|0x20 >= 'a' && c|0x20 <= 'z':
			size = len(s) - len(strings.TrimLeft(s, s[:1]))
			if c == 'p' && d != SimpleDateFormat && size < len(s) {
				pad, s = size, s[size:]
				continue
			}
			if !strings.Contains(dateLetters+timeLetters+zoneLetters, s[:1]) {
				return nil, fmt.Errorf("the letter %c is not supported; put literal text in single quotes", c)
			}
			f, p.unit = field{letter: c, n: size, pad: pad}, min(p.unit, unitOf(c))
		case c == '[' && d != SimpleDateFormat:
			if len(open) == maxNesting {
				return nil, fmt.Errorf("optional sections are nested more than %d deep", maxNesting)
			}
			f, open = field{letter: optional}, append(open, len(p.fields))
		case c == ']' && d != SimpleDateFormat:
			if s = s[1:]; len(open) > 0 {
				closeSection()
			}
			continue
		}
		p.fields, s, pad = append(p.fields, f), s[size:], 0
	}
	for len(open) > 0 {
		closeSection()
	}
	p.linkNumbers()
	p.layout = newLayout(p.fields)
	return p, nil
}

// MustCompile is Compile for constant patterns.
func MustCompile(pattern string, d Dialect) *Pattern {
	p, err := Compile(pattern, d)
	if err != nil {
		panic(err)
	}
	return p
}

// quoted returns the literal that s begins with and its size in s, which is -1 if it is not closed. Two quotes stand for one.
func quoted(s string) (text string, size int) {
	if strings.HasPrefix(s, "''") {
		return "'", 2
	}
	for i := 1; i < len(s); i++ {
		if strings.HasPrefix(s[i:], "''") {
			i++
		} else if s[i] == '\'' {
			return strings.ReplaceAll(s[1:i], "''", "'"), i + 1
		}
	}
	return "", -1
}

func (p *Pattern) linkNumbers() {
	for i := len(p.fields) - 2; i >= 0; i-- {
		f, next := &p.fields[i], &p.fields[i+1]
		if !f.numeric() || !next.numeric() || next.pad > 0 {
			continue
		}
		f.abutsNext, next.abutsPrevious = true, true
		if least, most := next.width(); least == most && (!next.abutsNext || next.reserved > 0) {
			f.reserved = least + next.reserved
		}
	}
}

func (f *field) numeric() bool {
	switch f.letter {
	case literal, optional, 'E', 'a', 'G', 'V', 'z', 'O', 'X', 'x', 'Z':
		return false
	case 'M', 'L', 'Q', 'q', 'e', 'c':
		return f.n < 3
	}
	return true
}

// maxDigits is the most digits of a number, which must fit an int64.
const maxDigits = 18

// width returns how many digits DateTimeFormatter parses for a number.
func (f *field) width() (least, most int) {
	switch {
	case f.letter == 'D' && f.n > 1:
		return f.n, 3
	case f.letter == 'S', f.letter == 'W', f.letter == 'e', f.letter == 'c', f.n == 2 && strings.IndexByte("AnNg", f.letter) < 0:
		return f.n, min(f.n, maxDigits)
	}
	return f.n, maxDigits
}

func unitOf(letter byte) time.Duration {
	switch {
	case strings.IndexByte(dateLetters, letter) >= 0:
		return 24 * time.Hour
	case strings.IndexByte("ahHkK", letter) >= 0:
		return time.Hour
	case letter == 'm':
		return time.Minute
	case letter == 's':
		return time.Second
	}
	return time.Nanosecond
}

// Unit is the smallest unit that the pattern shows: times that are equal when truncated to it have the same text.
func (p *Pattern) Unit() time.Duration { return p.unit }
