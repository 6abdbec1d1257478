package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
)

// hiddenStatements reports the new lines of Go, outside tests, that hide a side effect in the header of an if or a switch:
//
//	if n++; n > limit {
//
// A header may declare variables with :=, and may assign an error. old has the lines of the last release, which are
// exempt.
func hiddenStatements(f *sourceFile, old baseline) (findings []string, err error) {
	if !f.isGo() || strings.HasSuffix(f.path, "_test.go") {
		return nil, nil
	}
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, f.path, f.text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for node := range ast.Preorder(file) {
		keyword, statement := header(node)
		if statement == nil || allowedInHeader(statement) {
			continue
		}
		if n := fset.PositionFor(statement.Pos(), false).Line; old.isNew(f.lines[n-1]) {
			findings = append(findings, f.finding(n, "a side effect is hidden in the header of this %s: give it a line of its own", keyword))
		}
	}
	return findings, nil
}

// header returns the statement before the semicolon of an if or a switch, or nil.
func header(node ast.Node) (keyword string, statement ast.Stmt) {
	switch node := node.(type) {
	case *ast.IfStmt:
		return "if", node.Init
	case *ast.SwitchStmt:
		return "switch", node.Init
	case *ast.TypeSwitchStmt:
		return "switch", node.Init
	}
	return "", nil
}

// allowedInHeader accepts a declaration with :=, and an assignment whose last target is an error, as in "n, err = f()".
func allowedInHeader(statement ast.Stmt) bool {
	assignment, ok := statement.(*ast.AssignStmt)
	return ok && (assignment.Tok == token.DEFINE || isError(assignment.Lhs[len(assignment.Lhs)-1]))
}

// errorName matches the conventional names of errors, such as err, errs, errClose and closeErr.
var errorName = regexp.MustCompile(`^errs?([A-Z0-9]|$)|Err(or)?$`)

// isError reports whether the target of an assignment is an error. It goes by the name, because the file is not type-checked.
func isError(target ast.Expr) bool {
	switch target := target.(type) {
	case *ast.Ident:
		return errorName.MatchString(target.Name)
	case *ast.SelectorExpr:
		return isError(target.Sel)
	case *ast.StarExpr:
		return isError(target.X)
	case *ast.IndexExpr:
		return isError(target.X)
	}
	return false
}
