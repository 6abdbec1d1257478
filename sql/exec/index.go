package exec

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// The indexes of a table are the agendas that say when its keys are due. They follow from the table, so a restore fills them by reading all of it. To spare
// that, a checkpoint that keeps the table as runs keeps them too. They serve only a subtask with the same key groups.
const (
	indexesState  = "indexes"
	indexesFormat = "indexes1"
)

// timerIndex is an index that has a timer for each key.
func timerIndex(timers *timeservice.Timers[string, struct{}]) *agenda { return &agenda{timers: timers} }

// when is a, or nil if the operator does not use it.
func (a *agenda) when(used bool) *agenda {
	if !used {
		return nil
	}
	return a
}

// openIndexes restores the indexes that are not nil, or has fill called with each key. layout is whatever their times depend on, besides the table.
func (t *table[V]) openIndexes(ctx *operators.Context, layout any, fill func(key string, v *V), indexes ...*agenda) error {
	t.layout = fmt.Sprint(layout)
	for i, a := range indexes {
		if a != nil {
			t.indexes, t.layout = append(t.indexes, a), fmt.Sprint(t.layout, " ", i)
		}
	}
	if len(t.indexes) == 0 || ctx.Restore == nil {
		return nil
	}
	restored, err := t.restoreIndexes(ctx)
	if err == nil && !restored {
		t.each(fill)
	}
	return err
}

func (t *table[V]) restoreIndexes(ctx *operators.Context) (restored bool, err error) {
	// A savepoint that was made of the checkpoint has no runs, and of each index only the part that was in memory.
	if r := ctx.Restore; !r.Kept || r.Own == nil || !r.Own.InRuns(ctx.UID, t.name) {
		return false, nil
	}
	err = ctx.Restore.All(ctx.UID, indexesState, indexesFormat, func(body []byte) error {
		d := decoder{buf: body}
		if restored = d.text() == t.layout; !restored {
			return nil
		}
		for i, a := range t.indexes {
			a.blocks, a.n = uint64(d.int()), int(d.int())
			if err := a.state(ctx, i).Restore(ctx.Restore); err != nil {
				return err
			}
		}
		_, err := d.rest()
		return err
	})
	return restored, err
}

func (t *table[V]) snapshotIndexes(s *state.Snapshot, ctx *operators.Context) {
	if len(t.indexes) == 0 || !s.InRuns(ctx.UID, t.name) {
		return
	}
	body := appendText(nil, t.layout)
	for i, a := range t.indexes {
		a.seal()
		a.state(ctx, i).Snapshot(s)
		body = appendInt(appendInt(body, int64(a.blocks)), int64(a.n))
	}
	s.AddBytes(ctx.Section(indexesState, state.Task, indexesFormat), body)
}

// state is that of index number i. A block has keys of many key groups, so all timers count as one group.
func (a *agenda) state(ctx *operators.Context, i int) state.TimerState[string, struct{}] {
	st := operators.DerivedTimers(ctx, fmt.Sprint("index ", i), a.timers, textKey)
	st.Groups, st.MaxGroups = flow.KeyGroupRange{To: 1}, 1
	return st
}
