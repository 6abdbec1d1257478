package framing

import (
	"bytes"
	"errors"

	"github.com/weirstream/weir/internal/csvscan"
)

// CSV frames records at the line ends outside quotes. A quote inside an unquoted cell is an ordinary character, as in
// 5".
type CSV struct {
	Comma byte
	// Spaces drops the spaces after a delimiter.
	Spaces bool
	// Width is the expected number of cells, or 0 if it is unknown. It helps to detect missing quotes.
	Width int
}

// Reasons for which bytes are no CSV record.
const (
	openQuote    = "a quoted field that is never closed"
	behindQuotes = "something other than a separator after a quoted field"
	forgotten    = "a quoted field that is not closed in its line: a quote was forgotten"
)

// swallowed is how many lines that look like records a quoted field may have in it before its quote is taken for forgotten.
const swallowed = 10

func (c CSV) cut(window []byte, final bool) cut {
	line := bytes.IndexByte(window, '\n')
	front := window
	if line >= 0 {
		front = window[:line]
	}
	s := c.splitter()
	switch quoted := bytes.IndexByte(front, '"') >= 0; {
	case line >= 0 && (!quoted || s.IsRegular(front)):
		return cut{size: line + 1, data: withoutCR(window, line), lines: 1}
	case !quoted:
		return Lines{}.cut(window, final)
	}
	at, reason := c.end(window, final)
	switch {
	case reason == openQuote && !final:
		return cut{more: true}
	case reason == openQuote, reason == forgotten:
		at = 0 // only its first line is lost
	}
	end := bytes.IndexByte(window[at:], '\n')
	if end < 0 {
		if !final {
			return cut{more: true}
		}
		return cut{size: len(window), data: withoutCR(window, len(window)), lines: bytes.Count(window, newline), reason: reason}
	}
	end += at
	return cut{size: end + 1, data: withoutCR(window, end), lines: bytes.Count(window[:end+1], newline), reason: reason}
}

// end goes over the cells of the record at the front of window. It returns where the last of them may end at the earliest, or
// where the record went wrong: the next line end is the record's.
func (c CSV) end(window []byte, final bool) (at int, reason string) {
	s := c.splitter()
	for {
		at = s.Indent(window, at)
		if at < len(window) && window[at] == '"' {
			closing, _ := s.ClosingQuote(window, at)
			if closing < 0 {
				return at, openQuote
			}
			cell := window[at : closing+1]
			at = closing + 1
			rest := c.withoutSpaces(window[at:])
			if len(rest) < 2 && !final {
				return at, openQuote // the next byte may be a quote that belongs to this one
			}
			switch {
			case len(rest) == 0, rest[0] == '\n', rest[0] == '\r' && (len(rest) == 1 || rest[1] == '\n'):
				if c.hasRecords(cell) {
					return at, forgotten
				}
				return at, ""
			case rest[0] == c.Comma:
				if c.hasRecords(cell) {
					return at, forgotten
				}
				at = len(window) - len(rest) + 1
				continue
			case bytes.IndexByte(cell, '\n') >= 0:
				return at, forgotten
			}
			return at, behindQuotes
		}
		line := window[at:]
		if n := bytes.IndexByte(line, '\n'); n >= 0 {
			line = line[:n]
		}
		comma := bytes.IndexByte(line, c.Comma)
		if comma < 0 {
			return at, ""
		}
		at += comma + 1
	}
}

func (c CSV) splitter() csvscan.Splitter {
	return csvscan.Splitter{Delimiter: c.Comma, Quote: '"', SkipSpaces: c.Spaces}
}

func (c CSV) withoutSpaces(b []byte) []byte {
	for len(b) > 0 && b[0] == ' ' && c.Comma != ' ' {
		b = b[1:]
	}
	return b
}

// hasRecords reports whether the lines within a quoted cell are records themselves.
func (c CSV) hasRecords(cell []byte) bool {
	if c.Width < 2 || bytes.Count(cell, newline) <= swallowed {
		return false
	}
	cell = cell[bytes.IndexByte(cell, '\n')+1:]
	for n := bytes.IndexByte(cell, '\n'); n >= 0; n = bytes.IndexByte(cell, '\n') {
		if bytes.Count(cell[:n], []byte{c.Comma}) != c.Width-1 {
			return false
		}
		cell = cell[n+1:]
	}
	return true
}

// Cell is one field of a CSV record.
type Cell struct {
	Text   string
	Quoted bool
}

// Cells appends the cells of a record that this framer has returned.
func (c CSV) Cells(cells []Cell, data []byte) []Cell {
	record, s := string(data), c.splitter()
	if s.IsPlain(data) {
		for start, end := range s.PlainFields(data) {
			cells = append(cells, Cell{Text: record[start:end]})
		}
		return cells
	}
	for f := (csvscan.Field{}); f.Next >= 0; {
		s.Field(&f, data, f.Next)
		text := record[f.Start:f.End]
		if f.Escaped {
			var room [128]byte
			text = string(s.Unescape(room[:0], data, &f))
		}
		cells = append(cells, Cell{text, f.Quoted})
	}
	return cells
}

// Record appends the cells of a standalone record, such as a message. It may end with a line end.
func (c CSV) Record(cells []Cell, data []byte) ([]Cell, error) {
	whole := c.cut(data, true)
	if whole.reason != "" {
		return cells, errors.New(whole.reason)
	}
	if whole.size < len(data) {
		return cells, errors.New("several records where one is expected")
	}
	return c.Cells(cells, data[:whole.data]), nil
}
