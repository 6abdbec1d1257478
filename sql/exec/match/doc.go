// Package match has MATCH_RECOGNIZE, on the nondeterministic finite automaton (NFA) of internal/nfa.
//
// The state of a partition (state.go) is its rows that wait for the watermark, and those that may still be part of a
// match. Only rows are stored: after a restore, the NFA rebuilds its runs from them. When a match is decided, match.go
// emits its measures, and AFTER MATCH SKIP says which rows are dropped. WITHIN sets a timer that drops a partial match.
//
// For PATTERN (A B+ C), where B is a price below the previous one and C a higher one, once the watermark has passed each row:
//
//	price    rows kept       output
//	10       10
//	8        10, 8
//	7        10, 8, 7
//	9        none            A = 10, B = 8 and 7, C = 9
//
// expressions.go evaluates DEFINE and MEASURES. A condition that refers to earlier rows reads them from the registers
// of its run (registers.go), so that its cost does not grow with the match. row.go caches a row's time and the results
// of its simple conditions.
//
// Terms: a variable is a name of the pattern, such as A, identified by its index. A run is one way to map the rows so
// far to variables. A read is a place where an expression refers to rows, such as FIRST(B.price) or SUM(B.price). A
// form (rowdata.Form) lists the physical types of some columns, and a packed row is their values encoded as one string.
// A row's sort key is a string that compares as ORDER BY does. Watermark and ProcessingTime return false to pause, for
// example when the output is full, and the subtask then calls them again.
//
// observe.go reports retention, traces and pending timers, and statetext.go prints stored state. The invariants of package
// exec apply.
package match
