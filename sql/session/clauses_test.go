package session_test

import (
	"context"
	"errors"
	"fmt"
	goast "go/ast"
	goparser "go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/ml"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/tablechange"
	"github.com/weirstream/weir/sql/types"
)

// TestNothingIsIgnored runs the pairs of scripts in sql/suite/clauses.txt, which describes their form. Each field of
// the syntax tree needs a pair that differs in it, and whose outcomes differ.
func TestNothingIsIgnored(t *testing.T) {
	models := &modelSession{t: t, dir: t.TempDir()}
	models.save("model", ml.Assembler{Inputs: []string{"x"}}, ml.LinearModel{Weights: [][]float64{{2}}, Intercepts: []float64{0}})
	setup, cases := readClauseCases(t, filepath.Join(models.dir, "model"))
	untested := treeFields(t)
	for _, c := range cases {
		fields, err := c.fields()
		if err == nil {
			err = c.check(runClauses(t, setup, c.scripts[0]), runClauses(t, setup, c.scripts[1]))
		}
		if err != nil {
			t.Errorf("clauses.txt:%d: %s\n%v", c.line, c.scripts[1], err)
		}
		for _, f := range fields {
			if differ := c.want == "" || c.want == "error" || c.want == "warning"; differ || slices.Contains(c.about, f) {
				delete(untested, f)
			}
		}
	}
	// parser.Template writes values in their place before a statement runs, which the parser's tests check.
	delete(untested, "Parameter.Number")
	delete(untested, "Parameter.Text")
	delete(untested, "OrderItem.Implied") // no script can write it
	for _, f := range slices.Sorted(maps.Keys(untested)) {
		t.Errorf("sql/suite/clauses.txt has no case for ast.%s: show that it is obeyed, refused, or reported as ignored", f)
	}
}

