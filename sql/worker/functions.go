package worker

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// The options of CREATE FUNCTION that Weir reads. Workers get all others.
const (
	// optionDescription and optionSignatures hold the answers of a worker, as JSON (I3).
	optionDescription = "weir.description"
	optionSignatures  = "weir.signatures"
	// optionFile names a file that is uploaded with the job. The worker gets its local path.
	optionFile = "weir.file"
	// anyArguments is the key of a signature that holds for all arguments.
	anyArguments = "*"
)

// description is the answer to describe.
type description struct {
	Kind       string `json:"kind"`
	Volatile   bool   `json:"volatile,omitempty"`
	Retracts   bool   `json:"retracts,omitempty"`
	Running    bool   `json:"running,omitempty"`
	Constants  bool   `json:"constants,omitempty"`
	Vectorized bool   `json:"vectorized,omitempty"`

	// These are for a process function: see plan.Process and exec.ProcessSpec.
	Rowtime        string `json:"rowtime,omitempty"`
	Changes        bool   `json:"changes,omitempty"`
	Parallelism    int    `json:"parallelism,omitempty"`
	OwnWatermarks  bool   `json:"ownWatermarks,omitempty"`
	IdlenessMillis int64  `json:"idlenessMillis,omitempty"`
}

// signature is the answer to bind.
type signature struct {
	Arguments []string `json:"arguments,omitempty"`
	Result    string   `json:"result"`
	Choice    string   `json:"choice,omitempty"`
}

// identity names a function in requests.
type identity struct {
	Name    string            `json:"name"`
	Class   string            `json:"class"`
	Options map[string]string `json:"options"`
}

// function is what is known of one CREATE FUNCTION.
type function struct {
	identity
	description
	launch     *launch // of the latest statement that has called it
	signatures map[string]signature
}

// Functions loads the functions of a session. The zero value is ready, and safe for concurrent use.
type Functions struct {
	// mu guards the fields below, and the functions.
	mu       sync.Mutex
	known    map[*ast.CreateFunction]*function
	failures map[string]error    // until Release: a statement is planned several times
	workers  map[string]*process // by launch
	listed   bool                // until Release: a function has taken jars from pipeline.jars
}

// Release ends the workers that planning has started.
func (fs *Functions) Release() {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	for _, p := range fs.workers {
		p.Stop()
	}
	fs.workers, fs.failures, fs.listed = nil, nil, false
}

// UsedSettings returns the settings that the functions loaded since Release have used, and for which Reads is false.
func (fs *Functions) UsedSettings() []string {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.listed {
		return []string{keyJars}
	}
	return nil
}

// ask puts a question about f to a worker. The caller holds mu.
func (fs *Functions) ask(f *function, op byte, question map[string]any, answer any) error {
	if fs.workers == nil {
		fs.workers, fs.failures = map[string]*process{}, map[string]error{}
	}
	if fs.workers[f.launch.key] == nil {
		fs.workers[f.launch.key] = newProcess(f.launch, nil)
	}
	p, key := fs.workers[f.launch.key], fmt.Sprint(f.Name, op, question["arguments"])
	if fs.failures[key] == nil {
		fs.failures[key] = p.do(func() (err error) {
			if question["function"], err = p.identify(f.identity); err != nil {
				return err
			}
			return p.ask(op, 0, question, answer)
		})
	}
	return named(f.Name, fs.failures[key])
}

func named(function string, err error) error {
	if err != nil {
		return fmt.Errorf("function %s: %w", function, err)
	}
	return nil
}

// Load returns a function for the planner. jars are those of ADD JAR. Runs must be true for def.
func (fs *Functions) Load(def *ast.CreateFunction, settings map[string]string, jars []string) (out plan.Function, err error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.known[def]
	if f == nil {
		if f, err = newFunction(def); err != nil {
			return out, err
		}
	}
	if f.launch, err = newLaunch(def, settings, jars); err != nil {
		return out, err
	}
	if fs.listed = fs.listed || f.launch.listed; f.Kind == "" {
		if err := fs.ask(f, opDescribe, map[string]any{}, &f.description); err != nil {
			return out, err
		}
	}
	if fs.known == nil {
		fs.known = map[*ast.CreateFunction]*function{}
	}
	switch fs.known[def] = f; f.Kind {
	case "scalar", "table":
		out.Table, out.Call = f.Kind == "table", func(args []expr.Expr) (*expr.Remote, error) { return fs.bindCall(f, args) }
	case "aggregate", "table_aggregate":
		out.Aggregate = func(args []expr.Expr) (*aggregate.Remote, error) { return fs.bindAggregate(f, args) }
	case "process":
		out.Process = func(in plan.ProcessInput) (*plan.Process, error) { return fs.bindProcess(f, in) }
	default:
		return out, fmt.Errorf("function %s is of the kind %q, which is not supported", f.Name, f.Kind)
	}
	return out, nil
}

