package opspec

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// ProcessSpec describes a process function that runs in a worker. It takes rows, emits rows, and may have keyed state
// and timers.
type ProcessSpec struct {
	Input, Output []types.Type
	// Keys partition the input; nil for none. Only with Keyed does the function have state and timers.
	Keys  []int
	Keyed bool
	// OwnWatermarks replaces the input's watermarks by the function's. Without a row for Idleness, the subtask is idle; 0 is for never.
	OwnWatermarks bool
	Idleness      time.Duration
	// Open creates the function for one subtask. Its calls block.
	Open func(ctx *operators.Context) func(c *ProcessCall) (*ProcessReply, error)
}

// ProcessCall is one call of a process function. It has either rows or timers, with the state of their keys.
type ProcessCall struct {
	Watermark, Now flow.Time
	// Keys has a row for each distinct key of the call. States has the state of each, which is empty for none.
	Keys   column.Batch
	States []string
	// Rows is nil if there are none. RowKeys has the index of each row's key.
	Rows    *column.Batch
	RowKeys []int64
	Timers  []ProcessTimer
}

// ProcessTimer is a timer of one of the keys of a call.
type ProcessTimer struct {
	Key    int // an index into ProcessCall.Keys
	Time   flow.Time
	Domain operators.TimeDomain
	Delete bool // in a reply: delete the timer instead of registering it
}

// ProcessReply has all effects of one call.
type ProcessReply struct {
	// Watermark is the function's own; flow.MinTime for none.
	Watermark flow.Time
	Rows      column.Batch
	// Changed has the indexes of the keys whose state has changed, and States their new states. An empty state is deleted.
	Changed []int64
	States  []string
	Timers  []ProcessTimer
}
