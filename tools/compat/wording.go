package main

import (
	"go/scanner"
	"go/token"
	"regexp"
	"strings"
)

// phrase is wording that a reader who knows Flink cannot search for, with the usual term.
type phrase struct {
	pattern     *regexp.Regexp
	replacement string
}

// words matches a regular expression as complete words, in any case.
func words(pattern string) *regexp.Regexp { return regexp.MustCompile(`(?i)\b(?:` + pattern + `)\b`) }

// Parts of the patterns below.
const (
	take = `(?:takes?|taken|taking|took)`
	// object is a short object between a verb and its particle.
	object = `(?: (?:it|them|(?:a|an|the|its|their) \w+))?`
)

// phrases has only wording that a pattern finds with few false alarms.
var phrases = []phrase{
	{words(`anew`), `"again" or "from scratch"`},
	{words(`(?:go|goes|going|gone|went) on from`), `"resume from" or "restore from"`},
	{words(`(?:at|in) hand`), `"current", as in "the current batch"`},
	{words(take + object + ` (?:back|away)`), `"retract" for rows, otherwise "remove" or "undo"`},
	{words(`hand(?:s|ed|ing)?` + object + ` over`), `"submit", "upload" or "pass"`},
	{words(`whole numbers?`), `"integer"`},
	{words(`by the clock`), `"in processing time" or "in wall-clock time"`},
	// With an object, as in "the one before the barrier", the phrase is ordinary English.
	{regexp.MustCompile(`(?i)\bthe one before(?: it\b| (?:is|was|has|had)\b|\s*[.,;:)"]|\s*$)`), `"the previous" and the noun`},
	{words(`mend(?:s|ed|ing)?`), `"fix"`},
	{words(`(?:is|are) what is kept`), `what the state is, as in "is the state of one partition"`},
	{regexp.MustCompile(`\bis no (?:(?:TINY|SMALL|BIG)?INT|INTEGER|FLOAT|DOUBLE|DECIMAL|BOOLEAN|DATE|TIME|TIMESTAMP)\b`),
		`"cannot parse … as" and the type, or "is not a"`},
}

// phraseFiles starts the paths of this file and its test, which must quote the phrases.
const phraseFiles = "tools/compat/wording"

// refusedPhrases reports the phrases in the new lines of f. In Go, only comments and strings count.
func refusedPhrases(f *sourceFile, old baseline) (findings []string) {
	if strings.HasPrefix(f.path, phraseFiles) {
		return nil
	}
	prose := f.lines
	if f.isGo() {
		prose = commentsAndStrings(f)
	}
	for i, text := range prose {
		if text == "" || !old.isNew(f.lines[i]) {
			continue
		}
		for _, p := range phrases {
			if found := p.pattern.FindString(text); found != "" {
				findings = append(findings, f.finding(i+1, "instead of %q, write %s", strings.TrimRight(found, ` .,;:)"`), p.replacement))
			}
		}
	}
	return findings
}

// commentsAndStrings returns the lines of a Go file without their code.
func commentsAndStrings(f *sourceFile) []string {
	prose := make([]string, len(f.lines))
	file := token.NewFileSet().AddFile(f.path, -1, len(f.text))
	var s scanner.Scanner
	s.Init(file, []byte(f.text), nil, scanner.ScanComments)
	for {
		pos, kind, text := s.Scan()
		switch kind {
		case token.EOF:
			return prose
		case token.COMMENT, token.STRING:
			first := file.PositionFor(pos, false).Line - 1
			for i, part := range strings.Split(text, "\n") {
				prose[first+i] += part
			}
		}
	}
}
