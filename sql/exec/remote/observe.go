package remote

import "github.com/weirstream/weir/sql/exec"

// Retention implements exec.Retainer.
func (*process) Retention() exec.Retention { return exec.Retention{Bound: exec.BoundByFunction} }
