package javaregexp

import (
	"fmt"
	"regexp"
	"strings"
)

// Standard is CompileWhole for callers that need a Regexp of Go's package regexp, which has fewer constructs. The result only tells whether
// a text matches: it has no groups. Its \b knows only ASCII letters.
func Standard(pattern string) (*regexp.Regexp, error) {
	t, _, err := parse(pattern)
	if err != nil {
		return nil, err
	}
	var w translator
	w.write(t, true)
	if w.missing != "" {
		return nil, &UnsupportedError{Construct: w.missing}
	}
	re, err := regexp.Compile("^(?:" + w.String() + ")$")
	if err != nil {
		return nil, &UnsupportedError{Construct: "a count above 1000, or a pattern of this size,"}
	}
	return re, nil
}

// translator writes a tree in the syntax of package regexp.
type translator struct {
	strings.Builder
	missing string // a construct that has no translation
}

var standardConditions = map[condition]string{
	textStart: `\A`, previousMatchEnd: `\A`, textEnd: `\z`, wordBoundary: `\b`, noWordBoundary: `\B`,
}

// write appends t. last says that the text must end after it.
func (w *translator) write(t *tree, last bool) {
	switch t.kind {
	case kindText:
		w.WriteString(regexp.QuoteMeta(t.text))
	case kindSet:
		w.writeSet(t.set)
	case kindSequence, kindChoice, kindGroup:
		w.WriteString("(?:")
		for i, sub := range t.subs {
			if i > 0 && t.kind == kindChoice {
				w.WriteByte('|')
			}
			w.write(sub, last && (t.kind == kindChoice || i == len(t.subs)-1))
		}
		w.WriteByte(')')
	case kindRepeat:
		w.writeRepeat(t, last)
	case kindAssert:
		c := t.condition &^ modifiers
		if last && (c == lastLineEnd || c == lineEnd) {
			c = textEnd
		}
		w.WriteString(standardConditions[c])
		if standardConditions[c] == "" {
			w.missing = "$ before the end of the pattern, or ^ with (?m),"
		}
	case kindLook:
		w.missing = "a look-ahead or look-behind"
	case kindReference:
		w.missing = "a back reference"
	case kindAtomic:
		w.missing = "an atomic group"
	case kindLineBreak:
		w.missing = `\R`
	}
}

func (w *translator) writeSet(s set) {
	if len(s) == 0 {
		w.WriteString(`[^\s\S]`)
		return
	}
	w.WriteByte('[')
	for _, sp := range s {
		fmt.Fprintf(w, `\x{%x}-\x{%x}`, sp.first, sp.last)
	}
	w.WriteByte(']')
}

func (w *translator) writeRepeat(t *tree, last bool) {
	if t.greed == possessive {
		w.missing = "a possessive quantifier"
	}
	w.WriteString("(?:")
	w.write(t.subs[0], last && t.most == 1)
	if t.most == unlimited {
		fmt.Fprintf(w, "){%d,}", t.least)
	} else {
		fmt.Fprintf(w, "){%d,%d}", t.least, t.most)
	}
}
