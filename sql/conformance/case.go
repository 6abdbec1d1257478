package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// testCase is one of the four forms.
type testCase struct {
	SQL      string          `json:"sql"`
	Expected json.RawMessage `json:"expected"`
	Config   []string        `json:"config"`

	Spec         string            `json:"spec"`
	Fields       []json.RawMessage `json:"fields"`
	Types        []string          `json:"types"`
	Type         string            `json:"type"`
	Error        *string           `json:"error"`
	RuntimeError *string           `json:"runtime_error"`

	CastTo string          `json:"cast_to"`
	From   string          `json:"from"`
	Input  json.RawMessage `json:"input"`
	Fails  string          `json:"fails"`

	ID    string `json:"id"`
	Steps []step `json:"steps"`
}

func (c *testCase) String() string {
	if c.Steps != nil {
		return c.ID
	}
	if c.CastTo != "" {
		return fmt.Sprintf("CAST(%s %s AS %s)", c.From, c.Input, c.CastTo)
	}
	return c.SQL
}

var (
	fieldName = regexp.MustCompile(`\bf\d+\b`)
	hole      = regexp.MustCompile(`\(query\d\)`)
	zoneOf    = regexp.MustCompile(`ZoneId\.of\("([^"]+)"\)`)
)

// lacksInput says that the case names fields, or queries, that it does not have.
func (c *testCase) lacksInput() bool {
	if slices.ContainsFunc(c.Steps, func(s step) bool { return hole.MatchString(s.RunSQL) }) {
		return true
	}
	return c.Spec != "" && c.Fields == nil && fieldName.MatchString(c.SQL)
}

// now is the time of all cases.
var now = time.Date(2025, 1, 31, 10, 0, 0, 123_000_000, time.UTC)

// check is what is wrong; empty for nothing.
func (c *testCase) check() string {
	if c.Steps != nil {
		return runProgram(c.Steps)
	}
	env := &expr.Env{Zone: time.UTC, Now: func() time.Time { return now }, Catalog: "default_catalog", Database: "default_database"}
	for _, setting := range c.Config {
		if m := zoneOf.FindStringSubmatch(setting); m != nil {
			zone, err := time.LoadLocation(m[1])
			if err != nil {
				return err.Error()
			}
			env.Zone = zone
		}
	}
	if c.CastTo != "" {
		return c.checkCast(env)
	}
	if c.Spec != "" {
		return c.checkFunction(env)
	}
	scope := &expr.Scope{Env: env, Replace: func(e ast.Expr) (expr.Expr, error) {
		if ref, ok := e.(*ast.Ref); ok { // a name stands for itself
			return &expr.Literal{Value: ref.Name.Last() + "_value", T: types.Of(types.Varchar)}, nil
		}
		return nil, nil
	}}
	v, t, err := evaluate(c.SQL, scope, nil)
	if err != nil {
		return err.Error()
	}
	var want string
	if err := json.Unmarshal(c.Expected, &want); err != nil {
		return err.Error()
	}
	if got := types.Text(t, v, env.Zone); got != want {
		return fmt.Sprintf("%s, not %s", got, want)
	}
	return ""
}

// evaluate is the value of an expression over a batch of one row.
func evaluate(sql string, scope *expr.Scope, row *column.Batch) (v types.Value, t types.Type, err error) {
	defer expr.Recover(&err)
	tree, err := parser.Expr(sql)
	if err != nil {
		return nil, t, err
	}
	e, err := expr.Bind(tree, scope)
	if err != nil {
		return nil, t, err
	}
	if row == nil {
		row = &column.Batch{N: 1}
	}
	return expr.Compile(e, scope.Env)(row, column.All(1)).Value(e.Type(), 0), e.Type(), nil
}

