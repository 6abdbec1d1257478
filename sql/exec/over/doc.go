// Package over has the streaming OVER aggregation, which gives each row the aggregates of a frame of rows around it.
//
// The state of a partition (partition.go) is the rows that wait for the watermark, the rows in the current frame, and
// the accumulators of that frame. over.go decides when rows are due, and frame.go slides the frame: for each row in
// order, it retracts the rows that have left the frame, accumulates the new row, and emits the row with the results. A
// frame that starts with the partition stores no rows.
//
// For SUM(v) OVER (ORDER BY t ROWS 1 PRECEDING), in event time:
//
//	input            waiting     frame     output
//	v = 5 at 2 s     5
//	v = 3 at 1 s     3, 5
//	watermark 2 s                3, 5      (3, 3), (5, 8)
//	v = 4 at 3 s     4           3, 5
//	watermark 3 s                5, 4      (4, 9)
//
// changing.go serves an order that is not by time, where a row may arrive anywhere. It stores all rows with their
// results (history.go), and recomputes from the nearest saved accumulators (marks.go) until the results agree again.
// span.go has frames with FOLLOWING, and changingspan.go updates their results. A large partition moves to pages (pages.go),
// where pagedreplay.go does the same, and pagedchanges.go bounds its memory. deferred.go collects the changes for a materialized table
// until the next checkpoint.
//
// functions.go has ROW_NUMBER, RANK and LAG. retractions.go removes waiting rows in bulk, and rangeexpiry.go drops a
// partition that a RANGE of time has passed.
//
// OverSpec.Time is one of four modes, which say when a row gets its result:
//
//   - ByWatermark: in event time, when the watermark has passed the row.
//   - ByArrival: in processing time, at once.
//   - OnEveryChange: at once, with any ORDER BY. Results are corrected when other rows are inserted or retracted.
//   - AtTheEnd: when the input has ended, in batch mode.
//
// Terms: a form (rowdata.Form) lists the physical types of some columns, and a packed row is their values encoded as
// one string. A parameter named rows of type []int32 selects rows of a batch by index. A sorted row is a packed row
// with its sort key, a string that compares as ORDER BY does. Peers are rows with equal sort keys. A frame is bounded
// if it starts at n PRECEDING, and not with the partition. Watermark and ProcessingTime return false to pause, for
// example when the output is full, and the subtask then calls them again.
//
// observe.go reports retention, traces and pending timers, and statetext.go prints stored state. The invariants of package
// exec apply.
package over
