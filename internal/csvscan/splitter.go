package csvscan

import (
	"bytes"
	"encoding/binary"
	"iter"
	"math/bits"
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
			if i == 0 && bytes.IndexByte(b[:line], s.Quote) < 0 {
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

// PlainEnds finds the ends of the first fields of a record without quotes, one for each element of ends. It returns false if the record
// does not have exactly count fields.
func (s *Splitter) PlainEnds(ends []int, record []byte, count int) bool {
	if bytes.Count(record, []byte{s.Delimiter}) != count-1 {
		return false
	}
	n := 0
	for block := 0; block < len(record); block += 64 {
		for found := matches(record[block:min(block+64, len(record))], s.Delimiter); found != 0; found &= found - 1 {
			if n == len(ends) {
				return true
			}
			ends[n] = block + bits.TrailingZeros64(found)
			n++
		}
	}
	if n < len(ends) {
		ends[n] = len(record)
	}
	return true
}

// matches has a bit for each of at most 64 bytes that equals c. No branch depends on the bytes.
func matches(b []byte, c byte) (found uint64) {
	const ones, lows = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f
	i := 0
	for ; i+8 <= len(b); i += 8 {
		w := binary.LittleEndian.Uint64(b[i:]) ^ uint64(c)*ones
		zeros := ^(w&lows + lows | w | lows)
		found |= zeros * 0x0002040810204081 >> 56 << (i & 63) // gathers the high bits
	}
	for ; i < len(b); i++ {
		found |= (uint64(b[i]^c) - 1) >> 63 << (i & 63)
	}
	return found
}
