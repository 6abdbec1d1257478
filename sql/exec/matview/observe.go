package matview

import "github.com/weirstream/weir/sql/exec"

// Retention tells EXPLAIN and the warnings of a session what bounds the state of an operator. Nothing bounds the state
// here, not even a time to live. The two texts say what is kept, and what the user can do about it.

// Retention implements exec.Retainer.
func (*store) Retention() exec.Retention { return StoreRetention() }

// StoreRetention returns the retention of any operator that stores a materialized table.
func StoreRetention() exec.Retention {
	return exec.RetainedDespiteTTL("every row of the materialized table", "make the query retract old rows, as a top-N does")
}

// Retention implements exec.Retainer.
func (*mirror) Retention() exec.Retention {
	return exec.RetainedDespiteTTL("every row of the materialized table that it reads", "use a lookup join, which keeps no rows")
}
