package capture

import "context"

// Backend is one kind of database.
type Backend interface {
	// Follow emits snapshots and changes until there is an error. It calls Follower.Run with its sessions.
	Follow(context.Context, *Follower) error
	// Describe checks the server and the selected tables, and changes nothing.
	Describe(context.Context, *Reader) (CapturePlan, error)
	// Mark finds the end of the log. Its result reports whether a position has reached that.
	Mark(context.Context, *Reader) (func(*Position) bool, error)
	// ReadRows reads one table without the log.
	ReadRows(context.Context, *Reader, *RowReader) error
}

// CapturePlan is what Capture would read if it started now.
type CapturePlan struct {
	// Tables are the selected tables in the order of their names, including those with problems.
	Tables []*TableSchema
	// Problems would make a job without state fail. Each says what to do, with the statement if there is one.
	Problems []error
	// Warnings name the tables of which the log can lack changes, and those whose publication can make writes fail.
	Warnings []string
}

// SlotInUseError is the problem of a CapturePlan whose replication slot has a reader, which may be the job that is to be upgraded.
type SlotInUseError string

func (e SlotInUseError) Error() string { return string(e) }
