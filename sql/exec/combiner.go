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
	// minCombinedRows is the number of rows of a key from which one partial row is cheaper.
	minCombinedRows = 8
	// minCombinedShare is the inverse of the share of a batch that must be combined to pay for finding its keys.
	minCombinedShare = 8
	// combinerPause is the number of batches that pass unexamined after a batch in which too few rows were combined.
	combinerPause = 15
)

// Combining describes the local aggregation of an exchange. The input must be append-only, and the order of rows must not matter.
type Combining struct {
	// By are the columns in which combined rows are equal: the grouping key.
	By         []int
	Aggregates []opspec.Aggregate
}

// ExtendedFormat implements operators.ExtendedRoute. It names the encoding of the partial rows, which depends on the
// aggregates. It is empty if the exchange does not pre-aggregate.
func (r *Route) ExtendedFormat() string {
	if r.Combining == nil {
		return ""
	}
	return " partial1" + new(accum.New(r.Combining.Aggregates)).Fingerprint()
}

// IsExtended implements operators.ExtendedRoute. It reports whether the batch v has partial rows, which have extra
// columns.
func (r *Route) IsExtended(v any) bool {
	return r.Combining != nil && len(v.(*column.Batch).Columns) > len(r.Types)
}

// combiner is the local aggregation of an exchange that leads to an aggregation. It replaces the rows of each frequent
// key of a batch by one partial row, so the work on a hot key is spread over all producers. Nothing is kept between
// batches: no row waits, and the plan and its state are the same as without it.
//
// Partial rows travel in batches of their own. They have the columns of the key's first row, followed by those of
// accum.PartialForm.
type combiner struct {
	by        []int
	form, key rowdata.Form
	aggs      accum.Aggregator
	pause     int // how many more batches pass unexamined

	// Scratch memory for the current batch.
	batchKeys      rowdata.BatchKeys
	keyAccs        []unsafe.Pointer // the accumulators of each key; nil for a rare key
	rowAccs        []unsafe.Pointer // the accumulators of each row in combined
	combined, rest []int32          // the rows of frequent keys, and all others
	firstRows      []int32          // of each frequent key
	counts         []int64          // the number of rows of each frequent key
	encoded        []string         // the encoded accumulators of each frequent key
	buf            []byte
	partials       column.Batch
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
	c.pickFrequentKeys(b, rows)
	if len(c.combined)*minCombinedShare < len(rows) {
		c.pause = combinerPause
		return nil, rows
	}
	c.aggs.SetInput(b)
	c.aggs.Add(c.rowAccs, b, c.combined, nil)
	c.encoded = c.encoded[:0]
	for _, accs := range c.keyAccs {
		if accs != nil {
			c.buf = c.aggs.Append(c.buf[:0], accs)
			c.encoded = append(c.encoded, string(c.buf))
		}
	}
	rowdata.CopyRows(&c.partials, b, c.form, c.firstRows)
	c.partials.Columns = append(c.partials.Columns, column.Column{Ints: c.counts}, column.Column{Texts: c.encoded})
	return &c.partials, c.rest
}

// pickFrequentKeys creates accumulators for the frequent keys, and divides the rows into combined and rest.
func (c *combiner) pickFrequentKeys(b *column.Batch, rows []int32) {
	c.batchKeys.AssignNumbers(c.key, b, c.by, rows)
	c.keyAccs = rowdata.Resize(c.keyAccs, len(c.batchKeys.Counts))
	c.firstRows, c.counts = c.firstRows[:0], c.counts[:0]
	for k, n := range c.batchKeys.Counts {
		c.keyAccs[k] = nil
		if n >= minCombinedRows {
			c.keyAccs[k] = c.aggs.NewGroup()
			c.firstRows = append(c.firstRows, c.batchKeys.FirstRow[k])
			c.counts = append(c.counts, int64(n))
		}
	}
	rowAccs, combined, rest := c.rowAccs[:0], c.combined[:0], slices.Grow(c.rest[:0], len(rows))
	for i, k := range c.batchKeys.KeyOfRow {
		if accs := c.keyAccs[k]; accs != nil {
			rowAccs, combined = append(rowAccs, accs), append(combined, rows[i])
		} else {
			rest = append(rest, rows[i])
		}
	}
	c.rowAccs, c.combined, c.rest = rowAccs, combined, rest
}
