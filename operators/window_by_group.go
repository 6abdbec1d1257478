package operators

import (
	"unsafe"

	"github.com/weirstream/weir/state"
)

// fireByGroup goes on with the current window, which has no running aggregate: that would need memory for all keys. Its slices are merged
// one key group after the other, and a turn may take as long as one of them.
func (p *sliceWindow) fireByGroup() (done bool) {
	f := &p.underway
	p.face.aim(f.win, p.watermark, Pane{Timing: OnTime})
	stop := false
	pause := func() bool {
		stop = p.pause() || stop
		return stop
	}
	merge := func(acc, v unsafe.Pointer, first bool) {
		if first {
			p.folds.fresh(acc)
		}
		p.folds.merge(acc, v)
		pause()
	}
	emit := func(merged *state.RawTable) bool { return !stop && each(merged, &f.pos, pause, p.fires) }
	if done = p.tables.Merge(p.firingTables, merge, emit); done {
		f.step = fireIdle
	}
	return done
}

// firingTables lists the tables of the current window, the earliest first.
func (p *sliceWindow) firingTables(yield func(*state.RawTable) bool) {
	w := p.underway.win
	for _, s := range p.live[p.indexOf(w.Start):] {
		if s.End > w.End || !yield(s.table) {
			return
		}
	}
}