func (c *testCase) checkFunction(env *expr.Env) string {
	scope := &expr.Scope{Env: env}
	b := column.Builder{}
	var row []types.Value
	for i, f := range c.Fields {
		t, err := c.fieldType(i)
		if err != nil {
			return err.Error()
		}
		v, err := decode(t, f)
		if err != nil {
			return err.Error()
		}
		scope.Columns = append(scope.Columns, expr.Name{Table: "t", Column: fmt.Sprintf("f%d", i), Type: t})
		b.Types, row = append(b.Types, t), append(row, v)
	}
	b.Row(0, row...)
	one := b.Take()
	one.N = 1
	v, t, err := evaluate(c.SQL, scope, &one)
	if wanted := cmp.Or(c.Error, c.RuntimeError); wanted != nil {
		if err == nil {
			return fmt.Sprintf("%s, and no error: %s", types.Text(t, v, env.Zone), *wanted)
		}
		return ""
	}
	if err != nil {
		return err.Error()
	}
	if problem := compare(t, v, c.Expected, env); problem != "" {
		return problem
	}
	if c.Type == "" {
		return ""
	}
	want, err := parseType(c.Type)
	if err != nil {
		return err.Error()
	}
	if want.String() != t.String() && !(t.IsInterval() && want.IsInterval()) {
		return fmt.Sprintf("type %s, not %s", t, want)
	}
	return ""
}

// fieldType is the type of field i: as written, or as its value shows.
func (c *testCase) fieldType(i int) (types.Type, error) {
	if i < len(c.Types) {
		if c.Types[i] == "INTERVAL" {
			return intervalOf(c.Fields[i]), nil
		}
		return parseType(c.Types[i])
	}
	var v any
	if err := json.Unmarshal(c.Fields[i], &v); err != nil {
		return types.Type{}, err
	}
	t := types.Type{NotNull: v != nil}
	switch v := v.(type) {
	case bool:
		t.Kind = types.Boolean
	case string:
		t.Kind, t.Length = types.Char, len([]rune(v))
	case float64:
		if t.Kind = types.Int; v != float64(int32(v)) || strings.ContainsAny(string(c.Fields[i]), ".eE") {
			t.Kind = types.Double
		}
	default:
		t = types.Of(types.Varchar)
	}
	return t, nil
}

func intervalOf(input json.RawMessage) types.Type {
	if strings.Contains(string(input), "duration") {
		return types.Of(types.IntervalSeconds)
	}
	return types.Of(types.IntervalMonths)
}

func parseType(text string) (types.Type, error) {
	if text == "INTERVAL" {
		return types.Of(types.IntervalMonths), nil
	}
	return parser.Type(text)
}

func (c *testCase) checkCast(env *expr.Env) string {
	from, to := intervalOf(c.Input), intervalOf(c.Expected)
	var err error
	if c.From != "INTERVAL" {
		if from, err = parseType(c.From); err != nil {
			return err.Error()
		}
	}
	if c.CastTo != "INTERVAL" {
		if to, err = parseType(c.CastTo); err != nil {
			return err.Error()
		}
	}
	v, err := decode(from, c.Input)
	if err != nil {
		return err.Error()
	}
	b := column.Builder{Types: []types.Type{from}}
	b.Row(0, v)
	one := b.Take()
	scope := &expr.Scope{Env: env, Columns: []expr.Name{{Column: "f0", Type: from}}}
	got, err := cast(scope, &one, to)
	if c.Fails != "" {
		if err == nil {
			return fmt.Sprintf("%s, and no error: %s", types.Text(to, got, env.Zone), c.Fails)
		}
		return ""
	}
	if err != nil {
		return err.Error()
	}
	if f, ok := got.(float64); ok && from.Kind == types.Float { // the answer is as a FLOAT is written
		got, _ = types.ParseFloat(types.FloatText(f, 32), 64)
	}
	return compare(to, got, c.Expected, env)
}

func cast(scope *expr.Scope, row *column.Batch, to types.Type) (v types.Value, err error) {
	defer expr.Recover(&err)
	e, err := expr.Bind(&ast.Cast{X: &ast.Ref{Name: ast.Name{Parts: []string{"f0"}}}, To: to}, scope)
	if err != nil {
		return nil, err
	}
	return expr.Compile(e, scope.Env)(row, column.All(1)).Value(e.Type(), 0), nil
}

// compare is what tells v from the expected value; empty for nothing.
func compare(t types.Type, v types.Value, expected json.RawMessage, env *expr.Env) string {
	want, err := decode(t, expected)
	if err != nil {
		return fmt.Sprintf("%s, not %s (%v)", types.Text(t, v, env.Zone), expected, err)
	}
	if !types.Equal(t, v, want) {
		return fmt.Sprintf("%s, not %s", types.Text(t, v, env.Zone), types.Text(t, want, env.Zone))
	}
	return ""
}
