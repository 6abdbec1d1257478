// Package nexmark implements the Nexmark benchmark on Weir: the events, the queries as jobs of package stream, and the
// same queries as sequential models that define the correct results.
//
//	echo '{"query":"q5","events":1000000,"seed":1,"rate":100000,"parallelism":1}' | go run ./bench/nexmark/cmd
//
// Other engines run the same queries on the same events. GENERATOR.md specifies the events and ROWS.md the results, bit
// for bit, and testdata/events.golden checks ports of the generator.
//
// Reading order: event.go (the input), generator.go and text.go (generating it), feed.go (feeding it to a job), jobs.go
// and jobs_*.go (the queries), rows.go (the output), models.go (the sequential models), kernels.go (their optimized
// versions), run.go (one run, as a driver requests it). Sources, sinks and the protocol are in package runner.
//
// Jobs run on the engine's goroutines, and everything else on the caller's. Invariants:
//
//	I1  An event depends only on the Config and its number, and is generated without allocation. All engines read
//	    all events, of all kinds, with all fields.
//	I2  The models share only events, rows and hashes with the jobs.
package nexmark
