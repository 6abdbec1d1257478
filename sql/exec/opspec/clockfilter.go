package opspec

import "github.com/weirstream/weir/sql/types"

// ClockFilterSpec describes a filter whose conditions depend on the current time. A row is in its result while it meets both.
type ClockFilterSpec struct {
	Types []types.Type
	// Key has the columns by which the input is partitioned. Few rows have the same values in them.
	Key []int
	// Updating says that the input has retractions.
	Updating bool
	// Enter can only become true as time passes, and Stay only false. Either may be nil. They read the row's columns, followed by
	// the time as a BIGINT.
	Enter, Stay func(*Runtime) Filter
}
