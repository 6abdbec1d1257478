// Package sim is a deterministic simulator. It runs a whole cluster, with the production JobManager, TaskManagers,
// slots and subtasks, on one goroutine.
//
// A seed chooses the job's shape, the order in which actors run, the duration of work and alarms, and the faults:
// actors that fail, stop or stall, crashes, pauses, network cuts, elections, a checkpoint store that fails or is empty or
// stale, metadata from a backup, time jumps and clock changes. A run passes if the job ends
// FINISHED, its committed output equals that of a sequential loop with each record exactly once, and no slot is left
// allocated.
//
// A quarter of the seeds also damage stored files, and have an operator who stops, cancels, resumes, removes, cleans up,
// backs up and restores.
//
// Run it with go test, or with "make sim SEED=n" for one run and its trace. A range with "-damage -seeds 5000" spans
// about 21,000 seeds, so processes whose -first differ by 100,000 do not overlap. Each logs a line for each kind of
// fault and each outcome. To sum them:
//
//	awk -F'|' '/count\|/ { n[$2] += $3 } END { for (k in n) print k, n[k] }' sim-*.log | sort
//
// Reading order: world.go (the run queue, clock and dispatcher), pipeline.go (the job and the sequential loop),
// program.go (jobs that run in their own processes), faults.go, store.go, disasters.go, damage.go, operator.go,
// cleanup.go, rescales.go (rescales and drains, with a fault aimed at
// each stage), unaligned.go, run.go (a run from seed to verdict), trace.go. fleet.go uses
// the same cluster to measure the cost of the control plane, with up to a thousand nodes, one of which is killed.
//
// The package starts no goroutines. Proto.Actor starts one per run, which sleeps and then resets the throttle of a
// discarded log. Invariants:
//
//	I1  All actors, helper work and alarms run in World.step, one at a time, on the caller's goroutine.
//	I2  The same seed and the same program produce the same trace and trace hash.
//	I3  Faults stop after a number of steps that the seed chooses. From then on the job must finish by itself.
//	I4  No region runs from an older checkpoint than one that was committed, unless a fallback is recorded.
//	I5  The output is exact, or a job has failed, waits or has recorded a fallback, and has named a file that is damaged for good.
package sim
