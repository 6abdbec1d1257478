package join

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// chunks stores rows as a list of small batches, so that an append never copies many earlier rows. An integer column
// whose values are all equal, such as a window bound, may be stored as a single value. Use a chunkReader to expand it.
type chunks []column.Batch

// minChunkRows is the size at which a chunk stops growing. Smaller batches are merged into one chunk.
const minChunkRows = 64

// add appends copies of the given rows of b. It reuses the memory of chunks that were truncated away.
func (c *chunks) add(form rowdata.Form, b *column.Batch, rows []int32) {
	n := len(*c)
	if n > 0 && (*c)[n-1].N < minChunkRows {
		(*c)[n-1].Gather(form, b, rows)
		return
	}
	*c = slices.Grow(*c, 1)[:n+1]
	chunk := &(*c)[n]
	chunk.Columns, chunk.N = rowdata.Resize(chunk.Columns, len(form)), len(rows)
	for k, p := range form {
		copied := rows // or only the first of them, if the column is constant
		if len(rows) >= minChunkRows && p == types.Ints && rowdata.IsUniform(&b.Columns[k], p, rows) {
			copied = rows[:1]
		}
		rowdata.Gather(&chunk.Columns[k], &b.Columns[k], p, copied)
	}
}

// chunkReader expands the constant columns of a chunk to full length.
type chunkReader struct {
	batch   column.Batch
	repeats [][]int64 // for each column, its constant value repeated
}

// read returns chunk as an ordinary batch, which is valid until the next call.
func (r *chunkReader) read(chunk *column.Batch) *column.Batch {
	r.batch.N, r.batch.Columns = chunk.N, append(r.batch.Columns[:0], chunk.Columns...)
	r.repeats = rowdata.Resize(r.repeats, len(chunk.Columns))
	for k := range r.batch.Columns {
		if c := &r.batch.Columns[k]; len(c.Ints) == 1 && chunk.N > 1 { // a constant column
			if len(r.repeats[k]) < chunk.N || r.repeats[k][0] != c.Ints[0] {
				r.repeats[k] = slices.Repeat(c.Ints, chunk.N)
			}
			c.Ints = r.repeats[k][:chunk.N]
		}
	}
	return &r.batch
}
