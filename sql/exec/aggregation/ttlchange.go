package aggregation

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// This file adapts the trees of stamped.go to a restore that changes, adds or removes the time to live.

// Which stamps have expired depends on the time to live. So once an operator has had a stamped tree, its snapshots have that in a section.
const (
	ttlState  = "groups.ttl"
	ttlFormat = "stampttl1"
)

func (g *groupAggregate) snapshotTTL(s *state.Snapshot) {
	if g.overflow.hadStamps {
		s.AddBytes(g.ctx.Section(ttlState, state.Broadcast, ttlFormat), rowdata.AppendInt(nil, int64(g.spec.TTL)))
	}
}

// sweepRestored removes the entries that have expired under another time to live, which would otherwise count again. An accumulator in
// memory has lost those values already.
func (g *groupAggregate) sweepRestored() error {
	o := &g.overflow
	var before flow.Time
	err := g.ctx.Restore.All(g.ctx.UID, ttlState, ttlFormat, func(body []byte) error {
		d := rowdata.Decoder{Buf: body}
		before = flow.Time(d.Int())
		_, err := d.Rest()
		return err
	})
	o.hadStamps = before > 0 && g.spec.TTL > 0
	if err != nil || before == 0 || before == g.spec.TTL {
		return err
	}
	for _, t := range o.stamped.Trees() {
		c := o.countingAt(t)
		if !c.expires {
			continue
		}
		v, _ := g.table.GetOrCreate(t.Owner)
		s := g.stampedCounts(c, t.Owner, v)
		if s.Stamps == nil { // there is no time to live now
			s.Stamps = new(accum.Stamps)
		}
		s.until, s.Sweep = opstate.ExpiredUntil(before, v.lastAccess()), &accum.Sweep{Began: flow.MinTime}
		s.finishSweeps()
		g.ctx.State().Trim()
	}
	return nil
}

// addStamps is for the first row of a group whose trees were written without a time to live. The life of their values starts now.
func (g *groupAggregate) addStamps(key string, v *groupState, now flow.Time) {
	v.header().LastAccess = 0
	for _, c := range g.overflow.counting {
		s := g.stampedCounts(c, key, v)
		if s.counts.Empty() {
			continue
		}
		copyKeys(s.counts, s.stamps, numberOfStamp(now))
		if c.sets != nil {
			s.counts.Drop()
		}
		s.Sweep, g.overflow.hadStamps = &accum.Sweep{Began: now}, true
	}
}

// removeStamps gives all restored trees the form that they have without a time to live.
func (g *groupAggregate) removeStamps() {
	o := &g.overflow
	for _, t := range o.stamped.Trees() {
		if o.countingAt(t).sets != nil {
			copyKeys(t, o.trees.Tree(t.Owner, t.Number), 1)
		}
		t.Drop()
		v, _ := g.table.GetOrCreate(t.Owner)
		v.header().LastAccess = overflowMark
		if s := g.aggs.Stamps(v.accs, t.Number); s != nil {
			s.Sweep = nil
		}
		g.ctx.State().Trim()
	}
}

// copyKeys sets the keys of one tree to n in another.
func copyKeys(from, to overflow.Tree, n int64) {
	w := overflow.Writer{Tree: to}
	for e := range from.From("") {
		w.Set(e.Key, n)
	}
	w.Flush()
}
