package aggregation

import (
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// Values in random order each change another page of a paged accumulator. If the results are read only from checkpoints, the values of
// large batches wait in a backlog instead, and are added in order before the next barrier. Until then the aggregate's result lags.

// Tests lower these.
var (
	// minPostponedRows is the size of a batch from which its values wait.
	minPostponedRows = 64
	// maxPostponedRows bounds the backlogs to 16 MiB, which are outside the memory budget of state.
	maxPostponedRows = 1 << 20
)

// backlogRows is the overhead of a backlog, in rows.
const backlogRows = 16

// backlogs has the values that wait. It is empty at each snapshot.
type backlogs struct {
	of    map[overflow.Tree]*aggregate.Backlog
	trees []overflow.Tree // in the order of arrival; one whose group has lost its last row has no backlog, or appears again
	rows  int
}

// postpone gives an attached accumulator a backlog for its rows of the current batch, if that pays.
func (g *groupAggregate) postpone(acc aggregate.Pageable, t overflow.Tree, rows int) {
	lagging, ok := acc.(aggregate.Postponer)
	if !ok || !g.spec.FeedsTables || len(g.batchKeys.KeyOfRow) < minPostponedRows {
		return
	}
	b := &g.paging.backlogs
	if b.of[t] == nil {
		if b.of == nil {
			b.of = map[overflow.Tree]*aggregate.Backlog{}
		}
		t.Owner = strings.Clone(t.Owner)
		b.of[t], b.trees, b.rows = new(aggregate.Backlog), append(b.trees, t), b.rows+backlogRows
	}
	b.rows += rows
	lagging.Postpone(b.of[t])
}

func (b *backlogs) isFull() bool { return b.rows >= maxPostponedRows }

// applyBacklogs adds all values that wait. With emits, it emits the changes of the results, as a batch with those values would.
func (g *groupAggregate) applyBacklogs(emits bool) {
	b := &g.paging.backlogs
	for _, t := range b.trees {
		values := b.of[t]
		if values == nil {
			continue
		}
		delete(b.of, t)
		row := g.rowWithKey(t.Owner)
		g.loadGroups(row, column.All(1))
		if emits {
			g.recordOldResults()
		}
		acc := g.pageable(g.groups[0], t.Number)
		acc.Attach(groupstate.ValueTree{Tree: t})
		acc.(aggregate.Postponer).Apply(values)
		acc.Detach()
		if emits {
			g.recordChanges(row, column.All(1))
			g.flush(row)
		}
		g.ctx.State().Trim()
	}
	*b = backlogs{}
}

// rowWithKey returns an input batch of one row, which has only the columns of a key.
func (g *groupAggregate) rowWithKey(key string) *column.Batch {
	row, keys := &column.Batch{N: 1, Columns: make([]column.Column, len(g.spec.Types))}, make([]column.Column, len(g.key))
	g.key.Unpack(key, keys, 0)
	for k, at := range g.spec.Keys {
		row.Columns[at] = keys[k]
	}
	return row
}
