package batch

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Probing is vectorized. It collects candidate pairs, and then compares keys, tests the condition and copies values
// column by column.
//
// An index chains the build rows of a key. A link is a row number plus 1, x.next[link-1] is the next link, and 0 ends the
// chain. A lookup returns found, the probe rows that have a chain, and links, the first link for each. Candidate pair i is
// row j.candidates[0][i] of the left side with row j.candidates[1][i] of the right.

// probe joins a batch of the probe side with a table. It emits the matching pairs, and records the matched rows of b in
// hits, and those of the table in t.marked.
func (j *hashJoin) probe(t *joinTable, b *column.Batch, hits []bool) {
	rowChunks(b, func(rows []int32) {
		for _, x := range t.indexes {
			found, links := x.lookup(b, rows, j.found, j.links)
			if j.spec.Kind.IsSemiOrAnti() && t.side == 1 {
				j.untilFirst(t, x, b, found, links, hits)
			} else {
				j.allPairs(t, x, b, found, links, hits)
			}
		}
	})
}

// allPairs visits all candidates of the found rows, and passes them to matchCandidates a batch at a time. A semi or
// anti join gets here if it builds on its left side. It skips the build rows that already have a match.
func (j *hashJoin) allPairs(t *joinTable, x *hashIndex, b *column.Batch, found, links []int32, hits []bool) {
	probes, builds := j.candidates[1-t.side], j.candidates[t.side]
	n := 0
	skips := j.spec.Kind.IsSemiOrAnti()
	for i, link := range links {
		for ; link != 0; link = x.next[link-1] {
			if skips {
				link = x.skipMarked(link, t.marked)
				if link == 0 {
					break
				}
			}
			if x.beyondRange(link, found[i]) {
				break
			}
			probes[n], builds[n] = found[i], link-1
			n++
			if n == len(probes) {
				j.matchCandidates(t, x, b, n, hits)
				n = 0
			}
		}
	}
	j.matchCandidates(t, x, b, n, hits)
}

// untilFirst is for a semi or anti join that probes with its left side, where one match decides a row. It visits the
// candidates in rounds of doubling size, and drops a row as soon as it has a match.
func (j *hashJoin) untilFirst(t *joinTable, x *hashIndex, b *column.Batch, found, links []int32, hits []bool) {
	if x.dense != nil && j.test == nil { // a bitmap index finds only equal keys, so each found row has a match
		for _, r := range found {
			hits[r] = true
		}
		return
	}
	probes, builds := j.candidates[0], j.candidates[1]
	for round := 1; len(found) > 0; round = min(2*round, len(probes)) {
		perRow := min(round, len(probes)/len(found))
		n, remaining := 0, 0
		for i, r := range found {
			link := links[i]
			if link == 0 || hits[r] || x.beyondRange(link, r) {
				continue
			}
			for k := 0; k < perRow && link != 0 && !x.beyondRange(link, r); k, link = k+1, x.next[link-1] {
				probes[n], builds[n] = r, link-1
				n++
			}
			found[remaining], links[remaining] = r, link
			remaining++
		}
		found = found[:remaining]
		j.matchCandidates(t, x, b, n, hits)
	}
}

// matchCandidates tests the first n candidate pairs, records the matches, and emits them.
func (j *hashJoin) matchCandidates(t *joinTable, x *hashIndex, b *column.Batch, n int, hits []bool) {
	var sides [2]*column.Batch
	sides[t.side], sides[1-t.side] = &t.rows, b
	if x.dense == nil { // other indexes go by hash, and may pair different keys
		n = j.dropUnequal(x, sides, n)
	}
	if j.spec.Kind.EmitsPairs() && x != t.indexes[0] {
		// A pair that several indexes find must be emitted only once.
		n = j.dropRepeated(x, sides, n)
	}
	j.space.Check()
	if n == 0 {
		return
	}
	passed := rowdata.Identity[:n] // 0 to n-1: all candidates, until the condition narrows them
	j.pairs.N, j.pairs.Rows = n, nil
	if j.test != nil || j.spec.Kind.EmitsPairs() {
		// The condition or the output needs the pairs' values: the left columns, then the right.
		columns := j.pairs.Columns
		for s, side := range sides {
			for k, p := range j.forms[s] {
				rowdata.Gather(&columns[k], &side.Columns[k], p, j.candidates[s][:n])
			}
			columns = columns[len(j.forms[s]):]
		}
	}
	if j.test != nil {
		passed = j.test(&j.pairs, passed)
		j.pairs.Rows = passed
	}
	probes := j.candidates[1-t.side]
	if j.spec.Kind.Keeps(1 - t.side) { // probe rows may be emitted on their own, depending on hits
		for _, i := range passed {
			hits[probes[i]] = true
		}
	}
	builds := j.candidates[t.side]
	if t.marked != nil {
		for _, i := range passed {
			t.marked[builds[i]] = true
		}
	}
	if j.spec.Kind.EmitsPairs() && len(passed) > 0 {
		j.emit(&j.pairs)
	}
}

