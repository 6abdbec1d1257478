package replica

import (
	"context"
	"math"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Inexact returns a value that is outside of a decimal type, so that it differs from every value of a source.
func Inexact(t types.Type) types.Value {
	const int64Digits = 18
	if t.Precision <= int64Digits {
		return types.Of128(math.MaxInt64)
	}
	return types.Int128{Hi: math.MaxInt64}
}

// TargetReader is implemented by a sink of package pipeline whose tables can be read back, so that they can be compared with their
// sources. Its methods are called outside of the job, while that runs, and change nothing.
type TargetReader interface {
	// Uncompared returns the names of the columns of t that ReadTarget cannot give back as they were written: the target lacks them, or
	// has a type that does not keep their values. Its error wraps fs.ErrNotExist if there is no such target.
	Uncompared(ctx context.Context, t *Table, target Name) ([]string, error)
	// Preview returns what a job without state would find. Its error is as that of Uncompared, or a Refusal if the target cannot take t.
	Preview(ctx context.Context, t *Table, target Name) (Existing, error)
	// ReadTarget calls each with all rows that a reader of the target sees now, once each, in any order and in flat memory. The batches
	// are borrowed. They have the columns of t, found by name, in the forms of t.Types(). t has no column that Uncompared has returned.
	// A decimal with more digits than its type in t is not rounded, and becomes Inexact.
	ReadTarget(ctx context.Context, t *Table, target Name, each func(rows *column.Batch) error) error
}
