package window

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// This file moves the values of a large coverage to a tree, so that they need not fit in memory, and a checkpoint writes only the pages
// that have changed. The coverage knows the number of its tree, which therefore stays when the calls of a changed query move.

// spanPages follows overflow.Format in the name of the pages' encoding.
const spanPages = "spans1"

// runCost is overflow.SetSize.ValueCost for a run of a coverage.
const runCost = 4

// countPages has the trees of an operator's coverages.
type countPages struct {
	trees *overflow.Store
	sets  overflow.Sets
}

// open is needed without calls too, because the restored query may have had some.
func (p *countPages) open(ctx *operators.Context, calls int) (err error) {
	p.sets = overflow.NewSets(ctx, max(1, calls))
	p.trees, err = overflow.OpenAs(ctx, "counts.pages", spanPages)
	return err
}

// attach must precede the rows of a key.
func (p *countPages) attach(key string, v *keyPanes) {
	for i := range v.counts {
		if number, paged := v.counts[i].TreeNumber(); paged {
			v.counts[i].Attach(groupstate.ValueTree{Tree: p.trees.Tree(key, number)})
		}
	}
}

// detach undoes attach after some rows, and empties the coverages that have grown too large.
func (p *countPages) detach(key string, v *keyPanes, rows int) {
	for i := range v.counts {
		c := &v.counts[i]
		number, paged := c.TreeNumber()
		if paged {
			c.Detach()
		}
		runs, bytes := c.InMemory()
		// The decision is tracked by the call's position, since a coverage has no number until it is paged.
		if !p.sets.IsDue(p.trees.Tree(key, i), rows, overflow.SetSize{Values: runs, Bytes: bytes, ValueCost: runCost, Paged: paged}) {
			continue
		}
		if !paged {
			number = freeTreeNumber(v.counts)
		}
		w := overflow.Writer{Tree: p.trees.Tree(key, number)}
		c.PageOut(number, w.Set)
		w.Flush()
	}
}

func freeTreeNumber(counts []aggregate.Coverage) (free int) {
	isTaken := func(c aggregate.Coverage) bool {
		number, paged := c.TreeNumber()
		return paged && number == free
	}
	for slices.ContainsFunc(counts, isTaken) {
		free++
	}
	return free
}

// closed must follow each window of a key, which has the given number of calls. It drops the trees that no later window needs.
func (p *countPages) closed(key string, v *keyPanes, calls int) {
	for i := range v.counts {
		number, paged := v.counts[i].TreeNumber()
		if !paged {
			continue
		}
		t := p.trees.Tree(key, number)
		if i >= calls || v.empty() {
			t.Drop()
			continue
		}
		w := overflow.Writer{Tree: t}
		v.counts[i].Sweep(groupstate.ValueTree{Tree: t}, func(key string, ended bool) {
			if ended {
				w.Set(key, 0)
			}
			t.Trim()
		})
		w.Flush()
	}
	v.counts = slices.Delete(v.counts, min(calls, len(v.counts)), len(v.counts))
}
