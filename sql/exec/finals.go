package exec

import (
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// finals emits groups whose results are final, a batch at a time. A row has the key, some whole numbers, and the aggregates.
type finals struct {
	key   Form
	texts bool // among the key's columns
	aggs  *aggregator
	memos []unsafe.Pointer
	batch column.Batch
	emit  func(b *column.Batch)
}

func newFinals(key Form, aggs *aggregator, out *Out) *finals {
	f := &finals{key: key, texts: slices.Contains(key, types.Texts), aggs: aggs, emit: out.emitter()}
	f.batch.Columns = make([]column.Column, len(out.Form))
	return f
}

// add takes a group, whose accumulators must stay as they are until flush.
func (f *finals) add(key string, memo unsafe.Pointer, numbers ...int64) {
	if f.texts { // a text that is kept downstream must not keep its block of the agenda alive
		key = strings.Clone(key)
	}
	f.key.appendTo(key, f.batch.Columns, len(f.memos))
	for k, v := range numbers {
		c := &f.batch.Columns[len(f.key)+k]
		c.Ints = append(c.Ints, v)
	}
	if f.memos = append(f.memos, memo); len(f.memos) == column.BatchRows {
		f.flush()
	}
}

// flush emits the groups that are not emitted yet.
func (f *finals) flush() {
	if len(f.memos) == 0 {
		return
	}
	b := &f.batch
	f.aggs.results(f.memos, b.Columns[len(b.Columns)-len(f.aggs.specs):])
	clear(f.memos)
	b.N, f.memos = len(f.memos), f.memos[:0]
	f.emit(b)
	reset(b)
}
