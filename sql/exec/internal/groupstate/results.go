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

// ResultWriter emits the final results of groups, a batch at a time. A row has the key, some integers such as window
// bounds, and the aggregates.
type ResultWriter struct {
	key        rowdata.Form
	hasStrings bool // the key has a string column
	aggs       *accum.Aggregator
	groups     []unsafe.Pointer // the accumulators of each row of batch
	batch      column.Batch
	emit       func(b *column.Batch)
}

// NewResultWriter returns a writer that emits to out. Call it in Open.
func NewResultWriter(key rowdata.Form, aggs *accum.Aggregator, out *exec.Out) *ResultWriter {
	w := &ResultWriter{key: key, hasStrings: slices.Contains(key, types.Texts), aggs: aggs, emit: out.Emitter()}
	w.batch.Columns = make([]column.Column, len(out.Form))
	return w
}

// Add adds the row of a group, whose accumulators must not change until Flush. numbers are the integer columns after
// the key.
func (w *ResultWriter) Add(key string, accs unsafe.Pointer, numbers ...int64) {
	// key may be a slice of a large buffer with the keys of many timers. Unpacked strings share its memory, and would keep all
	// of that buffer alive if an operator downstream stored them.
	if w.hasStrings {
		key = strings.Clone(key)
	}
	w.key.Unpack(key, w.batch.Columns, len(w.groups))
	for k, v := range numbers {
		c := &w.batch.Columns[len(w.key)+k]
		c.Ints = append(c.Ints, v)
	}
	w.groups = append(w.groups, accs)
	if len(w.groups) == column.BatchRows {
		w.Flush()
	}
}

// Flush emits the groups that are not emitted yet.
func (w *ResultWriter) Flush() {
	if len(w.groups) == 0 {
		return
	}
	b := &w.batch
	w.aggs.Results(w.groups, b.Columns[len(b.Columns)-len(w.aggs.Specs):])
	clear(w.groups)
	b.N, w.groups = len(w.groups), w.groups[:0]
	w.emit(b)
	rowdata.Reset(b)
}
