package contract

import (
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
)

// SharedScan lets the tables of a job that read one log, such as a replication slot, have one source. A checkpoint then has all of
// them at the same place of that log.
type SharedScan struct {
	// Server and Log identify the log. Log names it in plans and identifies its state, so the server's address may change.
	Server, Log string
	// Always asks for the shared source even if no other table of the job reads the log.
	Always bool
	// Table is what Source needs to know of this table.
	Table any
	// Source makes the source of some tables. Its readers implement exec.MemberReader.
	Source func(members []SharedMember) (connectors.Source[column.Batch], error)
}

// SharedMember is a table of a shared source.
type SharedMember struct {
	// Name is unique within the job, and the same in later versions of it.
	Name    string
	Table   any // see SharedScan
	Columns []Column
	// Truncate emits the batch that stands for a TRUNCATE of the table. It is nil if the job cannot follow one.
	Truncate func(emit func(*column.Batch))
}
