package lint

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
)

// operatorDirs have the operators, as do the packages below sql/exec. seamFile is the one file there that knows of the state backend.
var operatorDirs = []string{"operators", "sql/exec", "stream"}

const seamFile = "operators/context.go"

// diskWords are in the names of what deals with a disk: types, fields, functions and variables.
var diskWords = regexp.MustCompile(`(^(cold|cool|disk|spill)|Cold|Cool|Disk|Spill)|^(Adopt|Adoptable|InRuns|HasRuns|MakeRoom|PutAway|SnapshotBehind|SnapshotValues)$`)

// backendNames of package state are about the disk too, or make a keyed table outside a keyed.Store.
var backendNames = []string{
	"Budget", "NewBudget", "Cache", "Space", "TableSpec", "TableForm", "StoredTable", "StoredRuns", "SharedFile", "RowsSpec", "RecordsForm", "RecordsHead",
	"EachRecord", "NewKeyedTable", "NewKeyedRawTable",
}

// caches lists the files that may ask keyed.Store.Budgeted, with the cache that they do without then.
var caches = map[string]string{
	"operators/window_slices.go":          "the running aggregate of sliding windows",
	"sql/exec/join/windowjoin.go":         "rows that are held as columns until their window ends",
	"sql/exec/rank/topn.go":               "memory that the rows of many keys share",
	"sql/exec/internal/opstate/timers.go": "the write buffer of timers, which is smaller beside a memory budget",
}

// checkSeam reports an operator that knows of a disk.
func checkSeam(r *Repo, report func(*File, token.Pos, string, ...any)) {
	const advice = "%s in an operator: only " + seamFile + " knows of the state backend; open a container of state/keyed in Context.State"
	for _, f := range r.Files {
		hasOperators := slices.Contains(operatorDirs, f.Dir) || within(f.Dir, "sql/exec") && path.Base(f.Dir) != "exectest"
		if f.Test || f.Path == seamFile || !hasOperators {
			continue
		}
		for _, s := range f.AST.Imports {
			if strings.Trim(s.Path.Value, `"`) == module+"/state/disk" {
				report(f, s.Pos(), advice, "state/disk")
			}
		}
		f.selected(func(pkg, name string, at ast.Node) {
			if pkg == module+"/state" && slices.Contains(backendNames, name) {
				report(f, at.Pos(), advice, "state."+name)
			}
		})
		for n := range ast.Preorder(f.AST) {
			switch id, ok := n.(*ast.Ident); {
			case !ok:
			case diskWords.MatchString(id.Name):
				report(f, id.Pos(), advice, id.Name)
			case id.Name == "Budgeted" && caches[f.Path] == "":
				report(f, id.Pos(), "Budgeted gives an operator two ways to work: keep the state in a container, or add the cache to caches in internal/lint/seam.go")
			}
		}
	}
}
