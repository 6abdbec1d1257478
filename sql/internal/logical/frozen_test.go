package logical_test

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/internal/logical"
)

// frozenFields are the string fields of Node and State that hold frozen strings, or are made of them.
var frozenFields = map[string][]string{"Node": {"Text", "Digest"}, "State": {"Description", "Parameters"}}

// The planner must not compare or search the strings that UIDs are made of (I3). It may test whether one is empty.
func TestFrozenStringsAreNotInspected(t *testing.T) {
	c := newChecker(t)
	for _, dir := range []string{"internal/logical", "internal/bind", "internal/rules", "internal/physical", "plan"} {
		c.load(module + "sql/" + dir)
	}
	for _, f := range c.files {
		for _, at := range c.inspections(f) {
			t.Errorf("%s inspects a frozen string: decide by Node.Kind, Node.Op or a typed field", at)
		}
	}
}

func TestInspectionsAreFound(t *testing.T) {
	c := newChecker(t)
	c.load(logicalPath)
	for statement, want := range map[string]int{
		`_ = n.Kind.String() == s`:                         1,
		`_ = strings.HasSuffix(n.State.Parameters, s)`:     1,
		`_ = strings.HasSuffix(s, ", at the end")`:         1,
		`_, _, _ = strings.Cut(n.Text, s)`:                 1,
		`switch n.State.Description { case s: }`:           1,
		`_ = map[string]int{}[n.State.Parameters]`:         1,
		`_ = s != logical.ScanState`:                       1,
		`_ = n.Text != "" && n.Kind == logical.KindJoin`:   0,
		`_ = strings.Join([]string{n.Text, n.Digest}, "")`: 0,
	} {
		source := `package p; import ("strings"; "` + logicalPath + `"); func f(n *logical.Node, s string) { ` + statement + ` }`
		f := c.parse("p.go", source)
		c.check("p", f)
		if got := c.inspections(f); len(got) != want {
			t.Errorf("%s: found %v, want %d", statement, got, want)
		}
	}
}

func TestKindsHaveDistinctNames(t *testing.T) {
	seen := map[string]bool{"": true}
	for k := logical.KindCustom + 1; k < logical.NumKinds; k++ {
		if seen[k.String()] {
			t.Errorf("kind %d is named %q: give it a name of its own in frozen.go", k, k)
		}
		seen[k.String()] = true
	}
}

const logicalPath = module + "sql/internal/logical"

// checker resolves the names in the planner's source. It loads no package outside sql/internal and sql/plan, which keeps
// it fast, and ignores the type errors that follow from that. It misses a field of a variable whose type only another
// package determines, such as an element of slices.Backward.
type checker struct {
	t        *testing.T
	fset     *token.FileSet
	info     *types.Info
	packages map[string]*types.Package
	files    []*ast.File     // all but frozen.go
	literals map[string]bool // the operator names and phrases in frozen.go, with their quotes
}

func newChecker(t *testing.T) *checker {
	return &checker{
		t: t, fset: token.NewFileSet(), info: &types.Info{Uses: map[*ast.Ident]types.Object{}},
		packages: map[string]*types.Package{}, literals: map[string]bool{},
	}
}

// Import implements types.Importer.
func (c *checker) Import(path string) (*types.Package, error) {
	if !strings.HasPrefix(path, module+"sql/internal/") {
		return nil, errors.New("not part of the planner")
	}
	return c.load(path), nil
}

// load parses and checks a package once, without its tests.
func (c *checker) load(path string) *types.Package {
	if p := c.packages[path]; p != nil {
		return p
	}
	names, err := filepath.Glob(filepath.Join("../../..", strings.TrimPrefix(path, module), "*.go"))
	if err != nil || len(names) == 0 {
		c.t.Fatalf("%s has no files: %v", path, err)
	}
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f := c.parse(name, nil)
		files = append(files, f)
		if c.inFrozenFile(f.Pos()) {
			c.collectLiterals(f)
		} else {
			c.files = append(c.files, f)
		}
	}
	c.packages[path] = c.check(path, files...)
	return c.packages[path]
}

func (c *checker) parse(name string, source any) *ast.File {
	f, err := parser.ParseFile(c.fset, name, source, parser.SkipObjectResolution)
	if err != nil {
		c.t.Fatal(err)
	}
	return f
}

func (c *checker) check(path string, files ...*ast.File) *types.Package {
	config := types.Config{Importer: c, Error: func(error) {}}
	p, _ := config.Check(path, c.fset, files, c.info) // errors are expected: see checker
	return p
}

func (c *checker) inFrozenFile(pos token.Pos) bool {
	return filepath.Base(c.fset.Position(pos).Filename) == "frozen.go"
}

func (c *checker) collectLiterals(f *ast.File) {
	ast.Inspect(f, func(n ast.Node) bool {
		if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING && len(l.Value) >= len(`"Join"`) { // shorter ones are punctuation
			c.literals[l.Value] = true
		}
		return true
	})
}

// inspections returns the places where f compares a frozen string, searches it, or looks it up in a map.
func (c *checker) inspections(f *ast.File) (found []token.Position) {
	ast.Inspect(f, func(n ast.Node) bool {
		if slices.ContainsFunc(inspectedBy(n), c.isFrozen) {
			found = append(found, c.fset.Position(n.Pos()))
		}
		return true
	})
	return found
}

// inspectedBy returns the operands whose content n looks at.
func inspectedBy(n ast.Node) []ast.Expr {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		l, literal := n.Y.(*ast.BasicLit)
		if (n.Op == token.EQL || n.Op == token.NEQ) && (!literal || l.Value != `""`) {
			return []ast.Expr{n.X, n.Y}
		}
	case *ast.SwitchStmt:
		return []ast.Expr{n.Tag}
	case *ast.CaseClause:
		return n.List
	case *ast.IndexExpr:
		return []ast.Expr{n.X, n.Index}
	case *ast.CallExpr:
		if name := types.ExprString(n.Fun); strings.HasPrefix(name, "strings.") && name != "strings.Join" {
			return n.Args
		}
	}
	return nil
}

// isFrozen reports whether x is a literal or a constant of frozen.go, the result of one of its functions, or one of
// frozenFields.
func (c *checker) isFrozen(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.BasicLit:
		return c.literals[x.Value]
	case *ast.CallExpr:
		return c.isFrozen(x.Fun)
	case *ast.SelectorExpr:
		return c.isFrozen(x.Sel)
	case *ast.Ident:
		object := c.info.Uses[x]
		return object != nil && (c.inFrozenFile(object.Pos()) || c.isFrozenField(object))
	}
	return false
}

func (c *checker) isFrozenField(object types.Object) bool {
	p := c.packages[logicalPath]
	for owner, fields := range frozenFields {
		for _, name := range fields {
			field, _, _ := types.LookupFieldOrMethod(p.Scope().Lookup(owner).Type(), true, p, name)
			if field == nil {
				c.t.Fatalf("logical.%s has no field %s: update frozenFields", owner, name)
			}
			if field == object {
				return true
			}
		}
	}
	return false
}
