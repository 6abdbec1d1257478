package accum

import (
	"errors"
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// An exchange before an aggregation may replace the rows of a frequent key by one partial row, as Flink's local
// aggregation does. Partial rows come in batches of their own, which have two more columns than the input. This file
// recognizes such batches, and merges their accumulators into the groups.

// PartialForm is the form of the two extra columns of a partial row: the number of rows that it stands for, and their
// encoded accumulators.
var PartialForm = rowdata.Form{types.Ints, types.Texts}

// AcceptPartials prepares the aggregator for partial rows of an input with these types.
func (a *Aggregator) AcceptPartials(input []types.Type) {
	a.partialWidth = len(input) + len(PartialForm)
}

// IsPartial reports whether b is a batch of partial rows.
func (a *Aggregator) IsPartial(b *column.Batch) bool {
	return a.partialWidth > 0 && len(b.Columns) == a.partialWidth
}

// Weight is the number of input rows that a row of b stands for.
func (a *Aggregator) Weight(b *column.Batch, row int32) int64 {
	if !a.IsPartial(b) {
		return 1
	}
	return b.Columns[a.partialWidth-len(PartialForm)].Ints[row]
}

var errPartial = errors.New("a partial aggregate is damaged")

// addPartials is Add for partial rows.
func (a *Aggregator) addPartials(accs []unsafe.Pointer, b *column.Batch, rows []int32) {
	encoded := b.Columns[a.partialWidth-1].Texts
	for k, r := range rows {
		d := rowdata.Decoder{Buf: []byte(encoded[r])}
		other := a.Read(&d)
		if d.Damaged || len(d.Buf) > 0 {
			panic(&operators.Failed{Err: errPartial})
		}
		a.Merge(accs[k], other)
	}
}
