// Package generator provides a source that computes records from their sequence numbers, and a wrapper that limits the
// rate of any source. Both are meant for benchmarks, tests and demonstrations.
//
// Reading order: generator.go, rate.go, pace.go (the wrapper). Everything runs on the subtask's goroutine. Invariants:
//
//	I1  Split n mod splits generates event n, in ascending order. The event depends only on n and the user's function.
//	I2  A split's position is the number of its next event.
package generator
