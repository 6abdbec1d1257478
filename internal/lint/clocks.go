package lint

import (
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strings"
)

// drivers may use goroutines, locks and the wall clock, as may package actors, the SQL side of connectors (table),
// internal test kits, and the layers server and programs. Every other package is "below actors".
var drivers = []string{
	"actors/control", "local", "sim", "internal/launch", "metrics/export", "metrics/report", "security/encryption",
	"sql/catalog", "sql/conformance", "sql/connector", "sql/session", "sql/storetest", "sql/suite", "sql/worker",
	"iterate/superstep/supersteptest", "internal/subprocess", "internal/testing/wait", "internal/testing/bubble",
	"jars", "jars/tablebridge", "actors/internal/workpool", "internal/heapgoal",
}

// concurrent are the packages below actors that may start goroutines and hold locks, each with a comment above.
var concurrent = []string{
	"connectors", "cluster", "checkpoint", "filesystem", "actors/dataplane", "internal/timerwake", "metrics", "state/disk", "security",
}

// locks are the types of package sync that count as concurrency.
var locks = []string{"Mutex", "RWMutex", "WaitGroup", "Cond"}

// clockFile is the one file below actors that reads the clock.
const clockFile = "timeservice/clock.go"

// readers of the wall clock in package time.
var readers = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"}

// seeded are the names of math/rand and math/rand/v2 that do not use the global generator.
var seeded = []string{"New", "NewSource", "NewPCG", "NewChaCha8", "NewZipf", "Rand", "Source", "Source64", "PCG", "ChaCha8", "Zipf"}

// belowActors reports whether f is in a package below actors, and no test.
func belowActors(f *File) bool {
	layer := placeOf(f.Dir).layer
	free := layer == "" || layer == "server" || layer == "programs" || path.Base(f.Dir) == "table" ||
		f.Dir == "actors" || within(f.Dir, drivers...) || strings.Contains(f.Dir, "internal/") && strings.HasSuffix(f.Dir, "test")
	return !free && !f.Test
}

func checkConcurrency(r *Repo, report func(*File, token.Pos, string, ...any)) {
	for _, f := range r.Files {
		if !belowActors(f) {
			continue
		}
		allowed := within(f.Dir, concurrent...)
		commented := commentEnds(r.Fset, f)
		found := func(at ast.Node, what string) {
			switch {
			case !allowed:
				report(f, at.Pos(), "%s below actors: only %s may; hand the work to Task.Go, or return it as an effect", what, strings.Join(concurrent, ", "))
			case !commented[r.Fset.Position(at.Pos()).Line-1]:
				report(f, at.Pos(), "%s without a comment on the line above: say who stops it, or what it guards", what)
			}
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if g, ok := n.(*ast.GoStmt); ok {
				found(g, "a go statement")
			}
			return true
		})
		f.selected(func(pkg, name string, at ast.Node) {
			if pkg == "sync" && slices.Contains(locks, name) {
				found(at, "sync."+name)
			}
		})
	}
}

// commentEnds are the lines of f on which a comment ends.
func commentEnds(fset *token.FileSet, f *File) map[int]bool {
	lines := map[int]bool{}
	for _, g := range f.AST.Comments {
		lines[fset.Position(g.End()).Line] = true
	}
	return lines
}

func checkClocks(r *Repo, report func(*File, token.Pos, string, ...any)) {
	for _, f := range r.Files {
		if !belowActors(f) || f.Path == clockFile {
			continue
		}
		f.selected(func(pkg, name string, at ast.Node) {
			switch {
			case pkg == "time" && slices.Contains(readers, name):
				report(f, at.Pos(), "time.%s below actors: use the timeservice.Clock that is passed in", name)
			case (pkg == "math/rand" || pkg == "math/rand/v2") && !slices.Contains(seeded, name):
				report(f, at.Pos(), "rand.%s uses the global generator: use a rand.Rand made from a seed that is passed in", name)
			}
		})
	}
}

// seedPackage fixes the seed of rapid, which is otherwise random.
const seedPackage = "github.com/weirstream/weir/internal/testing/seedtest"

func checkSeeds(r *Repo, report func(*File, token.Pos, string, ...any)) {
	for _, f := range r.Files {
		if slices.ContainsFunc(f.AST.Imports, func(s *ast.ImportSpec) bool { return strings.Trim(s.Path.Value, `"`) == seedPackage }) {
			continue
		}
		f.selected(func(pkg, name string, at ast.Node) {
			if pkg == "pgregory.net/rapid" && (name == "Check" || name == "MakeCheck") {
				report(f, at.Pos(), "rapid.%s draws a random seed: import _ %q", name, seedPackage)
			}
		})
	}
}
