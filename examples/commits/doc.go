// Package commits reads the changes of git repositories in commit order, and aggregates them by author time. It
// demonstrates late records, session windows and side outputs.
//
// Reading order: records.go (input and output), job.go (the job), plain.go (the same computation as a sequential loop,
// and the comparison).
//
// Build is called before the job starts, and Verify after it ends. Invariants:
//
//	I1  For one input file, the results depend only on its lines, the delay and the gap. A change is late for its
//	    week if the watermark from the preceding changes has passed that week. It is late for its session if the
//	    watermark has passed the end of the session that it forms with the open sessions that it touches.
//	I2  A change is either counted in one week or written to late, never both.
package commits
