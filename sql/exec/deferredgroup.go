package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

const (
	// deferredKeys and deferredKeyBytes bound the changed groups that wait, so that emitting them takes tens of milliseconds at most.
	deferredKeys, deferredKeyBytes = 1 << 17, 8 << 20
	// changedMark is groupHead.seen of a group that waits. Without a time to live that field is unused, and no snapshot has the mark.
	changedMark flow.Time = -1
)

// deferredGroup is a GROUP BY whose results are only read from checkpoints. It emits each changed group once before a barrier, as an
// upsert. Its state is that of group.
type deferredGroup struct {
	*group
	changed []byte // the keys that wait, as appendText writes them
	waiting int

	keys   []string
	hashes []uint64
}

// Open implements operators.Operator.
func (o *deferredGroup) Open(ctx *operators.Context) error {
	err := o.group.Open(ctx)
	o.in.Record = o.batch
	return err
}

func (o *deferredGroup) batch(b *column.Batch, _ flow.Time) {
	rows := rowsOf(b)
	if len(rows) == 0 {
		return
	}
	o.find(b, rows)
	o.aggs.use(b)
	o.add(b, rows, o.found.place)
	for k, v := range o.groups {
		if h := v.head(); h.seen != changedMark {
			h.seen, o.changed, o.waiting = changedMark, appendText(o.changed, o.found.keys[k]), o.waiting+1
		}
	}
	if o.waiting >= deferredKeys || len(o.changed) >= deferredKeyBytes {
		o.EmitDeferred()
	}
}

// EmitDeferred implements operators.Deferrer.
func (o *deferredGroup) EmitDeferred() {
	for d := (decoder{buf: o.changed}); len(d.buf) > 0; {
		for o.keys, o.hashes = o.keys[:0], o.hashes[:0]; len(d.buf) > 0 && len(o.keys) < column.BatchRows; {
			key := view(d.bytes())
			o.keys, o.hashes = append(o.keys, key), append(o.hashes, flow.HashString(key))
		}
		for k, v := range o.table.all(o.keys, o.hashes) {
			v.head().seen = 0
			o.final(o.keys[k], v)
		}
		o.finals.flush()
		o.ctx.State().Trim()
	}
	o.changed, o.waiting = o.changed[:0], 0
}

// Finish implements operators.Operator.
func (o *deferredGroup) Finish() bool {
	o.EmitDeferred()
	return true
}
