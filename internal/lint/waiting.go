package lint

import (
	"go/ast"
	"go/token"
	"slices"
)

const (
	waitPackage = module + "/internal/testing/wait"
	useWait     = "use wait.Until or wait.For, or wait.Elapse where time must pass"
)

// checkWaiting refuses the ways in which a test sleeps or polls by hand. A timeout in a select is neither.
func checkWaiting(r *Repo, report func(*File, token.Pos, string, ...any)) {
	for _, f := range r.Files {
		if !f.Test {
			continue
		}
		w := waits{names: f.importNames(), report: func(at ast.Node, text string) { report(f, at.Pos(), "%s", text) }}
		commented := commentEnds(r.Fset, f)
		ast.PreorderStack(f.AST, nil, func(n ast.Node, parents []ast.Node) bool {
			line := r.Fset.Position(n.Pos()).Line
			if w.calls(n, waitPackage, "Elapse") && !commented[line] && !commented[line-1] {
				w.report(n, "wait.Elapse without a comment: say why time must pass")
			}
			w.check(n, parents)
			return !w.calls(n, "testing/synctest", "Test") // sleeping takes no time there
		})
	}
}

// waits looks at one file.
type waits struct {
	names  map[string]string // of the imports
	report func(at ast.Node, text string)
}

// calls reports whether n is a call of one of the functions of a package.
func (w waits) calls(n ast.Node, pkg string, functions ...string) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return false
	}
	sel, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	id, ok := sel.X.(*ast.Ident)
	return ok && w.names[id.Name] == pkg && slices.Contains(functions, sel.Sel.Name)
}

func (w waits) check(n ast.Node, parents []ast.Node) {
	switch {
	case w.calls(n, "time", "Sleep"):
		w.report(n, "time.Sleep in a test: "+useWait)
	case w.calls(n, "time", "Tick", "NewTicker"):
		w.report(n, "a ticker in a test: "+useWait)
	case w.calls(n, "time", "After", "NewTimer") && sleeps(parents):
		w.report(n, "a test sleeps on a timer: "+useWait)
	case w.calls(n, "time", "Now") && isLoopDeadline(n, parents):
		w.report(n, "a loop with a deadline in a test: "+useWait)
	}
}

// sleeps reports whether the timer below parents is received at once, outside of a select, or in a select of a loop
// that then only goes round again.
func sleeps(parents []ast.Node) bool {
	at := len(parents) - 1
	if _, ok := parents[at].(*ast.SelectorExpr); ok { // its field C
		at--
	}
	if receive, ok := parents[at].(*ast.UnaryExpr); !ok || receive.Op != token.ARROW {
		return false
	}
	clause, ok := parents[at-2].(*ast.CommClause)
	if !ok || clause.Comm != parents[at-1] {
		return true
	}
	// Above the clause are the select's block, the select, and the block that it is in.
	loop, ok := parents[at-6].(*ast.ForStmt)
	return ok && len(clause.Body) == 0 && len(loop.Body.List) == 1
}

// isLoopDeadline reports whether now is the start of time.Now().Add in the first statement of a for.
func isLoopDeadline(now ast.Node, parents []ast.Node) bool {
	sel, ok := parents[len(parents)-1].(*ast.SelectorExpr)
	return ok && sel.Sel.Name == "Add" && slices.ContainsFunc(parents, func(p ast.Node) bool {
		loop, ok := p.(*ast.ForStmt)
		return ok && loop.Init != nil && loop.Init.Pos() <= now.Pos() && now.End() <= loop.Init.End()
	})
}
