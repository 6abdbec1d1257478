// Package autoscale decides the parallelism of a job's vertices from what they measure.
//
// A Policy is a pure state machine: its owner passes it a Snapshot of the job's counters every few seconds, and carries
// out the Decisions that come back. It uses no clock, goroutine, file or network. The Config is an argument of each
// call, so it may change at any time.
//
// The model follows DS2 (Kalavri et al., 2018), as Flink's autoscaler does. The true processing rate of a vertex is the
// rate that it would reach if its busiest subtask were always busy. The demand on a source is the rate at which records
// arrive, plus what it takes to work off its backlog. Each vertex is sized so that the demand that reaches it keeps its
// busiest subtask at the target utilization.
//
// Reading order: config.go, snapshot.go (the input), decision.go (the output), policy.go (when to decide), measure.go
// (from counters to demand), size.go (from demand to parallelism), fit.go (from parallelism to slots). Invariants:
//
//	I1  A decision rests on a whole window of counters from one attempt, taken after the stabilization interval.
//	I2  A vertex scales down only after it has been underused for the scale-down interval, or half of it if another
//	    vertex is due, and then to the most that it needed in that time.
//	I3  Vertices of one unit always get the same parallelism.
package autoscale
