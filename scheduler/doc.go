// Package scheduler decides where a job's subtasks run, when they are deployed, restarted and released, and which
// reader gets which split. It consists of pure state machines: events go in, effects come out, and the owner of a Job
// carries them out.
//
// A [Plan] divides a job graph into task slots and into regions, which restart as a unit. A [Job] asks the [SlotPool]
// for places, and deploys each region when it has them. After a failure it stops the region, waits for the restart
// delay, and deploys a new attempt from the latest checkpoint. Meanwhile [Splits] answers the requests of a source's
// readers.
//
// In Flink's terms, Job is the ExecutionGraph, and a flow.Attempt an execution attempt. plan.go has slot sharing, and
// region.go and restart.go have the failover strategy.
//
// The job's actor owns a Job and the Splits of its sources, and the JobManager actor owns the SlotPool. Each makes one
// call at a time, on its own goroutine. The package uses no clock, file or network, and only random generators that are
// passed in.
//
// # Terms
//
//   - A Slot is one slot actor: one job, region, slot sharing group and index.
//   - A Share is what goes into one slot of a TaskManager: all Slots with the same group and index, possibly from
//     several regions.
//   - A Place is a slot of a TaskManager.
//   - An incarnation is one life of a slot actor. A TaskManager numbers the incarnations of all its slot actors from 1,
//     and never reuses a number.
//
// # Reading the source
//
// Reading order: plan.go (a JobGraph divided into slots and regions), event.go and effect.go (the protocol), state.go,
// config.go, job.go (the state machine; most of its handlers are in job_start.go, job_slots.go and job_checkpoints.go),
// ending.go (stopping jobs, and TaskManagers that leave), region.go (stop, restore, run), advance.go (the consequences
// of an event), census.go (running totals that keep events cheap), restart.go, adopt.go (taking over running
// attempts), handover.go (making way for another plan),
// slotpool.go and placement.go (TaskManager slots, shared by jobs), splits.go (the splits of one source), stages.go (jobs with
// blocking shuffles). Invariants:
//
//	I1  At most one attempt of a subtask is live. An attempt is deployed only after every slot of its region has
//	    either pulled with a new incarnation, which shows that the old one has stopped, or lost its TaskManager.
//	I2  Attempt numbers only increase across the whole job, so messages of old attempts are recognized and ignored.
//	I3  All slots of a region are deployed with the same attempt, checkpoint and peers.
//	I4  A region that restarts alone restores the latest completed checkpoint, and only once no checkpoint that
//	    started before its failure can still complete. Going further back restarts all regions, because splits may
//	    have moved between regions since then.
//	I5  The failure of one region does not affect another, unless both must leave a share whose disk is failing.
//	I6  A job that has ended holds no place: it ends only after every slot has stopped or lost its TaskManager.
//	I7  A request to a TaskManager is repeated until it is answered, and may arrive any number of times.
//	I8  From the view of state restored from a completed checkpoint, no split is lost or read twice.
//	I9  The time and memory for an event depend on what it touches, not on the job's size; see scale_test.go.
package scheduler
