package model

import (
	"errors"
	"fmt"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// Provides reports whether a definition names this provider.
func Provides(def *ast.CreateModel) (named bool) {
	for _, o := range def.Options {
		if o.Key == "provider" {
			named = o.Value == "weir"
		}
	}
	return named
}

// Provide checks the definition of a model, and returns what the planner needs to call it.
func Provide(path []string, def *ast.CreateModel) (*plan.Model, error) {
	file, err := fileOf(def.Options)
	if err != nil {
		return nil, err
	}
	if len(def.Inputs) == 0 {
		return nil, errors.New("it has no columns; create it with INPUT (…) OUTPUT (…)")
	}
	m := &plan.Model{Path: path, Inputs: def.Inputs, Outputs: def.Outputs}
	for _, f := range def.Inputs {
		t, ok := takenAs(f.Type)
		if !ok {
			return nil, fmt.Errorf("the input %s is %v; a model takes numbers, booleans, strings, and arrays of numbers or strings", f.Name, f.Type)
		}
		m.Takes = append(m.Takes, t)
	}
	for _, f := range def.Outputs {
		if !isOutput(f.Type) {
			return nil, fmt.Errorf("the output %s is %v; a model returns DOUBLE, FLOAT, INT, BIGINT, BOOLEAN, STRING, ARRAY<DOUBLE> or "+
				"ARRAY<STRING>", f.Name, f.Type)
		}
	}
	m.Make = func(args []int, result []types.Type) operators.Operator {
		return &predictor{spec: m, name: strings.Join(path, "."), file: file, args: args, kept: len(result) - len(m.Outputs),
			out: exec.Out{Form: rowdata.FormOf(result...)}}
	}
	return m, nil
}

func fileOf(options []ast.Option) (file string, err error) {
	for _, o := range options {
		switch o.Key {
		case "provider":
		case "path":
			file = o.Value
		default:
			err = fmt.Errorf("the provider 'weir' has no option '%s'; it takes only 'path'", o.Key)
		}
	}
	if file == "" && err == nil {
		err = errors.New("it has no option 'path', which names the model's file")
	}
	return file, err
}

// takenAs returns the type in which the operator reads an input.
func takenAs(t types.Type) (types.Type, bool) {
	switch {
	case t.IsNumber():
		return types.Of(types.Double), true
	case t.Kind == types.Array && t.Elem.IsNumber():
		return types.Type{Kind: types.Array, Elem: new(types.Of(types.Double))}, true
	}
	return t.Nullable(), t.Kind == types.Boolean || t.IsText() || t.Kind == types.Array && t.Elem.IsText()
}

func isOutput(t types.Type) bool {
	isString := func(t types.Type) bool { return t.Kind == types.Varchar && t.Length == types.MaxLength }
	switch t.Kind {
	case types.Double, types.Float, types.Int, types.BigInt, types.Boolean:
		return true
	case types.Array:
		return t.Elem.Kind == types.Double || isString(*t.Elem)
	}
	return isString(t)
}
