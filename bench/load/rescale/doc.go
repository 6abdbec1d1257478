// Command rescale measures the pause of a rescale, beside Apache Flink, and how the autoscaler follows a step in the load.
//
//	go run ./bench/load/rescale
//
// The source makes each event available at a fixed wall-clock time, as a queue does, and catches up after a restart. The
// pause is the longest that a sampled event waited for its first result while the job was rescaled. So it includes the
// time to process again what came after the checkpoint. Both engines are rescaled through the same REST route.
//
// Reading order: main.go, jobs.go and source.go (what runs in the node, which is this binary too), engine.go (the
// processes), pause.go, step.go. Flink's job is in the directory flink. Invariants:
//
//	I1  A result that is missing or wrong fails the measurement.
//	I2  No process is left at the end.
package main
