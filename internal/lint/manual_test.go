package lint

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func readFromRoot(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// manualPages lists the Markdown files of the manual, relative to the root.
func manualPages(t *testing.T) (pages []string) {
	t.Helper()
	for _, pattern := range []string{"*.md", "bench/*.md", "bench/*/*.md"} {
		found, err := fs.Glob(os.DirFS("../.."), pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		pages = append(pages, found...)
	}
	err := fs.WalkDir(os.DirFS("../.."), "docs", func(page string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(page, ".md") {
			pages = append(pages, page)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// The files, headings and make targets that the manual names exist.
func TestManualReferences(t *testing.T) {
	link, target := regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]+))?\)`), regexp.MustCompile("(?m)(?:^|^    |`)make ([a-z-]+)(?:[` ]|$)")
	notInAnchor, code := regexp.MustCompile(`[^\w -]`), regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`\n]+`")
	named, rules := regexp.MustCompile(`make (test|bench)(?:-suite)? NAME=([a-z-]+)`), makefiles(t)
	hasTarget := func(name string) bool { return strings.Contains(rules, "\n"+name+":") }
	for _, page := range manualPages(t) {
		text := readFromRoot(t, page)
		for _, m := range link.FindAllStringSubmatch(code.ReplaceAllString(text, ""), -1) {
			to := page
			if m[1] != "" {
				to = filepath.Join(filepath.Dir(page), m[1])
			}
			if _, err := os.Stat(filepath.Join("../..", to)); err != nil {
				t.Errorf("%s: %v", page, err)
			} else if m[2] != "" && !slices.ContainsFunc(strings.Split(readFromRoot(t, to), "\n"), func(line string) bool {
				title := notInAnchor.ReplaceAllString(strings.ToLower(strings.TrimLeft(line, "# ")), "")
				return strings.HasPrefix(line, "#") && strings.ReplaceAll(title, " ", "-") == m[2]
			}) {
				t.Errorf("%s: %s has no heading %s", page, to, m[2])
			}
		}
		for _, m := range target.FindAllStringSubmatch(text, -1) {
			if !hasTarget(m[1]) {
				t.Errorf("%s: the Makefile has no target %s", page, m[1])
			}
		}
		for _, m := range named.FindAllStringSubmatch(text, -1) {
			if !hasTarget(m[1]+"-"+m[2]) && (m[1] == "bench" || !hasTarget(m[2])) {
				t.Errorf("%s: %s is unknown", page, m[0])
			}
		}
	}
}

// Every page is in the site's navigation, which tools/site/build.py derives from the folders that docs/README.md links.
func TestManualNavigation(t *testing.T) {
	home, readme := readFromRoot(t, "docs/README.md"), readFromRoot(t, "README.md")
	title := regexp.MustCompile(`(?m)^# \S`)
	for _, page := range manualPages(t) {
		name, inDocs := strings.CutPrefix(page, "docs/")
		if !inDocs || name == "README.md" {
			continue
		}
		text := readFromRoot(t, page)
		part, _, inPart := strings.Cut(name, "/")
		switch {
		case !inPart:
			t.Errorf("%s is not in the navigation: move it into one of the folders of docs/", page)
		case !strings.Contains(home, "]("+part+"/README.md)"):
			t.Errorf("%s is not in the navigation: link %s/README.md in docs/README.md", page, part)
		case !strings.Contains(readme, "](docs/"+part+"/README.md)"):
			t.Errorf("%s cannot be reached from README.md: link docs/%s/README.md there", page, part)
		case !title.MatchString(text):
			t.Errorf("%s has no title for the navigation: begin it with a line such as \"# Title\"", page)
		}
	}
}

// Each Go block of the guides consists of passages of the examples, which are compiled and tested.
func TestManualGoBlocks(t *testing.T) {
	files, err := fs.Glob(os.DirFS("../.."), "examples/*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var examples strings.Builder
	for _, file := range files {
		examples.WriteString(readFromRoot(t, file))
	}
	block := regexp.MustCompile("(?ms)^```go\n(.*?)^```")
	for _, page := range []string{
		"docs/go/README.md", "docs/go/guide.md", "docs/sql/reference.md", "docs/operate/savepoints.md", "docs/go/table-api.md",
		"docs/connectors/custom.md",
	} {
		blocks := block.FindAllStringSubmatch(readFromRoot(t, page), -1)
		if len(blocks) == 0 {
			t.Errorf("%s has no Go blocks", page)
		}
		for _, m := range blocks {
			for passage := range strings.SplitSeq(m[1], "\n}\n\n") {
				if !strings.Contains(examples.String(), passage) {
					t.Errorf("%s: this code is in no file of examples/:\n%s", page, passage)
				}
			}
		}
	}
}

// The program that users copy from the manual must equal examples/first.
func TestManualHasTheFirstProgram(t *testing.T) {
	_, body, _ := strings.Cut(readFromRoot(t, "examples/first/main.go"), "\npackage main")
	if !strings.Contains(readFromRoot(t, "docs/go/README.md"), "```go\npackage main"+body+"```") {
		t.Error("the program in docs/go/README.md differs from examples/first/main.go: copy it")
	}
}

// The two commands are one program: what one of them links in, the other must too.
func TestSameProgramAsNode(t *testing.T) {
	if readFromRoot(t, "cmd/weir/main.go") != readFromRoot(t, "cmd/node/main.go") {
		t.Error("cmd/weir/main.go and cmd/node/main.go differ: put what they share into cmd/internal/builtin")
	}
}
