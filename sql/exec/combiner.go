package exec

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// minCombinedRows is the number of rows of a key from which on one partial row is cheaper.
	minCombinedRows = 8
	// minCombinedShare is the inverse of the share of a batch that must be combined to pay for finding its keys.
	minCombinedShare = 8
	// combinerPause is the number of batches that pass unexamined after one for which that has not paid.
	combinerPause = 15
)

// Combining describes the local aggregation of an exchange. The input must be append-only, and the order of rows must not matter.
type Combining struct {
	// By are the columns in which combined rows are equal.
	By         []int
	Aggregates []opspec.Aggregate
}

// ExtendedFormat implements operators.ExtendedRoute.
func (r *Route) ExtendedFormat() string {
	if r.Combining == nil {
		return ""
	}
	return " partial1" + new(accum.New(r.Combining.Aggregates)).Fingerprint()
}

// IsExtended implements operators.ExtendedRoute.
func (r *Route) IsExtended(v any) bool {
	return r.Combining != nil && len(v.(*column.Batch).Columns) > len(r.Types)
}

// combiner is the local aggregation of one exchange.
type combiner struct {
	by        []int
	form, key rowdata.Form
	aggs      accum.Aggregator
	pause     int

	// Of the current batch.
	batchKeys         rowdata.BatchKeys
	memos, accs       []unsafe.Pointer // of each key, nil for a rare one; of each of taken
	taken, rest, head []int32
	counts            []int64
	encoded           []string
	buf               []byte
	partials          column.Batch
}

func newCombiner(spec *Combining, form rowdata.Form) *combiner {
	return &combiner{by: spec.By, form: form, key: rowdata.Project(form, spec.By), aggs: accum.New(spec.Aggregates)}
}

// combine returns the partial rows of the frequent keys, or nil, and the other rows. Both are valid until the next call.
func (c *combiner) combine(b *column.Batch, rows []int32) (partials *column.Batch, rest []int32) {
	if len(rows) < minCombinedRows {
		return nil, rows
	}
	if c.pause > 0 {
		c.pause--
		return nil, rows
	}
	c.choose(b, rows)
	if len(c.taken)*minCombinedShare < len(rows) {
		c.pause = combinerPause
		return nil, rows
	}
	c.aggs.SetInput(b)
	c.aggs.Add(c.accs, b, c.taken, nil)
	c.encoded = c.encoded[:0]
	for _, memo := range c.memos {
		if memo != nil {
			c.buf = c.aggs.Append(c.buf[:0], memo)
			c.encoded = append(c.encoded, string(c.buf))
		}
	}
	rowdata.CopyRows(&c.partials, b, c.form, c.head)
	c.partials.Columns = append(c.partials.Columns, column.Column{Ints: c.counts}, column.Column{Texts: c.encoded})
	return &c.partials, c.rest
}

// choose makes accumulators for the frequent keys, and divides the rows into taken and rest.
func (c *combiner) choose(b *column.Batch, rows []int32) {
	c.batchKeys.Number(c.key, b, c.by, rows)
	c.memos, c.head, c.counts = rowdata.Resize(c.memos, len(c.batchKeys.Counts)), c.head[:0], c.counts[:0]
	for k, n := range c.batchKeys.Counts {
		c.memos[k] = nil
		if n >= minCombinedRows {
			c.memos[k], c.head, c.counts = c.aggs.NewGroup(), append(c.head, c.batchKeys.FirstRow[k]), append(c.counts, int64(n))
		}
	}
	accs, taken, rest := c.accs[:0], c.taken[:0], slices.Grow(c.rest[:0], len(rows))
	for i, k := range c.batchKeys.KeyOfRow {
		if memo := c.memos[k]; memo != nil {
			accs, taken = append(accs, memo), append(taken, rows[i])
		} else {
			rest = append(rest, rows[i])
		}
	}
	c.accs, c.taken, c.rest = accs, taken, rest
}

// The exchange before an aggregation replaces the rows of each frequent key of a batch by one partial row. So the work on a hot key is
// spread over all producers. Nothing is kept between batches: no row waits, and the plan and its state stay as they are.
//
// Partial rows travel in batches of their own. They have the columns of the key's first row, and PartialForm.
