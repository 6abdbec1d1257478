package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

// usersPackages are the packages whose API is promised. docs/internals/hacking.md lists them too.
var usersPackages = []string{
	"./stream", "./sql", "./sql/connector", "./local", "./node", "./savepoint", "./cep", "./flow", "./codec", "./filesystem/...",
	"./iterate", "./graph", "./ml",
	"./connectors/...", "./table",
}

// incompatibleChanges reports what would stop a program for the tree old from compiling with the tree now.
func incompatibleChanges(old, now string) (findings []string, err error) {
	before, err := load(old)
	if err != nil {
		return nil, err
	}
	after, err := load(now)
	if err != nil {
		return nil, err
	}
	undoMoves(before, after)
	for _, c := range apidiff.ModuleChanges(before, after).Changes {
		if !c.Compatible && accepted[c.Message] == "" {
			findings = append(findings, "incompatible API change: "+c.Message)
		}
	}
	slices.Sort(findings)
	return findings, nil
}

// undoMoves puts each type that has moved behind an alias back into its released package. apidiff would report the move, which no program
// can notice, and would not compare the type's fields and methods.
func undoMoves(before, after *apidiff.Module) {
	for _, now := range after.Packages {
		at := slices.IndexFunc(before.Packages, func(p *types.Package) bool { return p.Path() == now.Path() })
		if at < 0 {
			continue
		}
		for _, name := range now.Scope().Names() {
			old, _ := before.Packages[at].Scope().Lookup(name).(*types.TypeName)
			alias, _ := now.Scope().Lookup(name).(*types.TypeName)
			if old == nil || alias == nil || !old.Exported() || old.IsAlias() || !alias.IsAlias() {
				continue
			}
			if moved, ok := types.Unalias(alias.Type()).(*types.Named); ok && strings.Contains(moved.String(), "/internal/") {
				*moved.Obj() = *types.NewTypeName(alias.Pos(), now, name, moved.Obj().Type())
			}
		}
	}
}

// load type-checks the declarations of the users' packages. It compiles nothing.
func load(root string) (*apidiff.Module, error) {
	loaded, err := packages.Load(&packages.Config{Dir: root, Mode: packages.LoadAllSyntax | packages.NeedModule, ParseFile: declarations},
		usersPackages...)
	if err != nil {
		return nil, err
	}
	m := &apidiff.Module{}
	for _, p := range loaded {
		if p.Module == nil || strings.Contains(p.PkgPath+"/", "/internal/") { // the release may lack a package
			continue
		}
		for _, e := range p.Errors {
			if e.Kind != packages.TypeError { // without function bodies, imports are unused
				return nil, fmt.Errorf("%s: %w", p.PkgPath, e)
			}
		}
		m.Path, m.Packages = p.Module.Path, append(m.Packages, p.Types)
	}
	if len(m.Packages) == 0 {
		return nil, fmt.Errorf("%s has none of the users' packages", root)
	}
	return m, nil
}

// declarations parses a file and drops its function bodies, which take most of the time to check.
func declarations(fset *token.FileSet, name string, src []byte) (*ast.File, error) {
	f, err := parser.ParseFile(fset, name, src, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, d := range f.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil {
			fn.Body.List = nil
		}
	}
	return f, nil
}
