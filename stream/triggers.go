package stream

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Trigger decides when a window fires. This package provides the common triggers; implement the interface for a custom
// one. One Trigger value serves all keys, windows and subtasks, so it must keep any state in TriggerContext.State.
//
//	OnRecord(v *T, t Time, w TimeWindow, c *TriggerContext) TriggerAction   // after v is added to the window
//	OnEventTime(t Time, w TimeWindow, c *TriggerContext) TriggerAction      // on a timer, and before w is cleaned up
//	OnProcessingTime(t Time, w TimeWindow, c *TriggerContext) TriggerAction // on a timer, and before w is cleaned up
//	OnMerge(w TimeWindow, merged []TriggerState, c *TriggerContext)         // after sessions are merged into w
//	OnClear(w TimeWindow, c *TriggerContext)                                // when w is removed
type Trigger[T any] = operators.Trigger[T]

// Argument and result types of triggers.
type (
	// TriggerContext is the context passed to a trigger. It is scoped to one window of one key.
	//
	//	State *TriggerState // the trigger's state for this window
	//	Watermark Time      // the current watermark
	//	Now Time            // the current processing time
	//	ByEvent bool        // false for processing-time windows and global windows
	//	DeleteEventTime(t Time)
	//	DeleteProcessingTime(t Time)
	//	RegisterEventTime(t Time)
	//	RegisterProcessingTime(t Time)
	TriggerContext = operators.TriggerContext
	// TriggerState is a trigger's state for one window of one key. It starts zeroed and is saved in checkpoints.
	TriggerState = operators.TriggerState
	// TriggerAction is a trigger's decision: Continue, Fire, Purge or FireAndPurge.
	TriggerAction = operators.Action
	// TimeWindow is the span of a window, from Start (inclusive) to End (exclusive).
	//
	//	Contains(t Time) bool
	//	Cover(o TimeWindow) TimeWindow // the smallest window that contains both
	//	MaxTimestamp() Time            // the last millisecond of the window
	//	Touches(o TimeWindow) bool     // whether the windows overlap or are adjacent
	TimeWindow = operators.Window
)

// The actions of a trigger.
const (
	// Continue leaves the window unchanged.
	Continue = operators.Continue
	// Fire emits the window's result and keeps its records.
	Fire = operators.Fire
	// Purge drops the window's records.
	Purge = operators.Purge
	// FireAndPurge emits the result and drops the records.
	FireAndPurge = operators.FireAndPurge
)

// EventTimeTrigger fires when the watermark passes the end of the window, and again for every late record.
func EventTimeTrigger[T any]() Trigger[T] { return operators.EventTimeTrigger[T]() }

// ProcessingTimeTrigger fires when processing time passes the end of the window.
func ProcessingTimeTrigger[T any]() Trigger[T] { return operators.ProcessingTimeTrigger[T]() }

// CountTrigger fires on every n-th record of a window. It does not fire at the window's end.
func CountTrigger[T any](n int64) Trigger[T] { return operators.CountTrigger[T](n) }

// ContinuousEventTimeTrigger fires whenever the watermark passes a multiple of every, and at the window's end.
func ContinuousEventTimeTrigger[T any](every time.Duration) Trigger[T] {
	return operators.ContinuousEventTimeTrigger[T](flow.Duration(every))
}

// ContinuousProcessingTimeTrigger fires whenever processing time passes a multiple of every.
func ContinuousProcessingTimeTrigger[T any](every time.Duration) Trigger[T] {
	return operators.ContinuousProcessingTimeTrigger[T](flow.Duration(every))
}

// Purging wraps t so that the window's records are dropped whenever it fires.
func Purging[T any](t Trigger[T]) Trigger[T] { return operators.Purging(t) }
