package aggregation

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// maxDeferredKeys and maxDeferredBytes bound the changed groups that wait, so that emitting them takes tens of
	// milliseconds at most.
	maxDeferredKeys, maxDeferredBytes = 1 << 17, 8 << 20
	// changedMark in GroupHeader.LastAccess marks a group that waits to be emitted. The field is otherwise unused without
	// a time to live, and the mark is cleared before each snapshot. A group that also has overflowMark has their sum.
	changedMark flow.Time = -1
)

// deferredGroup is a GROUP BY whose results are only read from checkpoints. It emits each changed group once before a
// barrier, as an upsert. Its state is that of groupAggregate.
type deferredGroup struct {
	*groupAggregate
	changed []byte // the keys of the changed groups, encoded with rowdata.AppendText
	waiting int    // the number of those keys

	// Scratch memory of EmitDeferred.
	keys   []string
	hashes []uint64
}

// Open implements operators.Operator. It replaces the handler of input batches.
func (o *deferredGroup) Open(ctx *operators.Context) error {
	err := o.groupAggregate.Open(ctx)
	o.in.Record = o.processBatch
	return err
}

// processBatch accumulates rows without emitting, and notes each changed key once.
func (o *deferredGroup) processBatch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	if len(rows) == 0 {
		return
	}
	o.loadGroups(b, rows)
	o.aggs.SetInput(b)
	o.accumulateInTrees(b, rows)
	for k, v := range o.groups {
		h := v.header()
		if h.LastAccess != changedMark && h.LastAccess != overflowMark+changedMark {
			h.LastAccess = min(h.LastAccess, 0) + changedMark
			o.changed = rowdata.AppendText(o.changed, o.batchKeys.Keys[k])
			o.waiting++
		}
	}
	if o.waiting >= maxDeferredKeys || len(o.changed) >= maxDeferredBytes || o.paging.backlogs.isFull() {
		o.EmitDeferred()
	}
}

// EmitDeferred implements operators.Deferrer. The subtask calls it before each barrier. It emits the current result of
// each changed group, a batch of keys at a time.
func (o *deferredGroup) EmitDeferred() {
	o.applyBacklogs(false)
	for d := (rowdata.Decoder{Buf: o.changed}); len(d.Buf) > 0; {
		o.keys, o.hashes = o.keys[:0], o.hashes[:0]
		for len(d.Buf) > 0 && len(o.keys) < column.BatchRows {
			key := rowdata.View(d.Bytes())
			o.keys = append(o.keys, key)
			o.hashes = append(o.hashes, flow.HashString(key))
		}
		for k, v := range o.table.GetOrCreateAll(o.keys, o.hashes) {
			v.header().LastAccess -= changedMark
			o.emitFinal(o.keys[k], v)
		}
		o.writer.Flush()
		o.ctx.State().Trim() // keeps the state within its memory budget during this long call
	}
	o.changed, o.waiting = o.changed[:0], 0
}

// Finish implements operators.Operator.
func (o *deferredGroup) Finish() bool {
	o.EmitDeferred()
	return true
}
