package batch

import (
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// This file joins a batch of the probe side of a hash join with a table. It collects candidate pairs, and then compares keys,
// tests the condition and copies values column by column.

// probe emits the matching pairs, sets hits for the rows of b that have a match, and marks those of the table.
func (j *hashJoin) probe(t *joinTable, b *column.Batch, hits []bool) {
	rowChunks(b, func(rows []int32) {
		for _, x := range t.indexes {
			found, links := x.lookup(b, rows, j.found, j.links)
			if j.spec.Kind >= opspec.Semi && t.side == 1 {
				j.untilFirst(t, x, b, found, links, hits)
			} else {
				j.allPairs(t, x, b, found, links, hits)
			}
		}
	})
}

// allPairs visits all candidates of the found rows. A semi or anti join leaves out those that are marked already.
func (j *hashJoin) allPairs(t *joinTable, x *hashIndex, b *column.Batch, found, links []int32, hits []bool) {
	probes, builds, n := j.candidates[1-t.side], j.candidates[t.side], 0
	skips := j.spec.Kind >= opspec.Semi
	for i, link := range links {
		for ; link != 0; link = x.next[link-1] {
			if skips {
				link = x.skip(link, t.marked)
				if link == 0 {
					break
				}
			}
			if x.beyond(link, found[i]) {
				break
			}
			probes[n], builds[n] = found[i], link-1
			n++
			if n == len(probes) {
				j.match(t, x, b, n, hits)
				n = 0
			}
		}
	}
	j.match(t, x, b, n, hits)
}

// untilFirst visits the candidates of the found rows in rounds, and drops a row as soon as it has a match.
func (j *hashJoin) untilFirst(t *joinTable, x *hashIndex, b *column.Batch, found, links []int32, hits []bool) {
	if x.dense != nil && j.test == nil {
		for _, r := range found {
			hits[r] = true
		}
		return
	}
	probes, builds := j.candidates[0], j.candidates[1]
	for round := 1; len(found) > 0; round = min(2*round, len(probes)) {
		each, n, left := min(round, len(probes)/len(found)), 0, 0
		for i, r := range found {
			link := links[i]
			if link == 0 || hits[r] || x.beyond(link, r) {
				continue
			}
			for k := 0; k < each && link != 0 && !x.beyond(link, r); k, link = k+1, x.next[link-1] {
				probes[n], builds[n] = r, link-1
				n++
			}
			found[left], links[left] = r, link
			left++
		}
		found = found[:left]
		j.match(t, x, b, n, hits)
	}
}

// match handles the first n candidate pairs.
func (j *hashJoin) match(t *joinTable, x *hashIndex, b *column.Batch, n int, hits []bool) {
	var sides [2]*column.Batch
	sides[t.side], sides[1-t.side] = &t.rows, b
	if x.dense == nil {
		n = j.dropUnequal(x, sides, n)
	}
	if j.spec.Kind < opspec.Semi && x != t.indexes[0] {
		n = j.dropRepeated(x, sides, n)
	}
	j.space.Check()
	if n == 0 {
		return
	}
	passed := rowdata.Identity[:n]
	j.pairs.N, j.pairs.Rows = n, nil
	if j.test != nil || j.spec.Kind < opspec.Semi {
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
	if probes := j.candidates[1-t.side]; j.spec.Kind.Keeps(1 - t.side) {
		for _, i := range passed {
			hits[probes[i]] = true
		}
	}
	if builds := j.candidates[t.side]; t.marked != nil {
		for _, i := range passed {
			t.marked[builds[i]] = true
		}
	}
	if j.spec.Kind < opspec.Semi && len(passed) > 0 {
		j.emit(&j.pairs)
	}
}

// dropUnequal removes the candidate pairs whose keys differ, and returns how many of the n are left.
func (j *hashJoin) dropUnequal(x *hashIndex, sides [2]*column.Batch, n int) int {
	left, right := j.candidates[0], j.candidates[1]
	for k, p := range x.form {
		c, d := &sides[0].Columns[x.columns[0][k]], &sides[1].Columns[x.columns[1][k]]
		j.unequal = differing(j.unequal[:0], c, d, p, left[:n], right[:n])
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

// emitAlone emits the rows of side s that belong to the result without a partner, now that all their matches are known.
func (j *hashJoin) emitAlone(s int, b *column.Batch, hits []bool) {
	if !j.spec.Kind.Keeps(s) {
		return
	}
	rows, wanted, n := rowdata.RowsOf(b), j.spec.Kind == opspec.Semi, 0
	j.selected = rowdata.Resize(j.selected, len(rows))
	for _, r := range rows {
		j.selected[n] = r
		if hits[r] == wanted {
			n++
		}
	}
	if n > 0 {
		j.emitPadded(s, b, j.selected[:n])
	}
}

// emitPadded emits rows of side s, with nulls for the other side if the result has its columns. nil stands for all rows.
func (j *hashJoin) emitPadded(s int, b *column.Batch, rows []int32) {
	j.space.Check()
	out := &j.padded
	out.N, out.Rows, out.Columns = b.N, rows, out.Columns[:len(j.out.Form)]
	own, other := out.Columns[:len(j.forms[0])], out.Columns[len(j.forms[0]):]
	if s == 1 {
		own, other = other, own
	}
	copy(own, b.Columns)
	if len(other) > 0 {
		j.nulls.Nulls = rowdata.Resize(j.nulls.Nulls, (b.N+63)/64)
		for i := range j.nulls.Nulls {
			j.nulls.Nulls[i] = ^uint64(0) >> max(0, 64*(i+1)-b.N)
		}
	}
	for k := range other {
		p := j.forms[1-s][k]
		j.nulls.Grow(p, b.N)
		other[k] = (column.Column{Nulls: j.nulls.Nulls})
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
