package opspec

import (
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// Kernel evaluates an expression for some rows of a batch. The result has each value at the index of its row, and is
// valid until the next call.
type Kernel = func(b *column.Batch, rows []int32) *column.Column

// Filter returns those of rows for which a condition is true, valid until the next call.
type Filter = func(b *column.Batch, rows []int32) []int32

// CalcSpec describes filters and a projection.
type CalcSpec struct {
	// Filters are compiled when a subtask opens. A row must pass all of them.
	Filters []func(*Runtime) Filter
	// Conditions are the Filters as SQL, for traces. They may be missing.
	Conditions []string
	// Columns compute the columns of the result. If it is nil, the rows keep their columns.
	Columns []func(*Runtime) Kernel
	// Types are those of the result.
	Types []types.Type
	// Fallback replaces this spec once an expression has failed for a row; nil for none. It omits the rows and columns
	// that no downstream operator uses, so the job fails only for a value that matters. It is not used from the start,
	// because it omits rows by conditions that downstream operators evaluate again.
	Fallback *CalcSpec
	OnError  ErrorPolicy
	// Deletion is set if the rows are upserts. When OnError skips a row, Deletion computes a Delete for its key, so that
	// the key's previous row does not stay in the result. If Deletion fails too, so does the job.
	Deletion *CalcSpec
}

// ErrorPolicy says what happens to a row for which an expression of an operator fails. The zero value fails the job.
type ErrorPolicy struct {
	// Fields are the columns of the rows that the expressions read.
	Fields []types.Field
	// Skip drops the row, and counts it. Letters, unless it is nil, gets it as a dead letter.
	Skip    bool
	Letters connectors.Sink[deadletter.Letter]
	// Unsound returns the reason why a row with this op must not be skipped, because the result would become inconsistent.
	// The job then fails despite Skip. It returns "" if the row may be skipped, and may be nil.
	Unsound func(f *expr.Failure, op operators.Op) string
	// Retractable drops the row, and counts its error in the operator's state until the row is retracted. It excludes Skip.
	Retractable bool
	// Relevant, unless it is nil, tests a row whose error is Retractable. One that does not pass is dropped without an error.
	Relevant func(*Runtime) Filter
}

// ExpandSpec describes GROUPING SETS: each row is emitted once for every set. The result has the columns of the input,
// then Keys with nulls for those that are not in the set, then the IDs of the set.
type ExpandSpec struct {
	Types []types.Type
	Keys  []int
	Sets  []Expansion
}

// Expansion is one grouping set.
type Expansion struct {
	Keep []bool  // for each of ExpandSpec.Keys, whether it is in the set
	IDs  []int64 // constants that identify the set
}

// UnnestSpec describes UNNEST: a row for each element of a collection in a row.
type UnnestSpec struct {
	Types  []types.Type // of the input
	Column int          // the collection
	Of     types.Type   // the type of Column
	// Added are the columns that an element fills: its fields if it is a row, or the key and the value of a map's entry.
	Added []types.Type
	// Outer also emits the rows whose collection is empty, padded with nulls.
	Outer bool
	// Ordinality adds the position of the element, from 1, as the last of Added.
	Ordinality bool
}

// RememberSpec describes a filter or a projection of changing rows whose expressions are not deterministic.
type RememberSpec struct {
	Calc CalcSpec
	// Input has the types of the input. Stable are the columns that a retraction repeats, and Key those of them by which results are stored.
	Input       []types.Type
	Stable, Key []int
	// TTL is for how many milliseconds a result is kept; 0 is until its row is retracted.
	TTL flow.Time
}
