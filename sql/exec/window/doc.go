// Package window has the window table functions, and aggregation over overlapping windows and sessions.
//
// assign.go adds the columns window_start, window_end and window_time for TUMBLE, HOP and CUMULATE. It has no state, and
// repeats a row for each of its windows. sessions.go does so for SESSION: it stores rows until a gap has ended their session,
// and merges sessions that a new row connects.
//
// panes.go aggregates without repeating rows, by window slicing (Li et al., "No pane, no gain", 2005). Time is divided
// into panes of one slide, which the code calls a step. A row is added to the accumulators of one pane (panelookup.go),
// and a window's result is the merge of its panes. The state of a key is its open panes, with one timer for its next
// window. A session is a pane that can grow.
//
// For SUM(v) over HOP with a size of 10 s and a slide of 5 s:
//
//	input            panes afterwards           output
//	v = 1 at 2 s     [0, 5): 1
//	v = 2 at 7 s     [0, 5): 1, [5, 10): 2
//	watermark 5 s    [0, 5): 1, [5, 10): 2      [-5, 5): 1
//	watermark 10 s   [5, 10): 2                 [0, 10): 3
//	watermark 15 s   none                       [5, 15): 2
//
// hop.go keeps the newest panes in a write buffer. distinctcounts.go computes COUNT(DISTINCT) from the range of windows that
// contain each value, since merging sets for each window would be slow. pagedcounts.go moves those of a large key to pages.
//
// pagedpanes.go moves the values that the other aggregates of a large key keep to pages, and pagedmerge.go merges such panes.
// pagedsessions.go does both for the rows of sessions.go.
//
// Window bounds are in milliseconds of local time: the time in the window's zone, read as if it were UTC. Timers and
// watermarks are in epoch time, to which opspec.WindowSpec.LastTime converts. Timestamp columns are in microseconds.
//
// Terms: a form (rowdata.Form) lists the physical types of some columns, and a packed row is their values encoded as
// one string. A parameter named rows of type []int32 selects rows of a batch by index. A window is due when the
// watermark, or the clock in processing time, reaches its last millisecond. Watermark and ProcessingTime return false
// to pause, for example when the output is full, and the subtask then calls them again.
//
// observe.go reports retention, traces and pending timers, and statetext.go prints stored state. The invariants of package
// exec apply.
package window
