package opspec

import (
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/deadletter"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// Kernel works out an expression for rows of a batch. The result has the values at the places of their rows; it is valid until the
// next call.
type Kernel = func(b *column.Batch, rows []int32) *column.Column

// Filter returns those of rows for which a condition is true, valid until the next call.
type Filter = func(b *column.Batch, rows []int32) []int32

// CalcSpec describes filters and a projection.
type CalcSpec struct {
	// Filters are made when a subtask opens; rows must pass all.
	Filters []func(*Runtime) Filter
	// Columns make the columns of the result; nil passes the batch on as it is.
	Columns []func(*Runtime) Kernel
	// Types are those of the result.
	Types []types.Type
	// Fallback takes over when an expression fails for a row; nil for none. It leaves out the rows and columns that no later step uses, so
	// the job fails only for a value that counts. It is not the first choice, because later steps check its conditions once more.
	Fallback *CalcSpec
	OnError  ErrorPolicy
	// Deletion is set if the rows are upserts. It computes the Delete that replaces a skipped one, so that the previous row
	// of its key does not stay. If it fails, so does the job.
	Deletion *CalcSpec
}

// ExpandSpec describes GROUPING SETS: each row comes once for every set. Behind its columns are its keys, null where the set has them not,
// and the numbers of the set.
type ExpandSpec struct {
	Types []types.Type
	Keys  []int
	Sets  []Expansion
}

// Expansion is one of the sets.
type Expansion struct {
	Keep []bool // of the keys
	IDs  []int64
}

// ErrorPolicy says what becomes of a row for which an expression of an operator fails. The zero value fails the job.
type ErrorPolicy struct {
	// Fields are the columns of the rows that the expressions read.
	Fields []types.Field
	// Skip leaves the row out, and counts it. Letters, unless it is nil, gets a copy.
	Skip    bool
	Letters connectors.Sink[deadletter.Letter]
	// Unsound returns why skipping a row with this op would make the result inconsistent, or "". It may be nil.
	Unsound func(f *expr.Failure, op operators.Op) string
}

// UnnestSpec describes UNNEST: a row for each element of a collection in a row.
type UnnestSpec struct {
	Types  []types.Type
	Column int
	Of     types.Type
	// Added are the columns that elements make: their fields if they are rows, the key and the value of a map.
	Added []types.Type
	// Outer emits rows whose collection is empty as well.
	Outer bool
	// Ordinality adds the place of the element, from 1.
	Ordinality bool
}
