package statebounds

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
)

const (
	module    = "github.com/weirstream/weir/"
	batchOnly = "it runs only on input that ends"
)

// exempt has the stateful operators that need no scenario, with the reason. A name that ends with a dot stands for a
// package.
var exempt = map[string]string{
	"iterate/superstep.":  batchOnly,
	"operators/batch.":    batchOnly,
	"ml.":                 "its state is a model, and records that wait for the first one",
	"jars.":               "its state is that of Flink's operators, which run only in a JVM",
	"operators.Sink":      "its state is the connector's, which connectortest checks",
	"operators.Async":     "its queue has a capacity",
	"operators.Stateless": "it has no state",
	"operators.Chain":     "it is not an operator",

	"connectors/pipeline.converter":    "its state has one entry for each table, and for each row of merged tables",
	"connectors/iceberg.distributor":   "its state is the schema of each target table",
	"connectors/iceberg.router":        "its state is the UUID of its table",
	"connectors/iceberg.indexedWriter": "its state has one entry for each row of its tables, and it needs a catalog to run",

	"sql/exec/batch.":               batchOnly,
	"sql/exec/remote.calc":          "its queue has a capacity",
	"sql/exec/join.asyncLookupJoin": "its queue has a capacity",
}

// Every type that keeps state for an operator runs in a scenario, or is exempt. Those of SQL also declare their bound.
func TestEveryStatefulOperatorHasAScenario(t *testing.T) {
	stateful, reached := statefulTypes(t), map[string]bool{}
	for _, s := range scenarios() {
		r := start(t, s, heap, 0, nil)
		for _, k := range r.tasks {
			typesIn(reflect.ValueOf(k.op), reached, 0)
			name := nameOf(reflect.TypeOf(k.op).Elem())
			if _, declares := k.op.(exec.Retainer); !declares && strings.HasPrefix(name, "sql/exec") && slices.Contains(stateful, name) {
				t.Errorf("%s does not say what bounds its state: give it a method Retention, for exec.Retainer", name)
			}
		}
		r.close()
	}
	for _, name := range stateful {
		if pkg, _, _ := strings.Cut(name, "."); !reached[name] && exempt[name] == "" && exempt[pkg+"."] == "" {
			t.Errorf("%s keeps state, and no scenario runs it: add one to sql_test.go or stream_test.go", name)
		}
	}
	for name := range exempt {
		if !slices.ContainsFunc(stateful, func(s string) bool { return strings.HasPrefix(s, name) }) {
			t.Errorf("%s is exempt, and keeps no state: remove it from the list", name)
		}
	}
}

func nameOf(t reflect.Type) string {
	name, _, _ := strings.Cut(t.Name(), "[")
	return strings.TrimPrefix(t.PkgPath(), module) + "." + name
}

// typesIn adds the struct types that an operator consists of.
func typesIn(v reflect.Value, found map[string]bool, depth int) {
	const maxDepth = 5 // of structs within structs
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		typesIn(v.Elem(), found, depth)
	case reflect.Struct:
		if depth > maxDepth || v.Type() == reflect.TypeFor[operators.Context]() {
			return
		}
		found[nameOf(v.Type())] = true
		for i := range v.NumField() {
			typesIn(v.Field(i), found, depth+1)
		}
	}
}

var (
	// mayKeepState passes the files that are worth parsing.
	mayKeepState = regexp.MustCompile(`flow\.Barrier|Context\) \(?(err )?error`)
	snapshots    = regexp.MustCompile(`^Snapshot\(.*\*state\.Snapshot, .*flow\.Barrier\)`)
	opens        = regexp.MustCompile(`^Open\(\w+ \*(operators\.)?Context\)`)
	opensState   = regexp.MustCompile(`\.State\(\)|ctx\.Rows\(|\bOpen(Table|KeyRows|Queue)\(|NewKeyTimers\(|\.open(Keyed)?\(ctx`)
)

// statefulTypes finds the types of the module that have an operator's Snapshot method, or open state in its Open
// method.
func statefulTypes(t *testing.T) (names []string) {
	const root = "../.."
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && name != "." && (e.Name()[0] == '.' || slices.Contains([]string{"bin", "out", "testdata", "node_modules"}, e.Name())):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil || !mayKeepState.Match(text) {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil {
				code := text[f.Name.Pos()-file.FileStart : f.End()-file.FileStart]
				if snapshots.Match(code) || opens.Match(code) && opensState.Match(code) {
					names = append(names, path.Dir(name)+"."+receiverOf(f))
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// receiverOf is the name of a method's type, which is the first identifier in its receiver's type.
func receiverOf(f *ast.FuncDecl) string {
	for n := range ast.Preorder(f.Recv.List[0].Type) {
		if id, ok := n.(*ast.Ident); ok {
			return id.Name
		}
	}
	return ""
}
