package csvscan

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math/bits"

	"github.com/weirstream/weir/internal/bytescan"
)

// Splitter describes a dialect. A zero Quote or Escape stands for none.
type Splitter struct {
	Delimiter, Quote, Escape byte
	// SkipSpaces drops the spaces before a field, and SkipControls also tabs and other control characters.
	SkipSpaces, SkipControls bool
}

// Fault says what is wrong with a field.
type Fault uint8

const (
	// None is the Fault of a valid field.
	None Fault = iota
	// Unclosed says that the closing quote is missing. The field is the rest of the record, with its opening quote.
	Unclosed
	// Trailing says that text follows the closing quote. It is not part of the field.
	Trailing
)

// Field is the position of a field in its record.
type Field struct {
	// Start and End bound the text, without the enclosing quotes.
	Start, End int
	// Next is where the following field begins; -1 after the last.
	Next   int
	Quoted bool
	// Escaped says that the text needs Unescape.
	Escaped bool
	Fault   Fault
}

// index is bytes.IndexByte from i on, with len(b) for none. Most fields end within the first word.
func index(b []byte, i int, c byte) int {
	const ones, highs = 0x0101010101010101, 0x8080808080808080
	if i+8 <= len(b) {
		w := binary.LittleEndian.Uint64(b[i:]) ^ uint64(c)*ones
		if found := (w - ones) &^ w & highs; found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	if n := bytes.IndexByte(b[i:], c); n >= 0 {
		return i + n
	}
	return len(b)
}

// Indent returns the position of the first byte from i on that is not skipped before a field.
func (s *Splitter) Indent(b []byte, i int) int {
	for s.SkipSpaces && i < len(b) && (b[i] == ' ' || s.SkipControls && b[i] < ' ') && b[i] != s.Delimiter {
		i++
	}
	return i
}

// Field sets f to the field that begins at i of a record.
func (s *Splitter) Field(f *Field, record []byte, i int) {
	i = s.Indent(record, i)
	*f = Field{Start: i}
	switch {
	case i < len(record) && record[i] == s.Quote && s.Quote != 0:
		i = s.quoted(f, record)
	case s.Escape == 0:
		i = index(record, i, s.Delimiter)
		f.End = i
	default:
		for ; i < len(record) && record[i] != s.Delimiter; i++ {
			if record[i] == s.Escape && i+1 < len(record) {
				f.Escaped, i = true, i+1
			}
		}
		f.End = i
	}
	if f.Next = i + 1; i == len(record) {
		f.Next = -1
	}
}

// IsPlain reports whether a record can be split by PlainFields.
func (s *Splitter) IsPlain(record []byte) bool {
	return !s.SkipSpaces && s.Escape == 0 && bytes.IndexByte(record, s.Quote) < 0
}

// PlainFields yields the start and end of each field of a record without quotes. For short fields it is faster than Field.
func (s *Splitter) PlainFields(record []byte) iter.Seq2[int, int] {
	return func(yield func(start, end int) bool) {
		start, delimiter := 0, s.Delimiter
		for i, c := range record {
			if c == delimiter {
				if !yield(start, i) {
					return
				}
				start = i + 1
			}
		}
		yield(start, len(record))
	}
}

// quoted completes a field that begins with a quote, and returns the position of its delimiter.
func (s *Splitter) quoted(f *Field, record []byte) int {
	closing, escaped := s.ClosingQuote(record, f.Start)
	if closing < 0 {
		f.End, f.Fault = len(record), Unclosed
		return len(record)
	}
	f.Start, f.End, f.Quoted, f.Escaped = f.Start+1, closing, true, escaped
	i := closing + 1
	for ; i < len(record) && record[i] != s.Delimiter; i++ {
		if record[i] > ' ' {
			f.Fault = Trailing
		}
	}
	return i
}

// ClosingQuote returns the position of the quote that closes the one at open, or -1, and whether the text between them needs Unescape.
func (s *Splitter) ClosingQuote(b []byte, open int) (at int, escaped bool) {
	escapes := s.Escape != 0 && s.Escape != s.Quote
	for i := open + 1; i < len(b); i, escaped = i+2, true {
		if !escapes {
			i = index(b, i, s.Quote)
		}
		for i < len(b) && b[i] != s.Quote && b[i] != s.Escape {
			i++
		}
		if i < len(b) && b[i] == s.Quote && (i+1 == len(b) || b[i+1] != s.Quote) {
			return i, escaped
		}
	}
	return -1, false
}

// Unescape appends the text of a field of record. As in Flink, the escape character makes control characters of n, r, t and 0.
func (s *Splitter) Unescape(out, record []byte, f *Field) []byte {
	for i := f.Start; i < f.End; i++ {
		c := record[i]
		switch {
		case c == s.Quote && f.Quoted:
			i++
		case c == s.Escape && c != 0 && i+1 < f.End:
			i++
			if n := bytes.IndexByte([]byte("nrt0"), record[i]); n >= 0 {
				c = "\n\r\t\x00"[n]
			} else {
				c = record[i]
			}
		}
		out = append(out, c)
	}
	return out
}

// RecordEnd returns the position of the first line feed that is not in quotes, or -1.
func (s *Splitter) RecordEnd(b []byte) int {
	var f Field
	for i, line := 0, -1; ; i = f.Next {
		if line < i {
			if line = index(b, i, '\n'); line == len(b) {
				return -1
			}
			if i == 0 && (bytes.IndexByte(b[:line], s.Quote) < 0 || s.IsRegular(b[:line])) {
				return line
			}
		}
		if s.Field(&f, b[:line], i); f.Fault == Unclosed { // it continues in the next line
			closing, _ := s.ClosingQuote(b, f.Start)
			if closing < 0 {
				return -1
			}
			if line = index(b, closing, '\n'); line == len(b) {
				return -1
			}
			s.Field(&f, b[:line], i)
		}
		if f.Next < 0 {
			return line
		}
	}
}

// IsRegular reports whether a line, which may end with a carriage return, is a whole record that Ends can split.
func (s *Splitter) IsRegular(line []byte) bool {
	if n := len(line); n > 0 && line[n-1] == '\r' && s.Quote != '\r' {
		line = line[:n-1]
	}
	count, _ := s.Ends(nil, line)
	return count > 0
}

// Ends splits a record 64 bytes at a time. It sets ends to where the first fields end, including their quotes, and
// returns the number of all fields, and whether one has a doubled quote. count is 0 if the record needs Field: because
// of the dialect, or because a quote does not follow RFC 4180.
func (s *Splitter) Ends(ends []int, record []byte) (count int, escaped bool) {
	if s.SkipSpaces || s.Escape != 0 || s.Quote == s.Delimiter {
		return 0, false
	}
	// The highest bits of these describe the last byte of the previous block.
	var inside, closed, delimited uint64 = 0, 0, 1 << 63
	for i := 0; i <= len(record); i += 64 {
		delimiters, quotes := bytescan.Match(record, i, s.Delimiter, s.Quote)
		delimiters |= 1 << uint(len(record)-i) // the end of the record
		if quotes|inside|closed != 0 {
			inside = bytescan.Parity(quotes) ^ uint64(int64(inside)>>63)
			delimiters &^= inside
			opening, afterClosing := quotes&inside, quotes&^inside<<1|closed>>63
			if opening&^(delimiters<<1|delimited>>63|afterClosing)|afterClosing&^(delimiters|opening) != 0 || s.Quote == 0 {
				return 0, false
			}
			closed, escaped = quotes&^inside, escaped || opening&afterClosing != 0
		}
		for delimited = delimiters; delimiters != 0 && count < len(ends); delimiters &= delimiters - 1 {
			ends[count] = i + bits.TrailingZeros64(delimiters)
			count++
		}
		count += bits.OnesCount64(delimiters)
	}
	if inside>>63 != 0 {
		return 0, false
	}
	return count, escaped
}
