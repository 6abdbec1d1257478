package remote

import "github.com/weirstream/weir/sql/exec"

// Retention implements exec.Retainer, which tells EXPLAIN what bounds an operator's state. Here that is up to the
// user's function, which clears its own state.
func (*process) Retention() exec.Retention { return exec.Retention{Bound: exec.BoundByFunction} }
