package groupstate

import (
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// ResultWriter emits groups whose results are final, a batch at a time. A row has the key, some whole numbers, and the aggregates.
type ResultWriter struct {
	key   rowdata.Form
	texts bool // among the key's columns
	aggs  *accum.Aggregator
	memos []unsafe.Pointer
	batch column.Batch
	emit  func(b *column.Batch)
}

func NewResultWriter(key rowdata.Form, aggs *accum.Aggregator, out *exec.Out) *ResultWriter {
	f := &ResultWriter{key: key, texts: slices.Contains(key, types.Texts), aggs: aggs, emit: out.Emitter()}
	f.batch.Columns = make([]column.Column, len(out.Form))
	return f
}

// Add takes a group, whose accumulators must stay as they are until flush.
func (f *ResultWriter) Add(key string, memo unsafe.Pointer, numbers ...int64) {
	if f.texts { // a text that is kept downstream must not keep its block of the agenda alive
		key = strings.Clone(key)
	}
	f.key.Unpack(key, f.batch.Columns, len(f.memos))
	for k, v := range numbers {
		c := &f.batch.Columns[len(f.key)+k]
		c.Ints = append(c.Ints, v)
	}
	f.memos = append(f.memos, memo)
	if len(f.memos) == column.BatchRows {
		f.Flush()
	}
}

// Flush emits the groups that are not emitted yet.
func (f *ResultWriter) Flush() {
	if len(f.memos) == 0 {
		return
	}
	b := &f.batch
	f.aggs.Results(f.memos, b.Columns[len(b.Columns)-len(f.aggs.Specs):])
	clear(f.memos)
	b.N, f.memos = len(f.memos), f.memos[:0]
	f.emit(b)
	rowdata.Reset(b)
}
