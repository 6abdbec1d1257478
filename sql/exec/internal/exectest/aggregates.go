package exectest

import (
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func SumOf(column int, distinct bool) opspec.Aggregate {
	f, err := aggregate.Bind(aggregate.Call{Name: "SUM", Args: []types.Type{Integer}, Distinct: distinct, Retract: true})
	if err != nil {
		panic(err)
	}
	return opspec.Aggregate{Func: f, Args: []int{column}, Filter: -1, Type: f.Result}
}
