package over

import (
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// partition is what is kept of the rows of one: those that have no result yet, and those in the frame of the last one.
type partition struct {
	waiting    rowstore.SortBuffer[rowdata.SortedRow]
	retracted  *retractions // from waiting.recent; nil for none
	frame      []rowdata.SortedRow
	accs       unsafe.Pointer `heap:"typed"`
	stacks     accum.TwoStacks
	results    []string // of frame, for ByChange; empty for a row that was not emitted
	history    *history // replaces frame and results once a decoded partition has changed
	last       string   // the order of the last row that has its result, of a frame that does not begin with the partition
	lastAccess flow.Time
	round      uint64              // of its last visit: see rounds
	end        opstate.SingleTimer // for leaveRange
}

func (v *partition) empty() bool {
	return v.accs == nil && v.history == nil && v.waiting.Len()+len(v.frame) == 0
}

// pending returns the rows that have no result yet, read-only.
func (v *partition) pending() []rowdata.SortedRow { return v.retracted.applied(v.waiting.All()) }

// retract removes a waiting row.
func (v *partition) retract(row string) {
	if v.retracted == nil {
		v.retracted = &retractions{}
	}
	v.retracted.add(row, len(v.waiting.Recent))
	if 2*v.retracted.n >= len(v.waiting.Recent) {
		v.settle()
	}
}

// settle applies the retractions.
func (v *partition) settle() {
	if v.retracted != nil {
		v.waiting.Recent, v.waiting.Sorted, v.retracted = v.retracted.applied(v.waiting.Recent), 0, nil
	}
}
