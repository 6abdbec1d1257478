package operators

import (
	"unsafe"

	"github.com/weirstream/weir/state"
)

// groupFiring is how far a window has fired whose slices are partly on a disk. They are merged anew for each window, one key group after the other: reading
// them in order costs less than finding single keys of a running aggregate there, and no more has to be in memory than one key group.
type groupFiring struct {
	merged *state.RawTable // the window's accumulators of one key group
	group  int             // its number among those of the subtask
	ready  bool            // merged is complete
	pos    int             // in merged
}

// fireByGroup goes on with the current window. A turn may take as long as the merging of one key group.
func (p *sliceWindow) fireByGroup() (done bool) {
	f, w := &p.byGroup, p.underway.win
	p.face.aim(w, p.watermark, Pane{Timing: OnTime})
	stop := false
	pause := func() bool {
		stop = p.pause() || stop
		return stop
	}
	for ; f.group < p.ctx.Groups.Len(); f.group++ {
		if !f.ready {
			p.mergeGroup(w, pause)
			f.ready = true
		}
		if stop || !each(f.merged, &f.pos, pause, p.fires) {
			return false
		}
		f.merged.Reset()
		f.ready = false
	}
	f.group, p.underway.step = 0, fireIdle
	return true
}

// mergeGroup merges what the slices of w have of a key group, the earliest first.
func (p *sliceWindow) mergeGroup(w Window, pause func() bool) {
	into := p.byGroup.merged
	for i := p.indexOf(w.Start); i < len(p.live) && p.live[i].End <= w.End; i++ {
		p.live[i].table.ReadGroup(p.ctx.Groups.From+p.byGroup.group, func(k, v unsafe.Pointer) {
			acc, fresh := into.Upsert(p.keys.Hash(k), k)
			if fresh {
				p.folds.fresh(acc)
			}
			p.folds.merge(acc, v)
			pause()
		})
	}
}