func newFunction(def *ast.CreateFunction) (_ *function, err error) {
	f := &function{identity: identity{strings.ToLower(def.Name.Last()), def.Class, map[string]string{}}}
	for _, o := range def.Options {
		switch o.Key {
		case optionDescription:
			err = json.Unmarshal([]byte(o.Value), &f.description)
		case optionSignatures:
			err = json.Unmarshal([]byte(o.Value), &f.signatures)
		default:
			f.Options[o.Key] = o.Value
		}
		if err != nil {
			return nil, fmt.Errorf("function %s: option %s: %w", f.Name, o.Key, err)
		}
	}
	if f.signatures == nil {
		f.signatures = map[string]signature{}
	}
	return f, nil
}

// bind finds the signature for some arguments. constants has the text of those that are literals.
func (fs *Functions) bind(f *function, given []types.Field, constants []*string) (*callee, error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	var parts []string
	for i, a := range given {
		if parts = append(parts, a.Type.String()); f.Constants && constants[i] != nil {
			parts[i] += fmt.Sprintf(" %q", *constants[i])
		}
	}
	key := strings.Join(parts, ", ")
	s, known := f.signatures[anyArguments]
	if !known {
		s, known = f.signatures[key]
	}
	if !known {
		if err := fs.ask(f, opBind, map[string]any{"arguments": wireTypes(given), "constants": constants}, &s); err != nil {
			return nil, err
		}
		f.signatures[key] = s
	}
	c := &callee{identity: f.identity, launch: f.launch, choice: s.Choice, params: given}
	c.manyRows = f.Kind == "table" || f.Kind == "table_aggregate"
	return c, named(f.Name, c.setTypes(s))
}

func (c *callee) setTypes(s signature) (err error) {
	if s.Arguments != nil {
		c.params = make([]types.Field, len(s.Arguments))
	}
	for i, text := range s.Arguments {
		if c.params[i].Type, err = parser.Type(text); err != nil {
			return fmt.Errorf("the type of argument %d, %s: %w", i+1, text, err)
		}
	}
	if s.Arguments == nil { // NOT NULL would make the planner skip the call for a NULL of an outer join
		c.params = slices.Clone(c.params)
		for i := range c.params {
			c.params[i].Type.NotNull = false
		}
	}
	if c.result, err = parser.Type(s.Result); err != nil {
		return fmt.Errorf("the type of the result, %s: %w", s.Result, err)
	}
	if c.manyRows && (c.result.Kind != types.Row || len(c.result.Fields) == 0) {
		c.result = types.Type{Kind: types.Row, Fields: []types.Field{{Name: "f0", Type: c.result}}}
	}
	return nil
}

func (fs *Functions) bindArguments(f *function, args []expr.Expr) (*callee, error) {
	given, constants := make([]types.Field, len(args)), make([]*string, len(args))
	for i, a := range args {
		given[i].Type = a.Type()
		if l, ok := a.(*expr.Literal); ok && l.Value != nil && f.Constants {
			constants[i] = new(types.Text(l.T, l.Value, nil))
		}
	}
	return fs.bind(f, given, constants)
}

func (fs *Functions) bindCall(f *function, args []expr.Expr) (*expr.Remote, error) {
	c, err := fs.bindArguments(f, args)
	if err != nil {
		return nil, err
	}
	return &expr.Remote{
		Name: f.Name, Params: c.params, Result: c.sqlResult(), Volatile: f.Volatile, Vectorized: f.Vectorized, Open: c.openEvaluate,
	}, nil
}

func (fs *Functions) bindAggregate(f *function, args []expr.Expr) (*aggregate.Remote, error) {
	c, err := fs.bindArguments(f, args)
	if err != nil {
		return nil, err
	}
	return &aggregate.Remote{Params: c.params, Result: c.sqlResult(), Retracts: f.Retracts, Running: f.Running, Open: c.openAggregate}, nil
}

