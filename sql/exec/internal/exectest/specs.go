package exectest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// SumOf returns a SUM of an Integer column that supports retractions.
func SumOf(column int, distinct bool) opspec.Aggregate {
	f, err := aggregate.Bind(aggregate.Call{Name: "SUM", Args: []types.Type{Integer}, Distinct: distinct, Retract: true})
	if err != nil {
		panic(err)
	}
	return opspec.Aggregate{Func: f, Args: []int{column}, Filter: -1, Type: f.Result}
}

// AggregateOf returns an aggregate whose argument is the given column.
func AggregateOf(t *testing.T, column int, c aggregate.Call) opspec.Aggregate {
	f, err := aggregate.Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	return opspec.Aggregate{Func: f, Args: []int{column}, Filter: -1, Type: f.Result, Name: fmt.Sprint(c.Name, column)}
}

// LessFilter returns the condition that integer column a is less than integer column b.
func LessFilter(a, b int) func(*opspec.Runtime) opspec.Filter {
	return func(*opspec.Runtime) opspec.Filter {
		return func(x *column.Batch, rows []int32) (pass []int32) {
			for _, i := range rows {
				if x.Columns[a].Ints[i] < x.Columns[b].Ints[i] {
					pass = append(pass, i)
				}
			}
			return pass
		}
	}
}

// JoinTypes are the columns of each side of a JoinOf: a key, a time and a string.
var JoinTypes = []types.Type{Integer, Datetime, Text}

// JoinOf returns a join of two inputs of JoinTypes by their first column.
func JoinOf(kind opspec.JoinKind) opspec.JoinSpec {
	side := opspec.Side{Types: JoinTypes, Keys: []int{0}}
	return opspec.JoinSpec{Kind: kind, Left: side, Right: side}
}

// JoinByRow is ByRow for the operator of a JoinOf.
func JoinByRow(op operators.Operator, kind opspec.JoinKind) operators.Operator {
	if kind.IsSemiOrAnti() { // the result has only the columns of the left side
		return ByRow(op, JoinTypes, JoinTypes, JoinTypes)
	}
	return ByRow(op, slices.Concat(JoinTypes, JoinTypes), JoinTypes, JoinTypes)
}
