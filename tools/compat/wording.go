package main

import (
	"go/scanner"
	"go/token"
	"regexp"
	"strings"
)

// This file checks the wording of comments, messages and documentation. It rejects a list of unusual phrases, and
// suggests the conventional term for each.

// phrase is a rejected wording. replacement is the advice that a finding gives, after "write".
type phrase struct {
	pattern     *regexp.Regexp
	replacement string
}

// words matches a regular expression as complete words, in any case.
func words(pattern string) *regexp.Regexp { return regexp.MustCompile(`(?i)\b(?:` + pattern + `)\b`) }

// Parts of the patterns below.
const (
	// take matches the forms of that verb.
	take = `(?:takes?|taken|taking|took)`
	// object matches an optional short object between a verb and its particle, such as " it" or " the row".
	object = `(?: (?:it|them|(?:a|an|the|its|their) \w+))?`
)

// phrases lists the rejected wordings. It is limited to those that a pattern can find with few false alarms. So "the page" for the
// web UI and "at its limit" for a busy subtask are left to review: state has pages, and disks have limits.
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
	{words(`behind (?:an?|the|its|each) (?:barrier|join|key|exchange)`), `"after" or "downstream of"`},
	{words(`(?:numbers|integers) (?:and|or) texts|texts (?:and|or) (?:numbers|integers)`), `"strings"`},
	{words(`what (?:a|the) source leaves out`), `"pushdown" or "pruning"`},
	{words(`steps? of (?:a|the) job|job's steps?`), `"operator"`},
	{words(`blocked by what is behind it`), `"backpressured"`},
	{words(`has time left`), `"is idle"`},
	{words(`has (?:the|its) \w+ (?:stop|wait|restart)`), `the verb itself, as in "stops the source"`},
	{words(`mend(?:s|ed|ing)?`), `"fix"`},
	{words(`(?:is|are) what is kept`), `what the state is, as in "is the state of one partition"`},
	{regexp.MustCompile(`\bis no (?:(?:TINY|SMALL|BIG)?INT|INTEGER|FLOAT|DOUBLE|DECIMAL|BOOLEAN|DATE|TIME|TIMESTAMP)\b`),
		`"cannot parse … as" and the type, or "is not a"`},
}

// phraseFiles is the path prefix of this file and its test. They are exempt, because they must quote the phrases.
const phraseFiles = "tools/compat/wording"

// refusedPhrases reports the rejected phrases in f, except in lines that the last release (old) already has. In Go
// files, only comments and strings are checked.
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

// commentsAndStrings returns, for each line of a Go file, the text of its comments and string literals.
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
			first := file.PositionFor(pos, false).Line - 1 // lines count from 1; a token may span several
			for i, part := range strings.Split(text, "\n") {
				prose[first+i] += part
			}
		}
	}
}
