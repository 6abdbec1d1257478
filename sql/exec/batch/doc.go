// Package batch has the blocking operators of batch queries, which emit at the end of a bounded input. They have no
// keyed state. Their rows are in scratch memory, which spills to temporary files, and after a failure their input is
// read again.
//
// hashjoin.go is a hash join that falls back to a Grace hash join (gracejoin.go). If the build side fits in memory, the
// probe side streams past its table. Otherwise both sides are partitioned by the hash of the key, and each pair of
// partitions is joined in the same way. A partition that one hot key fills is joined a part at a time. For example,
// with 100 MB of memory:
//
//	build side                  what happens
//	60 MB                       one table; probe rows are joined as they arrive
//	1 GB                        both sides go to partitions on disk, which are joined one pair at a time
//	1 GB, of it 300 MB one key  that key's build rows are loaded in parts, and its probe rows are read once for each part
//
// hashindex.go is the hash table, rangeindex.go adds inequalities, and hashprobe.go tests and emits the pairs.
// runtimefilter.go sends the build side's keys upstream, where they drop probe rows early.
//
// hashaggregate.go is GROUP BY, over the hash table of grouptable.go. When memory is full, the groups in its table
// continue, and the rows of all other groups are partitioned and aggregated afterwards. setop.go is built on it.
// collected.go measures the accumulators of a node's queries.
//
// sort.go, topn.go, singlevalue.go and over.go (with overframe.go and overchunk.go) use the external merge sort of
// internal/scratch, and embed the operator of operator.go. rowlog.go stores rows in blocks, in memory or on disk, and
// partitions.go divides rows among such logs. keys.go hashes and compares key columns.
//
// OVER reads a large partition from disk once for each edge of its frame. Top-N keeps each partition's first rows in a
// hash table, which it empties into the merge sort when memory is full.
//
// Terms that all files use:
//   - Side 0 of a join is the left input, and side 1 the right. The build side is the one in the hash table, and the
//     probe side is the other. A candidate is a pair of rows that an index has found, and that has yet to be tested.
//   - A log (rowLog) is an append-only sequence of rows, in blocks. It is sealed before it is read.
//   - An operator accounts for its memory with its scratch space. Reserve may refuse, Take always succeeds, and Release
//     gives memory back. Check aborts a long loop if the job is being stopped.
//   - A form (rowdata.Form) lists the physical types of columns. A packed row is a row encoded as a string. A sort key
//     is a string whose byte order is the order of the rows.
//   - The final watermark, flow.MaxTime, marks the end of the input.
//
// The invariants of package exec apply.
package batch
