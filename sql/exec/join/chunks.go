package join

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// chunks are rows in small batches, so that adding rows never moves many others. Of a column of integers that are all equal, as the bounds
// of a window are, a chunk may have only the first value.
type chunks []column.Batch

// minChunkRows is from how many rows on a batch is a chunk of its own. Smaller batches are put together.
const minChunkRows = 64

// add copies rows of b. It uses the memory of chunks that were there before.
func (c *chunks) add(form rowdata.Form, b *column.Batch, rows []int32) {
	n := len(*c)
	if n > 0 && (*c)[n-1].N < minChunkRows {
		(*c)[n-1].Gather(form, b, rows)
		return
	}
	*c = slices.Grow(*c, 1)[:n+1]
	to := &(*c)[n]
	to.Columns, to.N = rowdata.Resize(to.Columns, len(form)), len(rows)
	for k, p := range form {
		kept := rows
		if len(rows) >= minChunkRows && p == types.Ints && rowdata.IsUniform(&b.Columns[k], p, rows) {
			kept = rows[:1]
		}
		rowdata.Gather(&to.Columns[k], &b.Columns[k], p, kept)
	}
}

// chunkReader gives chunks all their values.
type chunkReader struct {
	batch   column.Batch
	repeats [][]int64 // for each column: one value, many times
}

// read is valid until the next call.
func (r *chunkReader) read(chunk *column.Batch) *column.Batch {
	r.batch.N, r.batch.Columns = chunk.N, append(r.batch.Columns[:0], chunk.Columns...)
	r.repeats = rowdata.Resize(r.repeats, len(chunk.Columns))
	for k := range r.batch.Columns {
		if c := &r.batch.Columns[k]; len(c.Ints) == 1 && chunk.N > 1 {
			if len(r.repeats[k]) < chunk.N || r.repeats[k][0] != c.Ints[0] {
				r.repeats[k] = slices.Repeat(c.Ints, chunk.N)
			}
			c.Ints = r.repeats[k][:chunk.N]
		}
	}
	return &r.batch
}
