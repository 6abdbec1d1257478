// Package clockfilter maintains a filter on the current time, such as ts > NOW() - INTERVAL '1' HOUR. Materialize and RisingWave call
// that a temporal filter.
//
// The planner divides the conditions into those that can only become true, and those that can only become false. So each row passes
// during one period. period.go finds it when the row arrives, by evaluating the conditions for future times. operator.go stores the row,
// and emits and retracts it by timers in processing time:
//
//	time     input            state                        output
//	10:00    +I (a, 09:30)    (a, 09:30) until 10:30       +I (a, 09:30)
//	10:05    +I (b, 08:00)    the same                     none
//	10:30                     empty                        -D (a, 09:30)
//	10:45    -D (a, 09:30)    empty                        none
//
// A retraction is emitted only if its row is stored and has been emitted. So the output is a valid changelog even if a restored job
// runs on a node whose clock is behind.
//
// The invariants of package exec apply.
package clockfilter
