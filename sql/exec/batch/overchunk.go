package batch

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// chunk holds the sorted rows of one or more whole partitions, which OVER evaluates together. Its rows are numbered
// from 0.
type chunk struct {
	batch column.Batch // all rows, if log is nil
	log   *rowLog      // the rows, if they exceed one batch
	ends  []int        // the number of rows up to the end of each partition
}

func (c *chunk) clear() {
	if c.log != nil {
		c.log.log.Free()
	}
	rowdata.Reset(&c.batch)
	c.log = nil
	c.ends = c.ends[:0]
}

// chunkCursor reads a chunk, and has one batch of it in memory.
type chunkCursor struct {
	log   *rowLog
	batch *column.Batch
	first int // the row of the chunk at which batch starts
	block int // the block of log that batch was read from

	read column.Batch // batch, if it comes from log
	buf  []byte
}

// reset positions the cursor at the start of a chunk.
func (c *chunkCursor) reset(ch *chunk) {
	c.log = ch.log
	c.batch = &ch.batch
	c.first = 0
	c.block = 0
	if c.log != nil {
		c.batch = &c.read
		c.read.N = 0
		c.block = -1 // no block is loaded yet
	}
}

// seek loads the batch with row k of the chunk, and returns the row's position in it.
func (c *chunkCursor) seek(k int) int {
	if k >= c.first && k < c.first+c.batch.N {
		return k - c.first
	}
	// Only a chunk in a log gets here. Step backward or forward to the block with row k.
	blocks := c.log.blocks
	c.block = max(c.block, 0)
	for k < c.first {
		c.block--
		c.first -= blocks[c.block].rows
	}
	for ; k >= c.first+blocks[c.block].rows; c.block++ {
		c.first += blocks[c.block].rows
	}
	c.log.read(c.block, &c.read, &c.buf)
	return k - c.first
}
