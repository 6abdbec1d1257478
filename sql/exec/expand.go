package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// expand emits each batch once for every grouping set.
type expand struct {
	operators.Stateless
	spec opspec.ExpandSpec
	in   operators.Input[column.Batch]
	out  Out
}

// NewExpand returns the operator that precedes an aggregation with GROUPING SETS, ROLLUP or CUBE.
func NewExpand(spec opspec.ExpandSpec) operators.Operator {
	form := rowdata.FormOf(spec.Types...)
	form = append(form, rowdata.Project(form, spec.Keys)...)
	for range spec.Sets[0].IDs {
		form = append(form, types.Ints)
	}
	return &expand{spec: spec, out: Out{Form: form}}
}

// Ports implements operators.Operator.
func (o *expand) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *expand) Open(*operators.Context) error {
	next, n := o.out.Next(), len(o.spec.Types)
	o.in.Record = func(b *column.Batch, t flow.Time) {
		for _, set := range o.spec.Sets {
			wide := *b
			wide.Columns = slices.Clone(b.Columns)
			for k, keep := range set.Keep {
				if keep {
					wide.Columns = append(wide.Columns, b.Columns[o.spec.Keys[k]])
					continue
				}
				wide.Columns = append(wide.Columns, nullColumn(o.out.Form[n+k], b.N))
			}
			for _, id := range set.IDs {
				ints := make([]int64, b.N)
				for i := range ints {
					ints[i] = id
				}
				wide.Columns = append(wide.Columns, column.Column{Ints: ints})
			}
			next(&wide, t)
		}
	}
	return nil
}

// nullColumn returns a column of n nulls.
func nullColumn(p types.Physical, n int) (c column.Column) {
	c.Nulls = make([]uint64, (n+63)/64)
	for i := range c.Nulls {
		c.Nulls[i] = ^uint64(0)
	}
	switch p {
	case types.Ints:
		c.Ints = make([]int64, n)
	case types.Floats:
		c.Floats = make([]float64, n)
	default:
		c.Texts = make([]string, n)
	}
	return c
}
