package framing

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
)

// Unlimited is the End of a text that ends with its file.
const Unlimited = math.MaxInt64

// Kind is what a Token is.
type Kind uint8

// The kinds of tokens.
const (
	Record  Kind = iota // Data is a record without its line end
	Reject              // Data is input that is no record; Err says why
	Starved             // Budget is used up
	End                 // the split has ended
	Failed              // nothing more can be read; Data is what the last record had
)

// ErrShorter means that a text ends before the position at which reading should resume.
var ErrShorter = errors.New("it ends before the position in the checkpoint; input must not change while a job reads it")

// Token is one result of Scanner.Next. Data is valid until the next call.
type Token struct {
	Kind      Kind
	Data      []byte
	Off, Line int64 // of its first byte
	Err       error
}

// Position is a place in the text.
type Position struct {
	Pos  int64 // in bytes of the text
	Line int64 // number of the line there, from 1; 0 for not known
	Skip bool  // Pos is within a line that is not to be read
}

// Scanner splits a text into records. The result depends neither on the sizes of reads nor on Budget.
type Scanner struct {
	// LimitName is the option that errors name for the limit.
	LimitName string
	// Budget is how many bytes may still be read before Next returns Starved.
	Budget int
	// End is the position from which records belong to the next split.
	End int64

	in     io.Reader
	frame  Framer
	limit  int // of a record, in bytes
	buf    []byte
	r, w   int
	tried  int // bytes in which the front record did not end: it is looked at again when there are twice as many
	eof    bool
	failed error // of in; what was read before it comes first
	at     Position
	drop   int64 // bytes of in before at that are still to be thrown away
}

// Framer finds the records of a text: Lines, CSV or Values.
type Framer interface {
	// cut cuts off the record at the front of window, which has at most the limit and 2 bytes. final says that nothing
	// follows the window; then the record ends with it at the latest.
	cut(window []byte, final bool) cut
}

// cut is the front of a window, cut off.
type cut struct {
	more   bool // the record goes on behind the window
	size   int  // bytes with the line end
	skip   int  // bytes before the record
	data   int  // bytes up to its end, without the line end
	lines  int  // line ends
	reason string
}

// NewScanner returns a scanner of records of at most limit bytes. buf is a buffer to reuse, or nil.
func NewScanner(in io.Reader, f Framer, limit int, buf []byte) *Scanner {
	if buf == nil {
		buf = make([]byte, bufferSize)
	}
	return &Scanner{in: in, frame: f, limit: limit, buf: buf, at: Position{Line: 1}, End: Unlimited, LimitName: "MaxLine"}
}

// Position returns where the next record begins.
func (s *Scanner) Position() Position { return s.at }

// Window releases the scanner's buffer for reuse by another scanner.
func (s *Scanner) Window() []byte { return s.buf[:min(len(s.buf), bufferSize)] }

// Frame changes the framer for the rest of the text.
func (s *Scanner) Frame(f Framer) { s.frame, s.tried = f, 0 }

// GoTo skips ahead to p. It does nothing if p is before the current position.
func (s *Scanner) GoTo(p Position) {
	ahead := p.Pos - s.at.Pos
	if ahead < 0 {
		return
	}
	if have := int64(s.w - s.r); ahead <= have {
		s.r += int(ahead)
	} else if t, ok := s.in.(interface{ SeekTo(pos int64) bool }); ok && t.SeekTo(p.Pos) {
		s.r, s.w, s.eof = 0, 0, false
	} else {
		s.r, s.w, s.drop = 0, 0, ahead-have
	}
	s.at, s.tried = p, 0
}

// Next returns the next token.
func (s *Scanner) Next() (t Token) {
	s.NextInto(&t)
	return t
}

// NextInto sets t to the next token. For short records it is faster than Next, whose result is copied.
func (s *Scanner) NextInto(t *Token) {
	i, lines := s.plainEnd()
	if i < 0 {
		*t = s.next()
		return
	}
	t.Kind, t.Data, t.Err = Record, s.buf[s.r:s.r+withoutCR(s.buf[s.r:], i)], nil
	t.Off, t.Line = s.at.Pos, s.at.Line
	s.advance(i+1, lines)
}

// plainEnd is the fast path of Lines and Ends. It returns the line end after the next record and the number of its lines, or -1.
func (s *Scanner) plainEnd() (i, lines int) {
	if s.at.Pos == 0 || s.at.Pos >= s.End || s.at.Skip || s.drop > 0 || s.tried > 0 || s.r == s.w {
		return -1, 0
	}
	window := s.buf[s.r:min(s.w, s.r+s.limit)]
	switch find := s.frame.(type) {
	case Lines:
		return bytes.IndexByte(window, '\n'), 1
	case Ends:
		if i = find(window); i >= 0 && i < len(window) {
			return i, bytes.Count(window[:i+1], newline)
		}
	}
	return -1, 0
}

func (s *Scanner) next() Token {
	for {
		if s.at.Pos >= s.End || s.at.Skip && s.at.Pos+1 >= s.End {
			return Token{Kind: End}
		}
		if s.drop == 0 {
			if s.at.Skip {
				if s.skipLine(); !s.at.Skip {
					continue // the next line may be another split's
				}
			} else if s.w > s.r && (s.eof || s.w-s.r >= min(2*s.tried, s.limit+2)) {
				before := s.at.Pos
				if t, ok := s.cut(); ok {
					return t
				}
				if s.at.Pos > before {
					continue // what was cut off stands between records
				}
			}
		}
		switch {
		case s.failed != nil:
			return Token{Kind: Failed, Data: s.buf[s.r:s.w], Off: s.at.Pos - s.drop + int64(s.w-s.r), Line: s.at.Line, Err: s.failed}
		case s.eof && s.drop > 0:
			return Token{Kind: Failed, Off: s.at.Pos - s.drop, Err: ErrShorter}
		case s.eof:
			return Token{Kind: End}
		case s.Budget <= 0:
			return Token{Kind: Starved}
		}
		s.fill()
	}
}

