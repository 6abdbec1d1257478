// Package workpool is a work-stealing scheduler with one worker for each core. It runs the mailboxes of subtasks.
//
// A task is a function, usually one pass over a mailbox. Each subtask schedules its tasks on the same worker, so that
// its state stays in the caches of one core. An idle worker steals from a worker that has a backlog. A task may block
// in user code: if others wait for it and no worker is idle, its worker gets a new goroutine.
//
// Read pool.go, then timers.go, whose timers share their wake-ups, and burst.go, which keeps little work on one core.
// Jobs share the workers by client.go (their turns), queue.go (the order of turns), stopwatch.go (their CPU time) and
// crowding.go (room for the rest of the process).
// Any goroutine may schedule a task or set a timer. Invariants:
//
//	I1  Every scheduled task runs exactly once, even if earlier tasks block or call runtime.Goexit.
//	I2  The tasks of a lane leave it in the order in which they were scheduled.
//	I3  An idle worker has no goroutine, so a Pool needs no shutdown.
//	I4  A job that has the pool to itself uses one lane of each worker, and its turns have no time limit.
package workpool
