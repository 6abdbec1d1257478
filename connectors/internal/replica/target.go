package replica

import (
	"context"

	"github.com/weirstream/weir/sql/column"
)

// TargetReader is implemented by a sink of package pipeline whose tables can be read back, so that they can be compared with their
// sources. Its methods are called outside of the job, while that runs, and change nothing.
type TargetReader interface {
	// Uncompared returns the names of the columns of t that ReadTarget cannot give back as they were written: the target lacks them, or
	// has a type that does not keep their values. Its error wraps fs.ErrNotExist if there is no such target.
	Uncompared(ctx context.Context, t *Table, target Name) ([]string, error)
	// ReadTarget calls each with all rows that a reader of the target sees now, once each, in any order and in flat memory. The batches
	// are borrowed. They have the columns of t, found by name, in the forms of t.Types(). t has no column that Uncompared has returned.
	ReadTarget(ctx context.Context, t *Table, target Name, each func(rows *column.Batch) error) error
}