// dropUnequal removes the candidate pairs whose keys differ, and returns how many of the n remain.
func (j *hashJoin) dropUnequal(x *hashIndex, sides [2]*column.Batch, n int) int {
	left, right := j.candidates[0], j.candidates[1]
	for k, p := range x.form {
		c, d := &sides[0].Columns[x.columns[0][k]], &sides[1].Columns[x.columns[1][k]]
		j.unequal = appendUnequal(j.unequal[:0], c, d, p, left[:n], right[:n])
		if len(j.unequal) == 0 {
			continue
		}
		kept, unequal := 0, j.unequal
		for i := range n {
			if len(unequal) > 0 && int(unequal[0]) == i {
				unequal = unequal[1:]
				continue
			}
			left[kept], right[kept] = left[i], right[i]
			kept++
		}
		n = kept
	}
	return n
}

// emitUnpaired emits the rows of side s that are in the result without a partner: the matched rows of a semi join, or
// the unmatched rows of an outer or anti join. hits must have all matches of the rows of b.
func (j *hashJoin) emitUnpaired(s int, b *column.Batch, hits []bool) {
	if !j.spec.Kind.Keeps(s) {
		return
	}
	rows := rowdata.RowsOf(b)
	wantMatched := j.spec.Kind == opspec.Semi
	n := 0
	j.selected = rowdata.Resize(j.selected, len(rows))
	for _, r := range rows {
		j.selected[n] = r
		if hits[r] == wantMatched {
			n++
		}
	}
	if n > 0 {
		j.emitPadded(s, b, j.selected[:n])
	}
}

// emitPadded emits rows of side s, with NULLs for the other side if the result has its columns. A nil rows means all
// rows.
func (j *hashJoin) emitPadded(s int, b *column.Batch, rows []int32) {
	j.space.Check()
	out := &j.padded
	out.N = b.N
	out.Rows = rows
	out.Columns = out.Columns[:len(j.out.Form)]
	own, other := out.Columns[:len(j.forms[0])], out.Columns[len(j.forms[0]):]
	if s == 1 {
		own, other = other, own
	}
	copy(own, b.Columns)
	if len(other) > 0 {
		// Set the first b.N bits of the NULL bitmap, which all padded columns share.
		j.nulls.Nulls = rowdata.Resize(j.nulls.Nulls, (b.N+63)/64)
		for i := range j.nulls.Nulls {
			j.nulls.Nulls[i] = ^uint64(0) >> max(0, 64*(i+1)-b.N)
		}
	}
	for k := range other {
		p := j.forms[1-s][k]
		j.nulls.Grow(p, b.N)
		other[k] = column.Column{Nulls: j.nulls.Nulls}
		switch p {
		case types.Ints:
			other[k].Ints = j.nulls.Ints[:b.N]
		case types.Floats:
			other[k].Floats = j.nulls.Floats[:b.N]
		default:
			other[k].Texts = j.nulls.Texts[:b.N]
		}
	}
	j.emit(out)
}

// dropRepeated removes the candidate pairs that an index before x has already found, and returns how many of the n
// remain.
func (j *hashJoin) dropRepeated(x *hashIndex, sides [2]*column.Batch, n int) int {
	earlier := j.indexDefs[:slices.Index(j.indexDefs, x.indexKeys)]
	left, right := j.candidates[0], j.candidates[1]
	kept := 0
	for i := range n {
		if !slices.ContainsFunc(earlier, func(k *indexKeys) bool { return k.isCandidate(sides, [2]int32{left[i], right[i]}) }) {
			left[kept], right[kept] = left[i], right[i]
			kept++
		}
	}
	return kept
}
