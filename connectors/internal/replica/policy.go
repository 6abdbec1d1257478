package replica

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
)

// Behavior is a value of Flink CDC's schema.change.behavior.
type Behavior string

// The behaviors.
const (
	Exception Behavior = "exception"
	Evolve    Behavior = "evolve"
	TryEvolve Behavior = "try_evolve"
	Lenient   Behavior = "lenient"
	Ignore    Behavior = "ignore"
)

// Change is a kind of schema change, as include.schema.changes names it.
type Change string

// The kinds of changes.
const (
	AddColumn       Change = "add.column"
	AlterColumnType Change = "alter.column.type"
	CreateTable     Change = "create.table"
	DropColumn      Change = "drop.column"
	DropTable       Change = "drop.table"
	RenameColumn    Change = "rename.column"
	TruncateTable   Change = "truncate.table"
)

// Changes lists all kinds.
var Changes = []Change{AddColumn, AlterColumnType, CreateTable, DropColumn, DropTable, RenameColumn, TruncateTable}

// Policy says what a sink does with schema changes.
type Policy struct {
	Behavior Behavior
	Excluded []Change
	// Explicit are the changes that a user has included by their full names. Only these may truncate or drop an archive.
	Explicit []Change
}

// Applies reports whether a sink applies a change. It returns an error if the job must fail. what describes the change.
func (p Policy) Applies(c Change, what string) (bool, error) {
	switch {
	case slices.Contains(p.Excluded, c):
		return false, nil
	case c == CreateTable:
		return true, nil
	case p.Behavior == Exception:
		return false, connectors.Permanent(fmt.Errorf("%s, and schema.change.behavior is 'exception'; choose another behavior, or list "+
			"%s in exclude.schema.changes, and resume from the last checkpoint", what, c))
	}
	return p.Behavior != Ignore, nil
}

// Options are the settings of a pipeline that apply to its sink.
type Options struct {
	Policy
	// UID begins the UIDs of the sink's operators, and Name is the name of the last.
	UID, Name string
	// Snapshots says that the source emits the rows that its tables already have.
	Snapshots bool
	// Bounded says that the job ends after its snapshot. It then fails instead of stopping a table.
	Bounded bool
	// Recopy, unless it is nil, asks the source for a new copy of a table. It is called again after a restore, with the same Stop.
	Recopy func(Stop)
	// Properties and Partitioning are for the tables that the sink creates.
	Properties   map[string]string
	Partitioning map[Name][]string
	// NewProperties are the defaults of Properties. Unlike those, they never apply to a table that exists.
	NewProperties map[string]string
}
