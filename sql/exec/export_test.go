package exec

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// NewCombine returns the local aggregation of an exchange.
func NewCombine(spec *Combining, form rowdata.Form) func(b *column.Batch, rows []int32) (partials *column.Batch, rest []int32) {
	return newCombiner(spec, form).combine
}
