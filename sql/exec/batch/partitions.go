package batch

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// partitionBits is the binary logarithm of the number of partitions for rows that do not fit in memory.
const partitionBits = 4

// partitions divides rows among logs by the hash of their keys.
type partitions struct {
	logs   [1 << partitionBits]*rowLog
	rows   [1 << partitionBits][]int32 // scratch memory of add
	keys   []int                       // the key columns
	key    rowdata.Form                // their physical types
	seed   uint64                      // differs for each depth
	hashes []uint64
}

// newPartitions returns empty partitions. Rows that shared a partition at one depth are spread at the next.
func (w *workspace) newPartitions(form rowdata.Form, keys []int, depth int) *partitions {
	p := &partitions{keys: keys, key: rowdata.Project(form, keys), seed: flow.HashUint64(uint64(depth) + 1)}
	for i := range p.logs {
		p.logs[i] = w.newRowLog(form)
	}
	return p
}

// add appends each of rows to the log of its partition. It mixes the seed into the key's hash, and takes the upper
// bits.
func (p *partitions) add(b *column.Batch, rows []int32) {
	p.hashes = hashKeys(p.hashes, p.key, b, p.keys, rows)
	for i, h := range p.hashes {
		to := &p.rows[flow.HashUint64(h^p.seed)>>(64-partitionBits)]
		*to = append(*to, rows[i])
	}
	for i, l := range p.logs {
		l.add(b, p.rows[i])
		p.rows[i] = p.rows[i][:0]
	}
}

func (p *partitions) seal() {
	for _, l := range p.logs {
		l.seal()
	}
}