func (fs *Functions) bindProcess(f *function, in plan.ProcessInput) (*plan.Process, error) {
	c, err := fs.bind(f, in.Columns, make([]*string, len(in.Columns)))
	if err != nil {
		return nil, err
	}
	if c.params, c.rowtimes = in.Columns, in.Rowtimes; len(c.result.Fields) == 0 {
		return nil, fmt.Errorf("function %s must return a ROW", f.Name)
	}
	for _, k := range in.Keys {
		c.keys = append(c.keys, in.Columns[k])
	}
	return &plan.Process{
		Columns: c.result.Fields, Rowtime: f.Rowtime, Changes: f.Changes, Parallelism: f.Parallelism,
		Spec: opspec.ProcessSpec{
			OwnWatermarks: f.OwnWatermarks, Idleness: time.Duration(f.IdlenessMillis) * time.Millisecond, Open: c.openProcess,
		},
	}, nil
}

// Replay returns the statements that must precede a script in another process: they create those of defs that it calls, with their
// settings. session and jars are as in Load. With upload, the statements refer to the returned files by their digests.
func (fs *Functions) Replay(
	defs map[string]*ast.CreateFunction, session map[string]string, jars []string, script string, upload bool,
) (_ string, _ []File, err error) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	var text strings.Builder
	var paths []string
	settings, lower := map[string]string{}, strings.ToLower(script)
	maps.DeleteFunc(fs.known, func(def *ast.CreateFunction, f *function) bool { return defs[f.Name] != def }) // they were dropped
	for _, name := range slices.Sorted(maps.Keys(defs)) {
		f := fs.known[defs[name]]
		if f == nil || !mentions(lower, name) {
			continue
		}
		// A word of the script may only look like a call. The function's launch is then that of an earlier statement.
		if f.launch, err = newLaunch(defs[name], session, jars); err != nil {
			return "", nil, err
		}
		if err := f.writeDefinition(&text, defs[name]); err != nil {
			return "", nil, err
		}
		maps.Copy(settings, f.launch.Settings)
		if paths = append(paths, f.launch.paths()...); f.Options[optionFile] != "" {
			paths = append(paths, f.Options[optionFile])
		}
	}
	var files []File
	if slices.Sort(paths); upload && len(paths) > 0 {
		uploaded := map[string]File{}
		for _, path := range slices.Compact(paths) {
			f, err := newFile(path)
			if err != nil {
				return "", nil, err
			}
			uploaded[path], files = f, append(files, f)
		}
		encoded, err := json.Marshal(uploaded)
		if err != nil {
			return "", nil, err
		}
		settings[keyFiles] = string(encoded)
	}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&text, "SET %s = %s;\n", literal(key), literal(settings[key]))
	}
	return text.String(), files, nil
}

// mentions reports whether a name stands in a script as a word of its own.
func mentions(script, name string) bool {
	inWord := func(i int) bool {
		return i >= 0 && i < len(script) && (script[i] == '_' || script[i] >= '0' && script[i] <= '9' || script[i] >= 'a' && script[i] <= 'z')
	}
	for at := 0; ; at++ {
		i := strings.Index(script[at:], name)
		if at += i; i < 0 || at >= len(script) {
			return false
		} else if !inWord(at-1) && !inWord(at+len(name)) {
			return true
		}
	}
}

func literal(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

func (f *function) writeDefinition(to *strings.Builder, def *ast.CreateFunction) error {
	options := maps.Clone(f.Options)
	for key, value := range map[string]any{optionDescription: f.description, optionSignatures: f.signatures} {
		encoded, err := json.Marshal(value)
		if err != nil {
			return err
		}
		options[key] = string(encoded)
	}
	fmt.Fprintf(to, "CREATE TEMPORARY SYSTEM FUNCTION `%s` AS %s LANGUAGE %s", strings.ReplaceAll(f.Name, "`", "``"), literal(f.Class),
		languageOf(def))
	separator := " USING"
	for _, jar := range f.launch.Jars {
		fmt.Fprintf(to, "%s JAR %s", separator, literal(jar))
		separator = ","
	}
	separator = " WITH ("
	for _, key := range slices.Sorted(maps.Keys(options)) {
		fmt.Fprintf(to, "%s%s = %s", separator, literal(key), literal(options[key]))
		separator = ", "
	}
	to.WriteString(");\n")
	return nil
}
