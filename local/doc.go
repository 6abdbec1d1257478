// Package local runs a job in the current process, with no setup. It uses the same actors, slots, flow control,
// restarts and checkpoints as a cluster.
//
//	result, err := local.Run(ctx, job, local.Config{Parallelism: 2})
//
// Use [Start] instead of [Run] to inspect or control the job while it runs. An [Execution] is safe for concurrent use.
// The job's goroutines have all ended once Wait and Close have returned.
//
// Reading order: config.go, execution.go.
package local
