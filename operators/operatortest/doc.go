// Package operatortest runs operators in tests as a subtask would: through operators.TaskRunner, with input gate,
// chain, partitioners and snapshots, on a manual clock.
//
// Harness is the counterpart of Flink's OperatorTestHarness.
//
// Use Harness to test your own functions step by step: push records, advance watermarks and the clock, inspect the
// output, take snapshots and restore them. Verify is the test that every operator must pass: it runs one script in many
// ways that must all produce the same result.
//
// Reading order: script.go (the input), log.go (the output), harness.go (one subtask), source.go (for sources),
// verify.go, sink.go (Verify for sinks). Everything runs on the test's goroutine. Invariants:
//
//	I1  A pushed record is wiped once it is consumed, which exposes an operator that keeps a borrowed record.
//	I2  A snapshot is written after the operator has continued, which exposes state that was not frozen.
package operatortest