// cut takes one record off the window.
func (s *Scanner) cut() (Token, bool) {
	window := s.buf[s.r:min(s.w, s.r+s.limit+2)]
	mark := s.mark(window)
	if mark < 0 {
		return Token{}, false
	}
	c := s.frame.cut(window[mark:], s.eof && s.w-s.r < s.limit+2)
	window = window[mark:]
	t := Token{Data: window[c.skip:max(c.skip, c.data)], Off: s.at.Pos + int64(c.skip), Line: s.at.Line}
	if c.skip > 0 {
		t.Off += int64(mark)
		t.Line = later(t.Line, bytes.Count(window[:c.skip], newline))
	}
	full := mark+len(window) >= s.limit+2
	switch {
	case c.more && !full:
		s.tried = s.w - s.r
		return t, false
	case c.more:
		t.Kind, t.Data, t.Err = Reject, window, s.tooLong()
		if i := bytes.IndexByte(window, '\n'); i >= 0 {
			// A quote or a bracket that was not closed, most likely: go on with the next line, not behind all that it swallowed.
			t.Data, t.Err = window[:i], fmt.Errorf(
				"not closed within %d bytes: a quote or a bracket is missing, or %s should allow more", s.limit, s.LimitName)
			s.advance(mark+i+1, 1)
			return t, true
		}
		s.advance(mark+len(window), 0)
		s.at.Skip = true
		return t, true
	case c.data-c.skip > s.limit:
		t.Kind, t.Err = Reject, s.tooLong()
	case c.reason != "":
		t.Kind, t.Err = Reject, errors.New(c.reason)
	}
	s.advance(mark+c.size, c.lines)
	if c.skip > 0 && len(t.Data) == 0 { // only what stands between records
		return t, false
	}
	return t, true
}

// mark is the length of the byte-order mark at the front of the text; -1 if more must be read to know.
func (s *Scanner) mark(window []byte) int {
	switch {
	case s.at.Pos != 0 || !bytes.HasPrefix(bom, window[:min(len(window), len(bom))]):
		return 0
	case len(window) >= len(bom):
		return len(bom)
	case s.eof:
		return 0
	}
	return -1
}

func (s *Scanner) tooLong() error {
	return fmt.Errorf("longer than %d bytes, the limit that %s sets", s.limit, s.LimitName)
}

func (s *Scanner) advance(n, lines int) {
	s.r += n
	s.tried = 0
	s.at.Pos += int64(n)
	s.at.Line = later(s.at.Line, lines)
}

// later is the number of the line that comes n lines after another, if that is known.
func later(line int64, n int) int64 {
	if line == 0 {
		return 0
	}
	return line + int64(n)
}

// skipLine goes behind the next line end in the window, or to the window's end.
func (s *Scanner) skipLine() {
	i := bytes.IndexByte(s.buf[s.r:s.w], '\n')
	if i < 0 {
		s.advance(s.w-s.r, 0)
		return
	}
	s.advance(i+1, 1)
	s.at.Skip = false
}

// fill reads more into the window.
func (s *Scanner) fill() {
	if s.r == s.w {
		s.r, s.w = 0, 0
	}
	if s.w == len(s.buf) {
		if s.r > 0 {
			s.w = copy(s.buf, s.buf[s.r:s.w])
			s.r = 0
		} else {
			grown := make([]byte, 2*len(s.buf))
			copy(grown, s.buf[:s.w])
			s.buf = grown
		}
	}
	room := s.buf[s.w:]
	if s.drop > 0 {
		room = room[:min(int64(len(room)), s.drop)]
	}
	n, err := s.in.Read(room)
	s.Budget -= n
	if s.drop > 0 {
		s.drop -= int64(n)
	} else {
		s.w += n
	}
	switch {
	case err == io.EOF:
		s.eof = true
	case err != nil:
		s.failed = err
	}
}

var newline = []byte{'\n'}

// Lines frames records at '\n', and drops a '\r' before it.
type Lines struct{}

func (Lines) cut(window []byte, final bool) cut {
	i := bytes.IndexByte(window, '\n')
	switch {
	case i >= 0:
		return cut{size: i + 1, data: withoutCR(window, i), lines: 1}
	case final:
		return cut{size: len(window), data: withoutCR(window, len(window))}
	}
	return cut{more: true}
}

// withoutCR is n, or one less if window[:n] ends in '\r'.
func withoutCR(window []byte, n int) int {
	if n > 0 && window[n-1] == '\r' {
		return n - 1
	}
	return n
}

// Ends frames records with a function that returns the line end after the first record of a text, or -1. If a
// multi-line record never ends, its first line is returned alone.
type Ends func(text []byte) int

func (find Ends) cut(window []byte, final bool) cut {
	i := find(window)
	if i < 0 && final {
		if i = find(append(slices.Clip(window), '\n')); i < 0 {
			return Lines{}.cut(window, final)
		}
	}
	if i < 0 {
		return cut{more: true}
	}
	size := min(i+1, len(window))
	return cut{size: size, data: withoutCR(window, i), lines: bytes.Count(window[:size], newline)}
}
