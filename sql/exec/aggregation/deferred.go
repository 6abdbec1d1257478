package aggregation

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// deferredKeys and deferredKeyBytes bound the changed groups that wait, so that emitting them takes tens of milliseconds at most.
	deferredKeys, deferredKeyBytes = 1 << 17, 8 << 20
	// changedMark is GroupHeader.seen of a group that waits. Without a time to live that field is unused, and no snapshot has the mark.
	changedMark flow.Time = -1
)

// deferredGroup is a GROUP BY whose results are only read from checkpoints. It emits each changed group once before a barrier, as an
// upsert. Its state is that of group.
type deferredGroup struct {
	*groupAggregate
	changed []byte // the keys that wait, as AppendText writes them
	waiting int

	keys   []string
	hashes []uint64
}

// Open implements operators.Operator.
func (o *deferredGroup) Open(ctx *operators.Context) error {
	err := o.groupAggregate.Open(ctx)
	o.in.Record = o.batch
	return err
}

func (o *deferredGroup) batch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	if len(rows) == 0 {
		return
	}
	o.find(b, rows)
	o.aggs.SetInput(b)
	o.add(b, rows, o.batchKeys.KeyOfRow)
	for k, v := range o.groups {
		if h := v.header(); h.LastAccess != changedMark {
			h.LastAccess, o.changed, o.waiting = changedMark, rowdata.AppendText(o.changed, o.batchKeys.Keys[k]), o.waiting+1
		}
	}
	if o.waiting >= deferredKeys || len(o.changed) >= deferredKeyBytes {
		o.EmitDeferred()
	}
}

// EmitDeferred implements operators.Deferrer.
func (o *deferredGroup) EmitDeferred() {
	for d := (rowdata.Decoder{Buf: o.changed}); len(d.Buf) > 0; {
		for o.keys, o.hashes = o.keys[:0], o.hashes[:0]; len(d.Buf) > 0 && len(o.keys) < column.BatchRows; {
			key := rowdata.View(d.Bytes())
			o.keys, o.hashes = append(o.keys, key), append(o.hashes, flow.HashString(key))
		}
		for k, v := range o.table.GetOrCreateAll(o.keys, o.hashes) {
			v.header().LastAccess = 0
			o.emitFinal(o.keys[k], v)
		}
		o.writer.Flush()
		o.ctx.State().Trim()
	}
	o.changed, o.waiting = o.changed[:0], 0
}

// Finish implements operators.Operator.
func (o *deferredGroup) Finish() bool {
	o.EmitDeferred()
	return true
}
