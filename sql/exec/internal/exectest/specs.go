package exectest

import (
	"fmt"
	"testing"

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

// BindTo returns an aggregate whose argument is the given column.
func BindTo(t *testing.T, column int, c aggregate.Call) opspec.Aggregate {
	f, err := aggregate.Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	return opspec.Aggregate{Func: f, Args: []int{column}, Filter: -1, Type: f.Result, Name: fmt.Sprint(c.Name, column)}
}

// Less returns the condition that integer column a is less than integer column b.
func Less(a, b int) func(*opspec.Runtime) opspec.Filter {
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
