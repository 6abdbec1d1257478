package exec

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/timeservice"
)

// The indexes of a table are the agendas that say when its keys are due. They follow from the table, so a restore fills them by reading all of it. To spare
// that, some checkpoints keep them too (keyed.Derived). They serve only a subtask with the same key groups.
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
	set := &indexSet{ctx: ctx, layout: fmt.Sprint(layout)}
	for i, a := range indexes {
		if a != nil {
			set.all, set.layout = append(set.all, a), fmt.Sprint(set.layout, " ", i)
		}
	}
	if len(set.all) == 0 {
		return nil
	}
	err := ctx.State().Derive(keyed.Derived{Table: t.name, Name: indexesState, Format: indexesFormat, Write: set.write, Read: set.read})
	if err == nil && ctx.Restore != nil && !set.restored {
		t.each(fill)
	}
	return err
}

// indexSet writes and reads the indexes of one table.
type indexSet struct {
	ctx      *operators.Context
	all      []*agenda
	layout   string
	restored bool
}

func (x *indexSet) read(body []byte) error {
	d := decoder{buf: body}
	if x.restored = x.ctx.Restore.Kept && d.text() == x.layout; !x.restored {
		return nil
	}
	for i, a := range x.all {
		a.blocks, a.n = uint64(d.int()), int(d.int())
		if err := a.state(x.ctx, i).Restore(x.ctx.Restore); err != nil {
			return err
		}
	}
	_, err := d.rest()
	return err
}

func (x *indexSet) write(s *state.Snapshot) []byte {
	body := appendText(nil, x.layout)
	for i, a := range x.all {
		a.seal()
		a.state(x.ctx, i).Snapshot(s)
		body = appendInt(appendInt(body, int64(a.blocks)), int64(a.n))
	}
	return body
}

// state is that of index number i. A block has keys of many key groups, so all timers count as one group.
func (a *agenda) state(ctx *operators.Context, i int) state.TimerState[string, struct{}] {
	st := keyed.DerivedTimers(ctx.State(), fmt.Sprint("index ", i), a.timers, textKey)
	st.Groups, st.MaxGroups = flow.KeyGroupRange{To: 1}, 1
	return st
}
