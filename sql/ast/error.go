package ast

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/internal/secret"
)

// Error is a fault at a place in a script. The parser, the binder and the planner return it.
type Error struct {
	At
	// Message says what is wrong and what to write instead.
	Message string
	// Script is the text that Start and End count in; empty until In was called.
	Script string
}

// Errorf makes the Error of a node.
func Errorf(n Node, format string, args ...any) *Error {
	e := &Error{Message: fmt.Sprintf(format, args...)}
	if n == nil {
		return e
	}
	e.Start = n.Pos()
	e.End = e.Start
	if s, ok := n.(interface{ Span() (start, end Pos) }); ok {
		e.Start, e.End = s.Span()
	}
	return e
}

// In is the error with its place shown in script.
func (e *Error) In(script string) *Error {
	with := *e
	with.Script = script
	return &with
}

// Error implements error: the place, the message, and the line with the fault marked below it.
func (e *Error) Error() string {
	if e.Script == "" {
		return e.Message
	}
	e = e.withoutSecrets()
	line, column, text := e.place()
	text, from := window(text, column-1)
	width := max(1, min(int(e.End-e.Start), len(text)-from))
	pad := strings.Map(func(r rune) rune {
		if r == '\t' {
			return r
		}
		return ' '
	}, text[:from])
	marks := strings.Repeat("^", max(1, utf8.RuneCountInString(text[from:min(len(text), from+width)])))
	return fmt.Sprintf("line %d, column %d: %s\n  %s\n  %s%s", line, utf8.RuneCountInString(e.lineStart())+1, e.Message, text, pad, marks)
}

// withoutSecrets has an asterisk for each byte of a secret in the script, so that all places stay as they are.
func (e *Error) withoutSecrets() *Error {
	out := *e
	out.Script = secret.Replace(e.Script, func(s string) string {
		lines := strings.Split(s, "\n")
		for i, line := range lines {
			lines[i] = strings.Repeat("*", len(line))
		}
		return strings.Join(lines, "\n")
	})
	if from, to := max(0, int(e.Start)), min(int(e.End), len(e.Script)); from < to && out.Script[from:to] != e.Script[from:to] {
		if expected, _, ok := strings.Cut(e.Message, ", but found "); ok { // the parser has stopped at the secret itself
			out.Message = expected
		}
	}
	return &out
}

// place is the line and the byte column (from 1), and the line's text.
func (e *Error) place() (line, column int, text string) {
	start := min(max(0, int(e.Start)), len(e.Script))
	line = 1 + strings.Count(e.Script[:start], "\n")
	begin := strings.LastIndexByte(e.Script[:start], '\n') + 1
	end := len(e.Script)
	if i := strings.IndexByte(e.Script[start:], '\n'); i >= 0 {
		end = start + i
	}
	return line, start - begin + 1, strings.TrimSuffix(e.Script[begin:end], "\r")
}

// lineStart is the line's text before the fault.
func (e *Error) lineStart() string {
	start := min(max(0, int(e.Start)), len(e.Script))
	return e.Script[strings.LastIndexByte(e.Script[:start], '\n')+1 : start]
}

// markedWidth is the most bytes of a line that an error shows.
const markedWidth = 160

// window cuts a long line down to what stands around the byte at.
func window(text string, at int) (string, int) {
	at = min(at, len(text))
	if len(text) <= markedWidth {
		return text, at
	}
	from := max(0, at-markedWidth/2)
	to := min(len(text), from+markedWidth)
	for from > 0 && !utf8.RuneStart(text[from]) {
		from--
	}
	for to < len(text) && !utf8.RuneStart(text[to]) {
		to++
	}
	return text[from:to], at - from
}
