package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

func writeRecord(file string, tests []testID) error {
	var text strings.Builder
	for _, id := range tests {
		text.WriteString(id.String() + "\n")
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(text.String()), 0o644)
}

var testName = regexp.MustCompile(`^(Test|Example|Fuzz)`)

// variation says what changes the work of a test between the short run and a full one.
type variation uint8

const (
	bySize   variation = 1 << iota // it reaches testing.Short
	byServer                       // it reads a variable that names a server
)

// selection picks tests by whether the short run has completed them, and by what varies them.
type selection func(done bool, v variation) bool

// notRun selects what the short run has skipped, wholly or in part, or has run without a server.
func notRun(done bool, v variation) bool { return !done || v&byServer != 0 }

// larger selects the other tests that do more in a full run.
func larger(done bool, v variation) bool { return done && v == bySize }

// remaining returns the packages, and the pattern for -run, of some tests that a full run adds to the short run in the file
// record. The pattern serves all packages, so a test also runs if one of its name is selected elsewhere.
func remaining(dirs []string, record string, selects selection) (left []string, pattern string, err error) {
	content, err := os.ReadFile(record)
	if err != nil {
		return nil, "", err
	}
	done := map[string]bool{}
	for line := range strings.Lines(string(content)) {
		done[strings.TrimSpace(line)] = true
	}
	names, s := map[string]bool{}, sources{}
	for _, dir := range dirs {
		p, err := s.load(dir, true)
		if err != nil {
			return nil, "", err
		}
		before := len(left)
		for name := range p.uses {
			if !testName.MatchString(name) || name == "TestMain" {
				continue
			}
			if selects(done[testID{dir, name}.String()], p.varies[name]|p.varies["TestMain"]) {
				names[name], left = true, append(left[:before], dir)
			}
		}
	}
	return left, "^(" + strings.Join(slices.Sorted(maps.Keys(names)), "|") + ")$", nil
}

// declarations describes the functions and variables of a package's tests, or of a package that supports tests. They
// are known by name alone, so a method counts for all methods of its name. That can only make more tests run again.
type declarations struct {
	uses   map[string][]string // the identifiers in each declaration
	varies map[string]variation
}

// sources caches the packages that support tests, by folder.
type sources map[string]*declarations

// load reads the files of a folder that support tests, and with tests also its test files.
func (s sources) load(dir string, tests bool) (*declarations, error) {
	if p := s[dir]; p != nil && !tests {
		return p, nil
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}
	p := &declarations{uses: map[string][]string{}, varies: map[string]variation{}}
	for _, file := range files {
		wanted := supportsTests(dir)
		if strings.HasSuffix(file, "_test.go") {
			wanted = tests
		}
		if !wanted {
			continue
		}
		if err := s.add(p, file); err != nil {
			return nil, err
		}
	}
	for changed := true; changed; {
		changed = false
		for name, used := range p.uses {
			for _, u := range used {
				if p.varies[u]&^p.varies[name] != 0 {
					p.varies[name], changed = p.varies[name]|p.varies[u], true
				}
			}
		}
	}
	if !tests {
		s[dir] = p
	}
	return p, nil
}

// supportsTests follows the repository's convention: operatortest, servertest, testserver.
func supportsTests(dir string) bool { return strings.Contains(path.Base(dir), "test") }

func (s sources) add(p *declarations, file string) error {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	imported := map[string]*declarations{}
	for _, spec := range parsed.Imports {
		dir, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
		if !ours || !supportsTests(dir) {
			continue
		}
		name := path.Base(dir)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		if imported[name], err = s.load(dir, false); err != nil {
			return err
		}
	}
	for _, decl := range parsed.Decls {
		switch d := decl.(type) {
		case *ast.FuncDecl:
			p.declare(d.Name.Name, d, imported)
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				if v, ok := spec.(*ast.ValueSpec); ok {
					for _, name := range v.Names {
						p.declare(name.Name, v, imported)
					}
				}
			}
		}
	}
	return nil
}

func (p *declarations) declare(name string, body ast.Node, imported map[string]*declarations) {
	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			p.uses[name] = append(p.uses[name], n.Name)
		case *ast.SelectorExpr:
			if isSelector(n, "testing", "Short") {
				p.varies[name] |= bySize
			}
			for _, support := range imported { // also for methods, whose package the syntax does not show
				p.varies[name] |= support.varies[n.Sel.Name]
			}
		case *ast.CallExpr:
			if isSelector(n.Fun, "os", "Getenv") {
				if variable, literal := n.Args[0].(*ast.BasicLit); literal && strings.HasPrefix(variable.Value, `"WEIR_`) {
					p.varies[name] |= byServer
				}
			}
		}
		return true
	})
}

func isSelector(e ast.Expr, pkg, name string) bool {
	sel, ok := e.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	id, ok := sel.X.(*ast.Ident)
	return ok && id.Name == pkg && sel.Sel.Name == name
}
