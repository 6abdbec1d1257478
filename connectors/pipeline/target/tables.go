package target

import (
	"context"
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/sql/types"
)

// Tables is a system whose tables a pipeline creates, alters and writes. Weir records the changes of each checkpoint as steps, and
// applies them in order once that checkpoint is complete. After a failure it repeats some of them, with the same result, so the system
// needs no transactions.
//
// Rows are written by key. A source table without one is stopped, until a transform gives it primary-keys.
type Tables interface {
	// String describes the system for messages and the web UI, without secrets.
	String() string
	// Open returns a Store that connects on first use. Several may be open at once, and each is used by one goroutine at a time.
	Open(ctx connectors.WriterContext) (Store, error)
}

// Store is a connection to Tables. What a method has written must be durable when it returns, and visible to every Store.
//
// An error fails the attempt, and the job resumes from its last checkpoint, unless the error is connectors.Permanent or comes from
// Refusef or ErrBlocked. Names that differ must be different tables, even if they differ only in case.
type Store interface {
	// Describe returns the names of a table's columns and those of its key. It returns no columns if there is no such table.
	Describe(ctx context.Context, table Name) (columns, key []string, err error)
	// Apply applies a step. It may be called again with the last step that has changed a table's definition, or with the last steps that
	// have written rows, and must then leave the same tables. If Describe shows that a table was created, renamed, replaced or dropped, or
	// that a column was renamed, that step is not repeated.
	Apply(ctx context.Context, s *Step) error
	// Read calls each with some columns of all rows of a table, in any order, and returns the first error of each. It must return the values
	// that were written. The command "weir verify" uses it.
	Read(ctx context.Context, table Name, columns []types.Field, each func(values []types.Value) error) error

	// Load, Save and Discard keep the entries of pipelines: their progress, and the rows that wait for a checkpoint. Keys are ASCII, and a
	// value usually has up to a few megabytes. Load returns nil if there is no such entry. Discard deletes the entries whose keys are at
	// least from and less than to, compared by bytes.
	Load(ctx context.Context, key string) ([]byte, error)
	Save(ctx context.Context, key string, value []byte) error
	Discard(ctx context.Context, from, to string) error

	Close() error
}

// Refusef returns an error of Apply that concerns only one table, and that no retry can cure, such as a value that does not fit. It
// stops the source table, and the others continue. The message should say what would remove the cause.
func Refusef(format string, args ...any) error { return journal.Refusef(format, args...) }

// ErrBlocked is wrapped by an error of Apply that concerns only one table, and that ends without a change of the job, such as a lock or a
// missing privilege. The table's steps wait among the entries and are tried again, and the other tables continue.
var ErrBlocked = errors.New("the table cannot be written for now")

// Action says what a Step does. A Store returns Refusef for one that it does not know.
type Action string

const (
	// CreateTable creates an empty table. If From is set, the table is a new copy that will replace From, so it should get the settings of
	// that table, and the columns that others have added.
	CreateTable Action = "create table"
	// WriteRows applies Rows in order. A row replaces the one with its key, and a delete of a missing row does nothing.
	WriteRows Action = "write rows"
	// TruncateTable deletes all rows.
	TruncateTable Action = "truncate table"
	// AddColumn adds Column, with the value Initial in the existing rows.
	AddColumn Action = "add column"
	// DropColumn drops Column.
	DropColumn Action = "drop column"
	// RenameColumn gives OldColumn the name of Column. It may be in the key.
	RenameColumn Action = "rename column"
	// WidenColumn gives OldColumn the type of Column, which can hold all its values. It may be in the key.
	WidenColumn Action = "widen column"
	// RenameTable gives the table From the name Table, which no table has.
	RenameTable Action = "rename table"
	// ReplaceTable is RenameTable for a new copy. It replaces Table, if that exists, in one atomic change.
	ReplaceTable Action = "replace table"
	// DropTable drops the table. An Archive gets it only for a new copy that is given up.
	DropTable Action = "drop table"
)

// Step is one change of one table. It is borrowed.
type Step struct {
	Action      Action
	Table, From Name
	// Columns are those that the pipeline writes after the step, and Key has indexes in them. The table may have more columns, which must
	// stay. Both are set for CreateTable, WriteRows and the actions on columns. Only the columns of the key may be declared NOT NULL.
	Columns []types.Field
	Key     []int

	Rows []Row

	Column, OldColumn types.Field
	Initial           types.Value
}

// Row is a row of a Step. It has the fields Values, with one for each of the step's Columns, and Deletes. A delete has only the values
// of the key.
type Row = journal.Row