// treeFields returns the fields of all types of the syntax tree, as Type.Field.
func treeFields(t *testing.T) map[string]bool {
	paths, err := filepath.Glob("../ast/*.go")
	if err != nil || len(paths) == 0 {
		t.Fatal("package ast was not found: ", err)
	}
	all := map[string]bool{}
	for _, path := range paths {
		file, err := goparser.ParseFile(token.NewFileSet(), path, nil, goparser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range goast.Preorder(file) {
			spec, ok := n.(*goast.TypeSpec)
			if !ok || spec.Name.Name == "At" || spec.Name.Name == "Error" || strings.HasSuffix(path, "_test.go") {
				continue
			}
			if s, ok := spec.Type.(*goast.StructType); ok {
				for _, f := range s.Fields.List {
					for _, name := range f.Names {
						all[spec.Name.Name+"."+name.Name] = true
					}
				}
			}
		}
	}
	return all
}

// clauseCase is a line of clauses.txt.
type clauseCase struct {
	line       int
	about      []string
	scripts    [2]string
	want, text string
}

var (
	clauseLine = regexp.MustCompile(`^(\S+) +(.*?)(?: +-> (error|warning|refused|ignored|same): (.+))?$`)
	twoWays    = regexp.MustCompile(`«(?:([^»¦]*)¦)?([^»]*)»`)
)

func readClauseCases(t *testing.T, model string) (setup string, cases []clauseCase) {
	text, err := os.ReadFile("../suite/clauses.txt")
	if err != nil {
		t.Fatal(err)
	}
	for i, line := range strings.Split(strings.ReplaceAll(string(text), "${MODEL}", model), "\n") {
		if statement, ok := strings.CutPrefix(line, "setup "); ok {
			setup += statement + ";\n"
		} else if m := clauseLine.FindStringSubmatch(line); m != nil && line[0] != '#' {
			scripts := [2]string{twoWays.ReplaceAllString(m[2], "$1"), twoWays.ReplaceAllString(m[2], "$2")}
			cases = append(cases, clauseCase{i + 1, strings.Split(m[1], "+"), scripts, m[3], m[4]})
		}
	}
	return setup, cases
}

// fields checks that the two trees differ only in what the case is about. It returns those fields, and the ones around
// them.
func (c clauseCase) fields() (fields []string, _ error) {
	if c.about[0] == "-" {
		return nil, nil
	}
	var trees [2][]ast.Statement
	for i, script := range c.scripts {
		parsed, err := parser.Parse(script)
		if err != nil {
			return nil, err
		}
		for _, p := range parsed {
			trees[i] = append(trees[i], p.Statement)
		}
	}
	for _, path := range differences(reflect.ValueOf(trees[0]), reflect.ValueOf(trees[1]), nil) {
		if !slices.ContainsFunc(c.about, func(f string) bool { return slices.Contains(path, f) }) {
			return nil, fmt.Errorf("the trees also differ in %v", path)
		}
		fields = append(fields, path...)
	}
	for _, f := range c.about {
		if !slices.Contains(fields, f) {
			return nil, fmt.Errorf("the trees do not differ in %s", f)
		}
	}
	return fields, nil
}

// differences returns the path of fields to each place where two trees differ, apart from positions.
func differences(a, b reflect.Value, path []string) (all [][]string) {
	switch kind := a.Kind(); {
	case !a.IsValid() && !b.IsValid():
	case !a.IsValid() || !b.IsValid() || a.Type() != b.Type() || kind == reflect.Slice && a.Len() != b.Len():
		return [][]string{path}
	case a.Type() == reflect.TypeFor[ast.At]():
	case kind == reflect.Pointer, kind == reflect.Interface:
		return differences(a.Elem(), b.Elem(), path)
	case kind == reflect.Slice:
		for i := range a.Len() {
			all = append(all, differences(a.Index(i), b.Index(i), path)...)
		}
	case kind == reflect.Struct:
		for i := range a.NumField() {
			field := a.Type().Name() + "." + a.Type().Field(i).Name
			all = append(all, differences(a.Field(i), b.Field(i), append(slices.Clip(path), field))...)
		}
	case !reflect.DeepEqual(a.Interface(), b.Interface()):
		return [][]string{path}
	}
	return all
}

func (c clauseCase) check(first, second *outcome) error {
	same := first.err == nil && second.err == nil && first.String() == second.String()
	switch {
	case c.want == "error", c.want == "refused":
		mayFail := c.want == "refused" || strings.HasSuffix(c.text, "…")
		if !second.failedWith(c.text) || first.err != nil && !mayFail || first.failedWith(c.text) != (c.want == "refused") {
			return fmt.Errorf("the errors are %v, and %v", first.err, second.err)
		}
	case first.err != nil || second.err != nil:
		return errors.Join(first.err, second.err)
	case c.want == "warning", c.want == "ignored":
		if strings.Contains(first.notes, c.text) != (c.want == "ignored") || !strings.Contains(second.notes, c.text) {
			return fmt.Errorf("the notes are %q, and %q", first.notes, second.notes)
		}
	case same != (c.want == "same"):
		return fmt.Errorf("the outcomes are %q, and %q", first, second)
	}
	return nil
}

// outcome is the Engine and the Output of one script. Its text has the results, and what the script has asked of the
// engine.
type outcome struct {
	engine
	strings.Builder
	fields []types.Field
	store  catalog.Store
	notes  string
	err    error
}

func runClauses(t *testing.T, setup, script string) *outcome {
	o := &outcome{engine: engine{t}, store: catalog.NewMemory()}
	s := session.New(session.Config{
		Store: o.store, Engine: o, Out: o, Notes: func(text string) { o.notes += text + "\n" },
		Output: func(session.Settings, bool) (results.Output, error) { return o, nil },
	})
	if err := s.Run(t.Context(), setup); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(script, "${DIR}") {
		script = strings.ReplaceAll(script, "${DIR}", t.TempDir())
	}
	o.notes = ""
	o.err = s.Run(t.Context(), script)
	return o
}

// failedWith looks only at the message of the error, not at the line of the script below it.
func (o *outcome) failedWith(text string) bool {
	message, _, _ := strings.Cut(fmt.Sprint(o.err), "\n")
	return o.err != nil && strings.Contains(message, strings.TrimSuffix(text, "…"))
}

func (o *outcome) Begin(fields []types.Field, _ bool) error {
	o.fields = fields
	for _, f := range fields {
		fmt.Fprintf(o, "%s %v, ", f.Name, f.Type)
	}
	return nil
}

func (o *outcome) Rows(b *column.Batch) error {
	for _, i := range b.Selected() {
		fmt.Fprint(o, b.Op(int(i)))
		for k, f := range o.fields {
			fmt.Fprint(o, " ", types.Text(f.Type, b.Columns[k].Value(f.Type, int(i)), nil))
		}
		o.WriteString("; ")
	}
	return nil
}

func (o *outcome) End(error) error { return nil }

func (o *outcome) Start(ctx context.Context, j session.Job) (session.Execution, error) {
	if !strings.HasPrefix(j.Name, "materialized-table") {
		return o.engine.Start(ctx, j)
	}
	fmt.Fprintln(o, "start", j.Name, j.Script)
	return &planOnly{}, nil
}

func (o *outcome) Stop(_ context.Context, id string, savepoint, drain bool) (string, error) {
	fmt.Fprintln(o, "stop", id, savepoint, drain)
	return "", nil
}

func (o *outcome) Changes(_ context.Context, against string, _ session.Job) (string, error) {
	return "changes against " + against, nil
}

// ChangeTables is a fake of the leader, whose jobs never run.
func (o *outcome) ChangeTables(_ context.Context, c session.TableChange) (job string, _ []string, _ error) {
	for _, t := range c.Ends {
		fmt.Fprintln(o, "suspend", t.Table)
	}
	if c.Job != nil {
		fmt.Fprintln(o, "start", c.Job.Name, c.Job.Script)
		job = (&planOnly{}).ID()
	}
	none := func(*catalog.Entry) (tablechange.Rows, error) { return tablechange.Rows{}, nil }
	texts, _, err := c.Commit(c.Entries, tablechange.Outcome{Job: job, Rows: none})
	for _, object := range c.Objects() {
		err = errors.Join(err, o.store.Put(object.Key, object.Stored, texts[object.Key]))
	}
	return job, nil, err
}

func (o *outcome) SuspendTable(_ context.Context, t session.TableJob) error {
	fmt.Fprintln(o, "suspend", t.Table)
	return nil
}

func (*outcome) MayMaterialize() error                                   { return nil }
func (*outcome) CheckpointTable(context.Context, session.TableJob) error { return nil }
func (*outcome) DeleteTable(context.Context, session.TableJob) error     { return nil }

func (*outcome) TableStatus(context.Context, string, string) (session.TableStatus, error) {
	return session.TableStatus{}, nil
}

func (*outcome) ReadTable(_ context.Context, r session.TableRead) (string, string, error) {
	if r.Log != nil && r.Log.After != "" {
		r.Log.Gap = true
		return "", "", nil
	}
	return "", "", errors.New("no job has run")
}
