package sqlsuite

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

const suiteDir = "../../sql/suite"

// testCase is one query with its answer.
type testCase struct {
	path  string
	line  int
	query string
	// want are the lines of the answer. If there is none, wantError is a part of the error.
	want      []string
	wantError string
	// columns are the names of the result's columns; "" if they are not checked.
	columns                          string
	ordered, insertOnly, approximate bool
	// skips has reasons, and refusals has parts of errors. Their keys are configurations or groups.
	skips, refusals map[string]string

	setup   []string
	section *section
}

// section is a part of a file that has its own tables.
type section struct {
	files map[string]string
	once  sync.Once // guards dir and err
	dir   string
	err   error
}

// directory writes the section's files below root when they are first needed.
func (s *section) directory(root string) (string, error) {
	s.once.Do(func() {
		if len(s.files) == 0 {
			return
		}
		s.dir, s.err = os.MkdirTemp(root, "section")
		for name, text := range s.files {
			path := filepath.Join(s.dir, name)
			s.err = errors.Join(s.err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
		}
	})
	return s.dir, s.err
}

var creation = regexp.MustCompile(`^CREATE (?:TEMPORARY )?(?:TABLE|VIEW) (\w+)\b`)

// neededSetup leaves out the tables and views that the query cannot reach, which halves the cost of a run.
func (c *testCase) neededSetup() (needed []string) {
	text := c.query
	for _, statement := range slices.Backward(c.setup) {
		if m := creation.FindStringSubmatch(statement); m == nil || strings.Contains(text, m[1]) {
			needed, text = append(needed, statement), text+statement
		}
	}
	slices.Reverse(needed)
	return needed
}

// fileParser reads a file of cases. Blank lines separate its blocks.
type fileParser struct {
	path    string
	answers string
	// scope has what the next case inherits from its section.
	scope testCase
	cases []*testCase
}

func parseCases(path, text string) ([]*testCase, error) {
	p := &fileParser{path: path}
	p.beginSection()
	line := 1
	for block := range strings.SplitSeq(text, "\n\n") {
		lines := strings.Split(strings.TrimRight(block, "\n"), "\n")
		if err := p.block(lines, line); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, line, err)
		}
		line += strings.Count(block, "\n") + 2
	}
	if p.answers == "" {
		return nil, fmt.Errorf("%s: say where the answers come from, in a line such as \"answers Flink 2.3\"", path)
	}
	return p.cases, nil
}

func (p *fileParser) beginSection() {
	p.scope = testCase{path: p.path, skips: map[string]string{}, refusals: map[string]string{}, section: &section{files: map[string]string{}}}
}

// block reads the lines that begin at number first. Opt-outs in a block without a query hold for the rest of the section.
func (p *fileParser) block(lines []string, first int) error {
	c := &p.scope
	if slices.Contains(lines, "query") {
		c = new(p.scope)
		c.skips, c.refusals = maps.Clone(c.skips), maps.Clone(c.refusals)
	}
	for i, line := range lines {
		word, argument, _ := strings.Cut(line, " ")
		body := strings.Join(lines[i+1:], "\n")
		var err error
		switch {
		case line == "" || word == "#":
		case line == "query":
			c.line = first + i
			p.cases = append(p.cases, c)
			return c.parseQuery(body)
		case word == "skip":
			err = parseOptOut(c.skips, argument)
		case word == "refused":
			err = parseOptOut(c.refusals, argument)
		case c != &p.scope:
			err = c.parseProperty(word, argument)
		case word == "answers":
			p.answers = argument
		case word == "section":
			p.beginSection()
		case word == "include":
			err = c.include(argument)
		case word == "setup":
			c.addSetup(body)
			return nil
		case word == "file":
			c.section.files[argument] = body + "\n"
			return nil
		default:
			err = fmt.Errorf("unknown directive %q", word)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *testCase) parseProperty(word, argument string) error {
	switch word {
	case "columns":
		c.columns = argument
	case "ordered":
		c.ordered = true
	case "insert-only":
		c.insertOnly = true
	case "approximate":
		c.approximate = true
	default:
		return fmt.Errorf("unknown directive %q before a query", word)
	}
	return nil
}

func (c *testCase) parseQuery(body string) error {
	query, answer, ok := strings.Cut(body, "\n----\n")
	if !ok || answer == "?" {
		return errors.New("the query has no answer: write it after a line ----, or let python/tests/flink_answers.py fill it in")
	}
	c.query = query
	if part, fails := strings.CutPrefix(answer, "error: "); fails {
		c.wantError = part
	} else if answer != "no rows" {
		c.want = strings.Split(answer, "\n")
	}
	return nil
}

// parseOptOut reads "NAME, NAME: TEXT".
func parseOptOut(into map[string]string, argument string) error {
	names, text, _ := strings.Cut(argument, ":")
	if text = strings.TrimSpace(text); text == "" {
		return fmt.Errorf("give the reason, as in \"skip %[1]s: REASON\", or a part of the error, as in \"refused %[1]s: TEXT\"", names)
	}
	for name := range strings.SplitSeq(names, ", ") {
		if !slices.ContainsFunc(configurations, func(c configuration) bool { return slices.Contains(c.names(), name) }) {
			return fmt.Errorf("%q is neither a configuration nor a group: see node/sqlsuite/configurations_test.go", name)
		}
		into[name] = text
	}
	return nil
}

func (c *testCase) include(name string) error {
	text, err := os.ReadFile(filepath.Join(suiteDir, name))
	if err != nil {
		return err
	}
	data, err := filepath.Abs(filepath.Join(suiteDir, "data"))
	c.addSetup(strings.ReplaceAll(string(text), "${DIR}", data))
	return err
}

var commentLine = regexp.MustCompile(`(?m)^--.*\n`)

// addSetup takes statements that each end a line with a semicolon.
func (c *testCase) addSetup(script string) {
	for statement := range strings.SplitSeq(commentLine.ReplaceAllString(script, "")+"\n", ";\n") {
		if statement = strings.TrimSpace(statement); statement != "" {
			c.setup = append(slices.Clip(c.setup), statement)
		}
	}
}

func TestMistakesInFilesAreRefused(t *testing.T) {
	const answers, query = "answers by hand\n\n", "query\nSELECT 1\n----\n1\n"
	for text, want := range map[string]string{
		query:                                     "f: say where the answers come from",
		answers + "skip batch\n" + query:          "f:3: give the reason",
		answers + "skip batch: \n\n" + query:      "f:3: give the reason",
		answers + "refused batch:\n" + query:      "f:3: give the reason",
		answers + "skip bach: no\n" + query:       `"bach" is neither a configuration nor a group`,
		answers + "sorted\n" + query:              `unknown directive "sorted"`,
		answers + "query batch\nSELECT 1\n----\n": `unknown directive "query"`,
		answers + "query\nSELECT 1\n----\n?\n":    "has no answer",
	} {
		if _, err := parseCases("f", text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestScopeOfOptOuts(t *testing.T) {
	const query = "query\nSELECT 1\n----\n1\n\n"
	cases, err := parseCases("f", "answers by hand\nskip batch: a\n\nskip restore: b\n"+query+query+"section next\n\n"+query)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, c := range cases {
		got = append(got, fmt.Sprint(c.line, c.skips))
	}
	if want := []string{"5 map[batch:a restore:b]", "10 map[batch:a]", "17 map[]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
