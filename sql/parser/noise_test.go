package parser

import (
	goast "go/ast"
	goparser "go/parser"
	gotoken "go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

// noise has the calls that consume tokens and leave no trace in the tree, each with the reason why that loses nothing.
var noise = map[string]string{
	`plainArgs: p.accept("ALL")`:                     "the default",
	`ranged: p.accept("ASYMMETRIC")`:                 "the default",
	`nullability: p.accept("NULL")`:                  "the default",
	`enforced: p.accept("ENFORCED")`:                 "the default, which the catalog refuses",
	`afterMatch: p.accept("LAST")`:                   "the default",
	`timestampType: p.zoned(0)`:                      "the default",
	`measures: p.acceptOne("FINAL", "RUNNING")`:      "they are equal with ONE ROW PER MATCH",
	`jsonAccess: p.accept("FORMAT", "JSON")`:         "the document is always read as JSON",
	`unit: p.integer("digits")`:                      "intervals always have milliseconds",
	`nestedType: p.str("a serializer")`:              "RAW values stay bytes",
	`atTimeZone: p.accept("AT", "LOCAL")`:            "a nil Zone records it",
	`baseType: p.accept("PRECISION")`:                "an optional word",
	`jsonWrapper: p.accept("ARRAY")`:                 "an optional word",
	`queryFrom: p.acceptOne("ROW", "ROWS")`:          "an optional word",
	`createFunction: p.acceptOne("JAR", "ARTIFACT")`: "an optional word",
	`alterDrop: p.accept("COLUMN")`:                  "an optional word",
	`alteredColumns: p.accept("COLUMN")`:             "an optional word",
	`insert: p.accept("INTO")`:                       "an optional word",
	`insert: p.accept("TABLE")`:                      "an optional word",
	`use: p.accept("DATABASE")`:                      "an optional word",
	`refreshView: p.accept("CONCURRENTLY")`:          "readers are never blocked",
	`subscribe: p.accept("TO")`:                      "an optional word",
	`jsonRecords: p.accept("AS")`:                    "an optional word",
	`cte: p.accept("NOT", "MATERIALIZED")`:           "advice for an optimizer, without effect on the result",
}

// TestDroppedTokensAreNoise complements TestNothingIsIgnored in sql/session, which sees only what the tree records. It
// finds each call of the parser whose result is dropped, apart from those that take punctuation or a token that was
// inspected.
func TestDroppedTokensAreNoise(t *testing.T) {
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	var functions []*goast.FuncDecl
	returns := map[string]bool{}
	for _, path := range paths {
		file, err := goparser.ParseFile(gotoken.NewFileSet(), path, nil, goparser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			if f, ok := d.(*goast.FuncDecl); ok && !strings.HasSuffix(path, "_test.go") {
				functions, returns["p."+f.Name.Name] = append(functions, f), f.Type.Results != nil
			}
		}
	}
	returns["p.next"], returns["p.acceptSymbol"] = false, false
	found := map[string]bool{}
	for _, f := range functions {
		for n := range goast.Preorder(f) {
			if s, ok := n.(*goast.ExprStmt); ok {
				if call, ok := s.X.(*goast.CallExpr); ok && returns[types.ExprString(call.Fun)] {
					found[f.Name.Name+": "+types.ExprString(call)] = true
				}
			}
		}
	}
	for call := range found {
		if noise[call] == "" {
			t.Errorf("%s drops what it reads: record that in the tree, refuse it, or say here why it has no meaning", call)
		}
	}
	for call := range noise {
		if !found[call] {
			t.Errorf("%s no longer exists", call)
		}
	}
}
