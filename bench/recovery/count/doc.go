// Package count is the Weir job that bench/recovery measures. CountJob.java is the same job for Apache Flink.
//
// Reading order: job.go, sink.go.
package count
