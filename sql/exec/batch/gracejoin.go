package batch

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file is the fallback of hashJoin, for when the probe side could not stream past a table in memory. Both inputs
// are then complete, and stored in logs. The cost of some rows is the memory that a hash table of them needs.

// joinLogs joins two sealed logs and discards them. It builds on the smaller log. If that does not fit in memory, it
// partitions both logs, and calls itself for each pair of partitions. depth counts those levels. previousCost is the
// cost of the smaller log one level up, and is ignored at depth 0.
func (j *hashJoin) joinLogs(logs [2]*rowLog, depth int, previousCost int64) {
	s := j.spec.BuildInput()
	if j.cost(logs[1-s].total) < j.cost(logs[s].total) {
		s = 1 - s
	}
	build := logs[s]
	cost := j.cost(logs[s].total)
	fits := j.reserve(build.total)
	// Partitioning cannot help without a key, or with a single block. Nor can it if the last partitioning left more
	// than three quarters of the cost in this partition, which indicates a hot key.
	indivisible := len(j.keys[s]) == 0 || len(build.blocks) <= 1 || depth > 0 && cost > previousCost/4*3
	if fits || indivisible {
		j.joinInParts(s, build, logs[1-s], fits)
		logs[0].log.Free()
		logs[1].log.Free()
		return
	}
	var parts [2]*partitions
	for s, l := range logs {
		parts[s] = j.space.newPartitions(l.form, j.keys[s], depth)
		l.drain(func(b *column.Batch) { parts[s].add(b, rowdata.RowsOf(b)) })
		parts[s].seal()
	}
	for i := range parts[0].logs {
		j.joinLogs([2]*rowLog{parts[0].logs[i], parts[1].logs[i]}, depth+1, cost)
	}
}

// joinInParts scans the probe side once for each part of the build side that fits in memory. If fits is set, the memory
// for the whole build side has been reserved.
func (j *hashJoin) joinInParts(s int, build, probe *rowLog, fits bool) {
	if fits || len(build.blocks) == 0 {
		j.table = j.buildTable(s, build, 0, len(build.blocks), build.total)
		probe.scan(0, len(probe.blocks), j.probeBatch)
		j.finishTable(j.table)
		j.table = nil
		return
	}
	// A probe row may find its match in any part. So hits records the matched rows of the whole probe side, and the
	// rows that are emitted without a partner are known only in the scan for the last part.
	hits := make([]bool, probe.total.rows)
	j.space.Take(int64(len(hits)))
	for from, to := 0, 0; from < len(build.blocks); from = to {
		// A part is the blocks [from, to): at least one, and as many more as memory allows.
		size := build.blocks[from]
		j.space.Take(j.cost(size))
		for to = from + 1; to < len(build.blocks) && size.rows < maxBuildRows && j.reserve(build.blocks[to]); to++ {
			size = size.plus(build.blocks[to])
		}
		t := j.buildTable(s, build, from, to, size)
		rest := hits // the entries of hits from the current batch on
		probe.scan(0, len(probe.blocks), func(b *column.Batch) {
			j.probe(t, b, rest)
			if to == len(build.blocks) {
				j.emitUnpaired(1-s, b, rest)
			}
			rest = rest[b.N:]
		})
		j.finishTable(t)
	}
	j.space.Release(int64(len(hits)))
}
